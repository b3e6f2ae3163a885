"""Forks while it is a member. The child must not use or close the parent's consumer."""

import os
import sys

import headwater

topic = os.environ["TOPIC"]
with headwater.Client() as client:
    consumer = client.group(topic, topic)
    print(consumer.poll(30)[0].value.decode())
    if not os.fork():
        client.producer(topic).send("from the child")
        try:
            consumer.poll()
        except RuntimeError as error:
            print(error)
        sys.exit()
    assert os.wait()[1] == 0
    print(consumer.poll(30)[0].value.decode())
