//! Elections that an administrator requests for single partitions.

use std::cmp::Reverse;

use headwater_log::PartitionKey;

use super::Image;
use super::moves::check_command_size;
use crate::ids::{BrokerId, TopicId};
use crate::metadata::applied::Applied;
use crate::metadata::election::{ElectLeaders, Election, ElectionKind};
use crate::metadata::refused::Refused;

impl Image {
    /// Returns the result that an election would have now, or `None` if the partition does not
    /// exist.
    pub fn election(&self, key: PartitionKey, kind: ElectionKind) -> Option<Election> {
        let min_in_sync = self.topic_by_id(TopicId(key.topic))?.min_in_sync();
        let (partition, live) = (self.partition(key)?, self.live_brokers());
        let mut candidates = partition.replicas.iter().copied();
        let winner = match (kind, partition.leader) {
            (ElectionKind::Unclean, Some(_)) => return Some(Election::NotNeeded),
            (ElectionKind::Preferred, Some(leader))
                if partition.replicas.first() == Some(&leader) =>
            {
                return Some(Election::NotNeeded);
            }
            (ElectionKind::Preferred, _) => {
                candidates.find(|id| partition.returns_to(*id, &live, min_in_sync))
            }
            (ElectionKind::Unclean, None) => {
                let drawbacks = |id: &BrokerId| {
                    let log_end = partition.last_known.get(id).copied();
                    (partition.offline.contains(id), Reverse(log_end))
                };
                candidates.filter(|id| live.has(*id)).min_by_key(drawbacks)
            }
        };
        Some(winner.map_or(Election::NoCandidate, Election::Winner))
    }

    pub(super) fn elect_leaders(&mut self, elect: &ElectLeaders) -> Result<Applied, Refused> {
        check_command_size(elect.partitions.len())?;
        let live = self.live_brokers();
        let mut applied = Applied::Nothing;
        for &key in &elect.partitions {
            let Some(Election::Winner(winner)) = self.election(key, elect.kind) else {
                continue;
            };
            let partition = self
                .partition_mut(key)
                .expect("a partition with a winner exists");
            partition.change(|partition| match elect.kind {
                ElectionKind::Preferred => partition.lead_by_preferred(&live),
                ElectionKind::Unclean => partition.lead_alone(winner),
            });
            applied = Applied::LeadersElected;
        }
        if applied == Applied::LeadersElected {
            self.go_on_moving();
        }
        Ok(applied)
    }
}
