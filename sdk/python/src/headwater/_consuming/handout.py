"""The objects that a member hands to the reading thread or task, which marks its progress in them without a lock."""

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
    """Only the reader advances the counts, so that a cancelled read can neither skip nor commit a record.

    Attributes:
        delivered_count: The records that the application has seen.
        finished_count: The records that it has processed. The others are delivered again.
        is_interrupted: Tells `each` to return to the member before the next record.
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
        """Returns the records after the first `count`, except those that a seek has overtaken."""
        rest: dict[Partition, list[Record]] = {}
        for partition, generation, start, end in self.segments:
            if count < end and generation == partition.generation:
                rest.setdefault(partition, []).extend(self.records[max(start, count) : end])
        return rest


@dataclass
class Change:
    """Partitions for a hook. The member repeats it until the reader has set `is_done`."""

    partitions: list[Partition]
    is_gain: bool
    is_lost: bool = False
    is_running: bool = False
    is_done: bool = False
