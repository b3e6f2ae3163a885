"""A group member as the application sees it: its batches, its progress, and the partitions that it holds.

"The reader" is the application's thread or task that consumes the records.
"""

import asyncio
import logging
import math
import os
from collections import deque
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from time import monotonic

from grpc import StatusCode

from headwater._consuming.committer import Committer
from headwater._consuming.handout import Batch, Change
from headwater._consuming.lookups import fetch_committed, resolve_position
from headwater._consuming.partition import Key, Partition, moved, not_assigned
from headwater._consuming.session import Session
from headwater._errors import Error, closed
from headwater._loop import call_soon, drain_on_exit, log
from headwater._records import Record, topic_id_of
from headwater._transport import Transport
from headwater.v1 import consumer_service_pb2 as pb
from headwater.v1.types_pb2 import Position

SECOND_READER = "another thread or task is reading from this consumer; give each its own"

_TICK_MAX = 0.5
_COMMIT_TIMEOUT = 10.0
_CANCELLATION_WAIT = 0.05
# If records are probably on their way, for example after a seek, a poll waits this long even with a shorter timeout.
_ARRIVAL_WAIT = 0.5
# Batches are sized so that the application needs this fraction of `processing_timeout` to process one.
_BATCH_SHARE = 0.25


@dataclass(frozen=True)
class Settings:
    topics: list[str]
    opening: pb.ConsumeOpen
    max_records: int
    max_bytes: int
    processing_timeout: float
    auto_commit: bool


class Member:
    """A member of a consumer group.

    Its `Session` follows the broker's assignment in the background. The application sees `held`, which catches up with
    that assignment only in `next`, between batches.

    Attributes:
        held: The partitions that the application knows of, including revoked and lost ones until their release.
        batch: The batch that the reader is processing. It is dropped when the reader asks for more records.
        is_in_each: Whether `each` is running.
    """

    def __init__(self, transport: Transport, settings: Settings, on_close: Callable[[], None]) -> None:
        self.held: dict[Key, Partition] = {}
        self.batch: Batch | None = None
        self.is_stopped = False
        self.is_in_each = False
        self._transport = transport
        self._settings = settings
        self._on_close = on_close
        self._session = Session(transport, settings.opening, settings.topics, self)
        self._committer = Committer(self._session, self.held.values())
        self._turns: deque[Partition] = deque()
        # The state of each partition that the member has given up. If the member regains the partition, it uses this
        # state to skip the records that it has already processed.
        self._former: dict[Key, Partition] = {}
        self._change: Change | None = None
        self._records_max = settings.max_records
        self._handed_out_at = 0.0
        self._progressed_at = 0.0
        self._seen_finished_count = 0
        self._is_reading = False
        self._is_closing = False
        # Each partition's offset after its delivered records, at the time when closing began.
        self._final_positions: dict[Partition, int] = {}
        self._has_said_farewell = False
        self._is_each_awaited = False
        self._is_closed = False
        self._process_id: int | None = None
        self._supervisor: asyncio.Task[None] | None = None
        # Held while the member leaves.
        self._leaving = asyncio.Lock()
        self._closing = asyncio.Lock()
        drain_on_exit(self)

    @property
    def is_inherited(self) -> bool:
        """Whether this process is a forked child, and the member joined its group in the parent."""
        return self._process_id not in (None, os.getpid())

    def stop(self) -> None:
        """Tells the reader to stop. Any thread or signal handler may call this."""
        self.is_stopped = True
        self._interrupt()
        if not self.is_inherited:
            call_soon(self._session.notify)

    async def next(self, deadline: float) -> Batch | Change | None:
        """Returns the next batch or change of partitions, or None at the deadline or after `stop`.

        If the reader has not finished all records of the previous batch, the rest are delivered again.
        """
        if self._is_reading:
            # A read that was cancelled needs a few turns of the loop to end.
            await asyncio.sleep(_CANCELLATION_WAIT)
        if self._is_reading:
            raise RuntimeError(SECOND_READER)
        self._is_reading = True
        try:
            self._settle()
            return await self._wait_for_work(deadline)
        finally:
            self._is_reading = False
            self._progressed_at = monotonic()

    async def commit(self, record: Record | None) -> None:
        self._require_open()
        if record is None:
            if self._closing.locked():
                self._require_nothing_dropped()
            offsets = self._delivered_offsets()
        else:
            offsets = {self._partition_of(record): record.offset + 1}
        for partition, offset in offsets.items():
            partition.finish(offset)
            partition.skip_to(offset)
            partition.commit_error = None
        self._progressed_at = monotonic()
        try:
            if error := await self._wait_for_commit(offsets, self._transport.config.retry_timeout):
                raise error
        finally:
            self._progressed_at = monotonic()

    async def end_each(self) -> None:
        """Commits the records that `each` has finished. A failure is logged, so it hides no handler's error."""
        if not self._is_closing:
            self._settle()
            await self._commit_or_warn(list(self.held.values()))
        elif self._is_each_awaited:
            self._settle()

    async def on_each_returned(self) -> None:
        self._is_each_awaited = False
        self._session.notify()

    async def set_paused(self, partitions: list[tuple[str, int]] | None, *, is_paused: bool) -> None:
        self._require_open()
        paused = self._session.paused
        if is_paused:
            keys = self.held if partitions is None else [self._held_partition(it).key for it in partitions]
            self._session.set_paused(paused.union(keys))
            self._interrupt()
        else:
            self._session.set_paused(set() if partitions is None else paused.difference(map(self._key, partitions)))

    async def seek(self, name: tuple[str, int], position: Position) -> None:
        self._require_open()
        partition = self._held_partition(name)
        offset = await resolve_position(self._transport, self._settings.opening, partition.key, position)
        if not self._is_active(partition):
            raise not_assigned(partition.key)
        partition.seek(offset)
        self._session.rewind(partition)
        self._interrupt()

    async def begin_close(self, *, is_reader_elsewhere: bool, patience: float) -> list[Change]:
        """Starts closing, and returns the changes for which the caller must run `on_revoke`.

        If the reader is busy, the result is empty, and the reader gets these changes from `farewell`. If `each` runs in
        another thread or task, this waits up to `patience` seconds for it and its hooks.
        """
        if not self._is_closing:
            self._final_positions = self._delivered_offsets()
        self._is_closing = True
        self.stop()
        if self.is_in_each and is_reader_elsewhere and patience:
            self._is_each_awaited = True
            try:
                await self._session.changed.wait_until(lambda: not self._is_each_awaited, monotonic() + patience)
            finally:
                self._is_each_awaited = False
            return []
        has_unfinished_batch = self.batch is not None and self.batch.finished_count < self.batch.delivered_count
        is_in_hook = self._change is not None and self._change.is_running
        if self.is_in_each or is_in_hook or (is_reader_elsewhere and has_unfinished_batch):
            return []
        return self._farewell(is_late=False)

    async def farewell(self) -> list[Change]:
        """If `close` was called while the reader was busy, returns the changes for the reader's last `on_revoke`."""
        return self._farewell(is_late=not self._is_each_awaited) if self._is_closing else []

    async def close(self, *, commit: bool = False) -> None:
        """Commits the finished records, and leaves. Raises if the broker cannot confirm the commit."""
        self.stop()
        async with self._closing:
            if self._is_closed:
                if commit:
                    self._require_nothing_dropped()
                return
            try:
                self._settle()
                if commit:
                    for partition in self.held.values():
                        partition.finish(partition.position)
                await self._wait_for_commit(list(self.held.values()), _COMMIT_TIMEOUT)
            finally:
                self._is_closed = True
                self._on_close()
                if self._supervisor:
                    self._supervisor.cancel()
                await self._leave()

    def on_joined(self) -> None:
        self._committer.resend()

    def on_committed(self, response: pb.ConsumeCommitted) -> None:
        self._committer.on_response(response)

    def on_partitions_gone(self) -> None:
        self._interrupt()

    async def _wait_for_work(self, deadline: float) -> Batch | Change | None:
        session = self._session
        started_at = monotonic()
        while not self.is_stopped:
            version = session.version
            if failure := session.failure:
                session.failure = None
                raise failure
            await self._start()
            if change := await self._rebalance():
                return change
            if batch := self._take():
                return batch
            self._record_progress()
            if not await session.wait_for_change(version, self._extend(deadline, started_at)):
                break
        return None

    def _extend(self, deadline: float, started_at: float) -> float:
        if not self._session.has_ever_joined:
            return math.inf
        if any(it.is_behind for it in self._turns):
            return max(deadline, started_at + _ARRIVAL_WAIT)
        return max(deadline, self._session.positioned_at + _ARRIVAL_WAIT)

    async def _start(self) -> None:
        async with self._leaving:
            if self._is_closed:
                return
            self._session.start()
            if self._process_id is None:
                self._process_id = os.getpid()
                self._supervisor = asyncio.create_task(self._supervise())

    async def _leave(self) -> None:
        async with self._leaving:
            await self._session.leave()

    async def _rebalance(self) -> Change | None:
        """Returns the next change for a hook. Revoked and lost partitions are reported before new partitions."""
        if self._change and not self._change.is_done:
            return self._change
        if self._change and not self._change.is_gain:
            await self._release(self._change.partitions)
        self._change = None
        gone = [it for it in self.held.values() if not self._is_active(it)]
        lost = [it for it in gone if it.is_lost]
        if self.is_stopped:
            return None
        if gone:
            self._change = Change(lost or gone, is_gain=False, is_lost=bool(lost))
        elif self._session.is_joined and (added := await self._hold_new_partitions()):
            self._change = Change(added, is_gain=True)
        return self._change

    async def _hold_new_partitions(self) -> list[Partition]:
        added = [it for it in self._session.assigned.values() if not it.is_held]
        if not added:
            return []
        # If a committed offset is outside the log, the broker silently starts at another offset. Fetch the committed
        # offsets in order to warn of that.
        committed = await fetch_committed(self._transport, self._settings.opening, [it.key for it in added])
        added = [it for it in added if self._is_active(it) and not self.is_stopped]
        for partition in added:
            partition.is_held = True
            self.held[partition.key] = partition
            if 0 < partition.start != committed.get(partition.key, partition.start):
                self._session.warn(moved(partition.key, committed[partition.key], partition.start))
            if former := self._former.pop(partition.key, None):
                partition.continue_after(former)
        self._turns.extend(added)
        self._committer.send()
        return added

    async def _release(self, partitions: list[Partition]) -> None:
        await self._commit_or_warn([it for it in partitions if not it.is_lost])
        for partition in partitions:
            self._former[partition.key] = self.held.pop(partition.key)
        self._turns = deque(it for it in self._turns if it.key in self.held)
        self._session.release(partitions)

    def _take(self) -> Batch | None:
        """Builds a batch from the prefetched records. The partitions take turns at being first in a batch."""
        if self.is_stopped or not self._session.is_joined:
            return None
        batch = Batch()
        bytes_left = self._settings.max_bytes
        for _ in range(len(self._turns)):
            partition = self._turns[0]
            if self._is_active(partition) and partition.key not in self._session.paused:
                bytes_left = self._fill(batch, partition, bytes_left)
                if partition.error and not partition.has_prefetched and not batch.records:
                    self._session.retry_later()
                    raise partition.error
            self._turns.rotate(-1)
            if len(batch.records) >= self._records_max or bytes_left <= 0:
                break
        if not batch.records:
            return None
        self.batch = batch
        self._handed_out_at = monotonic()
        self._seen_finished_count = 0
        return batch

    def _fill(self, batch: Batch, partition: Partition, bytes_left: int) -> int:
        while len(batch.records) < self._records_max and bytes_left > 0 and partition.decode():
            count = min(self._records_max - len(batch.records), max(bytes_left // partition.record_bytes, 1))
            records = partition.take(count)
            batch.add(partition, records)
            bytes_left -= len(records) * partition.record_bytes
        return bytes_left

    def _settle(self) -> None:
        """Ends the current batch: puts its unfinished records back, and sizes the next batch by the time it took."""
        if batch := self.batch:
            self.batch = None
            finished_count = batch.finished_count
            for partition, records in batch.remainder(finished_count).items():
                partition.put_back(records)
            if finished_count:
                seconds_per_record = max(monotonic() - self._handed_out_at, 1e-6) / finished_count
                fitting = self._settings.processing_timeout * _BATCH_SHARE / seconds_per_record
                self._records_max = int(max(min(fitting, self._settings.max_records), 1))
        self._record_progress()

    def _record_progress(self) -> None:
        if self._settings.auto_commit:
            batch = self.batch
            finished = self._offsets_after(batch.finished_count if batch else 0)
            for partition, offset in finished.items():
                partition.finish(offset)
        self._committer.send_soon()

    def _delivered_offsets(self) -> dict[Partition, int]:
        return self._offsets_after(self.batch.delivered_count if self.batch else 0)

    def _offsets_after(self, count: int) -> dict[Partition, int]:
        rest = self.batch.remainder(count) if self.batch else {}
        return {it: rest[it][0].offset if it in rest else it.position for it in self.held.values()}

    async def _wait_for_commit(self, partitions: Iterable[Partition], timeout: float) -> Error | None:
        """Commits the partitions' finished offsets, and returns the first rejection.

        A member that has left the group rejoins first. It can still commit if it regains a partition and no other
        member has moved the group's offset.
        """
        partitions = [it for it in partitions if it.committed_version < it.finished_version]
        if not partitions:
            return None
        self._session.failure = None
        await self._start()
        return await self._committer.wait(partitions, monotonic() + timeout)

    async def _commit_or_warn(self, partitions: list[Partition]) -> None:
        try:
            await self._wait_for_commit(partitions, _COMMIT_TIMEOUT)
        except Error as error:
            self._session.warn(error)

    async def _supervise(self) -> None:
        timeout = self._settings.processing_timeout
        tick = min(_TICK_MAX, timeout / 4, self._settings.opening.session_timeout_ms / 1000 / 8)
        while True:
            await asyncio.sleep(max(tick, 0.01))
            now = monotonic()
            if self.batch and self.batch.finished_count > self._seen_finished_count:
                self._seen_finished_count = self.batch.finished_count
                self._progressed_at = now
            self._record_progress()
            self._session.supervise(now)
            is_waited_for = self._is_reading or self._committer.waiter_count
            if self._session.is_running and not is_waited_for and now - self._progressed_at > timeout:
                message = (
                    f"the application has made no progress for {timeout:g} s, so the member leaves until it returns; "
                    "use each(handler), lower max_records, or raise processing_timeout"
                )
                self._session.warn(Error(StatusCode.DEADLINE_EXCEEDED, "UNKNOWN_MEMBER", message))
                await self._leave()

    async def _drain_at_exit(self, *, is_final: bool) -> None:
        if is_final and self._process_id == os.getpid():
            try:
                await self.close()
            except Error as error:
                log(logging.ERROR, f"group {self._settings.opening.group}: the last commit failed at exit: {error}")

    def _farewell(self, *, is_late: bool) -> list[Change]:
        if self._has_said_farewell:
            return []
        self._has_said_farewell = True
        # Put the unfinished records back first, so that a `commit()` in `on_revoke` does not cover them.
        self._settle()
        change = self._change
        # Skip the partitions that the application does not regard as its own: `on_revoke` has already run for them, or
        # `on_assign` has not completed.
        unknown = change.partitions if change and change.is_gain != change.is_done else []
        known = [it for it in self.held.values() if it not in unknown]
        lost = [it for it in known if it.is_lost or is_late]
        revoked = [it for it in known if not (it.is_lost or is_late)]
        changes = [Change(lost, is_gain=False, is_lost=True), Change(revoked, is_gain=False)]
        return [it for it in changes if it.partitions]

    def _interrupt(self) -> None:
        if batch := self.batch:
            batch.is_interrupted = True

    def _is_active(self, partition: Partition) -> bool:
        return self._session.assigned.get(partition.key) is partition

    def _key(self, name: tuple[str, int]) -> Key:
        topic, index = name
        return next((full for full, given in self._session.names.items() if given == topic), topic), index

    def _held_partition(self, name: tuple[str, int]) -> Partition:
        key = self._key(name)
        if key not in self.held:
            raise not_assigned(key)
        return self.held[key]

    def _partition_of(self, record: Record) -> Partition:
        partition = self._held_partition((record.topic, record.partition))
        if topic_id_of(record) not in ("", partition.topic_id):
            message = f"{record.topic} was deleted and created again, so this record's offset does not apply to it"
            raise Error(StatusCode.NOT_FOUND, "TOPIC_REPLACED", message)
        return partition

    def _require_nothing_dropped(self) -> None:
        if any(partition.finished < position for partition, position in self._final_positions.items()):
            raise closed("consumer")

    def _require_open(self) -> None:
        if self._is_closed:
            raise closed("consumer")
