//! The persisted form of moves, assignments and requested elections.

use headwater_log::PartitionKey;

use super::{WireError, id};
use crate::ids::{BrokerId, PartitionIdx, TopicId};
use crate::metadata::election::{ElectLeaders, ElectionKind};
use crate::metadata::moves::{MoveReplicas, ReplicaMove};
use crate::pb::metadata as pb;

impl From<&Vec<BrokerId>> for pb::Assignment {
    fn from(replicas: &Vec<BrokerId>) -> pb::Assignment {
        let replicas = replicas.iter().map(|broker| broker.0).collect();
        pb::Assignment { replicas }
    }
}

impl pb::Assignment {
    pub(super) fn read(&self) -> Vec<BrokerId> {
        self.replicas.iter().copied().map(BrokerId).collect()
    }
}

impl From<&ElectLeaders> for pb::ElectLeaders {
    fn from(elect: &ElectLeaders) -> pb::ElectLeaders {
        let message = |key: &PartitionKey| pb::TopicPartition {
            topic: key.topic.into(),
            partition: key.index,
        };
        pb::ElectLeaders {
            unclean: elect.kind == ElectionKind::Unclean,
            partitions: elect.partitions.iter().map(message).collect(),
        }
    }
}

impl pb::ElectLeaders {
    pub(super) fn read(&self) -> Result<ElectLeaders, WireError> {
        let read = |key: &pb::TopicPartition| partition(&key.topic, key.partition);
        Ok(ElectLeaders {
            kind: if self.unclean {
                ElectionKind::Unclean
            } else {
                ElectionKind::Preferred
            },
            partitions: self.partitions.iter().map(read).collect::<Result<_, _>>()?,
        })
    }
}

impl From<&MoveReplicas> for pb::MoveReplicas {
    fn from(moves: &MoveReplicas) -> pb::MoveReplicas {
        let message = |item: &ReplicaMove| pb::ReplicaMove {
            topic: item.partition.topic.into(),
            partition: item.partition.index,
            replicas: item.replicas.iter().map(|broker| broker.0).collect(),
        };
        pb::MoveReplicas {
            moves: moves.moves.iter().map(message).collect(),
        }
    }
}

impl pb::MoveReplicas {
    pub(super) fn read(self) -> Result<MoveReplicas, WireError> {
        let read = |item: pb::ReplicaMove| {
            Ok(ReplicaMove {
                partition: partition(&item.topic, item.partition)?,
                replicas: item.replicas.into_iter().map(BrokerId).collect(),
            })
        };
        let moves = self.moves.into_iter().map(read);
        Ok(MoveReplicas {
            moves: moves.collect::<Result<_, WireError>>()?,
        })
    }
}

impl pb::ElectLeaderWithLoss {
    pub(super) fn new(partition: PartitionKey, broker: BrokerId) -> pb::ElectLeaderWithLoss {
        pb::ElectLeaderWithLoss {
            topic: partition.topic.into(),
            partition: partition.index,
            broker: broker.0,
        }
    }

    pub(super) fn read(&self) -> Result<(PartitionKey, BrokerId), WireError> {
        Ok((
            partition(&self.topic, self.partition)?,
            BrokerId(self.broker),
        ))
    }
}

fn partition(topic: &[u8], index: u32) -> Result<PartitionKey, WireError> {
    let topic = id("topic id", topic, TopicId::from_slice)?;
    Ok(topic.partition(PartitionIdx(index)))
}
