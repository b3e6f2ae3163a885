//! Finds the replicas that may need a repair or a disposal. A reader that meets damage notifies
//! no other thread, so this takes a scan of all replicas.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_log::PartitionKey;

use super::{Reconciler, ReplicaHost};
use crate::metadata::ReplicaHealth;
use crate::node::PublishedState;
use crate::replica::{Disposal, LogMatch};

/// A healthy broker skips one round of maintenance for this many replicas.
const REPLICAS_PER_SKIPPED_ROUND: usize = 1_000;
/// Bounds the delay before a repair starts.
const SKIPPED_ROUNDS_MAX: usize = 9;

pub(super) type ScannedReplicas = BTreeMap<PartitionKey, Arc<PublishedState>>;

/// The default scans in the next round.
#[derive(Default)]
pub(super) struct ScanSchedule {
    rounds_to_skip: usize,
}

impl ScanSchedule {
    fn after_healthy_scan(replica_count: usize) -> ScanSchedule {
        let rounds_to_skip = (replica_count / REPLICAS_PER_SKIPPED_ROUND).min(SKIPPED_ROUNDS_MAX);
        ScanSchedule { rounds_to_skip }
    }

    /// Returns whether the round scans.
    pub(super) fn start_round(&mut self) -> bool {
        let is_due = self.rounds_to_skip == 0;
        self.rounds_to_skip -= usize::from(!is_due);
        is_due
    }
}

impl Reconciler {
    /// Returns the open replicas that need maintenance, and schedules the next scan.
    pub(super) fn scan(&mut self, host: &impl ReplicaHost) -> ScannedReplicas {
        let mut replicas = host.published();
        let replica_count = replicas.len();
        replicas.retain(|(key, published)| self.needs_maintenance(*key, published));
        if replicas.is_empty()
            && self.unopened_replicas.is_empty()
            && self.removed_replicas.is_empty()
        {
            self.scans = ScanSchedule::after_healthy_scan(replica_count);
        }
        replicas.into_iter().collect()
    }

    fn needs_maintenance(&self, key: PartitionKey, published: &PublishedState) -> bool {
        let (image, log_match) = (&self.image, published.log_match);
        let is_disposable = |it| Disposal::decide(it, self.own_id, log_match) != Disposal::Keep;
        published.view.is_damaged()
            || matches!(log_match, LogMatch::LeaderMissingRecords { .. })
            || image.partition(key).is_some_and(is_disposable)
            || image
                .next_repair_step(key, self.own_id, ReplicaHealth::Healthy)
                .is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_healthy_broker_scans_at_least_every_tenth_round() {
        for (replica_count, round) in [(0, 1), (999, 1), (1_000, 2), (10_000, 10), (100_000, 10)] {
            let mut schedule = ScanSchedule::after_healthy_scan(replica_count);
            assert_eq!((1..20).find(|_| schedule.start_round()), Some(round));
            assert!(
                schedule.start_round(),
                "only a healthy scan delays the next"
            );
        }
    }
}
