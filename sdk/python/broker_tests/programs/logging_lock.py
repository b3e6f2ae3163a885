"""Closes a client with a failing record, in a signal handler that has interrupted a log handler."""

import logging
import signal
import sys

import headwater

client = headwater.Client()


class InterruptedHandler(logging.Handler):
    def emit(self, record):
        if record.name == "application":
            client.producer("missing", linger=60).send("tea").add_done_callback(lambda it: it.result())
            signal.raise_signal(signal.SIGTERM)
        else:
            print(record.getMessage(), file=sys.stderr)


def close(*_):
    try:
        client.close()
    except headwater.FlushError as error:
        print(error.reason)
    sys.exit()


signal.signal(signal.SIGTERM, close)
logging.getLogger().addHandler(InterruptedHandler())
logging.getLogger("application").warning("interrupted")
