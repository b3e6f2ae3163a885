//! A Kafka consumer with the consumer group protocol. Like Kafka's Java client, it adopts an epoch
//! before it applies the assignment, and reports its partitions only after a change or an error.

use std::collections::BTreeSet;

use headwater_core::group::classic::{self, Caller, GenerationId};
use headwater_core::group::consumer::{Heartbeat, HeartbeatResponse, MemberEpoch};
use headwater_core::group::{GroupEpoch, MemberId, Progress, Rejection, Request, Response};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::{
    Action, Context, Member, PROCESSING_MS_MAX, Positions, REBALANCE_TIMEOUT_MS,
    REQUEST_TIMEOUT_MS, Reply,
};
use crate::cluster::groups::check::{Reader, Sequence, group_epoch, numbered_for_kafka};

/// An assignment, with its epoch and the time at which the coordinator sent it.
#[derive(Clone, Default)]
struct Target {
    partitions: BTreeSet<PartitionKey>,
    epoch: GroupEpoch,
    responded: Sequence,
}

pub(super) struct ConsumerMember {
    id: MemberId,
    epoch: MemberEpoch,
    join_epoch: GroupEpoch,
    /// The time at which the pending request times out, or 0 without a connection.
    deadline_ms: Option<u64>,
    next_heartbeat_ms: u64,
    /// The latest assignment, and the time at which the member applies it.
    pending: Option<(Target, u64)>,
    applied: Target,
    must_report: bool,
    must_resend_all: bool,
    /// The broker's part of a conversion: the epoch of the classic group that it has described.
    converts_epoch: Option<GroupEpoch>,
    positions: Positions,
}

impl ConsumerMember {
    pub(super) fn new(id: MemberId) -> ConsumerMember {
        ConsumerMember {
            id,
            epoch: MemberEpoch::JOIN,
            join_epoch: GroupEpoch::default(),
            deadline_ms: Some(0),
            next_heartbeat_ms: 0,
            pending: None,
            applied: Target::default(),
            must_report: false,
            must_resend_all: true,
            converts_epoch: None,
            positions: Positions::new(),
        }
    }

    fn send(&mut self, context: &mut Context<'_>, request: Request) {
        self.deadline_ms = Some(context.now_ms + REQUEST_TIMEOUT_MS);
        context.send(request);
    }

    fn new_heartbeat(&self, context: &Context<'_>, epoch: MemberEpoch) -> Box<Heartbeat> {
        Box::new(Heartbeat {
            instance: context.config.instance.clone(),
            ..Heartbeat::new(self.id.clone(), epoch, context.config.session_timeout_ms)
        })
    }

    /// Commits, and stops reading the partitions that `target` lacks.
    fn apply(&mut self, context: &mut Context<'_>, target: Target) {
        self.commit(context);
        context.release(&self.id, &mut self.positions, |it| {
            !target.partitions.contains(it)
        });
        (self.applied, self.must_report, self.next_heartbeat_ms) = (target, true, 0);
    }

    fn on_heartbeat(
        &mut self,
        context: &mut Context<'_>,
        response: HeartbeatResponse,
        responded: Sequence,
    ) {
        let is_settled =
            self.epoch == response.epoch && self.pending.is_none() && !self.must_report;
        assert!(
            !is_settled || response.revoking.is_empty(),
            "{} will never report on {:?}",
            self.id,
            response.revoking
        );
        if self.epoch == MemberEpoch::JOIN {
            self.join_epoch = group_epoch(response.epoch);
        }
        self.epoch = response.epoch;
        self.next_heartbeat_ms = context.now_ms + u64::from(response.interval_ms);
        let latest = self.pending.as_ref().map_or(&self.applied, |it| &it.0);
        let partitions = response.assignment.map(BTreeSet::from_iter);
        if let Some(partitions) = partitions.filter(|it| *it != latest.partitions) {
            let target = Target {
                partitions,
                epoch: group_epoch(response.epoch),
                responded,
            };
            self.pending = Some((
                target,
                context.now_ms + context.rng.below(PROCESSING_MS_MAX),
            ));
        }
    }

    fn on_start_offsets(
        &mut self,
        context: &mut Context<'_>,
        offsets: Vec<(PartitionKey, Progress)>,
    ) {
        let reader = Reader {
            member: self.id.clone(),
            join_epoch: self.join_epoch,
            epoch: Some(self.applied.epoch),
            assigned: self.applied.responded,
        };
        for (partition, progress) in offsets {
            let start = context.start_from_earliest(partition, progress, &reader);
            self.positions.insert(partition, start);
        }
    }

    /// Gives up all partitions, and joins under the same id.
    fn reset(&mut self, context: &mut Context<'_>) {
        context.release(&self.id, &mut self.positions, |_| true);
        *self = ConsumerMember {
            deadline_ms: self.deadline_ms,
            ..ConsumerMember::new(self.id.clone())
        };
    }
}

impl Member for ConsumerMember {
    fn poll(&mut self, context: &mut Context<'_>) {
        match self.deadline_ms {
            Some(deadline_ms) if context.now_ms < deadline_ms => return,
            Some(_) => {
                context.actions.push(Action::Connect);
                (
                    self.deadline_ms,
                    self.must_resend_all,
                    self.next_heartbeat_ms,
                ) = (None, true, 0);
            }
            None => {}
        }
        if let Some((target, _)) = self.pending.take_if(|it| it.1 <= context.now_ms) {
            self.apply(context, target);
        }
        let assigned = self.applied.partitions.iter().copied();
        let new: Vec<_> = assigned
            .filter(|it| !self.positions.contains_key(it))
            .collect();
        if context.now_ms >= self.next_heartbeat_ms {
            self.heartbeat(context);
        } else if !new.is_empty() {
            let partitions = Some(new);
            self.send(
                context,
                Request::FetchOffsets {
                    partitions,
                    requires_stable: false,
                },
            );
        } else if context.rng.per_mille(500) {
            self.commit(context);
        }
    }

    fn on_reply(&mut self, context: &mut Context<'_>, reply: Reply) {
        self.deadline_ms = None;
        self.must_resend_all |=
            reply.result.is_err() && matches!(reply.request, Request::Consumer(_));
        match reply.result {
            Ok(Response::Consumer(response)) => {
                self.on_heartbeat(context, response, reply.responded)
            }
            Ok(Response::Offsets(offsets)) => self.on_start_offsets(context, offsets),
            Ok(Response::Group(group)) => {
                self.converts_epoch = Some(group.summary.epoch);
                self.heartbeat(context);
            }
            Err(Rejection::GroupKindMismatch { .. }) => self.send(context, Request::Describe),
            Err(Rejection::NotCoordinator) => self.deadline_ms = Some(0),
            Ok(_) | Err(Rejection::StorageFull | Rejection::UnreleasedInstance { .. }) => {}
            // After a rejected commit, the next heartbeat tells whether the member is still in the group.
            Err(_) if matches!(reply.request, Request::Classic(_)) => self.next_heartbeat_ms = 0,
            Err(
                Rejection::UnknownMember { .. }
                | Rejection::FencedInstance { .. }
                | Rejection::FencedMemberEpoch { .. }
                | Rejection::GroupNotFound { .. },
            ) => self.reset(context),
            Err(rejection) => panic!("{} is rejected: {rejection}", self.id),
        }
    }

    fn rejoin(&mut self, context: &mut Context<'_>) {
        if self.deadline_ms.is_none() {
            self.reset(context);
        }
    }

    fn heartbeat(&mut self, context: &mut Context<'_>) {
        if self.deadline_ms.is_some() {
            return;
        }
        let mut heartbeat = self.new_heartbeat(context, self.epoch);
        if self.must_resend_all {
            heartbeat.topics = Some(context.config.topics.clone());
            heartbeat.rebalance_timeout_ms = Some(REBALANCE_TIMEOUT_MS);
        }
        if self.must_resend_all || self.must_report {
            heartbeat.owned = Some(self.applied.partitions.iter().copied().collect());
        }
        heartbeat.converts_epoch = self.converts_epoch.take();
        (self.must_resend_all, self.must_report) = (false, false);
        self.send(context, Request::Consumer(heartbeat));
    }

    fn commit(&mut self, context: &mut Context<'_>) {
        if self.deadline_ms.is_some() || self.positions.is_empty() {
            return;
        }
        let caller = Caller {
            member: self.id.clone(),
            instance: context.config.instance.clone(),
            generation: GenerationId(self.epoch.0),
        };
        let number = context.check.next_sequence();
        let offsets = self.positions.iter();
        let offsets = offsets.map(|(key, next)| (*key, numbered_for_kafka(*next, number)));
        let offsets = offsets.collect();
        self.send(
            context,
            Request::Classic(classic::Request::Commit { caller, offsets }),
        );
    }

    fn stop(&mut self, context: &mut Context<'_>, is_clean: bool) {
        context.release(&self.id, &mut self.positions, |_| true);
        let epoch = match context.config.instance {
            Some(_) => MemberEpoch::AWAY,
            None => MemberEpoch::LEAVE,
        };
        if is_clean {
            context.send(Request::Consumer(self.new_heartbeat(context, epoch)));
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
