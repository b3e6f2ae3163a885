//! The persisted form of topics and deleted topics.

use std::collections::{BTreeMap, BTreeSet};

use headwater_conversions::{message, values};

use super::{Proto, WireError, malformed};
use crate::ids::{BrokerId, Revision, TopicId};
use crate::limits::COUNTER_MAX;
use crate::metadata::entities::{Broker, DeletedTopic, LogEnd, Partition, Topic, TopicDefaults};
use crate::metadata::tier::TierHead;
use crate::names::TopicName;
use crate::pb::metadata as pb;
use crate::shared_map::SharedMap;

message!(TopicDefaults => TopicDefaults { partition_count => partitions, config => config });

impl From<&Topic> for pb::Topic {
    fn from(topic: &Topic) -> pb::Topic {
        pb::Topic {
            partitions: topic.partitions.iter().map(Partition::to_proto).collect(),
            ..topic_header(topic)
        }
    }
}

/// Returns a topic without its partitions.
pub(super) fn topic_header(topic: &Topic) -> pb::Topic {
    pb::Topic {
        id: topic.id.to_proto(),
        name: topic.name.to_proto(),
        config: topic.config.to_proto(),
        replication_factor: topic.replication_factor,
        partitions: Vec::new(),
        create_time_ms: topic.create_time_ms,
        revision: topic.revision.0,
        fsync_revision: topic.fsync_revision.0,
        read_only: topic.is_read_only,
        link: topic.link.to_proto(),
        replacement: topic.replacement.to_proto(),
        default_min_isr_is_two: topic.default_min_in_sync_is_two,
    }
}

impl pb::Topic {
    /// Decodes the topic under an already parsed name.
    pub(super) fn read(self, name: TopicName) -> Result<Topic, WireError> {
        let partitions: Vec<Partition> = Proto::from_proto(self.partitions)?;
        Ok(Topic {
            id: Proto::from_proto(self.id)?,
            name,
            config: Proto::from_proto(self.config)?,
            replication_factor: self.replication_factor,
            default_min_in_sync_is_two: self.default_min_isr_is_two,
            partitions: partitions.into(),
            create_time_ms: self.create_time_ms,
            revision: Revision(self.revision),
            fsync_revision: Revision(self.fsync_revision),
            is_read_only: self.read_only,
            link: Proto::from_proto(self.link)?,
            replacement: Proto::from_proto(self.replacement)?,
        })
    }
}

message!(Partition => Partition {
    replicas => replicas,
    moving_to => target_replicas,
    moving_from => original_replicas,
    leader => leader,
    leader_epoch => leader_epoch,
    isr => isr,
    eligible => eligible,
    offline => offline,
    damaged => damaged,
    last_known => last_known,
    epoch => partition_epoch,
    loss_epoch => loss_epoch,
    tier => tier_head,
    bounds => bounds,
}, check: check_partition);

fn check_partition(partition: &Partition) -> Result<(), WireError> {
    partition.tier.iter().try_for_each(check_head)?;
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
        Ok(())
    } else {
        Err(malformed("partition", partition))
    }
}

/// Checks that the offsets in a partition's [`TierHead`] are in order.
fn check_head(head: &TierHead) -> Result<(), WireError> {
    if !head.is_ordered() || head.leader_epoch.0 > COUNTER_MAX {
        return Err(malformed("tier head", head));
    }
    Ok(())
}

message!(DeletedTopic => DeletionMarker {
    heads => heads,
    name => name,
    partition_count => partitions,
    pending_brokers => brokers,
    tiered => tiered,
}, skip: id);

impl From<(TopicId, &DeletedTopic)> for pb::DeletionMarker {
    fn from((id, deleted): (TopicId, &DeletedTopic)) -> pb::DeletionMarker {
        pb::DeletionMarker {
            id: id.to_proto(),
            ..deleted.to_proto()
        }
    }
}

values! {
    Option<LogEnd> => pb::LastKnownReplica: |end| pb::LastKnownReplica { end: end.to_proto() },
        |message| Proto::from_proto(message.end);
    BTreeSet<BrokerId> => Vec<u32>: |ids| ids.iter().map(|id| id.0).collect(),
        |numbers| Ok(numbers.into_iter().map(BrokerId).collect());
}

impl Proto<Vec<pb::PartitionTierHead>> for BTreeMap<u32, TierHead> {
    fn to_proto(&self) -> Vec<pb::PartitionTierHead> {
        let encode = |(partition, head): (&u32, &TierHead)| pb::PartitionTierHead {
            partition: *partition,
            head: head.to_proto(),
        };
        self.iter().map(encode).collect()
    }

    fn from_proto(heads: Vec<pb::PartitionTierHead>) -> Result<Self, WireError> {
        let decode = |pb::PartitionTierHead { partition, head }| {
            let head = TierHead::from_proto(head)?;
            check_head(&head)?;
            Ok((partition, head))
        };
        heads.into_iter().map(decode).collect()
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
