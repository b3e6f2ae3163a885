//! Replica assignments that a client chooses.

use super::Image;
use super::brokers::invalid;
use crate::ids::BrokerId;
use crate::limits::REPLICATION_FACTOR_MAX;
use crate::metadata::entities::{AdminState, Partition};
use crate::metadata::rejected::Rejected;

impl Image {
    /// Validates the replicas requested for one partition. A broker that is being decommissioned
    /// may be listed only if it is in `current`, the partition's existing replicas.
    pub(super) fn check_assignment(
        &self,
        replicas: &[BrokerId],
        current: &[BrokerId],
    ) -> Result<(), Rejected> {
        if !(1..=REPLICATION_FACTOR_MAX as usize).contains(&replicas.len()) {
            let allowed = format!("name 1 to {REPLICATION_FACTOR_MAX} brokers for each partition");
            let given = format!("{} brokers", replicas.len());
            return Err(invalid("assignments", &given, &allowed));
        }
        for (position, id) in replicas.iter().enumerate() {
            let problem = match self.broker(*id) {
                None => "is not registered; name other brokers",
                Some(_) if replicas.iter().take(position).any(|other| other == id) => {
                    "appears twice; name each once"
                }
                Some(broker)
                    if broker.admin_state == AdminState::Leaving && !current.contains(id) =>
                {
                    "is being decommissioned; name another, or undrain it"
                }
                Some(_) => continue,
            };
            return Err(invalid_assignment(
                replicas,
                &format!("broker {id} {problem}"),
            ));
        }
        Ok(())
    }

    /// Creates `count` partitions with the given replicas. The length of each assignment must equal
    /// one of `factors`, which holds the topic's replication factor and the replica count of its
    /// first partition.
    pub(super) fn create_assigned_partitions(
        &self,
        assignments: &[Vec<BrokerId>],
        count: u32,
        factors: [u32; 2],
    ) -> Result<Vec<Partition>, Rejected> {
        if assignments.len() != count as usize {
            let given = format!("{} partitions", assignments.len());
            let allowed = format!("give one assignment for each of the {count} new partitions");
            return Err(invalid("assignments", &given, &allowed));
        }
        let live = self.live_brokers();
        let mut partitions = Vec::with_capacity(assignments.len());
        for replicas in assignments {
            self.check_assignment(replicas, &[])?;
            if !factors.contains(&(replicas.len() as u32)) {
                let [factor, _] = factors;
                let allowed = format!("name {factor} brokers, as for other partitions");
                return Err(invalid_assignment(replicas, &allowed));
            }
            if !replicas.iter().any(|id| live.contains(*id)) {
                return Err(invalid_assignment(
                    replicas,
                    "all of them are down; name a live broker",
                ));
            }
            partitions.push(self.new_partition(replicas.clone(), &live));
        }
        self.check_replica_limit(&partitions)?;
        Ok(partitions)
    }
}

fn invalid_assignment(replicas: &[BrokerId], allowed: &str) -> Rejected {
    let ids: Vec<String> = replicas.iter().map(ToString::to_string).collect();
    invalid("assignments", &ids.join(","), allowed)
}
