"""The `ProduceStream` call of a pipeline. It keeps the bytes in flight within the credit that the broker grants."""

from collections.abc import Callable
from time import monotonic
from typing import NamedTuple

from grpc import StatusCode

from headwater._batch_format import HEADER_BYTES, EncodedRecords, decode_headers, encode_records
from headwater._connection import Stream
from headwater._errors import Error, from_entry, timed_out
from headwater._producing.entries import Entry
from headwater._producing.partition import Batch, Partition
from headwater._transport import Transport
from headwater.v1 import producer_service_pb2 as pb
from headwater.v1 import types_pb2

# If a batch is sent as protobuf records, the broker accepts at most this many records and headers together.
PLAIN_ELEMENTS_MAX = 100_000


class _InFlight(NamedTuple):
    partition: Partition
    window: int
    charged_bytes: int


class Sender:
    def __init__(self, transport: Transport, topic: str, on_change: Callable[[], None]) -> None:
        self._transport = transport
        self._topic = topic
        self._on_change = on_change
        self._stream: Stream[pb.ProduceStreamResponse] | None = None
        self._limits = pb.ProduceStreamOpened()
        self._in_flight: dict[int, _InFlight] = {}
        self._in_flight_bytes = 0
        self._request_seq = 0
        self._heard_at = 0.0
        self._is_draining = False

    @property
    def is_ready(self) -> bool:
        return self._stream is not None and not self._stream.error and not self._is_draining

    async def run(self) -> None:
        """Opens a stream, and handles its responses until it ends. Raises the stream's error if a retry cannot help."""
        opening = pb.ProduceStreamOpen(default_topic=self._topic, acks=types_pb2.ACKS_ALL)
        stream, (response,) = await self._transport.open(
            pb.ProduceStreamRequest(open=opening), pb.ProduceStreamResponse, 1
        )
        self._stream = stream
        self._limits = response.opened
        self._is_draining = False
        try:
            while True:
                self._on_change()
                self._on_response(stream, await stream.receive())
        except Error as error:
            failure = error
        finally:
            self._disconnect(stream)
        await self._transport.recover(stream, failure)

    def supervise(self, now: float) -> None:
        """Ends the stream if the broker has stopped answering.

        If the broker is shutting down, or the client has switched to a broker in its rack, it ends the stream once no
        batch is in flight.
        """
        stream = self._stream
        if stream is None:
            return
        timeout = self._transport.config.request_timeout
        self._is_draining = self._is_draining or self._transport.has_moved_from(stream)
        if self._in_flight and now - self._heard_at > timeout:
            stream.end(timed_out(f"{stream.connection.address} has acknowledged nothing for {timeout:g} s"))
        elif self._is_draining and not self._in_flight:
            stream.end()

    def reopen(self) -> None:
        if self._stream:
            self._stream.end()

    def send(self, partition: Partition, batch: Batch, codec: int | None) -> bool:
        """Sends, splits or fails the partition's next batch. Returns False if it must wait for credit."""
        assert self._stream
        assert partition.identity
        limits = self._limits
        # Under a quota, the broker lowers `credit_bytes` to the bytes allowed per second. It would throttle a larger
        # batch for so long that the request times out, so such a batch is split too.
        is_too_large = batch.size > limits.batch_bytes_max or (codec is None and _count(batch) > PLAIN_ELEMENTS_MAX)
        if (is_too_large or batch.size > limits.credit_bytes) and partition.split_next():
            return True
        if is_too_large and batch.payload is None:
            message = (
                f"a record of {batch.size} bytes exceeds the limit of {limits.batch_bytes_max} bytes and "
                f"{PLAIN_ELEMENTS_MAX} headers; store it elsewhere, and send a reference"
            )
            partition.fail_next(Error(StatusCode.RESOURCE_EXHAUSTED, "REQUEST_TOO_LARGE", message))
            return True
        # A partition that already has a batch in flight may send only while at most half of the credit is used. So a
        # partition that hangs leaves credit for the other partitions.
        credit = limits.credit_bytes // 2 if partition.in_flight_count else limits.credit_bytes
        if self._in_flight and self._in_flight_bytes + batch.size > credit:
            return False
        request = self._request(partition, batch, codec)
        # Check the credit again with the real size. Compression or protobuf framing can exceed `batch.size` slightly.
        charged_bytes = _charged_bytes(batch)
        if self._in_flight and self._in_flight_bytes + charged_bytes > limits.credit_bytes:
            return False
        self._stamp(request.batch, batch, partition.identity, partition.on_sent())
        if not self._in_flight:
            self._heard_at = monotonic()
        self._in_flight[request.batch.request_seq] = _InFlight(partition, partition.window, charged_bytes)
        self._in_flight_bytes += charged_bytes
        self._stream.send(request)
        return True

    def _request(self, partition: Partition, batch: Batch, codec: int | None) -> pb.ProduceStreamRequest:
        batch.is_open = False
        if batch.payload is None:
            batch.payload = (
                list(map(to_plain, batch.entries)) if codec is None else encode_records(batch.entries, codec)
            )
        self._request_seq += 1
        request = pb.ProduceStreamRequest()
        request.batch.request_seq = self._request_seq
        request.batch.partition = partition.index
        request.batch.window = partition.window
        return request

    @staticmethod
    def _stamp(message: pb.ProduceStreamBatch, batch: Batch, identity: types_pb2.Producer, sequence: int) -> None:
        if isinstance(batch.payload, EncodedRecords):
            message.batch = batch.payload.to_batch(identity.id, identity.epoch, sequence)
        else:
            message.records.extend(batch.payload or ())
            message.producer.CopyFrom(identity)
            message.base_sequence = sequence

    def _on_response(self, stream: Stream[pb.ProduceStreamResponse], response: pb.ProduceStreamResponse) -> None:
        now = self._heard_at = monotonic()
        if response.HasField("draining"):
            self._is_draining = True
            self._transport.avoid(stream)
        for result in response.acks.acks:
            partition, window, charged_bytes = self._in_flight.pop(result.request_seq)
            self._in_flight_bytes -= charged_bytes
            if window != partition.window:
                continue
            if not result.ack.HasField("error"):
                partition.on_stored(result.ack.base_offset, now)
                continue
            error = from_entry(result.ack.error)
            partition.on_rejected(error, now)
            if error.retry_after is not None:
                self._transport.warn(f"retrying partition {partition.index} of {self._topic}", error)

    def _disconnect(self, stream: Stream[pb.ProduceStreamResponse]) -> None:
        self._stream = None
        self._transport.release(stream)
        for sent in self._in_flight.values():
            sent.partition.on_disconnected()
        self._in_flight.clear()
        self._in_flight_bytes = 0


def to_plain(entry: Entry) -> types_pb2.Record:
    key, value, encoded_headers, timestamp_ms = entry[:4]
    headers = [types_pb2.Header(name=name, value=data) for name, data in decode_headers(encoded_headers)[0]]
    return types_pb2.Record(key=key, value=value, headers=headers, timestamp_ms=timestamp_ms)


def element_count(entry: Entry) -> int:
    return 1 + len(decode_headers(entry[2])[0])


def _count(batch: Batch) -> int:
    return sum(map(element_count, batch.entries))


def _charged_bytes(batch: Batch) -> int:
    if isinstance(batch.payload, EncodedRecords):
        return HEADER_BYTES + len(batch.payload.body)
    return sum(record.ByteSize() for record in batch.payload or ())
