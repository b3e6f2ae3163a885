//! A broker's process: the threads, timers and sockets around `headwater_core::node`.

mod compaction;
mod forwarding;
mod leaders;
mod maintenance;
mod metadata;
mod peers;
mod proxy;
mod replicas;
mod replication;
mod shutdown;
mod startup;
mod storage;
mod transfers;

use std::fmt;
use std::rc::Rc;
use std::sync::Arc;

use headwater_core::compaction::{CompactionBudget, Compactor};
use headwater_core::ids::{PartitionIdx, Peer};
use headwater_core::metadata::{Identity, RegisterBroker};
use headwater_core::node::{LeaderProposals, Reconciler, Session, Storage};
use headwater_core::peer::{AddressBook, Discovery};

pub(super) use self::forwarding::ForwardFrame;
use self::forwarding::Forwarding;
pub(super) use self::leaders::Leaders;
use self::maintenance::Maintenance;
pub(super) use self::metadata::Caller;
use self::metadata::Metadata;
pub(super) use self::peers::Address;
pub(super) use self::proxy::StreamWindow;
use self::replicas::Replicas;
pub(super) use self::replicas::{LocalPartition, Reply};
use self::replication::Replication;
use self::shutdown::Shutdown;
use self::startup::Startup;
pub(super) use self::transfers::TransferEvent;
use super::clock::Clock;
use super::groups::Coordinators;
use super::machine::MachineId;
use super::simulation::{Event, Simulation};

/// Each start gets a new id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct ProcessId {
    pub(super) machine: MachineId,
    number: u64,
}

impl fmt::Display for ProcessId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.machine, self.number)
    }
}

pub(super) struct Process {
    pub(super) id: ProcessId,
    pub(super) clock: Rc<Clock>,
    pub(super) session: Session,
    identity: Identity,
    address: Address,
    rack: String,
    addresses: AddressBook,
    /// The state of peer discovery, and the registration that it sends. Set if the process started
    /// as a member of a quorum.
    ///
    /// The registration is built once, when the process starts. If it were built again later, it
    /// could name a new incarnation id that the quorum has not confirmed yet. Peers would then
    /// mistake this process for a different one.
    discovery: Option<(Discovery, RegisterBroker)>,
    /// `None` once the logs are open.
    startup: Option<Startup>,
    /// `None` while the broker joins the cluster.
    pub(super) metadata: Option<Metadata>,
    /// `None` until the logs are open.
    pub(super) serving: Option<Serving>,
    pub(super) shutdown: Option<Shutdown>,
}

/// The state of a registered process whose logs are open.
pub(super) struct Serving {
    pub(super) registration: Peer,
    pub(super) storage: Arc<Storage>,
    pub(super) reconciler: Reconciler,
    is_reconcile_scheduled: bool,
    /// Number of the reconciler's commands that are undecided.
    undecided_count: usize,
    pub(super) replicas: Replicas,
    replication: Replication,
    forwarding: Forwarding,
    leader_proposals: LeaderProposals,
    is_proposing: bool,
    maintenance: Maintenance,
    pub(super) coordinators: Coordinators,
    /// Shared with the tier's driver.
    pub(super) compaction_budget: CompactionBudget,
    compactor: Option<Compactor>,
}

/// Work that a process schedules for itself.
#[derive(Clone, Copy, Debug)]
pub(super) enum Timer {
    Join,
    Discover,
    Register,
    QuorumTick,
    MetadataStep,
    /// The disk has completed the writes of the last metadata step.
    MetadataSynced,
    /// The call with this id has no response.
    ProposeTimeout(u64),
    /// The backoff after the rejection of the call with this id has ended.
    ProposeRetry(u64),
    Reconcile,
    ShardStep(usize),
    RoundDone(usize),
    WriteMarks(usize),
    Checkpoint(usize),
    /// The tick of all periodic work. Counts from the opening of the logs.
    Tick(u64),
    Scrub,
    Compact,
    Coordinator(PartitionIdx),
    CoordinatorTick,
    Shutdown,
}

impl Simulation {
    pub(super) fn process(&mut self, id: MachineId) -> Option<&mut Process> {
        self.machine_mut(id).process.as_mut()
    }

    pub(super) fn serving(&mut self, id: MachineId) -> Option<&mut Serving> {
        self.process(id)?.serving.as_mut()
    }

    /// Returns the machine's process if it accepts clients' requests.
    pub(super) fn accepting(&mut self, id: MachineId) -> Option<&mut Serving> {
        let process = self.process(id)?;
        let has_stopped = process.shutdown.is_some_and(Shutdown::rejects_clients);
        process.serving.as_mut().filter(|_| !has_stopped)
    }

    /// Sets a timer of the machine's current process.
    pub(super) fn set_timer(&mut self, id: MachineId, delay_ms: u64, timer: Timer) {
        if let Some(process) = self.process(id).map(|process| process.id) {
            self.schedule(delay_ms, Event::Timer(process, timer));
        }
    }

    pub(super) fn on_timer(&mut self, process: ProcessId, timer: Timer) {
        let id = process.machine;
        if self.process(id).is_none_or(|current| current.id != process) {
            return;
        }
        if let Some(pause_ms) = self.remaining_pause_ms(id) {
            return self.set_timer(id, pause_ms, timer);
        }
        match timer {
            Timer::Join => self.request_join(id),
            Timer::Discover => _ = self.continue_discovery(id),
            Timer::Register => self.register(id),
            Timer::QuorumTick => self.tick_quorum(id),
            Timer::MetadataStep => self.step_metadata(id),
            Timer::MetadataSynced => self.publish_metadata(id),
            Timer::ProposeTimeout(call) => self.on_propose_timeout(id, call),
            Timer::ProposeRetry(call) => self.on_propose_retry(id, call),
            Timer::Reconcile => self.reconcile(id),
            Timer::ShardStep(shard) => self.step_shard(id, shard),
            Timer::RoundDone(shard) => self.finish_round(id, shard),
            Timer::WriteMarks(shard) => self.write_marks(id, shard),
            Timer::Checkpoint(shard) => self.finish_checkpoint(id, shard),
            Timer::Tick(count) => self.tick(id, count),
            Timer::Coordinator(partition) => self.step_coordinator(id, partition),
            Timer::CoordinatorTick => self.tick_coordinators(id),
            Timer::Scrub => self.scrub(id),
            Timer::Compact => _ = self.compact(id),
            Timer::Shutdown => self.advance_shutdown(id),
        }
        self.exit_if_storage_failed(id);
    }
}
