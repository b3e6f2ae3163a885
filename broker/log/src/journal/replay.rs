//! Replays the journals into their segments after a crash.

use super::frame::{self, ALIGN_BYTES, BlockHeader, FrameHeader, HEADER_BYTES, Item, Run};
use crate::files::{self, LOG};
use crate::layout::is_number;
use crate::{Disk, DiskFile, LogError, MarkState, MarkStore, PartitionKey};
use headwater_record::Offset;
use std::collections::{BTreeMap, HashMap};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The journal directory is renamed to this after replay and before its removal.
const DONE_DIR: &str = "journal.done";

/// Statistics of the journal replay at startup.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct JournalReport {
    /// Number of frames replayed.
    pub frames_replayed: u64,
    /// Bytes written to segments.
    pub bytes_replayed: u64,
    /// Number of frames that were needed for replay but are unreadable. Records stored only in
    /// those frames are lost. If they are below the partition's sync mark, the partition reports
    /// data loss; otherwise its log is truncated before them.
    pub frames_lost: u64,
}

/// A journal block file.
type Block = (PathBuf, Arc<dyn DiskFile>);

type Segments = HashMap<PathBuf, Option<Arc<dyn DiskFile>>>;

/// Maximum number of segments open at once.
const SEGMENTS_OPEN_MAX: usize = 512;

/// A frame's header, its location, and the partitions whose earlier frames it excludes from replay.
/// The payload is not included, because one of these is kept in memory for every frame of a
/// journal.
struct FrameRef {
    header: FrameHeader,
    block: usize,
    position: u64,
    forgotten_partitions: Vec<PartitionKey>,
}

/// Replays all journals in `dir` into the segments and sync marks, then removes them.
pub(super) fn replay(
    disk: &dyn Disk,
    dir: &Path,
    marks: &MarkStore,
) -> Result<JournalReport, LogError> {
    let done = Path::new(DONE_DIR);
    let mut report = JournalReport::default();
    remove_replayed(disk, done, dir)?;
    let journals = list_journals(disk, dir)?;
    if journals.is_empty() {
        return Ok(report);
    }
    let mut replay = Replay {
        disk,
        report: &mut report,
        segments: Segments::new(),
        ends: BTreeMap::new(),
    };
    for blocks in journals.values() {
        replay.replay_journal(blocks)?;
    }
    replay.finish(marks)?;
    // Remove all blocks at once by renaming the directory. If a crash left only some blocks, the
    // next replay could restore data that a frame in a removed block had invalidated.
    disk.rename(dir, done)
        .map_err(LogError::io("rename", dir))?;
    let root = Path::new("");
    disk.sync_dir(root).map_err(LogError::io("sync", root))?;
    remove_replayed(disk, done, dir)?;
    Ok(report)
}

/// Returns whether [`replay`] would miss frames. Read-only.
pub(super) fn has_lost_frames(disk: &dyn Disk, dir: &Path) -> Result<bool, LogError> {
    for blocks in list_journals(disk, dir)?.values() {
        if needed_frames(blocks)?.1 > 0 {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the blocks of each journal in `dir`.
fn list_journals(disk: &dyn Disk, dir: &Path) -> Result<BTreeMap<String, Vec<Block>>, LogError> {
    let mut journals: BTreeMap<String, Vec<Block>> = BTreeMap::new();
    for name in list(disk, dir)? {
        let Some((journal, _)) = name.rsplit_once('-') else {
            continue;
        };
        let path = dir.join(&name);
        let file = disk
            .open(&path, false)
            .map_err(LogError::io("open", &path))?;
        journals
            .entry(journal.to_owned())
            .or_default()
            .push((path, file));
    }
    Ok(journals)
}

/// Returns a journal's readable frames that are still needed, in order, and the number of needed
/// frames that are unreadable.
fn needed_frames(blocks: &[Block]) -> Result<(Vec<FrameRef>, u64), LogError> {
    let mut frames = Vec::new();
    if let Some(salt) = read_salt(blocks)? {
        for (block, (path, file)) in blocks.iter().enumerate() {
            frames.extend(scan_frames(path, &**file, block, salt)?);
        }
    }
    let live_from = frames
        .iter()
        .map(|frame| frame.header.live_from)
        .max()
        .unwrap_or_default();
    frames.retain(|frame| frame.header.number >= live_from);
    frames.sort_by_key(|frame| frame.header.number);
    let needed = frames
        .last()
        .map_or(0, |last| last.header.number + 1 - live_from);
    let lost = needed.saturating_sub(frames.len() as u64);
    Ok((frames, lost))
}

struct Replay<'a> {
    disk: &'a dyn Disk,
    report: &'a mut JournalReport,
    /// Segments written to; `None` for a deleted segment.
    segments: Segments,
    /// Log end offsets according to the journals.
    ends: BTreeMap<PartitionKey, Offset>,
}

impl Replay<'_> {
    fn replay_journal(&mut self, blocks: &[Block]) -> Result<(), LogError> {
        let (frames, lost) = needed_frames(blocks)?;
        self.report.frames_lost += lost;
        let mut forgotten: HashMap<PartitionKey, u64> = HashMap::new();
        for frame in &frames {
            let number = frame.header.number;
            forgotten.extend(frame.forgotten_partitions.iter().map(|key| (*key, number)));
        }
        for frame in &frames {
            self.report.frames_replayed += 1;
            let (path, file) = blocks
                .get(frame.block)
                .expect("the frame was read from one of these blocks");
            let bytes = read_frame(path, &**file, frame)?;
            for item in parse_frame_items(path, frame.position, &bytes)? {
                let Item::Run(run) = item else { continue };
                let last = forgotten.get(&run.key);
                if last.is_none_or(|last| *last < frame.header.number) {
                    self.run(&run, &bytes)?;
                }
            }
        }
        Ok(())
    }

    fn run(&mut self, run: &Run, frame: &[u8]) -> Result<(), LogError> {
        let bytes = frame
            .get(run.bytes.clone())
            .expect("an item lies within its frame");
        let path = files::offset_path(run.key, run.base, LOG);
        let segment = match self.segments.get(&path) {
            Some(segment) => segment,
            None => {
                if self.segments.len() >= SEGMENTS_OPEN_MAX {
                    sync_all(&mut self.segments)?;
                }
                // A segment's directory entry is durable before any of its data is journaled, so a
                // missing segment was deleted.
                let opened = match self.disk.open(&path, false) {
                    Err(error) if error.kind() == io::ErrorKind::NotFound => None,
                    opened => Some(opened.map_err(LogError::io("open", &path))?),
                };
                self.segments.entry(path.clone()).or_insert(opened)
            }
        };
        let Some(segment) = segment else {
            return Ok(());
        };
        segment
            .write_at(&[bytes], run.position)
            .map_err(LogError::io("write", &path))?;
        self.report.bytes_replayed += bytes.len() as u64;
        let last = self.ends.entry(run.key).or_insert(run.end);
        *last = run.end.max(*last);
        Ok(())
    }

    fn finish(mut self, marks: &MarkStore) -> Result<(), LogError> {
        sync_all(&mut self.segments)?;
        let mut written = Vec::new();
        for (key, end) in self.ends {
            let is_behind = match marks.get(key) {
                MarkState::Valid { synced_end } => synced_end < end,
                MarkState::Absent => true,
                // No need to raise a lost mark: recovery then treats the whole log as synced.
                MarkState::Lost => false,
            };
            if is_behind {
                let shard = marks.shard_of(key);
                marks.write(shard, &[(key, end)])?;
                written.push(shard);
            }
        }
        written.sort_unstable();
        written.dedup();
        written.into_iter().try_for_each(|shard| marks.sync(shard))
    }
}

/// Syncs and closes the segments.
fn sync_all(segments: &mut Segments) -> Result<(), LogError> {
    for (path, segment) in segments.drain() {
        if let Some(segment) = segment {
            segment.sync().map_err(LogError::io("sync", &path))?;
        }
    }
    Ok(())
}

/// Reads a journal's salt from the first valid block header. Returns `None` if there is none.
/// Headers are synced before the first frame is written, so the journal then has no durable frames.
fn read_salt(blocks: &[Block]) -> Result<Option<u64>, LogError> {
    for (path, file) in blocks {
        let read_error = || LogError::io("read", path);
        let len = file.len().map_err(read_error())?;
        for position in [0, len.saturating_sub(HEADER_BYTES as u64)] {
            let mut bytes = [0; HEADER_BYTES];
            file.read_at(&mut bytes, position).map_err(read_error())?;
            let header = BlockHeader::decode(&bytes).map_err(|error| LogError::Damaged {
                path: path.clone(),
                detail: error.to_string(),
            })?;
            if let Some(header) = header {
                return Ok(Some(header.salt));
            }
        }
    }
    Ok(None)
}

/// Returns all valid frames of a block, in order of position.
fn scan_frames(
    path: &Path,
    file: &dyn DiskFile,
    block: usize,
    salt: u64,
) -> Result<Vec<FrameRef>, LogError> {
    let read_error = || LogError::io("read", path);
    let len = file.len().map_err(read_error())?;
    let mut bytes = vec![0; usize::try_from(len).unwrap_or_default()];
    let got = file.read_at(&mut bytes, 0).map_err(read_error())?;
    bytes.truncate(got);
    let mut frames = Vec::new();
    let mut at = HEADER_BYTES;
    while let Some(rest) = bytes.get(at..).filter(|rest| !rest.is_empty()) {
        let Some(header) = frame::parse_header(rest, salt) else {
            // Keep scanning: a needed frame may follow torn, damaged or old data. The caller drops
            // obsolete frames by their number.
            at += ALIGN_BYTES;
            continue;
        };
        if !header.is_supported() {
            let detail = format!(
                "byte {at}: version {} was written by a newer release",
                header.version
            );
            let path = path.to_owned();
            return Err(LogError::Damaged { path, detail });
        }
        let position = at as u64;
        let items = parse_frame_items(path, position, rest.get(..header.len).unwrap_or_default())?;
        let forgotten = items.iter().filter_map(|item| match item {
            Item::Forget { key } => Some(*key),
            Item::Run(_) => None,
        });
        frames.push(FrameRef {
            header,
            block,
            position,
            forgotten_partitions: forgotten.collect(),
        });
        at += header.len.next_multiple_of(ALIGN_BYTES);
    }
    Ok(frames)
}

fn read_frame(path: &Path, file: &dyn DiskFile, frame: &FrameRef) -> Result<Vec<u8>, LogError> {
    let mut bytes = vec![0; frame.header.len];
    let got = file
        .read_at(&mut bytes, frame.position)
        .map_err(LogError::io("read", path))?;
    bytes.truncate(got);
    Ok(bytes)
}

fn parse_frame_items(path: &Path, position: u64, frame: &[u8]) -> Result<Vec<Item>, LogError> {
    frame::parse_items(frame).ok_or_else(|| LogError::Damaged {
        path: path.to_owned(),
        detail: format!("byte {position}: a frame with a valid checksum has unknown contents"),
    })
}

/// Returns the names of the blocks in `dir`, which are `shard-<n>-<block>`.
fn list(disk: &dyn Disk, dir: &Path) -> Result<Vec<String>, LogError> {
    let is_block = |name: &String| {
        let numbers = name
            .strip_prefix("shard-")
            .and_then(|it| it.split_once('-'));
        numbers.is_some_and(|(shard, block)| is_number(shard) && is_number(block))
    };
    match disk.list(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        listed => {
            let listed = listed.map_err(LogError::io("list", dir))?;
            let names = listed.into_iter().map(|(name, _)| name);
            Ok(names.filter(is_block).collect())
        }
    }
}

/// Removes the directory `done` with its blocks. If it is a symbolic link or has foreign files, it
/// is renamed back to `dir` instead, without the blocks.
fn remove_replayed(disk: &dyn Disk, done: &Path, dir: &Path) -> Result<(), LogError> {
    use io::ErrorKind::{DirectoryNotEmpty, NotADirectory, NotFound};
    for name in list(disk, done)? {
        files::remove(disk, &done.join(name))?;
    }
    match disk.remove_dir(done) {
        Err(error) if error.kind() == NotFound => Ok(()),
        Err(error) if matches!(error.kind(), NotADirectory | DirectoryNotEmpty) => {
            // A power loss must not bring some of the blocks back under the name that is replayed.
            disk.sync_dir(done).map_err(LogError::io("sync", done))?;
            disk.rename(done, dir)
                .map_err(LogError::io("rename", done))?;
            let root = Path::new("");
            disk.sync_dir(root).map_err(LogError::io("sync", root))
        }
        removed => removed.map_err(LogError::io("remove", done)),
    }
}
