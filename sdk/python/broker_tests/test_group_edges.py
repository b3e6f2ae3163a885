"""Closing, skipping and replaced topics, where a member could lose records."""

import asyncio
import threading
import time

import pytest

from headwater import _loop, aio
from support import TIMEOUT, committed, fill, in_event_loop, numbers, poll_until, wait_until


@pytest.fixture
def outputs(client, topic):
    """Returns an empty topic for output, and fills the input topic `topic` with 5,000 records."""
    fill(client, topic, 5000)
    client.topics.create(f"{topic}-out", partitions=1)
    return f"{topic}-out"


def assert_outputs_match_the_commit(broker, client, topic, outputs):
    count = committed(broker, topic)[0]
    assert 10 < count < 5000
    assert [it.value.decode() for it in client.read(outputs)] == [*map(str, range(count)), "lost: False"]


def test_closing_the_client_lets_the_handler_and_the_hook_send(broker, client, topic, outputs, background):
    other = broker.client()
    producer = other.producer(outputs)
    closing = []

    def handle(record):
        if record.offset == 10:
            closing.append(background(other.close))
        time.sleep(0.01)
        producer.send(record.value)

    other.group(topic, topic, on_revoke=lambda _, is_lost: producer.send(f"lost: {is_lost}")).each(handle)
    closing[0].result(TIMEOUT)
    assert_outputs_match_the_commit(broker, client, topic, outputs)


@in_event_loop
async def test_closing_an_asyncio_client_lets_the_handler_and_the_hook_send(broker, client, topic, outputs):
    other = aio.Client(broker.endpoint)
    producer = other.producer(outputs)
    closing = []

    async def handle(record):
        if record.offset == 10:
            closing.append(asyncio.create_task(other.close()))
        await asyncio.sleep(0.01)
        await producer.send(record.value)

    await other.group(topic, topic, on_revoke=lambda _, is_lost: producer.send(f"lost: {is_lost}")).each(handle)
    await closing[0]
    assert_outputs_match_the_commit(broker, client, topic, outputs)


def test_committing_the_record_that_failed_its_handler_skips_it(broker, client, topic):
    fill(client, topic, 10, linger=TIMEOUT)
    consumer = client.group(topic, topic)
    failed = []

    def fail(record):
        failed.append(record)
        raise KeyError

    for offset in range(3):
        with pytest.raises(KeyError):
            consumer.each(fail)
        assert failed[-1].offset == offset
        consumer.commit(failed[-1])
        assert committed(broker, topic) == {0: offset + 1}


def test_a_commit_skips_records_of_a_left_batch_but_does_not_undo_a_seek(client, topic):
    fill(client, topic, 10, linger=TIMEOUT)
    consumer = client.group(topic, topic)
    record = next(iter(consumer))[3]
    consumer.commit(record)
    assert next(iter(consumer))[0].offset == 4
    consumer.seek((topic, 0), 1)
    consumer.commit(record)
    assert next(iter(consumer))[0].offset == 1


def test_a_topic_that_is_replaced_between_two_streams_is_read_from_its_start(client, topic, monkeypatch):
    fill(client, topic, 5, linger=TIMEOUT)
    consumer = client.group(topic, topic, auto_commit=False, session_timeout=TIMEOUT)
    poll_until(consumer, 5)
    session = consumer._reader.member._session
    recover = session._transport.recover
    is_replaced = threading.Event()

    async def recover_late(*arguments):
        await asyncio.to_thread(is_replaced.wait, TIMEOUT)
        await recover(*arguments)

    with monkeypatch.context() as patch:
        patch.setattr(session._transport, "recover", recover_late)
        _loop.call_soon(session._stream.end)
        wait_until(lambda: not session.is_joined)
    client.topics.delete(topic)
    client.topics.create(topic, partitions=1)
    fill(client, topic, 10, linger=TIMEOUT)
    is_replaced.set()
    assert numbers(poll_until(consumer, 1)) == list(range(10))
