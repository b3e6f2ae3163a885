import os
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest

import headwater
from fake import FakeBroker
from headwater import _contexts, _loop


@pytest.fixture(autouse=True)
def isolated_settings(monkeypatch, tmp_path):
    for name in [name for name in os.environ if name.startswith("HEADWATER_")]:
        monkeypatch.delenv(name)
    monkeypatch.setattr(_contexts, "MOUNTED_FILE", tmp_path / "context.yaml")


@pytest.fixture
def broker():
    broker = FakeBroker()
    yield broker
    broker.stop()


@pytest.fixture
def other_broker():
    broker = FakeBroker()
    yield broker
    broker.stop()


@pytest.fixture
def background():
    """Starts a blocking call, so that the test can act as the broker."""
    pool = ThreadPoolExecutor(4)
    yield pool.submit
    pool.shutdown(wait=False)


@pytest.fixture
def connect(broker):
    clients = []

    def connect(endpoint=broker.address, **options):
        clients.append(headwater.Client(endpoint, **options))
        return clients[-1]

    yield connect
    for client in clients:
        # An orderly close would wait for the fake broker, which only a running test answers. So abort.
        _loop.call_soon(client._inner._abort)
        with suppress(headwater.Error):
            client.close()


@pytest.fixture
def client(connect):
    return connect(namespace="shop")
