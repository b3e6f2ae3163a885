"""A member of a consumer group, built on `Poll`."""

import asyncio
import math
from collections.abc import AsyncIterator, Callable
from time import monotonic

from typing_extensions import Self

from headwater._errors import closed, from_entry
from headwater._records import Record, decode
from headwater._transport import Transport
from headwater.v1.consumer_service_pb2 import PollRequest, PollResponse

_WAIT_MAX = 5.0
_LEAVE_TIMEOUT = 10.0


class GroupConsumer:
    """Delivers batches at least once, and commits each when the next is requested. Created by `Client.group`.

    One task reads. Others may call `stop` and `close`.
    """

    def __init__(
        self, transport: Transport, template: PollRequest, on_close: Callable[["GroupConsumer"], None]
    ) -> None:
        self._transport = transport
        self._template = template
        self._on_close = on_close
        # Requests carry the finished cursor, which commits its records. Only the reading thread or task advances
        # the received cursor past records, so that an interrupted poll cannot commit them.
        self._finished_cursor = self._received_cursor = b""
        self._may_be_member = False
        self._stopped = asyncio.Event()
        self._closing = asyncio.Lock()

    async def __aiter__(self) -> AsyncIterator[list[Record]]:
        """Yields non-empty batches until `stop` or `close`. A new loop repeats a batch that the last one left."""
        while batch := self._receive(await self._next_response(math.inf)):
            yield batch
            self._finish()

    async def poll(self, timeout: float = _WAIT_MAX) -> list[Record]:
        """Commits the previous batch and returns the next, which is empty after `timeout` seconds or an interruption.

        Retries of a failed call can take longer than `timeout`.
        """
        self._begin_poll()
        return self._receive(await self._next_response(timeout))

    def stop(self) -> None:
        """Interrupts a waiting poll, and ends the iteration after the current batch, which `close` then commits."""
        self._stopped.set()

    async def close(self, *, commit: bool = False) -> None:
        """Stops, and leaves the group. An unfinished batch is delivered again, unless `commit` declares it finished."""
        if commit:
            self._finish()
        self.stop()
        async with self._closing:
            try:
                if self._may_be_member:
                    request = self._request()
                    request.leave = True
                    await self._transport.call(request, PollResponse, retry_timeout=_LEAVE_TIMEOUT)
            finally:
                self._may_be_member = False
                self._on_close(self)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    def _begin_poll(self) -> None:
        self._finish()
        if self._stopped.is_set():
            raise closed("consumer")

    def _finish(self) -> None:
        self._finished_cursor = self._received_cursor

    def _receive(self, response: PollResponse | None) -> list[Record]:
        if response is None:
            return []
        batch = [record for data in response.partitions for record in decode(data)]
        self._received_cursor = response.cursor
        return batch

    async def _next_response(self, timeout: float) -> PollResponse | None:
        """Returns a response with records, or None after the timeout or `stop`."""
        self._received_cursor = self._finished_cursor
        polling = asyncio.create_task(self._poll_for_records(monotonic() + timeout))
        stopping = asyncio.create_task(self._stopped.wait())
        try:
            await asyncio.wait((polling, stopping), return_when=asyncio.FIRST_COMPLETED)
            return None if self._stopped.is_set() else polling.result()
        finally:
            polling.cancel()
            stopping.cancel()

    async def _poll_for_records(self, deadline: float) -> PollResponse | None:
        while not self._stopped.is_set():
            wait = min(max(deadline - monotonic(), 0), _WAIT_MAX)
            request = self._request()
            request.max_wait_ms = math.ceil(wait * 1000)
            self._may_be_member = True
            response = await self._transport.call(request, PollResponse, wait=wait)
            for warning in response.warnings:
                self._transport.warn(f"group {request.group}", from_entry(warning))
            if any(data.records for data in response.partitions):
                return response
            self._finished_cursor = self._received_cursor = response.cursor
            if monotonic() >= deadline:
                break
        return None

    def _request(self) -> PollRequest:
        request = PollRequest(cursor=self._finished_cursor)
        request.MergeFrom(self._template)
        return request
