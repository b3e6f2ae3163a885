"""Records and positions, and their conversion to and from protobuf messages."""

import time
from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta, timezone
from typing import Literal, NamedTuple, TypeAlias

from headwater._errors import invalid_setting
from headwater.v1 import types_pb2
from headwater.v1.consumer_service_pb2 import PartitionData

Data: TypeAlias = str | bytes | None
Headers: TypeAlias = Mapping[str, Data] | Iterable[tuple[str, Data]]
Start: TypeAlias = Literal["earliest", "latest"] | datetime
Isolation: TypeAlias = Literal["committed", "uncommitted"]
Compression: TypeAlias = Literal["none", "gzip", "snappy", "lz4", "zstd"]

_EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
_MILLISECOND = timedelta(milliseconds=1)


class Record(NamedTuple):
    """A stored record. `topic` is `namespace/name`, and a `value` of None is a tombstone."""

    topic: str
    partition: int
    offset: int
    key: bytes | None
    value: bytes | None
    headers: tuple[tuple[str, bytes | None], ...]
    timestamp_ms: int

    @property
    def timestamp(self) -> datetime:
        """`timestamp_ms` as a time in UTC."""
        return _EPOCH + self.timestamp_ms * _MILLISECOND


class RecordMetadata(NamedTuple):
    """The location of a stored record."""

    partition: int
    offset: int


def encode(value: Data, key: Data, headers: Headers, timestamp: datetime | None) -> tuple[types_pb2.Record, int]:
    """Returns the message and its share of a batch, by the rule of `ProduceRecordsResponse.batch_bytes_max`."""
    key, value = _to_bytes(key), _to_bytes(value)
    timestamp_ms = time.time_ns() // 1_000_000 if timestamp is None else _to_unix_ms(timestamp)
    record = types_pb2.Record(key=key, value=value, timestamp_ms=timestamp_ms)
    size = 32 + len(key or b"") + len(value or b"")
    if headers:
        for name, data in headers.items() if isinstance(headers, Mapping) else headers:
            header = record.headers.add(name=name, value=_to_bytes(data))
            size += 10 + len(header.name.encode()) + len(header.value)
    return record, size


def decode(data: PartitionData) -> list[Record]:
    return decode_records(data.topic, data.partition, data.records)


def decode_records(topic: str, partition: int, records: Iterable[types_pb2.Record]) -> list[Record]:
    return [
        Record(
            topic,
            partition,
            it.offset,
            it.key if it.HasField("key") else None,
            it.value if it.HasField("value") else None,
            tuple(map(_decode_header, it.headers)) if it.headers else (),
            it.timestamp_ms,
        )
        for it in records
    ]


def position(start: Start | int) -> types_pb2.Position:
    if isinstance(start, datetime):
        return types_pb2.Position(timestamp_ms=_to_unix_ms(start))
    if isinstance(start, int):
        return types_pb2.Position(offset=start)
    return types_pb2.Position(bound=enum_name("start", start, enum_choices(types_pb2.Bound.keys())))


def isolation_name(isolation: Isolation) -> str:
    return enum_name("isolation", isolation, enum_choices(types_pb2.Isolation.keys()))


def enum_choices(names: Iterable[str]) -> dict[str, str]:
    """Maps `gzip` to `COMPRESSION_GZIP`, and so on. The first name is the enum's `PREFIX_UNSPECIFIED`."""
    unspecified, *others = names
    prefix = unspecified.removesuffix("UNSPECIFIED")
    return {name.removeprefix(prefix).lower(): name for name in others}


def enum_name(setting: str, value: object, choices: Mapping[str, str]) -> str:
    if value not in choices:
        raise invalid_setting(f"{setting} is {value!r}, but must be one of {', '.join(choices)}")
    return choices[str(value)]


def _decode_header(header: types_pb2.Header) -> tuple[str, bytes | None]:
    return header.name, header.value if header.HasField("value") else None


def _to_bytes(data: Data) -> bytes | None:
    if data is None or isinstance(data, bytes):
        return data
    if isinstance(data, str):
        return data.encode()
    raise TypeError(f"a key, value or header must be str, bytes or None, not {type(data).__name__}")


def _to_unix_ms(moment: datetime) -> int:
    return (moment.astimezone(timezone.utc) - _EPOCH) // _MILLISECOND
