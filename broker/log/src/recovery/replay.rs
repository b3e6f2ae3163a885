//! Rebuilds the producer state from the newest intact snapshot and the batches after it.

use crate::LogError;
use crate::append_times::AppendTimes;
use crate::config::PartitionKey;
use crate::env::LogEnv;
use crate::epochs::Epochs;
use crate::producers::Producers;
use crate::scan::{BatchContext, BatchScanner, ChunkReader, Step};
use crate::segment::Segment;
use crate::start_producers::read_snapshot;
use headwater_record::Offset;
use std::sync::Arc;

/// The inputs for rebuilding the producer state.
pub(crate) struct Replay<'a> {
    pub(crate) env: &'a LogEnv,
    pub(crate) key: PartitionKey,
    pub(crate) producers_max: usize,
    pub(crate) erase_end: Offset,
    pub(crate) segments: &'a [Arc<Segment>],
    pub(crate) epochs: Option<&'a Epochs>,
    pub(crate) append_times: &'a AppendTimes,
}

impl Replay<'_> {
    /// Returns the state at `end`, and the offset of the snapshot it was built from (0 if there was
    /// none).
    pub(crate) fn producers(
        &self,
        snapshots: &[Offset],
        end: Offset,
    ) -> Result<(Producers, Offset), LogError> {
        let (mut producers, from) = self.newest_snapshot(snapshots, end)?;
        producers.transactions.forget_erased(self.erase_end);
        for segment in self.segments {
            if segment.end_offset() > from && segment.base_offset() < end {
                self.apply(segment, from, end, &mut producers)?;
            }
        }
        Ok((producers, from))
    }

    fn newest_snapshot(
        &self,
        snapshots: &[Offset],
        end: Offset,
    ) -> Result<(Producers, Offset), LogError> {
        for &offset in snapshots.iter().rev().filter(|&&offset| offset <= end) {
            if let Some(producers) = read_snapshot(&*self.env.disk, self.key, offset)? {
                return Ok((producers, offset));
            }
        }
        Ok((Producers::default(), Offset::ZERO))
    }

    fn apply(
        &self,
        segment: &Segment,
        from: Offset,
        end: Offset,
        producers: &mut Producers,
    ) -> Result<(), LogError> {
        let file = segment.open(self.env)?;
        let reader = ChunkReader::new(file, segment.log_path(), segment.size_bytes());
        let context = BatchContext {
            epochs: self.epochs,
            end_max: segment.end_offset(),
        };
        let mut scanner = BatchScanner::new(reader, context, 0, segment.base_offset());
        loop {
            match scanner.step()? {
                Step::Batch(_, batch) => {
                    let header = batch.header();
                    if (from..end).contains(&header.base_offset) {
                        let append_time_ms = self.append_times.floor_ms(header.base_offset);
                        producers.apply(header, batch.marker(), self.producers_max, append_time_ms);
                    }
                }
                Step::Invalid if scanner.resync()?.is_some() => {}
                Step::Invalid | Step::End => return Ok(()),
            }
        }
    }
}
