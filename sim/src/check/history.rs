//! Every batch that was ever committed, byte for byte.

use std::collections::BTreeMap;

use bytes::Bytes;
use headwater_log::Log;
use headwater_record::{Batch, Offset, batches};

/// Committed batches by base offset; contiguous from 0.
#[derive(Default)]
pub(crate) struct History {
    batches: BTreeMap<Offset, Batch>,
    end: Offset,
}

impl History {
    /// Returns the offset after the last committed record.
    pub(crate) fn end(&self) -> Offset {
        self.end
    }

    /// Records newly committed batches.
    pub(crate) fn follow(&mut self, log: &Log, committed: Offset) -> Result<(), String> {
        while self.end < committed {
            let slice = log
                .view()
                .read(self.end, committed, 1 << 20)
                .map_err(|error| format!("a committed record cannot be read: {error}"))?;
            for batch in batches(slice.bytes) {
                let batch =
                    batch.map_err(|error| format!("a committed batch is damaged: {error}"))?;
                self.end = batch.header().end_offset();
                self.batches.insert(batch.header().base_offset, batch);
            }
        }
        Ok(())
    }

    /// Drops the batches that were never durable.
    pub(crate) fn cut(&mut self, end: Offset) {
        if end < self.end {
            self.batches.split_off(&end);
            self.end = end;
        }
    }

    /// Returns the batch with this base offset.
    pub(crate) fn batch_at(&self, base: Offset) -> Option<&Batch> {
        self.batches.get(&base)
    }

    /// Returns the batch that contains `offset` and all later ones.
    pub(crate) fn from(&self, offset: Offset) -> impl Iterator<Item = &Batch> {
        let first = self
            .batches
            .range(..=offset)
            .next_back()
            .map(|(base, _)| *base);
        self.batches
            .range(first.unwrap_or(offset)..)
            .map(|(_, batch)| batch)
            .filter(move |batch| batch.header().end_offset() > offset)
    }

    /// Returns the total size of the batches that start at or after `offset`.
    pub(crate) fn bytes_from(&self, offset: Offset) -> u64 {
        self.batches
            .range(offset..)
            .map(|(_, batch)| batch.bytes().len() as u64)
            .sum()
    }

    /// Returns the bytes between two offsets, or `None` unless both are batch boundaries.
    pub(crate) fn bytes_between(&self, base: Offset, end: Offset) -> Option<Bytes> {
        let mut bytes = Vec::new();
        let mut at = base;
        while at < end {
            let batch = self.batch_at(at)?;
            bytes.extend_from_slice(batch.bytes());
            at = batch.header().end_offset();
        }
        (at == end).then(|| bytes.into())
    }

    /// The first record of a range with a timestamp of at least `timestamp_ms`.
    pub(crate) fn find_time(
        &self,
        from: Offset,
        end: Offset,
        timestamp_ms: i64,
    ) -> Option<(Offset, i64)> {
        self.from(from)
            .take_while(|batch| batch.header().base_offset < end)
            .flat_map(|batch| batch.records(1 << 20).unwrap_or_default())
            .map(|stored| (stored.offset, stored.record.timestamp_ms))
            .find(|&(offset, ms)| offset >= from && offset < end && ms >= timestamp_ms)
    }

    /// The largest timestamp in a range.
    pub(crate) fn max_timestamp_ms(&self, from: Offset, end: Offset) -> Option<i64> {
        self.batches
            .range(from..end.max(from))
            .map(|(_, batch)| batch.header().max_timestamp_ms)
            .max()
    }
}
