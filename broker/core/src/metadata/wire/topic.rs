//! The persisted form of topics, and of what is left of deleted ones.

use std::collections::{BTreeMap, BTreeSet};

use headwater_record::LeaderEpoch;

use super::log_ends::LogEndMessage;
use super::{ConfigMessage, HeadMessage, WireError, id, malformed, topic_name};
use crate::ids::{BrokerId, Revision, TopicId};
use crate::limits::NUMBER_MAX;
use crate::metadata::parts::{Broker, Partition, Tombstone, Topic, TopicDefaults};
use crate::metadata::tier::TierHead;
use crate::names::TopicName;

#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct TopicMessage {
    #[prost(bytes = "vec", tag = "1")]
    id: Vec<u8>,
    #[prost(string, tag = "2")]
    pub(super) name: String,
    #[prost(message, optional, tag = "3")]
    config: Option<ConfigMessage>,
    #[prost(uint32, tag = "4")]
    replication_factor: u32,
    #[prost(message, repeated, tag = "5")]
    partitions: Vec<PartitionMessage>,
    #[prost(int64, tag = "6")]
    create_time_ms: i64,
    #[prost(uint64, tag = "7")]
    revision: u64,
    #[prost(bool, tag = "8")]
    two_in_sync: bool,
}

#[derive(Clone, PartialEq, prost::Message)]
struct PartitionMessage {
    #[prost(uint32, repeated, tag = "1")]
    replicas: Vec<u32>,
    #[prost(uint32, optional, tag = "2")]
    leader: Option<u32>,
    #[prost(uint32, tag = "3")]
    leader_epoch: u32,
    #[prost(uint32, repeated, tag = "4")]
    isr: Vec<u32>,
    #[prost(uint32, tag = "5")]
    epoch: u32,
    #[prost(message, optional, tag = "6")]
    tier: Option<HeadMessage>,
    #[prost(uint32, repeated, tag = "7")]
    eligible: Vec<u32>,
    #[prost(btree_map = "uint32, message", tag = "8")]
    last_known: BTreeMap<u32, LastKnownMessage>,
    #[prost(uint32, tag = "9")]
    loss_epoch: u32,
    #[prost(uint32, repeated, tag = "10")]
    moving_to: Vec<u32>,
    #[prost(uint32, repeated, tag = "11")]
    offline: Vec<u32>,
    #[prost(uint32, repeated, tag = "12")]
    moving_from: Vec<u32>,
}

/// A replica that may have lost records; no end until its broker has told it.
#[derive(Clone, Copy, PartialEq, prost::Message)]
struct LastKnownMessage {
    #[prost(message, optional, tag = "1")]
    end: Option<LogEndMessage>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct TombstoneMessage {
    #[prost(bytes = "vec", tag = "1")]
    id: Vec<u8>,
    #[prost(string, tag = "2")]
    name: String,
    #[prost(uint32, tag = "3")]
    partitions: u32,
    #[prost(uint32, repeated, tag = "4")]
    brokers: Vec<u32>,
    #[prost(bool, tag = "5")]
    tiered: bool,
    #[prost(message, repeated, tag = "6")]
    heads: Vec<NumberedHeadMessage>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct NumberedHeadMessage {
    #[prost(uint32, tag = "1")]
    partition: u32,
    #[prost(message, optional, tag = "2")]
    head: Option<HeadMessage>,
}

/// What holds for topics that do not say.
#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct TopicDefaultsMessage {
    #[prost(uint32, tag = "1")]
    partitions: u32,
    #[prost(message, optional, tag = "2")]
    config: Option<ConfigMessage>,
}

impl From<&TopicDefaults> for TopicDefaultsMessage {
    fn from(defaults: &TopicDefaults) -> TopicDefaultsMessage {
        TopicDefaultsMessage {
            partitions: defaults.partitions,
            config: Some((&defaults.config).into()),
        }
    }
}

impl TopicDefaultsMessage {
    pub(super) fn read(self) -> Result<TopicDefaults, WireError> {
        Ok(TopicDefaults {
            partitions: self.partitions,
            config: ConfigMessage::read(self.config)?,
        })
    }
}

impl From<&Topic> for TopicMessage {
    fn from(topic: &Topic) -> TopicMessage {
        TopicMessage {
            id: topic.id.0.into(),
            name: topic.name.to_string(),
            config: Some((&topic.config).into()),
            replication_factor: topic.replication_factor,
            partitions: topic.partitions.iter().map(Into::into).collect(),
            create_time_ms: topic.create_time_ms,
            revision: topic.revision.0,
            two_in_sync: topic.two_in_sync,
        }
    }
}

impl From<&Partition> for PartitionMessage {
    fn from(partition: &Partition) -> PartitionMessage {
        let numbers = |ids: &[BrokerId]| ids.iter().map(|id| id.0).collect();
        PartitionMessage {
            replicas: numbers(&partition.replicas),
            moving_to: numbers(&partition.moving_to),
            moving_from: numbers(&partition.moving_from),
            leader: partition.leader.map(|leader| leader.0),
            leader_epoch: partition.leader_epoch.0,
            isr: numbers(&partition.isr),
            epoch: partition.epoch,
            tier: partition.tier.as_ref().map(Into::into),
            loss_epoch: partition.loss_epoch.0,
            eligible: numbers(&partition.eligible),
            offline: numbers(&partition.offline),
            last_known: partition
                .last_known
                .iter()
                .map(|(id, end)| {
                    let end = end.as_ref().map(Into::into);
                    (id.0, LastKnownMessage { end })
                })
                .collect(),
        }
    }
}

impl From<(TopicId, &Tombstone)> for TombstoneMessage {
    fn from((id, tombstone): (TopicId, &Tombstone)) -> TombstoneMessage {
        let numbered = |(partition, head): (&u32, &TierHead)| NumberedHeadMessage {
            partition: *partition,
            head: Some(head.into()),
        };
        TombstoneMessage {
            id: id.0.into(),
            name: tombstone.name.to_string(),
            partitions: tombstone.partitions,
            brokers: tombstone.brokers.iter().map(|broker| broker.0).collect(),
            tiered: tombstone.tiered,
            heads: tombstone.heads.iter().map(numbered).collect(),
        }
    }
}

impl TopicMessage {
    /// The topic under a name that was read already, or that needs no reading. Counts its replicas at
    /// the brokers that hold them.
    pub(super) fn read(
        self,
        name: TopicName,
        brokers: &mut BTreeMap<BrokerId, Broker>,
    ) -> Result<Topic, WireError> {
        let mut partitions = Vec::with_capacity(self.partitions.len());
        for partition in self.partitions {
            let partition = partition.read()?;
            for replica in &partition.replicas {
                let broker = brokers
                    .get_mut(replica)
                    .ok_or_else(|| malformed("replica", replica))?;
                broker.replicas += 1;
            }
            partitions.push(partition);
        }
        Ok(Topic {
            id: id("topic id", &self.id, TopicId::from_slice)?,
            name,
            config: ConfigMessage::read(self.config)?,
            replication_factor: self.replication_factor,
            two_in_sync: self.two_in_sync,
            partitions,
            create_time_ms: self.create_time_ms,
            revision: Revision(self.revision),
        })
    }
}

impl PartitionMessage {
    fn read(self) -> Result<Partition, WireError> {
        let ids = |numbers: Vec<u32>| numbers.into_iter().map(BrokerId).collect();
        let partition = Partition {
            replicas: ids(self.replicas),
            moving_to: ids(self.moving_to),
            moving_from: ids(self.moving_from),
            leader: self.leader.map(BrokerId),
            leader_epoch: LeaderEpoch(self.leader_epoch),
            isr: ids(self.isr),
            eligible: ids(self.eligible),
            offline: ids(self.offline),
            last_known: self
                .last_known
                .into_iter()
                .map(|(id, known)| (BrokerId(id), known.end.map(LogEndMessage::read)))
                .collect(),
            epoch: self.epoch,
            loss_epoch: LeaderEpoch(self.loss_epoch),
            tier: self.tier.map(read_head).transpose()?,
        };
        let of_replicas = |id: &BrokerId| partition.replicas.contains(id);
        let in_bounds = partition.leader_epoch.0 <= NUMBER_MAX && partition.epoch <= NUMBER_MAX;
        let sound = partition
            .isr
            .iter()
            .chain(&partition.eligible)
            .chain(&partition.offline)
            .chain(&partition.moving_from)
            .chain(&partition.leader)
            .chain(partition.last_known.keys())
            .all(of_replicas);
        if in_bounds && sound {
            Ok(partition)
        } else {
            Err(malformed("partition", partition))
        }
    }
}

impl TombstoneMessage {
    pub(super) fn read(self) -> Result<(TopicId, Tombstone), WireError> {
        let brokers: BTreeSet<BrokerId> = self.brokers.into_iter().map(BrokerId).collect();
        let mut heads = BTreeMap::new();
        for numbered in self.heads {
            let head = numbered
                .head
                .ok_or_else(|| malformed("tier head", "absent"))?;
            heads.insert(numbered.partition, read_head(head)?);
        }
        let tombstone = Tombstone {
            name: topic_name(&self.name)?,
            partitions: self.partitions,
            brokers,
            tiered: self.tiered,
            heads,
        };
        Ok((id("topic id", &self.id, TopicId::from_slice)?, tombstone))
    }
}

/// A head that was accepted once: its offsets are in order.
fn read_head(message: HeadMessage) -> Result<TierHead, WireError> {
    let head = message.read();
    if head.start > head.end || head.leader_epoch.0 > NUMBER_MAX {
        return Err(malformed("tier head", head));
    }
    Ok(head)
}
