from datetime import datetime, timezone

import pytest
from grpc import StatusCode

import headwater
from fake import TIMEOUT, acknowledge, open_cursor
from headwater.v1 import types_pb2


def test_a_record_is_sent_with_all_its_fields(client, broker):
    producer = client.producer("orders", partition=0, compression="zstd")
    moment = datetime(1970, 1, 1, 0, 0, 1, 1000, timezone.utc)
    future = producer.send(None, key="ä", headers={"a": b"", "b": None}, timestamp=moment)
    open_cursor(broker)
    call = broker.expect("ProduceRecords")
    acknowledge(call)
    assert future.result() == (1, 0)
    request, headers = call.request, [{"name": "a", "value": b""}, {"name": "b"}]
    assert (request.topic, request.cursor, request.compression) == ("shop/orders", b"c0", types_pb2.COMPRESSION_ZSTD)
    assert request.HasField("partition")
    assert list(request.records) == [types_pb2.Record(key="ä".encode(), headers=headers, timestamp_ms=1001)]


def test_invalid_input_fails_in_the_caller(client):
    with pytest.raises(TypeError, match="not int"):
        client.producer("orders").send(7)
    with pytest.raises(headwater.Error, match="one of none, gzip"):
        client.producer("orders", compression="zip")


def test_a_retry_is_unchanged_and_later_records_form_the_next_request(client, broker):
    producer = client.producer("orders")
    producer.send("a")
    open_cursor(broker)
    lost = broker.expect("ProduceRecords")
    producer.send("b")
    producer.send("c")
    lost.fail(StatusCode.UNAVAILABLE)
    repeated = broker.expect("ProduceRecords")
    assert repeated.request == lost.request
    acknowledge(repeated, cursor=b"c1")
    call = broker.expect("ProduceRecords")
    assert (call.request.cursor, acknowledge(call)) == (b"c1", [b"b", b"c"])


@pytest.mark.parametrize(("own_limit", "topic_limit"), [(127, 1000), (1000, 127)])
def test_a_request_stays_within_the_byte_limits_and_a_large_record_goes_alone(client, broker, own_limit, topic_limit):
    producer = client.producer("orders", batch_bytes=own_limit)
    for value in ("a", "b", "c", "dd", "e" * 200, "f"):
        producer.send(value)
    open_cursor(broker, batch_bytes_max=topic_limit)
    batches = [acknowledge(broker.expect("ProduceRecords"), batch_bytes_max=topic_limit) for _ in range(5)]
    assert batches == [[b"a", b"b"], [b"c"], [b"dd"], [b"e" * 200], [b"f"]]


def test_a_request_has_at_most_100_000_records_and_headers(client, broker):
    producer = client.producer("orders", batch_bytes=4 << 20)
    for headers in ([("", None)] * 99_998, (), ()):
        producer.send("a", headers=headers)
    open_cursor(broker, batch_bytes_max=4 << 20)
    assert [len(acknowledge(broker.expect("ProduceRecords"))) for _ in range(2)] == [2, 1]


def test_a_flush_or_a_full_batch_ends_the_linger(client, broker, background):
    producer = client.producer("orders", linger=1000, batch_bytes=200)
    producer.send("a")
    flushed = background(producer.flush)
    open_cursor(broker)
    acknowledge(broker.expect("ProduceRecords"))
    flushed.result()
    producer.send("b")
    producer.send("c" * 200)
    assert acknowledge(broker.expect("ProduceRecords")) == [b"b"]


def test_a_failure_drops_the_cursor_and_is_raised_by_one_flush(client, broker):
    producer = client.producer("orders")
    failed = producer.send("a")
    open_cursor(broker)
    call = broker.expect("ProduceRecords")
    producer.send("b")
    call.fail(StatusCode.PERMISSION_DENIED, "DENIED")
    open_cursor(broker, b"new")
    call = broker.expect("ProduceRecords")
    assert (call.request.cursor, acknowledge(call)) == (b"new", [b"b"])
    assert "may be stored" in failed.exception().message
    with pytest.raises(headwater.Error, match="DENIED"):
        producer.flush()
    producer.flush()


def test_a_replaced_topic_gets_the_records_only_after_a_first_attempt(client, broker):
    future = client.producer("orders").send("a")
    open_cursor(broker)
    broker.expect("ProduceRecords").fail(StatusCode.NOT_FOUND, "TOPIC_REPLACED")
    open_cursor(broker, b"new")
    assert acknowledge(broker.expect("ProduceRecords")) == [b"a"]
    assert future.result() == (1, 0)

    future = client.producer("orders").send("b")
    open_cursor(broker)
    broker.expect("ProduceRecords").fail(StatusCode.UNAVAILABLE)
    broker.expect("ProduceRecords").fail(StatusCode.NOT_FOUND, "TOPIC_REPLACED")
    assert future.exception(TIMEOUT).reason == "TOPIC_REPLACED"


def test_closing_the_client_flushes_and_raises_an_ignored_failure(client, broker, background):
    producer = client.producer("orders")
    producer.send("a")
    closing = background(client.close)
    broker.expect("ProduceRecords").fail(StatusCode.NOT_FOUND, "TOPIC_NOT_FOUND")
    assert str(closing.exception()) == "TOPIC_NOT_FOUND: injected"
    with pytest.raises(headwater.Error, match="producer is closed"):
        producer.send("b")


def test_threads_share_a_small_queue_and_keep_their_order(client, broker, background):
    producer = client.producer("orders", queue_bytes=10_000)
    senders = [background(lambda name: [producer.send(f"{name}{n:02}") for n in range(50)], name) for name in "ab"]
    open_cursor(broker)
    values = []
    while len(values) < 100:
        batch = acknowledge(broker.expect("ProduceRecords"))
        assert len(batch) <= 3
        values += batch
    assert all(future.result() for sender in senders for future in sender.result())
    assert sorted(values, key=lambda value: value[0]) == sorted(set(values))


def test_a_callback_that_would_deadlock_fails(client, broker, caplog):
    producer = client.producer("orders")
    producer.send("a").add_done_callback(lambda _: producer.flush())
    open_cursor(broker)
    acknowledge(broker.expect("ProduceRecords"))
    producer.flush()
    assert "must not wait" in caplog.text
