//! Reads cells as UTF-8, or as Windows-1252, in which Excel saves CSV in western locales.

use csv::ByteRecord;
use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};

use super::Notes;
use crate::records::input::InputError;

/// Words of western languages have at most this many non-ASCII letters in a row. A longer run
/// suggests another script, and so an encoding other than Windows-1252.
const NON_ASCII_RUN_MAX: usize = 3;

/// Decodes the cells of one file. The first cell that is not ASCII decides the encoding.
#[derive(Default)]
pub(super) struct CellDecoder {
    encoding: Option<&'static Encoding>,
}

impl CellDecoder {
    pub(super) fn decode(
        &mut self,
        row: &ByteRecord,
        line: u64,
        notes: &mut Notes,
    ) -> Result<Vec<String>, InputError> {
        row.iter()
            .map(|cell| self.decode_cell(cell, line, notes))
            .collect()
    }

    fn decode_cell(
        &mut self,
        cell: &[u8],
        line: u64,
        notes: &mut Notes,
    ) -> Result<String, InputError> {
        let failed = |why: &str| {
            InputError::new(
                line,
                why,
                "save it as CSV in UTF-8, or name its encoding, such as --encoding windows-1251",
            )
        };
        if cell.contains(&0) {
            return Err(failed("it has zero bytes"));
        }
        let is_utf8 = str::from_utf8(cell).is_ok();
        let encoding = if is_utf8 { UTF_8 } else { WINDOWS_1252 };
        let text = encoding.decode_without_bom_handling(cell).0.into_owned();
        if cell.is_ascii() {
            return Ok(text);
        }
        let previous = self.encoding.replace(encoding);
        if previous.is_some_and(|it| it != encoding) {
            return Err(failed("the input mixes UTF-8 with another encoding"));
        }
        if is_utf8 {
            return Ok(text);
        }
        if cell
            .split(u8::is_ascii)
            .any(|run| run.len() > NON_ASCII_RUN_MAX)
            || text.contains(|it: char| it.is_control() && !it.is_ascii())
        {
            return Err(failed(
                "it is not UTF-8, and does not look like Windows-1252",
            ));
        }
        if previous.is_none() {
            let word = text
                .split(' ')
                .find(|it| !it.is_ascii())
                .unwrap_or_default();
            notes.pending.push(format!(
                "line {line} is not UTF-8, so the input is read as Windows-1252; if \"{word:.40}\" is wrong, name the encoding with --encoding"
            ));
        }
        Ok(text)
    }
}
