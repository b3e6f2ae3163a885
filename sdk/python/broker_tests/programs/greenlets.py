"""Sends and reads a record after gevent has replaced threads with greenlets."""

import importlib
import os

from gevent import monkey

monkey.patch_all()
topic = os.environ["TOPIC"]
with importlib.import_module("headwater").Client() as client:
    client.producer(topic).send("tea").result()
    print(client.group(topic, topic).poll(30)[0].value)
