"""Commits while and after a consumer closes."""

import pytest

import headwater
from support import TIMEOUT, committed, fill


def test_a_hook_commits_no_unfinished_batch_during_close(broker, client, topic):
    fill(client, topic, 10, linger=TIMEOUT)
    consumer = client.group(topic, topic, auto_commit=False, max_records=2, on_revoke=lambda *_: consumer.commit())
    for batch in consumer:
        if batch[0].offset == 2:
            break
    consumer.close()
    assert committed(broker, topic) == {0: 2}


def test_a_commit_after_close_succeeds_only_if_the_delivered_records_are_committed(broker, client, topic):
    fill(client, topic, 10, linger=TIMEOUT)
    consumer = client.group(topic, topic)
    consumer.poll(TIMEOUT)
    consumer.close()
    for commit in (consumer.commit, lambda: consumer.close(commit=True)):
        with pytest.raises(headwater.Error, match="CLOSED"):
            commit()
    consumer = client.group(topic, topic)
    consumer.poll(TIMEOUT)
    consumer.close(commit=True)
    consumer.close(commit=True)
    assert committed(broker, topic) == {0: 10}
