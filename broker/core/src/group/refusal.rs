//! Why a request was refused.

use std::borrow::Cow;

use headwater_log::PartitionKey;

use super::classic::GenerationId;
use super::key::{GroupEpoch, GroupKey, InstanceId, MemberId};
use super::limits::{
    CLASSIC_ASSIGNMENTS_BYTES_MAX, CLASSIC_MEMBER_BYTES_MAX, CLASSIC_METADATA_BYTES_MAX,
    CLASSIC_PROTOCOLS_MAX, MEMBERS_MAX, METADATA_BYTES_MAX,
};
use crate::ids::PartitionIdx;
use crate::names::TopicName;
use crate::reason::Reason;

/// Why a request was refused. Nothing was changed, but for [`Refusal::NotCoordinator`]: then it may have been.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Refusal {
    /// Another broker coordinates the group, or the one that does is still reading its records.
    #[error("this broker is not the group's coordinator; look up the coordinator and retry")]
    NotCoordinator,
    /// The disk guard refuses new records.
    #[error("storage is full: groups cannot change; free disk space and retry")]
    StorageFull,
    /// No such member.
    #[error(
        "group {group:?} has no member {member:?}: it left, its session timed out, or it did not \
         release a partition in time; join again"
    )]
    UnknownMember {
        /// The group.
        group: GroupKey,
        /// The id that was given.
        member: MemberId,
    },
    /// The member speaks on an earlier connection than its last.
    #[error(
        "member {member:?} has joined again since (epoch {current}, this connection's is {joined}); \
         close this connection"
    )]
    StaleConnection {
        /// The member.
        member: MemberId,
        /// The epoch that was given.
        joined: GroupEpoch,
        /// The epoch of its last join.
        current: GroupEpoch,
    },
    /// Another member has taken over the static name.
    #[error(
        "member {current:?} has taken over the static name {instance:?}; give each running \
         consumer a unique static name"
    )]
    FencedInstance {
        /// The static name.
        instance: InstanceId,
        /// Who has it now.
        current: MemberId,
    },
    /// The partition has changed hands since the member read it.
    #[error(
        "partition {partition} of {topic} was read under epoch {epoch}, but was reassigned before \
         epoch {since}; resume from the committed offset"
    )]
    StaleEpoch {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIdx,
        /// The assignment under which it was read.
        epoch: GroupEpoch,
        /// The assignment that gave it to the member again.
        since: GroupEpoch,
    },
    /// The partition is not the member's.
    #[error(
        "partition {partition} of {topic} is not assigned to member {member:?}; commit only \
         assigned partitions"
    )]
    NotAssigned {
        /// The topic.
        topic: TopicName,
        /// The partition.
        partition: PartitionIdx,
        /// The member.
        member: MemberId,
    },
    /// No such partition.
    #[error(
        "there is no partition {} of topic {}; the topic was deleted, or has fewer partitions; look it \
         up again",
        partition.index,
        partition.topic
    )]
    UnknownPartition {
        /// The partition.
        partition: PartitionKey,
    },
    /// The text beside an offset is too long.
    #[error(
        "the offset's metadata takes {bytes} bytes, at most {METADATA_BYTES_MAX} are allowed; shorten it"
    )]
    MetadataTooLong {
        /// Its length.
        bytes: usize,
    },
    /// A timeout is out of its range.
    #[error("{field} is {got_ms}, out of range; choose {min_ms} to {max_ms}")]
    Timeout {
        /// Which.
        field: Cow<'static, str>,
        /// What was asked for.
        got_ms: u32,
        /// The least.
        min_ms: u32,
        /// The most.
        max_ms: u32,
    },
    /// No such group.
    #[error(
        "there is no group {group:?}; groups without members are deleted some time after their last commit"
    )]
    GroupNotFound {
        /// The group.
        group: GroupKey,
    },
    /// The group has members, who alone may change it.
    #[error("group {group:?} has {members} members; stop them first")]
    GroupNotEmpty {
        /// The group.
        group: GroupKey,
        /// How many.
        members: usize,
    },
    /// Members of the group read the topic.
    #[error("members of group {group:?} subscribe to {topic}; stop them first")]
    TopicSubscribed {
        /// The group.
        group: GroupKey,
        /// The topic.
        topic: TopicName,
    },
    /// The group has members of the other kind.
    #[error(
        "group {group:?} uses another protocol: Kafka clients and gRPC clients cannot share a \
         group; stop its members first, or choose another group"
    )]
    OtherKind {
        /// The group.
        group: GroupKey,
    },
    /// The members of a classic group have no way of dividing in common.
    #[error(
        "the members of group {group:?} use protocol type {protocol_type:?} and have none of \
         {protocols:?} in common; give all of them the same assignors \
         (partition.assignment.strategy)"
    )]
    NoCommonProtocol {
        /// The group.
        group: GroupKey,
        /// What sort of members it has.
        protocol_type: String,
        /// What this one knows.
        protocols: Vec<String>,
    },
    /// Members are asked to join again.
    #[error("group {group:?} is rebalancing; join again")]
    RebalanceInProgress {
        /// The group.
        group: GroupKey,
    },
    /// The group has gone on without the member.
    #[error(
        "member {member:?} sent generation {}, the current one is {}; join again", generation.0, current.0
    )]
    OtherGeneration {
        /// The member.
        member: MemberId,
        /// The generation that it named.
        generation: GenerationId,
        /// The present one.
        current: GenerationId,
    },
    /// Nobody has the static name.
    #[error(
        "group {group:?} has no member with the static name {instance:?}; describe the group to list its members"
    )]
    UnknownInstance {
        /// The group.
        group: GroupKey,
        /// The static name.
        instance: InstanceId,
    },
    /// A member does not say how it wants to divide.
    #[error(
        "protocols: none is given; name a protocol type, and the assignors that the member knows"
    )]
    NoProtocol,
    /// A member knows too many protocols.
    #[error(
        "protocols: {count} are given, at most {CLASSIC_PROTOCOLS_MAX} are allowed; name fewer"
    )]
    TooManyProtocols {
        /// How many.
        count: usize,
    },
    /// A member has too much to say.
    #[error(
        "protocols: they take {bytes} bytes, at most {CLASSIC_MEMBER_BYTES_MAX} are allowed; name fewer topics or \
         assignors"
    )]
    MemberTooLarge {
        /// Their length.
        bytes: usize,
    },
    /// The members together have too much to say.
    #[error(
        "protocols: with this member those of the group would take {bytes} bytes, at most \
         {CLASSIC_METADATA_BYTES_MAX} are allowed; use several groups, or name fewer topics"
    )]
    MetadataTooLarge {
        /// Their length.
        bytes: usize,
    },
    /// The leader gives out too much.
    #[error(
        "assignments: they take {bytes} bytes, at most {CLASSIC_ASSIGNMENTS_BYTES_MAX} are allowed; use several \
         groups, or another assignor"
    )]
    AssignmentsTooLarge {
        /// Their length.
        bytes: usize,
    },
    /// The group has as many members as it may.
    #[error(
        "group {group:?} has {MEMBERS_MAX} members, as many as a group may have; use several groups"
    )]
    TooManyMembers {
        /// The group.
        group: GroupKey,
    },
    /// The coordinator's groups take all that they may.
    #[error(
        "consumer groups use {bytes} bytes of the broker's memory and may not grow beyond {bytes_max}; \
         delete unused groups, or raise memory.limit_bytes"
    )]
    TooManyGroups {
        /// What they take.
        bytes: usize,
        /// The bound.
        bytes_max: usize,
    },
}

impl Refusal {
    /// The stable reason.
    pub fn reason(&self) -> Reason {
        match self {
            Refusal::NotCoordinator => Reason::NotCoordinator,
            Refusal::StorageFull => Reason::StorageFull,
            Refusal::UnknownMember { .. } | Refusal::UnknownInstance { .. } => {
                Reason::UnknownMember
            }
            Refusal::OtherKind { .. } | Refusal::NoCommonProtocol { .. } => {
                Reason::GroupProtocolMismatch
            }
            Refusal::RebalanceInProgress { .. } => Reason::RebalanceInProgress,
            Refusal::OtherGeneration { .. } => Reason::StaleGeneration,
            Refusal::StaleConnection { .. } | Refusal::FencedInstance { .. } => {
                Reason::MemberReplaced
            }
            Refusal::StaleEpoch { .. } => Reason::StaleAssignment,
            Refusal::NotAssigned { .. } => Reason::NotAssigned,
            Refusal::UnknownPartition { .. } => Reason::PartitionNotFound,
            Refusal::MetadataTooLong { .. }
            | Refusal::Timeout { .. }
            | Refusal::NoProtocol
            | Refusal::TooManyProtocols { .. }
            | Refusal::MemberTooLarge { .. } => Reason::InvalidField,
            Refusal::GroupNotFound { .. } => Reason::GroupNotFound,
            Refusal::GroupNotEmpty { .. } => Reason::GroupNotEmpty,
            Refusal::TopicSubscribed { .. } => Reason::TopicSubscribed,
            Refusal::TooManyMembers { .. }
            | Refusal::TooManyGroups { .. }
            | Refusal::MetadataTooLarge { .. }
            | Refusal::AssignmentsTooLarge { .. } => Reason::LimitExceeded,
        }
    }

    /// The field that is at fault, if one is.
    pub fn field(&self) -> Option<&str> {
        match self {
            Refusal::MetadataTooLong { .. } => Some("metadata"),
            Refusal::Timeout { field, .. } => Some(field),
            Refusal::NoProtocol
            | Refusal::TooManyProtocols { .. }
            | Refusal::MemberTooLarge { .. }
            | Refusal::MetadataTooLarge { .. } => Some("protocols"),
            Refusal::AssignmentsTooLarge { .. } => Some("assignments"),
            _ => None,
        }
    }
}
