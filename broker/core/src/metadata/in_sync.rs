//! Changes of in-sync sets, as leaders ask for them.

use headwater_log::PartitionKey;
use headwater_record::LeaderEpoch;

use crate::ids::{BrokerId, Peer};

/// See [`super::Command::ChangeInSync`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ChangeInSync {
    /// Who leads the partitions.
    pub broker: BrokerId,
    /// At most [`crate::limits::IN_SYNC_CHANGES_PER_COMMAND_MAX`]; each is judged alone, in this order.
    pub changes: Vec<InSyncChange>,
}

/// A new in-sync set of one partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct InSyncChange {
    /// The partition.
    pub partition: PartitionKey,
    /// The leadership that asks.
    pub leader_epoch: LeaderEpoch,
    /// The partition epoch after which it asks.
    pub partition_epoch: u32,
    /// The members beside the leader.
    pub in_sync: Vec<Peer>,
    /// In place of new members: the leader lacks records that this follower holds. It leaves the ISR and does not stay
    /// eligible. The follower leads unless another replica is in sync or eligible.
    pub resigns_for: Option<Peer>,
}

/// What became of the changes of one command.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct JudgedInSync {
    /// Whose in-sync set is the new one, in the order of the command.
    pub changed: Vec<PartitionKey>,
    /// Whose in-sync set is as it was, and why.
    pub refused: Vec<(PartitionKey, InSyncRefused)>,
}

/// Why an in-sync set was not changed. The others of its command are judged all the same.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum InSyncRefused {
    /// There is no such partition (any more).
    #[error("the topic is gone")]
    TopicGone,
    /// Another broker leads the partition, or nobody does.
    #[error("the broker does not lead the partition")]
    NotLeader,
    /// The change is of another leadership than the present one.
    #[error("the leader epoch is {current}", current = current.0)]
    StaleLeaderEpoch {
        /// The partition's.
        current: LeaderEpoch,
    },
    /// The partition has changed since the leader has looked.
    #[error("the partition epoch is {current}; look again, then ask again")]
    StalePartitionEpoch {
        /// The partition's.
        current: u32,
    },
    /// A member holds no replica.
    #[error("broker {broker} holds no replica")]
    NotReplica {
        /// Which.
        broker: BrokerId,
    },
    /// A member is fenced, or has registered again since: what it had stored then counts for nothing.
    #[error("broker {broker} is fenced or has started again")]
    NotLive {
        /// Which.
        broker: BrokerId,
    },
    /// A member's replica is offline.
    #[error("the replica on broker {broker} is offline")]
    Offline {
        /// Which.
        broker: BrokerId,
    },
}
