//! The faults of the source and of the mirror's tasks.

use std::collections::BTreeMap;

use clap::ValueEnum;

use crate::cluster::simulation::{Phase, Simulation};
use crate::rng::Rng;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub(in crate::cluster) enum MirrorFault {
    SourceOutage,
    SourceElection,
    /// A replica that lacks the last records takes over.
    SourceTruncated,
    SourceRecreated,
    SourcePartitionAdded,
    SourceRecordsDeleted,
    SourceSettingChanged,
    /// A request fails, and the next one has a new connection.
    SourceConnectionReset,
    SourceSlow,
    /// The source throttles a fetch, so its response has no data for any partition.
    SourceThrottled,
    /// A fetcher stalls after it has checked that it may append a batch, and before it submits the
    /// batch.
    FetcherStalled,
}

/// The maximum probability of each fault per second, in thousandths.
const PERIODIC_RATES_MAX: &[(MirrorFault, u64)] = &[
    (MirrorFault::SourceOutage, 80),
    (MirrorFault::SourceElection, 300),
    (MirrorFault::SourceTruncated, 60),
    (MirrorFault::SourceRecreated, 15),
    (MirrorFault::SourcePartitionAdded, 50),
    (MirrorFault::SourceRecordsDeleted, 400),
    (MirrorFault::SourceSettingChanged, 100),
];

/// The maximum probability of each fault per request, in thousandths.
const REQUEST_RATES_MAX: &[(MirrorFault, u64)] = &[
    (MirrorFault::SourceConnectionReset, 20),
    (MirrorFault::SourceSlow, 30),
    (MirrorFault::SourceThrottled, 200),
    (MirrorFault::FetcherStalled, 100),
];

/// The probability of each fault in one run. A run enables about half of the faults.
pub(super) struct Faults(BTreeMap<MirrorFault, u64>);

impl Faults {
    /// In a drill, the source must keep its records, because the checks look for them there.
    pub(super) fn random(has_drill: bool, rng: &mut Rng) -> Faults {
        let rate = |&(fault, max): &(MirrorFault, u64)| match fault {
            MirrorFault::SourceTruncated | MirrorFault::SourceRecreated if has_drill => (fault, 0),
            _ => (fault, rng.below(2) * rng.within(1, max)),
        };
        Faults(
            PERIODIC_RATES_MAX
                .iter()
                .chain(REQUEST_RATES_MAX)
                .map(rate)
                .collect(),
        )
    }
}

impl Simulation {
    /// Injects a fault at its rate in this run, and returns whether it did.
    pub(super) fn injects_mirror_fault(&mut self, fault: MirrorFault) -> bool {
        let is_injected = self.draws_mirror_fault(fault);
        if is_injected {
            self.record_mirror_fault(fault);
        }
        is_injected
    }

    fn draws_mirror_fault(&mut self, fault: MirrorFault) -> bool {
        let runtime = &self.mirror_world().runtime;
        runtime.faults(|rates, rng| rng.per_mille(rates.0[&fault])) && self.phase == Phase::Faults
    }

    fn record_mirror_fault(&mut self, fault: MirrorFault) {
        self.note(format_args!("fault: {fault:?}"));
        self.check.counts.count_mirror_fault(fault);
    }

    pub(super) fn inject_source_faults(&mut self) {
        self.mirror_world()
            .runtime
            .after(1_000, Simulation::inject_source_faults);
        let now_ms = self.now_ms;
        for &(fault, _) in PERIODIC_RATES_MAX {
            if self.draws_mirror_fault(fault)
                && self.mirror_world().source.inject(fault, now_ms).is_some()
            {
                self.record_mirror_fault(fault);
            }
        }
    }
}
