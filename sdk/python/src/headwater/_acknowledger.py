"""Sends a queue worker's acknowledgements to the broker in batches."""

import asyncio

from headwater._errors import from_entry
from headwater._transport import Transport
from headwater.v1.queue_service_pb2 import Acknowledgement, AcknowledgeRequest, AcknowledgeResponse

# The most acknowledgements in one request. The request then has about 1 MiB even if every `reason` is long.
_BATCH_MAX = 1000


class Acknowledger:
    """Sends one request at a time. Acknowledgements that arrive during a request go together in the next request."""

    def __init__(self, transport: Transport, namespace: str, queue: str) -> None:
        self._transport = transport
        self._namespace, self._queue = namespace, queue
        self._pending: list[tuple[Acknowledgement, asyncio.Future[float]]] = []
        self._sending: asyncio.Task[None] | None = None

    def send(self, acknowledgement: Acknowledgement) -> asyncio.Future[float]:
        """Returns a future for the broker's confirmation. A renewal's result is the lock's new duration in seconds."""
        future: asyncio.Future[float] = asyncio.get_running_loop().create_future()
        self._pending.append((acknowledgement, future))
        if self._sending is None or self._sending.done():
            self._sending = asyncio.create_task(self._send_pending())
            self._sending.add_done_callback(self._cancel_pending)
        return future

    def close(self) -> None:
        if self._sending:
            self._sending.cancel()

    def _cancel_pending(self, sending: asyncio.Task[None]) -> None:
        """Cancels the pending futures if the sending task was cancelled, by `close` or by the event loop's shutdown."""
        while sending is self._sending and self._pending:
            self._pending.pop()[1].cancel()

    async def _send_pending(self) -> None:
        while batch := self._pending[:_BATCH_MAX]:
            request = AcknowledgeRequest(
                namespace=self._namespace, queue=self._queue, acknowledgements=[entry for entry, _ in batch]
            )
            try:
                response = await self._transport.call(request, AcknowledgeResponse)
                failures: dict[int, Exception] = {it.index: from_entry(it.error) for it in response.failures}
            except Exception as error:
                failures = dict.fromkeys(range(len(batch)), error)
            del self._pending[: len(batch)]
            for index, (_, future) in enumerate(batch):
                if future.cancelled():
                    continue
                if index in failures:
                    future.set_exception(failures[index])
                else:
                    future.set_result(response.lock_duration_ms / 1000)
