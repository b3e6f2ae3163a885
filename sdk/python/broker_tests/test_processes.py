"""Servers, forks, exits and signals, in real processes."""

import http.client
import os
import signal
import socket
import time
from contextlib import closing

import pytest

from headwater.testing import Broker
from support import TIMEOUT, fill, numbers, poll_until, python, run_program, wait_until


@pytest.fixture
def listener():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        yield listener


def get(listener, path):
    with closing(http.client.HTTPConnection(*listener.getsockname(), timeout=TIMEOUT)) as connection:
        connection.request("GET", path)
        return connection.getresponse().status


@pytest.mark.parametrize("sends_on_import", [False, True])
def test_a_preloaded_producer_stores_the_records_of_gunicorn(
    broker, client, topic, listener, monkeypatch, tmp_path, sends_on_import
):
    monkeypatch.setenv("SENDS_ON_IMPORT", "yes" if sends_on_import else "")
    # gunicorn creates its control socket in the home directory.
    monkeypatch.setenv("HOME", str(tmp_path))
    arguments = ["-m", "gunicorn", "--preload", "--workers=2", f"--bind=fd://{listener.fileno()}", "wsgi"]
    with python(broker.endpoint, topic, *arguments, pass_fds=[listener.fileno()]) as server:
        paths = [f"/{number}" for number in range(20)]
        assert [get(listener, path) for path in paths] == [200] * 20
        server.terminate()
        _, log = server.communicate(timeout=TIMEOUT)
    assert sorted(it.value.decode() for it in client.read(topic)) == sorted(paths + ["import"] * sends_on_import)
    assert "Traceback" not in log


def test_fastapi_logs_the_records_of_a_misspelt_topic_while_it_runs(broker, listener, background):
    arguments = ["-m", "uvicorn", "--log-level=error", f"--fd={listener.fileno()}", "asgi:application"]
    with python(broker.endpoint, "odrers", *arguments, pass_fds=[listener.fileno()]) as server:
        assert get(listener, "/tea") == 200
        assert "1 record for odrers failed: TOPIC_NOT_FOUND" in background(server.stderr.readline).result(TIMEOUT)


@pytest.mark.parametrize("way", ["blocking", "asyncio", "multiprocessing"])
def test_records_are_stored_when_the_program_ends(broker, client, topic, way):
    _, log = run_program(broker.endpoint, topic, "unclosed.py", way)
    assert numbers(client.read(topic)) == list(range(100))
    assert log == ""


def test_records_that_cannot_be_stored_at_the_end_are_reported(refusing_endpoint):
    _, log = run_program(refusing_endpoint, "orders", "unclosed.py", "impatient")
    assert sum(int(line.split()[0]) for line in log.splitlines() if "the program has ended" in line) == 100


def test_a_program_under_gevent_produces_and_consumes(broker, topic):
    assert run_program(broker.endpoint, topic, "greenlets.py") == ("b'tea'\n", "")


def test_closing_in_a_signal_handler_flushes(broker, client, topic):
    output, _ = run_program(broker.endpoint, topic, "interrupted.py")
    assert client.producer(topic).send("tea").result().offset == int(output) > 0


def test_closing_in_a_signal_handler_does_not_wait_for_a_logging_lock(broker):
    output, log = run_program(broker.endpoint, "", "logging_lock.py")
    assert output == "TOPIC_NOT_FOUND\n"
    assert "1 record for missing failed" in log


def test_a_callback_that_exits_leaves_the_client_working(broker, topic):
    program = f"""
import headwater, sys
with headwater.Client() as client:
    producer = client.producer("{topic}", linger=60)
    results = [producer.send("tea") for _ in range(2)]
    for result in results:
        result.add_done_callback(lambda _: sys.exit(1))
    producer.flush()
    client.queues.declare("{topic}", "{topic}", start="earliest")
    worker = client.worker("{topic}", on_error=lambda *_: (worker.stop(), sys.exit(1)))
    worker.run(lambda _: 1 / 0)
    print(results[1].result().offset)
"""
    output, log = run_program(broker.endpoint, topic, "-c", program)
    assert output == "1\n"
    assert "SystemExit" in log


def test_memory_is_bounded_while_the_broker_is_down(refusing_endpoint):
    output, _ = run_program(refusing_endpoint, "orders", "flood.py")
    assert int(output) < 64


def test_a_forked_child_leaves_the_consumer_to_its_parent(broker, client, topic):
    fill(client, topic, 1)
    output, log = run_program(broker.endpoint, topic, "forking.py")
    first, error, second = output.splitlines()
    assert (first, second) == ("0", "from the child")
    assert "belongs to the parent process" in error
    assert "Traceback" not in log


def test_a_forked_child_reports_its_own_failures_and_not_its_parents(broker):
    program = """
import headwater, os
client = headwater.Client()
producer = client.producer("missing")
producer.send("parent").exception()
if not os.fork():
    producer.flush()
    producer.send("child").exception()
else:
    os.wait()
try:
    client.close()
except headwater.FlushError as error:
    print(*(it.value.decode() for it in error.failed))
"""
    assert run_program(broker.endpoint, "", "-c", program)[0] == "child\nparent\n"


def test_the_children_of_a_parent_with_busy_streams_produce(broker, client, topic, monkeypatch):
    monkeypatch.delenv("GRPC_POLL_STRATEGY", raising=False)
    output, _ = run_program(broker.endpoint, topic, "prefork.py")
    assert output.split() == ["0"] * 45
    assert sum(it.value == b"child" for it in client.read(topic)) == 45 * 3


@pytest.mark.parametrize("strategy", [None, "epoll1"])
def test_a_started_program_inherits_only_the_applications_poll_strategy(broker, monkeypatch, strategy):
    monkeypatch.delenv("GRPC_POLL_STRATEGY", raising=False)
    if strategy:
        monkeypatch.setenv("GRPC_POLL_STRATEGY", strategy)
    program = """
import headwater, os
print(os.environ.get("GRPC_POLL_STRATEGY"))
with headwater.Client() as client:
    client.topics.list()
    os.system("echo ${GRPC_POLL_STRATEGY-None}")
"""
    assert run_program(broker.endpoint, "", "-c", program)[0].split() == [str(strategy)] * 2


def test_a_killed_member_is_replaced_within_15_seconds(broker, client, topic):
    fill(client, topic, 1)
    with python(broker.endpoint, topic, "member.py") as member:
        assert member.stdout.readline() == "1\n"
    killed_at = time.monotonic()
    assert numbers(poll_until(client.group(topic, topic), 1)) == [0]
    assert time.monotonic() - killed_at < 15


def test_a_crashing_job_is_the_only_dead_letter(broker, client, topic):
    dead = f"{topic}-dead"
    client.queues.declare(topic, topic, lock_duration=1, delivery_limit=2, backoff=0, dead_letter_topic=dead)
    with client.producer(topic) as producer:
        for value in ("a", "b", "c", "crash", "d", "e", "f", "g"):
            producer.send(value)

    def work():
        with python(broker.endpoint, topic, "crashing_worker.py") as worker:
            return worker.wait(TIMEOUT) == 0

    wait_until(work)
    assert [it.value for it in wait_until(lambda: list(client.read(dead)))] == [b"crash"]


def test_the_test_broker_ends_with_a_process_that_is_killed(tmp_path, monkeypatch):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    program = "from headwater.testing import Broker; it = Broker(); print(it.endpoint); input()"
    with python("", "", "-c", program, stdin=-1) as owner:
        host, port = owner.stdout.readline().split(":")
        os.kill(owner.pid, signal.SIGKILL)
        owner.wait()

    def is_refused():
        with socket.socket() as probe:
            return probe.connect_ex((host, int(port))) != 0

    wait_until(is_refused)


def test_the_test_broker_explains_why_it_cannot_start():
    with pytest.raises(FileNotFoundError, match="set HEADWATER_PROGRAM"):
        Broker(program="no-such-program")
    with pytest.raises(RuntimeError, match="no_such_setting"):
        Broker({"no_such_setting": "1"})
