//! Encoding of journal frames, each made durable by one sync, and of the block header.

use crate::PartitionKey;
use crate::checksum::crc32c;
use crate::files::FieldReader;
use crate::frame::{FrameError, frame, unframe};
use headwater_record::Offset;
use std::ops::Range;
use uuid::Uuid;

pub(super) const HEADER_BYTES: usize = 64;
/// Frames start at multiples of this.
pub(super) const ALIGN_BYTES: usize = 64;
const ITEM_BYTES: usize = 56;
const BLOCK_MAGIC: [u8; 4] = *b"HWJB";
const MAGIC: [u8; 3] = *b"HWJ";
const VERSION: u8 = 1;
/// Size of a block header without padding: the 16-byte header of the generic file framing
/// (`crate::frame`), followed by the 8-byte salt.
const BLOCK_FRAME_BYTES: usize = 24;
const KIND_RUN: u32 = 1;
const KIND_FORGET: u32 = 2;

/// A frame under construction.
pub(super) struct FrameBuilder {
    /// Starts with space for the header.
    bytes: Vec<u8>,
    item_count: u32,
}

impl Default for FrameBuilder {
    fn default() -> FrameBuilder {
        FrameBuilder {
            bytes: vec![0; HEADER_BYTES],
            item_count: 0,
        }
    }
}

impl FrameBuilder {
    /// Adds the bytes at `position` of a segment. `end` is the log end offset after them.
    pub(super) fn push_run(
        &mut self,
        key: PartitionKey,
        base: Offset,
        position: u64,
        end: Offset,
        bytes: &[u8],
    ) {
        let len = u32::try_from(bytes.len()).expect("runs are small");
        self.push_item(key, KIND_RUN, len, [base.get(), position, end.get()]);
        self.bytes.extend_from_slice(bytes);
    }

    /// Adds an item that invalidates this partition's data in earlier frames.
    pub(super) fn push_forget(&mut self, key: PartitionKey) {
        self.push_item(key, KIND_FORGET, 0, [0; 3]);
    }

    fn push_item(&mut self, key: PartitionKey, kind: u32, len: u32, numbers: [u64; 3]) {
        let bytes = &mut self.bytes;
        bytes.extend_from_slice(key.topic.as_bytes());
        for number in [key.index, kind, len, 0] {
            bytes.extend_from_slice(&number.to_le_bytes());
        }
        for number in numbers {
            bytes.extend_from_slice(&number.to_le_bytes());
        }
        self.item_count += 1;
    }

    pub(super) fn is_empty(&self) -> bool {
        self.item_count == 0
    }

    /// Returns the size of the frame, including padding.
    pub(super) fn len(&self) -> u64 {
        self.bytes.len().next_multiple_of(ALIGN_BYTES) as u64
    }

    /// Returns the encoded frame.
    pub(super) fn finish(self, salt: u64, number: u64, live_from: u64) -> Vec<u8> {
        let FrameBuilder {
            mut bytes,
            item_count: items,
        } = self;
        let payload =
            u32::try_from(bytes.len() - HEADER_BYTES).expect("a frame is smaller than 4 GiB");
        let mut header = Vec::with_capacity(HEADER_BYTES);
        header.extend_from_slice(&MAGIC);
        header.push(VERSION);
        header.extend_from_slice(&number.to_le_bytes());
        header.extend_from_slice(&live_from.to_le_bytes());
        header.extend_from_slice(&payload.to_le_bytes());
        header.extend_from_slice(&items.to_le_bytes());
        header.extend_from_slice(&salt.to_le_bytes());
        let (_, rest) = bytes.split_at_mut(4);
        for (to, from) in rest.iter_mut().zip(header) {
            *to = from;
        }
        let crc = crc32c(rest).to_le_bytes();
        for (to, from) in bytes.iter_mut().zip(crc) {
            *to = from;
        }
        bytes.resize(bytes.len().next_multiple_of(ALIGN_BYTES), 0);
        bytes
    }
}

/// The header of a verified frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct FrameHeader {
    pub(super) version: u8,
    pub(super) number: u64,
    /// Frames numbered below this were obsolete when this one was written.
    pub(super) live_from: u64,
    /// Size of the frame without padding.
    pub(super) len: usize,
}

/// Returns the header of the frame at the front of `bytes`, if it belongs to this journal and
/// passes verification.
pub(super) fn parse_header(bytes: &[u8], salt: u64) -> Option<FrameHeader> {
    // Check the magic first: crash recovery calls this at every aligned position of a journal that
    // may be hundreds of MiB.
    if bytes.get(4..7) != Some(&MAGIC) {
        return None;
    }
    let mut fields = FieldReader(bytes);
    let crc = fields.u32()?;
    let [_, _, _, version] = fields.array()?;
    let (number, live_from) = (fields.u64()?, fields.u64()?);
    let len = HEADER_BYTES.checked_add(fields.u32()? as usize)?;
    let (_items, frame_salt) = (fields.u32()?, fields.u64()?);
    let covered = bytes.get(4..len)?;
    let header = FrameHeader {
        version,
        number,
        live_from,
        len,
    };
    (frame_salt == salt && crc32c(covered) == crc).then_some(header)
}

impl FrameHeader {
    /// Returns whether this release supports the frame's version.
    pub(super) fn is_supported(&self) -> bool {
        self.version == VERSION
    }
}

/// One entry of a frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Item {
    Run(Run),
    Forget { key: PartitionKey },
}

/// A contiguous range of a segment's bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Run {
    pub(super) key: PartitionKey,
    /// Base offset of the segment.
    pub(super) base: Offset,
    /// Position of the bytes in the segment.
    pub(super) position: u64,
    /// Log end offset after these bytes.
    pub(super) end: Offset,
    /// Range of the bytes within the frame.
    pub(super) bytes: Range<usize>,
}

/// Parses the items of a verified frame. Returns `None` if they are malformed.
pub(super) fn parse_items(frame: &[u8]) -> Option<Vec<Item>> {
    let mut items = Vec::new();
    let mut at = HEADER_BYTES;
    while at < frame.len() {
        let mut fields = FieldReader(frame.get(at..)?);
        at += ITEM_BYTES;
        let topic = Uuid::from_bytes(fields.array()?);
        let (index, kind, len, _) = (fields.u32()?, fields.u32()?, fields.u32()?, fields.u32()?);
        let key = PartitionKey { topic, index };
        let (base, position, end) = (fields.offset()?, fields.u64()?, fields.offset()?);
        let bytes = at..at.checked_add(len as usize)?;
        frame.get(bytes.clone())?;
        at = bytes.end;
        items.push(match kind {
            KIND_RUN => Item::Run(Run {
                key,
                base,
                position,
                end,
                bytes,
            }),
            KIND_FORGET => Item::Forget { key },
            _ => return None,
        });
    }
    Some(items)
}

/// The header stored at both the start and the end of a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct BlockHeader {
    /// Random value that every frame of the block repeats, so that record data cannot be mistaken
    /// for a frame.
    pub(super) salt: u64,
}

impl BlockHeader {
    pub(super) fn encode(self) -> Vec<u8> {
        let mut bytes = frame(BLOCK_MAGIC, &self.salt.to_le_bytes());
        bytes.resize(HEADER_BYTES, 0);
        bytes
    }

    /// Returns `Ok(None)` if there is no valid header.
    pub(super) fn decode(bytes: &[u8]) -> Result<Option<BlockHeader>, FrameError> {
        let Some(bytes) = bytes.get(..BLOCK_FRAME_BYTES) else {
            return Ok(None);
        };
        match unframe(BLOCK_MAGIC, bytes) {
            Ok(payload) => Ok(FieldReader(payload).u64().map(|salt| BlockHeader { salt })),
            Err(error @ FrameError::Version { .. }) => Err(error),
            Err(_) => Ok(None),
        }
    }
}
