"""Everything that the clients have observed. The checker draws the conclusions.

A record's id is `PRODUCER:NUMBER`, and each producer sends its numbers in ascending order.
"""

import threading
from collections import Counter, defaultdict
from random import Random
from typing import NamedTuple

from .topics import Partition


class Record(NamedTuple):
    offset: int
    id: str


class Ack(NamedTuple):
    time: float
    # None if the client did not report it, as for a retry that the broker recognised.
    offset: int | None


class GroupOffset(NamedTuple):
    time: float
    offset: int


Logs = dict[Partition, list[Record]]


class History:
    def __init__(self) -> None:
        self.sent: dict[str, Partition] = {}
        self.acks: dict[str, Ack] = {}
        self.reads: defaultdict[Partition, set[Record]] = defaultdict(set)
        self.read_count = 0
        # The consecutive offsets that each consumer has read, in order. A skip or rewind adds one.
        self.ranges: defaultdict[tuple[str, Partition], list[range]] = defaultdict(list)
        # Timed at the response, when the commit has certainly taken effect.
        self.commits: defaultdict[Partition, list[GroupOffset]] = defaultdict(list)
        # Timed before the request, so each must reflect all earlier commits.
        self.fetched_offsets: defaultdict[Partition, list[GroupOffset]] = defaultdict(list)
        # The number of faults that may have left a gap in the offsets of each partition.
        self.gaps_allowed: Counter[Partition] = Counter()
        # Retriable errors and failed deliveries, which are allowed during faults.
        self.errors: Counter[str] = Counter()
        self.fatal_errors: list[str] = []
        self._lock = threading.Lock()

    def record_read(self, partition: Partition, record: Record, consumer: str | None) -> None:
        """`consumer` is None for a read at an arbitrary offset."""
        with self._lock:
            self.read_count += 1
            self.reads[partition].add(record)
            if consumer is None:
                return
            ranges = self.ranges[consumer, partition]
            is_next = ranges and ranges[-1].stop == record.offset
            start = ranges.pop().start if is_next else record.offset
            ranges.append(range(start, record.offset + 1))

    def record_error(self, client: str, message: str) -> None:
        with self._lock:
            self.errors[f"{client}: {message[:120]}"] += 1

    def position(self, consumer: str, partition: Partition) -> int:
        with self._lock:
            return max((each.stop for each in self.ranges[consumer, partition]), default=0)

    def random_read_offset(self, consumer: str, partition: Partition, random: Random) -> int:
        """Returns an offset that the consumer has read. It therefore never lies in a gap."""
        with self._lock:
            ranges = self.ranges[consumer, partition] or [range(1)]
            return random.choice(random.choices(ranges, [len(each) for each in ranges])[0])
