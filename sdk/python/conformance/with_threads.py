"""The conformance driver for the blocking client."""

import itertools
import os
import sys
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from functools import partial

import events
import headwater


def produce(client: headwater.Client, topic: str, prefix: str, *, in_rack: bool = False) -> None:
    ended, capacity = threading.Event(), threading.Semaphore(events.OUTSTANDING_MAX)
    events.on_end_of_input(ended.set)

    def report(value: str, future: Future[headwater.RecordMetadata]) -> None:
        try:
            events.emit("ack", value, *future.result())
        except headwater.Error as error:
            events.emit_error(error)
            ended.set()
        capacity.release()

    producer = client.producer(topic, rack_aware=in_rack)
    for number in itertools.count():
        capacity.acquire()
        if ended.wait(events.SEND_INTERVAL):
            break
        value = f"{prefix}-{number}"
        producer.send(value, key=None if in_rack else f"k{number % 32}").add_done_callback(partial(report, value))


def flush_concurrently(client: headwater.Client, topic: str, count: int) -> None:
    producer = client.producer(topic)

    def call(number: int) -> None:
        try:
            producer.send(events.flusher_value(number), key=f"k{number}")
            producer.flush()
            events.emit("flushed", number)
        except headwater.Error:
            events.emit("failed", number)

    with ThreadPoolExecutor(count) as pool:
        list(pool.map(call, range(count)))


def send_mixed(client: headwater.Client, topic: str, count: int) -> None:
    producer = client.producer(topic)
    results = {value: producer.send(value, key=key) for value, key in events.mixed_records(count)}
    for value, result in results.items():
        events.emit_result(value, result)
    with suppress(headwater.FlushError):  # Its records are printed.
        producer.flush()


def send_burst(client: headwater.Client, topic: str, count: int) -> None:
    producer = client.producer(topic)
    for value, key in events.burst_records(count):
        producer.send(value, key=key).add_done_callback(partial(events.emit_result, value))
    sys.stdin.read()
    events.exit_without_flushing()


def consume(client: headwater.Client, group: str, topic: str, delay: float, processing_timeout: float) -> None:
    consumer = client.group(group, topic, processing_timeout=processing_timeout)
    events.on_end_of_input(consumer.stop)
    for batch in consumer:
        for record in batch:
            time.sleep(delay)
            events.emit_record(record)


def consume_each(client: headwater.Client, group: str, topic: str) -> None:
    with client.group(group, topic) as consumer:
        events.on_end_of_input(consumer.stop)
        consumer.each(partial(events.handle_record, topic))


def consume_manually(client: headwater.Client, group: str, topic: str) -> None:
    consumer = client.group(
        group, topic, auto_commit=False, on_assign=events.emit_assigned, on_revoke=events.emit_revoked
    )
    events.on_end_of_input(consumer.stop)
    for batch in consumer:
        for record in batch:
            events.emit_record(record)
            if events.text_of(record).startswith("commit"):
                consumer.commit(record)
                events.emit("committed", events.text_of(record))


def work(client: headwater.Client, queue: str, max_processing_ms: str) -> None:
    worker = client.worker(queue, concurrency=events.CONCURRENCY, max_processing_time=int(max_processing_ms) / 1000)
    ended = threading.Event()

    def end() -> None:
        worker.stop()
        ended.set()

    def handle(job: headwater.Delivery) -> None:
        value = events.text_of(job.record)
        events.emit("started", value, job.delivery_count)
        match value:
            case "return":
                pass
            case "wait":
                time.sleep(events.WAIT_DELAY)
            case "crash":
                time.sleep(events.CRASH_DELAY)
                os._exit(events.CRASH_STATUS)
            case "fail":
                raise RuntimeError("out of tea")
            case "reject":
                job.reject("not an order")
            case "delay":
                job.release(delay=events.RELEASE_DELAY)
            case _:
                if value == "hold":
                    ended.wait()
                try:
                    job.accept()
                    events.emit("accepted", value)
                except headwater.LockLostError:
                    events.emit("lost", value)

    events.on_end_of_input(end)
    worker.run(handle)


def retire_queue(queues: headwater.Queues, name: str) -> None:
    events.emit("redriven", queues.redrive(name).redriven)
    found = queues.get(name)
    events.emit("backlog", found.backlog)
    if any(queue.name == found.name for queue in queues.list()):
        events.emit("listed")
    queues.delete(name)
    events.emit("deleted")


def manage_topic(topics: headwater.Topics, name: str) -> None:
    events.emit("created", topics.create(name, partitions=2).partitions)
    events.emit("grown", topics.add_partitions(name, total=3).partitions)
    found = topics.get(name)
    events.emit("found", found.partitions)
    if any(topic.name == found.name for topic in topics.list()):
        events.emit("listed")
    topics.delete(name)
    events.emit("deleted")


def run(client: headwater.Client) -> None:
    match sys.argv[1:]:
        case ["produce", topic, prefix]:
            produce(client, topic, prefix)
        case ["produce-in-rack", topic, prefix]:
            produce(client, topic, prefix, in_rack=True)
        case ["consume", group, topic]:
            consume(client, group, topic, 0, events.PROCESSING_TIMEOUT)
        case ["flushers", topic, count]:
            flush_concurrently(client, topic, int(count))
        case ["mixed", topic, count]:
            send_mixed(client, topic, int(count))
        case ["idiom", topic, count]:
            for number in range(int(count)):
                client.producer(topic).send(str(number), key="k")
        case ["burst", topic, count]:
            send_burst(client, topic, int(count))
        case ["slow", group, topic, handler_ms, processing_ms]:
            consume(client, group, topic, int(handler_ms) / 1000, int(processing_ms) / 1000)
        case ["each", group, topic]:
            consume_each(client, group, topic)
        case ["manual", group, topic]:
            consume_manually(client, group, topic)
        case ["read", topic, "offset", partition, offset]:
            for record in client.read(topic, partition=int(partition), start=int(offset)):
                events.emit_record(record)
        case ["read", topic, "time", unix_ms]:
            for record in client.read(topic, start=events.parse_time(unix_ms)):
                events.emit_record(record)
        case ["declare", queue, topic, lock_ms]:
            client.queues.declare(queue, topic, lock_duration=int(lock_ms) / 1000, delivery_limit=2, backoff=0)
        case ["work", queue, max_processing_ms]:
            work(client, queue, max_processing_ms)
        case ["retire", queue]:
            retire_queue(client.queues, queue)
        case ["topics", name]:
            manage_topic(client.topics, name)
        case _:
            sys.exit("usage: driver [--asyncio] COMMAND ARGUMENT...; sdk/README.md lists the commands")


def main() -> None:
    try:
        with headwater.Client(**events.CLIENT_OPTIONS) as client:
            try:
                run(client)
            except headwater.Error as error:  # Closing can take long, and fail for another reason.
                events.emit_error(error)
    except headwater.Error as error:
        events.emit_error(error)


main()
sys.exit(int(events.has_failed()))
