//! The metadata log's frames: a length, a checksum, a number, and a message.

use headwater_log::{crc32c, crc32c_append};

use crate::limits::{IMAGE_BYTES_MAX, QUORUM_ENTRY_OVERHEAD_BYTES};

/// Size of a frame header: message length (u32), CRC-32C (u32) of the rest of the frame, and number
/// (u64). Little-endian.
pub(crate) const FRAME_HEADER_BYTES: usize = 16;
/// Size of the file header: magic, format version (u32), generation (u64) and CRC-32C (u32).
pub(super) const FILE_HEADER_BYTES: usize = 24;
const MAGIC: &[u8; 8] = b"HWMETALG";

/// The format version of a metadata log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Format {
    /// A standalone broker's log. A frame's number is the image's revision after it.
    Standalone = 1,
    /// One broker's copy of the Raft log. A frame's number is its Raft index.
    Quorum = 2,
}

impl Format {
    /// The newest format that this build can read.
    pub(super) const NEWEST: Format = Format::Quorum;

    pub(super) fn from_version(version: u32) -> Option<Format> {
        [Format::Standalone, Format::Quorum]
            .into_iter()
            .find(|format| *format as u32 == version)
    }
}

/// A frame whose checksum has been verified.
pub(crate) struct Frame<'a> {
    pub(crate) number: u64,
    pub(crate) message: &'a [u8],
}

impl Frame<'_> {
    pub(super) fn len(&self) -> usize {
        FRAME_HEADER_BYTES + self.message.len()
    }
}

/// Appends a frame to `bytes`.
pub(crate) fn push_frame(bytes: &mut Vec<u8>, number: u64, message: &[u8]) {
    let len = u32::try_from(message.len()).expect("messages are bounded below 4 GiB");
    bytes.extend(len.to_le_bytes());
    bytes.extend(frame_crc(len, number, message).to_le_bytes());
    bytes.extend(number.to_le_bytes());
    bytes.extend(message);
}

/// Reads the frame at the start of `bytes`, or returns why it is invalid. Messages are never empty,
/// so a run of zero bytes is not a valid frame.
pub(super) fn read_frame(
    bytes: &[u8],
    message_bytes_max: usize,
) -> Result<Frame<'_>, &'static str> {
    let truncated = "a frame is truncated";
    let (len, rest) = bytes.split_first_chunk::<4>().ok_or(truncated)?;
    let (crc, rest) = rest.split_first_chunk::<4>().ok_or(truncated)?;
    let (number, rest) = rest.split_first_chunk::<8>().ok_or(truncated)?;
    let len = u32::from_le_bytes(*len);
    if len == 0 || len as usize > message_bytes_max {
        return Err("a frame's length is out of bounds");
    }
    let message = rest.get(..len as usize).ok_or(truncated)?;
    let number = u64::from_le_bytes(*number);
    if frame_crc(len, number, message) != u32::from_le_bytes(*crc) {
        return Err("a frame's CRC-32C differs");
    }
    Ok(Frame { number, message })
}

fn frame_crc(len: u32, number: u64, message: &[u8]) -> u32 {
    let crc = crc32c(&len.to_le_bytes());
    let crc = crc32c_append(crc, &number.to_le_bytes());
    crc32c_append(crc, message)
}

/// Encodes a new log: the header, and a snapshot as the first frame.
pub(super) fn new_log(format: Format, generation: u64, number: u64, snapshot: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    bytes.extend(MAGIC);
    bytes.extend((format as u32).to_le_bytes());
    bytes.extend(generation.to_le_bytes());
    bytes.extend(crc32c(&bytes).to_le_bytes());
    assert!(
        snapshot.len() <= IMAGE_BYTES_MAX + QUORUM_ENTRY_OVERHEAD_BYTES,
        "the limits on an image's parts bound its size"
    );
    push_frame(&mut bytes, number, snapshot);
    bytes
}

/// Reads a log's header and returns its format version and generation.
pub(super) fn read_header(bytes: &[u8]) -> Result<(u32, u64), &'static str> {
    let truncated = "the header is truncated";
    let (covered, rest) = bytes
        .split_at_checked(FILE_HEADER_BYTES - 4)
        .ok_or(truncated)?;
    let crc = rest.first_chunk::<4>().ok_or(truncated)?;
    let (magic, rest) = covered.split_first_chunk::<8>().ok_or(truncated)?;
    let (version, rest) = rest.split_first_chunk::<4>().ok_or(truncated)?;
    let generation = rest.first_chunk::<8>().ok_or(truncated)?;
    if magic != MAGIC {
        return Err("the file is not a metadata log");
    }
    if crc32c(covered) != u32::from_le_bytes(*crc) {
        return Err("the header's CRC-32C differs");
    }
    Ok((
        u32::from_le_bytes(*version),
        u64::from_le_bytes(*generation),
    ))
}
