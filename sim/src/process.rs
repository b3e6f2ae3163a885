//! A broker process: a replica on a simulated disk, and its tier state.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use headwater_core::replica::{Input, Outcome, Output, Replica, StepContext, Ticket};
use headwater_log::sim::SimDisk;
use headwater_log::{
    EpochJob, FileCache, Journal, JournalLimits, Log, LogEnv, MarkStore, Now, StartJob, SyncJob,
};
use headwater_record::{Batch, LeaderEpoch};
use headwater_tier::{CacheLimits, FenceWatch, Head, Members, Owner, Partition, Tier};

use crate::bucket::BucketClient;
use crate::simulation::{ProcessId, Simulation};

/// Wall clock time at the start of a run.
pub(crate) const WALL_MS: i64 = 1_700_000_000_000;

/// The state that a process keeps across leaderships.
#[derive(Clone)]
pub(crate) struct Running {
    /// Identifies the process in work that belongs to no partition.
    pub(crate) id: ProcessId,
    /// The process's identity as an owner of tier objects.
    pub(crate) own: Owner,
    pub(crate) tier: Arc<Tier>,
    pub(crate) fence: Arc<FenceWatch>,
}

/// A process in its role as the current or a former leader.
pub(crate) struct Process {
    pub(crate) epoch: LeaderEpoch,
    pub(crate) running: Running,
    pub(crate) disk: SimDisk,
    pub(crate) env: LogEnv,
    pub(crate) replica: Replica,
    pub(crate) partition: Partition,
    /// The committed head, as last seen by this process.
    pub(crate) head: Option<Head>,
    /// The membership as last seen by this process, and when it was confirmed.
    pub(crate) members: Members,
    /// The process receives no metadata updates until this time.
    pub(crate) deaf_until_ms: u64,
    pub(crate) frozen_until_ms: u64,
    /// Whether another process has become the leader.
    pub(crate) is_deposed: bool,
    /// Whether this process has learned that it was deposed.
    pub(crate) has_heard: bool,
    /// Jobs to run in order, outside the replica's step.
    pub(crate) jobs: VecDeque<Job>,
    pub(crate) appends: BTreeMap<u64, Batch>,
}

/// Small, so that journal blocks are reused.
const JOURNAL_LIMITS: JournalLimits = JournalLimits {
    block_bytes: 256 << 10,
    files_max: 16,
};

/// Work that runs outside the replica's step.
pub(crate) enum Job {
    Sync(SyncJob),
    Epoch(EpochJob),
    Start(StartJob),
    Reclaim,
}

impl Simulation {
    pub(crate) fn now(&self) -> Now {
        let monotonic_ms = self.world.now_ms();
        Now {
            monotonic_ms,
            wall_ms: WALL_MS.saturating_add_unsigned(monotonic_ms),
        }
    }

    /// Starts a broker process on a disk. It registers, recovers the log and becomes the leader.
    pub(crate) fn start_process(&mut self, broker: u32, disk: SimDisk) {
        let running = self.register(broker);
        self.lead(running, disk);
    }

    /// Registers a new broker process, so that the quorum ignores its predecessors, and takes
    /// ownership of the tier objects.
    pub(crate) fn register(&mut self, broker: u32) -> Running {
        self.silence(broker);
        let id = ProcessId(self.processes_started);
        self.processes_started += 1;
        let own = Owner {
            broker,
            epoch: self.metadata.register(broker),
            process_id: self.world.draw(|rng| rng.uuid()),
        };
        let store = BucketClient::new(self.world.clone(), id);
        let limits = CacheLimits {
            chunk_bytes: 40_000,
            meta_bytes: 20_000,
        };
        let tier = Tier::new(Arc::new(store), self.metadata.cluster(), limits);
        let running = Running {
            id,
            own,
            tier: Arc::new(tier.with_page_entries(self.settings.page_entries)),
            fence: Arc::default(),
        };
        self.take_over(&running);
        running
    }

    /// Makes a process the leader, with the log recovered from `disk`.
    pub(crate) fn lead(&mut self, running: Running, disk: SimDisk) {
        if self.metadata.epoch().is_none() {
            return;
        }
        self.metadata.elect(&self.world);
        let epoch = self.metadata.epoch().expect("the topic is there");
        let id = ProcessId(self.processes_started);
        self.processes_started += 1;
        let shared: Arc<dyn headwater_log::Disk> = Arc::new(disk.clone());
        let marks = MarkStore::open(Arc::clone(&shared), 1).expect("marks open");
        let salt = self.world.draw(|rng| rng.bits());
        let journal = Journal::open(Arc::clone(&shared), &marks, 1, JOURNAL_LIMITS, salt);
        let (journal, replayed) =
            journal.unwrap_or_else(|error| panic!("the journal opens: {error}"));
        let env = LogEnv {
            marks: Arc::new(marks),
            journal: Arc::new(journal),
            files: Arc::new(FileCache::new(8)),
            disk: shared,
        };
        let (now, key) = (self.now(), self.metadata.key());
        let config = self.settings.replica();
        let opened = Log::open(&env, key, config.log.clone(), now, false);
        let (log, report) = opened.unwrap_or_else(|error| panic!("the log opens: {error}"));
        let head = self.metadata.head();
        self.world.trace(format_args!(
            "{id} of broker {} leads under {} with {}..{} local {} cut {:?} replayed {} head {head:?}",
            running.own.broker,
            epoch.0,
            log.log_start(),
            log.end(),
            log.local_start(),
            report.truncation,
            replayed.bytes_replayed,
        ));
        assert_eq!(replayed.frames_lost, 0, "no frame that was synced is lost");
        let recovered = self.check.recovered(&log);
        self.expect(recovered);
        let policy = self.settings.policy(self.metadata.cluster());
        let spread_ms = self.world.draw(|rng| rng.below(policy.gc_interval_ms));
        let process = Process {
            epoch,
            running,
            disk,
            env,
            replica: Replica::new(log, config),
            partition: Partition::new(key, epoch, head, now, &policy, spread_ms),
            head,
            members: Members::default(),
            deaf_until_ms: 0,
            frozen_until_ms: 0,
            is_deposed: false,
            has_heard: false,
            jobs: VecDeque::new(),
            appends: BTreeMap::new(),
        };
        self.processes.insert(id, process);
        self.leader = Some(id);
        let tiered = head.map(|head| self.tiered(head));
        let lead = Input::Lead {
            unclean: None,
            successors: None,
            epoch,
            partition_epoch: 0,
            in_sync: Vec::new(),
            followers: Vec::new(),
        };
        self.turn(id, tiered.into_iter().chain([lead]).collect());
        self.hear(id);
        self.later(id, 0, move |simulation| simulation.tick(id));
    }

    /// Returns the replica input that announces a head.
    pub(crate) fn tiered(&self, head: Head) -> Input {
        Input::Tiered {
            start: head.start,
            end: head.end,
            eager_local_deletion: self.settings.eager,
        }
    }

    /// Runs one step of a process's replica and handles its outputs.
    pub(crate) fn turn(&mut self, id: ProcessId, inputs: Vec<Input>) {
        let context = StepContext {
            now: self.now(),
            storage_full: self.settings.storage_full,
            wall_clock_suspect: self.settings.clock_suspect,
            lease_expired: false,
            within_lease_grace_period: false,
        };
        let Some(process) = self.processes.get_mut(&id) else {
            return;
        };
        let outputs = process.replica.step(&context, inputs);
        self.observe(id);
        for output in outputs {
            self.follow_output(id, output);
        }
    }

    fn follow_output(&mut self, id: ProcessId, output: Output) {
        let Some(process) = self.processes.get_mut(&id) else {
            return;
        };
        let job = match output {
            Output::Complete(Ticket(ticket), result) => {
                let Some(batch) = process.appends.remove(&ticket) else {
                    return;
                };
                let leads = !process.is_deposed;
                let epoch = process.epoch;
                if let (true, Ok(Outcome::Appended { appended, .. })) = (leads, result) {
                    let acked = self.check.acked(appended, &batch, epoch);
                    self.expect(acked);
                }
                return;
            }
            Output::NeedSync => process.replica.take_sync_job().map(Job::Sync),
            Output::StartEpoch(job) => Some(Job::Epoch(job)),
            Output::MoveStart(job) => Some(Job::Start(job)),
            Output::NeedReclaim => Some(Job::Reclaim),
            Output::Publish => None,
            Output::StorageFailed(error) => return self.fail(format!("storage failed: {error}")),
            Output::Fetch(_) | Output::NeedTruncate | Output::AlterIsr(_) => {
                unreachable!("every replica here leads alone")
            }
        };
        if let Some(job) = job {
            process.jobs.push_back(job);
            let may_be_slow = !self.disk_is_quick;
            let delay_ms = self.world.draw(|rng| match rng.below(20) {
                0 if may_be_slow => rng.within(100, 20_000),
                _ => rng.below(100),
            });
            self.later(id, delay_ms, move |simulation| simulation.run_job(id));
        }
    }

    fn run_job(&mut self, id: ProcessId) {
        let Some(process) = self.processes.get_mut(&id) else {
            return;
        };
        let ran = match process.jobs.pop_front() {
            None => return,
            Some(Job::Sync(job)) => {
                let by_journal = self.world.draw(|rng| rng.per_mille(600));
                let journal = &process.env.journal;
                let synced = if by_journal && job.journal_bytes().is_some() {
                    journal
                        .write(0, &[&job])
                        .and_then(|written| if written { Ok(()) } else { job.run() })
                } else {
                    job.run()
                };
                synced.map(|()| Some(Input::Synced(job.end)))
            }
            Some(Job::Epoch(job)) => job.run().map(|()| Some(Input::EpochStarted(job.epoch))),
            Some(Job::Start(job)) => job.run().map(|()| {
                if !process.is_deposed {
                    self.check.start_is_durable(job.log_start);
                }
                Some(Input::StartMoved(job.log_start))
            }),
            Some(Job::Reclaim) => process.replica.reclaim(8).map(|_| None),
        };
        let input = ran.unwrap_or_else(|error| panic!("a job of {id} failed: {error}"));
        let synced = match &input {
            Some(Input::Synced(end)) => Some(*end),
            _ => None,
        };
        if let Some(input) = input {
            self.turn(id, vec![input]);
        }
        if let (Some(end), Some(process)) = (synced, self.processes.get(&id)) {
            let (marks, key) = (&process.env.marks, self.metadata.key());
            let shard = marks.shard_of(key);
            marks
                .write(shard, &[(key, end)])
                .expect("marks are written");
            // A real driver syncs the marks with a later write or with a checkpoint.
            if self.world.draw(|rng| rng.per_mille(700)) {
                marks.sync(shard).expect("marks are synced");
            }
            let long = self.world.draw(|rng| rng.per_mille(100));
            if let Some(checkpoint) = process.env.journal.begin_checkpoint(shard, long) {
                checkpoint
                    .sync(0, 1)
                    .and_then(|()| checkpoint.finish(marks))
                    .expect("a checkpoint goes well");
            }
        }
    }
}
