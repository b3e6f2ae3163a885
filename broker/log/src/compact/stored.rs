//! The `compaction` file of a partition (`docs/internals/format/log.md`).

use headwater_record::Offset;

use super::{PassFence, Progress};
use crate::files::{self, COMPACTION, FieldReader, PartitionFiles};
use crate::frame::{frame, unframe};
use crate::{Disk, LogError, PartitionKey};

const MAGIC: [u8; 4] = *b"HWCP";

/// The persisted state of compaction in one log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct StoredCompaction {
    pub(crate) progress: Progress,
    /// The number of the last pass that was started.
    pub(crate) pass: u64,
    /// See [`Log::referenced_end`](crate::Log::referenced_end).
    pub(crate) referenced_end: Offset,
}

impl StoredCompaction {
    /// Reads the file. Without an intact one, compaction starts from the beginning.
    pub(crate) fn read(
        disk: &dyn Disk,
        key: PartitionKey,
        names: &PartitionFiles,
    ) -> Result<StoredCompaction, LogError> {
        let mut stored = StoredCompaction::default();
        if names.has_compaction {
            let path = files::named_path(key, COMPACTION);
            let bytes = files::read_small(disk, &path)?.unwrap_or_default();
            let (first, second) = bytes.split_at(bytes.len() / 2);
            match Self::decode(first).or_else(|| Self::decode(second)) {
                Some(decoded) => stored = decoded,
                None => tracing::warn!(?path, "the file is damaged; compaction starts again"),
            }
        }
        for name in names.segments.iter().filter_map(|name| name.compacted) {
            stored.pass = stored.pass.max(name.pass);
            stored.referenced_end = stored.referenced_end.max(name.end);
        }
        Ok(stored)
    }

    /// Writes and syncs two copies, so that one flipped bit loses nothing.
    pub(super) fn write(&self, disk: &dyn Disk, key: PartitionKey) -> Result<(), LogError> {
        let path = files::named_path(key, COMPACTION);
        files::replace(disk, &path, &self.encode().repeat(2), true)
    }

    fn encode(&self) -> Vec<u8> {
        let progress = &self.progress;
        let optional = |offset: Option<Offset>| offset.map_or(-1, Offset::to_i64);
        let fields = [
            self.pass.cast_signed(),
            self.referenced_end.to_i64(),
            progress.first_dirty_offset.to_i64(),
            progress.tombstone_removal_offset.to_i64(),
            optional(progress.first_tombstone),
            optional(progress.first_unreadable),
            i64::from(progress.is_unfinished),
            progress.last_pass_ms.unwrap_or(-1),
        ];
        let passes = progress.passes.iter();
        let passes = passes.flat_map(|(end, wall_ms)| [end.to_i64(), *wall_ms]);
        let numbers = fields.into_iter().chain(passes);
        frame(
            MAGIC,
            &numbers.flat_map(i64::to_le_bytes).collect::<Vec<u8>>(),
        )
    }

    fn decode(bytes: &[u8]) -> Option<StoredCompaction> {
        let mut fields = FieldReader(unframe(MAGIC, bytes).ok()?);
        let mut stored = StoredCompaction {
            pass: fields.u64()?,
            referenced_end: fields.offset()?,
            progress: Progress {
                first_dirty_offset: fields.offset()?,
                tombstone_removal_offset: fields.offset()?,
                first_tombstone: Offset::from_i64(fields.i64()?),
                first_unreadable: Offset::from_i64(fields.i64()?),
                is_unfinished: fields.u64()? != 0,
                last_pass_ms: Some(fields.i64()?).filter(|ms| *ms != -1),
                ..Progress::default()
            },
        };
        while !fields.is_empty() {
            let pass = (fields.offset()?, fields.i64()?);
            stored.progress.passes.push(pass);
        }
        Some(stored)
    }
}

/// A state that the log's writer has changed, for an [`EpochJob`](crate::EpochJob) to persist.
pub(crate) struct UnsavedCompaction {
    pub(super) generation: u64,
    pub(super) stored: StoredCompaction,
}

impl UnsavedCompaction {
    /// Writes the state, unless a pass has since written one that is derived from it.
    pub(crate) fn write(
        &self,
        disk: &dyn Disk,
        key: PartitionKey,
        fence: &PassFence,
    ) -> Result<(), LogError> {
        let mut written_generation = fence.lock();
        if *written_generation < Some(self.generation) {
            self.stored.write(disk, key)?;
            *written_generation = Some(self.generation);
        }
        Ok(())
    }
}
