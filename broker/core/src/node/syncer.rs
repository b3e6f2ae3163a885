//! Makes a shard's writes durable, outside the replicas' steps.
//!
//! One round syncs everything that was unsynced in the shard's partitions when it started: this is
//! the group commit. A round's sync marks are written after the round. They are synced with the
//! next round, or on their own if none follows.
//!
//! Small appends are written to the journal and synced there with a single call. Their segments and
//! sync marks are synced later by a checkpoint. A round with much data for few partitions bypasses the
//! journal.
//!
//! A full disk is not a failure: the affected writes are retried.

use std::marker::PhantomData;
use std::sync::Arc;

use headwater_log::{Checkpoint, EpochJob, LogError, PartitionKey, StartJob, SyncJob};
use headwater_record::Offset;

use super::round::{SyncRound, SyncRoundResult};
use super::storage::Storage;
use crate::limits::{
    JOURNAL_CHECKPOINT_INTERVAL_MS, SYNC_MARKS_IDLE_MS, SYNC_THREADS_PER_ROUND_MAX,
};

/// Runs independent syncs. The broker runs them in parallel, because a disk merges concurrent
/// syncs.
pub trait Executor {
    /// Runs both closures, in any order or at the same time.
    fn join<A, B: Send>(first: impl FnOnce() -> A, second: impl FnOnce() -> B + Send) -> (A, B);
}

/// The syncer of one shard. After an error of any method, the caller must fail the storage.
pub struct Syncer<E> {
    shard: usize,
    storage: Arc<Storage>,
    last_checkpoint_ms: u64,
    /// Whether the previous round synced segment files directly. The journal has no record of those
    /// syncs, so the next round must sync their sync marks.
    marks_need_sync: bool,
    executor: PhantomData<fn() -> E>,
}

impl<E: Executor> Syncer<E> {
    pub fn new(shard: usize, storage: Arc<Storage>, now_ms: u64) -> Syncer<E> {
        Syncer {
            shard,
            storage,
            last_checkpoint_ms: now_ms,
            marks_need_sync: false,
            executor: PhantomData,
        }
    }

    /// Runs a round. The caller passes the result to the shard, and then to
    /// [`Syncer::write_marks`].
    ///
    /// Returns `None` once any write or sync in this data directory has failed: nothing counts as
    /// durable then, even if this round's own syncs succeeded.
    pub fn run_round(&mut self, mut round: SyncRound) -> Result<Option<SyncRoundResult>, LogError> {
        let deferred = SyncRound {
            syncs: Vec::new(),
            epochs: self.run_until_full(&mut round.epochs, EpochJob::run)?,
            log_starts: self.run_until_full(&mut round.log_starts, StartJob::run)?,
        };
        self.sync_all(&round.syncs)?;
        let log_starts = round.log_starts.iter();
        Ok((!self.storage.has_failed()).then(|| SyncRoundResult {
            synced: round.syncs.iter().map(|it| (it.key, it.end)).collect(),
            epochs: round.epochs.iter().map(|it| (it.key, it.epoch)).collect(),
            log_starts: log_starts.map(|it| (it.key, it.log_start)).collect(),
            deferred,
        }))
    }

    /// Writes sync marks. Those that fail on a full disk are written with later ones, or by
    /// [`Syncer::flush_marks`].
    pub fn write_marks(&self, ends: &[(PartitionKey, Offset)]) -> Result<(), LogError> {
        let marks = &self.storage.env().marks;
        self.with_reserve(|| marks.write(self.shard, ends))?;
        Ok(())
    }

    /// Returns the time without a round after which [`Syncer::flush_marks`] is due.
    pub fn idle_timeout_ms(&self) -> u64 {
        if self.storage.env().marks.is_dirty(self.shard) {
            SYNC_MARKS_IDLE_MS
        } else {
            JOURNAL_CHECKPOINT_INTERVAL_MS
        }
    }

    /// Writes and syncs all pending marks.
    pub fn flush_marks(&self) -> Result<(), LogError> {
        self.write_marks(&[])?;
        self.storage.env().marks.sync(self.shard)
    }

    /// Begins a journal checkpoint if one is due. The caller runs it concurrently with later
    /// rounds.
    pub fn begin_checkpoint(&mut self, now_ms: u64) -> Option<Checkpoint> {
        let elapsed_ms = now_ms.saturating_sub(self.last_checkpoint_ms);
        let is_overdue = elapsed_ms >= JOURNAL_CHECKPOINT_INTERVAL_MS;
        let journal = &self.storage.env().journal;
        let checkpoint = journal.begin_checkpoint(self.shard, is_overdue)?;
        self.last_checkpoint_ms = now_ms;
        Some(checkpoint)
    }

    /// Runs jobs in order until the disk is full, and returns the rest.
    fn run_until_full<J>(
        &self,
        jobs: &mut Vec<J>,
        run: impl Fn(&J) -> Result<(), LogError>,
    ) -> Result<Vec<J>, LogError> {
        let mut done = 0;
        for job in jobs.iter() {
            if !self.with_reserve(|| run(job))? {
                break;
            }
            done += 1;
        }
        Ok(jobs.split_off(done))
    }

    /// Syncs every job. A round with a few busy partitions goes to their segments. In any other, the
    /// small jobs go to the journal, and the rest to their segments.
    fn sync_all(&mut self, jobs: &[SyncJob]) -> Result<(), LogError> {
        if self.storage.env().journal.is_bypassed_by(jobs) {
            self.marks_need_sync = true;
            return self.with_marks(|| SyncJob::run_together(&Vec::from_iter(jobs)));
        }
        let (small, large): (Vec<&SyncJob>, Vec<&SyncJob>) =
            jobs.iter().partition(|job| job.journal_bytes().is_some());
        let marks_are_due = std::mem::take(&mut self.marks_need_sync);
        let journal = || self.storage.env().journal.write(self.shard, &small);
        let is_journaled = if large.is_empty() && !marks_are_due {
            journal()?
        } else {
            let (is_journaled, files) = E::join(journal, || self.sync_files(&large));
            files.and(is_journaled)?
        };
        self.marks_need_sync = !large.is_empty() || !is_journaled;
        if is_journaled {
            Ok(())
        } else {
            self.sync_files(&small)
        }
    }

    /// Syncs the jobs' segments in parallel, and the previous round's marks.
    fn sync_files(&self, jobs: &[&SyncJob]) -> Result<(), LogError> {
        let per_thread = jobs.len().div_ceil(SYNC_THREADS_PER_ROUND_MAX).max(1);
        self.with_marks(|| Self::run_jobs(jobs, per_thread))
    }

    /// Runs `segments`, and syncs the previous round's marks meanwhile.
    fn with_marks(&self, segments: impl FnOnce() -> Result<(), LogError>) -> Result<(), LogError> {
        let marks = &self.storage.env().marks;
        if !marks.is_dirty(self.shard) {
            return segments();
        }
        let (segments, marks) = E::join(segments, || marks.sync(self.shard));
        segments.and(marks)
    }

    fn run_jobs(jobs: &[&SyncJob], per_thread: usize) -> Result<(), LogError> {
        if jobs.len() <= per_thread {
            return jobs.iter().try_for_each(|job| job.run());
        }
        let (left, right) = jobs.split_at(jobs.len().div_ceil(per_thread) / 2 * per_thread);
        let (left, right) = E::join(
            || Self::run_jobs(left, per_thread),
            || Self::run_jobs(right, per_thread),
        );
        left.and(right)
    }

    /// Returns `false` if the disk is full even with the disk guard's reserve.
    fn with_reserve(&self, run: impl Fn() -> Result<(), LogError>) -> Result<bool, LogError> {
        match self.storage.with_reserve(run) {
            Err(error) if error.is_full() => Ok(false),
            result => result.map(|()| true),
        }
    }
}
