"""A topic's partitions and settings, and the choice of a partition for each record."""

import random
import struct
from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass
from typing import NamedTuple

from grpc import StatusCode

from headwater._errors import Error
from headwater._producing.entries import Entry
from headwater._transport import Transport
from headwater.v1 import cluster_service_pb2 as pb
from headwater.v1.producer_service_pb2 import ProduceRecordsRequest, ProduceRecordsResponse
from headwater.v1.topic_service_pb2 import GetTopicRequest, GetTopicResponse

_CACHED_KEYS_MAX = 8192
_CACHED_KEY_BYTES_MAX = 128
_MURMUR_SEED = 0x9747B28C
_MURMUR_MULTIPLIER = 0x5BD1E995
_MASK_32 = 0xFFFFFFFF


class Options(NamedTuple):
    """The options of a producer. Producers with equal options share a `Pipeline`."""

    topic: str
    partition: int | None
    rack_aware: bool
    codec: int | None
    linger: float
    batch_bytes: int
    queue_bytes: int


@dataclass(frozen=True)
class Layout:
    topic_id: str
    revision: int
    partition_count: int
    keyless_partitions: list[int]
    batch_bytes_max: int
    # None if the user may not read the topic's settings. The broker then compresses the records with the topic's codec.
    codec: int | None


class Router:
    def __init__(self, transport: Transport, options: Options) -> None:
        self._transport = transport
        self._options = options
        self._cursor = b""
        self._turn = random.randrange(1 << 30)
        self._cache: dict[bytes | None, int] = {}
        self._cached_partition_count = 0

    async def look_up(self, previous: Layout | None) -> Layout:
        options = self._options
        is_probed = bool(self._transport.config.rack) or options.rack_aware
        if is_probed:
            await self._probe()
        metadata = await self._get_metadata()
        if not is_probed and not self._has_partition(metadata):
            await self._probe()
            metadata = await self._get_metadata()
        if not self._has_partition(metadata):
            raise Error(StatusCode.UNAVAILABLE, "", f"the broker does not know {options.topic} yet", retry_after=0)
        (topic,) = metadata.topics
        is_unchanged = previous and (previous.topic_id, previous.revision) == (topic.topic_id, topic.revision)
        codec = previous.codec if previous and is_unchanged else await self._get_codec()
        keyless = self._keyless_partitions(metadata)
        batch_bytes_max = min(options.batch_bytes, topic.message_bytes_max)
        return Layout(topic.topic_id, topic.revision, len(topic.partitions), keyless, batch_bytes_max, codec)

    def route(self, entries: list[Entry], layout: Layout, avoided: Mapping[int, int]) -> dict[int, list[Entry]]:
        """Groups entries by partition. All keyless entries go to one partition, which changes with each call.

        Args:
            avoided: The failing or full partitions, each with its queued bytes. Keyless entries avoid them if possible.
        """
        if self._options.partition is not None:
            return {self._options.partition: entries}
        count = layout.partition_count
        cache = self._cache
        if len(cache) > _CACHED_KEYS_MAX or count != self._cached_partition_count:
            cache.clear()
            self._cached_partition_count = count
        cache.pop(None, None)
        routed: dict[int, list[Entry]] = defaultdict(list)
        for entry in entries:
            key = entry[0]
            index = cache.get(key)
            if index is None:
                index = self._next_keyless(layout, avoided) if key is None else partition_of_key(key, count)
                if key is None or len(key) <= _CACHED_KEY_BYTES_MAX:
                    cache[key] = index
            routed[index].append(entry)
        return routed

    def _next_keyless(self, layout: Layout, avoided: Mapping[int, int]) -> int:
        choices = [it for it in layout.keyless_partitions if it not in avoided]
        if not choices:
            return min(layout.keyless_partitions, key=avoided.__getitem__)
        self._turn += 1
        return choices[self._turn % len(choices)]

    def _has_partition(self, metadata: pb.Metadata) -> bool:
        return bool(metadata.topics) and 0 <= (self._options.partition or 0) < len(metadata.topics[0].partitions)

    def _keyless_partitions(self, metadata: pb.Metadata) -> list[int]:
        racks = {it.broker_id: it.rack for it in metadata.brokers if it.state != pb.BROKER_STATE_FENCED}
        partitions = metadata.topics[0].partitions
        online = [it for it in partitions if it.leader in racks]
        local = [it for it in online if self._options.rack_aware and racks[it.leader] == self._transport.config.rack]
        return [it.partition for it in local or online or partitions]

    async def _get_metadata(self) -> pb.Metadata:
        request = pb.GetMetadataRequest(topics=[self._options.topic])
        return (await self._transport.call(request, pb.GetMetadataResponse)).metadata

    async def _get_codec(self) -> int | None:
        if self._options.codec is not None:
            return self._options.codec
        topic = (await self._transport.call(GetTopicRequest(name=self._options.topic), GetTopicResponse)).topic
        return max(topic.effective_config.compression - 1, 0) if topic.HasField("effective_config") else None

    async def _probe(self) -> None:
        """Sends `ProduceRecords` without records. The broker validates the options, and names a broker in the rack.

        The topic may just have been created through another broker. For this request, the broker checks that its
        metadata is current before it reports a missing topic.
        """
        options = self._options
        request = ProduceRecordsRequest(
            topic=options.topic, cursor=self._cursor, partition=options.partition, rack_aware=options.rack_aware
        )
        self._cursor = b""
        try:
            response = await self._transport.call(request, ProduceRecordsResponse)
        except Error as error:
            if error.reason != "TOPIC_REPLACED" or not request.cursor:
                raise
            await self._probe()
            return
        self._cursor = response.cursor
        if response.nearest_address:
            probe = ProduceRecordsRequest(topic=options.topic, cursor=response.cursor)
            self._transport.prefer(response.nearest_address, probe)


def partition_of_key(key: bytes, partition_count: int) -> int:
    return (murmur2(key) & 0x7FFFFFFF) % partition_count


def murmur2(key: bytes) -> int:
    """The hash of Kafka's Java client."""
    word_count = len(key) >> 2
    state = _MURMUR_SEED ^ len(key)
    for word in struct.unpack_from(f"<{word_count}I", key):
        word = word * _MURMUR_MULTIPLIER & _MASK_32
        state = (state * _MURMUR_MULTIPLIER ^ (word ^ word >> 24) * _MURMUR_MULTIPLIER) & _MASK_32
    if len(key) & 3:
        state = (state ^ int.from_bytes(key[word_count * 4 :], "little")) * _MURMUR_MULTIPLIER & _MASK_32
    state = (state ^ state >> 13) * _MURMUR_MULTIPLIER & _MASK_32
    return state ^ state >> 15
