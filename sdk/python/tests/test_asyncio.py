"""Cancellation. Most other tests reach the same code through the blocking API."""

import asyncio
import functools

from fake import partition_data
from headwater import aio


def in_event_loop(test):
    @functools.wraps(test)
    def run(**fixtures):
        asyncio.run(test(**fixtures))

    return run


def expect(broker, method):
    return asyncio.to_thread(broker.expect, method)


@in_event_loop
async def test_a_reader_resumes_after_a_cancelled_step(broker):
    async with aio.Client(broker.address) as client:
        reader = client.read("orders")
        step = asyncio.create_task(anext(reader))
        (await expect(broker, "GetTopic")).respond(topic={"topic_id": "id", "partitions": 1})
        (await expect(broker, "ListOffsets")).respond(offsets=[{"offset": 4}], stable_ends=[5])
        await expect(broker, "Fetch")
        step.cancel()
        step = asyncio.create_task(anext(reader))
        (await expect(broker, "Fetch")).respond(partitions=[partition_data(4)])
        assert (await step).offset == 4
        assert await anext(reader, None) is None
