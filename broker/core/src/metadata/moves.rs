//! Partition reassignments requested by an administrator.

use headwater_log::PartitionKey;

use crate::ids::BrokerId;

/// See [`super::Command::MoveReplicas`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MoveReplicas {
    /// At most [`crate::limits::MOVES_PER_COMMAND_MAX`]. Partitions that no longer exist are
    /// ignored.
    pub moves: Vec<ReplicaMove>,
}

/// The target replicas of one partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReplicaMove {
    pub partition: PartitionKey,
    /// The target replicas, the preferred leader first. Their number must equal the partition's
    /// current replica count. An empty list cancels the move in progress and keeps the replicas
    /// that have all records.
    pub replicas: Vec<BrokerId>,
}

/// A move in progress, in Kafka's terms.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Reassignment {
    /// Target replicas that the partition did not have before the move, sorted by id.
    pub adding: Vec<BrokerId>,
    /// Replicas that are removed when the move ends, sorted by id.
    pub removing: Vec<BrokerId>,
}
