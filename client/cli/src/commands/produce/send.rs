//! Sends records at a rate, and counts what became of each.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use headwater_client::{Delivery, Error, Header, Producer, ProducerRecord, RecordMetadata};
use indicatif::ProgressBar;
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::caution::Caution;
use crate::failure::Outcome;
use crate::records::parsed::ParsedRecord;
use crate::records::source::Handover;
use crate::talk::Talk;

/// Deliveries that are remembered at most; the producer's own buffer bounds their bytes.
const DELIVERIES_MAX: usize = 1 << 17;

/// What a record has that does not say otherwise.
pub(crate) struct Defaults {
    /// The topic.
    pub(crate) topic: Arc<str>,
    /// `None` is by key.
    pub(crate) partition: Option<u32>,
    /// For records without one.
    pub(crate) key: Option<Bytes>,
    /// Come before the record's own.
    pub(crate) headers: Vec<Header>,
}

impl Defaults {
    fn complete(&self, record: ParsedRecord) -> ProducerRecord {
        let mut headers = self.headers.clone();
        headers.extend(record.headers);
        ProducerRecord {
            topic: self.topic.clone(),
            partition: self.partition,
            key: record.key.or_else(|| self.key.clone()),
            value: record.value,
            headers,
            timestamp_ms: record.timestamp_ms,
        }
    }
}

/// Sends and counts. Its producer has to stop after a failure.
pub(crate) struct Sender {
    producer: Producer,
    defaults: Defaults,
    /// `None` if nothing can be refused, or nobody would hear of it.
    caution: Option<Caution>,
    per_second: Option<u64>,
    bar: ProgressBar,
    talk: Talk,
    started: Instant,
    handed_over: u64,
    /// By line, in the order of the input.
    deliveries: VecDeque<(u64, Delivery)>,
    sent: Sent,
}

/// What became of the records.
#[derive(Debug, Default)]
pub(crate) struct Sent {
    /// Stored, as far as the chosen acks tell.
    pub(crate) stored: u64,
    /// Of those, the ones before the first that is missing.
    pub(crate) from_start: u64,
    /// The line in which the last of them begins.
    pub(crate) from_start_line: u64,
    /// Perhaps stored, perhaps not.
    pub(crate) unknown: u64,
    /// Of the input.
    pub(crate) bytes: u64,
    /// Stored records by partition.
    pub(crate) partitions: BTreeMap<u32, u64>,
    /// The first failure that is not the consequence of another, and the record's line.
    pub(crate) failure: Option<(u64, Error)>,
    /// From the start to the last outcome.
    pub(crate) elapsed: Duration,
}

impl Sender {
    /// `bar` counts bytes if it has a length, else records.
    pub(crate) fn new(
        producer: Producer,
        defaults: Defaults,
        caution: Option<Caution>,
        per_second: Option<u64>,
        bar: ProgressBar,
        talk: Talk,
    ) -> Sender {
        Sender {
            producer,
            defaults,
            caution,
            per_second,
            bar,
            talk,
            started: Instant::now(),
            handed_over: 0,
            deliveries: VecDeque::new(),
            sent: Sent::default(),
        }
    }

    /// Sends until the records end, one cannot be read, or one cannot be stored. May be dropped
    /// in the middle; [`Sender::settle`] then counts what was handed over.
    pub(crate) async fn pump(
        &mut self,
        handovers: &mut mpsc::Receiver<Outcome<Handover>>,
    ) -> Outcome {
        while self.sent.failure.is_none() {
            let handover = tokio::select! {
                biased;
                handover = handovers.recv() => handover,
                outcome = first_outcome(&mut self.deliveries), if !self.deliveries.is_empty() => {
                    self.count_first(outcome);
                    continue;
                }
            };
            let Some(handover) = handover else {
                return Ok(());
            };
            let handover = handover?;
            // At once, for the input may go on for ever.
            for note in handover.notes {
                self.bar.suspend(|| self.talk.note(note));
            }
            let records = handover.records.len() as u64;
            for record in handover.records {
                self.send(record).await;
                if self.sent.failure.is_some() {
                    return Ok(());
                }
            }
            self.sent.bytes += handover.bytes;
            self.bar.inc(if self.bar.length().is_some() {
                handover.bytes
            } else {
                records
            });
        }
        Ok(())
    }

    /// Waits for what is on its way, and says what became of everything. Each record has an outcome
    /// within the producer's delivery timeout.
    pub(crate) async fn settle(mut self) -> Sent {
        self.flush().await;
        self.sent.elapsed = self.started.elapsed();
        self.sent
    }

    async fn send(&mut self, record: ParsedRecord) {
        if let Some(per_second) = self.per_second {
            let due = Duration::from_secs_f64(self.handed_over as f64 / per_second as f64);
            tokio::time::sleep_until(self.started + due).await;
        }
        self.handed_over += 1;
        let line = record.line;
        let record = self.defaults.complete(record);
        let caution = self.caution.as_ref();
        let alone = caution.is_some_and(|caution| caution.may_be_refused(&record));
        if alone {
            self.flush().await;
            if self.sent.failure.is_some() {
                return;
            }
        }
        match self.producer.send(record).await {
            Ok(delivery) => self.deliveries.push_back((line, delivery)),
            Err(error) => {
                // Those before it are counted first.
                self.flush().await;
                self.sent.count(line, Err(error));
            }
        }
        if alone {
            self.flush().await;
        }
        while self.deliveries.len() > DELIVERIES_MAX {
            let outcome = first_outcome(&mut self.deliveries).await;
            self.count_first(outcome);
        }
        self.count_answered();
    }

    /// Waits until all that was sent has an outcome.
    async fn flush(&mut self) {
        // Each delivery says the same about its record.
        let _ = self.producer.flush().await;
        self.count_answered();
    }

    /// Counts the outcomes that are known, in the order of the input.
    fn count_answered(&mut self) {
        while !self.deliveries.is_empty()
            && let Some(outcome) = first_outcome(&mut self.deliveries).now_or_never()
        {
            self.count_first(outcome);
        }
    }

    fn count_first(&mut self, outcome: Result<RecordMetadata, Error>) {
        let (line, _) = self.deliveries.pop_front().expect("it has an outcome");
        if let (Some(caution), Ok(stored)) = (&mut self.caution, &outcome) {
            caution.heard(stored);
        }
        self.sent.count(line, outcome);
    }
}

/// What becomes of the first of at least one.
async fn first_outcome(
    deliveries: &mut VecDeque<(u64, Delivery)>,
) -> Result<RecordMetadata, Error> {
    let (_, delivery) = deliveries.front_mut().expect("there is one");
    delivery.await
}

impl Sent {
    /// Stored records a second.
    pub(crate) fn per_second(&self) -> u64 {
        (self.stored as f64 / self.elapsed.as_secs_f64().max(1e-6)) as u64
    }

    fn count(&mut self, line: u64, outcome: Result<RecordMetadata, Error>) {
        match outcome {
            Ok(stored) => {
                self.stored += 1;
                *self.partitions.entry(stored.partition).or_default() += 1;
                if self.failure.is_none() {
                    self.from_start += 1;
                    self.from_start_line = line;
                }
            }
            Err(error) => {
                self.unknown += u64::from(matches!(error, Error::OutcomeUnknown { .. }));
                let is_consequence = |error: &Error| matches!(error, Error::NotSent { .. });
                let known = self.failure.as_ref();
                if known.is_none_or(|(_, known)| is_consequence(known) && !is_consequence(&error)) {
                    self.failure = Some((line, error));
                }
            }
        }
    }
}
