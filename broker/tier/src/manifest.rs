//! A manifest lists all live objects of a partition in the tier. See
//! `docs/internals/format/tier.md`.

mod codec;
#[cfg(test)]
mod tests;

pub use codec::decode_page;
pub(crate) use codec::encode_page;
use headwater_log::compact::Progress;
use headwater_log::planted::{self, Bug};
use headwater_log::{Epochs, PartitionKey};
use headwater_record::{LeaderEpoch, Offset};
use uuid::Uuid;

use crate::keys;
use crate::object::TRAILER_BYTES;

/// Identifies a partition's current manifest. Stored in the metadata.
pub type Head = headwater_core::metadata::TierHead;

/// One segment in the tier.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Offset of the object's first record.
    pub base_offset: Offset,
    /// The leader epoch that uploaded it.
    pub leader_epoch: LeaderEpoch,
    /// Generated for this upload attempt: no two objects share it.
    pub upload_id: Uuid,
    /// The cluster that wrote it.
    pub origin_cluster: Uuid,
    /// First offset served from this object.
    pub start: Offset,
    /// Offset after the last one served from this object.
    pub end: Offset,
    /// Whether a restore to a point in time has left out the last batches of the object.
    pub is_truncated: bool,
    /// Bytes of batches.
    pub segment_bytes: u64,
    /// Bytes of the footer's frame.
    pub footer_bytes: u32,
    /// CRC-32C of all bytes before the trailer.
    pub crc: u32,
    /// Largest timestamp of its records.
    pub max_timestamp_ms: i64,
    /// Whether `max_timestamp_ms` accounts for batches whose header has no maximum timestamp. Older
    /// releases ignored such batches.
    pub has_exact_times: bool,
    /// Upper bound on the append time of its records.
    pub latest_append_ms: Option<i64>,
}

impl Entry {
    /// Length of the object.
    pub fn object_bytes(&self) -> u64 {
        self.segment_bytes + u64::from(self.footer_bytes) + TRAILER_BYTES
    }

    /// Returns the size counted for retention. It is normally `segment_bytes`, but 0 in two cases:
    /// the entry is truncated, or its object overlaps the previous entry's. Objects overlap if a
    /// segment has grown after its upload, and was then uploaded again.
    pub fn counted_bytes(&self) -> u64 {
        if self.is_truncated {
            return 0;
        }
        bytes_above(self.start, self.base_offset, self.segment_bytes)
    }

    pub fn object_key(&self, key: PartitionKey) -> String {
        keys::segment(
            self.origin_cluster,
            key,
            self.base_offset,
            self.leader_epoch,
            self.upload_id,
        )
    }
}

/// A sealed page of entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PageRef {
    /// Number of the manifest that it was created for.
    pub number: u64,
    /// Unique to this page.
    pub upload_id: Uuid,
    /// The cluster that wrote it.
    pub origin_cluster: Uuid,
    /// First offset that it covers.
    pub start: Offset,
    /// Offset after the last one that it covers.
    pub end: Offset,
    pub entry_count: u32,
    /// Sum of [`Entry::counted_bytes`] of its entries.
    pub segment_bytes: u64,
    /// Length of the page's frame.
    pub frame_bytes: u64,
    /// CRC-32C of the page's frame.
    pub crc: u32,
    /// Largest timestamp of all records.
    pub max_timestamp_ms: i64,
    /// Whether `max_timestamp_ms` accounts for batches whose header has no maximum timestamp. Older
    /// releases ignored such batches.
    pub has_exact_times: bool,
    /// Upper bound on the append time of its records.
    pub latest_append_ms: Option<i64>,
}

impl PageRef {
    pub fn object_key(&self, key: PartitionKey) -> String {
        keys::page(self.origin_cluster, key, self.number, self.upload_id)
    }
}

/// One version of a partition's contents in the tier. Ranges are contiguous from `start` to `end`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Manifest {
    /// The cluster that wrote it.
    pub cluster: Uuid,
    pub key: PartitionKey,
    pub number: u64,
    /// Number of the head that it was derived from.
    pub parent: Option<u64>,
    /// The leader epoch that wrote it.
    pub leader_epoch: LeaderEpoch,
    /// First offset in the tier. The first page or entry may start lower.
    pub start: Offset,
    /// Offset after the last one in the tier.
    pub end: Offset,
    /// Leader epochs of the records in the tier.
    pub epochs: Epochs,
    /// Sealed pages, oldest first.
    pub pages: Vec<PageRef>,
    /// The tail: the newest entries, which are not yet in a page. Oldest first.
    pub entries: Vec<Entry>,
    /// The highest offset that any compaction pass has reached, finished or not.
    pub first_dirty_offset: Offset,
    /// Compaction has mapped the keys below this offset, in a finished or an unfinished pass. So
    /// any record below it may have caused the removal of an earlier record with the same key.
    pub mapped_end: Offset,
    /// The result of the finished passes.
    pub progress: Progress,
}

/// The location of an offset in a manifest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Location<'a> {
    /// In a page.
    Page(&'a PageRef),
    /// In the tail.
    Entry(&'a Entry),
}

impl Manifest {
    /// Creates the empty first manifest of a partition.
    pub fn first(cluster: Uuid, key: PartitionKey, epoch: LeaderEpoch, start: Offset) -> Manifest {
        Manifest {
            cluster,
            key,
            number: 0,
            parent: None,
            leader_epoch: epoch,
            start,
            end: start,
            epochs: Epochs::default(),
            pages: Vec::new(),
            entries: Vec::new(),
            first_dirty_offset: Offset::ZERO,
            mapped_end: Offset::ZERO,
            progress: Progress::default(),
        }
    }

    /// Creates a successor of this manifest, written by `cluster` under `epoch`. The caller must
    /// assign its number; until then it has its parent's.
    pub fn child(&self, cluster: Uuid, epoch: LeaderEpoch) -> Manifest {
        Manifest {
            cluster,
            parent: Some(self.number),
            leader_epoch: epoch,
            ..self.clone()
        }
    }

    /// Returns the head that identifies this manifest.
    pub fn head(&self) -> Head {
        Head {
            number: self.number,
            leader_epoch: self.leader_epoch,
            start: self.start,
            end: self.end,
            record_epoch: self.epochs.last().filter(|_| self.start < self.end),
            first_dirty_offset: self.first_dirty_offset,
        }
    }

    /// Returns the first offset that no finished pass has mapped.
    pub(crate) fn dirty_start(&self) -> Offset {
        self.progress.first_dirty_offset.max(self.start)
    }

    /// Appends an entry, which must start at the manifest's `end`. It may start later only if the
    /// manifest is empty, for example after [`Manifest::advance`].
    pub fn push(&mut self, entry: Entry, epochs: &Epochs) {
        if self.start == self.end && self.pages.is_empty() && self.entries.is_empty() {
            self.start = self.start.max(entry.start);
            self.end = self.start;
            // The manifest has no records left, so forget their epochs. After an unclean election,
            // the new records may have lower epochs than the deleted ones.
            self.epochs = Epochs::default();
        }
        assert_eq!(entry.start, self.end, "entries are contiguous");
        self.epochs.extend(epochs, entry.start);
        self.end = entry.end;
        self.entries.push(entry);
    }

    /// Advances the start, and drops the pages, entries and epochs entirely below it.
    pub fn advance(&mut self, start: Offset) {
        self.start = self.start.max(start);
        self.end = self.end.max(self.start);
        self.pages.retain(|page| page.end > self.start);
        self.entries.retain(|entry| entry.end > self.start);
        self.epochs.remove_below(self.start);
    }

    /// Removes the offsets from `end` on. `entries` are all entries, including those of the pages.
    pub fn truncate(&mut self, end: Offset, entries: &[Entry]) {
        self.end = end.clamp(self.start, self.end);
        let (is_empty, end) = (self.end == self.start, self.end);
        self.pages.retain(|page| page.end <= end);
        let paged_end = self.pages.last().map_or(self.start, |page| page.end);
        let tail = entries
            .iter()
            .filter(|it| !is_empty && paged_end < it.end && it.start < end);
        self.entries = tail
            .map(|it| Entry {
                end: it.end.min(end),
                is_truncated: it.is_truncated || end < it.end,
                ..*it
            })
            .collect();
        self.epochs.truncate(end);
    }

    /// Returns the location of `offset`, or `None` outside `start..end`.
    pub fn locate(&self, offset: Offset) -> Option<Location<'_>> {
        if offset < self.start || offset >= self.end {
            return None;
        }
        let page = self.pages.partition_point(|page| page.end <= offset);
        if let Some(page) = self.pages.get(page) {
            return Some(Location::Page(page));
        }
        locate(&self.entries, offset).map(Location::Entry)
    }

    /// Checks the manifest's invariants.
    pub fn check(&self) -> Result<(), String> {
        let pages = self.pages.iter().map(|page| (page.start, page.end));
        let entries = self.entries.iter().map(|entry| (entry.start, entry.end));
        let mut at = None;
        for (start, end) in pages.chain(entries) {
            if start >= end {
                return Err(format!("has the empty range {start}..{end}"));
            }
            if at.is_some_and(|at| at != start) {
                return Err(format!("is not contiguous at {start}"));
            }
            if at.is_none() && start > self.start {
                return Err(format!("begins at {start}, not at {}", self.start));
            }
            at = Some(end);
        }
        if at.unwrap_or(self.start) != self.end {
            return Err(format!("does not reach its end {}", self.end));
        }
        let progress = &self.progress;
        let ends = [
            progress.tombstone_removal_offset,
            progress.first_dirty_offset,
            self.first_dirty_offset,
            self.end,
        ];
        if !ends.is_sorted() {
            return Err("has compaction offsets that are out of order".to_owned());
        }
        let mut uploads: Vec<Uuid> = self.entries.iter().map(|entry| entry.upload_id).collect();
        uploads.extend(self.pages.iter().map(|page| page.upload_id));
        let count = uploads.len();
        uploads.sort_unstable();
        uploads.dedup();
        if uploads.len() < count {
            return Err("names an object twice".to_owned());
        }
        Ok(())
    }
}

/// Returns the size to count for retention of a segment with base offset `base`, of which only the
/// offsets from `start` on are live. If the segment starts below `start`, the live size is unknown;
/// this returns 0, so that retention never deletes too much.
pub(crate) fn bytes_above(start: Offset, base: Offset, bytes: u64) -> u64 {
    if planted::substitute(Bug::RetainCountsOverlap, base < start, false) {
        0
    } else {
        bytes
    }
}

/// Returns the entry that contains `offset`.
pub(crate) fn locate(entries: &[Entry], offset: Offset) -> Option<&Entry> {
    let at = entries.partition_point(|entry| entry.end <= offset);
    entries.get(at).filter(|entry| entry.start <= offset)
}
