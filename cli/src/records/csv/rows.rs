//! Splits CSV into rows. The `csv` crate accepts malformed quoting, so one stray quote would
//! silently merge rows. To detect that, each parsed row is compared with its original bytes.

use std::io::{self, Read};

use csv::{ByteRecord, Reader, ReaderBuilder};

use crate::records::input::{ITEM_BYTES_MAX, InputError};

/// Maximum number of cells in a row, the same as in Excel.
const CELLS_MAX: usize = 16_384;

/// Keeps the bytes that were read since the end of the last row.
struct Recorder<R> {
    source: R,
    bytes: Vec<u8>,
}

impl<R: Read> Read for Recorder<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        // Limit the length of a row, because the parser needs up to eight bytes of memory per input
        // byte. A row above this limit would not fit into a batch anyway.
        const ROW_BYTES_MAX: u64 = ITEM_BYTES_MAX / 4;
        if self.bytes.len() as u64 > ROW_BYTES_MAX {
            return Err(io::Error::other(format!(
                "the row is longer than {ROW_BYTES_MAX} bytes; check that its quotes are closed"
            )));
        }
        let count = self.source.read(out)?;
        self.bytes.extend_from_slice(&out[..count]);
        Ok(count)
    }
}

pub(super) struct Rows<R> {
    reader: Reader<Recorder<R>>,
    lines: LineCounter,
}

impl<R: Read> Rows<R> {
    pub(super) fn new(source: R, delimiter: u8, line: u64) -> Rows<R> {
        let recorder = Recorder {
            source,
            bytes: Vec::new(),
        };
        Rows {
            reader: ReaderBuilder::new()
                .has_headers(false)
                .flexible(true)
                .delimiter(delimiter)
                .from_reader(recorder),
            lines: LineCounter { line, previous: 0 },
        }
    }

    pub(super) fn source(&mut self) -> &mut R {
        &mut self.reader.get_mut().source
    }

    /// Returns the next row that is not blank, with the line on which it starts.
    pub(super) fn next_row(&mut self) -> Result<Option<(u64, ByteRecord)>, InputError> {
        let mut row = ByteRecord::new();
        loop {
            let start = self.reader.position().byte();
            let result = self.reader.read_byte_record(&mut row);
            let length = (self.reader.position().byte() - start) as usize;
            let recorded = &mut self.reader.get_mut().bytes;
            let breaks = recorded[..length]
                .iter()
                .take_while(|it| b"\r\n".contains(it));
            let (breaks, text) = recorded[..length].split_at(breaks.count());
            let line = self.lines.advance(breaks);
            let has_row = result.map_err(|error| match error.kind() {
                csv::ErrorKind::Io(error) => InputError::io(line, error),
                _ => InputError::io(line, &error.into()),
            })?;
            if !has_row {
                return Ok(None);
            }
            if row.len() > CELLS_MAX {
                return Err(InputError::new(
                    line,
                    format!("it has more than {CELLS_MAX} cells"),
                    "check --delimiter",
                ));
            }
            if !has_valid_quotes(text, &row) {
                return Err(InputError::new(
                    line,
                    "a quoted cell is not closed, or has text after its closing quote",
                    r#"write a quote within a cell twice, as in "5"" disk"; or check --delimiter"#,
                ));
            }
            self.lines.advance(text);
            recorded.drain(..length);
            if !is_blank(row.as_slice()) {
                return Ok(Some((line, row)));
            }
        }
    }
}

/// Ctrl-Z counts as blank, because DOS programs end a file with it.
pub(super) fn is_blank(cell: &[u8]) -> bool {
    matches!(cell.trim_ascii(), b"" | b"\x1a")
}

fn has_valid_quotes(text: &[u8], row: &ByteRecord) -> bool {
    let mut text = text.iter().peekable();
    row.iter().all(|cell| {
        if text.next_if_eq(&&b'"').is_none() {
            text.nth(cell.len());
            return true;
        }
        let mut expect = |byte: u8| text.next() == Some(&byte);
        let is_valid = cell
            .iter()
            .all(|byte| expect(*byte) && (*byte != b'"' || expect(b'"')))
            && expect(b'"');
        text.next();
        is_valid
    })
}

/// Counts lines that end with LF, CR LF or CR.
pub(super) struct LineCounter {
    pub(super) line: u64,
    previous: u8,
}

impl LineCounter {
    pub(super) const START: LineCounter = LineCounter {
        line: 1,
        previous: 0,
    };

    pub(super) fn advance(&mut self, bytes: &[u8]) -> u64 {
        for byte in bytes {
            self.line += u64::from(*byte == b'\r' || *byte == b'\n' && self.previous != b'\r');
            self.previous = *byte;
        }
        self.line
    }
}
