"""The producer handles of the blocking and the asyncio API."""

import asyncio
import concurrent.futures
import threading
from collections.abc import Coroutine
from datetime import datetime
from typing import Any

from typing_extensions import Self

from headwater._loop import delegate, run
from headwater._producing.entries import to_json
from headwater._producing.futures import SendFuture
from headwater._producing.handle import Handle
from headwater._records import Data, Headers, RecordMetadata

# A task that never yields would keep its loop from completing the futures, which would then pile up.
_SENDS_PER_YIELD = 1024


class _Thread:
    """Identifies a thread. The system reuses the ids of ended threads."""


class _Local(threading.local):
    def __init__(self) -> None:
        self.thread = _Thread()
        self.send_count = 0


_local = _Local()


class BlockingProducer:
    """Batches the records for one topic, and stores each once and in order. Safe for threads and signal handlers."""

    def __init__(self, inner: "Producer") -> None:
        self._handle = inner._handle

    def send(
        self, value: Data, *, key: Data = None, headers: Headers = (), timestamp: datetime | None = None
    ) -> concurrent.futures.Future[RecordMetadata]:
        """Queues a record, waiting while the queue is full, and returns the future of its location.

        Text is encoded as UTF-8. The future cannot be cancelled. Its callbacks run on the SDK's thread, and must
        not block.
        """
        future = SendFuture()
        if entry := self._handle.offer(value, key, headers, timestamp, future, _local.thread):
            with self._handle.waiting_turn() as token:
                run(self._handle.pipeline.admit(entry, token))
        return future

    def send_json(
        self, value: object, *, key: Data = None, headers: Headers = (), timestamp: datetime | None = None
    ) -> concurrent.futures.Future[RecordMetadata]:
        """Sends a value as JSON. None becomes `null`, and NaN raises `ValueError`."""
        return self.send(to_json(value), key=key, headers=headers, timestamp=timestamp)

    def flush(self, timeout: float | None = None) -> None:
        """Waits for the records sent through this handle, and raises `FlushError` if any has failed or is pending.

        A failure is raised by the first flush, by all that run at that time, and by its sending thread's next flush.

        Args:
            timeout: The seconds to wait. Defaults to the client's `retry_timeout` plus its `request_timeout`.
        """
        run(self._handle.flush(_local.thread, timeout))

    def close(self, timeout: float | None = None) -> None:
        """Rejects further records on this handle, and flushes it."""
        self._handle.ledger.is_closed = True
        self.flush(timeout)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Producer:
    """Batches the records for one topic, and stores each once and in order. Created by `Client.producer`."""

    def __init__(self, handle: Handle) -> None:
        self._handle = handle

    async def send(
        self, value: Data, *, key: Data = None, headers: Headers = (), timestamp: datetime | None = None
    ) -> asyncio.Future[RecordMetadata]:
        """Queues a record, waiting while the queue is full, and returns the future of its location.

        Text is encoded as UTF-8. Cancelling the future does not withdraw the record.
        """
        loop = asyncio.get_running_loop()
        future: asyncio.Future[RecordMetadata] = asyncio.Future(loop=loop)
        if entry := self._handle.offer(value, key, headers, timestamp, future, asyncio.current_task(loop)):
            with self._handle.waiting_turn() as token:
                await delegate(self._handle.pipeline.admit(entry, token))
        _local.send_count += 1
        if not _local.send_count % _SENDS_PER_YIELD:
            await asyncio.sleep(0)
        return future

    async def send_json(
        self, value: object, *, key: Data = None, headers: Headers = (), timestamp: datetime | None = None
    ) -> asyncio.Future[RecordMetadata]:
        """Sends a value as JSON. None becomes `null`, and NaN raises `ValueError`."""
        return await self.send(to_json(value), key=key, headers=headers, timestamp=timestamp)

    def flush(self, timeout: float | None = None) -> Coroutine[Any, Any, None]:
        """Waits for the records sent through this handle, and raises `FlushError` if any has failed or is pending.

        A failure is raised by the first flush, by all that run at that time, and by its sending task's next flush.

        Args:
            timeout: The seconds to wait. Defaults to the client's `retry_timeout` plus its `request_timeout`.
        """
        # Not `async def`, because `wait_for` and `gather` run a coroutine in another task than its caller's.
        return self._flush(_current_task(), timeout)

    async def close(self, timeout: float | None = None) -> None:
        """Rejects further records on this handle, and flushes it."""
        self._handle.ledger.is_closed = True
        await self.flush(timeout)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def _flush(self, caller: object, timeout: float | None) -> None:
        await delegate(self._handle.flush(caller, timeout))


def _current_task() -> object:
    try:
        return asyncio.current_task()
    except RuntimeError:
        return None
