"""Faults that one real broker cannot show. The fake hides the topic's codec, so batches arrive as plain records."""

import asyncio
import queue
import threading
from contextlib import suppress

import pytest
from grpc import StatusCode

import headwater
from fake import TIMEOUT, acknowledge
from headwater import aio

# With this `batch_bytes`, even a record of one byte fills a batch, so each record is sent in its own batch.
ONE_RECORD = 93


@pytest.fixture(autouse=True)
def topic(broker):
    broker.serve_topic()


def summary(batch):
    return batch.producer.id, batch.base_sequence, b"".join(it.value for it in batch.records)


def send_in_flight(client, broker, values):
    producer = client.producer("orders", batch_bytes=ONE_RECORD)
    results = [producer.send(value) for value in values]
    stream = broker.accept_producer()
    return producer, results, stream, [stream.expect("batch") for _ in values]


@pytest.mark.parametrize(
    "arguments",
    [
        {"value": 7},
        {"value": "a", "key": 0},
        {"value": "a", "headers": ["ab"]},
        {"value": "a", "headers": {None: "b"}},
        {"value": "a", "headers": {"a": 0}},
        {"value": "a", "headers": 0},
        {"value": "a", "timestamp": 0},
    ],
)
def test_a_wrong_type_fails_in_the_caller(client, arguments):
    with pytest.raises(TypeError):
        client.producer("orders").send(**arguments)


def test_a_wrong_option_fails_in_the_caller(client):
    with pytest.raises(headwater.Error, match="one of none, gzip"):
        client.producer("orders", compression="zip")
    with pytest.raises(headwater.Error, match="at least 0"):
        client.producer("orders").flush(-1)


def test_batches_in_flight_are_resent_unchanged_on_a_new_stream(client, broker):
    _, results, stream, lost = send_in_flight(client, broker, "abc")
    assert list(map(summary, lost)) == [(1, 0, b"a"), (1, 1, b"b"), (1, 2, b"c")]
    stream.fail(StatusCode.UNAVAILABLE)
    stream = broker.accept_producer()
    for batch in lost:
        repeated = acknowledge(stream, stream.expect("batch"))
        assert (summary(repeated), repeated.records) == (summary(batch), batch.records)
    assert all(it.result(TIMEOUT) for it in results)


def test_later_batches_take_the_sequences_of_a_rejected_one(client, broker):
    _, results, stream, sent = send_in_flight(client, broker, "ab")
    acknowledge(stream, sent[0], error="DENIED")
    acknowledge(stream, sent[1], error="ORDER_BROKEN")
    repeated = acknowledge(stream, stream.expect("batch"))
    assert summary(repeated) == (1, 0, b"b")
    assert repeated.window > sent[1].window
    assert str(results[0].exception(TIMEOUT)) == "DENIED: "
    assert results[1].result(TIMEOUT)


def test_a_batch_in_doubt_that_fails_says_so_and_retires_its_sequences(client, broker):
    producer, results, stream, sent = send_in_flight(client, broker, "ab")
    acknowledge(stream, sent[0], error="OUTCOME_UNKNOWN", retriable=True)
    acknowledge(stream, stream.expect("batch"), error="DENIED")
    assert all("may be stored" in it.exception(TIMEOUT).message for it in results)
    producer.send("c")
    assert summary(stream.expect("batch")) == (2, 0, b"c")


def test_a_partition_that_has_forgotten_the_producer_gets_a_new_identity(client, broker):
    _, _, stream, sent = send_in_flight(client, broker, "ab")
    acknowledge(stream, sent[0])
    acknowledge(stream, sent[1], error="UNKNOWN_PRODUCER")
    assert summary(stream.expect("batch")) == (2, 0, b"b")


@pytest.mark.parametrize("is_rejected", [True, False])
def test_only_an_unanswered_batch_may_be_stored_at_its_deadline(connect, broker, is_rejected):
    _, (result,), stream, sent = send_in_flight(connect(retry_timeout=2), broker, "a")

    def reject_all():
        while not result.done():
            for batch in sent:
                acknowledge(stream, batch, error="PARTITION_OFFLINE", retriable=True)
            sent.clear()
            with suppress(queue.Empty):
                sent.append(stream.requests.get(timeout=0.01).batch)

    if is_rejected:
        reject_all()
    error = result.exception(TIMEOUT)
    assert error.reason == ("PARTITION_OFFLINE" if is_rejected else "DEADLINE_EXCEEDED")
    assert ("may be stored" in error.message) != is_rejected


def test_a_silent_broker_is_left_for_the_next(connect, broker, other_broker):
    other_broker.serve_topic()
    client = connect(f"{broker.address},{other_broker.address}", request_timeout=1)
    _, _, _, (lost,) = send_in_flight(client, broker, "a")
    assert summary(other_broker.accept_producer().expect("batch")) == summary(lost)


def test_a_partition_that_hangs_leaves_credit_to_the_others(client, broker):
    broker.serve_topic(leaders=[1, 1])
    producer = client.producer("orders", batch_bytes=1000)
    for _ in range(20):
        producer.send(b"x" * 900, key="a")
    stream = broker.accept_producer(credit_bytes=4000)
    assert [stream.expect("batch").partition for _ in range(2)] == [0, 0]
    for _ in range(3):
        result = producer.send(b"x" * 900, key="d")
        assert acknowledge(stream, stream.expect("batch")).partition == 1
        result.result(TIMEOUT)


@pytest.mark.parametrize("fault", ["hangs", "is offline"])
def test_a_stalled_partition_leaves_a_part_of_the_queue_to_the_others(broker, background, fault):
    broker.serve_topic(leaders=[1, 1])
    has_recovered = threading.Event()
    stored = []

    def serve():
        stream = broker.accept_producer()
        unanswered = []
        while len(stored) < 200:
            with suppress(queue.Empty):
                unanswered.append(stream.requests.get(timeout=0.01).batch)
            for batch in unanswered.copy():
                if batch.partition == 1 or (has_recovered.is_set() and batch.base_sequence == len(stored)):
                    stored.extend(int(it.value) for it in batch.records if batch.partition == 0)
                    unanswered.remove(acknowledge(stream, batch))
                elif fault == "is offline":
                    unanswered.remove(acknowledge(stream, batch, error="PARTITION_OFFLINE", retriable=True))
            if stream.ended.done():
                return

    async def produce():
        client = aio.Client(broker.address, namespace="shop")
        producer = client.producer("orders", queue_bytes=100_000)
        stalled = [asyncio.create_task(producer.send(f"{number:900}", key="a")) for number in range(200)]

        async def send_others():
            for key in ("d", None) * 50:
                assert (await (await producer.send(b"x" * 900, key=key))).partition == 1

        try:
            await asyncio.wait_for(send_others(), TIMEOUT)
            # A stalled partition takes records until it exceeds four fifths of the queue, 80,000 bytes. A record counts
            # 1,333 bytes, so the 61st is the last.
            assert sum(task.done() for task in stalled) == 61
        finally:
            has_recovered.set()
            await asyncio.gather(*stalled)
            await client.close(TIMEOUT)

    serving = background(serve)
    asyncio.run(produce())
    serving.result(TIMEOUT)
    assert stored == list(range(200))


@pytest.mark.parametrize(("batch_bytes", "credit_bytes"), [(127, 1 << 20), (1 << 20, 127)])
def test_a_batch_stays_within_its_limit_and_the_credit(client, broker, background, batch_bytes, credit_bytes):
    producer = client.producer("orders", batch_bytes=batch_bytes, linger=1000)
    for value in ("a", "b", "c" * 200, "d"):
        producer.send(value)
    flushed = background(producer.flush)
    stream = broker.accept_producer(credit_bytes)
    assert [summary(acknowledge(stream, stream.expect("batch")))[2] for _ in range(3)] == [b"ab", b"c" * 200, b"d"]
    flushed.result(TIMEOUT)


def test_plain_batches_have_at_most_100_000_records_and_headers(client, broker, background):
    producer = client.producer("orders", linger=1000)
    for headers in ([("", None)] * 99_999, ()):
        producer.send("a", headers=headers)
    background(producer.flush)
    stream = broker.accept_producer()
    assert [len(acknowledge(stream, stream.expect("batch")).records) for _ in range(2)] == [1, 1]


def test_a_locked_future_does_not_block_the_loop(client, broker, background):
    producer, (result,), stream, (batch,) = send_in_flight(client, broker, "a")
    called = threading.Event()
    result.add_done_callback(lambda _: called.set())
    # Hold the future's lock, as a thread does if a signal handler has interrupted it inside a method of the future.
    with result._condition:
        acknowledge(stream, batch)
        producer.flush(TIMEOUT)
    assert called.wait(TIMEOUT)
