//! Producers. Idempotent ones retry until they know the outcome or time out. Plain ones retry only
//! what was certainly not stored.

use std::collections::VecDeque;

use bytes::Bytes;
use headwater_core::ids::BrokerId;
use headwater_core::replica::{Acks, Append, DuplicateMatch, PipelinePosition, Rejection, Ticket};
use headwater_log::PartitionKey;
use headwater_record::{Batch, BatchBuilder, Compression, Offset, ProducerIdentity, Record};

use crate::cluster::network::Message;
use crate::cluster::simulation::{Event, Simulation};
use crate::process::WALL_MS;

/// Request timeout.
const REQUEST_MS: u64 = 1_500;
/// Delivery timeout of a record.
const DELIVERY_MS: u64 = 20_000;

/// Sequence of a Kafka producer that outlived an earlier topic of the same name.
const RESUMED_SEQUENCE: i32 = 1_000;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Grpc,
    /// Resumes at any sequence if the leader does not know the producer.
    Kafka,
    /// Takes a new id whenever all its batches are acknowledged.
    ShortLived,
}

/// Writes to one partition.
pub(in crate::cluster) struct Producer {
    number: usize,
    kind: Kind,
    pub(in crate::cluster) key: PartitionKey,
    acks: Acks,
    /// The producer id for deduplication, or `None` for a plain producer.
    id: Option<i64>,
    next_sequence: i32,
    next_record: u64,
    /// Maximum batches in flight.
    batches_max: usize,
    pause_ms: u64,
    sent: VecDeque<Sent>,
    /// The presumed leader.
    asks: BrokerId,
    /// Arrival time of the last request.
    arrives_ms: u64,
    attempts: u64,
    pause_until_ms: u64,
}

/// A batch whose outcome is pending.
struct Sent {
    batch: Batch,
    /// Number of its first record.
    first: u64,
    created_ms: u64,
    attempt: Option<Attempt>,
    was_rejected: bool,
}

#[derive(Clone, Copy)]
struct Attempt {
    number: u64,
    sent_ms: u64,
    /// Whether all earlier batches were acknowledged.
    was_first: bool,
}

#[derive(Clone)]
pub(in crate::cluster) struct Produce {
    pub(in crate::cluster) producer: usize,
    pub(in crate::cluster) key: PartitionKey,
    pub(in crate::cluster) acks: Acks,
    pub(in crate::cluster) batch: Batch,
    pub(in crate::cluster) first: u64,
    attempt: u64,
    pipeline: PipelinePosition,
}

pub(in crate::cluster) struct Produced {
    pub(in crate::cluster) by: BrokerId,
    pub(in crate::cluster) produce: Produce,
    pub(in crate::cluster) result: Result<Offset, Rejection>,
    /// The leader, as far as the broker knows.
    pub(in crate::cluster) leader: Option<BrokerId>,
}

impl Produce {
    pub(in crate::cluster) fn append(&self, ticket: Ticket) -> Append {
        Append {
            ticket,
            batch: self.batch.clone(),
            acks: self.acks,
            expected_offset: None,
            order: None,
            duplicate_match: match self.pipeline {
                PipelinePosition::Unknown => DuplicateMatch::SameBytes,
                _ => DuplicateMatch::SameSequences,
            },
            pipeline: self.pipeline,
        }
    }
}

/// Identifies a batch by its producer and the number of its first record.
pub(in crate::cluster) fn batch_name(batch: &Batch) -> (u64, u64) {
    let first = batch.iter_records(1 << 20).expect("it is well").next();
    let record = first.expect("it has records").expect("it is well").record;
    let value = record.value.expect("it was given one");
    let number = |at: usize| u64::from_be_bytes(value[at..at + 8].try_into().expect("8 bytes"));
    (number(0), number(8))
}

impl Producer {
    /// Builds a batch of the next records.
    fn batch(&mut self, now_ms: u64, count: u64) -> Sent {
        let mut builder = BatchBuilder::new(Compression::None);
        if let Some(id) = self.id {
            builder = builder.producer(ProducerIdentity {
                id,
                epoch: 0,
                base_sequence: self.next_sequence,
            });
        }
        let first = self.next_record;
        for number in first..first + count {
            let mut value = (self.number as u64).to_be_bytes().to_vec();
            value.extend(number.to_be_bytes());
            let record = Record {
                value: Some(Bytes::from(value)),
                timestamp_ms: WALL_MS.saturating_add_unsigned(now_ms),
                ..Record::default()
            };
            builder.push(&record).expect("it is small");
        }
        self.next_record += count;
        self.next_sequence += count as i32;
        Sent {
            batch: builder.build().expect("it has records"),
            first,
            created_ms: now_ms,
            attempt: None,
            was_rejected: false,
        }
    }

    /// Abandons the batches in flight and continues under a new producer id.
    fn reinitialize(&mut self, next_id: i64) {
        self.sent.clear();
        self.next_sequence = 0;
        self.id = self.id.map(|_| next_id);
    }
}

impl Simulation {
    pub(in crate::cluster) fn add_producer(&mut self, key: PartitionKey) {
        let number = self.producers.len();
        let is_plain = self.rng.below(3) == 0;
        let acks = match self.rng.below(5) {
            0 => Acks::Leader,
            _ => Acks::All,
        };
        let kind = [Kind::Grpc, Kind::Kafka, Kind::ShortLived][number % 3];
        let producer = Producer {
            number,
            kind,
            key,
            acks,
            id: (!is_plain).then(|| self.check.counts.next_producer_id()),
            next_sequence: match kind {
                Kind::Kafka => RESUMED_SEQUENCE,
                Kind::Grpc | Kind::ShortLived => 0,
            },
            next_record: 0,
            batches_max: if is_plain {
                1
            } else {
                self.rng.within(1, 6) as usize
            },
            pause_ms: self.rng.within(20, 150),
            sent: VecDeque::new(),
            asks: self.any_broker(),
            arrives_ms: 0,
            attempts: 0,
            pause_until_ms: 0,
        };
        self.producers.push(producer);
        self.after(0, Event::Produce(number));
    }

    /// Steps a producer: applies timeouts, builds a batch and sends what is due.
    pub(in crate::cluster) fn produce(&mut self, number: usize) {
        let (now_ms, other) = (self.now_ms, self.any_broker());
        let (count, is_quiet) = (self.rng.within(1, 8), self.is_quiet);
        let producer = &mut self.producers[number];
        if self.check.image.partition(producer.key).is_none() {
            // The topic was deleted.
            return producer.sent.clear();
        }
        let is_old = |sent: &Sent| now_ms >= sent.created_ms + DELIVERY_MS;
        let is_done = producer.kind == Kind::ShortLived && producer.sent.is_empty();
        if is_done || producer.sent.front().is_some_and(is_old) {
            producer.reinitialize(self.check.counts.next_producer_id());
        }
        let is_lost = |sent: &Sent| {
            let attempt = sent.attempt;
            attempt.is_some_and(|attempt| now_ms >= attempt.sent_ms + REQUEST_MS)
        };
        if producer.sent.iter().any(is_lost) {
            producer.asks = other;
            match producer.id {
                Some(_) => producer
                    .sent
                    .iter_mut()
                    .for_each(|sent| sent.attempt = None),
                None => producer.sent.clear(),
            }
        }
        if producer.sent.len() < producer.batches_max && !is_quiet {
            let batch = producer.batch(now_ms, count);
            producer.sent.push_back(batch);
        }
        if now_ms >= producer.pause_until_ms {
            self.send_batches(number);
        }
        let pause_ms = self.producers[number].pause_ms;
        self.after(pause_ms, Event::Produce(number));
    }

    fn send_batches(&mut self, number: usize) {
        for at in 0..self.producers[number].sent.len() {
            let producer = &mut self.producers[number];
            let sent = &mut producer.sent[at];
            if sent.attempt.is_some() {
                continue;
            }
            producer.attempts += 1;
            let attempt = producer.attempts;
            sent.attempt = Some(Attempt {
                number: attempt,
                sent_ms: self.now_ms,
                was_first: at == 0,
            });
            let pipeline = match (producer.kind, at) {
                (Kind::Grpc | Kind::ShortLived, _) => PipelinePosition::Unknown,
                (Kind::Kafka, 0) if sent.was_rejected => PipelinePosition::Resent,
                (Kind::Kafka, 0) => PipelinePosition::First,
                (Kind::Kafka, _) => PipelinePosition::Behind,
            };
            if let (Kind::Kafka, 0) = (producer.kind, at) {
                self.check.may_resume(producer.key, &sent.batch);
            }
            let produce = Produce {
                pipeline,
                producer: number,
                key: producer.key,
                acks: producer.acks,
                batch: sent.batch.clone(),
                first: sent.first,
                attempt,
            };
            let (asks, arrives_ms) = (producer.asks, producer.arrives_ms);
            let arrives_ms = self.ask(asks, arrives_ms, Message::Produce(produce));
            self.producers[number].arrives_ms = arrives_ms;
        }
    }

    pub(in crate::cluster) fn produced(&mut self, produced: Produced) {
        let (now_ms, other) = (self.now_ms, self.any_broker());
        let Produced {
            by,
            produce,
            result,
            leader,
        } = produced;
        let producer = &mut self.producers[produce.producer];
        let Some(at) = producer
            .sent
            .iter()
            .position(|sent| sent.first == produce.first)
        else {
            return;
        };
        let attempt = producer.sent[at].attempt;
        let attempt = attempt.filter(|attempt| attempt.number == produce.attempt);
        match (result, attempt) {
            (Ok(offset), _) => {
                producer.sent.remove(at);
                return self.check.heard(&produce, offset);
            }
            // The response is stale. The newer attempt gets its own.
            (Err(_), None) => return,
            (Err(Rejection::OutcomeUnknown), _) if producer.id.is_none() => {
                producer.sent.remove(at);
            }
            (Err(Rejection::UnknownProducer), _) if producer.kind == Kind::Kafka => {
                producer.sent[at].attempt = None;
                producer.sent[at].was_rejected = true;
            }
            (Err(Rejection::NotLeader), _) => {
                producer.asks = leader.filter(|leader| *leader != by).unwrap_or(other);
                producer.sent[at].attempt = None;
            }
            (
                Err(
                    Rejection::OutOfOrder { .. }
                    | Rejection::UnknownProducer
                    | Rejection::SequenceReused { .. }
                    | Rejection::Fenced { .. },
                ),
                Some(Attempt {
                    was_first: true, ..
                }),
            ) => producer.reinitialize(self.check.counts.next_producer_id()),
            (Err(_), _) => producer.sent[at].attempt = None,
        }
        producer.pause_until_ms = now_ms + 50;
    }

    /// Whether no producer has a pending batch.
    pub(in crate::cluster) fn all_produced(&self) -> bool {
        self.producers
            .iter()
            .all(|producer| producer.sent.is_empty())
    }
}
