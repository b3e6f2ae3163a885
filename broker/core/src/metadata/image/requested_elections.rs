//! Elections that an administrator requests for single partitions.

use std::cmp::Reverse;

use headwater_log::PartitionKey;

use super::Image;
use super::moves::check_command_size;
use crate::ids::{BrokerId, TopicId};
use crate::metadata::applied::Applied;
use crate::metadata::election::{ElectLeaders, ElectionKind, ElectionOutcome};
use crate::metadata::rejected::Rejected;

impl Image {
    /// Returns the result that an election would have now, or `None` if the partition does not
    /// exist.
    pub fn evaluate_election(
        &self,
        key: PartitionKey,
        kind: ElectionKind,
    ) -> Option<ElectionOutcome> {
        let min_in_sync = self.topic_by_id(TopicId(key.topic))?.min_in_sync();
        let (partition, live) = (self.partition(key)?, self.live_brokers());
        let mut candidates = partition.replicas.iter().copied();
        let winner = match (kind, partition.leader) {
            (ElectionKind::Unclean, Some(_)) => return Some(ElectionOutcome::NotNeeded),
            (ElectionKind::Preferred, Some(leader))
                if partition.replicas.first() == Some(&leader) =>
            {
                return Some(ElectionOutcome::NotNeeded);
            }
            (ElectionKind::Preferred, _) => {
                candidates.find(|id| partition.should_return_to(*id, &live, min_in_sync))
            }
            (ElectionKind::Unclean, None) => {
                let penalty = |id: &BrokerId| {
                    let log_end = partition.last_known.get(id).copied();
                    (partition.offline.contains(id), Reverse(log_end))
                };
                candidates
                    .filter(|id| live.contains(*id))
                    .min_by_key(penalty)
            }
        };
        Some(winner.map_or(ElectionOutcome::NoCandidate, ElectionOutcome::Winner))
    }

    pub(super) fn elect_leaders(&mut self, elect: &ElectLeaders) -> Result<Applied, Rejected> {
        check_command_size(elect.partitions.len())?;
        let live = self.live_brokers();
        let mut applied = Applied::NoChange;
        for &key in &elect.partitions {
            let Some(ElectionOutcome::Winner(winner)) = self.evaluate_election(key, elect.kind)
            else {
                continue;
            };
            let partition = self
                .partition_mut(key)
                .expect("a partition with a winner exists");
            partition.change(|partition| match elect.kind {
                ElectionKind::Preferred => partition.elect_preferred(&live),
                ElectionKind::Unclean => partition.elect_unclean(winner),
            });
            applied = Applied::LeadersElected;
        }
        if applied == Applied::LeadersElected {
            self.advance_moves();
        }
        Ok(applied)
    }
}
