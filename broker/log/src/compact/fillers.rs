//! Merges neighbouring fillers.

use std::ops::Range;

use headwater_record::limits::FILLER_OFFSETS_MAX;
use headwater_record::{Batch, LeaderEpoch, Offset};

/// Joins consecutive fillers that have no producer. A filler never crosses a leader epoch, so that
/// every batch still matches the epochs file.
#[derive(Debug, Default)]
pub struct FillerMerger {
    pending: Option<(Range<Offset>, LeaderEpoch)>,
}

impl FillerMerger {
    /// Takes the next batch and returns those that are ready to be written, in order.
    pub fn push(&mut self, batch: Batch) -> impl Iterator<Item = Batch> + use<> {
        let header = *batch.header();
        let (end, epoch) = (header.end_offset(), header.leader_epoch);
        let ready = match &mut self.pending {
            _ if !header.is_filler() || header.producer.is_some() => [self.flush(), Some(batch)],
            Some((offsets, pending_epoch))
                if *pending_epoch == epoch && end.since(offsets.start) <= FILLER_OFFSETS_MAX =>
            {
                offsets.end = end;
                [None, None]
            }
            _ => {
                let previous = self.flush();
                self.pending = Some((header.base_offset..end, epoch));
                [previous, None]
            }
        };
        ready.into_iter().flatten()
    }

    /// Returns the filler that is held back, if any. Call it at the end of a segment.
    pub fn flush(&mut self) -> Option<Batch> {
        let (offsets, epoch) = self.pending.take()?;
        Some(Batch::filler(offsets, epoch, None))
    }
}
