//! The local log, common to leaders and followers. It is written in steps and synced by the driver.

use std::ops::Range;

use headwater_log::{AppendedBatch, Log, LogError, Now, SyncJob};
use headwater_record::{Batch, LeaderEpoch, Offset};

use super::ReplicaConfig;
use super::committed::CommitTracker;
use super::durability::DurabilityClass;
use super::messages::Output;
use crate::step::StepContext;

/// A log, with its stored, committed and tiered offsets.
#[derive(Debug)]
pub(super) struct LocalLog {
    pub(super) log: Log,
    pub(super) config: ReplicaConfig,
    class: DurabilityClass,
    /// Everything below this is committed, as far as this broker knows.
    pub(super) high_watermark: Offset,
    pub(super) committed: CommitTracker,
    /// Whether another replica has confirmed, since this log was opened, that this log holds all
    /// committed records. That replica must be the leader, or a follower that has all committed
    /// records itself. Also set once this log cannot lead without such a confirmation.
    pub(super) is_verified: bool,
    /// The last epoch that a later one has replaced, because it had no records.
    pub(super) replaced_epoch: Option<LeaderEpoch>,
    /// The durable log start.
    pub(super) durable_log_start: Offset,
    /// Number of pending jobs for the epochs file.
    pending_epoch_job_count: usize,
    /// The requested log start. It is applied once the log is synced up to that offset.
    pub(super) pending_start: Offset,
    sync_running: bool,
    /// Monotonic time at which the oldest unsynced byte was written.
    unsynced_since_ms: Option<u64>,
    /// The offsets that the tier holds, possibly empty.
    pub(super) tier_range: Range<Offset>,
    /// The tier is compacted below this offset.
    pub(super) tier_first_dirty_offset: Offset,
    /// The local copies of tiered records below this offset must be dropped. Their transaction
    /// markers may be lost, so only the tier knows whether the records were committed or aborted.
    pub(super) superseded_end: Offset,
    /// The last leader epoch that started with a loss of committed records.
    pub(super) loss_epoch: LeaderEpoch,
    /// See [`headwater_log::compact::Progress::local_tombstone_removal_offset`]. 0 unless this disk
    /// is compacted.
    pub(super) local_tombstone_removal_offset: Offset,
    /// Whether this leader's uncommitted records are at offsets that the tier also holds. They are
    /// about to be discarded in favour of the tier's records.
    pub(super) conflicts_with_tier: bool,
    /// Delete local copies of tiered segments immediately.
    pub(super) eager_local_deletion: bool,
    /// A write or sync failed, so nothing more is accepted or acknowledged.
    pub(super) failed: bool,
}

impl LocalLog {
    /// Wraps a freshly opened log. All its records count as stored, because recovery syncs
    /// everything it keeps. Only the records below the local start are known to be committed; the
    /// high watermark for the rest comes from the leader.
    pub(super) fn new(log: Log, config: ReplicaConfig) -> LocalLog {
        LocalLog {
            class: DurabilityClass::new(config.durability),
            high_watermark: log.local_start(),
            committed: CommitTracker::from_log(&log),
            is_verified: false,
            replaced_epoch: None,
            durable_log_start: log.log_start(),
            pending_start: log.log_start(),
            log,
            config,
            pending_epoch_job_count: 0,
            sync_running: false,
            unsynced_since_ms: None,
            tier_range: Offset::ZERO..Offset::ZERO,
            tier_first_dirty_offset: Offset::ZERO,
            superseded_end: Offset::ZERO,
            loss_epoch: LeaderEpoch::default(),
            local_tombstone_removal_offset: Offset::ZERO,
            conflicts_with_tier: false,
            eager_local_deletion: false,
            failed: false,
        }
    }

    /// Returns the offset below which this broker has stored all records as the topic's durability
    /// requires: synced to disk, or only written.
    pub(super) fn stored_end(&self) -> Offset {
        self.class.stored_end(self.log.end(), self.log.synced_end())
    }

    /// Advances the high watermark, and the commit mark that persists it.
    pub(super) fn commit(&mut self, high_watermark: Offset) {
        self.high_watermark = self.high_watermark.max(high_watermark);
        self.committed.raise(high_watermark);
        self.log.commit_markers(self.high_watermark);
    }

    /// Lowers the high watermark and its persisted copy (the commit mark) to the log end. They
    /// exceed the log end only if committed records were lost or truncated after a loss.
    pub(super) fn lower_commit_to_end(&mut self) {
        self.high_watermark = self.high_watermark.min(self.log.end());
        self.committed.lower(self.log.end());
    }

    pub(super) fn last_stable_offset(&self) -> Offset {
        let offset = self.log.last_stable_offset(self.high_watermark);
        // The local copies of tiered records below `superseded_end` may show the wrong outcome of a
        // transaction. They can be dropped only once they are synced, so keep readers away from
        // them until then.
        if self.log.local_start() < self.superseded_end {
            offset.min(self.log.local_start())
        } else {
            offset
        }
    }

    pub(super) fn persist_committed(&mut self, context: &StepContext, outputs: &mut Vec<Output>) {
        let now_ms = context.now.monotonic_ms;
        if !self.failed
            && let Err(error) = self.committed.persist_if_due(&self.log, now_ms)
        {
            self.storage_failed(error, outputs);
        }
    }

    pub(super) fn configure(&mut self, config: ReplicaConfig, outputs: &mut Vec<Output>) {
        if config.tiering != self.config.tiering {
            self.log.cancel_pass();
        }
        self.log.set_config(config.log.clone());
        let (end, synced_end) = (self.log.end(), self.log.synced_end());
        if self.class.change(config.durability, end, synced_end) {
            outputs.push(Output::NeedSync);
        }
        self.config = config;
    }

    /// Whether the disk guard rejects new records.
    pub(super) fn is_full(&self, context: &StepContext) -> bool {
        context.storage_full && !self.config.uses_reserve
    }

    /// Appends a batch. The epoch must already be durable.
    pub(super) fn append(
        &mut self,
        batch: &Batch,
        epoch: LeaderEpoch,
        now: Now,
    ) -> Result<AppendedBatch, LogError> {
        let appended = self.log.append(batch, epoch, now)?;
        self.unsynced_since_ms.get_or_insert(now.monotonic_ms);
        Ok(appended)
    }

    /// Requests a write of the epochs file, which must precede an epoch's first append.
    pub(super) fn start_epoch(&mut self, epoch: LeaderEpoch, outputs: &mut Vec<Output>) {
        self.pending_epoch_job_count += 1;
        let previous = self.log.last_epoch();
        outputs.push(Output::StartEpoch(self.log.begin_epoch(epoch)));
        let kept = previous.and_then(|it| self.log.epoch_end(it));
        if kept.map(|(epoch, _)| epoch) != previous {
            self.replaced_epoch = previous;
        }
    }

    pub(super) fn is_starting_epoch(&self) -> bool {
        self.pending_epoch_job_count > 0
    }

    /// Handles a finished job for the epochs file. Returns whether waiting appends may resume,
    /// which requires that no other such job is pending.
    pub(super) fn on_epoch_started(&mut self, epoch: LeaderEpoch) -> bool {
        self.pending_epoch_job_count -= 1;
        if self.failed || self.pending_epoch_job_count > 0 {
            return false;
        }
        // The log may have been truncated since, removing the epoch.
        if self.log.last_epoch() == Some(epoch) {
            self.log.epoch_begun(epoch);
        }
        true
    }

    /// Returns the pending sync work, unless a sync is running.
    pub(super) fn take_sync_job(&mut self) -> Option<SyncJob> {
        if self.failed || self.sync_running {
            return None;
        }
        let job = self.log.sync_job()?;
        self.sync_running = true;
        self.unsynced_since_ms = None;
        Some(job)
    }

    pub(super) fn on_synced(
        &mut self,
        context: &StepContext,
        end: Offset,
        outputs: &mut Vec<Output>,
    ) {
        self.sync_running = false;
        if self.failed {
            return;
        }
        self.log.synced(end);
        self.class.on_synced(self.log.end(), self.log.synced_end());
        // A truncation may have made the sync stale.
        if self.log.synced_end() < self.log.end() {
            self.unsynced_since_ms
                .get_or_insert(context.now.monotonic_ms);
        }
        self.sync_if_due(context, outputs);
        self.apply_pending_start(outputs);
    }

    /// Requests a sync if the written records do not count as stored yet.
    pub(super) fn request_sync(&self, outputs: &mut Vec<Output>) {
        if !self.sync_running && !self.failed && self.stored_end() < self.log.end() {
            outputs.push(Output::NeedSync);
        }
    }

    /// Requests a sync if data has been unsynced for `background_sync_ms`. Durability `replicated`
    /// acknowledges before syncing, and this bounds how long such data stays unsynced. A sealed
    /// segment does not wait that long, because only synced records are uploaded.
    fn sync_if_due(&self, context: &StepContext, outputs: &mut Vec<Output>) {
        let since = self.unsynced_since_ms;
        let due = since.is_some_and(|since| {
            context.now.monotonic_ms.saturating_sub(since) >= self.config.background_sync_ms
        });
        let blocks_upload = self.config.tiering && self.log.synced_end() < self.log.sealed_end();
        if (due || blocks_upload) && !self.sync_running {
            outputs.push(Output::NeedSync);
        }
    }

    /// Runs segment rolling, background sync and local retention.
    pub(super) fn tick(&mut self, context: &StepContext, outputs: &mut Vec<Output>) {
        let latest_ms = self.log.latest_append_ms();
        if latest_ms.is_some_and(|ms| context.must_redate(ms)) {
            self.log.cap_append_times(context.now.wall_ms);
        }
        self.log.expire_producers(context.now);
        match self.log.roll_if_due(context.now) {
            Err(error) if !error.is_full() => return self.storage_failed(error, outputs),
            // On a full disk the roll is retried later, after retention has freed space.
            Ok(_) | Err(_) => {}
        }
        self.sync_if_due(context, outputs);
        if self.is_tiered() {
            self.drop_tiered(context, outputs);
        }
        self.reclaim_leftovers(outputs);
    }

    /// Drops every record and continues at `local_start`. Blocking.
    pub(super) fn reset(
        &mut self,
        log_start: Offset,
        local_start: Offset,
        producers: &[u8],
    ) -> Result<(), LogError> {
        if self.log.end() > local_start {
            self.log.truncate(local_start)?;
        }
        if local_start == self.log.end() {
            self.log.drop_all(log_start, producers)?;
        } else {
            self.log.reset_to(log_start, local_start, producers)?;
        }
        // Everything below `local_start` is committed, because a leader removes only committed
        // records from the start of its log.
        self.commit(local_start);
        self.durable_log_start = self.log.log_start();
        Ok(())
    }

    /// Advances the log start to `to`, once the log is synced up to that offset. Otherwise, after a
    /// crash that loses the unsynced tail, the log could start after its end or in the middle of a
    /// batch.
    pub(super) fn move_start(&mut self, to: Offset, outputs: &mut Vec<Output>) {
        self.pending_start = self.pending_start.max(to);
        self.apply_pending_start(outputs);
    }

    fn apply_pending_start(&mut self, outputs: &mut Vec<Output>) {
        let to = self.pending_start.min(self.log.synced_end());
        if to < self.pending_start && !self.sync_running {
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

    /// Cancels a log start change requested under an earlier role.
    pub(super) fn cancel_pending_start(&mut self) {
        self.pending_start = self.log.log_start();
    }

    /// Handles a durable log start. Segments below it may be deleted.
    pub(super) fn on_start_moved(&mut self, start: Offset, outputs: &mut Vec<Output>) {
        if !self.failed {
            self.durable_log_start = self.durable_log_start.max(start);
            outputs.push(Output::NeedReclaim);
        }
    }

    /// Requests the deletion of segments that compaction has replaced, and of those below the log
    /// start that an earlier process did not unlink.
    pub(super) fn reclaim_leftovers(&self, outputs: &mut Vec<Output>) {
        if self.log.has_reclaimable_segment() {
            outputs.push(Output::NeedReclaim);
        }
    }

    pub(super) fn storage_failed(&mut self, error: LogError, outputs: &mut Vec<Output>) {
        outputs.push(Output::StorageFailed(error));
        self.failed = true;
    }
}
