//! Transactions. A *job* has a transactional id, and runs as one producer *instance* after another.
//! Some jobs copy a partition, and commit their position in each transaction.
//!
//! [`ledger`] compares the markers in the partitions with what the instances have asked for and were
//! told. `check/transactions.rs` checks the replicas' last stable offsets and reads.

mod disaster;
mod instance;
mod ledger;
mod losses;
mod plan;
mod rpc;

use headwater_core::ids::PartitionIdx;
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::names::{GroupKey, TransactionalId};
use headwater_core::transaction::Request;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use self::instance::Instance;
use self::ledger::Ledger;
use self::rpc::Target;
pub(super) use self::rpc::{CallOrigin, Requester, Rpc, RpcResult};
use super::scenario::TransactionScenario;
use super::simulation::{Event, Phase, Simulation};

/// Ids and groups map to this many partitions, so that they often share a coordinator.
const COORDINATORS: u64 = 4;
const LONG_TIMEOUT_MS: u32 = 150_000;

pub(super) enum TransactionEvent {
    /// Creates the jobs, once there are topics.
    Create,
    /// An instance sends its current step, unless this attempt is outdated.
    Step { instance: usize, attempt: u64 },
    /// An administrator aborts a transaction.
    Abort,
}

/// The version of Kafka's transaction protocol. gRPC has only the second.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Version {
    V1,
    V2,
}

#[derive(Clone, Debug)]
struct CopySource {
    group: GroupKey,
    input: PartitionKey,
}

struct Job {
    id: TransactionalId,
    version: Version,
    timeout_ms: u32,
    source: Option<CopySource>,
    /// Whether it must first use up most epochs of its producer id.
    spends_epochs: bool,
    /// The earlier instances have stopped, or are zombies.
    newest: usize,
    /// The number, in the ledger, of the first transaction after the last disaster.
    first_transaction: usize,
    /// The input offset at which the job started copying after the last disaster. `None` until the
    /// job has fetched it.
    first_position: Option<Offset>,
}

impl Job {
    /// Whether it runs one long transaction, which no fault of a client disturbs.
    fn is_long(&self) -> bool {
        self.timeout_ms == LONG_TIMEOUT_MS
    }
}

/// The clients of all transactions.
#[derive(Default)]
pub(super) struct Transactions {
    jobs: Vec<Job>,
    instances: Vec<Instance>,
    ledger: Ledger,
}

impl Transactions {
    /// Returns the time for which an abandoned transaction may stay open.
    pub(super) fn timeout_ms_max(&self) -> u64 {
        self.jobs
            .iter()
            .map(|job| job.timeout_ms)
            .max()
            .map_or(0, u64::from)
    }
}

impl Simulation {
    pub(super) fn schedule_transactions(&mut self) {
        if self.scenario.transactions.is_some() {
            self.after_transaction_event(3_000, TransactionEvent::Create);
        }
    }

    fn transaction_scenario(&self) -> TransactionScenario {
        self.scenario
            .transactions
            .expect("the run has transactions")
    }

    fn after_transaction_event(&mut self, delay_ms: u64, event: TransactionEvent) {
        self.schedule(delay_ms, Event::Transaction(event));
    }

    pub(super) fn on_transaction_event(&mut self, event: TransactionEvent) {
        match event {
            TransactionEvent::Create => self.create_jobs(),
            TransactionEvent::Step { instance, attempt } => self.step_instance(instance, attempt),
            TransactionEvent::Abort => self.abort_random_transaction(),
        }
    }

    fn create_jobs(&mut self) {
        let has_faults = self.phase == Phase::Faults;
        let input = has_faults.then(|| self.random_partition()).flatten();
        if has_faults && input.is_none() {
            return self.after_transaction_event(500, TransactionEvent::Create);
        }
        // Restart the jobs from before a disaster, even if the new cluster has no topic to use as
        // input.
        let existing_count = self.transactions.jobs.len();
        for job in 0..existing_count {
            self.start_instance(job, 0);
        }
        let Some(input) = input else { return };
        let scenario = self.transaction_scenario();
        for job in existing_count..scenario.job_count as usize {
            let group = self.name_for_coordinator(|name| {
                let key = GroupKey::new("sim", name).expect("the name is valid");
                (key.partition(GROUPS_TOPIC_PARTITIONS), key)
            });
            let copies = job == 0 || self.rng.below(2) == 0;
            let (id, version) = (
                self.new_transactional_id(),
                *self.rng.choose(&[Version::V1, Version::V2]),
            );
            self.transactions.jobs.push(Job {
                id,
                version,
                timeout_ms: if scenario.has_long_transaction && job == 1 {
                    LONG_TIMEOUT_MS
                } else {
                    *self.rng.choose(&[1_500, 5_000, 15_000])
                },
                source: copies.then_some(CopySource { group, input }),
                spends_epochs: scenario.exhausts_epochs && job == 0,
                newest: 0,
                first_transaction: 0,
                first_position: Some(Offset::ZERO),
            });
            self.start_instance(job, 0);
        }
        self.after_transaction_event(2_000, TransactionEvent::Abort);
    }

    /// Returns the first new name that `parse` maps to one of the few coordinators.
    fn name_for_coordinator<T>(&mut self, parse: impl Fn(&str) -> (PartitionIdx, T)) -> T {
        loop {
            let (partition, name) = parse(&format!("job-{}", self.next_id()));
            if u64::from(partition.0) < COORDINATORS {
                return name;
            }
        }
    }

    fn new_transactional_id(&mut self) -> TransactionalId {
        self.name_for_coordinator(|name| {
            let id = TransactionalId::new("sim", name).expect("the name is valid");
            (id.partition(), id)
        })
    }

    fn abort_random_transaction(&mut self) {
        if self.phase != Phase::Faults {
            return;
        }
        let delay_ms = self.rng.within(500, 8_000);
        self.after_transaction_event(delay_ms, TransactionEvent::Abort);
        let job = self.rng.choose(&self.transactions.jobs);
        if !job.is_long() {
            let target = Target::Coordinator(job.id.partition(), Request::Abort(job.id.clone()));
            let broker = self.find_server(&target);
            self.send_client_rpc(broker, target, Requester::Administrator);
        }
    }

    /// May crash or pause an instance that has just sent a request.
    fn inject_producer_fault(&mut self, index: usize) {
        let (number, chance) = (
            self.transactions.instances[index].job,
            self.transaction_scenario().producer_fault,
        );
        let job = &self.transactions.jobs[number];
        let is_eligible = self.phase == Phase::Faults && job.newest == index && !job.is_long();
        if !is_eligible || !self.rng.per_mille(chance) {
            return;
        }
        let duration_ms_max = *self.rng.choose(&[20, 500, 8_000]);
        let duration_ms = self.rng.below(duration_ms_max);
        let instance = &mut self.transactions.instances[index];
        let fault = match self.rng.below(4) {
            0 => {
                instance.paused_until_ms = self.now_ms + duration_ms;
                "transactions: paused producers"
            }
            1 => {
                instance.paused_until_ms = self.now_ms + duration_ms;
                self.start_instance(number, 0);
                "transactions: zombies"
            }
            2 => {
                self.stop_instance(index);
                self.start_instance(number, duration_ms);
                "transactions: crashed producers"
            }
            // A group fences the previous owners of an input, and only the pending offsets hold the
            // successor back (KIP-447).
            _ => {
                self.stop_instances(|_, instance| instance.job == number);
                self.transactions.jobs[number].id = self.new_transactional_id();
                self.start_instance(number, 0);
                "transactions: jobs that move to another id"
            }
        };
        self.note(format_args!("instance {index}: {fault}"));
        self.check.counts.count(fault);
    }

    fn stop_instances(&mut self, is_selected: impl Fn(usize, &Instance) -> bool) {
        for index in 0..self.transactions.instances.len() {
            if is_selected(index, &self.transactions.instances[index]) {
                self.stop_instance(index);
            }
        }
    }

    pub(super) fn stop_zombies(&mut self) {
        let newest: Vec<usize> = self.transactions.jobs.iter().map(|it| it.newest).collect();
        self.stop_instances(|index, _| !newest.contains(&index));
    }

    pub(super) fn have_jobs_finished(&self) -> Result<(), String> {
        let Transactions {
            jobs, instances, ..
        } = &self.transactions;
        let running = jobs.iter().find(|it| !instances[it.newest].is_finished);
        running.map_or(Ok(()), |job| {
            Err(format!(
                "{} is at {:?}",
                job.id,
                instances[job.newest].steps.front()
            ))
        })
    }
}
