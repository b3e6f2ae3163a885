//! Records from the rows of a CSV file. Cells stay strings, so `007` and `1,50` keep their form.

mod code_page;
mod columns;
mod dialect;
mod rows;
#[cfg(test)]
mod tests;

use std::io::{Cursor, Read as _};

use bytes::Bytes;

use self::code_page::CellDecoder;
use self::columns::Columns;
use self::dialect::Dialect;
use self::rows::Rows;
use super::input::{Input, InputError};
use super::parsed::ParsedRecord;

#[derive(Clone, Debug, Default, PartialEq, Eq, clap::Args)]
pub(crate) struct CsvFormat {
    /// CSV column that holds the key; implies --format csv
    #[arg(long, value_name = "NAME")]
    pub(crate) key_column: Option<String>,
    /// Character between CSV cells; \t is a tab [default: comma, semicolon, tab or |, as detected]
    #[arg(long, value_name = "CHAR", value_parser = parse_delimiter)]
    delimiter: Option<u8>,
    /// Line of the CSV header; the lines above it are skipped
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    header_line: Option<u64>,
    /// Comma-separated column names, for CSV without a header
    #[arg(
        long,
        value_name = "NAMES",
        value_delimiter = ',',
        conflicts_with = "header_line"
    )]
    columns: Vec<String>,
    #[arg(skip)]
    null_marker: Option<String>,
}

fn parse_delimiter(text: &str) -> Result<u8, &'static str> {
    match text.as_bytes() {
        br"\t" | b"tab" => Ok(b'\t'),
        [byte] if !b"\"\r\n".contains(byte) => Ok(*byte),
        _ => Err(r"write one ASCII character other than a quote, such as ';' or '\t'"),
    }
}

/// Notes for the user. A note that applies to several lines is reported only for the first.
#[derive(Default)]
struct Notes {
    pending: Vec<String>,
    reported: Vec<&'static str>,
}

impl Notes {
    fn once(&mut self, line: u64, text: &'static str) {
        if !self.reported.contains(&text) {
            self.reported.push(text);
            self.pending.push(format!("line {line} {text}"));
        }
    }
}

impl CsvFormat {
    pub(crate) fn with_null_marker(&self, null_marker: Option<String>) -> CsvFormat {
        CsvFormat {
            null_marker,
            ..self.clone()
        }
    }

    pub(super) fn read(&self, input: &mut Input<'_>) -> Result<(), InputError> {
        let Dialect {
            delimiter,
            sample,
            line,
        } = Dialect::detect(input, self)?;
        let mut rows = Rows::new(Cursor::new(sample).chain(input), delimiter, line);
        let mut decoder = CellDecoder::default();
        let mut notes = Notes::default();
        let mut columns = match &self.columns[..] {
            [] => None,
            names => Some(Columns::new(names, self, line)?),
        };
        while let Some((line, row)) = rows.next_row()? {
            let cells = decoder.decode(&row, line, &mut notes)?;
            let (_, input) = rows.source().get_mut();
            match &columns {
                None => {
                    let header = columns.insert(Columns::new(&cells, self, line)?);
                    input.note(&format!("line {line} names the columns: {header}"));
                    if cells
                        .iter()
                        .any(|it| it.starts_with(|c: char| c.is_ascii_digit()))
                    {
                        notes.once(
                            line,
                            "has numbers; if it is not a header, name the columns with --columns",
                        );
                    }
                }
                Some(columns) => input.push(self.record(columns, &cells, line, &mut notes)?),
            }
            notes.pending.drain(..).for_each(|it| input.note(&it));
            if !input.wants_more() {
                break;
            }
        }
        Ok(())
    }

    fn record(
        &self,
        columns: &Columns,
        cells: &[String],
        line: u64,
        notes: &mut Notes,
    ) -> Result<ParsedRecord, InputError> {
        columns.check_row(cells, line, notes)?;
        let cell = |index: usize| {
            let text = cells.get(index).map_or("", String::as_str);
            (Some(text) != self.null_marker.as_deref()).then_some(text)
        };
        let key = columns.key_index.and_then(cell).filter(|it| !it.is_empty());
        if columns.key_index.is_some() && key.is_none() {
            notes.once(line, "has no key; such rows get that of --key, or none");
        }
        Ok(ParsedRecord {
            line,
            key: key.map(|it| Bytes::copy_from_slice(it.as_bytes())),
            value: Some(columns.to_json(cell).into()),
            ..ParsedRecord::default()
        })
    }
}
