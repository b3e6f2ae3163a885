"""librdkafka consumers in the test's own process: the group, cold reads and whole logs."""

import threading
from collections.abc import Iterator
from contextlib import closing
from random import Random
from typing import Any

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, TopicPartition

from .. import topics
from ..checker import GROUP
from ..history import GroupOffset, History, Logs, Record
from ..system import now
from ..topics import Partition
from .librdkafka import CONSUMER
from .progress import Progress

_MEMBER = {
    "auto.offset.reset": "earliest",
    "session.timeout.ms": 10_000,
    "heartbeat.interval.ms": 1000,
}


class Consumers:
    def __init__(self, addresses: str, history: History, progress: Progress) -> None:
        self._addresses = addresses
        self._history = history
        self._progress = progress

    def run_group_member(self, stop: threading.Event) -> None:
        """Commits after each poll."""
        assigned_at: dict[Partition, float] = {}

        def on_assign(_consumer: Consumer, assignment: list[TopicPartition]) -> None:
            assigned_at.clear()
            assigned_at.update({Partition(it.topic, it.partition): now() for it in assignment})

        with self._connect(_MEMBER) as consumer:
            consumer.subscribe([topic.name for topic in topics.STEADY], on_assign=on_assign)
            while not stop.is_set():
                positions = {}
                for partition, record in self._poll(consumer, GROUP):
                    if record is None:
                        continue
                    # The first record of an assignment shows the offset that the member fetched.
                    if (time := assigned_at.pop(partition, None)) is not None:
                        fetched = GroupOffset(time, record.offset)
                        self._history.fetched_offsets[partition].append(fetched)
                    self._history.record_read(partition, record, GROUP)
                    positions[partition] = record.offset + 1
                if positions:
                    self._commit(consumer, positions)

    def run_cold_reader(
        self, partitions: list[Partition], seed: int, stop: threading.Event
    ) -> None:
        """Reads at random offsets, most of which are only in the tier."""
        random = Random(seed)
        with self._connect({"fetch.min.bytes": 1, "queued.max.messages.kbytes": 64}) as consumer:
            while not stop.wait(1.5):
                target = random.choice(partitions)
                offset = self._history.random_read_offset(GROUP, target, random)
                consumer.assign([TopicPartition(*target, offset)])
                for partition, record in self._poll(consumer, "cold reader", count=100):
                    if record:
                        self._history.record_read(partition, record, None)
                consumer.unassign()

    def fetch_group_offsets(self, partitions: list[Partition]) -> None:
        requested_at = now()
        with self._connect({}) as consumer:
            try:
                offsets = consumer.committed([TopicPartition(*it) for it in partitions], 10)
            except KafkaException as error:
                self._history.record_error(GROUP, f"offset fetch: {error.args[0].name()}")
                return
        for it in offsets:
            if not it.error:
                fetched = GroupOffset(requested_at, it.offset)
                self._history.fetched_offsets[Partition(it.topic, it.partition)].append(fetched)

    def read_logs(
        self, partitions: list[Partition], idle_timeout_s: float = 60
    ) -> tuple[Logs, set[Partition]]:
        """Returns the logs, and the partitions whose end was not reached."""
        logs: Logs = {partition: [] for partition in partitions}
        unfinished, deadline = set(partitions), now() + idle_timeout_s
        with self._connect({"enable.partition.eof": True, "fetch.wait.max.ms": 50}) as consumer:
            consumer.assign([TopicPartition(*it, OFFSET_BEGINNING) for it in partitions])
            while unfinished and now() < deadline:
                for partition, record in self._poll(consumer, "log reader", count=500):
                    if record is None:
                        unfinished.discard(partition)
                    elif partition in unfinished:
                        logs[partition].append(record)
                        deadline = now() + idle_timeout_s
        return logs, unfinished

    def _connect(self, overrides: dict[str, Any]) -> closing[Consumer]:
        settings = {"bootstrap.servers": self._addresses, "group.id": GROUP, "log_level": 0}
        return closing(Consumer(CONSUMER | settings | overrides))

    def _poll(
        self, consumer: Consumer, name: str, count: int = 5000
    ) -> Iterator[tuple[Partition, Record | None]]:
        """Yields None for the end of a partition."""
        for message in consumer.consume(count, 0.5):
            partition = Partition(message.topic() or "", message.partition() or 0)
            if not (error := message.error()):
                record_id = topics.decode(partition.topic, message.value() or b"")
                yield partition, Record(message.offset() or 0, record_id)
            elif error.code() == KafkaError._PARTITION_EOF:
                yield partition, None
            else:
                self._history.record_error(name, error.name())

    def _commit(self, consumer: Consumer, positions: dict[Partition, int]) -> None:
        offsets = [TopicPartition(*partition, offset) for partition, offset in positions.items()]
        try:
            results = consumer.commit(offsets=offsets, asynchronous=False)
        except KafkaException as error:
            self._history.record_error(GROUP, f"commit: {error.args[0].name()}")
            return
        for it in results:
            if not it.error:
                partition = Partition(it.topic, it.partition)
                self._history.commits[partition].append(GroupOffset(now(), it.offset))
                self._progress.record(GROUP, partition)
