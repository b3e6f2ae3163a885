//! Bounds the log: all state is rewritten periodically, so that earlier records can be deleted.
//!
//! Let `S` be the state's memory use; the encoded form is smaller. A rewrite starts when the log
//! exceeds `threshold_bytes + 3 S`, and writes at most `S`. Each step rewrites at least as many bytes
//! as its requests wrote, so during the rewrite requests add at most another `S`, plus the writes of
//! one step. The log therefore never exceeds `threshold_bytes + 5 S` plus the writes of one step.
//!
//! A rewrite that is interrupted by a restart starts over. The records it had already written stay
//! in the log until the new rewrite completes.

use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::outbox::{LogOutput, Outbox};

/// Decides when a rewrite starts, and advances the log start after it.
#[derive(Debug)]
pub(crate) struct Rewrite {
    threshold_bytes: u64,
    running: Option<Running>,
    /// The offset at which this coordinator's last completed rewrite started, or 0.
    rewritten_from: Offset,
    /// The end of the log's last damaged batch, or 0.
    pub(crate) damage_end: Offset,
}

#[derive(Debug)]
struct Running {
    /// First offset of the rewrite, which becomes the new log start.
    start: Offset,
    /// Size of the log before `start`.
    log_bytes_before: u64,
}

impl Rewrite {
    pub(crate) fn new(threshold_bytes: u64) -> Rewrite {
        Rewrite {
            threshold_bytes,
            running: None,
            rewritten_from: Offset::ZERO,
            damage_end: Offset::ZERO,
        }
    }

    /// Continues a rewrite, or starts one if the log is too long or damaged. `log_bytes` is the log
    /// size before this step.
    ///
    /// `write_part` writes the next part of the state, of at least the given size, and returns whether
    /// that was the last.
    pub(crate) fn step<O: From<LogOutput>>(
        &mut self,
        outbox: &mut Outbox<O>,
        log_bytes: u64,
        state_bytes: usize,
        write_part: impl FnOnce(&mut Outbox<O>, u64) -> bool,
    ) {
        let start = outbox.end_batch();
        let written_bytes = outbox.log_bytes() - log_bytes;
        let is_due = outbox.log_bytes() > self.threshold_bytes + 3 * state_bytes as u64
            || self.damage_end > self.rewritten_from;
        let running = match self.running.take() {
            Some(running) => running,
            None if is_due => Running {
                start,
                log_bytes_before: outbox.log_bytes(),
            },
            None => return,
        };
        if !write_part(outbox, written_bytes) {
            self.running = Some(running);
            return;
        }
        let end = if planted::substitute(Bug::GroupStartEarly, false, true) {
            start
        } else {
            outbox.end()
        };
        self.rewritten_from = running.start;
        outbox.subtract_log_bytes(running.log_bytes_before);
        outbox.release_after(end, LogOutput::AdvanceLogStart(running.start).into());
    }

    #[cfg(test)]
    pub(crate) fn is_running(&self) -> bool {
        self.running.is_some()
    }

    /// Asserts that the last rewrite's start, the running rewrite's start and the log end (`end`)
    /// are in that order.
    pub(crate) fn check_invariants(&self, end: Offset) {
        let rewritten_from = self.rewritten_from;
        let rewrite_start = self.running.as_ref().map_or(end, |it| it.start);
        assert!(
            [rewritten_from, rewrite_start, end].is_sorted(),
            "the rewrites at {rewritten_from} and {rewrite_start} and the log end {end} are out of order"
        );
    }
}
