//! Machines: a disk and a clock that outlive the broker's processes.

use std::collections::BTreeMap;
use std::fmt;
use std::rc::Rc;

use headwater_core::ids::BrokerId;
use headwater_log::PartitionKey;
use headwater_log::sim::{SimDisk, Survival};
use headwater_record::Offset;

use super::clock::MachineClock;
use super::faults::Fault;
use super::process::{Address, Process};
use super::simulation::{Event, Phase, Simulation};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct MachineId(pub(super) usize);

impl fmt::Display for MachineId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "m{}", self.0)
    }
}

pub(super) struct Machine {
    pub(super) disk: SimDisk,
    pub(super) clock: MachineClock,
    /// The address of the internal listener.
    pub(super) address: Address,
    pub(super) boot_count: u64,
    pub(super) broker: Option<BrokerId>,
    pub(super) process: Option<Process>,
    /// Whether the machine is gone for good, with its disk.
    pub(super) is_removed: bool,
    pub(super) faults: MachineFaults,
    /// Log ends when the last process exited.
    log_ends: BTreeMap<PartitionKey, Offset>,
    /// The highest log ends at a power loss or a disk error. Unsynced records below them survived
    /// only by chance.
    pub(super) power_loss_ends: BTreeMap<PartitionKey, Offset>,
}

/// The active faults of a machine. Times are those of the simulation.
#[derive(Default)]
pub(super) struct MachineFaults {
    /// The end of the latest fault of any kind, including downtime.
    pub(super) disturbed_until_ms: u64,
    pub(super) paused_until_ms: u64,
    pub(super) disk_slow_until_ms: u64,
    /// The start and end of the time in which no sync completes.
    pub(super) disk_stall_ms: (u64, u64),
    pub(super) disk_full_until_ms: Option<u64>,
    /// Large messages from this machine are lost until this time.
    pub(super) mtu_until_ms: u64,
    /// Whether a disk operation has been made to fail since the process started.
    pub(super) has_disk_error: bool,
    /// The process is to crash between two disk operations.
    pub(super) pending_crash: Option<Exit>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Exit {
    /// The page cache survives.
    Process,
    PowerLoss,
}

impl Machine {
    /// Remembers how far a power loss can reach, before the logs are closed.
    pub(super) fn record_log_ends(&mut self) {
        if let Some(serving) = self.process.as_ref().and_then(|it| it.serving.as_ref()) {
            self.log_ends.extend(serving.replicas.current_log_ends());
        }
    }

    /// Whether disk operations may fail because of an injected fault.
    pub(super) fn may_disk_fail(&self) -> bool {
        self.faults.has_disk_error || self.faults.disk_full_until_ms.is_some()
    }
}

impl Simulation {
    /// Adds a machine with an empty disk, and starts its broker.
    pub(super) fn add_machine(&mut self) {
        let drift_max = self.scenario.clock_drift_max;
        let rate = self.rng.within(1_000 - drift_max, 1_000 + drift_max);
        if rate != 1_000 {
            self.check.counts.count_fault(Fault::ClockDrift);
        }
        let id = MachineId(self.machines.len());
        self.note(format_args!("{id} counts {rate} ms per second"));
        let address = self.new_address();
        self.machines.push(Machine {
            address,
            disk: SimDisk::new(self.rng.bits()),
            clock: MachineClock {
                simulation_ms: self.shared_now_ms.clone(),
                rate,
                wall_offset_ms: Rc::default(),
            },
            boot_count: 0,
            broker: None,
            process: None,
            is_removed: false,
            faults: MachineFaults::default(),
            log_ends: BTreeMap::new(),
            power_loss_ends: BTreeMap::new(),
        });
        let delay_ms = self.rng.below(300);
        self.schedule(delay_ms, Event::Start(id));
    }

    pub(super) fn machine(&self, id: MachineId) -> &Machine {
        &self.machines[id.0]
    }

    pub(super) fn machine_mut(&mut self, id: MachineId) -> &mut Machine {
        &mut self.machines[id.0]
    }

    pub(super) fn machine_of(&self, broker: BrokerId) -> Option<MachineId> {
        self.broker_machines.get(&broker).copied()
    }

    /// Returns the machines that have not been removed. There is always one.
    pub(super) fn machine_ids(&self) -> Vec<MachineId> {
        let ids = (0..self.machines.len()).map(MachineId);
        ids.filter(|id| !self.machine(*id).is_removed).collect()
    }

    /// Picks a machine, whether or not its broker is running.
    pub(super) fn random_machine(&mut self) -> MachineId {
        let ids = self.machine_ids();
        *self.rng.choose(&ids)
    }

    /// Ends the machine's process, if there is one, and schedules a restart.
    pub(super) fn exit(&mut self, id: MachineId, exit: Exit) {
        self.count_descriptor_shortage(id);
        let (now_ms, survival) = (self.now_ms, Survival::Seeded(self.rng.bits()));
        let machine = self.machine_mut(id);
        machine.disk = match exit {
            Exit::Process => machine.disk.snapshot(),
            Exit::PowerLoss => machine.disk.crash(survival),
        };
        machine.record_log_ends();
        let process = machine.process.take();
        machine.boot_count += u64::from(exit == Exit::PowerLoss);
        if exit == Exit::PowerLoss || machine.faults.has_disk_error {
            for (key, end) in &machine.log_ends {
                let highest = machine.power_loss_ends.entry(*key).or_default();
                *highest = (*highest).max(*end);
            }
        }
        let faults = &mut machine.faults;
        faults.disturbed_until_ms = faults.disturbed_until_ms.max(now_ms);
        (faults.paused_until_ms, faults.has_disk_error) = (0, false);
        faults.pending_crash = None;
        if let Some(process) = process {
            self.note(format_args!("{} exits: {exit:?}", process.id));
            self.close_streams_of(process.id);
            if let Some(serving) = &process.serving {
                self.break_group_connections(&serving.coordinators);
            }
            self.on_tier_process_exit(process.id);
            self.stop_mirror_tasks(process.id);
            let downtime_ms = match self.phase {
                Phase::Faults => self.rng.within(100, self.scenario.fault_duration_ms.1),
                Phase::Settling | Phase::Draining | Phase::Rebuilding => 500,
            };
            self.schedule(downtime_ms, Event::Start(id));
        }
    }

    pub(super) fn remove_machine(&mut self, id: MachineId) {
        self.exit(id, Exit::PowerLoss);
        self.note(format_args!("{id} is removed"));
        self.machine_mut(id).is_removed = true;
    }

    /// Runs work that uses the disk. Returns `None` if there is no process, or if it has crashed at
    /// one of the work's disk operations. Longer sequences of operations are likelier to be hit.
    pub(super) fn with_disk<T>(
        &mut self,
        id: MachineId,
        work: impl FnOnce(&mut Process) -> T,
    ) -> Option<T> {
        let machine = &mut self.machines[id.0];
        let process = machine.process.as_mut()?;
        let Some(exit) = machine.faults.pending_crash else {
            return Some(work(process));
        };
        machine.disk.record_snapshots();
        let result = work(process);
        let states = machine.disk.finish_snapshots();
        if !self.rng.per_mille(5 * (states.len() as u64).pow(2)) {
            return Some(result);
        }
        machine.disk = self.rng.choose(&states).clone();
        self.check.counts.count_fault(Fault::CrashBetweenSyncs);
        self.exit(id, exit);
        None
    }

    /// Returns the time that a sync takes now.
    pub(super) fn sync_latency_ms(&mut self, id: MachineId) -> u64 {
        let faults = &self.machines[id.0].faults;
        let stall_ms = faults.disk_stall_ms.1.saturating_sub(self.now_ms);
        if self.now_ms < faults.disk_slow_until_ms {
            stall_ms + self.rng.within(100, 2_000)
        } else {
            stall_ms + self.rng.within(1, 4)
        }
    }

    /// Returns the remaining pause, if the machine's process is paused.
    pub(super) fn remaining_pause_ms(&mut self, id: MachineId) -> Option<u64> {
        let until_ms = self.machine(id).faults.paused_until_ms;
        (self.now_ms < until_ms).then(|| until_ms - self.now_ms + self.rng.below(5))
    }
}
