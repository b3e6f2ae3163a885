"""Kafka's record batch, format v2. The loops over records are written for speed."""

import struct
from collections.abc import Iterable, Sequence
from operator import itemgetter
from typing import Any, NamedTuple, TypeAlias

import google_crc32c

from headwater._compression import compress, decompress
from headwater._records import Record

HeaderPairs: TypeAlias = tuple[tuple[str, bytes | None], ...]

HEADER_BYTES = 61
NO_HEADERS = b"\0"

# Base offset, length of the rest, leader epoch, magic, and the CRC of the rest.
_PREFIX = struct.Struct(">qiibI")
# Attributes, last offset delta, base and maximum timestamp, producer id and epoch, base sequence, record count.
_CHECKED = struct.Struct(">hiqqqhii")
_LENGTH_END = 12
_MAGIC = 2
_CODEC_MASK = 0x07
_APPEND_TIME = 0x08
_CONTROL = 0x20
_VARINT_BITS_MAX = 70
_CACHED_VARINT_MAX = 1 << 15


class _Varints(dict[int, bytes]):
    """Maps a number to its zigzag encoding, and caches the small ones."""

    def __missing__(self, number: int) -> bytes:
        rest = (number << 1) ^ (number >> 63)
        encoded = bytearray()
        while rest > 0x7F:
            encoded.append(rest & 0x7F | 0x80)
            rest >>= 7
        encoded.append(rest)
        if -1 <= number <= _CACHED_VARINT_MAX:
            self[number] = bytes(encoded)
        return bytes(encoded)


_varints = _Varints()


class EncodedRecords(NamedTuple):
    """A batch without its producer's identity, which can change between attempts."""

    body: bytes
    codec: int
    record_count: int
    base_timestamp_ms: int
    max_timestamp_ms: int

    def to_batch(self, producer_id: int, epoch: int, base_sequence: int) -> bytes:
        count = self.record_count
        checked = _CHECKED.pack(
            self.codec,
            count - 1,
            self.base_timestamp_ms,
            self.max_timestamp_ms,
            producer_id,
            epoch,
            base_sequence,
            count,
        )
        crc = google_crc32c.extend(google_crc32c.value(checked), self.body)
        prefix = _PREFIX.pack(0, HEADER_BYTES - _LENGTH_END + len(self.body), -1, _MAGIC, crc)
        return prefix + checked + self.body


class DecodedBatch(NamedTuple):
    records: list[Record]
    # The offset after the batch, which may lie beyond its last record.
    end_offset: int
    decompressed_bytes: int
    # The position of the next batch in the input.
    end: int


def encode_headers(headers: Iterable[tuple[bytes, bytes | None]]) -> bytes:
    parts = [_field(name) + _field(value) for name, value in headers]
    return _varints[len(parts)] + b"".join(parts)


def encode_records(entries: Sequence[tuple[Any, ...]], codec: int) -> EncodedRecords:
    """Each entry starts with a key, a value, encoded headers and a timestamp."""
    varints = _varints
    base_timestamp_ms = entries[0][3]
    last_timestamp_ms = None
    parts: list[bytes] = []
    for offset_delta, entry in enumerate(entries):
        key, value, headers, timestamp_ms = entry[:4]
        if timestamp_ms != last_timestamp_ms:
            last_timestamp_ms = timestamp_ms
            attributes_and_time = b"\0" + varints[timestamp_ms - base_timestamp_ms]
        if key is None:
            key = b""
            key_length = b"\1"
        else:
            key_length = varints[len(key)]
        if value is None:
            value = b""
            value_length = b"\1"
        else:
            value_length = varints[len(value)]
        record = b"".join((attributes_and_time, varints[offset_delta], key_length, key, value_length, value, headers))
        parts.append(varints[len(record)])
        parts.append(record)
    body = compress(codec, b"".join(parts))
    return EncodedRecords(body, codec, len(entries), base_timestamp_ms, max(map(itemgetter(3), entries)))


def decode_batch(data: bytes, start: int, record_type: type[Record], topic: str, partition: int) -> DecodedBatch:
    """Decodes the batch at `start`. A control batch has no records. Raises `ValueError` if it is malformed."""
    try:
        base_offset, length, _, magic, crc = _PREFIX.unpack_from(data, start)
        end = start + _LENGTH_END + length
        if magic != _MAGIC or not start + HEADER_BYTES <= end <= len(data):
            raise ValueError("its header is not that of format v2")
        checked = data[start + _PREFIX.size : start + HEADER_BYTES]
        body = data[start + HEADER_BYTES : end]
        if google_crc32c.extend(google_crc32c.value(checked), body) != crc:
            raise ValueError("its CRC does not match")
        attributes, last_delta, base_timestamp_ms, max_timestamp_ms, *_, count = _CHECKED.unpack(checked)
        end_offset = base_offset + last_delta + 1
        if attributes & _CONTROL or not count:
            return DecodedBatch([], end_offset, 0, end)
        body = decompress(attributes & _CODEC_MASK, body)
        records = _decode_records(body, count, record_type, topic, partition, base_offset, base_timestamp_ms)
    except (IndexError, struct.error):
        raise ValueError("it is truncated") from None
    if attributes & _APPEND_TIME:
        records = [record_type(*record[:-1], max_timestamp_ms) for record in records]
    return DecodedBatch(records, end_offset, len(body), end)


def decode_headers(data: bytes, position: int = 0) -> tuple[HeaderPairs, int]:
    count, position = _read_varint(data, position)
    headers = []
    for _ in range(count):
        name, position = _read_field(data, position)
        value, position = _read_field(data, position)
        headers.append(((name or b"").decode(errors="replace"), value))
    return tuple(headers), position


def _decode_records(
    data: bytes, count: int, record_type: type[Record], topic: str, partition: int, base_offset: int, base_time_ms: int
) -> list[Record]:
    """Varints of one and two bytes are read inline. A length is doubled by the zigzag encoding, and odd for null."""
    records: list[Record] = []
    new = tuple.__new__
    key: bytes | None
    value: bytes | None
    headers: HeaderPairs
    at = 0
    for _ in range(count):
        # Skips the record's length and attributes.
        while data[at] > 0x7F:
            at += 1
        at += 2

        number = data[at]
        if number < 0x80 and not number & 1:
            timestamp_ms = base_time_ms + (number >> 1)
            at += 1
        else:
            number, at = _read_varint(data, at)
            timestamp_ms = base_time_ms + number

        number = data[at]
        if number < 0x80:
            offset = base_offset + (number >> 1)
            at += 1
        elif (high := data[at + 1]) < 0x80:
            offset = base_offset + (number >> 1) - 0x40 + high * 0x40
            at += 2
        else:
            number, at = _read_varint(data, at)
            offset = base_offset + number

        number = data[at]
        if number == 1:
            key = None
            at += 1
        elif number < 0x80:
            start = at + 1
            at = start + (number >> 1)
            key = data[start:at]
        else:
            key, at = _read_field(data, at)

        number = data[at]
        if number == 1:
            value = None
            at += 1
        elif number < 0x80:
            start = at + 1
            at = start + (number >> 1)
            value = data[start:at]
        elif (high := data[at + 1]) < 0x80:
            start = at + 2
            at = start + (number >> 1) - 0x40 + high * 0x40
            value = data[start:at]
        else:
            value, at = _read_field(data, at)

        if data[at]:
            headers, at = decode_headers(data, at)
        else:
            headers = ()
            at += 1
        records.append(new(record_type, (topic, partition, offset, key, value, headers, timestamp_ms)))
    if at != len(data):
        raise ValueError("its records do not fill it exactly")
    return records


def _field(data: bytes | None) -> bytes:
    return _varints[-1] if data is None else _varints[len(data)] + data


def _read_field(data: bytes, position: int) -> tuple[bytes | None, int]:
    length, start = _read_varint(data, position)
    return (None, start) if length < 0 else (data[start : start + length], start + length)


def _read_varint(data: bytes, position: int) -> tuple[int, int]:
    number = shift = 0
    while shift < _VARINT_BITS_MAX:
        byte = data[position]
        position += 1
        number |= (byte & 0x7F) << shift
        if byte < 0x80:
            return (number >> 1) ^ -(number & 1), position
        shift += 7
    raise ValueError("it has a varint of more than 10 bytes")
