"""Measures the blocking SDK and kafka-python with the same records and guarantees.

A producer is timed from after its first acknowledgement until its last. A consumer is timed from the arrival of its
first batch, whose records are not counted unless there are no others, until it has committed its last.
"""

import argparse
import os
import uuid
from collections.abc import Callable, Iterable, Iterator
from time import perf_counter
from typing import Any

from kafka import KafkaConsumer, KafkaProducer

import headwater

KEYS = [f"k{number}".encode() for number in range(1024)]
POLL_RECORDS_MAX = 5000


def time_producer(send: Callable[..., object], flush: Callable[[], None], count: int, value: bytes) -> float:
    send(value=value, key=KEYS[0])
    flush()
    started = perf_counter()
    for number in range(1, count):
        send(value=value, key=KEYS[number % len(KEYS)])
    flush()
    return (count - 1) / (perf_counter() - started)


def time_consumer(batches: Iterable[list[Any]], commit: Callable[[], None], count: int, value_bytes: int) -> float:
    started, untimed, received = 0.0, 0, 0
    for batch in batches:
        if not received:
            started, untimed = perf_counter(), len(batch)
        if any(len(record.value) != value_bytes for record in batch):
            raise ValueError(f"the topic has a value whose size is not {value_bytes} bytes")
        received += len(batch)
        if received >= count:
            break
    commit()
    return (received - untimed or received) / (perf_counter() - started)


def headwater_produce(address: str, topic: str, count: int, value_bytes: int) -> float:
    with headwater.Client(address) as client:
        producer = client.producer(topic, compression="none")
        return time_producer(producer.send, producer.flush, count, os.urandom(value_bytes))


def headwater_consume(address: str, topic: str, count: int, value_bytes: int) -> float:
    with headwater.Client(address) as client:
        consumer = client.group(f"bench-{uuid.uuid4()}", topic, max_records=POLL_RECORDS_MAX)
        return time_consumer(consumer, lambda: consumer.close(commit=True), count, value_bytes)


def kafka_produce(address: str, topic: str, count: int, value_bytes: int) -> float:
    producer = KafkaProducer(
        bootstrap_servers=address, acks="all", enable_idempotence=True, batch_size=256 << 10, linger_ms=10
    )
    failures: list[Exception] = []

    def send(value: bytes, key: bytes) -> None:
        producer.send(topic, value=value, key=key).add_errback(failures.append)

    rate = time_producer(send, producer.flush, count, os.urandom(value_bytes))
    producer.close()
    if failures:
        raise failures[0]
    return rate


def kafka_consume(address: str, topic: str, count: int, value_bytes: int) -> float:
    consumer = KafkaConsumer(
        topic,
        bootstrap_servers=address,
        group_id=f"bench-{uuid.uuid4()}",
        auto_offset_reset="earliest",
        max_poll_records=POLL_RECORDS_MAX,
    )

    def batches() -> Iterator[list[Any]]:
        while True:
            if partitions := consumer.poll(timeout_ms=1000):
                yield [record for records in partitions.values() for record in records]

    rate = time_consumer(batches(), consumer.commit, count, value_bytes)
    consumer.close()
    return rate


BENCHMARKS = {
    "headwater": {"produce": headwater_produce, "consume": headwater_consume},
    "kafka": {"produce": kafka_produce, "consume": kafka_consume},
}

parser = argparse.ArgumentParser(prog="run")
parser.add_argument("client", choices=BENCHMARKS)
parser.add_argument("action", choices=["produce", "consume"])
parser.add_argument("address")
parser.add_argument("topic")
parser.add_argument("count", type=int)
parser.add_argument("value_bytes", type=int)
args = parser.parse_args()
print(round(BENCHMARKS[args.client][args.action](args.address, args.topic, args.count, args.value_bytes)))
