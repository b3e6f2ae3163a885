"""Creates and fills a topic: write_batches.py BOOTSTRAP TOPIC [KEY=VALUE ...].

Each line of the input is a partition, with commands that are separated by commas:

    KEY=VALUE KEY ...    one batch; a key alone is a tombstone
    NAME: KEY=VALUE ...  one batch in the transaction of the producer NAME
    NAME: commit         or `abort`
    roll                 later records are 30 minutes newer, so Kafka starts a segment for them
"""

import sys
import time
from functools import cache

from confluent_kafka import Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic, OffsetSpec

bootstrap, topic, *settings = sys.argv[1:]
partitions = sys.stdin.readlines()
admin = AdminClient({"bootstrap.servers": bootstrap})
config = dict(setting.split("=") for setting in settings)
admin.create_topics([NewTopic(topic, len(partitions), 1, config=config)])[topic].result()


@cache
def producer_named(name: str) -> Producer:
    transactional = {"transactional.id": f"{topic}-{name}"} if name else {}
    producer = Producer({"bootstrap.servers": bootstrap, "linger.ms": 10_000, **transactional})
    producer.list_topics(topic)
    if name:
        producer.init_transactions()
        producer.begin_transaction()
    return producer


def end_offset(partition: int) -> int:
    (result,) = admin.list_offsets({TopicPartition(topic, partition): OffsetSpec.latest()}).values()
    return int(result.result().offset)


for partition, line in enumerate(partitions):
    timestamp = int(time.time() * 1000)
    for command in line.split(","):
        name, _, words = command.strip().rpartition(": ")
        producer = producer_named(name)
        if words == "roll":
            timestamp += 30 * 60_000
        elif words in ("commit", "abort"):
            marker_offset = end_offset(partition)
            (producer.commit_transaction if words == "commit" else producer.abort_transaction)()
            # Kafka responds to a commit or an abort before it writes the marker. Wait for the
            # marker, so that the next producer's records cannot precede it in the log.
            while end_offset(partition) == marker_offset:
                time.sleep(0.01)
            producer.begin_transaction()
        else:
            for word in words.split():
                key, _, value = word.partition("=")
                producer.produce(topic, value or None, key, partition, timestamp=timestamp)
            producer.flush()
