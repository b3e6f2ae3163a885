"""A member's unary calls."""

import asyncio

from headwater._consuming.partition import Key
from headwater._errors import Error
from headwater._reader import raise_lookup_error
from headwater._transport import Transport
from headwater.v1.consumer_service_pb2 import ConsumeOpen
from headwater.v1.group_service_pb2 import FetchOffsetsRequest, FetchOffsetsResponse
from headwater.v1.topic_service_pb2 import GetTopicRequest, GetTopicResponse, ListOffsetsRequest, ListOffsetsResponse
from headwater.v1.types_pb2 import Position

_METADATA_DELAY = 0.5
_FETCH_TIMEOUT = 1.0


async def resolve_topic(transport: Transport, topic: str) -> str:
    """Returns `namespace/name`. A missing topic is an error, because its name is probably misspelt."""
    request = GetTopicRequest(name=transport.config.qualify(topic))
    try:
        return (await transport.call(request, GetTopicResponse)).topic.name
    except Error as error:
        if error.reason != "TOPIC_NOT_FOUND":
            raise
    # Another broker may just have created it.
    await asyncio.sleep(_METADATA_DELAY)
    return (await transport.call(request, GetTopicResponse)).topic.name


async def resolve_position(transport: Transport, opening: ConsumeOpen, key: Key, position: Position) -> int:
    request = ListOffsetsRequest(topic=key[0], isolation=opening.isolation)
    request.partitions.add(partition=key[1], position=position)
    return (await transport.call(request, ListOffsetsResponse, validate=raise_lookup_error)).offsets[0].offset


async def fetch_committed(transport: Transport, opening: ConsumeOpen, keys: list[Key]) -> dict[Key, int]:
    """Returns nothing if the broker cannot tell in time."""
    request = FetchOffsetsRequest(namespace=opening.namespace, group=opening.group)
    for topic, index in keys:
        request.partitions.add(topic=topic, partitions=[index])
    fetching = asyncio.create_task(transport.call(request, FetchOffsetsResponse))
    try:
        # Before Python 3.12, `wait_for` can swallow a cancellation.
        await asyncio.wait([fetching], timeout=_FETCH_TIMEOUT)
        offsets = fetching.result().offsets if fetching.done() and not fetching.exception() else []
        return {(it.topic, it.partition): it.offset for it in offsets}
    finally:
        fetching.cancel()
