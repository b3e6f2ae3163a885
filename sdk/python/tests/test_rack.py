from concurrent.futures import Future

import pytest
from grpc import StatusCode

import headwater
from fake import TIMEOUT, acknowledge
from headwater._config import resolve


@pytest.mark.parametrize("is_same_cluster", [True, False])
def test_the_client_moves_only_to_a_broker_that_accepts_its_cursor(connect, broker, other_broker, is_same_cluster):
    broker.serve_topic()
    other_broker.serve_topic()
    client = connect(rack="b")
    producer = client.producer("orders", rack_aware=True)
    stored = producer.send("a")
    opening = broker.expect("ProduceRecords")
    broker.answers["ProduceRecords"] = lambda _: {"cursor": b"c0"}
    opening.respond(cursor=b"c0", nearest_address=other_broker.address)
    assert (opening.metadata["headwater-rack"], opening.request.rack_aware) == ("b", True)
    probe = other_broker.expect("ProduceRecords")
    other_broker.answers["ProduceRecords"] = broker.answers["ProduceRecords"]
    assert (probe.request.cursor, list(probe.request.records)) == (b"c0", [])
    # The probe is still unanswered, but the record goes to the first broker without waiting for it.
    stream = broker.accept_producer()
    acknowledge(stream, stream.expect("batch"))
    stored.result(TIMEOUT)

    probed = Future()
    client._inner._transport._probe.add_done_callback(probed.set_result)
    if is_same_cluster:
        probe.respond(cursor=b"unused")
    else:
        probe.fail(StatusCode.FAILED_PRECONDITION, "TOPIC_REPLACED")
    probed.result(TIMEOUT)
    producer.send("b")
    assert (other_broker.accept_producer() if is_same_cluster else stream).expect("batch").base_sequence == 1


@pytest.mark.parametrize(("rack_aware", "expected"), [(True, {2}), (False, {0, 2})])
def test_records_without_a_key_go_to_partitions_with_a_suitable_leader(connect, broker, rack_aware, expected):
    broker.serve_topic(leaders=[1, -1, 2], racks="ab")
    broker.answers["ProduceRecords"] = lambda _: {}
    producer = connect(rack="b").producer("orders", rack_aware=rack_aware)
    results = [producer.send("tea")]
    stream = broker.accept_producer()
    for _ in range(6):
        acknowledge(stream, stream.expect("batch"))
        results[-1].result(TIMEOUT)
        results.append(producer.send("tea"))
    assert {it.result().partition for it in results[:-1]} == expected


def test_a_login_in_plain_text_stays_on_this_machine():
    config = resolve("localhost", {"token": "secret"})
    assert [config.allows(it) for it in ("[::1]:1", "broker.invalid:1")] == [True, False]


def test_a_rack_must_fit_a_header():
    with pytest.raises(headwater.Error, match="rack must be"):
        resolve("localhost", {"rack": "zürich"})
