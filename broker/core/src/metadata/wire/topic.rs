//! The persisted form of topics and deleted topics.

use std::collections::{BTreeMap, BTreeSet};

use headwater_record::LeaderEpoch;

use super::{WireError, id, malformed, topic_name};
use crate::ids::{BrokerId, Revision, TopicId};
use crate::limits::COUNTER_MAX;
use crate::metadata::entities::{Broker, DeletedTopic, Partition, Topic, TopicDefaults};
use crate::metadata::tier::TierHead;
use crate::names::TopicName;
use crate::pb::metadata as pb;
use crate::shared_map::SharedMap;

impl From<&TopicDefaults> for pb::TopicDefaults {
    fn from(defaults: &TopicDefaults) -> pb::TopicDefaults {
        pb::TopicDefaults {
            partitions: defaults.partition_count,
            config: Some((&defaults.config).into()),
        }
    }
}

impl pb::TopicDefaults {
    pub(super) fn read(self) -> Result<TopicDefaults, WireError> {
        Ok(TopicDefaults {
            partition_count: self.partitions,
            config: pb::TopicConfig::read(self.config)?,
        })
    }
}

impl From<&Topic> for pb::Topic {
    fn from(topic: &Topic) -> pb::Topic {
        pb::Topic {
            partitions: topic.partitions.iter().map(Into::into).collect(),
            ..topic_header(topic)
        }
    }
}

/// Returns a topic without its partitions.
pub(super) fn topic_header(topic: &Topic) -> pb::Topic {
    pb::Topic {
        id: topic.id.0.into(),
        name: topic.name.to_string(),
        config: Some((&topic.config).into()),
        replication_factor: topic.replication_factor,
        partitions: Vec::new(),
        create_time_ms: topic.create_time_ms,
        revision: topic.revision.0,
        fsync_revision: topic.fsync_revision.0,
        default_min_isr_is_two: topic.default_min_in_sync_is_two,
    }
}

impl From<&Partition> for pb::Partition {
    fn from(partition: &Partition) -> pb::Partition {
        let numbers = |ids: &[BrokerId]| ids.iter().map(|id| id.0).collect();
        pb::Partition {
            replicas: numbers(&partition.replicas),
            target_replicas: numbers(&partition.moving_to),
            original_replicas: numbers(&partition.moving_from),
            leader: partition.leader.map(|leader| leader.0),
            leader_epoch: partition.leader_epoch.0,
            isr: numbers(&partition.isr),
            partition_epoch: partition.epoch,
            tier_head: partition.tier.as_ref().map(Into::into),
            loss_epoch: partition.loss_epoch.0,
            eligible: numbers(&partition.eligible),
            offline: numbers(&partition.offline),
            damaged: numbers(&partition.damaged),
            last_known: partition
                .last_known
                .iter()
                .map(|(id, end)| {
                    let end = end.as_ref().map(Into::into);
                    (id.0, pb::LastKnownReplica { end })
                })
                .collect(),
        }
    }
}

impl From<(TopicId, &DeletedTopic)> for pb::DeletionMarker {
    fn from((id, deleted): (TopicId, &DeletedTopic)) -> pb::DeletionMarker {
        let numbered = |(partition, head): (&u32, &TierHead)| pb::PartitionTierHead {
            partition: *partition,
            head: Some(head.into()),
        };
        pb::DeletionMarker {
            id: id.0.into(),
            name: deleted.name.to_string(),
            partitions: deleted.partition_count,
            brokers: deleted
                .pending_brokers
                .iter()
                .map(|broker| broker.0)
                .collect(),
            tiered: deleted.tiered,
            heads: deleted.heads.iter().map(numbered).collect(),
        }
    }
}

/// Adds `change` to the replica count of each broker in `replicas`.
pub(super) fn count_replicas(
    brokers: &mut SharedMap<BrokerId, Broker>,
    replicas: &[BrokerId],
    change: isize,
) -> Result<(), WireError> {
    for replica in replicas {
        let broker = brokers.get_mut(replica);
        let broker = broker.ok_or_else(|| malformed("replica", replica))?;
        broker.replica_count = broker.replica_count.saturating_add_signed(change);
    }
    Ok(())
}

impl pb::Topic {
    /// Decodes the topic under an already parsed name.
    pub(super) fn read(self, name: TopicName) -> Result<Topic, WireError> {
        let mut partitions = Vec::with_capacity(self.partitions.len());
        for partition in self.partitions {
            partitions.push(partition.read()?);
        }
        Ok(Topic {
            id: id("topic id", &self.id, TopicId::from_slice)?,
            name,
            config: pb::TopicConfig::read(self.config)?,
            replication_factor: self.replication_factor,
            default_min_in_sync_is_two: self.default_min_isr_is_two,
            partitions: partitions.into(),
            create_time_ms: self.create_time_ms,
            revision: Revision(self.revision),
            fsync_revision: Revision(self.fsync_revision),
        })
    }
}

impl pb::Partition {
    pub(super) fn read(self) -> Result<Partition, WireError> {
        let ids = |numbers: Vec<u32>| numbers.into_iter().map(BrokerId).collect();
        let partition = Partition {
            replicas: ids(self.replicas),
            moving_to: ids(self.target_replicas),
            moving_from: ids(self.original_replicas),
            leader: self.leader.map(BrokerId),
            leader_epoch: LeaderEpoch(self.leader_epoch),
            isr: ids(self.isr),
            eligible: ids(self.eligible),
            offline: ids(self.offline),
            damaged: ids(self.damaged),
            last_known: self
                .last_known
                .into_iter()
                .map(|(id, replica)| (BrokerId(id), replica.end.map(pb::LogEnd::read)))
                .collect(),
            epoch: self.partition_epoch,
            loss_epoch: LeaderEpoch(self.loss_epoch),
            tier: self.tier_head.map(read_head).transpose()?,
        };
        let is_replica = |id: &BrokerId| partition.replicas.contains(id);
        let in_bounds = partition.leader_epoch.0 <= COUNTER_MAX && partition.epoch <= COUNTER_MAX;
        let is_consistent = partition
            .isr
            .iter()
            .chain(&partition.eligible)
            .chain(&partition.offline)
            .chain(&partition.damaged)
            .chain(&partition.moving_from)
            .chain(&partition.leader)
            .chain(partition.last_known.keys())
            .all(is_replica);
        if in_bounds && is_consistent {
            Ok(partition)
        } else {
            Err(malformed("partition", partition))
        }
    }
}

impl pb::DeletionMarker {
    pub(super) fn read(self) -> Result<(TopicId, DeletedTopic), WireError> {
        let brokers: BTreeSet<BrokerId> = self.brokers.into_iter().map(BrokerId).collect();
        let mut heads = BTreeMap::new();
        for numbered in self.heads {
            let head = numbered
                .head
                .ok_or_else(|| malformed("tier head", "absent"))?;
            heads.insert(numbered.partition, read_head(head)?);
        }
        let deleted = DeletedTopic {
            name: topic_name(&self.name)?,
            partition_count: self.partitions,
            pending_brokers: brokers,
            tiered: self.tiered,
            heads,
        };
        Ok((id("topic id", &self.id, TopicId::from_slice)?, deleted))
    }
}

/// Decodes a committed head and checks that its offsets are in order.
fn read_head(message: pb::TierHead) -> Result<TierHead, WireError> {
    let head = message.read();
    if !head.is_ordered() || head.leader_epoch.0 > COUNTER_MAX {
        return Err(malformed("tier head", head));
    }
    Ok(head)
}
