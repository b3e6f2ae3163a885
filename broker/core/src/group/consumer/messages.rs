//! The request and the response of the consumer group protocol.

use headwater_log::PartitionKey;

use crate::group::assignor::Assignor;
use crate::group::key::{GroupEpoch, InstanceId, MemberId};
use crate::group::state::{Client, Membership};
use crate::group::subscription::TopicPattern;
use crate::names::TopicName;

/// A [`GroupEpoch`] folded into Kafka's positive 32-bit range, or one of the constants.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MemberEpoch(pub i32);

/// The number of positive member epochs.
const EPOCH_COUNT: u64 = i32::MAX as u64;

impl MemberEpoch {
    /// Joins the group. The member owns no partition.
    pub const JOIN: MemberEpoch = MemberEpoch(0);
    pub const LEAVE: MemberEpoch = MemberEpoch(-1);
    /// A static member stops. Its partitions wait for its successor until its session expires.
    pub const AWAY: MemberEpoch = MemberEpoch(-2);

    /// Returns the epoch that this stands for, if the member can have received it since its join.
    pub(in crate::group) fn unfold(self, membership: &Membership) -> Option<GroupEpoch> {
        let folded = u64::try_from(self.0).ok()?.checked_sub(1)?;
        let age = (membership.epoch.0 % EPOCH_COUNT + EPOCH_COUNT - folded) % EPOCH_COUNT;
        let epoch = GroupEpoch(membership.epoch.0.checked_sub(age)?);
        (epoch >= membership.join_epoch).then_some(epoch)
    }
}

impl From<GroupEpoch> for MemberEpoch {
    fn from(epoch: GroupEpoch) -> MemberEpoch {
        MemberEpoch((epoch.0 % EPOCH_COUNT + 1) as i32)
    }
}

/// A member's request. An optional field is `None` if it is unchanged.
#[derive(Clone, Debug)]
pub struct Heartbeat {
    pub member: MemberId,
    pub epoch: MemberEpoch,
    pub instance: Option<InstanceId>,
    /// Used only to describe the group.
    pub client: Client,
    /// The session timeout, unless the group's settings override it.
    pub session_timeout_ms: u32,
    pub rebalance_timeout_ms: Option<u32>,
    pub topics: Option<Vec<TopicName>>,
    pub pattern: Option<TopicPattern>,
    /// Removes the member's pattern.
    pub clears_pattern: bool,
    pub assignor: Option<Assignor>,
    /// The partitions that the member is reading.
    pub owned: Option<Vec<PartitionKey>>,
    /// Partitions that the broker has left out of the member's assignments, because the member may not
    /// see their topics. It will never report on them.
    pub withheld: Vec<PartitionKey>,
    /// Lets a join convert a classic group that is at this epoch. The broker has checked that its
    /// members need nothing from their leader but partitions.
    pub converts_epoch: Option<GroupEpoch>,
}

impl Heartbeat {
    /// Creates a heartbeat that changes and reports nothing.
    pub fn new(member: MemberId, epoch: MemberEpoch, session_timeout_ms: u32) -> Heartbeat {
        Heartbeat {
            member,
            epoch,
            instance: None,
            client: Client::default(),
            session_timeout_ms,
            rebalance_timeout_ms: None,
            topics: None,
            pattern: None,
            clears_pattern: false,
            assignor: None,
            owned: None,
            withheld: Vec::new(),
            converts_epoch: None,
        }
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HeartbeatResponse {
    pub epoch: MemberEpoch,
    /// Time until the next heartbeat.
    pub interval_ms: u32,
    /// All partitions of the member, sorted. `None` if it knows them.
    pub assignment: Option<Vec<PartitionKey>>,
    /// Revoked partitions that the member has not released yet.
    pub revoking: Vec<PartitionKey>,
}
