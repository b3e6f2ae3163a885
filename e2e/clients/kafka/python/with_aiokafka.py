"""The steps of ../README.md with aiokafka."""

import asyncio
import sys
from asyncio import Future
from collections.abc import Coroutine
from typing import Any

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from aiokafka.abc import AbstractTokenProvider
from aiokafka.admin import AIOKafkaAdminClient, NewPartitions, NewTopic
from aiokafka.admin.config_resource import ConfigResource, ConfigResourceType
from aiokafka.structs import RecordMetadata, TopicPartition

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


class TokenProvider(AbstractTokenProvider):
    async def token(self) -> str:
        return login.secret()


COMMON = login.keyword_settings(TokenProvider()) | TIMEOUTS


async def produce(bootstrap: str, topic: str, codec: str) -> None:
    def on_delivery(key: str, sent: Future[RecordMetadata]) -> None:
        if error := sent.exception():
            print_json(key=key, error=repr(error))
        else:
            print_json(key=key, partition=sent.result().partition, offset=sent.result().offset)

    async with AIOKafkaProducer(
        bootstrap_servers=bootstrap,
        compression_type=None if codec == "none" else codec,
        enable_idempotence=True,
        max_request_size=REQUEST_BYTES_MAX,
        **COMMON,
    ) as producer:
        records = input_records()
        while record := await asyncio.to_thread(next, records, None):
            key = record.key
            sent = await producer.send(
                topic,
                partition=record.partition,
                timestamp_ms=record.timestamp,
                key=record.key_bytes(),
                value=record.value_bytes(),
                headers=record.header_list(),
            )
            sent.add_done_callback(lambda sent, key=key: on_delivery(key, sent))


def consumer(
    bootstrap: str, topic: str, group: str | None, auto_commit: bool = False
) -> AIOKafkaConsumer:
    return AIOKafkaConsumer(
        topic,
        bootstrap_servers=bootstrap,
        group_id=group,
        auto_offset_reset="earliest",
        enable_auto_commit=auto_commit,
        auto_commit_interval_ms=COMMIT_INTERVAL_MS,
        isolation_level=ISOLATION_LEVEL,
        **COMMON,
    )


async def read(bootstrap: str, topic: str, count: int, since: int) -> None:
    # Without a group, the consumer is assigned all partitions.
    async with consumer(bootstrap, topic, None) as reader:
        offsets = await reader.offsets_for_times(dict.fromkeys(reader.assignment(), since))
        for partition, position in offsets.items():
            if position:
                reader.seek(partition, position.offset)
            else:
                await reader.seek_to_end(partition)
        await print_records(reader, count)


async def read_in_group(bootstrap: str, topic: str, count: int, group: str) -> None:
    async with consumer(bootstrap, topic, group) as reader:
        await print_records(reader, count)
        await reader.commit()


async def follow(bootstrap: str, topic: str, group: str) -> None:
    async with consumer(bootstrap, topic, group, auto_commit=True) as reader:
        await print_records(reader, sys.maxsize)


async def print_records(reader: AIOKafkaConsumer, count: int) -> None:
    """Prints exactly `count` records, so that a following commit covers only those."""
    for _ in range(count):
        record = await reader.getone()
        print_json(
            partition=record.partition,
            offset=record.offset,
            timestamp=record.timestamp,
            key=text(record.key),
            value=text(record.value),
            headers={name: text(value) for name, value in record.headers},
        )


async def administer(bootstrap: str, topic: str) -> None:
    admin = AIOKafkaAdminClient(bootstrap_servers=bootstrap, **COMMON)
    await admin.start()
    try:
        configs = {"max.message.bytes": "2000000"}
        await admin.create_topics([NewTopic(topic, 2, 1, topic_configs=configs)])
        await print_topic(admin, topic)
        # This client only supports AlterConfigs, which replaces all settings.
        configs["retention.ms"] = "3600000"
        await admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, configs)])
        await admin.create_partitions({topic: NewPartitions(4)})
        await print_topic(admin, topic)
        await admin.delete_topics([topic])
        print_json(exists=topic in await admin.list_topics())
    finally:
        await admin.close()


async def print_topic(admin: AIOKafkaAdminClient, topic: str) -> None:
    resource = ConfigResource(ConfigResourceType.TOPIC, topic)
    [described] = await admin.describe_configs([resource])
    configs = described.to_object()["resources"][0]["config_entries"]
    values = {config["config_names"]: config["config_value"] for config in configs}
    [topics] = await admin.describe_topics([topic])
    print_json(
        partitions=len(topics["partitions"]),
        **{name: values[name] for name in ("max.message.bytes", "retention.ms")},
    )


async def transact(bootstrap: str, topic: str, source: str) -> None:
    producer = AIOKafkaProducer(bootstrap_servers=bootstrap, transactional_id=topic, **COMMON)
    loop = asyncio.get_running_loop()

    def wait(call: Coroutine[Any, Any, object]) -> None:
        asyncio.run_coroutine_threadsafe(call, loop).result()

    def add_offset(offset: int) -> None:
        wait(producer.send_offsets_to_transaction({TopicPartition(source, 0): offset}, source))

    transactions = Transactions(
        begin=lambda: wait(producer.begin_transaction()),
        send=lambda key: wait(producer.send_and_wait(topic, key, key)),
        add_offset=add_offset,
        commit=lambda: wait(producer.commit_transaction()),
        abort=lambda: wait(producer.abort_transaction()),
    )
    async with producer:
        await asyncio.to_thread(transactions.run_commands)


run(
    produce=lambda *args: asyncio.run(produce(*args)),
    read=lambda *args: asyncio.run(read(*args)),
    group=lambda *args: asyncio.run(read_in_group(*args)),
    follow=lambda *args: asyncio.run(follow(*args)),
    admin=lambda *args: asyncio.run(administer(*args)),
    transact=lambda *args: asyncio.run(transact(*args)),
)
