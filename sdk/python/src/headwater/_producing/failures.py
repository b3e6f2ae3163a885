"""Logs the failed records of all producers of a client, and tracks the failures that no flush has reported."""

import asyncio
import logging
from collections.abc import Sequence
from dataclasses import dataclass, field

from grpc import StatusCode

from headwater._errors import Error, FailedRecord, FlushError
from headwater._loop import log

LISTED_RECORDS_MAX = 100

_LOG_INTERVAL = 5.0
_UNREPORTED_GROUPS_MAX = 100
_REMEDY = "they are not sent again, so wait for the result of send or call flush to handle this"


@dataclass(eq=False)
class FailureGroup:
    """Failed records that a flush reports together."""

    error: Exception
    count: int = 0
    records: list[FailedRecord] = field(default_factory=list)


class Failures:
    def __init__(self) -> None:
        # The log is rate-limited per topic and reason. For each such pair, this holds the number of failures since the
        # last line, and the latest error.
        self._unlogged: dict[tuple[str, str], tuple[int, Exception]] = {}
        self._unreported_count = 0
        self._unreported: dict[FailureGroup, None] = {}
        self._latest: Exception | None = None

    def log(self, topic: str, count: int, error: Exception) -> None:
        key = (topic, error.reason if isinstance(error, Error) else type(error).__name__)
        if key in self._unlogged:
            self._unlogged[key] = (self._unlogged[key][0] + count, error)
        else:
            self._unlogged[key] = (count, error)
            self._log_periodically(key)

    def flush_log(self) -> None:
        for key in self._unlogged:
            self._write(key)

    def add_unreported(self, group: FailureGroup, count: int) -> None:
        self._unreported_count += count
        self._latest = group.error
        if len(self._unreported) < _UNREPORTED_GROUPS_MAX:
            self._unreported[group] = None

    def mark_reported(self, group: FailureGroup) -> None:
        self._unreported_count -= group.count
        self._unreported.pop(group, None)

    def take_unreported(self) -> Exception | None:
        if self._unreported_count <= 0:
            return None
        assert self._latest
        error = flush_error(list(self._unreported) or [FailureGroup(self._latest)], self._unreported_count)
        self._unreported_count = 0
        self._unreported.clear()
        return error

    def _log_periodically(self, key: tuple[str, str]) -> None:
        if self._write(key):
            asyncio.get_running_loop().call_later(_LOG_INTERVAL, self._log_periodically, key)
        else:
            del self._unlogged[key]

    def _write(self, key: tuple[str, str]) -> bool:
        count, error = self._unlogged[key]
        if count:
            self._unlogged[key] = (0, error)
            text = str(error) if isinstance(error, Error) else repr(error)
            log(logging.ERROR, f"{records_text(count)} for {key[0]} failed: {text}; {_REMEDY}")
        return count > 0


def flush_error(groups: Sequence[FailureGroup], failed_count: int, pending_count: int = 0) -> Exception:
    counts = [f"{records_text(failed_count)} failed"] if groups else []
    if pending_count:
        counts.append(f"{records_text(pending_count)} still pending")
    first = groups[0].error if groups else Error(StatusCode.DEADLINE_EXCEEDED, "", "the flush has timed out")
    if not isinstance(first, Error):
        # An exception that is not an `Error` comes from the application, such as from its `password` or `token`
        # function.
        return first
    message = f"{first.message} ({', '.join(counts)})"
    error = FlushError(first.code, first.reason, message, first.metadata, first.retry_after)
    error.was_repeated = first.was_repeated
    error.failed_count = failed_count
    error.failed = tuple(record for group in groups for record in group.records)[:LISTED_RECORDS_MAX]
    error.pending_count = pending_count
    return error


def records_text(count: int) -> str:
    return "1 record" if count == 1 else f"{count} records"
