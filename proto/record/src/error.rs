//! Errors of decoding and building batches.

use crate::Compression;

/// An error in decoding or building a batch. None of these is retriable.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RecordError {
    /// The input is shorter than the batch or its fixed header.
    #[error("batch is truncated: {needed} bytes needed, {got} present")]
    Truncated {
        /// Number of bytes required.
        needed: usize,
        /// Number of bytes available.
        got: usize,
    },
    /// More bytes follow where exactly one batch was expected.
    #[error("batch of {size} bytes is followed by {extra} more")]
    Trailing {
        /// Size of the batch according to its length field.
        size: usize,
        /// Number of bytes after it.
        extra: usize,
    },
    /// The batch has an unsupported format version.
    #[error("magic byte is {got}, only 2 is supported")]
    Magic {
        /// The version found.
        got: u8,
    },
    /// The CRC does not match the bytes that it covers.
    #[error("CRC-32C differs: stored {stored:#010x}, computed {computed:#010x}")]
    Crc {
        /// The CRC in the header.
        stored: u32,
        /// The CRC of the batch's bytes.
        computed: u32,
    },
    /// The batch is larger than the caller or the format allows.
    #[error("batch of {got} bytes is larger than the limit of {max}")]
    TooLarge {
        /// Size of the batch in bytes.
        got: usize,
        /// The limit in bytes.
        max: usize,
    },
    /// The length field is smaller than the fixed header.
    #[error("batch length field is {got}, the fixed header alone takes 49")]
    Length {
        /// The stored value: the batch size minus 12.
        got: i32,
    },
    /// The base offset is negative, or the last offset is not below the maximum offset.
    #[error("base offset {base_offset} cannot hold {record_count} records")]
    OffsetRange {
        /// The base offset found.
        base_offset: i64,
        /// Number of records in the batch.
        record_count: i32,
    },
    /// The attributes contain unknown bits or an unknown codec.
    #[error("attributes {got:#06x} contain unknown bits or an unknown codec")]
    Attributes {
        /// All attribute bits of the batch.
        got: u16,
    },
    /// The batch has no records, or its offsets are not consecutive.
    #[error("record count is {record_count} with a last offset delta of {last_offset_delta}")]
    Counts {
        /// The record count in the header.
        record_count: i32,
        /// The last offset delta in the header.
        last_offset_delta: i32,
    },
    /// A producer identity that is neither absent (id -1) nor complete.
    #[error(
        "producer id {id}, epoch {epoch} and base sequence {base_sequence} are not a valid \
         identity"
    )]
    Producer {
        /// Producer id.
        id: i64,
        /// Producer epoch.
        epoch: i16,
        /// Sequence number of the first record.
        base_sequence: i32,
    },
    /// The compressed records do not decompress.
    #[error("{codec} data is damaged: {reason}")]
    Compressed {
        /// The codec according to the attributes.
        codec: Compression,
        /// The decompressor's error message.
        reason: String,
    },
    /// The records are larger than the caller allows.
    #[error("records take more than the limit of {max} bytes when decoded")]
    DecodedTooLarge {
        /// The limit in bytes.
        max: usize,
    },
    /// A record in the batch is malformed.
    #[error("record {index} of the batch is malformed: {what}")]
    Record {
        /// Zero-based index of the record in the batch.
        index: u32,
        /// A description of the problem.
        what: &'static str,
    },
    /// The offsets of the records are not consecutive.
    #[error("record {index} of the batch has the offset delta {got}, expected {index}")]
    OffsetDelta {
        /// Index of the record in the batch.
        index: u32,
        /// Its offset delta.
        got: i32,
        /// Codec of the batch.
        codec: Compression,
    },
    /// The base timestamp plus a record's delta exceeds 64 bits.
    #[error("the timestamp of record {index} of the batch exceeds 64 bits")]
    TimestampOverflow {
        /// Index of the record in the batch.
        index: u32,
    },
    /// Extra bytes follow the last record.
    #[error("{extra} bytes follow the last record of the batch")]
    TrailingRecords {
        /// Number of extra bytes.
        extra: usize,
    },
    /// A batch needs at least one record.
    #[error("a batch needs at least one record")]
    Empty,
    /// A record's timestamp is too far from the batch's first timestamp for a 64-bit delta.
    #[error("timestamp {timestamp_ms} is too far from the batch's first, {base_timestamp_ms}")]
    TimestampRange {
        /// Timestamp of the record, in milliseconds.
        timestamp_ms: i64,
        /// Timestamp of the first record, in milliseconds.
        base_timestamp_ms: i64,
    },
    /// The compressor failed, which can only mean that it ran out of memory.
    #[error("{codec} compression failed: {reason}")]
    Compressor {
        /// The requested codec.
        codec: Compression,
        /// The compressor's error message.
        reason: String,
    },
    /// A record of a compressed batch exceeds its topic's limit.
    #[error(
        "a record has {size} bytes when decompressed, the limit is {max}; send smaller records, or raise the topic's max.decompressed.message.bytes"
    )]
    RecordTooLarge {
        /// Size of the largest record.
        size: usize,
        /// The limit.
        max: usize,
    },
}
