//! Snappy in the framing of Java's `SnappyOutputStream`: a 16-byte header, then blocks of at most
//! 32 KiB, each prefixed with its compressed size.

use std::{io, iter, mem};

use crate::limits::SNAPPY_RATIO_MAX;
use crate::{Compression, RecordError};

/// Magic, then version 1 and lowest compatible version 1, both big-endian.
const HEAD: [u8; 16] = *b"\x82SNAPPY\0\0\0\0\x01\0\0\0\x01";

/// The first eight bytes of the header. Readers ignore the two versions, which have never changed.
const MAGIC: &[u8] = b"\x82SNAPPY\0";

/// Uncompressed bytes per block: the Java stream's default.
const BLOCK_BYTES: usize = 32 * 1024;

/// Compresses and frames the input, and appends it to `out`.
pub(crate) fn compress(plain: &[u8], out: &mut Vec<u8>) -> io::Result<()> {
    let mut encoder = snap::raw::Encoder::new();
    let mut block = vec![0; snap::raw::max_compress_len(plain.len().min(BLOCK_BYTES))];
    out.extend_from_slice(&HEAD);
    for chunk in plain.chunks(BLOCK_BYTES) {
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
pub(crate) fn decompress(packed: &[u8], max: usize) -> Result<Option<Vec<u8>>, RecordError> {
    let mut size = 0usize;
    for block in blocks(packed) {
        size = size.saturating_add(plain_size(block?)?);
    }
    if size > max {
        return Ok(None);
    }
    let mut out = vec![0; size];
    let mut room = out.as_mut_slice();
    for block in blocks(packed) {
        let written = snap::raw::Decoder::new()
            .decompress(block?, room)
            .map_err(|error| damaged(&error.to_string()))?;
        room = &mut room[written..];
    }
    Ok(Some(out))
}

/// Returns a reader that decompresses one block at a time.
pub(crate) fn stream(packed: &[u8], block_bytes_max: usize) -> Result<impl io::Read, RecordError> {
    for block in blocks(packed) {
        if plain_size(block?)? > block_bytes_max {
            let max = block_bytes_max;
            return Err(RecordError::DecodedTooLarge { max });
        }
    }
    Ok(Stream {
        blocks: blocks(packed),
        plain: io::Cursor::default(),
    })
}

struct Stream<B> {
    blocks: B,
    plain: io::Cursor<Vec<u8>>,
}

impl<'a, B: Iterator<Item = Result<&'a [u8], RecordError>>> io::Read for Stream<B> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        while self.plain.position() == self.plain.get_ref().len() as u64 {
            self.plain = io::Cursor::default();
            let Some(block) = self.blocks.next() else {
                return Ok(0);
            };
            let block = block.map_err(io::Error::other)?;
            self.plain = io::Cursor::new(snap::raw::Decoder::new().decompress_vec(block)?);
        }
        self.plain.read(out)
    }
}

/// Returns a block's declared uncompressed size, if its length makes that possible.
fn plain_size(block: &[u8]) -> Result<usize, RecordError> {
    let size = snap::raw::decompress_len(block).map_err(|error| damaged(&error.to_string()))?;
    if size > block.len().saturating_mul(SNAPPY_RATIO_MAX) {
        return Err(damaged("block declares more output than its bytes can produce"));
    }
    Ok(size)
}

/// Iterates over the blocks of a framed stream, or yields unframed input as one block. Ends after
/// the first error.
fn blocks(packed: &[u8]) -> impl Iterator<Item = Result<&[u8], RecordError>> {
    let framed = packed.starts_with(MAGIC);
    let mut rest = match framed {
        true => packed.get(HEAD.len()..).unwrap_or_default(),
        false => packed,
    };
    iter::from_fn(move || {
        let all = mem::take(&mut rest);
        if all.is_empty() {
            return None;
        }
        if !framed {
            return Some(Ok(all));
        }
        let cut = all
            .split_first_chunk::<4>()
            .and_then(|(size, behind)| behind.split_at_checked(u32::from_be_bytes(*size) as usize));
        let Some((block, behind)) = cut else {
            return Some(Err(damaged("block is truncated")));
        };
        rest = behind;
        Some(Ok(block))
    })
}

fn damaged(reason: &str) -> RecordError {
    Compression::Snappy.damaged(reason)
}
