//! Retention: plans deletions, advances the log start and unlinks the segments below it.

use crate::config::Now;
use crate::jobs::StartJob;
use crate::log::Log;
use crate::segment::Segment;
use crate::start_producers::StartProducers;
use crate::{LogError, files};
use headwater_record::Offset;
use std::sync::Arc;

impl Log {
    /// Computes the new log start offset that time and size retention allow now. It is the end of a
    /// segment, and exceeds neither `committed` nor the base offset of the active segment. Returns
    /// `None` if there is nothing to delete. Only local segments are considered, so this is not
    /// used for a partition with data in the tier.
    pub fn retention_plan(&self, now: Now, committed: Offset) -> Option<Offset> {
        self.deletable_prefix_end(committed, |segment, remaining_bytes| {
            let retention_bytes = self.config.retention_bytes;
            retention_bytes.is_some_and(|limit| remaining_bytes >= limit)
                || self.is_expired(segment, now)
        })
    }

    /// Returns the end offset of the longest deletable prefix of local sealed segments, up to
    /// `limit`. The predicate receives each segment and the bytes that would remain without it.
    pub(crate) fn deletable_prefix_end(
        &self,
        limit: Offset,
        is_deletable: impl Fn(&Segment, u64) -> bool,
    ) -> Option<Offset> {
        let local = self
            .segments
            .iter()
            .filter(|segment| self.is_local(segment));
        let mut remaining_bytes: u64 = local.map(|segment| segment.size_bytes()).sum();
        let mut plan = None;
        for segment in self.sealed_segments(limit) {
            remaining_bytes -= segment.size_bytes();
            if !is_deletable(segment, remaining_bytes) {
                break;
            }
            plan = Some(segment.end_offset());
        }
        plan
    }

    /// Returns whether the segment extends above the local start. Other segments are only waiting
    /// to be unlinked.
    pub(crate) fn is_local(&self, segment: &Segment) -> bool {
        segment.end_offset() > self.local_start
    }

    /// Returns the local sealed segments that end at or below `limit`, oldest first.
    pub(crate) fn sealed_segments(&self, limit: Offset) -> impl Iterator<Item = &Arc<Segment>> {
        self.segments
            .split_last()
            .map(|(_, sealed)| sealed)
            .unwrap_or_default()
            .iter()
            .filter(|segment| self.is_local(segment))
            .take_while(move |segment| segment.end_offset() <= limit)
    }

    /// Returns whether all records of the segment are older than the retention time.
    pub(crate) fn is_expired(&self, segment: &Segment, now: Now) -> bool {
        self.is_older_than(segment, self.config.retention_ms, now)
    }

    /// Returns whether all records of the segment were appended at least `age_ms` ago.
    pub(crate) fn is_older_than(&self, segment: &Segment, age_ms: Option<u64>, now: Now) -> bool {
        let latest_ms = self.append_times.latest_below(segment.end_offset());
        now.is_expired(latest_ms, age_ms)
    }

    /// Returns the latest time at which this log has dated an append.
    pub fn latest_append_ms(&self) -> Option<i64> {
        self.append_times.highest()
    }

    /// Dates the records at `now_ms` that a wrong clock has dated later. An append is never dated
    /// before an earlier one, so one such date would otherwise stop retention until it is reached.
    pub fn cap_append_times(&mut self, now_ms: i64) {
        self.invalidate_state_file();
        let write = self.append_times.cap(now_ms);
        self.write_append_marker(write);
    }

    /// Advances the log start (never back, never past `end`), and the local start too if it is
    /// lower. Durable once the returned job has run; `reclaim` then unlinks the segments entirely
    /// below it.
    pub fn advance_start(&mut self, to: Offset) -> Result<StartJob, LogError> {
        self.check_usable()?;
        if to > self.end {
            return Err(LogError::OutOfRange {
                requested: to,
                start: self.log_start,
                end: self.end,
            });
        }
        if to > self.log_start {
            self.invalidate_state_file();
            self.log_start = to;
            self.local_start = self.local_start.max(to);
            self.shared.clip_damage(self.local_start, self.end);
            self.roll_if_below_start()?;
        }
        Ok(self.start_job())
    }

    /// Returns a job that persists the current log start and local start.
    pub(crate) fn start_job(&self) -> StartJob {
        let base = self.first_retained_base();
        let deletes_segments = self.shared.durable_starts().local < base;
        let producers = deletes_segments.then(|| {
            let later = self.producers.clone();
            let producers = Arc::new(StartProducers { base, later });
            let pending = &self.shared.start_producers;
            pending.set(Some(Arc::clone(&producers)));
            producers
        });
        StartJob {
            key: self.key,
            log_start: self.log_start,
            local_start: self.local_start,
            producers,
            disk: Arc::clone(&self.env.disk),
            shared: Arc::clone(&self.shared),
            dirs: self.unsynced_parent_dirs(),
        }
    }

    /// Returns the base offset of the first segment that remains once all segments below the local
    /// start are reclaimed.
    pub(crate) fn first_retained_base(&self) -> Offset {
        self.first_base_from(self.local_start)
    }

    pub(crate) fn first_base_from(&self, start: Offset) -> Offset {
        self.segments
            .iter()
            .find(|segment| start < segment.end_offset())
            .unwrap_or_else(|| self.active())
            .base_offset()
    }

    /// Seals the active segment if it is entirely below the log start, so that it can be reclaimed.
    /// On a full disk it stays active until it rolls for another reason.
    fn roll_if_below_start(&mut self) -> Result<(), LogError> {
        if self.log_start < self.end || self.active().size_bytes() == 0 {
            return Ok(());
        }
        match self.roll() {
            Err(error) if !error.is_full() => Err(error),
            _ => Ok(()),
        }
    }

    /// Returns whether [`Log::reclaim`] has work.
    pub fn has_reclaimable_segment(&self) -> bool {
        self.has_segment_below_start() || self.unused_replaced_segment().is_some()
    }

    pub(crate) fn durable_local_start(&self) -> Offset {
        self.shared.durable_starts().local.min(self.local_start)
    }

    fn has_segment_below_start(&self) -> bool {
        let first = self.segments.first();
        let start = self.durable_local_start();
        self.segments.len() > 1 && first.is_some_and(|first| first.end_offset() <= start)
    }

    /// Syncs the producer snapshot that preserves the producer state of the segments that are about
    /// to be deleted. Usually there is nothing to do, because moving the log start has already
    /// synced that snapshot. The snapshot is still unsynced in one case: the log start moved into
    /// the active segment, and that segment then rolled at exactly the new log start.
    fn sync_start_producers(&self) -> Result<(), LogError> {
        let base = self.first_base_from(self.durable_local_start());
        let pending = &self.shared.start_producers;
        let disk = &*self.env.disk;
        if pending.is_synced(base) {
            return Ok(());
        }
        let later = self.producers.clone();
        let producers = Arc::new(StartProducers { base, later });
        if pending.get().is_none() {
            pending.set(Some(Arc::clone(&producers)));
        }
        pending.persist(&producers, disk, self.key)?;
        files::sync_dirs(disk, &[files::partition_dir(self.key)])
    }

    /// Unlinks at most `segments_max` segments that are below the durable local start or replaced
    /// by compaction, and returns whether more remain. Run this outside the step.
    pub fn reclaim(&mut self, segments_max: usize) -> Result<bool, LogError> {
        for _ in 0..segments_max {
            if self.remove_replaced_segment()? {
                continue;
            }
            if !self.has_segment_below_start() {
                break;
            }
            self.sync_start_producers()?;
            self.invalidate_state_file();
            let segment = Arc::make_mut(&mut self.segments).remove(0);
            self.unsynced_segments
                .retain(|(unsynced, _)| !Arc::ptr_eq(unsynced, &segment));
            segment.remove_files(&self.env)?;
        }
        self.retry_start_producers()?;
        Ok(self.has_reclaimable_segment())
    }

    pub(crate) fn retry_start_producers(&self) -> Result<(), LogError> {
        self.shared.start_producers.retry(&*self.env.disk, self.key)
    }
}
