//! Simulates disasters. The cluster is destroyed twice, and each time the production code for
//! restores and recoveries rebuilds it.
//!
//! [`oracle`] uses the simulator's own data to work out what must survive. The new cluster then
//! inherits each partition's history, so the usual checks keep covering the old records while
//! retention and compaction process them.

mod first_start;
mod offsets;
mod oracle;
mod rebuild;
mod records;
mod settings;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_core::metadata::{Command, Image, MoveReplicas, ReplicaMove};
use headwater_core::names::GroupKey;
use headwater_core::placement::Operation;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use self::records::Inheritance;
use super::clients::BatchId;
use super::clock::WALL_MS;
use super::machine::{Exit, MachineId};
use super::scenario::RECOVERY_POINT_MS;
use super::simulation::{Phase, Simulation};

const DISASTER_COUNT: usize = 2;
/// Deadline for each step that an operator waits for.
const STEP_MS_MAX: u64 = 120_000;

type Ends = BTreeMap<PartitionKey, Offset>;

/// The checker's knowledge that outlives a cluster.
#[derive(Default)]
pub(super) struct Disasters {
    /// Number of disasters so far.
    pub(super) count: usize,
    /// The committed images since the last restore, oldest first.
    images: Vec<Arc<Image>>,
    /// Each partition's history from before the last disaster. It waits here until the partition's
    /// first leader in the new cluster has started.
    pending: BTreeMap<PartitionKey, Inheritance>,
    /// Committed batches that a disaster has lost. Batches that a setting or a command had already
    /// deleted do not count.
    pub(super) lost_batches: BTreeSet<BatchId>,
    /// The groups whose offsets an operator has moved back or deleted.
    pub(super) edited_groups: BTreeSet<GroupKey>,
    /// The groups whose committed offsets the current quorum recovery lowers.
    rewound: offsets::Rewound,
    /// The lowered offsets at which groups resumed after the previous disaster.
    resumed_offsets: offsets::Offsets,
    /// Retention and compaction are paused after a disaster. The operator resumes them at this
    /// time.
    resume_ms: u64,
    pub(super) awaits_snapshot: bool,
}

enum Method {
    Restore { adopt: bool },
    RestoreUntil(PointInTime),
    Recover(SurvivingDisk),
}

struct PointInTime {
    /// The Unix time to restore to. When this time was chosen, no broker's clock had passed it.
    until_ms: i64,
    committed_ends: Ends,
}

/// The state of a broker when it stopped.
struct SurvivingDisk {
    machine: MachineId,
    image: Arc<Image>,
    /// For each partition, the offset below which the records were synced to this disk and known to
    /// be committed.
    ends: Ends,
}

impl Simulation {
    /// Runs all disasters. Returns once the last cluster has been rebuilt, and its clients and
    /// faults have started.
    pub(super) fn run_disasters(&mut self) {
        let message_faults = self.scenario.messages;
        for _ in 0..DISASTER_COUNT {
            // The second disaster may strike before the new cluster has uploaded anything.
            let is_early = self.disasters.count > 0 && self.rng.below(4) == 0;
            let duration_ms = if is_early {
                self.rng.below(4_000)
            } else {
                self.scenario.duration_ms
            };
            let last_part_ms = self.rng.below(duration_ms / 2);
            self.run_until(self.now_ms + duration_ms - last_part_ms);
            self.await_snapshot();
            let is_idle = !is_early && self.rng.below(6) == 0;
            if is_idle {
                self.recover();
                self.await_idle_recovery_point();
            }
            let idle_offsets = is_idle.then(|| self.stored_offsets());
            let method = self.approach_disaster(if is_idle { 0 } else { last_part_ms });
            self.check_resumed_copies();
            self.destroy_cluster();
            let expected = self.expect(&method, idle_offsets);
            self.rebuild(&method, expected);
            self.phase = Phase::Faults;
            self.scenario.messages = message_faults;
            self.disasters.resume_ms = self.now_ms + self.rng.below(15_000);
            self.restart_tier_faults();
            self.begin_load();
        }
    }

    /// Waits until nothing has been committed for a whole `tier.recovery_point`. All records must
    /// have reached the tier by then. The wait can restart even while no records are produced,
    /// because a transaction that times out writes a marker.
    fn await_idle_recovery_point(&mut self) {
        let mut earlier = None;
        loop {
            let keys = self.check.user_partitions().into_iter();
            let ends: Vec<_> = keys.map(|key| self.check.committed_end(key)).collect();
            if earlier.as_ref() == Some(&ends) {
                return;
            }
            earlier = Some(ends);
            self.run_until(self.now_ms + RECOVERY_POINT_MS);
        }
    }

    /// Waits until the bucket has a metadata snapshot. No new faults are injected into brokers
    /// meanwhile, because a fault such as a power loss after each election could keep every broker
    /// from uploading a snapshot.
    fn await_snapshot(&mut self) {
        self.disasters.awaits_snapshot = true;
        self.wait_until("the bucket has no snapshot", |simulation| {
            simulation.bucket_snapshot().is_some()
        });
        self.disasters.awaits_snapshot = false;
    }

    /// Chooses at random how the cluster will be rebuilt. Then runs the old cluster for the last
    /// `duration_ms` before the disaster.
    fn approach_disaster(&mut self, duration_ms: u64) -> Method {
        let end_ms = self.now_ms + duration_ms;
        let method = match self.rng.below(7) {
            0 => None,
            1 | 2 => {
                let point = self.point_in_time();
                let delay_ms = self.rng.below(duration_ms.min(1_000));
                self.run_until(self.now_ms + delay_ms);
                if duration_ms > 0 {
                    self.replace_leaders();
                }
                Some(Method::RestoreUntil(point))
            }
            _ => self.choose_survivor(end_ms).map(Method::Recover),
        };
        self.run_until(end_ms);
        method.unwrap_or_else(|| Method::Restore {
            adopt: self.rng.below(2) == 0,
        })
    }

    fn point_in_time(&self) -> PointInTime {
        let clocks = self.machines.iter().map(|machine| machine.clock.wall_ms());
        let keys = self.check.user_partitions().into_iter();
        PointInTime {
            until_ms: clocks.fold(WALL_MS.saturating_add_unsigned(self.now_ms), i64::max),
            committed_ends: keys
                .map(|key| (key, self.check.committed_end(key)))
                .collect(),
        }
    }

    /// Moves each partition's leadership to a broker that had no replica of it. Such a leader does
    /// not know when the existing records were appended.
    fn replace_leaders(&mut self) -> Option<()> {
        let id = self.random_accepting_machine()?;
        let image = self.check.image.clone();
        for key in self.check.user_partitions() {
            let partition = image.partition(key)?;
            let Some(new) = image
                .brokers()
                .find(|broker| !partition.replicas.contains(&broker.id))
            else {
                continue;
            };
            let mut replicas = partition.final_replicas().to_vec();
            replicas.retain(|broker| Some(*broker) != partition.leader);
            replicas.insert(0, new.id);
            let moves = vec![ReplicaMove {
                partition: key,
                replicas,
            }];
            self.submit_command(id, Command::MoveReplicas(MoveReplicas { moves }));
        }
        Some(())
    }

    /// Chooses the broker whose disk survives the disaster. The broker is stopped either now or at
    /// `end_ms`. If it runs until `end_ms`, it may be isolated meanwhile, so that its disk is
    /// stale.
    fn choose_survivor(&mut self, end_ms: u64) -> Option<SurvivingDisk> {
        let machine = self.random_accepting_machine()?;
        let all = self.machine_ids();
        match self.rng.below(3) {
            0 => {}
            1 => {
                for &other in all.iter().filter(|other| **other != machine) {
                    self.network.cut(machine, other, end_ms + 1);
                    self.network.cut(other, machine, end_ms + 1);
                }
                self.disturb(machine, end_ms);
                self.run_until(end_ms);
            }
            _ => self.run_until(end_ms),
        }
        let metadata = self
            .metadata(machine)
            .filter(|metadata| metadata.has_quorum())?;
        let own_id = metadata.own_id;
        let image = metadata.image.clone();
        let replicas = &self.serving(machine)?.replicas;
        let assigned = image
            .all_partitions()
            .filter(|(_, partition)| partition.replicas.contains(&own_id));
        let ends = assigned.filter_map(|(key, _)| {
            let state = replicas.state(key)?;
            Some((key, state.high_watermark.min(state.synced_end)))
        });
        let ends = ends.collect();
        self.exit(machine, Exit::Process);
        self.machine_mut(machine).is_removed = true;
        Some(SurvivingDisk {
            machine,
            image,
            ends,
        })
    }

    /// Stops all brokers and clients. Requests that are on their way to the store still arrive.
    fn destroy_cluster(&mut self) {
        self.note(format_args!("the cluster is destroyed"));
        self.disasters.count += 1;
        self.phase = Phase::Rebuilding;
        for id in self.machine_ids() {
            self.remove_machine(id);
        }
        self.disasters
            .edited_groups
            .extend(self.groups.edited_keys());
        self.stop_jobs();
        self.discard_clients_and_messages();
        self.drain_tier();
    }

    /// Takes the steps that an operator must take after a restore or a recovery, such as resuming
    /// retention and compaction.
    pub(super) fn tend_rebuilt_cluster(&mut self) {
        if self.disasters.count == 0 {
            return;
        }
        let Some(id) = self.random_accepting_machine() else {
            return;
        };
        if self.check.image.is_cleanup_paused() && self.disasters.resume_ms <= self.now_ms {
            self.submit_command(id, Command::ResumeCleanup);
        }
        if self.check.image.topics_missing_replicas().next().is_some() && self.rng.below(4) == 0 {
            self.submit_operation(id, Operation::Rebalance);
        }
    }

    fn wait_until(&mut self, failure: &str, mut is_done: impl FnMut(&mut Simulation) -> bool) {
        self.wait_for(failure, |simulation| is_done(simulation).then_some(()));
    }

    fn wait_for<T>(
        &mut self,
        failure: &str,
        mut poll: impl FnMut(&mut Simulation) -> Option<T>,
    ) -> T {
        let deadline_ms = self.now_ms + STEP_MS_MAX;
        loop {
            if let Some(value) = poll(self) {
                return value;
            }
            assert!(self.now_ms < deadline_ms, "{failure}");
            self.run_until(self.now_ms + 20);
        }
    }
}
