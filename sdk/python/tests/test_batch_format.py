import random
import struct

import cramjam
import pytest

from headwater import Record
from headwater._batch_format import EncodedRecords, decode_chunks, encode_headers, encode_records, read_batch
from headwater._compression import SNAPPY, compress, decompress
from headwater._producing.router import murmur2


def decode(data):
    return [record for chunk in decode_chunks(read_batch(data, 0), Record, "orders", 0) for record in chunk]


def test_the_hash_is_the_documented_one():
    assert murmur2(b"abc") & 0x7FFFFFFF == 479470107


@pytest.mark.parametrize("codec", range(5))
def test_fields_round_trip_at_the_limits_of_each_varint_length(codec):
    fields = [None, *(b"x" * size for size in (0, 63, 64, 8191, 8192))]
    times = [0, 63, 64, -100, 1 << 40, -(1 << 40)]
    rows = [(key, value, time) for key, time in zip(fields, times, strict=True) for value in fields]
    rows += [(None, None, 0)] * 8200
    entries = [(key, value, encode_headers([(b"a", key)]), time) for key, value, time in rows]
    records = decode(encode_records(entries, codec).to_batch(1, 0, 0))
    expected = [("orders", 0, n, key, value, (("a", key),), time) for n, (key, value, time) in enumerate(rows)]
    assert records == expected


def test_a_compacted_batch_keeps_its_offsets():
    # The bytes of each record: length, attributes, timestamp delta, offset delta, null key, null value, header count.
    body = b"".join(bytes([12, 0, 0, 2 * delta, 1, 1, 0]) for delta in (3, 9))
    assert [it.offset for it in decode(EncodedRecords(body, 0, 2, 0, 0).to_batch(1, 0, 0))] == [3, 9]


def test_snappy_is_read_raw_and_in_several_blocks():
    block = bytes(cramjam.snappy.compress_raw(b"tea"))
    assert decompress(SNAPPY, block) == b"tea"
    assert decompress(SNAPPY, compress(SNAPPY, b"green ") + struct.pack(">I", len(block)) + block) == b"green tea"


@pytest.mark.parametrize("codec", range(1, 5))
def test_decompression_is_bounded(codec):
    with pytest.raises(ValueError, match="beyond 32 MiB"):
        decompress(codec, compress(codec, bytes(33 << 20)))


@pytest.mark.parametrize("codec", range(5))
def test_a_damaged_body_with_a_valid_crc_raises_only_value_errors(codec):
    seed = random.randrange(1 << 32)
    print("seed", seed)
    generator = random.Random(seed)
    intact = encode_records([(b"key", b"value", encode_headers([(b"a", None)]), 0)] * 3, codec)
    rejected_count = 0
    for _ in range(300):
        body = bytearray(intact.body)
        body[generator.randrange(len(body))] = generator.randrange(256)
        try:
            assert len(decode(intact._replace(body=bytes(body)).to_batch(1, 0, 0))) == 3
        except ValueError:
            rejected_count += 1
    assert rejected_count
