//! The group coordinator's state, and the dispatch of its requests.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_record::Offset;

use super::classic::{ClassicGroup, ClassicGroups};
use super::key::GroupEpoch;
use super::messages::{Output, Rejection, Request, Response};
use super::pending::{self, PendingOffsets};
use super::queue::Queues;
use super::record::encode;
use super::state::{Change, GroupKind, Groups};
use super::topology::Topology;
use crate::coordinator::{MemoryContext, SharedLedger, Writer};
use crate::names::GroupKey;
use crate::security::TenantCache;
use crate::step::{StepContext, Ticket};

/// A view of the coordinator for the duration of one step. Its methods change the groups in one
/// partition of the groups topic.
pub(crate) struct GroupCoordinator<'a> {
    pub(crate) state: &'a mut State,
    pub(crate) outbox: &'a mut dyn Writer<Output>,
    pub(crate) context: StepContext,
    pub(crate) config: Config,
    pub(crate) memory: Admission<'a>,
}

/// The groups' part of [`GroupConfig`](crate::groups_topic::GroupConfig).
pub(crate) struct Config {
    pub(crate) offsets_retention_ms: u64,
    pub(crate) abandoned_retention_ms: u64,
    pub(crate) state_bytes_max: usize,
    pub(crate) first_rebalance_delay_ms: u64,
}

/// The memory that is used outside this coordinator's groups. It determines how much those groups
/// may grow.
pub(crate) struct Admission<'a> {
    /// The broker's memory usage. Here `context.other_bytes` also includes this partition's
    /// transaction coordinator.
    pub(crate) context: MemoryContext,
    pub(crate) tenants: &'a TenantCache,
    /// The memory used by the groups of all coordinators on this broker.
    pub(crate) groups: &'a SharedLedger,
    pub(crate) transactional_ids: &'a SharedLedger,
}

/// The in-memory state of a group coordinator. `groups` and `pending` are stored in the log. A
/// restart loses the other fields.
#[derive(Debug, Default)]
pub(crate) struct State {
    pub(super) groups: Groups,
    pub(super) pending: PendingOffsets,
    /// Membership state of the non-empty classic groups.
    pub(super) classic: ClassicGroups,
    pub(super) queues: Queues,
    pub(super) topology: Arc<Topology>,
    /// Incremented on each topology change, see [`super::state::Group::assigned_topology_version`].
    pub(super) topology_version: u64,
    /// Groups ordered by their next deadline.
    pub(super) timers: BTreeSet<(u64, GroupKey)>,
    /// Monotonic time since which this coordinator has been able to receive heartbeats. Session
    /// timeouts are measured from this time at the earliest, so that members do not expire because
    /// the coordinator was unavailable.
    pub(super) sessions_start_ms: u64,
    /// The monotonic time and the log end at the last check of the pending offsets' owners.
    pub(super) owner_check: Option<(u64, Offset)>,
    /// The last group that the running rewrite has written.
    pub(super) last_rewritten: Option<GroupKey>,
}

impl State {
    /// Applies a replayed change. `end` is the offset after its record.
    pub(crate) fn apply(&mut self, key: &GroupKey, change: Change, end: Offset) {
        self.groups.apply(key, change, end);
    }

    pub(crate) fn apply_pending(&mut self, change: pending::Change, end: Offset) {
        self.pending.apply(change, end);
    }

    pub(crate) fn topology(&self) -> &Topology {
        &self.topology
    }

    pub(crate) fn set_topology(&mut self, topology: Arc<Topology>) {
        // Most metadata changes, such as elections, leave all assignments valid.
        self.topology_version += u64::from(self.topology != topology);
        self.topology = topology;
    }

    /// Gives all members a full session timeout.
    pub(crate) fn restart_sessions(&mut self, now_ms: u64) {
        self.sessions_start_ms = now_ms;
    }

    /// Adds the groups to the broker's count of each tenant's memory.
    pub(crate) fn attach(&mut self, ledger: &SharedLedger) {
        self.groups.ledger.attach(ledger);
        self.classic.ledger.attach(ledger);
        self.queues.ledger.attach(ledger);
        self.pending.ledger.attach(ledger);
    }

    /// Approximate memory use.
    pub(crate) fn bytes(&self) -> usize {
        self.stored_bytes() + self.classic.bytes() + self.queues.ledger.total()
    }

    /// Approximate memory use of the state that is stored in the log: the groups and the pending
    /// offsets. The same state takes fewer bytes in the log.
    pub(crate) fn stored_bytes(&self) -> usize {
        self.groups.bytes() + self.pending.bytes()
    }

    /// Returns the requests that wait for other members, or for a queue's records.
    pub(crate) fn pending_tickets(&self) -> impl Iterator<Item = Ticket> {
        self.classic
            .pending_tickets()
            .chain(self.queues.pending_tickets())
    }

    pub(crate) fn check_invariants(&self) {
        self.queues.check_invariants();
        assert!(
            self.timers.len() <= self.groups.count(),
            "a timer has no group"
        );
    }
}

impl GroupCoordinator<'_> {
    /// Resumes the groups' activity after the log has been replayed.
    pub(crate) fn resume(&mut self) {
        self.restore_classic();
        self.resume_queues();
        self.drop_ended_baselines();
        self.schedule_all_timers();
    }

    pub(crate) fn handle(&mut self, ticket: Ticket, group: &GroupKey, request: Request) {
        if let Some(result) = self.handle_request(ticket, group, request).transpose() {
            self.respond(ticket, group, result);
        }
    }

    /// Sends a response once all records written for the group are committed.
    pub(super) fn respond(
        &mut self,
        ticket: Ticket,
        group: &GroupKey,
        result: Result<Response, Rejection>,
    ) {
        let existing = self.state.groups.get(group);
        // If the group does not exist, the record that removed it may not be committed yet, so wait
        // for the whole log.
        let after = existing.map_or(self.outbox.end(), |group| group.written_end);
        self.outbox
            .release_after(after, Output::Response(ticket, result));
    }

    /// Restores classic groups from their persisted generations.
    fn restore_classic(&mut self) {
        let now_ms = self.context.now.monotonic_ms;
        for (key, group) in self.state.groups.after(None) {
            if let Some(generation) = &group.generation {
                let restored = ClassicGroup::restore(generation, group.epoch, now_ms);
                self.state.classic.put(key, restored);
            }
        }
    }

    /// Handles a request. Returns `None` if the response is deferred.
    fn handle_request(
        &mut self,
        ticket: Ticket,
        group: &GroupKey,
        request: Request,
    ) -> Result<Option<Response>, Rejection> {
        self.check_group_type(group, &request)?;
        let response = match request {
            Request::Queue(request) => return self.handle_queue(ticket, group, request),
            Request::Classic(request) => return self.handle_classic(ticket, group, request),
            Request::Join(join) => self.join(group, *join),
            Request::Heartbeat(caller) => self.heartbeat(group, &caller),
            Request::Leave(caller) => self.leave(group, &caller),
            Request::Commit {
                caller,
                offsets,
                condition,
            } => self.commit(group, caller.as_ref(), offsets, condition),
            Request::CommitInTransaction(commit) => self.commit_in_transaction(group, *commit),
            Request::CommitMirrored(commit) => self.commit_mirrored(group, commit),
            Request::FetchOffsets {
                partitions,
                requires_stable,
            } => Ok(self.fetch_offsets(group, partitions, requires_stable)),
            Request::DeleteOffsets(partitions) => self.delete_offsets(group, &partitions),
            Request::Consumer(heartbeat) => self
                .consumer_heartbeat(group, *heartbeat)
                .map(Response::Consumer),
            Request::Describe => self.describe(group),
            Request::Delete => self.delete(group),
        };
        response.map(Some)
    }

    /// Writes a change to the log and applies it.
    pub(super) fn write(&mut self, group: &GroupKey, change: Change) {
        if let Some(queue) = self
            .state
            .groups
            .get(group)
            .filter(|it| it.kind == GroupKind::Queue)
        {
            self.state.queues.unload(group, queue, &change);
        }
        let value = encode(group, &change);
        let end = self.outbox.write(value, self.context.now.wall_ms);
        self.state.groups.apply(group, change, end);
    }

    /// Returns a group's current epoch. A new group uses the log end offset as its first epoch.
    /// Every epoch increase writes at least one record, so the log end offset is higher than any
    /// epoch of an earlier group with the same name.
    pub(super) fn epoch(&self, group: &GroupKey) -> GroupEpoch {
        self.state
            .groups
            .get(group)
            .map(|group| group.epoch)
            .unwrap_or_else(|| GroupEpoch(self.outbox.end().get()))
    }

    /// Rejects writes while the disk is full.
    pub(super) fn check_storage(&self) -> Result<(), Rejection> {
        if self.context.storage_full {
            Err(Rejection::StorageFull)
        } else {
            Ok(())
        }
    }
}
