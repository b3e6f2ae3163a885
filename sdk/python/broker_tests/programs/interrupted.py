"""Closes clients in a signal handler, at arbitrary points of a loop of `send`. Prints the number of stored records."""

import os
import signal
from contextlib import suppress

import headwater


def send_until_closed(delay):
    client = headwater.Client()
    producer = client.producer(os.environ["TOPIC"])
    results = []
    signal.signal(signal.SIGALRM, lambda *_: client.close())
    signal.setitimer(signal.ITIMER_REAL, delay)
    with suppress(headwater.Error):
        while True:
            results.append(producer.send("tea"))
            results[-1].add_done_callback(id)
    # The signal may have closed the client in the middle of the last `send`. All earlier records must be stored.
    assert all(it.result(0) for it in results[:-1])
    return sum(it.exception() is None for it in results)


print(sum(send_until_closed(0.005 + round_number * 0.0003) for round_number in range(30)))
