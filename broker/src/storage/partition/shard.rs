//! A storage thread. It owns the replicas of the partitions that hash to it, and steps them.
//!
//! Each iteration drains the mailbox, reads the clocks once, steps every replica that has input,
//! and executes the outputs. Syncs run concurrently on the shard's [`syncer`]; whatever is appended
//! meanwhile forms the next group commit.

mod followers;
mod health;
mod lifecycle;
#[cfg(test)]
mod tests;
mod truncation;

use std::collections::HashMap;
use std::sync::{Arc, mpsc};
use std::time::Instant;

use headwater_core::replica::{
    Fetch, Input, Output, Peer, Rejection, Replica, StepContext, Ticket,
};
use headwater_core::role::Role;
use headwater_log::{LogError, PartitionKey};
use tokio::sync::oneshot;

use super::message::{Message, ReplicationMemory, ShardMailbox};
use super::published::{PublishedState, Publisher};
use super::reply::ReplyTo;
use super::round::{SyncRound, SyncRoundResult};
use super::syncer::{self, ShardEnv, SyncerMailbox};
use crate::runtime::limits::{SHARD_MESSAGES_PER_STEP_MAX, SHARD_TICK};
use crate::storage::data_dir::{FailOnPanicGuard, Storage};

/// Starts a shard's thread.
pub fn start(index: usize, env: Arc<ShardEnv>) -> std::io::Result<ShardMailbox> {
    let (sender, mailbox) = mpsc::channel();
    let syncer = syncer::start(index, env.clone(), ShardMailbox(sender.clone()))?;
    let shard = Shard {
        index,
        env,
        mailbox,
        syncer,
        slots: HashMap::new(),
        replies: HashMap::new(),
        next_ticket: 0,
        needs_step: Vec::new(),
        next_round: SyncRound::default(),
        is_round_running: false,
        round_started_at: Instant::now(),
        unsynced: Vec::new(),
        needs_reclaim: Vec::new(),
        replication_permits: Vec::new(),
        truncations: Vec::new(),
        mark_write_pending: false,
        last_tick_ms: 0,
        last_follower_tick_ms: 0,
        closing: Vec::new(),
    };
    std::thread::Builder::new()
        .name(format!("shard-{index}"))
        .spawn(move || {
            let _guard = FailOnPanicGuard(shard.env.storage.clone());
            shard.run();
        })?;
    Ok(ShardMailbox(sender))
}

struct ReplicaSlot {
    replica: Replica,
    /// The role that the replica was last assigned.
    role: Role,
    /// The last fetch of each follower.
    last_fetches: Vec<(Peer, Fetch)>,
    publisher: Arc<Publisher>,
    inbox: Vec<Input>,
    /// Whether the partition is listed in `unsynced`.
    sync_wanted: bool,
}

struct Shard {
    index: usize,
    env: Arc<ShardEnv>,
    mailbox: mpsc::Receiver<Message>,
    syncer: SyncerMailbox,
    slots: HashMap<PartitionKey, ReplicaSlot>,
    replies: HashMap<Ticket, ReplyTo>,
    next_ticket: u64,
    /// Partitions whose replica has pending input and must be stepped.
    needs_step: Vec<PartitionKey>,
    /// The leader epoch and log start jobs collected for the next sync round.
    next_round: SyncRound,
    is_round_running: bool,
    round_started_at: Instant,
    /// Partitions that requested a sync.
    unsynced: Vec<PartitionKey>,
    /// Partitions with segments to unlink.
    needs_reclaim: Vec<PartitionKey>,
    /// Memory reservations of the replication responses received in this iteration. They are held
    /// until the replicas have been stepped and have appended the batches.
    replication_permits: Vec<ReplicationMemory>,
    /// Partitions whose log must be truncated.
    truncations: Vec<PartitionKey>,
    /// Whether the syncer may still be writing the sync marks of its last round.
    mark_write_pending: bool,
    last_tick_ms: u64,
    /// Time of the last tick for leaders that wait for followers.
    last_follower_tick_ms: u64,
    /// Callers waiting for the files of closed partitions to be released.
    closing: Vec<oneshot::Sender<()>>,
}

/// Sends the shard [`Message::StorageFailed`] when the data directory fails.
pub fn notify_on_failure(storage: &Storage, shard: ShardMailbox) {
    storage.on_failure(move || shard.send(Message::StorageFailed));
}

impl Shard {
    fn run(mut self) {
        let mut stop = None;
        loop {
            let Some(first) = self.next_message() else {
                break;
            };
            if let Some(first) = first {
                self.handle_message(first, &mut stop);
            }
            for _ in 1..SHARD_MESSAGES_PER_STEP_MAX {
                let Ok(message) = self.mailbox.try_recv() else {
                    break;
                };
                self.handle_message(message, &mut stop);
            }
            self.tick();
            self.step_replicas();
            // Release the reservations even if no replica was stepped, because the replication
            // stream from a leader may be waiting for this memory.
            self.replication_permits.clear();
            self.truncate_logs();
            self.notify_closed();
            self.start_round();
            self.reclaim_one_segment();
            if stop.is_some() && !self.is_round_running && self.replies.is_empty() {
                break;
            }
        }
        let result = self.close_all().and_then(|()| self.close_journal());
        if let Some(done) = stop {
            drop(done.send(result));
        }
    }

    /// Returns the next message, `Some(None)` when a tick is due, or `None` when all senders are
    /// gone.
    fn next_message(&self) -> Option<Option<Message>> {
        if !self.needs_reclaim.is_empty() {
            return Some(self.mailbox.try_recv().ok());
        }
        match self.mailbox.recv_timeout(SHARD_TICK) {
            Ok(message) => Some(Some(message)),
            Err(mpsc::RecvTimeoutError::Timeout) => Some(None),
            Err(mpsc::RecvTimeoutError::Disconnected) => None,
        }
    }

    fn handle_message(
        &mut self,
        message: Message,
        stop: &mut Option<oneshot::Sender<Result<(), LogError>>>,
    ) {
        match message {
            Message::Open(open) => self.open(*open),
            Message::Close { key, done } => {
                self.close(key);
                self.closing.push(done);
            }
            Message::Append {
                key,
                mut append,
                reply,
            } => {
                if stop.is_some() || !self.slots.contains_key(&key) {
                    return reply.send(Err(Rejection::NotLeader));
                }
                append.ticket = self.register_reply(reply);
                self.push_input(key, Input::Append(append));
            }
            Message::DeleteRecords { key, before, reply } => {
                if stop.is_some() || !self.slots.contains_key(&key) {
                    return reply.send(Err(Rejection::NotLeader));
                }
                let ticket = self.register_reply(reply);
                self.push_input(key, Input::DeleteRecords { ticket, before });
            }
            Message::Role(key, role) => self.change_role(key, role),
            Message::FollowerFetch {
                key,
                follower,
                fetch,
            } => self.on_follower_fetch(key, follower, fetch),
            Message::Replicate { key, input, memory } => {
                self.push_input(key, input);
                self.replication_permits.push(memory);
            }
            Message::Input(key, input) => self.push_input(key, input),
            Message::Inspect(key, inspect) => {
                if let Some(slot) = self.slots.get(&key) {
                    inspect(&slot.replica);
                }
            }
            Message::Health(reply) => drop(reply.send(self.health())),
            Message::RoundDone(done) => self.on_round_done(done, stop.is_some()),
            Message::StorageFailed => self.on_storage_failed(),
            Message::Stop { done } => *stop = Some(done),
        }
    }

    fn register_reply(&mut self, reply: ReplyTo) -> Ticket {
        let ticket = Ticket(self.next_ticket);
        self.next_ticket += 1;
        self.replies.insert(ticket, reply);
        ticket
    }

    fn push_input(&mut self, key: PartitionKey, input: Input) {
        if let Some(slot) = self.slots.get_mut(&key) {
            if slot.inbox.is_empty() {
                self.needs_step.push(key);
            }
            slot.inbox.push(input);
        }
    }

    fn context(&self) -> StepContext {
        let now = self.env.clock.now();
        StepContext {
            now,
            storage_full: self.env.storage.is_full(),
            wall_clock_suspect: self.env.clock.is_suspect(),
            lease_expired: !self.env.session.has_lease(now.monotonic_ms),
            within_lease_grace_period: self.env.session.is_within_grace(now.monotonic_ms),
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
            let has_appends = inbox.iter().any(|input| matches!(input, Input::Append(_)));
            let started = Instant::now();
            let outputs = slot.replica.step(&context, inbox);
            if has_appends {
                self.env.metrics.observe_append(started.elapsed());
            }
            for output in outputs {
                self.execute(key, output);
            }
        }
    }

    fn execute(&mut self, key: PartitionKey, output: Output) {
        match output {
            Output::Complete(ticket, result) => {
                if let Some(reply) = self.replies.remove(&ticket) {
                    reply.send(result);
                }
            }
            Output::NeedSync => self.want_sync(key),
            Output::StartEpoch(job) => self.next_round.epochs.push(job),
            Output::MoveStart(job) => self.next_round.log_starts.push(job),
            Output::Publish => self.publish(key),
            Output::NeedReclaim => self.needs_reclaim.push(key),
            Output::StorageFailed(error) => self.env.storage.fail(&error),
            Output::Fetch(fetch) => {
                let leader = self.slots.get(&key).and_then(|slot| slot.role.leader());
                if let Some(leader) = leader {
                    self.env.fetches.submit(leader, key, fetch);
                }
            }
            Output::NeedTruncate => self.truncations.push(key),
            Output::AlterIsr(proposed) => {
                if let Some(Peer { broker, .. }) = proposed.resign_in_favor_of {
                    tracing::warn!(?key, follower = %broker, "resigning: a follower holds records that this leader lacks");
                }
                self.env.in_sync.propose(key, proposed);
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

    fn publish(&self, key: PartitionKey) {
        let Some(slot) = self.slots.get(&key) else {
            return;
        };
        let log = slot.replica.log();
        slot.publisher.publish(Some(PublishedState {
            view: slot.replica.view(),
            high_watermark: slot.replica.high_watermark(),
            synced_end: log.synced_end(),
            leading_epoch: slot.role.leading_epoch(),
            serving_epoch: slot.replica.leader_epoch(),
            role_epoch: slot.role.epoch(),
            log_match: slot.replica.log_match(),
            unverified: slot.replica.unverified_leader(),
            size_bytes: log.size_bytes(),
            segment_count: log.segment_count(),
            sealed_end: log.sealed_end(),
        }));
    }

    /// Sends all pending work to the syncer as one round. If a round is already running, does
    /// nothing, and the work accumulates for the next group commit.
    fn start_round(&mut self) {
        // After a storage failure, a round would never complete.
        if self.is_round_running || self.env.storage.has_failed() {
            return;
        }
        if !self.truncations.is_empty() {
            return self.await_marks();
        }
        for key in std::mem::take(&mut self.unsynced) {
            if let Some(slot) = self.slots.get_mut(&key) {
                slot.sync_wanted = false;
                self.next_round.syncs.extend(slot.replica.take_sync_job());
            }
        }
        if !self.next_round.is_empty() {
            self.is_round_running = true;
            self.round_started_at = Instant::now();
            self.syncer.send(std::mem::take(&mut self.next_round));
        }
    }

    fn on_round_done(&mut self, done: SyncRoundResult, is_stopping: bool) {
        self.is_round_running = false;
        self.mark_write_pending = !done.synced.is_empty();
        self.defer(done.deferred, is_stopping);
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
    fn defer(&mut self, mut round: SyncRound, is_stopping: bool) {
        round.retain(|key| self.slots.contains_key(key));
        if !is_stopping {
            self.next_round.epochs.splice(..0, round.epochs);
            self.next_round.log_starts.splice(..0, round.log_starts);
        } else if !round.is_empty() && !self.replies.is_empty() {
            let storage = &self.env.storage;
            storage.abort("the disk is full while the broker is stopping");
        }
    }

    fn reclaim_one_segment(&mut self) {
        let Some(key) = self.needs_reclaim.pop() else {
            return;
        };
        let Some(slot) = self.slots.get_mut(&key) else {
            return;
        };
        let before = (
            slot.replica.log().segment_count(),
            slot.replica.log().size_bytes(),
        );
        let result = slot.replica.reclaim(1);
        let after = (
            slot.replica.log().segment_count(),
            slot.replica.log().size_bytes(),
        );
        let metrics = &self.env.metrics;
        metrics
            .segments_deleted
            .inc_by(before.0.saturating_sub(after.0) as u64);
        metrics
            .deleted_bytes
            .inc_by(before.1.saturating_sub(after.1));
        match result {
            Ok(more) => {
                self.publish(key);
                if more {
                    self.needs_reclaim.push(key);
                }
            }
            Err(error) => self.env.storage.fail(&error),
        }
    }

    fn on_storage_failed(&mut self) {
        self.is_round_running = false;
        let keys: Vec<PartitionKey> = self.slots.keys().copied().collect();
        for key in keys {
            self.push_input(key, Input::StopWrites);
        }
    }
}
