//! A Kafka consumer. It has one request in flight at a time, and releases all partitions before it
//! rejoins.

use headwater_core::group::classic::{
    self, Caller, GenerationId, JoinRequest, JoinResponse, LeavingMember, MemberAssignment,
    Protocol, SyncRequest,
};
use headwater_core::group::{
    Client, GroupEpoch, MemberId, Rejection, Request, Response, Subscription,
};
use headwater_log::PartitionKey;
use headwater_record::Offset;
use uuid::Uuid;

use super::{
    Action, Context, Member, Positions, REBALANCE_TIMEOUT_MS, REQUEST_TIMEOUT_MS, Reply,
    partitions_of,
};
use crate::cluster::groups::check::{Reader, Sequence, numbered_for_kafka};

/// Timeout of the requests that wait for other members.
const JOIN_TIMEOUT_MS: u64 = REBALANCE_TIMEOUT_MS as u64 + 5_000;

#[derive(Clone)]
enum Phase {
    /// Commits the current positions, and joins.
    Join,
    /// Requests the assignment and, as leader, assigns the partitions.
    Sync(Box<JoinResponse>),
    /// Fetches the committed offsets of the assigned partitions.
    FetchOffsets(Vec<PartitionKey>),
    Consume,
}

pub(super) struct ClassicMember {
    id: Option<MemberId>,
    generation: GenerationId,
    phase: Phase,
    /// The time at which the coordinator sent the assignment.
    synced: Sequence,
    /// The time at which the pending request times out, or 0 without a connection.
    deadline_ms: Option<u64>,
    next_heartbeat_ms: u64,
    /// As leader, all partitions that it assigned.
    distributed: Option<Vec<PartitionKey>>,
    positions: Positions,
    has_uncommitted: bool,
}

impl ClassicMember {
    pub(super) fn new() -> ClassicMember {
        ClassicMember {
            id: None,
            generation: GenerationId(-1),
            phase: Phase::Join,
            synced: 0,
            deadline_ms: Some(0),
            next_heartbeat_ms: 0,
            distributed: None,
            positions: Positions::new(),
            has_uncommitted: false,
        }
    }

    /// Returns the caller for the next request, unless one is in flight or it has not joined.
    fn caller(&self, context: &Context<'_>) -> Option<Caller> {
        Some(Caller {
            member: self.id.clone().filter(|_| self.deadline_ms.is_none())?,
            instance: context.config.instance.clone(),
            generation: self.generation,
        })
    }

    fn send(&mut self, context: &mut Context<'_>, request: Request) {
        let timeout_ms = match request {
            Request::Classic(classic::Request::Join { .. } | classic::Request::Sync(_)) => {
                JOIN_TIMEOUT_MS
            }
            _ => REQUEST_TIMEOUT_MS,
        };
        self.deadline_ms = Some(context.now_ms + timeout_ms);
        context.send(request);
    }

    fn release_all(&mut self, context: &mut Context<'_>) {
        if let Some(id) = &self.id {
            context.release(id, &mut self.positions, |_| true);
        }
    }

    fn join(&mut self, context: &mut Context<'_>) {
        self.release_all(context);
        let config = context.config;
        let join = Box::new(JoinRequest {
            member: self.id.clone(),
            instance: config.instance.clone(),
            client: Client::default(),
            session_timeout_ms: config.session_timeout_ms,
            rebalance_timeout_ms: REBALANCE_TIMEOUT_MS,
            protocol_type: "consumer".to_owned(),
            protocols: vec![Protocol {
                name: "range".to_owned(),
                metadata: Default::default(),
            }],
            subscription: Subscription::from_topics(config.topics.clone()).expect("a few topics"),
            owned: Vec::new(),
            require_known_member_id: context.rng.per_mille(500),
            can_skip_assignment: true,
        });
        let new_id = config.new_id(context.check);
        self.send(
            context,
            Request::Classic(classic::Request::Join { join, new_id }),
        );
    }

    fn sync(&mut self, context: &mut Context<'_>, joined: &JoinResponse) {
        let mut assignments = Vec::new();
        if joined.leader == joined.member && !joined.skip_assignment {
            let number = context.check.next_sequence();
            let partitions = partitions_of(context.topology, &context.config.topics);
            for (index, member) in joined.members.iter().enumerate() {
                let share = partitions.iter().skip(index).step_by(joined.members.len());
                let assignment = encode_assignment(number, share.copied().collect());
                assignments.push((member.id.clone(), assignment));
            }
            // An earlier attempt may have taken effect.
            self.distributed.get_or_insert(partitions);
        }
        let sync = Box::new(SyncRequest {
            caller: self.caller(context).expect("it has joined"),
            protocol_type: None,
            protocol: None,
            assignments,
        });
        self.send(context, Request::Classic(classic::Request::Sync(sync)));
    }

    fn consume(&mut self, context: &mut Context<'_>) {
        let current = || partitions_of(context.topology, &context.config.topics);
        if self.distributed.as_ref().is_some_and(|it| *it != current()) {
            return self.rejoin(context);
        }
        if context.rng.per_mille(300) {
            self.commit(context);
        }
        if context.now_ms >= self.next_heartbeat_ms {
            self.heartbeat(context);
        }
    }

    fn on_response(&mut self, context: &mut Context<'_>, response: Response, responded: Sequence) {
        match response {
            Response::Classic(classic::Response::MemberIdRequired(id)) => self.id = Some(id),
            Response::Classic(classic::Response::Joined(joined)) => {
                self.id = Some(joined.member.clone());
                self.generation = joined.generation;
                // A restarted leader no longer knows which partitions it assigned before.
                self.distributed = joined.skip_assignment.then(Vec::new);
                self.phase = Phase::Sync(joined);
            }
            Response::Classic(classic::Response::Synced(synced)) => {
                let decoded = || decode_assignment(&synced.assignment).map(|it| it.1);
                let assigned = synced.partitions.clone().or_else(decoded);
                self.phase = assigned.map_or(Phase::Consume, Phase::FetchOffsets);
                self.synced = responded;
            }
            Response::Offsets(offsets) => {
                let reader = Reader {
                    member: self.id.clone().expect("it has joined"),
                    join_epoch: GroupEpoch(self.generation.0 as u64),
                    epoch: None,
                    assigned: self.synced,
                };
                for (partition, progress) in offsets {
                    let start = context.start_from_earliest(partition, progress, &reader);
                    self.positions.insert(partition, start);
                }
                self.phase = Phase::Consume;
            }
            _ => {}
        }
    }
}

impl Member for ClassicMember {
    fn poll(&mut self, context: &mut Context<'_>) {
        match self.deadline_ms {
            Some(deadline_ms) if context.now_ms < deadline_ms => return,
            Some(_) => context.actions.push(Action::Connect),
            None => {}
        }
        self.deadline_ms = None;
        match self.phase.clone() {
            Phase::Join if self.has_uncommitted && !self.positions.is_empty() => {
                self.commit(context);
                self.release_all(context);
            }
            Phase::Join => self.join(context),
            Phase::Sync(joined) => self.sync(context, &joined),
            Phase::FetchOffsets(partitions) => {
                let partitions = Some(partitions);
                self.send(
                    context,
                    Request::FetchOffsets {
                        partitions,
                        requires_stable: false,
                    },
                );
            }
            Phase::Consume => self.consume(context),
        }
    }

    fn on_reply(&mut self, context: &mut Context<'_>, reply: Reply) {
        self.deadline_ms = None;
        match reply.result {
            Ok(response) => self.on_response(context, response, reply.responded),
            Err(Rejection::NotCoordinator) => self.deadline_ms = Some(0),
            Err(Rejection::StorageFull | Rejection::GroupKindMismatch { .. }) => {}
            Err(Rejection::RebalanceInProgress { .. }) => self.rejoin(context),
            Err(Rejection::IllegalGeneration { .. }) => {
                self.release_all(context);
                self.rejoin(context);
            }
            Err(Rejection::UnknownMember { .. } | Rejection::FencedInstance { .. }) => {
                self.release_all(context);
                self.id = None;
                self.rejoin(context);
            }
            Err(rejection) => panic!("{:?} is rejected: {rejection}", self.id),
        }
    }

    fn rejoin(&mut self, _: &mut Context<'_>) {
        if self.deadline_ms.is_none() {
            (self.phase, self.distributed) = (Phase::Join, None);
        }
    }

    fn heartbeat(&mut self, context: &mut Context<'_>) {
        if let (Phase::Consume, Some(caller)) = (&self.phase, self.caller(context)) {
            self.next_heartbeat_ms = context.now_ms + context.config.heartbeat_interval_ms();
            self.send(
                context,
                Request::Classic(classic::Request::Heartbeat(caller)),
            );
        }
    }

    fn commit(&mut self, context: &mut Context<'_>) {
        let Some(caller) = self.caller(context).filter(|_| !self.positions.is_empty()) else {
            return;
        };
        self.has_uncommitted = false;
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
        self.release_all(context);
        if let Some(id) = self.id.clone().filter(|_| is_clean) {
            let instance = context.config.instance.clone();
            let leaving = vec![LeavingMember::Member { id, instance }];
            context.send(Request::Classic(classic::Request::Leave(leaving)));
        }
    }

    fn id(&self) -> Option<&MemberId> {
        self.id.as_ref()
    }

    fn positions(&self) -> &Positions {
        &self.positions
    }

    fn advance(&mut self, partition: PartitionKey, next: Offset) {
        self.positions.insert(partition, next);
        self.has_uncommitted = true;
    }
}

/// Encodes the number of the whole assignment, and one member's partitions.
fn encode_assignment(number: Sequence, partitions: Vec<PartitionKey>) -> MemberAssignment {
    let mut bytes = number.to_be_bytes().to_vec();
    for partition in &partitions {
        bytes.extend(partition.topic.as_bytes());
        bytes.extend(partition.index.to_be_bytes());
    }
    MemberAssignment {
        bytes: bytes.into(),
        partitions,
    }
}

/// Returns `None` for the empty assignment of a static member that returned during the join phase.
pub(in crate::cluster::groups) fn decode_assignment(
    bytes: &[u8],
) -> Option<(Sequence, Vec<PartitionKey>)> {
    let (number, partitions) = bytes.split_first_chunk()?;
    let partitions = partitions.chunks(20).map(|partition| {
        let (topic, index) = partition.split_at(16);
        PartitionKey {
            topic: Uuid::from_slice(topic).expect("it has 16 bytes"),
            index: u32::from_be_bytes(index.try_into().expect("it has 4 bytes")),
        }
    });
    Some((u64::from_be_bytes(*number), partitions.collect()))
}
