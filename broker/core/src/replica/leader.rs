//! The leader role: accepts records from clients, advances the high watermark and moves the log
//! start.
//!
//! The high watermark is the minimum stored end over the ISR, and advances only while the ISR has
//! its minimum size. A standalone broker has an ISR of one. The leader tracks which followers keep
//! up and proposes ISR changes to the metadata.

pub(super) mod age;
mod append;
mod deletion;
mod duplicate;
mod in_sync;
mod lease;
mod marker;
mod order;
mod orphans;
mod read_only;
mod receipts;
mod recovery;
mod reservation;
mod resignation;
mod tombstone_removal;
mod verification;
mod waiting;

use std::collections::VecDeque;

use headwater_log::planted::{self, Bug};
use headwater_record::{LeaderEpoch, Offset};

use self::deletion::Deletions;
use self::in_sync::IsrTracker;
use self::order::OrderWindows;
use self::orphans::OwnerChecks;
use self::reservation::Reservations;
pub use self::resignation::UnverifiedLeader;
use self::tombstone_removal::ReportedRemovalOffsets;
use self::verification::Verifications;
use self::waiting::WaitingAppends;
use super::compaction::Obstacle;
use super::fetch::Fetch;
use super::local::LocalLog;
use super::messages::{Append, IsrProposal, OrderStream, Output, Rejection};
use crate::ids::{BrokerId, Peer};
use crate::metadata::LogEnd;
use crate::monitor::FollowerLags;
use crate::step::{StepContext, Ticket};
use crate::transaction::CallResult;

/// A leader's volatile state.
#[derive(Debug)]
pub(super) struct Leader {
    pub(super) epoch: LeaderEpoch,
    in_sync: IsrTracker,
    /// The log end when this broker became leader. Under the previous leader, readers may have seen
    /// a high watermark as high as this, even though this broker does not know that value.
    initial_end: LogEnd,
    /// See [`super::Input::Lead`].
    successors: Option<Vec<BrokerId>>,
    pub(super) has_intact_peer: bool,
    /// Set while the leader has proposed to resign in favour of this follower. The leader commits
    /// no records in the meantime.
    resign_in_favor_of: Option<Peer>,
    reservations: Reservations,
    /// Set if, after a loss, this log conflicts with the leader epochs in the metadata, but can be
    /// neither truncated nor reset. The leader then keeps the conflicting records, and continues
    /// its recovery.
    keeps_conflict: bool,
    /// Appends that wait until the current epoch is durable in the epochs file, and until the quorum
    /// has granted their offsets.
    held_appends: Option<VecDeque<Append>>,
    waiting: WaitingAppends,
    /// The log end at the last time that an append, accepted while the leader had no lease, was not
    /// confirmed by the followers.
    stalled_end: Offset,
    windows: OrderWindows,
    deletions: Deletions,
    removal_offsets: ReportedRemovalOffsets,
    verifications: Verifications,
    owner_checks: OwnerChecks,
}

impl Leader {
    pub(super) fn new(epoch: LeaderEpoch, initial_end: LogEnd) -> Leader {
        Leader {
            epoch,
            in_sync: IsrTracker::default(),
            initial_end,
            successors: None,
            has_intact_peer: false,
            resign_in_favor_of: None,
            reservations: Reservations::default(),
            keeps_conflict: false,
            held_appends: None,
            waiting: WaitingAppends::default(),
            stalled_end: Offset::ZERO,
            windows: OrderWindows::default(),
            deletions: Deletions::default(),
            removal_offsets: ReportedRemovalOffsets::default(),
            verifications: Verifications::default(),
            owner_checks: OwnerChecks::default(),
        }
    }

    /// Applies a role update from the metadata: the leader epoch, and the ISR, the other
    /// live replicas and the absent ones as of `partition_epoch`.
    pub(super) fn update_role(
        &mut self,
        local: &mut LocalLog,
        context: &StepContext,
        (epoch, partition_epoch): (LeaderEpoch, u32),
        (in_sync, followers, absent): (&[Peer], &[Peer], &[BrokerId]),
        successors: Option<Vec<BrokerId>>,
    ) {
        assert!(self.epoch <= epoch, "leader epochs never go back");
        // While this log conflicts with the tier, do not store the new epoch in the commit mark
        // (the persisted high watermark). A new epoch there would say that the log has been checked
        // since the loss. If this leadership then ended before the log is reset, the next election
        // would miss the conflict.
        if !local.conflicts_with_tier {
            local.committed.lead(epoch, local.loss_epoch);
        }
        self.successors = successors;
        // Any broker restart bumps the partition epoch. At epoch 0 the partition is therefore newly
        // created, and its log cannot be an old copy.
        local.is_verified |= partition_epoch == 0;
        self.deletions.clear_reports();
        let others = followers.iter().map(|peer| peer.broker);
        self.removal_offsets
            .reset(in_sync, others.chain(absent.iter().copied()));
        // A follower that copies a compacted log takes over the leader's first dirty offset, which
        // can be beyond the follower's own log end. Lower that offset now, or the records that this
        // replica appends as the leader would count as compacted.
        local.log.rewind_compaction(local.log.end());
        if partition_epoch != self.in_sync.partition_epoch() {
            self.resign_in_favor_of = None;
        }
        if epoch != self.epoch {
            // Discard the followers' progress from an earlier epoch, since they may have truncated
            // since.
            self.in_sync = IsrTracker::default();
            self.epoch = epoch;
        }
        let (end, now_ms) = (local.log.end(), context.now.monotonic_ms);
        self.in_sync
            .update(partition_epoch, in_sync, followers, end, now_ms);
        self.advance_high_watermark(local);
    }

    /// Whether the high watermark may be reported to readers. Two conditions must hold: the records
    /// that the log had when this broker became leader are committed, and the log is known not to
    /// be an old copy. The first condition alone is not enough, because an empty or fully tiered
    /// log meets it trivially.
    pub(super) fn can_serve_reads(&self, local: &LocalLog) -> bool {
        let may_be_stale = !local.is_verified && self.successors.iter().flatten().next().is_some();
        let is_caught_up = local.high_watermark >= self.initial_end.offset && !may_be_stale;
        planted::substitute(Bug::ServesAtOnce, is_caught_up, true)
            && !local.is_behind_tier()
            && !self.is_resigning()
            && self.has_recovered(local)
    }

    pub(super) fn is_resigning(&self) -> bool {
        self.resign_in_favor_of.is_some()
    }

    pub(super) fn unverified_leader(&self, local: &LocalLog) -> Option<UnverifiedLeader> {
        let successors = self.successors.as_ref().filter(|_| !local.is_verified)?;
        Some(UnverifiedLeader {
            end: self.initial_end,
            successors: successors.clone(),
        })
    }

    /// Advances the high watermark to the ISR's minimum stored end, if the ISR is large enough.
    fn advance_high_watermark(&self, local: &mut LocalLog) {
        let is_trusted =
            !self.is_resigning() && !local.conflicts_with_tier && self.may_commit(local);
        if self.in_sync.isr_size() >= local.config.min_in_sync && is_trusted {
            let leader_end = local.stored_end();
            let stored_end = self.in_sync.min_stored_end(leader_end);
            let stored_end = planted::substitute(Bug::HighWatermarkAhead, stored_end, leader_end);
            local.commit(stored_end);
        } else if is_trusted && let Some(end) = self.committable_gap_end(local) {
            local.commit(self.in_sync.min_stored_end(local.stored_end()).min(end));
        }
    }

    /// Acknowledges the requests that have become durable, and requests a sync for the records
    /// that are not. Readers wait for those even if no producer does.
    pub(super) fn complete_requests(
        &mut self,
        local: &mut LocalLog,
        context: &StepContext,
        outputs: &mut Vec<Output>,
    ) {
        // The ISR may have shrunk in this step.
        self.enforce_lease(local, context, outputs);
        self.advance_high_watermark(local);
        self.apply_recorded_deletion(local, outputs);
        self.request_offsets(local, context, outputs);
        self.removal_offsets.raise_tombstone_removal_offset(local);
        self.fail_overdue(local, context, outputs);
        let (followers, now_ms) = (self.in_sync.effective_isr(), context.now.monotonic_ms);
        let start = local.durable_log_start;
        let lasting_start = self.lasting_start(local);
        self.deletions
            .complete((start, lasting_start), followers, now_ms, outputs);
        let (stored_end, high_watermark) = (local.stored_end(), local.high_watermark);
        self.waiting
            .complete_up_to(stored_end, high_watermark, outputs);
        local.request_sync(outputs);
    }

    /// Handles a follower's fetch. The follower's progress counts only if its log is a prefix of
    /// the leader's, because it may otherwise hold different records from an earlier leader.
    pub(super) fn on_fetch(
        &mut self,
        local: &mut LocalLog,
        context: &StepContext,
        follower: Peer,
        fetch: &Fetch,
        outputs: &mut Vec<Output>,
    ) {
        if fetch.leader_epoch != self.epoch || fetch.is_leaving || !self.in_sync.contains(follower)
        {
            return;
        }
        if fetch.divergence(&local.log).is_some() {
            let (unverified, committed) = (self.unverified_leader(local), local.committed.end());
            let may_resign = self.successors.is_some() && !self.is_resigning();
            if may_resign
                && resignation::must_resign(unverified.as_ref(), committed, (follower, fetch))
            {
                self.resign_in_favor_of = Some(follower);
                self.propose_isr(local, context, outputs);
            }
            return;
        }
        local.is_verified |= self
            .successors
            .iter()
            .flatten()
            .any(|id| *id == follower.broker);
        self.removal_offsets.record(
            follower.broker,
            fetch.local_tombstone_removal_offset,
            fetch.stored_end,
        );
        let log_start = fetch.log_start.unwrap_or(Offset::MAX);
        self.deletions.record_log_start(follower, log_start);
        if self
            .deletions
            .lacks_start(follower, local.durable_log_start)
            && self.in_sync.effective_isr().all(|peer| peer != follower)
        {
            return;
        }
        let stored_end = fetch.stored_end.min(fetch.fetch_offset);
        let (end, now_ms) = (local.log.end(), context.now.monotonic_ms);
        let may_join = self
            .in_sync
            .record_progress(follower, stored_end, end, now_ms);
        if may_join && !self.in_sync.has_proposal() {
            self.propose_isr(local, context, outputs);
        }
    }

    /// Proposes to remove lagging followers from the ISR, repeats a pending proposal and applies
    /// retention.
    pub(super) fn tick(
        &mut self,
        local: &mut LocalLog,
        context: &StepContext,
        outputs: &mut Vec<Output>,
    ) {
        self.in_sync.tick(local.log.end(), context.now.monotonic_ms);
        // A follower that has left the ISR keeps its progress, so a tick alone can start its join.
        self.in_sync
            .cancel_joins(|peer| self.deletions.lacks_start(peer, local.durable_log_start));
        self.propose_isr(local, context, outputs);
        self.apply_retention(local, context, outputs);
        self.expire_verifications(local, context, outputs);
        self.retry_reservation(local, context, outputs);
        self.owner_checks
            .tick(&local.log, self.epoch, context.now.monotonic_ms, outputs);
    }

    pub(super) fn awaits_transactions(&self, local: &LocalLog) -> bool {
        !self.verifications.is_empty() || local.log.transactions().open_count() > 0
    }

    pub(super) fn on_call_completed(
        &mut self,
        local: &mut LocalLog,
        context: &StepContext,
        result: &CallResult,
        outputs: &mut Vec<Output>,
    ) {
        self.on_verified(local, context, result, outputs);
        if let Some(marker) = self.owner_checks.on_result(&local.log, result, outputs) {
            self.append(local, context, marker, outputs);
        }
    }

    /// Whether followers are behind, or an ISR proposal or deletion is pending.
    pub(super) fn awaits_followers(&self, local: &LocalLog) -> bool {
        self.in_sync.is_waiting(local.log.end())
            || self.is_resigning()
            || !self.deletions.is_empty()
    }

    pub(super) fn erase_obstacle(&self, local: &LocalLog) -> Option<Obstacle> {
        self.removal_offsets.obstacle(local)
    }

    pub(super) fn add_lags(&self, local: &LocalLog, now_ms: u64, lags: &mut FollowerLags) {
        lags.extend(self.in_sync.lags(local.config.min_in_sync, now_ms));
    }

    /// Proposes a new ISR if it should change.
    fn propose_isr(&mut self, local: &LocalLog, context: &StepContext, outputs: &mut Vec<Output>) {
        if local.failed || context.lease_expired {
            return;
        }
        // A previous leader may have committed all records up to `initial_end`, so a follower must
        // have them all before it can join the ISR.
        let committed = local.high_watermark.max(self.initial_end.offset);
        let proposal = match self.resign_in_favor_of {
            Some(_) => Some(Vec::new()),
            None => self.in_sync.propose(committed, context.now.monotonic_ms),
        };
        if let Some(in_sync) = proposal {
            outputs.push(Output::AlterIsr(IsrProposal {
                leader_epoch: self.epoch,
                partition_epoch: self.in_sync.partition_epoch(),
                in_sync,
                resign_in_favor_of: self.resign_in_favor_of,
            }));
        }
    }

    pub(super) fn stream_closed(&mut self, stream: OrderStream) {
        self.windows.close(stream);
    }

    pub(super) fn delete_records(
        &mut self,
        local: &mut LocalLog,
        context: &StepContext,
        ticket: Ticket,
        before: Option<Offset>,
        outputs: &mut Vec<Output>,
    ) {
        let high_watermark = local.high_watermark;
        let before = before.unwrap_or(high_watermark);
        let rejection = if local.failed {
            Some(Rejection::StorageFailed)
        } else if let Some(rejection) = read_only::rejection(local) {
            Some(rejection)
        } else if before > high_watermark {
            Some(Rejection::AboveHighWatermark {
                requested: before,
                high_watermark,
            })
        } else if self.may_lose_deletion(local) {
            Some(Rejection::NotEnoughReplicas {
                in_sync: self.in_sync.isr_size(),
                min: local.config.min_in_sync,
            })
        } else {
            None
        };
        if let Some(rejection) = rejection {
            outputs.push(Output::Complete(ticket, Err(rejection)));
            return;
        }
        self.deletions
            .push(before, ticket, context.now.monotonic_ms);
        if before > local.log.log_start() {
            local.move_start(before, outputs);
        }
    }

    /// Applies retention, unless the tier's planner is responsible for it.
    fn apply_retention(
        &self,
        local: &mut LocalLog,
        context: &StepContext,
        outputs: &mut Vec<Output>,
    ) {
        if local.failed || local.is_tiered() {
            return;
        }
        let now = context.expiry_time(local.log.config().retention_ms.unwrap_or_default());
        let plan = local.log.retention_plan(now, local.high_watermark);
        if let Some(start) = plan {
            local.move_start(start, outputs);
        }
    }

    /// Fails all pending requests, after a storage failure or a loss of leadership. Appends that
    /// were never written get `rejection`.
    pub(super) fn fail_pending(&mut self, rejection: &Rejection, outputs: &mut Vec<Output>) {
        self.waiting.fail_all(outputs);
        let never_written = self.take_held_appends();
        outputs.extend(
            self.verifications
                .take_all()
                .chain(never_written)
                .map(|append| Output::Complete(append.ticket, Err(rejection.clone()))),
        );
        self.deletions.fail_all(outputs);
    }
}
