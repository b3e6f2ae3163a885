//! Clean shutdown, and the `state` file that lets the next startup skip scanning the log.

use crate::LogError;
use crate::files::{self, FieldReader, STATE};
use crate::frame::{frame, unframe};
use crate::log::Log;
use headwater_record::Offset;
use std::ops::Range;

const MAGIC: [u8; 4] = *b"HWCS";

/// The state of a log at its clean shutdown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ClosedState {
    pub(crate) log_start: Offset,
    pub(crate) end: Offset,
    /// Upper bound on all append times; `i64::MIN` if nothing was ever appended.
    pub(crate) latest_append_ms: i64,
    /// Whether there is a producer snapshot at the end offset.
    pub(crate) has_producers: bool,
    /// Base offset, end offset and size of each segment, in order.
    pub(crate) segments: Vec<(Offset, Offset, u64)>,
    pub(crate) damaged: Vec<Range<Offset>>,
}

impl ClosedState {
    fn encode(&self) -> Vec<u8> {
        let mut payload = Vec::new();
        let mut put = |number: u64| payload.extend_from_slice(&number.to_le_bytes());
        put(self.log_start.get());
        put(self.end.get());
        put(self.latest_append_ms as u64);
        put(u64::from(self.has_producers));
        put(self.segments.len() as u64);
        for (base, end, size_bytes) in &self.segments {
            put(base.get());
            put(end.get());
            put(*size_bytes);
        }
        for range in &self.damaged {
            put(range.start.get());
            put(range.end.get());
        }
        frame(MAGIC, &payload)
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<ClosedState> {
        let mut fields = FieldReader(unframe(MAGIC, bytes).ok()?);
        let mut state = ClosedState {
            log_start: fields.offset()?,
            end: fields.offset()?,
            latest_append_ms: fields.i64()?,
            has_producers: fields.u64()? != 0,
            segments: Vec::new(),
            damaged: Vec::new(),
        };
        for _ in 0..fields.u64()? {
            let segment = (fields.offset()?, fields.offset()?, fields.u64()?);
            state.segments.push(segment);
        }
        while !fields.is_empty() {
            state.damaged.push(fields.offset()?..fields.offset()?);
        }
        Some(state)
    }
}

impl Log {
    /// Shuts the log down cleanly: syncs the data and writes the index, producer snapshot, sync
    /// mark and `state` file. The marks file is not synced here: the caller syncs it once for all
    /// partitions. Does nothing if the log was opened from a valid `state` file and has not changed
    /// since.
    pub fn close(mut self) -> Result<(), LogError> {
        self.check_usable()?;
        if self.state_file_is_current {
            return Ok(());
        }
        self.sync_all()?;
        self.retry_start_producers()?;
        self.active().seal_index(&self.env);
        // If producers were evicted for lack of memory, a producer snapshot would omit them. So
        // write none: the next start then replays the log, and finds those producers again.
        if !self.producers.is_empty() && !self.has_evicted_producers() {
            self.write_producer_snapshot();
        }
        let segments = self.segments.iter();
        let state = ClosedState {
            log_start: self.log_start,
            end: self.end,
            latest_append_ms: self.append_times.latest().unwrap_or(i64::MIN),
            has_producers: !self.producers.is_empty(),
            segments: segments
                .map(|segment| {
                    (
                        segment.base_offset(),
                        segment.end_offset(),
                        segment.size_bytes(),
                    )
                })
                .collect(),
            damaged: self.shared.damaged(),
        };
        // No rename or sync is needed: a torn file fails verification, and the log is scanned
        // instead.
        let path = files::named_path(self.key, STATE);
        let bytes = state.encode();
        let written = self.env.disk.open(&path, true).and_then(|file| {
            file.truncate(0)?;
            file.write_at(&[&bytes], 0)
        });
        if let Err(error) = written {
            tracing::warn!(%error, "cannot write the state file; the log will be scanned when it is opened");
            // Remove any stale file from an earlier shutdown.
            files::remove(&*self.env.disk, &path)?;
        }
        Ok(())
    }

    /// Syncs all unsynced data and writes the sync mark.
    fn sync_all(&mut self) -> Result<(), LogError> {
        if self.end == Offset::ZERO {
            // Nothing to sync: an empty log is still empty if its directory is lost.
            return Ok(());
        }
        if let Some(job) = self.sync_job() {
            job.run()?;
            self.synced(job.end);
        }
        files::sync_dirs(&*self.env.disk, &self.unsynced_dirs())?;
        let marks = &self.env.marks;
        marks.write(marks.shard_of(self.key), &[(self.key, self.end)])
    }
}
