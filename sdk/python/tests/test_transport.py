"""Retries, failover and errors."""

import pickle

import pytest
from grpc import StatusCode

import headwater


@pytest.mark.parametrize(
    ("code", "reason"),
    [
        (StatusCode.UNAVAILABLE, "NOT_LEADER"),
        (StatusCode.DEADLINE_EXCEEDED, None),
        (StatusCode.CANCELLED, None),
        (StatusCode.INTERNAL, None),
        (StatusCode.UNKNOWN, None),
    ],
)
def test_a_failed_call_moves_to_the_next_address_and_stays(connect, broker, other_broker, background, code, reason):
    client = connect(f"{broker.address},{other_broker.address}")
    result = background(lambda: [client.topics.get("orders").partitions for _ in range(2)])
    request = broker.expect("GetTopic").fail(code, reason)
    for _ in range(2):
        assert other_broker.expect("GetTopic").respond(topic={"partitions": 3}) == request
    assert result.result() == [3, 3]


def test_a_throttled_call_keeps_its_connection(client, broker, background, caplog):
    result = background(client.topics.get, "orders")
    peers = set()
    for _ in range(2):
        call = broker.expect("GetTopic")
        call.fail(StatusCode.RESOURCE_EXHAUSTED, "THROTTLED", retry_ms=1)
        peers.add(call.peer)
    call = broker.expect("GetTopic")
    call.respond()
    result.result()
    assert peers == {call.peer}
    assert [record.levelname for record in caplog.records if "THROTTLED" in record.message] == ["WARNING"]


def test_a_timeout_replaces_the_connection(connect, broker, background):
    result = background(connect(request_timeout=1).topics.get, "orders")
    frozen, repeated = broker.expect("GetTopic"), broker.expect("GetTopic")
    repeated.respond()
    result.result()
    assert repeated.peer != frozen.peer


def test_a_call_gives_up_with_the_last_error_if_the_delay_exceeds_its_time(connect, broker, background):
    result = background(connect(retry_timeout=0.5).topics.get, "orders")
    broker.expect("GetTopic").fail(StatusCode.UNAVAILABLE, "DRAINING", retry_ms=900)
    assert result.exception().reason == "DRAINING"


@pytest.mark.parametrize(
    ("code", "reason"), [(StatusCode.NOT_FOUND, "TOPIC_NOT_FOUND"), (StatusCode.UNKNOWN, "CHANGE_FAILED")]
)
def test_other_errors_are_raised_with_their_details(client, broker, background, code, reason):
    result = background(client.topics.get, "order")
    broker.expect("GetTopic").fail(code, reason, metadata={"nearest": "orders"})
    error = pickle.loads(pickle.dumps(result.exception()))
    assert isinstance(error, headwater.Error)
    assert (error.code, error.reason, error.message, error.metadata) == (
        code,
        reason,
        "injected",
        {"nearest": "orders"},
    )


def test_a_rejected_login_is_retried_only_with_a_new_credential(connect, broker, background, tmp_path):
    token = tmp_path / "token"
    token.write_text("old")
    result = background(connect(token_file=token).topics.get, "orders")
    first = broker.expect("GetTopic")
    token.write_text("new")
    first.fail(StatusCode.UNAUTHENTICATED, "LOGIN_FAILED")
    second = broker.expect("GetTopic")
    second.fail(StatusCode.UNAUTHENTICATED, "LOGIN_FAILED")
    assert result.exception().reason == "LOGIN_FAILED"
    assert [call.metadata["authorization"] for call in (first, second)] == ["Bearer old", "Bearer new"]


def test_closing_the_client_interrupts_its_calls(client, broker, background):
    result = background(client.topics.get, "orders")
    broker.expect("GetTopic")
    client.close()
    assert result.exception().reason == "CLOSED"
    with pytest.raises(headwater.Error, match="client is closed"):
        client.producer("orders")
