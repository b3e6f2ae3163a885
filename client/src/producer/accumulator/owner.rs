//! The handover of an accumulator from a dropped producer to a new one.

use super::Accumulator;
use crate::clock::BootTime;
use crate::error::Error;
use crate::limits::PRODUCER_REUSE_TIMEOUT;
use crate::producer::failures::Failures;

impl Accumulator {
    /// Called when the last clone of the producer is dropped. Buffered records are still sent.
    pub(in crate::producer) fn release(&self) {
        // A new producer with a name must fence this one, and one that stops must not inherit a stop.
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

    /// The time at which the producer was dropped, if another can take over.
    pub(in crate::producer) fn released_at(&self) -> Option<BootTime> {
        self.state().released_at
    }

    /// Returns whether the caller is the new owner. Its flushes ignore the earlier owners' records.
    pub(in crate::producer) fn take_over(&self) -> bool {
        let state = &mut *self.state();
        if state.released_at.take().is_none() {
            return false;
        }
        state.owner += 1;
        state.failures = Failures::default();
        if state.pending.is_empty() {
            // A new producer sees the topics as they are now.
            for topic in state.topics.values_mut() {
                topic.is_fresh = false;
            }
        }
        true
    }

    /// Closes an empty accumulator that no producer has taken over in time. If that time has not
    /// ended yet, returns its end.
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
