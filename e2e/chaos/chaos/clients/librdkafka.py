"""librdkafka as a client process. README.md describes its input and output."""

import os
import sys
import threading
import traceback
from functools import partial
from typing import Any

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition

# Shorter than most faults, so that requests are retried.
TIMEOUTS: dict[str, Any] = {
    "socket.timeout.ms": 11_000,
    "socket.connection.setup.timeout.ms": 3000,
    "topic.metadata.refresh.interval.ms": 5000,
    "reconnect.backoff.max.ms": 1000,
}
CONSUMER: dict[str, Any] = TIMEOUTS | {
    "enable.auto.commit": False,
    "auto.offset.reset": "error",
    "check.crcs": True,
    # Makes fetches wait for several records, which saves CPU.
    "fetch.min.bytes": 20_000,
}

_output_lock = threading.Lock()


def main() -> None:
    addresses, *topics = sys.argv[1:]
    threading.excepthook = _exit_with_error
    # The debug log says why the producer starts a new epoch, which can duplicate records.
    settings = {"enable.idempotence": True, "acks": "all", "request.timeout.ms": 8000}
    producer = Producer(TIMEOUTS | settings | {"bootstrap.servers": addresses, "debug": "eos"})
    threading.Thread(target=_serve_callbacks, args=[producer], daemon=True).start()
    threading.Thread(target=_consume, args=[addresses, topics], daemon=True).start()
    for line in sys.stdin:
        topic, partition, record_id, value = line.split()
        on_delivery = partial(_report_delivery, record_id)
        producer.produce(topic, value.encode(), partition=int(partition), on_delivery=on_delivery)


def _serve_callbacks(producer: Producer) -> None:
    while True:
        producer.poll(1)


def _report_delivery(record_id: str, error: KafkaError | None, message: Message) -> None:
    if error:
        _emit(f"failed {record_id} {error.name()}")
    else:
        offset = message.offset()
        _emit(f"ack {record_id} {-1 if offset is None else offset}")


def _consume(addresses: str, topics: list[str]) -> None:
    consumer = Consumer(CONSUMER | {"bootstrap.servers": addresses, "group.id": "unused"})
    metadata = consumer.list_topics(timeout=60).topics
    partitions = [(topic, each) for topic in topics for each in metadata[topic].partitions]
    consumer.assign([TopicPartition(*partition, 0) for partition in partitions])
    while True:
        for message in consumer.consume(1000, 0.3):
            if not (error := message.error()):
                value = (message.value() or b"").decode(errors="replace")
                _emit(f"read {message.topic()} {message.partition()} {message.offset()} {value}")
            elif error.code() in (KafkaError._AUTO_OFFSET_RESET, KafkaError._LOG_TRUNCATION):
                raise KafkaException(error)
            else:
                _emit(f"error {error.name()}")


def _emit(line: str) -> None:
    with _output_lock:
        print(line, flush=True)


def _exit_with_error(arguments: threading.ExceptHookArgs) -> None:
    traceback.print_exception(arguments.exc_value)
    os._exit(1)


if __name__ == "__main__":
    main()
