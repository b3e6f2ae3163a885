//! Simulates a client of `ProduceRecords`, and runs the broker's production code for each call. The
//! client repeats a request on random brokers until a response arrives. The partition's history
//! checks that no batch is stored twice. This module checks that a repeated record goes to the same
//! partition as before.

use std::collections::BTreeMap;

use bytes::Bytes;
use headwater_core::ids::{PartitionIdx, ProducerId};
use headwater_core::names::TopicName;
use headwater_core::produce::{CursorMismatch, Part, ProduceCursor};
use headwater_core::replica::Rejection;
use headwater_record::{Batch, Offset};

use super::producer::{DELIVERY_TIMEOUT_MS, REQUEST_TIMEOUT_MS};
use super::{BatchId, BatchSource, ProduceRequest, ProduceResponse};
use crate::cluster::network::Message;
use crate::cluster::simulation::{Event, Phase, Simulation};

/// The number that identifies this client in its batches, until the first disaster. The client's
/// number increases by 1 with each disaster. All other producers have lower numbers.
pub(super) const FIRST_NUMBER: usize = 1 << 19;
const RESPONSE_LOST_PER_MILLE: u64 = 250;

pub(in crate::cluster) struct CursorProducer {
    source: BatchSource,
    /// The topic of the next request, and the cursor (the client's opaque producer state) to send
    /// with it.
    cursor: Option<(TopicName, Bytes)>,
    request: Option<PendingRequest>,
}

struct PendingRequest {
    keys: Vec<Option<Bytes>>,
    created_ms: u64,
    /// The batches that the request is split into. Empty until the request is first sent to a
    /// broker.
    batches: Vec<(Part, (BatchId, Batch))>,
    call: Option<Call>,
}

/// A call that a broker is serving.
struct Call {
    number: u64,
    timeout_ms: u64,
    next_cursor: Bytes,
    acknowledged: BTreeMap<BatchId, (ProduceRequest, Offset)>,
}

impl CursorProducer {
    pub(in crate::cluster) fn is_waiting(&self) -> bool {
        self.request.is_some()
    }

    /// Gives up the request and the cursor, as after an error that is not retriable.
    fn reset(&mut self) {
        self.cursor = None;
        self.request = None;
    }
}

impl Simulation {
    pub(in crate::cluster) fn add_cursor_producer(&mut self) {
        let number = FIRST_NUMBER + self.disasters.count;
        self.cursor_producer = Some(CursorProducer {
            source: self.new_batch_source(number),
            cursor: None,
            request: None,
        });
        self.schedule(0, Event::ProduceRecords);
    }

    pub(in crate::cluster) fn step_cursor_producer(&mut self) {
        let Some(mut producer) = self.cursor_producer.take() else {
            return;
        };
        let is_expired = |it: &PendingRequest| self.now_ms >= it.created_ms + DELIVERY_TIMEOUT_MS;
        if producer.request.as_ref().is_some_and(is_expired) || self.rng.per_mille(10) {
            producer.reset();
        }
        if producer.cursor.is_none() {
            producer.cursor = self.open_cursor();
        }
        if producer.cursor.is_some() && self.phase <= Phase::Settling {
            producer.request.get_or_insert_with(|| self.new_records());
        }
        self.send_records(&mut producer);
        self.cursor_producer = Some(producer);
        let delay_ms = self.rng.within(100, 500);
        self.schedule(delay_ms, Event::ProduceRecords);
    }

    fn open_cursor(&mut self) -> Option<(TopicName, Bytes)> {
        let image = self.check.image.clone();
        let index = self.rng.below(image.topics().count() as u64);
        let topic = image.topics().nth(index as usize)?;
        let cursor = ProduceCursor::new(ProducerId(self.next_id() as i64), topic);
        Some((topic.name.clone(), cursor.to_bytes()))
    }

    fn new_records(&mut self) -> PendingRequest {
        let count = self.rng.within(1, self.scenario.batch_records_max);
        let key = |_| {
            let number = self.rng.below(20);
            (number > 3).then(|| number.to_string().into())
        };
        PendingRequest {
            keys: (0..count).map(key).collect(),
            created_ms: self.now_ms,
            batches: Vec::new(),
            call: None,
        }
    }

    /// Starts a call on a random broker, unless one is in flight.
    fn send_records(&mut self, producer: &mut CursorProducer) -> Option<()> {
        let request = producer.request.as_mut()?;
        let (name, cursor) = producer.cursor.as_ref()?;
        request.call.take_if(|call| call.timeout_ms <= self.now_ms);
        if request.call.is_some() {
            return None;
        }
        let cursor = ProduceCursor::from_bytes(cursor).expect("a broker has made the cursor");
        let broker = self.random_machine();
        let image = self.metadata(broker)?.image.clone();
        let is_deleted = cursor.topic(&self.check.image, name).is_err();
        let topic = match cursor.topic(&image, name) {
            _ if is_deleted => {
                producer.reset();
                return None;
            }
            Ok(topic) => topic,
            Err(CursorMismatch::StaleImage) => return None,
            Err(mismatch) => panic!("{broker} rejects a cursor of {name}: {mismatch:?}"),
        };
        let keys = request.keys.iter().map(Option::as_deref);
        let (parts, mut next) = cursor.plan(topic, None, keys);
        let rack = self.scenario.rack(0);
        let rack = Some(rack.as_str()).filter(|it| !it.is_empty());
        next.choose_keyless_partition(&image, topic, rack);
        if request.batches.is_empty() {
            let create = |part: &Part| {
                let count = part.indexes.len() as u64;
                let batch = producer.source.create(part.producer, count, self.now_ms);
                (part.clone(), batch)
            };
            request.batches = parts.iter().map(create).collect();
        }
        assert!(
            parts.iter().eq(request.batches.iter().map(|it| &it.0)),
            "a repeated request to {name} has other batches: {parts:?}"
        );
        let number = self.next_id();
        for (part, batch) in &request.batches {
            let key = topic.id.partition(PartitionIdx(part.partition));
            self.check.history(key).allow_resume(&batch.1);
            let append = ProduceRequest::with_cursor(key, batch.clone(), number);
            self.send_request(broker, 0, Message::Produce(append));
        }
        request.call = Some(Call {
            number,
            timeout_ms: self.now_ms + REQUEST_TIMEOUT_MS,
            next_cursor: next.to_bytes(),
            acknowledged: BTreeMap::new(),
        });
        Some(())
    }

    pub(super) fn on_records_response(&mut self, response: ProduceResponse) -> Option<()> {
        let producer = self.cursor_producer.as_mut()?;
        let append = response.request;
        let request = producer.request.as_mut()?;
        let mut call = request.call.take_if(|call| call.number == append.attempt)?;
        let offset = match response.result {
            Ok(offset) => offset,
            Err(
                rejection @ (Rejection::OutOfOrder { .. }
                | Rejection::UnknownProducer
                | Rejection::Fenced { .. }),
            ) => panic!("{:?} has a cursor, but is rejected: {rejection}", append.id),
            // Drop the failed call. The client will repeat its request.
            Err(_) => return None,
        };
        call.acknowledged.insert(append.id, (append, offset));
        if call.acknowledged.len() < request.batches.len() {
            request.call = Some(call);
        } else if self.rng.per_mille(RESPONSE_LOST_PER_MILLE) {
            self.check
                .counts
                .count("cursor requests whose response was lost");
        } else {
            producer.cursor.as_mut()?.1 = call.next_cursor;
            producer.request = None;
            self.check.counts.count("cursor requests");
            for (append, offset) in call.acknowledged.into_values() {
                self.check
                    .history(append.key)
                    .check_order(append.id, offset);
            }
        }
        Some(())
    }
}
