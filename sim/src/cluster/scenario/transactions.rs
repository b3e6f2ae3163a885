//! The parameters of a run with transactions.

use super::{MessageFaults, Scenario};
use crate::cluster::admin::{Action, CommandKind};
use crate::cluster::faults::Fault;
use crate::rng::Rng;

/// Each multiple of this number has no faults of brokers, messages or the tier. It is odd, so half of
/// these seeds have a tier.
const HEALTHY_SEED_INTERVAL: u64 = 9;
/// One in this many seeds uses [`Scenario::with_losses`], in which elections lose committed
/// records.
const LOSS_SEED_INTERVAL: u64 = 7;

/// Chances are per mille.
#[derive(Clone, Copy, Debug)]
pub(in crate::cluster) struct TransactionScenario {
    pub(in crate::cluster) job_count: u64,
    /// Chance that a request or a result arrives up to two minutes late.
    pub(in crate::cluster) late: u64,
    /// Chance that a producer crashes, pauses or becomes a zombie right after a request.
    pub(in crate::cluster) producer_fault: u64,
    pub(in crate::cluster) abort: u64,
    /// Whether one transaction stays open for so long that its participants search for its owner.
    pub(in crate::cluster) has_long_transaction: bool,
    /// Whether one job runs out of epochs.
    pub(in crate::cluster) exhausts_epochs: bool,
}

impl Scenario {
    /// Makes the scenario elect stale replicas, so that committed records are lost. In other
    /// scenarios, an election rarely loses a transaction marker, and never loses a coordinator's
    /// records.
    pub(super) fn with_losses(self) -> Scenario {
        Scenario {
            broker_count: 5,
            replication_factor_max: 3,
            faults: vec![Fault::ConnectionReset],
            has_triggered_faults: false,
            actions: vec![Action::ElectStaleReplica],
            action_interval_ms_max: 1_000,
            ..self
        }
    }

    pub(super) fn with_transactions(mut self, seed: u64, rng: &mut Rng) -> Scenario {
        self.has_racks |= rng.below(2) == 0;
        if let Some(compaction) = &mut self.compaction {
            // A topic that awaits the upgrade would also keep transactions from starting.
            compaction.is_upgraded_late = false;
        }
        // A new replica starts from a producer snapshot, in the middle of transactions.
        if rng.below(3) == 0 {
            let moves = Action::Command(CommandKind::ReassignPartitions);
            let count = self.actions.len().div_ceil(4).max(1);
            self.actions
                .extend([moves, Action::DeleteRecords].repeat(count));
        }
        let mut transactions = TransactionScenario {
            job_count: rng.within(2, 5),
            late: *rng.choose(&[0, 10, 50]),
            producer_fault: *rng.choose(&[0, 5, 30]),
            abort: *rng.choose(&[100, 400]),
            has_long_transaction: rng.below(10) == 0,
            exhausts_epochs: rng.below(12) == 0,
        };
        if seed.is_multiple_of(LOSS_SEED_INTERVAL) {
            self = self.with_losses();
        }
        self.is_healthy = seed.is_multiple_of(HEALTHY_SEED_INTERVAL);
        if self.is_healthy {
            (self.faults, self.actions) = (Vec::new(), Vec::new());
            (self.messages, self.clock_drift_max) = (MessageFaults::default(), 0);
            transactions.late = 0;
        }
        let divisor = *rng.choose(&[32, 128]);
        Scenario {
            segment_bytes_divisor: self.segment_bytes_divisor.or(Some(divisor)),
            transactions: Some(transactions),
            ..self
        }
    }
}
