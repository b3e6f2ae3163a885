import struct
import unittest

from chaos.batches import decode_segment, encode_batch


def batch_at(offset: int, value: bytes) -> bytes:
    return struct.pack(">q", offset) + encode_batch(value)[8:]


class SegmentTest(unittest.TestCase):
    def test_decoding_ends_at_preallocated_zeros(self) -> None:
        segment = batch_at(7, b"a") + batch_at(8, b"b" * 300) + bytes(200)
        self.assertEqual(list(decode_segment(segment)), [(7, b"a"), (8, b"b" * 300)])

    def test_decoding_ends_at_a_truncated_batch(self) -> None:
        first, second = batch_at(0, b"a"), batch_at(1, b"b")
        for length in range(len(second)):
            self.assertEqual(list(decode_segment(first + second[:length])), [(0, b"a")])

    def test_a_control_batch_yields_no_record(self) -> None:
        filler = bytearray(batch_at(1, b""))
        filler[22] |= 0x20
        segment = batch_at(0, b"a") + filler + batch_at(100, b"b")
        self.assertEqual(list(decode_segment(segment)), [(0, b"a"), (100, b"b")])
