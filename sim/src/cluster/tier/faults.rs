//! The faults of the object store and of the tier's jobs.

use std::collections::BTreeMap;

use clap::ValueEnum;

use crate::rng::Rng;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub(in crate::cluster) enum TierFault {
    /// A request fails without effect.
    StoreRequestLost,
    /// A request takes effect, but its response is lost.
    StoreResponseLost,
    /// A request times out, and takes effect later.
    StoreRequestLate,
    StoreThrottled,
    StoreSlow,
    StoreOutage,
    /// A prefix of an upload becomes visible.
    PartialObject,
    CorruptWrite,
    CorruptRead,
    StaleListing,
    /// An object is deleted, truncated or altered in the store.
    ObjectDamaged,
    /// A commit of heads fails without effect.
    CommitLost,
    /// A commit of heads times out, and takes effect then or later.
    CommitLate,
    /// A job waits up to several grace periods before it starts.
    JobDelayed,
    /// A driver keeps running on its last metadata after its broker has stopped, like a process on
    /// an unreachable node whose volume was attached elsewhere.
    ZombieDriver,
    /// Another cluster adopts the objects.
    Adoption,
}

/// The maximum probability of each recurring fault, in 1,000.
const RATES_MAX: &[(TierFault, u64)] = &[
    (TierFault::StoreRequestLost, 50),
    (TierFault::StoreResponseLost, 50),
    (TierFault::StoreRequestLate, 40),
    (TierFault::StoreThrottled, 40),
    (TierFault::StoreSlow, 40),
    (TierFault::PartialObject, 100),
    (TierFault::CorruptWrite, 60),
    (TierFault::CorruptRead, 40),
    (TierFault::StaleListing, 600),
    (TierFault::CommitLost, 100),
    (TierFault::CommitLate, 300),
    (TierFault::JobDelayed, 60),
    (TierFault::ZombieDriver, 1_000),
    // Per second.
    (TierFault::StoreOutage, 60),
];

/// Each run enables half of the faults, because a fault that is always present hides the bugs that
/// show only without it.
#[derive(Default)]
pub(super) struct FaultRates {
    per_mille: BTreeMap<TierFault, u64>,
    pub(super) outage_until_ms: u64,
}

impl FaultRates {
    pub(super) fn random(rng: &mut Rng) -> FaultRates {
        let rate = |&(fault, max): &(TierFault, u64)| (fault, rng.below(2) * rng.within(1, max));
        FaultRates {
            per_mille: RATES_MAX.iter().map(rate).collect(),
            outage_until_ms: 0,
        }
    }

    pub(super) fn per_mille(&self, fault: TierFault) -> u64 {
        self.per_mille.get(&fault).copied().unwrap_or(0)
    }
}
