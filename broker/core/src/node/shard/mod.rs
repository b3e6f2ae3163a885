//! A shard: the replicas of one storage thread, and the order in which they are stepped, synced,
//! truncated and closed.
//!
//! The driver passes in all queued requests and then calls [`Shard::step`]. Syncs run concurrently
//! on the shard's [`Syncer`](super::Syncer); whatever is appended meanwhile forms the next group
//! commit.

mod commit_wait;
mod followers;
mod host;
mod lifecycle;
mod truncation;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use headwater_log::PartitionKey;
use headwater_record::Offset;

use self::commit_wait::CommitWait;
pub use self::host::ShardHost;
pub use self::lifecycle::{OpenReplica, TieredRange};
use super::published::PublishedState;
use super::replication::LeaderProposal;
use super::round::{SyncRound, SyncRoundResult};
use super::session::Session;
use super::storage::Storage;
use crate::replica::{Append, Fetch, Input, Output, Peer, Rejection, Replica};
use crate::role::Role;
use crate::step::{StepContext, Ticket};

/// The last fetch of each follower.
type LastFetches = Vec<(Peer, Fetch)>;

struct ReplicaSlot<P> {
    replica: Replica,
    /// The role that the replica was last assigned.
    role: Role,
    last_fetches: LastFetches,
    publisher: P,
    inbox: Vec<Input>,
    /// Whether the partition is listed in `unsynced`.
    sync_wanted: bool,
    commit_wait: CommitWait,
    stable_wait: CommitWait,
}

/// The replicas of one storage thread.
pub struct Shard<H: ShardHost> {
    pub host: H,
    index: usize,
    storage: Arc<Storage>,
    session: Session,
    /// Interval at which segment roll, retention and background sync are checked.
    retention_interval_ms: u64,
    /// Minimum time between the starts of two rounds that sync records.
    sync_interval_min_ms: u64,
    next_sync_ms: u64,
    slots: BTreeMap<PartitionKey, Box<ReplicaSlot<H::Publisher>>>,
    /// The last fetches for partitions that are not open, with the arrival time of the latest. A
    /// follower does not repeat a fetch that has no response.
    early_fetches: BTreeMap<PartitionKey, (u64, LastFetches)>,
    replies: HashMap<Ticket, H::Reply>,
    next_ticket: u64,
    /// Partitions whose replica has pending input and must be stepped.
    needs_step: Vec<PartitionKey>,
    /// The leader epoch and log start jobs collected for the next sync round.
    next_round: SyncRound,
    is_round_running: bool,
    /// Whether the last step has postponed syncs until `next_sync_ms`.
    is_sync_delayed: bool,
    /// Partitions that requested a sync.
    unsynced: Vec<PartitionKey>,
    /// Partitions with segments to unlink.
    needs_reclaim: Vec<PartitionKey>,
    /// Partitions whose log must be truncated.
    truncations: Vec<PartitionKey>,
    /// Truncations that wait for disk space. Unlike other truncations, they do not delay a sync
    /// round.
    deferred_truncations: BTreeSet<PartitionKey>,
    /// Whether the syncer may still be writing the sync marks of its last round.
    mark_write_pending: bool,
    /// Whether a partition was closed whose files are not released yet.
    has_closed: bool,
    last_tick_ms: u64,
    /// Time of the last tick for leaders that wait for followers.
    last_follower_tick_ms: u64,
    is_stopping: bool,
}

impl<H: ShardHost> Shard<H> {
    pub fn new(
        host: H,
        index: usize,
        storage: Arc<Storage>,
        session: Session,
        retention_interval_ms: u64,
        sync_interval_min_ms: u64,
    ) -> Shard<H> {
        Shard {
            host,
            index,
            storage,
            session,
            retention_interval_ms,
            sync_interval_min_ms,
            next_sync_ms: 0,
            slots: BTreeMap::new(),
            early_fetches: BTreeMap::new(),
            replies: HashMap::new(),
            next_ticket: 0,
            needs_step: Vec::new(),
            next_round: SyncRound::default(),
            is_round_running: false,
            is_sync_delayed: false,
            unsynced: Vec::new(),
            needs_reclaim: Vec::new(),
            truncations: Vec::new(),
            deferred_truncations: BTreeSet::new(),
            mark_write_pending: false,
            has_closed: false,
            last_tick_ms: 0,
            last_follower_tick_ms: 0,
            is_stopping: false,
        }
    }

    pub fn replica(&self, key: PartitionKey) -> Option<&Replica> {
        self.slots.get(&key).map(|slot| &slot.replica)
    }

    /// Queues an append. The shard assigns its ticket.
    pub fn append(&mut self, key: PartitionKey, append: Append, reply: H::Reply) {
        self.push_request(key, reply, |ticket| {
            Input::Append(Append { ticket, ..append })
        });
    }

    /// Queues a request to advance the log start to `before`, or to the high watermark.
    pub fn delete_records(&mut self, key: PartitionKey, before: Option<Offset>, reply: H::Reply) {
        self.push_request(key, reply, |ticket| Input::DeleteRecords { ticket, before });
    }

    fn push_request(
        &mut self,
        key: PartitionKey,
        reply: H::Reply,
        input: impl FnOnce(Ticket) -> Input,
    ) {
        if self.is_stopping || !self.slots.contains_key(&key) {
            return self.host.reply(reply, Err(Rejection::NotLeader));
        }
        let ticket = Ticket(self.next_ticket);
        self.next_ticket += 1;
        self.replies.insert(ticket, reply);
        self.push_input(key, input(ticket));
    }

    /// Queues an input. Ignored if the replica is not open.
    pub fn push_input(&mut self, key: PartitionKey, input: Input) {
        if let Some(slot) = self.slots.get_mut(&key) {
            if slot.inbox.is_empty() {
                self.needs_step.push(key);
            }
            slot.inbox.push(input);
        }
    }

    /// Steps every replica that has input, and starts the next sync round.
    pub fn step(&mut self) {
        self.tick();
        self.step_replicas();
        self.truncate_logs();
        self.release_files();
        self.start_round();
        self.reclaim_one_segment();
    }

    /// Returns the monotonic time at which the shard must run its next step, even if no input
    /// arrives.
    pub fn deadline_ms(&self) -> Option<u64> {
        if self.needs_reclaim.is_empty() {
            self.is_sync_delayed.then_some(self.next_sync_ms)
        } else {
            Some(0)
        }
    }

    pub fn is_round_running(&self) -> bool {
        self.is_round_running
    }

    fn context(&mut self) -> StepContext {
        let now = self.host.now();
        StepContext {
            now,
            storage_full: self.storage.is_full(),
            wall_clock_suspect: self.host.is_wall_clock_suspect(),
            clock_repair: self.host.clock_repair(),
            lease_expired: !self.session.has_lease(now.monotonic_ms),
            within_lease_grace_period: self.session.is_within_grace(now.monotonic_ms),
        }
    }

    fn step_replicas(&mut self) {
        if self.needs_step.is_empty() {
            return;
        }
        let context = self.context();
        for key in std::mem::take(&mut self.needs_step) {
            let Some(slot) = self.slots.get_mut(&key) else {
                continue;
            };
            let inbox = std::mem::take(&mut slot.inbox);
            let may_delay_fetch = followers::may_delay_fetch(&inbox);
            let outputs = if inbox.iter().any(|input| matches!(input, Input::Append(_))) {
                self.host
                    .observe_appends(|| slot.replica.step(&context, inbox))
            } else {
                slot.replica.step(&context, inbox)
            };
            for output in outputs {
                match output {
                    Output::Fetch(fetch) if may_delay_fetch && fetch.awaits_sync() => {}
                    output => self.execute(key, output),
                }
            }
        }
    }

    fn execute(&mut self, key: PartitionKey, output: Output) {
        match output {
            Output::Complete(ticket, result) => {
                if let Some(reply) = self.replies.remove(&ticket) {
                    self.host.reply(reply, result);
                }
            }
            Output::NeedSync => self.want_sync(key),
            Output::StartEpoch(job) => self.next_round.epochs.push(job),
            Output::MoveStart(job) => self.next_round.log_starts.push(job),
            Output::Publish => self.publish(key),
            Output::NeedReclaim => self.needs_reclaim.push(key),
            Output::StorageFailed(error) => self.storage.fail(&error),
            Output::Fetch(fetch) => {
                if let Some(leader) = self.slots.get(&key).and_then(|slot| slot.role.leader()) {
                    self.host.fetch(leader, key, fetch);
                }
            }
            Output::Call(call) => self.host.call(key, call),
            Output::NeedTruncate => self.truncations.push(key),
            Output::AlterIsr(proposal) => {
                if let Some(Peer { broker, .. }) = proposal.resign_in_favor_of {
                    tracing::warn!(?key, follower = %broker, "resigning: a follower holds records that this leader lacks");
                }
                self.host.propose(key, LeaderProposal::Isr(proposal));
            }
            Output::Reserve(reservation) => {
                if reservation.lacks_committed {
                    tracing::warn!(?key, end = %reservation.end, "the disk has lost committed records; requesting an election");
                }
                self.host.propose(key, LeaderProposal::Offsets(reservation));
            }
        }
    }

    fn want_sync(&mut self, key: PartitionKey) {
        if let Some(slot) = self.slots.get_mut(&key)
            && !std::mem::replace(&mut slot.sync_wanted, true)
        {
            self.unsynced.push(key);
        }
    }

    fn publish(&mut self, key: PartitionKey) {
        if let Some(slot) = self.slots.get_mut(&key) {
            let mut state = PublishedState::of(&slot.replica, &slot.role);
            let now_ms = || self.host.now().monotonic_ms;
            state.unstable_since_ms =
                slot.stable_wait
                    .update(state.last_stable_offset, state.high_watermark, now_ms);
            if state.leading_epoch.is_none() {
                state.uncommitted_since_ms =
                    slot.commit_wait
                        .update(state.high_watermark, state.view.end(), now_ms);
            }
            self.host.publish(&slot.publisher, Some(state));
        }
    }

    /// Sends all pending work to the syncer as one round. If a round is already running, does
    /// nothing, and the work accumulates for the next group commit.
    fn start_round(&mut self) {
        self.is_sync_delayed = false;
        // After a storage failure, a round would never complete.
        if self.is_round_running || self.storage.has_failed() {
            return;
        }
        if !self.truncations.is_empty() || self.has_closed {
            return self.await_marks();
        }
        if !self.unsynced.is_empty() && self.sync_interval_min_ms > 0 && !self.is_stopping {
            let now_ms = self.host.now().monotonic_ms;
            self.is_sync_delayed = now_ms < self.next_sync_ms;
            if self.is_sync_delayed {
                return;
            }
            self.next_sync_ms = now_ms + self.sync_interval_min_ms;
        }
        for key in std::mem::take(&mut self.unsynced) {
            if let Some(slot) = self.slots.get_mut(&key) {
                slot.sync_wanted = false;
                self.next_round.syncs.extend(slot.replica.take_sync_job());
            }
        }
        if !self.next_round.is_empty() {
            self.is_round_running = true;
            self.host.start_round(std::mem::take(&mut self.next_round));
        }
    }

    pub fn on_round_done(&mut self, done: SyncRoundResult) {
        self.is_round_running = false;
        self.mark_write_pending = !done.synced.is_empty();
        self.defer(done.deferred);
        for (key, epoch) in done.epochs {
            self.push_input(key, Input::EpochStarted(epoch));
        }
        for (key, end) in done.synced {
            self.push_input(key, Input::Synced(end));
        }
        for (key, start) in done.log_starts {
            self.push_input(key, Input::StartMoved(start));
        }
    }

    /// Requeues the jobs that failed on a full disk, ahead of newer ones. A stopping shard drops
    /// them instead, and aborts the storage if requests are still waiting for a reply.
    fn defer(&mut self, mut round: SyncRound) {
        round.retain(|key| self.slots.contains_key(key));
        if !self.is_stopping {
            self.next_round.epochs.splice(..0, round.epochs);
            self.next_round.log_starts.splice(..0, round.log_starts);
        } else if !round.is_empty() && !self.replies.is_empty() {
            self.storage
                .abort("the disk is full while the broker is stopping");
        }
    }

    fn reclaim_one_segment(&mut self) {
        let Some(key) = self.needs_reclaim.pop() else {
            return;
        };
        let Some(slot) = self.slots.get_mut(&key) else {
            return;
        };
        let size = |replica: &Replica| (replica.log().segment_count(), replica.log().size_bytes());
        let before = size(&slot.replica);
        let result = slot.replica.reclaim(1);
        let after = size(&slot.replica);
        self.host.on_reclaimed(
            before.0.saturating_sub(after.0),
            before.1.saturating_sub(after.1),
        );
        match result {
            Ok(has_more) => {
                self.publish(key);
                if has_more {
                    self.needs_reclaim.push(key);
                }
            }
            Err(error) => self.storage.fail(&error),
        }
    }

    /// Stops all writes after the data directory has failed, here or in another shard.
    pub fn on_storage_failed(&mut self) {
        self.is_round_running = false;
        let keys: Vec<PartitionKey> = self.slots.keys().copied().collect();
        for key in keys {
            self.push_input(key, Input::StopWrites);
        }
    }
}
