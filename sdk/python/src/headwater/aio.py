"""The client for asyncio. `headwater` wraps it in a blocking API."""

import asyncio
import math
import uuid
from collections.abc import Iterable

from typing_extensions import Self, Unpack

from headwater._config import ClientOptions, resolve
from headwater._delivery import Delivery
from headwater._errors import closed, require_positive
from headwater._group import GroupConsumer
from headwater._producer import Producer
from headwater._queues import Queues
from headwater._reader import Reader
from headwater._records import Compression, Isolation, Start, enum_choices, enum_name, isolation_name, position
from headwater._topics import Topics
from headwater._transport import Transport
from headwater._worker import ErrorCallback, Worker
from headwater.v1 import types_pb2
from headwater.v1.consumer_service_pb2 import PollRequest
from headwater.v1.producer_service_pb2 import ProduceRecordsRequest

__all__ = ["Client", "Delivery", "GroupConsumer", "Producer", "Queues", "Reader", "Topics", "Worker"]


class Client:
    """A client of one cluster, for one event loop. It connects at its first call.

    Args:
        endpoint: Comma-separated broker addresses. Defaults to `HEADWATER_ENDPOINT`, or the context's, or
            `localhost:7650`.
        options: See `headwater.ClientOptions`.
    """

    def __init__(self, endpoint: str | None = None, **options: Unpack[ClientOptions]) -> None:
        self._transport = Transport(resolve(endpoint, options))
        self._open: set[Producer | GroupConsumer] = set()
        self._workers: set[Worker] = set()
        self._is_closed = False
        self.topics = Topics(self._transport)
        self.queues = Queues(self._transport)

    def producer(
        self,
        topic: str,
        *,
        partition: int | None = None,
        rack_aware: bool = False,
        compression: Compression | None = None,
        linger: float = 0,
        batch_bytes: int = 1 << 20,
        queue_bytes: int = 32 << 20,
    ) -> Producer:
        """Returns a producer, which stays open until it or the client is closed.

        Args:
            partition: The partition for all records. By default, the key selects it.
            rack_aware: Sends records without a key only to leaders in the client's `rack`, if it has any.
            compression: The codec for stored batches. Defaults to the topic's.
            linger: The seconds to wait for more records before a request that is not full.
            batch_bytes: The limit for the records of one request. The topic's limit applies too.
            queue_bytes: The memory for unacknowledged records, beyond which `send` waits.
        """
        self._require_open()
        require_positive(batch_bytes=batch_bytes, queue_bytes=queue_bytes)
        codec = compression and enum_name("compression", compression, enum_choices(types_pb2.Compression.keys()))
        template = ProduceRecordsRequest(
            topic=self._transport.config.qualify(topic), partition=partition, rack_aware=rack_aware, compression=codec
        )
        producer = Producer(self._transport, template, linger, batch_bytes, queue_bytes, self._open.discard)
        self._open.add(producer)
        return producer

    def group(
        self,
        group: str,
        topics: str | Iterable[str],
        *,
        start: Start = "earliest",
        max_records: int = 500,
        max_bytes: int = 1 << 20,
        processing_timeout: float = 60,
        isolation: Isolation = "committed",
        member_id: str | None = None,
    ) -> GroupConsumer:
        """Returns a consumer, which joins the group at its first poll.

        Args:
            group: The group, as `name` or `namespace/name`.
            start: The position in partitions without a committed offset.
            max_records: The limit for the records of one batch.
            max_bytes: The approximate limit for the size of one batch.
            processing_timeout: The seconds for one batch, after which other members take over.
            isolation: The records of transactions that are read.
            member_id: An id that is unique among the running members. Random by default.
        """
        self._require_open()
        require_positive(max_records=max_records, max_bytes=max_bytes, processing_timeout=processing_timeout)
        config = self._transport.config
        namespace, name = config.split_group(group)
        template = PollRequest(
            namespace=namespace,
            group=name,
            topics=[config.qualify(topic) for topic in ([topics] if isinstance(topics, str) else topics)],
            start=position(start),
            max_records=max_records,
            max_bytes=max_bytes,
            processing_timeout_ms=math.ceil(processing_timeout * 1000),
            isolation=isolation_name(isolation),
            member_id=member_id or str(uuid.uuid4()),
        )
        consumer = GroupConsumer(self._transport, template, self._open.discard)
        self._open.add(consumer)
        return consumer

    def worker(
        self,
        queue: str,
        *,
        concurrency: int = 1,
        max_processing_time: float = 3600,
        on_error: ErrorCallback | None = None,
    ) -> Worker:
        """Returns a worker, which `run` starts.

        Args:
            queue: A declared queue, as `name` or `namespace/name`.
            concurrency: The limit for running handlers, and so for locked records.
            max_processing_time: The seconds for which a delivery's lock is renewed.
            on_error: Receives a record with its handler's exception or its outcome's failure, such as
                `LockLostError`. It must not block. By default, they are logged.
        """
        self._require_open()
        worker = Worker(self._transport, queue, concurrency, max_processing_time, on_error, self._workers.discard)
        self._workers.add(worker)
        return worker

    def read(
        self,
        topic: str,
        *,
        start: Start | int = "earliest",
        partition: int | None = None,
        follow: bool = False,
        isolation: Isolation = "committed",
    ) -> Reader:
        """Returns an iterator over a topic's records. It resolves the start and the end at its first step.

        Args:
            start: A bound, a time, or an offset, which applies to each partition that is read.
            partition: The only partition to read. By default, all are read.
            follow: Waits for new records and partitions, instead of stopping at the end.
            isolation: The records of transactions that are read.
        """
        return Reader(self._transport, topic, start, partition, follow, isolation)

    async def close(self) -> None:
        """Waits for the workers, flushes the producers, and closes the consumers. No unfinished batch is committed."""
        try:
            # Their handlers may still produce.
            while self._workers:
                await asyncio.gather(*(it.close() for it in self._workers))
        except asyncio.CancelledError:
            self._is_closed = True
            self._transport.close()
            raise
        self._is_closed = True
        # A producer's failure means lost records, so it takes precedence over a consumer's.
        children = sorted(self._open, key=lambda it: isinstance(it, GroupConsumer))
        try:
            results = await asyncio.gather(*(it.close() for it in children), return_exceptions=True)
        finally:
            self._transport.close()
        for result in results:
            if result is not None:
                raise result

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    def _require_open(self) -> None:
        if self._is_closed:
            raise closed("client")
