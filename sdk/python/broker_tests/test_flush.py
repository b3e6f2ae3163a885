import asyncio
import pickle
import re
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

import headwater
from headwater import aio
from support import TIMEOUT, in_event_loop

OVERSIZED = b"x" * (2 << 20)


def test_each_thread_learns_of_its_own_failure(client, name):
    producer = client.producer(name)
    all_failed = threading.Barrier(8, timeout=TIMEOUT)
    one_at_a_time = threading.Lock()

    def handle_request(_):
        producer.send("tea").exception()
        all_failed.wait()
        with one_at_a_time, pytest.raises(headwater.Error, match="TOPIC_NOT_FOUND"):
            producer.flush()
        producer.flush()

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(handle_request, range(8)))


@in_event_loop
async def test_each_task_learns_of_its_own_failure(broker, name):
    async with aio.Client(broker.endpoint) as client:
        producer = client.producer(name)

        async def handle_request():
            await asyncio.wait([await producer.send("tea")])
            with pytest.raises(headwater.Error, match="TOPIC_NOT_FOUND"):
                await asyncio.wait_for(producer.flush(), TIMEOUT)

        await asyncio.gather(*(handle_request() for _ in range(20)))


@in_event_loop
async def test_all_flushes_in_progress_fail(headwater_broker):
    headwater_broker.stop(kill=True)
    async with aio.Client() as client:
        producer = client.producer("missing")
        await producer.send("tea")
        flushes = asyncio.gather(*(asyncio.create_task(flush(producer)) for _ in range(3)), return_exceptions=True)
        await asyncio.to_thread(headwater_broker.start)
        assert [getattr(it, "reason", None) for it in await flushes] == ["TOPIC_NOT_FOUND"] * 3


async def flush(producer):
    await producer.flush()


def test_a_worker_accepts_no_job_whose_output_has_failed(client, topic):
    for _ in range(40):
        client.producer(topic).send("job")
    client.queues.declare(topic, topic, start="earliest", dead_letter_topic="")
    output = client.producer("missing")
    worker = client.worker(topic, concurrency=8, on_error=lambda *_: None)
    started, succeeded = [], []

    def handle(job):
        started.append(job)
        if len(started) >= 40:
            worker.stop()
        output.send("result")
        output.flush()
        succeeded.append(job)

    worker.run(handle)
    assert succeeded == []


def test_the_error_counts_and_lists_the_records_and_the_next_flush_succeeds(client, name):
    producer = client.producer(name)
    for number in range(150):
        producer.send(b"v" * 1000, key=str(number))
    with pytest.raises(headwater.FlushError, match=r"TOPIC_NOT_FOUND: .*\(150 records failed\)") as raised:
        producer.flush()
    error = pickle.loads(pickle.dumps(raised.value))
    assert (error.failed_count, len(error.failed), error.pending_count) == (150, 100, 0)
    assert error.failed[1][:3] == (name, b"1", b"v" * 256)
    producer.flush()


def test_a_flush_covers_only_its_handle_and_closing_the_client_reports_the_rest(broker, topic):
    client = broker.client()
    client.producer(topic).send(OVERSIZED).exception()
    client.producer(topic).flush()
    with pytest.raises(headwater.Error, match="RECORD_TOO_LARGE"):
        client.close()
    client.close()


def test_a_flush_has_a_deadline_and_closing_fails_the_rest(refusing_endpoint):
    client = headwater.Client(refusing_endpoint)
    producer = client.producer("orders")
    results = [producer.send("tea") for _ in range(3)]
    with pytest.raises(headwater.FlushError, match=r"DEADLINE_EXCEEDED.*3 records still pending"):
        producer.flush(0.05)
    assert not results[0].done()
    with pytest.raises(headwater.FlushError, match="3 records failed"):
        client.close(0.05)
    assert "may be stored" not in str(results[0].exception(0))
    with pytest.raises(headwater.Error, match="producer is closed"):
        producer.send("tea")


def test_records_fail_with_the_cause_of_an_outage(refusing_endpoint):
    with headwater.Client(refusing_endpoint, retry_timeout=1) as client:
        producer = client.producer("orders")
        producer.send("tea")
        with pytest.raises(headwater.Error, match="UNAVAILABLE: failed to connect"):
            producer.flush()


def test_the_log_counts_every_failed_record_in_few_lines(broker, name, caplog):
    client = broker.client()
    for _ in range(30):
        client.producer(name).send("tea").exception()
    assert f"1 record for {name} failed: TOPIC_NOT_FOUND" in caplog.text
    with pytest.raises(headwater.Error):
        client.close()
    counts = [int(it) for it in re.findall(rf"(\d+) records? for {name} failed", caplog.text)]
    assert sum(counts) == 30
    assert len(counts) < 10


@in_event_loop
async def test_a_cancelled_close_fails_the_remaining_records(refusing_endpoint):
    client = aio.Client(refusing_endpoint)
    result = await client.producer("orders").send("a")
    closing = asyncio.create_task(client.close())
    await asyncio.sleep(0)
    closing.cancel()
    with pytest.raises(headwater.Error, match="CLOSED"):
        await result
