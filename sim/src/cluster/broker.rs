//! Simulated brokers: a disk that outlives its processes, and how those start and stop.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use headwater_core::ids::{BrokerEpoch, BrokerId, ClusterId, IncarnationId, Peer, StorageId};
use headwater_core::lease;
use headwater_core::metadata::{
    Command, FEATURE_LEVEL, FormCluster, Format, Identity, LocalBackend, RegisterBroker,
};
use headwater_core::monitor::Monitor;
use headwater_core::quorum::Quorum;
use headwater_core::replica::StepContext;
use headwater_log::sim::{SimDisk, Survival};
use headwater_log::{Disk, Now, PartitionKey};
use headwater_record::Offset;
use uuid::Uuid;

use super::simulation::{Event, Simulation};
use super::storage::{Slot, Storage};
use crate::process::WALL_MS;
use crate::rng::Rng;

const CLUSTER: ClusterId = ClusterId(Uuid::from_u128(1));

/// A broker's machine.
pub(super) struct Broker {
    pub(super) disk: SimDisk,
    /// Number of times the host has booted.
    boots: u64,
    pub(super) process: Option<Process>,
    /// Log ends when the last process stopped.
    ends: BTreeMap<PartitionKey, Offset>,
    /// Log ends at the last power loss. Unsynced records below them survived only by chance.
    pub(super) power_lost: BTreeMap<PartitionKey, Offset>,
    /// The process is paused until this time.
    pub(super) still_until_ms: u64,
    /// The disk is slow until this time.
    pub(super) slow_until_ms: u64,
}

/// Identifies a process. Each start gets a new id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct ProcessId {
    pub(super) broker: BrokerId,
    number: u64,
}

impl fmt::Display for ProcessId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.broker, self.number)
    }
}

/// A process's self-scheduled work.
#[derive(Clone, Copy, Debug)]
pub(super) enum Step {
    /// Step the quorum.
    Quorum,
    /// Propose any metadata commands that the broker needs.
    Wish,
    /// Reconcile the partitions with the newest image.
    Reconcile,
    /// Tick the replicas.
    Tick,
    /// The disk has finished a sync round.
    Synced,
    /// The round's sync marks are written.
    Marked,
    /// Shut down, if possible.
    Stop,
}

/// A broker's process.
pub(super) struct Process {
    pub(super) id: ProcessId,
    pub(super) started_ms: u64,
    pub(super) identity: Identity,
    pub(super) incarnation: IncarnationId,
    pub(super) quorum: Quorum,
    /// Send time of the last message that the quorum has confirmed, by its own clock. An election does not reset it.
    pub(super) last_confirmed_ms: u64,
    pub(super) lease_ms: u64,
    /// A newer image is waiting to be reconciled.
    pub(super) has_news: bool,
    /// The broker's epoch and logs, once this start is registered.
    pub(super) open: Option<(BrokerEpoch, Storage)>,
    /// Time at which shutdown was requested.
    pub(super) stopping_since_ms: Option<u64>,
    pub(super) monitor: Option<Monitor>,
    /// The disk guard rejects records until this time.
    pub(super) full_until_ms: u64,
}

impl Broker {
    /// Creates three to five brokers. The first bootstraps the quorum; the others are registered
    /// and start with empty disks.
    pub(super) fn found(rng: &mut Rng) -> BTreeMap<BrokerId, Broker> {
        let count = [3, 3, 4, 5][rng.below(4) as usize];
        let (mut brokers, mut registrations) = (BTreeMap::new(), Vec::new());
        for number in 1..=count {
            let broker = Broker {
                disk: SimDisk::new(rng.bits()),
                boots: 0,
                process: None,
                ends: BTreeMap::new(),
                power_lost: BTreeMap::new(),
                still_until_ms: 0,
                slow_until_ms: 0,
            };
            let mut identity = broker.identify(BrokerId(number));
            let incarnation = IncarnationId(rng.uuid());
            identity
                .begin_incarnation(incarnation, WALL_MS)
                .expect("the disk is well");
            identity.bind_cluster(CLUSTER).expect("the disk is well");
            registrations.push(registration(&identity));
            brokers.insert(BrokerId(number), broker);
        }
        let first = BrokerId(1);
        let disk: Arc<dyn Disk> = Arc::new(brokers[&first].disk.clone());
        let mut alone = LocalBackend::open(disk.clone()).expect("the disk is empty");
        alone
            .propose(Command::FormCluster(FormCluster {
                cluster: CLUSTER,
                first_storage: registrations[0].storage,
            }))
            .expect("there is no cluster yet");
        for registration in registrations {
            alone.propose(registration).expect("all are new");
        }
        Quorum::bootstrap(disk, &mut alone, first).expect("the disk is well");
        brokers
    }

    fn identify(&self, id: BrokerId) -> Identity {
        let storage = StorageId(Uuid::from_u128(100 + u128::from(id.0)));
        let boot = format!("boot {}", self.boots);
        let identity = Identity::open(Arc::new(self.disk.clone()), storage, &boot);
        identity.expect("the disk can be read")
    }

    pub(super) fn slot(&mut self, key: PartitionKey) -> Option<&mut Slot> {
        let storage = self.process.as_mut()?.storage()?;
        storage.slots.get_mut(&key)
    }
}

/// Builds the registration of a start whose incarnation is recorded.
pub(super) fn registration(identity: &Identity) -> RegisterBroker {
    let storage = identity.storage();
    RegisterBroker {
        storage,
        incarnations: identity.incarnations().to_vec(),
        node_name: format!("broker-{storage}"),
        version: String::new(),
        feature_level_max: FEATURE_LEVEL,
        addresses: BTreeMap::new(),
        lost_writes: identity.startup_state().lost_writes(),
        rack: String::new(),
    }
}

impl Process {
    /// The monotonic clock starts with the process.
    pub(super) fn now(&self, now_ms: u64) -> Now {
        Now {
            monotonic_ms: 1 + now_ms - self.started_ms,
            wall_ms: WALL_MS.saturating_add_unsigned(now_ms),
        }
    }

    /// Whether the lease has expired. That happens shortly before the quorum fences the broker, to
    /// allow for clock drift.
    pub(super) fn is_cut_off(&self, now_ms: u64) -> bool {
        lease::is_expired(self.lease_ms, self.now(now_ms).monotonic_ms)
    }

    pub(super) fn turn_context(&self, now_ms: u64) -> StepContext {
        StepContext {
            now: self.now(now_ms),
            storage_full: now_ms < self.full_until_ms,
            wall_clock_suspect: false,
            lease_expired: self.is_cut_off(now_ms),
            within_lease_grace_period: lease::is_within_grace(
                self.last_confirmed_ms,
                self.now(now_ms).monotonic_ms,
            ),
        }
    }

    pub(super) fn storage(&mut self) -> Option<&mut Storage> {
        self.open.as_mut().map(|(_, storage)| storage)
    }

    /// Returns the broker's id and epoch, once this start is registered.
    pub(super) fn peer(&self) -> Option<Peer> {
        let (epoch, _) = self.open.as_ref()?;
        let (broker, epoch) = (self.id.broker, *epoch);
        Some(Peer { broker, epoch })
    }
}

impl Simulation {
    pub(super) fn process(&mut self, broker: BrokerId) -> Option<&mut Process> {
        self.brokers.get_mut(&broker)?.process.as_mut()
    }

    pub(super) fn storage(&mut self, broker: BrokerId) -> Option<&mut Storage> {
        self.process(broker)?.storage()
    }

    /// Returns the remaining pause, if the broker is paused.
    pub(super) fn stands_still_for(&mut self, broker: BrokerId) -> Option<u64> {
        let until_ms = self.brokers[&broker].still_until_ms;
        let wait_ms = until_ms.checked_sub(self.now_ms).filter(|ms| *ms > 0)?;
        Some(wait_ms + self.rng.below(5))
    }

    /// Schedules a step of a process.
    pub(super) fn later(&mut self, process: ProcessId, delay_ms: u64, step: Step) {
        self.after(delay_ms, Event::Go(process, step));
    }

    pub(super) fn go(&mut self, id: ProcessId, step: Step) {
        let broker = id.broker;
        if self.process(broker).is_none_or(|process| process.id != id) {
            return;
        }
        if let Some(wait_ms) = self.stands_still_for(broker) {
            return self.later(id, wait_ms, step);
        }
        match step {
            Step::Quorum => {
                self.quorum_turn(broker, Vec::new());
                self.later(id, 50, step);
            }
            Step::Wish => {
                self.wish(broker);
                self.later(id, 500, step);
            }
            Step::Reconcile => self.reconcile(broker),
            Step::Tick => {
                self.repair(broker);
                self.dispose(broker);
                self.tick(broker);
                self.monitor(broker);
                self.later(id, 500, step);
            }
            Step::Synced => self.synced(broker),
            Step::Marked => self.marked(broker),
            Step::Stop => {
                if !self.stop_if_done(broker) {
                    self.later(id, 20, step);
                }
            }
        }
    }

    /// Starts a process from the broker's disk.
    pub(super) fn start(&mut self, id: BrokerId) {
        let (number, incarnation) = (self.check.counts.starts, IncarnationId(self.rng.uuid()));
        let broker = self.brokers.get_mut(&id).expect("it is one of them");
        if broker.process.is_some() {
            return;
        }
        self.check.counts.starts += 1;
        let mut identity = broker.identify(id);
        identity.check_journal().expect("the disk is well");
        let disk = Arc::new(broker.disk.clone());
        let quorum = match Format::detect(&*disk) {
            Some(_) => Quorum::open(disk, id),
            None => Quorum::join(disk, id),
        };
        identity
            .begin_incarnation(incarnation, WALL_MS)
            .expect("the disk is well");
        let process = ProcessId { broker: id, number };
        broker.process = Some(Process {
            id: process,
            started_ms: self.now_ms,
            identity,
            incarnation,
            quorum: quorum.expect("what was promised can be read"),
            last_confirmed_ms: 0,
            lease_ms: 0,
            has_news: false,
            open: None,
            stopping_since_ms: None,
            monitor: None,
            full_until_ms: 0,
        });
        self.note(format_args!("{process} starts"));
        for step in [Step::Quorum, Step::Wish, Step::Reconcile, Step::Tick] {
            let delay_ms = self.rng.below(50);
            self.later(process, delay_ms, step);
        }
    }

    /// Kills the process, and on a power loss also drops unsynced writes. The broker restarts
    /// later.
    pub(super) fn end(&mut self, id: BrokerId, loses_power: bool) {
        let survival = Survival::Seeded(self.rng.bits());
        let has_synced = self.rng.below(2) == 0;
        let back_ms = self.rng.within(100, 8_000);
        let broker = self.brokers.get_mut(&id).expect("it is one of them");
        let process = broker.process.take();
        if let Some((_, mut storage)) = process.and_then(|process| process.open) {
            broker.ends = storage.ends();
            // A sync in progress may have completed.
            if has_synced {
                storage.run_round();
            }
        }
        if loses_power {
            broker.power_lost.clone_from(&broker.ends);
        }
        broker.still_until_ms = 0;
        let survival = if loses_power {
            survival
        } else {
            Survival::Everything
        };
        broker.boots += u64::from(loses_power);
        broker.disk = broker.disk.crash(survival);
        self.after(back_ms, Event::Start(id));
    }

    /// Advances a clean shutdown, which completes once other brokers lead and all requests are
    /// completed and synced.
    fn stop_if_done(&mut self, id: BrokerId) -> bool {
        let now_ms = self.now_ms;
        let process = self.process(id).expect("the broker is running");
        let since_ms = process.stopping_since_ms.expect("it was told to stop");
        let is_fenced = process
            .quorum
            .image()
            .broker(id)
            .is_some_and(|known| known.fenced);
        let may_stop = is_fenced || since_ms + 3_000 < now_ms;
        if !may_stop {
            return false;
        }
        let Some(storage) = process.storage() else {
            return false;
        };
        if !storage.is_idle() {
            // It is waiting for unresponsive brokers, so it is killed after the shutdown timeout.
            let is_late = since_ms + 10_000 < now_ms;
            if is_late {
                self.end(id, false);
            }
            return is_late;
        }
        let broker = self.brokers.get_mut(&id).expect("it is one of them");
        let mut process = broker.process.take().expect("the broker is running");
        let (_, storage) = process.open.take().expect("it has partitions");
        broker.ends = storage.ends();
        storage.close();
        process
            .identity
            .mark_clean(process.now(now_ms).wall_ms)
            .expect("the disk is well");
        self.note(format_args!("{} has stopped", process.id));
        let back_ms = self.rng.within(100, 5_000);
        self.after(back_ms, Event::Start(id));
        true
    }
}
