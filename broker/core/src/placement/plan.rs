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
    pub before: Holders,
    /// The placement once the move is complete.
    pub after: Holders,
}

/// A partition's replicas and leader.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Holders {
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
            let Some(known) = before.partition(key) else {
                continue;
            };
            let (before, after) = (Holders::of(known), Holders::of(partition));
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

impl Holders {
    fn of(partition: &Partition) -> Holders {
        let replicas = partition.final_replicas().to_vec();
        Holders {
            leader: match partition.moving_to.is_empty() {
                true => partition.leader,
                // The first target replica leads once all are in sync.
                false => replicas.first().copied(),
            },
            replicas,
        }
    }
}
