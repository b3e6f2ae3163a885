//! The thread that performs a shard's syncs, so that replica steps never wait for the disk.
//!
//! One round syncs everything that was unsynced in the shard's partitions when it started: this is
//! the group commit. A round's sync marks are written after the round. They are synced with the
//! next round, or on their own if none follows.
//!
//! Small appends are written to the journal and synced there with a single call. Their segments and
//! sync marks are synced later by a checkpoint, which runs on its own thread.
//!
//! A full disk is not a failure: the affected writes are retried.

use std::sync::{Arc, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use headwater_log::{Checkpoint, EpochJob, LogEnv, LogError, PartitionKey, StartJob, SyncJob};
use headwater_record::Offset;

use super::message::{Message, ShardMailbox};
use super::round::{SyncRound, SyncRoundResult};
use crate::runtime::clock::Clock;
use crate::runtime::limits::{
    CHECKPOINT_SYNCS_PER_THREAD, FULL_RETRY_INTERVAL, JOURNAL_CHECKPOINT_INTERVAL, SYNC_MARKS_IDLE,
    SYNC_THREADS_PER_ROUND_MAX,
};
use crate::runtime::metrics::Metrics;
use crate::storage::data_dir::{FailOnPanicGuard, Storage};
use crate::storage::replication::{FetchQueues, InSyncProposals};
use crate::storage::session::Session;

/// State shared by all shards and their syncers.
pub struct ShardEnv {
    /// The disk, journal and sync marks of the logs.
    pub log: LogEnv,
    /// Health of the data directory.
    pub storage: Arc<Storage>,
    pub metrics: Metrics,
    pub clock: Clock,
    /// Interval at which segment roll, retention and background sync are checked.
    pub retention_interval: Duration,
    /// Queue for the fetches of local followers.
    pub fetches: Arc<FetchQueues>,
    /// Queue for the ISR changes that local leaders propose.
    pub in_sync: Arc<InSyncProposals>,
    /// The broker's session with the metadata quorum.
    pub session: Session,
}

/// The sender to a syncer.
pub struct SyncerMailbox(mpsc::Sender<SyncRound>);

impl SyncerMailbox {
    /// Sends a round. Its result arrives in the shard's mailbox.
    pub fn send(&self, round: SyncRound) {
        drop(self.0.send(round));
    }
}

/// Starts the syncer's thread. When its mailbox is dropped, it syncs its marks and exits.
pub fn start(
    index: usize,
    env: Arc<ShardEnv>,
    shard: ShardMailbox,
) -> std::io::Result<SyncerMailbox> {
    let (sender, mailbox) = mpsc::channel();
    let syncer = Syncer {
        index,
        env,
        shard,
        last_checkpoint: Instant::now(),
        marks_need_sync: false,
    };
    thread::Builder::new()
        .name(format!("sync-{index}"))
        .spawn(move || {
            let _guard = FailOnPanicGuard(syncer.env.storage.clone());
            syncer.run(&mailbox);
        })?;
    Ok(SyncerMailbox(sender))
}

struct Syncer {
    index: usize,
    env: Arc<ShardEnv>,
    shard: ShardMailbox,
    /// Start time of the last journal checkpoint.
    last_checkpoint: Instant,
    /// Whether the previous round synced segment files directly. The journal has no record of those
    /// syncs, so the next round must sync their sync marks.
    marks_need_sync: bool,
}

impl Syncer {
    fn run(mut self, mailbox: &mpsc::Receiver<SyncRound>) {
        loop {
            let marks_dirty = self.env.log.marks.is_dirty(self.index);
            let idle = if marks_dirty {
                SYNC_MARKS_IDLE
            } else {
                JOURNAL_CHECKPOINT_INTERVAL
            };
            let outcome = match mailbox.recv_timeout(idle) {
                Ok(round) => self.run_round(round),
                Err(mpsc::RecvTimeoutError::Timeout) => self
                    .write_marks(&[])
                    .and_then(|()| self.env.log.marks.sync(self.index)),
                Err(mpsc::RecvTimeoutError::Disconnected) => break,
            };
            let outcome = outcome.and_then(|()| self.checkpoint_if_due());
            if let Err(error) = outcome {
                self.env.storage.fail(&error);
                return;
            }
        }
        if !self.env.storage.has_failed()
            && let Err(error) = self.env.log.marks.sync(self.index)
        {
            self.env.storage.fail(&error);
        }
    }

    fn run_round(&mut self, mut round: SyncRound) -> Result<(), LogError> {
        let started = Instant::now();
        let deferred = SyncRound {
            syncs: Vec::new(),
            epochs: self.run_until_full(&mut round.epochs, EpochJob::run)?,
            log_starts: self.run_until_full(&mut round.log_starts, StartJob::run)?,
        };
        self.sync_all(&round.syncs)?;
        // Once any write or sync in this data directory has failed, report nothing as durable, even
        // if this round's own syncs succeeded.
        if self.env.storage.has_failed() {
            return Ok(());
        }
        if !deferred.is_empty() {
            thread::sleep(FULL_RETRY_INTERVAL);
        }
        let synced: Vec<_> = round.syncs.iter().map(|job| (job.key, job.end)).collect();
        let done = SyncRoundResult {
            epochs: round
                .epochs
                .iter()
                .map(|job| (job.key, job.epoch))
                .collect(),
            log_starts: round
                .log_starts
                .iter()
                .map(|job| (job.key, job.log_start))
                .collect(),
            synced: synced.clone(),
            deferred,
        };
        self.env
            .metrics
            .observe_sync(started.elapsed(), round.syncs.len());
        self.shard.send(Message::RoundDone(done));
        self.write_marks(&synced)
    }

    /// Writes sync marks. Those that fail on a full disk are written with later ones, or after an
    /// idle period.
    fn write_marks(&self, ends: &[(PartitionKey, Offset)]) -> Result<(), LogError> {
        let marks = &self.env.log.marks;
        self.with_reserve(|| marks.write(self.index, ends))?;
        Ok(())
    }

    /// Runs jobs in order until the disk is full, and returns the rest.
    fn run_until_full<J>(
        &self,
        jobs: &mut Vec<J>,
        run: impl Fn(&J) -> Result<(), LogError>,
    ) -> Result<Vec<J>, LogError> {
        for index in 0..jobs.len() {
            if !self.with_reserve(|| run(&jobs[index]))? {
                return Ok(jobs.split_off(index));
            }
        }
        Ok(Vec::new())
    }

    /// Syncs every job: small ones in the journal, the others in their segment files.
    fn sync_all(&mut self, jobs: &[SyncJob]) -> Result<(), LogError> {
        let (small, large): (Vec<&SyncJob>, Vec<&SyncJob>) =
            jobs.iter().partition(|job| job.journal_bytes().is_some());
        let marks_are_due = std::mem::take(&mut self.marks_need_sync);
        let journal = || self.env.log.journal.write(self.index, &small);
        let journaled = if large.is_empty() && !marks_are_due {
            journal()?
        } else {
            thread::scope(|scope| {
                let files = scope.spawn(|| self.sync_files(&large));
                let journaled = journal();
                files.join().expect("a sync job does not panic")?;
                journaled
            })?
        };
        self.marks_need_sync = !large.is_empty() || !journaled;
        if journaled {
            Ok(())
        } else {
            self.sync_files(&small)
        }
    }

    /// Starts a journal checkpoint on its own thread, if one is due.
    fn checkpoint_if_due(&mut self) -> Result<(), LogError> {
        let is_overdue = self.last_checkpoint.elapsed() >= JOURNAL_CHECKPOINT_INTERVAL;
        let Some(checkpoint) = self
            .env
            .log
            .journal
            .begin_checkpoint(self.index, is_overdue)
        else {
            return Ok(());
        };
        self.last_checkpoint = Instant::now();
        let env = self.env.clone();
        thread::Builder::new()
            .name(format!("checkpoint-{}", self.index))
            .spawn(move || {
                let _guard = FailOnPanicGuard(env.storage.clone());
                if let Err(error) = run_checkpoint(&env, checkpoint) {
                    env.storage.fail(&error);
                }
            })
            .map(drop)
            .map_err(|_| LogError::Failed)
    }

    /// Syncs every job and the previous round's marks in parallel, because a disk merges concurrent
    /// syncs.
    fn sync_files(&self, jobs: &[&SyncJob]) -> Result<(), LogError> {
        let marks_dirty = self.env.log.marks.is_dirty(self.index);
        match jobs {
            [] if !marks_dirty => return Ok(()),
            [job] if !marks_dirty => return job.run(),
            _ => {}
        }
        let per_thread = jobs.len().div_ceil(SYNC_THREADS_PER_ROUND_MAX).max(1);
        thread::scope(|scope| {
            let mut chunks = jobs.chunks(per_thread);
            let first = chunks.next().unwrap_or_default();
            let others: Vec<_> = chunks.map(|chunk| scope.spawn(|| run_all(chunk))).collect();
            let marks = marks_dirty.then(|| scope.spawn(|| self.env.log.marks.sync(self.index)));
            let mut result = run_all(first);
            for thread in others.into_iter().chain(marks) {
                result = result.and(thread.join().expect("a sync job does not panic"));
            }
            result
        })
    }

    /// Returns `false` if the disk is full even with the disk guard's reserve.
    fn with_reserve(&self, run: impl Fn() -> Result<(), LogError>) -> Result<bool, LogError> {
        match self.env.storage.with_reserve(run) {
            Err(error) if error.is_full() => Ok(false),
            result => result.map(|()| true),
        }
    }
}

fn run_all(jobs: &[&SyncJob]) -> Result<(), LogError> {
    jobs.iter().try_for_each(|job| job.run())
}

/// Runs a journal checkpoint. It uses several threads only if there are many segments. No request
/// waits for a checkpoint, and sequential syncs leave the disk free for the journal syncs that
/// producers do wait for.
fn run_checkpoint(env: &ShardEnv, checkpoint: Checkpoint) -> Result<(), LogError> {
    let parts = checkpoint
        .segment_count()
        .div_ceil(CHECKPOINT_SYNCS_PER_THREAD)
        .min(SYNC_THREADS_PER_ROUND_MAX);
    thread::scope(|scope| {
        let checkpoint = &checkpoint;
        let threads: Vec<_> = (0..parts)
            .map(|part| scope.spawn(move || checkpoint.sync(part, parts)))
            .collect();
        threads
            .into_iter()
            .try_for_each(|thread| thread.join().expect("a sync does not panic"))
    })?;
    checkpoint.finish(&env.log.marks)
}
