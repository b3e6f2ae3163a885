//! Fault injection.

use std::ops::Range;
use std::path::{Path, PathBuf};

use clap::ValueEnum;
use headwater_core::ids::BrokerId;
use headwater_core::metadata::AdminState;
use headwater_log::sim::{self, SimOp};
use headwater_log::{Disk as _, GuardLimits, Log};
use headwater_record::{Offset, headers};

use super::machine::{Exit, Machine, MachineFaults, MachineId};
use super::network::Network;
use super::scenario::MessageFaults;
use super::simulation::{Event, Phase, Simulation};

pub(super) const GUARD_LIMITS: GuardLimits = GuardLimits {
    reserve_bytes: 128 << 10,
    low_bytes: 256 << 10,
    high_bytes: 512 << 10,
};

/// The kinds of fault, counted when they take effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub(super) enum Fault {
    MessageLost,
    MessageDuplicated,
    /// A message was delayed past later ones.
    MessageDelayed,
    /// A machine's clocks run up to 5% fast or slow.
    ClockDrift,
    /// A machine's wall clock was set forward or back.
    ClockJump,
    Kill,
    PowerLoss,
    /// All machines lost power at once.
    Blackout,
    /// A process was killed, or its machine lost power, between two disk operations of one step.
    CrashBetweenSyncs,
    Pause,
    CleanShutdown,
    /// A broker cannot reach the others, nor they it.
    Isolation,
    InboundCut,
    OutboundCut,
    /// Two brokers cannot reach each other.
    LinkCut,
    ConnectionReset,
    /// A connection to a running broker was refused, because of a cut or a stale address.
    RefusedWhileRunning,
    /// A broker restarts at another address, which may have been another broker's.
    AddressChange,
    /// A broker's large messages are lost, but its small ones arrive.
    WrongMtu,
    DiskSlow,
    /// No sync completes.
    DiskStall,
    /// Free space is below the guard's low watermark, or zero.
    DiskFull,
    /// One write, sync or rename fails.
    DiskError,
    /// A machine is replaced by one with an empty disk.
    DiskLoss,
    /// A bit of a synced segment is flipped.
    SegmentCorrupted,
    /// A bit of the quorum's log or vote is flipped.
    MetadataCorrupted,
}

impl Fault {
    /// Whether [`Simulation::inject`] injects this fault. The others follow from rates.
    pub(super) fn is_injected(self) -> bool {
        !matches!(
            self,
            Fault::MessageLost
                | Fault::MessageDuplicated
                | Fault::MessageDelayed
                | Fault::ClockDrift
                | Fault::RefusedWhileRunning
        )
    }
}

impl Machine {
    pub(super) fn heal_disk(&self) {
        self.disk.set_capacity(sim::DEFAULT_CAPACITY_BYTES);
        self.disk.clear_faults();
    }
}

impl Simulation {
    pub(super) fn inject_periodic_fault(&mut self) {
        if self.phase == Phase::Faults {
            let victim = self.choose_victim();
            let duration_ms = self.inject_random_fault(victim);
            let interval_ms = match self.scenario.fault_interval_ms_max {
                Some(max) => self.rng.within(200, max),
                None => duration_ms + self.rng.within(200, 3_000),
            };
            self.schedule(interval_ms, Event::InjectFault);
        }
    }

    /// Injects a fault into one of the brokers that an event affects, right after the event, if the
    /// scenario has such faults.
    pub(super) fn trigger_fault(&mut self, per_mille: u64, affected: &[BrokerId]) {
        let is_enabled = self.phase == Phase::Faults && self.scenario.has_triggered_faults;
        if is_enabled && !affected.is_empty() && self.rng.per_mille(per_mille) {
            let (broker, delay_ms) = (*self.rng.choose(affected), self.rng.below(6));
            if let Some(victim) = self.machine_of(broker) {
                self.schedule(delay_ms, Event::InjectTriggeredFault(victim));
            }
        }
    }

    /// Returns the time for which the fault disturbs the victim.
    pub(super) fn inject_random_fault(&mut self, victim: MachineId) -> u64 {
        let is_enabled = !self.scenario.faults.is_empty() && self.phase == Phase::Faults;
        if !is_enabled || self.disasters.awaits_snapshot || self.machine(victim).is_removed {
            return 0;
        }
        let fault = *self.rng.choose(&self.scenario.faults);
        let (min_ms, max_ms) = self.scenario.fault_duration_ms;
        let until_ms = self.now_ms + self.rng.within(min_ms, max_ms);
        if self.inject(fault, victim, until_ms) {
            self.note(format_args!(
                "fault: {fault:?} on {victim} until {until_ms}"
            ));
            // A pending crash is counted when it happens.
            if fault != Fault::CrashBetweenSyncs {
                self.check.counts.count_fault(fault);
            }
        }
        let disturbed_until_ms = self.machine(victim).faults.disturbed_until_ms;
        disturbed_until_ms.saturating_sub(self.now_ms)
    }

    /// Picks a machine, preferring leaders.
    fn choose_victim(&mut self) -> MachineId {
        let partitions = self.check.image.all_partitions();
        let leaders: Vec<_> = partitions.filter_map(|(_, it)| it.leader).collect();
        let leader = match self.rng.below(6) {
            0..3 if !leaders.is_empty() => Some(*self.rng.choose(&leaders)),
            3 => self.check.quorum_leader(),
            _ => None,
        };
        let leader = leader.and_then(|it| self.machine_of(it));
        let leader = leader.filter(|it| !self.machine(*it).is_removed);
        leader.unwrap_or_else(|| self.random_machine())
    }

    /// Returns whether the fault has taken effect.
    pub(super) fn inject(&mut self, fault: Fault, victim: MachineId, until_ms: u64) -> bool {
        let (now_ms, process) = (self.now_ms, self.process(victim).map(|it| it.id));
        let mut others = self.machine_ids();
        others.retain(|id| *id != victim);
        let machine = &mut self.machines[victim.0];
        let faults = &mut machine.faults;
        match fault {
            Fault::MessageLost
            | Fault::MessageDuplicated
            | Fault::MessageDelayed
            | Fault::ClockDrift
            | Fault::RefusedWhileRunning => {
                return false;
            }
            Fault::Kill | Fault::Pause if process.is_none() => return false,
            Fault::LinkCut if others.is_empty() => return false,
            Fault::ClockJump if self.scenario.has_wrong_clocks => return false,
            Fault::ClockJump => {
                let offset_ms = self.rng.below(3_000_000) as i64 - 1_500_000;
                machine.clock.wall_offset_ms.set(offset_ms);
                return true;
            }
            Fault::Kill => self.exit(victim, Exit::Process),
            Fault::PowerLoss => self.exit(victim, Exit::PowerLoss),
            Fault::Blackout => {
                for id in self.machine_ids() {
                    self.exit(id, Exit::PowerLoss);
                }
            }
            Fault::CrashBetweenSyncs => {
                faults.pending_crash = Some(*self.rng.choose(&[Exit::Process, Exit::PowerLoss]));
                return true;
            }
            Fault::Pause => faults.paused_until_ms = faults.paused_until_ms.max(until_ms),
            Fault::CleanShutdown => return self.begin_shutdown(victim),
            Fault::Isolation | Fault::InboundCut | Fault::OutboundCut => {
                for other in others {
                    if fault != Fault::OutboundCut {
                        self.network.cut(other, victim, until_ms);
                    }
                    if fault != Fault::InboundCut {
                        self.network.cut(victim, other, until_ms);
                    }
                }
            }
            Fault::LinkCut => {
                let other = *self.rng.choose(&others);
                self.network.cut(victim, other, until_ms);
                self.network.cut(other, victim, until_ms);
                self.disturb(other, until_ms);
            }
            Fault::ConnectionReset => return process.is_some_and(|it| self.reset_streams_of(it)),
            Fault::AddressChange => self.change_address(victim),
            Fault::WrongMtu => faults.mtu_until_ms = until_ms,
            Fault::DiskSlow => faults.disk_slow_until_ms = until_ms,
            Fault::DiskStall => faults.disk_stall_ms = (now_ms, until_ms),
            Fault::DiskFull => {
                let space = machine.disk.space().expect("the disk has a size");
                let free_bytes = self.rng.below(2) * self.rng.below(GUARD_LIMITS.low_bytes);
                let used_bytes = space.total_bytes - space.free_bytes;
                // A broker releases its reserved space when the disk is full. Sometimes let another
                // program take that space too.
                let taken_bytes = self.rng.below(2) * GUARD_LIMITS.reserve_bytes;
                machine
                    .disk
                    .set_capacity((used_bytes + free_bytes).saturating_sub(taken_bytes));
                faults.disk_full_until_ms = Some(until_ms);
            }
            Fault::DiskError => {
                let operations = [SimOp::Write, SimOp::Sync, SimOp::SyncDir, SimOp::Rename];
                let error = sim::Fault::once(*self.rng.choose(&operations));
                machine.disk.inject(error.after(self.rng.below(4)));
                faults.has_disk_error = true;
            }
            Fault::DiskLoss => return self.lose_disk(victim),
            Fault::SegmentCorrupted => return self.corrupt_segment(victim).is_some(),
            Fault::MetadataCorrupted => return self.corrupt_metadata(victim),
        }
        self.disturb(victim, until_ms);
        true
    }

    pub(super) fn disturb(&mut self, id: MachineId, until_ms: u64) {
        let faults = &mut self.machine_mut(id).faults;
        faults.disturbed_until_ms = faults.disturbed_until_ms.max(until_ms);
    }

    /// Whether the quorum survives if one broker forgets its log and vote. It must have three
    /// voters, and must not be about to have fewer.
    fn tolerates_amnesia(&self) -> bool {
        let check = &self.check;
        let is_intact = check.image.brokers().all(|broker| {
            let machine = self.machine_of(broker.id).map(|id| self.machine(id));
            broker.admin_state != AdminState::Leaving && machine.is_some_and(|it| !it.is_removed)
        });
        let has_three_voters = check.voters.current.len() >= 3 && check.voters.outgoing.is_empty();
        let is_stable = check.membership_changed_ms + 15_000 < self.now_ms;
        let knows_voters = |broker: &&BrokerId| {
            let process = self
                .machine_of(**broker)
                .and_then(|id| self.machine(id).process.as_ref());
            let metadata = process.and_then(|it| it.metadata.as_ref());
            metadata.is_some_and(|it| it.status.voters == check.voters)
        };
        let voters = &check.voters.current;
        let is_committed = 2 * voters.iter().filter(knows_voters).count() > voters.len();
        is_intact && has_three_voters && is_committed && is_stable && check.amnesiac.is_none()
    }

    fn lose_disk(&mut self, victim: MachineId) -> bool {
        let is_safe = self.tolerates_amnesia();
        if is_safe {
            self.remove_machine(victim);
            self.add_machine();
        }
        is_safe
    }

    fn corrupt_metadata(&mut self, victim: MachineId) -> bool {
        if !self.tolerates_amnesia() || self.serving(victim).is_none() {
            return false;
        }
        self.exit(victim, Exit::Process);
        self.check.amnesiac = Some(victim);
        let path = *self.rng.choose(&["metadata/log", "metadata/vote"]);
        self.flip_bit(victim, Path::new(path)).is_some()
    }

    /// Damages a sealed segment of a partition that has no damaged replica yet.
    fn corrupt_segment(&mut self, victim: MachineId) -> Option<()> {
        let key = self.random_partition()?;
        let state = self.serving(victim)?.replicas.state(key)?;
        let disk = &self.machine(victim).disk;
        let mut names: Vec<String> = disk
            .list(&Log::dir(key))
            .ok()?
            .into_iter()
            .map(|it| it.0)
            .collect();
        names.retain(|name| name.ends_with(".log"));
        names.sort();
        names.pop();
        let is_durable = state.sealed_end <= state.synced_end.min(state.high_watermark);
        if names.is_empty() || !is_durable || self.check.history(key).damaged_on.is_some() {
            return None;
        }
        let path: PathBuf = Log::dir(key).join(self.rng.choose(&names));
        self.check.history(key).damaged_on = Some(victim);
        let (intact, position) = self.flip_bit(victim, &path)?;
        let offsets = batch_at(&intact, position);
        self.note(format_args!(
            "{victim} has damage in {offsets:?} of {key:?}"
        ));
        self.check.history(key).damaged_batch = offsets;
        Some(())
    }

    /// Returns the previous contents of the file, and the position of the changed byte.
    fn flip_bit(&mut self, id: MachineId, path: &Path) -> Option<(Vec<u8>, usize)> {
        let disk = &self.machines[id.0].disk;
        let bytes = disk.read(path).filter(|it| !it.is_empty())?;
        let position = self.rng.below(bytes.len() as u64);
        disk.corrupt(path, position, self.rng.below(8) as u8);
        Some((bytes, position as usize))
    }

    /// Frees the disks whose fault has ended.
    pub(super) fn expire_faults(&mut self) {
        for machine in &mut self.machines {
            let until_ms = machine.faults.disk_full_until_ms;
            if until_ms.is_some_and(|ms| ms <= self.now_ms) {
                machine.disk.set_capacity(sim::DEFAULT_CAPACITY_BYTES);
                machine.faults.disk_full_until_ms = None;
            }
        }
    }

    /// Heals all faults that can heal, and restarts the brokers that are down.
    pub(super) fn end_faults(&mut self) {
        self.note(format_args!("faults end"));
        self.scenario.messages = MessageFaults::default();
        self.network = Network::default();
        for id in self.machine_ids() {
            let machine = &mut self.machines[id.0];
            machine.heal_disk();
            machine.faults = MachineFaults {
                // A pause or a sync that has begun lasts until its end.
                disturbed_until_ms: machine.faults.disturbed_until_ms,
                paused_until_ms: machine.faults.paused_until_ms,
                disk_stall_ms: machine.faults.disk_stall_ms,
                has_disk_error: machine.faults.has_disk_error,
                ..MachineFaults::default()
            };
            let delay_ms = self.rng.below(1_000);
            self.schedule(delay_ms, Event::Start(id));
        }
    }
}

/// Returns the offsets of the batch that contains a byte of a segment.
fn batch_at(segment: &[u8], position: usize) -> Option<Range<Offset>> {
    let mut end = 0;
    headers(segment).find_map(|header| {
        end += header.size_bytes;
        (position < end).then(|| header.base_offset..header.end_offset())
    })
}
