//! The persisted form of moves, assignments and requested elections.

use headwater_log::PartitionKey;

use super::{WireError, id};
use crate::ids::{BrokerId, PartitionIdx, TopicId};
use crate::metadata::election::{ElectLeaders, ElectionKind};
use crate::metadata::moves::{MoveReplicas, ReplicaMove};

#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct MoveReplicasMessage {
    #[prost(message, repeated, tag = "1")]
    moves: Vec<ReplicaMoveMessage>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct ReplicaMoveMessage {
    #[prost(bytes = "vec", tag = "1")]
    topic: Vec<u8>,
    #[prost(uint32, tag = "2")]
    partition: u32,
    #[prost(uint32, repeated, tag = "3")]
    replicas: Vec<u32>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct LeadWithLossMessage {
    #[prost(bytes = "vec", tag = "1")]
    topic: Vec<u8>,
    #[prost(uint32, tag = "2")]
    partition: u32,
    #[prost(uint32, tag = "3")]
    broker: u32,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct AssignmentMessage {
    #[prost(uint32, repeated, tag = "1")]
    replicas: Vec<u32>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct ElectLeadersMessage {
    #[prost(bool, tag = "1")]
    unclean: bool,
    #[prost(message, repeated, tag = "2")]
    partitions: Vec<PartitionKeyMessage>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct PartitionKeyMessage {
    #[prost(bytes = "vec", tag = "1")]
    topic: Vec<u8>,
    #[prost(uint32, tag = "2")]
    partition: u32,
}

impl From<&Vec<BrokerId>> for AssignmentMessage {
    fn from(replicas: &Vec<BrokerId>) -> AssignmentMessage {
        let replicas = replicas.iter().map(|broker| broker.0).collect();
        AssignmentMessage { replicas }
    }
}

impl AssignmentMessage {
    pub(super) fn read(&self) -> Vec<BrokerId> {
        self.replicas.iter().copied().map(BrokerId).collect()
    }
}

impl From<&ElectLeaders> for ElectLeadersMessage {
    fn from(elect: &ElectLeaders) -> ElectLeadersMessage {
        let message = |key: &PartitionKey| PartitionKeyMessage {
            topic: key.topic.into(),
            partition: key.index,
        };
        ElectLeadersMessage {
            unclean: elect.kind == ElectionKind::Unclean,
            partitions: elect.partitions.iter().map(message).collect(),
        }
    }
}

impl ElectLeadersMessage {
    pub(super) fn read(&self) -> Result<ElectLeaders, WireError> {
        let read = |key: &PartitionKeyMessage| partition(&key.topic, key.partition);
        Ok(ElectLeaders {
            kind: match self.unclean {
                true => ElectionKind::Unclean,
                false => ElectionKind::Preferred,
            },
            partitions: self.partitions.iter().map(read).collect::<Result<_, _>>()?,
        })
    }
}

impl From<&MoveReplicas> for MoveReplicasMessage {
    fn from(moves: &MoveReplicas) -> MoveReplicasMessage {
        let message = |one: &ReplicaMove| ReplicaMoveMessage {
            topic: one.partition.topic.into(),
            partition: one.partition.index,
            replicas: one.replicas.iter().map(|broker| broker.0).collect(),
        };
        MoveReplicasMessage {
            moves: moves.moves.iter().map(message).collect(),
        }
    }
}

impl MoveReplicasMessage {
    pub(super) fn read(self) -> Result<MoveReplicas, WireError> {
        let read = |one: ReplicaMoveMessage| {
            Ok(ReplicaMove {
                partition: partition(&one.topic, one.partition)?,
                replicas: one.replicas.into_iter().map(BrokerId).collect(),
            })
        };
        let moves = self.moves.into_iter().map(read);
        Ok(MoveReplicas {
            moves: moves.collect::<Result<_, WireError>>()?,
        })
    }
}

impl LeadWithLossMessage {
    pub(super) fn new(partition: PartitionKey, broker: BrokerId) -> LeadWithLossMessage {
        LeadWithLossMessage {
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
