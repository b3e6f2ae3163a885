//! Rewrites compacted batches for readers that require one record per offset, as the SDK did
//! before compaction.

use bytes::Bytes;
use headwater_record::{
    Batch, BatchBuilder, BatchHeader, Compression, LeaderEpoch, Offset, RecordError, StoredRecord,
};

use super::decode::{DecodeBudget, UndecodableBatch, decode};
use crate::runtime::limits::RESPONSE_BYTES_DEFAULT;

pub(super) struct DenseBatches {
    pub(super) batches: Bytes,
    /// The offset to resume at, if records were omitted.
    pub(super) next_offset: Option<Offset>,
}

pub(super) fn is_compacted(header: &BatchHeader) -> bool {
    header.has_gaps() || header.is_filler()
}

/// Rewrites the batches from `from` on so that no batch lacks an offset, until the budget is used
/// up. It drops fillers (batches that stand for removed offsets). If compaction has removed some
/// records of a batch, it splits that batch into runs of consecutive records. An undecodable batch
/// is an error only if no batch precedes it.
pub(super) fn split_at_gaps(
    stored: Bytes,
    from: Offset,
    budget: &mut DecodeBudget,
) -> Result<DenseBatches, UndecodableBatch> {
    let mut dense = Vec::new();
    let mut covered_end = from;
    let mut leader_epoch = LeaderEpoch::default();
    let mut next_offset = None;
    for batch in headwater_record::batches(stored) {
        let range = covered_end..covered_end;
        let batch = batch.map_err(|error| UndecodableBatch { range, error })?;
        next_offset = match append(&mut dense, &batch, covered_end, budget) {
            Err(_) if !dense.is_empty() => Some(covered_end),
            appended => appended?,
        };
        covered_end = next_offset.unwrap_or(batch.header().end_offset());
        leader_epoch = batch.header().leader_epoch;
        if next_offset.is_some() {
            break;
        }
    }
    if dense.is_empty() && covered_end > from {
        // A filler of one offset is dense. It moves a reader that ignores `next_offset`.
        let last = Offset::new(covered_end.get() - 1);
        dense.push(Batch::filler(last..covered_end, leader_epoch, None));
    }
    let parts: Vec<&[u8]> = dense.iter().map(|batch| &batch.bytes()[..]).collect();
    Ok(DenseBatches {
        batches: parts.concat().into(),
        next_offset,
    })
}

/// Appends the records of `batch` from `from` on. Returns the offset to resume at, unless all fit.
fn append(
    dense: &mut Vec<Batch>,
    batch: &Batch,
    from: Offset,
    budget: &mut DecodeBudget,
) -> Result<Option<Offset>, UndecodableBatch> {
    let header = batch.header();
    if !is_compacted(header) {
        if !budget.try_reserve_space(0, header.size_bytes) {
            return Ok(Some(from));
        }
        dense.push(batch.clone());
        return Ok(None);
    }
    let decoded = decode(batch.bytes().clone(), from, budget)?;
    // The timestamps of a run must be representable as differences from the first.
    let is_run = |a: &StoredRecord, b: &StoredRecord| {
        a.offset.plus(1) == b.offset && (a.record.timestamp_ms < 0) == (b.record.timestamp_ms < 0)
    };
    let runs = decoded.records.chunk_by(is_run);
    let runs: Result<Vec<_>, _> = runs.map(|run| encode_run(run, header)).collect();
    dense.extend(runs.map_err(|error| UndecodableBatch {
        range: from..header.end_offset(),
        error,
    })?);
    Ok(decoded.next_offset)
}

/// Encodes a non-empty run. Compressing each of many short runs would be slow, so only a value
/// that might exceed the client's message size limit keeps its codec.
fn encode_run(run: &[StoredRecord], source: &BatchHeader) -> Result<Batch, RecordError> {
    let is_large = |stored: &StoredRecord| {
        let value = stored.record.value.as_ref();
        value.is_some_and(|value| value.len() > RESPONSE_BYTES_DEFAULT)
    };
    let codec = run.iter().any(is_large).then(|| source.compression());
    let mut builder = BatchBuilder::new(codec.unwrap_or(Compression::None));
    run.iter().try_for_each(|it| builder.push(&it.record))?;
    Ok(builder.build()?.stamped(run[0].offset, source.leader_epoch))
}

#[cfg(test)]
mod tests {
    use headwater_record::{Record, Retained};

    use super::*;
    use crate::runtime::limits::DECODED_BYTES_MAX;

    /// A zstd batch of the offsets 0 to 9, of which `kept` remain.
    fn filtered(kept: &[u64], value_bytes: usize) -> Bytes {
        let mut builder = BatchBuilder::new(Compression::Zstd);
        let record = Record {
            value: Some(vec![0; value_bytes].into()),
            ..Record::default()
        };
        (0..10).for_each(|_| builder.push(&record).unwrap());
        let decoded = builder.build().unwrap().decode(usize::MAX).unwrap();
        match decoded.retain(|key| kept.contains(&key.offset.get())) {
            Ok(Retained::Some(batch)) => batch.bytes().clone(),
            other => panic!("{other:?}"),
        }
    }

    fn split(stored: &Bytes, from: u64, response_bytes: usize) -> (Vec<BatchHeader>, Option<u64>) {
        let mut budget = DecodeBudget::new(DECODED_BYTES_MAX, response_bytes);
        let dense = split_at_gaps(stored.clone(), Offset::new(from), &mut budget).unwrap();
        let headers = headwater_record::headers(&dense.batches).collect();
        (headers, dense.next_offset.map(Offset::get))
    }

    fn ranges(headers: &[BatchHeader]) -> Vec<(u64, u64)> {
        let range = |it: &BatchHeader| (it.base_offset.get(), it.end_offset().get());
        headers.iter().map(range).collect()
    }

    #[test]
    fn runs_that_exceed_the_response_are_left_for_the_next() {
        let stored = filtered(&[1, 2, 3, 6, 7], 1_000);
        let (all, next_offset) = split(&stored, 0, usize::MAX);
        assert_eq!((ranges(&all), next_offset), (vec![(1, 4), (6, 8)], None));
        let (first, next_offset) = split(&stored, 2, 3_500);
        assert_eq!(
            (ranges(&first), next_offset),
            (vec![(2, 4), (6, 7)], Some(7))
        );
    }

    #[test]
    fn a_read_after_the_last_record_returns_a_dense_filler() {
        let (headers, next_offset) = split(&filtered(&[1], 1), 2, usize::MAX);
        assert_eq!((ranges(&headers), next_offset), (vec![(9, 10)], None));
        assert!(headers[0].is_filler() && !headers[0].has_gaps());
    }

    #[test]
    fn a_large_value_stays_compressed() {
        let (headers, _) = split(&filtered(&[4], RESPONSE_BYTES_DEFAULT + 1), 0, 1);
        assert_eq!(ranges(&headers), [(4, 5)]);
        assert_eq!(headers[0].compression(), Compression::Zstd);
    }
}
