"""The conformance driver for the asyncio client."""

import asyncio
import itertools
import sys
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


async def consume(client: aio.Client, group: str, topic: str) -> None:
    consumer = client.group(group, topic, processing_timeout=events.PROCESSING_TIMEOUT)
    events.on_end_of_input(partial(asyncio.get_running_loop().call_soon_threadsafe, consumer.stop))
    async for batch in consumer:
        for record in batch:
            events.emit_record(record)


async def work(client: aio.Client, queue: str, max_processing_ms: str) -> None:
    worker = client.worker(queue, concurrency=events.CONCURRENCY, max_processing_time=int(max_processing_ms) / 1000)
    ended = asyncio.Event()

    def end() -> None:
        worker.stop()
        ended.set()

    async def handle(job: aio.Delivery) -> None:
        value = (job.record.value or b"").decode()
        events.emit("started", value, job.delivery_count)
        match value:
            case "return":
                pass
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
            await consume(client, group, topic)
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
        async with aio.Client(request_timeout=events.REQUEST_TIMEOUT) as client:
            try:
                await run(client)
            except headwater.Error as error:  # Closing can take long, and fail for another reason.
                events.emit_error(error)
    except headwater.Error as error:
        events.emit_error(error)


asyncio.run(main())
sys.exit(int(events.has_failed()))
