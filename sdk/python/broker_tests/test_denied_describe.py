"""A login that may read and write `orders`, and is denied `describe`, so that it cannot look the topic up."""

import subprocess

import pytest

import headwater
from support import TIMEOUT, fill, numbers, stored_codec


@pytest.fixture
def admin(headwater_broker):
    with headwater.Client() as admin:
        admin.topics.create("orders", partitions=3, cleanup_policy="compact")
        yield admin


@pytest.fixture
def limited(headwater_broker, admin, tmp_path):
    password = tmp_path / "password"
    password.write_text("a long enough password")
    for command in (
        ["create", "shop", "--action", "read,write", "--topic", "orders", "--new-password-file", password],
        ["allow", "shop", "--action", "read", "--group", "billing"],
        ["deny", "shop", "--action", "describe", "--topic", "orders"],
    ):
        subprocess.run([headwater_broker.program, "user", *command, "--quiet"], check=True)
    with headwater.Client(user="shop", password_file=password) as client:
        yield client


def test_records_are_stored_once_and_in_order_across_a_crash(headwater_broker, admin, limited):
    producer = limited.producer("orders", batch_bytes=1000, compression="lz4")
    results = [producer.send(str(number), key=str(number)) for number in range(1000)]
    results[100].result()
    headwater_broker.restart(kill=True)
    producer.flush()
    stored = list(admin.read("orders"))
    assert sorted((int(it.value), it[1:3]) for it in stored) == [(n, it.result()) for n, it in enumerate(results)]
    for partition in range(3):
        values = numbers(it for it in stored if it.partition == partition)
        assert values == sorted(values)
    assert stored_codec(headwater_broker, "orders") == "lz4"


def test_a_bad_record_fails_alone(admin, limited):
    producer = limited.producer("orders", partition=1)
    results = [producer.send(str(n), key=None if n == 20 else str(n)) for n in range(50)]
    with pytest.raises(headwater.FlushError, match="KEY_REQUIRED"):
        producer.flush()
    assert "may be stored" not in str(results[20].exception())
    assert numbers(admin.read("orders", partition=1)) == [n for n in range(50) if n != 20]


def test_a_replaced_topic_gets_the_next_records(admin, limited):
    producer = limited.producer("orders")
    producer.send("old", key="k").result()
    admin.topics.delete("orders")
    admin.topics.create("orders", partitions=1)
    assert producer.send("new").result() == (0, 0)


def test_closing_fails_the_records_that_the_broker_has_not_confirmed(headwater_broker, limited):
    producer = limited.producer("orders")
    producer.send("0", key="k").result()
    headwater_broker.stop(kill=True)
    result = producer.send("1", key="k")
    with pytest.raises(headwater.FlushError, match="1 record failed"):
        limited.close(0.5)
    assert result.exception(TIMEOUT)


def test_a_login_that_may_not_write_either_is_told_so(admin, limited):
    admin.topics.create("secrets", partitions=1)
    with pytest.raises(headwater.FlushError, match="no write permission"):
        fill(limited, "secrets", 1)
