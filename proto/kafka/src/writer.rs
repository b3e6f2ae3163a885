//! Encodes messages into a frame.

use bytes::{BufMut, Bytes, BytesMut};
use bytes_utils::Str;

use crate::error::{CodecError, CodecErrorKind};
use crate::limits::{COPIED_BYTES_MAX, STRING_BYTES_MAX};
use crate::wire::{Tagged, Wire};

/// Size of a frame's length prefix.
const LENGTH_BYTES: usize = 4;

/// Encodes the fields of a message. Large values are not copied: they become separate buffers.
pub(crate) struct Writer {
    version: i16,
    is_flexible: bool,
    /// Everything except the large values.
    bytes: BytesMut,
    /// The large values, with their positions in `bytes`.
    large_values: Vec<(usize, Bytes)>,
}

impl Writer {
    pub(crate) fn new(version: i16, is_flexible: bool) -> Writer {
        Writer {
            version,
            is_flexible,
            bytes: BytesMut::new(),
            large_values: Vec::new(),
        }
    }

    /// Switches the encoding after the first fields of a request header, which are never flexible.
    pub(crate) fn set_flexible(&mut self, is_flexible: bool) {
        self.is_flexible = is_flexible;
    }

    /// Returns the number of bytes written.
    pub(crate) fn len(&self) -> usize {
        self.bytes.len()
            + self
                .large_values
                .iter()
                .map(|(_, value)| value.len())
                .sum::<usize>()
    }

    /// Reserves space for the frame's length, which [`Writer::frame`] fills in.
    pub(crate) fn begin_frame(&mut self) {
        self.bytes.put_bytes(0, LENGTH_BYTES);
    }

    /// Finishes the frame and returns its buffers in order.
    pub(crate) fn frame(mut self) -> Result<Vec<Bytes>, CodecError> {
        let (bytes, max) = (self.len() - LENGTH_BYTES, i32::MAX as usize);
        if bytes > max {
            return Err(self.error(CodecErrorKind::TooLong { bytes, max }));
        }
        self.bytes[..LENGTH_BYTES].copy_from_slice(&(bytes as i32).to_be_bytes());
        Ok(self.parts())
    }

    /// Returns the written buffers in order.
    pub(crate) fn parts(self) -> Vec<Bytes> {
        let mut rest = self.bytes.freeze();
        let mut parts = Vec::with_capacity(2 * self.large_values.len() + 1);
        let mut done = 0;
        for (position, value) in self.large_values {
            parts.push(rest.split_to(position - done));
            parts.push(value);
            done = position;
        }
        if !rest.is_empty() {
            parts.push(rest);
        }
        parts
    }

    fn varint(&mut self, mut value: u32) {
        while value >= 0x80 {
            self.bytes.put_u8(value as u8 | 0x80);
            value >>= 7;
        }
        self.bytes.put_u8(value as u8);
    }

    /// Writes the length of a byte array or a list. Null is -1, or 0 in flexible versions.
    fn length(&mut self, length: Option<usize>) -> Result<(), CodecError> {
        let max = i32::MAX as usize;
        let bytes = length.unwrap_or_default();
        if bytes > max {
            return Err(self.error(CodecErrorKind::TooLong { bytes, max }));
        }
        if self.is_flexible {
            self.varint(length.map_or(0, |length| length as u32 + 1));
        } else {
            self.bytes
                .put_i32(length.map_or(-1, |length| length as i32));
        }
        Ok(())
    }
}

impl Wire for Writer {
    fn version(&self) -> i16 {
        self.version
    }

    fn fixed(&mut self, bytes: &mut [u8]) -> Result<(), CodecError> {
        self.bytes.put_slice(bytes);
        Ok(())
    }

    fn string(&mut self, value: &mut Option<Str>) -> Result<(), CodecError> {
        let length = value.as_ref().map(|text| text.len());
        let bytes = length.unwrap_or_default();
        if bytes > STRING_BYTES_MAX {
            let max = STRING_BYTES_MAX;
            return Err(self.error(CodecErrorKind::TooLong { bytes, max }));
        }
        if self.is_flexible {
            self.varint(length.map_or(0, |length| length as u32 + 1));
        } else {
            self.bytes
                .put_i16(length.map_or(-1, |length| length as i16));
        }
        self.bytes
            .put_slice(value.as_deref().unwrap_or_default().as_bytes());
        Ok(())
    }

    fn bytes(&mut self, value: &mut Option<Bytes>) -> Result<(), CodecError> {
        self.length(value.as_ref().map(Bytes::len))?;
        match value {
            Some(value) if value.len() > COPIED_BYTES_MAX => {
                self.large_values.push((self.bytes.len(), value.clone()));
            }
            Some(value) => self.bytes.put_slice(value),
            None => {}
        }
        Ok(())
    }

    fn count(&mut self, count: Option<usize>, _: usize) -> Result<Option<usize>, CodecError> {
        self.length(count)?;
        Ok(count)
    }

    fn tags(&mut self, known: &mut [Tagged<'_>]) -> Result<(), CodecError> {
        if !self.is_flexible {
            return Ok(());
        }
        let version = self.version;
        let is_written = |tagged: &&mut Tagged<'_>| !tagged.is_default && tagged.since <= version;
        self.varint(known.iter_mut().filter(is_written).count() as u32);
        for tagged in known.iter_mut().filter(is_written) {
            // The field's size precedes it, so encode it separately first.
            let mut value = Writer::new(self.version, true);
            tagged
                .value
                .visit(&mut value)
                .map_err(|error| error.in_field(tagged.name))?;
            self.varint(tagged.tag);
            self.varint(value.len() as u32);
            value
                .parts()
                .iter()
                .for_each(|part| self.bytes.put_slice(part));
        }
        Ok(())
    }

    fn error(&self, problem: CodecErrorKind) -> CodecError {
        CodecError {
            field: String::new(),
            position: self.len(),
            problem,
        }
    }
}
