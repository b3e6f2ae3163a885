"""The conformance driver for the asyncio client."""

import asyncio
import itertools
import os
import sys
from contextlib import suppress
from functools import partial

import events
import headwater
from headwater import aio


async def produce(client: aio.Client, topic: str, prefix: str, *, in_rack: bool = False) -> None:
    ended, capacity = asyncio.Event(), asyncio.Semaphore(events.OUTSTANDING_MAX)
    events.on_end_of_input(partial(asyncio.get_running_loop().call_soon_threadsafe, ended.set))

    def report(value: str, future: asyncio.Future[headwater.RecordMetadata]) -> None:
        try:
            events.emit("ack", value, *future.result())
        except headwater.Error as error:
            events.emit_error(error)
            ended.set()
        capacity.release()

    producer = client.producer(topic, rack_aware=in_rack)
    for number in itertools.count():
        await capacity.acquire()
        await asyncio.sleep(events.SEND_INTERVAL)
        if ended.is_set():
            break
        value = f"{prefix}-{number}"
        future = await producer.send(value, key=None if in_rack else f"k{number % 32}")
        future.add_done_callback(partial(report, value))


async def flush_concurrently(client: aio.Client, topic: str, count: int) -> None:
    producer = client.producer(topic)

    async def call(number: int) -> None:
        try:
            await producer.send(events.flusher_value(number), key=f"k{number}")
            await producer.flush()
            events.emit("flushed", number)
        except headwater.Error:
            events.emit("failed", number)

    await asyncio.gather(*map(call, range(count)))


async def send_mixed(client: aio.Client, topic: str, count: int) -> None:
    producer = client.producer(topic)
    results = {value: await producer.send(value, key=key) for value, key in events.mixed_records(count)}
    for value, result in results.items():
        await asyncio.wait([result])
        events.emit_result(value, result)
    with suppress(headwater.FlushError):  # Its records are printed.
        await producer.flush()


async def send_burst(client: aio.Client, topic: str, count: int) -> None:
    producer = client.producer(topic)
    for value, key in events.burst_records(count):
        (await producer.send(value, key=key)).add_done_callback(partial(events.emit_result, value))
    await asyncio.to_thread(sys.stdin.read)
    events.exit_without_flushing()


async def consume(client: aio.Client, group: str, topic: str, delay: float, processing_timeout: float) -> None:
    consumer = client.group(group, topic, processing_timeout=processing_timeout)
    events.on_end_of_input(consumer.stop)
    async for batch in consumer:
        for record in batch:
            await asyncio.sleep(delay)
            events.emit_record(record)


async def consume_each(client: aio.Client, group: str, topic: str) -> None:
    async with client.group(group, topic) as consumer:
        events.on_end_of_input(consumer.stop)
        await consumer.each(partial(events.handle_record, topic))


async def consume_manually(client: aio.Client, group: str, topic: str) -> None:
    consumer = client.group(
        group, topic, auto_commit=False, on_assign=events.emit_assigned, on_revoke=events.emit_revoked
    )
    events.on_end_of_input(consumer.stop)
    async for batch in consumer:
        for record in batch:
            events.emit_record(record)
            if events.text_of(record).startswith("commit"):
                await consumer.commit(record)
                events.emit("committed", events.text_of(record))


async def work(client: aio.Client, queue: str, max_processing_ms: str) -> None:
    worker = client.worker(queue, concurrency=events.CONCURRENCY, max_processing_time=int(max_processing_ms) / 1000)
    ended = asyncio.Event()

    def end() -> None:
        worker.stop()
        ended.set()

    async def handle(job: aio.Delivery) -> None:
        value = events.text_of(job.record)
        events.emit("started", value, job.delivery_count)
        match value:
            case "return":
                pass
            case "wait":
                await asyncio.sleep(events.WAIT_DELAY)
            case "crash":
                await asyncio.sleep(events.CRASH_DELAY)
                os._exit(events.CRASH_STATUS)
            case "fail":
                raise RuntimeError("out of tea")
            case "reject":
                await job.reject("not an order")
            case "delay":
                await job.release(delay=events.RELEASE_DELAY)
            case _:
                if value == "hold":
                    await ended.wait()
                try:
                    await job.accept()
                    events.emit("accepted", value)
                except headwater.LockLostError:
                    events.emit("lost", value)

    events.on_end_of_input(partial(asyncio.get_running_loop().call_soon_threadsafe, end))
    await worker.run(handle)


async def retire_queue(queues: aio.Queues, name: str) -> None:
    events.emit("redriven", (await queues.redrive(name)).redriven)
    found = await queues.get(name)
    events.emit("backlog", found.backlog)
    if any(queue.name == found.name for queue in await queues.list()):
        events.emit("listed")
    await queues.delete(name)
    events.emit("deleted")


async def manage_topic(topics: aio.Topics, name: str) -> None:
    events.emit("created", (await topics.create(name, partitions=2)).partitions)
    events.emit("grown", (await topics.add_partitions(name, total=3)).partitions)
    found = await topics.get(name)
    events.emit("found", found.partitions)
    if any(topic.name == found.name for topic in await topics.list()):
        events.emit("listed")
    await topics.delete(name)
    events.emit("deleted")


async def run(client: aio.Client) -> None:
    match sys.argv[1:]:
        case ["produce", topic, prefix]:
            await produce(client, topic, prefix)
        case ["produce-in-rack", topic, prefix]:
            await produce(client, topic, prefix, in_rack=True)
        case ["consume", group, topic]:
            await consume(client, group, topic, 0, events.PROCESSING_TIMEOUT)
        case ["flushers", topic, count]:
            await flush_concurrently(client, topic, int(count))
        case ["mixed", topic, count]:
            await send_mixed(client, topic, int(count))
        case ["idiom", topic, count]:
            for number in range(int(count)):
                await client.producer(topic).send(str(number), key="k")
        case ["burst", topic, count]:
            await send_burst(client, topic, int(count))
        case ["slow", group, topic, handler_ms, processing_ms]:
            await consume(client, group, topic, int(handler_ms) / 1000, int(processing_ms) / 1000)
        case ["each", group, topic]:
            await consume_each(client, group, topic)
        case ["manual", group, topic]:
            await consume_manually(client, group, topic)
        case ["read", topic, "offset", partition, offset]:
            async for record in client.read(topic, partition=int(partition), start=int(offset)):
                events.emit_record(record)
        case ["read", topic, "time", unix_ms]:
            async for record in client.read(topic, start=events.parse_time(unix_ms)):
                events.emit_record(record)
        case ["declare", queue, topic, lock_ms]:
            await client.queues.declare(queue, topic, lock_duration=int(lock_ms) / 1000, delivery_limit=2, backoff=0)
        case ["work", queue, max_processing_ms]:
            await work(client, queue, max_processing_ms)
        case ["retire", queue]:
            await retire_queue(client.queues, queue)
        case ["topics", name]:
            await manage_topic(client.topics, name)
        case _:
            sys.exit("usage: driver [--asyncio] COMMAND ARGUMENT...; sdk/README.md lists the commands")


async def main() -> None:
    try:
        async with aio.Client(**events.CLIENT_OPTIONS) as client:
            try:
                await run(client)
            except headwater.Error as error:  # Closing can take long, and fail for another reason.
                events.emit_error(error)
    except headwater.Error as error:
        events.emit_error(error)


asyncio.run(main())
sys.exit(int(events.has_failed()))
