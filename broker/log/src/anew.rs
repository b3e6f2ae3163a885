//! A follower whose leader has on its disk only what comes later begins anew there.

use crate::LogError;
use crate::files;
use crate::log::Log;
use crate::producers::Producers;
use headwater_record::Offset;
use std::sync::Arc;
use std::sync::atomic::Ordering;

impl Log {
    /// Drops every record and goes on at `local_start`, after the end, as a log does whose records from `log_start` on are
    /// in the tier. The log start never moves back. Blocking; after an I/O error the log is unusable until it is opened
    /// again. A crash leaves the log as it was, or the new one.
    ///
    /// `producers` is the state at `local_start`, see [`crate::LogView::copy_producers`]. Bytes that do not verify count as none.
    pub fn begin_anew(
        &mut self,
        log_start: Offset,
        local_start: Offset,
        producers: &[u8],
    ) -> Result<(), LogError> {
        self.restart_at(log_start, local_start, producers, self.end.plus(1))
    }

    /// As [`Log::begin_anew`], at the present end.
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
                asked: local_start,
                start: self.log_start,
                end: self.end,
            });
        }
        self.forget_state();
        self.failed = true;
        // Sync jobs that run meanwhile are about what goes.
        self.shared.generation.fetch_add(1, Ordering::AcqRel);
        for taken in &mut self.sync_jobs {
            taken.is_cut = true;
        }
        self.forget_epochs()?;
        self.log_start = self.log_start.max(log_start);
        self.local_start = local_start;
        self.end = local_start;
        self.shared.clip_damage(local_start, local_start);
        self.producers = Producers::decode(producers).unwrap_or_default();
        // No batch of this log can rebuild it. Until the commit it lies behind the end, where recovery removes it.
        let snapshot = files::at_offset(self.key, local_start, files::PRODUCERS);
        files::replace(&*self.env.disk, &snapshot, &self.producers.encode(), true)?;
        // This commits: offsets below a local start are taken for ever.
        self.start_job().run()?;
        let shard = self.env.marks.shard_of(self.key);
        self.env.journal.forget(self.key, shard)?;
        if self.active().base_offset() < local_start {
            self.begin_segment()?;
        }
        self.reclaim(usize::MAX)?;
        self.unsynced.clear();
        files::sync_dirs(&*self.env.disk, &files::dirs_to_root(self.key))?;
        self.unsynced_entry = None;
        self.env.marks.lower(self.key, local_start)?;
        self.synced_end = local_start;
        self.synced_at = (local_start, 0);
        self.failed = false;
        Ok(())
    }

    /// Until the start is moved, a recovery makes them anew from the batches that are there.
    fn forget_epochs(&mut self) -> Result<(), LogError> {
        Arc::make_mut(&mut self.epochs).truncate(Offset::ZERO);
        self.begun = None;
        self.epochs_version += 1;
        let bytes = self.epochs.encode();
        let disk = &*self.env.disk;
        self.shared
            .write_epochs(disk, self.key, self.epochs_version, &bytes)
    }
}
