//! The parameters of a run whose cluster is destroyed.

use super::{Profile, Scenario};
use crate::cluster::admin::{Action, CommandKind};
use crate::cluster::faults::Fault;
use crate::rng::Rng;

/// The brokers' `tier.recovery_point` in a run with disasters.
pub(in crate::cluster) const RECOVERY_POINT_MS: u64 = 10_000;

impl Scenario {
    /// Turns this into a scenario with disasters. It leaves out the faults and commands that lose
    /// records, so that any loss must be due to a disaster.
    pub(super) fn with_disasters(mut self, profile: Profile, seed: u64, rng: &mut Rng) -> Scenario {
        self.faults.retain(|fault| {
            !matches!(
                fault,
                Fault::ClockJump
                    | Fault::DiskLoss
                    | Fault::SegmentCorrupted
                    | Fault::MetadataCorrupted
            )
        });
        let commands = [
            CommandKind::SetTopicDefaults,
            CommandKind::CreateTopic,
            CommandKind::UpdateTopic,
            CommandKind::UpdateTopic,
            CommandKind::MoveReplicas,
            CommandKind::MoveReplicas,
            CommandKind::ChangeSecurity,
        ];
        self.actions = commands.map(Action::Command).repeat(2);
        for deletion in [
            Action::DeleteRecords,
            Action::Command(CommandKind::DeleteTopic),
        ] {
            self.actions.extend((rng.below(3) == 0).then_some(deletion));
        }
        let mut scenario = Scenario {
            has_disasters: true,
            broker_count: *rng.choose(&[1, 3, 3, 3, 3, 4, 4, 5]),
            topic_count: rng.within(1, 2),
            replication_factor_max: 3,
            // Segment sizes are divided by this number. With 2, segments are so large that they
            // roll by age instead of by size.
            segment_bytes_divisor: Some(*rng.choose(&[2, 16, 64])),
            duration_ms: rng.within(20_000, 40_000),
            fault_interval_ms_max: Some(*rng.choose(&[6_000, 15_000, 40_000])),
            fault_duration_ms: (500, 5_000),
            action_interval_ms_max: *rng.choose(&[1_000, 3_000]),
            triggered_action_per_mille: 0,
            has_refused_connections: rng.below(3) > 0,
            ..self
        };
        if profile == Profile::Mixed || rng.below(2) == 0 {
            scenario = scenario.with_compaction(rng);
        }
        if profile == Profile::Mixed || rng.below(4) > 0 {
            // Copy only the `transactions` field from a scenario with transactions. Its other
            // fields may enable losses of records, or disable all faults.
            scenario.transactions = scenario.clone().with_transactions(seed, rng).transactions;
        }
        if let Some(compaction) = &mut scenario.compaction {
            compaction.is_upgraded_late = false;
        }
        scenario
    }
}
