//! A consumer that reads a compacted partition as a table, slowly and again and again.

use std::collections::BTreeMap;

use bytes::Bytes;
use headwater_record::{Batch, Offset};

use crate::cluster::check::{CompactionHistory, records_of};

pub(super) struct TableReader {
    pub(super) fetch_bytes_max: usize,
    values: BTreeMap<Bytes, LastValue>,
}

struct LastValue {
    offset: Offset,
    /// A lower bound for the time at which the value was read.
    read_ms: u64,
    /// The largest difference between the brokers' clocks at any leader change since `read_ms`.
    skew_ms: u64,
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

    pub(super) fn on_leader_change(&mut self, skew_ms: u64) {
        for value in self.values.values_mut() {
            value.skew_ms = value.skew_ms.max(skew_ms);
        }
    }

    /// Checks that the batch lacks no tombstone for a value that was read less than the delete
    /// retention time ago. `sent_ms` is `None` if that time does not count for this batch's values.
    pub(super) fn apply(
        &mut self,
        history: &CompactionHistory,
        batch: &Batch,
        position: Offset,
        sent_ms: Option<u64>,
        now_ms: u64,
    ) {
        // Like a real client, drop the records of a batch that precede the consumer's position.
        for stored in records_of(batch)
            .into_iter()
            .filter(|it| it.offset >= position)
        {
            let Some(key) = stored.record.key else {
                continue;
            };
            match stored.record.value.and(sent_ms) {
                Some(read_ms) => {
                    let value = LastValue {
                        offset: stored.offset,
                        read_ms,
                        skew_ms: 0,
                    };
                    self.values.insert(key, value)
                }
                None => self.values.remove(&key),
            };
        }
        // Clocks drift by up to 5%.
        let retention_ms = history.delete_retention_ms_min.unwrap_or(0) * 9 / 10;
        let offsets = position..batch.header().end_offset();
        for (tombstone, key) in history.final_tombstones(offsets) {
            if let Some(value) = self.values.remove(key) {
                // Allow for clock skew if compaction removed the tombstone in the tier. There, one
                // leader records the time of a compaction pass, and the next leader may compare
                // that time with its own clock.
                let is_removed_in_tier = tombstone < history.tier_tombstone_removal_offset;
                let skew_ms = if is_removed_in_tier { value.skew_ms } else { 0 };
                let offset = value.offset;
                let read_ms = value.read_ms;
                assert!(
                    now_ms - read_ms + skew_ms >= retention_ms,
                    "a consumer has read {offset} at {read_ms} ms, and misses its tombstone at {tombstone}"
                );
            }
        }
    }
}
