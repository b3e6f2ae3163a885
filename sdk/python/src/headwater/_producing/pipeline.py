"""The send queue of one topic and set of producer options.

Application threads ("callers") only append records to the deque `staged`, which needs no lock. On the SDK's event loop,
`_step` takes these records, groups them into batches, and sends as many as the stream's flow control allows.
"""

import asyncio
import itertools
import math
from collections import Counter, defaultdict, deque
from collections.abc import Callable, Coroutine, Iterable
from time import monotonic
from typing import Any

from grpc import StatusCode

from headwater._batch_format import HEADER_BYTES
from headwater._errors import Error, closed, timed_out
from headwater._loop import Notifier, call_soon, reset_on_fork
from headwater._producing import futures
from headwater._producing.cursor_sender import CursorSender
from headwater._producing.entries import OVERHEAD_BYTES, Entry, epoch_of, future_of, size_of
from headwater._producing.failures import Failures
from headwater._producing.ledger import Epoch, Ledger
from headwater._producing.partition import Batch, Partition
from headwater._producing.router import Layout, Options, Router, partition_of_key
from headwater._producing.sender import Sender
from headwater._transport import Transport
from headwater.v1 import types_pb2
from headwater.v1.producer_service_pb2 import InitProducerRequest, InitProducerResponse, RecordMetadata

# While records keep arriving, `_step` runs at this interval, so `send` does not have to wake the event loop.
_COLLECT_INTERVAL = 0.001
_SUPERVISE_INTERVAL = 0.25
_IDLE_TIMEOUT = 10.0
# A busy pipeline looks up the topic's metadata again when it is `_LAYOUT_REFRESH_AGE` seconds old. If the metadata
# reaches `_LAYOUT_AGE_MAX`, new records wait for the lookup.
_LAYOUT_REFRESH_AGE = 1.0
_LAYOUT_AGE_MAX = 5.0
# Records are assigned to partitions in chunks of at most this many. The keyless records of a chunk share a partition.
_CHUNK_RECORDS = 4096
# If a topic has several partitions, each has a "share" of the queue: this multiple of the queue's free bytes. A
# partition that holds more takes no more records. So `n` stalled partitions leave about `1 / (4n + 1)` of the queue to
# the other partitions.
_SHARE_RATIO = 4


class Pipeline:
    """The send queue that all producers with the same topic and options share.

    Attributes:
        room: The bytes that callers may still append to `staged`. They subtract from it without a lock, so it can be
            inexact until `_step` recomputes it.
        waiting: A token for each caller that waits for room. Later callers queue behind them.
        blocked: The partitions that have used their share of the queue. They stay here while a caller waits for them.
        is_awake: Whether `_step` is about to run, so that callers need not wake the event loop.
    """

    def __init__(self, transport: Transport, options: Options, failures: Callable[[], Failures]) -> None:
        self.is_closed = False
        self._transport = transport
        self._options = options
        self._failures = failures
        self._abort_error: Error | None = None
        reset_on_fork(self)

    def _reset(self) -> None:
        self.staged: deque[Entry] = deque()
        self.waiting: set[object] = set()
        self.blocked: set[int] = set()
        self.is_awake = False
        self._held_bytes = 0
        # The number of pending records, by producer (its `Ledger`) and by epoch number.
        self._pending: dict[Ledger, dict[int, int]] = {}
        self._progress = Notifier()
        self._admission = asyncio.Lock()
        # Callers whose partition has used its share of the queue wait in order on that partition's lock. They release
        # `_admission` meanwhile, so that they do not hold back other partitions.
        self._share_turns: defaultdict[int, asyncio.Lock] = defaultdict(asyncio.Lock)
        self._share_waiters: Counter[int] = Counter()
        self._unrouted: deque[tuple[float, list[Entry]]] = deque()
        self._router = Router(self._transport, self._options)
        self._layout: Layout | None = None
        self._replacement: Layout | None = None
        self._looked_up_at = -math.inf
        self._identity: types_pb2.Producer | None = None
        self._partitions: dict[int, Partition] = {}
        # The partitions that have batches, in the order in which they may send.
        self._busy: dict[int, Partition] = {}
        self._sender = Sender(self._transport, self._options.topic, self._schedule)
        self._cursor_sender = CursorSender(self._transport, self._options, self._unrouted, self)
        # False once the broker has denied the topic's lookup but has allowed writing. `_cursor_sender` then sends.
        self._may_describe = True
        self._tasks: dict[str, asyncio.Task[None]] = {}
        self._timer: asyncio.Handle | None = None
        self._busy_at = 0.0
        self._unrouted_bytes = 0
        self.room = -1
        self._measure()

    def wake(self) -> None:
        """Schedules `_step` on the event loop. An application thread calls this."""
        try:
            self.is_awake = True
            call_soon(self._step)
        except BaseException:
            self.is_awake = False
            raise

    async def admit(self, entry: Entry, token: object) -> None:
        """Waits until a record may enter the queue, and appends it to `staged`.

        The record's partition must be within its share of the queue. The record must also fit into the free space,
        unless the queue is empty.
        """
        key = entry[0]
        needed = size_of(entry) + OVERHEAD_BYTES

        def fits() -> bool:
            return not self._held_bytes or self._held_bytes + needed <= self._options.queue_bytes

        def may_proceed() -> bool:
            return self.blocked_partition(key) is not None or (fits() and self._has_share(self._partition_of(key)))

        async with self._admission:
            await self._wait_to_admit(entry, may_proceed)
            index = self.blocked_partition(key)
            if index is None:
                self._stage(entry, token)
                return
        self._share_waiters[index] += 1
        try:
            self.waiting.discard(token)
            async with self._share_turns[index]:
                await self._wait_to_admit(entry, lambda: self._has_share(index))
                self.waiting.add(token)
                async with self._admission:
                    await self._wait_to_admit(entry, fits)
                    self._stage(entry, token)
        finally:
            self.waiting.discard(token)
            self._share_waiters[index] -= 1
            if not self._share_waiters[index]:
                del self._share_waiters[index]

    def blocked_partition(self, key: bytes | None) -> int | None:
        """Returns the key's partition if it is in `blocked`, or else None. Any thread may call this."""
        index = self._partition_of(key)
        return index if index in self.blocked else None

    async def flush(self, ledger: Ledger, caller: object, timeout: float) -> None:
        with ledger.flush() as last_epoch:
            self._collect()
            self._schedule()

            def is_settled() -> bool:
                return all(epoch > last_epoch for epoch in self._pending.get(ledger, ()))

            await self._progress.wait_until(is_settled, monotonic() + timeout)
            pending = self._pending.get(ledger, {})
            pending_count = sum(count for epoch, count in pending.items() if epoch <= last_epoch)
            if error := ledger.report(last_epoch, caller, pending_count, self._failures()):
                raise error

    async def drain(self, timeout: float, error: Error | None) -> None:
        """Waits for the records of all producers. After the timeout, the rest fail with `error`, if it is given."""
        self._collect()
        if self._pending:
            self._schedule()
            await self._progress.wait_until(lambda: not self._pending, monotonic() + timeout)
            if error:
                self._fail_all(error)

    def reject_new_records(self) -> None:
        self.is_closed = True
        self.room = -1
        self._progress.notify()

    def abort(self) -> None:
        """Fails all records. If a signal has interrupted a `send`, the record that it adds afterwards fails too."""
        self.reject_new_records()
        self._abort_error = closed("producer")
        self._step()

    def on_stored(self, batch: Batch, partition: int, base_offset: int) -> None:
        futures.resolve(list(map(future_of, batch.entries)), partition, base_offset)
        self._release(batch.entries, batch.size - HEADER_BYTES)

    def on_located(self, entries: list[Entry], locations: Iterable[RecordMetadata]) -> None:
        for entry, location in zip(entries, locations, strict=True):
            futures.resolve([future_of(entry)], location.partition, location.offset)
        self._release(entries, sum(map(size_of, entries)))

    def on_failed(self, entries: list[Entry], error: Exception) -> None:
        failures = self._failures()
        for entry in entries:
            epoch_of(entry).ledger.add_failure(self._options.topic, entry, error, failures)
        failures.log(self._options.topic, len(entries), error)
        futures.reject(list(map(future_of, entries)), error)
        self._release(entries, sum(map(size_of, entries)))

    async def _wait_to_admit(self, entry: Entry, condition: Callable[[], bool]) -> None:
        ledger = epoch_of(entry).ledger

        def has_ended() -> bool:
            self._collect()
            return condition() or self.is_closed or ledger.is_closed

        self._schedule()
        await self._progress.wait_until(has_ended)
        if self.is_closed or ledger.is_closed:
            raise closed("producer")

    def _stage(self, entry: Entry, token: object) -> None:
        self.staged.append(entry)
        self.waiting.discard(token)
        self._schedule()

    def _partition_of(self, key: bytes | None) -> int | None:
        """Returns the key's partition, or None if any partition will do or the partitions are not known yet."""
        layout = self._layout
        if self._options.partition is None and key is not None and layout:
            return partition_of_key(key, layout.partition_count)
        return self._options.partition

    def _share_bytes(self) -> float:
        """Returns a partition's share of the queue. A partition that holds more bytes takes no more records."""
        if self._options.partition is not None or (self._layout and self._layout.partition_count == 1):
            return math.inf
        return _SHARE_RATIO * max(self._options.queue_bytes - self._held_bytes, 0)

    def _has_share(self, index: int | None) -> bool:
        """Whether a partition is within its share of the queue.

        Records that have no partition yet count too, because they may all belong to this partition.
        """
        held_bytes = self._busy[index].held_bytes if index in self._busy else 0
        return held_bytes + self._unrouted_bytes <= self._share_bytes()

    def _measure(self) -> None:
        """Recomputes `blocked` and `room`.

        `send` does not compute a record's partition. So `room` is small enough that no partition exceeds its share,
        even if all new records go to the same partition.
        """
        share_bytes = self._share_bytes()
        held = {index: it.held_bytes for index, it in self._busy.items()}
        self._unrouted_bytes = self._held_bytes - sum(held.values())
        self.blocked = {index for index, size in held.items() if size > share_bytes}.union(self._share_waiters)
        largest = max((size for index, size in held.items() if index not in self.blocked), default=0)
        # Each byte that a partition gains also shrinks the free space, and with it the share.
        share_room = (share_bytes - largest - self._unrouted_bytes) / (_SHARE_RATIO + 1)
        if not self.is_closed:
            self.room = int(min(self._options.queue_bytes - self._held_bytes, share_room))

    def _release(self, entries: list[Entry], size: int) -> None:
        self._held_bytes -= size + len(entries) * OVERHEAD_BYTES
        for epoch, count in _count_by_epoch(entries).items():
            pending = self._pending[epoch.ledger]
            pending[epoch.number] -= count
            if not pending[epoch.number]:
                del pending[epoch.number]
            if not pending:
                del self._pending[epoch.ledger]
        self._progress.notify()

    def _collect(self) -> bool:
        """Takes the staged records, and returns whether there were any."""
        count = len(self.staged)
        take = self.staged.popleft
        for start in range(0, count, _CHUNK_RECORDS):
            entries = [take() for _ in range(min(count - start, _CHUNK_RECORDS))]
            self._unrouted.append((monotonic(), entries))
            self._held_bytes += sum(map(size_of, entries)) + len(entries) * OVERHEAD_BYTES
            for epoch, added in _count_by_epoch(entries).items():
                pending = self._pending.setdefault(epoch.ledger, {})
                pending[epoch.number] = pending.get(epoch.number, 0) + added
        self._measure()
        return count > 0

    def _schedule(self, delay: float = 0) -> None:
        if self._timer:
            self._timer.cancel()
        loop = asyncio.get_running_loop()
        self._timer = loop.call_later(delay, self._step) if delay > 0 else loop.call_soon(self._step)

    def _step(self) -> None:
        self.is_awake = False
        has_collected = self._collect()
        self.is_awake = has_collected
        now = monotonic()
        try:
            if self._abort_error:
                self._fail_all(self._abort_error)
            if self._pending:
                self._busy_at = now
                self._advance(now)
        except Exception as error:  # Otherwise the records would stay without a result.
            self._fail_all(error)
        if has_collected:
            self._schedule(_COLLECT_INTERVAL)
        elif self._pending:
            self._schedule(self._next_delay(now))
        elif now < self._busy_at + _IDLE_TIMEOUT and not self._abort_error:
            self._schedule(self._busy_at + _IDLE_TIMEOUT - now)
        else:
            for task in self._tasks.values():
                task.cancel()

    def _advance(self, now: float) -> None:
        self._busy = {index: it for index, it in self._busy.items() if it.batches}
        self._sender.supervise(now)
        self._expire(now)
        if self._replacement and not any(it.in_flight_count for it in self._busy.values()):
            self._move_to_replacement()
        if self._layout and not self._replacement:
            if self._may_describe and now - self._looked_up_at < _LAYOUT_AGE_MAX:
                self._route(self._layout)
            self._assign_identities()
            self._send(self._layout, now)
        # Records that already have a partition are sent before `_cursor_sender` starts, so that none is overtaken.
        if not self._may_describe and not self._busy:
            if self._unrouted:
                self._start(self._cursor_sender.send_queued)
            return
        # A rejection can mean that the topic was deleted or created again, so look it up sooner.
        is_rejected = any(it.last_error for it in self._busy.values())
        refresh_age = _SUPERVISE_INTERVAL if is_rejected else _LAYOUT_REFRESH_AGE
        if self._may_describe and now - self._looked_up_at >= refresh_age:
            self._start(self._look_up)
        if self._layout:
            self._start(self._sender.run)

    def _next_delay(self, now: float) -> float:
        times = [it.retry_at for it in self._busy.values()]
        times += [it.batches[0].created_at + self._options.linger for it in self._busy.values() if it.batches]
        return min([_SUPERVISE_INTERVAL, *(time - now for time in times if time > now)])

    def _route(self, layout: Layout) -> None:
        avoided = {index: it.held_bytes for index, it in self._busy.items() if it.last_error or index in self.blocked}
        while self._unrouted:
            created_at, entries = self._unrouted[0]
            for index, routed in self._router.route(entries, layout, avoided).items():
                if index not in self._partitions:
                    self._partitions[index] = Partition(index, self)
                partition = self._busy[index] = self._partitions[index]
                partition.add(routed, layout.batch_bytes_max, created_at)
            self._unrouted.popleft()
            # While these records had no partition, they counted against every partition's share of the queue. Wake any
            # caller in `admit` that waits because of them.
            self._progress.notify()

    def _assign_identities(self) -> None:
        for partition in self._busy.values():
            if partition.identity is not None:
                continue
            if self._identity is None or self._identity is partition.retired_identity:
                self._start(self._init_producer)
            else:
                partition.identity = self._identity

    def _send(self, layout: Layout, now: float) -> None:
        linger = 0 if self._progress.waiters else self._options.linger
        turns = deque(it for it in self._busy.values() if it.identity is not None)
        while turns and self._sender.is_ready:
            partition = turns.popleft()
            batch = partition.next_batch(now, linger)
            if batch and self._sender.send(partition, batch, layout.codec):
                turns.append(partition)
                self._busy[partition.index] = self._busy.pop(partition.index)

    def _expire(self, now: float) -> None:
        timeout = self._transport.config.retry_timeout
        cutoff = now - timeout

        def cause() -> Error:
            return self._transport.last_failure or timed_out(f"the broker has not responded within {timeout:g} s")

        for partition in self._busy.values():
            if partition.is_overdue(cutoff):
                partition.fail(partition.last_error or cause(), cutoff)
        while self._unrouted and max(self._unrouted[0][0], self._cursor_sender.progressed_at) <= cutoff:
            self.on_failed(self._unrouted.popleft()[1], cause())

    def _fail_all(self, error: Exception, *, spares_in_flight: bool = False) -> None:
        for partition in self._busy.values():
            if not (spares_in_flight and partition.in_flight_count):
                partition.fail(error)
        if not spares_in_flight:
            self._cursor_sender.fail_in_flight(error)
        while self._unrouted:
            self.on_failed(self._unrouted.popleft()[1], error)

    def _move_to_replacement(self) -> None:
        """Assigns the remaining records to partitions again, because the topic was deleted and created again."""
        message = f"{self._options.topic} was deleted and created again"
        for partition in self._busy.values():
            partition.fail_in_doubt(Error(StatusCode.NOT_FOUND, "TOPIC_REPLACED", message))
        batches = itertools.chain.from_iterable(it.batches for it in self._busy.values())
        self._unrouted.extendleft(reversed([(batch.created_at, batch.entries) for batch in batches]))
        self._busy.clear()
        self._partitions.clear()
        self._identity = None
        self._layout = self._replacement
        self._replacement = None
        # The new partitions start at window 0, but the broker remembers the old window numbers until the stream ends.
        self._sender.reopen()

    def _start(self, job: Callable[[], Coroutine[Any, Any, None]]) -> None:
        if job.__name__ not in self._tasks:
            task = self._tasks[job.__name__] = asyncio.create_task(self._run(job))
            task.add_done_callback(lambda _: self._on_finished(job.__name__))

    def _on_finished(self, name: str) -> None:
        del self._tasks[name]
        self._schedule()

    async def _run(self, job: Callable[[], Coroutine[Any, Any, None]]) -> None:
        try:
            await job()
        except Exception as error:
            if isinstance(error, Error) and error.retry_after is not None:
                # A retriable error fails no record here. `_expire` fails each record at its own deadline.
                await asyncio.sleep(max(error.retry_after, _SUPERVISE_INTERVAL))
            else:
                self._fail_all(error, spares_in_flight=True)
                # The batches in flight are still pending, so `_step` would start this job again at once. Pause to avoid
                # a busy loop.
                await self._progress.wait_until(lambda: not self._pending, monotonic() + _SUPERVISE_INTERVAL)

    async def _look_up(self) -> None:
        try:
            layout = await self._router.look_up(self._layout)
        except Error as error:
            if error.reason != "DENIED":
                raise
            await self._cursor_sender.open()
            self._may_describe = False
            return
        self._looked_up_at = monotonic()
        if self._layout and self._layout.topic_id != layout.topic_id:
            self._replacement = layout
        # After a failover, the new broker may have stale metadata. So a lower partition count is ignored.
        elif not self._layout or layout.partition_count >= self._layout.partition_count:
            self._layout = layout

    async def _init_producer(self) -> None:
        self._identity = (await self._transport.call(InitProducerRequest(), InitProducerResponse)).producer


def _count_by_epoch(entries: list[Entry]) -> dict[Epoch, int]:
    epochs = list(map(epoch_of, entries))
    return {epochs[0]: len(epochs)} if epochs.count(epochs[0]) == len(epochs) else Counter(epochs)
