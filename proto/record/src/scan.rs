//! Validates the records of a batch in one pass, without keeping any.

use std::io::{self, BufRead};

use crate::limits::HEADER_BYTES_MIN;
use crate::{BatchHeader, RecordError, varint};

#[derive(Clone, Copy)]
pub(crate) struct ScannedRecord {
    pub(crate) offset_delta: u32,
    pub(crate) timestamp_ms: i64,
    pub(crate) has_key: bool,
    /// The size of the record without its length prefix.
    pub(crate) size_bytes: usize,
}

/// Checks the structure of the decompressed records in `input`, and passes each to `visit`.
/// Returns the number of bytes read. Accepts exactly what [`crate::Records`] decodes.
pub(crate) fn scan(
    header: &BatchHeader,
    input: impl BufRead,
    bytes_max: usize,
    mut visit: impl FnMut(ScannedRecord),
) -> Result<usize, RecordError> {
    let mut scanner = Scanner {
        input,
        position: 0,
        record_end: 0,
        offset_delta_min: 0,
    };
    let codec = header.compression();
    for index in 0..header.record_count {
        let record = scanner
            .record(header, index, bytes_max)
            .map_err(|fault| match fault {
                ScanError::Codec(error) => codec.corruption_error(&error.to_string()),
                ScanError::Malformed(what) => RecordError::Record { index, what },
                ScanError::OffsetDelta(got) => RecordError::OffsetDelta { index, got, codec },
                ScanError::Timestamp => RecordError::TimestampOverflow { index },
                ScanError::TooLarge => RecordError::DecodedTooLarge { max: bytes_max },
            })?;
        visit(record);
    }
    match scanner.input.fill_buf() {
        Ok([]) => Ok(scanner.position),
        Ok(rest) => Err(RecordError::TrailingRecords { extra: rest.len() }),
        Err(error) => Err(codec.corruption_error(&error.to_string())),
    }
}

enum ScanError {
    Codec(io::Error),
    Malformed(&'static str),
    OffsetDelta(i32),
    Timestamp,
    TooLarge,
}

const ENDS_EARLY: ScanError = ScanError::Malformed("the batch ends before it is complete");

struct Scanner<R> {
    input: R,
    /// Bytes consumed so far.
    position: usize,
    record_end: usize,
    /// One more than the offset delta of the last record consumed.
    offset_delta_min: u32,
}

impl<R: BufRead> Scanner<R> {
    /// Consumes one record.
    fn record(
        &mut self,
        header: &BatchHeader,
        index: u32,
        bytes_max: usize,
    ) -> Result<ScannedRecord, ScanError> {
        let length = self.length()?.ok_or(ScanError::Malformed("no length"))?;
        self.record_end = self.position.saturating_add(length);
        if self.record_end > bytes_max {
            return Err(ScanError::TooLarge);
        }
        let _attributes = self.byte()?;
        let timestamp_delta = self.varint()?;
        let offset_delta = self.varint_i32()?;
        let has_key = self.skip_length_prefixed()?;
        self.skip_length_prefixed()?;
        let header_count = usize::try_from(self.varint_i32()?)
            .ok()
            .filter(|count| *count <= length / HEADER_BYTES_MIN);
        for _ in 0..header_count.ok_or(ScanError::Malformed("bad header count"))? {
            if !self.skip_length_prefixed()? {
                return Err(ScanError::Malformed("a header name is null"));
            }
            self.skip_length_prefixed()?;
        }
        if self.position != self.record_end {
            return Err(ScanError::Malformed("its length does not match its fields"));
        }
        let checked = header.check_offset_delta(index, self.offset_delta_min, offset_delta);
        let offset_delta = checked.ok_or(ScanError::OffsetDelta(offset_delta))?;
        self.offset_delta_min = offset_delta + 1;
        let timestamp_ms = if header.has_append_time() {
            header.max_timestamp_ms
        } else {
            let timestamp_ms = header.base_timestamp_ms.checked_add(timestamp_delta);
            timestamp_ms.ok_or(ScanError::Timestamp)?
        };
        Ok(ScannedRecord {
            offset_delta,
            timestamp_ms,
            has_key,
            size_bytes: length,
        })
    }

    /// Skips a length-prefixed byte string. Returns `false` if it is null.
    fn skip_length_prefixed(&mut self) -> Result<bool, ScanError> {
        let Some(mut remaining) = self.length()? else {
            return Ok(false);
        };
        self.position = self.position.saturating_add(remaining);
        if self.position > self.record_end {
            return Err(ScanError::Malformed("a length passes the end"));
        }
        while remaining > 0 {
            let step = self
                .input
                .fill_buf()
                .map_err(ScanError::Codec)?
                .len()
                .min(remaining);
            if step == 0 {
                return Err(ENDS_EARLY);
            }
            self.input.consume(step);
            remaining -= step;
        }
        Ok(true)
    }

    /// Reads a length. Returns `None` for -1.
    fn length(&mut self) -> Result<Option<usize>, ScanError> {
        match self.varint_i32()? {
            -1 => Ok(None),
            length => usize::try_from(length)
                .map(Some)
                .map_err(|_| ScanError::Malformed("a length is negative")),
        }
    }

    fn varint_i32(&mut self) -> Result<i32, ScanError> {
        i32::try_from(self.varint()?).map_err(|_| ScanError::Malformed("a number exceeds 32 bits"))
    }

    fn varint(&mut self) -> Result<i64, ScanError> {
        varint::read_i64(|| self.byte())?.ok_or(ScanError::Malformed("a number exceeds 64 bits"))
    }

    fn byte(&mut self) -> Result<u8, ScanError> {
        let Some(&byte) = self.input.fill_buf().map_err(ScanError::Codec)?.first() else {
            return Err(ENDS_EARLY);
        };
        self.input.consume(1);
        self.position += 1;
        Ok(byte)
    }
}
