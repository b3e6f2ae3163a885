"""The producer: a bounded queue of records, and a task that sends them one request at a time."""

import asyncio
import concurrent.futures
import threading
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from datetime import datetime
from typing import NamedTuple

from grpc import StatusCode
from typing_extensions import Self

from headwater._errors import Error, closed
from headwater._records import Data, Headers, RecordMetadata, encode
from headwater._transport import Transport
from headwater.v1 import types_pb2
from headwater.v1.producer_service_pb2 import ProduceRecordsRequest, ProduceRecordsResponse

_BATCH_HEADER_BYTES = 61
_RECORDS_AND_HEADERS_MAX = 100_000
# The memory of a queued record's message and future, beside its contents.
_ENTRY_OVERHEAD_BYTES = 2560


class Entry(NamedTuple):
    record: types_pb2.Record
    size: int
    future: asyncio.Future[RecordMetadata] | concurrent.futures.Future[RecordMetadata]


class Producer:
    """Batches the records for one topic, and stores each once and in order. Created by `Client.producer`."""

    def __init__(
        self,
        transport: Transport,
        template: ProduceRecordsRequest,
        linger: float,
        batch_bytes: int,
        queue_bytes: int,
        on_close: Callable[["Producer"], None],
    ) -> None:
        self._transport = transport
        self._template = template
        self._linger = linger
        self._batch_bytes = self._topic_batch_bytes = batch_bytes
        self._queue_bytes = queue_bytes
        self._on_close = on_close
        self._loop = asyncio.get_running_loop()
        self._cursor = b""
        self._sender: asyncio.Task[None] | None = None
        self._unreported: Exception | None = None
        self._settled_count = 0
        self._waiter_count = 0
        self._progress = asyncio.Event()
        self._hurry = asyncio.Event()
        self._admission = asyncio.Lock()
        # Guards the fields below, because the blocking producer queues records in its callers' threads.
        self._lock = threading.Lock()
        self._queue: deque[Entry] = deque()  # Starts with the records in flight.
        self._queued_bytes = 0
        self._is_sending = False
        self._is_closed = False

    async def send(
        self, value: Data, *, key: Data = None, headers: Headers = (), timestamp: datetime | None = None
    ) -> asyncio.Future[RecordMetadata]:
        """Queues a record, waiting while the queue is full, and returns the future of its location.

        Text is encoded as UTF-8. Cancelling the future does not withdraw the record.
        """
        future: asyncio.Future[RecordMetadata] = self._loop.create_future()
        entry = Entry(*encode(value, key, headers, timestamp), future)
        if not self._offer(entry):
            await self._put(entry)
        return future

    async def flush(self) -> None:
        """Waits for the queued records, then raises the first failure that no flush has reported."""
        count = self._settled_count + len(self._queue)
        await self._wait_until(lambda: self._settled_count >= count)
        failure, self._unreported = self._unreported, None
        if failure:
            raise failure

    async def close(self) -> None:
        """Rejects further records, and flushes. If it is interrupted, the remaining records fail."""
        with self._lock:
            self._is_closed = True
        try:
            await self.flush()
        finally:
            self._on_close(self)
            if self._sender:
                self._sender.cancel()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    def _offer(self, entry: Entry, *, is_next: bool = False) -> bool:
        """Queues the entry, unless there is no capacity or earlier entries wait for it. Thread-safe."""
        with self._lock:
            if self._is_closed:
                raise closed("producer")
            memory = self._queued_bytes + entry.size + (len(self._queue) + 1) * _ENTRY_OVERHEAD_BYTES
            if (self._queue and memory > self._queue_bytes) or (self._admission.locked() and not is_next):
                return False
            was_full = self._has_full_batch()
            self._queue.append(entry)
            self._queued_bytes += entry.size
            if not self._is_sending:
                self._is_sending = True
                self._loop.call_soon_threadsafe(self._start_sender)
            elif not was_full and self._has_full_batch():
                self._loop.call_soon_threadsafe(self._hurry.set)
            return True

    async def _put(self, entry: Entry) -> None:
        async with self._admission:
            await self._wait_until(lambda: self._offer(entry, is_next=True))

    async def _wait_until(self, condition: Callable[[], bool]) -> None:
        self._waiter_count += 1
        self._hurry.set()
        try:
            while not condition():
                self._progress.clear()
                await self._progress.wait()
        finally:
            self._waiter_count -= 1

    def _has_full_batch(self) -> bool:
        return self._queued_bytes >= self._topic_batch_bytes

    def _start_sender(self) -> None:
        self._sender = self._loop.create_task(self._send_queue())
        self._sender.add_done_callback(self._on_sender_done)

    def _on_sender_done(self, sender: asyncio.Task[None]) -> None:
        if sender.cancelled():
            self._fail(len(self._queue), closed("producer"), may_be_stored=True)
        with self._lock:
            self._is_sending = bool(self._queue)
            if self._is_sending:
                self._loop.call_soon(self._start_sender)

    async def _send_queue(self) -> None:
        while self._queue:
            self._hurry.clear()
            if self._linger and not self._waiter_count and not self._has_full_batch():
                with suppress(asyncio.TimeoutError):
                    await asyncio.wait_for(self._hurry.wait(), self._linger)
            # Without a cursor all queued records fail together, so that each batch does not wait out its own timeout.
            count, may_be_stored = len(self._queue), False
            try:
                if not self._cursor:
                    await self._produce([])
                records = self._next_batch()
                count, may_be_stored = len(records), True
                locations = (await self._produce_batch(records)).records
            except Exception as error:
                self._fail(count, error, may_be_stored=may_be_stored)
            else:
                for entry, location in zip(self._take(count), locations, strict=True):
                    if not entry.future.done():
                        entry.future.set_result(RecordMetadata(location.partition, location.offset))

    def _next_batch(self) -> list[types_pb2.Record]:
        records: list[types_pb2.Record] = []
        size, count = _BATCH_HEADER_BYTES, 0
        with self._lock:
            for entry in self._queue:
                size += entry.size
                count += 1 + len(entry.record.headers)
                if records and (size > self._topic_batch_bytes or count > _RECORDS_AND_HEADERS_MAX):
                    break
                records.append(entry.record)
        return records

    async def _produce_batch(self, records: list[types_pb2.Record]) -> ProduceRecordsResponse:
        try:
            return await self._produce(records)
        except Error as error:
            # Only this failure proves that no record was stored, so that a new cursor duplicates none.
            if error.reason != "TOPIC_REPLACED" or error.was_repeated:
                raise
        self._cursor = b""
        await self._produce([])
        return await self._produce(records)

    async def _produce(self, records: list[types_pb2.Record]) -> ProduceRecordsResponse:
        request = ProduceRecordsRequest(cursor=self._cursor, records=records)
        request.MergeFrom(self._template)
        response = await self._transport.call(request, ProduceRecordsResponse)
        if len(response.records) != len(records):
            message = f"the broker acknowledged {len(response.records)} of {len(records)} records"
            raise Error(StatusCode.INTERNAL, "", message)
        self._cursor = response.cursor
        if response.nearest_address:
            probe = ProduceRecordsRequest(topic=request.topic, cursor=response.cursor)
            self._transport.prefer(response.nearest_address, probe)
        self._topic_batch_bytes = min(self._batch_bytes, response.batch_bytes_max)
        return response

    def _take(self, count: int) -> list[Entry]:
        with self._lock:
            entries = [self._queue.popleft() for _ in range(count)]
            self._queued_bytes -= sum(entry.size for entry in entries)
        self._settled_count += count
        self._progress.set()
        return entries

    def _fail(self, count: int, error: Exception, *, may_be_stored: bool) -> None:
        self._cursor = b""
        if may_be_stored and isinstance(error, Error):
            error.message += " (the records of this request may be stored)"
        for entry in self._take(count):
            self._unreported = self._unreported or error
            if not entry.future.done():
                entry.future.set_exception(error)
                # Marks it as retrieved: `flush` reports it once, whereas asyncio would log it for each record.
                entry.future.exception()
