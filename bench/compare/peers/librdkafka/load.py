"""Sends keyed records of 1 KiB at a fixed rate with idempotent librdkafka, and prints a report as JSON.

Usage: load.py ADDRESS TOPIC RECORDS RATE WARM_UP. The latencies exclude the first WARM_UP records.
"""

import json
import os
import sys
from time import perf_counter

from confluent_kafka import KafkaError, KafkaException, Message, Producer

# Below librdkafka's limit of 100,000 queued records, at which `produce` fails.
QUEUED_MAX = 90_000
FLUSH_SECONDS = 60


def main(address: str, topic: str, records: int, rate: int, warm_up: int) -> None:
    producer = Producer({"bootstrap.servers": address, "enable.idempotence": True})
    producer.list_topics(topic)
    value = os.urandom(1024)
    latencies: list[float] = []

    def on_delivery(error: KafkaError | None, message: Message) -> None:
        if error:
            raise KafkaException(error)
        latencies.append(message.latency() or 0.0)

    started = perf_counter()
    for number in range(records):
        while perf_counter() < started + number / rate or len(producer) > QUEUED_MAX:
            producer.poll(0.001)
        producer.produce(topic, value, str(number), on_delivery=on_delivery)
    if producer.flush(FLUSH_SECONDS):
        sys.exit(f"only {len(latencies)} of {records} records were acknowledged")
    seconds = perf_counter() - started
    measured = sorted(latencies[warm_up:])
    p50_us, p99_us = (1e6 * measured[len(measured) * percent // 100] for percent in (50, 99))
    print(json.dumps({"records": records, "seconds": seconds, "p50_us": p50_us, "p99_us": p99_us}))


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], *map(int, sys.argv[3:6]))
