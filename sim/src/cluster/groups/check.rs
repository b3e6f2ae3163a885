//! The invariants of one group, checked against what its clients sent, received and did.

mod generations;
mod offsets;
mod ownership;
mod rewrite;

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::group::classic::Request as ClassicRequest;
use headwater_core::group::consumer::MemberEpoch;
use headwater_core::group::{
    GroupDescription, GroupKind, MemberId, Progress, Rejection, Request, Response, Topology,
};
use headwater_core::ids::TopicId;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use self::generations::GenerationCheck;
use self::offsets::OffsetCheck;
pub(super) use self::offsets::{number_of, numbered, numbered_for_kafka};
use self::ownership::OwnershipCheck;
pub(super) use self::ownership::{Reader, group_epoch};
pub(super) use self::rewrite::check_log_start;

/// Allowance for ticks and drifting clocks when a silent member must have expired.
const EXPIRY_SLACK_MS: u64 = 3_000;

/// A counter that orders all events of a group, also within one millisecond.
pub(super) type Sequence = u64;

/// A request with its result.
pub(super) struct Exchange<'a> {
    pub(super) request: &'a Request,
    pub(super) sent: Sequence,
    /// The time at which the request reached a broker.
    pub(super) arrived: Sequence,
    pub(super) result: &'a Result<Response, Rejection>,
}

#[derive(Debug, Default)]
pub(super) struct GroupCheck {
    sequence: Sequence,
    /// For each millisecond in which a request arrived, the value of `sequence` just before the
    /// last such request. `sequence_at` uses this to convert a time to a sequence number.
    arrivals: BTreeMap<u64, Sequence>,
    offsets: OffsetCheck,
    ownership: OwnershipCheck,
    generations: GenerationCheck,
    /// The offset up to which the group has read each partition without a gap.
    consumed: BTreeMap<PartitionKey, Offset>,
    /// Each topic's partition count when the group started reading it. Later partitions must be
    /// read from their first record.
    initial_partitions: BTreeMap<TopicId, u32>,
    /// The time at which each member's last request reached a broker.
    last_request_ms: BTreeMap<MemberId, u64>,
    /// The number of times that the coordinator's log has lost committed records.
    loss_count: usize,
    /// The sequence number at which the coordinator's log last lost records. The group's epochs may
    /// repeat after a loss, so earlier epochs cannot be compared with later ones.
    last_loss: Sequence,
    /// The partitions in which a loss of the coordinator's records has removed all of the group's
    /// committed offsets. A member may then start at the log end, and so skip records.
    reset_partitions: BTreeSet<PartitionKey>,
}

impl GroupCheck {
    pub(super) fn next_sequence(&mut self) -> Sequence {
        self.sequence += 1;
        self.sequence
    }

    /// Records the state of the group's log: its committed end, and the first offset of each range
    /// of records that it has lost.
    pub(super) fn observe_log(&mut self, end: Offset, losses: impl Iterator<Item = Offset>) {
        for start in losses.skip(self.loss_count) {
            self.loss_count += 1;
            self.offsets.forget_from(start);
            self.last_loss = self.next_sequence();
            self.ownership = OwnershipCheck::default();
            self.generations = GenerationCheck::default();
            self.initial_partitions.clear();
            let read = self.consumed.keys();
            self.reset_partitions
                .extend(read.filter(|key| self.offsets.acknowledged(**key).is_none()));
        }
        self.offsets.log_end = end;
    }

    /// Returns the offset of the last acknowledged commit.
    pub(super) fn acknowledged(&self, partition: PartitionKey) -> Option<Offset> {
        self.offsets.acknowledged(partition)
    }

    pub(super) fn on_send(&mut self, request: &Request) -> Sequence {
        let sent = self.next_sequence();
        self.offsets.on_request(request, sent);
        sent
    }

    pub(super) fn on_arrival(&mut self, request: &Request, now_ms: u64) -> Sequence {
        self.arrivals.insert(now_ms, self.sequence);
        for member in senders(request) {
            self.last_request_ms.insert(member.clone(), now_ms);
        }
        self.next_sequence()
    }

    /// Returns a sequence number that precedes all events since `time_ms`.
    pub(super) fn sequence_at(&self, time_ms: u64) -> Sequence {
        let last = self.arrivals.range(..time_ms).next_back();
        last.map_or(0, |(_, sequence)| *sequence)
    }

    /// Checks a response at the moment at which the broker sends it. `topology` is the newest.
    pub(super) fn on_response(&mut self, exchange: &Exchange<'_>, topology: &Topology) -> Sequence {
        let now = self.next_sequence();
        self.offsets.on_response(exchange, now);
        let exists = |key: &PartitionKey| topology.name(TopicId(key.topic)).is_some();
        if let Ok(Response::Offsets(offsets)) = exchange.result {
            for (partition, progress) in offsets.iter().filter(|it| exists(&it.0)) {
                let committed = match progress {
                    Progress::Committed(committed) => Some(committed),
                    Progress::NoOffset | Progress::NewPartition | Progress::Pending => None,
                };
                self.offsets
                    .check_read(*partition, committed, exchange.arrived);
            }
        }
        self.generations.on_response(exchange, now);
        match (exchange.request, exchange.result) {
            (
                Request::Heartbeat(caller)
                | Request::Leave(caller)
                | Request::Commit {
                    caller: Some(caller),
                    ..
                },
                Ok(_),
            ) => {
                let session = (caller.member.clone(), caller.join_epoch);
                self.ownership.check_accepted(&session, exchange.arrived);
            }
            (Request::Join(join), Ok(Response::Joined { join_epoch, .. })) => {
                self.ownership.on_joined(&join.member, *join_epoch, now);
            }
            (Request::Consumer(heartbeat), Ok(Response::Consumer(response))) => {
                match heartbeat.epoch {
                    MemberEpoch::JOIN => self
                        .ownership
                        .on_consumer_joined(&heartbeat.member, group_epoch(response.epoch)),
                    MemberEpoch::LEAVE | MemberEpoch::AWAY => {}
                    MemberEpoch(epoch) => {
                        let session = self.ownership.kafka_session(&heartbeat.member, epoch);
                        self.ownership.check_accepted(&session, exchange.arrived);
                    }
                }
            }
            (
                Request::Classic(
                    ClassicRequest::Heartbeat(caller) | ClassicRequest::Commit { caller, .. },
                ),
                Ok(_),
            ) => {
                let session = self
                    .ownership
                    .kafka_session(&caller.member, caller.generation.0);
                self.ownership.check_accepted(&session, exchange.arrived);
            }
            _ => {}
        }
        now
    }

    /// Checks a group in the response to a describe or list request. The coordinator has been able
    /// to expire members during `available_ms`, which ends at the request's arrival.
    pub(super) fn on_description(
        &self,
        group: &GroupDescription,
        arrived: Sequence,
        topology: &Topology,
        available_ms: std::ops::Range<u64>,
    ) {
        for (partition, committed) in &group.offsets {
            if topology.name(TopicId(partition.topic)).is_some() {
                self.offsets
                    .check_read(*partition, Some(committed), arrived);
            }
        }
        for member in &group.members {
            // A classic member does not expire while its join or sync request waits.
            let waiting_ms = match group.summary.kind {
                GroupKind::Classic => 2 * u64::from(member.rebalance_timeout_ms),
                // A conversion then restarts its session.
                GroupKind::Mixed if member.classic.is_some() => {
                    2 * u64::from(member.rebalance_timeout_ms + member.session_timeout_ms)
                }
                _ => 0,
            };
            let timeout_ms = u64::from(member.session_timeout_ms) + waiting_ms + EXPIRY_SLACK_MS;
            let silent_since_ms = self.last_request_ms[&member.id].max(available_ms.start);
            let key = &group.summary.key;
            assert!(
                available_ms.end <= silent_since_ms + timeout_ms,
                "{} has been silent since {silent_since_ms} ms, but is still in {key}",
                member.id
            );
        }
    }

    /// Records that a member reads a partition under an assignment.
    pub(super) fn acquire(&mut self, partition: PartitionKey, reader: &Reader) {
        if reader.assigned >= self.last_loss {
            self.ownership.acquire(partition, reader);
        }
    }

    pub(super) fn release(&mut self, partition: PartitionKey, member: &MemberId) {
        self.ownership.release(partition, member);
    }

    /// Checks that a member that starts reading at `start` skips no records.
    pub(super) fn on_start(&mut self, partition: PartitionKey, start: Offset, topology: &Topology) {
        let topic = TopicId(partition.topic);
        let Some(info) = topology.name(topic).and_then(|name| topology.topic(name)) else {
            return;
        };
        let initial = self.initial_partitions.entry(topic);
        let is_added = partition.index >= *initial.or_insert(info.partition_count);
        let first = if is_added { Offset::ZERO } else { start };
        let consumed = *self.consumed.entry(partition).or_insert(first);
        assert!(
            start <= consumed
                || self.offsets.is_edited()
                || self.reset_partitions.contains(&partition),
            "records {consumed} to {start} of {partition:?} are skipped"
        );
    }

    /// Records that a member has read all records from its position up to `end`.
    pub(super) fn on_consumed(&mut self, partition: PartitionKey, end: Offset) {
        let consumed = self.consumed.entry(partition).or_default();
        *consumed = end.max(*consumed);
    }
}

/// Returns the member ids whose session a request may start or renew.
fn senders(request: &Request) -> Vec<&MemberId> {
    match request {
        Request::Join(join) => vec![&join.member],
        Request::Consumer(heartbeat) => vec![&heartbeat.member],
        Request::Heartbeat(caller) | Request::Leave(caller) => vec![&caller.member],
        Request::Commit { caller, .. } => caller.iter().map(|caller| &caller.member).collect(),
        Request::Classic(ClassicRequest::Join { join, new_id }) => {
            join.member.iter().chain([new_id]).collect()
        }
        Request::Classic(ClassicRequest::Sync(sync)) => vec![&sync.caller.member],
        Request::Classic(
            ClassicRequest::Heartbeat(caller) | ClassicRequest::Commit { caller, .. },
        ) => vec![&caller.member],
        Request::Classic(ClassicRequest::Leave(_))
        | Request::CommitInTransaction(_)
        | Request::CommitMirrored(_)
        | Request::FetchOffsets { .. }
        | Request::DeleteOffsets(_)
        | Request::Queue(_)
        | Request::Describe
        | Request::Delete => Vec::new(),
    }
}
