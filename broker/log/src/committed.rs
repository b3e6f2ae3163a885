//! The persisted high watermark of a log.

use crate::LogError;
use crate::log::Log;
use crate::marks::CommitMark;

impl Log {
    /// Returns the last persisted high watermark. It exceeds the log end if the disk has lost
    /// committed records that were not synced.
    pub fn commit_mark(&self) -> CommitMark {
        self.env.marks.committed(self.key)
    }

    /// Writes the high watermark to the marks file, without syncing. It becomes durable the next
    /// time the marks of this log's shard are synced.
    pub fn write_commit_mark(&self, mark: CommitMark) -> Result<(), LogError> {
        self.env.marks.write_committed(self.key, mark)
    }
}
