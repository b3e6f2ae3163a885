"""Batches of acknowledgements."""

import asyncio

from headwater._errors import from_entry
from headwater._transport import Transport
from headwater.v1.queue_service_pb2 import Acknowledgement, AcknowledgeRequest, AcknowledgeResponse

# Keeps a request with the longest reasons near 1 MiB.
_BATCH_MAX = 1000


class Acknowledger:
    """Has one request in flight. The acknowledgements that arrive meanwhile share the next."""

    def __init__(self, transport: Transport, namespace: str, queue: str) -> None:
        self._transport = transport
        self._namespace, self._queue = namespace, queue
        self._pending: list[tuple[Acknowledgement, asyncio.Future[float]]] = []
        self._sending: asyncio.Task[None] | None = None

    def send(self, acknowledgement: Acknowledgement) -> asyncio.Future[float]:
        """Returns the future of the broker's confirmation, with the seconds that a renewed lock lasts."""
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
        """Ends all waits after `close`, or when a loop's shutdown has cancelled the task."""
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
