//! Segment rolling: seals the active segment, starts a new one and snapshots the producer state at
//! the boundary.

use crate::config::Now;
use crate::env::LogEnv;
use crate::files::{self, LOG, PRODUCERS};
use crate::index::SegmentIndex;
use crate::limits::{
    PRODUCER_SNAPSHOTS_MAX, SEGMENT_ABORTS_MAX, SEGMENT_BYTES_MAX, SEGMENT_OFFSETS_MAX,
};
use crate::log::Log;
use crate::segment::Segment;
use crate::segment_name::SegmentName;
use crate::start_producers::read_snapshot;
use crate::{DiskFile, LogError};
use headwater_record::{BatchHeader, Offset};
use std::path::Path;
use std::sync::Arc;

impl Log {
    /// Rolls the active segment if it is too old, entirely past retention, or entirely below the
    /// log start. Empty segments never roll.
    pub fn roll_if_due(&mut self, now: Now) -> Result<bool, LogError> {
        self.check_usable()?;
        let segment = self.active();
        if segment.size_bytes() == 0 {
            return Ok(false);
        }
        let is_below_start = segment.end_offset() <= self.log_start;
        let due =
            is_below_start || self.is_active_segment_too_old(now) || self.is_expired(segment, now);
        if due {
            self.invalidate_state_file();
            self.roll()?;
        }
        Ok(due)
    }

    /// Rolls the active segment if it holds records below `offset`.
    pub fn seal_below(&mut self, offset: Offset) -> Result<(), LogError> {
        self.check_usable()?;
        if self.sealed_end() < offset.min(self.end) {
            self.invalidate_state_file();
            self.roll()?;
        }
        Ok(())
    }

    pub(crate) fn must_roll_before(&self, header: &BatchHeader) -> bool {
        let segment = self.active();
        let size_bytes = segment.size_bytes();
        let size_max = self.config.segment_bytes.min(SEGMENT_BYTES_MAX);
        size_bytes > 0
            && (size_bytes + header.size_bytes as u64 > size_max
                || (header.is_marker() && segment.aborts().aborted.len() >= SEGMENT_ABORTS_MAX)
                || header.end_offset().since(segment.base_offset()) > SEGMENT_OFFSETS_MAX)
    }

    /// Returns whether the active segment has reached the age at which it rolls.
    pub fn is_active_segment_too_old(&self, now: Now) -> bool {
        self.active_since_ms.is_some_and(|since| {
            now.monotonic_ms.saturating_sub_signed(since) >= self.config.segment_age_ms()
        }) && self.active().size_bytes() > 0
    }

    /// Sets the active segment's age from the stored append time of its first record, so that the
    /// age survives a restart, a truncation and a move. If that time is lost, the segment becomes
    /// due for a roll.
    pub fn backdate_active_segment(&mut self, now: Now) {
        let active = self.active();
        if active.size_bytes() == 0 {
            return;
        }
        let appended_ms = self.append_times.floor_ms(active.base_offset());
        let age_ms = now.wall_ms.saturating_sub(appended_ms).max(0);
        let since_ms = now.monotonic_ms.cast_signed().saturating_sub(age_ms);
        self.active_since_ms = Some(since_ms.min(self.active_since_ms.unwrap_or(i64::MAX)));
    }

    /// Makes the active segment due for a roll, unless it is empty.
    pub fn expire_active_segment(&mut self) {
        self.active_since_ms = (self.active().size_bytes() > 0).then_some(i64::MIN);
    }

    /// Seals the active segment and starts a new one at the log end.
    pub(crate) fn roll(&mut self) -> Result<(), LogError> {
        self.start_segment()?;
        self.write_producer_snapshot();
        Ok(())
    }

    /// Like `roll`, but without a producer snapshot.
    pub(crate) fn start_segment(&mut self) -> Result<(), LogError> {
        let path = files::offset_path(self.key, self.end, LOG);
        let file = create_empty(&self.env, &path)?;
        self.env.files.put(&path, file);
        self.active().seal_index(&self.env);
        let index = SegmentIndex::new(self.config.index_interval_bytes);
        let name = SegmentName::appended(self.end);
        let segment = Segment::new(self.key, name, self.end, 0, Some(index));
        Arc::make_mut(&mut self.segments).push(Arc::new(segment));
        self.unsynced_dir_entry = Some(self.end);
        self.active_since_ms = None;
        Ok(())
    }

    /// Writes a producer snapshot at the log end and removes the oldest snapshots. Those from the
    /// oldest segment to the first retained one are kept: the log may start there after a crash,
    /// and they are the only record of producers whose batches were deleted. A failure is only
    /// logged: the state can be rebuilt from the log, just more slowly.
    pub(crate) fn write_producer_snapshot(&self) {
        let disk = &*self.env.disk;
        let path = files::offset_path(self.key, self.end, PRODUCERS);
        let oldest = self.segments.first().unwrap_or_else(|| self.active());
        let possible_starts = oldest.base_offset()..=self.first_retained_base();
        let is_surplus = |at, newer_count| {
            newer_count >= PRODUCER_SNAPSHOTS_MAX && !possible_starts.contains(&at)
        };
        // An unsynced file must not replace a synced one that cannot be rebuilt.
        let is_kept = possible_starts.contains(&self.end)
            && matches!(read_snapshot(disk, self.key, self.end), Ok(Some(_)));
        if is_kept {
            return;
        }
        let written = files::replace(disk, &path, &self.producers.encode(), false)
            .and_then(|()| self.remove_producer_snapshots(is_surplus));
        if let Err(error) = written {
            tracing::warn!(%error, "cannot write the producer snapshot; the state will be rebuilt from the log");
        }
    }

    /// Removes the snapshots selected by the predicate, which receives each one's offset and the
    /// number of newer snapshots.
    pub(crate) fn remove_producer_snapshots(
        &self,
        should_remove: impl Fn(Offset, usize) -> bool,
    ) -> Result<(), LogError> {
        let dir = files::partition_dir(self.key);
        let names = self
            .env
            .disk
            .list_with_suffix(&dir, PRODUCERS)
            .map_err(LogError::io("list", &dir))?;
        let offsets = names.iter().rev().filter_map(|(name, _)| {
            files::parse_offset(name.strip_suffix(PRODUCERS)?.strip_suffix('.')?)
        });
        for (newer_count, offset) in offsets.enumerate() {
            if should_remove(offset, newer_count) {
                let path = files::offset_path(self.key, offset, PRODUCERS);
                files::remove(&*self.env.disk, &path)?;
            }
        }
        Ok(())
    }
}

/// Creates a new segment file, truncating any leftover from a crash.
pub(crate) fn create_empty(env: &LogEnv, path: &Path) -> Result<Arc<dyn DiskFile>, LogError> {
    let create = || {
        let file = env.disk.open(path, true)?;
        if file.len()? > 0 {
            file.truncate(0)?;
        }
        Ok(file)
    };
    create().map_err(LogError::io("create", path))
}
