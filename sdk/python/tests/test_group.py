from datetime import datetime, timezone

import pytest
from grpc import StatusCode

import headwater
from fake import partition_data


def deliver(broker, cursor, *offsets):
    return broker.expect("Poll").respond(cursor=cursor, partitions=[partition_data(*offsets)] if offsets else [])


def expect_leave(broker):
    request = broker.expect("Poll").respond()
    assert request.leave
    return request.cursor


def test_a_poll_carries_the_options_and_returns_all_fields(client, broker, background, caplog):
    start = datetime.fromtimestamp(2, timezone.utc)
    consumer = client.group("bank/billing", "orders", start=start, processing_timeout=1.5)
    result = background(consumer.poll, 0)
    record = {"offset": 7, "key": b"", "timestamp_ms": 2000, "headers": [{"name": "a"}]}
    data = {"topic": "shop/orders", "partition": 2, "records": [record]}
    request = broker.expect("Poll").respond(cursor=b"1", partitions=[data], warnings=[{"reason": "UNKNOWN_MEMBER"}])
    assert (request.namespace, request.group, request.topics) == ("bank", "billing", ["shop/orders"])
    assert (request.start.timestamp_ms, request.processing_timeout_ms, request.max_wait_ms) == (2000, 1500, 0)
    assert request.member_id
    assert result.result() == [headwater.Record("shop/orders", 2, 7, b"", None, (("a", None),), 2000)]
    assert result.result()[0].timestamp == start
    assert "UNKNOWN_MEMBER" in caplog.text


def test_a_batch_is_committed_by_the_request_for_the_next(client, broker, background):
    batches = iter(client.group("billing", ["orders"]))
    result = background(lambda: [[record.offset for record in next(batches)] for _ in range(2)])
    assert deliver(broker, b"empty").cursor == b""
    assert deliver(broker, b"first", 0, 1).cursor == b"empty"
    lost = broker.expect("Poll").fail(StatusCode.UNAVAILABLE)
    assert (lost.cursor, lost.max_wait_ms) == (b"first", 5000)
    assert deliver(broker, b"second", 2) == lost
    assert result.result() == [[0, 1], [2]]


def test_an_empty_poll_returns_after_its_timeout(client, broker, background):
    result = background(client.group("billing", ["orders"]).poll, 0)
    deliver(broker, b"empty")
    assert result.result() == []


def test_a_failed_batch_is_not_committed_by_a_new_loop_or_by_closing(client, broker, background):
    def consume():
        with client, client.group("billing", ["orders"]) as consumer:
            for _ in consumer:
                break
            for _ in consumer:
                raise KeyError

    result = background(consume)
    deliver(broker, b"joined")
    deliver(broker, b"first", 0)
    assert deliver(broker, b"first", 0).cursor == b"joined"
    assert expect_leave(broker) == b"joined"
    assert isinstance(result.exception(), KeyError)


def test_closing_commits_a_batch_that_is_declared_finished(client, broker, background):
    consumer = client.group("billing", ["orders"])
    result = background(lambda: (consumer.poll(), consumer.close(commit=True)))
    deliver(broker, b"first", 0)
    assert expect_leave(broker) == b"first"
    result.result()
    with pytest.raises(headwater.Error, match="consumer is closed"):
        consumer.poll()


def test_stopping_ends_the_loop_after_the_batch_and_closing_commits_it(client, broker, background):
    def consume():
        with client:
            consumer = client.group("billing", ["orders"])
            for _ in consumer:
                consumer.stop()

    result = background(consume)
    deliver(broker, b"first", 0)
    assert expect_leave(broker) == b"first"
    result.result()


def test_closing_from_another_thread_interrupts_a_waiting_poll(client, broker, background):
    consumer = client.group("billing", ["orders"])
    batches = background(list, consumer)
    deliver(broker, b"first", 0)
    waiting = broker.expect("Poll")
    closing = background(consumer.close)
    assert expect_leave(broker) == b"first"
    assert len(batches.result()) == 1
    waiting.ended.result(5)
    closing.result()


def test_a_consumer_that_never_polled_does_not_leave(client, broker):
    client.group("billing", ["orders"]).close()
    assert broker.calls.empty()
