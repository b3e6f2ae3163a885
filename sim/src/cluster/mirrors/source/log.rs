//! A partition of the source, in Kafka's batch format.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use bytes::Bytes;
use headwater_log::crc32c;
use headwater_mirror::source::{AbortedTransaction, Fetched, SourceError};
use headwater_record::{
    Batch, BatchHeader, LeaderEpoch, Marker, Offset, Record, Retained, StoredRecord,
    TransactionOutcome,
};

use crate::cluster::check::records_of;
use crate::rng::Rng;

// Positions in a batch's header.
const LENGTH: Range<usize> = 8..12;
const CRC: Range<usize> = 17..21;
const ATTRIBUTES_LOW: usize = 22;
const RECORD_COUNT: Range<usize> = 57..61;

const CODEC_MASK: u8 = 7;
const DELETE_HORIZON: u8 = 1 << 6;

#[derive(Clone, Default)]
pub(in super::super) struct SourceLog {
    pub(in super::super) start: Offset,
    pub(in super::super) end: Offset,
    pub(super) epoch: LeaderEpoch,
    /// The batches, by their end offsets.
    batches: BTreeMap<Offset, StoredBatch>,
    /// The records of each producer's open transaction.
    open: BTreeMap<i64, Vec<StoredRecord>>,
    /// The aborted transactions, by the offsets of their markers.
    aborted: BTreeMap<Offset, AbortedTransaction>,
    /// The offsets between batches at which no transaction is open.
    boundaries: Vec<Offset>,
    /// Every record that was ever committed, even if it has been removed since. The checks compare
    /// the copy with these records instead of with `batches`.
    pub(in super::super) committed: BTreeMap<Offset, Record>,
    /// The committed records that the cleaner has removed.
    removed: BTreeSet<Offset>,
    first_dirty_offset: Offset,
}

#[derive(Clone)]
struct StoredBatch {
    /// The batch as it was appended, before any cleaning.
    original: Batch,
    bytes: Bytes,
    /// The time at which the cleaner first processed this batch.
    cleaned_ms: Option<u64>,
}

impl SourceLog {
    pub(super) fn starting_at(start: Offset) -> SourceLog {
        SourceLog {
            start,
            end: start,
            ..SourceLog::default()
        }
    }

    pub(in super::super) fn last_stable_offset(&self) -> Offset {
        let firsts = self.open.values().map(|records| records[0].offset);
        firsts.min().unwrap_or(self.end)
    }

    /// Returns the committed records that a consumer can still read.
    pub(in super::super) fn readable(
        &self,
        offsets: Range<Offset>,
    ) -> impl Iterator<Item = (Offset, &Record)> {
        let records = self.committed.range(offsets).map(|(at, it)| (*at, it));
        records.filter(|(at, _)| *at >= self.start && !self.removed.contains(at))
    }

    pub(in super::super) fn has_removed_tombstone(&self, from: Offset) -> bool {
        self.removed
            .range(from..)
            .any(|it| self.committed[it].value.is_none())
    }

    /// Like [`SourceLog::has_removed_tombstone`], for the key of the record at `offset`.
    pub(in super::super) fn has_removed_tombstone_of(&self, offset: Offset, from: Offset) -> bool {
        let key = self.committed.get(&offset).map(|it| &it.key);
        let mut removed = self.removed.range(from..).map(|it| &self.committed[it]);
        removed.any(|it| it.value.is_none() && Some(&it.key) == key)
    }

    pub(super) fn open_producers(&self) -> Vec<i64> {
        self.open.keys().copied().collect()
    }

    pub(super) fn append(&mut self, batch: &Batch) {
        let batch = batch.stamped(self.end, self.epoch);
        let header = *batch.header();
        let records = records_of(&batch);
        match header.producer.filter(|_| header.needs_marker()) {
            Some(producer) => self.open.entry(producer.id).or_default().extend(records),
            None => self.commit(records),
        }
        self.end = header.end_offset();
        self.boundaries
            .extend(self.open.is_empty().then_some(self.end));
        let stored = StoredBatch {
            bytes: batch.bytes().clone(),
            original: batch,
            cleaned_ms: None,
        };
        self.batches.insert(self.end, stored);
    }

    fn commit(&mut self, records: Vec<StoredRecord>) {
        self.committed
            .extend(records.into_iter().map(|it| (it.offset, it.record)));
    }

    /// Writes a marker, even if the producer has no open transaction.
    pub(super) fn end_transaction(
        &mut self,
        producer_id: i64,
        outcome: TransactionOutcome,
        wall_ms: i64,
    ) {
        let records = self.open.remove(&producer_id).unwrap_or_default();
        if outcome == TransactionOutcome::Commit {
            self.commit(records);
        } else if let Some(first) = records.first() {
            let first_offset = first.offset;
            self.aborted.insert(
                self.end,
                AbortedTransaction {
                    first_offset,
                    producer_id,
                },
            );
        }
        let marker = Marker {
            producer_id,
            producer_epoch: 0,
            outcome,
            serial: 0,
            first_offset: None,
            oldest_open: None,
        };
        self.append(&marker.to_kafka_batch(wall_ms));
    }

    /// Returns the batches from `from` on. As in Kafka, the last batch is cut off at `bytes_max`,
    /// but the first batch of a response is always complete.
    pub(super) fn fetch(
        &self,
        from: Offset,
        bytes_max: usize,
        is_first: bool,
    ) -> Result<Fetched, SourceError> {
        if !(self.start..=self.end).contains(&from) {
            return Err(SourceError::OffsetOutOfRange);
        }
        let last_stable_offset = self.last_stable_offset();
        let mut bytes = Vec::new();
        let mut end = from;
        let later = self.batches.range(from.plus(1)..);
        for (batch_end, batch) in later.take_while(|(end, _)| **end <= last_stable_offset) {
            let may_exceed = is_first && bytes.is_empty();
            bytes.extend_from_slice(&batch.bytes);
            end = *batch_end;
            if bytes.len() >= bytes_max {
                if !may_exceed {
                    bytes.truncate(bytes_max);
                }
                break;
            }
        }
        let aborted = self.aborted.range(from..).map(|(_, it)| *it);
        Ok(Fetched {
            log_start: self.start,
            last_stable_offset,
            high_watermark: self.end,
            aborted: aborted.filter(|it| it.first_offset < end).collect(),
            batches: bytes.into(),
        })
    }

    /// Returns a copy of this log without its last batches, as a lagging replica would have it.
    /// After a deep truncation, the log stays shorter than its copy while the job commits again.
    pub(super) fn truncated(&self, rng: &mut Rng) -> Option<SourceLog> {
        let ends = self.start.max(self.first_dirty_offset).plus(1)..self.end;
        let earlier = self.boundaries.iter().rev().filter(|it| ends.contains(it));
        let depth_max = *rng.choose(&[4, 40]);
        let end = *earlier.take(rng.within(1, depth_max) as usize).last()?;
        let mut log = self.clone();
        log.end = end;
        log.open.clear();
        log.batches.retain(|batch_end, _| *batch_end <= end);
        log.boundaries.retain(|boundary| *boundary <= end);
        log.aborted.retain(|offset, _| *offset < end);
        log.committed.retain(|offset, _| *offset < end);
        Some(log)
    }

    /// Removes aborted transactions, replaced records and old tombstones. The last batch stays,
    /// because Kafka does not clean the active segment.
    pub(super) fn clean(&mut self, now_ms: u64, delete_retention_ms: u64, rng: &mut Rng) {
        let Some(&end) = self.boundaries.iter().rfind(|it| **it < self.end) else {
            return;
        };
        self.first_dirty_offset = end;
        let covered = self.committed.range(..end);
        let latest: BTreeMap<_, _> = covered.map(|(at, it)| (&it.key, *at)).collect();
        self.batches.retain(|batch_end, batch| {
            let base = batch.original.header().base_offset;
            let is_marker = batch.original.header().is_marker();
            if *batch_end > end || (is_marker && self.aborted.remove(&base).is_none()) {
                return true;
            }
            let is_old = now_ms - *batch.cleaned_ms.get_or_insert(now_ms) > delete_retention_ms;
            let mut kept = BTreeSet::new();
            let mut has_tombstone = false;
            for (&offset, record) in self.committed.range(base..*batch_end) {
                if latest[&record.key] != offset || (is_old && record.value.is_none()) {
                    self.removed.insert(offset);
                } else if !self.removed.contains(&offset) {
                    kept.insert(offset);
                    has_tombstone |= record.value.is_none();
                }
            }
            batch.bytes = filter(&batch.original, &kept, has_tombstone);
            // Sometimes keep a batch without records, as Kafka does to preserve its producer's
            // sequence.
            !kept.is_empty() || rng.below(3) == 0
        });
    }
}

/// Encodes a batch with only the records at the offsets in `kept`, as Kafka's log cleaner would
/// rewrite it.
fn filter(batch: &Batch, kept: &BTreeSet<Offset>, has_tombstone: bool) -> Bytes {
    let decoded = batch.decode(1 << 20).expect("the batch is small");
    let retained = decoded.retain(|record| kept.contains(&record.offset));
    let mut bytes = match retained.expect("the batch is valid") {
        Retained::All => batch.bytes().to_vec(),
        Retained::Some(filtered) => filtered.bytes().to_vec(),
        Retained::None => {
            let mut header = batch.bytes()[..BatchHeader::SIZE_BYTES].to_vec();
            let length = (header.len() - LENGTH.end) as u32;
            header[LENGTH].copy_from_slice(&length.to_be_bytes());
            header[RECORD_COUNT].fill(0);
            header[ATTRIBUTES_LOW] &= !CODEC_MASK;
            header
        }
    };
    if has_tombstone {
        bytes[ATTRIBUTES_LOW] |= DELETE_HORIZON;
    }
    let crc = crc32c(&bytes[CRC.end..]);
    bytes[CRC].copy_from_slice(&crc.to_be_bytes());
    bytes.into()
}
