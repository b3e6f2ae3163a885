//! A leader appends only at offsets that the quorum has granted, and only after the quorum has
//! recorded the leader's epoch. If records are lost later, the metadata thus shows which offsets
//! may have been used, and which leaders wrote the committed records.
//!
//! A leader reserves offsets only when it first needs them, so the failover of an idle partition
//! costs no metadata command.

use std::collections::VecDeque;

use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::Leader;
use crate::limits::{
    RECORDED_EPOCHS_MAX, RESERVATION_WAIT_MS_MAX, RESERVED_OFFSETS_MAX, RESERVED_TRAFFIC_MS,
};
use crate::metadata::{OffsetBounds, Reservation};
use crate::replica::local::LocalLog;
use crate::replica::messages::{Append, OffsetRules, Output, Rejection};
use crate::step::StepContext;

/// Before it appends a batch, the leader may write this many transaction markers to replace lost
/// ones. They need offsets too.
const EXTRA_MARKERS_MAX: u64 = 1;

/// Traffic is averaged over at least this time, so that a single burst does not count as a rate.
const TRAFFIC_SAMPLE_MS_MIN: u64 = 1_000;

/// The offsets that a leader has been granted, and those that it needs.
#[derive(Debug, Default)]
pub(super) struct Reservations {
    rules: OffsetRules,
    /// The number of offsets that the leader expects to use in `RESERVED_TRAFFIC_MS`, as estimated
    /// at its last request.
    traffic_count: u64,
    last_request: Option<Sample>,
    /// Whether a request for offsets is in flight. Each tick clears this flag, so that a lost
    /// request is sent again.
    is_requested: bool,
    /// Set while the first queued append waits for the quorum to grant its offsets.
    blocked: Option<Blocked>,
}

#[derive(Clone, Copy, Debug)]
struct Sample {
    log_end: Offset,
    monotonic_ms: u64,
}

#[derive(Clone, Copy, Debug)]
struct Blocked {
    offset_count: u64,
    since_ms: u64,
}

impl Reservations {
    pub(super) fn rules(&self) -> &OffsetRules {
        &self.rules
    }

    pub(super) fn bounds(&self) -> Option<&OffsetBounds> {
        self.rules.bounds.as_deref()
    }

    pub(super) fn gap_end(&self) -> Offset {
        self.bounds().map(OffsetBounds::gap_end).unwrap_or_default()
    }

    pub(super) fn deleted_end(&self) -> Offset {
        self.bounds().map(|it| it.deleted_end).unwrap_or_default()
    }

    /// Measures the traffic since the last request, and returns the number of offsets to reserve.
    fn next_count(&mut self, local: &LocalLog, now_ms: u64) -> u64 {
        let log_end = local.log.end().max(self.gap_end());
        let sample = Sample {
            log_end,
            monotonic_ms: now_ms,
        };
        // Skipping offsets after a loss also advances the log end, but is not traffic. So ignore a
        // previous sample from before the end of the skipped offsets (`gap_end`).
        let last = self.last_request.replace(sample);
        if let Some(last) = last.filter(|it| (self.gap_end()..log_end).contains(&it.log_end)) {
            let elapsed_ms = now_ms.saturating_sub(last.monotonic_ms);
            let expected = log_end
                .since(last.log_end)
                .saturating_mul(RESERVED_TRAFFIC_MS)
                / elapsed_ms.max(TRAFFIC_SAMPLE_MS_MIN);
            self.traffic_count = expected.min(RESERVED_OFFSETS_MAX);
        }
        let blocked_count = self.blocked.map_or(0, |it| it.offset_count);
        self.block_count(local) + blocked_count
    }

    fn block_count(&self, local: &LocalLog) -> u64 {
        self.traffic_count.max(local.config.reserved_offsets_min)
    }
}

impl Leader {
    pub(in crate::replica) fn set_offset_rules(
        &mut self,
        local: &mut LocalLog,
        rules: OffsetRules,
    ) {
        local.loss_epoch = rules.loss_epoch;
        if !rules.must_reserve {
            // If leaders do not reserve offsets, new records reuse the offsets of any records that
            // the disk has lost. Lower the stored high watermark to the log end, so that the new
            // records do not count as committed.
            local.lower_commit_to_end();
        }
        self.reservations.rules = rules;
        self.reservations.is_requested = false;
    }

    /// Whether the quorum has recorded where this leader's epoch starts.
    pub(super) fn is_epoch_recorded(&self) -> bool {
        let bounds = self.reservations.bounds();
        bounds.is_some_and(|bounds| bounds.epochs.last() == Some(self.epoch))
    }

    /// Whether the records in this log may be committed. The leader epochs in the metadata must
    /// first match this log, because an unclean election ranks the replicas' logs by those epochs.
    /// If they were outdated, the election could prefer a log that has different records at the
    /// committed offsets.
    pub(super) fn may_commit(&self, local: &LocalLog) -> bool {
        !self.is_recovering(local)
            && (self.is_epoch_recorded() || self.agreed_end(local) == local.log.end())
    }

    /// Returns whether the batch can be written now. It cannot until the quorum has granted its
    /// offsets and the leader's epoch is durable. Notes how many offsets the batch waits for, and
    /// starts the write of the epoch if necessary.
    pub(super) fn prepare_append(
        &mut self,
        local: &mut LocalLog,
        context: &StepContext,
        append: &Append,
        outputs: &mut Vec<Output>,
    ) -> bool {
        let offset_count =
            u64::from(append.batch.header().last_offset_delta) + 1 + EXTRA_MARKERS_MAX;
        let is_granted = self.is_granted(local, offset_count);
        let blocked = &mut self.reservations.blocked;
        *blocked = (!is_granted).then(|| Blocked {
            offset_count,
            since_ms: blocked.map_or(context.now.monotonic_ms, |it| it.since_ms),
        });
        // A recovering leader may still truncate its log, which would remove the new epoch.
        let has_epoch = !self.is_recovering(local) && self.start_epoch(local, outputs);
        is_granted && has_epoch
    }

    /// Returns whether this leader's epoch is durable in the epochs file, and starts the write if not.
    pub(super) fn start_epoch(&self, local: &mut LocalLog, outputs: &mut Vec<Output>) -> bool {
        let is_durable = local.log.may_append(self.epoch);
        if !is_durable && !local.is_starting_epoch() {
            local.start_epoch(self.epoch, outputs);
        }
        is_durable
    }

    fn is_granted(&self, local: &LocalLog, offset_count: u64) -> bool {
        let end = local.log.end();
        let fits = |bounds: &OffsetBounds| {
            let is_below_limit = end.plus(offset_count) <= bounds.limit;
            bounds.gap_end() <= end
                && planted::substitute(Bug::OffsetLimitIgnored, is_below_limit, true)
        };
        !self.reservations.rules.must_reserve
            || (self.is_epoch_recorded() && self.reservations.bounds().is_some_and(fits))
    }

    /// Whether the leader must send the quorum a reservation: to get more offsets before it runs
    /// out, or to have its epochs, a loss or a deletion recorded.
    fn needs_reservation(&self, local: &LocalLog) -> bool {
        let reservations = &self.reservations;
        let Some(bounds) = reservations.bounds() else {
            // The metadata does not know yet which offsets this partition has used, so after a loss
            // it would have to guess how many to skip. Reserve at once, if the feature level
            // allows.
            return reservations.rules.must_reserve;
        };
        let next = local.log.end().max(bounds.gap_end());
        let lacks_offsets = if self.is_epoch_recorded() {
            let blocked_count = reservations.blocked.map_or(0, |it| it.offset_count);
            let renewal_count = reservations.block_count(local) / 2;
            let is_low = bounds.limit < next.plus(blocked_count.max(renewal_count));
            planted::substitute(Bug::OffsetLimitIgnored, is_low, false)
        } else {
            reservations.blocked.is_some() || local.log.end() < next
        };
        lacks_offsets || !self.may_commit(local) || self.deleted_end(local) > bounds.deleted_end
    }

    /// Returns the offset for the metadata to record as deleted: the highest offset of a pending
    /// delete-records request that this log has durably applied, or 0.
    fn deleted_end(&self, local: &LocalLog) -> Offset {
        if self.records_deletions(local) {
            self.deletions.applied_end(local.durable_log_start)
        } else {
            Offset::ZERO
        }
    }

    /// Whether the next tick has work to do: to request offsets from the quorum again, or to append
    /// the missing filler batches for offsets that were skipped after a loss.
    pub(in crate::replica) fn awaits_offsets(&self, local: &LocalLog) -> bool {
        self.needs_reservation(local) || local.log.end() < self.reservations.gap_end()
    }

    /// Asks the quorum for offsets, if the leader needs a reservation and no request is in flight.
    pub(super) fn request_offsets(
        &mut self,
        local: &LocalLog,
        context: &StepContext,
        outputs: &mut Vec<Output>,
    ) {
        if self.reservations.is_requested
            || !self.needs_reservation(local)
            || local.failed
            || self.is_resigning()
            || self.must_truncate(local)
        {
            return;
        }
        let (log, now) = (&local.log, context.now);
        let mut epochs = log.epochs().newest(RECORDED_EPOCHS_MAX);
        if epochs.last() < Some(self.epoch) {
            epochs.begin(self.epoch, log.end());
        }
        self.reservations.is_requested = true;
        outputs.push(Output::Reserve(Reservation {
            partition: log.key(),
            leader_epoch: self.epoch,
            epochs,
            end: log.end(),
            count: self.reservations.next_count(local, now.monotonic_ms),
            deleted_end: self.deleted_end(local),
            lacks_committed: self.lacks_committed_records(local),
            time_ms: now.wall_ms,
        }));
    }

    /// Allows the request for offsets to be sent again, because it may have been lost. Fails the
    /// queued appends once they have waited too long for offsets, because they hold memory.
    pub(super) fn retry_reservation(
        &mut self,
        local: &mut LocalLog,
        context: &StepContext,
        outputs: &mut Vec<Output>,
    ) {
        self.reservations.is_requested = false;
        self.resume_appends(local, context, outputs);
        let deadline_ms = self
            .reservations
            .blocked
            .map(|it| it.since_ms + RESERVATION_WAIT_MS_MAX);
        if deadline_ms.is_some_and(|ms| ms <= context.now.monotonic_ms) {
            let rejection = if context.storage_full {
                Rejection::StorageFull
            } else {
                Rejection::NotLeader
            };
            for append in self.take_held_appends() {
                outputs.push(Output::Complete(append.ticket, Err(rejection.clone())));
            }
        }
    }

    pub(super) fn take_held_appends(&mut self) -> VecDeque<Append> {
        self.reservations.blocked = None;
        self.held_appends.take().unwrap_or_default()
    }
}
