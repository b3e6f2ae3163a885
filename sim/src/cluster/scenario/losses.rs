//! The parameters of a run whose partitions lose committed records several times.

use super::Scenario;
use crate::cluster::admin::{Action, CommandKind};
use crate::cluster::faults::Fault;
use crate::rng::Rng;

impl Scenario {
    pub(super) fn with_repeated_losses(mut self, seed: u64, rng: &mut Rng) -> Scenario {
        self = match rng.below(3) {
            0 => self.with_losses(),
            _ => self.with_power_cuts(rng),
        };
        self.topic_count = self.topic_count.min(2);
        self.has_refused_connections = rng.below(3) > 0;
        self.has_racks = rng.below(3) == 0;
        self.has_queues = rng.below(3) == 0;
        if rng.below(2) == 0 {
            self.actions.push(Action::DeleteRecords);
        }
        // In half of the runs, move replicas at a low rate, so that a move is still copying records
        // when the next loss occurs.
        if rng.below(2) == 0 {
            self.actions
                .push(Action::Command(CommandKind::ReassignPartitions));
            self.move_bytes_per_second = 3_000;
        }
        if rng.below(3) == 0 {
            self = self.with_compaction(rng);
        }
        if let Some(compaction) = &mut self.compaction {
            compaction.is_upgraded_late = false;
        }
        if rng.below(2) == 0 {
            self = self.with_transactions(seed, rng);
        }
        self
    }

    /// Cuts the power of single machines and of all machines. In this scenario, all topics
    /// acknowledge records before syncing them, so most of these cuts lose records.
    fn with_power_cuts(self, rng: &mut Rng) -> Scenario {
        let mut faults = vec![Fault::Isolation, Fault::Kill, Fault::CrashBetweenSyncs];
        faults.retain(|_| rng.below(2) == 0);
        faults.extend([Fault::Blackout, Fault::Blackout, Fault::PowerLoss]);
        Scenario {
            broker_count: *rng.choose(&[1, 2, 3, 3, 3, 4]),
            replication_factor_max: 3,
            has_only_unsynced_topics: true,
            faults,
            fault_interval_ms_max: Some(*rng.choose(&[10_000, 20_000])),
            fault_duration_ms: (500, *rng.choose(&[2_000, 8_000])),
            actions: vec![
                Action::Command(CommandKind::ElectUncleanLeader),
                Action::Command(CommandKind::ElectLeaders),
            ],
            action_interval_ms_max: 3_000,
            ..self
        }
    }
}
