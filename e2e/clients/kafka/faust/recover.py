"""The step `read` of ../README.md with Faust, which recovers a table with TOPIC as its changelog.

The records are printed only after the recovery has finished.
"""

import asyncio
import json
import logging
import os
import sys
import tempfile
import uuid

import faust
from aiokafka import AIOKafkaProducer
from aiokafka.admin import AIOKafkaAdminClient, NewTopic
from faust.transport.drivers.aiokafka import AIOKafkaConsumerThread

# With `exactly_once`, Faust takes the end offsets from the last fetch response. If no fetch has
# happened yet, Faust recovers nothing, even against Apache Kafka. This patch requests the end
# offsets from the broker, as Faust does without `exactly_once`.
AIOKafkaConsumerThread._highwaters = lambda self, tps: self._ensure_consumer().end_offsets(tps)


async def create_source(bootstrap: str, source: str, changelog: str) -> None:
    """Waits for the topic's metadata, without which Faust would recover an empty assignment."""
    async with AIOKafkaProducer(bootstrap_servers=bootstrap) as producer:
        partition_count = len(await producer.partitions_for(changelog))
        admin = AIOKafkaAdminClient(bootstrap_servers=bootstrap)
        await admin.start()
        await admin.create_topics([NewTopic(source, partition_count, 1)])
        await admin.close()
        await producer.partitions_for(source)


async def recover(bootstrap: str, topic: str, count: int, directory: str) -> None:
    name = f"faust-{uuid.uuid4()}"
    await create_source(bootstrap, name, topic)
    reads_committed = os.environ.get("ISOLATION_LEVEL") == "read_committed"
    app = faust.App(
        name,
        broker=[f"kafka://{address}" for address in bootstrap.split(",")],
        datadir=directory,
        processing_guarantee="exactly_once" if reads_committed else "at_least_once",
        topic_disable_leader=True,
        web_enabled=False,
    )
    # Faust uses transactions only if this flag is set, which the command `faust worker` does.
    app.in_worker = True
    lines = []

    async def on_event(event: faust.EventT) -> None:
        message = event.message
        lines.append(
            {
                "partition": message.partition,
                "offset": message.offset,
                "timestamp": round(message.timestamp * 1000),
                "key": message.key.decode(),
                "value": None if message.value is None else message.value.decode(),
                "headers": {name: value.decode() for name, value in message.headers},
            }
        )

    changelog = app.topic(topic, key_serializer="raw", value_serializer="raw")
    app.Table("table", changelog_topic=changelog, on_changelog_event=on_event)

    # Faust recovers only the table partitions that match the worker's assigned partitions of a
    # source topic. This agent does nothing but subscribe to such a topic.
    @app.agent(app.topic(name), name="idle")
    async def idle(stream: faust.StreamT) -> None:
        async for _ in stream:
            pass

    await app.start()
    await app.tables.recovery.completed.wait()
    for line in lines[:count]:
        print(json.dumps(line), flush=True)
    await app.stop()


logging.basicConfig(level=logging.INFO)
match sys.argv[1:]:
    case [bootstrap, "read", topic, count, "0"]:
        with tempfile.TemporaryDirectory() as directory:
            asyncio.run(recover(bootstrap, topic, int(count), directory))
    case _:
        sys.exit("usage: BOOTSTRAP read TOPIC COUNT 0")
