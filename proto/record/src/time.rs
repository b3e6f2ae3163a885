//! Timestamps of stored batches, including those that were stored without validation.

use std::ops::Range;

use crate::limits::TIMESTAMP_SCAN_BYTES_MAX;
use crate::{Batch, BatchHeader, Decoding, Offset, RecordError};

impl BatchHeader {
    /// Whether the producer left the maximum timestamp unset, as sarama before 1.45.1 does.
    pub fn has_unset_max_timestamp(&self) -> bool {
        self.max_timestamp_ms < self.base_timestamp_ms && !self.has_append_time()
    }
}

impl Batch {
    /// Returns the header's maximum timestamp. If that is unset, reads the records, and falls back
    /// to the base timestamp if they are unreadable.
    pub fn max_timestamp_ms(&self) -> i64 {
        let header = self.header();
        if !header.has_unset_max_timestamp() {
            return header.max_timestamp_ms;
        }
        let bytes_max = TIMESTAMP_SCAN_BYTES_MAX;
        let mut max_ms = i64::MIN;
        self.scan(Decoding::Buffered { bytes_max }, |record| {
            max_ms = max_ms.max(record.timestamp_ms);
        })
        .map_or(header.base_timestamp_ms, |_| max_ms)
    }

    /// Returns the offset and timestamp of the first record in `offsets` whose timestamp is at or
    /// after `timestamp_ms`. Malformed records are skipped.
    ///
    /// A large batch is decompressed as a stream. If a zstd window or a snappy block exceeds
    /// `decoded_bytes_max`, the records cannot be examined, and only the batch's maximum timestamp
    /// is compared. If the maximum is at or after `timestamp_ms`, the result is the batch's first
    /// offset in `offsets`, with the maximum timestamp. So a reader may start too early, but misses
    /// no record.
    pub fn find_time(
        &self,
        timestamp_ms: i64,
        offsets: Range<Offset>,
        decoded_bytes_max: usize,
    ) -> Option<(Offset, i64)> {
        let find = |decoding| self.try_find_time(timestamp_ms, offsets.clone(), decoding);
        let bytes_max = decoded_bytes_max.min(TIMESTAMP_SCAN_BYTES_MAX);
        match find(Decoding::Buffered { bytes_max }) {
            Err(RecordError::DecodedTooLarge { .. }) => {}
            found => return found.ok().flatten(),
        }
        let window_bytes_max = decoded_bytes_max;
        find(Decoding::Streamed { window_bytes_max }).unwrap_or_else(|_| {
            let header = self.header();
            let max_ms = header.max_timestamp_ms.max(header.base_timestamp_ms);
            (max_ms >= timestamp_ms).then_some((header.base_offset.max(offsets.start), max_ms))
        })
    }

    /// Like [`Batch::find_time`], but fails if a record before the match cannot be decoded with
    /// `decoding`.
    pub fn try_find_time(
        &self,
        timestamp_ms: i64,
        offsets: Range<Offset>,
        decoding: Decoding,
    ) -> Result<Option<(Offset, i64)>, RecordError> {
        let header = self.header();
        let first = header.base_offset.max(offsets.start);
        let may_match = header.max_timestamp_ms >= timestamp_ms || header.has_unset_max_timestamp();
        if !may_match || header.is_control() || first >= header.end_offset().min(offsets.end) {
            return Ok(None);
        }
        let mut found = None;
        let scanned = self.scan(decoding, |record| {
            let offset = header.base_offset.plus(u64::from(record.offset_delta));
            let record_ms = record.timestamp_ms;
            if found.is_none() && record_ms >= timestamp_ms && offsets.contains(&offset) {
                found = Some((offset, record_ms));
            }
        });
        match scanned {
            Err(error) if found.is_none() => Err(error),
            _ => Ok(found),
        }
    }
}
