//! The follower role: replicates the leader's batches byte for byte.
//!
//! A follower appends only batches that start at its log end, under their original leader epochs,
//! and truncates its log where it diverges from the leader's. It never truncates committed records
//! unless the quorum has recorded an unclean election. If the records that it needs next are no
//! longer on the leader's disk, it resets its log to the first offset that the leader still has.

mod loss;
mod truncation;

use headwater_log::planted::{self, Bug};
use headwater_log::{LogError, Now};
use headwater_record::{LeaderEpoch, Offset};

pub use self::truncation::LogMatch;
use self::truncation::Truncation;
use super::fetch::{Diverged, Fetch, FetchedRecords};
use super::local::LocalLog;
use super::messages::Output;
use crate::step::StepContext;

/// A follower's volatile state.
#[derive(Debug)]
pub(super) struct Follower {
    pub(super) epoch: LeaderEpoch,
    /// The broker was removed from the partition's replicas and appends nothing more.
    is_leaving: bool,
    /// Whether this log may still hold records that the partition has lost: the log predates the
    /// last loss, and no leader has confirmed it since. See [`loss`].
    must_apply_loss: bool,
    pub(super) log_match: LogMatch,
    /// A truncation that has yet to run. Until it has, the follower neither fetches nor appends.
    pending_truncation: Option<Truncation>,
    /// Records that wait until their epoch is durable in the epochs file.
    records_awaiting_epoch: Option<FetchedRecords>,
}

impl Follower {
    pub(super) fn new(
        local: &LocalLog,
        epoch: LeaderEpoch,
        is_leaving: bool,
        is_electable: bool,
    ) -> Follower {
        Follower {
            epoch,
            is_leaving,
            must_apply_loss: loss::is_unapplied(local, is_electable),
            log_match: LogMatch::Unknown,
            pending_truncation: None,
            records_awaiting_epoch: None,
        }
    }

    /// Sets whether this replica is being removed. A change invalidates the last log comparison, so
    /// the follower needs a new response from the leader.
    pub(super) fn set_leaving(&mut self, is_leaving: bool) {
        if std::mem::replace(&mut self.is_leaving, is_leaving) != is_leaving {
            self.log_match = LogMatch::Unknown;
        }
    }

    /// Returns the fetch to send to the leader now, if any.
    pub(super) fn fetch(&self, local: &LocalLog) -> Option<Fetch> {
        // Do not fetch while received records wait for their leader epoch to be stored. Storing the
        // epoch changes the fetch request, and the leader would respond to the new request with the
        // same records, because they are not in the log yet.
        let is_ready = self.pending_truncation.is_none()
            && self.records_awaiting_epoch.is_none()
            && !local.failed
            && planted::substitute(Bug::StaleFetchAfterMove, true, !self.is_leaving);
        let rejected_truncation = match self.log_match {
            LogMatch::LeaderMissingRecords { from, .. } => Some(from),
            _ => None,
        };
        is_ready.then(|| Fetch {
            leader_epoch: self.epoch,
            fetch_offset: local.log.end(),
            last_epoch: local.log.last_epoch(),
            // Report nothing as stored if the replica is leaving, or if its log is unchecked since
            // the partition lost records. In both cases its records may be about to be deleted, so
            // the leader must not count them towards a commit.
            stored_end: if self.is_leaving || self.must_apply_loss {
                Offset::ZERO
            } else {
                local.stored_end()
            },
            log_start: Some(local.durable_log_start),
            rejected_truncation,
            // After the partition has lost records, also set `is_leaving` until a leader has
            // checked this log. The flag keeps the leader from resigning in favour of this
            // follower, and leaders of all versions understand it.
            is_leaving: self.is_leaving || self.must_apply_loss,
            local_tombstone_removal_offset: local.local_tombstone_removal_offset,
        })
    }

    /// Handles records from the leader, skipping those already in the log.
    pub(super) fn replicate(
        &mut self,
        local: &mut LocalLog,
        context: &StepContext,
        records: FetchedRecords,
        outputs: &mut Vec<Output>,
    ) {
        let is_busy = self.pending_truncation.is_some() || self.records_awaiting_epoch.is_some();
        if records.leader_epoch != self.epoch || is_busy || local.failed {
            return;
        }
        // A leader sends records only if the follower's log is a prefix of the leader's log.
        self.log_match = LogMatch::Confirmed;
        if self.is_leaving {
            return;
        }
        if (self.must_apply_loss && !loss::may_keep_log(local, &records))
            || starts_inside_batch(local, &records)
            || !local.follow_tombstone_removal_offset(records.tombstone_removal_offset)
        {
            self.log_match = LogMatch::MustCopyAgain;
            return;
        }
        self.must_apply_loss = false;
        self.write(local, context, records, outputs);
    }

    /// Resumes once the new epoch is durable in the epochs file.
    pub(super) fn on_epoch_started(
        &mut self,
        local: &mut LocalLog,
        context: &StepContext,
        outputs: &mut Vec<Output>,
    ) {
        if let Some(records) = self.records_awaiting_epoch.take() {
            self.write(local, context, records, outputs);
        }
    }

    fn write(
        &mut self,
        local: &mut LocalLog,
        context: &StepContext,
        mut records: FetchedRecords,
        outputs: &mut Vec<Output>,
    ) {
        local.log.swap_leader_markers(&mut records.append_markers);
        let awaits_epoch = self.append(local, context, &mut records, outputs);
        local.log.swap_leader_markers(&mut records.append_markers);
        if local.failed {
            return;
        }
        let high_watermark = records.high_watermark.min(local.log.end());
        local.commit(high_watermark);
        // The log counts as verified once it has reached the leader's high watermark. A value that
        // is not above the local start proves nothing, because a restarted leader sends its local
        // start until it knows the real high watermark.
        local.is_verified |=
            high_watermark == records.high_watermark && high_watermark > local.log.local_start();
        let start = records.log_start.min(local.high_watermark);
        if start > local.log.log_start() {
            local.move_start(start, outputs);
        }
        self.records_awaiting_epoch = awaits_epoch.then_some(records);
    }

    /// Appends as many batches as possible and removes them from `records`. Returns `true` if the
    /// remaining batches must wait until a new leader epoch is durable in the epochs file.
    fn append(
        &self,
        local: &mut LocalLog,
        context: &StepContext,
        records: &mut FetchedRecords,
        outputs: &mut Vec<Output>,
    ) -> bool {
        // Use the leader's clock, so that time-based retention agrees on all replicas.
        let now = Now {
            wall_ms: records.append_time_ms,
            ..context.now
        };
        while let Some(batch) = records.batches.front() {
            let end = local.log.end();
            // The leader may have merged the offsets that this log has with later ones.
            let rest = planted::substitute(Bug::FillerNotSplit, batch.filler_from(end), None);
            let batch = rest.as_ref().unwrap_or(batch);
            let header = batch.header();
            if header.end_offset() > end {
                let epoch = header.leader_epoch;
                let epochs = local.log.last_epoch().unwrap_or_default()..=self.epoch;
                let is_next = header.base_offset == end && epochs.contains(&epoch);
                // On a full disk, the remaining space is reserved for markers and for operations that
                // free space.
                if !is_next || (local.is_full(context) && !header.is_marker()) {
                    return false;
                }
                if let Some(referenced_end) = records.referenced_end_for(header) {
                    local.log.raise_referenced_end(referenced_end);
                }
                if !local.log.may_append(epoch) {
                    local.start_epoch(epoch, outputs);
                    return true;
                }
                match local.append(batch, epoch, now) {
                    Ok(_) => {}
                    Err(error) if error.is_full() => return false,
                    Err(error) => {
                        local.storage_failed(error, outputs);
                        return false;
                    }
                }
            }
            records.batches.pop_front();
        }
        false
    }

    /// Handles a divergence response. A response to an earlier fetch is ignored: the logs may match
    /// by now, and the leader may already have counted the records that the response would truncate
    /// towards a commit.
    pub(super) fn on_diverged(
        &mut self,
        local: &LocalLog,
        diverged: Diverged,
        outputs: &mut Vec<Output>,
    ) {
        let current = self.fetch(local).map(|fetch| fetch.position());
        if current != Some(diverged.fetch.position()) {
            return;
        }
        if self.is_leaving && truncation::removes_lost_records(local, &diverged) {
            self.log_match = LogMatch::HoldsLostRecords;
            return;
        }
        match truncation::plan(local, truncation::first_difference(local, &diverged)) {
            Err(log_match) => self.log_match = log_match,
            // A leaving follower would discard its whole log anyway.
            Ok(_) if self.is_leaving && diverged.epoch.is_none() => {
                self.log_match = LogMatch::Confirmed;
            }
            // The leader knows none of this log's epochs, so the log would normally be reset. But a
            // reset keeps the log start, which may be wrong after a loss: it may come from a
            // deletion that was lost too. So discard the log and copy it again.
            Ok(_) if self.must_apply_loss && diverged.epoch.is_none() => {
                self.log_match = LogMatch::MustCopyAgain;
            }
            Ok(end) => {
                self.log_match = LogMatch::Unknown;
                self.pending_truncation = Some(Truncation { diverged, end });
                outputs.push(Output::NeedTruncate);
            }
        }
    }

    /// Performs the pending truncation or reset. Blocking.
    pub(super) fn truncate(&mut self, local: &mut LocalLog) -> Result<(), LogError> {
        let Some(truncation) = self.pending_truncation.take().filter(|_| !local.failed) else {
            return Ok(());
        };
        match truncation::apply(local, truncation) {
            // The batch that would have to be truncated contains the local start offset, so the log
            // cannot be truncated there.
            Err(LogError::OutOfRange { .. }) => {
                self.log_match = LogMatch::MustCopyAgain;
                Ok(())
            }
            result => result,
        }
    }

    /// Ends a step by requesting a sync, since the leader waits for the written records to be
    /// stored.
    pub(super) fn finish_step(&self, local: &LocalLog, outputs: &mut Vec<Output>) {
        local.request_sync(outputs);
    }
}

/// Whether this log is empty and its end lies inside one of the leader's batches. That can happen
/// after a loss of records that the metadata has not recorded.
fn starts_inside_batch(local: &LocalLog, records: &FetchedRecords) -> bool {
    let end = local.log.end();
    local.log.last_epoch().is_none()
        && records.batches.front().is_some_and(|batch| {
            let header = batch.header();
            !header.is_filler() && header.base_offset < end && end < header.end_offset()
        })
}
