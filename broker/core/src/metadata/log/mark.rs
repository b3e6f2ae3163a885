//! The sync mark: records how much of which log generation is durable, in two alternating slots.

use std::path::Path;
use std::sync::Arc;

use headwater_log::{Disk, DiskFile, crc32c};

use crate::metadata::error::MetadataError;

/// Distance between the slots, so that no sector or page holds both.
const SLOT_SPACING_BYTES: u64 = 4096;
/// Size of a slot: magic, format version (u32), sequence (u64), generation (u64), end (u64),
/// CRC-32C (u32). Little-endian.
const SLOT_BYTES: usize = 40;
const FORMAT_VERSION: u32 = 1;
const MAGIC: &[u8; 8] = b"HWMETAMK";

/// States that a log is durable up to `end`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct SyncMark {
    /// Incremented on every write. The lowest bit selects the slot.
    sequence: u64,
    /// Generation of the log that the mark applies to.
    pub(crate) generation: u64,
    /// Byte position in the log.
    pub(crate) end: u64,
}

/// The result of reading the mark file.
pub(crate) enum MarkState {
    /// There is no file, or neither slot can be read.
    Missing,
    /// The newest readable slot.
    Found {
        mark: SyncMark,
        /// The other slot cannot be read.
        slot_lost: bool,
    },
}

pub(crate) struct MarkFile {
    file: Arc<dyn DiskFile>,
    path: &'static Path,
    mark: SyncMark,
}

impl MarkFile {
    /// Opens and reads the file, creating it if it is missing.
    pub(crate) fn open(
        disk: &dyn Disk,
        path: &'static Path,
    ) -> Result<(MarkFile, MarkState), MetadataError> {
        let file = disk
            .open(path, true)
            .map_err(MetadataError::io("open", path))?;
        // Make an earlier process's unsynced writes durable before relying on them.
        file.sync().map_err(MetadataError::io("sync", path))?;
        let mut slots = [None, None];
        for (slot, position) in slots.iter_mut().zip([0, SLOT_SPACING_BYTES]) {
            let mut bytes = [0; SLOT_BYTES];
            let read = file.read_at_uncached(&mut bytes, position);
            let read = read.map_err(MetadataError::io("read", path))?;
            *slot = bytes.get(..read).and_then(read_slot);
        }
        let newest = slots.iter().flatten().max_by_key(|(_, mark)| mark.sequence);
        let Some(&(version, mark)) = newest else {
            let mark = SyncMark {
                sequence: 0,
                generation: 0,
                end: 0,
            };
            return Ok((MarkFile { file, path, mark }, MarkState::Missing));
        };
        if version > FORMAT_VERSION {
            return Err(MetadataError::UnsupportedVersion {
                path: path.to_owned(),
                version_kind: "format",
                found_version: version.into(),
                max_supported_version: FORMAT_VERSION.into(),
            });
        }
        let slot_lost = slots.iter().any(Option::is_none);
        Ok((
            MarkFile { file, path, mark },
            MarkState::Found { mark, slot_lost },
        ))
    }

    /// Returns the current mark.
    pub(crate) fn mark(&self) -> SyncMark {
        self.mark
    }

    /// Durably writes a new mark to the slot that does not hold the current one.
    pub(crate) fn write(&mut self, generation: u64, end: u64) -> Result<(), MetadataError> {
        let mark = SyncMark {
            sequence: self.mark.sequence + 1,
            generation,
            end,
        };
        let position = (mark.sequence % 2) * SLOT_SPACING_BYTES;
        self.file
            .write_at(&[&encode_slot(mark)], position)
            .map_err(MetadataError::io("write", self.path))?;
        self.file
            .sync()
            .map_err(MetadataError::io("sync", self.path))?;
        self.mark = mark;
        Ok(())
    }

    /// Writes the mark to both slots, so that it survives the loss of either slot.
    pub(crate) fn write_both(&mut self, generation: u64, end: u64) -> Result<(), MetadataError> {
        self.write(generation, end)?;
        self.write(generation, end)
    }
}

fn encode_slot(mark: SyncMark) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(SLOT_BYTES);
    bytes.extend(MAGIC);
    bytes.extend(FORMAT_VERSION.to_le_bytes());
    bytes.extend(mark.sequence.to_le_bytes());
    bytes.extend(mark.generation.to_le_bytes());
    bytes.extend(mark.end.to_le_bytes());
    bytes.extend(crc32c(&bytes).to_le_bytes());
    bytes
}

/// Decodes a slot into its format version and mark, if the checksum is valid.
fn read_slot(bytes: &[u8]) -> Option<(u32, SyncMark)> {
    let (covered, crc) = bytes.split_last_chunk::<4>()?;
    let (magic, rest) = covered.split_first_chunk::<8>()?;
    let (version, rest) = rest.split_first_chunk::<4>()?;
    let (sequence, rest) = rest.split_first_chunk::<8>()?;
    let (generation, rest) = rest.split_first_chunk::<8>()?;
    let end = rest.first_chunk::<8>()?;
    let valid = magic == MAGIC && crc32c(covered) == u32::from_le_bytes(*crc);
    let mark = SyncMark {
        sequence: u64::from_le_bytes(*sequence),
        generation: u64::from_le_bytes(*generation),
        end: u64::from_le_bytes(*end),
    };
    valid.then_some((u32::from_le_bytes(*version), mark))
}
