//! The read state of one partition, and the decoding of its fetched batches.

use std::sync::Arc;

use bytes::Bytes;
use headwater_proto::v1;
use headwater_record::{Batch, Compression, RecordError};

use crate::brokers::Leader;
use crate::error::Error;
use crate::limits;
use crate::record::ConsumerRecord;

/// The read state of one partition. Invariant: `position <= high_watermark`, unless the broker lost
/// records or is a follower.
#[derive(Debug)]
pub(crate) struct PartitionCursor {
    /// The topic name as given by the application.
    pub(super) topic: Arc<str>,
    /// The broker's name for the topic: `namespace/name`.
    pub(super) full_name: Arc<str>,
    /// The topic's id at the time its positions were resolved.
    pub(super) topic_id: Arc<str>,
    pub(super) partition: u32,
    pub(super) leader: Leader,
    /// The address of the follower that is read instead of the leader.
    pub(super) follower: Option<Arc<str>>,
    /// Next offset to be read.
    pub(crate) position: u64,
    /// The exclusive end offset, if any.
    pub(super) end_offset: Option<u64>,
    /// As last reported by the broker.
    pub(super) log_start_offset: Option<u64>,
    /// As last reported by the broker.
    pub(super) high_watermark: Option<u64>,
    /// The error that stopped this partition, until the next seek.
    pub(super) stop_error: Option<Error>,
    /// Temporarily excluded from the subscription after an error.
    pub(super) is_excluded: bool,
}

/// A range of damaged records.
pub(super) struct DamagedRange {
    pub(super) start_offset: u64,
    /// Exclusive.
    pub(super) end_offset: u64,
    /// The tier object that held the records, if any.
    pub(super) object: Option<String>,
}

/// The records decoded from one partition's data in a fetch response.
#[derive(Debug)]
pub(crate) struct DecodedRecords {
    pub(crate) records: Vec<ConsumerRecord>,
    /// The offset at which to resume in the same response, if it was only partly decoded.
    pub(crate) next_offset: Option<u64>,
}

/// The remaining budget for decoding a response.
struct DecodeBudget {
    bytes: usize,
    records: usize,
}

impl PartitionCursor {
    /// Creates a cursor at `position`, with no end offset.
    pub(crate) fn new(
        topic: Arc<str>,
        full_name: Arc<str>,
        partition: u32,
        position: u64,
    ) -> PartitionCursor {
        PartitionCursor {
            topic,
            full_name,
            topic_id: "".into(),
            partition,
            leader: None,
            follower: None,
            position,
            end_offset: None,
            log_start_offset: None,
            high_watermark: None,
            stop_error: None,
            is_excluded: false,
        }
    }

    /// The broker to read from.
    pub(super) fn broker(&self) -> &Leader {
        match self.follower {
            Some(_) => &self.follower,
            None => &self.leader,
        }
    }

    pub(super) fn is_read_from_follower(&self, broker: &Leader) -> bool {
        self.is_subscribed() && self.follower.is_some() && self.follower == *broker
    }

    pub(super) fn is_at_end(&self) -> bool {
        self.end_offset.is_some_and(|until| self.position >= until)
    }

    /// Whether the partition is neither stopped nor at its end.
    pub(super) fn is_active(&self) -> bool {
        self.stop_error.is_none() && !self.is_at_end()
    }

    /// Whether the partition belongs in the subscription.
    pub(super) fn is_subscribed(&self) -> bool {
        self.is_active() && !self.is_excluded
    }

    /// Records the log start offset and high watermark from a response.
    pub(crate) fn update_bounds(&mut self, data: &v1::PartitionData) {
        self.log_start_offset = u64::try_from(data.log_start_offset).ok();
        self.high_watermark = u64::try_from(data.high_watermark).ok();
    }

    /// Advances the position, but never backwards or past the end offset.
    pub(crate) fn advance(&mut self, next_offset: u64) {
        let end = self.end_offset.unwrap_or(u64::MAX);
        self.position = next_offset.min(end).max(self.position);
    }

    /// Returns the batches of a response that contain unread records.
    pub(super) fn unread_batches(&self, bytes: Bytes) -> Result<Vec<Batch>, Error> {
        let mut remaining = bytes.len();
        let mut new = Vec::new();
        for batch in headwater_record::batches(bytes) {
            let batch = batch.map_err(|error| self.unreadable(error))?;
            let header = batch.header();
            remaining -= header.size_bytes;
            let end = self.end_offset.unwrap_or(u64::MAX);
            if header.end_offset().get() > self.position && header.base_offset.get() < end {
                new.push(batch);
            }
        }
        if remaining > 0 {
            return Err(self.unreadable("a message ends within a batch"));
        }
        Ok(new)
    }

    /// Decodes the records from the position onwards, skipping control records, within the limits
    /// of `decoded_bytes_max` and [`limits::DECODED_RECORDS_MAX`].
    pub(crate) fn decode_unread_records(
        &self,
        bytes: Bytes,
        decoded_bytes_max: usize,
    ) -> Result<DecodedRecords, Error> {
        let batches = self.unread_batches(bytes)?;
        let count = batches
            .iter()
            .map(|batch| batch.header().record_count as usize)
            .sum();
        // Cap the allocation: a record count is not validated until its batch is decoded.
        let mut records = Vec::with_capacity(usize::min(count, 1 << 16));
        let mut budget = DecodeBudget {
            bytes: decoded_bytes_max,
            records: limits::DECODED_RECORDS_MAX,
        };
        let mut next_offset = None;
        for batch in batches.iter().filter(|batch| !batch.header().is_control()) {
            next_offset = self.decode_batch(batch, &mut budget, &mut records)?;
            if next_offset.is_some() {
                break;
            }
        }
        Ok(DecodedRecords {
            records,
            next_offset,
        })
    }

    /// Decodes a batch's records within the budget. Returns the offset to resume at if any are
    /// left.
    fn decode_batch(
        &self,
        batch: &Batch,
        budget: &mut DecodeBudget,
        records: &mut Vec<ConsumerRecord>,
    ) -> Result<Option<u64>, Error> {
        let header = batch.header();
        // Uncompressed records share the response's buffer, so they do not count against the
        // budget.
        let is_compressed = header.compression() != Compression::None;
        let bytes_max = if is_compressed {
            budget.bytes
        } else {
            usize::MAX
        };
        let decoded = match batch.iter_records(bytes_max) {
            // The batch cannot be decoded, perhaps only because the remaining budget is too small.
            // Return the records decoded so far; the next call starts at this batch with the full
            // budget.
            Err(_) if !records.is_empty() => return Ok(Some(header.base_offset.get())),
            Err(RecordError::DecodedTooLarge { max }) => {
                return Err(Error::DecodedTooLarge {
                    topic: self.topic.to_string(),
                    partition: self.partition,
                    start_offset: header.base_offset.get(),
                    end_offset: header.end_offset().get(),
                    limit: max,
                });
            }
            decoded => decoded.map_err(|error| self.unreadable(error))?,
        };
        if is_compressed {
            budget.bytes -= decoded.decoded_bytes();
        }
        let wanted = self.position..self.end_offset.unwrap_or(u64::MAX);
        for stored in decoded {
            let stored = stored.map_err(|error| self.unreadable(error))?;
            let offset = stored.offset.get();
            if !wanted.contains(&offset) {
                continue;
            }
            let size = 1 + stored.record.headers.len();
            if size > budget.records && !records.is_empty() {
                return Ok(Some(offset));
            }
            budget.records = budget.records.saturating_sub(size);
            let topic = Arc::clone(&self.topic);
            records.push(ConsumerRecord::new(
                topic,
                self.partition,
                offset,
                stored.record,
            ));
        }
        Ok(None)
    }

    fn unreadable(&self, cause: impl ToString) -> Error {
        Error::Unreadable {
            topic: self.topic.to_string(),
            partition: self.partition,
            offset: self.position,
            cause: cause.to_string(),
        }
    }

    pub(super) fn out_of_range(&self, log_start_offset: u64, high_watermark: u64) -> Error {
        Error::OffsetOutOfRange {
            topic: self.topic.to_string(),
            partition: self.partition,
            offset: self.position,
            log_start_offset,
            high_watermark,
        }
    }

    pub(super) fn data_loss(&self, damage: DamagedRange) -> Error {
        Error::DataLoss {
            topic: self.topic.to_string(),
            partition: self.partition,
            start_offset: damage.start_offset,
            end_offset: damage.end_offset,
            object: damage.object,
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_record::{BatchBuilder, Compression, Header, LeaderEpoch, Offset, Record};

    use super::*;

    fn batch(base_offset: u64, records: u32) -> Bytes {
        let mut builder = BatchBuilder::new(Compression::None);
        for index in 0..records {
            let value = Bytes::from(index.to_string());
            builder
                .push(&Record {
                    value: Some(value),
                    ..Record::default()
                })
                .expect("it is small");
        }
        let batch = builder.build().expect("it is not empty");
        batch
            .stamped(Offset::new(base_offset), LeaderEpoch(0))
            .bytes()
            .clone()
    }

    fn new_cursor(position: u64, until: Option<u64>) -> PartitionCursor {
        PartitionCursor {
            end_offset: until,
            ..PartitionCursor::new("t".into(), "default/t".into(), 0, position)
        }
    }

    fn check(position: u64, until: Option<u64>, offsets: &[u64]) {
        let bytes = [batch(10, 3), batch(13, 3)].concat().into();
        let records = new_cursor(position, until)
            .decode_unread_records(bytes, 0)
            .expect("all is well-formed")
            .records;
        let got: Vec<u64> = records.iter().map(|record| record.offset).collect();
        assert_eq!(got, offsets, "from {position} until {until:?}");
    }

    #[test]
    fn only_records_between_position_and_end_are_new() {
        check(10, None, &[10, 11, 12, 13, 14, 15]);
        check(12, None, &[12, 13, 14, 15]);
        check(13, None, &[13, 14, 15]);
        check(16, None, &[]);
        check(11, Some(14), &[11, 12, 13]);
        check(10, Some(10), &[]);
    }

    #[test]
    fn records_and_headers_are_bounded_by_their_number_too() {
        let header = Header {
            name: String::new(),
            value: None,
        };
        let record = Record {
            headers: vec![header; limits::DECODED_RECORDS_MAX],
            ..Record::default()
        };
        let mut builder = BatchBuilder::new(Compression::None);
        for _ in 0..2 {
            builder.push(&record).expect("it can be encoded");
        }
        let bytes = builder.build().expect("it is not empty").bytes().clone();
        // A single record is returned even if it exceeds the limit.
        for (position, next_offset) in [(0, Some(1)), (1, None)] {
            let decoded = new_cursor(position, None)
                .decode_unread_records(bytes.clone(), 0)
                .expect("all is well-formed");
            assert_eq!(
                (decoded.records.len(), decoded.next_offset),
                (1, next_offset)
            );
        }
    }

    #[test]
    fn truncated_batch_is_an_error_and_not_a_gap() {
        let complete = batch(0, 3);
        let truncated = complete.slice(..complete.len() - 1);
        let error = new_cursor(0, None)
            .decode_unread_records(truncated, 0)
            .expect_err("the batch is truncated");
        assert!(matches!(error, Error::Unreadable { .. }), "{error:?}");
    }

    #[test]
    fn a_flipped_bit_is_an_error() {
        let mut bytes = batch(0, 3).to_vec();
        let last = bytes.len() - 1;
        bytes[last] ^= 1;
        let error = new_cursor(0, None)
            .decode_unread_records(bytes.into(), 0)
            .expect_err("the checksum differs");
        assert!(matches!(error, Error::Unreadable { .. }), "{error:?}");
    }

    #[test]
    fn the_position_never_goes_back_nor_past_the_end() {
        let mut cursor = new_cursor(5, Some(8));
        cursor.advance(3);
        assert_eq!(cursor.position, 5);
        cursor.advance(20);
        assert_eq!(cursor.position, 8);
        assert!(cursor.is_at_end());
    }
}
