//! The handover of an accumulator from a dropped producer to a new one.

use super::Accumulator;
use crate::clock::BootTime;
use crate::error::Error;
use crate::limits::PRODUCER_REUSE_TIMEOUT;
use crate::producer::failures::Failures;

impl Accumulator {
    /// Called when the last clone of the producer is dropped. Buffered records are still sent.
    pub(in crate::producer) fn release(&self) {
        // Normally a new producer may take over this accumulator, but not in two cases. If this
        // producer has a `name`, the next producer of that name must fence it. If it has
        // `stop_on_failure`, its failures must not stop the next producer.
        if self.config.name.is_some() || self.config.stop_on_failure {
            return self.close(Error::Closed);
        }
        let state = &mut *self.state();
        if state.close_error.is_none() {
            state.released_at = Some(BootTime::now());
            state.flush_before_ticket = state.next_ticket;
            self.wake_driver.notify_one();
        }
    }

    /// The time at which the producer was dropped. `None` unless a new producer can take over this
    /// accumulator.
    pub(in crate::producer) fn released_at(&self) -> Option<BootTime> {
        self.state().released_at
    }

    /// Hands the accumulator to a new producer, and returns `false` if it is not available for
    /// that. The new producer's flushes ignore the records of earlier producers.
    pub(in crate::producer) fn take_over(&self) -> bool {
        let state = &mut *self.state();
        if state.released_at.take().is_none() {
            return false;
        }
        state.owner += 1;
        state.failures = Failures::default();
        if state.pending.is_empty() {
            // Look the topics up again, as a producer with a new accumulator would.
            for topic in state.topics.values_mut() {
                topic.is_fresh = false;
            }
        }
        true
    }

    /// Closes the accumulator if it is empty and no producer has taken it over within
    /// [`PRODUCER_REUSE_TIMEOUT`]. Returns the deadline if that timeout is still running.
    pub(in crate::producer) fn close_if_unused(&self, now: BootTime) -> Option<BootTime> {
        let mut state = self.state();
        let deadline = state.released_at?.after(PRODUCER_REUSE_TIMEOUT);
        if now < deadline {
            return Some(deadline);
        }
        if state.pending.is_empty() {
            state.released_at = None;
            drop(state);
            self.close(Error::Closed);
        }
        None
    }
}
