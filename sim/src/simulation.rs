//! The state of a run and its event loop.

use std::collections::BTreeMap;
use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::Context;

use futures::task::{ArcWake, waker};

use crate::bucket::Bucket;
use crate::check::Check;
use crate::metadata::Metadata;
use crate::process::{Process, Running};
use crate::settings::Settings;
use crate::world::World;

/// Identifies a broker process. Each start gets a new id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ProcessId(pub u64);

impl fmt::Display for ProcessId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "p{}", self.0)
    }
}

/// The state of a run, which events modify one at a time.
pub struct Simulation {
    /// The clock, the RNG and the event queue.
    pub world: World,
    /// The object store.
    pub bucket: Bucket,
    pub(crate) metadata: Metadata,
    pub(crate) check: Check,
    pub(crate) settings: Settings,
    pub(crate) processes: BTreeMap<ProcessId, Process>,
    /// The leader according to the metadata, if there is one.
    pub(crate) leader: Option<ProcessId>,
    /// Processes of the other brokers, which lead nothing, by broker id.
    pub(crate) following: BTreeMap<u32, Running>,
    pub(crate) processes_started: u64,
    /// Whether the chaos phase has ended.
    pub(crate) is_calm: bool,
    /// Whether the producers have stopped too.
    pub(crate) is_quiet: bool,
    /// Whether slow local disk operations are disabled.
    pub(crate) disk_is_quick: bool,
    tasks: BTreeMap<u64, Task>,
    tasks_started: u64,
    steps: u64,
    failure: Option<String>,
}

struct Task {
    process: ProcessId,
    waker: Arc<TaskWaker>,
    future: Pin<Box<dyn Future<Output = ()> + Send>>,
}

struct TaskWaker {
    task: u64,
    world: World,
    is_queued: AtomicBool,
}

impl ArcWake for TaskWaker {
    fn wake_by_ref(this: &Arc<TaskWaker>) {
        if !this.is_queued.swap(true, Ordering::Relaxed) {
            let task = this.task;
            this.world.after(0, move |simulation| simulation.poll(task));
        }
    }
}

impl Simulation {
    /// Creates a run in its initial state.
    pub fn new(seed: u64, keep_trace: bool) -> Simulation {
        let world = World::new(seed, keep_trace);
        let settings = world.draw(Settings::draw);
        let metadata = Metadata::new(&world);
        Simulation {
            check: Check::new(metadata.key(), metadata.cluster(), settings.grace_ms),
            metadata,
            settings,
            bucket: Bucket::default(),
            processes: BTreeMap::new(),
            leader: None,
            following: BTreeMap::new(),
            processes_started: 0,
            is_calm: false,
            is_quiet: false,
            disk_is_quick: false,
            tasks: BTreeMap::new(),
            tasks_started: 0,
            steps: 0,
            failure: None,
            world,
        }
    }

    /// Processes events until `until_ms` or the first failure.
    pub fn run_until(&mut self, until_ms: u64) {
        while self.failure.is_none() {
            let Some(event) = self.world.next(until_ms) else {
                break;
            };
            self.steps += 1;
            event(self);
        }
    }

    /// Returns the number of events processed.
    pub fn steps(&self) -> u64 {
        self.steps
    }

    /// Returns the first failure, if any.
    pub fn failure(&self) -> Option<&str> {
        self.failure.as_deref()
    }

    /// Records an invariant violation. Only the first is kept.
    pub fn fail(&mut self, finding: String) {
        if self.failure.is_none() {
            self.world.trace(format_args!("FOUND {finding}"));
            self.failure = Some(finding);
        }
    }

    /// Records the result of a check.
    pub(crate) fn expect(&mut self, checked: Result<(), String>) {
        if let Err(finding) = checked {
            self.fail(finding);
        }
    }

    /// Spawns a task that is cancelled when its process ends.
    pub(crate) fn spawn(
        &mut self,
        process: ProcessId,
        future: impl Future<Output = ()> + Send + 'static,
    ) {
        let number = self.tasks_started;
        self.tasks_started += 1;
        let waker = Arc::new(TaskWaker {
            task: number,
            world: self.world.clone(),
            is_queued: AtomicBool::new(false),
        });
        ArcWake::wake_by_ref(&waker);
        let future = Box::pin(future);
        let task = Task {
            process,
            waker,
            future,
        };
        self.tasks.insert(number, task);
    }

    /// Ends a process and cancels its tasks. Requests that it has already sent stay in flight.
    pub(crate) fn end_process(&mut self, process: ProcessId) -> Option<Process> {
        let of_it = |task: &Task| task.process == process;
        let numbers: Vec<u64> = self
            .tasks
            .iter()
            .filter(|(_, task)| of_it(task))
            .map(|(n, _)| *n)
            .collect();
        for number in numbers {
            self.tasks.remove(&number);
        }
        if self.leader == Some(process) {
            self.leader = None;
        }
        self.processes.remove(&process)
    }

    fn poll(&mut self, number: u64) {
        let Some(mut task) = self.tasks.remove(&number) else {
            return;
        };
        if let Some(wait_ms) = self.frozen_for(task.process) {
            self.tasks.insert(number, task);
            self.world
                .after(wait_ms, move |simulation| simulation.poll(number));
            return;
        }
        task.waker.is_queued.store(false, Ordering::Relaxed);
        let waker = waker(Arc::clone(&task.waker));
        let polled = task.future.as_mut().poll(&mut Context::from_waker(&waker));
        if polled.is_pending() {
            self.tasks.insert(number, task);
        }
    }

    fn frozen_for(&self, process: ProcessId) -> Option<u64> {
        let until_ms = self.processes.get(&process)?.frozen_until_ms;
        until_ms
            .checked_sub(self.world.now_ms())
            .filter(|&ms| ms > 0)
    }

    /// Runs an event in a process. The event is delayed while the process is frozen, and dropped if
    /// the process has ended.
    pub(crate) fn in_process(
        &mut self,
        process: ProcessId,
        event: impl FnOnce(&mut Simulation) + Send + 'static,
    ) {
        if !self.processes.contains_key(&process) {
            return;
        }
        match self.frozen_for(process) {
            None => event(self),
            Some(wait_ms) => self.world.after(wait_ms, move |simulation| {
                simulation.in_process(process, event);
            }),
        }
    }

    /// Like `in_process`, after a delay.
    pub(crate) fn later(
        &self,
        process: ProcessId,
        delay_ms: u64,
        event: impl FnOnce(&mut Simulation) + Send + 'static,
    ) {
        self.world.after(delay_ms, move |simulation| {
            simulation.in_process(process, event);
        });
    }
}
