//! A consumer whose partitions the coordinator assigns. It pipelines its requests, and keeps
//! reading while it reconnects.

use std::collections::BTreeSet;

use headwater_core::group::{
    Assignment, Assignor, Caller, Client, CommitCondition, GroupEpoch, Join, MemberId, Progress,
    Rejection, Request, Response, Subscription,
};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::{Action, Context, Member, PROCESSING_MS_MAX, Positions, REBALANCE_TIMEOUT_MS, Reply};
use crate::cluster::groups::check::{Reader, Sequence, number_of, numbered};

/// A connection counts as dead after this long without a response.
const CONNECTION_TIMEOUT_MS: u64 = 5_000;

/// The pending request for the start offsets of new partitions.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Starting {
    /// Fetches the committed offsets for the assignment of this epoch.
    Fetch(GroupEpoch),
    /// Commits the log ends of partitions that the group has never read.
    InitialCommit(Sequence),
}

struct PendingAssignment {
    assignment: Assignment,
    responded: Sequence,
    due_ms: u64,
}

pub(super) struct NativeMember {
    id: MemberId,
    assignor: Assignor,
    /// The time at which the connection counts as dead, or 0 once it is closed.
    reconnect_ms: u64,
    next_heartbeat_ms: u64,
    /// Whether the join on the current connection has succeeded.
    is_joined: bool,
    join_epoch: GroupEpoch,
    /// The epoch of the applied assignment, and the time at which the coordinator sent it.
    applied: (GroupEpoch, Sequence),
    assigned: BTreeSet<PartitionKey>,
    pending: Option<PendingAssignment>,
    starting: Option<Starting>,
    positions: Positions,
    /// The last commit of partitions that it has released. A careless client may resend it.
    final_commit: Option<(Vec<PartitionKey>, Request)>,
}

impl NativeMember {
    pub(super) fn new(id: MemberId, assignor: Assignor) -> NativeMember {
        NativeMember {
            id,
            assignor,
            reconnect_ms: 0,
            next_heartbeat_ms: 0,
            is_joined: false,
            join_epoch: GroupEpoch(0),
            applied: Default::default(),
            assigned: BTreeSet::new(),
            pending: None,
            starting: None,
            positions: Positions::new(),
            final_commit: None,
        }
    }

    fn caller(&self, context: &Context<'_>) -> Option<Caller> {
        self.is_joined.then(|| Caller {
            member: self.id.clone(),
            instance: context.config.instance.clone(),
            join_epoch: self.join_epoch,
            epoch: self.applied.0,
        })
    }

    fn reader(&self) -> Reader {
        Reader {
            member: self.id.clone(),
            join_epoch: self.join_epoch,
            epoch: Some(self.applied.0),
            assigned: self.applied.1,
        }
    }

    /// Commits `offsets` unless there are none. Returns the commit's number and request.
    fn send_commit(
        &self,
        context: &mut Context<'_>,
        offsets: &Positions,
    ) -> Option<(Sequence, Request)> {
        let caller = self.caller(context).filter(|_| !offsets.is_empty())?;
        let number = context.check.next_sequence();
        let offsets = offsets
            .iter()
            .map(|(key, it)| (*key, numbered(*it, number)));
        let request = Request::Commit {
            caller: Some(caller),
            offsets: offsets.collect(),
            condition: CommitCondition::Always,
        };
        context.send(request.clone());
        Some((number, request))
    }

    /// Stops reading all partitions but `kept`. Returns their last positions.
    fn release_except(&mut self, context: &mut Context<'_>, kept: &[PartitionKey]) -> Positions {
        context.release(&self.id, &mut self.positions, |key| !kept.contains(key))
    }

    /// Adopts an assignment whose revoked partitions are released, and acknowledges it.
    fn apply(&mut self, context: &mut Context<'_>, assignment: Assignment, responded: Sequence) {
        self.applied = (assignment.epoch, responded);
        self.assigned = assignment.partitions.into_iter().collect();
        for partition in self.positions.keys() {
            context.check.acquire(*partition, &self.reader());
        }
        self.heartbeat(context);
        self.fetch_start_offsets(context);
    }

    fn apply_pending(&mut self, context: &mut Context<'_>) {
        let Some(pending) = self.pending.take_if(|it| it.due_ms <= context.now_ms) else {
            return;
        };
        let released = self.release_except(context, &pending.assignment.partitions);
        if let Some((_, request)) = self.send_commit(context, &released) {
            self.final_commit = Some((released.into_keys().collect(), request));
        }
        self.apply(context, pending.assignment, pending.responded);
    }

    fn fetch_start_offsets(&mut self, context: &mut Context<'_>) {
        let assigned = self.assigned.iter().copied();
        let new: Vec<_> = assigned
            .filter(|it| !self.positions.contains_key(it))
            .collect();
        if self.is_joined && !new.is_empty() && self.starting.is_none() {
            self.starting = Some(Starting::Fetch(self.applied.0));
            let partitions = Some(new);
            context.send(Request::FetchOffsets {
                partitions,
                requires_stable: false,
            });
        }
    }

    fn on_start_offsets(
        &mut self,
        context: &mut Context<'_>,
        offsets: Vec<(PartitionKey, Progress)>,
    ) {
        let mut log_ends = Positions::new();
        for (partition, progress) in offsets {
            match progress.without_sentinel() {
                Progress::Committed(it) => self.start_reading(context, partition, it.offset),
                Progress::NewPartition => self.start_reading(context, partition, Offset::ZERO),
                Progress::Pending => panic!("{partition:?} is pending without a transaction"),
                Progress::NoOffset => {
                    _ = log_ends.insert(partition, (context.initial_offset)(partition))
                }
            }
        }
        let commit = self.send_commit(context, &log_ends);
        self.starting = commit.map(|(number, _)| Starting::InitialCommit(number));
    }

    fn start_reading(&mut self, context: &mut Context<'_>, partition: PartitionKey, start: Offset) {
        if self.assigned.contains(&partition) && !self.positions.contains_key(&partition) {
            self.positions.insert(partition, start);
            context.check.on_start(partition, start, context.topology);
            context.check.acquire(partition, &self.reader());
        }
    }

    /// Ends the wait for start offsets, if `request` is the one that it waited for.
    fn take_starting(&mut self, request: &Request) -> Option<Starting> {
        self.starting
            .take_if(|starting| match (*starting, request) {
                (Starting::Fetch(_), Request::FetchOffsets { .. }) => true,
                (Starting::InitialCommit(number), Request::Commit { offsets, .. }) => {
                    number_of(&offsets[0].1) == number
                }
                _ => false,
            })
    }
}

impl Member for NativeMember {
    fn poll(&mut self, context: &mut Context<'_>) {
        if context.now_ms >= self.reconnect_ms {
            return self.rejoin(context);
        }
        self.apply_pending(context);
        if context.rng.per_mille(300) {
            self.send_commit(context, &self.positions);
        }
        if context.now_ms >= self.next_heartbeat_ms {
            self.heartbeat(context);
        }
        self.fetch_start_offsets(context);
    }

    fn on_reply(&mut self, context: &mut Context<'_>, reply: Reply) {
        if self.reconnect_ms == 0 {
            return;
        }
        self.reconnect_ms = context.now_ms + CONNECTION_TIMEOUT_MS;
        let starting = self.take_starting(&reply.request);
        match (reply.result, starting, reply.request) {
            (
                Ok(Response::Joined {
                    join_epoch,
                    assignment,
                    retained,
                }),
                ..,
            ) => {
                self.release_except(context, &retained);
                (self.is_joined, self.join_epoch) = (true, join_epoch);
                self.apply(context, assignment, reply.responded);
            }
            (Ok(Response::Heartbeat(Some(assignment))), ..) => {
                let pending = self.pending.as_ref();
                if assignment.epoch > pending.map_or(self.applied.0, |it| it.assignment.epoch) {
                    self.pending = Some(PendingAssignment {
                        assignment,
                        responded: reply.responded,
                        due_ms: context.now_ms + context.rng.below(PROCESSING_MS_MAX),
                    });
                }
            }
            // If the assignment has changed since the request, another member may have read further.
            (Ok(Response::Offsets(offsets)), Some(Starting::Fetch(epoch)), _)
                if epoch == self.applied.0 =>
            {
                self.on_start_offsets(context, offsets);
            }
            (
                Ok(Response::Partitions(results)),
                Some(_),
                Request::Commit {
                    caller, offsets, ..
                },
            ) if caller.as_ref().is_some_and(|it| it.epoch == self.applied.0) => {
                let results = offsets.into_iter().zip(results);
                for ((partition, committed), _) in results.filter(|it| it.1.is_ok()) {
                    self.start_reading(context, partition, committed.offset);
                }
            }
            // A join from an earlier connection may have arrived last.
            (Err(Rejection::NotCoordinator | Rejection::StaleConnection { .. }), ..)
            | (
                Err(Rejection::StorageFull | Rejection::GroupKindMismatch { .. }),
                _,
                Request::Join(_),
            ) => self.reconnect_ms = 0,
            (Ok(_) | Err(Rejection::StorageFull), ..) => {}
            // The member was removed or replaced. Others reread what it has read since its last
            // commit. A broker that does not know the groups topic yet finds no group.
            (
                Err(
                    Rejection::UnknownMember { .. }
                    | Rejection::FencedInstance { .. }
                    | Rejection::GroupNotFound { .. },
                ),
                ..,
            ) => {
                self.stop(context, false);
                *self = NativeMember::new(context.config.new_id(context.check), self.assignor);
            }
            (Err(rejection), ..) => panic!("{} is rejected: {rejection}", self.id),
        }
    }

    fn rejoin(&mut self, context: &mut Context<'_>) {
        self.reconnect_ms = context.now_ms + CONNECTION_TIMEOUT_MS;
        (self.is_joined, self.pending, self.starting) = (false, None, None);
        let config = context.config;
        let subscription = Subscription::new(config.topics.clone(), None);
        context.actions.push(Action::Connect);
        context.send(Request::Join(Box::new(Join {
            member: self.id.clone(),
            epoch: self.applied.0,
            instance: config.instance.clone(),
            client: Client::default(),
            subscription: subscription.expect("a group has topics"),
            assignor: self.assignor,
            session_timeout_ms: config.session_timeout_ms,
            rebalance_timeout_ms: REBALANCE_TIMEOUT_MS,
        })));
    }

    fn heartbeat(&mut self, context: &mut Context<'_>) {
        if let Some(caller) = self.caller(context) {
            self.next_heartbeat_ms = context.now_ms + context.config.heartbeat_interval_ms();
            context.send(Request::Heartbeat(caller));
        }
    }

    /// Resends the final commit of partitions that others may be reading by now.
    fn commit(&mut self, context: &mut Context<'_>) {
        let is_foreign = |partition| !self.assigned.contains(partition);
        if let Some((partitions, request)) = &self.final_commit
            && self.is_joined
            && partitions.iter().all(is_foreign)
        {
            context.send(request.clone());
        }
        self.final_commit = None;
    }

    fn stop(&mut self, context: &mut Context<'_>, is_clean: bool) {
        let released = self.release_except(context, &[]);
        if let Some(caller) = self.caller(context).filter(|_| is_clean) {
            self.send_commit(context, &released);
            context.send(Request::Leave(caller));
        }
    }

    fn id(&self) -> Option<&MemberId> {
        Some(&self.id)
    }

    fn positions(&self) -> &Positions {
        &self.positions
    }

    fn advance(&mut self, partition: PartitionKey, next: Offset) {
        self.positions.insert(partition, next);
    }
}
