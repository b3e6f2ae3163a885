"""Cancellation and back-pressure. The other tests reach the same code through the blocking API."""

import asyncio
import functools

import pytest

import headwater
from fake import acknowledge, open_cursor, partition_data
from headwater import aio


def in_event_loop(test):
    @functools.wraps(test)
    def run(**fixtures):
        asyncio.run(test(**fixtures))

    return run


def expect(broker, method):
    return asyncio.to_thread(broker.expect, method)


@in_event_loop
async def test_cancelling_a_future_disturbs_no_other_record(broker):
    async with aio.Client(broker.address) as client:
        producer = client.producer("orders")
        first, second = await producer.send("a"), await producer.send("b")
        first.cancel()
        await asyncio.to_thread(open_cursor, broker)
        assert acknowledge(await expect(broker, "ProduceRecords")) == [b"a", b"b"]
        assert await second == (1, 1)


@in_event_loop
async def test_sends_wait_for_capacity_in_order_and_may_be_cancelled(broker):
    async with aio.Client(broker.address) as client:
        producer = client.producer("orders", queue_bytes=10_000)
        await producer.send("a")
        large, cancelled, small = (asyncio.create_task(producer.send(it)) for it in ("b" * 20_000, "c", "d"))
        await asyncio.to_thread(open_cursor, broker)
        call = await expect(broker, "ProduceRecords")
        assert not any(task.done() for task in (large, cancelled, small))
        cancelled.cancel()
        assert acknowledge(call) == [b"a"]
        assert [acknowledge(await expect(broker, "ProduceRecords")) for _ in range(2)] == [[b"b" * 20_000], [b"d"]]


@in_event_loop
async def test_a_cancelled_close_fails_the_remaining_records(broker):
    client = aio.Client(broker.address)
    future = await client.producer("orders").send("a")
    closing = asyncio.create_task(client.close())
    await asyncio.to_thread(open_cursor, broker)
    await expect(broker, "ProduceRecords")
    closing.cancel()
    with pytest.raises(headwater.Error, match=r"CLOSED.*may be stored"):
        await future


@in_event_loop
async def test_a_cancelled_poll_commits_none_of_its_records(broker):
    async with aio.Client(broker.address) as client:
        consumer = client.group("billing", ["orders"])
        polling = asyncio.create_task(anext(aiter(consumer)))
        (await expect(broker, "Poll")).respond(cursor=b"joined")
        call = await expect(broker, "Poll")
        call.respond(cursor=b"first", partitions=[partition_data(0)])
        call.ended.result()
        polling.cancel()
        closing = asyncio.create_task(consumer.close(commit=True))
        request = (await expect(broker, "Poll")).respond()
        await closing
        assert (request.leave, request.cursor) == (True, b"joined")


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
