//! Groups and members as the list and describe calls return them.

use bytes::Bytes;
use headwater_log::PartitionKey;

use super::assignor::Assignor;
use super::key::{GroupEpoch, InstanceId, MemberId};
use super::queue::PartitionStatus;
use super::state::{Client, CommittedOffset, GroupKind};
use super::subscription::Subscription;
use crate::names::GroupKey;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum GroupState {
    Empty,
    /// Partitions are moving between members.
    Reconciling,
    /// Every partition is held by its target owner.
    Stable,
    /// Classic groups only: waiting for members to join.
    Preparing,
    /// Classic groups only: waiting for the leader's assignment.
    Completing,
}

/// A group's entry in a listing.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct GroupSummary {
    pub key: GroupKey,
    pub kind: GroupKind,
    pub state: GroupState,
    /// Epoch of the latest assignment.
    pub epoch: GroupEpoch,
    pub assignor: Assignor,
    pub member_count: usize,
    /// Unix time at which the group became empty.
    pub empty_since_ms: Option<i64>,
    /// Set for a classic group with members.
    pub classic_protocol: Option<ClassicProtocol>,
}

/// The protocol that the members of a classic group use.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ClassicProtocol {
    /// For example `consumer` or `connect`.
    pub protocol_type: String,
    /// The protocol that most members prefer among those that all support. Empty before the first
    /// generation.
    pub protocol: String,
}

/// A group with its members and offsets.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct GroupDescription {
    pub summary: GroupSummary,
    /// Sorted by id.
    pub members: Vec<MemberDescription>,
    /// Sorted by topic id and partition. Excludes the negative sentinel values that Kafka clients
    /// may commit.
    pub offsets: Vec<(PartitionKey, CommittedOffset)>,
    /// For a queue, the status of each partition in `offsets`.
    pub queue: Vec<(PartitionKey, PartitionStatus)>,
}

/// A member with its subscription and assignment.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MemberDescription {
    pub id: MemberId,
    /// Set for static members.
    pub instance: Option<InstanceId>,
    pub client: Client,
    pub subscription: Subscription,
    /// The member is removed after this long without a heartbeat.
    pub session_timeout_ms: u32,
    /// The member is removed if it does not release a revoked partition within this time.
    pub rebalance_timeout_ms: u32,
    /// Epoch of the member's assignment.
    pub epoch: GroupEpoch,
    pub assigned: Vec<PartitionKey>,
    /// Revoked partitions that the member has not released yet.
    pub revoking: Vec<PartitionKey>,
    /// Partitions that the member gets once their owners have released them.
    pub incoming: Vec<PartitionKey>,
    /// Set for classic members. In a mixed group, the payloads are empty.
    pub classic: Option<ClassicPayloads>,
}

/// The opaque bytes that the members of a classic group exchange.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ClassicPayloads {
    /// The member's metadata for the selected protocol.
    pub metadata: Bytes,
    /// The assignment from the leader.
    pub assignment: Bytes,
}
