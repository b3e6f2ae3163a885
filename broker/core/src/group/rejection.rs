//! Errors of group requests.

use std::borrow::Cow;

use headwater_log::PartitionKey;
use headwater_settings::reason::Reason;

use super::classic::GenerationId;
use super::key::{GroupEpoch, InstanceId, MemberId};
use super::limits::{
    CLASSIC_ASSIGNMENTS_BYTES_MAX, CLASSIC_MEMBER_BYTES_MAX, CLASSIC_METADATA_BYTES_MAX,
    CLASSIC_PROTOCOLS_MAX, MEMBERS_MAX, METADATA_BYTES_MAX, SUBSCRIPTION_TOPICS_MAX,
};
use super::queue::QueueError;
use crate::ids::PartitionIdx;
use crate::names::{GroupKey, TopicName};
use crate::transaction::TransactionError;

/// The reason a request was rejected. Nothing was changed, except possibly after
/// [`Rejection::NotCoordinator`].
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Rejection {
    /// Another broker coordinates the group, or the coordinator is still loading.
    #[error("this broker is not the group's coordinator; look up the coordinator and retry")]
    NotCoordinator,
    /// The disk guard rejects new records.
    #[error("storage is full: groups cannot change; free disk space and retry")]
    StorageFull,
    #[error(
        "group {group:?} has no member {member:?}: it left, its session timed out, or it did not \
         release a partition in time; join again"
    )]
    UnknownMember { group: GroupKey, member: MemberId },
    /// The request came from a connection older than the member's latest join.
    #[error(
        "member {member:?} has joined again since (epoch {current}, this connection's is {joined}); \
         close this connection"
    )]
    StaleConnection {
        member: MemberId,
        /// The join epoch in the request.
        joined: GroupEpoch,
        /// The member's latest join epoch.
        current: GroupEpoch,
    },
    /// Another member has taken over the instance id.
    #[error(
        "member {current:?} has taken over the instance id {instance:?}; give each running \
         consumer a unique instance id"
    )]
    FencedInstance {
        instance: InstanceId,
        /// The current holder of the instance id.
        current: MemberId,
    },
    /// The partition was reassigned after the member read it.
    #[error(
        "partition {partition} of {topic} was read under epoch {epoch}, but was reassigned before \
         epoch {since}; resume from the committed offset"
    )]
    StaleEpoch {
        topic: TopicName,
        partition: PartitionIdx,
        /// The assignment epoch under which it was read.
        epoch: GroupEpoch,
        /// The epoch at which the member regained the partition.
        since: GroupEpoch,
    },
    /// The member does not own the partition.
    #[error(
        "partition {partition} of {topic} is not assigned to member {member:?}; commit only \
         assigned partitions"
    )]
    NotAssigned {
        topic: TopicName,
        partition: PartitionIdx,
        member: MemberId,
    },
    #[error(
        "there is no partition {} of topic {}; the topic was deleted, or has fewer partitions; look it \
         up again",
        partition.index,
        partition.topic
    )]
    UnknownPartition { partition: PartitionKey },
    #[error(
        "the offset's metadata takes {bytes} bytes, at most {METADATA_BYTES_MAX} are allowed; shorten it"
    )]
    MetadataTooLong { bytes: usize },
    #[error("{field} is {got_ms}, out of range; choose {min_ms} to {max_ms}")]
    InvalidTimeout {
        field: Cow<'static, str>,
        got_ms: u32,
        min_ms: u32,
        max_ms: u32,
    },
    #[error(
        "there is no group {group:?}; groups without members are deleted some time after their last commit"
    )]
    GroupNotFound { group: GroupKey },
    /// The operation requires an empty group.
    #[error("group {group:?} has {members} members; stop them first")]
    GroupNotEmpty { group: GroupKey, members: usize },
    /// Members of the group subscribe to the topic.
    #[error("members of group {group:?} subscribe to {topic}; stop them first")]
    TopicSubscribed { group: GroupKey, topic: TopicName },
    /// The group's members use the other group protocol.
    #[error(
        "group {group:?} uses another protocol: classic Kafka clients share a group with others only \
         if it has a member with group.protocol=consumer, and they use a standard assignor; stop its \
         members first, or choose another group"
    )]
    GroupKindMismatch { group: GroupKey },
    /// The members of a classic group share no assignment protocol.
    #[error(
        "the members of group {group:?} use protocol type {protocol_type:?} and have none of \
         {protocols:?} in common; give all of them the same assignors \
         (partition.assignment.strategy)"
    )]
    NoCommonProtocol {
        group: GroupKey,
        /// The group's protocol type.
        protocol_type: String,
        /// The protocols that the rejected member supports.
        protocols: Vec<String>,
    },
    /// The member must rejoin.
    #[error("group {group:?} is rebalancing; join again")]
    RebalanceInProgress { group: GroupKey },
    /// The member's generation is not the current one.
    #[error(
        "member {member:?} sent generation {}, the current one is {}; join again", generation.0, current.0
    )]
    IllegalGeneration {
        member: MemberId,
        /// The generation in the request.
        generation: GenerationId,
        current: GenerationId,
    },
    /// No member has the instance id.
    #[error(
        "group {group:?} has no member with the instance id {instance:?}; describe the group to \
         list its members"
    )]
    UnknownInstance {
        group: GroupKey,
        instance: InstanceId,
    },
    /// The join has no protocol type or no protocols.
    #[error(
        "protocols: none specified; set a protocol type and the assignors that the member \
         supports"
    )]
    NoProtocol,
    #[error(
        "protocols: {count} specified, at most {CLASSIC_PROTOCOLS_MAX} are allowed; specify fewer"
    )]
    TooManyProtocols { count: usize },
    /// One member's protocol metadata is too large.
    #[error(
        "protocols: they take {bytes} bytes, at most {CLASSIC_MEMBER_BYTES_MAX} are allowed; name fewer topics or \
         assignors"
    )]
    MemberTooLarge { bytes: usize },
    /// The combined protocol metadata of all members is too large.
    #[error(
        "protocols: with this member, the group's protocol metadata would take {bytes} bytes, \
         at most {CLASSIC_METADATA_BYTES_MAX} are allowed; use several groups, or subscribe to \
         fewer topics"
    )]
    MetadataTooLarge { bytes: usize },
    /// The leader's assignments are too large.
    #[error(
        "assignments: they take {bytes} bytes, at most {CLASSIC_ASSIGNMENTS_BYTES_MAX} are allowed; use several \
         groups, or another assignor"
    )]
    AssignmentsTooLarge { bytes: usize },
    #[error("group {group:?} has reached the limit of {MEMBERS_MAX} members; use several groups")]
    TooManyMembers { group: GroupKey },
    /// The coordinator has reached its memory limit.
    #[error(
        "this namespace's consumer groups use {bytes} bytes of the broker's memory and may not grow beyond {bytes_max}; \
         delete unused groups, or raise memory.limit_bytes"
    )]
    MemoryLimitExceeded { bytes: usize, bytes_max: usize },
    #[error(
        "member {member:?} sent an epoch that it has not received since its join; give up its partitions and join again"
    )]
    FencedMemberEpoch { member: MemberId },
    #[error(
        "member {member:?} does not own the partition under the epoch that it sent; commit only assigned partitions"
    )]
    StaleMemberEpoch { member: MemberId },
    #[error("a later request of the member has already committed an offset")]
    OffsetSuperseded,
    #[error(
        "member {current:?} still uses the instance id {instance:?}; give each running consumer a \
         unique instance id, or wait until that member's session has expired"
    )]
    UnreleasedInstance {
        instance: InstanceId,
        current: MemberId,
    },
    #[error(
        "the subscription names {count} topics, at most {SUBSCRIPTION_TOPICS_MAX} are allowed; use a pattern"
    )]
    TooManyTopics { count: usize },
    #[error(transparent)]
    Transaction(#[from] TransactionError),
    #[error(transparent)]
    Queue(#[from] QueueError),
}

impl Rejection {
    pub(super) fn unknown_member(group: &GroupKey, member: &MemberId) -> Rejection {
        Rejection::UnknownMember {
            group: group.clone(),
            member: member.clone(),
        }
    }

    /// Returns the stable error reason.
    pub fn reason(&self) -> Reason {
        match self {
            Rejection::NotCoordinator => Reason::NotCoordinator,
            Rejection::StorageFull => Reason::StorageFull,
            Rejection::UnknownMember { .. } | Rejection::UnknownInstance { .. } => {
                Reason::UnknownMember
            }
            Rejection::GroupKindMismatch { .. } | Rejection::NoCommonProtocol { .. } => {
                Reason::GroupProtocolMismatch
            }
            Rejection::RebalanceInProgress { .. } => Reason::RebalanceInProgress,
            Rejection::IllegalGeneration { .. } | Rejection::FencedMemberEpoch { .. } => {
                Reason::StaleGeneration
            }
            Rejection::StaleConnection { .. }
            | Rejection::FencedInstance { .. }
            | Rejection::UnreleasedInstance { .. } => Reason::MemberReplaced,
            Rejection::StaleEpoch { .. }
            | Rejection::StaleMemberEpoch { .. }
            | Rejection::OffsetSuperseded => Reason::StaleAssignment,
            Rejection::NotAssigned { .. } => Reason::NotAssigned,
            Rejection::UnknownPartition { .. } => Reason::PartitionNotFound,
            Rejection::MetadataTooLong { .. }
            | Rejection::InvalidTimeout { .. }
            | Rejection::NoProtocol
            | Rejection::TooManyProtocols { .. }
            | Rejection::TooManyTopics { .. }
            | Rejection::MemberTooLarge { .. } => Reason::InvalidField,
            Rejection::Transaction(error) => error.reason(),
            Rejection::Queue(error) => error.reason(),
            Rejection::GroupNotFound { .. } => Reason::GroupNotFound,
            Rejection::GroupNotEmpty { .. } => Reason::GroupNotEmpty,
            Rejection::TopicSubscribed { .. } => Reason::TopicSubscribed,
            Rejection::TooManyMembers { .. }
            | Rejection::MemoryLimitExceeded { .. }
            | Rejection::MetadataTooLarge { .. }
            | Rejection::AssignmentsTooLarge { .. } => Reason::LimitExceeded,
        }
    }

    /// Returns the invalid field, if any.
    pub fn field(&self) -> Option<&str> {
        match self {
            Rejection::MetadataTooLong { .. } => Some("metadata"),
            Rejection::InvalidTimeout { field, .. } => Some(field),
            Rejection::NoProtocol
            | Rejection::TooManyProtocols { .. }
            | Rejection::MemberTooLarge { .. }
            | Rejection::MetadataTooLarge { .. } => Some("protocols"),
            Rejection::Transaction(error) => error.field(),
            Rejection::AssignmentsTooLarge { .. } => Some("assignments"),
            Rejection::TooManyTopics { .. } => Some("topics"),
            _ => None,
        }
    }
}
