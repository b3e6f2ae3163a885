//! Starts a process from its machine's disk.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use headwater_core::ids::{BrokerId, ClusterId, IncarnationId, Peer, StorageId};
use headwater_core::metadata::{
    Applied, EffectiveConfig, FEATURE_LEVEL, Identity, RegisterBroker, Rejected,
};
use headwater_core::node::{
    Admission, LeaderProposals, MetadataDriver, ProposalError, QuorumBootstrap, Reconciler,
    ReconcilerConfig, Session, StartupError, StorageConfig, TierPlacement, open_logs,
    open_metadata,
};
use headwater_core::peer::{AddressBook, INTERNAL_LISTENER};
use headwater_log::{Disk, DiskGuard, GuardLimits, JournalLimits};

use super::forwarding::Forwarding;
use super::maintenance::Maintenance;
use super::metadata::{Caller, Metadata};
use super::replicas::Replicas;
use super::replication::Replication;
use super::{Process, ProcessId, Serving, Timer};
use crate::cluster::clock::Clock;
use crate::cluster::faults::GUARD_LIMITS;
use crate::cluster::groups::Coordinators;
use crate::cluster::machine::{Exit, MachineId};
use crate::cluster::network::Message;
use crate::cluster::scenario::RECOVERY_POINT_MS;
use crate::cluster::simulation::{Event, Phase, Simulation};

const JOIN_RETRY_MS: u64 = 1_000;
/// Small, so that journal blocks get reused.
const JOURNAL_LIMITS: JournalLimits = JournalLimits {
    block_bytes: 256 << 10,
    files_max: 16,
    checkpoint_bytes_per_segment: 8 << 10,
    zero_fill_bytes: 4 << 10,
    bypass_bytes_per_segment: 256,
};

/// The state of a process until its logs are open.
pub(super) struct Startup {
    disk: Arc<dyn Disk>,
    incarnation: IncarnationId,
    /// `None` while the broker joins the cluster.
    guard: Option<DiskGuard>,
}

impl Process {
    pub(super) fn registration(&self) -> RegisterBroker {
        RegisterBroker {
            storage: self.identity.storage(),
            incarnations: self.identity.incarnations().to_vec(),
            node_name: self.id.machine.to_string(),
            version: String::new(),
            feature_level_max: FEATURE_LEVEL,
            addresses: BTreeMap::from([(INTERNAL_LISTENER.to_owned(), self.address.to_string())]),
            lost_writes: self.identity.startup_state().lost_writes(),
            rack: self.rack.clone(),
        }
    }

    /// Returns the descriptions of damaged files.
    fn open_metadata(
        &mut self,
        cluster: ClusterId,
        joined: Option<BrokerId>,
        limits: GuardLimits,
    ) -> anyhow::Result<Vec<String>> {
        let startup = self.startup.as_mut().expect("the process is starting");
        let (disk, identity) = (startup.disk.clone(), &mut self.identity);
        identity.bind_cluster(cluster)?;
        let guard = startup.guard.insert(DiskGuard::open(disk.clone(), limits)?);
        guard.release_reserve_if_low()?;
        identity.check_journal()?;
        let (incarnation, wall_ms) = (startup.incarnation, self.clock.trusted_wall_ms());
        let opened = open_metadata(&disk, identity, (cluster, joined), incarnation, wall_ms)?;
        let image = opened.backend.image();
        let first_id = image
            .brokers()
            .next()
            .map_or(image.next_broker_id(), |first| first.id);
        let own_id = identity.broker().unwrap_or(first_id);
        let registration = self.registration();
        let bootstrap = Some(QuorumBootstrap { disk, registration });
        let driver = MetadataDriver::new(opened.backend, own_id, bootstrap, self.session.clone());
        self.metadata = Some(Metadata::new(own_id, driver));
        Ok(opened.damage)
    }
}

impl Simulation {
    pub(in crate::cluster) fn start(&mut self, id: MachineId) {
        let storage = StorageId(self.rng.uuid());
        let machine = self.machine(id);
        if machine.process.is_some() || machine.is_removed {
            return;
        }
        let disk = self.open_disk(id);
        let machine = self.machine(id);
        let boot = format!("boot {}", machine.boot_count);
        let identity = match Identity::open(disk.clone(), storage, &boot) {
            Ok(identity) => identity,
            Err(error) => {
                assert!(machine.may_disk_fail(), "{id} cannot start: {error}");
                self.exit(id, Exit::Process);
                return self.schedule(1_000, Event::Start(id));
            }
        };
        let clock = Clock::start(machine.clock.clone(), identity.startup_state().last_wall_ms);
        let is_founder = id == self.founder;
        let admission = Admission::decide(&*disk, &identity, !is_founder, is_founder);
        let process = Process {
            id: ProcessId {
                machine: id,
                number: self.next_id(),
            },
            clock: Rc::new(clock),
            session: Session::never_expiring(),
            identity,
            address: self.machine(id).address.clone(),
            rack: self.scenario.rack(id.0),
            addresses: AddressBook::default(),
            discovery: None,
            startup: Some(Startup {
                disk,
                incarnation: IncarnationId(self.rng.uuid()),
                guard: None,
            }),
            metadata: None,
            serving: None,
            shutdown: None,
        };
        self.note(format_args!("{} starts: {admission:?}", process.id));
        self.check.counts.count("broker starts");
        self.machine_mut(id).process = Some(process);
        match admission {
            Admission::Join => self.begin_join(id),
            Admission::Form | Admission::Resume(_) => self.open_metadata(id, None),
            Admission::Wait { .. } => panic!("{id} waits for an operator"),
        }
    }

    /// Runs a step of the startup. If it fails, the process exits and is restarted.
    fn try_start<T>(
        &mut self,
        id: MachineId,
        step: impl FnOnce(&mut Process) -> anyhow::Result<T>,
    ) -> Option<T> {
        let error = match self.with_disk(id, step)? {
            Ok(value) => return Some(value),
            Err(error) => error,
        };
        self.note(format_args!("{id} cannot start: {error:#}"));
        if let Some(StartupError::Retired(_)) = error.downcast_ref() {
            self.remove_machine(id);
        } else {
            assert!(
                self.machine(id).may_disk_fail(),
                "{id} cannot start: {error:#}"
            );
            self.exit(id, Exit::Process);
        }
        None
    }

    fn begin_join(&mut self, id: MachineId) {
        let incarnation = IncarnationId(self.rng.uuid());
        let recorded = self.try_start(id, |process| {
            let wall_ms = process.clock.now().wall_ms;
            Ok(process.identity.begin_incarnation(incarnation, wall_ms)?)
        });
        if recorded.is_some() {
            self.request_join(id);
        }
    }

    pub(super) fn request_join(&mut self, id: MachineId) {
        let Some(process) = self.process(id).filter(|it| it.metadata.is_none()) else {
            return;
        };
        let request = Message::Join(process.id, process.registration());
        let mut members = self.machine_ids();
        members.retain(|it| *it != id && self.machine(*it).broker.is_some());
        if !members.is_empty() {
            let member = *self.rng.choose(&members);
            self.send(id, member, request);
        }
        self.set_timer(id, JOIN_RETRY_MS, Timer::Join);
    }

    pub(in crate::cluster) fn on_join(
        &mut self,
        id: MachineId,
        from: ProcessId,
        registration: RegisterBroker,
    ) {
        let has_quorum = self.metadata(id).is_some_and(|it| it.driver.has_quorum());
        if has_quorum || self.serving(id).is_some() {
            self.propose(id, registration.into(), Caller::Join(from));
        }
    }

    pub(in crate::cluster) fn on_join_response(&mut self, id: MachineId, broker: BrokerId) {
        if self.metadata(id).is_none() {
            self.open_metadata(id, Some(broker));
        }
    }

    fn open_metadata(&mut self, id: MachineId, joined: Option<BrokerId>) {
        let cluster = self.cluster;
        let Some(damage) = self.try_start(id, |it| it.open_metadata(cluster, joined, GUARD_LIMITS))
        else {
            return;
        };
        let is_expected = damage.is_empty() || self.check.amnesiac == Some(id);
        assert!(is_expected, "{id} has lost synced metadata: {damage:?}");
        let broker = self.metadata(id).expect("the metadata is open").own_id;
        self.machine_mut(id).broker = Some(broker);
        self.broker_machines.insert(broker, id);
        self.tick_quorum(id);
        self.start_discovery(id);
        self.register(id);
    }

    pub(super) fn register(&mut self, id: MachineId) {
        if let Some(registration) = self.process(id).map(|it| it.registration()) {
            self.propose(id, registration.into(), Caller::Registration);
        }
    }

    pub(super) fn on_registration(
        &mut self,
        id: MachineId,
        result: Result<Applied, ProposalError>,
    ) {
        match result {
            Ok(Applied::BrokerRegistered(registered)) => {
                let (broker, epoch) = (registered.broker, registered.epoch);
                assert!(!registered.rolled_back, "{id} counts as an old copy");
                self.open_logs(id, Peer { broker, epoch });
            }
            Err(ProposalError::NoQuorum | ProposalError::OutcomeUnknown) => {
                self.set_timer(id, 1, Timer::Register);
            }
            Err(ProposalError::Rejected(Rejected::BrokerRetired { .. })) => self.remove_machine(id),
            Err(ProposalError::StorageFull | ProposalError::StorageFailed(_)) => {
                self.exit(id, Exit::Process);
            }
            other => panic!("the registration of {id} has the result {other:?}"),
        }
    }

    fn open_logs(&mut self, id: MachineId, registration: Peer) {
        let sync_interval_min_ms = self.scenario.sync_interval_min_ms;
        let storage_config = StorageConfig {
            shard_count: self.scenario.shard_count,
            open_files_max: 16,
            journal: JOURNAL_LIMITS,
            journal_salt: self.rng.bits(),
            guard: GUARD_LIMITS,
        };
        let tier = self.tier.as_ref().map(|it| &it.settings);
        let divisor = tier.map_or(16, |it| it.segment_bytes_divisor);
        let rolls_by_age = self.scenario.transactions.is_some() || self.scenario.has_disasters;
        let config = ReconcilerConfig {
            producer_memory: headwater_log::ProducerMemory::new(96 << 20),
            tenants: Default::default(),
            defaults: EffectiveConfig::default(),
            background_sync_ms: 2_000,
            tier: tier.map(|it| TierPlacement {
                shares_disk: it.shares_disk,
                is_private: false,
                segment_ms_max: rolls_by_age.then_some(RECOVERY_POINT_MS / 2),
            }),
            index_interval_bytes: 512,
            reserved_offsets_min: self.scenario.reserved_offsets_min,
            segment_bytes_divisor: self.scenario.segment_bytes_divisor.unwrap_or(divisor),
        };
        let replication = Replication::new(registration, &self.scenario);
        let compaction_budget = self.compaction_budget();
        let queue_memory_bytes = self.scenario.queue_memory_bytes;
        let opened = self.try_start(id, |process| {
            let startup = process.startup.take().expect("the process is starting");
            let (own_id, identity) = (registration.broker, &mut process.identity);
            let last_run = identity.startup_state().clone();
            identity.prune_incarnations(startup.incarnation)?;
            let metadata = process.metadata.as_ref().expect("the metadata is open");
            let image = metadata.image.clone();
            process.clock.observe(&image, own_id);
            let guard = startup.guard.expect("the guard is open");
            let logs = open_logs(&startup.disk, storage_config, guard, &image, own_id)?;
            let lost_frames = logs.journal_report.frames_lost;
            assert_eq!(lost_frames, 0, "{id} has lost synced journal frames");
            let (clock, session) = (&process.clock, &process.session);
            let shard_count = storage_config.shard_count;
            let mut replicas = Replicas::new(
                shard_count,
                sync_interval_min_ms,
                &logs.storage,
                session,
                clock,
            );
            let mut reconciler = Reconciler::new(own_id, config, logs.trash);
            reconciler.start(&mut replicas, &logs.storage, image, last_run.clean_shutdown)?;
            identity.confirm_registration(startup.incarnation, own_id)?;
            process.serving = Some(Serving {
                registration,
                storage: logs.storage,
                reconciler,
                is_reconcile_scheduled: false,
                undecided_count: 0,
                replicas,
                replication,
                forwarding: Forwarding::default(),
                leader_proposals: LeaderProposals::default(),
                is_proposing: false,
                coordinators: Coordinators::new(queue_memory_bytes),
                compaction_budget,
                compactor: None,
                maintenance: Maintenance::new(registration, startup.disk, clock.now()),
            });
            Ok(())
        });
        if opened.is_some() {
            self.note(format_args!("{id} serves as {registration:?}"));
            self.check.amnesiac.take_if(|it| *it == id);
            self.flush(id);
            self.set_timer(id, 1, Timer::Tick(0));
            self.start_scrub(id);
            self.start_compactor(id);
            self.set_timer(id, 1, Timer::CoordinatorTick);
            self.start_tier_driver(id);
            self.start_mirror_tasks(id);
            if self.scenario.has_disasters && self.phase != Phase::Rebuilding {
                self.start_offset_backups(id);
            }
        }
    }
}
