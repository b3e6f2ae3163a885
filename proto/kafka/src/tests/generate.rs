//! Generation of messages with arbitrary values.

use bytes::Bytes;
use bytes_utils::Str;

use crate::ApiKey;
use crate::error::{CodecError, CodecErrorKind};
use crate::wire::{Field, Tagged, Wire};

/// Fills a message with values drawn from random bytes. Once the bytes run out, fields keep their
/// values, so shorter input gives a simpler message.
pub(super) struct Generator<'a> {
    entropy: &'a [u8],
    version: i16,
    is_flexible: bool,
}

impl Generator<'_> {
    fn draw(&mut self) -> Option<u8> {
        self.entropy.split_off_first().copied()
    }

    /// Draws a length for a field whose current length is `before` (`None` for null). Never makes a
    /// non-null field null.
    fn draw_length(&mut self, before: Option<usize>, lengths: [usize; 6]) -> Option<usize> {
        match self.draw() {
            Some(0..60) | None => before,
            Some(drawn) => Some(lengths[usize::from(drawn) % lengths.len()]),
        }
    }
}

impl Wire for Generator<'_> {
    fn version(&self) -> i16 {
        self.version
    }

    fn fixed(&mut self, bytes: &mut [u8]) -> Result<(), CodecError> {
        for byte in bytes {
            *byte = self.draw().unwrap_or(*byte);
        }
        Ok(())
    }

    fn string(&mut self, value: &mut Option<Str>) -> Result<(), CodecError> {
        let length = self.draw_length(value.as_ref().map(|text| text.len()), [0, 1, 2, 7, 30, 200]);
        *value = length.map(|length| {
            "aß€🦀"
                .chars()
                .cycle()
                .take(length)
                .collect::<String>()
                .into()
        });
        Ok(())
    }

    fn bytes(&mut self, value: &mut Option<Bytes>) -> Result<(), CodecError> {
        let length = self.draw_length(value.as_ref().map(Bytes::len), [0, 1, 3, 126, 127, 5_000]);
        *value = length.map(|length| vec![length as u8; length].into());
        Ok(())
    }

    fn count(&mut self, count: Option<usize>, _: usize) -> Result<Option<usize>, CodecError> {
        Ok(self.draw_length(count, [0, 1, 1, 2, 2, 3]))
    }

    fn tags(&mut self, known: &mut [Tagged<'_>]) -> Result<(), CodecError> {
        let is_in_version =
            |tagged: &&mut Tagged<'_>| self.is_flexible && tagged.since <= self.version;
        for tagged in known.iter_mut().filter(is_in_version).collect::<Vec<_>>() {
            tagged.value.visit(self)?;
        }
        Ok(())
    }

    fn error(&self, problem: CodecErrorKind) -> CodecError {
        unreachable!("generated values are valid: {problem}")
    }
}

/// Generates a message of the given API and version from `entropy`.
pub(super) fn generate_message<T: Field + Default>(api: ApiKey, version: i16, entropy: &[u8]) -> T {
    let is_flexible = api.is_flexible(version);
    let mut generator = Generator {
        entropy,
        version,
        is_flexible,
    };
    crate::wire::read(&mut generator).expect("generated values are valid")
}
