"""Compares the history with the logs that were read after the last fault."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator
from enum import Enum
from itertools import accumulate, chain
from typing import NamedTuple

from .history import History, Logs, Record
from .topics import Partition

# The consumer name that all members of the group share.
GROUP = "group"


class Check(Enum):
    LOST = "no acknowledged record is lost"
    DUPLICATED = "no record is duplicated"
    REORDERED = "each producer's acknowledged records are in order"
    MISPLACED = "records are at their acknowledged offsets"
    UNSENT = "logs hold only intact records that were sent to them"
    OFFSET_GAP = "offsets are consecutive, unless all replicas have lost power"
    READ_CHANGED = "records that were read stay at their offsets"
    CONSUMER = "consumers read every record once and in order"
    GROUP_SKIPPED = "the group reads every record"
    GROUP_REWOUND = "committed offsets never go back"
    REPLICA_DIFFERS = "replicas are equal on disk"
    DELETED_REAPPEARED = "a recreated topic has no records of the deleted one"
    TIER = "the tier verifies"
    UNAVAILABLE = "writes resume during a fault that leaves a majority"
    UNHEALTHY = "the cluster is healthy within 60 s of each fault"
    PROCEDURE = "each fault and its repair procedure can be carried out"
    CLIENT_STALLED = "all clients resume after each fault"
    CLIENT_FAILED = "no client has a fatal error"
    BROKER_FAILED = "no broker panics or exits unexpectedly"
    MEMORY = "brokers stay within their memory limit"


class Violation(NamedTuple):
    check: Check
    detail: str


def check_history(history: History, logs: Logs) -> list[Violation]:
    return [
        *_check_writes(history, logs),
        *_check_logs(history, logs),
        *_check_reads(history, logs),
        *_check_consumers(history, logs),
        *_check_group_offsets(history),
    ]


def check_replica(name: str, stored: list[Record], log: list[Record]) -> list[Violation]:
    if stored == log:
        return []
    pairs = enumerate(zip(stored, log, strict=False))
    first = next((index for index, (a, b) in pairs if a != b), min(len(stored), len(log)))
    detail = f"{name} has {len(stored)} of {len(log)} records, and differs from offset {first}"
    return [Violation(Check.REPLICA_DIFFERS, detail)]


def check_recreated(deleted_ids: set[str], logs: Logs) -> list[Violation]:
    return [
        Violation(Check.DELETED_REAPPEARED, f"{record.id} at {partition}@{record.offset}")
        for partition, log in logs.items()
        for record in log
        if record.id in deleted_ids
    ]


def _check_writes(history: History, logs: Logs) -> Iterator[Violation]:
    offsets: defaultdict[tuple[Partition, str], list[int]] = defaultdict(list)
    for partition, log in logs.items():
        for record in log:
            offsets[partition, record.id].append(record.offset)
    for record_id, partition in history.sent.items():
        ack, found = history.acks.get(record_id), offsets.get((partition, record_id), [])
        outcome = f"acknowledged at {ack.time:.1f} s as {ack.offset}" if ack else "unacknowledged"
        detail = f"{record_id}, {outcome}, is in {partition} at {found}"
        if len(found) > 1:
            yield Violation(Check.DUPLICATED, detail)
        if ack and not found:
            yield Violation(Check.LOST, detail)
        elif ack and ack.offset is not None and ack.offset not in found:
            yield Violation(Check.MISPLACED, detail)


def _check_logs(history: History, logs: Logs) -> Iterator[Violation]:
    for partition, log in logs.items():
        highest: dict[str, int] = {}
        expected_offset, gaps_left = 0, history.gaps_allowed[partition]
        for offset, record_id in log:
            if offset > expected_offset and gaps_left > 0:
                gaps_left -= 1
            elif offset != expected_offset:
                yield Violation(Check.OFFSET_GAP, f"{partition}: {offset}, not {expected_offset}")
            expected_offset = offset + 1
            if history.sent.get(record_id) != partition:
                yield Violation(Check.UNSENT, f"{record_id} at {partition}@{offset}")
            # A request that its producer has abandoned may be stored after later ones.
            elif record_id in history.acks:
                producer, _, number = record_id.rpartition(":")
                previous = highest.get(producer, -1)
                if int(number) < previous:
                    detail = f"{record_id} at {partition}@{offset} follows {producer}:{previous}"
                    yield Violation(Check.REORDERED, detail)
                highest[producer] = max(previous, int(number))


def _check_reads(history: History, logs: Logs) -> Iterator[Violation]:
    for partition, reads in history.reads.items():
        final = dict(logs.get(partition, []))
        for offset, record_id in sorted(reads):
            if final.get(offset) != record_id:
                detail = f"{partition}@{offset} was {record_id}, and is {final.get(offset)}"
                yield Violation(Check.READ_CHANGED, detail)


def _check_consumers(history: History, logs: Logs) -> Iterator[Violation]:
    for (consumer, partition), ranges in history.ranges.items():
        offsets = [record.offset for record in logs.get(partition, [])]
        if consumer == GROUP:
            # A group delivers at least once, so its ranges may overlap.
            if unread := set(offsets).difference(*ranges):
                detail = f"{partition}: {len(unread)} unread, from offset {min(unread)}"
                yield Violation(Check.GROUP_SKIPPED, detail)
        elif list(chain(*ranges)) != offsets:
            end = offsets[-1] + 1 if offsets else 0
            detail = f"{consumer} read {ranges[:4]} of {partition}, which ends at {end}"
            yield Violation(Check.CONSUMER, detail)


def _check_group_offsets(history: History) -> Iterator[Violation]:
    for partition, fetches in history.fetched_offsets.items():
        commits = sorted(history.commits[partition])
        highest = list(accumulate((commit.offset for commit in commits), max))
        for time, offset in fetches:
            earlier = bisect_left(commits, time, key=lambda commit: commit.time)
            if earlier and offset < highest[earlier - 1]:
                detail = f"{partition} at {time:.1f} s: {offset} after {highest[earlier - 1]}"
                yield Violation(Check.GROUP_REWOUND, detail)
