//! A pass over the sealed segments of one log, a bounded step at a time.
//!
//! It maps the dirty keys, and then takes the segments oldest first. Each is *probed* until the
//! first batch that changes, and only then *copied*. Every installed segment is valid alone, so a
//! crash or a cancellation only repeats work.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, TryRecvError};

use bytes::Bytes;
use headwater_record::{Batch, Offset, batches};

use super::output::OutputSegment;
use super::update::Swap;
use super::{CompactionLimits, Filter, KeyMap, PassResult, StoredCompaction, Update};
use crate::limits::SEGMENT_OFFSETS_MAX;
use crate::shared::Shared;
use crate::{
    AbortedTransactions, Log, LogConfig, LogEnv, LogError, LogView, Now, PartitionKey, files,
    transactional_range,
};

/// An unchanged segment is merged with a neighbour only if it is below this fraction of the segment
/// size.
const SMALL_SEGMENT_DIVISOR: u64 = 8;

/// The parameters of a pass.
#[derive(Clone, Copy, Debug)]
pub struct PassRequest {
    /// See [`LogView::compaction_limit`].
    pub limit: Offset,
    pub limits: CompactionLimits,
    /// See [`KeyMap::new`].
    pub secret: u128,
    /// The bytes that one step reads, or one batch if that is more.
    pub step_bytes: usize,
    /// The pass fails instead of leaving less space on the disk.
    pub free_bytes_min: u64,
}

/// The result of [`Pass::step`].
#[derive(Debug)]
pub enum PassStep {
    /// The step has read and written this many bytes.
    Worked {
        read_bytes: u64,
        written_bytes: u64,
    },
    /// Pass this to [`Log::install`].
    Install(Box<Update>),
    /// The log has not installed the last update yet.
    Waiting,
    Done(PassResult),
}

/// The reason that a pass has ended early.
#[derive(Debug, thiserror::Error)]
pub enum PassError {
    /// The log was closed, truncated or reconfigured, or retention deleted a segment.
    #[error("the log has changed")]
    Cancelled,
    #[error("the disk has no space for a compacted segment")]
    NoSpace,
    #[error("a segment would exceed 4 GiB after its batches are compressed again")]
    SegmentTooLarge,
    #[error(transparent)]
    Log(LogError),
}

impl From<LogError> for PassError {
    fn from(error: LogError) -> PassError {
        match error {
            LogError::OutOfRange { .. } | LogError::NotLocal { .. } => PassError::Cancelled,
            error if error.is_full() => PassError::NoSpace,
            error => PassError::Log(error),
        }
    }
}

/// A segment that the pass covers.
#[derive(Clone, Debug)]
struct Input {
    offsets: Range<Offset>,
    /// The first offset that can be read. Damage below the log start is never repaired, because
    /// those records are deleted. If the segment has such damage, this offset is above
    /// `offsets.start`.
    readable_start: Offset,
    size_bytes: u64,
    /// It is damaged, and is left for the repair.
    is_skipped: bool,
}

enum Phase {
    Map(KeyMap),
    Rewrite(Filter, Position),
    Finished(PassResult),
}

/// The next offset to read in the first input.
enum Position {
    Probe(Offset),
    /// The batches below `filtered_end` are known to be unchanged.
    Copy {
        next: Offset,
        filtered_end: Offset,
    },
    /// Copies the damaged bytes below [`Input::readable_start`] unchanged. They must not be
    /// replaced with a filler (a batch that stands for removed offsets). A new replica skips
    /// damaged bytes when it copies this log, but it would take a filler to mean that the records
    /// were compacted.
    CopyDamage {
        size_bytes: u64,
        filtered_end: Offset,
    },
}

/// A running pass. It blocks on the disk, but never the log's writer.
pub struct Pass {
    phase: Option<Phase>,
    work: Work,
}

struct Work {
    env: Arc<LogEnv>,
    key: PartitionKey,
    config: LogConfig,
    shared: Arc<Shared>,
    generation: u64,
    view: LogView,
    request: PassRequest,
    committed: Offset,
    stored: StoredCompaction,
    producers: BTreeMap<i64, Offset>,
    markers: BTreeMap<i64, Offset>,
    inputs: VecDeque<Input>,
    output: Option<OutputSegment>,
    /// The file that must be removed if the pass ends now.
    temporary: Option<PathBuf>,
    awaited: Option<Receiver<u64>>,
}

impl Log {
    /// Starts a pass. At most one may run at a time. All records below `committed` are committed.
    pub fn start_pass(&self, request: PassRequest, committed: Offset) -> Pass {
        let (view, damaged) = (self.view(), self.damaged());
        // A power cut brings back the records whose deletion is not durable yet. If the pass left
        // them out, it could remove a tombstone and keep the value that the tombstone has deleted.
        let deleted_end = self.durable_local_start();
        let inputs = view
            .sealed_segments(deleted_end, request.limit)
            .map(|segment| {
                let offsets = segment.base_offset()..segment.end_offset();
                let overlaps =
                    |it: &Range<Offset>| it.start < offsets.end && offsets.start < it.end;
                let readable_start = offsets.start.max(self.shared.deleted_damage_end());
                Input {
                    readable_start,
                    is_skipped: offsets.is_empty()
                        || damaged.iter().any(overlaps)
                        || readable_start > offsets.start.max(view.deleted_end()),
                    size_bytes: segment.size_bytes(),
                    offsets,
                }
            });
        let inputs: VecDeque<Input> = inputs.collect();
        let mut stored = StoredCompaction::clone(&self.compaction.stored);
        stored.pass += 1;
        stored.referenced_end = stored.referenced_end.max(request.limit);
        let start = stored.progress.first_dirty_offset.max(deleted_end);
        Pass {
            phase: Some(Phase::Map(KeyMap::new(
                start,
                &request.limits,
                request.secret,
            ))),
            work: Work {
                env: Arc::clone(&self.env),
                key: self.key,
                config: self.config.clone(),
                shared: Arc::clone(&self.shared),
                generation: self.shared.compaction.generation(),
                view,
                request,
                committed,
                stored,
                producers: self.producers.needed_from(committed),
                markers: self.transactions().markers_needed_from(committed),
                inputs,
                output: None,
                temporary: None,
                awaited: None,
            },
        }
    }
}

impl Pass {
    /// Does the next part of the work. Blocking. The pass is over after an error.
    pub fn step(&mut self, now: Now) -> Result<PassStep, PassError> {
        let phase = self.phase.take().ok_or(PassError::Cancelled)?;
        let (phase, step) = self.work.step(phase, now).map_err(|error| match error {
            PassError::Log(error) if error.is_failed_sync() => PassError::Log(error),
            // The files of a closed log may be gone.
            _ if self.work.is_cancelled() => PassError::Cancelled,
            error => error,
        })?;
        self.phase = Some(phase);
        Ok(step)
    }
}

impl Work {
    fn step(&mut self, phase: Phase, now: Now) -> Result<(Phase, PassStep), PassError> {
        if !self.poll_installed()? {
            return Ok((phase, PassStep::Waiting));
        }
        if self.is_cancelled() {
            return Err(PassError::Cancelled);
        }
        match phase {
            Phase::Map(keys) => self.map(keys),
            Phase::Rewrite(mut filter, position) => {
                let Some(input) = self.inputs.front().cloned() else {
                    return self.finish(filter, position, now);
                };
                let (position, step) = match position {
                    Position::Probe(next) => self.probe(&mut filter, &input, next)?,
                    Position::Copy { next, filtered_end } => {
                        self.copy(&mut filter, &input, next, filtered_end)?
                    }
                    Position::CopyDamage {
                        size_bytes,
                        filtered_end,
                    } => self.copy_damage(&input, size_bytes, filtered_end)?,
                };
                Ok((Phase::Rewrite(filter, position), step))
            }
            Phase::Finished(result) => Ok((Phase::Finished(result), PassStep::Done(result))),
        }
    }

    fn is_cancelled(&self) -> bool {
        self.shared.compaction.generation() != self.generation
    }

    /// Returns whether the log has installed the last update, and then makes it durable.
    fn poll_installed(&mut self) -> Result<bool, PassError> {
        let swap_count = match self.awaited.as_ref().map(Receiver::try_recv) {
            None => return Ok(true),
            Some(Err(TryRecvError::Empty)) => return Ok(false),
            Some(Err(TryRecvError::Disconnected)) => return Err(PassError::Cancelled),
            Some(Ok(swap_count)) => swap_count,
        };
        self.awaited = None;
        if self.temporary.take().is_some() {
            let fence = &self.shared.compaction;
            let _lock = fence.lock_unless_closed().ok_or(PassError::Cancelled)?;
            files::sync_dirs(&*self.env.disk, &[files::partition_dir(self.key)])?;
            fence.set_durable_swaps(swap_count);
        }
        Ok(true)
    }

    /// Reads batches, with the aborted transactions that overlap them.
    fn read(&self, from: Offset) -> Result<(Bytes, AbortedTransactions), PassError> {
        let bytes = self.view.read_segment(from, self.request.step_bytes)?.bytes;
        let aborted = transactional_range(&bytes).map(|offsets| self.view.aborted(offsets));
        Ok((bytes, aborted.transpose()?.unwrap_or_default()))
    }

    /// Reads the filter's next batches. Also returns their size.
    fn read_for(
        &mut self,
        filter: &mut Filter,
        from: Offset,
    ) -> Result<(impl Iterator<Item = Batch> + use<>, u64), PassError> {
        let (bytes, aborted) = self.read(from)?;
        // The filter relies on the outcomes of transactions, whose markers may lie anywhere below
        // `committed`. So raise `referenced_end`, the end of the records that compaction has relied
        // on, to `committed`.
        if self.stored.referenced_end < self.committed && transactional_range(&bytes).is_some() {
            self.stored.referenced_end = self.committed;
            self.write_state()?;
        }
        filter.set_aborted(aborted);
        let read_bytes = bytes.len() as u64;
        Ok((batches(bytes).map_while(Result::ok), read_bytes))
    }

    /// Returns the offset below which retention has deleted the records by now.
    fn deleted_end(&self) -> Offset {
        self.view.deleted_end().min(self.request.limit)
    }

    fn map(&mut self, mut keys: KeyMap) -> Result<(Phase, PassStep), PassError> {
        keys.skip_to(self.deleted_end());
        let next = self
            .inputs
            .partition_point(|it| it.offsets.end <= keys.end());
        let Some(input) = self.inputs.get(next).filter(|_| !keys.is_full()) else {
            return self.start_rewrite(keys);
        };
        keys.skip_to(input.offsets.start);
        if input.is_skipped {
            keys.skip_to(input.offsets.end);
            return Ok((Phase::Map(keys), worked(0, 0)));
        }
        let (bytes, aborted) = self.read(keys.end())?;
        let read_bytes = bytes.len() as u64;
        let committed = batches(aborted.hide(bytes)).map_while(Result::ok);
        committed.for_each(|batch| keys.add(&batch));
        Ok((Phase::Map(keys), worked(read_bytes, 0)))
    }

    fn start_rewrite(&mut self, keys: KeyMap) -> Result<(Phase, PassStep), PassError> {
        let mapped_end = keys.end();
        self.inputs.retain(|input| input.offsets.start < mapped_end);
        let mut filter = Filter::new(keys, self.stored.progress.tombstone_removal_offset)
            .with_producers(std::mem::take(&mut self.producers))
            .with_markers(std::mem::take(&mut self.markers))
            .with_deleted_end(self.deleted_end());
        let skipped = self.inputs.iter().filter(|input| input.is_skipped);
        let damaged = self.view.damaged().into_iter();
        for range in damaged.chain(skipped.map(|input| input.offsets.clone())) {
            if !range.is_empty() && range.start < mapped_end {
                filter.mark_unreadable(range.start);
            }
        }
        // Persist the state before any record is removed. After a crash, the log must still know
        // below which offset tombstones may be gone, and up to which offset compaction has relied
        // on newer records to remove older ones (`referenced_end`).
        self.write_state()?;
        let phase = Phase::Rewrite(filter, Position::Probe(Offset::ZERO));
        Ok((phase, worked(0, 0)))
    }

    /// Reads on to the input's first changed batch, and then decides whether to copy it.
    fn probe(
        &mut self,
        filter: &mut Filter,
        input: &Input,
        next: Offset,
    ) -> Result<(Position, PassStep), PassError> {
        let mut next = next.max(input.readable_start);
        let output = self.output.as_ref();
        if output.is_none() && input.offsets.end <= self.deleted_end() {
            self.inputs.pop_front();
            return Ok((Position::Probe(next), worked(0, 0)));
        }
        if output.is_some_and(|output| !self.may_merge(&output.offsets, output.size_bytes(), input))
        {
            return Ok((Position::Probe(next), self.commit()?));
        }
        let start = input.offsets.start;
        let copy = |filtered_end| Position::Copy {
            next: start,
            filtered_end,
        };
        if self.is_small(input) && (output.is_some() || self.precedes_small(input)) {
            return Ok((copy(start), worked(0, 0)));
        }
        if next < input.offsets.end && !input.is_skipped {
            let (batches, read_bytes) = self.read_for(filter, next)?;
            for batch in batches {
                if filter.would_change(&batch) {
                    return Ok((copy(next), worked(read_bytes, 0)));
                }
                next = batch.header().end_offset();
            }
            return Ok((Position::Probe(next), worked(read_bytes, 0)));
        }
        self.inputs.pop_front();
        Ok((Position::Probe(next), worked(0, 0)))
    }

    fn copy(
        &mut self,
        filter: &mut Filter,
        input: &Input,
        next: Offset,
        filtered_end: Offset,
    ) -> Result<(Position, PassStep), PassError> {
        if next < input.readable_start {
            let size_bytes = self.view.position_of(input.readable_start)?;
            return self.copy_damage(input, size_bytes, filtered_end);
        }
        let mut output = self.take_output(next)?;
        let (batches, read_bytes) = self.read_for(filter, next)?;
        for batch in batches {
            let is_filtered = batch.header().base_offset < filtered_end;
            let replacement = (!is_filtered).then(|| filter.apply(&batch)).flatten();
            output.push(replacement.unwrap_or(batch));
        }
        let written_bytes = output.write(&*self.env.disk, self.request.free_bytes_min)?;
        let next = output.offsets.end;
        self.output = Some(output);
        let mut position = Position::Copy { next, filtered_end };
        if next >= input.offsets.end {
            self.inputs.pop_front();
            position = Position::Probe(next);
        }
        Ok((position, worked(read_bytes, written_bytes)))
    }

    /// Copies an input segment's damaged bytes to the start of the output segment. No other output
    /// can precede them: they lie below the log start, so they are at the start of the log's first
    /// segment.
    fn copy_damage(
        &mut self,
        input: &Input,
        size_bytes: u64,
        filtered_end: Offset,
    ) -> Result<(Position, PassStep), PassError> {
        let mut output = self.take_output(input.offsets.start)?;
        let next = input.readable_start;
        let start = output.size_bytes();
        let end = size_bytes.min(start + self.request.step_bytes.max(1) as u64);
        output.push_damage(&self.view.read_unverified(next, start..end)?, next);
        let written_bytes = output.write(&*self.env.disk, self.request.free_bytes_min)?;
        self.output = Some(output);
        let position = if end < size_bytes {
            Position::CopyDamage {
                size_bytes,
                filtered_end,
            }
        } else {
            Position::Copy { next, filtered_end }
        };
        Ok((position, worked(end - start, written_bytes)))
    }

    fn is_small(&self, input: &Input) -> bool {
        !input.is_skipped && input.size_bytes < self.config.segment_bytes / SMALL_SEGMENT_DIVISOR
    }

    fn precedes_small(&self, input: &Input) -> bool {
        self.inputs.get(1).is_some_and(|next| {
            self.is_small(next) && self.may_merge(&input.offsets, input.size_bytes, next)
        })
    }

    /// Returns whether `next` may join a segment that has these offsets and size so far. The result
    /// has at most one and a half times the segment size.
    fn may_merge(&self, offsets: &Range<Offset>, size_bytes: u64, next: &Input) -> bool {
        // Retention goes by a segment's newest record, so merging must not postpone it for ever.
        let append_ms = |end| self.view.latest_append_ms(end).unwrap_or_default();
        let span_ms = append_ms(next.offsets.end).abs_diff(append_ms(offsets.start.plus(1)));
        let segment_bytes = self.config.segment_bytes;
        !next.is_skipped
            && offsets.end == next.offsets.start
            && size_bytes < segment_bytes / 2
            && size_bytes + next.size_bytes <= segment_bytes / 2 * 3
            && next.offsets.end.since(offsets.start) <= SEGMENT_OFFSETS_MAX
            && (self.config.retention_ms.is_none() || span_ms <= self.config.retention_roll_ms())
    }

    /// Takes the segment that is being written, or creates one that starts at `base`.
    fn take_output(&mut self, base: Offset) -> Result<OutputSegment, PassError> {
        if let Some(output) = self.output.take() {
            return Ok(output);
        }
        let fence = &self.shared.compaction;
        let _lock = fence
            .lock_for(self.generation)
            .ok_or(PassError::Cancelled)?;
        let interval_bytes = self.config.index_interval_bytes;
        let output = OutputSegment::create(&self.env, self.key, base, interval_bytes)?;
        self.temporary = Some(output.path.clone());
        Ok(output)
    }

    /// Hands the output to the log.
    fn commit(&mut self) -> Result<PassStep, PassError> {
        let Some(output) = self.output.take() else {
            return Ok(worked(0, 0));
        };
        let swap = output.finish(&*self.env.disk, self.key, self.stored.pass)?;
        self.view = self.view.without_segments_below(swap.offsets.end);
        Ok(self.update(Some(swap)))
    }

    fn finish(
        &mut self,
        filter: Filter,
        position: Position,
        now: Now,
    ) -> Result<(Phase, PassStep), PassError> {
        if self.output.is_some() {
            return Ok((Phase::Rewrite(filter, position), self.commit()?));
        }
        let result = *filter.result();
        self.stored.progress.record_pass(&result, now.wall_ms);
        self.stored.progress.last_pass_ms = Some(now.wall_ms);
        self.write_state()?;
        Ok((Phase::Finished(result), self.update(None)))
    }

    fn write_state(&self) -> Result<(), PassError> {
        let lock = self.shared.compaction.lock_for(self.generation);
        let mut written_generation = lock.ok_or(PassError::Cancelled)?;
        self.stored.write(&*self.env.disk, self.key)?;
        *written_generation = Some(self.generation);
        Ok(())
    }

    fn update(&mut self, swap: Option<Swap>) -> PassStep {
        let (installed, awaited) = mpsc::sync_channel(1);
        self.awaited = Some(awaited);
        PassStep::Install(Box::new(Update {
            generation: self.generation,
            stored: self.stored.clone(),
            swap,
            installed,
        }))
    }
}

impl Drop for Work {
    fn drop(&mut self) {
        let fence = &self.shared.compaction;
        if let Some(path) = &self.temporary
            && let Some(_lock) = fence.lock_unless_closed()
        {
            // Best effort: a leftover is removed when the log is opened.
            let _ = files::remove(&*self.env.disk, path);
        }
    }
}

fn worked(read_bytes: u64, written_bytes: u64) -> PassStep {
    PassStep::Worked {
        read_bytes,
        written_bytes,
    }
}
