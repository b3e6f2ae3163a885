"""The blocking API. It runs the asyncio client on a background thread, which all clients of a process share."""

import asyncio
import functools
import inspect
import math
import os
import threading
from collections.abc import Callable, Coroutine, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from datetime import datetime
from typing import Any, Concatenate, ParamSpec, TypeVar

from typing_extensions import Self, Unpack

from headwater import aio
from headwater._config import ClientOptions
from headwater._errors import invalid_setting
from headwater._producer import Entry
from headwater._records import Data, Headers, Record, RecordMetadata, encode

P = ParamSpec("P")
T = TypeVar("T")
U = TypeVar("U")

_ASYNC_HANDLER = "the handler is asynchronous; run it with a client from headwater.aio"


class _LoopThread(threading.Thread):
    def __init__(self) -> None:
        super().__init__(name="headwater", daemon=True)
        self.loop = asyncio.new_event_loop()
        self.start()

    def run(self) -> None:
        self.loop.run_forever()


_loop_thread = functools.cache(_LoopThread)
_loop_thread_lock = threading.Lock()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_loop_thread.cache_clear)


def _run(coroutine: Coroutine[Any, Any, T]) -> T:
    thread = _loop_thread()
    if threading.current_thread() is thread:
        coroutine.close()
        raise RuntimeError("a callback runs on the SDK's thread and must not wait for it; use another thread")
    future = asyncio.run_coroutine_threadsafe(coroutine, thread.loop)
    try:
        return future.result()
    finally:
        future.cancel()  # Stops the coroutine after a KeyboardInterrupt.


def _blocking(method: Callable[Concatenate[Any, P], Coroutine[Any, Any, T]]) -> Callable[Concatenate[Any, P], T]:
    """Derives a blocking method, with the signature and docstring of a coroutine method of `self._inner`."""

    @functools.wraps(method)
    def wrapper(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> T:
        return _run(method(self._inner, *args, **kwargs))

    return wrapper


def _wrapping(method: Callable[Concatenate[Any, P], T], wrap: Callable[[T], U]) -> Callable[Concatenate[Any, P], U]:
    """Like `_blocking`, for a plain method that returns an asyncio object."""

    @functools.wraps(method)
    async def create(inner: Any, /, *args: P.args, **kwargs: P.kwargs) -> U:
        return wrap(method(inner, *args, **kwargs))

    return _blocking(create)


class Producer:
    """Batches the records for one topic, and stores each once and in order. Thread-safe."""

    def __init__(self, inner: aio.Producer) -> None:
        self._inner = inner

    def send(
        self, value: Data, *, key: Data = None, headers: Headers = (), timestamp: datetime | None = None
    ) -> Future[RecordMetadata]:
        """Queues a record, waiting while the queue is full, and returns the future of its location.

        Text is encoded as UTF-8. The future cannot be cancelled. Its callbacks run on the SDK's thread, and must
        not block.
        """
        future: Future[RecordMetadata] = Future()
        future.set_running_or_notify_cancel()
        entry = Entry(*encode(value, key, headers, timestamp), future)
        if not self._inner._offer(entry):
            _run(self._inner._put(entry))
        return future

    flush = _blocking(aio.Producer.flush)
    close = _blocking(aio.Producer.close)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class GroupConsumer:
    """Delivers batches at least once, and commits each when the next is requested.

    One thread reads. Other threads and signal handlers may call `stop` and `close`.
    """

    def __init__(self, inner: aio.GroupConsumer) -> None:
        self._inner = inner

    def __iter__(self) -> Iterator[list[Record]]:
        """Yields non-empty batches until `stop` or `close`. A new loop repeats a batch that the last one left."""
        while batch := self._inner._receive(_run(self._inner._next_response(math.inf))):
            yield batch
            self._inner._finish()

    def poll(self, timeout: float = 5) -> list[Record]:
        """Commits the previous batch and returns the next, which is empty after `timeout` seconds or an interruption.

        Retries of a failed call can take longer than `timeout`.
        """
        self._inner._begin_poll()
        return self._inner._receive(_run(self._inner._next_response(timeout)))

    def stop(self) -> None:
        """Interrupts a waiting poll, and ends the iteration after the current batch, which `close` then commits."""
        _loop_thread().loop.call_soon_threadsafe(self._inner.stop)

    close = _blocking(aio.GroupConsumer.close)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Delivery:
    """A locked record. It takes one outcome, which returns once it is replicated, or raises `LockLostError`.

    Attributes:
        record: The job.
        delivery_count: 1 for the first delivery.
    """

    def __init__(self, inner: aio.Delivery) -> None:
        self._inner = inner
        self.record = inner.record
        self.delivery_count = inner.delivery_count

    @property
    def is_lock_lost(self) -> bool:
        """Turns true when the lock ends before an outcome. A long handler should then give up."""
        return self._inner.is_lock_lost

    accept = _blocking(aio.Delivery.accept)
    release = _blocking(aio.Delivery.release)
    reject = _blocking(aio.Delivery.reject)


class Worker:
    """Runs a handler for a queue's records on a thread pool, and locks only as many as it can start.

    Any thread or signal handler may call `stop`.
    """

    def __init__(self, inner: aio.Worker) -> None:
        self._inner = inner

    def run(self, handler: Callable[[Delivery], object]) -> None:
        """Handles deliveries until `stop`, `close`, an interrupt or a failed pull, then waits for the running handlers.

        A delivery without an outcome is accepted when its handler returns, and released when it raises.
        A worker runs only once.
        """
        if inspect.iscoroutinefunction(handler):
            raise invalid_setting(_ASYNC_HANDLER)
        with ThreadPoolExecutor(self._inner._concurrency, "headwater-worker") as pool, self:
            _run(self._inner._run_shielded(lambda it: asyncio.wrap_future(pool.submit(_handle, handler, it))))

    def stop(self) -> None:
        """Lets the running handlers finish, and returns all other deliveries to the queue. It does not wait."""
        _loop_thread().loop.call_soon_threadsafe(self._inner.stop)

    close = _blocking(aio.Worker.close)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _handle(handler: Callable[[Delivery], object], delivery: aio.Delivery) -> None:
    try:
        result = handler(Delivery(delivery))
    except BaseException as error:
        if isinstance(error, Exception) and not isinstance(error, StopIteration):
            raise
        # `SystemExit` would end the SDK's thread, and an asyncio future cannot hold `StopIteration`.
        raise RuntimeError(f"the handler raised {error!r}") from error
    if inspect.iscoroutine(result):
        result.close()
        raise invalid_setting(_ASYNC_HANDLER)


def _iterate(reader: aio.Reader) -> Iterator[Record]:
    while _run(reader._refill()):
        while reader._unread:
            yield reader._unread.popleft()


class Topics:
    """Manages topics.

    Settings are the fields of `headwater.v1.TopicConfig` and `ExtendedTopicConfig`, with enum values such as "compact".
    """

    def __init__(self, inner: aio.Topics) -> None:
        self._inner = inner

    create = _blocking(aio.Topics.create)
    get = _blocking(aio.Topics.get)
    list = _blocking(aio.Topics.list)
    add_partitions = _blocking(aio.Topics.add_partitions)
    update = _blocking(aio.Topics.update)
    delete = _blocking(aio.Topics.delete)


class Queues:
    """Manages queues, which are named as `name` or `namespace/name`."""

    def __init__(self, inner: aio.Queues) -> None:
        self._inner = inner

    declare = _blocking(aio.Queues.declare)
    get = _blocking(aio.Queues.get)
    list = _blocking(aio.Queues.list)
    redrive = _blocking(aio.Queues.redrive)
    delete = _blocking(aio.Queues.delete)


class Client:
    """A thread-safe client of one cluster. It connects at its first call, and does not survive a fork.

    Args:
        endpoint: Comma-separated broker addresses. Defaults to `HEADWATER_ENDPOINT`, or the context's, or
            `localhost:7650`.
        options: See `ClientOptions`.
    """

    def __init__(self, endpoint: str | None = None, **options: Unpack[ClientOptions]) -> None:
        self._inner = aio.Client(endpoint, **options)
        self.topics = Topics(self._inner.topics)
        self.queues = Queues(self._inner.queues)
        with _loop_thread_lock:  # The cache alone would let two first clients start a thread each.
            _loop_thread()

    producer = _wrapping(aio.Client.producer, Producer)
    group = _wrapping(aio.Client.group, GroupConsumer)
    worker = _wrapping(aio.Client.worker, Worker)
    read = _wrapping(aio.Client.read, _iterate)
    close = _blocking(aio.Client.close)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
