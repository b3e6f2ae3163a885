//! Tracks the batches that a mirror appends. A mirror keeps the source's offsets. So even if the
//! topic was never compacted locally, a mirrored batch can skip offsets, or be a filler (a batch
//! that stands for offsets without records).

use headwater_record::{Batch, Offset};

use super::History;

impl History {
    /// Notes a batch that a mirror has submitted to a replica.
    pub(in crate::cluster) fn expect_mirrored(&mut self, batch: &Batch) {
        self.mirrored
            .insert((batch.header().base_offset, batch.header().crc));
    }

    pub(in crate::cluster) fn is_mirrored(&self, batch: &Batch) -> bool {
        self.mirrored
            .contains(&(batch.header().base_offset, batch.header().crc))
    }

    /// Returns the filler (a batch that stands for offsets without records) that covers `offset`,
    /// if any. Unlike other batches, a filler can be split, so `offset` need not be its base
    /// offset.
    pub(super) fn filler_at(&self, offset: Offset) -> Option<&Batch> {
        let (_, batch) = self.batches.range(..=offset).next_back()?;
        Some(batch).filter(|it| it.header().is_filler() && offset < it.header().end_offset())
    }
}
