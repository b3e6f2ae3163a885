"""The input and output that both conformance drivers share."""

import os
import sys
import threading
from collections.abc import Callable
from datetime import datetime, timedelta, timezone

import headwater

REQUEST_TIMEOUT = 5
PROCESSING_TIMEOUT = 20
SEND_INTERVAL = 0.02
OUTSTANDING_MAX = 500
CONCURRENCY = 16
RELEASE_DELAY = 3600

_failed = threading.Event()


def emit(*fields: object) -> None:
    # One write, so that the lines of two threads do not interleave.
    sys.stdout.write(" ".join(map(str, fields)) + "\n")
    sys.stdout.flush()


def emit_record(record: headwater.Record) -> None:
    emit("record", (record.value or b"").decode(), record.partition, record.offset)


def emit_error(error: headwater.Error) -> None:
    """Prints only the first error."""
    if not _failed.is_set():
        _failed.set()
        print(error, file=sys.stderr)
        emit("error", error.reason)


def has_failed() -> bool:
    return _failed.is_set()


def on_end_of_input(callback: Callable[[], object]) -> None:
    def watch() -> None:
        # A daemon thread that holds the lock of `sys.stdin` would abort the interpreter's exit.
        while os.read(0, 4096):
            pass
        callback()

    threading.Thread(target=watch, daemon=True).start()


def parse_time(unix_ms: str) -> datetime:
    return datetime.fromtimestamp(0, timezone.utc) + timedelta(milliseconds=int(unix_ms))
