//! The read path: a snapshot of a log that never waits for the writer.

mod aborted;
mod append_time;
mod compaction;
mod verify;

pub use verify::{Verification, VerifyCursor};

use crate::append_times::AppendTimes;
use crate::compact::StoredCompaction;
use crate::config::PartitionKey;
use crate::env::LogEnv;
use crate::epochs::Epochs;
use crate::files::{self, PartitionFiles};
use crate::limits::{BATCH_BYTES_MAX, READ_NOWAIT_BYTES_MAX, SCAN_CHUNK_BYTES};
use crate::log::Log;
use crate::planted::{self, Bug};
use crate::recovery::replay::Replay;
use crate::scan::{BatchContext, BatchScanner, ChunkReader, Step};
use crate::segment::{IndexPosition, Segment};
use crate::shared::Shared;
use crate::start_producers::read_snapshot;
use crate::{DiskFile, LogError};
use bytes::Bytes;
use headwater_record::{Batch, BatchHeader, LeaderEpoch, Offset};
use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// A point-in-time view of a log. Cheap to clone; reads block only on the disk.
#[derive(Clone)]
pub struct LogView(Arc<Snapshot>);

#[derive(Clone)]
struct Snapshot {
    key: PartitionKey,
    env: Arc<LogEnv>,
    shared: Arc<Shared>,
    generation: u64,
    segments: Arc<Vec<Arc<Segment>>>,
    epochs: Arc<Epochs>,
    append_times: AppendTimes,
    compaction: Arc<StoredCompaction>,
    log_start: Offset,
    local_start: Offset,
    end: Offset,
    /// Size of the last segment when the view was taken. The file may have grown since.
    tail_bytes: u64,
}

/// Consecutive whole batches, exactly as stored on disk.
#[derive(Clone, Debug)]
pub struct ReadSlice {
    /// The batches; empty at the end of the log.
    pub bytes: Bytes,
    /// Offset after the last batch, at which the next read starts.
    pub next_offset: Offset,
}

/// Maximum extra bytes to read between an index entry and the requested batch.
const READ_AHEAD_BYTES: u64 = 64 * 1024;

impl Log {
    /// Returns a cheap snapshot for readers. Take a new one after every append, roll, truncation or
    /// deletion.
    pub fn view(&self) -> LogView {
        LogView(Arc::new(Snapshot {
            key: self.key,
            append_times: self.append_times.clone(),
            compaction: Arc::clone(&self.compaction.stored),
            env: Arc::clone(&self.env),
            shared: Arc::clone(&self.shared),
            generation: self.shared.generation.load(Ordering::Acquire),
            segments: Arc::clone(&self.segments),
            epochs: Arc::clone(&self.epochs),
            log_start: self.log_start,
            local_start: self.local_start,
            end: self.end,
            tail_bytes: self.active().size_bytes(),
        }))
    }
}

impl LogView {
    /// Returns the first readable offset, on this disk or in the tier.
    pub fn log_start(&self) -> Offset {
        self.0.log_start
    }

    /// First offset on this disk.
    pub fn local_start(&self) -> Offset {
        self.0.local_start
    }

    /// Returns the offset after the last record.
    pub fn end(&self) -> Offset {
        self.0.end
    }

    /// Returns the number of truncations between opening the log and taking this view. Two views of
    /// the same generation have the same records wherever they overlap, unless compaction has
    /// removed them from one.
    pub fn generation(&self) -> u64 {
        self.0.generation
    }

    /// Returns whether the log was truncated after the view was taken.
    pub fn is_stale(&self) -> bool {
        self.0.is_stale()
    }

    /// Reads whole batches, starting with the one that contains `from` and omitting those that
    /// start at or above `limit`. Returns at most `bytes_max`, but at least one batch, or nothing
    /// if `from` is at the limit or the end. Every batch is verified against its CRC and context.
    /// Fails with [`LogError::NotLocal`] for data below the local start, or dropped since the view
    /// was taken. Blocking.
    pub fn read(
        &self,
        from: Offset,
        limit: Offset,
        bytes_max: usize,
    ) -> Result<ReadSlice, LogError> {
        let view = &*self.0;
        if from < view.log_start || from > view.end {
            return Err(view.out_of_range(from));
        }
        if from >= limit.min(view.end) {
            return Ok(ReadSlice {
                bytes: Bytes::new(),
                next_offset: from,
            });
        }
        if from < view.local_start {
            return Err(view.not_local(from));
        }
        view.read(from, limit, bytes_max)
    }

    /// Non-blocking read from the page cache, for threads that must not wait. Returns `None` if the
    /// read needs the disk, if `from` is not within the last [`READ_NOWAIT_BYTES_MAX`] bytes, or on
    /// any error. The caller then falls back to [`LogView::read`].
    pub fn read_nowait(&self, from: Offset, limit: Offset, bytes_max: usize) -> Option<ReadSlice> {
        let view = &*self.0;
        if from < view.local_start || from >= limit.min(view.end) {
            return None;
        }
        view.segment_view_for(from)
            .ok()?
            .read_nowait(from, limit, bytes_max)
    }

    /// Like [`LogView::read`], for uploading a sealed segment. `from` may be below the log start
    /// and the local start, because objects hold whole segments.
    pub fn read_sealed(
        &self,
        from: Offset,
        limit: Offset,
        bytes_max: usize,
    ) -> Result<ReadSlice, LogError> {
        let view = &*self.0;
        let from = planted::substitute(Bug::UploadFromStart, from, from.max(view.log_start));
        view.read(from, limit.min(view.end), bytes_max)
    }

    /// See [`Log::copy_start`].
    pub fn copy_start(&self) -> Offset {
        let view = &*self.0;
        view.segments
            .iter()
            .find(|segment| view.local_start < segment.end_offset())
            .or(view.segments.last())
            .map_or(view.local_start, |segment| segment.base_offset())
            .max(view.shared.deleted_damage_end().min(view.end))
    }

    /// Returns an upper bound on the append time of the records below `end`, in milliseconds since
    /// the Unix epoch, or `None` if unknown.
    pub fn latest_append_ms(&self, end: Offset) -> Option<i64> {
        self.0.append_times.latest_below(end)
    }

    /// Returns a lower bound on the append time of the record at `offset`, or `None` if unknown.
    pub fn earliest_append_ms(&self, offset: Offset) -> Option<i64> {
        self.0.append_times.earliest_at(offset)
    }

    /// Returns the producer snapshot at [`LogView::copy_start`], which a follower passes to
    /// [`Log::reset_to`]. Empty if there is no snapshot. Blocking.
    pub fn copy_producers(&self) -> Result<Vec<u8>, LogError> {
        let (disk, key, start) = (&*self.0.env.disk, self.0.key, self.copy_start());
        // Taken before the listing, because it is released once its file is durable.
        let pending = self.0.shared.start_producers.get();
        let dir = files::partition_dir(key);
        let names =
            PartitionFiles::from_listing(disk.list(&dir).map_err(LogError::io("list", &dir))?);
        // Only the newest snapshots are kept, so there may be none at `start`. Use the next one and
        // remove its batches from `start` on. It may lack producers that were evicted after
        // `start`, but the follower would evict those too by the time it reaches that snapshot's
        // offset.
        let snapshots = names.producer_snapshots;
        for &at in snapshots.iter().filter(|at| **at >= start) {
            if let Some(producers) = read_snapshot(disk, key, at)? {
                return Ok(producers.truncated_to(start).encode());
            }
        }
        if let Some(pending) = pending.filter(|it| it.base >= start) {
            return Ok(pending.encode_at(start));
        }
        let view = &*self.0;
        if view.segments.iter().any(|it| it.base_offset() == start) {
            return Ok(Vec::new());
        }
        // Damage has moved the start into a segment, and snapshots are written at a segment's base.
        let replay = Replay {
            env: &view.env,
            key,
            // The follower applies its own limit.
            producers_max: usize::MAX,
            tombstone_removal_offset: view.compaction.progress.tombstone_removal_offset,
            segments: &view.segments,
            epochs: Some(&view.epochs),
            append_times: &view.append_times,
        };
        let replayed = replay.producers(&snapshots, start);
        let replayed = replayed.map_err(|error| view.classify_error(error, start))?;
        Ok(replayed.producers.encode())
    }

    /// Like [`LogView::read`], for replication: allows offsets from [`LogView::copy_start`] to the
    /// end.
    pub fn read_copy(&self, from: Offset, bytes_max: usize) -> Result<ReadSlice, LogError> {
        let view = &*self.0;
        if from >= view.local_start {
            return self.read(from, Offset::MAX, bytes_max);
        }
        if from < self.copy_start() {
            return Err(view.not_local(from));
        }
        view.read(from, view.end, bytes_max)
    }

    /// Returns the ranges that are known to be unreadable.
    pub fn damaged(&self) -> Vec<Range<Offset>> {
        self.0.shared.damaged()
    }

    /// Whether some records are known to be unreadable.
    pub fn is_damaged(&self) -> bool {
        !self.0.shared.damaged().is_empty()
    }

    /// Returns the offset after the last range that is known to be damaged, or 0 if there is none.
    pub fn damage_end(&self) -> Offset {
        let ends = self.damaged().into_iter().map(|range| range.end);
        ends.max().unwrap_or_default()
    }

    /// Returns the last leader epoch, or `None` if nothing was ever written.
    pub fn last_epoch(&self) -> Option<LeaderEpoch> {
        self.0.epochs.last()
    }

    /// Returns the epoch of the batch at `offset`, and the start offset of that epoch.
    pub fn epoch_entry_at(&self, offset: Offset) -> Option<(LeaderEpoch, Offset)> {
        self.0
            .epochs
            .entry_at(offset)
            .filter(|_| offset < self.0.end)
    }

    /// Returns the largest epoch at or below `epoch` and its end offset, with which a reader can
    /// detect divergence. Returns `None` if all epochs are higher.
    pub fn epoch_end(&self, epoch: LeaderEpoch) -> Option<(LeaderEpoch, Offset)> {
        self.0.epochs.end_of(epoch, self.0.end)
    }

    pub fn epochs(&self) -> &Epochs {
        &self.0.epochs
    }

    /// Returns the offset and timestamp of the first record between the local start and `limit`
    /// whose timestamp is at least `timestamp_ms`. Decodes only candidate batches, one at a time
    /// and each within `decoded_bytes_max`, and skips damaged ones. Does not search the tier.
    ///
    /// Fails with [`LogError::NotLocal`] if a segment's local copy was deleted during the search.
    /// The caller should then search the tier, and after that a new view.
    pub fn find_time(
        &self,
        timestamp_ms: i64,
        limit: Offset,
        decoded_bytes_max: usize,
    ) -> Result<Option<(Offset, i64)>, LogError> {
        let view = &*self.0;
        for at in 0..view.segments.len() {
            let Some(segment_view) = view.segment_view(at) else {
                break;
            };
            if segment_view.end <= view.local_start {
                continue;
            }
            if segment_view.segment.base_offset() >= limit {
                break;
            }
            let found = segment_view.find_time(timestamp_ms, limit, decoded_bytes_max);
            let first = segment_view.segment.base_offset().max(view.local_start);
            let found = found.map_err(|error| view.classify_error(error, first))?;
            if found.is_some() {
                return Ok(found);
            }
        }
        Ok(None)
    }
}

impl Snapshot {
    fn read(&self, from: Offset, limit: Offset, bytes_max: usize) -> Result<ReadSlice, LogError> {
        self.segment_view_for(from)
            .and_then(|segment_view| segment_view.read(from, limit, bytes_max))
            .map_err(|error| self.classify_error(error, from))
    }

    fn out_of_range(&self, requested: Offset) -> LogError {
        LogError::OutOfRange {
            requested,
            start: self.log_start.max(self.shared.durable_starts().log),
            end: self.end,
        }
    }

    fn not_local(&self, requested: Offset) -> LogError {
        LogError::NotLocal {
            requested,
            local_start: self.local_start.max(self.shared.durable_starts().local),
        }
    }

    /// Returns whether the log was truncated after the view was taken. If so, data that fails
    /// verification may not be damaged, but new records written in place of the truncated ones.
    fn is_stale(&self) -> bool {
        self.shared.generation.load(Ordering::Acquire) != self.generation
    }

    /// Reclassifies an error: a segment that was deleted or dropped during the read is not data
    /// loss.
    fn classify_error(&self, error: LogError, requested: Offset) -> LogError {
        let is_missing = match &error {
            LogError::DataLoss { .. } => true,
            LogError::Io { source, .. } => source.kind() == io::ErrorKind::NotFound,
            _ => false,
        };
        let durable = self.shared.durable_starts();
        match is_missing {
            true if requested < durable.log => self.out_of_range(requested),
            true if requested < durable.local => self.not_local(requested),
            true if self.is_stale() => self.out_of_range(requested),
            _ => error,
        }
    }

    fn segment_view(&self, at: usize) -> Option<SegmentView<'_>> {
        let segment = self.segments.get(at)?;
        let is_last = at + 1 == self.segments.len();
        Some(SegmentView {
            view: self,
            segment,
            end: if is_last {
                self.end
            } else {
                segment.end_offset()
            },
            size_bytes: if is_last {
                self.tail_bytes
            } else {
                segment.size_bytes()
            },
        })
    }

    fn segment_view_for(&self, offset: Offset) -> Result<SegmentView<'_>, LogError> {
        if let Some(range) = self.shared.damage_at(offset) {
            return Err(LogError::DataLoss { range });
        }
        let next_index = self
            .segments
            .partition_point(|segment| segment.base_offset() <= offset);
        let segment_view = next_index
            .checked_sub(1)
            .and_then(|at| self.segment_view(at))
            .ok_or_else(|| self.out_of_range(offset))?;
        match self.segments.get(next_index) {
            // The offset is in a gap between two segments, so a segment is missing.
            Some(next) if segment_view.end <= offset => {
                Err(self.report_damage(segment_view.end..next.base_offset()))
            }
            _ => Ok(segment_view),
        }
    }

    /// Records a damaged range and returns its `DataLoss` error. The part below the local start is
    /// left out, because those records are deleted or in the tier.
    fn report_damage(&self, range: Range<Offset>) -> LogError {
        let local_start = self.local_start.max(self.shared.durable_starts().local);
        if range.end <= local_start && !self.is_stale() {
            self.shared.add_deleted_damage(range.end);
        }
        let range = range.start.max(local_start)..range.end;
        if range.start < range.end && !self.is_stale() {
            self.shared.add_damage(range.clone());
        }
        LogError::DataLoss { range }
    }
}

/// One segment, limited to the extent of the view.
struct SegmentView<'a> {
    view: &'a Snapshot,
    segment: &'a Segment,
    end: Offset,
    size_bytes: u64,
}

impl<'a> SegmentView<'a> {
    fn context(&self) -> BatchContext<'a> {
        BatchContext {
            epochs: Some(&self.view.epochs),
            end_max: self.end,
        }
    }

    fn file(&self) -> Result<Arc<dyn DiskFile>, LogError> {
        match self.segment.open(&self.view.env) {
            Err(LogError::Io { source, .. }) if self.is_lost(&source) => Err(self
                .view
                .report_damage(self.segment.base_offset()..self.end)),
            opened => opened,
        }
    }

    fn reader(&self, file: &Arc<dyn DiskFile>, chunk_bytes: usize) -> ChunkReader {
        let path = self.segment.log_path();
        ChunkReader::new(Arc::clone(file), path, self.size_bytes).chunk_bytes(chunk_bytes)
    }

    /// Returns whether the file is missing although the log did not delete it.
    fn is_lost(&self, error: &io::Error) -> bool {
        error.kind() == io::ErrorKind::NotFound
            && self.end > self.view.shared.durable_starts().local
            && !self.view.is_stale()
    }

    fn read(&self, from: Offset, limit: Offset, bytes_max: usize) -> Result<ReadSlice, LogError> {
        let (view, segment) = (self.view, self.segment);
        // Open the file first, so that a missing segment does not trigger an index rebuild.
        let file = self.file()?;
        let start = segment.locate(&view.env, &view.epochs, from)?;
        let next = match start.next_position {
            _ if start.offset == from => start.position,
            next => next.unwrap_or(u64::MAX),
        };
        // A batch starts within one index interval of its entry. The rest of the distance to the
        // next entry is the batch itself.
        let read_ahead_bytes = next.saturating_sub(start.position).min(READ_AHEAD_BYTES) as usize;
        let chunk_bytes = read_ahead_bytes
            .saturating_add(bytes_max)
            .min(READ_BYTES_MAX);
        let mut reader = self.reader(&file, chunk_bytes);
        if let Some(first) = self.skip_to(&mut reader, start, from)?
            && let Some(slice) = self.read_batches(&mut reader, first, limit, bytes_max)?
        {
            return Ok(slice);
        }
        let first = self.scan_to(&file, start, from)?;
        let slice = self.read_batches(&mut reader, first, limit, bytes_max)?;
        let damage = || view.report_damage(first.1..self.end);
        slice.ok_or_else(damage)
    }

    fn read_nowait(&self, from: Offset, limit: Offset, bytes_max: usize) -> Option<ReadSlice> {
        let start = self.segment.locate_in_memory(from)?;
        let chunk_bytes = self.size_bytes.saturating_sub(start.position);
        if chunk_bytes > READ_NOWAIT_BYTES_MAX as u64 {
            return None;
        }
        let file = self.view.env.files.get_cached(&self.segment.log_path())?;
        let mut reader = self.reader(&file, READ_NOWAIT_BYTES_MAX).cache_only();
        let first = self.skip_to(&mut reader, start, from).ok()??;
        let mut slice = self
            .read_batches(&mut reader, first, limit, bytes_max)
            .ok()??;
        // Copy a part, so that it does not keep the whole chunk in memory.
        if (slice.bytes.len() as u64) < chunk_bytes {
            slice.bytes = Bytes::copy_from_slice(&slice.bytes);
        }
        Some(slice)
    }

    fn batch_header(&self, offset: Offset) -> Option<BatchHeader> {
        let (view, file) = (self.view, self.file().ok()?);
        let start = self.segment.locate(&view.env, &view.epochs, offset).ok()?;
        let mut reader = self.reader(&file, READ_AHEAD_BYTES as usize);
        let (position, base_offset) = self.skip_to(&mut reader, start, offset).ok()??;
        let bytes = reader.get(position, BatchHeader::SIZE_BYTES).ok()?;
        self.context().header(&bytes, base_offset, true)
    }

    /// Returns the position and base offset of the batch that contains `from`, reading only
    /// headers. Returns `None` on an invalid header.
    fn skip_to(
        &self,
        reader: &mut ChunkReader,
        start: IndexPosition,
        from: Offset,
    ) -> Result<Option<(u64, Offset)>, LogError> {
        let (mut position, mut offset) = (start.position, start.offset);
        while offset <= from {
            let bytes = reader.get(position, BatchHeader::SIZE_BYTES)?;
            let Some(header) = self.context().header(&bytes, offset, true) else {
                return Ok(None);
            };
            if header.end_offset() > from {
                return Ok(Some((position, offset)));
            }
            position += header.size_bytes as u64;
            offset = header.end_offset();
        }
        Ok(None)
    }

    /// Reads valid batches starting at `first`. Returns `None` if the first is invalid.
    fn read_batches(
        &self,
        reader: &mut ChunkReader,
        first: (u64, Offset),
        limit: Offset,
        bytes_max: usize,
    ) -> Result<Option<ReadSlice>, LogError> {
        let (position, mut offset) = first;
        let head = reader.get(position, BatchHeader::SIZE_BYTES)?;
        let Some(header) = self.context().header(&head, offset, true) else {
            return Ok(None);
        };
        let bytes_max = bytes_max.min(BATCH_BYTES_MAX);
        let bytes = reader.get(position, header.size_bytes.max(bytes_max))?;
        let mut valid_bytes = 0;
        while offset < limit && valid_bytes < bytes.len() {
            let rest = bytes.slice(valid_bytes..);
            let Some(batch) = self.context().batch(&rest, offset) else {
                break;
            };
            valid_bytes += batch.header().size_bytes;
            offset = batch.header().end_offset();
        }
        Ok((valid_bytes > 0).then(|| ReadSlice {
            bytes: bytes.slice(..valid_bytes),
            next_offset: offset,
        }))
    }

    /// Slow path to find the batch that contains `from`: verifies every batch and skips damage.
    fn scan_to(
        &self,
        file: &Arc<dyn DiskFile>,
        start: IndexPosition,
        from: Offset,
    ) -> Result<(u64, Offset), LogError> {
        let mut scanner = self.scanner_at(file, start)?;
        loop {
            match self.next_item(&mut scanner)? {
                ScanItem::Batch(position, batch) if batch.header().end_offset() > from => {
                    return Ok((position, batch.header().base_offset));
                }
                ScanItem::Damage(range) if range.end > from => {
                    return Err(self.view.report_damage(range));
                }
                ScanItem::End => return Err(self.view.report_damage(from..self.end)),
                ScanItem::Batch(..) | ScanItem::Damage(_) => {}
            }
        }
    }

    /// Returns a scanner at the indexed position. If neither a valid batch nor known damage is
    /// there, starts at the segment's start instead: an index is never trusted over the log.
    fn scanner_at(
        &self,
        file: &Arc<dyn DiskFile>,
        start: IndexPosition,
    ) -> Result<BatchScanner<'a>, LogError> {
        let scanner = |start: IndexPosition| {
            let reader = self.reader(file, SCAN_CHUNK_BYTES);
            BatchScanner::new(reader, self.context(), start.position, start.offset)
        };
        let is_valid = matches!(scanner(start).step()?, Step::Batch(..));
        if is_valid || self.view.shared.damage_at(start.offset).is_some() {
            return Ok(scanner(start));
        }
        Ok(scanner(self.segment.start_position()))
    }

    fn next_item(&self, scanner: &mut BatchScanner<'_>) -> Result<ScanItem, LogError> {
        let start_offset = scanner.offset;
        match scanner.step()? {
            Step::Batch(position, batch) => return Ok(ScanItem::Batch(position, batch)),
            // Recovery may leave invalid bytes after the last batch of a sealed segment. They hold
            // no offset, so this is a normal end.
            Step::End | Step::Invalid if start_offset >= self.end => return Ok(ScanItem::End),
            Step::End | Step::Invalid => {}
        }
        let range = match scanner.resync()? {
            Some(offsets) => offsets,
            None => {
                scanner.position = self.size_bytes;
                scanner.offset = self.end;
                start_offset..self.end
            }
        };
        // Called only to record the range.
        let _ = self.view.report_damage(range.clone());
        Ok(ScanItem::Damage(range))
    }

    fn find_time(
        &self,
        timestamp_ms: i64,
        limit: Offset,
        decoded_bytes_max: usize,
    ) -> Result<Option<(Offset, i64)>, LogError> {
        let view = self.view;
        let located = self
            .segment
            .locate_time(&view.env, &view.epochs, timestamp_ms)?;
        let Some(start) = located else {
            return Ok(None);
        };
        let mut scanner = self.scanner_at(&self.file()?, start)?;
        loop {
            let batch = match self.next_item(&mut scanner)? {
                ScanItem::Batch(_, batch) => batch,
                ScanItem::Damage(_) => continue,
                ScanItem::End => return Ok(None),
            };
            if batch.header().base_offset >= limit {
                return Ok(None);
            }
            let found = batch.find_time(timestamp_ms, view.local_start..limit, decoded_bytes_max);
            if found.is_some() {
                return Ok(found);
            }
        }
    }
}

enum ScanItem {
    Batch(u64, Batch),
    Damage(Range<Offset>),
    End,
}

/// Maximum bytes per read: the largest batch, plus the distance to it from its index entry.
const READ_BYTES_MAX: usize = 2 * BATCH_BYTES_MAX;
