//! Lists of aborted transactions, and the removal of their batches from a read.

use std::ops::Range;

use bytes::Bytes;
use headwater_record::{Batch, BatchHeader, Offset, headers};

use crate::compact::FillerMerger;

/// An aborted transaction in one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AbortedTransaction {
    pub producer_id: i64,
    pub first_offset: Offset,
    pub marker_offset: Offset,
}

impl AbortedTransaction {
    pub fn overlaps(&self, offsets: &Range<Offset>) -> bool {
        self.first_offset < offsets.end && offsets.start < self.marker_offset
    }
}

/// The aborted transactions that overlap a range of offsets.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AbortedTransactions(Vec<AbortedTransaction>);

impl FromIterator<AbortedTransaction> for AbortedTransactions {
    fn from_iter<I: IntoIterator<Item = AbortedTransaction>>(transactions: I) -> Self {
        let mut sorted: Vec<AbortedTransaction> = transactions.into_iter().collect();
        sorted.sort_unstable_by_key(|it| (it.producer_id, it.marker_offset));
        sorted.dedup();
        AbortedTransactions(sorted)
    }
}

impl AbortedTransactions {
    pub fn as_slice(&self) -> &[AbortedTransaction] {
        &self.0
    }

    /// Whether the batch belongs to one of the transactions.
    pub fn contains(&self, header: &BatchHeader) -> bool {
        let Some(producer) = header.producer.filter(|_| header.needs_marker()) else {
            return false;
        };
        let batch = (producer.id, header.base_offset);
        let next = self
            .0
            .partition_point(|it| (it.producer_id, it.marker_offset) <= batch);
        let next = self.0.get(next);
        next.is_some_and(|it| {
            it.producer_id == producer.id && it.first_offset <= header.base_offset
        })
    }

    /// Replaces the aborted batches among verified `batches` with fillers. Copies only if there are
    /// any.
    pub fn hide(&self, batches: Bytes) -> Bytes {
        if self.0.is_empty() || !headers(&batches).any(|header| self.contains(&header)) {
            return batches;
        }
        let (mut visible, mut fillers) = (Vec::new(), FillerMerger::default());
        let mut rest = &batches[..];
        for header in headers(&batches) {
            let batch;
            (batch, rest) = rest.split_at(header.size_bytes.min(rest.len()));
            if self.contains(&header) {
                let offsets = header.base_offset..header.end_offset();
                let ready = fillers.push(Batch::filler(offsets, header.leader_epoch, None));
                ready.for_each(|filler| visible.extend_from_slice(filler.bytes()));
            } else {
                if let Some(filler) = fillers.flush() {
                    visible.extend_from_slice(filler.bytes());
                }
                visible.extend_from_slice(batch);
            }
        }
        if let Some(filler) = fillers.flush() {
            visible.extend_from_slice(filler.bytes());
        }
        visible.into()
    }
}

/// Returns the offsets from the first to the last of `batches` that needs a marker, if any does.
pub fn transactional_range(batches: &[u8]) -> Option<Range<Offset>> {
    let ranges = headers(batches).filter(BatchHeader::needs_marker);
    let ranges = ranges.map(|header| header.base_offset..header.end_offset());
    ranges.reduce(|first, last| first.start..last.end)
}
