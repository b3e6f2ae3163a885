//! The parameters of a run whose topics replicate through the bucket.

use clap::ValueEnum as _;
use headwater_core::limits::REQUEST_OVERHEAD_BYTES;
use headwater_core::node::transfer::PackerConfig;

use super::{MessageFaults, Scenario};
use crate::cluster::transfers::TransferFault;
use crate::rng::Rng;

/// Seeds that are multiples of this number inject faults only into transfers through the bucket.
/// Such faults alone must never make an ISR shrink.
const HEALTHY_SEED_INTERVAL: u64 = 5;
/// Minimum memory budget for forwarded batches in this profile. A forwarded batch holds its memory
/// until it is committed, which here waits for a flush to the bucket. The other profiles' smallest
/// budget would allow only one batch per flush, and even a single producer sends more. A real
/// broker's budget is over 100 times this size.
const FORWARD_MEMORY_BYTES_MIN: usize = 16 * REQUEST_OVERHEAD_BYTES;

#[derive(Clone, Debug)]
pub(in crate::cluster) struct TransferScenario {
    pub(in crate::cluster) packer: PackerConfig,
    pub(in crate::cluster) latency_ms_max: u64,
    pub(in crate::cluster) faults: Vec<TransferFault>,
    /// The probability that a given fault hits a request, in thousandths.
    pub(in crate::cluster) fault_per_mille: u64,
}

impl Scenario {
    pub(super) fn with_transfers(mut self, seed: u64, rng: &mut Rng) -> Scenario {
        match rng.below(5) {
            0 | 1 => self = self.with_unstable_replicas(rng),
            2 => self = self.with_churn(rng),
            _ => {}
        }
        if rng.below(3) == 0 {
            self = self.with_compaction(rng);
        }
        if let Some(compaction) = &mut self.compaction {
            // Do not delay the upgrade, because replication through the bucket needs a later
            // feature level.
            compaction.is_upgraded_late = false;
        }
        if rng.below(4) == 0 {
            self = self.with_transactions(seed, rng);
        }
        self.is_healthy |= seed.is_multiple_of(HEALTHY_SEED_INTERVAL);
        if self.is_healthy {
            self.faults = Vec::new();
            self.actions = Vec::new();
            self.messages = MessageFaults::default();
            self.clock_drift_max = 0;
        }
        let mut faults = TransferFault::value_variants().to_vec();
        faults.retain(|_| rng.below(3) > 0);
        let transfers = TransferScenario {
            packer: PackerConfig {
                object_bytes: *rng.choose(&[300, 2_000, 1 << 20]),
                put_cost_bytes: *rng.choose(&[0, 0, 150]),
                get_cost_bytes: *rng.choose(&[0, 10]),
                // Long enough for its confirmation, and short enough to end within a run.
                hold_ms_min: 4_000,
            },
            latency_ms_max: *rng.choose(&[10, 100, 400]),
            faults,
            fault_per_mille: *rng.choose(&[1, 3, 20]),
        };
        Scenario {
            broker_count: self.broker_count.max(3),
            has_racks: true,
            forward_memory_bytes: self.forward_memory_bytes.max(FORWARD_MEMORY_BYTES_MIN),
            has_refused_connections: rng.below(3) > 0,
            transfers: Some(transfers),
            ..self
        }
    }
}
