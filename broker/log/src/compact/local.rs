//! The writer's side of compaction: installs the results of a pass, and unlinks what they replace.

use std::sync::Arc;

use headwater_record::Offset;

use super::update::Swap;
use super::{Progress, StoredCompaction, UnsavedCompaction, Update};
use crate::files::{self, LOG};
use crate::planted::{self, Bug};
use crate::segment::Segment;
use crate::segment_name::SegmentName;
use crate::{Log, LogError};

/// A log's compaction state.
pub(crate) struct LocalCompaction {
    /// The offsets that come from the leader may be ahead of the file.
    pub(crate) stored: Arc<StoredCompaction>,
    /// Whether the file must be written before the next epoch's first append.
    is_unsaved: bool,
    /// The number of segments installed since the log was opened.
    swap_count: u64,
    /// Replaced segments, each with the `swap_count` of its replacement.
    replaced: Vec<(u64, Arc<Segment>)>,
}

impl LocalCompaction {
    pub(crate) fn open(mut stored: StoredCompaction, end: Offset) -> LocalCompaction {
        // Only a log that is still copying from its leader knows of offsets beyond its end.
        let known_end = end.max(stored.progress.tombstone_removal_offset);
        let is_unsaved = stored.progress.first_dirty_offset > known_end;
        stored.progress.rewind(known_end);
        LocalCompaction {
            stored: Arc::new(stored),
            is_unsaved,
            swap_count: 0,
            replaced: Vec::new(),
        }
    }
}

/// The directory may be deleted next.
impl Drop for Log {
    fn drop(&mut self) {
        self.shared.compaction.close();
    }
}

impl Log {
    /// Returns the progress of compaction on this disk.
    pub fn compaction(&self) -> &Progress {
        &self.compaction.stored.progress
    }

    /// Returns a number that changes whenever a pass has replaced segments.
    pub fn swap_count(&self) -> u64 {
        self.compaction.swap_count
    }

    /// Returns the end offset of the records that compaction has relied on. Compaction removes a
    /// record because a later record has the same key, and removes a transaction's batches because
    /// a later marker aborts them. If the partition then loses that later record or marker, the
    /// removed records should exist again. Truncating this log cannot bring them back, so it would
    /// differ from the other replicas.
    pub fn referenced_end(&self) -> Offset {
        self.compaction.stored.referenced_end
    }

    /// Raises [`Log::referenced_end`] to `to`, the leader's value. A follower calls this before it
    /// copies compacted batches from that leader. If the value changes, the next append needs a new
    /// [`Log::begin_epoch`].
    pub fn raise_referenced_end(&mut self, to: Offset) {
        if to > self.referenced_end() {
            self.change_compaction().referenced_end = to;
        }
    }

    /// Lets the next pass remove the tombstones below `to`, as far as this log is compacted.
    pub fn raise_tombstone_removal_offset(&mut self, to: Offset) {
        if to.min(self.compaction().first_dirty_offset) > self.compaction().tombstone_removal_offset
        {
            let stored = Arc::make_mut(&mut self.compaction.stored);
            stored.progress.raise_tombstone_removal_offset(to);
        }
    }

    /// Prepares a log that has no local records for copying from a leader. The leader's records
    /// below `tombstone_removal_offset` are already compacted, so this log marks them as compacted
    /// too. The next append needs a new [`Log::begin_epoch`].
    pub fn inherit_tombstone_removal_offset(&mut self, tombstone_removal_offset: Offset) {
        self.producers
            .transactions
            .forget_erased(tombstone_removal_offset);
        let stored = self.change_compaction();
        stored.referenced_end = stored.referenced_end.max(tombstone_removal_offset);
        stored.progress = Progress {
            first_dirty_offset: tombstone_removal_offset,
            tombstone_removal_offset,
            first_tombstone: Some(Offset::ZERO),
            ..Progress::default()
        };
    }

    /// Lowers the tombstone removal offset to that of a new leader. A follower with an empty log
    /// takes this offset over from its leader, but a new leader's log may not be compacted that
    /// far. If anything changes, the next append needs a new [`Log::begin_epoch`].
    pub fn lower_inherited_tombstone_removal_offset(&mut self, tombstone_removal_offset: Offset) {
        let first_dirty_offset = tombstone_removal_offset.max(self.end());
        if first_dirty_offset < self.compaction().first_dirty_offset {
            self.change_compaction().progress.rewind(first_dirty_offset);
        }
    }

    /// Discards what compaction knows about the offsets from `end` on, which will hold other records.
    /// If there is any, the next append needs a new [`Log::begin_epoch`].
    pub fn rewind_compaction(&mut self, end: Offset) {
        if self.referenced_end() > end {
            let stored = self.change_compaction();
            stored.referenced_end = end;
            stored.progress.rewind(end);
        }
    }

    fn change_compaction(&mut self) -> &mut StoredCompaction {
        self.shared.compaction.cancel();
        self.compaction.is_unsaved = true;
        self.writable_epoch = None;
        Arc::make_mut(&mut self.compaction.stored)
    }

    /// Stops the running pass, if there is one. It may have written a state that is now never
    /// installed, so the file is written again before the next epoch.
    pub fn cancel_pass(&mut self) {
        self.shared.compaction.cancel();
        self.compaction.is_unsaved |= self.config.compaction.is_some();
    }

    pub(crate) fn take_unsaved_compaction(&mut self) -> Option<UnsavedCompaction> {
        std::mem::take(&mut self.compaction.is_unsaved).then(|| UnsavedCompaction {
            generation: self.shared.compaction.generation(),
            stored: StoredCompaction::clone(&self.compaction.stored),
        })
    }

    /// Applies a result of a pass, unless it is outdated. Never syncs. After an error, the log is
    /// unchanged and the pass is cancelled.
    pub fn install(&mut self, update: Update) -> Result<(), LogError> {
        self.check_usable()?;
        if update.generation != self.shared.compaction.generation() {
            return Ok(());
        }
        if let Some(swap) = update.swap
            && !self.swap_segments(swap)?
        {
            return Ok(());
        }
        let mut stored = update.stored;
        stored.referenced_end = stored.referenced_end.max(self.referenced_end());
        stored
            .progress
            .raise_tombstone_removal_offset(self.compaction().tombstone_removal_offset);
        self.compaction.stored = Arc::new(stored);
        // The pass may be gone.
        let _ = update.installed.try_send(self.compaction.swap_count);
        Ok(())
    }

    /// Returns `false` if retention has deleted a segment that would be replaced.
    fn swap_segments(&mut self, swap: Swap) -> Result<bool, LogError> {
        let position = |offset| {
            self.segments
                .partition_point(|it| it.base_offset() < offset)
        };
        let replaced = position(swap.offsets.start)..position(swap.offsets.end);
        if self.first_retained_base() > swap.offsets.start {
            return Ok(false);
        }
        self.invalidate_state_file();
        let (segment, path) = (Arc::new(swap.segment), &swap.temporary);
        // Commit point: from here on, opening the log removes the replaced segments.
        let renamed = self.env.disk.rename(path, &segment.log_path());
        renamed.map_err(LogError::io("rename", path))?;
        self.env.files.invalidate(&segment.log_path());
        segment.seal_index(&self.env);
        self.compaction.swap_count += 1;
        let (name, swap_count) = (segment.name(), self.compaction.swap_count);
        let old = Arc::make_mut(&mut self.segments).splice(replaced, [segment]);
        let old =
            old.filter(|it| planted::substitute(Bug::SegmentNameReused, true, it.name() != name));
        self.compaction
            .replaced
            .extend(old.map(|segment| (swap_count, segment)));
        Ok(true)
    }

    /// Finds a replaced segment that neither a view nor recovery can need.
    pub(crate) fn unused_replaced_segment(&self) -> Option<usize> {
        let durable_swaps = self.shared.compaction.durable_swaps();
        self.compaction.replaced.iter().position(|(swap, segment)| {
            let is_unused = Arc::strong_count(segment) == 1;
            *swap <= durable_swaps
                && planted::substitute(Bug::ReplacedSegmentUnlinkedEarly, is_unused, true)
        })
    }

    /// Unlinks one unused replaced segment. Returns whether there was one.
    pub(crate) fn remove_replaced_segment(&mut self) -> Result<bool, LogError> {
        let Some(at) = self.unused_replaced_segment() else {
            return Ok(false);
        };
        let (_, segment) = self.compaction.replaced.swap_remove(at);
        segment.remove_unused_files(&self.env).map(|()| true)
    }

    /// Prepares a truncation to `end`, after which the segment at index `last` is appended to. All
    /// views must be stale, and the journal must have forgotten this log. Blocking.
    pub(crate) fn prepare_compacted_truncation(
        &mut self,
        last: usize,
        end: Offset,
    ) -> Result<(), LogError> {
        self.cancel_pass();
        self.rewind_compaction(end.max(self.inherited_end()));
        let (disk, dir) = (&*self.env.disk, [files::partition_dir(self.key)]);
        if !self.compaction.replaced.is_empty() {
            // A replaced segment must not return once its replacement is truncated or removed.
            files::sync_dirs(disk, &dir)?;
            for (_, segment) in self.compaction.replaced.drain(..) {
                segment.remove_files(&self.env)?;
            }
        }
        let segment = Arc::make_mut(&mut self.segments).get_mut(last);
        let Some(segment) = segment.filter(|it| it.name().compacted.is_some()) else {
            return Ok(());
        };
        // The name claims the offsets up to the segment's old end.
        let name = SegmentName::appended(segment.base_offset());
        let (from, to) = (segment.log_path(), name.path(self.key, LOG));
        segment.remove_index_files(&self.env)?;
        files::sync_dirs(disk, &dir)?;
        disk.rename(&from, &to)
            .map_err(LogError::io("rename", &from))?;
        files::sync_dirs(disk, &dir)?;
        self.env.files.invalidate(&from);
        self.env.files.invalidate(&to);
        let (segment_end, size_bytes) = (segment.end_offset(), segment.size_bytes());
        *segment = Arc::new(Segment::new(self.key, name, segment_end, size_bytes, None));
        Ok(())
    }

    /// Returns the referenced end if it is beyond the log, and thus the leader's. Truncating an
    /// empty epoch or an uncommitted tail does not invalidate it.
    fn inherited_end(&self) -> Offset {
        Some(self.referenced_end())
            .filter(|referenced_end| *referenced_end > self.end)
            .unwrap_or_default()
    }
}
