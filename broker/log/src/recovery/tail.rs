//! Recovery after an unclean shutdown.
//!
//! Data below the sync mark was durable: an invalid batch there is damage, which is skipped and
//! never truncated. Data above the mark may be torn: the first invalid batch ends the log. Segments
//! before the one that holds the mark are trusted until they are read.

use super::opener::{LogOpener, StartFile};
use super::replay::Replay;
use super::report::{RecoveryReport, TailTruncation};
use crate::append_times::AppendTimes;
use crate::epochs::Epochs;
use crate::files::{self, LOG};
use crate::index::SegmentIndex;
use crate::index::file::read_header;
use crate::limits::SCAN_CHUNK_BYTES;
use crate::log::Log;
use crate::planted::{self, Bug};
use crate::producers::Producers;
use crate::scan::{BatchContext, BatchScanner, ChunkReader, Step};
use crate::segment::Segment;
use crate::segment_name::SegmentName;
use crate::start::StartOffsets;
use crate::{DiskFile, LogError, MarkState};
use headwater_record::{LeaderEpoch, Offset};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

/// Recovers the log; see [`Log::open`].
pub(super) fn recover(opener: LogOpener) -> Result<(Log, RecoveryReport), LogError> {
    let mut report = RecoveryReport {
        mark_lost: opener.mark == MarkState::Lost,
        ..RecoveryReport::default()
    };
    loop {
        // Recovery ends by re-reading the tail from the device. If that differs from the page
        // cache, the log is truncated at the difference and recovery runs again.
        let recovered = Recovery::begin(&opener, &mut report)?.run()?;
        if let Some(log) = recovered {
            return Ok((log, report));
        }
    }
}

/// A segment file on disk.
pub(super) struct SegmentFile {
    name: SegmentName,
    len: u64,
}

pub(super) struct Recovery<'a> {
    pub(super) opener: &'a LogOpener,
    pub(super) report: &'a mut RecoveryReport,
    pub(super) segment_files: Vec<SegmentFile>,
    /// All records below this offset were durable. `Offset::MAX` if the mark is lost.
    pub(super) sync_mark: Offset,
    pub(super) starts: StartOffsets,
    /// The contents of the `start` file.
    pub(super) durable_starts: StartOffsets,
    /// `None` if the history must be rebuilt from the batches.
    pub(super) epochs: Option<Epochs>,
    pub(super) rebuilt_epochs: Epochs,
    pub(super) append_times: AppendTimes,
    pub(super) segments: Vec<Arc<Segment>>,
    pub(super) producers: Producers,
    pub(super) damaged: Vec<Range<Offset>>,
    /// The log end offset as scanned so far.
    pub(super) end: Offset,
    /// Location of the first batch at or above the sync mark: segment index, byte position and
    /// offset.
    pub(super) first_unsynced_batch: Option<(usize, u64, Offset)>,
    /// Whether recovery has changed a file that cannot be rebuilt (unlike an index), so that a sync
    /// is needed.
    pub(super) needs_sync: bool,
}

/// The reason why the scan of a segment stopped.
enum ScanOutcome {
    /// The scan reached the segment's end, or damage that extends to the next segment. Continue
    /// with the next segment.
    NextSegment,
    /// Nothing valid follows: the log ends in this segment.
    EndOfLog,
    /// Damage extends to the mark. The damaged bytes stay, and a new segment starts at the mark.
    DamagedUpToMark,
}

impl<'a> Recovery<'a> {
    fn begin(
        opener: &'a LogOpener,
        report: &'a mut RecoveryReport,
    ) -> Result<Recovery<'a>, LogError> {
        let mut segment_files = Vec::new();
        let dir = files::partition_dir(opener.key);
        let listed = opener
            .env
            .disk
            .list(&dir)
            .map_err(LogError::io("list", &dir))?;
        for name in files::PartitionFiles::from_listing(listed).segments {
            let path = name.path(opener.key, LOG);
            let file = opener.env.disk.open(&path, false);
            let len = file
                .and_then(|file| file.len())
                .map_err(LogError::io("stat", &path))?;
            segment_files.push(SegmentFile { name, len });
        }
        let has_batches = segment_files.iter().any(|file| file.len > 0);
        let epochs = match opener.read_epochs()? {
            None if !has_batches => Some(Epochs::default()),
            Some(epochs) if epochs.is_empty() && has_batches => None,
            epochs => epochs,
        };
        report.epochs_rebuilt |= epochs.is_none();
        let first = segment_files.first().map(|file| file.name.base);
        let mut mark = match opener.mark {
            MarkState::Absent => Offset::ZERO,
            MarkState::Valid { synced_end } => synced_end,
            MarkState::Lost => Offset::MAX,
        };
        // Compaction reads only synced records, and syncs its output, but the mark may lag.
        let compacted = segment_files.iter().filter_map(|file| file.name.compacted);
        mark = compacted.map(|name| name.end).fold(mark, Offset::max);
        let mut durable = StartOffsets::default();
        let mut needs_sync = false;
        let starts = match opener.read_start()? {
            StartFile::Valid(starts) => {
                // The `start` file may have been renamed into place without a directory sync. Sync
                // it now, because the segments below the start are about to be deleted.
                if first.is_some_and(|first| first < starts.local) {
                    opener
                        .env
                        .disk
                        .sync_dir(&dir)
                        .map_err(LogError::io("sync", &dir))?;
                }
                // Records below the local start were deleted or moved to the tier. Their offsets
                // must never be reused, so the log reaches at least that far even if the sync mark
                // is lower. The file must be durable before the mark is raised.
                needs_sync = mark < starts.local;
                mark = mark.max(starts.local);
                durable = starts;
                starts
            }
            // Without a `start` file the start never moved, so the log starts at 0. If the first
            // segment starts later, the missing offsets are reported as damage. If the sync mark is
            // below that segment, though, the `start` file is assumed lost (next arm).
            StartFile::Absent if first.is_none_or(|first| mark >= first) => StartOffsets::default(),
            StartFile::Absent | StartFile::Damaged => {
                report.start_lost = true;
                let first = first.unwrap_or(Offset::ZERO);
                StartOffsets::new(first, first)
            }
        };
        Ok(Recovery {
            opener,
            report,
            sync_mark: mark,
            starts,
            durable_starts: durable,
            epochs,
            rebuilt_epochs: Epochs::default(),
            append_times: opener.read_append_times()?,
            segments: Vec::with_capacity(segment_files.len()),
            producers: Producers::default(),
            damaged: Vec::new(),
            end: starts.local,
            first_unsynced_batch: None,
            needs_sync,
            segment_files,
        })
    }

    /// Returns the log, or `None` if recovery must run again because the data on the device
    /// differed from the page cache and the log was truncated there.
    fn run(mut self) -> Result<Option<Log>, LogError> {
        let scan_from = self.first_segment_to_scan();
        for at in 0..scan_from {
            self.load_sealed_segment(at)?;
        }
        self.restore_producers(scan_from)?;
        let mut ends_in_damage = false;
        for at in scan_from..self.segment_files.len() {
            if !self.accept_or_remove_segment(at)? {
                break;
            }
            match self.scan(at)? {
                ScanOutcome::NextSegment => {}
                ScanOutcome::EndOfLog => {
                    self.remove_segments_from(at + 1)?;
                    break;
                }
                ScanOutcome::DamagedUpToMark => {
                    ends_in_damage = true;
                    self.remove_segments_from(at + 1)?;
                    break;
                }
            }
        }
        // After a crash during `Log::reset_to`, the scanned segments still belong to the old log.
        // Take the producer state from the snapshot that the reset wrote at the local start.
        if Offset::ZERO < self.starts.local
            && self.end <= self.starts.local
            && let Some(producers) = self.opener.read_producers(self.starts.local)?
        {
            self.producers = producers;
        }
        // Even if the mark is lost, the log is known to have reached the local start.
        let known_end = match self.sync_mark {
            Offset::MAX => self.starts.local,
            mark => mark,
        };
        if self.end < known_end {
            self.record_damage(self.end..known_end);
            self.end = known_end;
            ends_in_damage = true;
        }
        let needs_new_segment = ends_in_damage || self.segments.is_empty();
        if needs_new_segment {
            self.start_segment()?;
        }
        self.finish(needs_new_segment)
    }

    /// Returns the index of the first segment to scan: the last one that starts at or below the
    /// mark, or 0 if the epochs or the mark must be rebuilt.
    fn first_segment_to_scan(&self) -> usize {
        if self.epochs.is_none() || self.sync_mark == Offset::MAX {
            return 0;
        }
        self.segment_files
            .partition_point(|file| file.name.base <= self.sync_mark)
            .saturating_sub(1)
    }

    fn next_base(&self, at: usize) -> Option<Offset> {
        self.segment_files.get(at + 1).map(|file| file.name.base)
    }

    /// Accepts a segment without scanning it if its index matches its length. Otherwise scans it.
    fn load_sealed_segment(&mut self, at: usize) -> Result<(), LogError> {
        let key = self.opener.key;
        let env = &self.opener.env;
        let Some(&SegmentFile { name, len }) = self.segment_files.get(at) else {
            return Ok(());
        };
        let base = name.base;
        // There is always a next segment here, because this one precedes the first segment to scan.
        let next = self.next_base(at).unwrap_or(self.sync_mark);
        let header = read_header(&*env.disk, key, name)?;
        // Trust the index only if it ends where the next segment starts. Otherwise it may be a
        // stale index from before a truncation, which a crash brought back and whose length matches
        // by chance. Only a scan of the batches shows which offsets are really missing.
        let is_contiguous = |end| planted::substitute(Bug::TrustOldIndex, end == next, end <= next);
        let matching_header =
            header.filter(|header| header.segment_bytes == len && is_contiguous(header.end_offset));
        let Some(header) = matching_header else {
            self.report.indexes_rebuilt += 1;
            self.accept_or_remove_segment(at)?;
            self.scan(at)?;
            return Ok(());
        };
        self.record_gap(base);
        let segment = Segment::new(key, name, header.end_offset, len, None);
        self.segments.push(Arc::new(segment));
        self.end = header.end_offset;
        Ok(())
    }

    /// Records the offsets between the end so far and `base` as damaged. `base` is the base offset
    /// of the next segment, and is at or below the sync mark.
    fn record_gap(&mut self, base: Offset) {
        if self.end < base {
            self.record_damage(self.end..base);
        }
        self.end = base;
    }

    /// Returns whether segment `at` continues the log. If not, removes it and all later segments.
    fn accept_or_remove_segment(&mut self, at: usize) -> Result<bool, LogError> {
        let Some(&SegmentFile { name, .. }) = self.segment_files.get(at) else {
            return Ok(false);
        };
        let base = name.base;
        if base > self.end && base > self.sync_mark {
            self.remove_segments_from(at)?;
            return Ok(false);
        }
        self.record_gap(base);
        Ok(true)
    }

    fn record_damage(&mut self, range: Range<Offset>) {
        if range.end == self.starts.local {
            // The log was reset at this offset, so epochs from earlier batches do not apply.
            self.rebuilt_epochs = Epochs::default();
        }
        let range = range.start.max(self.starts.local)..range.end;
        if range.start < range.end {
            self.damaged.push(range);
        }
    }

    /// Scans a segment batch by batch.
    fn scan(&mut self, at: usize) -> Result<ScanOutcome, LogError> {
        let Some(&SegmentFile { name, len }) = self.segment_files.get(at) else {
            return Ok(ScanOutcome::EndOfLog);
        };
        let base = name.base;
        let opener = self.opener;
        let next_base = self.next_base(at);
        let path = name.path(opener.key, LOG);
        let file = opener
            .env
            .files
            .get(&*opener.env.disk, &path)
            .map_err(LogError::io("open", &path))?;
        let epochs = self.epochs.clone();
        let context = BatchContext {
            epochs: epochs.as_ref(),
            end_max: next_base.unwrap_or(Offset::MAX),
        };
        let reader = ChunkReader::new(Arc::clone(&file), path, len);
        let mut scanner = BatchScanner::new(reader, context, 0, base);
        let mut index = SegmentIndex::new(opener.config.index_interval_bytes);
        let (outcome, size_bytes) = loop {
            let position = scanner.position;
            let offset = scanner.offset;
            match scanner.step()? {
                Step::Batch(_, batch) => {
                    let header = batch.header();
                    if offset >= self.sync_mark && self.first_unsynced_batch.is_none() {
                        self.first_unsynced_batch = Some((at, position, offset));
                    }
                    self.report.scanned_bytes += header.size_bytes as u64;
                    index.add_batch(offset.since(base), position, batch.max_timestamp_ms());
                    self.record_epoch(header.leader_epoch, offset);
                    let append_time_ms = self.append_times.floor_ms(offset);
                    let producers_max = opener.config.producers_max;
                    self.producers
                        .apply(header, batch.marker(), producers_max, append_time_ms);
                    continue;
                }
                Step::End => break (ScanOutcome::NextSegment, len),
                Step::Invalid if offset >= self.sync_mark => {
                    self.truncate_segment(&*file, name, position, len, offset)?;
                    break (ScanOutcome::EndOfLog, position);
                }
                Step::Invalid => {}
            }
            // Damage below the mark.
            let before = (scanner.position, scanner.offset);
            match scanner.resync()? {
                Some(offsets) if offsets.end <= self.sync_mark => self.record_damage(offsets),
                _ => {
                    (scanner.position, scanner.offset) = before;
                    let end = match next_base {
                        Some(next) if next <= self.sync_mark => next,
                        _ if self.sync_mark == Offset::MAX => {
                            // The sync mark is lost, so the log's true end is unknown. Treat the
                            // invalid data as a torn tail.
                            self.truncate_segment(&*file, name, position, len, offset)?;
                            break (ScanOutcome::EndOfLog, position);
                        }
                        _ => self.sync_mark,
                    };
                    self.record_damage(offset..end);
                    scanner.offset = end;
                    let outcome = if Some(end) == next_base {
                        ScanOutcome::NextSegment
                    } else {
                        ScanOutcome::DamagedUpToMark
                    };
                    break (outcome, len);
                }
            }
        };
        self.end = scanner.offset;
        let segment = Segment::new(opener.key, name, self.end, size_bytes, Some(index));
        self.segments.push(Arc::new(segment));
        Ok(outcome)
    }

    /// Adds an epoch to the history, if that is being rebuilt. Epochs never decrease from one batch
    /// to the next.
    fn record_epoch(&mut self, epoch: LeaderEpoch, offset: Offset) {
        if self.epochs.is_none() && self.rebuilt_epochs.last() < Some(epoch) {
            self.rebuilt_epochs.begin(epoch, offset);
        }
    }

    /// Truncates a segment file and records that in the report.
    pub(super) fn truncate_segment(
        &mut self,
        file: &dyn DiskFile,
        name: SegmentName,
        position: u64,
        len: u64,
        offset: Offset,
    ) -> Result<(), LogError> {
        let path = name.path(self.opener.key, LOG);
        self.report_truncation(file, &path, position..len, offset)?;
        file.truncate(position)
            .map_err(LogError::io("truncate", &path))?;
        self.needs_sync = true;
        Ok(())
    }

    fn report_truncation(
        &mut self,
        file: &dyn DiskFile,
        path: &Path,
        range: Range<u64>,
        offset: Offset,
    ) -> Result<(), LogError> {
        let mut buffer = vec![0; SCAN_CHUNK_BYTES];
        let mut nonzero_bytes = 0;
        let mut position = range.start;
        while position < range.end {
            let got = file
                .read_at(&mut buffer, position)
                .map_err(LogError::io("read", path))?;
            if got == 0 {
                break;
            }
            let read = buffer.get(..got).unwrap_or_default();
            nonzero_bytes += read.iter().filter(|&&byte| byte != 0).count() as u64;
            position += got as u64;
        }
        let truncation = self.report.truncation.get_or_insert(TailTruncation {
            offset,
            bytes: 0,
            nonzero_bytes: 0,
        });
        truncation.offset = truncation.offset.min(offset);
        truncation.bytes += range.end - range.start;
        truncation.nonzero_bytes += nonzero_bytes;
        Ok(())
    }

    /// Removes the segments from index `at` on. They are above the mark and do not continue the
    /// valid log.
    pub(super) fn remove_segments_from(&mut self, at: usize) -> Result<(), LogError> {
        let offset = self.end.max(self.sync_mark);
        let env = &self.opener.env;
        let dropped: Vec<SegmentFile> = self.segment_files.drain(at..).collect();
        // Remove the last first, so that a crash leaves no gap.
        for segment_file in dropped.iter().rev() {
            let segment = Segment::new(
                self.opener.key,
                segment_file.name,
                segment_file.name.base,
                0,
                None,
            );
            let file = segment.open(env)?;
            if segment_file.len > 0 {
                self.report_truncation(&*file, &segment.log_path(), 0..segment_file.len, offset)?;
            }
            segment.remove_files(env)?;
            self.needs_sync = true;
        }
        Ok(())
    }

    /// Restores the producer state at the start of the scan.
    fn restore_producers(&mut self, scan_from: usize) -> Result<(), LogError> {
        let Some(&SegmentFile { name, .. }) = self.segment_files.get(scan_from) else {
            return Ok(());
        };
        let base = name.base;
        let opener = self.opener;
        let replay = Replay {
            env: &opener.env,
            key: opener.key,
            producers_max: opener.config.producers_max,
            tombstone_removal_offset: opener.compaction.progress.tombstone_removal_offset,
            segments: &self.segments,
            epochs: self.epochs.as_ref(),
            append_times: &self.append_times,
        };
        let replayed = replay.producers(&opener.files.producer_snapshots, base)?;
        // Scanning an earlier segment to rebuild its index may have built up some producer state.
        // Replace it: the replay covers those segments too.
        self.producers = replayed.producers;
        self.report.producers_rebuilt = replayed.from != base;
        let skipped = replayed.skipped.into_iter();
        let clipped = skipped.map(|it| it.start.max(self.starts.local)..it.end);
        self.damaged.extend(clipped.filter(|it| !it.is_empty()));
        self.damaged.sort_by_key(|it| it.start);
        self.damaged.dedup();
        Ok(())
    }
}
