//! The last phase of recovery: syncs the recovered data, verifies it again bypassing the page
//! cache, and builds the log.

use super::opener::LogParts;
use super::tail::Recovery;
use crate::epochs::Epochs;
use crate::files::{self, LOG, PRODUCERS};
use crate::index::SegmentIndex;
use crate::log::Log;
use crate::roll::create_empty;
use crate::scan::{BatchContext, BatchScanner, ChunkReader, Step};
use crate::segment::Segment;
use crate::segment_name::SegmentName;
use crate::shared::Shared;
use crate::{LogError, MarkState};
use headwater_record::Offset;
use std::sync::Arc;

impl Recovery<'_> {
    pub(super) fn start_segment(&mut self) -> Result<(), LogError> {
        let opener = self.opener;
        let path = files::offset_path(opener.key, self.end, LOG);
        create_empty(&opener.env, &path)?;
        let index = SegmentIndex::new(opener.config.index_interval_bytes);
        let name = SegmentName::appended(self.end);
        let segment = Segment::new(opener.key, name, self.end, 0, Some(index));
        self.segments.push(Arc::new(segment));
        Ok(())
    }

    pub(super) fn finish(mut self, has_new_segment: bool) -> Result<Option<Log>, LogError> {
        let (key, env) = (self.opener.key, Arc::clone(&self.opener.env));
        let (_, sealed) = self.segments.split_last().expect("a log has a segment");
        for segment in sealed {
            segment.seal_index(&env);
        }
        let has_unmarked_data = self.end > self.sync_mark || self.report.mark_lost;
        self.needs_sync |= has_unmarked_data && self.end > Offset::ZERO;
        if self.needs_sync {
            self.sync()?;
        }
        if let Some(above) = self.first_unsynced_batch
            && self.sync_mark < Offset::MAX
            && !self.verify_on_device(above)?
        {
            return Ok(None);
        }
        let epochs = self.finalize_epochs()?;
        for &offset in &self.opener.files.producer_snapshots {
            if offset > self.end {
                files::remove(&*env.disk, &files::offset_path(key, offset, PRODUCERS))?;
            }
        }
        let mark_at_end = MarkState::Valid {
            synced_end: self.end,
        };
        if self.end > Offset::ZERO && self.opener.mark != mark_at_end {
            let shard = env.marks.shard_of(key);
            env.marks.write(shard, &[(key, self.end)])?;
        }
        let append_times_write = self.append_times.truncate(self.end);
        if self.end > self.starts.local {
            self.append_times.assume_latest(self.opener.now.wall_ms);
        }
        self.report.damaged = self.damaged.clone();
        let active_base = self.segments.last().map(|segment| segment.base_offset());
        let entry_is_durable =
            self.needs_sync || (!has_new_segment && Some(self.sync_mark) > active_base);
        let log = self.opener.build_log(LogParts {
            segments: self.segments,
            starts: self.starts,
            durable_starts: self.durable_starts,
            end: self.end,
            damaged: self.damaged,
            epochs,
            producers: self.producers,
            append_times: self.append_times,
            unsynced_entry: active_base.filter(|_| !entry_is_durable),
            state_file_is_current: false,
        });
        if let Some(write) = append_times_write {
            log.write_append_marker(write);
        }
        Ok(Some(log))
    }

    /// Syncs the recovered tail. The opened log reports all its records as synced, but after a
    /// process crash some may be only in the page cache.
    fn sync(&self) -> Result<(), LogError> {
        let env = &self.opener.env;
        for segment in self
            .segments
            .iter()
            .filter(|s| s.end_offset() >= self.sync_mark || self.report.mark_lost)
        {
            let file = segment.open(env)?;
            file.sync()
                .map_err(|source| LogError::io("sync", &segment.log_path())(source))?;
        }
        files::sync_dirs(&*env.disk, &files::dirs_to_root(self.opener.key))
    }

    /// Re-reads the data above the mark, bypassing the page cache: a failed write-back may have
    /// left cached data that never reached the device. On a mismatch, truncates the log there and
    /// returns `false`.
    fn verify_on_device(&mut self, above_mark: (usize, u64, Offset)) -> Result<bool, LogError> {
        let (first, mut position, mut offset) = above_mark;
        let epochs = self.epochs.clone();
        for at in first..self.segments.len() {
            let Some(segment) = self.segments.get(at).cloned() else {
                break;
            };
            let file = segment.open(&self.opener.env)?;
            let len = segment.size_bytes();
            let reader = ChunkReader::new(Arc::clone(&file), segment.log_path(), len).uncached();
            let context = BatchContext {
                epochs: epochs.as_ref(),
                end_max: segment.end_offset(),
            };
            let mut scanner = BatchScanner::new(reader, context, position, offset);
            loop {
                let (position, offset) = (scanner.position, scanner.offset);
                match scanner.step()? {
                    Step::Batch(..) => {}
                    Step::End => break,
                    Step::Invalid => {
                        self.end = offset;
                        self.truncate_segment(&*file, segment.name(), position, len, offset)?;
                        self.remove_segments_from(at + 1)?;
                        self.segments.truncate(at + 1);
                        self.sync()?;
                        return Ok(false);
                    }
                }
            }
            (position, offset) = (0, segment.end_offset());
        }
        Ok(true)
    }

    /// Returns the final epoch history, and writes and syncs it if it differs from the file.
    fn finalize_epochs(&mut self) -> Result<Epochs, LogError> {
        let (mut epochs, rebuilt) = match self.epochs.take() {
            Some(epochs) => (epochs, false),
            None => (std::mem::take(&mut self.rebuilt_epochs), true),
        };
        let before = epochs.clone();
        epochs.truncate_above(self.end);
        if rebuilt || epochs != before {
            let (env, key) = (&self.opener.env, self.opener.key);
            Shared::default().write_epochs(&*env.disk, key, 1, &epochs.encode())?;
        }
        Ok(epochs)
    }
}
