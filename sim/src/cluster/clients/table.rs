//! A consumer that reads a compacted partition as a table, slowly and again and again.

use std::collections::BTreeMap;

use bytes::Bytes;
use headwater_record::{Batch, Offset};

use crate::cluster::check::{CompactionHistory, records_of};

pub(super) struct TableReader {
    pub(super) fetch_bytes_max: usize,
    /// The offset of each key's last value, and a time before it was read.
    values: BTreeMap<Bytes, (Offset, u64)>,
}

impl TableReader {
    pub(super) fn new(fetch_bytes_max: usize) -> TableReader {
        TableReader {
            fetch_bytes_max,
            values: BTreeMap::new(),
        }
    }

    pub(super) fn clear(&mut self) {
        self.values.clear();
    }

    /// Counts the values as older, because a new leader's clock may be ahead by `skew_ms`.
    pub(super) fn allow_clock_skew(&mut self, skew_ms: u64) {
        for (_, read_ms) in self.values.values_mut() {
            *read_ms = read_ms.saturating_sub(skew_ms);
        }
    }

    /// Checks that the batch lacks no tombstone for a value that was read less than the delete
    /// retention time ago. `sent_ms` is `None` if that time does not count for this batch's values.
    pub(super) fn apply(
        &mut self,
        history: &CompactionHistory,
        batch: &Batch,
        sent_ms: Option<u64>,
        now_ms: u64,
    ) {
        for stored in records_of(batch) {
            let Some(key) = stored.record.key else {
                continue;
            };
            match stored.record.value.and(sent_ms) {
                Some(sent_ms) => self.values.insert(key, (stored.offset, sent_ms)),
                None => self.values.remove(&key),
            };
        }
        // Clocks drift by up to 5%.
        let retention_ms = history.delete_retention_ms_min.unwrap_or(0) * 9 / 10;
        let offsets = batch.header().base_offset..batch.header().end_offset();
        for (tombstone, key) in history.final_tombstones(offsets) {
            if let Some((offset, read_ms)) = self.values.remove(key) {
                assert!(
                    now_ms - read_ms >= retention_ms,
                    "a consumer has read {offset} at {read_ms} ms, and misses its tombstone at {tombstone}"
                );
            }
        }
    }
}
