//! The journal: makes small appends to many partitions durable with a single sync
//! (`docs/internals/format/journal.md`).
//!
//! Segments are written as usual. Their unsynced bytes are also written to the journal, as a
//! *frame*, and only the journal is synced. The segments are synced at the next checkpoint. Until
//! then the frames hold the only durable copy and are *needed* (live); afterwards they are
//! *obsolete*. After a crash, the needed frames are replayed into their segments before any log is
//! opened, so the result is the same as if each segment had been synced.

mod frame;
mod replay;
#[cfg(test)]
mod tests;

use crate::disk::create_dir_all_synced;
use crate::error::is_full;
use crate::jobs::{SyncJob, sync_segments};
use crate::limits::{
    JOURNAL_BYPASS_BYTES_PER_SEGMENT, JOURNAL_BYPASS_SEGMENTS_MAX,
    JOURNAL_CHECKPOINT_BYTES_PER_SEGMENT, JOURNAL_FRAME_BYTES_MAX, JOURNAL_ZERO_FILL_BYTES,
    SEGMENTS_SYNCED_TOGETHER_MAX,
};
use crate::planted::{self, Bug};
use crate::{Disk, DiskFile, LogError, MarkStore, PartitionKey};
use frame::{BlockHeader, FrameBuilder, HEADER_BYTES};
use headwater_record::Offset;
use std::collections::HashMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

pub use replay::JournalReport;

const JOURNAL_DIR: &str = "journal";

/// A journal is created only if the free disk space is at least this many times the journal's size.
const FREE_SPACE_FACTOR: u64 = 4;

/// The fixed cost of a checkpoint, expressed as the number of segment syncs that cost as much.
const CHECKPOINT_OVERHEAD_SEGMENTS: u64 = 4;

fn block_path(shard: usize, block: usize) -> PathBuf {
    Path::new(JOURNAL_DIR).join(format!("shard-{shard}-{block}"))
}

/// The journals of a data directory, one per shard. Thread-safe.
///
/// A journal alternates between two fixed-size files, called blocks. Each group of appends is one
/// frame, which is synced before the next is written. A block is overwritten only when all of its
/// frames are obsolete and the header of a later, synced frame says so.
pub struct Journal {
    disk: Arc<dyn Disk>,
    limits: JournalLimits,
    salt: u64,
    shards: Vec<ShardJournal>,
}

/// Size limits of a journal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct JournalLimits {
    /// Size of each of the two blocks.
    pub block_bytes: u64,
    /// Maximum number of journaled segments waiting for a checkpoint; their file descriptors stay
    /// open until then. A checkpoint starts at half this number. Once the limit is reached, further
    /// segments bypass the journal and are synced directly.
    pub files_max: usize,
    /// Once the current block holds this many bytes per unsynced segment, the journal switches to
    /// its next block, even if the current one is not full. Each switch is followed by a
    /// checkpoint, which syncs those segments. Switching early keeps the checkpoint small, so that
    /// it does not stall the syncs of appends.
    pub checkpoint_bytes_per_segment: u64,
    /// A block is filled with zeros ahead of its frames, in steps of this size. Syncing space that
    /// is only preallocated would be slower, because it also commits the file system's own journal.
    pub zero_fill_bytes: u64,
    /// See [`Journal::is_bypassed_by`].
    pub bypass_bytes_per_segment: u64,
}

impl JournalLimits {
    /// Limits for very light workloads: 1 MiB blocks and 64 segments.
    pub const SMALL: JournalLimits = JournalLimits {
        block_bytes: 1 << 20,
        files_max: 64,
        checkpoint_bytes_per_segment: JOURNAL_CHECKPOINT_BYTES_PER_SEGMENT,
        zero_fill_bytes: JOURNAL_ZERO_FILL_BYTES,
        bypass_bytes_per_segment: JOURNAL_BYPASS_BYTES_PER_SEGMENT,
    };
}

struct ShardJournal {
    state: Mutex<State>,
    checkpoint_ended: Condvar,
}

struct State {
    active: Block,
    inactive: Block,
    /// Position of the next frame in the active block.
    position: u64,
    /// Number of the next frame.
    next_frame: u64,
    /// Frames numbered below this are no longer needed.
    live_from: u64,
    /// The `live_from` recorded in the last written frame.
    written_live_from: u64,
    /// Segments with bytes that are durable only in the journal.
    dirty_segments: SegmentFiles,
    checkpoint_is_running: bool,
    failed: bool,
}

struct Block {
    number: usize,
    file: Option<Arc<dyn DiskFile>>,
    /// Number of the block's last frame; 0 if it has none.
    last_frame: u64,
    /// The end of the bytes that have ever been written to the block, not counting its second
    /// header. Space beyond it is filled with zeros before it is used.
    written_end: u64,
}

/// Open segment files by partition and base offset. They stay open because closing a handle could
/// lose a write-back error.
type SegmentFiles = HashMap<(PartitionKey, Offset), Arc<dyn DiskFile>>;

impl Journal {
    /// Durably replays the journals into their segments, raises those partitions' sync marks, and
    /// starts new journals, which use no space until first written. Call this before opening any
    /// log. `salt` must be random, so that a producer cannot write records that look like a frame.
    pub fn open(
        disk: Arc<dyn Disk>,
        marks: &MarkStore,
        shards: usize,
        limits: JournalLimits,
        salt: u64,
    ) -> Result<(Journal, JournalReport), LogError> {
        let report = replay::replay(&*disk, Path::new(JOURNAL_DIR), marks)?;
        let journals = (0..shards).map(|_| ShardJournal {
            state: Mutex::new(State {
                active: Block::new(0),
                inactive: Block::new(1),
                position: HEADER_BYTES as u64,
                next_frame: 1,
                live_from: 1,
                written_live_from: 1,
                dirty_segments: SegmentFiles::new(),
                checkpoint_is_running: false,
                failed: false,
            }),
            checkpoint_ended: Condvar::new(),
        });
        let journal = Journal {
            disk,
            limits,
            salt,
            shards: journals.collect(),
        };
        Ok((journal, report))
    }

    /// Returns whether [`Journal::open`] would report lost frames. Read-only.
    pub fn has_lost_frames(disk: &dyn Disk) -> Result<bool, LogError> {
        replay::has_lost_frames(disk, Path::new(JOURNAL_DIR))
    }

    /// Whether a round is cheaper with [`SyncJob::run_together`], which writes its bytes only once.
    ///
    /// Syncing segments has a fixed cost for each segment, and about one more such cost for the file
    /// system's commit. The saved bytes must outweigh that, so a round of N segments needs N + 1 times
    /// `bypass_bytes_per_segment`. Rounds grow when the disk falls behind, which is when writing the
    /// bytes twice hurts.
    pub fn is_bypassed_by(&self, jobs: &[SyncJob]) -> bool {
        let bytes: Option<u64> = jobs.iter().map(SyncJob::appended_bytes).sum();
        let bytes_min = self
            .limits
            .bypass_bytes_per_segment
            .saturating_mul(jobs.len() as u64 + 1);
        jobs.len() <= JOURNAL_BYPASS_SEGMENTS_MAX && bytes.is_some_and(|bytes| bytes > bytes_min)
    }

    /// Makes the jobs' data durable through the journal. Blocking. Returns `false` if not
    /// everything was journaled, and the caller must then run the jobs. That happens if the disk
    /// has no space for a journal, the journal is waiting for a checkpoint, too many segments are
    /// dirty, or [`SyncJob::journal_bytes`] is `None` for a job. After an error, durability is
    /// unknown.
    pub fn write(&self, shard: usize, jobs: &[&SyncJob]) -> Result<bool, LogError> {
        let mut state = self.lock(shard);
        state.check_usable()?;
        let mut builder = FrameBuilder::default();
        let mut files = SegmentFiles::new();
        for job in jobs.iter().filter(|job| !job.is_stale()) {
            let Some((range, bytes)) = job.read_for_journal()? else {
                return Ok(false);
            };
            builder.push_run(
                job.key,
                range.segment_base,
                range.start_position,
                job.end,
                &bytes,
            );
            files.insert((job.key, range.segment_base), Arc::clone(&range.file));
            if builder.len() >= JOURNAL_FRAME_BYTES_MAX.min(self.limits.block_bytes / 4) {
                let (builder, files) = (std::mem::take(&mut builder), std::mem::take(&mut files));
                if !self.write_runs(shard, &mut state, builder, files)? {
                    return Ok(false);
                }
            }
        }
        Ok(builder.is_empty() || self.write_runs(shard, &mut state, builder, files)?)
    }

    fn write_runs(
        &self,
        shard: usize,
        state: &mut State,
        builder: FrameBuilder,
        files: SegmentFiles,
    ) -> Result<bool, LogError> {
        let is_new =
            |segment: &&(PartitionKey, Offset)| !state.dirty_segments.contains_key(*segment);
        let new_files = files.keys().filter(is_new).count();
        if state.dirty_segments.len() + new_files > self.limits.files_max
            || !self.write_frame(shard, state, builder)?
        {
            return Ok(false);
        }
        for (segment, file) in files {
            // If the segment already has a handle, keep that one. The kernel reports to a handle
            // only the write-back errors that occur after it was opened, so a newer handle could
            // miss one.
            state.dirty_segments.entry(segment).or_insert(file);
        }
        Ok(true)
    }

    /// Syncs a partition's journaled segments and excludes its frames from replay. Call this before
    /// truncating the log, after incrementing its generation. Blocking.
    pub fn forget(&self, key: PartitionKey, shard: usize) -> Result<(), LogError> {
        let mut state = self.wait_for_checkpoint(shard);
        state.check_usable()?;
        // Nothing to do if replay would skip every frame. Check `written_live_from`, not
        // `live_from`: an obsolete frame is still replayed until a later, durable frame records
        // that it is obsolete.
        if state.written_live_from == state.next_frame {
            return Ok(());
        }
        let (forgotten, others): (SegmentFiles, SegmentFiles) =
            std::mem::take(&mut state.dirty_segments)
                .into_iter()
                .partition(|((partition, _), _)| *partition == key);
        state.dirty_segments = others;
        state.fail_on_error(sync_files(&forgotten))?;
        let mut builder = FrameBuilder::default();
        builder.push_forget(key);
        if self.write_frame(shard, &mut state, builder)? {
            return Ok(());
        }
        // There is no space for the `Forget` frame. Sync all journaled segments instead, which
        // makes every frame obsolete.
        let dirty = std::mem::take(&mut state.dirty_segments);
        state.fail_on_error(sync_files(&dirty))?;
        self.mark_empty(shard, &mut state)
    }

    /// Starts a checkpoint if one is due: the inactive block still holds needed frames, half of
    /// `files_max` segments are dirty, or the caller sets `is_overdue` because the last checkpoint
    /// was long ago. Returns `None` if none is due, or while another checkpoint is running.
    pub fn begin_checkpoint(
        self: &Arc<Self>,
        shard: usize,
        is_overdue: bool,
    ) -> Option<Checkpoint> {
        let mut state = self.lock(shard);
        let due = is_overdue
            || state.inactive.last_frame >= state.live_from
            || state.dirty_segments.len() >= self.limits.files_max / 2;
        if !due || state.checkpoint_is_running || state.failed || state.dirty_segments.is_empty() {
            return None;
        }
        state.checkpoint_is_running = true;
        Some(Checkpoint {
            journal: Arc::clone(self),
            shard,
            end_frame: state.next_frame,
            files: std::mem::take(&mut state.dirty_segments)
                .into_iter()
                .collect(),
            has_succeeded: false,
        })
    }

    /// Shuts a shard's journal down cleanly: syncs its segments and marks, and empties the journal.
    /// Blocking.
    pub fn close(&self, shard: usize, marks: &MarkStore) -> Result<(), LogError> {
        let mut state = self.wait_for_checkpoint(shard);
        state.check_usable()?;
        let dirty = std::mem::take(&mut state.dirty_segments);
        let synced = sync_files(&dirty).and_then(|()| marks.sync(shard));
        state.fail_on_error(synced)?;
        match state.next_frame {
            1 => Ok(()),
            _ => self.mark_empty(shard, &mut state),
        }
    }

    /// Durably records that no frame is needed. All journaled data must already be synced in its
    /// segments.
    fn mark_empty(&self, shard: usize, state: &mut State) -> Result<(), LogError> {
        state.live_from = state.next_frame;
        if self.ensure_capacity(shard, state, HEADER_BYTES as u64)? {
            state.live_from = state.next_frame + 1;
            if self.append(shard, state, FrameBuilder::default())? {
                return Ok(());
            }
        }
        state.fail_on_error(Err(LogError::Failed))
    }

    fn write_frame(
        &self,
        shard: usize,
        state: &mut State,
        builder: FrameBuilder,
    ) -> Result<bool, LogError> {
        if !self.ensure_capacity(shard, state, builder.len())? {
            return Ok(false);
        }
        self.append(shard, state, builder)
    }

    /// Makes space for a frame of `len` bytes, switching to the inactive block if it does not fit
    /// in the active one. Returns `false` if the inactive block still holds needed frames or the
    /// disk is full.
    fn ensure_capacity(&self, shard: usize, state: &mut State, len: u64) -> Result<bool, LogError> {
        // Reserve space at the end of the block for two headers: an empty frame that records that
        // the inactive block is obsolete, and the second copy of the block header.
        let capacity = self
            .limits
            .block_bytes
            .saturating_sub(2 * HEADER_BYTES as u64);
        if len + HEADER_BYTES as u64 > capacity {
            return Ok(false);
        }
        let last = state.inactive.last_frame;
        let segments = CHECKPOINT_OVERHEAD_SEGMENTS + state.dirty_segments.len() as u64;
        let switches_early = last < state.written_live_from
            && state.position / segments >= self.limits.checkpoint_bytes_per_segment;
        if switches_early || state.position + len > capacity {
            if last >= state.live_from {
                return Ok(false);
            }
            if last >= state.written_live_from
                && !self.append(shard, state, FrameBuilder::default())?
            {
                return Ok(false);
            }
            std::mem::swap(&mut state.active, &mut state.inactive);
            state.position = HEADER_BYTES as u64;
        }
        self.ensure_blocks(shard, state)
    }

    /// Creates both blocks before the first frame. Returns `false` if there is no space for them.
    fn ensure_blocks(&self, shard: usize, state: &mut State) -> Result<bool, LogError> {
        if state.active.file.is_some() {
            return Ok(true);
        }
        let created = self.has_free_space().and_then(|has_space| {
            if has_space {
                self.create_blocks(shard, state)
            } else {
                Ok(false)
            }
        });
        if !matches!(created, Ok(true)) {
            for block in [&mut state.active, &mut state.inactive] {
                block.file = None;
                // Best effort: an empty journal is harmless.
                let _ = self.disk.remove_file(&block_path(shard, block.number));
            }
        }
        let created = created.map_err(LogError::io("create", Path::new(JOURNAL_DIR)));
        state.failed |= created.is_err();
        created
    }

    /// Returns whether the disk has ample free space. This avoids repeated failing attempts to
    /// create the blocks.
    fn has_free_space(&self) -> io::Result<bool> {
        let needed_bytes = 2 * self.limits.block_bytes;
        Ok(self.disk.space()?.free_bytes >= FREE_SPACE_FACTOR * needed_bytes)
    }

    /// Returns `false` if the disk is full.
    fn create_blocks(&self, shard: usize, state: &mut State) -> io::Result<bool> {
        let dir = Path::new(JOURNAL_DIR);
        let mut written = self.disk.create_dir_all(dir);
        for block in [&mut state.active, &mut state.inactive] {
            written = written.and_then(|()| {
                let path = block_path(shard, block.number);
                block.file = Some(self.write_block(&path)?);
                Ok(())
            });
        }
        match written {
            Err(error) if is_full(&error) => return Ok(false),
            written => written?,
        }
        for block in [&state.active, &state.inactive] {
            block.file.as_ref().map_or(Ok(()), |file| file.sync())?;
        }
        create_dir_all_synced(&*self.disk, dir)?;
        self.disk.sync_dir(dir)?;
        Ok(true)
    }

    fn write_block(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        let file = self.disk.open(path, true)?;
        file.allocate(self.limits.block_bytes)?;
        let header = BlockHeader { salt: self.salt }.encode();
        // The header holds the salt, without which no frame can be verified. Write two copies far
        // apart, so that damage to one does not lose the whole block.
        file.write_at(&[&header], 0)?;
        file.write_at(&[&header], self.limits.block_bytes - HEADER_BYTES as u64)?;
        Ok(file)
    }

    /// Writes and syncs a frame, for which the active block must have space. Returns `false` if the
    /// disk is full.
    fn append(
        &self,
        shard: usize,
        state: &mut State,
        builder: FrameBuilder,
    ) -> Result<bool, LogError> {
        let frame = builder.finish(self.salt, state.next_frame, state.live_from);
        let path = block_path(shard, state.active.number);
        let file = state
            .active
            .file
            .as_ref()
            .map(Arc::clone)
            .expect("a block is created before it is written to");
        let end = state.position + frame.len() as u64;
        let filled = self.fill_ahead(&*file, &mut state.active.written_end, end);
        if let Err(error) = filled.and_then(|()| file.write_at(&[&frame], state.position)) {
            // The partial frame was never synced, and the next frame overwrites it.
            if is_full(&error) {
                return Ok(false);
            }
            state.failed = true;
            return Err(LogError::io("write", &path)(error));
        }
        if let Err(error) = planted::unless(Bug::FrameUnsynced, || file.sync()) {
            state.failed = true;
            return Err(LogError::io("sync", &path)(error));
        }
        state.active.last_frame = state.next_frame;
        state.position = end;
        state.next_frame += 1;
        state.written_live_from = state.live_from;
        Ok(true)
    }

    fn fill_ahead(
        &self,
        file: &dyn DiskFile,
        written_end: &mut u64,
        frame_end: u64,
    ) -> io::Result<()> {
        if frame_end > *written_end {
            let second_header = self.limits.block_bytes - HEADER_BYTES as u64;
            let end = frame_end
                .next_multiple_of(self.limits.zero_fill_bytes)
                .min(second_header);
            file.write_at(
                &[&vec![0; end.saturating_sub(frame_end) as usize]],
                frame_end,
            )?;
            *written_end = end;
        }
        Ok(())
    }

    fn wait_for_checkpoint(&self, shard: usize) -> MutexGuard<'_, State> {
        let state = self.lock(shard);
        let ended = &self.shard_journal(shard).checkpoint_ended;
        ended
            .wait_while(state, |state| state.checkpoint_is_running)
            .unwrap_or_else(PoisonError::into_inner)
    }

    fn lock(&self, shard: usize) -> MutexGuard<'_, State> {
        let state = self.shard_journal(shard).state.lock();
        state.unwrap_or_else(PoisonError::into_inner)
    }

    fn shard_journal(&self, shard: usize) -> &ShardJournal {
        self.shards.get(shard).expect("shards are numbered from 0")
    }
}

impl Block {
    fn new(number: usize) -> Block {
        Block {
            number,
            file: None,
            last_frame: 0,
            written_end: HEADER_BYTES as u64,
        }
    }
}

impl State {
    fn check_usable(&self) -> Result<(), LogError> {
        if self.failed {
            Err(LogError::Failed)
        } else {
            Ok(())
        }
    }

    /// Marks the journal as failed on an error: a failed sync is never retried.
    fn fail_on_error(&mut self, result: Result<(), LogError>) -> Result<(), LogError> {
        self.failed |= result.is_err();
        result
    }
}

/// A set of segments to sync, after which all earlier frames are obsolete.
#[must_use]
pub struct Checkpoint {
    journal: Arc<Journal>,
    shard: usize,
    end_frame: u64,
    files: Vec<((PartitionKey, Offset), Arc<dyn DiskFile>)>,
    has_succeeded: bool,
}

impl Checkpoint {
    /// Returns the number of segments to sync.
    pub fn segment_count(&self) -> usize {
        self.files.len()
    }

    /// Splits the segments into `parts` groups and syncs the group with index `part`. Groups may be
    /// synced in parallel. Blocking.
    pub fn sync(&self, part: usize, parts: usize) -> Result<(), LogError> {
        let part = self.files.iter().skip(part).step_by(parts.max(1));
        let files = part.map(|(at, file)| (at, file));
        planted::unless(Bug::CheckpointUnsynced, || sync_files(files))
    }

    /// Syncs the sync marks and declares the frames written before the checkpoint obsolete. Call
    /// this after all parts are synced. If the checkpoint is dropped without this call, the journal
    /// fails and rejects all further work.
    pub fn finish(mut self, marks: &MarkStore) -> Result<(), LogError> {
        marks.sync(self.shard)?;
        self.has_succeeded = true;
        Ok(())
    }
}

impl Drop for Checkpoint {
    fn drop(&mut self) {
        let mut state = self.journal.lock(self.shard);
        if self.has_succeeded {
            state.live_from = state.live_from.max(self.end_frame);
        } else {
            state.failed = true;
        }
        state.checkpoint_is_running = false;
        drop(state);
        self.journal
            .shard_journal(self.shard)
            .checkpoint_ended
            .notify_all();
    }
}

fn sync_files<'a>(
    files: impl IntoIterator<Item = (&'a (PartitionKey, Offset), &'a Arc<dyn DiskFile>)>,
) -> Result<(), LogError> {
    let segments = Vec::from_iter(files.into_iter().map(|(segment, file)| (*segment, &**file)));
    segments
        .chunks(SEGMENTS_SYNCED_TOGETHER_MAX)
        .try_for_each(sync_segments)
}
