import asyncio
import functools
import os
import signal
import subprocess
import sys
import time
from contextlib import contextmanager
from pathlib import Path

import grpc

from headwater.v1 import consumer_service_pb2, consumer_service_pb2_grpc, group_service_pb2, group_service_pb2_grpc

# Only a failing test waits this long.
TIMEOUT = 30
PROGRAMS = Path(__file__).parent / "programs"


def wait_until(condition):
    deadline = time.monotonic() + TIMEOUT
    while not (result := condition()):
        assert time.monotonic() < deadline, "the condition has not become true"
        time.sleep(0.02)
    return result


def in_event_loop(test):
    @functools.wraps(test)
    def run(**fixtures):
        asyncio.run(test(**fixtures))

    return run


def fill(client, topic, count, **options):
    """Stores the numbers below `count`."""
    with client.producer(topic, **options) as producer:
        for number in range(count):
            producer.send(str(number))


def numbers(records):
    return [int(record.value) for record in records]


def poll_until(consumer, count):
    records = []
    wait_until(lambda: records.extend(consumer.poll(0.1)) or len(records) >= count)
    return records


def committed(broker, group):
    """Returns the group's offsets by partition."""
    with grpc.insecure_channel(broker.endpoint) as channel:
        request = group_service_pb2.FetchOffsetsRequest(group=group)
        return {
            it.partition: it.offset
            for it in group_service_pb2_grpc.GroupServiceStub(channel).FetchOffsets(request).offsets
        }


def first_batch(broker, topic):
    """Returns the start of partition 0 as it is stored."""
    request = consumer_service_pb2.FetchRequest(encoding="ENCODING_BATCHES")
    request.partitions.add(topic=topic, position={"offset": 0})
    with grpc.insecure_channel(broker.endpoint) as channel:
        return consumer_service_pb2_grpc.ConsumerServiceStub(channel).Fetch(request).partitions[0].batches


def stored_codec(broker, topic):
    return ["none", "gzip", "snappy", "lz4", "zstd"][first_batch(broker, topic)[22] & 7]


@contextmanager
def python(endpoint, topic, *arguments, **options):
    """Starts Python in the directory of the test programs, and ends it with all its children."""
    environment = {**os.environ, "HEADWATER_ENDPOINT": endpoint, "TOPIC": topic}
    command = [sys.executable, "-u", *arguments]
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    with subprocess.Popen(
        command, cwd=PROGRAMS, env=environment, start_new_session=True, **pipes, **options
    ) as process:
        try:
            yield process
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)


def run_program(endpoint, topic, *arguments):
    """Returns the output and the log of a program that must succeed."""
    with python(endpoint, topic, *arguments) as process:
        output, log = process.communicate(timeout=TIMEOUT)
    assert process.returncode == 0, log
    return output, log
