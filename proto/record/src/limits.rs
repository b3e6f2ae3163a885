//! Limits of the format, and bounds on the memory that untrusted input can make this crate use.
//!
//! No length, count or content size declared by a batch is trusted before the corresponding bytes
//! are present. For a batch of `size` bytes and a caller's `decoded_bytes_max`:
//!
//! - [`Batch::verify`](crate::Batch::verify), [`BatchHeader::decode`](crate::BatchHeader::decode)
//!   and [`batches`](crate::batches) allocate nothing.
//! - [`Batch::iter_records`](crate::Batch::iter_records) decompresses into at most 2 x
//!   `decoded_bytes_max` (the buffer doubles as output arrives, and both buffers exist during the
//!   move) plus [`CODEC_BYTES_MAX`]. It then holds `decoded_bytes_max` and the current record.
//! - [`Batch::records`](crate::Batch::records) also holds the structs of all records: at most
//!   [`STRUCT_BYTES_PER_DECODED_BYTE`] x the decoded bytes, reached only by records that consist of
//!   empty headers. Keys and values are slices of the decoded bytes, not copies.
//! - [`Batch::validate`](crate::Batch::validate) needs as much as `iter_records`, or, when
//!   streaming, the window plus [`CODEC_BYTES_MAX`]. Correcting the header copies the batch.
//!
//! `tests/allocation.rs` measures the first three with a counting allocator.

/// Maximum batch size. The length field is a signed 32-bit number that excludes the first 12 bytes.
pub const BATCH_BYTES_MAX: usize = i32::MAX as usize;

/// Maximum number of offsets that one filler covers. The offset delta is a signed 32-bit number,
/// and some clients add 1 to it.
pub const FILLER_OFFSETS_MAX: u64 = i32::MAX as u64;

/// Minimum size of an encoded record: one byte each for length, attributes, timestamp delta, offset
/// delta, key length, value length and header count. Bounds the allocation that a record count can
/// cause.
pub const RECORD_BYTES_MIN: usize = 7;

/// Minimum size of an encoded header: two one-byte lengths. Bounds the allocation that a header
/// count can cause.
pub const HEADER_BYTES_MIN: usize = 2;

/// Maximum memory that the decoded structs take per byte of uncompressed record data. A `Header`
/// takes 56 bytes and is encoded in at least 2. A `StoredRecord` takes 104 bytes and is encoded in
/// at least 7.
pub const STRUCT_BYTES_PER_DECODED_BYTE: usize = 28;

/// Maximum memory of a decompressor besides its output. LZ4 with linked 4 MiB blocks holds one
/// compressed block, two decompressed blocks and a 64 KiB window. Gzip needs about 64 KiB, zstd
/// about 160 KiB (its output is its window), and snappy none.
pub const CODEC_BYTES_MAX: usize = 3 * 4 * 1024 * 1024 + 64 * 1024 + 256 * 1024;

/// Initial size of a decompression buffer, as a multiple of the compressed size. Text and JSON
/// usually compress to a quarter or less, so at most one to three doublings follow.
pub(crate) const INITIAL_OUTPUT_RATIO: usize = 4;

/// A zstd frame's declared content size is trusted for the initial buffer up to this compression
/// ratio, which ordinary records do not exceed.
pub(crate) const ZSTD_LIKELY_RATIO_MAX: usize = 64;

/// Minimum initial size of a decompression buffer. Below this, doubling costs more than it saves.
pub(crate) const INITIAL_OUTPUT_BYTES_MIN: usize = 4 * 1024;

/// Maximum expansion of a snappy block: a 3-byte copy produces up to 64 bytes. A block that
/// declares more is corrupt, which bounds the allocation.
pub(crate) const SNAPPY_RATIO_MAX: usize = 22;

/// Largest zstd window, as a power of two. Kafka's consumers reject larger ones.
pub const ZSTD_WINDOW_LOG_MAX: u32 = 27;

/// Maximum number of bytes that are decompressed into one buffer to read the records' timestamps.
///
/// The timestamps are read in two cases. The first is a lookup by time, which streams a larger
/// batch instead of buffering it. The second is a batch whose producer has left the maximum
/// timestamp unset. Such producers limit their batches to 1 MB by default, far below this limit.
pub(crate) const TIMESTAMP_SCAN_BYTES_MAX: usize = 16 * 1024 * 1024;
