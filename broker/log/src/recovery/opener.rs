//! Reads the small files of a log that is being opened, and builds the log from them.

use crate::append_times::AppendTimes;
use crate::close::ClosedState;
use crate::compact::{LocalCompaction, StoredCompaction};
use crate::config::{LogConfig, Now, PartitionKey};
use crate::env::LogEnv;
use crate::epochs::Epochs;
use crate::files::{self, APPEND_TIMES, EPOCHS, PartitionFiles, START, STATE};
use crate::log::Log;
use crate::producer_memory::ProducerAccount;
use crate::producers::Producers;
use crate::segment::Segment;
use crate::shared::Shared;
use crate::start::StartOffsets;
use crate::start_producers::read_snapshot;
use crate::{LogError, MarkState};
use headwater_record::Offset;
use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

/// The inputs for opening a log.
pub(super) struct LogOpener {
    pub(super) env: Arc<LogEnv>,
    pub(super) key: PartitionKey,
    pub(super) config: LogConfig,
    pub(super) now: Now,
    pub(super) files: PartitionFiles,
    pub(super) mark: MarkState,
    pub(super) compaction: StoredCompaction,
}

/// The parts of a log that depend on whether it was recovered or closed cleanly.
pub(super) struct LogParts {
    pub(super) segments: Vec<Arc<Segment>>,
    pub(super) starts: StartOffsets,
    /// The contents of the `start` file.
    pub(super) durable_starts: StartOffsets,
    pub(super) end: Offset,
    pub(super) damaged: Vec<Range<Offset>>,
    pub(super) epochs: Epochs,
    pub(super) producers: Producers,
    pub(super) append_times: AppendTimes,
    pub(super) unsynced_entry: Option<Offset>,
    pub(super) state_file_is_current: bool,
}

/// The result of reading the `start` file.
pub(super) enum StartFile {
    Absent,
    Valid(StartOffsets),
    Damaged,
}

impl LogOpener {
    /// Opens the log from its `state` file, if that matches the directory. Reads no segment.
    pub(super) fn open_clean(&self) -> Result<Option<Log>, LogError> {
        let Some(state) = self.closed_state()? else {
            return Ok(None);
        };
        let Some(&(active_base, _, active_bytes)) = state.segments.last() else {
            return Ok(None);
        };
        let path = files::offset_path(self.key, active_base, files::LOG);
        let file = self.env.disk.open(&path, false);
        let len = file.and_then(|file| file.len());
        if len.map_err(LogError::io("stat", &path))? != active_bytes {
            return Ok(None);
        }
        let Some(epochs) = self.read_epochs()? else {
            return Ok(None);
        };
        let producers = if state.has_producers {
            self.read_producers(state.end)?
        } else {
            Some(Producers::default())
        };
        let Some(producers) = producers else {
            return Ok(None);
        };
        // A delete-records request may have advanced the log start since the `state` file was
        // written, so use the higher of the two.
        let (starts, durable) = match self.read_start()? {
            StartFile::Valid(file) => (
                StartOffsets::new(file.log.max(state.log_start), file.local),
                file,
            ),
            StartFile::Absent => {
                let starts = StartOffsets::new(state.log_start, state.log_start);
                (starts, StartOffsets::default())
            }
            // Fall back to the first segment in the directory as the local start.
            StartFile::Damaged => {
                let first = self.files.segments.first().map(|name| name.base);
                let starts = StartOffsets::new(state.log_start, first.unwrap_or_default());
                (starts, StartOffsets::default())
            }
        };
        let mut append_times = self.read_append_times()?;
        append_times.assume_latest(state.latest_append_ms);
        let named = self.files.segments.iter().zip(&state.segments);
        let segments = named.map(|(&name, &(_, end, size_bytes))| {
            Arc::new(Segment::new(self.key, name, end, size_bytes, None))
        });
        let parts = LogParts {
            segments: segments.collect(),
            starts,
            durable_starts: durable,
            end: state.end,
            damaged: state.damaged,
            epochs,
            producers,
            append_times,
            // An empty log is closed without a sync, so its directory may not be durable.
            unsynced_entry: (state.end == Offset::ZERO).then_some(active_base),
            state_file_is_current: true,
        };
        Ok(Some(self.build_log(parts)))
    }

    /// Returns the contents of the `state` file, if its end offset equals the sync mark and it
    /// lists exactly the segments in the directory.
    fn closed_state(&self) -> Result<Option<ClosedState>, LogError> {
        if !self.files.has_state {
            return Ok(None);
        }
        let path = files::named_path(self.key, STATE);
        let bytes = files::read_small(&*self.env.disk, &path)?;
        let state = bytes.and_then(|bytes| ClosedState::decode(&bytes));
        let marked_end = match self.mark {
            MarkState::Valid { synced_end } => Some(synced_end),
            MarkState::Absent => Some(Offset::ZERO),
            MarkState::Lost => None,
        };
        Ok(state.filter(|state| {
            let bases = state.segments.iter().map(|&(base, ..)| base);
            marked_end == Some(state.end)
                && bases.eq(self.files.segments.iter().map(|name| name.base))
        }))
    }

    /// Reads the epochs file. Returns `None` if it is damaged, or absent although the log has a
    /// sync mark.
    pub(super) fn read_epochs(&self) -> Result<Option<Epochs>, LogError> {
        if !self.files.has_epochs {
            return Ok((self.mark == MarkState::Absent).then(Epochs::default));
        }
        let path = files::named_path(self.key, EPOCHS);
        let bytes = files::read_small(&*self.env.disk, &path)?;
        Ok(bytes.and_then(|bytes| Epochs::decode(&bytes)))
    }

    pub(super) fn read_producers(&self, at: Offset) -> Result<Option<Producers>, LogError> {
        read_snapshot(&*self.env.disk, self.key, at)
    }

    pub(super) fn read_append_times(&self) -> Result<AppendTimes, LogError> {
        if !self.files.has_append_times {
            return Ok(AppendTimes::default());
        }
        let path = files::named_path(self.key, APPEND_TIMES);
        let bytes = files::read_small(&*self.env.disk, &path)?;
        Ok(AppendTimes::decode(&bytes.unwrap_or_default()))
    }

    pub(super) fn read_start(&self) -> Result<StartFile, LogError> {
        if !self.files.has_start {
            return Ok(StartFile::Absent);
        }
        let bytes = files::read_small(&*self.env.disk, &files::named_path(self.key, START))?;
        let starts = bytes.and_then(|bytes| StartOffsets::decode(&bytes));
        Ok(starts.map_or(StartFile::Damaged, StartFile::Valid))
    }

    pub(super) fn build_log(&self, parts: LogParts) -> Log {
        let LogParts {
            segments,
            starts,
            end,
            append_times,
            ..
        } = parts;
        let active = segments.last().expect("a log has a segment");
        let synced_at = (active.base_offset(), active.size_bytes());
        let shared = Shared::new(parts.durable_starts, parts.damaged);
        shared.clip_damage(starts.local, end);
        let mut log = Log {
            unreplayed: shared.damaged(),
            env: Arc::clone(&self.env),
            key: self.key,
            config: self.config.clone(),
            shared: Arc::new(shared),
            segments: Arc::new(segments),
            log_start: starts.log,
            local_start: starts.local,
            synced_end: end,
            synced_position: synced_at,
            end,
            appended_bytes: 0,
            epochs: Arc::new(parts.epochs),
            epochs_version: 0,
            writable_epoch: None,
            producers: parts.producers,
            producer_account: self.config.producer_share.clone().map(ProducerAccount::new),
            leader_markers: Vec::new(),
            append_times,
            unsynced_segments: Vec::new(),
            unsynced_dir_entry: parts.unsynced_entry,
            sync_jobs: VecDeque::new(),
            active_since_ms: None,
            state_file_is_current: parts.state_file_is_current,
            compaction: LocalCompaction::open(self.compaction.clone(), end),
            failed: false,
        };
        log.backdate_active_segment(self.now);
        log.expire_loaded_producers(self.now);
        log
    }
}
