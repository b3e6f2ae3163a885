//! Jobs that sync and therefore must not run within a step. Each job is self-contained, so it can
//! run on another thread while steps continue.

use crate::compact::UnsavedCompaction;
use crate::config::PartitionKey;
use crate::disk::WriteBack;
use crate::files::{self, LOG, START};
use crate::limits::JOURNAL_RUN_BYTES_MAX;
use crate::shared::Shared;
use crate::start::StartOffsets;
use crate::start_producers::StartProducers;
use crate::{Disk, DiskFile, LogError};
use bytes::Bytes;
use headwater_record::{LeaderEpoch, Offset, batches};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// Files and directories to sync so that everything below `end` is durable.
pub struct SyncJob {
    pub key: PartitionKey,
    /// The offset to pass to [`crate::Log::synced`] after the job has run.
    pub end: Offset,
    pub(crate) disk: Arc<dyn Disk>,
    /// Segment files with their base offsets.
    pub(crate) files: Vec<(Offset, Arc<dyn DiskFile>)>,
    /// Directories to sync, innermost first.
    pub(crate) dirs: Vec<PathBuf>,
    pub(crate) shared: Arc<Shared>,
    /// The log's generation when the job was created.
    pub(crate) generation: u64,
    /// The unsynced bytes as one range that can be journaled. `None` unless they are all in a
    /// single segment whose directory entry is already durable.
    pub(crate) range: Option<UnsyncedRange>,
}

/// A contiguous range of unsynced bytes in one segment.
pub(crate) struct UnsyncedRange {
    pub(crate) file: Arc<dyn DiskFile>,
    /// The segment's base offset.
    pub(crate) segment_base: Offset,
    pub(crate) start_offset: Offset,
    pub(crate) start_position: u64,
    pub(crate) end_position: u64,
}

impl SyncJob {
    /// Returns the number of bytes that would be written to the journal in place of syncing the
    /// segment. Returns `None` if the job cannot be journaled: it has too many bytes, or covers
    /// more than appends to one segment.
    pub fn journal_bytes(&self) -> Option<u64> {
        self.appended_bytes()
            .filter(|bytes| *bytes <= JOURNAL_RUN_BYTES_MAX)
    }

    /// Returns the number of unsynced bytes, or `None` if the job covers more than appends to one
    /// segment.
    pub(crate) fn appended_bytes(&self) -> Option<u64> {
        let range = self.range.as_ref()?;
        Some(range.end_position - range.start_position)
    }

    /// Returns whether the log was truncated after the job was created, which invalidates the job.
    pub(crate) fn is_stale(&self) -> bool {
        self.shared.generation.load(Ordering::Acquire) != self.generation
    }

    /// Reads the unsynced bytes back from the segment, to copy them into the journal. Returns
    /// `None` if the job cannot be journaled or the bytes differ from what was written. The caller
    /// then syncs the segment file directly, which reports any write-back error.
    pub(crate) fn read_for_journal(&self) -> Result<Option<(&UnsyncedRange, Bytes)>, LogError> {
        let Some((range, len)) = self.range.as_ref().zip(self.journal_bytes()) else {
            return Ok(None);
        };
        let mut bytes = vec![0; len as usize];
        let got = match range.file.read_at(&mut bytes, range.start_position) {
            // The segment was removed after the job was created, and has lost its descriptor.
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            read => read.map_err(|source| self.io_error("read", range.segment_base, source))?,
        };
        bytes.truncate(got);
        let bytes = Bytes::from(bytes);
        let mut end = range.start_offset;
        for batch in batches(bytes.clone()) {
            match batch {
                Ok(batch) if batch.header().base_offset == end => end = batch.header().end_offset(),
                _ => return Ok(None),
            }
        }
        Ok((end == self.end).then_some((range, bytes)))
    }

    /// Syncs the files and directories. After an error, durability is unknown and this process must
    /// stop using the data directory.
    pub fn run(&self) -> Result<(), LogError> {
        for (base, file) in &self.files {
            file.sync()
                .map_err(|source| self.io_error("sync", *base, source))?;
        }
        files::sync_dirs(&*self.disk, &self.dirs)
    }

    /// Like [`SyncJob::run`] for each job, with one commit of the file system's own journal.
    pub fn run_together(jobs: &[&SyncJob]) -> Result<(), LogError> {
        let segments = jobs.iter().flat_map(|job| {
            let files = job.files.iter();
            files.map(|(base, file)| ((job.key, *base), &**file))
        });
        sync_segments(&Vec::from_iter(segments))?;
        jobs.iter()
            .try_for_each(|job| files::sync_dirs(&*job.disk, &job.dirs))
    }

    fn io_error(&self, action: &'static str, base: Offset, source: io::Error) -> LogError {
        LogError::io(action, &files::offset_path(self.key, base, LOG))(source)
    }
}

/// Syncs segments, each given with its partition and base offset.
///
/// A segment that has grown needs a commit of the file system's own journal, which costs about 20 KiB
/// and two writes on ext4. If the bytes of all segments reach the device first, the first sync commits
/// all their new lengths, and the others find nothing left to commit.
pub(crate) fn sync_segments(
    segments: &[((PartitionKey, Offset), &dyn DiskFile)],
) -> Result<(), LogError> {
    let for_each = |call: &dyn Fn(&dyn DiskFile) -> io::Result<()>| {
        segments.iter().try_for_each(|&((key, base), file)| {
            call(file)
                .map_err(|source| LogError::io("sync", &files::offset_path(key, base, LOG))(source))
        })
    };
    if segments.len() > 1 {
        for_each(&|file| file.write_back(WriteBack::Start))?;
        for_each(&|file| file.write_back(WriteBack::Wait))?;
    }
    for_each(&|file| file.sync())
}

/// Writes the epochs file and syncs it, before the first append of an epoch.
#[must_use]
pub struct EpochJob {
    pub key: PartitionKey,
    /// The epoch to pass to [`crate::Log::epoch_begun`] after the job has run.
    pub epoch: LeaderEpoch,
    pub(crate) disk: Arc<dyn Disk>,
    pub(crate) shared: Arc<Shared>,
    /// Version and contents of the file; `None` if it already contains the epoch.
    pub(crate) file: Option<(u64, Vec<u8>)>,
    /// Compaction state that must be durable before the next append.
    pub(crate) compaction: Option<UnsavedCompaction>,
    /// Ancestors of the partition's directory to sync, innermost first.
    pub(crate) dirs: Vec<PathBuf>,
}

impl EpochJob {
    /// Writes and syncs, unless a later version has been written already.
    pub fn run(&self) -> Result<(), LogError> {
        if let Some(compaction) = &self.compaction {
            compaction.write(&*self.disk, self.key, &self.shared.compaction)?;
        }
        match &self.file {
            // A killed process may have renamed the file into place without syncing the directory.
            None => files::sync_dirs(&*self.disk, &[files::partition_dir(self.key)]),
            Some((version, bytes)) => {
                self.shared
                    .write_epochs(&*self.disk, self.key, *version, bytes)?;
                files::sync_dirs(&*self.disk, &self.dirs)
            }
        }
    }
}

/// Persists the log start offset and the local start offset.
#[must_use]
pub struct StartJob {
    pub key: PartitionKey,
    pub log_start: Offset,
    /// At or above `log_start`.
    pub local_start: Offset,
    /// Set if the job lets segments be deleted.
    pub(crate) producers: Option<Arc<StartProducers>>,
    pub(crate) disk: Arc<dyn Disk>,
    pub(crate) shared: Arc<Shared>,
    /// Ancestors of the partition's directory to sync, innermost first.
    pub(crate) dirs: Vec<PathBuf>,
}

impl StartJob {
    /// Writes and syncs both offsets. The persisted offsets never decrease, so jobs may run in any
    /// order.
    pub fn run(&self) -> Result<(), LogError> {
        self.shared.write_starts(|durable| {
            let starts = durable.merge(StartOffsets::new(self.log_start, self.local_start));
            // The snapshot's directory is synced with the `start` file.
            if let Some(producers) = &self.producers {
                let pending = &self.shared.start_producers;
                if durable.local < producers.base || pending.is_newest(producers) {
                    pending.persist(producers, &*self.disk, self.key)?;
                }
            }
            if starts == durable {
                return Ok(durable);
            }
            let path = files::named_path(self.key, START);
            files::replace(&*self.disk, &path, &starts.encode(), true)?;
            files::sync_dirs(&*self.disk, &self.dirs)?;
            Ok(starts)
        })
    }
}
