"""Unary calls with deadlines, retries and failover between addresses."""

import asyncio
import itertools
import logging
import random
from collections.abc import Callable
from contextlib import suppress
from time import monotonic
from typing import TypeVar

import grpc
from google.protobuf.message import Message

from headwater._config import Config
from headwater._errors import Error, closed, from_status
from headwater.v1.producer_service_pb2 import ProduceRecordsRequest, ProduceRecordsResponse

Response = TypeVar("Response", bound=Message)

_log = logging.getLogger("headwater")
_BACKOFF_MIN, _BACKOFF_MAX = 0.05, 1.0
_WARNING_INTERVAL = 5.0
_PROBE_INTERVAL = 10.0
_PRODUCE_RECORDS = "/headwater.v1.ProducerService/ProduceRecords"
# The start of gRPC's message for a request that it has not sent.
_NOT_SENT = "failed to connect to all addresses"
_CHANNEL_OPTIONS = (
    ("grpc.max_receive_message_length", 256 << 20),
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 1000),
    # In the global pool, a new channel would inherit the connection to a frozen broker.
    ("grpc.use_local_subchannel_pool", 1),
    # Credentials for loopback would otherwise reach the proxy in `http_proxy` as plain text.
    ("grpc.enable_http_proxy", 0),
)


class _Connection:
    """A channel to one address.

    It uses the futures of gRPC's threaded API, whose calls end with a status when the channel is closed. Those of
    `grpc.aio` raise `CancelledError`, as if their callers had been cancelled.
    """

    def __init__(self, address: str, config: Config) -> None:
        self.address = address
        self.call_count = 0
        self._rack = (("headwater-rack", config.rack),) if config.rack else ()
        target = f"dns:///{address}"
        if config.tls:
            self.channel = grpc.secure_channel(target, config.tls.credentials(), _CHANNEL_OPTIONS)
        else:
            self.channel = grpc.insecure_channel(target, _CHANNEL_OPTIONS)

    async def call(self, path: str, request: bytes, timeout: float, authorization: str | None) -> bytes:
        metadata = (("headwater-client-id", "headwater-python"), *self._rack)
        login = (("authorization", authorization),) if authorization else ()
        loop, done = asyncio.get_running_loop(), asyncio.Event()

        def notify(_: object) -> None:
            with suppress(RuntimeError):  # A cancelled call can outlive its loop.
                loop.call_soon_threadsafe(done.set)

        method: grpc.UnaryUnaryMultiCallable[bytes, bytes] = self.channel.unary_unary(path)
        call = method.future(request, timeout=timeout, metadata=metadata + login)
        self.call_count += 1
        try:
            call.add_done_callback(notify)
            await done.wait()
            return call.result()
        except grpc.RpcError as failure:
            raise from_status(failure) from None
        finally:
            call.cancel()
            self.call_count -= 1


class Transport:
    """Uses one address until it fails, then the next."""

    def __init__(self, config: Config) -> None:
        self.config = config
        self._addresses = itertools.cycle(config.addresses)
        self._current: _Connection | None = None
        self._connections: set[_Connection] = set()
        self._warned_at: dict[str, float] = {}
        self._probe: asyncio.Task[None] | None = None
        self._next_probe_at = monotonic()
        self._is_closed = False

    async def call(
        self,
        request: Message,
        response_type: type[Response],
        *,
        wait: float = 0,
        retry_timeout: float | None = None,
        validate: Callable[[Response], None] | None = None,
    ) -> Response:
        """Repeats the request until it succeeds, cannot succeed, or runs out of time.

        Args:
            wait: The seconds for which the request lets the broker wait.
            retry_timeout: Replaces the client's, and shortens the attempts so that three fit.
            validate: Raises an `Error` of the response, which is then treated like a status.
        """
        (service,) = request.DESCRIPTOR.file.services_by_name.values()
        method = request.DESCRIPTOR.name.removesuffix("Request")
        payload, login = request.SerializeToString(), self.config.login
        timeout = min(self.config.request_timeout, retry_timeout / 3) if retry_timeout else self.config.request_timeout
        deadline = monotonic() + (retry_timeout or self.config.retry_timeout)
        backoff, was_sent = _BACKOFF_MIN, False
        while True:
            authorization = login.header() if login else None
            connection = self._connect()
            try:
                data = await connection.call(f"/{service.full_name}/{method}", payload, timeout + wait, authorization)
                response = response_type.FromString(data)
                if validate:
                    validate(response)
                return response
            except Error as error:
                if self._is_closed:
                    raise closed("client") from None
                error.was_repeated = was_sent
                was_sent = was_sent or not error.message.startswith(_NOT_SENT)
                if not self._prepare_retry(error, connection, authorization):
                    raise
                delay = max(random.uniform(max(backoff / 2, _BACKOFF_MIN), backoff), error.retry_after or 0)
                if monotonic() + delay >= deadline:
                    raise
                self.warn(f"retrying {method}, which failed on {connection.address}", error)
            finally:
                self._close_unused()
            await asyncio.sleep(delay)
            backoff = min(backoff * 2, _BACKOFF_MAX)

    def prefer(self, address: str, probe: ProduceRecordsRequest) -> None:
        """Moves to a broker in the client's rack, once it has accepted the probe's cursor in the background."""
        is_idle = self._probe is None or self._probe.done()
        if is_idle and not self._is_closed and monotonic() >= self._next_probe_at and self.config.allows(address):
            self._next_probe_at = monotonic() + _PROBE_INTERVAL
            self._probe = asyncio.create_task(self._move(address, probe.SerializeToString()))

    def warn(self, context: str, error: Error) -> None:
        """Logs each reason at most once in a few seconds."""
        last = self._warned_at.get(error.reason)
        if last is None or monotonic() - last >= _WARNING_INTERVAL:
            self._warned_at[error.reason] = monotonic()
            _log.warning("%s: %s", context, error)

    def close(self) -> None:
        self._is_closed = True
        if self._probe:
            self._probe.cancel()
        while self._connections:
            self._connections.pop().channel.close()

    async def _move(self, address: str, probe: bytes) -> None:
        try:
            authorization = self.config.login.header() if self.config.login else None
            connection = _Connection(address, self.config)
            self._connections.add(connection)
            data = await connection.call(_PRODUCE_RECORDS, probe, self.config.request_timeout, authorization)
            if not ProduceRecordsResponse.FromString(data).nearest_address:
                self._current = connection
        except Error as error:
            self.warn(f"cannot use the broker in this rack at {address}", error)
        finally:
            self._close_unused()

    def _connect(self) -> _Connection:
        if self._is_closed:
            raise closed("client")
        if self._current is None:
            self._current = _Connection(next(self._addresses), self.config)
            self._connections.add(self._current)
        return self._current

    def _prepare_retry(self, error: Error, connection: _Connection, authorization: str | None) -> bool:
        """Leaves a failed connection, and returns whether a retry may succeed."""
        is_rejected = error.code == grpc.StatusCode.UNAUTHENTICATED
        if error.retry_after is None and not is_rejected:
            return False
        # A throttled client would only add load by reconnecting. A rejected one may have a renewed certificate.
        if connection is self._current and error.code != grpc.StatusCode.RESOURCE_EXHAUSTED:
            self._current = None
        if error.code == grpc.StatusCode.DEADLINE_EXCEEDED:
            # The broker may be frozen, so the other calls on this connection fail over too.
            connection.channel.close()
        login = self.config.login
        return error.retry_after is not None or (login is not None and login.header(reread=True) != authorization)

    def _close_unused(self) -> None:
        for connection in [it for it in self._connections if it is not self._current and not it.call_count]:
            self._connections.remove(connection)
            connection.channel.close()
