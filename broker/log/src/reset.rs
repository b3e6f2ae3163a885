//! Resets a follower's log when the leader's local log starts after the follower's end.

use crate::LogError;
use crate::epochs::Epochs;
use crate::files;
use crate::log::Log;
use crate::producers::Producers;
use headwater_record::Offset;
use std::sync::Arc;
use std::sync::atomic::Ordering;

impl Log {
    /// Drops all records and restarts the log at `local_start`, which must be after the current
    /// end. The records from `log_start` to `local_start` are assumed to be in the tier. The log
    /// start never moves back. Blocking; after an I/O error the log is unusable until it is
    /// reopened. A crash leaves either the old log or the new one.
    ///
    /// `producers` is the producer snapshot at `local_start`, see
    /// [`crate::LogView::copy_producers`]. If it fails verification, the producer state starts
    /// empty.
    pub fn reset_to(
        &mut self,
        log_start: Offset,
        local_start: Offset,
        producers: &[u8],
    ) -> Result<(), LogError> {
        self.restart_at(log_start, local_start, producers, self.end.plus(1))
    }

    /// Like [`Log::reset_to`], but restarts at the current end offset.
    pub fn drop_all(&mut self, log_start: Offset, producers: &[u8]) -> Result<(), LogError> {
        self.restart_at(log_start, self.end, producers, self.end)
    }

    fn restart_at(
        &mut self,
        log_start: Offset,
        local_start: Offset,
        producers: &[u8],
        local_start_min: Offset,
    ) -> Result<(), LogError> {
        self.check_usable()?;
        if local_start < local_start_min || log_start > local_start {
            return Err(LogError::OutOfRange {
                requested: local_start,
                start: self.log_start,
                end: self.end,
            });
        }
        self.invalidate_state_file();
        self.failed = true;
        // Invalidate the sync jobs in flight: they cover data that is being dropped.
        self.shared.generation.fetch_add(1, Ordering::AcqRel);
        for job in &mut self.sync_jobs {
            job.is_stale = true;
        }
        self.cancel_pass();
        self.clear_epochs()?;
        self.log_start = self.log_start.max(log_start);
        self.local_start = local_start;
        self.end = local_start;
        self.shared.clip_damage(local_start, local_start);
        self.producers = Producers::decode(producers).unwrap_or_default();
        // Sync the producer snapshot first, because the new log has no batches to rebuild it from.
        // This is safe before the commit point: the snapshot's offset is after the old log's end,
        // so recovery would remove it.
        let snapshot = files::offset_path(self.key, local_start, files::PRODUCERS);
        files::replace(&*self.env.disk, &snapshot, &self.producers.encode(), true)?;
        // Commit point. Once the new local start is durable, recovery resumes the log there and
        // ignores the old records.
        let mut job = self.start_job();
        job.producers = None;
        self.shared.start_producers.set(None);
        job.run()?;
        let shard = self.env.marks.shard_of(self.key);
        self.env.journal.forget(self.key, shard)?;
        if self.active().base_offset() < local_start {
            self.start_segment()?;
        }
        self.reclaim(usize::MAX)?;
        self.unsynced_segments.clear();
        files::sync_dirs(&*self.env.disk, &files::dirs_to_root(self.key))?;
        self.unsynced_dir_entry = None;
        self.env.marks.lower(self.key, local_start)?;
        self.synced_end = local_start;
        self.synced_position = (local_start, 0);
        self.failed = false;
        Ok(())
    }

    /// Clears the leader epoch history. If the broker crashes before the new local start is
    /// durable, recovery rebuilds the history from the old batches.
    fn clear_epochs(&mut self) -> Result<(), LogError> {
        self.writable_epoch = None;
        self.epochs_version += 1;
        let bytes = Epochs::default().encode();
        let disk = &*self.env.disk;
        self.shared
            .write_epochs(disk, self.key, self.epochs_version, &bytes)?;
        // Clear the epochs only after the write has succeeded. If the write fails, readers still
        // need the epochs to verify the old records.
        self.epochs = Arc::default();
        Ok(())
    }
}
