"""Sends 200 MB while the broker is down, and prints the growth of the peak memory in MiB."""

import os
import resource
import sys
from contextlib import suppress

import headwater


def peak_mib():
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss >> (20 if sys.platform == "darwin" else 10)


with suppress(headwater.Error), headwater.Client(retry_timeout=0.01) as client:
    client.producer("orders").send("tea").exception()
    before = peak_mib()
    for _ in range(2000):
        client.producer("orders").send(os.urandom(100_000))
print(peak_mib() - before)
