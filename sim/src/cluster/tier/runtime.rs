//! The clock and the faults of the tier's tasks.

use super::faults::{FaultRates, TierFault};
use crate::cluster::runtime;
use crate::rng::Rng;

/// The monotonic clocks of the drivers and the store's clock run this many times faster than all
/// other clocks. A run of a minute thus spans many grace periods, with the tier's real limits.
pub(super) const SPEEDUP: u64 = 20;

pub(super) type Runtime = runtime::Runtime<Faults>;

pub(super) struct Faults {
    rates: FaultRates,
    /// Faults that have not been counted yet.
    injected: Vec<TierFault>,
}

impl Runtime {
    pub(super) fn with_random_faults(mut rng: Rng) -> Runtime {
        let faults = Faults {
            rates: FaultRates::random(&mut rng),
            injected: Vec::new(),
        };
        Runtime::new(rng, faults)
    }

    pub(super) fn rates<T>(&self, access: impl FnOnce(&mut FaultRates) -> T) -> T {
        self.faults(|faults, _| access(&mut faults.rates))
    }

    /// Injects a fault at its rate in this run, and returns whether it did.
    pub(super) fn injects(&self, fault: TierFault) -> bool {
        self.faults(|faults, rng| {
            let is_injected = rng.per_mille(faults.rates.per_mille(fault));
            faults.injected.extend(is_injected.then_some(fault));
            is_injected
        })
    }

    pub(super) fn record_fault(&self, fault: TierFault) {
        self.faults(|faults, _| faults.injected.push(fault));
    }

    pub(super) fn take_faults(&self) -> Vec<TierFault> {
        self.faults(|faults, _| std::mem::take(&mut faults.injected))
    }
}
