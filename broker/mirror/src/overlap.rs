//! The overlap check, which runs before copying continues. It confirms two things: the source still
//! has the last copied record at the same offset, and the source has no record between that offset
//! and the end of the local log.

use std::ops::Range;

use headwater_log::PartitionKey;
use headwater_record::{Batch, Offset, RecordError, SourceBatch, batches};

use crate::digest::{RecordDigest, visit_records};
use crate::error::MirrorError;
use crate::host::{Host, blocking};

/// The state of an overlap check. The copy's log can end with offsets that have no record, so the
/// check compares a range with the source: from the copy's last record to its end offset. That can
/// take several fetches.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Overlap {
    /// The first offset that is not compared yet.
    pub(crate) next: Offset,
    end: Offset,
    /// The digest of the last local record, until the source returns an equal record. It then
    /// becomes `None`.
    pub(crate) unmatched: Option<RecordDigest>,
    /// An offset at which the two sides have different records.
    pub(crate) conflict: Option<Offset>,
    /// An offset at which only the source has a record.
    surplus: Option<Offset>,
}

impl Overlap {
    pub(crate) async fn start(
        host: &dyn Host,
        key: PartitionKey,
        log: Range<Offset>,
    ) -> Result<Overlap, MirrorError> {
        let mut overlap = Overlap {
            next: log.start,
            end: log.end,
            unmatched: None,
            conflict: None,
            surplus: None,
        };
        let Some(batch) = last_batch(host, key, log.clone()).await? else {
            return Ok(overlap);
        };
        let last = blocking(host, move || {
            let mut last = None;
            visit_records(&batch, |record| last = Some(record)).map(|()| last)
        });
        match last.await? {
            // A batch that is too large to decode can be copied, but not compared. Skip the check.
            Err(MirrorError::Batch {
                source: RecordError::DecodedTooLarge { .. },
                ..
            }) => overlap.next = log.end,
            last => overlap.unmatched = last?.filter(|it| log.contains(&it.offset)),
        }
        overlap.next = overlap.unmatched.map_or(overlap.next, |it| it.offset);
        Ok(overlap)
    }

    pub(crate) fn is_complete(&self) -> bool {
        self.next >= self.end
    }

    /// Returns an offset at which only one side has a record. That need not be a divergence,
    /// because compaction has the same effect.
    pub(crate) fn one_sided_offset(&self) -> Option<Offset> {
        self.unmatched.map(|it| it.offset).or(self.surplus)
    }

    /// Compares the source's next batch. Blocking.
    pub(crate) fn compare(
        &mut self,
        batch: &SourceBatch,
        is_committed: bool,
    ) -> Result<(), MirrorError> {
        let offsets = self.next..self.end;
        let offset = batch.offsets.start;
        if is_committed && offset < self.end && !self.is_complete() {
            let copy = batch
                .to_batch(None)
                .map_err(|source| MirrorError::Batch { offset, source })?;
            visit_records(&copy, |record| match self.unmatched {
                _ if !offsets.contains(&record.offset) => {}
                Some(last) if last == record => self.unmatched = None,
                Some(last) if last.offset == record.offset => self.conflict = Some(record.offset),
                _ => self.surplus = self.surplus.or(Some(record.offset)),
            })?;
        }
        self.next = self.next.max(batch.offsets.end);
        Ok(())
    }
}

/// Finds the last batch with records. Billions of offsets without records may follow it, so the
/// search steps back by doubling distances, and then bisects.
async fn last_batch(
    host: &dyn Host,
    key: PartitionKey,
    mut unknown: Range<Offset>,
) -> Result<Option<Batch>, MirrorError> {
    let mut last = None;
    let mut step = 1_u64;
    while !unknown.is_empty() {
        let distance = step.min(unknown.end.since(unknown.start).div_ceil(2));
        let probe = Offset::new(unknown.end.get() - distance);
        match first_batch(host, key, probe..unknown.end).await? {
            Some(batch) => {
                unknown.start = batch.header().end_offset();
                last = Some(batch);
            }
            None => {
                unknown.end = probe;
                step = step.saturating_mul(2);
            }
        }
    }
    Ok(last)
}

async fn first_batch(
    host: &dyn Host,
    key: PartitionKey,
    offsets: Range<Offset>,
) -> Result<Option<Batch>, MirrorError> {
    const READ_BYTES: usize = 16 << 10;
    let mut offset = offsets.start;
    while offset < offsets.end {
        let read = host.read(key, offset, READ_BYTES).await?;
        for batch in batches(read.batches) {
            let batch = batch.map_err(|source| MirrorError::Batch { offset, source })?;
            let header = batch.header();
            if !header.is_control()
                && offset < header.end_offset()
                && header.base_offset < offsets.end
            {
                return Ok(Some(batch));
            }
        }
        if read.next <= offset {
            return Err(MirrorError::Local(format!(
                "the local log cannot be read at offset {offset}"
            )));
        }
        offset = read.next;
    }
    Ok(None)
}
