"""Compresses and decompresses record batches. A codec is identified by Kafka's number for it."""

import mmap
import struct
import zlib

import cramjam

NONE, GZIP, SNAPPY, LZ4, ZSTD = range(5)

# The largest decompressed batch that the client accepts. It is twice the limit that the broker applies when it
# decompresses a batch.
_DECOMPRESSED_BYTES_MAX = 32 << 20
_GZIP_WINDOW_BITS = 31
# Kafka's Java client starts Snappy data with these magic bytes and two version numbers. Then each block has a
# length prefix.
_SNAPPY_MAGIC = b"\x82SNAPPY\0"
_SNAPPY_HEADER = _SNAPPY_MAGIC + struct.pack(">ii", 1, 1)
_SNAPPY_LENGTH = struct.Struct(">I")


def compress(codec: int, data: bytes) -> bytes:
    if codec == GZIP:
        gzip = zlib.compressobj(wbits=_GZIP_WINDOW_BITS)
        return gzip.compress(data) + gzip.flush()
    if codec == SNAPPY:
        block = bytes(cramjam.snappy.compress_raw(data))
        return _SNAPPY_HEADER + _SNAPPY_LENGTH.pack(len(block)) + block
    if codec == LZ4:
        # Kafka's consumers cannot read LZ4 blocks that refer to earlier blocks, so `block_linked` is off.
        lz4 = cramjam.lz4.Compressor(level=0, content_checksum=False, block_linked=False)
        lz4.compress(data)
        return bytes(lz4.finish())
    if codec == ZSTD:
        return bytes(cramjam.zstd.compress(data, level=3))
    return data


def decompress(codec: int, data: bytes) -> bytes:
    """Raises `ValueError` if the data is malformed or expands beyond the limit."""
    if codec == NONE:
        return data
    if codec > ZSTD:
        raise ValueError(f"its codec {codec} is unknown; upgrade the SDK")
    # The output's size is unknown, so reserve the maximum. An anonymous mapping uses memory only for written pages.
    with mmap.mmap(-1, _DECOMPRESSED_BYTES_MAX) as output:
        try:
            return output[: _decompress_into(codec, data, output)]
        except (cramjam.DecompressionError, OSError, struct.error) as error:
            problem = f"it is malformed or expands beyond {_DECOMPRESSED_BYTES_MAX >> 20} MiB: {error}"
    raise ValueError(problem)


def _decompress_into(codec: int, data: bytes, output: mmap.mmap) -> int:
    if codec != SNAPPY:
        return int({GZIP: cramjam.gzip, LZ4: cramjam.lz4, ZSTD: cramjam.zstd}[codec].decompress_into(data, output))
    if not data.startswith(_SNAPPY_MAGIC):
        return cramjam.snappy.decompress_raw_into(data, output)
    position = len(_SNAPPY_HEADER)
    size = 0
    while position < len(data):
        (length,) = _SNAPPY_LENGTH.unpack_from(data, position)
        position += _SNAPPY_LENGTH.size
        with memoryview(output)[size:] as rest:
            size += cramjam.snappy.decompress_raw_into(data[position : position + length], rest)
        position += length
    return size
