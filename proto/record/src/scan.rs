//! Validates the records of a batch in one pass, without keeping any.

use std::io::{self, BufRead};

use crate::limits::HEADER_BYTES_MIN;
use crate::{BatchHeader, RecordError, varint};

/// Checks the structure of the decompressed records in `input`, and passes the index and timestamp of each to `visit`.
/// Returns the number of bytes read. Accepts exactly what [`crate::Records`] decodes.
pub(crate) fn scan(
    header: &BatchHeader,
    input: impl BufRead,
    bytes_max: usize,
    mut visit: impl FnMut(u32, i64),
) -> Result<usize, RecordError> {
    let mut scanner = Scanner {
        input,
        position: 0,
        record_end: 0,
    };
    let codec = header.compression();
    for index in 0..header.record_count {
        let timestamp_ms =
            scanner
                .record(header, index, bytes_max)
                .map_err(|fault| match fault {
                    Fault::Codec(error) => codec.damaged(&error.to_string()),
                    Fault::Malformed(what) => RecordError::Record { index, what },
                    Fault::OffsetDelta(got) => RecordError::OffsetDelta { index, got, codec },
                    Fault::Timestamp => RecordError::TimestampOverflow { index },
                    Fault::TooLarge => RecordError::DecodedTooLarge { max: bytes_max },
                })?;
        visit(index, timestamp_ms);
    }
    match scanner.input.fill_buf() {
        Ok([]) => Ok(scanner.position),
        Ok(rest) => Err(RecordError::TrailingRecords { extra: rest.len() }),
        Err(error) => Err(codec.damaged(&error.to_string())),
    }
}

enum Fault {
    Codec(io::Error),
    Malformed(&'static str),
    OffsetDelta(i32),
    Timestamp,
    TooLarge,
}

const ENDS_EARLY: Fault = Fault::Malformed("the batch ends before it is complete");

struct Scanner<R> {
    input: R,
    /// Bytes consumed so far.
    position: usize,
    record_end: usize,
}

impl<R: BufRead> Scanner<R> {
    /// Consumes one record and returns its timestamp.
    fn record(&mut self, header: &BatchHeader, index: u32, bytes_max: usize) -> Result<i64, Fault> {
        let length = self.length()?.ok_or(Fault::Malformed("no length"))?;
        self.record_end = self.position.saturating_add(length);
        if self.record_end > bytes_max {
            return Err(Fault::TooLarge);
        }
        let _attributes = self.byte()?;
        let timestamp_delta = self.varint()?;
        let offset_delta = self.varint_i32()?;
        self.skip_sized()?;
        self.skip_sized()?;
        let headers = usize::try_from(self.varint_i32()?)
            .ok()
            .filter(|count| *count <= length / HEADER_BYTES_MIN);
        for _ in 0..headers.ok_or(Fault::Malformed("bad header count"))? {
            if !self.skip_sized()? {
                return Err(Fault::Malformed("a header name is null"));
            }
            self.skip_sized()?;
        }
        if self.position != self.record_end {
            return Err(Fault::Malformed("its length does not match its fields"));
        }
        if u32::try_from(offset_delta) != Ok(index) {
            return Err(Fault::OffsetDelta(offset_delta));
        }
        if header.has_append_time() {
            return Ok(header.max_timestamp_ms);
        }
        header
            .base_timestamp_ms
            .checked_add(timestamp_delta)
            .ok_or(Fault::Timestamp)
    }

    /// Skips a length-prefixed byte string. Returns `false` if it is null.
    fn skip_sized(&mut self) -> Result<bool, Fault> {
        let Some(mut remaining) = self.length()? else {
            return Ok(false);
        };
        self.position = self.position.saturating_add(remaining);
        if self.position > self.record_end {
            return Err(Fault::Malformed("a length passes the end"));
        }
        while remaining > 0 {
            let step = self
                .input
                .fill_buf()
                .map_err(Fault::Codec)?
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
    fn length(&mut self) -> Result<Option<usize>, Fault> {
        match self.varint_i32()? {
            -1 => Ok(None),
            length => usize::try_from(length)
                .map(Some)
                .map_err(|_| Fault::Malformed("a length is negative")),
        }
    }

    fn varint_i32(&mut self) -> Result<i32, Fault> {
        i32::try_from(self.varint()?).map_err(|_| Fault::Malformed("a number exceeds 32 bits"))
    }

    fn varint(&mut self) -> Result<i64, Fault> {
        varint::read_i64(|| self.byte())?.ok_or(Fault::Malformed("a number exceeds 64 bits"))
    }

    fn byte(&mut self) -> Result<u8, Fault> {
        let Some(&byte) = self.input.fill_buf().map_err(Fault::Codec)?.first() else {
            return Err(ENDS_EARLY);
        };
        self.input.consume(1);
        self.position += 1;
        Ok(byte)
    }
}
