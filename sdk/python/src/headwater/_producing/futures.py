"""The results of `send`."""

import asyncio
import concurrent.futures
import functools
import itertools
import logging
from collections.abc import Iterable
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from headwater._loop import log
from headwater._records import RecordMetadata

_LOCK_WAIT = 0.02


class _ConditionOnDemand:
    """Initializes a future at its first use, which each method of `Future`, `wait` and `as_completed` starts here."""

    def __get__(self, future: "SendFuture | None", _: object) -> Any:
        if future is None:
            return self
        model: concurrent.futures.Future[RecordMetadata] = concurrent.futures.Future()
        model.set_running_or_notify_cancel()
        # This sets the flag and then reads the outcome. The loop sets the outcome and then reads the flag. So at
        # least one of them publishes it.
        future._is_used = True
        if future._offset >= 0 or future._error is not None:
            future._copy_outcome(model)
        # The condition comes last, because another thread that finds it expects the other fields.
        for name in sorted(vars(model), key=lambda name: name == "_condition"):
            vars(future).setdefault(name, getattr(model, name))
        return future._condition


class SendFuture(concurrent.futures.Future[RecordMetadata]):
    """Starts as an empty object, because initializing a `Future` takes longer than the rest of `send`."""

    if not TYPE_CHECKING:
        __init__ = object.__init__
    _condition = _ConditionOnDemand()
    _is_used = False
    _partition = -1
    _offset = -1
    _error: Exception | None = None

    def done(self) -> bool:
        return super().done() if self._is_used else self._offset >= 0 or self._error is not None

    def result(self, timeout: float | None = None) -> RecordMetadata:
        if self._offset >= 0 and not self._is_used:
            return tuple.__new__(RecordMetadata, (self._partition, self._offset))
        return super().result(timeout)

    def _copy_outcome(self, target: concurrent.futures.Future[RecordMetadata]) -> None:
        if self._error is None:
            target.set_result(RecordMetadata(self._partition, self._offset))
        else:
            target.set_exception(self._error)

    def _publish(self, wait: float) -> bool:
        """Wakes the waiters and runs the callbacks. Returns False, and retries later, if the future stays locked.

        That happens if a signal handler has interrupted the lock's holder, and the handler may wait for the loop.
        """
        if not self._condition.acquire(timeout=wait):
            asyncio.get_running_loop().call_later(_LOCK_WAIT, self._publish, 0)
            return False
        try:
            if self.done():
                return True
            self._copy_outcome(self)
        finally:
            self._condition.release()
        # `Future` would log a callback's exception on this thread.
        for callback in self._done_callbacks:  # type: ignore[attr-defined]
            try:
                callback(self)
            except BaseException as error:
                log(logging.ERROR, "a callback of a record's future has failed", error)
        return True

    def _invoke_callbacks(self) -> None:
        """Left to `_publish`, which runs them after it has released the lock."""


def resolve(futures: list[Any], partition: int, base_offset: int) -> None:
    if isinstance(futures[0], SendFuture):
        for offset, future in enumerate(futures, base_offset):
            future._partition = partition
            future._offset = offset
        _publish(futures)
        return
    for loop, group in itertools.groupby(futures, asyncio.Future.get_loop):
        run = list(group)
        _call_on(loop, functools.partial(_set_results, run, partition, base_offset))
        base_offset += len(run)


def reject(futures: list[Any], error: Exception) -> None:
    if isinstance(futures[0], SendFuture):
        for future in futures:
            future._error = error
        _publish(futures)
        return
    for loop, group in itertools.groupby(futures, asyncio.Future.get_loop):
        _call_on(loop, functools.partial(_set_exceptions, list(group), error))


def _publish(futures: Iterable[SendFuture]) -> None:
    wait = _LOCK_WAIT
    for future in futures:
        if future._is_used and not future._publish(wait):
            wait = 0


def _call_on(loop: asyncio.AbstractEventLoop, callback: functools.partial[None]) -> None:
    with suppress(RuntimeError):  # The loop is closed, so nothing can await its futures.
        loop.call_soon_threadsafe(callback)


def _set_results(futures: list[asyncio.Future[RecordMetadata]], partition: int, base_offset: int) -> None:
    for offset, future in enumerate(futures, base_offset):
        if not future.done():
            future.set_result(tuple.__new__(RecordMetadata, (partition, offset)))


def _set_exceptions(futures: list[asyncio.Future[RecordMetadata]], error: Exception) -> None:
    for future in futures:
        if not future.done():
            future.set_exception(error)
            # Marks it as retrieved. The SDK logs failures with counts, whereas asyncio would log each record.
            future.exception()
