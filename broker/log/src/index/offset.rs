//! Entry of `<base offset>.index`: maps a batch's offset to its position in the segment.

use crate::checksum::crc32c;
use crate::files::FieldReader;

/// The batch at `relative_offset` from the segment's base offset starts at byte `position`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct OffsetEntry {
    pub(crate) relative_offset: u32,
    pub(crate) position: u32,
}

impl OffsetEntry {
    pub(crate) const BYTES: usize = 12;

    pub(crate) fn encode(self, into: &mut Vec<u8>) {
        let mut fields = [0; 8];
        let (offset, position) = fields.split_at_mut(4);
        offset.copy_from_slice(&self.relative_offset.to_le_bytes());
        position.copy_from_slice(&self.position.to_le_bytes());
        into.extend_from_slice(&fields);
        into.extend_from_slice(&crc32c(&fields).to_le_bytes());
    }

    /// Returns `None` on a checksum mismatch. An all-zero entry never passes, because the CRC of
    /// zeros is not zero.
    pub(crate) fn decode(bytes: &[u8]) -> Option<OffsetEntry> {
        let (fields, crc) = bytes.split_at_checked(8)?;
        if FieldReader(crc).u32()? != crc32c(fields) {
            return None;
        }
        let mut fields = FieldReader(fields);
        Some(OffsetEntry {
            relative_offset: fields.u32()?,
            position: fields.u32()?,
        })
    }
}
