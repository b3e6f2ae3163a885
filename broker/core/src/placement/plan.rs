//! The replica and leader changes that an operation causes.

use headwater_log::PartitionKey;

use crate::ids::BrokerId;
use crate::metadata::{Image, Partition};

/// The placement difference between two images of one cluster.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Plan {
    /// Sorted by topic and partition.
    pub moves: Vec<PlannedMove>,
}

/// A partition whose replicas or leader change.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PlannedMove {
    pub partition: PartitionKey,
    /// The current placement.
    pub before: Placement,
    /// The placement once the move is complete.
    pub after: Placement,
}

/// A partition's replicas and leader.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Placement {
    /// The preferred leader comes first.
    pub replicas: Vec<BrokerId>,
    /// The current or expected leader, if any.
    pub leader: Option<BrokerId>,
}

impl Plan {
    /// Returns the placement changes from `before` to `after`.
    pub fn between(before: &Image, after: &Image) -> Plan {
        let mut moves = Vec::new();
        for (key, partition) in after.all_partitions() {
            let Some(previous) = before.partition(key) else {
                continue;
            };
            let (before, after) = (
                Placement::from_partition(previous),
                Placement::from_partition(partition),
            );
            if before != after {
                moves.push(PlannedMove {
                    partition: key,
                    before,
                    after,
                });
            }
        }
        Plan { moves }
    }
}

impl Placement {
    pub(super) fn from_partition(partition: &Partition) -> Placement {
        let replicas = partition.final_replicas().to_vec();
        Placement {
            leader: if partition.moving_to.is_empty() {
                partition.leader
            } else {
                // The first target replica leads once all are in sync.
                replicas.first().copied()
            },
            replicas,
        }
    }
}
