//! The periodic work of a process whose logs are open.

use std::sync::Arc;

use headwater_core::ids::{IncarnationId, Peer};
use headwater_core::limits::{
    REPAIR_INTERVAL_MS, SHARD_TICK_MS, TRANSFER_INTERVAL_MS, TRANSFER_SWEEP_INTERVAL_MS,
};
use headwater_core::metadata::{Command, ConfirmIncarnation, Identity, MetadataError};
use headwater_core::monitor::{Monitor, Observation};
use headwater_core::node::Standing;
use headwater_core::scrub::{ScrubConfig, Scrubber};
use headwater_log::{Disk, Now};

use super::replicas::ShardThreads;
use super::{Caller, Timer};
use crate::cluster::faults::Fault;
use crate::cluster::machine::MachineId;
use crate::cluster::simulation::Simulation;

const UNFENCE_INTERVAL_MS: u64 = 200;
const MONITOR_INTERVAL_MS: u64 = 500;
const DISK_CHECK_INTERVAL_MS: u64 = 1_000;
/// A third of the broker's, so that a run has several confirmations.
const INCARNATION_INTERVAL_MS: u64 = 20_000;
const SCRUB: ScrubConfig = ScrubConfig {
    bytes_per_second: 4 << 20,
    interval_ms: 10_000,
};

pub(super) struct Maintenance {
    monitor: Monitor,
    is_monitor_waiting: bool,
    is_unfencing: bool,
    is_confirming: bool,
    scrubber: Scrubber,
}

impl Maintenance {
    pub(super) fn new(registration: Peer, disk: Arc<dyn Disk>, now: Now) -> Maintenance {
        Maintenance {
            monitor: Monitor::new(registration, true),
            is_monitor_waiting: false,
            is_unfencing: false,
            is_confirming: false,
            scrubber: Scrubber::open(disk, SCRUB, now),
        }
    }
}

impl Simulation {
    pub(super) fn tick(&mut self, id: MachineId, count: u64) {
        self.set_timer(id, SHARD_TICK_MS, Timer::Tick(count + 1));
        let is_due = |interval_ms: u64| (count * SHARD_TICK_MS).is_multiple_of(interval_ms);
        for shard in 0..self.scenario.shard_count {
            self.step_shard(id, shard);
            self.run_syncer(id, shard, ShardThreads::flush_marks_if_idle);
        }
        if is_due(TRANSFER_INTERVAL_MS) {
            self.tick_packer(id);
        }
        if is_due(TRANSFER_SWEEP_INTERVAL_MS) {
            self.sweep_transfers(id);
        }
        self.tick_replication(id);
        self.tick_forwarding(id);
        self.expire_addresses(id);
        if is_due(REPAIR_INTERVAL_MS) {
            self.run_reconciler(id, |reconciler, replicas| reconciler.maintain(replicas));
        }
        if self.serving(id).is_some_and(|it| it.reconciler.has_trash()) {
            self.run_reconciler(id, |reconciler, _| reconciler.empty_trash());
        }
        if is_due(MONITOR_INTERVAL_MS) {
            self.step_monitor(id);
        }
        if self.process(id).is_none_or(|it| it.shutdown.is_some()) {
            return;
        }
        if is_due(UNFENCE_INTERVAL_MS) {
            self.unfence(id);
        }
        if is_due(DISK_CHECK_INTERVAL_MS) {
            self.with_disk(id, |it| {
                it.serving.as_ref().map(|it| it.storage.check_space())
            });
        }
        if is_due(INCARNATION_INTERVAL_MS) && count > 0 {
            self.confirm_incarnation(id);
        }
    }

    fn unfence(&mut self, id: MachineId) {
        let Some(image) = self.metadata(id).map(|metadata| metadata.image.clone()) else {
            return;
        };
        let serving = self.serving(id).expect("the logs are open");
        let registration = serving.registration;
        let is_reconciled = !serving.is_reconcile_scheduled;
        match Standing::of(&image, registration) {
            Standing::Fenced if is_reconciled && !serving.maintenance.is_unfencing => {
                serving.maintenance.is_unfencing = true;
                self.propose(id, Command::UnfenceBroker(registration), Caller::Unfence);
            }
            Standing::Live | Standing::Fenced | Standing::Retired => {}
            Standing::Superseded => panic!("a late registration has displaced {id}"),
        }
    }

    pub(super) fn on_unfence_decided(&mut self, id: MachineId) {
        if let Some(serving) = self.serving(id) {
            serving.maintenance.is_unfencing = false;
        }
    }

    fn confirm_incarnation(&mut self, id: MachineId) {
        if self
            .serving(id)
            .is_none_or(|it| it.maintenance.is_confirming)
        {
            return;
        }
        let incarnation = IncarnationId(self.rng.uuid());
        let begin = |it: &mut Identity, wall_ms| it.begin_incarnation(incarnation, wall_ms);
        if let Some(Peer { broker, epoch }) = self.update_identity(id, begin) {
            let command = Command::ConfirmIncarnation(ConfirmIncarnation {
                broker,
                epoch,
                incarnation,
                time_ms: self.process(id).and_then(|it| it.clock.time_to_report()),
            });
            self.serving(id)
                .expect("the logs are open")
                .maintenance
                .is_confirming = true;
            self.propose(id, command, Caller::Incarnation(incarnation));
        }
    }

    pub(super) fn on_incarnation_decided(
        &mut self,
        id: MachineId,
        incarnation: IncarnationId,
        is_confirmed: bool,
    ) {
        self.serving(id)
            .expect("the logs are open")
            .maintenance
            .is_confirming = false;
        if let Some(broker) = self.machine(id).broker.filter(|_| is_confirmed) {
            self.update_identity(id, |it, _| it.confirm_registration(incarnation, broker));
        }
    }

    /// Returns the process's registration if the update has succeeded.
    fn update_identity(
        &mut self,
        id: MachineId,
        update: impl FnOnce(&mut Identity, i64) -> Result<(), MetadataError>,
    ) -> Option<Peer> {
        self.with_disk(id, |process| {
            let serving = process.serving.as_ref()?;
            let wall_ms = process.clock.trusted_wall_ms();
            let identity = &mut process.identity;
            let result = serving
                .storage
                .update_identity(|| update(identity, wall_ms));
            result.ok().map(|()| serving.registration)
        })?
    }

    fn step_monitor(&mut self, id: MachineId) {
        let Some(image) = self.metadata(id).map(|metadata| metadata.image.clone()) else {
            return;
        };
        let maintenance = &self.serving(id).expect("the logs are open").maintenance;
        let targets = maintenance.monitor.probe_targets(&image).into_iter();
        let probes =
            targets.map(|it| (it, self.machine_of(it).is_some_and(|to| self.probe(id, to))));
        let probes = probes.collect();
        let (since_ms, until_ms) = self.machine(id).faults.disk_stall_ms;
        let is_stalled = self.now_ms < until_ms;
        let disk_probe_age_ms = if is_stalled {
            self.now_ms - since_ms
        } else {
            0
        };
        let process = self.process(id).expect("the process is running");
        let now_ms = process.clock.now().monotonic_ms;
        let serving = process.serving.as_mut().expect("the logs are open");
        let mut observation = Observation {
            now_ms,
            session_expired: process.session.is_expired(now_ms),
            session_confirmed_ms: process.session.confirmed_ms(),
            disk_full: serving.storage.is_full(),
            disk_probe_age_ms,
            probes,
            ..Observation::default()
        };
        serving.storage.set_stalled(observation.is_disk_stalled());
        let report = process.clock.observe(&image, serving.registration.broker);
        if serving.maintenance.is_monitor_waiting {
            return;
        }
        for threads in &serving.replicas.shards {
            observation.followers.merge(threads.shard.follower_lags());
        }
        let cleanup =
            image.due_cleanup_command(process.clock.now().wall_ms, process.clock.is_suspect());
        let command = serving.maintenance.monitor.step(&image, &observation);
        if let Some(command) =
            command.or(report.or(cleanup).filter(|_| !observation.session_expired))
        {
            serving.maintenance.is_monitor_waiting = true;
            self.propose(id, command, Caller::Monitor);
        }
    }

    /// Whether a large message reaches another machine's process.
    fn probe(&self, from: MachineId, to: MachineId) -> bool {
        let target = self.machine(to);
        let is_running = target.process.is_some() && target.faults.paused_until_ms <= self.now_ms;
        is_running && !self.is_cut(from, to) && !self.loses_large_messages(from)
    }

    pub(super) fn on_monitor_command_decided(&mut self, id: MachineId) {
        if let Some(serving) = self.serving(id) {
            serving.maintenance.is_monitor_waiting = false;
        }
    }

    /// The scrub reads all data again and again, so it runs only where it can find something.
    pub(super) fn start_scrub(&mut self, id: MachineId) {
        if self.scenario.faults.contains(&Fault::SegmentCorrupted) {
            self.set_timer(id, 1, Timer::Scrub);
        }
    }

    pub(super) fn scrub(&mut self, id: MachineId) {
        let stepped = self.with_disk(id, |process| {
            let serving = process.serving.as_mut().expect("the logs are open");
            let now = process.clock.now();
            let scrubber = &mut serving.maintenance.scrubber;
            let output = scrubber.step(now, &serving.replicas);
            (
                output,
                scrubber.next_step_ms().saturating_sub(now.monotonic_ms),
            )
        });
        let Some((output, wait_ms)) = stepped else {
            return;
        };
        if let Some((key, range)) = output.damage {
            self.check.counts.count("damaged ranges found by the scrub");
            let is_expected = self.check.history(key).damaged_on == Some(id);
            assert!(is_expected, "{id} has damage in {key:?} at {range:?}");
        }
        self.set_timer(id, wait_ms.max(1), Timer::Scrub);
    }
}
