from concurrent.futures import Future

import pytest
from grpc import StatusCode

import headwater
from fake import TIMEOUT, acknowledge
from headwater._config import resolve


@pytest.mark.parametrize("is_same_cluster", [True, False])
def test_the_client_moves_only_to_a_broker_that_accepts_its_cursor(connect, broker, other_broker, is_same_cluster):
    client = connect(rack="b")
    producer = client.producer("orders", rack_aware=True)
    stored = producer.send("a")
    opening = broker.expect("ProduceRecords")
    opening.respond(cursor=b"c0", batch_bytes_max=1000, nearest_address=other_broker.address)
    assert (opening.metadata["headwater-rack"], opening.request.rack_aware) == ("b", True)
    probe = other_broker.expect("ProduceRecords")
    assert (probe.request.cursor, list(probe.request.records)) == (b"c0", [])
    # The probe delays no record.
    acknowledge(broker.expect("ProduceRecords"), cursor=b"c1")
    stored.result(TIMEOUT)

    probed = Future()
    client._inner._transport._probe.add_done_callback(probed.set_result)
    if is_same_cluster:
        probe.respond(cursor=b"unused")
    else:
        probe.fail(StatusCode.FAILED_PRECONDITION, "TOPIC_REPLACED")
    probed.result(TIMEOUT)
    producer.send("b")
    assert (other_broker if is_same_cluster else broker).expect("ProduceRecords").request.cursor == b"c1"


def test_a_login_in_plain_text_stays_on_this_machine():
    config = resolve("localhost", {"token": "secret"})
    assert [config.allows(it) for it in ("[::1]:1", "broker.invalid:1")] == [True, False]


def test_a_rack_must_fit_a_header():
    with pytest.raises(headwater.Error, match="rack must be"):
        resolve("localhost", {"rack": "zürich"})
