//! A transactional producer, which sends one step at a time and retries it on a new connection.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;

use headwater_core::group::{self, CommittedOffset, Progress};
use headwater_core::names::TransactionalId;
use headwater_core::replica::Rejection;
use headwater_core::transaction::{
    EndProtocol, Participant, Producer, Request, Response, Serial, TransactionError,
    TransactionOutcome, TransactionRef,
};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::rpc::{Attempt, Requester, Target};
use super::{TransactionEvent, Version};
use crate::cluster::clients::{BatchSource, ProduceRequest, ProduceResponse};
use crate::cluster::machine::MachineId;
use crate::cluster::network::Message;
use crate::cluster::simulation::{Phase, Simulation};

/// The number in the batches of the first instance. The other producers have lower ones.
const FIRST_PRODUCER_NUMBER: usize = 1 << 20;
/// A producer aborts a transaction if a step before its end fails this often.
const ATTEMPTS_MAX: u64 = 25;

pub(super) enum Step {
    Init,
    FetchOffset,
    AddPartitions(Vec<Participant>),
    /// Holds the batches that are not acknowledged yet.
    Write(Vec<ProduceRequest>),
    /// Sends batches without waiting for their results.
    Abandon(Vec<ProduceRequest>),
    CommitOffset(Participant, Offset),
    Wait(u64),
    End(TransactionOutcome),
}

impl fmt::Debug for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Step::Init => write!(f, "init"),
            Step::FetchOffset => write!(f, "fetch offset"),
            Step::AddPartitions(participants) => write!(f, "add {participants:?}"),
            Step::Write(batches) | Step::Abandon(batches) => {
                let batches = batches.iter().map(|it| (it.key, it.id));
                write!(f, "write {:?}", batches.collect::<Vec<_>>())
            }
            Step::CommitOffset(_, offset) => write!(f, "commit offset {offset}"),
            Step::Wait(duration_ms) => write!(f, "wait {duration_ms} ms"),
            Step::End(outcome) => write!(f, "{outcome:?}"),
        }
    }
}

pub(super) struct Instance {
    pub(super) job: usize,
    pub(super) id: TransactionalId,
    pub(super) producer: Option<Producer>,
    pub(super) sequences: BTreeMap<PartitionKey, i32>,
    pub(super) source: BatchSource,
    pub(super) steps: VecDeque<Step>,
    /// The current transaction in the ledger.
    pub(super) transaction: Option<usize>,
    /// The next offset to copy. `None` if it must be fetched.
    pub(super) position: Option<Offset>,
    /// Results and timers of other attempts are outdated.
    pub(super) attempt: u64,
    /// Number of times that the current step was sent.
    sent_count: u64,
    is_waiting: bool,
    /// The broker of the coordinator to which the instance is connected, and the transaction's
    /// serial number from the last `AddPartitions` on that connection. Serial numbers order a
    /// producer's transactions.
    connection: Option<(MachineId, Option<Serial>)>,
    pub(super) paused_until_ms: u64,
    /// Whether it has committed since the faults ended.
    pub(super) has_recovered: bool,
    pub(super) is_finished: bool,
}

impl Simulation {
    pub(super) fn start_instance(&mut self, job: usize, delay_ms: u64) {
        let index = self.transactions.instances.len();
        let source = self.new_batch_source(FIRST_PRODUCER_NUMBER + index);
        self.transactions.jobs[job].newest = index;
        self.transactions.instances.push(Instance {
            job,
            id: self.transactions.jobs[job].id.clone(),
            producer: None,
            sequences: BTreeMap::new(),
            source,
            steps: VecDeque::from([Step::Init]),
            transaction: None,
            position: None,
            attempt: 0,
            sent_count: 0,
            is_waiting: false,
            connection: None,
            paused_until_ms: 0,
            has_recovered: false,
            is_finished: false,
        });
        self.schedule_step(index, delay_ms);
    }

    pub(super) fn stop_instance(&mut self, index: usize) {
        let instance = &mut self.transactions.instances[index];
        instance.attempt += 1;
        instance.steps.clear();
    }

    /// Ends the current attempt.
    fn schedule_step(&mut self, index: usize, delay_ms: u64) {
        let instance = &mut self.transactions.instances[index];
        instance.is_waiting = false;
        instance.attempt += 1;
        let attempt = instance.attempt;
        self.after_transaction_event(
            delay_ms,
            TransactionEvent::Step {
                instance: index,
                attempt,
            },
        );
    }

    fn complete_step(&mut self, index: usize, delay_ms: u64) {
        let instance = &mut self.transactions.instances[index];
        instance.steps.pop_front();
        instance.sent_count = 0;
        self.schedule_step(index, delay_ms);
    }

    fn retry_step(&mut self, index: usize) {
        let delay_ms = self.rng.within(20, 400);
        self.schedule_step(index, delay_ms);
    }

    /// Gives up the remaining steps of the transaction.
    fn replace_steps<const N: usize>(&mut self, index: usize, steps: [Step; N]) {
        let instance = &mut self.transactions.instances[index];
        (instance.steps, instance.sent_count, instance.position) = (steps.into(), 0, None);
        self.retry_step(index);
    }

    /// Aborts after an error. With version 1, only a new epoch fences the batches in flight (KIP-360).
    fn abort_after_error(&mut self, index: usize) {
        let abort = Step::End(TransactionOutcome::Abort);
        match self.version(index) {
            Version::V1 => self.replace_steps(index, [abort, Step::Init]),
            Version::V2 => self.replace_steps(index, [abort]),
        }
    }

    fn version(&self, index: usize) -> Version {
        self.transactions.jobs[self.transactions.instances[index].job].version
    }

    pub(super) fn transaction_ref(&self, index: usize) -> TransactionRef {
        TransactionRef {
            id: self.transactions.instances[index].id.clone(),
            adds: self.version(index) == Version::V2,
        }
    }

    pub(super) fn step_instance(&mut self, index: usize, attempt: u64) {
        let instance = &mut self.transactions.instances[index];
        if instance.attempt != attempt {
            return;
        }
        if instance.is_waiting {
            instance.connection = None;
        }
        if let Some(pause_ms @ 1..) = instance.paused_until_ms.checked_sub(self.now_ms) {
            return self.schedule_step(index, pause_ms);
        }
        if instance.steps.is_empty() {
            self.plan_steps(index);
        }
        let timeout_ms = *self.rng.choose(&[700, 2_000, 6_000]);
        let instance = &mut self.transactions.instances[index];
        instance.sent_count += 1;
        match instance.steps.front() {
            None => return,
            Some(&Step::Wait(duration_ms)) => return self.complete_step(index, duration_ms),
            Some(Step::AddPartitions(_) | Step::Write(_) | Step::CommitOffset(..))
                if instance.sent_count > ATTEMPTS_MAX =>
            {
                return self.abort_after_error(index);
            }
            Some(_) => {}
        }
        self.schedule_step(index, timeout_ms);
        self.send_step(index);
        self.inject_producer_fault(index);
    }

    fn send_step(&mut self, index: usize) {
        let (fresh_id, transaction) = (self.next_id() as i64, self.transaction_ref(index));
        let instance = &mut self.transactions.instances[index];
        instance.is_waiting = true;
        let attempt = Attempt {
            instance: index,
            number: instance.attempt,
            transaction: instance.transaction,
        };
        let (job, id) = (&self.transactions.jobs[instance.job], instance.id.clone());
        let (coordinator, current) = (id.partition(), instance.producer);
        let producer = || current.expect("the producer is initialised");
        let mut requester = Requester::Producer(attempt);
        let request = match &instance.steps[0] {
            Step::Wait(_) => return,
            Step::Write(batches) => {
                let batches = batches.clone();
                return self.send_transactional_batches(batches, attempt.number);
            }
            Step::Abandon(batches) => {
                let batches = batches.clone();
                self.send_transactional_batches(batches, attempt.number);
                return self.complete_step(index, 0);
            }
            Step::FetchOffset => {
                let source = job.source.clone().expect("the job copies");
                let request = group::Request::FetchOffsets {
                    partitions: Some(vec![source.input]),
                    requires_stable: true,
                };
                let target = Target::Group(source.group, request);
                let broker = self.find_server(&target);
                return self.send_client_rpc(broker, target, requester);
            }
            Step::Init => Request::Init {
                id,
                timeout_ms: job.timeout_ms,
                current,
                fresh_id,
            },
            Step::AddPartitions(participants) => Request::AddPartitions {
                transaction: TransactionRef { id, adds: true },
                producer: producer(),
                participants: participants.clone(),
            },
            &Step::CommitOffset(participant, offset) => {
                requester = Requester::OffsetCommit(attempt, CommittedOffset::at(offset));
                Request::AddPartitions {
                    transaction,
                    producer: producer(),
                    participants: vec![participant],
                }
            }
            &Step::End(outcome) => {
                let number = attempt.transaction.expect("a transaction is open");
                self.transactions.ledger.transactions[number].may_commit |=
                    outcome == TransactionOutcome::Commit;
                let protocol = match job.version {
                    Version::V1 => EndProtocol::V1 { serial: None },
                    Version::V2 => EndProtocol::V2 {
                        fresh_id: Some(fresh_id),
                    },
                };
                Request::End {
                    id,
                    producer: producer(),
                    outcome,
                    protocol,
                }
            }
        };
        let (connection, mut target) = (
            instance.connection,
            Target::Coordinator(coordinator, request),
        );
        let (broker, last_serial) = connection.unwrap_or_else(|| (self.find_server(&target), None));
        if let Target::Coordinator(
            _,
            Request::End {
                protocol: EndProtocol::V1 { serial },
                ..
            },
        ) = &mut target
        {
            *serial = last_serial;
        }
        self.transactions.instances[index].connection = Some((broker, last_serial));
        self.send_client_rpc(broker, target, requester);
    }

    fn send_transactional_batches(&mut self, batches: Vec<ProduceRequest>, attempt: u64) {
        let proxy = self.choose_proxy();
        for (position, mut request) in (0..).zip(batches) {
            (request.attempt, request.is_direct) = (attempt, proxy.is_none());
            let leader = self.find_broker(|image| image.partition(request.key)?.leader);
            self.send_request(
                proxy.unwrap_or(leader),
                self.now_ms + 3 * position,
                Message::Produce(request),
            );
        }
    }

    pub(in crate::cluster) fn on_transactional_write(
        &mut self,
        ProduceResponse {
            request, result, ..
        }: ProduceResponse,
    ) {
        let index = request.id.producer - FIRST_PRODUCER_NUMBER;
        let instance = &mut self.transactions.instances[index];
        let Some(Step::Write(batches)) = instance.steps.front_mut() else {
            return;
        };
        let Some(position) = batches.iter().position(|it| it.id == request.id) else {
            return;
        };
        let is_first = batches[..position].iter().all(|it| it.key != request.key);
        match result {
            Ok(_) => {
                batches.remove(position);
                if batches.is_empty() {
                    self.complete_step(index, 0);
                }
                self.on_participant_acknowledged(index, Participant::Partition(request.key));
            }
            Err(_) if request.attempt != instance.attempt => {}
            Err(Rejection::Transaction(
                TransactionError::Unavailable | TransactionError::StillEnding,
            )) => self.retry_step(index),
            Err(
                Rejection::Transaction(_)
                | Rejection::ReadOnly { .. }
                | Rejection::Fenced { .. }
                | Rejection::SequenceReused { .. },
            ) => self.abort_after_error(index),
            // The predecessor may have arrived since, so this needs a second attempt.
            Err(Rejection::OutOfOrder { .. } | Rejection::UnknownProducer)
                if is_first && instance.sent_count > 1 =>
            {
                self.abort_after_error(index)
            }
            Err(_) => self.retry_step(index),
        }
    }

    pub(super) fn on_step_result(
        &mut self,
        attempt: Attempt,
        result: Result<group::Response, TransactionError>,
    ) {
        let (index, instance) = (
            attempt.instance,
            &mut self.transactions.instances[attempt.instance],
        );
        // A forwarded request may have two results.
        if instance.attempt != attempt.number {
            return;
        }
        match result {
            Ok(group::Response::Offsets(mut offsets)) => match offsets.remove(0).1 {
                Progress::Pending => {
                    self.check
                        .counts
                        .count("transactions: fetches of pending offsets");
                    return self.retry_step(index);
                }
                progress => {
                    instance.position =
                        Some(progress.committed().map_or(Offset::ZERO, |it| it.offset))
                }
            },
            Ok(group::Response::Partitions(results)) if results.iter().all(Result::is_ok) => {
                if let Step::CommitOffset(participant, _) = instance.steps[0] {
                    self.on_participant_acknowledged(index, participant);
                }
            }
            Ok(group::Response::Partitions(_)) => return self.retry_step(index),
            Ok(group::Response::Transaction(Response::PartitionsAdded(serial, _))) => {
                instance.connection = instance
                    .connection
                    .map(|(broker, _)| (broker, Some(serial)));
            }
            Ok(group::Response::Transaction(Response::Producer(producer))) => {
                self.on_identity_received(index, producer)
            }
            Ok(other) => panic!("{:?} returns {other:?}", instance.steps[0]),
            Err(error) => return self.on_step_failed(index, error),
        }
        self.complete_step(index, 0);
    }

    fn on_identity_received(&mut self, index: usize, producer: Producer) {
        let instance = &mut self.transactions.instances[index];
        let previous = instance.producer.replace(producer);
        if previous.is_some_and(|it| it.id != producer.id) {
            self.check
                .counts
                .count("transactions: changes of the producer id");
        }
        if previous != Some(producer) {
            instance.sequences.clear();
            instance.connection = instance.connection.map(|(broker, _)| (broker, None));
        }
        if let (&Step::End(outcome), Some(number)) = (&instance.steps[0], instance.transaction) {
            let is_committed = outcome == TransactionOutcome::Commit;
            let has_faults = self.phase == Phase::Faults;
            let copied = self.transactions.ledger.transactions[number]
                .copied
                .as_ref();
            instance.position = copied
                .filter(|_| is_committed && has_faults)
                .map(|it| it.end);
            instance.has_recovered |= is_committed && !has_faults;
            self.check_outcome(number, outcome, "its producer");
        }
    }

    fn on_step_failed(&mut self, index: usize, error: TransactionError) {
        let version = self.version(index);
        let instance = &mut self.transactions.instances[index];
        match (error, &instance.steps[0]) {
            (TransactionError::StillEnding, _) => self.retry_step(index),
            (TransactionError::Unavailable | TransactionError::StaleEnd, _) => {
                instance.connection = None;
                self.retry_step(index);
            }
            (TransactionError::Fenced | TransactionError::UnknownProducer, _) => {
                let job = instance.job;
                self.check.counts.count("transactions: fenced producers");
                self.stop_instance(index);
                if self.transactions.jobs[job].newest == index {
                    self.start_instance(job, 100);
                }
            }
            (
                TransactionError::Aborted
                | TransactionError::RecordsLost
                | TransactionError::PartitionNotAdded
                | TransactionError::InvalidState,
                step,
            ) => {
                let (step_outcome, is_retry) = (
                    if let Step::End(it) = step {
                        Some(*it)
                    } else {
                        None
                    },
                    instance.sent_count > 1,
                );
                let number = instance.transaction.expect("a transaction is open");
                if error == TransactionError::RecordsLost {
                    let counts = &mut self.check.counts;
                    counts.count("transactions: commits rejected after a loss");
                }
                // With version 1 of the transaction protocol, a delayed `AddPartitions` may have
                // opened another transaction since the first attempt. The retry's error and the
                // producer's abort then refer to that other transaction, and say nothing about this
                // one.
                let is_ambiguous = version == Version::V1 && is_retry;
                if step_outcome.is_some() && !is_ambiguous {
                    self.check_outcome(number, TransactionOutcome::Abort, "an error");
                }
                match step_outcome {
                    Some(TransactionOutcome::Abort) => self.replace_steps(index, [Step::Init]),
                    Some(_) if is_ambiguous => self.replace_steps(index, [Step::Init]),
                    _ => self.abort_after_error(index),
                }
            }
            (_, step) => panic!("{step:?} fails: {error}"),
        }
    }
}
