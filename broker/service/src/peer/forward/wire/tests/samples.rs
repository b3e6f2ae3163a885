//! Every variant that cef6a7d knows, in the order of the golden files. Fields of one type differ in value, so a swap shows.

use headwater_core::group::classic::{self, GenerationId};
use headwater_core::group::{
    self, Assignment, Assignor, ClassicPayloads, ClassicProtocol, Client, CommitCondition,
    CommittedOffset, GroupDescription, GroupEpoch, GroupKind, GroupState, GroupSummary, InstanceId,
    MemberDescription, MemberId, Progress, Subscription, TopicPattern,
};
use headwater_core::ids::PartitionIdx;
use headwater_core::names::{GroupKey, TopicName};
use headwater_core::replica::{
    self, Acks, DuplicateMatch, Order, OrderStream, Outcome, PipelinePosition,
};
use headwater_log::{AppendedBatch, PartitionKey};
use headwater_record::{LeaderEpoch, Offset};
use uuid::Uuid;

use crate::peer::forward::{AppendOptions, CoordinatorRequest};

pub(super) fn append_options() -> Vec<AppendOptions> {
    let options = |acks, duplicate_if| AppendOptions {
        transaction: None,
        acks,
        expected_offset: None,
        order: None,
        duplicate_match: duplicate_if,
        pipeline: PipelinePosition::Unknown,
    };
    vec![
        options(Acks::None, DuplicateMatch::SameBytes),
        options(Acks::Leader, DuplicateMatch::SameRecords { arrived_ms: -1 }),
        AppendOptions {
            expected_offset: Some(Offset::ZERO),
            order: Some(Order {
                stream: OrderStream(u64::MAX),
                window: 2,
                position: 3,
            }),
            ..options(Acks::All, DuplicateMatch::SameSequences)
        },
    ]
}

pub(super) const APPENDED: AppendedBatch = AppendedBatch {
    base_offset: Offset::new(1),
    last_offset: Offset::new(2),
    append_time_ms: 3,
};

pub(super) fn append_results() -> Vec<Result<Outcome, replica::Rejection>> {
    use replica::Rejection;
    let successes = [
        Outcome::Appended {
            appended: APPENDED,
            duplicate: true,
            has_append_time: false,
        },
        Outcome::StartMoved(Offset::MAX),
    ];
    let errors = [
        Rejection::NotLeader,
        Rejection::TooLarge { got: 2, max: 1 },
        Rejection::ControlBatch,
        Rejection::Transactional,
        Rejection::TimestampAhead {
            timestamp_ms: 1,
            ahead_ms_max: 2,
        },
        Rejection::OffsetMismatch {
            expected: Offset::new(1),
            actual: Offset::new(2),
        },
        Rejection::OrderBroken,
        Rejection::Fenced { current_epoch: -1 },
        Rejection::OutOfOrder {
            expected: 1,
            got: 2,
        },
        Rejection::SequenceReused { base_sequence: 1 },
        Rejection::UnknownProducer,
        Rejection::TooManyProducers { max: 1 },
        Rejection::TooManyUnacked { max: 1 },
        Rejection::NotEnoughReplicas { in_sync: 1, min: 2 },
        Rejection::StorageFull,
        Rejection::AboveHighWatermark {
            requested: Offset::new(2),
            high_watermark: Offset::new(1),
        },
        Rejection::StorageFailed,
        Rejection::OutcomeUnknown,
    ];
    successes
        .map(Ok)
        .into_iter()
        .chain(errors.map(Err))
        .collect()
}

pub(super) fn group_requests() -> Vec<CoordinatorRequest> {
    use group::Request;
    let caller = || group::Caller {
        member: member("m"),
        instance: Some(instance()),
        join_epoch: GroupEpoch(1),
        epoch: GroupEpoch(2),
    };
    let join = |instance, assignor| {
        Request::Join(Box::new(group::Join {
            member: member("m"),
            epoch: GroupEpoch(1),
            instance,
            client: client(),
            subscription: subscription(),
            assignor,
            session_timeout_ms: 2,
            rebalance_timeout_ms: 3,
        }))
    };
    let requests = [
        join(None, Assignor::Sticky),
        join(Some(instance()), Assignor::Range),
        join(None, Assignor::RoundRobin),
        Request::Heartbeat(caller()),
        Request::Leave(caller()),
        Request::Commit {
            caller: Some(caller()),
            offsets: offsets(),
            condition: CommitCondition::Always,
        },
        Request::Commit {
            caller: None,
            offsets: Vec::new(),
            condition: CommitCondition::Always,
        },
        Request::FetchOffsets {
            partitions: None,
            requires_stable: false,
        },
        Request::FetchOffsets {
            partitions: Some(Vec::new()),
            requires_stable: false,
        },
        Request::FetchOffsets {
            partitions: Some(vec![partition(1)]),
            requires_stable: false,
        },
        Request::DeleteOffsets(vec![partition(1)]),
        Request::Describe,
        Request::Delete,
    ];
    let lists = [
        CoordinatorRequest::List {
            namespace: None,
            after: None,
            max: usize::MAX,
        },
        CoordinatorRequest::List {
            namespace: Some("shop".into()),
            after: Some(key()),
            max: 1,
        },
    ];
    requests
        .into_iter()
        .chain(classic_requests().into_iter().map(Request::Classic))
        .map(|request| CoordinatorRequest::Group(key(), request))
        .chain(lists)
        .collect()
}

fn classic_requests() -> Vec<classic::Request> {
    use classic::{LeavingMember, Request};
    let caller = || classic::Caller {
        member: member("m"),
        instance: Some(instance()),
        generation: GenerationId(-1),
    };
    let known = classic::JoinRequest {
        owned: Vec::new(),
        member: Some(member("m")),
        instance: Some(instance()),
        client: client(),
        session_timeout_ms: 1,
        rebalance_timeout_ms: 2,
        protocol_type: "consumer".into(),
        protocols: vec![classic::Protocol {
            name: "range".into(),
            metadata: METADATA.into(),
        }],
        subscription: Subscription::from_topics(vec![topic()]).unwrap(),
        require_known_member_id: true,
        can_skip_assignment: false,
    };
    let new = classic::JoinRequest {
        owned: Vec::new(),
        member: None,
        instance: None,
        subscription: Subscription::from_topics(Vec::new()).unwrap(),
        require_known_member_id: false,
        can_skip_assignment: true,
        ..known.clone()
    };
    let assigned = classic::MemberAssignment {
        bytes: ASSIGNMENT.into(),
        partitions: vec![partition(1)],
    };
    let join = |join| Request::Join {
        join: Box::new(join),
        new_id: member("new"),
    };
    vec![
        join(known),
        join(new),
        Request::Sync(Box::new(classic::SyncRequest {
            caller: caller(),
            protocol_type: Some("consumer".into()),
            protocol: Some("range".into()),
            assignments: vec![(member("other"), assigned)],
        })),
        Request::Sync(Box::new(classic::SyncRequest {
            caller: caller(),
            protocol_type: None,
            protocol: Some(String::new()),
            assignments: Vec::new(),
        })),
        Request::Heartbeat(caller()),
        Request::Leave(vec![
            LeavingMember::Member {
                id: member("m"),
                instance: Some(instance()),
            },
            LeavingMember::Instance(instance()),
        ]),
        Request::Commit {
            caller: caller(),
            offsets: offsets(),
        },
    ]
}

pub(super) fn group_results() -> Vec<Result<group::Response, group::Rejection>> {
    use group::Response;
    let assignment = || Assignment {
        epoch: GroupEpoch(2),
        partitions: vec![partition(1), partition(2)],
    };
    let entries = || vec![Ok(()), Err(group::Rejection::StorageFull)];
    let (committed_partition, committed) = offsets().remove(0);
    let states = [
        GroupState::Empty,
        GroupState::Reconciling,
        GroupState::Stable,
        GroupState::Preparing,
    ];
    let responses = [
        Response::Joined {
            join_epoch: GroupEpoch(1),
            assignment: assignment(),
            retained: vec![partition(2)],
        },
        Response::Heartbeat(None),
        Response::Heartbeat(Some(assignment())),
        Response::Done,
        Response::Partitions(entries()),
        Response::Offsets(vec![
            (committed_partition, Progress::Committed(committed)),
            (partition(2), Progress::NoOffset),
            (partition(3), Progress::NewPartition),
        ]),
        Response::Group(Box::new(classic_group())),
        Response::Groups(states.map(consumer_group).into()),
        Response::Classic(classic::Response::MemberIdRequired(member("m"))),
        Response::Classic(classic::Response::Joined(Box::new(classic::JoinResponse {
            member: member("m"),
            generation: GenerationId(1),
            protocol_type: "consumer".into(),
            protocol: "range".into(),
            leader: member("leader"),
            skip_assignment: true,
            members: vec![classic::JoinedMember {
                id: member("other"),
                instance: Some(instance()),
                metadata: METADATA.into(),
            }],
        }))),
        Response::Classic(classic::Response::Synced(classic::SyncResponse {
            partitions: None,
            protocol_type: "consumer".into(),
            protocol: "range".into(),
            assignment: ASSIGNMENT.into(),
        })),
        Response::Classic(classic::Response::Done),
        Response::Classic(classic::Response::Left(entries())),
        Response::Classic(classic::Response::Committed(entries())),
    ];
    responses
        .map(Ok)
        .into_iter()
        .chain(group_errors().into_iter().map(Err))
        .collect()
}

pub(super) fn consumer_group(state: GroupState) -> GroupDescription {
    GroupDescription {
        summary: GroupSummary {
            key: key(),
            kind: GroupKind::Consumer,
            state,
            epoch: GroupEpoch(1),
            assignor: Assignor::Sticky,
            member_count: 2,
            empty_since_ms: Some(3),
            classic_protocol: None,
        },
        members: Vec::new(),
        offsets: Vec::new(),
        queue: Vec::new(),
    }
}

fn classic_group() -> GroupDescription {
    GroupDescription {
        queue: Vec::new(),
        summary: GroupSummary {
            kind: GroupKind::Classic,
            empty_since_ms: None,
            classic_protocol: Some(ClassicProtocol {
                protocol_type: "consumer".into(),
                protocol: "range".into(),
            }),
            ..consumer_group(GroupState::Completing).summary
        },
        members: vec![MemberDescription {
            incoming: Vec::new(),
            id: member("m"),
            instance: Some(instance()),
            client: client(),
            subscription: subscription(),
            session_timeout_ms: 1,
            rebalance_timeout_ms: 2,
            epoch: GroupEpoch(3),
            assigned: vec![partition(1)],
            revoking: vec![partition(2)],
            classic: Some(ClassicPayloads {
                metadata: METADATA.into(),
                assignment: ASSIGNMENT.into(),
            }),
        }],
        offsets: offsets(),
    }
}

fn group_errors() -> Vec<group::Rejection> {
    use group::Rejection;
    vec![
        Rejection::NotCoordinator,
        Rejection::StorageFull,
        Rejection::UnknownMember {
            group: key(),
            member: member("m"),
        },
        Rejection::StaleConnection {
            member: member("m"),
            joined: GroupEpoch(1),
            current: GroupEpoch(2),
        },
        Rejection::FencedInstance {
            instance: instance(),
            current: member("m"),
        },
        Rejection::StaleEpoch {
            topic: topic(),
            partition: PartitionIdx(1),
            epoch: GroupEpoch(2),
            since: GroupEpoch(3),
        },
        Rejection::NotAssigned {
            topic: topic(),
            partition: PartitionIdx(1),
            member: member("m"),
        },
        Rejection::UnknownPartition {
            partition: partition(1),
        },
        Rejection::MetadataTooLong { bytes: 1 },
        Rejection::InvalidTimeout {
            field: "session_timeout_ms".into(),
            got_ms: 1,
            min_ms: 2,
            max_ms: 3,
        },
        Rejection::GroupNotFound { group: key() },
        Rejection::GroupNotEmpty {
            group: key(),
            members: 1,
        },
        Rejection::TopicSubscribed {
            group: key(),
            topic: topic(),
        },
        Rejection::GroupKindMismatch { group: key() },
        Rejection::NoCommonProtocol {
            group: key(),
            protocol_type: "consumer".into(),
            protocols: vec!["range".into()],
        },
        Rejection::RebalanceInProgress { group: key() },
        Rejection::IllegalGeneration {
            member: member("m"),
            generation: GenerationId(1),
            current: GenerationId(2),
        },
        Rejection::UnknownInstance {
            group: key(),
            instance: instance(),
        },
        Rejection::NoProtocol,
        Rejection::TooManyProtocols { count: 1 },
        Rejection::MemberTooLarge { bytes: 1 },
        Rejection::MetadataTooLarge { bytes: 1 },
        Rejection::AssignmentsTooLarge { bytes: 1 },
        Rejection::TooManyMembers { group: key() },
        Rejection::MemoryLimitExceeded {
            bytes: 2,
            bytes_max: 1,
        },
    ]
}

const METADATA: &[u8] = &[0, 1, 255];
const ASSIGNMENT: &[u8] = &[128, 2];

pub(super) fn key() -> GroupKey {
    GroupKey::new("shop", "a/\"é\"").unwrap()
}

pub(super) fn member(id: &str) -> MemberId {
    MemberId::new(id).unwrap()
}

fn instance() -> InstanceId {
    InstanceId::new("static").unwrap()
}

pub(super) fn topic() -> TopicName {
    TopicName::parse("orders", "shop").unwrap()
}

pub(super) fn partition(index: u32) -> PartitionKey {
    let topic = Uuid::from_u128(0xabc);
    PartitionKey { topic, index }
}

pub(super) fn client() -> Client {
    Client {
        id: "client".into(),
        address: "192.0.2.1".into(),
        rack: None,
    }
}

fn subscription() -> Subscription {
    let pattern = TopicPattern::parse("order.*", "shop").unwrap();
    Subscription::new(vec![topic()], Some(pattern)).unwrap()
}

fn offsets() -> Vec<(PartitionKey, CommittedOffset)> {
    let full = CommittedOffset {
        leader_epoch: Some(LeaderEpoch(0)),
        metadata: "note".into(),
        ..CommittedOffset::at(Offset::new(5))
    };
    vec![
        (partition(1), full),
        (partition(2), CommittedOffset::at(Offset::ZERO)),
    ]
}
