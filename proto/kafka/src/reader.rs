//! Decodes messages from a frame.

use std::mem;
use std::ops::Range;

use bytes::Bytes;
use bytes_utils::Str;

use crate::error::{CodecError, CodecErrorKind};
use crate::limits::{LIST_BYTES_BASE, LIST_BYTES_MAX, LIST_BYTES_PER_BYTE, STRING_BYTES_MAX};
use crate::wire::{Tagged, Wire, read};

/// Decodes fields from a frame. Every length is checked against the remaining bytes before it is
/// used.
pub(crate) struct Reader {
    frame: Bytes,
    position: usize,
    /// End of the frame, or of the tagged field being read.
    end: usize,
    version: i16,
    is_flexible: bool,
    /// Remaining memory budget for lists and for copied strings.
    list_budget_bytes: usize,
    list_bytes_max: usize,
}

impl Reader {
    /// Creates a reader at the start of a frame. It begins in the non-flexible encoding, which the
    /// first fields of the request header use in all versions.
    pub(crate) fn new(frame: Bytes) -> Reader {
        let by_size = (LIST_BYTES_PER_BYTE * frame.len()).min(LIST_BYTES_MAX);
        Reader::with_limit(frame, by_size + LIST_BYTES_BASE)
    }

    pub(crate) fn with_limit(frame: Bytes, list_bytes_max: usize) -> Reader {
        Reader {
            position: 0,
            end: frame.len(),
            version: 0,
            is_flexible: false,
            list_budget_bytes: list_bytes_max,
            list_bytes_max,
            frame,
        }
    }

    /// Switches to the encoding of a version.
    pub(crate) fn set_version(&mut self, version: i16, is_flexible: bool) {
        self.version = version;
        self.is_flexible = is_flexible;
    }

    fn remaining(&self) -> usize {
        self.end - self.position
    }

    fn take(&mut self, needed: usize) -> Result<Range<usize>, CodecError> {
        let remaining = self.remaining();
        if remaining < needed {
            return Err(self.error(CodecErrorKind::Truncated { needed, remaining }));
        }
        let start = self.position;
        self.position += needed;
        Ok(start..self.position)
    }

    fn reserve(&mut self, bytes: usize) -> Result<(), CodecError> {
        let Some(left) = self.list_budget_bytes.checked_sub(bytes) else {
            let max = self.list_bytes_max;
            return Err(self.error(CodecErrorKind::MemoryLimitExceeded { max }));
        };
        self.list_budget_bytes = left;
        Ok(())
    }

    /// Replaces invalid UTF-8 with U+FFFD, as Kafka does.
    fn lossy_string(&mut self, range: Range<usize>) -> Result<Str, CodecError> {
        let text = String::from_utf8_lossy(&self.frame[range]).into_owned();
        let (bytes, max) = (text.len(), STRING_BYTES_MAX);
        if bytes > max {
            return Err(self.error(CodecErrorKind::TooLong { bytes, max }));
        }
        self.reserve(text.capacity())?;
        Ok(text.into())
    }

    /// Reads an unsigned varint: 7 bits per byte, lowest first, with the top bit set if more
    /// follow.
    fn varint(&mut self) -> Result<u32, CodecError> {
        let mut value = 0;
        for shift in [0, 7, 14, 21, 28] {
            let mut byte = [0];
            self.fixed(&mut byte)?;
            value |= u32::from(byte[0] & 0x7f) << shift;
            if byte[0] < 0x80 {
                return Ok(value);
            }
        }
        Err(self.error(CodecErrorKind::VarintTooLong))
    }

    /// Reads a length in flexible versions, which is encoded plus one so that 0 means null.
    fn compact_length(&mut self) -> Result<Option<usize>, CodecError> {
        Ok(self.varint()?.checked_sub(1).map(|length| length as usize))
    }

    /// Reads the length of a byte array or a list.
    fn length(&mut self) -> Result<Option<usize>, CodecError> {
        if self.is_flexible {
            return self.compact_length();
        }
        Ok(usize::try_from(read::<i32>(self)?).ok())
    }
}

impl Wire for Reader {
    fn version(&self) -> i16 {
        self.version
    }

    fn fixed(&mut self, bytes: &mut [u8]) -> Result<(), CodecError> {
        let range = self.take(bytes.len())?;
        bytes.copy_from_slice(&self.frame[range]);
        Ok(())
    }

    fn string(&mut self, value: &mut Option<Str>) -> Result<(), CodecError> {
        let length = if self.is_flexible {
            self.compact_length()?
        } else {
            usize::try_from(read::<i16>(self)?).ok()
        };
        let Some(bytes) = length else {
            *value = None;
            return Ok(());
        };
        if bytes > STRING_BYTES_MAX {
            let max = STRING_BYTES_MAX;
            return Err(self.error(CodecErrorKind::TooLong { bytes, max }));
        }
        let range = self.take(bytes)?;
        let text = Str::try_from(self.frame.slice(range.clone()));
        *value = Some(text.or_else(|_| self.lossy_string(range))?);
        Ok(())
    }

    fn bytes(&mut self, value: &mut Option<Bytes>) -> Result<(), CodecError> {
        *value = match self.length()? {
            Some(length) => {
                let range = self.take(length)?;
                Some(self.frame.slice(range))
            }
            None => None,
        };
        Ok(())
    }

    fn count(
        &mut self,
        _: Option<usize>,
        element_bytes: usize,
    ) -> Result<Option<usize>, CodecError> {
        let Some(count) = self.length()? else {
            return Ok(None);
        };
        // Every element takes at least one byte.
        let remaining = self.remaining();
        if remaining < count {
            return Err(self.error(CodecErrorKind::ListTooLong { count, remaining }));
        }
        self.reserve(count * element_bytes)?;
        Ok(Some(count))
    }

    fn tags(&mut self, known: &mut [Tagged<'_>]) -> Result<(), CodecError> {
        if !self.is_flexible {
            return Ok(());
        }
        for _ in 0..self.varint()? {
            let tag = self.varint()?;
            let size = self.varint()? as usize;
            let field = self.take(size)?;
            if let Some(tagged) = known.iter_mut().find(|tagged| tagged.tag == tag) {
                self.position = field.start;
                let end = mem::replace(&mut self.end, field.end);
                tagged
                    .value
                    .visit(self)
                    .map_err(|error| error.in_field(tagged.name))?;
                self.end = end;
            }
            // Skip any data that newer versions have added to the field.
            self.position = field.end;
        }
        Ok(())
    }

    fn error(&self, problem: CodecErrorKind) -> CodecError {
        CodecError {
            field: String::new(),
            position: self.position,
            problem,
        }
    }
}
