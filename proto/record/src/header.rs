//! The fixed 61 bytes at the front of a batch (`docs/internals/format/record-batch.md`).

use bytes::{Buf, BufMut};

use crate::{Compression, LeaderEpoch, Offset, RecordError};

pub(crate) const MAGIC: u8 = 2;

/// Kafka's `batchLength` excludes the base offset and the length field itself.
const LENGTH_EXCLUDES_BYTES: usize = 12;

/// Byte position in the batch from which the CRC is computed, up to the end of the batch.
pub(crate) const CRC_RANGE_START: usize = 21;

const CODEC_MASK: u16 = 0b0000_0111;
pub(crate) const APPEND_TIME: u16 = 1 << 3;
pub(crate) const TRANSACTIONAL: u16 = 1 << 4;
pub(crate) const CONTROL: u16 = 1 << 5;
const KNOWN_MASK: u16 = CODEC_MASK | APPEND_TIME | TRANSACTIONAL | CONTROL;

/// Producer identity carried by a batch.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct ProducerIdentity {
    /// The non-negative id allocated by the cluster.
    pub id: i64,
    /// Incremented when the producer restarts; never negative.
    pub epoch: i16,
    /// Sequence number of the batch's first record; -1 in control batches, which have none.
    pub base_sequence: i32,
}

impl ProducerIdentity {
    /// Returns the sequence number `count` records after the first. It wraps from `i32::MAX` to 0,
    /// and -1 stays -1.
    pub const fn sequence_after(&self, count: u32) -> i32 {
        if self.base_sequence < 0 {
            return self.base_sequence;
        }
        ((self.base_sequence as i64 + count as i64) & i32::MAX as i64) as i32
    }

    /// Checks that no field is negative, except for the sequence -1 of a control batch.
    pub(crate) fn check(self, attributes: u16) -> Result<ProducerIdentity, RecordError> {
        let min_sequence = if attributes & CONTROL != 0 { -1 } else { 0 };
        let ProducerIdentity {
            id,
            epoch,
            base_sequence,
        } = self;
        if id < 0 || epoch < 0 || base_sequence < min_sequence {
            return Err(RecordError::Producer {
                id,
                epoch,
                base_sequence,
            });
        }
        Ok(self)
    }
}

/// The 61-byte header of a batch, decoded.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct BatchHeader {
    /// First offset of the batch. Compaction may have removed the record there.
    pub base_offset: Offset,
    /// Total size, including the header (Kafka's `batchLength` + 12).
    pub size_bytes: usize,
    /// The leader epoch in which the batch was appended; [`LeaderEpoch::UNSTAMPED`] until then.
    pub leader_epoch: LeaderEpoch,
    /// CRC-32C of all bytes after this field.
    pub crc: u32,
    /// Bits 0 to 2 codec, 3 timestamp type, 4 transactional, 5 control.
    pub attributes: u16,
    /// Last offset minus the first. Compaction does not change it.
    pub last_offset_delta: u32,
    /// Base of the records' timestamp deltas, in milliseconds since the Unix epoch.
    pub base_timestamp_ms: i64,
    /// Largest record timestamp, or the batch's append time, in milliseconds.
    pub max_timestamp_ms: i64,
    /// The producer's identity, if it is idempotent.
    pub producer: Option<ProducerIdentity>,
    /// Number of records: at least 1, and one per offset unless the batch was compacted.
    pub record_count: u32,
}

impl BatchHeader {
    /// Size of the fixed header.
    pub const SIZE_BYTES: usize = 61;
    /// Size of the prefix with base offset, length, leader epoch and magic: the fields that the CRC
    /// does not cover.
    pub const PREFIX_BYTES: usize = 17;

    /// Decodes and validates a header. Checks for magic 2, a length of at least a header, at least
    /// one record, no more records than offsets, known attribute bits and codec, a non-negative base offset,
    /// a last offset below [`Offset::MAX`], and an absent or complete producer identity. Does not
    /// check the CRC. `bytes` may hold only the header, or more than the batch.
    pub fn decode(bytes: &[u8]) -> Result<BatchHeader, RecordError> {
        let Some(mut fields) = bytes.get(..Self::SIZE_BYTES) else {
            let (needed, got) = (Self::SIZE_BYTES, bytes.len());
            return Err(RecordError::Truncated { needed, got });
        };
        let base_offset = fields.get_i64();
        let length = fields.get_i32();
        let leader_epoch = LeaderEpoch(fields.get_u32());
        let magic = fields.get_u8();
        if magic != MAGIC {
            return Err(RecordError::Magic { got: magic });
        }
        let size_bytes = size_from_length(length)?;
        let crc = fields.get_u32();
        let attributes = fields.get_u16();
        if attributes & !KNOWN_MASK != 0 || Compression::from_bits(attributes).is_none() {
            return Err(RecordError::Attributes { got: attributes });
        }
        let last_offset_delta = fields.get_i32();
        let base_timestamp_ms = fields.get_i64();
        let max_timestamp_ms = fields.get_i64();
        let producer = ProducerIdentity {
            id: fields.get_i64(),
            epoch: fields.get_i16(),
            base_sequence: fields.get_i32(),
        };
        // Other clients leave epoch and sequence at 0 or -1 if there is no producer id.
        let producer = match producer.id {
            -1 => None,
            _ => Some(producer.check(attributes)?),
        };
        let record_count = fields.get_i32();
        let (Ok(count), Ok(delta)) = (
            u32::try_from(record_count),
            u32::try_from(last_offset_delta),
        ) else {
            return Err(RecordError::Counts {
                record_count,
                last_offset_delta,
            });
        };
        if count == 0 || count - 1 > delta || last_offset_delta == i32::MAX {
            return Err(RecordError::Counts {
                record_count,
                last_offset_delta,
            });
        }
        let base_offset = Offset::from_i64(base_offset)
            .filter(|base| base.get() < Offset::MAX.get() - u64::from(delta))
            .ok_or(RecordError::OffsetRange {
                base_offset,
                record_count,
            })?;
        Ok(BatchHeader {
            base_offset,
            size_bytes,
            leader_epoch,
            crc,
            attributes,
            last_offset_delta: delta,
            base_timestamp_ms,
            max_timestamp_ms,
            producer,
            record_count: count,
        })
    }

    /// Writes the 61 bytes.
    pub(crate) fn encode(&self) -> [u8; Self::SIZE_BYTES] {
        let mut bytes = [0; Self::SIZE_BYTES];
        let mut out = bytes.as_mut_slice();
        out.put_slice(&self.encode_prefix(self.base_offset, self.leader_epoch));
        out.put_u8(MAGIC);
        out.put_u32(self.crc);
        out.put_u16(self.attributes);
        out.put_u32(self.last_offset_delta);
        out.put_i64(self.base_timestamp_ms);
        out.put_i64(self.max_timestamp_ms);
        let producer = self.producer.unwrap_or(ProducerIdentity {
            id: -1,
            epoch: -1,
            base_sequence: -1,
        });
        out.put_i64(producer.id);
        out.put_i16(producer.epoch);
        out.put_i32(producer.base_sequence);
        out.put_u32(self.record_count);
        bytes
    }

    /// Encodes the first 16 bytes: base offset, length and leader epoch.
    pub(crate) fn encode_prefix(&self, base_offset: Offset, leader_epoch: LeaderEpoch) -> [u8; 16] {
        let mut bytes = [0; 16];
        let mut out = bytes.as_mut_slice();
        out.put_i64(base_offset.to_i64());
        out.put_i32((self.size_bytes - LENGTH_EXCLUDES_BYTES) as i32);
        out.put_u32(leader_epoch.0);
        bytes
    }

    /// Last offset of the batch. Compaction may have removed the record there.
    pub fn last_offset(&self) -> Offset {
        self.base_offset.plus(u64::from(self.last_offset_delta))
    }

    /// Offset after the batch.
    pub fn end_offset(&self) -> Offset {
        self.last_offset().plus(1)
    }

    /// Codec of the records.
    pub fn compression(&self) -> Compression {
        Compression::from_bits(self.attributes).expect("decode rejects unknown codecs")
    }

    /// Returns whether every record's timestamp is the broker's append time,
    /// [`BatchHeader::max_timestamp_ms`].
    pub fn has_append_time(&self) -> bool {
        self.attributes & APPEND_TIME != 0
    }

    /// Returns whether the batch is part of a transaction.
    pub fn is_transactional(&self) -> bool {
        self.attributes & TRANSACTIONAL != 0
    }

    /// Returns whether this is a control batch, which holds markers instead of application records.
    pub fn is_control(&self) -> bool {
        self.attributes & CONTROL != 0
    }

    /// Returns whether the batch stands for offsets whose records compaction has removed.
    pub fn is_filler(&self) -> bool {
        self.is_control() && !self.is_transactional()
    }

    /// Returns whether the batch has fewer records than offsets.
    pub fn has_gaps(&self) -> bool {
        self.record_count <= self.last_offset_delta
    }

    /// Checks the offset delta of the record at `index`: it must be at least `min`, and leave room
    /// for the remaining records. Without gaps, only `index` passes.
    pub(crate) fn check_offset_delta(&self, index: u32, min: u32, delta: i32) -> Option<u32> {
        let max = self.last_offset_delta - (self.record_count - 1 - index);
        u32::try_from(delta)
            .ok()
            .filter(|delta| (min..=max).contains(delta))
    }

    /// Sequence number of the last record, if an idempotent producer wrote the batch; -1 in control
    /// batches.
    pub fn last_sequence(&self) -> Option<i32> {
        self.producer
            .map(|producer| producer.sequence_after(self.last_offset_delta))
    }
}

/// Returns the total size of a batch whose length field is `length`.
pub(crate) fn size_from_length(length: i32) -> Result<usize, RecordError> {
    usize::try_from(length)
        .ok()
        .map(|length| length + LENGTH_EXCLUDES_BYTES)
        .filter(|size| *size >= BatchHeader::SIZE_BYTES)
        .ok_or(RecordError::Length { got: length })
}
