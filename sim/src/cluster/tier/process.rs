//! The tier's tasks in a broker process, and their access to its metadata and replicas.

use std::sync::{Arc, Mutex};

use futures::channel::oneshot;
use headwater_core::metadata::{Applied, Command};
use headwater_core::node::ProposalError;
use headwater_core::replica::Replica;
use headwater_log::PartitionKey;
use headwater_tier::driver::{Driver, DriverParts, DriverSettings};
use headwater_tier::{CacheLimits, Tier, TierState};
use uuid::Uuid;

use super::TierWorld;
use super::faults::TierFault;
use super::host::{Published, SimHost};
use super::runtime::{Faults, SPEEDUP};
use super::store::StoreClient;
use crate::cluster::BUILT_IN_DEFAULTS;
use crate::cluster::machine::MachineId;
use crate::cluster::process::{Caller, ProcessId};
use crate::cluster::runtime::{Task, lock};
use crate::cluster::scenario::RECOVERY_POINT_MS;
use crate::cluster::simulation::Simulation;

/// Small, so that entries get evicted.
pub(super) const CACHE_LIMITS: CacheLimits = CacheLimits {
    chunk_bytes: 40_000,
    meta_bytes: 20_000,
};

pub(in crate::cluster) type CommitReply = oneshot::Sender<Result<Applied, ProposalError>>;

pub(super) struct TierProcess {
    pub(super) tier: Arc<Tier>,
    pub(super) state: Arc<TierState>,
    published: Arc<Mutex<Published>>,
    pub(super) is_zombie: bool,
}

pub(super) struct TierTask {
    /// `None` for an operator's command.
    process: Option<ProcessId>,
    task: Task<Faults>,
}

impl TierWorld {
    /// Opens the store with empty caches.
    pub(super) fn open(&self, name: String, cluster: Uuid) -> Tier {
        let runtime = self.runtime.clone();
        let tier = Tier::new(
            Arc::new(StoreClient { runtime, name }),
            cluster,
            CACHE_LIMITS,
        );
        tier.with_page_entries(self.settings.page_entries)
    }

    /// Cancels the tasks of some processes. Their requests stay in flight.
    pub(super) fn stop_processes(&mut self, stops: impl Fn(ProcessId, &TierProcess) -> bool) {
        self.processes.retain(|id, process| !stops(*id, process));
        let is_running = |id: ProcessId| self.processes.contains_key(&id);
        self.tasks
            .retain(|_, task| task.process.is_none_or(is_running));
    }
}

impl Simulation {
    /// Starts the driver of a process whose logs are open.
    pub(in crate::cluster) fn start_tier_driver(&mut self, id: MachineId) {
        if self.tier.is_none() {
            return;
        }
        let Some(process) = self.process(id).map(|process| process.id) else {
            return;
        };
        let published = self.publish_to_driver(id).expect("the logs are open");
        let cluster = published.image.cluster().expect("the cluster is formed").id;
        let serving = self.serving(id).expect("the logs are open");
        let (registration, compaction_budget) =
            (serving.registration, serving.compaction_budget.clone());
        let divisor = self
            .scenario
            .compaction
            .and(self.scenario.segment_bytes_divisor);
        let recovery_point_ms = self
            .scenario
            .has_disasters
            .then_some(RECOVERY_POINT_MS * SPEEDUP);
        let world = self.tier_world();
        let started = TierProcess {
            tier: Arc::new(world.open(process.to_string(), cluster.0)),
            state: Arc::default(),
            published: Arc::new(Mutex::new(published)),
            is_zombie: false,
        };
        let driver = Driver::new(DriverParts {
            host: Arc::new(SimHost {
                runtime: world.runtime.clone(),
                process,
                published: started.published.clone(),
                views: Arc::default(),
                compaction_budget,
            }),
            tier: started.tier.clone(),
            fence: Arc::default(),
            state: started.state.clone(),
            settings: DriverSettings {
                registration,
                url: "simulated".to_owned(),
                is_private: false,
                defaults: BUILT_IN_DEFAULTS.clone(),
                commit_interval_ms: 1_000,
                recovery_point_ms,
                retention_check_interval_ms: world.settings.retention_check_interval_ms,
                compaction_check_interval_ms: world.settings.retention_check_interval_ms,
                segment_bytes_divisor: divisor.unwrap_or(world.settings.segment_bytes_divisor),
                gc_grace_ms: world.settings.grace_ms,
                gc_interval_ms: world.settings.gc_interval_ms,
                snapshot_interval_ms: recovery_point_ms.unwrap_or(300_000),
            },
        });
        world.processes.insert(process, started);
        self.spawn_tier_task(Some(process), driver.run());
    }

    pub(in crate::cluster) fn on_tier_process_exit(&mut self, id: ProcessId) {
        let Some(world) = &mut self.tier else {
            return;
        };
        match world.processes.get_mut(&id) {
            Some(process) if world.runtime.injects(TierFault::ZombieDriver) => {
                process.is_zombie = true;
                let lifetime_ms = world.runtime.within(0, 40_000);
                world.runtime.after(lifetime_ms, move |simulation| {
                    simulation.tier_world().stop_processes(|it, _| it == id);
                });
            }
            _ => world.stop_processes(|it, _| it == id),
        }
    }

    pub(super) fn spawn_tier_task(
        &mut self,
        process: Option<ProcessId>,
        future: impl Future<Output = ()> + Send + 'static,
    ) {
        let (number, world) = (self.next_id(), self.tier_world());
        let task = Task::spawn(&world.runtime, number, Simulation::poll_tier_task, future);
        world.tasks.insert(number, TierTask { process, task });
    }

    fn poll_tier_task(&mut self, number: u64) {
        let process = self
            .tier_world()
            .tasks
            .get(&number)
            .and_then(|it| it.process);
        if let Some(process) = process.filter(|it| self.is_running(*it)) {
            if let Some(pause_ms) = self.remaining_pause_ms(process.machine) {
                let poll = move |simulation: &mut Simulation| simulation.poll_tier_task(number);
                return self.tier_world().runtime.after(pause_ms, poll);
            }
            let published = self.publish_to_driver(process.machine);
            let running = &self.tier_world().processes[&process];
            *lock(&running.published) = published.expect("the logs are open");
        }
        let tasks = &mut self.tier_world().tasks;
        if tasks
            .get_mut(&number)
            .is_some_and(|it| it.task.poll().is_ready())
        {
            tasks.remove(&number);
        }
    }

    fn publish_to_driver(&mut self, id: MachineId) -> Option<Published> {
        let (at_ms, process) = (self.now_ms, self.process(id)?);
        let (metadata, serving) = (process.metadata.as_ref()?, process.serving.as_ref()?);
        Some(Published {
            now: process.clock.now(),
            at_ms,
            is_wall_clock_suspect: process.clock.is_suspect(),
            confirmed_at_ms: metadata.status.fresh_as_of_ms.unwrap_or(0),
            is_quorum_leader: metadata.status.leader == Some(metadata.own_id),
            image: metadata.image.clone(),
            leaders: serving.replicas.leaders(),
        })
    }

    pub(in crate::cluster) fn is_running(&mut self, process: ProcessId) -> bool {
        self.process(process.machine)
            .is_some_and(|it| it.id == process)
    }

    pub(super) fn replica_of(&self, process: ProcessId, key: PartitionKey) -> Option<&Replica> {
        let current = self.machine(process.machine).process.as_ref();
        let serving = current.filter(|it| it.id == process)?.serving.as_ref()?;
        serving.replicas.replica(key)
    }

    pub(super) fn propose_for_tier(
        &mut self,
        process: ProcessId,
        command: Command,
        reply: CommitReply,
    ) {
        if self.is_running(process) {
            self.propose(process.machine, command, Caller::Task(reply));
        }
    }
}
