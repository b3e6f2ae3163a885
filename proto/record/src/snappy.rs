//! Snappy in the framing of Java's `SnappyOutputStream`: a 16-byte header, then blocks of at most
//! 32 KiB, each prefixed with its compressed size.

use std::{io, iter, mem};

use crate::limits::SNAPPY_RATIO_MAX;
use crate::{Compression, RecordError};

/// Magic, then version 1 and lowest compatible version 1, both big-endian.
const HEADER: [u8; 16] = *b"\x82SNAPPY\0\0\0\0\x01\0\0\0\x01";

/// The first eight bytes of the header. Readers ignore the two versions, which have never changed.
const MAGIC: &[u8] = b"\x82SNAPPY\0";

/// Uncompressed bytes per block: the Java stream's default.
const BLOCK_BYTES: usize = 32 * 1024;

/// Compresses and frames the input, and appends it to `out`.
pub(crate) fn compress(uncompressed: &[u8], out: &mut Vec<u8>) -> io::Result<()> {
    let mut encoder = snap::raw::Encoder::new();
    let mut block = vec![0; snap::raw::max_compress_len(uncompressed.len().min(BLOCK_BYTES))];
    out.extend_from_slice(&HEADER);
    for chunk in uncompressed.chunks(BLOCK_BYTES) {
        let size = encoder
            .compress(chunk, &mut block)
            .map_err(io::Error::other)?;
        out.extend_from_slice(&(size as u32).to_be_bytes());
        out.extend_from_slice(&block[..size]);
    }
    Ok(())
}

/// Decompresses a framed stream, or a single raw block if the magic is absent. Returns `None` if
/// the output exceeds `max` bytes. Sums the declared block sizes first, to allocate only once.
pub(crate) fn decompress(compressed: &[u8], max: usize) -> Result<Option<Vec<u8>>, RecordError> {
    let mut size = 0usize;
    for block in blocks(compressed) {
        size = size.saturating_add(uncompressed_size(block?)?);
    }
    if size > max {
        return Ok(None);
    }
    let mut out = vec![0; size];
    let mut remaining = out.as_mut_slice();
    for block in blocks(compressed) {
        let written = snap::raw::Decoder::new()
            .decompress(block?, remaining)
            .map_err(|error| damaged(&error.to_string()))?;
        remaining = &mut remaining[written..];
    }
    Ok(Some(out))
}

/// Returns a reader that decompresses one block at a time.
pub(crate) fn stream(
    compressed: &[u8],
    block_bytes_max: usize,
) -> Result<impl io::Read, RecordError> {
    for block in blocks(compressed) {
        if uncompressed_size(block?)? > block_bytes_max {
            let max = block_bytes_max;
            return Err(RecordError::DecodedTooLarge { max });
        }
    }
    Ok(Stream {
        blocks: blocks(compressed),
        uncompressed: io::Cursor::default(),
    })
}

struct Stream<B> {
    blocks: B,
    uncompressed: io::Cursor<Vec<u8>>,
}

impl<'a, B: Iterator<Item = Result<&'a [u8], RecordError>>> io::Read for Stream<B> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        while self.uncompressed.position() == self.uncompressed.get_ref().len() as u64 {
            self.uncompressed = io::Cursor::default();
            let Some(block) = self.blocks.next() else {
                return Ok(0);
            };
            let block = block.map_err(io::Error::other)?;
            self.uncompressed = io::Cursor::new(snap::raw::Decoder::new().decompress_vec(block)?);
        }
        self.uncompressed.read(out)
    }
}

/// Returns a block's declared uncompressed size. Fails if a block of this length cannot expand to
/// that size.
fn uncompressed_size(block: &[u8]) -> Result<usize, RecordError> {
    let size = snap::raw::decompress_len(block).map_err(|error| damaged(&error.to_string()))?;
    if size > block.len().saturating_mul(SNAPPY_RATIO_MAX) {
        return Err(damaged(
            "block declares more output than its bytes can produce",
        ));
    }
    Ok(size)
}

/// Iterates over the blocks of a framed stream, or yields unframed input as one block. Ends after
/// the first error.
fn blocks(compressed: &[u8]) -> impl Iterator<Item = Result<&[u8], RecordError>> {
    let framed = compressed.starts_with(MAGIC);
    let mut rest = if framed {
        compressed.get(HEADER.len()..).unwrap_or_default()
    } else {
        compressed
    };
    iter::from_fn(move || {
        let all = mem::take(&mut rest);
        if all.is_empty() {
            return None;
        }
        if !framed {
            return Some(Ok(all));
        }
        let split = all
            .split_first_chunk::<4>()
            .and_then(|(size, after)| after.split_at_checked(u32::from_be_bytes(*size) as usize));
        let Some((block, after)) = split else {
            return Some(Err(damaged("block is truncated")));
        };
        rest = after;
        Some(Ok(block))
    })
}

fn damaged(reason: &str) -> RecordError {
    Compression::Snappy.corruption_error(reason)
}
