"""Sends records with `ProduceRecords`, for a user who may write to a topic but is denied `describe`.

Such a client cannot look up the partitions, so the broker chooses them. One request is in flight at a time. Each
response has a cursor, an opaque token for the next request, with which the broker detects a repeated request.
"""

import math
from collections import deque
from collections.abc import Iterable
from time import monotonic
from typing import Protocol

from grpc import StatusCode

from headwater._batch_format import HEADER_BYTES
from headwater._errors import Error
from headwater._producing.entries import Entry, size_of
from headwater._producing.partition import UNKNOWN_OUTCOMES, in_doubt
from headwater._producing.router import Options
from headwater._producing.sender import PLAIN_ELEMENTS_MAX, element_count, to_plain
from headwater._transport import Transport
from headwater.v1 import producer_service_pb2 as pb
from headwater.v1.types_pb2 import Compression


class Results(Protocol):
    def on_located(self, entries: list[Entry], locations: Iterable[pb.RecordMetadata]) -> None: ...
    def on_failed(self, entries: list[Entry], error: Exception) -> None: ...


class CursorSender:
    """Sends the records in `queue`, which the pipeline fills with pairs of an arrival time and a list of records."""

    def __init__(
        self, transport: Transport, options: Options, queue: deque[tuple[float, list[Entry]]], results: Results
    ) -> None:
        self.progressed_at = -math.inf
        self._transport = transport
        self._options = options
        self._queue = queue
        self._results = results
        self._cursor = b""
        self._bytes_max = options.batch_bytes
        # The most records in a request. It is halved when the broker rejects a request's content, until the bad record
        # is alone in its request.
        self._records_max = PLAIN_ELEMENTS_MAX
        self._in_flight: list[Entry] = []

    async def open(self) -> None:
        """Gets a new cursor. Raises if the login may not write."""
        self._cursor = b""
        self._cursor = (await self._produce([])).cursor

    async def send_queued(self) -> None:
        while self._queue:
            if self._cursor:
                await self._send_next()
            else:
                await self.open()

    def fail_in_flight(self, cause: Exception) -> None:
        if entries := self._in_flight:
            self._in_flight = []
            self._cursor = b""
            self._results.on_failed(entries, in_doubt(cause))

    async def _send_next(self) -> None:
        self._in_flight = self._take()
        try:
            response = await self._produce(self._in_flight)
        except Exception as error:
            self._cursor = b""
            self._on_error(error)
            return
        self._cursor = response.cursor
        self._records_max = min(self._records_max * 2, PLAIN_ELEMENTS_MAX)
        self.progressed_at = monotonic()
        if entries := self._in_flight:
            self._in_flight = []
            self._results.on_located(entries, response.records)

    def _on_error(self, error: Exception) -> None:
        if not (isinstance(error, Error) and _has_stored_nothing(error) and self._in_flight):
            self.fail_in_flight(error)
            return
        entries = self._in_flight
        self._in_flight = []
        self.progressed_at = monotonic()
        is_content_rejected = error.code == StatusCode.INVALID_ARGUMENT or error.reason == "REQUEST_TOO_LARGE"
        if error.reason == "TOPIC_REPLACED":
            self._queue.appendleft((monotonic(), entries))
        elif is_content_rejected and len(entries) > 1:
            self._records_max = len(entries) // 2
            self._queue.appendleft((monotonic(), entries))
        else:
            self._results.on_failed(entries, error)

    def _take(self) -> list[Entry]:
        taken: list[Entry] = []
        size = HEADER_BYTES
        count = 0
        while self._queue:
            created_at, entries = self._queue.popleft()
            for index, entry in enumerate(entries):
                size += size_of(entry)
                count += element_count(entry)
                if taken and (size > self._bytes_max or count > PLAIN_ELEMENTS_MAX or len(taken) >= self._records_max):
                    self._queue.appendleft((created_at, entries[index:]))
                    return taken
                taken.append(entry)
        return taken

    async def _produce(self, entries: list[Entry]) -> pb.ProduceRecordsResponse:
        options = self._options
        request = pb.ProduceRecordsRequest(
            topic=options.topic,
            cursor=self._cursor,
            partition=options.partition,
            compression=None if options.codec is None else Compression.Name(options.codec + 1),
            rack_aware=options.rack_aware,
            records=map(to_plain, entries),
        )
        response = await self._transport.call(request, pb.ProduceRecordsResponse)
        if len(response.records) != len(entries):
            message = f"the broker acknowledged {len(response.records)} of {len(entries)} records"
            raise Error(StatusCode.INTERNAL, "", message)
        self._bytes_max = min(options.batch_bytes, response.batch_bytes_max)
        if response.nearest_address:
            probe = pb.ProduceRecordsRequest(topic=options.topic, cursor=response.cursor)
            self._transport.prefer(response.nearest_address, probe)
        return response


def _has_stored_nothing(error: Error) -> bool:
    is_final = error.retry_after is None and error.reason not in ("INTERNAL", "CLOSED", *UNKNOWN_OUTCOMES)
    return is_final and not error.was_repeated and "stored_partitions" not in error.metadata
