import asyncio
import pickle
import queue
import time
from datetime import datetime, timedelta

import confluent_kafka
import grpc
import pytest

import headwater
from headwater import aio
from headwater.v1 import topic_service_pb2, topic_service_pb2_grpc
from support import TIMEOUT, committed, fill, in_event_loop, numbers, poll_until, stored_codec, wait_until


@pytest.fixture
def two_partitions(client, name):
    """A topic with two partitions, each of which has the numbers below 10."""
    client.topics.create(name, partitions=2)
    for partition in range(2):
        fill(client, name, 10, partition=partition)
    return name


def test_records_carry_the_name_that_the_application_has_given(client, topic):
    fill(client, topic, 1)
    client.queues.declare(f"{topic}-queue", topic, start="earliest")
    worker = client.worker(f"{topic}-queue")
    records = [*client.read(topic), *poll_until(client.group(topic, topic), 1)]
    worker.run(lambda job: (records.append(job.record), worker.stop()))
    records += poll_until(client.group(f"{topic}-other", f"default/{topic}"), 1)
    records += pickle.loads(pickle.dumps(records[-1:]))
    assert [it.topic_name for it in records] == [topic] * 3 + [f"default/{topic}"] * 2
    assert {it.topic for it in records} == {f"default/{topic}"}


def test_a_missing_topic_fails_the_first_poll(client, name):
    with pytest.raises(headwater.Error, match="TOPIC_NOT_FOUND"):
        client.group(name, name).poll(0)


def test_a_batch_is_committed_by_the_request_for_the_next(broker, client, topic):
    fill(client, topic, 5)
    consumer = client.group(topic, topic, max_records=2)
    assert numbers(consumer.poll(TIMEOUT)) == [0, 1]
    assert committed(broker, topic) == {0: 0}
    assert numbers(consumer.poll(0)) == [2, 3]
    wait_until(lambda: committed(broker, topic) == {0: 2})
    consumer.close(commit=True)
    assert committed(broker, topic) == {0: 4}
    with pytest.raises(headwater.Error, match="consumer is closed"):
        consumer.poll()


def test_a_failed_batch_is_not_committed_by_a_new_loop_or_by_closing(broker, client, topic):
    fill(client, topic, 3)
    with client.group(topic, topic, max_records=2) as consumer:
        assert [numbers(next(iter(consumer))) for _ in range(2)] == [[0, 1], [0, 1]]
    assert committed(broker, topic) == {0: 0}


def test_stopping_ends_the_loop_after_the_batch_and_closing_commits_it(broker, topic):
    with broker.client() as client:
        fill(client, topic, 3)
        consumer = client.group(topic, topic, max_records=2)
        for _ in consumer:
            consumer.stop()
    assert committed(broker, topic) == {0: 2}


def test_closing_from_another_thread_interrupts_a_waiting_read(broker, client, topic, background):
    fill(client, topic, 1)
    consumer = client.group(topic, topic)
    batches = background(list, consumer)
    wait_until(lambda: consumer.assignment and committed(broker, topic) == {0: 1})
    with pytest.raises(RuntimeError, match="another thread or task is reading"):
        consumer.poll(0)
    consumer.close()
    assert len(batches.result(TIMEOUT)) == 1


def test_bytes_bound_a_batch_and_partitions_take_turns(client, name):
    client.topics.create(name, partitions=2)
    for partition in range(2):
        with client.producer(name, partition=partition) as producer:
            for _ in range(100):
                producer.send(b"x" * 1000)
    consumer = client.group(name, name, max_bytes=2500)
    batches = [consumer.poll(TIMEOUT) for _ in range(40)]
    assert max(map(len, batches)) <= 3
    assert {batch[0].partition for batch in batches} == {0, 1}


def test_a_group_reads_beyond_its_prefetch(client, topic):
    with client.producer(topic) as producer:
        for _ in range(100):
            producer.send(b"x" * 100_000)
    assert [it.offset for it in poll_until(client.group(topic, topic), 100)] == list(range(100))


def test_a_latest_start_is_committed_before_the_first_record(broker, client, topic):
    fill(client, topic, 3)
    consumer = client.group(topic, topic, start="latest")
    assert consumer.poll(0) == []
    assert committed(broker, topic) == {0: 3}


def test_each_commits_the_records_before_a_failure_and_repeats_the_failed_one(broker, client, topic):
    fill(client, topic, 100, linger=TIMEOUT)
    handled = []

    def fail_on_ten(record):
        handled.append(record)
        if record.offset == 10:
            raise KeyError

    with client.group(topic, topic) as consumer:
        for _ in range(2):
            with pytest.raises(KeyError):
                consumer.each(fail_on_ten)
            assert committed(broker, topic) == {0: 10}
    assert numbers(handled) == [*range(11), 10]
    assert numbers(poll_until(client.group(topic, topic), 90)) == list(range(10, 100))


def test_each_commits_during_a_batch_and_stops_between_records(broker, client, topic):
    fill(client, topic, 100, linger=TIMEOUT)
    consumer = client.group(topic, topic)

    def handle(record):
        if record.offset == 5:
            wait_until(lambda: committed(broker, topic) == {0: 5})
            consumer.stop()

    consumer.each(handle)
    assert committed(broker, topic) == {0: 6}


def test_a_second_reader_cannot_take_the_batch_of_each(client, topic, background):
    fill(client, topic, 3, linger=TIMEOUT)
    consumer = client.group(topic, topic)
    handled = []

    def handle(record):
        handled.append(record)
        for read in (consumer.poll, lambda: next(iter(consumer)), lambda: consumer.each(lambda _: consumer.stop())):
            with pytest.raises(RuntimeError, match="another thread or task is reading"):
                background(read).result(TIMEOUT)
        if record.offset == 2:
            consumer.stop()

    consumer.each(handle)
    assert numbers(handled) == [0, 1, 2]


def test_each_rejects_a_handler_that_would_never_run(broker, client, topic):
    def generator(_):
        yield

    fill(client, topic, 1)
    consumer = client.group(topic, topic)
    for handler in (generator, asyncio.sleep, lambda it: generator(it), lambda _: asyncio.sleep(0)):
        with pytest.raises(headwater.Error, match="INVALID_SETTING"):
            consumer.each(handler)
    assert committed(broker, topic) == {0: 0}


@in_event_loop
async def test_a_cancelled_each_stops_between_records(broker, client, topic):
    fill(client, topic, 100, linger=TIMEOUT)

    async def handle(record):
        if record.offset == 9:
            task.cancel()

    async with aio.Client(broker.endpoint) as other:
        task = asyncio.create_task(other.group(topic, topic).each(handle))
        await asyncio.wait([task])
        assert task.cancelled()
        assert committed(broker, topic) == {0: 10}


@in_event_loop
async def test_cancelled_polls_skip_and_repeat_nothing(broker, client, topic):
    fill(client, topic, 300)
    async with aio.Client(broker.endpoint) as other:
        consumer = other.group(topic, topic, max_records=3)
        records = await consumer.poll(TIMEOUT)
        while len(records) < 300:
            polling = asyncio.create_task(consumer.poll())
            for _ in range(len(records) % 7):
                await asyncio.sleep(0)
            polling.cancel()
            await asyncio.wait([polling])
            records += await consumer.poll() if polling.cancelled() else polling.result()
        assert numbers(records) == list(range(300))


def test_only_commit_commits_without_auto_commit(broker, client, topic):
    fill(client, topic, 9, linger=TIMEOUT)
    with client.group(topic, topic, auto_commit=False, max_records=3) as consumer:
        records = poll_until(consumer, 6)
        for record, expected in [(records[1], 2), (records[0], 2), (None, 6)]:
            consumer.commit(record)
            assert committed(broker, topic) == {0: expected}
        poll_until(consumer, 3)
        consumer.poll(0)
    assert committed(broker, topic) == {0: 6}


def test_a_record_of_a_deleted_topic_commits_nothing_in_its_successor(broker, client, topic):
    fill(client, topic, 5, linger=TIMEOUT)
    consumer = client.group(topic, topic, auto_commit=False)
    old = poll_until(consumer, 5)[-1]
    client.topics.delete(topic)
    client.topics.create(topic, partitions=1)
    fill(client, topic, 10, linger=TIMEOUT)
    new = poll_until(consumer, 10)
    for record in (old, pickle.loads(pickle.dumps(old))):
        with pytest.raises(headwater.Error, match="TOPIC_REPLACED"):
            consumer.commit(record)
    consumer.commit(new[0])
    assert committed(broker, topic) == {0: 1}


def test_a_slow_loop_advances_with_smaller_batches(broker, client, topic, caplog):
    fill(client, topic, 60, linger=TIMEOUT)
    batches = []
    with client.group(topic, topic, processing_timeout=1, max_records=30) as consumer:
        for batch in consumer:
            batches.append(numbers(batch))
            if len(batches) == 1:
                time.sleep(1)
                wait_until(lambda: "raise processing_timeout" in caplog.text)
            else:
                consumer.stop()
    assert batches[1][0] == 30
    assert len(batches[1]) <= 7
    assert committed(broker, topic) == {0: batches[1][-1] + 1}


def test_a_handler_of_130_ms_per_record_advances(client, topic):
    fill(client, topic, 32, linger=TIMEOUT)
    consumer = client.group(topic, topic, processing_timeout=1, max_records=30)
    batches = iter(consumer)
    time.sleep(0.13 * len(next(batches)))
    assert next(batches)[0].offset == 30


def test_a_late_commit_succeeds_if_no_other_member_has_come(broker, client, topic, caplog):
    fill(client, topic, 4, linger=TIMEOUT)
    consumer = client.group(topic, topic, processing_timeout=0.2, auto_commit=False)
    records = poll_until(consumer, 4)
    wait_until(lambda: "raise processing_timeout" in caplog.text)
    consumer.commit(records[1])
    assert committed(broker, topic) == {0: 2}
    assert numbers(consumer.poll(TIMEOUT))[0] == 2


def test_a_stuck_member_loses_its_partition_and_cannot_commit(broker, client, topic):
    fill(client, topic, 4, linger=TIMEOUT)
    revoked = []
    stuck = client.group(topic, topic, processing_timeout=0.5, on_revoke=lambda *it: revoked.append(it))
    (record, *_) = stuck.poll(TIMEOUT)
    other = client.group(topic, topic)
    assert numbers(poll_until(other, 4)) == [0, 1, 2, 3]
    other.commit()
    with pytest.raises(headwater.Error, match="NOT_ASSIGNED"):
        stuck.commit(record)
    assert stuck.poll(0) == []
    assert revoked == [([(topic, 0)], True)]
    assert committed(broker, topic) == {0: 4}


def test_heartbeats_keep_a_member_whose_handler_outlasts_its_session(client, topic):
    fill(client, topic, 2)
    revoked = []
    consumer = client.group(topic, topic, max_records=1, session_timeout=2, on_revoke=lambda *it: revoked.append(it))
    consumer.poll(TIMEOUT)
    time.sleep(3)
    assert (numbers(consumer.poll(TIMEOUT)), revoked) == ([1], [])


def test_the_hook_commits_before_a_partition_moves(client, two_partitions, background):
    topic = two_partitions
    events = queue.Queue()

    def on_revoke(partitions, is_lost):
        first.commit()
        events.put((partitions, is_lost))

    first = client.group(topic, topic, auto_commit=False, on_assign=events.put, on_revoke=on_revoke)
    poll_until(first, 20)
    assert events.get_nowait() == first.assignment == [(topic, 0), (topic, 1)]
    reading = background(first.each, print)
    second = client.group(topic, topic)
    wait_until(lambda: second.poll(0.1) == [] and second.assignment)
    assert events.get_nowait() == (second.assignment, False)
    (moved,) = second.assignment
    fill(client, topic, 1, partition=moved.partition)
    assert [it.offset for it in poll_until(second, 1)] == [10]
    first.stop()
    reading.result(TIMEOUT)
    first.close()
    assert events.get_nowait() == ([(topic, 1 - moved.partition)], False)


def test_each_hands_over_a_partition_within_a_batch_without_repeats(client, name, background):
    client.topics.create(name, partitions=2)
    for partition in range(2):
        fill(client, name, 3000, partition=partition)
    first, second = (client.group(name, name, max_records=6000) for _ in range(2))
    handled = []

    def handle(record):
        handled.append(record[1:3])
        if not second.assignment:
            time.sleep(0.01)

    readers = [background(first.each, handle)]
    wait_until(lambda: handled)
    readers.append(background(second.each, handle))
    wait_until(lambda: len(handled) >= 6000)
    for consumer, reader in zip((first, second), readers, strict=True):
        consumer.stop()
        reader.result(TIMEOUT)
    assert second.assignment
    assert sorted(handled) == [(partition, offset) for partition in range(2) for offset in range(3000)]


def test_a_paused_partition_continues_where_it_stopped(client, two_partitions):
    topic = two_partitions
    consumer = client.group(topic, topic, max_records=1)
    (first,) = consumer.poll(TIMEOUT)
    consumer.pause([(topic, first.partition)])
    assert {it.partition for it in poll_until(consumer, 10)} == {1 - first.partition}
    assert consumer.poll(0) == []
    consumer.resume()
    assert numbers(poll_until(consumer, 9)) == list(range(1, 10))


def test_seeking_drops_the_prefetched_records_and_moves_the_commit(broker, client, topic):
    fill(client, topic, 10, linger=TIMEOUT)
    consumer = client.group(topic, topic, on_assign=lambda partitions: consumer.seek(partitions[0], 6))
    handled = []

    def handle(record):
        handled.append(record.offset)
        if record.offset == 7:
            consumer.seek((topic, 0), "earliest")
        elif record.offset == 1:
            consumer.stop()

    consumer.each(handle)
    assert handled == [6, 7, 0, 1]
    assert committed(broker, topic) == {0: 2}
    with pytest.raises(headwater.Error, match="OFFSET_OUT_OF_RANGE"):
        consumer.seek((topic, 0), 11)
    with pytest.raises(headwater.Error, match="NOT_ASSIGNED"):
        consumer.seek((topic, 1), 0)


def test_an_offset_before_the_log_moves_with_a_warning(broker, client, topic, caplog):
    fill(client, topic, 10, linger=TIMEOUT)
    with client.group(topic, topic) as consumer:
        consumer.poll(TIMEOUT)
    with grpc.insecure_channel(broker.endpoint) as channel:
        request = topic_service_pb2.DeleteRecordsRequest(topic=topic, partitions=[{"before_offset": 7}])
        topic_service_pb2_grpc.TopicServiceStub(channel).DeleteRecords(request)
    assert numbers(poll_until(client.group(topic, topic), 3)) == [7, 8, 9]
    assert "OFFSET_OUT_OF_RANGE" in caplog.text


def test_a_member_continues_after_a_crash_of_the_broker(headwater_broker):
    with headwater.Client() as client:
        client.topics.create("orders", partitions=1)
        fill(client, "orders", 100)
        consumer = client.group("billing", "orders", max_records=10)
        records = poll_until(consumer, 30)
        headwater_broker.restart(kill=True)
        records += poll_until(consumer, 100 - len(records))
        consumer.commit()
    assert numbers(records) == list(range(100))
    assert committed(headwater_broker, "billing") == {0: 100}


@pytest.mark.parametrize("codec", ["gzip", "snappy", "lz4", "zstd"])
def test_the_batches_of_a_kafka_producer_are_read(broker, client, topic, codec):
    kafka = confluent_kafka.Producer({"bootstrap.servers": broker.kafka_address, "compression.type": codec})
    for number in range(1000):
        kafka.produce(topic, str(number).zfill(200), headers={"n": str(number)})
    kafka.flush(TIMEOUT)
    assert stored_codec(broker, topic) == codec
    records = poll_until(client.group(topic, topic), 1000)
    assert numbers(records) == list(range(1000))
    assert records == list(client.read(topic))


def test_aborted_records_and_markers_are_skipped_and_committed(broker, client, topic):
    kafka = confluent_kafka.Producer({"bootstrap.servers": broker.kafka_address, "transactional.id": topic})
    kafka.init_transactions(TIMEOUT)
    for number, end in enumerate([kafka.abort_transaction, kafka.commit_transaction, kafka.abort_transaction]):
        kafka.begin_transaction()
        kafka.produce(topic, str(number))
        kafka.flush(TIMEOUT)
        end(TIMEOUT)
    consumer = client.group(topic, topic)
    assert numbers(poll_until(consumer, 1)) == [1]
    wait_until(lambda: consumer.poll(0) == [] and committed(broker, topic) == {0: 6})
    assert numbers(poll_until(client.group(f"{topic}-all", topic, isolation="uncommitted"), 3)) == [0, 1, 2]


def test_the_append_time_replaces_the_timestamps(client, name):
    client.topics.create(name, partitions=1, timestamp_type="append_time")
    client.producer(name).send("tea", timestamp=datetime.now() - timedelta(hours=1)).result()
    assert poll_until(client.group(name, name), 1) == list(client.read(name))
