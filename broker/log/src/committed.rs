//! The persisted high watermark of a log.

use crate::LogError;
use crate::log::Log;
use crate::marks::CommitMark;

impl Log {
    /// The high watermark that was last persisted.
    pub fn commit_mark(&self) -> CommitMark {
        self.env.marks.committed(self.key)
    }

    /// Persists the high watermark. Never syncs: the mark is durable after the next sync of its shard's marks.
    pub fn write_commit_mark(&self, mark: CommitMark) -> Result<(), LogError> {
        self.env.marks.write_committed(self.key, mark)
    }

    /// A power cut can take committed records that were not synced. The mark must not cover the records that get their
    /// offsets.
    pub(crate) fn clamp_commit_mark(&self) -> Result<(), LogError> {
        let mark = self.commit_mark();
        match mark.end > self.end {
            true => self.write_commit_mark(CommitMark {
                end: self.end,
                ..mark
            }),
            false => Ok(()),
        }
    }
}
