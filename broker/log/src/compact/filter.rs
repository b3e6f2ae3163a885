//! Decides which records of a batch remain.

use std::collections::BTreeMap;

use headwater_record::{Batch, BatchHeader, Offset, ProducerIdentity, RecordKey, Retained};

use super::KeyMap;
use crate::AbortedTransactions;
use crate::limits::FILTERED_BATCH_BYTES_MAX;
use crate::planted::{self, Bug};

/// The findings of a pass, for [`Progress::record_pass`](super::Progress::record_pass).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PassResult {
    /// See [`KeyMap::end`].
    pub mapped_end: Offset,
    pub is_map_full: bool,
    /// The offset of the last committed record that the pass has read while mapping keys. It is at
    /// most `mapped_end`.
    pub last_record: Option<Offset>,
    /// Offset after the last batch that was filtered.
    pub filtered_end: Offset,
    /// The first tombstone or marker that remains below `mapped_end`.
    pub first_tombstone: Option<Offset>,
    /// See [`Progress::first_unreadable`](super::Progress::first_unreadable).
    pub first_unreadable: Option<Offset>,
    pub removed_records: u64,
}

/// Removes replaced records, aborted batches, and old tombstones and markers. It must see every batch
/// from the start of the log, in order.
pub struct Filter {
    keys: KeyMap,
    tombstone_removal_offset: Offset,
    /// For each live producer, the offset from which its removed batches keep their sequences.
    producers: BTreeMap<i64, Offset>,
    /// For each producer, the offset from which its markers stay.
    markers: BTreeMap<i64, Offset>,
    aborted: AbortedTransactions,
    /// The records below this offset are deleted. An unreadable batch normally prevents the removal
    /// of later tombstones, because it may hold an old value of any key. Below this offset it does
    /// not.
    deleted_end: Offset,
    result: PassResult,
}

impl Filter {
    /// Creates a filter that removes tombstones below `tombstone_removal_offset`.
    pub fn new(keys: KeyMap, tombstone_removal_offset: Offset) -> Filter {
        Filter {
            result: PassResult {
                mapped_end: keys.end,
                is_map_full: keys.is_full,
                last_record: keys.last_record.map(|it| it.min(keys.end)),
                ..PassResult::default()
            },
            keys,
            tombstone_removal_offset,
            producers: BTreeMap::new(),
            markers: BTreeMap::new(),
            aborted: AbortedTransactions::default(),
            deleted_end: Offset::ZERO,
        }
    }

    pub(crate) fn with_producers(self, producers: BTreeMap<i64, Offset>) -> Filter {
        Filter { producers, ..self }
    }

    pub(crate) fn with_markers(self, markers: BTreeMap<i64, Offset>) -> Filter {
        Filter { markers, ..self }
    }

    /// Sets the aborted transactions that overlap the next batches. All others count as committed.
    pub fn set_aborted(&mut self, aborted: AbortedTransactions) {
        self.aborted = aborted;
    }

    pub(crate) fn with_deleted_end(self, deleted_end: Offset) -> Filter {
        Filter {
            deleted_end,
            ..self
        }
    }

    pub fn result(&self) -> &PassResult {
        &self.result
    }

    /// Returns the batch's replacement, which covers the same offsets, or `None` if the batch stays
    /// as it is.
    pub fn apply(&mut self, batch: &Batch) -> Option<Batch> {
        let header = batch.header();
        self.result.filtered_end = header.end_offset();
        if header.is_marker() {
            return self.filter_marker(header);
        }
        if self.aborted.contains(header) {
            self.result.removed_records += u64::from(header.record_count);
            return Some(self.filler(header));
        }
        let filtered = self.filter_records(batch);
        if !header.needs_marker() {
            return filtered;
        }
        // Without the flag, a committed batch stays readable after its marker is removed.
        Some(filtered.as_ref().unwrap_or(batch).with_transactional(false))
    }

    /// A marker goes like a tombstone, once every replica has applied it to its batches.
    fn filter_marker(&mut self, header: &BatchHeader) -> Option<Batch> {
        let offset = header.base_offset;
        let needed_from = header.producer.and_then(|it| self.markers.get(&it.id));
        if offset >= self.result.mapped_end || needed_from.is_some_and(|from| *from <= offset) {
            return None;
        }
        if planted::substitute(
            Bug::MarkerErasedEarly,
            offset < self.tombstone_removal_offset,
            true,
        ) {
            return Some(Batch::filler(
                offset..header.end_offset(),
                header.leader_epoch,
                None,
            ));
        }
        self.result.first_tombstone.get_or_insert(offset);
        None
    }

    fn filter_records(&mut self, batch: &Batch) -> Option<Batch> {
        let header = batch.header();
        if header.is_filler() && header.producer != self.live_producer(header) {
            return Some(self.filler(header));
        }
        if header.is_control() || header.base_offset >= self.result.mapped_end {
            return None;
        }
        let decoded = batch.decode(self.keys.decoded_bytes_max);
        let retained = decoded.and_then(|decoded| decoded.retain(|record| self.keep(record)));
        let size_max = header.size_bytes.max(FILTERED_BATCH_BYTES_MAX);
        match retained {
            Ok(Retained::All) => None,
            Ok(Retained::None) => {
                self.result.removed_records += u64::from(header.record_count);
                Some(self.filler(header))
            }
            Ok(Retained::Some(filtered)) if filtered.header().size_bytes <= size_max => {
                let removed = header.record_count - filtered.header().record_count;
                self.result.removed_records += u64::from(removed);
                Some(filtered)
            }
            // The batch could not be filtered. It lies below the log start, so do not report it as
            // unreadable. But keep it unchanged, because a new replica copies the whole segment,
            // and may have a lower log start than this replica.
            _ if header.end_offset() <= self.deleted_end => None,
            Ok(Retained::Some(_)) | Err(_) => {
                self.mark_unreadable(header.base_offset);
                None
            }
        }
    }

    /// Like [`Filter::apply`], but a batch that would change must be passed to `apply` next.
    pub fn would_change(&mut self, batch: &Batch) -> bool {
        let removed_records = self.result.removed_records;
        let is_changed = self.apply(batch).is_some();
        self.result.removed_records = removed_records;
        is_changed
    }

    /// Keeps all tombstones after `offset`, where the log has records that are not filtered.
    pub fn mark_unreadable(&mut self, offset: Offset) {
        let first = self.result.first_unreadable.get_or_insert(offset);
        *first = offset.min(*first);
        self.tombstone_removal_offset = self.tombstone_removal_offset.min(offset);
    }

    fn keep(&mut self, record: RecordKey<'_>) -> bool {
        let Some(key) = record.key else {
            return true;
        };
        if self.keys.is_replaced(key, record.offset) {
            return false;
        }
        if record.is_tombstone && record.offset < self.result.mapped_end {
            if record.offset < self.tombstone_removal_offset {
                return false;
            }
            self.result.first_tombstone.get_or_insert(record.offset);
        }
        true
    }

    fn filler(&self, header: &BatchHeader) -> Batch {
        let offsets = header.base_offset..header.end_offset();
        Batch::filler(offsets, header.leader_epoch, self.live_producer(header))
    }

    fn live_producer(&self, header: &BatchHeader) -> Option<ProducerIdentity> {
        let is_live = |producer: &ProducerIdentity| {
            let from = self.producers.get(&producer.id);
            from.is_some_and(|from| *from <= header.base_offset)
        };
        planted::substitute(
            Bug::FillerDropsProducer,
            header.producer.filter(is_live),
            None,
        )
    }
}
