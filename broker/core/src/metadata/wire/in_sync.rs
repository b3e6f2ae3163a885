//! The persisted form of ISR changes and broker registrations.

use headwater_record::LeaderEpoch;

use super::{WireError, id};
use crate::ids::{BrokerEpoch, BrokerId, PartitionIdx, Peer, TopicId};
use crate::metadata::in_sync::{AlterIsr, IsrChange};
use crate::pb::metadata as pb;

impl From<&Peer> for pb::BrokerRegistration {
    fn from(peer: &Peer) -> pb::BrokerRegistration {
        pb::BrokerRegistration {
            broker: peer.broker.0,
            epoch: peer.epoch.0,
        }
    }
}

impl pb::BrokerRegistration {
    pub(super) fn read(self) -> Peer {
        Peer {
            broker: BrokerId(self.broker),
            epoch: BrokerEpoch(self.epoch),
        }
    }
}

impl From<&AlterIsr> for pb::AlterIsr {
    fn from(change: &AlterIsr) -> pb::AlterIsr {
        pb::AlterIsr {
            broker: change.broker.0,
            changes: change.changes.iter().map(Into::into).collect(),
        }
    }
}

impl pb::AlterIsr {
    pub(super) fn read(self) -> Result<AlterIsr, WireError> {
        let changes = self.changes.into_iter().map(pb::IsrChange::read);
        Ok(AlterIsr {
            broker: BrokerId(self.broker),
            changes: changes.collect::<Result<_, _>>()?,
        })
    }
}

impl From<&IsrChange> for pb::IsrChange {
    fn from(change: &IsrChange) -> pb::IsrChange {
        pb::IsrChange {
            topic: change.partition.topic.into(),
            partition: change.partition.index,
            leader_epoch: change.leader_epoch.0,
            partition_epoch: change.partition_epoch,
            followers: change.in_sync_followers.iter().map(Into::into).collect(),
            successor: change.resign_in_favor_of.as_ref().map(Into::into),
        }
    }
}

impl pb::IsrChange {
    fn read(self) -> Result<IsrChange, WireError> {
        let topic = id("topic id", &self.topic, TopicId::from_slice)?;
        Ok(IsrChange {
            partition: topic.partition(PartitionIdx(self.partition)),
            leader_epoch: LeaderEpoch(self.leader_epoch),
            partition_epoch: self.partition_epoch,
            in_sync_followers: self
                .followers
                .into_iter()
                .map(pb::BrokerRegistration::read)
                .collect(),
            resign_in_favor_of: self.successor.map(pb::BrokerRegistration::read),
        })
    }
}
