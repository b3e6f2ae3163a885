//! The table for `forward_group.proto`.

use headwater_conversions::{enumeration, message, oneof, pair};
use headwater_core::group::{
    self, CommittedOffset, MemberId, Progress, Rejection, classic, consumer,
};
use headwater_log::PartitionKey;
use headwater_proto::internal::v1::{self as pb, Empty, EntryResults};

use super::Proto;
use crate::peer::forward::CoordinatorRequest;
use crate::peer::forward::wire::WireError;

oneof!(CoordinatorRequest => CoordinatorRequest in coordinator_request {
    Group(group, request) => Group(Group { group, request }),
    List { namespace, after, max: limit } => List(List { namespace, after, limit }),
    Transaction(request) => Transaction(request),
});

oneof!(Result<group::Response, Rejection> => CoordinatorResult in coordinator_result {
    Ok(response) => Response(response),
    Err(error) => Error(error),
});

oneof!(group::Request => GroupRequest in group_request {
    Join(join) => Join(join),
    Heartbeat(member) => Heartbeat(member),
    Leave(member) => Leave(member),
    Commit { caller: member, offsets, condition } => Commit(Commit { member, offsets, condition }),
    CommitInTransaction(commit) => CommitInTransaction(commit),
    CommitMirrored(commit) => CommitMirrored(commit),
    FetchOffsets { partitions, requires_stable } => FetchOffsets(FetchOffsets { partitions, requires_stable }),
    DeleteOffsets(partitions) => DeleteOffsets(partitions),
    Classic(request) => Classic(request),
    Consumer(heartbeat) => Consumer(heartbeat),
    Queue(request) => Queue(request),
    Describe => Describe(Empty {}),
    Delete => Delete(Empty {}),
});

enumeration!(group::CommitCondition => CommitCondition, "CommitCondition" {
    Always => Unspecified,
    NotBehind => NotBehind,
    First => First,
});

oneof!(group::Response => GroupResponse in group_response {
    Joined { join_epoch, assignment, retained }
        => Joined(Joined { join_epoch, assignment, retained }),
    Heartbeat(assignment) => Heartbeat(Heartbeat { assignment }),
    Done => Done(Empty {}),
    Partitions(results) => Partitions(EntryResults { results }),
    Offsets(partitions) => Offsets(Offsets { partitions }),
    Group(group) => Group(group),
    Groups(groups) => Groups(Groups { groups }),
    Classic(response) => Classic(response),
    Consumer(response) => Consumer(response),
    Queue(response) => Queue(response),
    Transaction(response) => Transaction(response),
});

message!(group::CommitInTransaction => CommitInTransaction { transaction => transaction, member => member, offsets => offsets });

message!(group::VerifiedTransaction => EnrolledTransaction { id => id, producer_id => producer_id, serial => serial });

oneof!(group::TransactionMember => TransactionMember in transaction_member {
    Kafka(member) => Kafka(member),
    Grpc { id: member_id, epoch } => Grpc(Grpc { member_id, epoch }),
});

oneof!(Result<(), Rejection> => EntryResult in entry_result {
    Ok(success) => Success(success),
    Err(error) => Error(error),
});

pair!((PartitionKey, CommittedOffset) => PartitionOffset { partition, offset });

message!(CommittedOffset => CommittedOffset {
    offset => offset,
    leader_epoch => leader_epoch,
    metadata => metadata,
    sentinel => sentinel,
    checkpoint => checkpoint,
    baseline => baseline,
});

message!(group::CommitMirrored => CommitMirrored { serial => serial, offsets => offsets });

message!(group::MirroredOffset => MirroredOffset {
    partition => partition,
    offset => offset,
    metadata => metadata,
    replaces_own => replaces_own,
});

pair!((PartitionKey, Progress) => PartitionProgress { partition, progress });

oneof!(Progress => GroupProgress in group_progress {
    Committed(offset) => Committed(offset),
    NoOffset => NoOffset(Empty {}),
    NewPartition => NewPartition(Empty {}),
    Pending => Pending(Empty {}),
});

message!(group::Client => GroupClient { id => id, address => address, rack => rack });

enumeration!(group::Assignor => GroupAssignor, "GroupAssignor" {
    Sticky => Sticky,
    Range => Range,
    RoundRobin => RoundRobin,
}, invalid: Unspecified);

message!(group::Join => ConsumerJoin {
    member => member_id,
    epoch => epoch,
    instance => instance_id,
    client => client,
    subscription => subscription,
    assignor => assignor,
    session_timeout_ms => session_timeout_ms,
    rebalance_timeout_ms => rebalance_timeout_ms,
});

message!(group::Caller => ConsumerIdentity {
    member => member_id,
    instance => instance_id,
    join_epoch => join_epoch,
    epoch => epoch,
});

message!(group::Assignment => ConsumerAssignment { epoch => epoch, partitions => partitions });

message!(consumer::Heartbeat => KafkaHeartbeat {
    member => member_id,
    epoch => epoch,
    instance => instance_id,
    client => client,
    session_timeout_ms => session_timeout_ms,
    rebalance_timeout_ms => rebalance_timeout_ms,
    topics => topics,
    pattern => pattern,
    clears_pattern => clears_pattern,
    assignor => assignor,
    owned => owned,
    withheld => withheld,
    converts_epoch => converts_epoch,
});

message!(consumer::HeartbeatResponse => KafkaHeartbeatResponse {
    epoch => epoch,
    interval_ms => interval_ms,
    assignment => assignment,
    revoking => revoking,
});

oneof!(classic::Request => ClassicRequest in classic_request {
    Join { join, new_id: new_member_id } => Join(Join { join, new_member_id }),
    Sync(sync) => Sync(sync),
    Heartbeat(member) => Heartbeat(member),
    Leave(members) => Leave(Leave { members }),
    Commit { caller: member, offsets } => Commit(Commit { member, offsets }),
});

oneof!(classic::Response => ClassicResponse in classic_response {
    MemberIdRequired(member_id) => MemberIdRequired(member_id),
    Joined(joined) => Joined(joined),
    Synced(synced) => Synced(synced),
    Done => Done(Empty {}),
    Left(results) => Left(EntryResults { results }),
    Committed(results) => Committed(EntryResults { results }),
});

message!(classic::Caller => ClassicIdentity { member => member_id, instance => instance_id, generation => generation });

message!(classic::JoinRequest => ClassicJoin {
    member => member_id,
    instance => instance_id,
    client => client,
    session_timeout_ms => session_timeout_ms,
    rebalance_timeout_ms => rebalance_timeout_ms,
    protocol_type => protocol_type,
    protocols => protocols,
    subscription => subscription,
    owned => owned,
    require_known_member_id => requires_known_member_id,
    can_skip_assignment => supports_skip_assignment,
});

message!(classic::Protocol => ClassicProtocol { name => name, metadata => metadata });

message!(classic::JoinResponse => ClassicJoined {
    member => member_id,
    generation => generation,
    protocol_type => protocol_type,
    protocol => protocol,
    leader => leader_id,
    skip_assignment => skip_assignment,
    members => members,
});

message!(classic::JoinedMember => ClassicMember { id => member_id, instance => instance_id, metadata => metadata });

message!(classic::SyncRequest => ClassicSync {
    caller => member,
    protocol_type => protocol_type,
    protocol => protocol,
    assignments => assignments,
});

pair!((MemberId, classic::MemberAssignment) => ClassicMemberAssignment { member_id, assignment });

message!(classic::MemberAssignment => ClassicAssignment { bytes => data, partitions => partitions });

message!(classic::SyncResponse => ClassicSynced {
    protocol_type => protocol_type,
    protocol => protocol,
    assignment => assignment,
    partitions => partitions,
});

oneof!(classic::LeavingMember => ClassicLeave in classic_leave {
    Member { id: member_id, instance: instance_id } => Member(Member { member_id, instance_id }),
    Instance(instance_id) => InstanceId(instance_id),
});

enumeration!(group::GroupKind => GroupType, "GroupType" {
    Consumer => Consumer,
    Classic => Classic,
    Mixed => Shared,
    Queue => Queue,
}, invalid: Unspecified);

enumeration!(group::GroupState => GroupState, "GroupState" {
    Empty => Empty,
    Reconciling => Reconciling,
    Stable => Stable,
    Preparing => PreparingRebalance,
    Completing => CompletingRebalance,
}, invalid: Unspecified);

message!(group::GroupDescription => GroupDescription {
    summary => summary,
    members => members,
    offsets => offsets,
    queue => queue,
});

message!(group::GroupSummary => GroupSummary {
    key => group,
    kind => group_type,
    state => state,
    epoch => epoch,
    assignor => assignor,
    member_count => member_count,
    empty_since_ms => empty_since_ms,
    classic_protocol => protocol,
});

message!(group::ClassicProtocol => SelectedProtocol { protocol_type => protocol_type, protocol => name });

message!(group::MemberDescription => MemberDescription {
    id => member_id,
    instance => instance_id,
    client => client,
    subscription => subscription,
    session_timeout_ms => session_timeout_ms,
    rebalance_timeout_ms => rebalance_timeout_ms,
    epoch => epoch,
    assigned => assigned,
    revoking => revoking,
    incoming => incoming,
    classic => classic,
});

message!(group::ClassicPayloads => ClassicMemberData { metadata => metadata, assignment => assignment });

oneof!(Rejection => GroupError in group_error {
    NotCoordinator => NotCoordinator(Empty {}),
    StorageFull => StorageFull(Empty {}),
    UnknownMember { group, member: member_id } => UnknownMember(UnknownMember { group, member_id }),
    StaleConnection { member: member_id, joined: join_epoch, current: current_join_epoch }
        => StaleConnection(StaleConnection { member_id, join_epoch, current_join_epoch }),
    FencedInstance { instance: instance_id, current: current_member_id }
        => FencedInstance(FencedInstance { instance_id, current_member_id }),
    StaleEpoch { topic, partition, epoch, since: assigned_epoch }
        => StaleEpoch(StaleEpoch { topic, partition, epoch, assigned_epoch }),
    NotAssigned { topic, partition, member: member_id }
        => NotAssigned(NotAssigned { topic, partition, member_id }),
    UnknownPartition { partition } => UnknownPartition(partition),
    MetadataTooLong { bytes } => OffsetMetadataTooLarge(Size { bytes }),
    InvalidTimeout { field, got_ms: timeout_ms, min_ms, max_ms }
        => InvalidTimeout(InvalidTimeout { field, timeout_ms, min_ms, max_ms }),
    GroupNotFound { group } => GroupNotFound(Group { group }),
    GroupNotEmpty { group, members: member_count } => GroupNotEmpty(GroupNotEmpty { group, member_count }),
    TopicSubscribed { group, topic } => TopicSubscribed(TopicSubscribed { group, topic }),
    GroupKindMismatch { group } => GroupTypeMismatch(Group { group }),
    NoCommonProtocol { group, protocol_type, protocols }
        => NoCommonProtocol(NoCommonProtocol { group, protocol_type, protocols }),
    RebalanceInProgress { group } => RebalanceInProgress(Group { group }),
    IllegalGeneration { member: member_id, generation, current: current_generation }
        => IllegalGeneration(IllegalGeneration { member_id, generation, current_generation }),
    UnknownInstance { group, instance: instance_id } => UnknownInstance(UnknownInstance { group, instance_id }),
    NoProtocol => NoProtocol(Empty {}),
    TooManyProtocols { count } => TooManyProtocols(TooManyProtocols { count }),
    MemberTooLarge { bytes } => MemberMetadataTooLarge(Size { bytes }),
    MetadataTooLarge { bytes } => GroupMetadataTooLarge(Size { bytes }),
    AssignmentsTooLarge { bytes } => AssignmentsTooLarge(Size { bytes }),
    TooManyMembers { group } => TooManyMembers(Group { group }),
    MemoryLimitExceeded { bytes, bytes_max } => CoordinatorFull(CoordinatorFull { bytes, bytes_max }),
    FencedMemberEpoch { member: member_id } => FencedMemberEpoch(Member { member_id }),
    OffsetSuperseded => OffsetSuperseded(Empty {}),
    StaleMemberEpoch { member: member_id } => StaleMemberEpoch(Member { member_id }),
    UnreleasedInstance { instance: instance_id, current: current_member_id }
        => UnreleasedInstance(FencedInstance { instance_id, current_member_id }),
    TooManyTopics { count } => TooManyTopics(TooManyTopics { count }),
    Transaction(error) => Transaction(error),
    Queue(error) => Queue(error),
});
