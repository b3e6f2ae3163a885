//! The tier of a simulated cluster: one object store that all brokers share, and the production
//! driver in each process.

mod check;
mod compaction;
mod disaster;
mod faults;
mod host;
mod observe;
mod offset_backup;
mod process;
mod reader;
mod recovery;
mod runtime;
mod store;

use std::collections::BTreeMap;

use headwater_core::metadata::{Retention, TopicConfig};
use headwater_log::PartitionKey;
use headwater_record::Offset;
use headwater_tier::store::sim::Bucket;

use self::check::TierCheck;
use self::faults::FaultRates;
pub(super) use self::faults::TierFault;
pub(super) use self::process::CommitReply;
use self::process::{TierProcess, TierTask};
use self::runtime::{Runtime, SPEEDUP};
use super::process::ProcessId;
use super::simulation::Simulation;
use crate::rng::Rng;

/// The brokers' tier settings. Times are by the drivers' fast clocks.
#[derive(Debug)]
pub(super) struct TierSettings {
    /// Whether local copies are deleted as soon as they are in the tier.
    pub(super) shares_disk: bool,
    pub(super) segment_bytes_divisor: u64,
    page_entries: usize,
    grace_ms: u64,
    gc_interval_ms: u64,
    retention_check_interval_ms: u64,
}

pub(super) struct TierWorld {
    pub(super) settings: TierSettings,
    runtime: Runtime,
    bucket: Bucket,
    check: TierCheck,
    /// The running processes and the zombies.
    processes: BTreeMap<ProcessId, TierProcess>,
    tasks: BTreeMap<u64, TierTask>,
}

impl TierWorld {
    pub(super) fn for_seed(seed: u64) -> TierWorld {
        let mut rng = Rng::new(!seed);
        let settings = TierSettings {
            shares_disk: rng.below(3) == 0,
            segment_bytes_divisor: *rng.choose(&[32, 128]),
            page_entries: rng.within(2, 8) as usize,
            // A tenth above the minimum, because the machines' clocks drift.
            grace_ms: rng.within(66_000, 100_000),
            gc_interval_ms: rng.within(20_000, 120_000),
            retention_check_interval_ms: rng.within(5_000, 60_000),
        };
        let mut check = TierCheck::default();
        check.grace_ms = settings.grace_ms * 9 / 10;
        let runtime = Runtime::with_random_faults(rng);
        runtime.after(1_000, Simulation::inject_store_outage);
        runtime.after(1_000, Simulation::start_cold_reader);
        TierWorld {
            settings,
            runtime,
            bucket: Bucket::default(),
            check,
            processes: BTreeMap::new(),
            tasks: BTreeMap::new(),
        }
    }

    pub(super) fn advance_to(&self, now_ms: u64) {
        self.runtime.advance_to(now_ms);
    }

    /// Draws a topic's tiering and retention. Most topics keep few local copies.
    pub(super) fn randomize(&self, config: &mut TopicConfig) {
        self.runtime.random(|rng| {
            let mut limit = |per_mille, low, high| {
                let is_limited = rng.per_mille(per_mille);
                is_limited.then(|| Retention::Bounded(rng.within(low, high)))
            };
            config.retention_ms = limit(200, 5_000, 25_000);
            config.retention_bytes = limit(300, 2_000, 30_000);
            config.local_retention_ms = limit(300, 0, 5_000);
            config.local_retention_bytes = limit(600, 0, 2_000);
            config.tiering = rng.per_mille(100).then_some(false);
        });
    }
}

impl Drop for TierWorld {
    /// Pending calls hold the runtime, which holds them.
    fn drop(&mut self) {
        self.tasks.clear();
        while self.runtime.pop(u64::MAX).is_some() {}
    }
}

impl Simulation {
    fn tier_world(&mut self) -> &mut TierWorld {
        self.tier.as_mut().expect("the run has a tier")
    }

    fn store_now_ms(&self) -> u64 {
        self.now_ms * SPEEDUP
    }

    /// Runs the tier's next call if it is due by `end_ms`, and returns whether it was.
    pub(super) fn step_tier(&mut self, end_ms: u64) -> bool {
        let due = self.tier.as_ref().and_then(|it| it.runtime.pop(end_ms));
        let Some((time_ms, call)) = due else {
            return false;
        };
        self.set_time(time_ms);
        call(self);
        for fault in self.tier_world().runtime.take_faults() {
            self.note(format_args!("fault: {fault:?}"));
            self.check.counts.count_tier_fault(fault);
        }
        true
    }

    /// Whether a record may be only in the tier, and the store is down.
    pub(super) fn awaits_store(&self, key: PartitionKey, offset: Offset) -> bool {
        let head = self.check.image.partition(key).and_then(|it| it.tier);
        let is_down = |it: &TierWorld| it.runtime.rates(|it| self.now_ms < it.outage_until_ms);
        head.is_some_and(|it| offset < it.end) && self.tier.as_ref().is_some_and(is_down)
    }

    fn inject_store_outage(&mut self) {
        let (now_ms, duration_ms_max) = (self.now_ms, self.scenario.fault_duration_ms.1);
        let runtime = &self.tier_world().runtime;
        if runtime.injects(TierFault::StoreOutage) {
            let until_ms = now_ms + runtime.within(100, duration_ms_max);
            runtime.rates(|rates| rates.outage_until_ms = until_ms);
        }
        runtime.after(1_000, Simulation::inject_store_outage);
    }

    pub(super) fn end_tier_faults(&mut self) {
        if let Some(world) = &mut self.tier {
            world.runtime.rates(|rates| *rates = FaultRates::default());
            world.stop_processes(|_, process| process.is_zombie);
        }
    }
}
