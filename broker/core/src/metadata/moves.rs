//! Partition reassignments requested by an administrator.

use headwater_log::PartitionKey;

use crate::ids::BrokerId;

/// See [`super::Command::MoveReplicas`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MoveReplicas {
    /// At most [`crate::limits::MOVES_PER_COMMAND_MAX`]. `MoveReplicas` ignores partitions that no
    /// longer exist, and `ReassignPartitions` rejects them.
    pub moves: Vec<ReplicaMove>,
}

/// The target replicas of one partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReplicaMove {
    pub partition: PartitionKey,
    /// The target replicas, the preferred leader first. For `MoveReplicas`, the replica count must
    /// stay the same, and an empty list cancels the move in progress and prefers to keep the
    /// replicas that have all committed records. `ReassignPartitions` follows Kafka's rules
    /// instead.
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
