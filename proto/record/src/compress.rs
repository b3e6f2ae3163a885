//! The compression codecs. Each compresses a whole buffer, and decompresses within a size limit.

use std::fmt;
use std::io::{self, BufRead, BufReader, Read, Write};

use bytes::Bytes;
use flate2::read::MultiGzDecoder;
use flate2::write::GzEncoder;
use lz4_flex::frame::{BlockMode, BlockSize, FrameDecoder, FrameEncoder, FrameInfo};
use zstd::zstd_safe::{self, DCtx, zstd_sys::ZSTD_ErrorCode};

use crate::limits::{
    INITIAL_OUTPUT_BYTES_MIN, INITIAL_OUTPUT_RATIO, ZSTD_LIKELY_RATIO_MAX, ZSTD_WINDOW_LOG_MAX,
};
use crate::{RecordError, snappy};

/// The compression codec of a batch's records. The numbers are Kafka's and never change.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub enum Compression {
    /// No compression.
    #[default]
    None = 0,
    /// RFC 1952, level 6.
    Gzip = 1,
    /// Snappy in the framing of Java's `SnappyOutputStream`. A raw snappy block is also accepted.
    Snappy = 2,
    /// LZ4 frames of independent 64 KiB blocks.
    Lz4 = 3,
    /// RFC 8878, level 3.
    Zstd = 4,
}

/// The default of both Kafka and zstd.
const ZSTD_LEVEL: i32 = 3;

/// The first four bytes of an LZ4 frame. Legacy and skippable frames have other magic numbers.
const LZ4_MAGIC: [u8; 4] = 0x184D_2204_u32.to_le_bytes();

const ZSTD_MAGIC: [u8; 4] = 0xFD2F_B528_u32.to_le_bytes();

/// Size of the output buffer of a streaming decompressor.
const STREAM_BUFFER_BYTES: usize = 64 * 1024;

impl Compression {
    /// Returns the codec in the low three attribute bits, if it is known.
    pub(crate) fn from_bits(attributes: u16) -> Option<Compression> {
        match attributes & 0b111 {
            0 => Some(Compression::None),
            1 => Some(Compression::Gzip),
            2 => Some(Compression::Snappy),
            3 => Some(Compression::Lz4),
            4 => Some(Compression::Zstd),
            _ => None,
        }
    }

    /// Compresses the input and appends it to `out`.
    pub(crate) fn compress(
        self,
        uncompressed: &[u8],
        out: &mut Vec<u8>,
    ) -> Result<(), RecordError> {
        match self {
            Compression::None => out.write_all(uncompressed),
            Compression::Gzip => gzip(uncompressed, out),
            Compression::Snappy => snappy::compress(uncompressed, out),
            Compression::Lz4 => lz4(uncompressed, out),
            Compression::Zstd => zstd(uncompressed, out),
        }
        .map_err(|error| RecordError::Compressor {
            codec: self,
            reason: error.to_string(),
        })
    }

    /// Decompresses to at most `max` bytes. See [`crate::limits`] for the memory used.
    pub(crate) fn decompress(self, compressed: Bytes, max: usize) -> Result<Bytes, RecordError> {
        let uncompressed = match self {
            Compression::None if compressed.len() > max => None,
            Compression::None => return Ok(compressed),
            Compression::Gzip => {
                self.read_bounded(MultiGzDecoder::new(&compressed[..]), &compressed, max)?
            }
            Compression::Snappy => snappy::decompress(&compressed, max)?,
            Compression::Lz4 if !compressed.starts_with(&LZ4_MAGIC) => {
                return Err(self.corruption_error("not an LZ4 frame"));
            }
            Compression::Lz4 => {
                self.read_bounded(FrameDecoder::new(&compressed[..]), &compressed, max)?
            }
            Compression::Zstd => decompress_zstd(&compressed, max)?,
        };
        uncompressed
            .map(Bytes::from)
            .ok_or(RecordError::DecodedTooLarge { max })
    }

    /// The decompressed bytes as a stream, for a frame that passed [`Compression::check_frame`].
    pub(crate) fn stream(
        self,
        compressed: &[u8],
        window_bytes_max: usize,
    ) -> Result<Box<dyn BufRead + '_>, RecordError> {
        let damaged = |error: io::Error| self.corruption_error(&error.to_string());
        Ok(match self {
            Compression::None => Box::new(compressed),
            Compression::Gzip => {
                let decoder = MultiGzDecoder::new(compressed);
                Box::new(BufReader::with_capacity(STREAM_BUFFER_BYTES, decoder))
            }
            Compression::Snappy => {
                let decoder = snappy::stream(compressed, window_bytes_max)?;
                Box::new(BufReader::with_capacity(STREAM_BUFFER_BYTES, decoder))
            }
            Compression::Lz4 => Box::new(FrameDecoder::new(compressed)),
            Compression::Zstd => {
                let mut decoder = zstd::Decoder::with_buffer(compressed).map_err(damaged)?;
                let window_log = window_bytes_max.max(1).ilog2().min(ZSTD_WINDOW_LOG_MAX);
                decoder.window_log_max(window_log).map_err(damaged)?;
                Box::new(BufReader::with_capacity(STREAM_BUFFER_BYTES, decoder))
            }
        })
    }

    /// Rejects frames that our decoders read but Kafka's Java consumer does not.
    pub(crate) fn check_frame(self, compressed: &[u8]) -> Result<(), RecordError> {
        let checked = match self {
            Compression::Snappy if compressed.is_empty() => Err("it is empty"),
            Compression::None | Compression::Gzip | Compression::Snappy => Ok(()),
            Compression::Lz4 => check_lz4_frame(compressed),
            Compression::Zstd => check_zstd_window(compressed),
        };
        checked.map_err(|reason| self.corruption_error(reason))
    }

    /// Reads to the end. Returns `None` if the output exceeds `max` bytes.
    fn read_bounded(
        self,
        mut reader: impl Read,
        compressed: &[u8],
        max: usize,
    ) -> Result<Option<Vec<u8>>, RecordError> {
        let damaged = |error: io::Error| self.corruption_error(&error.to_string());
        let mut out = Vec::with_capacity(initial_capacity(compressed.len(), max));
        loop {
            let start = out.len();
            if start >= max {
                let more = reader.read(&mut [0]).map_err(damaged)?;
                return Ok((more == 0).then_some(out));
            }
            if start == out.capacity() {
                out.reserve_exact(start.max(INITIAL_OUTPUT_BYTES_MIN).min(max - start));
            }
            let capacity = (out.capacity() - start).min(max - start);
            let mut limited = (&mut reader).take(capacity as u64);
            if limited.read_to_end(&mut out).map_err(damaged)? < capacity {
                return Ok(Some(out));
            }
        }
    }

    /// Builds the error for corrupt compressed data.
    pub(crate) fn corruption_error(self, reason: &str) -> RecordError {
        RecordError::Compressed {
            codec: self,
            reason: reason.to_owned(),
        }
    }
}

impl fmt::Display for Compression {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Compression::None => "none",
            Compression::Gzip => "gzip",
            Compression::Snappy => "snappy",
            Compression::Lz4 => "lz4",
            Compression::Zstd => "zstd",
        })
    }
}

/// Checks that an LZ4 frame has independent blocks and an end mark.
fn check_lz4_frame(compressed: &[u8]) -> Result<(), &'static str> {
    const CONTENT_CHECKSUM: u8 = 1 << 2;
    const CONTENT_SIZE: u8 = 1 << 3;
    const BLOCK_CHECKSUMS: u8 = 1 << 4;
    const INDEPENDENT_BLOCKS: u8 = 1 << 5;
    const UNCOMPRESSED_BLOCK: u32 = 1 << 31;
    const TRUNCATED: &str = "the frame is truncated";
    let Some([flags, _block_size, rest @ ..]) = compressed.strip_prefix(&LZ4_MAGIC) else {
        return Err("not an LZ4 frame");
    };
    if flags & INDEPENDENT_BLOCKS == 0 {
        return Err("blocks are linked; Kafka's consumers need independent blocks");
    }
    let bytes_if = |flag: u8, bytes: usize| if flags & flag == 0 { 0 } else { bytes };
    // The descriptor ends with a checksum of one byte.
    let mut rest = rest.get(bytes_if(CONTENT_SIZE, 8) + 1..).ok_or(TRUNCATED)?;
    loop {
        let (size, after) = rest.split_first_chunk().ok_or(TRUNCATED)?;
        let size = (u32::from_le_bytes(*size) & !UNCOMPRESSED_BLOCK) as usize;
        if size == 0 {
            let checksum = after.get(..bytes_if(CONTENT_CHECKSUM, 4));
            return checksum.map(drop).ok_or(TRUNCATED);
        }
        let next = size + bytes_if(BLOCK_CHECKSUMS, 4);
        rest = after.get(next..).ok_or(TRUNCATED)?;
    }
}

fn check_zstd_window(compressed: &[u8]) -> Result<(), &'static str> {
    const SINGLE_SEGMENT: u8 = 1 << 5;
    /// The largest allowed window descriptor byte. Its upper five bits hold the base-2 logarithm of
    /// the window size minus 10, and its lower three bits a mantissa.
    const WINDOW_MAX: u8 = (ZSTD_WINDOW_LOG_MAX as u8 - 10) << 3;
    match compressed.strip_prefix(&ZSTD_MAGIC) {
        Some([flags, window, ..]) if flags & SINGLE_SEGMENT == 0 && *window > WINDOW_MAX => {
            Err("the window exceeds 128 MiB, the limit of Kafka's consumers")
        }
        _ => Ok(()),
    }
}

fn gzip(uncompressed: &[u8], out: &mut Vec<u8>) -> io::Result<()> {
    let mut encoder = GzEncoder::new(out, flate2::Compression::default());
    encoder.write_all(uncompressed)?;
    encoder.finish().map(drop)
}

/// Compresses into an LZ4 frame with independent blocks, the only kind that Kafka's Java client
/// reads.
fn lz4(uncompressed: &[u8], out: &mut Vec<u8>) -> io::Result<()> {
    let info = FrameInfo::new()
        .block_size(BlockSize::Max64KB)
        .block_mode(BlockMode::Independent);
    let mut encoder = FrameEncoder::with_frame_info(info, out);
    encoder.write_all(uncompressed)?;
    encoder.finish().map(drop).map_err(io::Error::from)
}

fn zstd(uncompressed: &[u8], out: &mut Vec<u8>) -> io::Result<()> {
    let mut encoder = zstd::stream::write::Encoder::new(out, ZSTD_LEVEL)?;
    encoder.set_pledged_src_size(Some(uncompressed.len() as u64))?;
    encoder.write_all(uncompressed)?;
    encoder.finish().map(drop)
}

/// Decompresses zstd data. Returns `None` if the output exceeds `max` bytes.
///
/// Each attempt is a single call in which the output buffer also serves as the window. The window
/// size that the frame declares (up to 128 MiB at the levels that Kafka allows) therefore causes no
/// allocation. If the output does not fit, the next attempt has four times the capacity.
fn decompress_zstd(compressed: &[u8], max: usize) -> Result<Option<Vec<u8>>, RecordError> {
    let output_too_small_code =
        (ZSTD_ErrorCode::ZSTD_error_dstSize_tooSmall as usize).wrapping_neg();
    let mut context = DCtx::create();
    let mut capacity = initial_zstd_capacity(compressed, max);
    loop {
        let mut out = Vec::with_capacity(capacity);
        match context.decompress(&mut out, compressed) {
            Ok(_) => return Ok(Some(out)),
            Err(code) if code == output_too_small_code && capacity < max => {
                capacity = capacity.saturating_mul(4).min(max);
            }
            Err(code) if code == output_too_small_code => return Ok(None),
            Err(code) => {
                return Err(Compression::Zstd.corruption_error(zstd_safe::get_error_name(code)));
            }
        }
    }
}

/// Returns the frame's declared content size, capped at a plausible compression ratio.
fn initial_zstd_capacity(compressed: &[u8], max: usize) -> usize {
    let declared_size = zstd_safe::get_frame_content_size(compressed).ok().flatten();
    let Some(declared_size) = declared_size.and_then(|size| usize::try_from(size).ok()) else {
        return initial_capacity(compressed.len(), max);
    };
    let plausible_size_max = compressed.len().saturating_mul(ZSTD_LIKELY_RATIO_MAX);
    declared_size
        .min(plausible_size_max)
        .max(INITIAL_OUTPUT_BYTES_MIN)
        .min(max)
}

fn initial_capacity(compressed_len: usize, max: usize) -> usize {
    compressed_len
        .saturating_mul(INITIAL_OUTPUT_RATIO)
        .max(INITIAL_OUTPUT_BYTES_MIN)
        .min(max)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The test vector was compressed at level 22 and declares a window of 128 MiB.
    #[test]
    fn a_zstd_window_reserves_no_memory() {
        let batch = include_bytes!("../tests/vectors/large-zstd-22.batch");
        let compressed = &batch[crate::BatchHeader::SIZE_BYTES..];
        let mut context = DCtx::create();
        let mut out = Vec::with_capacity(1 << 20);
        context
            .decompress(&mut out, compressed)
            .expect("it decompresses");
        assert!(out.len() > 70_000);
        assert!(context.sizeof() <= 256 * 1024, "{} bytes", context.sizeof());
    }
}
