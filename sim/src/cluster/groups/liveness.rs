//! Liveness while faults last: a group whose log can commit records can commit offsets.

use headwater_core::group;
use headwater_core::ids::BrokerId;

use super::{GroupEvent, RequestKind};
use crate::cluster::simulation::Simulation;

/// Covers the removal of a follower from the ISR, a timed-out append and a new replay.
const COMMIT_BOUND_MS: u64 = 40_000;
const PROBE_INTERVAL_MS: u64 = 1_000;

/// The progress of the operator's commits to the last group, which has no members.
#[derive(Default)]
pub(super) struct Probe {
    /// The time of the last commit, or of the last change of `replicas`.
    pub(super) progress_ms: u64,
    replicas: Vec<BrokerId>,
}

impl Simulation {
    pub(super) fn probe_groups(&mut self) {
        self.after_group_event(PROBE_INTERVAL_MS, GroupEvent::Probe);
        let index = self.groups.groups.len() - 1;
        self.generate_group_request(index, RequestKind::ResetOffsets);
        let (image, group) = (self.check.image.clone(), &self.groups.groups[index]);
        let Some(key) = group::partition_key(&image, group.partition()) else {
            return;
        };
        let partition = image.partition(key).expect("the groups topic exists");
        let is_exempt = group.check.has_lost_records()
            || self.check.history(key).damaged_on.is_some()
            || self.awaits_other_replica(key);
        let probe = &mut self.groups.probe;
        if is_exempt || probe.replicas != partition.replicas {
            (probe.progress_ms, probe.replicas) = (self.now_ms, partition.replicas.clone());
        }
        if self.now_ms - probe.progress_ms >= COMMIT_BOUND_MS
            && let Some(brokers) = self.undisturbed_majority(COMMIT_BOUND_MS)
        {
            let topic = image.topic_by_id(image.groups_topic().expect("it exists"));
            let min_in_sync = topic.expect("it exists").min_in_sync() as usize;
            let connected = partition.replicas.iter().filter(|it| brokers.contains(it));
            assert!(
                !partition.isr.iter().any(|it| brokers.contains(it))
                    || connected.count() < min_in_sync,
                "no offset can be committed, although {brokers:?} are connected: {partition:?}"
            );
        }
    }
}
