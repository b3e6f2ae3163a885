//! The persisted form of changed in-sync sets, and of brokers under one registration.

use headwater_record::LeaderEpoch;

use super::{WireError, id};
use crate::ids::{BrokerEpoch, BrokerId, PartitionIdx, Peer, TopicId};
use crate::metadata::in_sync::{ChangeInSync, InSyncChange};

#[derive(Clone, Copy, PartialEq, prost::Message)]
pub(super) struct PeerMessage {
    #[prost(uint32, tag = "1")]
    broker: u32,
    #[prost(uint64, tag = "2")]
    epoch: u64,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct ChangeInSyncMessage {
    #[prost(uint32, tag = "1")]
    broker: u32,
    #[prost(message, repeated, tag = "2")]
    changes: Vec<InSyncChangeMessage>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct InSyncChangeMessage {
    #[prost(bytes = "vec", tag = "1")]
    topic: Vec<u8>,
    #[prost(uint32, tag = "2")]
    partition: u32,
    #[prost(uint32, tag = "3")]
    leader_epoch: u32,
    #[prost(uint32, tag = "4")]
    partition_epoch: u32,
    #[prost(message, repeated, tag = "5")]
    in_sync: Vec<PeerMessage>,
    #[prost(message, optional, tag = "6")]
    resigns_for: Option<PeerMessage>,
}

impl From<&Peer> for PeerMessage {
    fn from(peer: &Peer) -> PeerMessage {
        PeerMessage {
            broker: peer.broker.0,
            epoch: peer.epoch.0,
        }
    }
}

impl PeerMessage {
    pub(super) fn read(self) -> Peer {
        Peer {
            broker: BrokerId(self.broker),
            epoch: BrokerEpoch(self.epoch),
        }
    }
}

impl From<&ChangeInSync> for ChangeInSyncMessage {
    fn from(change: &ChangeInSync) -> ChangeInSyncMessage {
        ChangeInSyncMessage {
            broker: change.broker.0,
            changes: change.changes.iter().map(Into::into).collect(),
        }
    }
}

impl ChangeInSyncMessage {
    pub(super) fn read(self) -> Result<ChangeInSync, WireError> {
        let changes = self.changes.into_iter().map(InSyncChangeMessage::read);
        Ok(ChangeInSync {
            broker: BrokerId(self.broker),
            changes: changes.collect::<Result<_, _>>()?,
        })
    }
}

impl From<&InSyncChange> for InSyncChangeMessage {
    fn from(change: &InSyncChange) -> InSyncChangeMessage {
        InSyncChangeMessage {
            topic: change.partition.topic.into(),
            partition: change.partition.index,
            leader_epoch: change.leader_epoch.0,
            partition_epoch: change.partition_epoch,
            in_sync: change.in_sync.iter().map(Into::into).collect(),
            resigns_for: change.resigns_for.as_ref().map(Into::into),
        }
    }
}

impl InSyncChangeMessage {
    fn read(self) -> Result<InSyncChange, WireError> {
        let topic = id("topic id", &self.topic, TopicId::from_slice)?;
        Ok(InSyncChange {
            partition: topic.partition(PartitionIdx(self.partition)),
            leader_epoch: LeaderEpoch(self.leader_epoch),
            partition_epoch: self.partition_epoch,
            in_sync: self.in_sync.into_iter().map(PeerMessage::read).collect(),
            resigns_for: self.resigns_for.map(PeerMessage::read),
        })
    }
}
