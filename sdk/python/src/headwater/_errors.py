"""The SDK's error type, and its conversion from gRPC's."""

from collections.abc import Iterable, Mapping
from typing import NamedTuple, cast

import grpc
from google.rpc import error_details_pb2, status_pb2
from grpc import StatusCode

from headwater.v1 import types_pb2

_CODES = {code.value[0]: code for code in StatusCode}
_ALWAYS_RETRIABLE = (StatusCode.UNAVAILABLE, StatusCode.DEADLINE_EXCEEDED)
# If an error has one of these codes and no reason from the broker, it comes from a broken connection or from a proxy.
_TRANSPORT_FAILURES = (StatusCode.CANCELLED, StatusCode.INTERNAL, StatusCode.UNKNOWN)


class Error(Exception):
    """A failed call, an invalid setting, or the use of a closed object.

    Attributes:
        code: The gRPC status code.
        reason: A stable identifier such as `TOPIC_NOT_FOUND`, or else the name of the code.
        message: A description, with the limit and the remedy where they apply.
        metadata: Details that depend on the reason.
        retry_after: The minimum delay before a retry, in seconds. None if a retry cannot help.
        was_repeated: Whether an earlier attempt of the same call may have taken effect.
    """

    def __init__(
        self,
        code: StatusCode,
        reason: str,
        message: str,
        metadata: Mapping[str, str] | None = None,
        retry_after: float | None = None,
    ) -> None:
        super().__init__(code, reason, message)
        self.code = code
        self.reason = reason or code.name
        self.message = message
        self.metadata = dict(metadata or {})
        self.retry_after = retry_after
        self.was_repeated = False

    def __str__(self) -> str:
        return f"{self.reason}: {self.message}"


class LockLostError(Error):
    """The lock of a delivery had ended before the broker received its outcome, so the record may be delivered again.

    There are three causes: the lock has expired, the queue's coordinator has changed, or an earlier attempt of the same
    call has already taken effect. `reason` is `RECORD_NOT_LOCKED`.
    """


class FailedRecord(NamedTuple):
    """A record that was not acknowledged. `key` and `value` are cut to their first 256 bytes."""

    topic: str
    key: bytes | None
    value: bytes | None
    error: Exception


class FlushError(Error):
    """Records of a flush have failed, or are still pending at its deadline.

    `code` and `reason` come from the first failed record. If no record has failed, both are `DEADLINE_EXCEEDED`.

    Attributes:
        failed_count: The number of failed records.
        failed: At most 100 of the failed records.
        pending_count: The number of records that are neither confirmed nor failed. The producer keeps sending them.
    """

    failed_count = 0
    failed: tuple[FailedRecord, ...] = ()
    pending_count = 0


def timed_out(message: str) -> Error:
    return Error(StatusCode.DEADLINE_EXCEEDED, "", message, retry_after=0)


def invalid_setting(message: str) -> Error:
    return Error(StatusCode.INVALID_ARGUMENT, "INVALID_SETTING", message)


def closed(subject: str) -> Error:
    return Error(StatusCode.CANCELLED, "CLOSED", f"the {subject} is closed")


def require_positive(**settings: float) -> None:
    for name, value in settings.items():
        if not value > 0:
            raise invalid_setting(f"{name} is {value}, but must be greater than 0")


def require_type(kind: type, **settings: object) -> None:
    for name, value in settings.items():
        if not isinstance(value, kind):
            raise TypeError(f"{name} must be {kind.__name__}, not {type(value).__name__}")


def from_entry(entry: types_pb2.Error) -> Error:
    code = _CODES.get(entry.code, StatusCode.UNKNOWN)
    kind = LockLostError if entry.reason == "RECORD_NOT_LOCKED" else Error
    return kind(code, entry.reason, entry.message, entry.metadata, 0 if entry.retriable else None)


def from_status(failure: grpc.RpcError) -> Error:
    info, retry = error_details_pb2.ErrorInfo(), error_details_pb2.RetryInfo()
    retry_after: float | None = None
    trailers = dict(cast(Iterable[tuple[str, bytes]], failure.trailing_metadata() or ()))
    for detail in status_pb2.Status.FromString(trailers.get("grpc-status-details-bin", b"")).details:
        if detail.Unpack(retry):
            retry_after = retry.retry_delay.ToTimedelta().total_seconds()
        elif detail.Unpack(info) and info.domain != "headwater.dev":
            info.Clear()
    code = failure.code()
    if retry_after is None and (code in _ALWAYS_RETRIABLE or (code in _TRANSPORT_FAILURES and not info.reason)):
        retry_after = 0
    return Error(code, info.reason, failure.details() or "", info.metadata, retry_after)
