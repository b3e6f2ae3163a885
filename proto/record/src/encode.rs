//! Encodes records into a batch.

use bytes::{BufMut, BytesMut};

use crate::header::CRC_RANGE_START;
use crate::limits::BATCH_BYTES_MAX;
use crate::{
    Batch, BatchHeader, Compression, LeaderEpoch, Offset, ProducerIdentity, Record, RecordError,
    varint,
};

/// Builds one batch. Records are encoded as they are pushed, after space reserved for the header,
/// so an uncompressed batch is never copied.
#[derive(Debug)]
pub struct BatchBuilder {
    compression: Compression,
    producer: Option<ProducerIdentity>,
    bytes: BytesMut,
    record_count: u32,
    base_timestamp_ms: i64,
    max_timestamp_ms: i64,
}

impl BatchBuilder {
    /// Creates an empty batch.
    pub fn new(compression: Compression) -> BatchBuilder {
        BatchBuilder {
            compression,
            producer: None,
            bytes: BytesMut::zeroed(BatchHeader::SIZE_BYTES),
            record_count: 0,
            base_timestamp_ms: 0,
            max_timestamp_ms: 0,
        }
    }

    /// Sets the identity of an idempotent producer.
    pub fn producer(mut self, producer: ProducerIdentity) -> BatchBuilder {
        self.producer = Some(producer);
        self
    }

    /// Appends one record. Allocates only to grow the buffer. Fails if the batch would exceed
    /// [`BATCH_BYTES_MAX`] bytes, or if the timestamp is too far from the first record's. The batch
    /// is unchanged after an error.
    pub fn push(&mut self, record: &Record) -> Result<(), RecordError> {
        let timestamp_ms = record.timestamp_ms;
        if self.record_count == 0 {
            self.base_timestamp_ms = timestamp_ms;
            self.max_timestamp_ms = timestamp_ms;
        }
        let base_timestamp_ms = self.base_timestamp_ms;
        let timestamp_delta =
            timestamp_ms
                .checked_sub(base_timestamp_ms)
                .ok_or(RecordError::TimestampRange {
                    timestamp_ms,
                    base_timestamp_ms,
                })?;
        let offset_delta = i64::from(self.record_count);

        let body_bytes = body_size(record, timestamp_delta, offset_delta);
        let size = self
            .bytes
            .len()
            .saturating_add(varint::size(body_bytes as i64) + body_bytes);
        if size > BATCH_BYTES_MAX {
            return Err(RecordError::TooLarge {
                got: size,
                max: BATCH_BYTES_MAX,
            });
        }
        self.bytes.reserve(size - self.bytes.len());
        varint::put(&mut self.bytes, body_bytes as i64);
        put_body(&mut self.bytes, record, timestamp_delta, offset_delta);
        debug_assert_eq!(self.bytes.len(), size);

        self.max_timestamp_ms = self.max_timestamp_ms.max(timestamp_ms);
        self.record_count += 1;
        Ok(())
    }

    /// Number of records so far.
    pub fn len(&self) -> usize {
        self.record_count as usize
    }

    /// Returns whether the batch has no records.
    pub fn is_empty(&self) -> bool {
        self.record_count == 0
    }

    /// Returns the uncompressed size so far, including the header. This is an upper bound on the
    /// final size, except for the few bytes that a codec adds to incompressible data.
    pub fn size_bytes(&self) -> usize {
        self.bytes.len()
    }

    /// Returns the finished batch, with base offset 0 and leader epoch 0. Fails if it is empty or
    /// its producer identity has negative fields.
    pub fn build(self) -> Result<Batch, RecordError> {
        let last_offset_delta = self.record_count.checked_sub(1).ok_or(RecordError::Empty)?;
        let mut header = BatchHeader {
            base_offset: Offset::ZERO,
            size_bytes: 0,
            leader_epoch: LeaderEpoch(0),
            crc: 0,
            attributes: self.compression as u16,
            last_offset_delta,
            base_timestamp_ms: self.base_timestamp_ms,
            max_timestamp_ms: self.max_timestamp_ms,
            producer: self.producer,
            record_count: self.record_count,
        };
        let bytes = match self.compression {
            Compression::None => {
                let mut bytes = self.bytes;
                write_header(&mut header, &mut bytes)?;
                bytes.freeze()
            }
            codec => {
                let (head, records) = self.bytes.split_at(BatchHeader::SIZE_BYTES);
                let mut bytes = Vec::with_capacity(head.len() + records.len() / 2);
                bytes.extend_from_slice(head);
                codec.compress(records, &mut bytes)?;
                write_header(&mut header, &mut bytes)?;
                bytes.into()
            }
        };
        Ok(Batch::from_encoded(header, bytes))
    }
}

impl Batch {
    /// Returns a copy with another producer identity or sequence. Needs one copy and one CRC pass.
    /// Panics if the identity has negative fields.
    pub fn produced_by(&self, producer: ProducerIdentity) -> Batch {
        let mut header = *self.header();
        header.producer = Some(producer);
        let mut bytes = self.bytes().to_vec();
        write_header(&mut header, &mut bytes)
            .expect("the size is unchanged and the identity is valid");
        Batch::from_encoded(header, bytes.into())
    }
}

/// Sets the size and CRC in `header` and writes it to the front of `bytes`. Fails if the batch is
/// larger than the format allows or its producer identity is invalid.
pub(crate) fn write_header(header: &mut BatchHeader, bytes: &mut [u8]) -> Result<(), RecordError> {
    if let Some(producer) = header.producer {
        producer.check(header.attributes)?;
    }
    header.size_bytes = bytes.len();
    if header.size_bytes > BATCH_BYTES_MAX {
        return Err(RecordError::TooLarge {
            got: header.size_bytes,
            max: BATCH_BYTES_MAX,
        });
    }
    bytes[..BatchHeader::SIZE_BYTES].copy_from_slice(&header.encode());
    header.crc = crc_fast::crc32_iscsi(&bytes[CRC_RANGE_START..]);
    bytes[..BatchHeader::SIZE_BYTES].copy_from_slice(&header.encode());
    Ok(())
}

pub(crate) fn body_size(record: &Record, timestamp_delta: i64, offset_delta: i64) -> usize {
    let headers: usize = record
        .headers
        .iter()
        .map(|header| {
            length_prefixed_size(Some(header.name.as_bytes()))
                + length_prefixed_size(header.value.as_deref())
        })
        .sum();
    let attributes = 1;
    attributes
        + varint::size(timestamp_delta)
        + varint::size(offset_delta)
        + length_prefixed_size(record.key.as_deref())
        + length_prefixed_size(record.value.as_deref())
        + varint::size(record.headers.len() as i64)
        + headers
}

pub(crate) fn put_body(
    out: &mut BytesMut,
    record: &Record,
    timestamp_delta: i64,
    offset_delta: i64,
) {
    out.put_u8(0);
    varint::put(out, timestamp_delta);
    varint::put(out, offset_delta);
    put_length_prefixed(out, record.key.as_deref());
    put_length_prefixed(out, record.value.as_deref());
    varint::put(out, record.headers.len() as i64);
    for header in &record.headers {
        put_length_prefixed(out, Some(header.name.as_bytes()));
        put_length_prefixed(out, header.value.as_deref());
    }
}

fn length_prefixed_size(bytes: Option<&[u8]>) -> usize {
    bytes.map_or(1, |bytes| varint::size(bytes.len() as i64) + bytes.len())
}

fn put_length_prefixed(out: &mut BytesMut, bytes: Option<&[u8]>) {
    let Some(bytes) = bytes else {
        return varint::put(out, -1);
    };
    varint::put(out, bytes.len() as i64);
    out.put_slice(bytes);
}
