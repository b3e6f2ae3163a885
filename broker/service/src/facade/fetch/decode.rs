//! Decodes batches within the response's memory budget. Some clients want plain records, and some
//! want dense batches, in which every offset has a record.
//!
//! A well-compressed batch takes far more memory decoded than stored, so decoding stops when the
//! memory reserved for the response is used up. If not even the first batch fits, it is decoded
//! anyway, and the fetch must then reserve the missing memory.
//!
//! Decoding a batch takes about twice its decoded size plus the codec's own memory, so only a few
//! responses are decoded concurrently.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use headwater_record::{BatchHeader, Compression, Offset, Record, RecordError, StoredRecord};
use tokio::sync::Semaphore;

use super::super::{Broker, blocking};
use super::{PartitionRead, Payload, ReadFormat, dense};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{
    CONCURRENT_DECODES_MAX, DECODED_BYTES_MAX, FETCH_STARVED_BYTES, PLAIN_RECORDS_MAX,
};

/// Limits the number of responses that are decoded concurrently.
pub(in crate::facade) struct DecodePermits(pub(in crate::facade) Arc<Semaphore>);

impl Default for DecodePermits {
    fn default() -> DecodePermits {
        DecodePermits(Arc::new(Semaphore::new(CONCURRENT_DECODES_MAX)))
    }
}

impl Broker {
    /// Returns the decoded reads and their size. The size exceeds `reserved_bytes` only if the
    /// first batch alone is larger than that.
    pub(super) async fn decode_reads(
        &self,
        mut reads: Vec<PartitionRead>,
        format: ReadFormat,
        response_bytes: usize,
        reserved_bytes: usize,
    ) -> (Vec<PartitionRead>, usize) {
        // Fails only if the semaphore is closed, which never happens.
        let permit = self.shared.decode_permits.0.clone().acquire_owned().await;
        let (reads, decoded, _permit) = blocking(move || {
            let mut budgets =
                [reserved_bytes.max(FETCH_STARVED_BYTES), DECODED_BYTES_MAX].into_iter();
            let decoded = budgets.find_map(|bytes| {
                decode_all(&mut reads, format, DecodeBudget::new(bytes, response_bytes))
            });
            (reads, decoded, permit)
        })
        .await;
        (reads, decoded.unwrap_or_default())
    }
}

/// Decodes the fetched batches in partition order. Returns the decoded size, or `None` if not even
/// one batch fits.
fn decode_all(
    reads: &mut [PartitionRead],
    format: ReadFormat,
    mut budget: DecodeBudget,
) -> Option<usize> {
    let bytes_max = budget.memory_bytes;
    let is_dense = format == ReadFormat::Dense;
    if is_dense {
        budget.record_overhead_bytes = BatchHeader::SIZE_BYTES;
    }
    if let ReadFormat::FirstRecords(count) = format {
        budget.wanted_records = count as usize;
    }
    for read in &mut *reads {
        let (Some((entry, from)), Ok(Payload::Batches(batches))) =
            (&read.entry, &read.fetched.result)
        else {
            continue;
        };
        let decoded = if is_dense {
            dense::split_at_gaps(batches.clone(), *from, &mut budget)
                .map(|it| (Payload::Batches(it.batches), it.next_offset))
        } else {
            decode(batches.clone(), *from, &mut budget)
                .map(|it| (Payload::Records(it.records), it.next_offset))
        };
        match decoded {
            Ok((payload, next_offset)) => {
                read.fetched.result = Ok(payload);
                read.fetched.next_offset = next_offset.unwrap_or(read.fetched.next_offset);
            }
            Err(decode_error) if budget.is_too_small(&decode_error.error) => return None,
            Err(UndecodableBatch { range, error }) => {
                read.fetched.result = Err(BrokerError::UndecodableBatch {
                    topic: entry.partition.topic.to_string(),
                    partition: entry.partition.partition,
                    range,
                    source: error,
                });
            }
        }
    }
    if is_dense {
        // The new batches are copies, so the decompressed data is already freed.
        return Some(reads.iter().map(|read| read.fetched.bytes()).sum());
    }
    Some(bytes_max - budget.memory_bytes)
}

/// The remaining capacity of a response. An empty response accepts one record of any size.
pub(super) struct DecodeBudget {
    /// Remaining memory for decompressed data.
    memory_bytes: usize,
    /// Remaining response size. A batch that decodes to more is returned over several responses.
    response_bytes: usize,
    /// Added to the size of each record.
    record_overhead_bytes: usize,
    /// The number of records and headers that still fit. A message's limit counts both together.
    remaining_records: usize,
    /// The number of records that the reader still wants.
    wanted_records: usize,
    is_empty: bool,
}

#[derive(Debug)]
pub(super) struct DecodedRecords {
    pub(super) records: Vec<StoredRecord>,
    /// The offset to resume at, if records were omitted.
    pub(super) next_offset: Option<Offset>,
}

impl DecodeBudget {
    pub(super) fn new(bytes: usize, response_bytes: usize) -> DecodeBudget {
        DecodeBudget {
            memory_bytes: bytes,
            response_bytes,
            record_overhead_bytes: 0,
            remaining_records: PLAIN_RECORDS_MAX,
            wanted_records: usize::MAX,
            is_empty: true,
        }
    }

    /// Whether `error` only means that this budget is too small for the first batch, so that a
    /// retry with more memory could succeed.
    fn is_too_small(&self, error: &RecordError) -> bool {
        self.is_empty
            && self.memory_bytes < DECODED_BYTES_MAX
            && matches!(error, RecordError::DecodedTooLarge { .. })
    }

    /// Returns the decoded size limit for a batch. An uncompressed batch is exempt from the budget,
    /// because its records point into bytes for which the read has already reserved memory.
    fn bytes_for(&self, compression: Compression) -> usize {
        match compression {
            Compression::None => DECODED_BYTES_MAX,
            _ => self.memory_bytes,
        }
    }

    /// Reserves space for the record if it fits, and returns whether it did. Each header counts as
    /// one more record.
    fn try_reserve(&mut self, record: &Record) -> bool {
        let bytes = wire_bytes(record) + self.record_overhead_bytes;
        let fits =
            self.wanted_records > 0 && self.try_reserve_space(1 + record.headers.len(), bytes);
        self.wanted_records -= usize::from(fits);
        fits
    }

    /// Reserves `size` records and `bytes` if they fit, and returns whether they did.
    pub(super) fn try_reserve_space(&mut self, size: usize, bytes: usize) -> bool {
        let fits =
            self.is_empty || (size <= self.remaining_records && bytes <= self.response_bytes);
        if fits {
            self.remaining_records = self.remaining_records.saturating_sub(size);
            self.response_bytes = self.response_bytes.saturating_sub(bytes);
            self.is_empty = false;
        }
        fits
    }
}

/// A batch that cannot be decoded.
#[derive(Debug)]
pub(super) struct UndecodableBatch {
    /// Offsets of its records, starting at the first requested one.
    pub(super) range: Range<Offset>,
    pub(super) error: RecordError,
}

/// Approximate size of a record in a response.
fn wire_bytes(record: &Record) -> usize {
    const FIELDS: usize = 32;
    let len = |bytes: &Option<Bytes>| bytes.as_ref().map_or(0, Bytes::len);
    let headers = record
        .headers
        .iter()
        .map(|header| FIELDS + header.name.len() + len(&header.value));
    FIELDS + len(&record.key) + len(&record.value) + headers.sum::<usize>()
}

/// Decodes batches starting at `from` until the budget is used up. An undecodable batch is an error
/// only if no records precede it.
pub(super) fn decode(
    batches: Bytes,
    from: Offset,
    budget: &mut DecodeBudget,
) -> Result<DecodedRecords, UndecodableBatch> {
    let mut records = Vec::new();
    let up_to = |records, offset| {
        let next_offset = Some(offset);
        Ok(DecodedRecords {
            records,
            next_offset,
        })
    };
    for batch in headwater_record::batches(batches) {
        let batch = batch.map_err(|error| UndecodableBatch {
            range: from..from,
            error,
        })?;
        let header = batch.header();
        if header.is_control() {
            continue;
        }
        let batch_start = header.base_offset.max(from);
        if budget.wanted_records == 0 {
            return up_to(records, batch_start);
        }
        let decode_error = |error| UndecodableBatch {
            range: batch_start..header.end_offset(),
            error,
        };
        let decoded = match batch.iter_records(budget.bytes_for(header.compression())) {
            Ok(decoded) => decoded,
            Err(RecordError::DecodedTooLarge { .. }) if !budget.is_empty => {
                return up_to(records, batch_start);
            }
            Err(_) if !records.is_empty() => return up_to(records, batch_start),
            Err(error) => return Err(decode_error(error)),
        };
        budget.memory_bytes = budget.memory_bytes.saturating_sub(decoded.decoded_bytes());
        for stored in decoded {
            let stored = match stored {
                Ok(stored) if stored.offset < from => continue,
                Ok(stored) => stored,
                Err(_) if !records.is_empty() => {
                    let next = records
                        .last()
                        .map_or(batch_start, |last: &StoredRecord| last.offset.plus(1));
                    return up_to(records, next);
                }
                Err(error) => return Err(decode_error(error)),
            };
            if !budget.try_reserve(&stored.record) {
                return up_to(records, stored.offset);
            }
            records.push(stored);
        }
    }
    Ok(DecodedRecords {
        records,
        next_offset: None,
    })
}

#[cfg(test)]
mod tests {
    use headwater_record::{BatchBuilder, Header, LeaderEpoch};

    use super::*;

    const ZEROS: usize = 100_000;

    fn record(value_bytes: usize, headers: usize) -> Record {
        let header = Header {
            name: String::new(),
            value: None,
        };
        Record {
            value: Some(vec![0; value_bytes].into()),
            headers: vec![header; headers],
            timestamp_ms: 1,
            ..Record::default()
        }
    }

    /// Builds consecutive batches starting at offset 0.
    fn batches(compression: Compression, batches: &[&[Record]]) -> Bytes {
        let mut bytes = Vec::new();
        let mut at = Offset::ZERO;
        for records in batches {
            let mut builder = BatchBuilder::new(compression);
            records
                .iter()
                .for_each(|record| builder.push(record).unwrap());
            let batch = builder.build().unwrap().stamped(at, LeaderEpoch(0));
            bytes.extend_from_slice(batch.bytes());
            at = batch.header().end_offset();
        }
        bytes.into()
    }

    fn count_and_next_offset(
        decoded: Result<DecodedRecords, UndecodableBatch>,
    ) -> (usize, Option<u64>) {
        let decoded = decoded.unwrap();
        (decoded.records.len(), decoded.next_offset.map(Offset::get))
    }

    #[test]
    fn batches_that_do_not_fit_decoded_are_left_for_the_next_response() {
        let zeros: &[Record] = &[record(ZEROS, 0)];
        let bytes = batches(Compression::Zstd, &[zeros; 5]);
        assert!(bytes.len() < ZEROS / 10);
        let mut budget = DecodeBudget::new(2 * ZEROS + ZEROS / 2, usize::MAX);
        assert_eq!(
            count_and_next_offset(decode(bytes.clone(), Offset::ZERO, &mut budget)),
            (2, Some(2))
        );
        // Another partition's batches do not fit either.
        assert_eq!(
            count_and_next_offset(decode(bytes.clone(), Offset::new(3), &mut budget)),
            (0, Some(3))
        );
        let mut budget = DecodeBudget::new(DECODED_BYTES_MAX, usize::MAX);
        assert_eq!(
            count_and_next_offset(decode(bytes, Offset::new(3), &mut budget)),
            (2, None)
        );
    }

    #[test]
    fn more_memory_helps_only_if_the_first_batch_does_not_fit() {
        let zeros: &[Record] = &[record(ZEROS, 0)];
        let bytes = batches(Compression::Zstd, &[zeros; 2]);
        let mut budget = DecodeBudget::new(ZEROS, usize::MAX);
        let error = decode(bytes.clone(), Offset::ZERO, &mut budget).unwrap_err();
        let error = error.error;
        assert!(budget.is_too_small(&error), "{error}");
        assert!(!DecodeBudget::new(DECODED_BYTES_MAX, usize::MAX).is_too_small(&error));
        let other = RecordError::TrailingRecords { extra: 1 };
        assert!(!budget.is_too_small(&other));
        // Uncompressed batches need no extra memory.
        let bytes = batches(Compression::None, &[zeros; 2]);
        assert_eq!(
            count_and_next_offset(decode(bytes, Offset::ZERO, &mut budget)),
            (2, None)
        );
    }

    #[test]
    fn the_record_and_header_count_limit_applies_within_a_batch() {
        let empty = vec![record(0, 0); PLAIN_RECORDS_MAX + 10];
        let bytes = batches(Compression::Zstd, &[&empty]);
        let max = PLAIN_RECORDS_MAX as u64;
        let mut budget = DecodeBudget::new(DECODED_BYTES_MAX, usize::MAX);
        let first = decode(bytes.clone(), Offset::ZERO, &mut budget);
        assert_eq!(count_and_next_offset(first), (PLAIN_RECORDS_MAX, Some(max)));
        let mut budget = DecodeBudget::new(DECODED_BYTES_MAX, usize::MAX);
        let rest = decode(bytes, Offset::new(max), &mut budget);
        assert_eq!(count_and_next_offset(rest), (10, None));
        // A single record is never split.
        let many = PLAIN_RECORDS_MAX + 1;
        let two: &[Record] = &[record(1, many), record(1, many)];
        let bytes = batches(Compression::Zstd, &[two]);
        let mut budget = DecodeBudget::new(DECODED_BYTES_MAX, usize::MAX);
        assert_eq!(
            count_and_next_offset(decode(bytes, Offset::ZERO, &mut budget)),
            (1, Some(1))
        );
    }

    #[test]
    fn a_batch_that_decodes_to_more_than_a_response_is_returned_in_parts() {
        let bytes = batches(Compression::Zstd, &[&vec![record(ZEROS, 0); 5]]);
        let decode_from = |from, response_bytes| {
            let mut budget = DecodeBudget::new(DECODED_BYTES_MAX, response_bytes);
            count_and_next_offset(decode(bytes.clone(), Offset::new(from), &mut budget))
        };
        assert_eq!(decode_from(0, 2 * ZEROS + ZEROS / 2), (2, Some(2)));
        assert_eq!(
            decode_from(2, 1),
            (1, Some(3)),
            "one record is always returned"
        );
        assert_eq!(decode_from(3, 5 * ZEROS), (2, None));
    }
}
