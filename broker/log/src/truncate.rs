//! Truncates a follower's log at the point where it diverges from the leader's epoch history.

use crate::LogError;
use crate::files;
use crate::limits::SCAN_CHUNK_BYTES;
use crate::log::Log;
use crate::recovery::replay::Replay;
use crate::scan::{BatchContext, BatchScanner, ChunkReader, Step};
use crate::segment::Segment;
use headwater_record::Offset;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// A truncation point between two batches.
struct Boundary {
    /// Index of the last retained segment.
    segment: usize,
    /// Size to which that segment is truncated.
    position: u64,
    offset: Offset,
}

impl Log {
    /// Removes all records at and above `end`, including the whole batch that contains `end`, and
    /// the epochs that start there. Durably lowers the sync mark and the epochs file first, then
    /// truncates and syncs the segments. Blocking; after an I/O error the log is unusable until it
    /// is reopened. Fails with `OutOfRange` if it would remove a record below the local start,
    /// which includes the case that the batch containing `end` starts below the local start.
    pub fn truncate(&mut self, end: Offset) -> Result<(), LogError> {
        self.check_usable()?;
        // Truncating at the log end removes no records, but must still remove an epoch that starts
        // exactly there.
        if end > self.end || (end == self.end && !self.epochs.any_starts_at_or_above(end)) {
            return Ok(());
        }
        let out_of_range = LogError::OutOfRange {
            requested: end,
            start: self.log_start,
            end: self.end,
        };
        if end < self.local_start {
            return Err(out_of_range);
        }
        let boundary = self.find_boundary(end)?;
        if boundary.offset < self.local_start {
            return Err(out_of_range);
        }
        self.failed = true;
        self.truncate_at(boundary)?;
        self.failed = false;
        Ok(())
    }

    fn truncate_at(&mut self, boundary: Boundary) -> Result<(), LogError> {
        let Boundary {
            segment: last_retained,
            position,
            offset: end,
        } = boundary;
        self.invalidate_state_file();
        // Increment the generation and invalidate the journal frames first, so that neither a sync
        // job in flight nor a journal replay can restore truncated data.
        self.shared.generation.fetch_add(1, Ordering::AcqRel);
        let shard = self.env.marks.shard_of(self.key);
        self.env.journal.forget(self.key, shard)?;
        self.prepare_compacted_truncation(last_retained, end)?;
        if self.synced_end > end {
            self.env.marks.lower(self.key, end)?;
        }
        // Update the end offset, the segments and the epochs together, with no fallible step in
        // between. Otherwise a view that is taken after an error would report the truncated records
        // as damaged.
        let segments = Arc::make_mut(&mut self.segments);
        let removed = segments.split_off(last_retained + 1);
        let active = Arc::clone(self.active());
        self.end = end;
        if end <= self.synced_end {
            self.synced_end = end;
            self.synced_position = (active.base_offset(), position);
        }
        for job in &mut self.sync_jobs {
            job.is_stale = true;
        }
        let epochs = Arc::make_mut(&mut self.epochs);
        epochs.truncate(end);
        self.writable_epoch = None;
        self.epochs_version += 1;
        let bytes = self.epochs.encode();
        let disk = &*self.env.disk;
        self.shared
            .write_epochs(disk, self.key, self.epochs_version, &bytes)?;

        // Remove producer snapshots before segments: after a crash, no snapshot may describe
        // records that were truncated.
        self.remove_producer_snapshots(|offset, _| offset > end)?;
        for segment in removed.iter().rev() {
            segment.remove_files(&self.env)?;
        }
        active.remove_index_files(&self.env)?;
        let file = active.open(&self.env)?;
        let path = active.log_path();
        file.truncate(position)
            .map_err(LogError::io("truncate", &path))?;
        file.sync().map_err(LogError::io("sync", &path))?;
        files::sync_dirs(&*self.env.disk, &files::dirs_to_root(self.key))?;

        self.unsynced_segments
            .retain(|(segment, _)| segment.base_offset() < end);
        self.unsynced_dir_entry = None;
        active.set_end(end, position);
        active.set_index(None);
        // This segment is active again, but its age was forgotten when it was sealed. With the age
        // unknown, treat it as due for a roll.
        if self.active_since_ms.is_none() {
            self.expire_active_segment();
        }
        self.shared.clip_damage(self.local_start, end);
        if let Some(write) = self.append_times.truncate(end) {
            self.write_append_marker(write);
        }
        self.restore_producers()
    }

    /// Returns the batch boundary at or below `end`.
    fn find_boundary(&self, end: Offset) -> Result<Boundary, LogError> {
        let next_index = self
            .segments
            .partition_point(|segment| segment.base_offset() <= end);
        let at = next_index.saturating_sub(1);
        let segment = self
            .segments
            .get(at)
            .expect("the local start is in a segment");
        let start = segment.locate(&self.env, &self.epochs, end)?;
        let reader = self.reader(segment)?.chunk_bytes(SCAN_CHUNK_BYTES);
        let context = BatchContext {
            epochs: Some(&self.epochs),
            end_max: segment.end_offset(),
        };
        let mut scanner = BatchScanner::new(reader, context, start.position, start.offset);
        loop {
            let (position, offset) = (scanner.position, scanner.offset);
            let is_past_end = match scanner.step()? {
                Step::Batch(..) => scanner.offset > end,
                // A damaged range that extends beyond `end` is removed whole, like a batch.
                Step::Invalid => scanner.resync()?.is_none() || scanner.offset > end,
                Step::End => true,
            };
            if is_past_end {
                return Ok(Boundary {
                    segment: at,
                    position,
                    offset: offset.min(end),
                });
            }
        }
    }

    fn reader(&self, segment: &Segment) -> Result<ChunkReader, LogError> {
        let file = segment.open(&self.env)?;
        Ok(ChunkReader::new(
            file,
            segment.log_path(),
            segment.size_bytes(),
        ))
    }

    fn restore_producers(&mut self) -> Result<(), LogError> {
        self.retry_start_producers()?;
        let dir = files::partition_dir(self.key);
        let names = self
            .env
            .disk
            .list(&dir)
            .map_err(LogError::io("list", &dir))?;
        let snapshots = files::PartitionFiles::from_listing(names).producer_snapshots;
        let replay = Replay {
            env: &self.env,
            key: self.key,
            producers_max: self.config.producers_max,
            tombstone_removal_offset: self.compaction().tombstone_removal_offset,
            segments: &self.segments,
            epochs: Some(&self.epochs),
            append_times: &self.append_times,
        };
        let replayed = replay.producers(&snapshots, self.end)?;
        self.producers = replayed.producers;
        self.account_producers();
        self.unreplayed.retain(|it| it.start < replayed.from);
        for range in replayed.skipped {
            self.shared.add_damage(range.clone());
            self.unreplayed.push(range);
        }
        self.shared.clip_damage(self.local_start, self.end);
        Ok(())
    }
}
