//! ISR changes requested by partition leaders.

use headwater_log::PartitionKey;
use headwater_record::LeaderEpoch;

use crate::ids::{BrokerId, Peer};

/// See [`super::Command::AlterIsr`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AlterIsr {
    /// The leader of the partitions.
    pub broker: BrokerId,
    /// At most [`crate::limits::IN_SYNC_CHANGES_PER_COMMAND_MAX`]. Each is validated separately, in
    /// order.
    pub changes: Vec<IsrChange>,
}

/// A proposed ISR for one partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct IsrChange {
    pub partition: PartitionKey,
    /// The proposing leader's epoch.
    pub leader_epoch: LeaderEpoch,
    /// The partition epoch that the proposal is based on.
    pub partition_epoch: u32,
    /// The ISR members other than the leader.
    pub in_sync_followers: Vec<Peer>,
    /// If set, the leader resigns instead of changing the ISR, because this follower holds records
    /// that the leader is missing. The leader leaves the ISR and does not become an eligible leader
    /// replica. The follower becomes the leader, unless another replica is in sync or eligible.
    pub resign_in_favor_of: Option<Peer>,
}

/// The results of one command's ISR changes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct IsrChangeResults {
    /// Partitions whose change was applied, in command order.
    pub changed: Vec<PartitionKey>,
    /// Partitions whose change was rejected, with the reason.
    pub rejected: Vec<(PartitionKey, IsrChangeRejected)>,
}

/// The reason an ISR change was rejected. It does not affect the command's other changes.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum IsrChangeRejected {
    /// The partition does not exist.
    #[error("the topic is gone")]
    TopicDeleted,
    /// The broker is not the partition's leader.
    #[error("the broker does not lead the partition")]
    NotLeader,
    /// The change has a stale leader epoch.
    #[error("the leader epoch is {current}", current = current.0)]
    StaleLeaderEpoch { current: LeaderEpoch },
    /// The partition changed after the leader read it.
    #[error("the partition epoch is {current}; refresh the metadata and retry")]
    StalePartitionEpoch { current: u32 },
    /// A proposed member holds no replica.
    #[error("broker {broker} holds no replica")]
    NotReplica { broker: BrokerId },
    /// A proposed member is fenced or has re-registered, which invalidates its earlier progress.
    #[error("broker {broker} is fenced or has restarted")]
    NotLive { broker: BrokerId },
    /// A proposed member's replica is offline.
    #[error("the replica on broker {broker} is offline")]
    Offline { broker: BrokerId },
}
