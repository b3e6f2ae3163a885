//! The two index files of a segment, written whole and read entry by entry. On any mismatch, the
//! caller rebuilds the index.

use super::{Entry, OffsetEntry, SegmentIndex, TimeEntry};
use crate::env::LogEnv;
use crate::files::{self, FieldReader, INDEX, TIME_INDEX};
use crate::frame::{frame, unframe};
use crate::segment_name::SegmentName;
use crate::{Disk, DiskFile, LogError, PartitionKey};
use headwater_record::Offset;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

const OFFSET_MAGIC: [u8; 4] = *b"HWIX";
const TIME_MAGIC: [u8; 4] = *b"HWT2";
/// Magic number of time indexes written by older releases. The layout is the same, but the
/// timestamps ignore batches whose header has no maximum timestamp.
const LEGACY_TIME_MAGIC: [u8; 4] = *b"HWTX";
/// Header size: the frame header (16), then base offset, end offset, segment size, largest
/// timestamp and entry count.
const HEADER_BYTES: usize = 16 + 8 + 8 + 8 + 8 + 4;

/// Describes the indexed segment. The index is valid only for a segment that matches exactly.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct IndexHeader {
    pub(crate) base_offset: Offset,
    pub(crate) end_offset: Offset,
    pub(crate) segment_bytes: u64,
    pub(crate) max_timestamp_ms: i64,
    pub(crate) entry_count: u32,
}

impl IndexHeader {
    fn encode(&self, magic: [u8; 4]) -> Vec<u8> {
        let mut payload = Vec::with_capacity(HEADER_BYTES);
        payload.extend_from_slice(&self.base_offset.get().to_le_bytes());
        payload.extend_from_slice(&self.end_offset.get().to_le_bytes());
        payload.extend_from_slice(&self.segment_bytes.to_le_bytes());
        payload.extend_from_slice(&self.max_timestamp_ms.to_le_bytes());
        payload.extend_from_slice(&self.entry_count.to_le_bytes());
        frame(magic, &payload)
    }

    fn decode(magic: [u8; 4], bytes: &[u8]) -> Option<IndexHeader> {
        let mut fields = FieldReader(unframe(magic, bytes).ok()?);
        Some(IndexHeader {
            base_offset: fields.offset()?,
            end_offset: fields.offset()?,
            segment_bytes: fields.u64()?,
            max_timestamp_ms: fields.i64()?,
            entry_count: fields.u32()?,
        })
    }
}

/// Writes both files through a temporary name and a rename. No sync is needed: a torn file fails
/// verification.
pub(crate) fn write(
    disk: &dyn Disk,
    key: PartitionKey,
    name: SegmentName,
    end_offset: Offset,
    segment_bytes: u64,
    index: &SegmentIndex,
) -> Result<(), LogError> {
    let header = IndexHeader {
        base_offset: name.base,
        end_offset,
        segment_bytes,
        max_timestamp_ms: index.max_timestamp_ms,
        entry_count: index.entries.len() as u32,
    };
    let mut offsets = header.encode(OFFSET_MAGIC);
    let mut times = header.encode(if index.has_legacy_times {
        LEGACY_TIME_MAGIC
    } else {
        TIME_MAGIC
    });
    for entry in &index.entries {
        let relative_offset = entry.relative_offset;
        OffsetEntry {
            relative_offset,
            position: entry.position,
        }
        .encode(&mut offsets);
        TimeEntry {
            relative_offset,
            max_timestamp_before_ms: entry.max_timestamp_before_ms,
        }
        .encode(&mut times);
    }
    let path = name.path(key, INDEX);
    files::replace(disk, &path, &offsets, false)?;
    let path = name.path(key, TIME_INDEX);
    files::replace(disk, &path, &times, false)
}

/// Reads the header of a segment's offset index without checking it against the segment's end and
/// size. Returns `None` if it is absent or damaged.
pub(crate) fn read_header(
    disk: &dyn Disk,
    key: PartitionKey,
    name: SegmentName,
) -> Result<Option<IndexHeader>, LogError> {
    let path = name.path(key, INDEX);
    let file = match disk.open(&path, false) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened.map_err(LogError::io("open", &path))?,
    };
    let mut bytes = [0; HEADER_BYTES];
    let got = file
        .read_at(&mut bytes, 0)
        .map_err(LogError::io("read", &path))?;
    let header = bytes
        .get(..got)
        .and_then(|bytes| IndexHeader::decode(OFFSET_MAGIC, bytes));
    Ok(header.filter(|header| header.base_offset == name.base))
}

/// An open index file whose header matches its segment.
pub(crate) struct IndexFile {
    path: PathBuf,
    file: Arc<dyn DiskFile>,
    pub(crate) header: IndexHeader,
}

impl IndexFile {
    fn open(
        env: &LogEnv,
        path: PathBuf,
        magic: [u8; 4],
        base: Offset,
        end: Offset,
        segment_bytes: u64,
    ) -> Result<Option<IndexFile>, LogError> {
        let file = match env.files.get(&*env.disk, &path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            opened => opened.map_err(LogError::io("open", &path))?,
        };
        let mut bytes = [0; HEADER_BYTES];
        let got = file
            .read_at(&mut bytes, 0)
            .map_err(LogError::io("read", &path))?;
        let header = bytes
            .get(..got)
            .and_then(|bytes| IndexHeader::decode(magic, bytes));
        let matches_segment = |header: &IndexHeader| {
            (header.base_offset, header.end_offset, header.segment_bytes)
                == (base, end, segment_bytes)
        };
        Ok(header
            .filter(matches_segment)
            .map(|header| IndexFile { path, file, header }))
    }

    /// Opens the offset index, if it matches the segment.
    pub(crate) fn open_offset_index(
        env: &LogEnv,
        key: PartitionKey,
        name: SegmentName,
        end: Offset,
        segment_bytes: u64,
    ) -> Result<Option<IndexFile>, LogError> {
        let path = name.path(key, INDEX);
        IndexFile::open(env, path, OFFSET_MAGIC, name.base, end, segment_bytes)
    }

    /// Opens the time index, if it matches the segment.
    pub(crate) fn open_time_index(
        env: &LogEnv,
        key: PartitionKey,
        name: SegmentName,
        end: Offset,
        segment_bytes: u64,
    ) -> Result<Option<IndexFile>, LogError> {
        let path = name.path(key, TIME_INDEX);
        IndexFile::open(env, path, TIME_MAGIC, name.base, end, segment_bytes)
    }

    fn entry<const N: usize>(&self, at: u32) -> Result<Option<[u8; N]>, LogError> {
        let mut bytes = [0; N];
        let position = HEADER_BYTES as u64 + u64::from(at) * N as u64;
        let got = self
            .file
            .read_at(&mut bytes, position)
            .map_err(LogError::io("read", &self.path))?;
        Ok((got == N).then_some(bytes))
    }

    /// Entry `at` of an offset index; `None` if damaged.
    pub(crate) fn offset_entry(&self, at: u32) -> Result<Option<OffsetEntry>, LogError> {
        let bytes = self.entry::<{ OffsetEntry::BYTES }>(at)?;
        Ok(bytes.and_then(|bytes| OffsetEntry::decode(&bytes)))
    }

    /// Entry `at` of a time index; `None` if damaged.
    pub(crate) fn time_entry(&self, at: u32) -> Result<Option<TimeEntry>, LogError> {
        let bytes = self.entry::<{ TimeEntry::BYTES }>(at)?;
        Ok(bytes.and_then(|bytes| TimeEntry::decode(&bytes)))
    }
}

/// Binary search: returns the number of leading entries, out of `count`, for which `before` holds.
/// Returns `None` on a damaged entry.
pub(crate) fn partition_point(
    count: u32,
    mut before: impl FnMut(u32) -> Result<Option<bool>, LogError>,
) -> Result<Option<u32>, LogError> {
    let (mut low, mut high) = (0, count);
    while low < high {
        let middle = low + (high - low) / 2;
        match before(middle)? {
            None => return Ok(None),
            Some(true) => low = middle + 1,
            Some(false) => high = middle,
        }
    }
    Ok(Some(low))
}

/// Loads both files in order to resume appending to the segment. Returns `None` if they do not
/// match it or are damaged.
pub(crate) fn load(
    env: &LogEnv,
    key: PartitionKey,
    name: SegmentName,
    end: Offset,
    segment_bytes: u64,
    interval_bytes: u32,
) -> Result<Option<SegmentIndex>, LogError> {
    let Some(offsets) = IndexFile::open_offset_index(env, key, name, end, segment_bytes)? else {
        return Ok(None);
    };
    let mut times = IndexFile::open_time_index(env, key, name, end, segment_bytes)?;
    // Fall back to a time index from an older release. Rebuilding it here would make an append wait
    // for a scan of the segment, so the first timestamp lookup corrects its timestamps instead.
    let has_legacy_times = times.is_none();
    if has_legacy_times {
        let path = name.path(key, TIME_INDEX);
        times = IndexFile::open(env, path, LEGACY_TIME_MAGIC, name.base, end, segment_bytes)?;
    }
    let Some(times) = times else {
        return Ok(None);
    };
    if times.header != offsets.header {
        return Ok(None);
    }
    let mut index = SegmentIndex::new(interval_bytes);
    index.has_legacy_times = has_legacy_times;
    index.max_timestamp_ms = offsets.header.max_timestamp_ms;
    for at in 0..offsets.header.entry_count {
        let (Some(offset), Some(time)) = (offsets.offset_entry(at)?, times.time_entry(at)?) else {
            return Ok(None);
        };
        if offset.relative_offset != time.relative_offset {
            return Ok(None);
        }
        index.push(Entry {
            relative_offset: offset.relative_offset,
            position: offset.position,
            max_timestamp_before_ms: time.max_timestamp_before_ms,
        });
    }
    Ok(Some(index))
}
