//! Decodes batches for clients that want plain records, within the response's memory budget.
//!
//! A well-compressed batch takes far more memory decoded than stored, so a response holds no more
//! decoded bytes than it has reserved. If not even its first batch fits, it requests memory for the
//! largest possible batch. If that is unavailable, one response at a time may exceed the budget, by
//! one batch. Decoding a batch takes about twice its decoded size plus the codec's own memory, so
//! only a few are decoded concurrently.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use headwater_record::{Compression, Offset, Record, RecordError, StoredRecord};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::super::{Broker, blocking};
use super::{Payload, Read};
use crate::error::BrokerError;
use crate::limits::{DECODED_BYTES_MAX, FETCH_STARVED_BYTES, OPENINGS_MAX, PLAIN_RECORDS_MAX};
use crate::memory::AnswerMemory;
use crate::net::Cutoff;

/// Limits the number of responses that are decoded concurrently.
pub(in crate::facade) struct Openings(Arc<Semaphore>);

impl Default for Openings {
    fn default() -> Openings {
        Openings(Arc::new(Semaphore::new(OPENINGS_MAX)))
    }
}

impl Broker {
    /// Decodes the fetched batches within the reserved memory. If not even one batch fits, requests
    /// memory for the largest possible batch; if that times out, the response is empty.
    pub(super) async fn open(
        &self,
        reads: Vec<Read>,
        answer_bytes: usize,
        mut memory: AnswerMemory,
        reader: &Cutoff,
    ) -> (Vec<Read>, AnswerMemory) {
        let room = OpenRoom::new(memory.bytes().max(FETCH_STARVED_BYTES), answer_bytes);
        let (mut reads, mut opened) = self.open_within(reads, room).await;
        if opened.is_none() {
            if !self.has_memory_for_largest(&mut memory, reader).await {
                reads.iter_mut().for_each(Read::leave_out);
                return (reads, memory);
            }
            let room = OpenRoom::new(DECODED_BYTES_MAX, answer_bytes);
            (reads, opened) = self.open_within(reads, room).await;
        }
        memory.keep(opened.unwrap_or_default());
        (reads, memory)
    }

    /// Returns the reads and their decoded size, which is `None` if not even one batch fits.
    async fn open_within(
        &self,
        mut reads: Vec<Read>,
        room: OpenRoom,
    ) -> (Vec<Read>, Option<usize>) {
        // Fails only if the semaphore is closed, which never happens.
        let place = self.shared.opening.0.clone().acquire_owned().await;
        blocking(move || {
            let _place = place;
            let opened = open_all(&mut reads, room);
            (reads, opened)
        })
        .await
    }

    /// Reserves memory for the largest possible batch. Returns `false` after the maximum fetch
    /// wait, or when the broker shuts down.
    async fn has_memory_for_largest(&self, memory: &mut AnswerMemory, reader: &Cutoff) -> bool {
        let raised = self.memory.answers.raise(memory, DECODED_BYTES_MAX, reader);
        let mut draining = self.draining();
        tokio::select! {
            raised = timeout(self.settings.limits.fetch_wait_max, raised) => raised.is_ok(),
            _ = draining.wait_for(|draining| *draining) => false,
        }
    }
}

impl Read {
    /// Omits this partition's data, so that the next fetch starts at the same offset.
    fn leave_out(&mut self) {
        if let (Some((_, from)), Ok(_)) = (&self.entry, &self.fetched.result) {
            self.fetched.next_offset = *from;
            self.fetched.result = Ok(Payload::Records(Vec::new()));
        }
    }
}

/// Decodes the fetched batches in partition order. Returns the decoded size, or `None` if not even
/// one batch fits.
fn open_all(reads: &mut [Read], mut room: OpenRoom) -> Option<usize> {
    let bytes_max = room.bytes;
    for read in reads {
        let (Some((entry, from)), Ok(Payload::Batches(batches))) =
            (&read.entry, &read.fetched.result)
        else {
            continue;
        };
        match open(batches.clone(), *from, &mut room) {
            Ok(opened) => {
                read.fetched.result = Ok(Payload::Records(opened.records));
                read.fetched.next_offset = opened.next_offset.unwrap_or(read.fetched.next_offset);
            }
            Err(unopened) if room.is_too_small(&unopened.error) => return None,
            Err(Unopened { range, error }) => {
                read.fetched.result = Err(BrokerError::Unreadable {
                    topic: entry.partition.topic.to_string(),
                    partition: entry.partition.partition,
                    range,
                    source: error,
                });
            }
        }
    }
    Some(bytes_max - room.bytes)
}

/// The remaining capacity of a response. One record always fits.
struct OpenRoom {
    /// Remaining memory for decompressed data.
    bytes: usize,
    /// Remaining response size. A batch that decodes to more is returned over several responses.
    answer_bytes: usize,
    records: usize,
    is_empty: bool,
}

#[derive(Debug)]
struct Opened {
    records: Vec<StoredRecord>,
    /// The offset to resume at, if records were omitted.
    next_offset: Option<Offset>,
}

impl OpenRoom {
    fn new(bytes: usize, answer_bytes: usize) -> OpenRoom {
        OpenRoom {
            bytes,
            answer_bytes,
            records: PLAIN_RECORDS_MAX,
            is_empty: true,
        }
    }

    /// Whether more memory would help with this error.
    fn is_too_small(&self, error: &RecordError) -> bool {
        self.is_empty
            && self.bytes < DECODED_BYTES_MAX
            && matches!(error, RecordError::DecodedTooLarge { .. })
    }

    /// Returns the decoded size limit for a batch. An uncompressed batch needs no extra memory: it
    /// is already held within the read's reservation.
    fn bytes_for(&self, compression: Compression) -> usize {
        match compression {
            Compression::None => DECODED_BYTES_MAX,
            _ => self.bytes,
        }
    }

    /// Reserves space for the record if it fits, and returns whether it did. Each header counts as
    /// one more record.
    fn take(&mut self, record: &Record) -> bool {
        let size = 1 + record.headers.len();
        let bytes = wire_bytes(record);
        let fits = self.is_empty || (size <= self.records && bytes <= self.answer_bytes);
        if fits {
            self.records = self.records.saturating_sub(size);
            self.answer_bytes = self.answer_bytes.saturating_sub(bytes);
            self.is_empty = false;
        }
        fits
    }
}

/// A batch that cannot be decoded.
#[derive(Debug)]
struct Unopened {
    /// Offsets of its records, starting at the first requested one.
    range: Range<Offset>,
    error: RecordError,
}

/// Approximate size of a record in a response.
fn wire_bytes(record: &Record) -> usize {
    const FIELDS: usize = 32;
    let len = |bytes: &Option<Bytes>| bytes.as_ref().map_or(0, Bytes::len);
    let headers = record.headers.iter();
    let headers = headers.map(|header| FIELDS + header.name.len() + len(&header.value));
    FIELDS + len(&record.key) + len(&record.value) + headers.sum::<usize>()
}

/// Decodes batches starting at `from` until the budget is used up. An undecodable batch is an error
/// only if no records precede it.
fn open(batches: Bytes, from: Offset, room: &mut OpenRoom) -> Result<Opened, Unopened> {
    let mut records = Vec::new();
    let up_to = |records, offset| {
        let next_offset = Some(offset);
        Ok(Opened {
            records,
            next_offset,
        })
    };
    for batch in headwater_record::batches(batches) {
        let batch = batch.map_err(|error| Unopened {
            range: from..from,
            error,
        })?;
        let header = batch.header();
        if header.is_control() {
            continue;
        }
        let at = header.base_offset.max(from);
        let unopened = |error| Unopened {
            range: at..header.end_offset(),
            error,
        };
        let opened = match batch.iter_records(room.bytes_for(header.compression())) {
            Ok(opened) => opened,
            Err(RecordError::DecodedTooLarge { .. }) if !room.is_empty => {
                return up_to(records, at);
            }
            Err(_) if !records.is_empty() => return up_to(records, at),
            Err(error) => return Err(unopened(error)),
        };
        room.bytes = room.bytes.saturating_sub(opened.decoded_bytes());
        for stored in opened {
            let stored = match stored {
                Ok(stored) if stored.offset < from => continue,
                Ok(stored) => stored,
                Err(_) if !records.is_empty() => {
                    let next = records
                        .last()
                        .map_or(at, |last: &StoredRecord| last.offset.plus(1));
                    return up_to(records, next);
                }
                Err(error) => return Err(unopened(error)),
            };
            if !room.take(&stored.record) {
                return up_to(records, stored.offset);
            }
            records.push(stored);
        }
    }
    Ok(Opened {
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
        let (mut bytes, mut at) = (Vec::new(), Offset::ZERO);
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

    fn shown(opened: Result<Opened, Unopened>) -> (usize, Option<u64>) {
        let opened = opened.unwrap();
        (opened.records.len(), opened.next_offset.map(Offset::get))
    }

    #[test]
    fn what_does_not_fit_opened_is_left_for_the_next_answer_however_small_it_is_compressed() {
        let zeros: &[Record] = &[record(ZEROS, 0)];
        let bytes = batches(Compression::Zstd, &[zeros; 5]);
        assert!(bytes.len() < ZEROS / 10);
        let mut room = OpenRoom::new(2 * ZEROS + ZEROS / 2, usize::MAX);
        assert_eq!(
            shown(open(bytes.clone(), Offset::ZERO, &mut room)),
            (2, Some(2))
        );
        // Another partition's batches do not fit either.
        assert_eq!(
            shown(open(bytes.clone(), Offset::new(3), &mut room)),
            (0, Some(3))
        );
        let mut room = OpenRoom::new(DECODED_BYTES_MAX, usize::MAX);
        assert_eq!(shown(open(bytes, Offset::new(3), &mut room)), (2, None));
    }

    #[test]
    fn more_memory_helps_where_not_even_the_first_batch_fits_and_only_there() {
        let zeros: &[Record] = &[record(ZEROS, 0)];
        let bytes = batches(Compression::Zstd, &[zeros; 2]);
        let mut room = OpenRoom::new(ZEROS, usize::MAX);
        let error = open(bytes.clone(), Offset::ZERO, &mut room).unwrap_err();
        let error = error.error;
        assert!(room.is_too_small(&error), "{error}");
        assert!(!OpenRoom::new(DECODED_BYTES_MAX, usize::MAX).is_too_small(&error));
        let other = RecordError::TrailingRecords { extra: 1 };
        assert!(!room.is_too_small(&other));
        // Uncompressed batches need no extra memory.
        let bytes = batches(Compression::None, &[zeros; 2]);
        assert_eq!(shown(open(bytes, Offset::ZERO, &mut room)), (2, None));
    }

    #[test]
    fn records_and_headers_are_bounded_by_their_number_within_a_batch_too() {
        let empty = vec![record(0, 0); PLAIN_RECORDS_MAX + 10];
        let bytes = batches(Compression::Zstd, &[&empty]);
        let max = PLAIN_RECORDS_MAX as u64;
        let mut room = OpenRoom::new(DECODED_BYTES_MAX, usize::MAX);
        let first = open(bytes.clone(), Offset::ZERO, &mut room);
        assert_eq!(shown(first), (PLAIN_RECORDS_MAX, Some(max)));
        let mut room = OpenRoom::new(DECODED_BYTES_MAX, usize::MAX);
        let rest = open(bytes, Offset::new(max), &mut room);
        assert_eq!(shown(rest), (10, None));
        // A single record is never split.
        let many = PLAIN_RECORDS_MAX + 1;
        let two: &[Record] = &[record(1, many), record(1, many)];
        let bytes = batches(Compression::Zstd, &[two]);
        let mut room = OpenRoom::new(DECODED_BYTES_MAX, usize::MAX);
        assert_eq!(shown(open(bytes, Offset::ZERO, &mut room)), (1, Some(1)));
    }

    #[test]
    fn a_batch_that_opens_to_more_than_an_answer_carries_is_given_in_parts() {
        let bytes = batches(Compression::Zstd, &[&vec![record(ZEROS, 0); 5]]);
        let open = |from, answer_bytes| {
            let mut room = OpenRoom::new(DECODED_BYTES_MAX, answer_bytes);
            shown(open(bytes.clone(), Offset::new(from), &mut room))
        };
        assert_eq!(open(0, 2 * ZEROS + ZEROS / 2), (2, Some(2)));
        assert_eq!(open(2, 1), (1, Some(3)), "one record is always returned");
        assert_eq!(open(3, 5 * ZEROS), (2, None));
    }
}
