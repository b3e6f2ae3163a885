//! Times out open transactions, and sends the markers of ending ones until all are committed.

use std::collections::BTreeMap;

use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::change::{Change, IdState};
use super::{Output, TransactionCoordinator};
use crate::names::TransactionalId;
use crate::step::Ticket;
use crate::transaction::limits::{
    CALL_TIMEOUT_MS, EXPIRATIONS_PER_STEP_MAX, ID_RETENTION_MS, MARKER_RETRY_MS,
    RECEIPTS_PER_RECORD_MAX,
};
use crate::transaction::{
    Call, CallResult, CallTarget, Decision, Participant, Phase, Request, Response,
};

/// Log under this module's former path, because users' log filters still name that path.
const LOG_TARGET: &str = "headwater_core::group::transaction::ending";

impl TransactionCoordinator<'_> {
    /// Stores an id's state, and starts the timeout or the markers of its new phase.
    pub(super) fn set_state(&mut self, id: &TransactionalId, state: IdState) {
        self.write(Change::Id(id.clone(), Box::new(state)));
        self.start_phase(id);
    }

    /// Continues the transactions of a replayed log.
    pub(crate) fn resume(&mut self) {
        for id in self
            .state
            .ids
            .active_ids()
            .cloned()
            .collect::<Vec<TransactionalId>>()
        {
            self.start_phase(&id);
        }
    }

    fn start_phase(&mut self, id: &TransactionalId) {
        let (now, Some(state)) = (self.context.now, self.state.ids.state(id)) else {
            return;
        };
        let (deadline_ms, unmarked) = match state.phase {
            Phase::Idle { .. } => return,
            Phase::Open(_) => {
                let elapsed_ms = u64::try_from(now.wall_ms.saturating_sub(state.since_ms));
                let left_ms = u64::from(state.timeout_ms).saturating_sub(elapsed_ms.unwrap_or(0));
                (now.monotonic_ms + left_ms, BTreeMap::new())
            }
            Phase::Ending(_) => (0, state.participants.keys().map(|it| (*it, 0)).collect()),
        };
        self.state.progress.entry(id.clone()).or_default().unmarked = unmarked;
        self.set_deadline(id, |_| deadline_ms);
    }

    fn set_deadline(&mut self, id: &TransactionalId, deadline: impl FnOnce(u64) -> u64) {
        if let Some(progress) = self.state.progress.get_mut(id) {
            self.state
                .deadlines
                .remove(&(progress.deadline_ms, id.clone()));
            progress.deadline_ms = deadline(progress.deadline_ms);
            self.state
                .deadlines
                .insert((progress.deadline_ms, id.clone()));
        }
    }

    pub(super) fn await_markers(
        &mut self,
        id: &TransactionalId,
        ticket: Ticket,
        request: Request,
        deadline_ms: u64,
    ) {
        let progress = self.state.progress.get_mut(id);
        let progress = progress.expect("only an ending transaction blocks requests");
        progress.waiting.push((ticket, request, deadline_ms));
        self.set_deadline(id, |current_ms| current_ms.min(deadline_ms));
    }

    pub(crate) fn fire_due_timers(&mut self) {
        let now = self.context.now;
        while let Some((deadline_ms, id)) = self.state.deadlines.first().cloned()
            && deadline_ms <= now.monotonic_ms
        {
            // This remains if a full disk prevents the next step.
            self.set_deadline(&id, |_| now.monotonic_ms + MARKER_RETRY_MS);
            match self.state.ids.state(&id).map(|state| state.phase) {
                Some(Phase::Ending(decision)) => self.continue_ending(&id, decision),
                _ if self.context.storage_full => {}
                _ => {
                    tracing::info!(target: LOG_TARGET, %id, "aborting a transaction that has exceeded its timeout");
                    self.abort_and_fence(&id, true);
                }
            }
        }
    }

    /// Forgets some of the ids that have been idle for too long.
    pub(crate) fn expire_ids(&mut self) {
        let now = self.context.expiry_time(ID_RETENTION_MS.unsigned_abs());
        if !self.context.storage_full && !self.context.wall_clock_suspect {
            for _ in 0..EXPIRATIONS_PER_STEP_MAX {
                let Some(id) = self
                    .state
                    .ids
                    .idle_since(now.wall_ms.saturating_sub(ID_RETENTION_MS))
                    .next()
                    .cloned()
                else {
                    break;
                };
                self.write(Change::Forgotten(id));
            }
        }
    }

    /// Sends the markers that are due, and completes the transaction once none is missing.
    fn continue_ending(&mut self, id: &TransactionalId, decision: Decision) {
        let now_ms = self.context.now.monotonic_ms;
        let (Some(entry), Some(progress)) =
            (self.state.ids.get(id), self.state.progress.get_mut(id))
        else {
            return;
        };
        let decided_end = entry.written_end;
        let after = planted::substitute(Bug::MarkersBeforeDecision, decided_end, Offset::ZERO);
        for (participant, due_ms) in progress
            .unmarked
            .iter_mut()
            .filter(|(_, due_ms)| **due_ms <= now_ms)
        {
            *due_ms = now_ms + CALL_TIMEOUT_MS;
            let target = match *participant {
                Participant::Partition(key) => {
                    let previous = self.state.receipts.get(decision.producer.id, *participant);
                    CallTarget::Marker(key, decision, previous)
                }
                Participant::Offsets(partition) => {
                    CallTarget::Coordinator(partition, Request::EndOffsets(decision))
                }
            };
            self.outbox.release_after(
                after,
                Output::Call(Call {
                    target,
                    sent_ms: now_ms,
                }),
            );
        }
        let waiting = std::mem::take(&mut progress.waiting);
        match progress.unmarked.values().min().copied() {
            Some(due_ms) => self.set_deadline(id, |_| due_ms),
            None if self.context.storage_full => {}
            None => self.complete(id, decision, decided_end),
        }
        for (ticket, request, deadline_ms) in waiting {
            self.attempt_until(ticket, request, deadline_ms);
        }
    }

    fn complete(&mut self, id: &TransactionalId, decision: Decision, decided_end: Offset) {
        let (Some(state), Some(progress)) =
            (self.state.ids.state(id), self.state.progress.remove(id))
        else {
            return;
        };
        self.state
            .deadlines
            .remove(&(progress.deadline_ms, id.clone()));
        let state = IdState {
            phase: Phase::Idle {
                last: Some(decision.outcome),
            },
            since_ms: self.context.now.wall_ms,
            participants: BTreeMap::new(),
            ..*state
        };
        for receipts in progress.receipts.chunks(RECEIPTS_PER_RECORD_MAX) {
            self.write(Change::Receipts(decision.producer.id, receipts.to_vec()));
        }
        self.state.receipts.evict(self.config.bytes_max);
        self.set_state(id, state);
        // Responses about this transaction must wait until its decision (commit or abort) is
        // durable, but not for the records that were just written. If those records are lost, the
        // next coordinator merely sends the markers again.
        self.state.ids.set_written_end(id, decided_end);
    }

    pub(crate) fn on_call_completed(&mut self, CallResult { call, result }: CallResult) {
        let (participant, decision) = match call.target {
            CallTarget::Marker(key, decision, _) => (Participant::Partition(key), decision),
            CallTarget::Coordinator(partition, Request::EndOffsets(decision)) => {
                (Participant::Offsets(partition), decision)
            }
            CallTarget::Coordinator(..) => return,
        };
        let ids = &self.state.ids;
        let is_current = |id: &&TransactionalId| {
            ids.state(id)
                .is_some_and(|it| it.phase == Phase::Ending(decision))
        };
        let Some(id) = ids
            .active_id(decision.producer.id)
            .filter(is_current)
            .cloned()
        else {
            return;
        };
        let Some(progress) = self.state.progress.get_mut(&id) else {
            return;
        };
        let retry_ms = self.context.now.monotonic_ms + MARKER_RETRY_MS;
        if let Ok(response) = result {
            if progress.unmarked.remove(&participant).is_some()
                && let (Participant::Partition(key), Response::Marked(Some(receipt))) =
                    (participant, response)
            {
                progress.receipts.push((key, receipt));
            }
            if progress.unmarked.is_empty() {
                self.set_deadline(&id, |_| 0);
            }
        } else if let Some(due_ms) = progress.unmarked.get_mut(&participant) {
            *due_ms = retry_ms;
            self.set_deadline(&id, |current_ms| current_ms.min(retry_ms));
        }
    }
}
