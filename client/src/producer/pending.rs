//! Tracks a batch from the time that its first record is added until each record has an outcome.

use std::ops::Range;
use std::sync::Arc;

use tokio::sync::oneshot;

use super::delivery::{BatchDelivery, Outcome, Outcomes, Part};
use super::failures::Caller;
use crate::error::Error;

#[derive(Debug)]
pub(super) struct PendingBatch {
    pub(super) queue: usize,
    pub(super) delivery: BatchDelivery,
    pub(super) reserved_bytes: usize,
    /// Identifies the producer that added the last record. See `State::owner`.
    pub(super) owner: u64,
    records: u32,
    /// The task that sent each range of records.
    callers: Vec<(Range<u32>, Caller)>,
    parts: Vec<Part>,
    resolved_records: u32,
    outcome_sender: oneshot::Sender<Outcomes>,
}

impl PendingBatch {
    pub(super) fn new(queue: usize) -> PendingBatch {
        let (outcome_sender, delivery) = BatchDelivery::channel();
        PendingBatch {
            queue,
            delivery,
            reserved_bytes: 0,
            owner: 0,
            records: 0,
            callers: Vec::new(),
            parts: Vec::new(),
            resolved_records: 0,
            outcome_sender,
        }
    }

    pub(super) fn add_records(&mut self, count: u32, caller: Caller) {
        let start = self.records;
        self.records += count;
        match self.callers.last_mut() {
            Some((run, last)) if *last == caller => run.end = self.records,
            _ => self.callers.push((start..self.records, caller)),
        }
    }

    pub(super) fn records(&self) -> u32 {
        self.records
    }

    /// Returns the callers that sent these records, each with the number of records that it sent.
    pub(super) fn callers(&self, records: Range<u32>) -> impl Iterator<Item = (Caller, u64)> {
        let first = self
            .callers
            .partition_point(|(run, _)| run.end <= records.start);
        self.callers[first..]
            .iter()
            .take_while(move |(run, _)| run.start < records.end)
            .map(move |(run, caller)| {
                let count = run.end.min(records.end) - run.start.max(records.start);
                (*caller, count.into())
            })
    }

    /// Stores the outcome of some records. Returns whether all records have one.
    pub(super) fn resolve(&mut self, records: Range<u32>, outcome: Outcome) -> bool {
        self.resolved_records += records.end - records.start;
        self.parts.push(Part { records, outcome });
        self.resolved_records == self.records
    }

    /// Fails the records without an outcome, and returns their number.
    pub(super) fn abandon(&mut self) -> u32 {
        let count = self.records - self.resolved_records;
        let mut resolved: Vec<_> = self.parts.iter().map(|it| it.records.clone()).collect();
        resolved.sort_by_key(|records| records.start);
        resolved.push(self.records..self.records);
        let mut start = 0;
        for records in resolved {
            if start < records.start {
                self.resolve(start..records.start, Err(Error::Closed));
            }
            start = records.end;
        }
        count
    }

    pub(super) fn parts(&self) -> &[Part] {
        &self.parts
    }

    /// Wakes the callers that wait for the records.
    pub(super) fn complete(mut self) {
        self.parts.sort_by_key(|part| part.records.start);
        // Sending cannot fail, because this batch holds a receiver of the channel in its field
        // `delivery`.
        drop(self.outcome_sender.send(Arc::from(self.parts)));
    }
}
