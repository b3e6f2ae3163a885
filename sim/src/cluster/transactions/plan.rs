//! Draws the steps of an instance's next transaction.

use std::ops::Range;

use headwater_core::coordinator;
use headwater_core::groups_topic::Input;
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::metadata::Topic;
use headwater_core::transaction::limits::EPOCH_MAX;
use headwater_core::transaction::{Participant, Producer, Request, TransactionOutcome};
use headwater_log::PartitionKey;
use headwater_record::{Offset, ProducerIdentity};

use super::instance::Step;
use super::ledger::Transaction;
use super::{CopySource, Requester, Version};
use crate::cluster::clients::ProduceRequest;
use crate::cluster::simulation::{Phase, Simulation};

/// Maximum number of records that one transaction copies.
const COPIED_MAX: u64 = 12;
/// Number of epochs that are spent at a time, and the maximum that is left for transactions.
const EPOCHS_PER_ROUND: i16 = 4_000;
const EPOCHS_LEFT_MAX: u64 = 12;

impl Simulation {
    /// Gives an instance that has no steps its next ones, unless it has finished.
    pub(super) fn plan_steps(&mut self, index: usize) {
        let job = self.transactions.instances[index].job;
        if self.transactions.jobs[job].spends_epochs && self.phase == Phase::Faults {
            return self.spend_epochs(index);
        }
        let source = self.copy_source(job);
        let has_topics = !self.check.user_partitions().is_empty();
        let instance = &mut self.transactions.instances[index];
        instance.transaction = None;
        let first_position = &mut self.transactions.jobs[job].first_position;
        *first_position = first_position.or(instance.position);
        if source.is_some() && instance.position.is_none() {
            instance.steps.push_back(Step::FetchOffset);
        } else if self.phase == Phase::Draining && (instance.has_recovered || !has_topics) {
            instance.is_finished = true;
        } else if !has_topics {
            instance.steps.push_back(Step::Wait(500));
        } else {
            self.plan_transaction(index, source);
        }
    }

    /// Initialises the id many times in one step of its coordinator, and then the instance again.
    fn spend_epochs(&mut self, index: usize) {
        let (fresh_id, left) = (
            self.next_id() as i64,
            self.rng.below(EPOCHS_LEFT_MAX) as i16,
        );
        let instance = &mut self.transactions.instances[index];
        let epoch = instance.producer.take().expect("it is initialised").epoch;
        instance.steps.extend([Step::Wait(50), Step::Init]);
        let job = &mut self.transactions.jobs[instance.job];
        let count = (EPOCH_MAX - epoch - left).min(EPOCHS_PER_ROUND);
        job.spends_epochs = count == EPOCHS_PER_ROUND;
        let (id, timeout_ms) = (instance.id.clone(), job.timeout_ms);
        let partition = id.partition();
        let request = Request::Init {
            id,
            timeout_ms,
            current: None,
            fresh_id,
        };
        let broker = self.find_broker(|image| coordinator::coordinator_of(image, partition));
        for _ in 0..count {
            let request = request.clone();
            let input = |ticket| Input::Transaction { ticket, request };
            self.submit_to_coordinator(broker, partition, Requester::Detached, input);
        }
    }

    /// Returns `None` once the input is deleted.
    pub(super) fn copy_source(&self, job: usize) -> Option<CopySource> {
        let source = self.transactions.jobs[job].source.clone();
        source.filter(|it| self.check.image.partition(it.input).is_some())
    }

    fn plan_transaction(&mut self, index: usize, source: Option<CopySource>) {
        let instance = &self.transactions.instances[index];
        let job = &self.transactions.jobs[instance.job];
        let (is_v1, is_long, timeout_ms) =
            (job.version == Version::V1, job.is_long(), job.timeout_ms);
        let (producer, number) = (
            instance.producer.expect("it is initialised"),
            self.transactions.ledger.transactions.len(),
        );
        let copied = source
            .as_ref()
            .zip(instance.position)
            .map(|(source, from)| self.next_input(source, from));
        let has_faults = self.phase == Phase::Faults;
        let aborts =
            has_faults && !is_long && self.rng.per_mille(self.transaction_scenario().abort);
        let mut steps = vec![Step::Wait(self.rng.below(500))];
        for round in (0..self.rng.within(1, 3)).rev() {
            let batches = self.create_batches(index, producer);
            let ledger = &mut self.transactions.ledger;
            ledger
                .owners
                .extend(batches.iter().map(|it| (it.id, number)));
            if is_v1 {
                steps.push(Step::AddPartitions(
                    batches
                        .iter()
                        .map(|it| Participant::Partition(it.key))
                        .collect(),
                ));
            }
            let is_abandoned = aborts && round == 0 && self.rng.below(2) == 0;
            if is_abandoned && is_v1 {
                ledger.unfenced.extend(batches.iter().map(|it| it.id));
            }
            steps.push(if is_abandoned {
                Step::Abandon(batches)
            } else {
                Step::Write(batches)
            });
        }
        let mut offset_records = None;
        if let Some((source, copied)) = source
            .zip(copied.as_ref())
            .filter(|_| !aborts || self.rng.below(2) == 0)
        {
            let partition = source.group.partition(GROUPS_TOPIC_PARTITIONS);
            offset_records = Some(self.future_records(partition));
            let participant = Participant::Offsets(partition);
            steps.extend(is_v1.then(|| Step::AddPartitions(vec![participant])));
            steps.push(Step::CommitOffset(participant, copied.end));
        }
        steps.push(Step::Wait(match self.rng.below(40) {
            _ if !has_faults => 0,
            _ if is_long => self.rng.within(65_000, 130_000),
            0 => self.rng.below(2 * u64::from(timeout_ms)),
            1..8 => self.rng.below(1_000),
            _ => self.rng.below(5),
        }));
        steps.push(Step::End(if aborts {
            TransactionOutcome::Abort
        } else {
            TransactionOutcome::Commit
        }));
        let records = self.future_records(self.transactions.instances[index].id.partition());
        let instance = &mut self.transactions.instances[index];
        let transaction = Transaction::new(instance.job, records, offset_records, producer, copied);
        self.transactions.ledger.transactions.push(transaction);
        (instance.steps, instance.transaction) = (steps.into(), Some(number));
    }

    /// Returns the offsets that the next transaction copies. Its batches stand for their records.
    fn next_input(&mut self, source: &CopySource, from: Offset) -> Range<Offset> {
        let end = from.plus(self.rng.within(1, COPIED_MAX));
        from..end.min(self.check.committed_end(source.input)).max(from)
    }

    /// Picks output partitions. It mostly avoids read-only topics, because otherwise hardly any
    /// transaction would commit.
    fn output_partitions(&mut self) -> Vec<PartitionKey> {
        let all = self.check.user_partitions();
        let topics = self.check.image.topics();
        let writable = topics
            .filter(|it| !it.is_read_only)
            .flat_map(Topic::keyed_partitions);
        let writable: Vec<_> = writable.map(|(key, _)| key).collect();
        if (1..all.len()).contains(&writable.len()) && self.rng.below(6) > 0 {
            writable
        } else {
            all
        }
    }

    fn create_batches(&mut self, index: usize, producer: Producer) -> Vec<ProduceRequest> {
        let keys = self.output_partitions();
        let transaction = self.transaction_ref(index);
        let instance = &mut self.transactions.instances[index];
        let count = self.rng.within(1, 3);
        let create = |_| {
            let (key, record_count) = (*self.rng.choose(&keys), self.rng.within(1, 4));
            let sequence = instance.sequences.entry(key).or_default();
            let identity = ProducerIdentity {
                id: producer.id,
                epoch: producer.epoch,
                base_sequence: *sequence,
            };
            *sequence += record_count as i32;
            let batch = instance
                .source
                .create(Some(identity), record_count, self.now_ms);
            ProduceRequest::transactional(key, batch, transaction.clone())
        };
        (0..count).map(create).collect()
    }
}
