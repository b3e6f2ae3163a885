//! The broker rejects a whole batch if one record is invalid. This module splits such a batch into
//! smaller ones, so that only the invalid records fail.

use std::ops::Range;

use headwater_record::{Batch, BatchBuilder, Record};

/// Consecutive records of a rejected batch.
#[derive(Debug)]
pub(super) struct Piece {
    /// The indexes of these records in the rejected batch.
    pub(super) records: Range<u32>,
    /// The records, encoded as a new batch to retry. `None` if these records are known to have
    /// caused the rejection, so that they fail without a retry.
    pub(super) batch: Option<Batch>,
}

/// Splits a batch that the broker has rejected with `reason`, and returns the pieces in order.
/// Returns `None` if the rejection applies to the whole batch.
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
