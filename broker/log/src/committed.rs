//! The persisted high watermark of a log.

use crate::LogError;
use crate::log::Log;
use crate::marks::CommitMark;

impl Log {
    /// Returns the last persisted high watermark.
    pub fn commit_mark(&self) -> CommitMark {
        self.env.marks.committed(self.key)
    }

    /// Writes the high watermark to the marks file, without syncing. It becomes durable the next
    /// time the marks of this log's shard are synced.
    pub fn write_commit_mark(&self, mark: CommitMark) -> Result<(), LogError> {
        self.env.marks.write_committed(self.key, mark)
    }

    /// Lowers the persisted high watermark to the log end. Power loss can drop committed records
    /// that were not synced, and the watermark must not cover new records that reuse their offsets.
    pub(crate) fn clamp_commit_mark(&self) -> Result<(), LogError> {
        let mark = self.commit_mark();
        if mark.end > self.end {
            self.write_commit_mark(CommitMark {
                end: self.end,
                ..mark
            })
        } else {
            Ok(())
        }
    }
}
