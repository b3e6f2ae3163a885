"""The steps of ../README.md with librdkafka, through confluent-kafka."""

import os
import sys
import time
from threading import Event, Thread
from typing import cast

from confluent_kafka import (
    Consumer,
    KafkaError,
    KafkaException,
    Message,
    Producer,
    TopicPartition,
)
from confluent_kafka.admin import (
    AdminClient,
    AlterConfigOpType,
    ConfigEntry,
    ConfigResource,
    NewPartitions,
    NewTopic,
)

import login
from steps import (
    COMMIT_INTERVAL_MS,
    ISOLATION_LEVEL,
    RACK,
    REQUEST_BYTES_MAX,
    TIMEOUTS,
    Transactions,
    input_records,
    print_json,
    run,
    text,
)

# The time after which librdkafka needs a new token.
TOKEN_SECONDS = 600

COMMON = login.librdkafka_settings() | TIMEOUTS
if login.MECHANISM == "OAUTHBEARER":
    COMMON["oauth_cb"] = lambda _: (login.secret(), time.time() + TOKEN_SECONDS)


def produce(bootstrap: str, topic: str, codec: str) -> None:
    producer = Producer(
        {
            **COMMON,
            "bootstrap.servers": bootstrap,
            "enable.idempotence": True,
            "compression.type": codec,
            "message.max.bytes": REQUEST_BYTES_MAX,
        }
    )

    def on_delivery(error: KafkaError | None, message: Message) -> None:
        key = text(message.key())
        if error:
            print_json(key=key, error=str(error))
        else:
            print_json(key=key, partition=message.partition(), offset=message.offset())

    # Delivery callbacks run only inside `poll`, so poll even when there is nothing to send.
    ended = Event()

    def poll() -> None:
        while not ended.is_set():
            producer.poll(0.1)

    polling = Thread(target=poll)
    polling.start()
    for record in input_records():
        producer.produce(
            topic,
            partition=record.partition,
            timestamp=record.timestamp or 0,
            key=record.key_bytes(),
            value=record.value_bytes(),
            headers={**record.headers},
            on_delivery=on_delivery,
        )
    producer.flush()
    ended.set()
    polling.join()


def consumer(bootstrap: str, group: str, auto_commit: bool = False) -> Consumer:
    return Consumer(
        {
            **COMMON,
            "bootstrap.servers": bootstrap,
            "client.rack": RACK,
            "group.id": group,
            "group.protocol": os.environ.get("GROUP_PROTOCOL", "classic"),
            "isolation.level": ISOLATION_LEVEL,
            "auto.offset.reset": "earliest",
            "enable.auto.commit": auto_commit,
            "auto.commit.interval.ms": COMMIT_INTERVAL_MS,
        }
    )


def read(bootstrap: str, topic: str, count: int, since: int) -> None:
    reader = consumer(bootstrap, "unused")
    partitions = reader.list_topics(topic).topics[topic].partitions
    times = [TopicPartition(topic, partition, since) for partition in partitions]
    reader.assign(reader.offsets_for_times(times))
    print_records(reader, count)
    reader.close()


def read_in_group(bootstrap: str, topic: str, count: int, group: str) -> None:
    reader = consumer(bootstrap, group)
    reader.subscribe([topic])
    print_records(reader, count)
    reader.commit(asynchronous=False)
    reader.close()


def follow(bootstrap: str, topic: str, group: str) -> None:
    reader = consumer(bootstrap, group, auto_commit=True)
    reader.subscribe([topic])
    while True:
        try:
            print_records(reader, sys.maxsize)
        except KafkaException as error:
            print(error, file=sys.stderr)


def headers(message: Message) -> list[tuple[str, bytes]]:
    """Narrows the declared type, which also covers the forms that `produce` accepts."""
    return cast("list[tuple[str, bytes]]", message.headers() or [])


def print_records(reader: Consumer, count: int) -> None:
    """Prints exactly `count` records, so that a following commit covers only those."""
    while count:
        message = reader.poll()
        if message is None:
            continue
        if error := message.error():
            raise KafkaException(error)
        count -= 1
        print_json(
            partition=message.partition(),
            offset=message.offset(),
            timestamp=message.timestamp()[1],
            key=text(message.key()),
            value=text(message.value()),
            headers={name: text(value) for name, value in headers(message)},
        )


def administer(bootstrap: str, topic: str) -> None:
    admin = AdminClient({**COMMON, "bootstrap.servers": bootstrap})
    config = {"max.message.bytes": "2000000"}
    admin.create_topics([NewTopic(topic, 2, 1, config=config)])[topic].result()
    print_topic(admin, topic)
    hour = ConfigEntry("retention.ms", "3600000", incremental_operation=AlterConfigOpType.SET)
    resource = ConfigResource(ConfigResource.Type.TOPIC, topic, incremental_configs=[hour])
    admin.incremental_alter_configs([resource])[resource].result()
    admin.create_partitions([NewPartitions(topic, 4)])[topic].result()
    print_topic(admin, topic)
    admin.delete_topics([topic])[topic].result()
    print_json(exists=topic in admin.list_topics().topics)


def print_topic(admin: AdminClient, topic: str) -> None:
    resource = ConfigResource(ConfigResource.Type.TOPIC, topic)
    configs = admin.describe_configs([resource])[resource].result()
    names = ("max.message.bytes", "retention.ms")
    print_json(
        partitions=len(admin.list_topics(topic).topics[topic].partitions),
        **{name: configs[name].value for name in names},
    )


def transact(bootstrap: str, topic: str, source: str) -> None:
    producer = Producer({**COMMON, "bootstrap.servers": bootstrap, "transactional.id": topic})

    def send(key: bytes) -> None:
        producer.produce(topic, key, key)
        producer.flush()

    def add_offset(offset: int) -> None:
        group = consumer(bootstrap, source).consumer_group_metadata()
        producer.send_offsets_to_transaction([TopicPartition(source, 0, offset)], group)

    producer.init_transactions()
    Transactions(
        begin=producer.begin_transaction,
        send=send,
        add_offset=add_offset,
        commit=producer.commit_transaction,
        abort=producer.abort_transaction,
    ).run_commands()


run(
    produce=produce,
    read=read,
    group=read_in_group,
    follow=follow,
    admin=administer,
    transact=transact,
)
