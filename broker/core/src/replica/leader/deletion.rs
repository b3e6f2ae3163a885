//! Delete-records requests. They succeed once the whole ISR has stored the new log start, and no
//! later leader can undo them.

use std::collections::{BTreeMap, VecDeque};

use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::Leader;
use crate::ids::Peer;
use crate::limits::REPLICA_LAG_MS_MAX;
use crate::offset_reuse::may_undo_deletion;
use crate::replica::local::LocalLog;
use crate::replica::messages::{Outcome, Output, Rejection};
use crate::step::Ticket;

#[derive(Debug)]
struct PendingDeletion {
    before_offset: Offset,
    ticket: Ticket,
    queued_at_ms: u64,
}

/// Pending requests, and the log starts that followers have reported.
#[derive(Debug, Default)]
pub(super) struct Deletions {
    pending: VecDeque<PendingDeletion>,
    follower_log_starts: BTreeMap<Peer, Offset>,
}

impl Deletions {
    pub(super) fn push(&mut self, before: Offset, ticket: Ticket, since_ms: u64) {
        self.pending.push_back(PendingDeletion {
            before_offset: before,
            ticket,
            queued_at_ms: since_ms,
        });
    }

    pub(super) fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    /// Each pending request deletes the records before some offset. Returns the highest of these
    /// offsets that is at or below `log_start`, or 0.
    pub(super) fn applied_end(&self, log_start: Offset) -> Offset {
        let requested = self.pending.iter().map(|it| it.before_offset);
        requested
            .filter(|it| *it <= log_start)
            .max()
            .unwrap_or_default()
    }

    pub(super) fn record_log_start(&mut self, follower: Peer, log_start: Offset) {
        self.follower_log_starts.insert(follower, log_start);
    }

    /// Whether the follower has not yet reported that it stored `log_start`. It must not join the
    /// ISR until it has: if it were elected leader, deleted records would reappear.
    pub(super) fn lacks_start(&self, follower: Peer, log_start: Offset) -> bool {
        let reported = self.follower_log_starts.get(&follower).copied();
        planted::substitute(
            Bug::DeleteRecordsOnLeaderOnly,
            reported.unwrap_or_default() < log_start,
            false,
        )
    }

    /// Discards the followers' reported log starts. Called on each role update, after which the
    /// followers report them again.
    pub(super) fn clear_reports(&mut self) {
        self.follower_log_starts.clear();
    }

    /// Completes each request whose new log start is stored by the leader and all `followers`, and
    /// is at or below `lasting_start`, the highest log start that no later leader can undo. Fails
    /// the requests that have timed out.
    pub(super) fn complete(
        &mut self,
        (leader_start, lasting_start): (Offset, Offset),
        followers: impl Iterator<Item = Peer>,
        now_ms: u64,
        outputs: &mut Vec<Output>,
    ) {
        if self.pending.is_empty() {
            return;
        }
        let starts = followers.map(|peer| {
            self.follower_log_starts
                .get(&peer)
                .copied()
                .unwrap_or_default()
        });
        let low_watermark = starts.fold(leader_start.min(lasting_start), Offset::min);
        let low_watermark =
            planted::substitute(Bug::DeleteRecordsOnLeaderOnly, low_watermark, leader_start);
        self.pending.retain(|pending| {
            let is_overdue = now_ms.saturating_sub(pending.queued_at_ms) > REPLICA_LAG_MS_MAX;
            let result = match pending.before_offset <= low_watermark {
                true => Ok(Outcome::StartMoved(leader_start)),
                false if is_overdue => Err(Rejection::OutcomeUnknown),
                false => return true,
            };
            outputs.push(Output::Complete(pending.ticket, result));
            false
        });
    }

    pub(super) fn fail_all(&mut self, outputs: &mut Vec<Output>) {
        let outcome_unknown =
            |it: PendingDeletion| Output::Complete(it.ticket, Err(Rejection::OutcomeUnknown));
        outputs.extend(self.pending.drain(..).map(outcome_unknown));
    }
}

impl Leader {
    /// Whether the metadata records this partition's deletions, so that every later leader applies
    /// them. It does not for a coordinator's log. A coordinator deletes records once a snapshot
    /// replaces them, and needs the records again if that snapshot is lost.
    pub(super) fn records_deletions(&self, local: &LocalLog) -> bool {
        let is_required =
            self.reservations.rules().must_reserve && !local.config.starts_at_snapshot;
        planted::substitute(Bug::DeletionUnrecorded, is_required, false)
    }

    /// Whether a clean election could undo a deletion, which is possible below feature level 14.
    pub(super) fn may_lose_deletion(&self, local: &LocalLog) -> bool {
        !self.reservations.rules().must_reserve
            && !local.config.starts_at_snapshot
            && may_undo_deletion(self.in_sync.isr_size(), local.config.min_in_sync)
    }

    /// Returns the highest log start that no later leader can undo, provided that the whole ISR has
    /// stored it.
    pub(super) fn lasting_start(&self, local: &LocalLog) -> Offset {
        if self.records_deletions(local) {
            self.reservations.deleted_end()
        } else if self.may_lose_deletion(local) {
            Offset::ZERO
        } else {
            Offset::MAX
        }
    }

    /// Applies the deletion of records that the metadata has recorded, if this replica missed the
    /// deletion before it became the leader.
    pub(super) fn apply_recorded_deletion(&self, local: &mut LocalLog, outputs: &mut Vec<Output>) {
        let end = self.reservations.deleted_end();
        if end > local.pending_start && !local.is_behind_tier() && !self.is_recovering(local) {
            local.retain(end, outputs);
        }
    }
}
