"""Measures the blocking SDK and confluent-kafka with the same records, and with their default settings.

A producer is timed from after its first acknowledgement until its last, and checks the result of each record. A
consumer is timed from its first batch, whose records are not counted, until it has committed its last. CPU time is
that of all threads.
"""

import argparse
import os
import uuid
from collections import deque
from collections.abc import Callable, Iterable
from concurrent.futures import Future
from time import perf_counter, process_time

import confluent_kafka

import headwater

KEYS = [f"k{number}".encode() for number in range(1024)]
# The default batch size of Headwater's SDK. The benchmark passes the same size to confluent-kafka's
# `consume`, which has no useful default.
BATCH_RECORDS = 500
# Each time a producer has sent this many records, it checks the results that have arrived.
CHECK_INTERVAL = 1000


class Stopwatch:
    def __init__(self) -> None:
        self._wall = perf_counter()
        self._cpu = process_time()

    def report(self, count: int) -> None:
        print(round(count / (perf_counter() - self._wall)), f"{(process_time() - self._cpu) / count * 1e6:.2f}")


def headwater_produce(address: str, topic: str, count: int, value_bytes: int) -> None:
    value = os.urandom(value_bytes)
    with headwater.Client(address) as client:
        producer = client.producer(topic)
        producer.send(value, key=KEYS[0]).result()
        unchecked: deque[Future[headwater.RecordMetadata]] = deque()
        stopwatch = Stopwatch()
        for number in range(1, count):
            unchecked.append(producer.send(value, key=KEYS[number % len(KEYS)]))
            if not number % CHECK_INTERVAL:
                while unchecked and unchecked[0].done():
                    unchecked.popleft().result()
        producer.flush()
        while unchecked:
            unchecked.popleft().result()
        stopwatch.report(count - 1)


def confluent_produce(address: str, topic: str, count: int, value_bytes: int) -> None:
    value = os.urandom(value_bytes)
    producer = confluent_kafka.Producer({"bootstrap.servers": address})

    def check(error: confluent_kafka.KafkaError | None, _: confluent_kafka.Message) -> None:
        if error:
            raise confluent_kafka.KafkaException(error)

    producer.produce(topic, value, KEYS[0], on_delivery=check)
    producer.flush()
    stopwatch = Stopwatch()
    for number in range(1, count):
        while True:
            try:
                producer.produce(topic, value, KEYS[number % len(KEYS)], on_delivery=check)
                break
            except BufferError:
                producer.poll(0.1)
        if not number % CHECK_INTERVAL:
            producer.poll(0)
    producer.flush()
    stopwatch.report(count - 1)


def time_consumer(sizes: Iterable[list[int]], commit: Callable[[], object], count: int, value_bytes: int) -> None:
    """`sizes` has the lengths of each batch's values."""
    stopwatch = Stopwatch()
    untimed = received = 0
    for batch in sizes:
        if not received:
            stopwatch = Stopwatch()
            untimed = len(batch)
        if batch.count(value_bytes) != len(batch):
            raise ValueError(f"the topic has a value whose size is not {value_bytes} bytes")
        received += len(batch)
        if received >= count:
            break
    commit()
    stopwatch.report(received - untimed)


def headwater_consume(address: str, topic: str, count: int, value_bytes: int) -> None:
    with headwater.Client(address) as client:
        consumer = client.group(f"bench-{uuid.uuid4()}", topic)
        sizes = ([len(record.value or b"") for record in batch] for batch in consumer)
        time_consumer(sizes, consumer.commit, count, value_bytes)


def confluent_consume(address: str, topic: str, count: int, value_bytes: int) -> None:
    consumer = confluent_kafka.Consumer(
        {"bootstrap.servers": address, "group.id": f"bench-{uuid.uuid4()}", "auto.offset.reset": "earliest"}
    )
    consumer.subscribe([topic])

    def sizes() -> Iterable[list[int]]:
        remaining = count
        while True:
            # `consume` waits for a full batch, so request no more records than remain. Errors need
            # no separate check: `consume` returns them as messages, whose values then have the
            # wrong size.
            batch = consumer.consume(min(BATCH_RECORDS, remaining), timeout=1)
            remaining -= len(batch)
            yield [len(message.value() or b"") for message in batch]

    time_consumer(sizes(), lambda: consumer.commit(asynchronous=False), count, value_bytes)
    consumer.close()


BENCHMARKS = {
    "headwater": {"produce": headwater_produce, "consume": headwater_consume},
    "confluent-kafka": {"produce": confluent_produce, "consume": confluent_consume},
}

parser = argparse.ArgumentParser(prog="run")
parser.add_argument("client", choices=BENCHMARKS)
parser.add_argument("action", choices=["produce", "consume"])
parser.add_argument("address")
parser.add_argument("topic")
parser.add_argument("count", type=int)
parser.add_argument("value_bytes", type=int)
args = parser.parse_args()
if args.count <= BATCH_RECORDS:
    parser.error(f"count must be above {BATCH_RECORDS}")
BENCHMARKS[args.client][args.action](args.address, args.topic, args.count, args.value_bytes)
