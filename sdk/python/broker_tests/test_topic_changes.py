"""Topics that change while a member reads them."""

import subprocess

import pytest

from support import TIMEOUT, fill, numbers, poll_until, wait_until


def test_records_that_are_deleted_from_the_middle_of_a_batch_are_not_delivered(broker, client, topic):
    consumer = client.group(topic, topic)
    wait_until(lambda: consumer.poll(0) or consumer.assignment)
    consumer.pause()
    fill(client, topic, 10, linger=TIMEOUT)
    command = ["--endpoint", broker.endpoint, "topic", "delete-records", topic, "--before", "5", "--yes"]
    subprocess.run([broker.program, *command], check=True)
    consumer.resume()
    assert numbers(poll_until(consumer, 5)) == [5, 6, 7, 8, 9]


@pytest.mark.parametrize("pauses", [False, True])
def test_a_member_continues_in_a_topic_that_was_deleted_and_created_again(client, topic, pauses):
    fill(client, topic, 10, linger=TIMEOUT)
    consumer = client.group(topic, topic)
    poll_until(consumer, 10)
    client.topics.delete(topic)
    if pauses:
        consumer.pause()
    wait_until(lambda: consumer.poll(0.1) or not consumer.assignment)
    client.topics.create(topic, partitions=1)
    consumer.resume()
    fill(client, topic, 20)
    assert numbers(poll_until(consumer, 20)) == list(range(20))
