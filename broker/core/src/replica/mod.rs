//! A replica: the only writer of one partition's log on this broker.
//!
//! ```text
//!   log start          high watermark      synced end       log end
//!       |  readable, committed  |  stored, not  |  in the page  |
//!       |                       |  committed    |  cache only   |
//! ```
//!
//! `log_start ≤ high_watermark ≤ log_end`, and on a leader with durability `fsync` also
//! `high_watermark ≤ synced_end`. The oldest records may exist only in the tier:
//! `log_start ≤ local_start ≤ log_end`.
//!
//! A replica owns its [`Log`] and changes only inside [`Replica::step`], a function of its state,
//! the time and its inputs. A step writes but never syncs: it requests a sync, which the driver
//! runs separately and reports as an input to a later step. Requests complete only through
//! [`Output::Complete`], which is never emitted before the requested durability is reached.
//!
//! `local.rs` has the log handling common to all roles; the rest is in `leader.rs` and
//! `follower.rs`.

mod committed;
mod compaction;
mod config;
mod disposal;
mod durability;
mod fetch;
mod follower;
mod invariants;
mod leader;
mod local;
mod messages;
mod pipeline;
mod rejection;
mod stream_order;
#[cfg(test)]
mod tests;
mod tier;

pub use compaction::{CompactionStatus, Obstacle};
pub use config::{ReadOnly, ReplicaConfig};
pub use disposal::Disposal;
pub use fetch::{Diverged, Fetch, FetchedRecords};
use headwater_log::compact::{Pass, PassRequest, Progress};
use headwater_log::{Log, LogError, LogView, Now, SyncJob};
use headwater_record::{LeaderEpoch, Offset};
pub use messages::{
    Acks, Append, DuplicateMatch, Input, IsrProposal, OffsetRules, Order, OrderStream, Origin,
    Outcome, Output, Rejection, TransactionRole,
};

use self::follower::Follower;
pub use self::follower::LogMatch;
use self::leader::Leader;
pub use self::leader::UnverifiedLeader;
pub use self::leader::age::check_ahead;
use self::local::LocalLog;
pub use self::pipeline::{Pipeline, PipelinePosition};
pub use self::stream_order::StreamOrder;
pub use self::tier::TierView;
pub use crate::ids::Peer;
use crate::ids::Revision;
use crate::metadata::LogEnd;
use crate::monitor::FollowerLags;
pub use crate::offset_reuse::UncleanElection;
use crate::step::StepContext;

/// The state that is published to readers.
#[derive(PartialEq, Eq, Debug)]
struct PublishedState {
    log_start: Offset,
    local_start: Offset,
    high_watermark: Offset,
    last_stable_offset: Offset,
    synced_end: Offset,
    end: Offset,
    leader_epoch: Option<LeaderEpoch>,
    log_match: LogMatch,
    is_verified: bool,
    is_recovering: bool,
    /// Followers that end with this epoch diverge. They must be told even if no append follows.
    replaced_epoch: Option<LeaderEpoch>,
    compaction: CompactionStatus,
    /// The end of the sealed segments. It is tracked because a roll can make an upload or a
    /// compaction pass due, even without an append.
    sealed_end: Offset,
    /// The log's `swap_count`.
    swap_count: u64,
    progress: Progress,
    stopped_revision: Option<Revision>,
}

/// One partition on this broker. The module documentation lists the invariants.
///
/// The exhaustive search tells states apart by the `Debug` output, so it must include every field.
#[derive(Debug)]
pub struct Replica {
    local: LocalLog,
    role: Role,
    /// The state that was published at the end of the last step.
    published: PublishedState,
    /// Set by a truncation, which invalidates the published view even if it removes no record.
    is_view_stale: bool,
    /// The follower's fetch request at the end of the last step, kept so that only changes are
    /// output.
    fetch: Option<Fetch>,
}

#[derive(Debug)]
enum Role {
    /// No role has been assigned yet.
    Idle,
    Leader(Box<Leader>),
    Follower(Box<Follower>),
}

impl Replica {
    /// Takes ownership of a freshly opened log. Appends are rejected until the replica becomes
    /// leader.
    pub fn new(log: Log, config: ReplicaConfig) -> Replica {
        let (local, role) = (LocalLog::new(log, config), Role::Idle);
        Replica {
            published: PublishedState::of(&local, &role),
            is_view_stale: false,
            fetch: None,
            local,
            role,
        }
    }

    /// Applies the inputs in order and returns the resulting outputs.
    pub fn step(
        &mut self,
        context: &StepContext,
        inputs: impl IntoIterator<Item = Input>,
    ) -> Vec<Output> {
        let before = self.watermarks();
        let mut outputs = Vec::new();
        if let Role::Leader(leader) = &mut self.role {
            leader.enforce_lease(&self.local, context, &mut outputs);
        }
        for input in inputs {
            self.apply(context, input, &mut outputs);
            if self.local.failed
                && let Role::Leader(leader) = &mut self.role
            {
                leader.fail_pending(&Rejection::StorageFailed, &mut outputs);
            }
        }
        self.local.update_local_tombstone_removal_offset(context);
        let mut fetch = None;
        match &mut self.role {
            Role::Leader(leader) => {
                leader.complete_requests(&mut self.local, context, &mut outputs);
                self.local.follow_tier_start(&mut outputs);
            }
            Role::Follower(follower) => {
                follower.finish_step(&self.local, &mut outputs);
                fetch = follower.fetch(&self.local);
            }
            Role::Idle => {}
        }
        self.local.supersede_copies_before_loss();
        self.local.drop_superseded_copies(&mut outputs);
        if matches!(self.role, Role::Follower(_)) {
            self.local.forget_removed_transactions();
        }
        self.local.persist_committed(context, &mut outputs);
        if fetch != self.fetch {
            self.fetch = fetch;
            outputs.extend(fetch.map(Output::Fetch));
        }
        let published = PublishedState::of(&self.local, &self.role);
        if std::mem::take(&mut self.is_view_stale) || published != self.published {
            // Publish before responding, so that a client can read a record as soon as it is
            // acknowledged.
            outputs.insert(0, Output::Publish);
            self.published = published;
        }
        self.check_invariants(before);
        outputs
    }

    fn apply(&mut self, context: &StepContext, input: Input, outputs: &mut Vec<Output>) {
        let Replica { local, role, .. } = self;
        let is_resigning = matches!(role, Role::Leader(leader) if leader.is_resigning());
        let may_write = !local.is_behind_tier() && !is_resigning;
        let may_change = may_write && !context.lease_expired;
        match (input, role) {
            (
                Input::Lead {
                    epoch,
                    partition_epoch,
                    in_sync,
                    followers,
                    absent,
                    successors,
                    unclean,
                    has_intact_peer,
                    offsets,
                },
                role,
            ) => {
                if let Some(election) = unclean.filter(|_| !matches!(role, Role::Leader(_))) {
                    local.compare_with_tier(election);
                }
                self.become_leader(context, epoch);
                let Replica { local, role, .. } = self;
                if let Role::Leader(leader) = role {
                    leader.has_intact_peer = has_intact_peer;
                    leader.set_offset_rules(local, offsets);
                    let replicas = (&in_sync[..], &followers[..], &absent[..]);
                    let epochs = (epoch, partition_epoch);
                    leader.update_role(local, context, epochs, replicas, successors);
                    if leader.must_truncate(local) {
                        // The truncation may remove the records of appends that wait for a commit.
                        // Filler batches then take their offsets, and the commit of the fillers
                        // would make those appends succeed. So fail the appends now.
                        leader.fail_pending(&Rejection::NotLeader, outputs);
                        outputs.push(Output::NeedTruncate);
                    }
                    leader.resume_appends(local, context, outputs);
                }
                local.reclaim_leftovers(outputs);
            }
            (
                Input::Follow {
                    epoch,
                    loss_epoch,
                    is_leaving,
                    is_electable,
                },
                role,
            ) => {
                // A former leader that is not electable leads again only after its successor has
                // checked its log. It must not resign again then, or the two would take turns.
                local.is_verified |= matches!(role, Role::Leader(_)) && !is_electable;
                self.become_follower((epoch, loss_epoch), is_leaving, is_electable, outputs);
            }
            (Input::Configure(config), _) => local.configure(config, outputs),
            (Input::Synced(end), _) => local.on_synced(context, end, outputs),
            (
                Input::Tiered {
                    start,
                    end,
                    first_dirty_offset,
                    eager_local_deletion: eager,
                },
                _,
            ) => {
                local.tier_first_dirty_offset = first_dirty_offset;
                local.on_tier_head(context, start..end, eager, outputs);
            }
            (Input::EpochStarted(epoch), role) => {
                if local.on_epoch_started(epoch) {
                    match role {
                        Role::Leader(leader) => leader.resume_appends(local, context, outputs),
                        Role::Follower(follower) => {
                            follower.on_epoch_started(local, context, outputs)
                        }
                        Role::Idle => {}
                    }
                }
            }
            (Input::StartMoved(start), _) => local.on_start_moved(start, outputs),
            (Input::Tick, role) => {
                if !local.failed && !matches!(role, Role::Idle) {
                    local.tick(context, outputs);
                }
                if let Role::Leader(leader) = role {
                    leader.tick(local, context, outputs);
                }
            }
            (Input::Compacted(update), _) => local.install(*update, outputs),
            (Input::StopWrites, _) => local.failed = true,

            (Input::Append(append), Role::Leader(leader)) if may_write => {
                leader.append(local, context, append, outputs);
            }
            (Input::DeleteRecords { ticket, before }, Role::Leader(leader)) if may_change => {
                leader.delete_records(local, context, ticket, before, outputs);
            }
            (Input::Append(Append { ticket, .. }) | Input::DeleteRecords { ticket, .. }, _) => {
                outputs.push(Output::Complete(ticket, Err(Rejection::NotLeader)));
            }
            (Input::CallCompleted(result), Role::Leader(leader)) => {
                if may_write {
                    leader.on_call_completed(local, context, &result, outputs);
                }
            }
            (Input::StreamClosed(stream), Role::Leader(leader)) => leader.stream_closed(stream),
            (Input::ApplyRetention { start }, Role::Leader(_)) => local.retain(start, outputs),
            (
                Input::FetchReceived {
                    follower: peer,
                    fetch,
                },
                Role::Leader(leader),
            ) if !local.conflicts_with_tier && !leader.is_recovering(local) => {
                leader.on_fetch(local, context, peer, &fetch, outputs);
            }
            (Input::Replicate(records), Role::Follower(follower)) => {
                follower.replicate(local, context, records, outputs);
            }
            (Input::Diverged(diverged), Role::Follower(follower)) => {
                follower.on_diverged(local, diverged, outputs);
            }
            // Stale input for a previous role.
            (
                Input::StreamClosed(_)
                | Input::CallCompleted(_)
                | Input::ApplyRetention { .. }
                | Input::FetchReceived { .. }
                | Input::Replicate(_)
                | Input::Diverged(_),
                _,
            ) => {}
        }
    }

    /// Does nothing if this replica leads already.
    fn become_leader(&mut self, context: &StepContext, epoch: LeaderEpoch) {
        if matches!(self.role, Role::Leader(_)) {
            return;
        }
        self.assert_newer_epoch(epoch);
        self.local.supersede_open_transactions();
        self.local.log.backdate_active_segment(context.now);
        // Roll the active segment now, so that its records reach the tier within the recovery point
        // (the configured maximum delay). They may be older than they seem, because a follower
        // knows only upper bounds of its records' append times.
        if self.local.config.has_recovery_point {
            self.local.log.expire_active_segment();
        }
        self.role = Role::Leader(Box::new(Leader::new(epoch, LogEnd::of(&self.local.log))));
    }

    fn become_follower(
        &mut self,
        (epoch, loss_epoch): (LeaderEpoch, LeaderEpoch),
        is_leaving: bool,
        is_electable: bool,
        outputs: &mut Vec<Output>,
    ) {
        // The driver drops the fetch of the previous role. Forget it here too, so that the next
        // fetch is sent even if it is identical.
        self.fetch = None;
        match &mut self.role {
            Role::Follower(follower) if follower.epoch == epoch => {
                return follower.set_leaving(is_leaving);
            }
            Role::Leader(leader) => leader.fail_pending(&Rejection::NotLeader, outputs),
            Role::Idle | Role::Follower(_) => {}
        }
        self.assert_newer_epoch(epoch);
        if self.local.committed.follow(epoch, loss_epoch) {
            let log = &mut self.local.log;
            self.local.high_watermark = log.local_start();
            // A follower may truncate in place only above `referenced_end`, the end of the records
            // that compaction has relied on. Cancel the running pass, because its result could
            // raise that end after a truncation has been checked against it.
            log.cancel_pass();
            // A replica that is eligible for election has already led or followed since the loss,
            // so its log is valid and stays. Only the compaction state for offsets beyond the log
            // end must be dropped.
            if is_electable {
                log.rewind_compaction(log.end());
            }
        }
        self.local.loss_epoch = loss_epoch;
        self.local.conflicts_with_tier = false;
        self.local.cancel_pending_start();
        let follower = Follower::new(&self.local, epoch, is_leaving, is_electable);
        self.role = Role::Follower(Box::new(follower));
        self.local.reclaim_leftovers(outputs);
    }

    /// Asserts that `epoch` is higher than the current one. Leader epochs never decrease, and each
    /// has only one leader, so a change of role always comes with a new epoch.
    fn assert_newer_epoch(&self, epoch: LeaderEpoch) {
        let current = self.role.epoch();
        assert!(
            current < Some(epoch),
            "leader epoch {epoch:?} after {current:?}"
        );
    }

    /// Returns the pending sync work, unless a sync is running. The driver runs the job outside the
    /// step and reports back with [`Input::Synced`] or [`Input::StopWrites`].
    pub fn take_sync_job(&mut self) -> Option<SyncJob> {
        self.local.take_sync_job()
    }

    /// Unlinks at most `segments_max` segments below the log start; returns whether more remain.
    pub fn reclaim(&mut self, segments_max: usize) -> Result<bool, LogError> {
        if self.local.failed {
            Ok(false)
        } else {
            self.local.log.reclaim(segments_max)
        }
    }

    /// Truncates or resets the log after [`Output::NeedTruncate`]. Blocking. The next step emits
    /// the resulting outputs, even without inputs.
    pub fn truncate(&mut self) -> Result<(), LogError> {
        self.is_view_stale = true;
        match &mut self.role {
            Role::Follower(follower) => follower.truncate(&mut self.local),
            Role::Leader(leader) => leader.truncate(&mut self.local),
            Role::Idle => Ok(()),
        }
    }

    /// Whether [`Input::Tick`] is needed every second rather than only for retention: the high
    /// watermark must be persisted, or this leader is waiting for followers, the metadata or a
    /// transaction.
    pub fn needs_tick(&self) -> bool {
        let is_waiting = matches!(&self.role, Role::Leader(it) if it.awaits_followers(&self.local) || it.awaits_offsets(&self.local) || it.awaits_transactions(&self.local));
        is_waiting || self.local.committed.is_dirty()
    }

    /// Whether a roll or compaction needs an [`Input::Tick`] now.
    pub fn has_due_work(&self, context: &StepContext) -> bool {
        self.local.log.is_active_segment_too_old(context.now)
            || self.local.has_compaction_work(context)
    }

    /// For a follower, how its log compares with the leader's.
    pub fn log_match(&self) -> LogMatch {
        self.role.log_match()
    }

    /// Returns `Some` while this replica is the leader but its log could be an old copy, because no
    /// other replica with all committed records has confirmed it yet.
    pub fn unverified_leader(&self) -> Option<UnverifiedLeader> {
        match &self.role {
            Role::Leader(leader) => leader.unverified_leader(&self.local),
            Role::Idle | Role::Follower(_) => None,
        }
    }

    /// Whether this replica leads, but its log is not settled yet. After a loss of records, it may
    /// still have to truncate the log, or hand the leadership to a replica with more records.
    /// Followers must not copy such a log.
    pub fn is_recovering(&self) -> bool {
        self.role.is_recovering(&self.local)
    }

    /// Adds the lag of this partition's followers, if this replica leads.
    pub fn add_lags(&self, now_ms: u64, lags: &mut FollowerLags) {
        if let Role::Leader(leader) = &self.role {
            leader.add_lags(&self.local, now_ms, lags);
        }
    }

    /// Returns a snapshot for readers, who may read below the high watermark.
    pub fn view(&self) -> LogView {
        self.local.log.view()
    }

    pub fn compaction_status(&self) -> CompactionStatus {
        self.role.compaction_status(&self.local)
    }

    /// Starts a pass of compaction, which runs outside the step and reports with
    /// [`Input::Compacted`]. Returns `None` if the request is outdated.
    pub fn start_pass(&self, request: PassRequest, now: Now) -> Option<Pass> {
        let local = &self.local;
        let config = local.disk_compaction().filter(|_| !local.failed)?;
        let durable_end = local.last_stable_offset().min(local.log.synced_end());
        let limit = self.view().compaction_limit(&config, durable_end, now);
        (request.limit <= limit).then(|| local.log.start_pass(request, local.high_watermark))
    }

    /// Returns the part of the log that could be uploaded.
    pub fn tier_view(&self) -> TierView {
        self.local.tier_view(self.leader_epoch())
    }

    /// Returns the offset below which all records are committed.
    pub fn high_watermark(&self) -> Offset {
        self.local.high_watermark
    }

    /// Returns the highest high watermark since the partition last lost committed records. It
    /// survives restarts.
    pub fn commit_mark(&self) -> Offset {
        self.local.committed.end()
    }

    /// Returns the offset below which all transactions have ended.
    pub fn last_stable_offset(&self) -> Offset {
        self.local.last_stable_offset()
    }

    /// Returns the leader epoch if this replica leads and may report its high watermark to readers.
    pub fn leader_epoch(&self) -> Option<LeaderEpoch> {
        self.role.leader_epoch(&self.local)
    }

    /// See [`ReadOnly::stopped_revision`].
    pub fn stopped_revision(&self) -> Option<Revision> {
        self.local.config.stopped_revision()
    }

    pub fn log(&self) -> &Log {
        &self.local.log
    }

    /// Syncs and closes the log for a clean shutdown. All pending requests must have been
    /// completed.
    pub fn close(mut self) -> Result<(), LogError> {
        self.local.committed.persist(&self.local.log)?;
        self.local.log.close()
    }
}

impl Role {
    /// Returns the latest known leader epoch.
    fn epoch(&self) -> Option<LeaderEpoch> {
        match self {
            Role::Idle => None,
            Role::Leader(leader) => Some(leader.epoch),
            Role::Follower(follower) => Some(follower.epoch),
        }
    }

    fn is_recovering(&self, local: &LocalLog) -> bool {
        matches!(self, Role::Leader(leader) if leader.is_recovering(local))
    }

    fn log_match(&self) -> LogMatch {
        match self {
            Role::Follower(follower) => follower.log_match,
            Role::Idle | Role::Leader(_) => LogMatch::Unknown,
        }
    }

    fn compaction_status(&self, local: &LocalLog) -> CompactionStatus {
        CompactionStatus {
            config: local.disk_compaction(),
            obstacle: match self {
                Role::Leader(leader) => leader.erase_obstacle(local),
                Role::Idle | Role::Follower(_) => None,
            },
        }
    }

    fn leader_epoch(&self, local: &LocalLog) -> Option<LeaderEpoch> {
        match self {
            Role::Leader(leader) if leader.can_serve_reads(local) => Some(leader.epoch),
            _ => None,
        }
    }
}

impl PublishedState {
    fn of(local: &LocalLog, role: &Role) -> PublishedState {
        PublishedState {
            log_start: local.log.log_start(),
            local_start: local.log.local_start(),
            high_watermark: local.high_watermark,
            last_stable_offset: local.last_stable_offset(),
            synced_end: local.log.synced_end(),
            end: local.log.end(),
            leader_epoch: role.leader_epoch(local),
            log_match: role.log_match(),
            is_verified: local.is_verified,
            is_recovering: role.is_recovering(local),
            replaced_epoch: local.replaced_epoch,
            compaction: role.compaction_status(local),
            sealed_end: local.log.sealed_end(),
            swap_count: local.log.swap_count(),
            progress: local.log.compaction().clone(),
            stopped_revision: local.config.stopped_revision(),
        }
    }
}
