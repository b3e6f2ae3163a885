//! Groups and members as the list and describe calls return them.

use bytes::Bytes;
use headwater_log::PartitionKey;

use super::assignor::Assignor;
use super::key::{GroupEpoch, GroupKey, InstanceId, MemberId};
use super::state::{Client, CommittedOffset, GroupKind};
use super::subscription::Subscription;

/// What a group is doing.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum GroupState {
    /// It has no members.
    Empty,
    /// Partitions are on their way from one member to another.
    Reconciling,
    /// Every partition is where it is meant to be.
    Stable,
    /// Of a classic group: it waits for members to join.
    Preparing,
    /// Of a classic group: it waits for its leader to divide the partitions.
    Completing,
}

/// A group in a list.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct GroupSummary {
    /// The group.
    pub key: GroupKey,
    /// Who divides the partitions.
    pub kind: GroupKind,
    /// What it is doing.
    pub state: GroupState,
    /// The number of its latest assignment.
    pub epoch: GroupEpoch,
    /// How partitions are divided.
    pub assignor: Assignor,
    /// How many members it has.
    pub members: usize,
    /// Since when it has had none, in milliseconds since 1970.
    pub empty_since_ms: Option<i64>,
    /// Of a classic group with members: what they agree on.
    pub agreed: Option<Agreed>,
}

/// How the members of a classic group divide partitions.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Agreed {
    /// What sort of members they are: `consumer`, `connect`.
    pub protocol_type: String,
    /// What most of them like best, of what all know. Empty before the first generation.
    pub protocol: String,
}

/// Everything about a group.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct GroupDescription {
    /// What a list has.
    pub summary: GroupSummary,
    /// By id.
    pub members: Vec<MemberDescription>,
    /// By topic id and partition, without sentinels.
    pub offsets: Vec<(PartitionKey, CommittedOffset)>,
}

/// Everything about a member.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MemberDescription {
    /// Its id.
    pub id: MemberId,
    /// Its static name.
    pub instance: Option<InstanceId>,
    /// Who it is.
    pub client: Client,
    /// What it wants to read.
    pub subscription: Subscription,
    /// It is removed when it gave no sign of life for so long.
    pub session_timeout_ms: u32,
    /// It is removed when it does not give up a partition within so long.
    pub rebalance_timeout_ms: u32,
    /// The number of its assignment.
    pub epoch: GroupEpoch,
    /// What it reads.
    pub assigned: Vec<PartitionKey>,
    /// What it was to give up and has not.
    pub revoking: Vec<PartitionKey>,
    /// Of a classic group: what leader and members have told each other, as it is.
    pub classic: Option<ClassicTexts>,
}

/// What only the members of a classic group read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ClassicTexts {
    /// What the member has said for the protocol.
    pub metadata: Bytes,
    /// What the leader has given it.
    pub assignment: Bytes,
}
