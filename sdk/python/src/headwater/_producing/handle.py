"""A client's producers, and the part of a handle that the blocking and the asyncio API share."""

import asyncio
import threading
import weakref
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from time import time_ns

from headwater._batch_format import NO_HEADERS
from headwater._config import Config
from headwater._errors import closed, invalid_setting, require_type, timed_out
from headwater._loop import drain_on_exit, reset_on_fork
from headwater._producing.entries import FRAMING_BYTES, OVERHEAD_BYTES, Entry, to_bytes, to_header_bytes
from headwater._producing.failures import Failures
from headwater._producing.ledger import Ledger
from headwater._producing.pipeline import Pipeline
from headwater._producing.router import Options
from headwater._records import Data, Headers, to_unix_ms
from headwater._transport import Transport

# For each of the two hooks at exit.
_EXIT_TIMEOUT = 5.0


class Producers:
    """A pipeline lives while it has a handle, or a step that is scheduled."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._pipelines: weakref.WeakValueDictionary[Options, Pipeline] = weakref.WeakValueDictionary()
        reset_on_fork(self)
        drain_on_exit(self)

    def _reset(self) -> None:
        self._failures = Failures()
        # Only callers take it.
        self._creating = threading.RLock()

    def handle(self, options: Options) -> "Handle":
        """Runs in a caller's thread."""
        pipeline = self._pipelines.get(options)
        if pipeline is None:
            created = Pipeline(self._transport, options, lambda: self._failures)
            with self._creating:
                pipeline = self._pipelines.setdefault(options, created)
        return Handle(self._transport, pipeline)

    async def close(self, timeout: float) -> None:
        """Flushes all pipelines, and raises the failures that no flush has reported."""
        pipelines = self._live_pipelines()
        for pipeline in pipelines:
            pipeline.reject_new_records()
        error = timed_out(f"the client was closed, and the broker has not responded within {timeout:g} s")
        await asyncio.gather(*(it.drain(timeout, error) for it in pipelines))
        if failure := self._failures.take_unreported():
            raise failure

    def abort(self) -> None:
        for pipeline in self._live_pipelines():
            pipeline.abort()
        self._failures.flush_log()

    async def _drain_at_exit(self, *, is_final: bool) -> None:
        error = timed_out("the program has ended before the broker responded") if is_final else None
        await asyncio.gather(*(it.drain(_EXIT_TIMEOUT, error) for it in self._live_pipelines()))
        self._failures.flush_log()

    def _live_pipelines(self) -> list[Pipeline]:
        return [it for reference in self._pipelines.valuerefs() if (it := reference())]


class Handle:
    """Except for `flush`, its methods run in the callers' threads."""

    def __init__(self, transport: Transport, pipeline: Pipeline) -> None:
        self.pipeline = pipeline
        self.ledger = Ledger()
        self._config = transport.config
        self._tracing = transport.config.tracing

    def offer(
        self, value: Data, key: Data, headers: Headers, timestamp: datetime | None, future: object, sender: object
    ) -> Entry | None:
        """Stages a record. Returns its entry instead if the caller must wait for room."""
        if type(value) is not bytes:
            value = to_bytes(value)
        if type(key) is not bytes:
            key = to_bytes(key)
        size = FRAMING_BYTES
        if key:
            size += len(key)
        if value:
            size += len(value)
        if headers == () and not self._tracing:
            encoded_headers = NO_HEADERS
        else:
            encoded_headers = to_header_bytes(headers, self._tracing)
            size += len(encoded_headers)
        if timestamp is None:
            timestamp_ms = time_ns() // 1_000_000
        else:
            require_type(datetime, timestamp=timestamp)
            timestamp_ms = to_unix_ms(timestamp)
        ledger = self.ledger
        if ledger.is_closed:
            raise closed("producer")
        entry = (key, value, encoded_headers, timestamp_ms, size, future, ledger.epoch, sender)
        pipeline = self.pipeline
        room = pipeline.room - size - OVERHEAD_BYTES
        # A waiter leaves `waiting` only after its partition has entered `blocked`, so these are read in this order.
        if room < 0 or pipeline.waiting or (pipeline.blocked and pipeline.blocked_partition(key) is not None):
            return entry
        pipeline.room = room
        pipeline.staged.append(entry)
        if not pipeline.is_awake:
            pipeline.wake()
        return None

    @contextmanager
    def waiting_turn(self) -> Iterator[object]:
        """Yields the token for `Pipeline.admit`."""
        token = object()
        try:
            self.pipeline.waiting.add(token)
            yield token
        finally:
            self.pipeline.waiting.discard(token)

    async def flush(self, caller: object, timeout: float | None) -> None:
        await self.pipeline.flush(self.ledger, caller, flush_timeout(self._config, timeout))


def flush_timeout(config: Config, timeout: float | None) -> float:
    """By default, records that cannot be sent fail with their cause before the flush gives up."""
    if timeout is None:
        return config.retry_timeout + config.request_timeout
    if not timeout >= 0:
        raise invalid_setting(f"timeout is {timeout}, but must be at least 0")
    return timeout
