//! Encodes and decodes cursors. A cursor is state that a client keeps on behalf of the brokers, and
//! sends with its next call.
//!
//! It consists of its kind, a protobuf message and a CRC-32C of both. Any broker version may
//! receive it, so fields may be added to the message but never removed. The checksum detects
//! mistakes, not forgery: each call is authorised regardless of its cursor.

use bytes::Bytes;
use crc_fast::CrcAlgorithm;
use prost::Message;

use crate::limits::{CURSOR_BYTES_MAX, POLL_PARTITIONS_MAX};

#[derive(Clone, Copy)]
pub(crate) enum CursorKind {
    Produce = 1,
    Poll = 2,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum InvalidCursor {
    #[error("it is not from a response of this method; send it back unchanged, or omit it")]
    Malformed,
    #[error("it belongs to another topic; keep one cursor for each topic")]
    OtherTopic,
    #[error("it belongs to another group; keep one cursor for each member")]
    OtherGroup,
    #[error(
        "the member has more than {POLL_PARTITIONS_MAX} partitions; add members, or read fewer topics"
    )]
    TooManyPartitions,
}

pub(crate) fn checksum(bytes: &[u8]) -> u32 {
    crc_fast::checksum(CrcAlgorithm::Crc32Iscsi, bytes) as u32
}

pub(crate) fn encode(kind: CursorKind, message: &impl Message) -> Bytes {
    let mut bytes = vec![kind as u8];
    bytes.extend(message.encode_to_vec());
    bytes.extend(checksum(&bytes).to_le_bytes());
    bytes.into()
}

pub(crate) fn decode<M: Message + Default>(
    kind: CursorKind,
    bytes: &[u8],
) -> Result<M, InvalidCursor> {
    let (content, _) = bytes
        .split_last_chunk()
        .filter(|_| bytes.len() <= CURSOR_BYTES_MAX)
        .filter(|(content, crc)| checksum(content) == u32::from_le_bytes(**crc))
        .ok_or(InvalidCursor::Malformed)?;
    let message = content.strip_prefix(&[kind as u8]);
    message
        .and_then(|message| M::decode(message).ok())
        .ok_or(InvalidCursor::Malformed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_changed_or_truncated_cursor_and_one_of_another_kind_are_rejected() {
        let cursor = encode(CursorKind::Poll, &"state".to_owned());
        let read = |kind, bytes: &[u8]| decode::<String>(kind, bytes).ok();
        assert_eq!(read(CursorKind::Poll, &cursor).as_deref(), Some("state"));
        assert_eq!(read(CursorKind::Produce, &cursor), None);
        for index in 0..cursor.len() {
            let mut changed = cursor.to_vec();
            *changed.get_mut(index).expect("it is in range") ^= 1;
            assert_eq!(read(CursorKind::Poll, &changed), None);
            assert_eq!(read(CursorKind::Poll, &cursor.slice(..index)), None);
        }
    }
}
