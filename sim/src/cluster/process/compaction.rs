//! The compactor's thread.

use std::sync::Arc;

use headwater_core::compaction::{CompactionBudget, Compactor, CompactorHost, CompactorOutput};
use headwater_core::node::PublishedState;
use headwater_core::replica::{Input, Obstacle};
use headwater_log::compact::{CompactionLimits, Pass, PassRequest};
use headwater_log::{Now, PartitionKey};
use headwater_record::Offset;

use super::Timer;
use super::replicas::Replicas;
use crate::cluster::machine::MachineId;
use crate::cluster::simulation::{Phase, Simulation};

/// For scenarios in which no pass runs.
const UNUSED_LIMITS: CompactionLimits = CompactionLimits {
    map_bytes: 0,
    decoded_bytes_max: 0,
    bytes_per_second: 0,
};

/// The host for one step.
struct Host<'a> {
    replicas: &'a mut Replicas,
    secret: u128,
    is_wall_clock_suspect: bool,
    /// The pass that the step has started, with its limit.
    started: Option<(PartitionKey, Offset)>,
    has_sent_update: bool,
}

impl CompactorHost for Host<'_> {
    fn keys(&self) -> Vec<PartitionKey> {
        self.replicas.partitions.keys().copied().collect()
    }

    fn published(&self, key: PartitionKey) -> Option<Arc<PublishedState>> {
        self.replicas.state(key)
    }

    fn start_pass(&mut self, key: PartitionKey, request: PassRequest, now: Now) -> Option<Pass> {
        let pass = self.replicas.replica(key)?.start_pass(request, now)?;
        self.started = Some((key, request.limit));
        Some(pass)
    }

    fn send(&mut self, key: PartitionKey, input: Input) {
        self.has_sent_update |= matches!(input, Input::Compacted(_));
        self.replicas.shard(key).push_input(key, input);
    }

    fn is_wall_clock_suspect(&self) -> bool {
        self.is_wall_clock_suspect
    }

    fn secret(&mut self) -> u128 {
        self.secret
    }
}

impl Simulation {
    pub(super) fn compaction_budget(&self) -> CompactionBudget {
        let scenario = self.scenario.compaction;
        CompactionBudget::new(scenario.map_or(UNUSED_LIMITS, |it| it.limits))
    }

    pub(super) fn start_compactor(&mut self, id: MachineId) {
        if let Some(scenario) = self.scenario.compaction
            && let Some(serving) = self.serving(id)
        {
            let (storage, budget) = (serving.storage.clone(), serving.compaction_budget.clone());
            serving.compactor = Some(Compactor::new(storage, budget, scenario.check_interval_ms));
            self.set_timer(id, 1, Timer::Compact);
        }
    }

    pub(super) fn compact(&mut self, id: MachineId) -> Option<()> {
        let (scenario, secret) = (self.scenario.compaction?, self.rng.uuid().as_u128());
        let stepped = self.with_disk(id, |process| {
            let (now, serving) = (process.clock.now(), process.serving.as_mut()?);
            let compactor = serving.compactor.as_mut()?;
            let mut host = Host {
                replicas: &mut serving.replicas,
                secret,
                is_wall_clock_suspect: process.clock.is_suspect(),
                started: None,
                has_sent_update: false,
            };
            let output = compactor.step(now, &mut host);
            let wait_ms = compactor.next_step_ms().saturating_sub(now.monotonic_ms);
            Some((output, host.started, host.has_sent_update, wait_ms))
        });
        let (output, started, has_sent_update, mut wait_ms) = stepped??;
        if let Some((key, limit)) = started {
            self.note(format_args!("{id} compacts {key:?} up to {limit}"));
            self.check.counts.count("compaction: passes started");
            self.check.history(key).compaction.allow_removal(limit);
        }
        self.observe_compactor(id, output);
        if self.phase == Phase::Faults && self.rng.per_mille(scenario.stall_per_mille) {
            wait_ms += self.rng.below(500);
        }
        wait_ms += self.rng.below(2);
        self.set_timer(id, wait_ms, Timer::Compact);
        self.flush(id);
        if has_sent_update {
            let broker = self.machine(id).broker;
            self.trigger_fault(10, broker.as_slice());
        }
        Some(())
    }

    fn observe_compactor(&mut self, id: MachineId, output: CompactorOutput) {
        if let Some((key, result, _)) = output.completed {
            self.note(format_args!("{id} has compacted {key:?}: {result:?}"));
            let counts = &mut self.check.counts;
            counts.count("compaction: passes completed");
            counts.count_many("compaction: removed records", result.removed_records);
            counts.count_many("compaction: full key maps", result.is_map_full.into());
        }
        for (key, obstacle) in output.round.into_iter().flat_map(|it| it.obstacles) {
            self.note(format_args!("{id} cannot compact {key:?}: {obstacle:?}"));
            self.check.counts.count(match obstacle {
                Obstacle::ReplicasBehind(_) => "compaction: reports of replicas that are behind",
                Obstacle::TierHoldsRecords => "compaction: reports of values in the tier",
                Obstacle::Unreadable(_) => "compaction: reports of unreadable batches",
                Obstacle::Failed(_) => "compaction: reports of failed passes",
            });
        }
    }
}
