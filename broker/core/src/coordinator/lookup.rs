//! Looks up in the metadata which broker coordinates a partition of the groups topic.

use headwater_log::PartitionKey;
use headwater_record::LeaderEpoch;

use crate::ids::{BrokerId, PartitionIdx};
use crate::metadata::Image;

/// The steps that the broker takes, in this order, before it sends a request to the coordinator.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Route {
    /// The feature level to which the cluster must be raised.
    pub feature_level: Option<u32>,
    /// Whether the groups topic must be created.
    pub creates_topic: bool,
    /// The partition of the groups topic whose leader is the coordinator.
    pub partition: PartitionIdx,
}

/// Returns the key of a partition of the groups topic, once that exists.
pub fn partition_key(image: &Image, partition: PartitionIdx) -> Option<PartitionKey> {
    Some(image.groups_topic()?.partition(partition))
}

/// Returns the broker that coordinates a partition, unless it has no leader.
pub fn coordinator_of(image: &Image, partition: PartitionIdx) -> Option<BrokerId> {
    image.partition(partition_key(image, partition)?)?.leader
}

/// Returns the leader epoch under which `broker` coordinates a partition, if it does.
pub fn led_epoch(image: &Image, broker: BrokerId, partition: PartitionIdx) -> Option<LeaderEpoch> {
    let partition = image.partition(partition_key(image, partition)?)?;
    (partition.leader == Some(broker)).then_some(partition.leader_epoch)
}

/// Whether another broker may have been the previous coordinator of a partition. Even after a
/// planned handover, the previous coordinator keeps serving until it sees the handover or its lease
/// ends.
pub fn may_have_predecessor(image: &Image, partition: PartitionIdx) -> bool {
    let partition = partition_key(image, partition).and_then(|key| image.partition(key));
    image.brokers().nth(1).is_some()
        && partition.is_some_and(|partition| partition.leader_epoch > LeaderEpoch::default())
}
