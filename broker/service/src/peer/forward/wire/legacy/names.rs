//! The frozen JSON name of every field and variant. Never change a string literal here.

use std::borrow::Cow;
use std::num::{NonZeroI64, NonZeroU64};

use bytes::Bytes;
use headwater_core::group::classic::{self, GenerationId};
use headwater_core::group::consumer::{self, MemberEpoch};
use headwater_core::group::{
    self, Assignment, Assignor, ClassicPayloads, ClassicProtocol, Client, CommitCondition,
    CommittedOffset, GroupDescription, GroupEpoch, GroupKind, GroupState, GroupSummary, InstanceId,
    MemberDescription, MemberId, Progress, Subscription, TopicPattern, queue,
};
use headwater_core::ids::PartitionIdx;
use headwater_core::names::{GroupKey, TopicName};
use headwater_core::replica::{
    self, Acks, DuplicateMatch, Order, OrderStream, Outcome, PipelinePosition,
};
use headwater_core::transaction::{self, TransactionError, TransactionRef};
use headwater_log::{AppendedBatch, PartitionKey};
use headwater_record::{LeaderEpoch, Offset};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::Legacy;
use crate::peer::forward::CoordinatorRequest;
use crate::peer::forward::wire::{AppendOptions, WireError};

type ConditionJson = <CommitCondition as Legacy>::Json;
type PipelineJson = <PipelinePosition as Legacy>::Json;

object!(AppendOptions {
    "acks" => acks: Acks,
    "expected_offset" => expected_offset: Option<Offset>,
    "order" => order: Option<Order>,
    "duplicate_if" => duplicate_match: DuplicateMatch,
    // Released brokers neither send nor read it.
    #[serde(default = "unknown_position", skip_serializing_if = "is_unknown")]
    "pipeline" => pipeline: PipelinePosition,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    "transaction" => transaction: Option<TransactionRef>,
});

object!(Order { "stream" => stream: OrderStream, "window" => window: u32, "position" => position: u64 });

tagged!(Acks { "None" => None, "Leader" => Leader, "All" => All });

tagged!(DuplicateMatch {
    "SameBytes" => SameBytes,
    "SameRecords" => SameRecords { "arrived_ms" => arrived_ms: i64 },
    "SameSequences" => SameSequences,
});

tagged!(Outcome {
    "Appended" => Appended {
        "appended" => appended: AppendedBatch,
        "duplicate" => duplicate: bool,
        // Set only at feature level 11, in a response to a broker whose metadata is stale.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        "has_append_time" => has_append_time: bool,
    },
    "StartMoved" => StartMoved(value: Offset),
    "Marked" => Marked {
        "offset" => offset: Offset,
        "receipt" => receipt: Option<transaction::Receipt>,
        #[serde(skip)]
        "skipped_in" => skipped_in: Option<LeaderEpoch>,
    },
});

tagged!(replica::Rejection {
    "NotLeader" => NotLeader,
    "TooLarge" => TooLarge { "got" => got: usize, "max" => max: usize },
    "ControlBatch" => ControlBatch,
    "Transactional" => Transactional,
    "Transaction" => Transaction(value: TransactionError),
    "TimestampAhead" => TimestampAhead { "timestamp_ms" => timestamp_ms: i64, "ahead_ms_max" => ahead_ms_max: u64 },
    // Occurs only at feature level 8, in a response to a broker whose metadata is stale.
    "TimestampBehind" => TimestampBehind {
        "timestamp_ms" => timestamp_ms: i64,
        "behind_ms_max" => behind_ms_max: u64,
    },
    "OffsetMismatch" => OffsetMismatch { "expected" => expected: Offset, "actual" => actual: Offset },
    "OrderBroken" => OrderBroken,
    "Fenced" => Fenced { "current_epoch" => current_epoch: i16 },
    "OutOfOrder" => OutOfOrder { "expected" => expected: i32, "got" => got: i32 },
    "SequenceReused" => SequenceReused { "base_sequence" => base_sequence: i32 },
    "UnknownProducer" => UnknownProducer,
    "TooManyProducers" => TooManyProducers { "max" => max: usize },
    "TooManyUnacked" => TooManyUnacked { "max" => max: usize },
    "NotEnoughReplicas" => NotEnoughReplicas { "in_sync" => in_sync: usize, "min" => min: usize },
    "StorageFull" => StorageFull,
    "ReadOnly" => ReadOnly { "mirror" => mirror: String },
    "StorageQuotaExceeded" => StorageQuotaExceeded { "max" => max: usize },
    "AboveHighWatermark" => AboveHighWatermark {
        "asked" => requested: Offset,
        "high_watermark" => high_watermark: Offset,
    },
    "StorageFailed" => StorageFailed,
    "OutcomeUnknown" => OutcomeUnknown,
});

tagged!(PipelinePosition { "Unknown" => Unknown, "Behind" => Behind, "First" => First, "Resent" => Resent });

fn unknown_position() -> PipelineJson {
    PipelinePosition::Unknown.into_json()
}

fn is_unknown(position: &PipelineJson) -> bool {
    matches!(position, PipelineJson::Unknown)
}

object!(AppendedBatch {
    "base_offset" => base_offset: Offset,
    "last_offset" => last_offset: Offset,
    "append_time_ms" => append_time_ms: i64,
});

object!(PartitionKey { "topic" => topic: Uuid, "index" => index: u32 });

tagged!(CoordinatorRequest {
    "Of" => Group(group: GroupKey, request: group::Request),
    "Transaction" => Transaction(value: transaction::Request),
    "List" => List {
        "namespace" => namespace: Option<String>,
        "after" => after: Option<GroupKey>,
        "max" => max: usize,
    },
});

tagged!(group::Request {
    "Join" => Join(value: Box<group::Join>),
    "Heartbeat" => Heartbeat(value: group::Caller),
    "Leave" => Leave(value: group::Caller),
    "Commit" => Commit {
        "by" => caller: Option<group::Caller>,
        "offsets" => offsets: Vec<(PartitionKey, CommittedOffset)>,
        // Released brokers neither send nor read it.
        #[serde(default = "no_condition", skip_serializing_if = "is_unconditional")]
        "condition" => condition: CommitCondition,
    },
    "CommitInTransaction" => CommitInTransaction(value: Box<group::CommitInTransaction>),
    "CommitMirrored" => CommitMirrored(value: group::CommitMirrored),
    "FetchOffsets" => FetchOffsets {
        "partitions" => partitions: Option<Vec<PartitionKey>>,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        "requires_stable" => requires_stable: bool,
    },
    "DeleteOffsets" => DeleteOffsets(value: Vec<PartitionKey>),
    "Classic" => Classic(value: classic::Request),
    "Consumer" => Consumer(value: Box<consumer::Heartbeat>),
    "Queue" => Queue(value: queue::Request),
    "Describe" => Describe,
    "Delete" => Delete,
});

tagged!(CommitCondition { "Always" => Always, "NotBehind" => NotBehind, "First" => First });

fn no_condition() -> ConditionJson {
    CommitCondition::Always.into_json()
}

fn is_unconditional(condition: &ConditionJson) -> bool {
    matches!(condition, ConditionJson::Always)
}

object!(group::Join {
    "member" => member: MemberId,
    "epoch" => epoch: GroupEpoch,
    "instance" => instance: Option<InstanceId>,
    "client" => client: Client,
    "subscription" => subscription: Subscription,
    "assignor" => assignor: Assignor,
    "session_timeout_ms" => session_timeout_ms: u32,
    "rebalance_timeout_ms" => rebalance_timeout_ms: u32,
});

object!(group::Caller {
    "member" => member: MemberId,
    "instance" => instance: Option<InstanceId>,
    "joined" => join_epoch: GroupEpoch,
    "epoch" => epoch: GroupEpoch,
});

object!(Assignment { "epoch" => epoch: GroupEpoch, "partitions" => partitions: Vec<PartitionKey> });

tagged!(group::Response {
    "Transaction" => Transaction(value: transaction::Response),
    "Joined" => Joined {
        "joined" => join_epoch: GroupEpoch,
        "assignment" => assignment: Assignment,
        "kept" => retained: Vec<PartitionKey>,
    },
    "Heartbeat" => Heartbeat(value: Option<Assignment>),
    "Done" => Done,
    "Partitions" => Partitions(value: Vec<Result<(), group::Rejection>>),
    "Offsets" => Offsets(value: Vec<(PartitionKey, Progress)>),
    "Group" => Group(value: Box<GroupDescription>),
    "Groups" => Groups(value: Vec<GroupDescription>),
    "Classic" => Classic(value: classic::Response),
    "Consumer" => Consumer(value: consumer::HeartbeatResponse),
    "Queue" => Queue(value: queue::Response),
});

tagged!(Progress { "Pending" => Pending,
    "Committed" => Committed(value: CommittedOffset), "Nowhere" => NoOffset, "Added" => NewPartition });

tagged!(GroupKind { "Consumer" => Consumer, "Classic" => Classic, "Shared" => Mixed, "Queue" => Queue });

object!(CommittedOffset {
    "offset" => offset: Offset,
    "leader_epoch" => leader_epoch: Option<LeaderEpoch>,
    "metadata" => metadata: Box<str>,
    // Set only at feature level 8, in a response to a broker whose metadata is stale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    "sentinel" => sentinel: Option<NonZeroI64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    "checkpoint" => checkpoint: Option<NonZeroU64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    "baseline" => baseline: Option<group::Baseline>,
});

object!(Client {
    "id" => id: String,
    "address" => address: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    "rack" => rack: Option<String>,
});

tagged!(Assignor { "Sticky" => Sticky, "Range" => Range, "RoundRobin" => RoundRobin });

// The consumer protocol needs feature level 11, so only a broker whose metadata is stale sends these.
object!(consumer::Heartbeat {
    "member" => member: MemberId,
    "epoch" => epoch: MemberEpoch,
    "instance" => instance: Option<InstanceId>,
    "client" => client: Client,
    "session_timeout_ms" => session_timeout_ms: u32,
    "rebalance_timeout_ms" => rebalance_timeout_ms: Option<u32>,
    "topics" => topics: Option<Vec<TopicName>>,
    "pattern" => pattern: Option<TopicPattern>,
    "clears_pattern" => clears_pattern: bool,
    "assignor" => assignor: Option<Assignor>,
    "owned" => owned: Option<Vec<PartitionKey>>,
    "withheld" => withheld: Vec<PartitionKey>,
    "converts_epoch" => converts_epoch: Option<GroupEpoch>,
});

object!(consumer::HeartbeatResponse {
    "epoch" => epoch: MemberEpoch,
    "interval_ms" => interval_ms: u32,
    "assignment" => assignment: Option<Vec<PartitionKey>>,
    "revoking" => revoking: Vec<PartitionKey>,
});

tagged!(classic::Request {
    "Join" => Join { "join" => join: Box<classic::JoinRequest>, "new_id" => new_id: MemberId },
    "Sync" => Sync(value: Box<classic::SyncRequest>),
    "Heartbeat" => Heartbeat(value: classic::Caller),
    "Leave" => Leave(value: Vec<classic::LeavingMember>),
    "Commit" => Commit { "by" => caller: classic::Caller, "offsets" => offsets: Vec<(PartitionKey, CommittedOffset)> },
});

object!(classic::JoinRequest {
    "member" => member: Option<MemberId>,
    "instance" => instance: Option<InstanceId>,
    "client" => client: Client,
    "session_timeout_ms" => session_timeout_ms: u32,
    "rebalance_timeout_ms" => rebalance_timeout_ms: u32,
    "protocol_type" => protocol_type: String,
    "protocols" => protocols: Vec<classic::Protocol>,
    "subscription" => subscription: Subscription,
    // Released brokers neither send nor read it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    "owned" => owned: Vec<PartitionKey>,
    "id_first" => require_known_member_id: bool,
    "can_skip_assignment" => can_skip_assignment: bool,
});

object!(classic::Protocol { "name" => name: String, "metadata" => metadata: Bytes });

object!(classic::Caller {
    "member" => member: MemberId,
    "instance" => instance: Option<InstanceId>,
    "generation" => generation: GenerationId,
});

object!(classic::SyncRequest {
    "by" => caller: classic::Caller,
    "protocol_type" => protocol_type: Option<String>,
    "protocol" => protocol: Option<String>,
    "assignments" => assignments: Vec<(MemberId, classic::MemberAssignment)>,
});

object!(classic::MemberAssignment { "bytes" => bytes: Bytes, "partitions" => partitions: Vec<PartitionKey> });

tagged!(classic::LeavingMember {
    "Member" => Member { "id" => id: MemberId, "instance" => instance: Option<InstanceId> },
    "Instance" => Instance(value: InstanceId),
});

tagged!(classic::Response {
    "IdGiven" => MemberIdRequired(value: MemberId),
    "Joined" => Joined(value: Box<classic::JoinResponse>),
    "Synced" => Synced(value: classic::SyncResponse),
    "Done" => Done,
    "Left" => Left(value: Vec<Result<(), group::Rejection>>),
    "Committed" => Committed(value: Vec<Result<(), group::Rejection>>),
});

object!(classic::JoinResponse {
    "member" => member: MemberId,
    "generation" => generation: GenerationId,
    "protocol_type" => protocol_type: String,
    "protocol" => protocol: String,
    "leader" => leader: MemberId,
    "skip_assignment" => skip_assignment: bool,
    "members" => members: Vec<classic::JoinedMember>,
});

object!(classic::JoinedMember {
    "id" => id: MemberId,
    "instance" => instance: Option<InstanceId>,
    "metadata" => metadata: Bytes,
});

object!(classic::SyncResponse {
    "protocol_type" => protocol_type: String,
    "protocol" => protocol: String,
    "assignment" => assignment: Bytes,
    // Set only at feature level 11, in a response to a broker whose metadata is stale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    "partitions" => partitions: Option<Vec<PartitionKey>>,
});

tagged!(GroupState {
    "Empty" => Empty,
    "Reconciling" => Reconciling,
    "Stable" => Stable,
    "Preparing" => Preparing,
    "Completing" => Completing,
});

object!(GroupSummary {
    "key" => key: GroupKey,
    "kind" => kind: GroupKind,
    "state" => state: GroupState,
    "epoch" => epoch: GroupEpoch,
    "assignor" => assignor: Assignor,
    "members" => member_count: usize,
    "empty_since_ms" => empty_since_ms: Option<i64>,
    "agreed" => classic_protocol: Option<ClassicProtocol>,
});

object!(ClassicProtocol { "protocol_type" => protocol_type: String, "protocol" => protocol: String });

object!(GroupDescription {
    "summary" => summary: GroupSummary,
    "members" => members: Vec<MemberDescription>,
    "offsets" => offsets: Vec<(PartitionKey, CommittedOffset)>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    "queue" => queue: Vec<(PartitionKey, queue::PartitionStatus)>,
});

object!(MemberDescription {
    "id" => id: MemberId,
    "instance" => instance: Option<InstanceId>,
    "client" => client: Client,
    "subscription" => subscription: Subscription,
    "session_timeout_ms" => session_timeout_ms: u32,
    "rebalance_timeout_ms" => rebalance_timeout_ms: u32,
    "epoch" => epoch: GroupEpoch,
    "assigned" => assigned: Vec<PartitionKey>,
    "revoking" => revoking: Vec<PartitionKey>,
    // Released brokers neither send nor read it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    "incoming" => incoming: Vec<PartitionKey>,
    "classic" => classic: Option<ClassicPayloads>,
});

object!(ClassicPayloads { "metadata" => metadata: Bytes, "assignment" => assignment: Bytes });

tagged!(group::Rejection {
    "Transaction" => Transaction(value: TransactionError),
    "Queue" => Queue(value: queue::QueueError),
    "NotCoordinator" => NotCoordinator,
    "StorageFull" => StorageFull,
    "UnknownMember" => UnknownMember { "group" => group: GroupKey, "member" => member: MemberId },
    "StaleConnection" => StaleConnection {
        "member" => member: MemberId,
        "joined" => joined: GroupEpoch,
        "current" => current: GroupEpoch,
    },
    "FencedInstance" => FencedInstance { "instance" => instance: InstanceId, "current" => current: MemberId },
    "StaleEpoch" => StaleEpoch {
        "topic" => topic: TopicName,
        "partition" => partition: PartitionIdx,
        "epoch" => epoch: GroupEpoch,
        "since" => since: GroupEpoch,
    },
    "NotAssigned" => NotAssigned {
        "topic" => topic: TopicName,
        "partition" => partition: PartitionIdx,
        "member" => member: MemberId,
    },
    "UnknownPartition" => UnknownPartition { "partition" => partition: PartitionKey },
    "MetadataTooLong" => MetadataTooLong { "bytes" => bytes: usize },
    "Timeout" => InvalidTimeout {
        "field" => field: Cow<'static, str>,
        "got_ms" => got_ms: u32,
        "min_ms" => min_ms: u32,
        "max_ms" => max_ms: u32,
    },
    "GroupNotFound" => GroupNotFound { "group" => group: GroupKey },
    "GroupNotEmpty" => GroupNotEmpty { "group" => group: GroupKey, "members" => members: usize },
    "TopicSubscribed" => TopicSubscribed { "group" => group: GroupKey, "topic" => topic: TopicName },
    "OtherKind" => GroupKindMismatch { "group" => group: GroupKey },
    "NoCommonProtocol" => NoCommonProtocol {
        "group" => group: GroupKey,
        "protocol_type" => protocol_type: String,
        "protocols" => protocols: Vec<String>,
    },
    "RebalanceInProgress" => RebalanceInProgress { "group" => group: GroupKey },
    "OtherGeneration" => IllegalGeneration {
        "member" => member: MemberId,
        "generation" => generation: GenerationId,
        "current" => current: GenerationId,
    },
    "UnknownInstance" => UnknownInstance { "group" => group: GroupKey, "instance" => instance: InstanceId },
    "NoProtocol" => NoProtocol,
    "TooManyProtocols" => TooManyProtocols { "count" => count: usize },
    "MemberTooLarge" => MemberTooLarge { "bytes" => bytes: usize },
    "MetadataTooLarge" => MetadataTooLarge { "bytes" => bytes: usize },
    "AssignmentsTooLarge" => AssignmentsTooLarge { "bytes" => bytes: usize },
    "TooManyMembers" => TooManyMembers { "group" => group: GroupKey },
    "TooManyGroups" => MemoryLimitExceeded { "bytes" => bytes: usize, "bytes_max" => bytes_max: usize },
    "FencedMemberEpoch" => FencedMemberEpoch { "member" => member: MemberId },
    "OffsetSuperseded" => OffsetSuperseded,
    "StaleMemberEpoch" => StaleMemberEpoch { "member" => member: MemberId },
    "UnreleasedInstance" => UnreleasedInstance { "instance" => instance: InstanceId, "current" => current: MemberId },
    "TooManyTopics" => TooManyTopics { "count" => count: usize },
});
