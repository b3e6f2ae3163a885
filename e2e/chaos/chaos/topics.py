"""The topics of a run, and the values of their records."""

import zlib
from dataclasses import dataclass
from typing import Literal, NamedTuple

REPLICATION_FACTOR = 3


class Partition(NamedTuple):
    topic: str
    number: int

    def __str__(self) -> str:
        return f"{self.topic}/{self.number}"


@dataclass(frozen=True)
class Topic:
    name: str
    durability: Literal["fsync", "replicated"]
    is_tiered: bool
    segment_bytes: str = "64KiB"
    value_bytes: int = 500

    def partitions(self, count: int) -> list[Partition]:
        return [Partition(self.name, number) for number in range(count)]

    def flags(self) -> list[str]:
        # Also by size, because append times stay in the future after a clock has jumped ahead.
        tiered = ["--local-retention=8s", "--local-retention-bytes=256KiB"]
        return [
            f"--replication-factor={REPLICATION_FACTOR}",
            f"--durability={self.durability}",
            f"--segment-bytes={self.segment_bytes}",
            *(tiered if self.is_tiered else ["--tiering=false"]),
            # A leader whose clock was set back would otherwise reject all records, as documented.
            "--timestamp-ahead-max=365d",
        ]


# Its replicas move, and its replication factor changes.
MOVING = Topic("moving", "fsync", is_tiered=True)
# All clients write and read these throughout the run.
STEADY = (
    Topic("fsync-tiered", "fsync", is_tiered=True),
    Topic("fsync-local", "fsync", is_tiered=False, segment_bytes="256KiB"),
    Topic("replicated-tiered", "replicated", is_tiered=True),
    Topic("replicated-local", "replicated", is_tiered=False, segment_bytes="256KiB"),
    MOVING,
)
PROBE = Topic("probe", "fsync", is_tiered=False, value_bytes=80)
# Written only during an overload.
BULK = Topic("bulk", "replicated", is_tiered=True, segment_bytes="8MiB", value_bytes=256 << 10)
PERMANENT = (*STEADY, PROBE, BULK)
UNTIERED = tuple(topic for topic in PERMANENT if not topic.is_tiered)
# Deleted and created again during faults.
RECREATED = Topic("recreated", "fsync", is_tiered=True, value_bytes=30_000)

BY_NAME = {topic.name: topic for topic in (*PERMANENT, RECREATED)}


def encode(topic: str, record_id: str) -> bytes:
    """Returns the id, padded with its checksum to the topic's size of values."""
    size = BY_NAME[topic].value_bytes
    padding = b"%08x" % zlib.crc32(record_id.encode()) * (size // 8)
    return (record_id.encode() + b"|" + padding)[:size]


def decode(topic: str, value: bytes) -> str:
    """Returns the record's id. A corrupt value gets an id that no producer has sent."""
    record_id = value.partition(b"|")[0].decode(errors="replace")
    return record_id if value == encode(topic, record_id) else f"corrupt {value[:40]!r}"
