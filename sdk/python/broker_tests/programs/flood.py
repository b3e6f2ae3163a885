"""Sends 150 MB while the broker is down, and prints the growth of the peak memory in MiB.

Without a bound, all records would be queued before the first one fails.
"""

import resource
import sys
from contextlib import suppress

import headwater


def peak_mib():
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss >> (20 if sys.platform == "darwin" else 10)


with suppress(headwater.Error), headwater.Client(retry_timeout=0.5) as client:
    client.producer("orders").send("tea").exception()
    before = peak_mib()
    for number in range(150):
        client.producer("orders").send(bytes([number]) * 1_000_000)
print(peak_mib() - before)
