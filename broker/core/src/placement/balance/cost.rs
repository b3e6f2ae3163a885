//! The bytes that a plan copies, and its effect on each broker.

use std::collections::BTreeMap;

use super::planner::HEADROOM_DIVISOR;
use super::{Loads, ReplicaLoad};
use crate::ids::BrokerId;
use crate::metadata::{Image, Rejected};
use crate::placement::{Placement, Plan};

/// An estimate in which every new replica gets the size of its partition's largest one.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Cost {
    pub bytes_to_copy: u64,
    /// The live brokers, sorted by id.
    pub brokers: Vec<BrokerCost>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct BrokerCost {
    pub broker: BrokerId,
    /// The bytes of the broker's replicas plus its free space.
    pub capacity_bytes: u64,
    /// The bytes are those on the disk now. The rest counts the moves in progress as complete.
    pub before: Usage,
    /// After the plan, and after the moves that are already in progress.
    pub after: Usage,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Usage {
    pub disk_bytes: u64,
    pub leader_bytes_per_second: u64,
    pub replica_count: usize,
    pub leader_count: usize,
}

impl Cost {
    /// Checks a plan that was made without regard to sizes.
    ///
    /// # Errors
    /// Fails if the plan adds records to a disk, and leaves too little of it free.
    pub fn check_disk_space(&self) -> Result<(), Rejected> {
        for cost in &self.brokers {
            let limit = cost.capacity_bytes - cost.capacity_bytes / HEADROOM_DIVISOR;
            let needed = cost.after.disk_bytes;
            if needed > limit && needed > cost.before.disk_bytes {
                let remedy = format!("the moves need {needed}; add a broker, or grow the disks");
                return Err(Rejected::LimitExceeded {
                    what: format!("the bytes on the disk of broker {}", cost.broker).into(),
                    limit,
                    remedy: remedy.into(),
                });
            }
        }
        Ok(())
    }

    /// Returns the cost of a plan that was made for `image`.
    pub fn of(plan: &Plan, image: &Image, loads: &Loads) -> Cost {
        let moves = plan.moves.iter();
        let targets: BTreeMap<_, _> = moves.map(|it| (it.partition, &it.after)).collect();
        let (mut before, mut after) = (BTreeMap::new(), BTreeMap::<_, Usage>::new());
        let mut bytes_to_copy: u64 = 0;
        for (key, partition) in image.all_partitions() {
            let load = loads.partition(key).unwrap_or_default();
            let current = Placement::from_partition(partition);
            let target = targets.get(&key).copied().unwrap_or(&current);
            add_partition(&mut before, &current, load);
            add_partition(&mut after, target, load);
            for id in &target.replicas {
                // A replica that is not in sync has yet to grow.
                let measured = loads
                    .replica_size(*id, key)
                    .filter(|_| partition.isr.contains(id));
                let bytes = &mut after.entry(*id).or_default().disk_bytes;
                *bytes = bytes.saturating_add(measured.unwrap_or(load.size_bytes));
            }
            let replicas = target.replicas.iter();
            let copy_count = replicas.filter(|id| !current.replicas.contains(id)).count();
            let copied = load.size_bytes.saturating_mul(copy_count as u64);
            bytes_to_copy = bytes_to_copy.saturating_add(copied);
        }
        let brokers = loads.disks.iter().map(|(id, disk)| BrokerCost {
            broker: *id,
            capacity_bytes: disk.capacity_bytes,
            before: Usage {
                disk_bytes: disk.used_bytes(),
                ..before.get(id).copied().unwrap_or_default()
            },
            after: after.get(id).copied().unwrap_or_default(),
        });
        Cost {
            bytes_to_copy,
            brokers: brokers.collect(),
        }
    }
}

fn add_partition(usages: &mut BTreeMap<BrokerId, Usage>, placement: &Placement, load: ReplicaLoad) {
    for id in &placement.replicas {
        usages.entry(*id).or_default().replica_count += 1;
    }
    if let Some(leader) = placement.leader {
        let usage = usages.entry(leader).or_default();
        usage.leader_count += 1;
        usage.leader_bytes_per_second = usage
            .leader_bytes_per_second
            .saturating_add(load.leader_bytes_per_second);
    }
}
