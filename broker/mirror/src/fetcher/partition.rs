//! Tracks the copying of one partition from the source, for as long as the local leader epoch
//! lasts.

use std::collections::VecDeque;
use std::ops::Range;

use futures::FutureExt;
use futures::future::BoxFuture;
use headwater_core::metadata::MirrorEvent;
use headwater_core::replica::Rejection;
use headwater_log::planted::{self, Bug};
use headwater_log::{Now, PartitionKey};
use headwater_record::{LeaderEpoch, Offset};

use crate::convert::{Converted, stable_batches};
use crate::error::MirrorError;
use crate::host::Host;
use crate::limits::{RETRY_MS_MAX, RETRY_MS_MIN, TRUNCATION_GRACE_MS};
use crate::overlap::Overlap;
use crate::report::LeaderState;
use crate::source::{Fetched, Memory, SourceError, SourcePartition};
use crate::state::PartitionState;

pub(super) struct PartitionCopy {
    pub(super) key: PartitionKey,
    pub(super) source: SourcePartition,
    pub(super) is_compacted: bool,
    pub(super) is_first_copy: bool,
    /// Whether the metadata marks the topic as in doubt, so that it must be verified against the
    /// source.
    pub(super) is_marked_in_doubt: bool,
    /// Set if the overlap check (the comparison of the last copied record with the source) was
    /// inconclusive: only the source or only the copy has a record, possibly because of compaction.
    /// Copying then waits until `is_marked_in_doubt` is set.
    pub(super) is_in_doubt: bool,
    pub(super) state: PartitionState,
    /// Set once the copy cannot continue. The fetcher then marks the topic as failed, with this
    /// cause.
    pub(super) failure: Option<String>,
    /// How often the last copied record could not be compared with the source, because the source
    /// no longer had it. The fetcher moves this count to the metrics.
    pub(super) unchecked_count: u64,
    /// Monotonic time at which the partition last received batches. The one that has waited longest
    /// is fetched first.
    pub(super) served_at_ms: u64,
    phase: Phase,
    leader_epoch: LeaderEpoch,
    /// The local log's end, including the pending appends.
    end: Offset,
    appends: VecDeque<BoxFuture<'static, Result<(), Rejection>>>,
    /// The source's leader epoch in the last batch that was received.
    last_batch_epoch: Option<i32>,
    /// The last leader epoch of the source that has triggered an overlap check. Each new epoch
    /// triggers one such check, which compares the last copied record with the source.
    checked_epoch: Option<i32>,
    /// The source's log start, from the last response that passed all checks.
    source_start: Offset,
    /// Monotonic time since which the source has lacked records that were already copied from it.
    short_since_ms: Option<u64>,
    /// The source's high watermark that the copy is trying to reach. `None` once the copy has
    /// caught up.
    target: Option<Target>,
    /// If an open transaction at the source keeps the copy from reaching `target` for this long, an
    /// error is reported.
    target_wait_ms_max: u64,
    retry_at_ms: u64,
    retry_ms: u64,
}

/// A high watermark of the source, and the time of the response that reported it.
#[derive(Clone, Copy)]
struct Target {
    offset: Offset,
    seen_at: Now,
}

enum Phase {
    /// Not fetching. The copy starts again once the whole local log is committed.
    Stopped,
    Checking(Overlap),
    /// The local log's last record has been checked against the source, over this connection to the
    /// source.
    Copying {
        connection: u64,
    },
}

impl PartitionCopy {
    pub(super) fn new(
        key: PartitionKey,
        source: SourcePartition,
        state: PartitionState,
        target_wait_ms_max: u64,
    ) -> PartitionCopy {
        PartitionCopy {
            key,
            source,
            is_compacted: false,
            is_first_copy: false,
            is_marked_in_doubt: false,
            is_in_doubt: false,
            target: None,
            target_wait_ms_max,
            state,
            failure: None,
            unchecked_count: 0,
            served_at_ms: 0,
            phase: Phase::Stopped,
            leader_epoch: LeaderEpoch::default(),
            end: Offset::ZERO,
            appends: VecDeque::new(),
            last_batch_epoch: None,
            checked_epoch: None,
            source_start: Offset::ZERO,
            short_since_ms: None,
            retry_at_ms: 0,
            retry_ms: RETRY_MS_MIN,
        }
    }

    /// Returns the offset of the next fetch, or `None` while the copy is stopped.
    pub(super) fn position(&self) -> Option<Offset> {
        match &self.phase {
            Phase::Stopped => None,
            Phase::Checking(overlap) => Some(overlap.next.min(self.end)),
            Phase::Copying { .. } => Some(self.end),
        }
    }

    /// Collects the results of finished appends, and moves the local log start up to the source's.
    /// Returns the log's state if the caller should now call [`PartitionCopy::start`].
    pub(super) fn poll(
        &mut self,
        host: &dyn Host,
        now: Now,
        may_delete: bool,
    ) -> Option<LeaderState> {
        while let Some(result) = self.appends.front_mut().and_then(|it| it.now_or_never()) {
            self.appends.pop_front();
            match result {
                Ok(()) if self.position().is_some() => self.clear_error(),
                Err(rejection) if self.position().is_some() => self.retry(
                    now,
                    &MirrorError::Local(format!("cannot append: {rejection}")),
                ),
                _ => {}
            }
        }
        let log = host.leader_state(self.key);
        if log.is_none_or(|log| log.leader_epoch != self.leader_epoch) {
            self.stop();
        }
        let log = log?;
        if may_delete
            && (log.log_start.plus(1)..=log.last_stable_offset).contains(&self.source_start)
        {
            host.move_start(self.key, self.source_start);
        }
        let is_due = self.position().is_none()
            && self.failure.is_none()
            && self.retry_at_ms <= now.monotonic_ms;
        let is_ready =
            self.appends.is_empty() && log.is_settled() && log.stopped_revision.is_none();
        (is_due && is_ready).then_some(log)
    }

    pub(super) async fn start(&mut self, host: &dyn Host, log: LeaderState) {
        self.leader_epoch = log.leader_epoch;
        self.end = log.log_end;
        let start = planted::substitute(Bug::MirrorSkipsOverlap, log.log_start, log.log_end);
        match Overlap::start(host, self.key, start..log.log_end).await {
            Ok(overlap) => self.phase = Phase::Checking(overlap),
            Err(error) => self.retry(host.now(), &error),
        }
    }

    /// Checks a response, and returns the batches to append. Blocking.
    pub(super) fn receive(
        &mut self,
        now: Now,
        connection: u64,
        fetched: &Fetched,
    ) -> Option<Converted> {
        let mut batches = stable_batches(fetched, self.position()?).peekable();
        self.state.progress.source_end = Some(fetched.high_watermark);
        self.state.responded_at_ms = now.monotonic_ms;
        if fetched.high_watermark < self.end {
            self.on_truncated(now, fetched.high_watermark);
            return None;
        }
        if let Phase::Checking(overlap) = &mut self.phase {
            let mut batches = stable_batches(fetched, overlap.next);
            let result = batches.try_for_each(|batch| {
                batch.and_then(|(batch, is_committed)| overlap.compare(&batch, is_committed))
            });
            let overlap = *overlap;
            match result {
                Err(error) if !overlap.is_complete() => self.retry(now, &error),
                _ => self.conclude(now, connection, overlap),
            }
        } else if let Some(Ok((first, _))) = batches.peek()
            && self.last_batch_epoch != Some(first.leader_epoch)
            && self.checked_epoch != Some(first.leader_epoch)
        {
            self.checked_epoch = Some(first.leader_epoch);
            self.stop();
        }
        match self.phase {
            Phase::Copying {
                connection: checked,
            } if checked == connection => {}
            Phase::Checking(_) => return None,
            Phase::Copying { .. } | Phase::Stopped => {
                self.stop();
                return None;
            }
        }
        let batches = batches.inspect(|batch| {
            if let Ok((batch, _)) = batch {
                self.last_batch_epoch = Some(batch.leader_epoch);
            }
        });
        let converted = Converted::response(batches, self.end);
        // The source has just served a fetch at the local log's end, so its log cannot start after
        // that offset. If the response reports a later log start anyway, ignore it.
        if fetched.log_start <= self.end {
            self.source_start = fetched.log_start;
        }
        if converted.error.is_none() {
            self.track_progress(now, fetched, converted.end);
        }
        Some(converted)
    }

    /// Updates the time at which the copy last caught up. The goal is the source's high watermark,
    /// so the copy has not caught up while an open transaction holds records back.
    fn track_progress(&mut self, now: Now, fetched: &Fetched, end: Offset) {
        let latest = Target {
            offset: fetched.high_watermark,
            seen_at: now,
        };
        let is_behind = end < latest.offset;
        let target = self
            .target
            .filter(|it| is_behind && it.offset <= latest.offset)
            .unwrap_or(latest);
        self.target = Some(target);
        if end >= target.offset {
            self.state.progress.caught_up_time_ms = Some(target.seen_at.wall_ms);
            self.target = is_behind.then_some(latest);
        }
        if self.end < fetched.last_stable_offset || !self.appends.is_empty() {
            return;
        }
        let deadline_ms = target.seen_at.monotonic_ms + self.target_wait_ms_max;
        if end < target.offset && deadline_ms <= now.monotonic_ms {
            self.state.progress.error = Some(format!(
                "a transaction at offset {end} of the source is still open; end it"
            ));
            self.state.is_source_unavailable = false;
            self.state.error_since_ms.get_or_insert(now.monotonic_ms);
        } else {
            self.clear_error();
        }
    }

    fn conclude(&mut self, now: Now, connection: u64, overlap: Overlap) {
        let diverged = |offset| {
            format!("the source has diverged: it differs from the copy at offset {offset}")
        };
        match (overlap.conflict, overlap.one_sided_offset()) {
            (Some(offset), _) => self.fail(&diverged(offset)),
            _ if !overlap.is_complete() => {}
            // The source or the copy has a record that the other lacks. Only compaction explains
            // that harmlessly, and this topic is not compacted. But the source may have enabled
            // compaction so recently that the setting is not copied yet. So fail only after a grace
            // period.
            (None, Some(offset)) if !self.is_compacted => self.suspect(now, diverged(offset)),
            (None, Some(_)) if !self.is_marked_in_doubt => {
                self.is_in_doubt = true;
                self.stop();
            }
            (None, offset) => {
                self.unchecked_count += u64::from(offset.is_some());
                self.phase = Phase::Copying { connection };
                self.state.progress.is_copying = true;
                self.short_since_ms = None;
            }
        }
    }

    /// Returns the records that the copy will never get, if the source's log spans `offsets`. A
    /// first copy misses none, because it only promises the records that the source still has.
    pub(super) fn missed(&self, offsets: &Range<Offset>) -> Option<MirrorEvent> {
        self.position()?;
        let has_gap = self.end < offsets.start && offsets.start <= offsets.end;
        (has_gap && !self.is_first_copy).then_some(MirrorEvent {
            partition: self.key,
            start: self.end,
            end: offsets.start,
        })
    }

    /// Handles a fetch at an offset outside the source's log, which spans `offsets`. If the source
    /// has deleted records that were not copied, returns fillers (batches without records) that
    /// cover the offsets of those records.
    pub(super) fn on_out_of_range(
        &mut self,
        now: Now,
        offsets: Range<Offset>,
    ) -> Option<Converted> {
        let position = self.position()?;
        self.state.progress.source_end = Some(offsets.end);
        if offsets.end < self.end {
            self.on_truncated(now, offsets.end);
            return None;
        }
        if offsets.start <= position || offsets.start > offsets.end {
            self.retry(now, &SourceError::OffsetOutOfRange.into());
            return None;
        }
        if let Phase::Checking(overlap) = &mut self.phase {
            overlap.next = offsets.start;
            self.unchecked_count += u64::from(overlap.unmatched.take().is_some());
        }
        let gap = Some(self.end..offsets.start).filter(|gap| !gap.is_empty())?;
        Some(Converted::gap(gap))
    }

    pub(super) fn append(&mut self, host: &dyn Host, converted: Converted, memory: &Memory) {
        let now = host.now();
        // Before copying began, the end of the local log was compared with the source. If the local
        // leader epoch has changed since, the log may now end with other records. So stop; the copy
        // will start again with a new comparison.
        if host
            .leader_state(self.key)
            .is_none_or(|log| log.leader_epoch != self.leader_epoch)
        {
            return self.stop();
        }
        if !converted.batches.is_empty() {
            self.end = converted.end;
            self.served_at_ms = now.monotonic_ms;
            self.appends
                .push_back(host.append(self.key, converted.batches, memory.clone()));
        }
        if let Some(error) = converted.error {
            self.retry(now, &error);
        }
    }

    pub(super) fn retry(&mut self, now: Now, error: &MirrorError) {
        self.stop();
        self.short_since_ms = None;
        self.state.progress.error = Some(error.to_string());
        self.state.is_source_unavailable = error.is_source_unavailable();
        self.state.error_since_ms.get_or_insert(now.monotonic_ms);
        self.retry_at_ms = now.monotonic_ms + self.retry_ms;
        self.retry_ms = (2 * self.retry_ms).min(RETRY_MS_MAX);
    }

    fn on_truncated(&mut self, now: Now, source_end: Offset) {
        let cause = format!(
            "the source was truncated: it ends at offset {source_end}, and the copy at {}",
            self.end
        );
        self.suspect(now, cause);
    }

    /// Handles a source that lacks records which were already copied. Retries, and fails the copy
    /// once that has lasted for [`TRUNCATION_GRACE_MS`].
    fn suspect(&mut self, now: Now, cause: String) {
        let since_ms = self.short_since_ms.unwrap_or(now.monotonic_ms);
        if now.monotonic_ms - since_ms >= TRUNCATION_GRACE_MS {
            self.fail(&cause);
        }
        self.retry(now, &MirrorError::Mismatch(cause));
        self.short_since_ms = Some(since_ms);
    }

    fn fail(&mut self, cause: &str) {
        self.stop();
        self.failure = Some(format!("partition {}: {cause}", self.key.index));
    }

    fn stop(&mut self) {
        self.phase = Phase::Stopped;
        self.source_start = Offset::ZERO;
        self.state.progress.is_copying = false;
    }

    fn clear_error(&mut self) {
        self.state.progress.error = None;
        self.state.error_since_ms = None;
        self.retry_ms = RETRY_MS_MIN;
    }
}
