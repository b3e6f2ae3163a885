//! Checks the groups' offsets after a disaster. For jobs that copy a partition,
//! `transactions/disaster.rs` also compares the offsets with the job's output.

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::coordinator;
use headwater_core::group::{self, GroupOffsets, Response};
use headwater_core::groups_topic;
use headwater_core::ids::PartitionIdx;
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::names::GroupKey;
use headwater_core::step::Ticket;
use headwater_log::PartitionKey;
use headwater_record::Offset;
use headwater_tier::recovery::QuorumRecovery;

use super::oracle::Expected;
use crate::cluster::groups::list_all;
use crate::cluster::simulation::Simulation;

pub(super) type Offsets = BTreeMap<(GroupKey, PartitionKey), Offset>;

pub(super) fn flatten(groups: &[GroupOffsets]) -> Offsets {
    let entries = groups.iter().flat_map(|group| {
        let offsets = group.offsets.iter();
        offsets.map(|(key, committed)| ((group.key.clone(), *key), committed.offset))
    });
    entries.collect()
}

/// The groups whose offsets a quorum recovery sets lower than the offsets in the groups' newest
/// backup.
#[derive(Default)]
pub(super) struct Rewound {
    groups: BTreeSet<String>,
    includes_all: bool,
}

impl Rewound {
    pub(super) fn of(recovery: &QuorumRecovery) -> Rewound {
        let plan = &recovery.offsets;
        let repeating = plan
            .repeated_records
            .iter()
            .filter(|it| it.start_offset < it.committed_offset);
        let lowered = plan.lowered_offsets.iter().map(|it| it.group.clone());
        Rewound {
            groups: repeating
                .map(|it| it.group.clone())
                .chain(lowered)
                .collect(),
            includes_all: recovery.rewinds_other_offsets,
        }
    }

    fn contains(&self, group: &GroupKey) -> bool {
        self.includes_all || self.groups.contains(group.as_str())
    }
}

impl Simulation {
    /// Lists the groups of all coordinators.
    pub(super) fn stored_groups(&mut self) -> Vec<GroupOffsets> {
        let count = self
            .check
            .image
            .groups_topic()
            .map_or(0, |_| GROUPS_TOPIC_PARTITIONS);
        let mut groups = Vec::new();
        for partition in (0..count).map(PartitionIdx) {
            match self.await_coordinator(partition, list_all) {
                Response::Groups(listed) => groups.extend(listed.iter().map(GroupOffsets::from)),
                other => panic!("{partition:?} lists {other:?}"),
            }
        }
        groups
    }

    pub(super) fn stored_offsets(&mut self) -> Offsets {
        flatten(&self.stored_groups())
    }

    /// Repeats a request while the coordinator is unavailable.
    pub(super) fn await_coordinator(
        &mut self,
        partition: PartitionIdx,
        input: impl Fn(Ticket) -> groups_topic::Input,
    ) -> Response {
        self.wait_for("a coordinator does not load", |simulation| {
            let broker = coordinator::coordinator_of(&simulation.check.image, partition)?;
            let mut response =
                simulation.call_coordinator(simulation.machine_of(broker)?, partition, &input);
            match simulation
                .wait_for("a coordinator does not respond", |_| {
                    response.try_recv().transpose()
                })
                .ok()?
            {
                Ok(response) => Some(response),
                Err(group::Rejection::NotCoordinator) => None,
                Err(rejection) => panic!("{partition:?} rejects its own broker: {rejection:?}"),
            }
        })
    }

    /// Checks the offsets before any client has connected.
    pub(super) fn check_restored_offsets(&mut self, expected: &Expected) {
        let stored = self.stored_offsets();
        let keys = self.check.user_partitions();
        for ((group, key), offset) in stored.iter().filter(|((_, key), _)| keys.contains(key)) {
            let end = self.check.committed_end(*key);
            assert!(
                *offset <= end,
                "{group} is at {offset}, and will skip the records of {key:?} from {end}"
            );
            self.check
                .counts
                .count("disasters: group offsets that returned");
        }
        for (offsets, holder) in &expected.offsets {
            for (entry @ (group, key), offset) in offsets {
                if keys.contains(key) && !self.disasters.edited_groups.contains(group) {
                    // Treat an offset below the log start as the log start. A restore raises such
                    // an offset in the same way, and the group reads the same records either way.
                    let start = self.check.history(*key).deletable_end;
                    let actual = stored.get(entry).map(|actual| start.max(*actual));
                    let expected = self.check.committed_end(*key).min(*offset);
                    // A group also reads the same records from every offset in one gap.
                    let gaps = &self.check.history(*key).gaps;
                    assert!(
                        actual.is_some_and(|it| it >= expected || gaps.joins(it, expected)),
                        "{group} is at {actual:?} in {key:?}, although {holder} had it at {offset}"
                    );
                }
            }
        }
        self.check_restored_queues(&stored);
        let rewound = std::mem::take(&mut self.disasters.rewound);
        let stored = stored
            .into_iter()
            .filter(|((group, _), _)| rewound.contains(group));
        self.disasters.resumed_offsets = stored.collect();
    }
}
