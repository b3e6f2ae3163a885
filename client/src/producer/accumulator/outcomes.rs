//! The outcomes of batches, and the flushes that wait for them.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::sync::Arc;

use super::{Accumulator, State};
use crate::error::Error;
use crate::producer::delivery::{BatchDelivery, Outcome, Part};
use crate::producer::failures::{Caller, FailedRecords, Report};
use crate::producer::pending::PendingBatch;
use crate::producer::queue::Ticket;

/// A flush in progress. It waits for the batches whose ids are below the field `before`.
#[derive(Debug)]
pub(in crate::producer) struct Flush {
    caller: Caller,
    before: u64,
    batches: VecDeque<CoveredBatch>,
    report: Report,
}

#[derive(Debug)]
struct CoveredBatch {
    topic: Arc<str>,
    partition: u32,
    delivery: BatchDelivery,
}

impl Flush {
    /// Waits until every record of the flushed batches is acknowledged or has failed. Cancel safe.
    pub(in crate::producer) async fn wait(&mut self) {
        while let Some(batch) = self.batches.front_mut() {
            let outcomes = poll_fn(|cx| batch.delivery.poll_outcomes(cx)).await;
            for part in outcomes.iter() {
                if let Some(failed) = failed_records(&batch.topic, batch.partition, part) {
                    self.report.add(failed);
                }
            }
            self.batches.pop_front();
        }
    }
}

impl Accumulator {
    /// Stores the outcome of the records that `ticket` tracks. Once every record of the batch has
    /// an outcome, wakes the callers that wait for the batch, and releases its buffer space.
    /// Returns the failure to log, if there is one.
    pub(in crate::producer) fn resolve(
        &self,
        ticket: Ticket,
        outcome: Outcome,
    ) -> Option<FailedRecords> {
        let mut state = self.state();
        let batch = state.pending.get_mut(&ticket.id);
        let batch = batch.expect("a ticket's batch is pending");
        // The failure need not be logged if the application will notice it anyway. That is the case
        // if it stops the producer (`stop_on_failure`), and the application still holds a
        // `Delivery` of this batch.
        let is_known = self.config.stop_on_failure && batch.delivery.has_clones();
        let is_complete = batch.resolve(ticket.records, outcome);
        if !is_complete {
            let batch = &state.pending[&ticket.id];
            return state.last_failure(batch);
        }
        let batch = state.pending.remove(&ticket.id).expect("found above");
        let failed = state.last_failure(&batch);
        state.remove_batch(ticket.id, &batch);
        drop(state);
        self.free_bytes.add_permits(batch.reserved_bytes);
        batch.complete();
        failed.filter(|_| !is_known)
    }

    /// Closes the accumulator and fails all pending records, because the driver task that sends
    /// them has ended. Returns the number of failed records.
    pub(in crate::producer) fn abandon(&self) -> u64 {
        self.close(Error::Closed);
        let state = &mut *self.state();
        let mut count = 0;
        while let Some((id, mut batch)) = state.pending.pop_first() {
            count += u64::from(batch.abandon());
            state.remove_batch(id, &batch);
            batch.complete();
        }
        count
    }

    /// Starts a flush of all current batches, which are then sent without waiting for their linger.
    pub(in crate::producer) fn start_flush(&self) -> Flush {
        let caller = Caller::current();
        let state = &mut *self.state();
        state.flush_before_ticket = state.flush_before_ticket.max(state.next_ticket);
        self.wake_driver.notify_one();
        let batches = state.owned_batches(state.next_ticket).map(|batch| {
            let queue = &state.queues[batch.queue];
            CoveredBatch {
                topic: Arc::clone(&queue.topic),
                partition: queue.partition,
                delivery: batch.delivery.clone(),
            }
        });
        Flush {
            caller,
            before: state.next_ticket,
            batches: batches.collect(),
            report: state.failures.start_flush(caller),
        }
    }

    /// Ends a flush after [`Flush::wait`], and returns the failures that it must report. Later
    /// flushes do not repeat them.
    pub(in crate::producer) fn finish_flush(&self, flush: Flush) -> Report {
        let failures = &mut self.state().failures;
        failures.finish_flush(flush.caller, flush.before);
        flush.report
    }

    /// Returns the number of records for which a flush still waits.
    pub(in crate::producer) fn pending_records(&self, flush: &Flush) -> u64 {
        let state = self.state();
        let batches = state.owned_batches(flush.before);
        batches.map(|batch| u64::from(batch.records())).sum()
    }
}

impl State {
    /// The current producer's pending batches whose ticket ids are below `before`.
    fn owned_batches(&self, before: u64) -> impl Iterator<Item = &PendingBatch> {
        let batches = self.pending.range(..before).map(|(_, batch)| batch);
        batches.filter(|batch| batch.owner == self.owner)
    }

    fn last_failure(&self, batch: &PendingBatch) -> Option<FailedRecords> {
        let queue = &self.queues[batch.queue];
        failed_records(&queue.topic, queue.partition, batch.parts().last()?)
    }

    /// Subtracts a finished batch from the used buffer space, and remembers its failures for the
    /// next flush.
    fn remove_batch(&mut self, id: u64, batch: &PendingBatch) {
        let queue = &mut self.queues[batch.queue];
        self.held_bytes -= batch.reserved_bytes;
        queue.held_bytes -= batch.reserved_bytes;
        queue.wake_senders.notify_waiters();
        if batch.owner != self.owner {
            return;
        }
        for part in batch.parts() {
            if let Some(failed) = failed_records(&queue.topic, queue.partition, part) {
                let callers = batch.callers(part.records.clone());
                self.failures.add(id, &failed, callers);
            }
        }
    }
}

fn failed_records(topic: &Arc<str>, partition: u32, part: &Part) -> Option<FailedRecords> {
    let error = part.outcome.as_ref().err()?;
    Some(FailedRecords {
        topic: Arc::clone(topic),
        partition,
        records: part.records.len() as u64,
        error: error.clone(),
    })
}
