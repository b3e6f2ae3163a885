import itertools

import pytest
from grpc import StatusCode

from fake import partition_data
from headwater import _reader

OFFLINE = {"code": 14, "reason": "PARTITION_OFFLINE", "retriable": True}


def locations(records):
    return [(record.partition, record.offset) for record in records]


def resolve_start(broker, *ends):
    broker.expect("GetTopic").respond(topic={"topic_id": "id", "partitions": len(ends)})
    offsets = [{"partition": partition, "high_watermark": end + 1} for partition, end in enumerate(ends)]
    broker.expect("ListOffsets").respond(offsets=offsets, stable_ends=ends)


def fetch(broker, *partitions):
    """Returns the requested positions."""
    request = broker.expect("Fetch").respond(partitions=partitions)
    assert {(it.topic, it.topic_id) for it in request.partitions} == {("shop/orders", "id")}
    return [(it.partition, it.position.offset) for it in request.partitions]


@pytest.mark.parametrize(("isolation", "count"), [("committed", 2), ("uncommitted", 3)])
def test_reading_ends_at_the_end_that_the_partition_had(client, broker, background, isolation, count):
    result = background(list, client.read("orders", isolation=isolation))
    resolve_start(broker, 2)
    fetch(broker, partition_data(0, 1, 2, 3))
    assert len(result.result()) == count


def test_partitions_take_turns_and_resume_at_the_next_offset(client, broker, background):
    result = background(locations, client.read("orders"))
    resolve_start(broker, 9, 1, 0)
    assert fetch(broker, partition_data(0) | {"next_offset": 8}, {"partition": 1}) == [(0, 0), (1, 0)]
    broker.expect("Fetch").fail(StatusCode.UNAVAILABLE)
    assert fetch(broker, partition_data(0, partition=1), partition_data(8)) == [(1, 0), (0, 8)]
    assert result.result() == [(0, 0), (1, 0), (0, 8)]


def test_only_retriable_errors_of_a_partition_are_retried(client, broker, background):
    records = client.read("orders")
    first = background(next, records)
    resolve_start(broker, 1, 1)
    fetch(broker, {"error": OFFLINE}, partition_data(0, partition=1))
    assert first.result().partition == 1
    second = background(next, records)
    assert fetch(broker, {"error": OFFLINE}) == [(0, 0)]
    fetch(broker, {"error": {"code": 5, "reason": "TOPIC_REPLACED"}})
    assert (second.exception().code, second.exception().reason) == (StatusCode.NOT_FOUND, "TOPIC_REPLACED")


def test_following_reads_added_partitions_from_their_beginning(client, broker, background, monkeypatch):
    monkeypatch.setattr(_reader, "_DISCOVERY_INTERVAL", 0)
    result = background(locations, itertools.islice(client.read("orders", start="latest", follow=True), 1))
    resolve_start(broker, 0)
    broker.expect("GetTopic").respond(topic={"topic_id": "id", "partitions": 2})
    broker.expect("ListOffsets").respond(offsets=[{"partition": 1, "error": OFFLINE}])
    (lookup,) = broker.expect("ListOffsets").respond(offsets=[{"partition": 1}]).partitions
    assert (lookup.partition, lookup.position) == (1, _reader.position("earliest"))
    assert fetch(broker, {}, partition_data(0, partition=1)) == [(0, 0), (1, 0)]
    assert result.result() == [(1, 0)]
