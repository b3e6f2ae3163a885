//! The segment that a pass is writing.

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use headwater_record::{Batch, Offset};

use super::update::Swap;
use super::{FillerMerger, PassError};
use crate::files::TEMPORARY;
use crate::index::SegmentIndex;
use crate::limits::{COMPACTION_UNSYNCED_BYTES_MAX, SEGMENT_BYTES_MAX};
use crate::planted::{self, Bug};
use crate::roll::create_empty;
use crate::segment::Segment;
use crate::segment_name::{CompactedName, SegmentName};
use crate::{Disk, DiskFile, LogEnv, LogError, PartitionKey};

/// Collects the filtered batches of consecutive segments in a temporary file.
pub(super) struct OutputSegment {
    pub(super) path: PathBuf,
    pub(super) offsets: Range<Offset>,
    file: Arc<dyn DiskFile>,
    fillers: FillerMerger,
    index: SegmentIndex,
    /// The batches after `written_bytes`.
    buffer: Vec<u8>,
    written_bytes: u64,
    synced_bytes: u64,
}

impl OutputSegment {
    pub(super) fn create(
        env: &LogEnv,
        key: PartitionKey,
        base: Offset,
        index_interval_bytes: u32,
    ) -> Result<OutputSegment, LogError> {
        let path = SegmentName::appended(base).path(key, TEMPORARY);
        Ok(OutputSegment {
            file: create_empty(env, &path)?,
            path,
            offsets: base..base,
            fillers: FillerMerger::default(),
            index: SegmentIndex::new(index_interval_bytes),
            buffer: Vec::new(),
            written_bytes: 0,
            synced_bytes: 0,
        })
    }

    pub(super) fn size_bytes(&self) -> u64 {
        self.written_bytes + self.buffer.len() as u64
    }

    pub(super) fn push(&mut self, batch: Batch) {
        self.offsets.end = batch.header().end_offset();
        for batch in self.fillers.push(batch) {
            self.append(&batch);
        }
    }

    /// Copies damaged bytes to the start of the output, without indexing them. The first valid
    /// batch follows at the offset `end`.
    pub(super) fn push_damage(&mut self, bytes: &[u8], end: Offset) {
        self.offsets.end = end;
        self.buffer.extend_from_slice(bytes);
    }

    fn append(&mut self, batch: &Batch) {
        let relative_offset = batch.header().base_offset.since(self.offsets.start);
        let position = self.size_bytes();
        self.index
            .add_batch(relative_offset, position, batch.max_timestamp_ms());
        self.buffer.extend_from_slice(batch.bytes());
    }

    /// Writes the buffered batches, if that leaves `free_bytes_min` on the disk. Returns their size.
    pub(super) fn write(&mut self, disk: &dyn Disk, free_bytes_min: u64) -> Result<u64, PassError> {
        let bytes = self.buffer.len() as u64;
        if bytes == 0 {
            return Ok(0);
        }
        if self.size_bytes() > SEGMENT_BYTES_MAX {
            return Err(PassError::SegmentTooLarge);
        }
        let space = disk.space().map_err(LogError::io("stat", &self.path))?;
        if space.free_bytes < free_bytes_min.saturating_add(bytes) {
            return Err(PassError::NoSpace);
        }
        let written = self.file.write_at(&[&self.buffer], self.written_bytes);
        written.map_err(LogError::io("write", &self.path))?;
        self.written_bytes += bytes;
        self.buffer.clear();
        if self.written_bytes - self.synced_bytes >= COMPACTION_UNSYNCED_BYTES_MAX {
            self.sync()?;
        }
        Ok(bytes)
    }

    fn sync(&mut self) -> Result<(), LogError> {
        self.synced_bytes = self.written_bytes;
        self.file.sync().map_err(LogError::io("sync", &self.path))
    }

    /// Completes and syncs the file.
    pub(super) fn finish(
        mut self,
        disk: &dyn Disk,
        key: PartitionKey,
        pass: u64,
    ) -> Result<Swap, PassError> {
        if let Some(filler) = self.fillers.flush() {
            self.append(&filler);
        }
        self.write(disk, 0)?;
        self.sync()?;
        let Range { start: base, end } = self.offsets;
        let compacted = Some(CompactedName { pass, end });
        let compacted = planted::substitute(Bug::SegmentNameReused, compacted, None);
        let name = SegmentName { base, compacted };
        Ok(Swap {
            temporary: self.path,
            offsets: self.offsets,
            segment: Segment::new(key, name, end, self.written_bytes, Some(self.index)),
        })
    }
}
