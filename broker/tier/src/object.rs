//! A segment object: batches, footer, trailer. See `docs/internals/format/tier.md`.

use bytes::Bytes;
use headwater_log::{AbortedTransaction, AbortedTransactions, Epochs, PartitionKey};
use headwater_record::{Batch, BatchHeader, LeaderEpoch, Offset};
use uuid::Uuid;

use crate::limits::INDEX_INTERVAL_BYTES;
use crate::wire::{offset, uuid};
use crate::{frame, wire};

const FOOTER_MAGIC: [u8; 4] = *b"HWTF";
const TRAILER_MAGIC: [u8; 4] = *b"HWTO";
const VERSION: u32 = 1;

/// Length of the trailer.
pub(crate) const TRAILER_BYTES: u64 = 24;

/// An entry of the sparse index: the start of a batch in the segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IndexEntry {
    /// Offset of the batch relative to the segment's base offset.
    pub relative_offset: u32,
    /// Byte position of the batch.
    pub position: u32,
    /// Largest timestamp of all earlier batches in the segment.
    pub max_timestamp_before_ms: i64,
}

impl IndexEntry {
    /// The implicit entry for the segment's first batch.
    pub const FIRST: IndexEntry = IndexEntry {
        relative_offset: 0,
        position: 0,
        max_timestamp_before_ms: i64::MIN,
    };
}

/// The metadata and index stored at the end of a segment object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Footer {
    /// The cluster that wrote the object.
    pub cluster: Uuid,
    pub key: PartitionKey,
    /// Offset of the first record.
    pub base_offset: Offset,
    /// Offset after the last record.
    pub end_offset: Offset,
    /// The leader epoch in which the object was uploaded.
    pub leader_epoch: LeaderEpoch,
    /// The leader epochs of the segment's batches.
    pub epochs: Epochs,
    /// The sparse index, in order.
    pub index: Vec<IndexEntry>,
    /// Largest timestamp of its records.
    pub max_timestamp_ms: i64,
    /// Append time markers: offset, and milliseconds since the Unix epoch.
    pub append_markers: Vec<(Offset, i64)>,
    /// Upper bound on the append time of its records.
    pub latest_append_ms: Option<i64>,
    /// The producer state snapshot at the end of the segment, if the log had one.
    pub producers: Option<Vec<u8>>,
    /// The aborted transactions that overlap its batches. All others are committed.
    pub aborted: AbortedTransactions,
}

impl Footer {
    pub fn encode(&self) -> Bytes {
        let message = wire::Footer {
            cluster: self.cluster.into(),
            topic: self.key.topic.into(),
            partition: self.key.index,
            base_offset: self.base_offset.get(),
            end_offset: self.end_offset.get(),
            leader_epoch: self.leader_epoch.0,
            epochs: wire::epochs_to_wire(&self.epochs),
            index_offsets: self
                .index
                .iter()
                .map(|entry| entry.relative_offset)
                .collect(),
            index_positions: self.index.iter().map(|entry| entry.position).collect(),
            index_max_before_ms: self
                .index
                .iter()
                .map(|entry| entry.max_timestamp_before_ms)
                .collect(),
            max_timestamp_ms: self.max_timestamp_ms,
            append_marks: self
                .append_markers
                .iter()
                .map(|&(offset, ms)| wire::AppendMark {
                    offset: offset.get(),
                    time_ms: ms,
                })
                .collect(),
            latest_append_ms: self.latest_append_ms,
            producers: self.producers.clone(),
            aborted_transactions: self
                .aborted
                .as_slice()
                .iter()
                .map(|it| wire::AbortedTransaction {
                    producer_id: it.producer_id,
                    first_offset: it.first_offset.get(),
                    marker_offset: it.marker_offset.get(),
                })
                .collect(),
        };
        frame::encode(FOOTER_MAGIC, &message)
    }

    /// Decodes a footer's frame, or describes the problem.
    pub fn decode(bytes: &[u8]) -> Result<Footer, String> {
        let message: wire::Footer = frame::decode(FOOTER_MAGIC, bytes)?;
        let offsets = message.index_offsets.iter();
        let rest = message
            .index_positions
            .iter()
            .zip(&message.index_max_before_ms);
        let entry = |(&relative_offset, (&position, &max_before_ms))| IndexEntry {
            relative_offset,
            position,
            max_timestamp_before_ms: max_before_ms,
        };
        let index: Vec<IndexEntry> = offsets.zip(rest).map(entry).collect();
        let is_increasing = index
            .is_sorted_by(|a, b| a.relative_offset < b.relative_offset && a.position < b.position);
        if !is_increasing {
            return Err("has an index that is not strictly increasing".to_owned());
        }
        let mark = |mark: &wire::AppendMark| Ok((offset(mark.offset)?, mark.time_ms));
        let aborted = |it: &wire::AbortedTransaction| {
            Ok(AbortedTransaction {
                producer_id: it.producer_id,
                first_offset: offset(it.first_offset)?,
                marker_offset: offset(it.marker_offset)?,
            })
        };
        Ok(Footer {
            cluster: uuid(&message.cluster)?,
            key: PartitionKey {
                topic: uuid(&message.topic)?,
                index: message.partition,
            },
            base_offset: offset(message.base_offset)?,
            end_offset: offset(message.end_offset)?,
            leader_epoch: LeaderEpoch(message.leader_epoch),
            epochs: wire::epochs_from_wire(&message.epochs)?,
            index,
            max_timestamp_ms: message.max_timestamp_ms,
            append_markers: message
                .append_marks
                .iter()
                .map(mark)
                .collect::<Result<_, String>>()?,
            latest_append_ms: message.latest_append_ms,
            aborted: message
                .aborted_transactions
                .iter()
                .map(aborted)
                .collect::<Result<_, String>>()?,
            producers: message.producers,
        })
    }

    /// Returns the last index entry at or below `offset`, and the position of the next one.
    pub fn locate(&self, offset: Offset) -> (IndexEntry, Option<u32>) {
        let relative = offset.get().saturating_sub(self.base_offset.get());
        let next_index = self
            .index
            .partition_point(|entry| u64::from(entry.relative_offset) <= relative);
        let entry = next_index.checked_sub(1).and_then(|at| self.index.get(at));
        let next = self.index.get(next_index).map(|entry| entry.position);
        (entry.copied().unwrap_or(IndexEntry::FIRST), next)
    }

    /// Returns the position at which a chunk that begins at `start` ends. The chunk consists of
    /// whole index intervals: as many as fit into `bytes`, but at least one. So it also ends at the
    /// end of a batch.
    pub(crate) fn chunk_end(&self, start: u64, bytes: u64, segment_bytes: u64) -> u64 {
        if start + bytes >= segment_bytes {
            return segment_bytes;
        }
        let count_to = |end: u64| {
            self.index
                .partition_point(|it| u64::from(it.position) <= end)
        };
        let last = count_to(start + bytes)
            .saturating_sub(1)
            .max(count_to(start));
        self.index
            .get(last)
            .map_or(segment_bytes, |it| u64::from(it.position))
    }

    /// Returns the last index entry before which every timestamp is less than `timestamp_ms`.
    pub fn locate_time(&self, timestamp_ms: i64) -> IndexEntry {
        let next_index = self
            .index
            .partition_point(|entry| entry.max_timestamp_before_ms < timestamp_ms);
        next_index
            .checked_sub(1)
            .and_then(|at| self.index.get(at))
            .copied()
            .unwrap_or(IndexEntry::FIRST)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Trailer {
    /// Bytes of batches.
    pub(crate) segment_bytes: u64,
    /// Bytes of the footer's frame.
    pub(crate) footer_bytes: u32,
    /// CRC-32C of all bytes before the trailer.
    pub(crate) crc: u32,
}

impl Trailer {
    pub(crate) fn encode(self) -> Bytes {
        let mut bytes = Vec::with_capacity(TRAILER_BYTES as usize);
        bytes.extend_from_slice(&self.segment_bytes.to_le_bytes());
        bytes.extend_from_slice(&self.footer_bytes.to_le_bytes());
        bytes.extend_from_slice(&self.crc.to_le_bytes());
        bytes.extend_from_slice(&VERSION.to_le_bytes());
        bytes.extend_from_slice(&TRAILER_MAGIC);
        bytes.into()
    }
}

/// Builds a sparse index from a stream of batches.
#[derive(Debug)]
pub(crate) struct Indexer {
    base_offset: Offset,
    position: u64,
    last_entry_position: u64,
    max_timestamp_ms: i64,
    entries: Vec<IndexEntry>,
}

impl Indexer {
    pub(crate) fn new(base_offset: Offset) -> Indexer {
        Indexer {
            base_offset,
            position: 0,
            last_entry_position: 0,
            max_timestamp_ms: i64::MIN,
            entries: Vec::new(),
        }
    }

    /// Indexes the next batches, which must be complete and verified.
    pub(crate) fn add_batches(&mut self, batches: &Bytes) {
        let mut rest = batches.clone();
        for header in headwater_record::headers(batches) {
            let bytes = rest.split_to(header.size_bytes.min(rest.len()));
            let max_ms = if header.has_unset_max_timestamp() {
                Batch::verify(bytes, header.size_bytes)
                    .map_or(header.base_timestamp_ms, |batch| batch.max_timestamp_ms())
            } else {
                header.max_timestamp_ms
            };
            self.add_batch(&header, max_ms);
        }
    }

    fn add_batch(&mut self, header: &BatchHeader, max_timestamp_ms: i64) {
        // Chunks end only at index entries. Give a large batch its own entry, so that it need not
        // share a chunk with the small batches before it. Otherwise a fetch might have room only
        // for the small batches, and the chunk would have to stay cached until the next fetch.
        let distance = self.position - self.last_entry_position;
        if distance > 0 && distance.max(header.size_bytes as u64) >= INDEX_INTERVAL_BYTES {
            let relative = header.base_offset.since(self.base_offset);
            // Both fit in `u32`: the segment limits guarantee it.
            self.entries.push(IndexEntry {
                relative_offset: u32::try_from(relative).unwrap_or(u32::MAX),
                position: u32::try_from(self.position).unwrap_or(u32::MAX),
                max_timestamp_before_ms: self.max_timestamp_ms,
            });
            self.last_entry_position = self.position;
        }
        self.max_timestamp_ms = self.max_timestamp_ms.max(max_timestamp_ms);
        self.position += header.size_bytes as u64;
    }

    /// Returns the index entries and the largest timestamp.
    pub(crate) fn finish(self) -> (Vec<IndexEntry>, i64) {
        (self.entries, self.max_timestamp_ms)
    }
}

#[cfg(test)]
mod tests {
    use headwater_record::{BatchBuilder, Compression, Record};

    use super::*;

    #[test]
    fn a_large_batch_starts_an_index_interval() {
        let mut indexer = Indexer::new(Offset::ZERO);
        for (offset, size) in (0..).zip([100_000, 10, 10, 100_000]) {
            let mut builder = BatchBuilder::new(Compression::None);
            let value = Some(vec![0; size].into());
            builder
                .push(&Record {
                    value,
                    ..Record::default()
                })
                .unwrap();
            let batch = builder.build().unwrap();
            indexer.add_batches(batch.stamped(Offset::new(offset), LeaderEpoch(0)).bytes());
        }
        let offsets: Vec<_> = indexer
            .entries
            .iter()
            .map(|it| it.relative_offset)
            .collect();
        assert_eq!(offsets, [1, 3]);
    }

    #[test]
    fn a_footer_round_trips_and_finds_offsets_and_times() {
        let entry = |relative_offset, position, max_before_ms| IndexEntry {
            relative_offset,
            position,
            max_timestamp_before_ms: max_before_ms,
        };
        let footer = Footer {
            cluster: Uuid::from_u128(1),
            key: PartitionKey {
                topic: Uuid::from_u128(2),
                index: 0,
            },
            base_offset: Offset::new(100),
            end_offset: Offset::new(200),
            leader_epoch: LeaderEpoch(3),
            epochs: Epochs::from_entries(&[(LeaderEpoch(2), Offset::new(90))]).unwrap(),
            index: vec![entry(20, 500, 7), entry(60, 900, 9)],
            max_timestamp_ms: 11,
            append_markers: vec![(Offset::new(100), 5)],
            latest_append_ms: Some(6),
            producers: Some(vec![1, 2]),
            aborted: AbortedTransactions::from_iter([AbortedTransaction {
                producer_id: 4,
                first_offset: Offset::new(90),
                marker_offset: Offset::new(210),
            }]),
        };
        assert_eq!(Footer::decode(&footer.encode()), Ok(footer.clone()));
        let at = |offset| footer.locate(Offset::new(offset));
        assert_eq!(at(119), (IndexEntry::FIRST, Some(500)));
        assert_eq!(at(120), (entry(20, 500, 7), Some(900)));
        assert_eq!(at(199), (entry(60, 900, 9), None));
        let chunks = [
            (0, 1),
            (0, 899),
            (0, 900),
            (0, 999),
            (500, 1),
            (500, 500),
            (900, 1),
        ];
        let ends = chunks.map(|(start, bytes)| footer.chunk_end(start, bytes, 1_000));
        assert_eq!(ends, [500, 500, 900, 900, 900, 1_000, 1_000]);
        assert_eq!(footer.locate_time(7), IndexEntry::FIRST);
        assert_eq!(footer.locate_time(8), entry(20, 500, 7));
        assert_eq!(footer.locate_time(10), entry(60, 900, 9));
    }
}
