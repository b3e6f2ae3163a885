//! Partitions that move to other brokers, as the people who run the cluster ask for it.

use headwater_log::PartitionKey;

use crate::ids::BrokerId;

/// See [`super::Command::MoveReplicas`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MoveReplicas {
    /// At most [`crate::limits::MOVES_PER_COMMAND_MAX`]. Those of partitions that are gone change nothing.
    pub moves: Vec<ReplicaMove>,
}

/// Which brokers are to hold a partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReplicaMove {
    /// The partition.
    pub partition: PartitionKey,
    /// As many as before; the first is to lead. None ends the move that is under way: the replicas stay that are complete.
    pub replicas: Vec<BrokerId>,
}

/// A move in progress, in Kafka's terms.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Reassignment {
    /// Target replicas that the partition did not have before the move, by id.
    pub adding: Vec<BrokerId>,
    /// Replicas that leave when the move ends, by id.
    pub removing: Vec<BrokerId>,
}
