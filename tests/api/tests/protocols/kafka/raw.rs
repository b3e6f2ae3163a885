//! Batches encoded field by field, so that any field can be made invalid.

use bytes::{BufMut as _, Bytes};

pub(super) const TIME_MS: i64 = 1_700_000_000_000;
pub(super) const GZIP: u16 = 1;
pub(super) const SNAPPY: u16 = 2;
pub(super) const LZ4: u16 = 3;
pub(super) const ZSTD: u16 = 4;
pub(super) const APPEND_TIME: u16 = 1 << 3;

pub(super) fn varint(value: i64) -> Vec<u8> {
    let mut bytes = Vec::new();
    prost::encoding::encode_varint(((value << 1) ^ (value >> 63)) as u64, &mut bytes);
    bytes
}

/// A record without a key. `headers` starts with their count.
pub(super) fn record_with(offset: i64, time_delta: i64, value: &[u8], headers: &[u8]) -> Vec<u8> {
    let fields = [0, time_delta, offset, -1, value.len() as i64].map(varint);
    let body = [&fields.concat()[..], value, headers].concat();
    [varint(body.len() as i64), body].concat()
}

pub(super) fn record(offset: i64, time_delta: i64) -> Vec<u8> {
    record_with(offset, time_delta, b"v", &[0])
}

#[derive(Clone)]
pub(super) struct RawBatch {
    pub(super) base_offset: i64,
    pub(super) magic: u8,
    pub(super) attributes: u16,
    pub(super) count: i32,
    pub(super) base_ms: i64,
    pub(super) max_ms: i64,
    /// Producer id and base sequence.
    pub(super) producer: (i64, i32),
    pub(super) payload: Vec<u8>,
}

impl RawBatch {
    pub(super) fn of(records: &[Vec<u8>]) -> RawBatch {
        RawBatch {
            base_offset: 0,
            magic: 2,
            attributes: 0,
            count: records.len() as i32,
            base_ms: TIME_MS,
            max_ms: TIME_MS,
            producer: (-1, -1),
            payload: records.concat(),
        }
    }

    pub(super) fn with(mut self, change: impl FnOnce(&mut RawBatch)) -> RawBatch {
        change(&mut self);
        self
    }

    /// Compresses with a zstd frame of one raw block, which can hold any bytes.
    pub(super) fn zstd(mut self) -> RawBatch {
        let block = (self.payload.len() as u32) << 3 | 1;
        let frame = [0x28, 0xb5, 0x2f, 0xfd, 0, 0];
        self.payload = [&frame[..], &block.to_le_bytes()[..3], &self.payload].concat();
        self.attributes |= ZSTD;
        self
    }

    pub(super) fn bytes(&self) -> Bytes {
        let mut checksummed = Vec::new();
        checksummed.put_u16(self.attributes);
        checksummed.put_i32(self.count - 1);
        checksummed.put_i64(self.base_ms);
        checksummed.put_i64(self.max_ms);
        checksummed.put_i64(self.producer.0);
        checksummed.put_i16(if self.producer.0 < 0 { -1 } else { 0 });
        checksummed.put_i32(self.producer.1);
        checksummed.put_i32(self.count);
        checksummed.put_slice(&self.payload);
        let mut bytes = Vec::new();
        bytes.put_i64(self.base_offset);
        bytes.put_i32(checksummed.len() as i32 + 9);
        bytes.put_i32(-1);
        bytes.put_u8(self.magic);
        bytes.put_u32(crc32c::crc32c(&checksummed));
        bytes.put_slice(&checksummed);
        bytes.into()
    }
}
