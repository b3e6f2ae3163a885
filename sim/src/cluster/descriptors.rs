//! Shortages of file descriptors. No check exempts them: they may not stop a broker or its start.

use std::sync::Arc;

use headwater_log::sim::{Fault, SimOp};
use headwater_log::{BudgetedDisk, Disk};

use super::machine::MachineId;
use super::simulation::Simulation;

/// The error numbers `ENFILE` and `EMFILE`, which are the same on Linux and macOS.
const REFUSALS: [i32; 2] = [23, 24];

/// For each of these numbers, a run of refusals starts within as many calls after a process starts.
/// The first runs thus hit the startup.
const REFUSAL_WINDOWS: [u64; 5] = [10, 50, 200, 1_000, 5_000];
const REFUSALS_IN_A_ROW_MAX: u64 = 30;

impl Simulation {
    /// Returns the disk for a new process of the machine.
    pub(super) fn open_disk(&mut self, id: MachineId) -> Arc<dyn Disk> {
        let disk = self.machine(id).disk.clone();
        let Some(descriptors_max) = self.scenario.descriptors_max else {
            return Arc::new(disk);
        };
        for op in [SimOp::Open, SimOp::SyncDir] {
            for window in REFUSAL_WINDOWS {
                let refusals = Fault::once(op)
                    .with_errno(*self.rng.choose(&REFUSALS))
                    .after(self.rng.below(window))
                    .times(self.rng.within(1, REFUSALS_IN_A_ROW_MAX));
                disk.inject(refusals);
            }
        }
        Arc::new(BudgetedDisk::new(Arc::new(disk), descriptors_max, || {}))
    }

    /// Counts the shortages of the machine's process. Call it once, when the process or the run ends.
    pub(super) fn count_descriptor_shortage(&mut self, id: MachineId) {
        let process = self.machine(id).process.as_ref();
        let Some(serving) = process.and_then(|it| it.serving.as_ref()) else {
            return;
        };
        let shortage = serving.storage.env().disk.descriptor_shortage();
        for (event, count) in [
            ("syncs to free a descriptor", shortage.early_syncs),
            ("refused descriptors", shortage.refused_calls),
        ] {
            if count > 0 {
                self.check.counts.count_many(event, count);
            }
        }
    }
}
