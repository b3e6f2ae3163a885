//! Splits a batch that the broker has rejected for the content of some records, so that only those fail.

use std::ops::Range;

use headwater_record::{Batch, BatchBuilder, Record};

/// Consecutive records of a rejected batch.
#[derive(Debug)]
pub(super) struct Piece {
    /// Indexes in the rejected batch.
    pub(super) records: Range<u32>,
    /// The records, encoded to be sent again. `None` if they are known to be the rejected ones.
    pub(super) batch: Option<Batch>,
}

/// Returns the pieces in order, or `None` if the rejection applies to the whole batch.
pub(super) fn split(batch: &Batch, reason: &str) -> Option<Vec<Piece>> {
    let is_timestamp = matches!(reason, "TIMESTAMP_AHEAD" | "TIMESTAMP_BEHIND");
    let is_key = reason == "KEY_REQUIRED";
    // `INVALID_BATCH` is also the reason for a record that decompresses to too many bytes.
    let is_size = matches!(reason, "RECORD_TOO_LARGE" | "INVALID_BATCH");
    if !(is_timestamp || is_key || is_size) || batch.header().record_count < 2 {
        return None;
    }
    // No limit on the decoded size is needed, because the producer built this batch from records
    // that fit into its buffer.
    let stored = batch.records(usize::MAX).ok()?;
    let records: Vec<Record> = stored.into_iter().map(|it| it.record).collect();
    let first_timestamp_ms = records[0].timestamp_ms;
    if is_timestamp
        && records
            .iter()
            .all(|it| it.timestamp_ms == first_timestamp_ms)
    {
        return None;
    }
    let runs: Vec<&[Record]> = if is_key {
        let is_alike = |a: &Record, b: &Record| a.key.is_some() == b.key.is_some();
        records.chunk_by(is_alike).collect()
    } else {
        // The error does not say which records caused it, so bisect the batch.
        records.chunks(records.len().div_ceil(2)).collect()
    };
    if runs.len() < 2 {
        return None;
    }
    let mut pieces = Vec::with_capacity(runs.len());
    let mut start = 0;
    for run in runs {
        let end = start + run.len() as u32;
        let is_rejected = is_key && run[0].key.is_none();
        pieces.push(Piece {
            records: start..end,
            batch: if is_rejected {
                None
            } else {
                Some(encode(batch, run)?)
            },
        });
        start = end;
    }
    Some(pieces)
}

fn encode(original: &Batch, records: &[Record]) -> Option<Batch> {
    let mut builder = BatchBuilder::new(original.header().compression());
    for record in records {
        builder.push(record).ok()?;
    }
    builder.build().ok()
}
