//! A partition's log: appended to at the end, synced in the background, read through views.

use crate::append_times::{AppendTimes, AppendedBatch, MarkerWrite};
use crate::compact::LocalCompaction;
use crate::config::{LogConfig, Now, PartitionKey};
use crate::env::LogEnv;
use crate::epochs::Epochs;
use crate::error::is_full;
use crate::files::{self, APPEND_TIMES, STATE};
use crate::jobs::{EpochJob, SyncJob, UnsyncedRange};
use crate::limits::BATCH_BYTES_MAX;
use crate::producer_memory::ProducerAccount;
use crate::producers::{ActiveProducer, ProducerCheck, Producers};
use crate::segment::Segment;
use crate::shared::Shared;
use crate::{DiskFile, LogError};
use headwater_record::{Batch, BatchHeader, LeaderEpoch, Offset};
use std::collections::VecDeque;
use std::fmt;
use std::io;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// One partition's log.
///
/// ```text
///  log start     local start          synced end       end
///      |- in the tier -|----- durable -----|-- written --|
///                  [ segment ][ segment ][ active segment ... ]
/// ```
///
/// `log_start <= local_start <= end` and `synced_end <= end` always. Offsets are dense: the next batch begins at `end`.
pub struct Log {
    pub(crate) env: Arc<LogEnv>,
    pub(crate) key: PartitionKey,
    pub(crate) config: LogConfig,
    pub(crate) shared: Arc<Shared>,
    /// Sorted by base offset and never empty; the last one is active. Segments entirely below the
    /// local start wait for [`Log::reclaim`].
    pub(crate) segments: Arc<Vec<Arc<Segment>>>,
    pub(crate) log_start: Offset,
    /// Never below `log_start`; everything between the two is in the tier.
    pub(crate) local_start: Offset,
    pub(crate) synced_end: Offset,
    pub(crate) end: Offset,
    pub(crate) appended_bytes: u64,
    pub(crate) epochs: Arc<Epochs>,
    /// Incremented on every change of `epochs`.
    pub(crate) epochs_version: u64,
    /// The epoch under which appends are allowed.
    pub(crate) writable_epoch: Option<LeaderEpoch>,
    pub(crate) producers: Producers,
    pub(crate) producer_account: Option<ProducerAccount>,
    /// The damaged ranges whose batches `producers` may lack.
    pub(crate) unreplayed: Vec<Range<Offset>>,
    pub(crate) append_times: AppendTimes,
    /// See [`Log::swap_leader_markers`].
    pub(crate) leader_markers: Vec<(Offset, i64)>,
    /// Segments with bytes at or above `synced_end`. Their files stay open because closing a handle
    /// could lose a write-back error.
    pub(crate) unsynced_segments: Vec<(Arc<Segment>, Arc<dyn DiskFile>)>,
    /// Base offset of a segment whose directory entry is not yet durable.
    pub(crate) unsynced_dir_entry: Option<Offset>,
    /// Base offset of the segment that holds `synced_end`, and the byte position in it.
    pub(crate) synced_position: (Offset, u64),
    /// Sync jobs in flight: handed out, but not yet reported as complete.
    pub(crate) sync_jobs: VecDeque<PendingSync>,
    /// Monotonic time of the active segment's first append.
    /// Negative if that was before this process started.
    pub(crate) active_since_ms: Option<i64>,
    /// Whether the `state` file is still accurate.
    pub(crate) state_file_is_current: bool,
    pub(crate) compaction: LocalCompaction,
    pub(crate) failed: bool,
}

/// A sync job in flight.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PendingSync {
    pub(crate) end: Offset,
    /// Base offset of the segment that holds `end`, and the byte position in it.
    pub(crate) position: (Offset, u64),
    /// Whether the log was truncated after the job was created.
    pub(crate) is_stale: bool,
}

/// Shows the offsets, epochs and segment boundaries, but no records.
impl fmt::Debug for Log {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let segments: Vec<Offset> = self.segments.iter().map(|it| it.base_offset()).collect();
        f.debug_struct("Log")
            .field("log_start", &self.log_start)
            .field("local_start", &self.local_start)
            .field("durable_starts", &self.shared.durable_starts())
            .field("synced_end", &self.synced_end)
            .field("end", &self.end)
            .field("commit_mark", &self.commit_mark())
            .field("epochs", &self.epochs.entries())
            .field("writable_epoch", &self.writable_epoch)
            .field("segments", &segments)
            .field("failed", &self.failed)
            .finish_non_exhaustive()
    }
}

impl Log {
    /// Returns a partition's directory: `topics/<uuid>/<index>`.
    pub fn dir(key: PartitionKey) -> PathBuf {
        files::partition_dir(key)
    }

    pub fn key(&self) -> PartitionKey {
        self.key
    }

    pub fn config(&self) -> &LogConfig {
        &self.config
    }

    pub fn set_config(&mut self, config: LogConfig) {
        if config.compaction != self.config.compaction {
            self.cancel_pass();
        }
        if config.producer_share != self.config.producer_share {
            self.producer_account = config.producer_share.clone().map(ProducerAccount::new);
            self.account_producers();
        }
        self.config = config;
    }

    /// Returns the first readable offset, on this disk or in the tier.
    pub fn log_start(&self) -> Offset {
        self.log_start
    }

    /// Returns the log end offset: the offset of the next record.
    pub fn end(&self) -> Offset {
        self.end
    }

    /// Returns the offset below which all records are durable.
    pub fn synced_end(&self) -> Offset {
        self.synced_end
    }

    /// Returns the size of all local segments, including those waiting to be reclaimed.
    pub fn size_bytes(&self) -> u64 {
        self.segments
            .iter()
            .map(|segment| segment.size_bytes())
            .sum()
    }

    /// Returns the bytes appended since the log was opened. Deleting records does not lower it.
    pub fn appended_bytes(&self) -> u64 {
        self.appended_bytes
    }

    /// Returns the number of local segments, including those waiting to be reclaimed.
    pub fn segment_count(&self) -> usize {
        self.segments.len()
    }

    /// Returns the ranges known to be unreadable, found by recovery or by later reads.
    pub fn damaged(&self) -> Vec<Range<Offset>> {
        self.shared.damaged()
    }

    /// Epoch of the last entry in the epochs file.
    pub fn last_epoch(&self) -> Option<LeaderEpoch> {
        self.epochs.last()
    }

    pub fn epochs(&self) -> &Epochs {
        &self.epochs
    }

    /// Returns the start offset of the first epoch in the epochs file.
    pub fn epochs_start(&self) -> Option<Offset> {
        self.epochs.start()
    }

    /// Returns whether `epoch` has started, so that batches may be appended under it.
    pub fn may_append(&self, epoch: LeaderEpoch) -> bool {
        self.writable_epoch == Some(epoch)
    }

    /// Returns the largest epoch at or below `epoch` and its end offset, for divergence checks
    /// (KIP-101/279).
    pub fn epoch_end(&self, epoch: LeaderEpoch) -> Option<(LeaderEpoch, Offset)> {
        self.epochs.end_of(epoch, self.end)
    }

    /// Starts a leader epoch. Before the first append under it, the caller must run the job outside
    /// the step and call `epoch_begun`. Nothing may be appended in between. Panics if `epoch` is
    /// below the last one.
    pub fn begin_epoch(&mut self, epoch: LeaderEpoch) -> EpochJob {
        self.writable_epoch = None;
        let mut file = None;
        if self.epochs.last() != Some(epoch) {
            let epochs = Arc::make_mut(&mut self.epochs);
            epochs.begin(epoch, self.end);
            // Drop the epochs that are no longer needed. An epoch is still needed if it covers any
            // offset from the lowest of these three:
            //
            // - The base offset of the first segment, because a read may scan batches below the log
            //   start.
            // - The log start, because replicas query epochs whose records are only in the tier.
            // - The last record, even if it was deleted, because its epoch shows where two logs
            //   diverge.
            let first = self.segments.first().expect("a log has a segment");
            let last = Offset::new(self.end.get().saturating_sub(1));
            epochs.remove_below(first.base_offset().min(self.log_start).min(last));
            self.epochs_version += 1;
            file = Some((self.epochs_version, self.epochs.encode()));
            self.invalidate_state_file();
        }
        EpochJob {
            key: self.key,
            epoch,
            disk: Arc::clone(&self.env.disk),
            shared: Arc::clone(&self.shared),
            file,
            compaction: self.take_unsaved_compaction(),
            dirs: self.unsynced_parent_dirs(),
        }
    }

    /// Allows appends under `epoch`. Call this after its job has run.
    pub fn epoch_begun(&mut self, epoch: LeaderEpoch) {
        assert_eq!(
            self.epochs.last(),
            Some(epoch),
            "another epoch has started in the meantime"
        );
        self.writable_epoch = Some(epoch);
    }

    /// Checks a batch against the producer state before it is appended. Pure.
    pub fn check_producer(&self, batch: &Batch, now: Now) -> ProducerCheck {
        let header = batch.header();
        let producer = header.producer.filter(|_| !header.is_control());
        if producer.is_some_and(|it| self.may_have_evicted(it.id, now)) {
            return ProducerCheck::TooManyProducers {
                max: self.producer_count(),
            };
        }
        self.producers
            .check(header, self.config.producers_max, now.wall_ms, || {
                self.has_producer_memory()
            })
    }

    /// Returns the base offset of the producer's last batch, if the log knows the producer.
    pub fn last_batch_of(&self, producer_id: i64) -> Option<Offset> {
        self.producers.last_batch_of(producer_id)
    }

    pub fn producer_count(&self) -> usize {
        self.producers.count()
    }

    /// Returns the producers known to this log, in no particular order.
    pub fn active_producers(&self) -> Vec<ActiveProducer> {
        self.producers.active()
    }

    /// Stamps a batch with its offset and epoch and appends it, rolling the segment first if due.
    /// Never syncs. Panics unless `leader_epoch` has started. After an I/O error the log rejects
    /// all further appends, unless the disk was full: then nothing has changed and the append can
    /// be retried.
    pub fn append(
        &mut self,
        batch: &Batch,
        leader_epoch: LeaderEpoch,
        now: Now,
    ) -> Result<AppendedBatch, LogError> {
        self.check_usable()?;
        assert_eq!(
            self.writable_epoch,
            Some(leader_epoch),
            "append under an epoch that has not started"
        );
        let header = BatchHeader {
            base_offset: self.end,
            leader_epoch,
            ..*batch.header()
        };
        if header.size_bytes > BATCH_BYTES_MAX {
            return Err(LogError::TooLarge {
                got: header.size_bytes,
                max: BATCH_BYTES_MAX,
            });
        }
        self.invalidate_state_file();
        self.retry_start_producers()?;
        if self.must_roll_before(&header) || self.is_active_segment_too_old(now) {
            self.roll()?;
        }
        let (segment, file) = self.writer()?;
        let position = segment.size_bytes();
        let stamp = batch.stamp(self.end, leader_epoch);
        let rest = batch.bytes().get(stamp.len()..).unwrap_or_default();
        if let Err(source) = file.write_at(&[&stamp, rest], position) {
            return Err(self.write_failed(&segment, &*file, source));
        }
        let relative_offset = self.end.since(segment.base_offset());
        let max_timestamp_ms = batch.max_timestamp_ms();
        segment.with_index(|index| index.add_batch(relative_offset, position, max_timestamp_ms));
        segment.set_end(header.end_offset(), position + header.size_bytes as u64);
        let marker = batch.marker();
        let mut aborts = segment.aborts();
        if aborts.end == header.base_offset {
            aborts.add(&header, position, marker);
        }
        drop(aborts);
        self.end = header.end_offset();
        self.appended_bytes += header.size_bytes as u64;
        self.active_since_ms
            .get_or_insert(now.monotonic_ms.cast_signed());
        let append_time_ms = self.record_append_time(header.base_offset, now);
        self.producers
            .apply(&header, marker, self.config.producers_max, append_time_ms);
        self.account_producers();
        Ok(AppendedBatch {
            base_offset: header.base_offset,
            last_offset: header.last_offset(),
            append_time_ms,
        })
    }

    /// Returns a job that syncs all unsynced data, or `None` if there is none. Run it outside the
    /// step, then call `synced(job.end)`.
    pub fn sync_job(&mut self) -> Option<SyncJob> {
        if self.synced_end == self.end {
            return None;
        }
        let active = self.active();
        self.sync_jobs.push_back(PendingSync {
            end: self.end,
            position: (active.base_offset(), active.size_bytes()),
            is_stale: false,
        });
        let dirs = self.unsynced_dirs();
        let unsynced = self.unsynced_segments.iter();
        let files = unsynced.map(|(segment, file)| (segment.base_offset(), Arc::clone(file)));
        Some(SyncJob {
            key: self.key,
            end: self.end,
            disk: Arc::clone(&self.env.disk),
            files: files.collect(),
            range: dirs.is_empty().then(|| self.unsynced_range()).flatten(),
            dirs,
            shared: Arc::clone(&self.shared),
            generation: self.shared.generation.load(Ordering::Acquire),
        })
    }

    /// Returns the unsynced byte range, if all of it is in the active segment.
    fn unsynced_range(&self) -> Option<UnsyncedRange> {
        let [(segment, file)] = self.unsynced_segments.as_slice() else {
            return None;
        };
        let base = segment.base_offset();
        let (synced_base, synced_position) = self.synced_position;
        let from = match (synced_base == base, self.synced_end == base) {
            (true, _) => synced_position,
            (false, true) => 0,
            (false, false) => return None,
        };
        Arc::ptr_eq(segment, self.active()).then(|| UnsyncedRange {
            file: Arc::clone(file),
            segment_base: base,
            start_offset: self.synced_end,
            start_position: from,
            end_position: segment.size_bytes(),
        })
    }

    /// Reports that the job for `end` has run. Jobs must be reported in creation order. A job whose
    /// bytes were truncated in the meantime is ignored.
    pub fn synced(&mut self, end: Offset) {
        let reported = self.sync_jobs.iter().position(|job| job.end == end);
        let reported = reported.expect("each sync job is reported exactly once");
        let at = self.sync_jobs.get(reported).map(|job| job.position);
        if self.sync_jobs.drain(..=reported).any(|job| job.is_stale) {
            return;
        }
        assert!(
            end <= self.end,
            "synced to {end}, but the log ends at {}",
            self.end
        );
        if end > self.synced_end {
            self.synced_end = end;
            self.synced_position = at.expect("the job was just found in the queue");
        }
        self.unsynced_segments
            .retain(|(segment, _)| segment.end_offset() > end);
        if self.unsynced_dir_entry.is_some_and(|base| base < end) {
            self.unsynced_dir_entry = None;
        }
    }

    pub(crate) fn active(&self) -> &Arc<Segment> {
        self.segments.last().expect("a log has a segment")
    }

    pub(crate) fn check_usable(&self) -> Result<(), LogError> {
        if self.failed {
            Err(LogError::Failed)
        } else {
            Ok(())
        }
    }

    /// Removes the `state` file before the first change makes it stale. The removal need not be
    /// durable: the file is ignored after an unclean shutdown.
    pub(crate) fn invalidate_state_file(&mut self) {
        if std::mem::take(&mut self.state_file_is_current) {
            let removed = files::remove(&*self.env.disk, &files::named_path(self.key, STATE));
            if let Err(error) = removed {
                tracing::warn!(%error, "cannot remove the state file");
            }
        }
    }

    pub(crate) fn unsynced_dirs(&self) -> Vec<PathBuf> {
        match self.unsynced_dir_entry {
            Some(_) => files::dirs_to_root(self.key),
            None => Vec::new(),
        }
    }

    /// Returns the unsynced directories above the partition's directory. The partition's directory
    /// is left out, because a job that replaces a file in it syncs it anyway.
    pub(crate) fn unsynced_parent_dirs(&self) -> Vec<PathBuf> {
        self.unsynced_dirs().into_iter().skip(1).collect()
    }

    /// Returns the active segment and its file, which stays open until its bytes are synced.
    fn writer(&mut self) -> Result<(Arc<Segment>, Arc<dyn DiskFile>), LogError> {
        let active = Arc::clone(self.active());
        if let Some((segment, file)) = self.unsynced_segments.last()
            && Arc::ptr_eq(segment, &active)
        {
            return Ok((active, Arc::clone(file)));
        }
        if !active.has_index() {
            active.load_index(&self.env, &self.epochs, self.config.index_interval_bytes)?;
        }
        let file = active.open(&self.env)?;
        self.unsynced_segments
            .push((Arc::clone(&active), Arc::clone(&file)));
        Ok((active, file))
    }

    /// Truncates any partial data of a failed write. The log stays usable only if the cause was a
    /// full disk.
    fn write_failed(
        &mut self,
        segment: &Segment,
        file: &dyn DiskFile,
        source: io::Error,
    ) -> LogError {
        let truncated = file.truncate(segment.size_bytes());
        if !is_full(&source) || truncated.is_err() {
            self.failed = true;
        }
        LogError::io("write", &segment.log_path())(source)
    }

    /// Exchanges `markers` with the append time markers (offsets with their append times) that this
    /// log holds from its leader. While the log holds any, its appends record the leader's times. A
    /// follower calls this twice: before it appends fetched batches, with the markers from
    /// [`crate::LogView::copy_append_markers`], and afterwards to take the markers out again.
    pub fn swap_leader_markers(&mut self, markers: &mut Vec<(Offset, i64)>) {
        std::mem::swap(&mut self.leader_markers, markers);
    }

    fn record_append_time(&mut self, offset: Offset, now: Now) -> i64 {
        let (append_time_ms, write) =
            self.append_times
                .record_append(offset, now.wall_ms, &self.leader_markers);
        if let Some(write) = write {
            self.write_append_marker(write);
        }
        append_time_ms
    }

    /// Writes to the append times file. A failure is only logged, because a lost marker only delays
    /// retention.
    pub(crate) fn write_append_marker(&self, write: MarkerWrite) {
        let path = files::named_path(self.key, APPEND_TIMES);
        let disk = &*self.env.disk;
        let written = match write {
            MarkerWrite::At(position, bytes) => disk
                .open(&path, true)
                .and_then(|file| file.write_at(&[&bytes], position))
                .map_err(LogError::io("write", &path)),
            MarkerWrite::Replace(bytes) => files::replace(disk, &path, &bytes, false),
        };
        if let Err(error) = written {
            tracing::warn!(%error, "cannot write an append time marker; retention may be delayed");
        }
    }
}
