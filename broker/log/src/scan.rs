//! Scans the batches of a segment file, checking each against its CRC and its context, and skipping
//! damage.
//!
//! A batch's CRC does not cover its base offset, length or leader epoch. These are checked against
//! the context: the base offset must be the end of the previous batch, the epoch must match the
//! epochs file at that offset, and the length must be within bounds.

use crate::epochs::Epochs;
use crate::limits::{BATCH_BYTES_MAX, SCAN_CHUNK_BYTES};
use crate::{Disk, DiskFile, LogError};
use bytes::Bytes;
use headwater_record::{Batch, BatchHeader, Offset};
use std::io;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

/// Selects how a file is read.
#[derive(Clone, Copy)]
enum ReadMode {
    Blocking,
    /// Reads only from the page cache.
    CacheOnly,
    /// Bypasses the page cache.
    Uncached,
}

enum Source {
    File(Arc<dyn DiskFile>),
    /// Reads by path, with [`Disk::read_direct`]. The [`ReadMode`] does not apply.
    Direct(Arc<dyn Disk>),
}

/// Reads ranges of a file through a buffer of one large chunk.
pub(crate) struct ChunkReader {
    source: Source,
    path: PathBuf,
    /// Nothing at or after this position is read.
    limit: u64,
    mode: ReadMode,
    chunk_bytes: usize,
    chunk_position: u64,
    chunk: Bytes,
    /// Total size of the direct reads.
    read_bytes: u64,
}

impl ChunkReader {
    pub(crate) fn new(file: Arc<dyn DiskFile>, path: PathBuf, limit: u64) -> ChunkReader {
        ChunkReader::with_source(Source::File(file), path, limit)
    }

    /// Reads from the device, without an open file and without changing the page cache.
    pub(crate) fn direct(disk: Arc<dyn Disk>, path: PathBuf, limit: u64) -> ChunkReader {
        ChunkReader::with_source(Source::Direct(disk), path, limit)
    }

    fn with_source(source: Source, path: PathBuf, limit: u64) -> ChunkReader {
        ChunkReader {
            source,
            path,
            limit,
            mode: ReadMode::Blocking,
            chunk_bytes: SCAN_CHUNK_BYTES,
            chunk_position: 0,
            chunk: Bytes::new(),
            read_bytes: 0,
        }
    }

    /// Bypasses the page cache.
    pub(crate) fn uncached(mut self) -> ChunkReader {
        self.mode = ReadMode::Uncached;
        self
    }

    /// Reads only from the page cache, and fails instead of waiting for the device.
    pub(crate) fn cache_only(mut self) -> ChunkReader {
        self.mode = ReadMode::CacheOnly;
        self
    }

    /// Sets the read size.
    pub(crate) fn chunk_bytes(mut self, bytes: usize) -> ChunkReader {
        self.chunk_bytes = bytes;
        self
    }

    /// Returns `len` bytes at `position`, or fewer at the limit or the end of the file.
    pub(crate) fn get(&mut self, position: u64, len: usize) -> Result<Bytes, LogError> {
        let len = (self.limit.saturating_sub(position)).min(len as u64) as usize;
        if let Some(buffered) = self.buffered(position, len) {
            return Ok(buffered);
        }
        let remaining = self.limit.saturating_sub(position);
        let wanted = (len.max(self.chunk_bytes) as u64).min(remaining) as usize;
        let read = match &self.source {
            Source::File(file) => self.read_file(&**file, position, wanted).map(Bytes::from),
            Source::Direct(disk) => {
                // No cache absorbs a repeated read, so keep the part that is already buffered.
                // That takes a copy, which is not worth its memory for a large batch.
                let chunk_end = self.chunk_position + self.chunk.len() as u64;
                let kept = self.buffered(position, chunk_end.saturating_sub(position) as usize);
                let kept = kept
                    .filter(|_| wanted <= SCAN_CHUNK_BYTES)
                    .unwrap_or_default();
                let missing = wanted.saturating_sub(kept.len());
                self.read_bytes += missing as u64;
                let read = disk.read_direct(&self.path, missing, position + kept.len() as u64);
                read.map(|read| {
                    if kept.is_empty() {
                        read
                    } else {
                        [kept, read].concat().into()
                    }
                })
            }
        };
        self.chunk = read.map_err(LogError::io("read", &self.path))?;
        self.chunk_position = position;
        Ok(self.chunk.slice(..len.min(self.chunk.len())))
    }

    fn read_file(&self, file: &dyn DiskFile, position: u64, len: usize) -> io::Result<Vec<u8>> {
        let read_into_zeroed = |read: &dyn Fn(&mut [u8]) -> io::Result<usize>| {
            let mut bytes = vec![0; len];
            let got = read(&mut bytes)?;
            bytes.truncate(got);
            Ok(bytes)
        };
        match self.mode {
            ReadMode::Blocking => file.read_vec(len, position),
            ReadMode::CacheOnly => read_into_zeroed(&|bytes| file.read_at_nowait(bytes, position)),
            ReadMode::Uncached => read_into_zeroed(&|bytes| file.read_at_uncached(bytes, position)),
        }
    }

    fn buffered(&self, position: u64, len: usize) -> Option<Bytes> {
        let start = usize::try_from(position.checked_sub(self.chunk_position)?).ok()?;
        let end = start.checked_add(len)?;
        (end <= self.chunk.len()).then(|| self.chunk.slice(start..end))
    }
}

/// The constraints against which scanned batches are validated.
#[derive(Clone, Copy)]
pub(crate) struct BatchContext<'a> {
    /// `None` while the epochs file itself is being rebuilt.
    pub(crate) epochs: Option<&'a Epochs>,
    /// Upper bound on the end offset of any batch.
    pub(crate) end_max: Offset,
}

impl BatchContext<'_> {
    /// Decodes the header at the front of `bytes`, if it is valid in this context. With `exact`,
    /// its base offset must equal `expected`; without, it may also be higher.
    pub(crate) fn header(
        &self,
        bytes: &[u8],
        expected: Offset,
        exact: bool,
    ) -> Option<BatchHeader> {
        let header = BatchHeader::decode(bytes).ok()?;
        self.is_valid(&header, expected, exact).then_some(header)
    }

    /// Returns the batch at the front of `bytes`, if it starts at `expected` and passes
    /// verification. Trailing bytes are allowed.
    pub(crate) fn batch(&self, bytes: &Bytes, expected: Offset) -> Option<Batch> {
        let header = self.header(bytes, expected, true)?;
        let batch = bytes
            .get(..header.size_bytes)
            .map(|batch| bytes.slice_ref(batch))?;
        Batch::verify(batch, BATCH_BYTES_MAX).ok()
    }

    /// Returns whether a header is valid in this context. With `exact`, its base offset must equal
    /// `expected`; without, it may also be higher.
    fn is_valid(&self, header: &BatchHeader, expected: Offset, exact: bool) -> bool {
        let base = header.base_offset;
        let offset_matches = if exact {
            base == expected
        } else {
            base >= expected
        };
        offset_matches
            && header.size_bytes <= BATCH_BYTES_MAX
            && header.end_offset() <= self.end_max
            && self
                .epochs
                .is_none_or(|epochs| epochs.at(base) == Some(header.leader_epoch))
    }
}

/// The result of one scan step.
pub(crate) enum Step {
    /// A valid batch and its position.
    Batch(u64, Batch),
    /// The expected batch is not here. The scanner does not advance.
    Invalid,
    /// The scan reached the end of the range exactly.
    End,
}

/// A cursor over the batches of one segment file.
pub(crate) struct BatchScanner<'a> {
    reader: ChunkReader,
    context: BatchContext<'a>,
    /// Expected position of the next batch.
    pub(crate) position: u64,
    /// Expected base offset of the next batch.
    pub(crate) offset: Offset,
}

impl<'a> BatchScanner<'a> {
    pub(crate) fn new(
        reader: ChunkReader,
        context: BatchContext<'a>,
        position: u64,
        offset: Offset,
    ) -> BatchScanner<'a> {
        BatchScanner {
            reader,
            context,
            position,
            offset,
        }
    }

    /// Returns the bytes that a direct reader has requested from the device.
    pub(crate) fn read_bytes(&self) -> u64 {
        self.reader.read_bytes
    }

    /// Verifies the batch at the current position and advances past it.
    pub(crate) fn step(&mut self) -> Result<Step, LogError> {
        if self.position >= self.reader.limit {
            return Ok(Step::End);
        }
        let Some(batch) = self.batch_at(self.position, self.offset, true)? else {
            return Ok(Step::Invalid);
        };
        let position = self.position;
        self.position += batch.header().size_bytes as u64;
        self.offset = batch.header().end_offset();
        Ok(Step::Batch(position, batch))
    }

    fn header_at(
        &mut self,
        position: u64,
        expected: Offset,
        exact: bool,
    ) -> Result<Option<BatchHeader>, LogError> {
        let bytes = self.reader.get(position, BatchHeader::SIZE_BYTES)?;
        Ok(self.context.header(&bytes, expected, exact))
    }

    fn batch_at(
        &mut self,
        position: u64,
        expected: Offset,
        exact: bool,
    ) -> Result<Option<Batch>, LogError> {
        let Some(header) = self.header_at(position, expected, exact)? else {
            return Ok(None);
        };
        let bytes = self.reader.get(position, header.size_bytes)?;
        Ok(Batch::verify(bytes, BATCH_BYTES_MAX).ok())
    }

    /// Skips damage: advances to the next valid batch that starts at or after the expected offset.
    /// Returns the skipped offsets, or `None` without moving if there is no such batch.
    pub(crate) fn resync(&mut self) -> Result<Option<Range<Offset>>, LogError> {
        let offset = self.offset;
        let Some((next, base)) = self.find_next_valid()? else {
            return Ok(None);
        };
        self.position = next;
        self.offset = base;
        Ok(Some(offset..base))
    }

    fn find_next_valid(&mut self) -> Result<Option<(u64, Offset)>, LogError> {
        // The length field of a damaged batch is usually intact, so try it first.
        let head = self.reader.get(self.position, BatchHeader::SIZE_BYTES)?;
        if let Ok(header) = BatchHeader::decode(&head)
            && header.size_bytes <= BATCH_BYTES_MAX
        {
            let next = self.position + header.size_bytes as u64;
            if let Some(batch) = self.batch_at(next, self.offset, false)? {
                return Ok(Some((next, batch.header().base_offset)));
            }
        }
        let mut next = self.position + 1;
        while next + BatchHeader::SIZE_BYTES as u64 <= self.reader.limit {
            let window = self.reader.get(next, SCAN_CHUNK_BYTES)?;
            if window.len() < BatchHeader::SIZE_BYTES {
                break;
            }
            let candidates = window.len() - BatchHeader::SIZE_BYTES + 1;
            for (at, bytes) in window.windows(BatchHeader::SIZE_BYTES).enumerate() {
                // The magic byte rules out almost every position.
                if bytes.get(BatchHeader::PREFIX_BYTES - 1) != Some(&2) {
                    continue;
                }
                if self.context.header(bytes, self.offset, false).is_some()
                    && let Some(base) = self.confirm_batch(next + at as u64)?
                {
                    return Ok(Some((next + at as u64, base)));
                }
            }
            next += candidates as u64;
        }
        Ok(None)
    }

    /// Returns the base offset of the batch at `position`, if the batch is valid and is followed by
    /// the end of the segment or by a header with the next offset. The second check is needed
    /// because a record value may itself contain a whole batch, which must never be mistaken for a
    /// batch of this log.
    fn confirm_batch(&mut self, position: u64) -> Result<Option<Offset>, LogError> {
        let Some(batch) = self.batch_at(position, self.offset, false)? else {
            return Ok(None);
        };
        let end = batch.header().end_offset();
        let next = position + batch.header().size_bytes as u64;
        let is_continued = end == self.context.end_max
            || next >= self.reader.limit
            || self.header_at(next, end, true)?.is_some();
        Ok(is_continued.then_some(batch.header().base_offset))
    }
}
