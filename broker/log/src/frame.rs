//! Framing of a log's small files and of the tier's objects: magic, version, payload length,
//! CRC-32C of those fields and the payload, then the payload. Numbers are little-endian.

use crate::checksum::{crc32c, crc32c_append};
use crate::files::FieldReader;

/// Size of the header that precedes the payload.
const HEADER_BYTES: usize = 16;
const VERSION: u32 = 1;

/// The error of decoding a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    /// The input is shorter than a frame header.
    #[error("{got} bytes are too short for a frame")]
    TooShort {
        /// Input length in bytes.
        got: usize,
    },
    /// The frame belongs to another kind of file.
    #[error("the magic number is wrong")]
    Magic,
    /// The frame was written by a newer release.
    #[error("version {got} is not supported (expected {VERSION}): use a newer release")]
    Version { got: u32 },
    /// The frame is truncated or has trailing bytes.
    #[error("payload has {got} bytes, expected {expected}")]
    Length {
        /// Actual payload length.
        got: usize,
        /// Payload length according to the header.
        expected: u32,
    },
    #[error("the checksum does not match")]
    Checksum,
}

/// Wraps a payload of less than 4 GiB in a frame.
pub fn frame(magic: [u8; 4], payload: &[u8]) -> Vec<u8> {
    let length = u32::try_from(payload.len()).expect("frames are bounded");
    let mut bytes = Vec::with_capacity(HEADER_BYTES + payload.len());
    bytes.extend_from_slice(&magic);
    bytes.extend_from_slice(&VERSION.to_le_bytes());
    bytes.extend_from_slice(&length.to_le_bytes());
    let crc = crc32c_append(crc32c(&bytes), payload);
    bytes.extend_from_slice(&crc.to_le_bytes());
    bytes.extend_from_slice(payload);
    bytes
}

/// Verifies a frame that fills `bytes` exactly and returns its payload.
pub fn unframe(magic: [u8; 4], bytes: &[u8]) -> Result<&[u8], FrameError> {
    let got = bytes.len();
    let too_short = FrameError::TooShort { got };
    let (header, payload) = bytes.split_at_checked(HEADER_BYTES).ok_or(too_short)?;
    let (header, crc) = header.split_at(HEADER_BYTES - 4);
    let mut fields = FieldReader(header);
    if fields.array() != Some(magic) {
        return Err(FrameError::Magic);
    }
    let version = fields.u32().ok_or(too_short)?;
    if version != VERSION {
        return Err(FrameError::Version { got: version });
    }
    let expected = fields.u32().ok_or(too_short)?;
    if expected as usize != payload.len() {
        let got = payload.len();
        return Err(FrameError::Length { got, expected });
    }
    let expected = crc32c_append(crc32c(header), payload);
    if FieldReader(crc).u32() == Some(expected) {
        Ok(payload)
    } else {
        Err(FrameError::Checksum)
    }
}
