"""The objects that a member hands to the reader, which is the application's thread or task that consumes.

The reader records its progress in these objects without a lock.
"""

from dataclasses import dataclass, field
from typing import NamedTuple

from headwater._consuming.partition import Partition
from headwater._records import Record


class Segment(NamedTuple):
    """The records of one partition in a batch."""

    partition: Partition
    generation: int
    start: int
    end: int


@dataclass
class Batch:
    """Records for the application, with counts of its progress.

    Only the reader advances the counts. So if a read is cancelled, its records are neither skipped nor committed.

    Attributes:
        delivered_count: The number of records that the application has received.
        finished_count: The number of records that it has processed. The remaining records are delivered again.
        is_interrupted: Tells `each` to end this batch before the next record, for example after a seek.
    """

    records: list[Record] = field(default_factory=list)
    segments: list[Segment] = field(default_factory=list)
    delivered_count: int = 0
    finished_count: int = 0
    is_interrupted: bool = False

    def add(self, partition: Partition, records: list[Record]) -> None:
        start = len(self.records)
        self.records += records
        self.segments.append(Segment(partition, partition.generation, start, len(self.records)))

    def remainder(self, count: int) -> dict[Partition, list[Record]]:
        """Returns the records after the first `count`. It omits a partition's records if a seek has happened since."""
        rest: dict[Partition, list[Record]] = {}
        for partition, generation, start, end in self.segments:
            if count < end and generation == partition.generation:
                rest.setdefault(partition, []).extend(self.records[max(start, count) : end])
        return rest


@dataclass
class Change:
    """Partitions for `on_assign` or `on_revoke`. `Member.next` returns the same change until `is_done` is set."""

    partitions: list[Partition]
    is_gain: bool
    is_lost: bool = False
    is_running: bool = False
    is_done: bool = False
