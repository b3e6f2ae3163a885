"""The steps of ../README.md with kafka-python."""

import logging
import sys
from functools import partial
from importlib import import_module

from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, TopicPartition, __version__
from kafka.admin import ConfigResource, ConfigResourceType
from kafka.producer.future import RecordMetadata
from kafka.structs import OffsetAndMetadata

import login
from steps import (
    COMMIT_INTERVAL_MS,
    ISOLATION_LEVEL,
    REQUEST_BYTES_MAX,
    TIMEOUTS,
    Transactions,
    input_records,
    print_json,
    run,
    text,
)

# A rejected login appears only in the log.
logging.basicConfig(level=logging.ERROR)

IS_2_0 = __version__.startswith("2.0.")
OAUTH = import_module("kafka.oauth" if IS_2_0 else "kafka.net.sasl.oauth")
ISOLATION = {} if IS_2_0 else {"isolation_level": ISOLATION_LEVEL}
# Version 2.0 delivers transaction markers as records, also from Kafka.
MARKER_KEYS = (b"\0\0\0\0", b"\0\0\0\1")


class TokenProvider(OAUTH.AbstractTokenProvider):  # type: ignore[misc, name-defined]
    def token(self) -> str:
        return login.secret()


COMMON = login.keyword_settings(TokenProvider()) | TIMEOUTS


def produce(bootstrap: str, topic: str, codec: str, **settings: int | str) -> None:
    producer = KafkaProducer(
        bootstrap_servers=bootstrap,
        compression_type=None if codec == "none" else codec,
        max_request_size=REQUEST_BYTES_MAX,
        **COMMON,
        **settings,
    )

    def on_success(key: str, metadata: RecordMetadata) -> None:
        print_json(key=key, partition=metadata.partition, offset=metadata.offset)

    def on_error(key: str, error: Exception) -> None:
        print_json(key=key, error=repr(error))

    for record in input_records():
        sent = producer.send(
            topic,
            partition=record.partition,
            timestamp_ms=record.timestamp,
            key=record.key_bytes(),
            value=record.value_bytes(),
            headers=record.header_list(),
        )
        sent.add_callback(partial(on_success, record.key))
        sent.add_errback(partial(on_error, record.key))
    producer.flush()
    producer.close()


def consumer(bootstrap: str, group: str | None, auto_commit: bool = False) -> KafkaConsumer:
    return KafkaConsumer(
        bootstrap_servers=bootstrap,
        group_id=group,
        auto_offset_reset="earliest",
        enable_auto_commit=auto_commit,
        auto_commit_interval_ms=COMMIT_INTERVAL_MS,
        **ISOLATION,
        **COMMON,
    )


def read(bootstrap: str, topic: str, count: int, since: int) -> None:
    reader = consumer(bootstrap, None)
    partitions = [TopicPartition(topic, it) for it in reader.partitions_for_topic(topic)]
    reader.assign(partitions)
    for partition, position in reader.offsets_for_times(dict.fromkeys(partitions, since)).items():
        if position:
            reader.seek(partition, position.offset)
        else:
            reader.seek_to_end(partition)
    print_records(reader, count)
    reader.close()


def read_in_group(bootstrap: str, topic: str, count: int, group: str) -> None:
    reader = consumer(bootstrap, group)
    reader.subscribe([topic])
    print_records(reader, count)
    reader.commit()
    reader.close()


def follow(bootstrap: str, topic: str, group: str) -> None:
    reader = consumer(bootstrap, group, auto_commit=True)
    reader.subscribe([topic])
    print_records(reader, sys.maxsize)


def print_records(reader: KafkaConsumer, count: int) -> None:
    """Prints exactly `count` records, so that a following commit covers only those."""
    records = (it for it in reader if not (IS_2_0 and it.key in MARKER_KEYS))
    for _, record in zip(range(count), records, strict=False):
        print_json(
            partition=record.partition,
            offset=record.offset,
            timestamp=record.timestamp,
            key=text(record.key),
            value=text(record.value),
            headers={name: text(value) for name, value in record.headers},
        )


def administer(bootstrap: str, topic: str) -> None:
    admin = KafkaAdminClient(bootstrap_servers=bootstrap, **COMMON)
    configs = {"max.message.bytes": "2000000"}
    admin.create_topics({topic: {"num_partitions": 2, "configs": configs}})
    print_topic(admin, topic)
    hour = {"retention.ms": "3600000"}
    admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, hour)])
    admin.create_partitions({topic: 4})
    print_topic(admin, topic)
    admin.delete_topics([topic])
    print_json(exists=topic in admin.list_topics())
    admin.close()


def print_topic(admin: KafkaAdminClient, topic: str) -> None:
    names = ["max.message.bytes", "retention.ms"]
    resource = ConfigResource(ConfigResourceType.TOPIC, topic, names)
    configs = admin.describe_configs([resource], config_filter="all")["topic"][topic]
    print_json(
        partitions=len(admin.describe_topics([topic])[0]["partitions"]),
        **{name: configs[name]["value"] for name in names},
    )


def transact(bootstrap: str, topic: str, source: str) -> None:
    producer = KafkaProducer(bootstrap_servers=bootstrap, transactional_id=topic, **COMMON)

    def add_offset(offset: int) -> None:
        offsets = {TopicPartition(source, 0): OffsetAndMetadata(offset, "", -1)}
        producer.send_offsets_to_transaction(offsets, source)

    producer.init_transactions()
    Transactions(
        begin=producer.begin_transaction,
        send=lambda key: producer.send(topic, key, key).get(),
        add_offset=add_offset,
        commit=producer.commit_transaction,
        abort=producer.abort_transaction,
    ).run_commands()
    producer.close()


if __name__ == "__main__":
    run(
        produce=produce,
        read=read,
        group=read_in_group,
        follow=follow,
        admin=administer,
        transact=transact,
    )
