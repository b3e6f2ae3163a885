//! Reads batches from the tier, with the same semantics as the local log.

mod aborted;
mod append_time;
mod time;

use std::sync::Arc;

use bytes::Bytes;
use headwater_log::limits::BATCH_BYTES_MAX;
use headwater_log::planted::{self, Bug};
use headwater_log::{Epochs, PartitionKey, ReadSlice};
use headwater_record::{Batch, BatchHeader, Offset};

use crate::error::TierError;
use crate::limits::{CHUNK_BYTES, CHUNK_BYTES_MAX, INDEX_INTERVAL_BYTES, READ_CHUNKS_MAX};
use crate::manifest::{Entry, Location, Manifest, locate};
use crate::object::{Footer, IndexEntry};
use crate::store::{StoreError, StoreErrorKind};
use crate::tier::Tier;

impl Tier {
    /// Reads whole batches, starting with the one that contains `from` and omitting those that
    /// start at or above `limit`. Returns at most `bytes_max` bytes, except that the first batch is
    /// returned even if it is larger. Returns nothing if `from` has reached `limit`. Each batch's
    /// CRC is verified, and so are its offsets.
    ///
    /// A read usually stops at the end of a chunk, unless the next chunk was read ahead and fits
    /// too. That way, the cache need not keep a partly read chunk for each partition.
    ///
    /// # Errors
    /// [`TierError::DataLoss`] if the object that contains `from` is missing, or truncated or
    /// altered at that point. [`TierError::NotInTier`] outside the manifest's range.
    pub async fn read(
        &self,
        key: PartitionKey,
        manifest_number: u64,
        from: Offset,
        limit: Offset,
        bytes_max: usize,
    ) -> Result<ReadSlice, TierError> {
        let sequential_bytes = self.read_ahead.begin_read(key, from);
        let manifest = self.manifest(key, manifest_number).await?;
        let mut pieces: Vec<Bytes> = Vec::new();
        let (mut at, mut bytes) = (from, 0);
        if from < limit && from >= manifest.end {
            // Do not return an empty slice: it would look like the end of the log.
            return Err(TierError::NotInTier {
                requested: from,
                start: manifest.start,
                end: manifest.end,
            });
        }
        while at < limit.min(manifest.end)
            && (bytes < bytes_max || pieces.is_empty())
            && pieces.len() < READ_CHUNKS_MAX
        {
            let read = async {
                let entry = self.entry_at(&manifest, at).await?;
                let remaining = bytes_max.saturating_sub(bytes);
                let follows_tiny_object =
                    at == entry.start && (bytes as u64) < INDEX_INTERVAL_BYTES;
                let fits = || {
                    self.cached_bytes_at(&entry, at)
                        .is_some_and(|it| it <= remaining as u64)
                };
                if !(pieces.is_empty() || follows_tiny_object || fits()) {
                    return Ok(None);
                }
                let object = self.open_object(&manifest, entry).await;
                let read = object.read(at, limit.min(entry.end), remaining, pieces.is_empty());
                Ok(Some(trim_filler(read.await?, entry.start)))
            };
            match read.await {
                Ok(Some(slice)) if slice.next_offset != at => {
                    at = slice.next_offset;
                    bytes += slice.bytes.len();
                    pieces.push(slice.bytes);
                }
                Ok(_) => break,
                // Return the batches read so far. The next read reports the error.
                Err(_) if !pieces.is_empty() => break,
                Err(error) => return Err(error),
            }
        }
        self.read_ahead
            .end_read(key, at, sequential_bytes + bytes as u64);
        let bytes = match <[Bytes; 1]>::try_from(pieces) {
            // Copy a small slice: it would keep the whole chunk in memory even after the cache
            // evicts it.
            Ok([one]) if one.len() < CHUNK_BYTES as usize / 2 => Bytes::copy_from_slice(&one),
            Ok([one]) => one,
            Err(pieces) => pieces.concat().into(),
        };
        Ok(ReadSlice {
            bytes,
            next_offset: at,
        })
    }

    /// Returns the size of the rest of the chunk at `offset`, if that is cached or being loaded.
    fn cached_bytes_at(&self, entry: &Entry, offset: Offset) -> Option<u64> {
        let position = u64::from(self.cached_footer(entry)?.locate(offset).0.position);
        Some(self.chunks.get(entry.upload_id, position)?.range.end - position)
    }

    pub(crate) async fn entry_at(
        &self,
        manifest: &Manifest,
        offset: Offset,
    ) -> Result<Entry, TierError> {
        let not_in_tier = || TierError::NotInTier {
            requested: offset,
            start: manifest.start,
            end: manifest.end,
        };
        match manifest.locate(offset).ok_or_else(not_in_tier)? {
            Location::Entry(entry) => Ok(*entry),
            Location::Page(page) => {
                let entries = self.page(manifest.key, page).await?;
                locate(&entries, offset).copied().ok_or_else(not_in_tier)
            }
        }
    }

    /// Opens a segment object for reading. If its footer is unusable, the object is scanned from
    /// its first batch instead of using the footer's index.
    async fn open_object<'a>(&'a self, manifest: &'a Manifest, entry: Entry) -> ObjectReader<'a> {
        let footer = self.footer(manifest.key, &entry).await;
        let footer = footer.inspect_err(|error| {
            tracing::warn!(%error, "cannot use an object's footer; reading the object from its start");
        });
        ObjectReader {
            tier: self,
            key: manifest.key,
            entry,
            epochs: &manifest.epochs,
            footer: footer.ok(),
        }
    }
}

/// Shortens a first filler that begins below `start`. Replicas merge fillers differently, so an
/// object can have one that overlaps the previous entry's batches.
fn trim_filler(slice: ReadSlice, start: Offset) -> ReadSlice {
    let trimmed = || {
        let header = BatchHeader::decode(&slice.bytes).ok()?;
        let overlaps = header.is_filler() && header.base_offset < start;
        planted::substitute(Bug::TierFillerOverlaps, overlaps, false).then_some(())?;
        let (first, rest) = slice.bytes.split_at_checked(header.size_bytes)?;
        let first = Batch::verify(slice.bytes.slice_ref(first), BATCH_BYTES_MAX).ok()?;
        Some([first.filler_from(start)?.bytes(), rest].concat())
    };
    ReadSlice {
        bytes: trimmed().map_or(slice.bytes, Bytes::from),
        next_offset: slice.next_offset,
    }
}

/// A reader for one segment object.
struct ObjectReader<'a> {
    tier: &'a Tier,
    key: PartitionKey,
    entry: Entry,
    epochs: &'a Epochs,
    footer: Option<Arc<Footer>>,
}

impl ObjectReader<'_> {
    fn locate(&self, offset: Offset) -> (IndexEntry, Option<u32>) {
        match &self.footer {
            Some(footer) => footer.locate(offset),
            None => (IndexEntry::FIRST, None),
        }
    }

    /// Returns the first offset after `offset` that has an index entry. If a batch header is
    /// unreadable, reading can resume there, so the reported loss ends there.
    fn next_indexed_offset(&self, offset: Offset) -> Offset {
        let index_entries = self.footer.iter().flat_map(|footer| &footer.index);
        let base = self.entry.base_offset;
        index_entries
            .map(|index_entry| base.plus(u64::from(index_entry.relative_offset)))
            .find(|index_entry| *index_entry > offset)
            .unwrap_or(self.entry.end)
    }

    async fn read(
        &self,
        from: Offset,
        limit: Offset,
        bytes_max: usize,
        at_least_one: bool,
    ) -> Result<ReadSlice, TierError> {
        let (index_entry, _) = self.locate(from);
        let read = self.read_at(index_entry, from, limit, bytes_max, at_least_one);
        match read.await {
            // A chunk may have been corrupted in transit: fetch it again from the store.
            Err(TierError::DataLoss { range, .. }) => {
                tracing::warn!(
                    ?range,
                    object = self.entry.object_key(self.key),
                    "data read from the tier failed verification; retrying"
                );
                let suspect = u64::from(index_entry.position)..self.interval_end(from);
                self.tier.chunks.remove(self.entry.upload_id, suspect);
                self.read_at(index_entry, from, limit, bytes_max, at_least_one)
                    .await
            }
            read => read,
        }
    }

    async fn read_at(
        &self,
        index_entry: IndexEntry,
        from: Offset,
        limit: Offset,
        bytes_max: usize,
        at_least_one: bool,
    ) -> Result<ReadSlice, TierError> {
        let mut offset = self
            .entry
            .base_offset
            .plus(u64::from(index_entry.relative_offset));
        let mut position = u64::from(index_entry.position);
        let mut window = Bytes::new();
        // Skip to the batch that contains `from`, reading only headers.
        let header = loop {
            if window.len() < BatchHeader::SIZE_BYTES {
                window = self
                    .read_bytes(position, BatchHeader::SIZE_BYTES, bytes_max)
                    .await?;
            }
            let header = self.header(&window, offset).ok_or_else(|| {
                self.data_loss(
                    offset..self.next_indexed_offset(offset),
                    "has an invalid batch header",
                )
            })?;
            if header.end_offset() > from {
                break header;
            }
            position += header.size_bytes as u64;
            offset = header.end_offset();
            window = window.slice(header.size_bytes.min(window.len())..);
        };
        if header.size_bytes > bytes_max && !at_least_one {
            return Ok(ReadSlice {
                bytes: Bytes::new(),
                next_offset: from,
            });
        }
        if window.len() < header.size_bytes {
            window = self
                .read_bytes(position, header.size_bytes, bytes_max)
                .await?;
        }
        let first_offset = offset;
        let mut valid_bytes = 0;
        while offset < limit && (valid_bytes == 0 || valid_bytes < bytes_max) {
            let rest = window.slice(valid_bytes..);
            let Some(header) = self.verified_header(&rest, offset) else {
                break;
            };
            let size = header.size_bytes;
            if valid_bytes > 0 && valid_bytes + size > bytes_max {
                break;
            }
            valid_bytes += size;
            offset = header.end_offset();
        }
        if valid_bytes == 0 {
            let range = first_offset.max(self.entry.start)..header.end_offset().min(self.entry.end);
            return Err(self.data_loss(range, "fails verification"));
        }
        let end = if offset < self.entry.end {
            position + valid_bytes as u64
        } else {
            self.entry.segment_bytes
        };
        self.tier
            .chunks
            .finish(self.entry.upload_id, u64::from(index_entry.position)..end);
        Ok(ReadSlice {
            bytes: window.slice(..valid_bytes),
            next_offset: offset,
        })
    }

    /// Returns the byte position of the first index entry after `offset`, or the segment's size if
    /// there is none.
    fn interval_end(&self, offset: Offset) -> u64 {
        self.locate(offset)
            .1
            .map_or(self.entry.segment_bytes, u64::from)
    }

    /// Returns the header at the start of `bytes`, if it is valid for the batch at `offset`.
    fn header(&self, bytes: &[u8], offset: Offset) -> Option<BatchHeader> {
        let header = BatchHeader::decode(bytes).ok()?;
        let epochs = match &self.footer {
            Some(footer) => &footer.epochs,
            None => self.epochs,
        };
        let epoch_fits = epochs
            .at(offset)
            .is_none_or(|epoch| epoch == header.leader_epoch);
        let end_max = self
            .footer
            .as_ref()
            .map_or(Offset::MAX, |footer| footer.end_offset);
        let is_valid = header.base_offset == offset
            && epoch_fits
            && header.size_bytes <= BATCH_BYTES_MAX
            && header.end_offset() <= end_max;
        is_valid.then_some(header)
    }

    /// Returns the header of the batch at the start of `bytes`, if the whole batch passes
    /// verification.
    fn verified_header(&self, bytes: &Bytes, offset: Offset) -> Option<BatchHeader> {
        let header = self.header(bytes, offset)?;
        let is_valid = self.batch(bytes, offset).is_some();
        let is_complete = header.size_bytes <= bytes.len();
        planted::substitute(Bug::ReadSkipsCrc, is_valid, is_complete).then_some(header)
    }

    fn batch(&self, bytes: &Bytes, offset: Offset) -> Option<Batch> {
        let header = self.header(bytes, offset)?;
        if bytes.len() < header.size_bytes {
            return None;
        }
        Batch::verify(bytes.slice(..header.size_bytes), BATCH_BYTES_MAX).ok()
    }

    /// Reads from `position` to the end of a chunk, and at least `bytes_min` bytes unless the
    /// object ends first. If a chunk must be fetched, `bytes_wanted` determines its size.
    async fn read_bytes(
        &self,
        position: u64,
        bytes_min: usize,
        bytes_wanted: usize,
    ) -> Result<Bytes, TierError> {
        let entry = &self.entry;
        let mut at = position;
        let mut pieces = Vec::new();
        let chunk_bytes = CHUNK_BYTES_MAX.min(bytes_wanted as u64);
        while at < entry.segment_bytes.min(position + bytes_min as u64) {
            let end = match &self.footer {
                Some(footer) => footer.chunk_end(at, chunk_bytes, entry.segment_bytes),
                None => entry.segment_bytes.min(at + CHUNK_BYTES),
            };
            let (Ok(chunk) | Err(chunk)) = self.tier.chunks.get_or_insert(entry.upload_id, at..end);
            let loaded = self.tier.load_chunk(self.key, entry, &chunk).await;
            let bytes = loaded.map_err(|error| self.store_error(error))?;
            pieces.push(bytes.slice(bytes.len().min((at - chunk.range.start) as usize)..));
            at = chunk.range.end;
            if chunk.range.start + (bytes.len() as u64) < at {
                break;
            }
        }
        Ok(match <[Bytes; 1]>::try_from(pieces) {
            Ok([one]) => one,
            Err(pieces) => pieces.concat().into(),
        })
    }

    fn store_error(&self, error: StoreError) -> TierError {
        match error.kind {
            StoreErrorKind::NotFound => {
                self.data_loss(self.entry.start..self.entry.end, "is missing")
            }
            _ => error.into(),
        }
    }

    fn data_loss(&self, range: std::ops::Range<Offset>, detail: &str) -> TierError {
        TierError::DataLoss {
            range: range.start.max(self.entry.start)..range.end.min(self.entry.end),
            object: self.entry.object_key(self.key),
            detail: detail.to_owned(),
        }
    }
}
