import os
import socket
import uuid
from concurrent.futures import ThreadPoolExecutor

import pytest

from headwater.testing import Broker

pytest_plugins = ["headwater.testing"]


@pytest.fixture(autouse=True)
def isolated_settings(monkeypatch):
    for name in [name for name in os.environ if name.startswith("HEADWATER_") and name != "HEADWATER_PROGRAM"]:
        monkeypatch.delenv(name)


@pytest.fixture(scope="session")
def broker():
    """A broker that is shared by all tests that neither stop nor configure it."""
    with Broker() as broker:
        yield broker


@pytest.fixture
def client(broker):
    with broker.client() as client:
        yield client


@pytest.fixture
def name():
    """A new name for a topic, a group or a queue."""
    return f"t{uuid.uuid4().hex[:12]}"


@pytest.fixture
def topic(client, name):
    client.topics.create(name, partitions=1)
    return name


@pytest.fixture
def refusing_endpoint():
    """A port that is bound, but does not listen."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{reserved.getsockname()[1]}"


@pytest.fixture
def background():
    pool = ThreadPoolExecutor(4)
    yield pool.submit
    pool.shutdown(wait=False)
