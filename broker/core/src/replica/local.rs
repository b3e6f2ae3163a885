//! The log on this broker, as leaders and followers alike have it: written in turns, synced
//! elsewhere.

use std::ops::Range;

use headwater_log::{Appended, Log, LogError, Now, SyncJob};
use headwater_record::{Batch, LeaderEpoch, Offset};

use super::ReplicaConfig;
use super::committed::Committed;
use super::durability::DurabilityClass;
use super::effect::{Output, TurnContext};

/// A log with what is known of it: how far it is stored, committed and in the tier.
pub(super) struct LocalLog {
    pub(super) log: Log,
    pub(super) config: ReplicaConfig,
    class: DurabilityClass,
    /// Everything below is committed, as far as this broker knows.
    pub(super) high_watermark: Offset,
    pub(super) committed: Committed,
    /// Since the log was opened, a leader or a complete follower has shown that it lacks no committed record.
    pub(super) is_verified: bool,
    /// The log start that is durable.
    pub(super) stored_start: Offset,
    /// Jobs for the epochs file that have not been reported.
    epoch_jobs: usize,
    /// Where the log is to begin once it is on the medium up to there.
    start_wanted: Offset,
    sync_running: bool,
    /// When the oldest unsynced byte was written, by the monotonic clock.
    unsynced_since_ms: Option<u64>,
    /// What the tier holds of the partition; empty if nothing.
    pub(super) in_tier: Range<Offset>,
    /// The leader's uncommitted records overlap the tier's, and are about to be discarded.
    pub(super) conflicts_with_tier: bool,
    /// Local copies of what is in the tier go at once.
    pub(super) eager: bool,
    /// A write or a sync failed: nothing is accepted or confirmed any more.
    pub(super) failed: bool,
}

impl LocalLog {
    /// All of a log that has just been opened is stored: recovery syncs what it keeps. Of it only what
    /// is in the tier is known to be committed; the rest is the leader's to say.
    pub(super) fn new(log: Log, config: ReplicaConfig) -> LocalLog {
        LocalLog {
            class: DurabilityClass::new(config.durability),
            high_watermark: log.local_start(),
            committed: Committed::of(&log),
            is_verified: false,
            stored_start: log.log_start(),
            start_wanted: log.log_start(),
            log,
            config,
            epoch_jobs: 0,
            sync_running: false,
            unsynced_since_ms: None,
            in_tier: Offset::ZERO..Offset::ZERO,
            conflicts_with_tier: false,
            eager: false,
            failed: false,
        }
    }

    /// End of what this broker has stored as the durability class demands.
    pub(super) fn stored_end(&self) -> Offset {
        self.class.stored_end(self.log.end(), self.log.synced_end())
    }

    /// Records that everything below is committed.
    pub(super) fn commit(&mut self, high_watermark: Offset) {
        self.high_watermark = self.high_watermark.max(high_watermark);
        self.committed.raise(high_watermark);
    }

    pub(super) fn persist_committed(&mut self, context: &TurnContext, outputs: &mut Vec<Output>) {
        let now_ms = context.now.monotonic_ms;
        if !self.failed
            && let Err(error) = self.committed.persist_if_due(&self.log, now_ms)
        {
            self.storage_failed(error, outputs);
        }
    }

    pub(super) fn configure(&mut self, config: ReplicaConfig, outputs: &mut Vec<Output>) {
        self.log.set_config(config.log.clone());
        let (end, synced_end) = (self.log.end(), self.log.synced_end());
        if self.class.change(config.durability, end, synced_end) {
            outputs.push(Output::NeedSync);
        }
        self.config = config;
    }

    /// Whether the disk guard refuses new records.
    pub(super) fn is_full(&self, context: &TurnContext) -> bool {
        context.storage_full && !self.config.uses_reserve
    }

    /// Writes a batch at the end, under an epoch that may append.
    pub(super) fn append(
        &mut self,
        batch: &Batch,
        epoch: LeaderEpoch,
        now: Now,
    ) -> Result<Appended, LogError> {
        let appended = self.log.append(batch, epoch, now)?;
        self.unsynced_since_ms.get_or_insert(now.monotonic_ms);
        Ok(appended)
    }

    /// Before the first append of an epoch.
    pub(super) fn begin_epoch(&mut self, epoch: LeaderEpoch, outputs: &mut Vec<Output>) {
        self.epoch_jobs += 1;
        outputs.push(Output::BeginEpoch(self.log.begin_epoch(epoch)));
    }

    /// A job for the epochs file has run. Returns whether those who wait for one may go on: the
    /// file is as it was last asked for only when no other job is under way.
    pub(super) fn epoch_begun(&mut self, epoch: LeaderEpoch) -> bool {
        self.epoch_jobs -= 1;
        if self.failed || self.epoch_jobs > 0 {
            return false;
        }
        // The log may have been cut since, and the epoch with it.
        if self.log.last_epoch() == Some(epoch) {
            self.log.epoch_begun(epoch);
        }
        true
    }

    /// Everything that has to be synced now, if anything has and no sync is running.
    pub(super) fn take_sync_job(&mut self) -> Option<SyncJob> {
        if self.failed || self.sync_running {
            return None;
        }
        let job = self.log.sync_job()?;
        self.sync_running = true;
        self.unsynced_since_ms = None;
        Some(job)
    }

    pub(super) fn synced(&mut self, context: &TurnContext, end: Offset, outputs: &mut Vec<Output>) {
        self.sync_running = false;
        if self.failed {
            return;
        }
        self.log.synced(end);
        self.class.synced(self.log.end(), self.log.synced_end());
        if end < self.log.end() {
            self.unsynced_since_ms
                .get_or_insert(context.now.monotonic_ms);
        }
        self.sync_if_due(context, outputs);
        self.follow_start(outputs);
    }

    /// Somebody waits for what is written to be stored.
    pub(super) fn need_sync(&self, outputs: &mut Vec<Output>) {
        if !self.sync_running && !self.failed && self.stored_end() < self.log.end() {
            outputs.push(Output::NeedSync);
        }
    }

    /// Class `replicated` answers before it syncs, but leaves nothing unsynced for long.
    fn sync_if_due(&self, context: &TurnContext, outputs: &mut Vec<Output>) {
        let since = self.unsynced_since_ms;
        let due = since.is_some_and(|since| {
            context.now.monotonic_ms.saturating_sub(since) >= self.config.background_sync_ms
        });
        if due && !self.sync_running {
            outputs.push(Output::NeedSync);
        }
    }

    /// Time has passed: roll, background sync, retention of local copies.
    pub(super) fn tick(&mut self, context: &TurnContext, outputs: &mut Vec<Output>) {
        self.log.expire_producers(context.now);
        match self.log.roll_if_due(context.now) {
            Err(error) if !error.is_full() => return self.storage_failed(error, outputs),
            // On a full disk it rolls later; retention is what makes room.
            Ok(_) | Err(_) => {}
        }
        self.sync_if_due(context, outputs);
        if self.is_tiered() {
            self.drop_tiered(context, outputs);
        }
    }

    /// Drops every record and continues at `local_start`. Blocking.
    pub(super) fn begin_anew(
        &mut self,
        log_start: Offset,
        local_start: Offset,
        producers: &[u8],
    ) -> Result<(), LogError> {
        if self.log.end() > local_start {
            self.log.truncate(local_start)?;
        }
        match local_start == self.log.end() {
            true => self.log.drop_all(log_start, producers)?,
            false => self.log.begin_anew(log_start, local_start, producers)?,
        }
        // A leader lets go only of what is committed.
        self.commit(local_start);
        self.stored_start = self.log.log_start();
        Ok(())
    }

    /// Moves the log start, as soon as the log is on the medium up to there: one that lost its end would begin behind it,
    /// perhaps in the middle of a batch.
    pub(super) fn move_start(&mut self, to: Offset, outputs: &mut Vec<Output>) {
        self.start_wanted = self.start_wanted.max(to);
        self.follow_start(outputs);
    }

    fn follow_start(&mut self, outputs: &mut Vec<Output>) {
        let to = self.start_wanted.min(self.log.synced_end());
        if to < self.start_wanted && !self.sync_running {
            outputs.push(Output::NeedSync);
        }
        if to <= self.log.log_start() {
            return;
        }
        match self.log.advance_start(to) {
            Ok(job) => outputs.push(Output::MoveStart(job)),
            Err(error) => self.storage_failed(error, outputs),
        }
    }

    /// What an earlier role had in mind counts no more.
    pub(super) fn forget_wanted_start(&mut self) {
        self.start_wanted = self.log.log_start();
    }

    /// A log start is durable, and segments below it may go.
    pub(super) fn start_moved(&mut self, start: Offset, outputs: &mut Vec<Output>) {
        if !self.failed {
            self.stored_start = self.stored_start.max(start);
            outputs.push(Output::NeedReclaim);
        }
    }

    /// Whoever had this disk before may have stopped between moving the start and unlinking.
    pub(super) fn reclaim_leftovers(&self, outputs: &mut Vec<Output>) {
        if self.log.waits_for_reclaim() {
            outputs.push(Output::NeedReclaim);
        }
    }

    pub(super) fn storage_failed(&mut self, error: LogError, outputs: &mut Vec<Output>) {
        outputs.push(Output::StorageFailed(error));
        self.failed = true;
    }
}
