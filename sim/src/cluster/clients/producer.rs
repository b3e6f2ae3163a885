//! Producers. Idempotent ones retry until they know the outcome or time out. Plain ones retry only
//! what was certainly not stored.

use std::collections::VecDeque;

use headwater_core::replica::{
    Acks, Append, DuplicateMatch, Order, Origin, Outcome, PipelinePosition, Rejection,
    TransactionRole,
};
use headwater_core::step::Ticket;
use headwater_core::transaction::TransactionRef;
use headwater_log::PartitionKey;
use headwater_record::{Batch, Offset, ProducerIdentity};

use super::Response;
use super::records::{BatchId, BatchSource};
use super::window::ProduceStream;
use crate::cluster::machine::MachineId;
use crate::cluster::network::Message;
use crate::cluster::process::StreamWindow;
use crate::cluster::simulation::{Event, Phase, Simulation};

pub(super) const REQUEST_TIMEOUT_MS: u64 = 1_500;
pub(super) const DELIVERY_TIMEOUT_MS: u64 = 20_000;
const RETRY_BACKOFF_MS: u64 = 50;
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
    kind: Kind,
    pub(in crate::cluster) key: PartitionKey,
    acks: Acks,
    /// The producer id for deduplication, or `None` for a plain producer.
    id: Option<i64>,
    next_sequence: i32,
    in_flight_max: usize,
    batch_records_max: u64,
    interval_ms: u64,
    /// The producer creates batches during the first part of each period.
    busy_and_period_ms: (u64, u64),
    created_ms: u64,
    pending: VecDeque<PendingBatch>,
    /// The presumed leader.
    broker: MachineId,
    /// The only broker that the producer reaches, unless it connects to leaders directly.
    pub(in crate::cluster) proxy: Option<MachineId>,
    /// Set for a gRPC producer behind a proxy. Its windows keep even a plain producer's batches in
    /// order.
    stream: Option<ProduceStream>,
    /// Arrival time of the last request.
    last_arrival_ms: u64,
    backoff_until_ms: u64,
    source: BatchSource,
}

struct PendingBatch {
    id: BatchId,
    batch: Batch,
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
pub(in crate::cluster) struct ProduceRequest {
    pub(in crate::cluster) id: BatchId,
    pub(in crate::cluster) key: PartitionKey,
    pub(in crate::cluster) acks: Acks,
    pub(in crate::cluster) batch: Batch,
    pub(in crate::cluster) attempt: u64,
    pipeline: PipelinePosition,
    duplicate_match: DuplicateMatch,
    pub(in crate::cluster) is_direct: bool,
    pub(in crate::cluster) window: Option<StreamWindow>,
    /// Set by the broker that receives the client's stream.
    pub(in crate::cluster) order: Option<Order>,
    pub(in crate::cluster) transaction: Option<TransactionRef>,
}

pub(in crate::cluster) struct ProduceResponse {
    pub(in crate::cluster) request: ProduceRequest,
    pub(in crate::cluster) result: Result<Offset, Rejection>,
    leader_hint: Option<MachineId>,
}

impl ProduceRequest {
    pub(in crate::cluster) fn transactional(
        key: PartitionKey,
        (id, batch): (BatchId, Batch),
        transaction: TransactionRef,
    ) -> ProduceRequest {
        ProduceRequest {
            id,
            key,
            acks: Acks::All,
            batch: batch.with_transactional(true),
            attempt: 0,
            pipeline: PipelinePosition::Unknown,
            duplicate_match: DuplicateMatch::SameBytes,
            is_direct: true,
            window: None,
            order: None,
            transaction: Some(transaction),
        }
    }

    pub(super) fn with_cursor(
        key: PartitionKey,
        (id, batch): (BatchId, Batch),
        attempt: u64,
    ) -> ProduceRequest {
        ProduceRequest {
            id,
            key,
            acks: Acks::All,
            batch,
            attempt,
            pipeline: PipelinePosition::Resent,
            duplicate_match: DuplicateMatch::SameBytes,
            is_direct: false,
            window: None,
            order: None,
            transaction: None,
        }
    }

    pub(in crate::cluster) fn to_append(&self) -> Append {
        Append {
            ticket: Ticket(0),
            batch: self.batch.clone(),
            acks: self.acks,
            expected_offset: None,
            origin: Origin::Local,
            order: self.order,
            duplicate_match: self.duplicate_match,
            pipeline: self.pipeline,
            transaction: self.transaction.clone().map(TransactionRole::Records),
        }
    }
}

impl Producer {
    pub(in crate::cluster) fn is_waiting(&self) -> bool {
        !self.pending.is_empty()
    }

    pub(in crate::cluster) fn abandon_batches(&mut self) {
        self.pending.clear();
    }

    fn is_busy(&self, now_ms: u64) -> bool {
        let (busy_ms, period_ms) = self.busy_and_period_ms;
        (now_ms - self.created_ms) % period_ms < busy_ms
    }

    pub(in crate::cluster) fn next_identity(&self) -> Option<ProducerIdentity> {
        self.id.map(|id| ProducerIdentity {
            id,
            epoch: 0,
            base_sequence: self.next_sequence,
        })
    }

    fn create_batch(&mut self, now_ms: u64, record_count: u64) {
        let identity = self.next_identity();
        let (id, batch) = self.source.create(identity, record_count, now_ms);
        self.next_sequence += record_count as i32;
        self.pending.push_back(PendingBatch {
            id,
            batch,
            created_ms: now_ms,
            attempt: None,
            was_rejected: false,
        });
    }

    /// Abandons the pending batches and continues under a new producer id.
    fn reinitialize(&mut self, id: u64) {
        self.pending.clear();
        self.next_sequence = 0;
        self.stream.iter_mut().for_each(ProduceStream::break_window);
        self.id = self.id.map(|_| id as i64);
    }
}

impl Simulation {
    pub(super) fn add_producer(&mut self, key: PartitionKey) {
        let (index, is_plain) = (self.producers.len(), self.rng.below(3) == 0);
        let kind = *self
            .rng
            .choose(&[Kind::Grpc, Kind::Kafka, Kind::ShortLived]);
        let busy_ms = self.rng.within(1_000, 6_000);
        let is_bursty = self.rng.per_mille(self.scenario.idle_per_mille);
        let idle_ms = if is_bursty {
            self.rng.within(5_000, self.scenario.idle_ms_max)
        } else {
            0
        };
        let proxy = self.choose_proxy();
        let has_stream = proxy.is_some() && kind != Kind::Kafka;
        let records_max = self.scenario.batch_records_max;
        let producer = Producer {
            proxy,
            stream: has_stream.then(ProduceStream::default),
            kind,
            key,
            acks: *self.rng.choose(&[
                Acks::None,
                Acks::Leader,
                Acks::Leader,
                Acks::All,
                Acks::All,
                Acks::All,
                Acks::All,
                Acks::All,
            ]),
            id: (!is_plain).then(|| self.next_id() as i64),
            next_sequence: if kind == Kind::Kafka {
                RESUMED_SEQUENCE
            } else {
                0
            },
            in_flight_max: if is_plain && !has_stream {
                1
            } else {
                self.rng.within(1, 5) as usize
            },
            batch_records_max: *self.rng.choose(&[1, records_max, records_max]),
            interval_ms: self.rng.within(40, 250),
            busy_and_period_ms: (busy_ms, busy_ms + idle_ms),
            created_ms: self.now_ms,
            pending: VecDeque::new(),
            broker: self.random_machine(),
            last_arrival_ms: 0,
            backoff_until_ms: 0,
            source: self.new_batch_source(index),
        };
        self.producers.push(producer);
        self.schedule(0, Event::Produce(index));
    }

    /// Applies timeouts, creates a batch and sends what is due.
    pub(in crate::cluster) fn step_producer(&mut self, index: usize) {
        let (now_ms, other, new_id) = (self.now_ms, self.random_machine(), self.next_id());
        let proxy = self.current_proxy(self.producers[index].proxy, other);
        let producer = &mut self.producers[index];
        producer.proxy = proxy;
        if self.check.image.partition(producer.key).is_none() {
            return producer.pending.clear();
        }
        let is_expired = |it: &PendingBatch| now_ms >= it.created_ms + DELIVERY_TIMEOUT_MS;
        let is_done = producer.kind == Kind::ShortLived && producer.pending.is_empty();
        if is_done || producer.pending.front().is_some_and(is_expired) {
            producer.reinitialize(new_id);
        }
        let mut attempts = producer.pending.iter().filter_map(|it| it.attempt);
        if attempts.any(|attempt| now_ms >= attempt.sent_ms + REQUEST_TIMEOUT_MS) {
            producer.broker = other;
            producer
                .stream
                .iter_mut()
                .for_each(ProduceStream::disconnect);
            match producer.id {
                Some(_) => producer.pending.iter_mut().for_each(|it| it.attempt = None),
                None => producer.pending.clear(),
            }
        }
        let is_busy = match self.phase {
            Phase::Faults => producer.is_busy(now_ms),
            Phase::Settling => true,
            Phase::Draining | Phase::Rebuilding => false,
        };
        if is_busy && producer.pending.len() < producer.in_flight_max {
            producer.create_batch(now_ms, self.rng.within(1, producer.batch_records_max));
        }
        let (key, interval_ms) = (producer.key, producer.interval_ms);
        let will_pause = is_busy && !producer.is_busy(now_ms + interval_ms);
        if now_ms >= producer.backoff_until_ms {
            self.send_batches(index);
        }
        if will_pause {
            let replicas = self.check.image.partition(key).map(|it| it.isr.clone());
            self.trigger_fault(200, &replicas.unwrap_or_default());
        }
        self.schedule(interval_ms, Event::Produce(index));
    }

    fn send_batches(&mut self, index: usize) {
        let proxy = self.producers[index].proxy;
        let process = proxy.and_then(|it| Some(self.process(it)?.id));
        let producer = &mut self.producers[index];
        let is_idle = producer.pending.iter().all(|it| it.attempt.is_none());
        let window = producer
            .stream
            .as_mut()
            .map(|it| it.window(process, is_idle));
        if window.is_some_and(|it| it.is_none()) {
            return;
        }
        for position in 0..self.producers[index].pending.len() {
            let number = self.next_id();
            let producer = &mut self.producers[index];
            let pending = &mut producer.pending[position];
            if pending.attempt.is_some() {
                continue;
            }
            pending.attempt = Some(Attempt {
                number,
                sent_ms: self.now_ms,
                was_first: position == 0,
            });
            let pipeline = match (producer.kind, position) {
                (Kind::Grpc | Kind::ShortLived, _) => PipelinePosition::Unknown,
                (Kind::Kafka, 0) if pending.was_rejected => PipelinePosition::Resent,
                (Kind::Kafka, 0) => PipelinePosition::First,
                (Kind::Kafka, _) => PipelinePosition::Behind,
            };
            if let (Kind::Kafka, 0) = (producer.kind, position) {
                self.check
                    .history(producer.key)
                    .allow_resume(&pending.batch);
            }
            let request = Message::Produce(ProduceRequest {
                id: pending.id,
                key: producer.key,
                acks: producer.acks,
                batch: pending.batch.clone(),
                attempt: number,
                is_direct: proxy.is_none(),
                window: window.flatten(),
                order: None,
                pipeline,
                duplicate_match: match producer.kind {
                    Kind::Kafka => DuplicateMatch::SameSequences,
                    Kind::Grpc | Kind::ShortLived => DuplicateMatch::SameBytes,
                },
                transaction: None,
            });
            let (broker, after_ms) = (proxy.unwrap_or(producer.broker), producer.last_arrival_ms);
            self.producers[index].last_arrival_ms = self.send_request(broker, after_ms, request);
        }
    }

    /// Checks the outcome of an append on the leader.
    pub(in crate::cluster) fn on_appended(
        &mut self,
        id: MachineId,
        request: &ProduceRequest,
        result: Result<Outcome, Rejection>,
    ) -> Result<Offset, Rejection> {
        let result = result.map(|outcome| match outcome {
            Outcome::Appended { appended, .. } => appended.base_offset,
            other => panic!("an append of records returns {other:?}"),
        });
        if let Ok(offset) = result {
            self.check_append(id, request, offset);
        }
        result
    }

    pub(in crate::cluster) fn respond_to_producer(
        &mut self,
        id: MachineId,
        request: ProduceRequest,
        result: Result<Offset, Rejection>,
    ) {
        let response = ProduceResponse {
            leader_hint: self.leader_hint(id, request.key),
            request,
            result,
        };
        self.respond_to_client(Response::Produce(response));
    }

    fn check_append(&mut self, id: MachineId, request: &ProduceRequest, offset: Offset) {
        let (key, process) = (
            request.key,
            self.process(id).expect("the process is running"),
        );
        let has_lease = process.session.has_lease(process.clock.now().monotonic_ms);
        let is_safe = has_lease || request.acks == Acks::All;
        assert!(
            is_safe,
            "{id} acknowledges {offset} of {key:?} without a lease"
        );
        let (process, serving) = (process.id, process.serving.as_ref());
        let state = serving.and_then(|serving| serving.replicas.state(key));
        self.note(format_args!(
            "{process} acknowledges {:?} at {offset}",
            request.id
        ));
        if let Some(epoch) = state.and_then(|state| state.leading_epoch)
            && self.check.image.partition(key).is_some()
        {
            let history = self.check.history(key);
            history.check_acknowledgement((process, epoch), request, offset);
        }
    }

    pub(super) fn on_produce_response(&mut self, response: ProduceResponse) {
        let (other, new_id, request) = (self.random_machine(), self.next_id(), response.request);
        let producer = &mut self.producers[request.id.producer];
        let Some(position) = producer.pending.iter().position(|it| it.id == request.id) else {
            return;
        };
        let pending = &mut producer.pending[position];
        let attempt = pending.attempt.filter(|it| it.number == request.attempt);
        let rejection = match (response.result, attempt) {
            (Ok(offset), _) => {
                producer.pending.remove(position);
                let record_count = request.batch.header().record_count.into();
                self.check
                    .counts
                    .count_many("acknowledged records", record_count);
                if request.acks == Acks::All {
                    self.check
                        .history(request.key)
                        .check_order(request.id, offset);
                }
                return;
            }
            // The response is stale. The newer attempt gets its own.
            (Err(_), None) => return,
            (Err(rejection), Some(_)) => rejection,
        };
        pending.attempt = None;
        producer
            .stream
            .iter_mut()
            .for_each(ProduceStream::break_window);
        producer.backoff_until_ms = self.now_ms + RETRY_BACKOFF_MS;
        match rejection {
            Rejection::OutcomeUnknown if producer.id.is_none() => producer.pending.clear(),
            Rejection::UnknownProducer if producer.kind == Kind::Kafka => {
                pending.was_rejected = true
            }
            Rejection::OutOfOrder { .. }
            | Rejection::UnknownProducer
            | Rejection::SequenceReused { .. }
            | Rejection::Fenced { .. } => {
                if attempt.is_some_and(|it| it.was_first) {
                    producer.reinitialize(new_id);
                }
            }
            Rejection::NotLeader => producer.broker = response.leader_hint.unwrap_or(other),
            // Clients refresh their metadata after other errors too.
            _ => producer.broker = response.leader_hint.unwrap_or(producer.broker),
        }
    }
}
