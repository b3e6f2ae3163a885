//! Finds the delimiter and the header of a CSV file from its first rows.

use std::io::BufRead as _;

use csv::ByteRecord;

use super::CsvFormat;
use super::rows::{LineCounter, Rows, is_blank};
use crate::records::input::{Input, InputError};

const DELIMITERS: [u8; 4] = *b",;\t|";
const SAMPLE_BYTES_MAX: usize = 256 << 10;

/// Number of lines that are read to detect the format, enough to get past a title above the header.
/// With a slow pipe, no record is produced until they have all arrived, unless flags give the
/// delimiter and the header.
const SAMPLE_LINES: usize = 20;

type Sample = Vec<(u64, ByteRecord)>;

pub(super) struct Dialect {
    pub(super) delimiter: u8,
    /// The input that the detection has already consumed, starting at the header.
    pub(super) sample: Vec<u8>,
    /// The line on which `sample` starts.
    pub(super) line: u64,
}

impl Dialect {
    pub(super) fn detect(input: &mut Input<'_>, format: &CsvFormat) -> Result<Dialect, InputError> {
        let mut lines = LineCounter::START;
        let mut sample = Vec::new();
        let mut delimiter = format.delimiter;
        let line = loop {
            let line = lines.line;
            sample.clear();
            read_line(input, &mut lines, &mut sample)?;
            if let Some(declared) = declared_delimiter(&sample).filter(|_| line == 1) {
                delimiter = delimiter.or(Some(declared));
            } else if sample.is_empty() && format.header_line.is_some() {
                return Err(InputError::new(
                    line,
                    "the input ends before its header",
                    "lower --header-line",
                ));
            } else if sample.is_empty() || !is_blank(&sample) && Some(line) >= format.header_line {
                break line;
            }
        };
        let is_header_known = format.header_line.is_some() || !format.columns.is_empty();
        if delimiter.is_none() || !is_header_known {
            for _ in 0..SAMPLE_LINES {
                if !read_line(input, &mut lines, &mut sample)? {
                    break;
                }
            }
        }
        let split = |delimiter: u8| -> Sample {
            let mut rows = Rows::new(&sample[..], delimiter, line);
            std::iter::from_fn(|| rows.next_row().ok()?).collect()
        };
        let delimiter = match delimiter {
            Some(delimiter) => delimiter,
            None => choose_delimiter(split, is_header_known, line)?,
        };
        if !is_header_known {
            reject_title(&split(delimiter))?;
        }
        Ok(Dialect {
            delimiter,
            sample,
            line,
        })
    }
}

/// Appends one line of the input to `sample`, up to its CR or LF. Returns false if the input has
/// ended or the sample is full.
fn read_line(
    input: &mut Input<'_>,
    lines: &mut LineCounter,
    sample: &mut Vec<u8>,
) -> Result<bool, InputError> {
    let line = lines.line;
    while lines.line == line {
        let buffer = input
            .fill_buf()
            .map_err(|error| InputError::io(line, &error))?;
        let Some(&byte) = buffer.first().filter(|_| sample.len() < SAMPLE_BYTES_MAX) else {
            return Ok(false);
        };
        input.consume(1);
        let ends_skipped_line =
            lines.advance(&[byte]) == line && byte == b'\n' && sample.is_empty();
        if !ends_skipped_line {
            sample.push(byte);
        }
    }
    Ok(true)
}

/// Parses Excel's `sep=;`, which may be quoted or followed by empty cells.
fn declared_delimiter(line: &[u8]) -> Option<u8> {
    let (prefix, rest) = line
        .strip_prefix(b"\"")
        .unwrap_or(line)
        .split_at_checked(4)?;
    let (&delimiter, rest) = rest.split_first()?;
    let is_alone = rest
        .iter()
        .all(|it| [delimiter, b'"', b'\r', b'\n'].contains(it));
    (prefix.eq_ignore_ascii_case(b"sep=") && is_alone && !b"\r\n\"".contains(&delimiter))
        .then_some(delimiter)
}

/// Chooses the delimiter with which the most rows have as many cells as the first.
fn choose_delimiter(
    split: impl Fn(u8) -> Sample,
    is_header_known: bool,
    line: u64,
) -> Result<u8, InputError> {
    let mut ranked = DELIMITERS.map(|delimiter| {
        let rows = split(delimiter);
        let width = rows.first().map_or(0, |(_, row)| row.len());
        let matching = rows
            .iter()
            .filter(|(_, row)| width > 1 && row.len() == width);
        (matching.count(), delimiter)
    });
    ranked.sort_unstable();
    let [.., (second_count, second), (count, best)] = ranked;
    if count <= 1 && !is_header_known {
        DELIMITERS
            .iter()
            .try_for_each(|it| reject_title(&split(*it)))?;
    }
    if count == 0 {
        return Ok(b',');
    }
    if count == second_count {
        let [best, second] = [best, second].map(char::from);
        return Err(InputError::new(
            line,
            format!("both {best:?} and {second:?} could be the delimiter"),
            format!("write --delimiter {best:?} or --delimiter {second:?}"),
        ));
    }
    Ok(best)
}

/// Rejects a first row that fills far fewer cells than a later one. It is probably a title, and not
/// the header.
fn reject_title(rows: &[(u64, ByteRecord)]) -> Result<(), InputError> {
    let filled = |row: &ByteRecord| row.iter().filter(|it| !is_blank(it)).count();
    let Some((line, first)) = rows.first() else {
        return Ok(());
    };
    // A row with a single filled cell is probably a title. The exception is a row whose first cell
    // is blank, because pandas and R write headers with an unnamed first column.
    let is_lone_cell = filled(first) == 1 && !is_blank(&first[0]);
    let filled_max = if is_lone_cell { 1 } else { 2 * filled(first) };
    match rows.iter().rev().max_by_key(|(_, row)| filled(row)) {
        Some((widest, row)) if filled(row) > filled_max => Err(InputError::new(
            *line,
            format!(
                "it looks like a title: line {widest} fills {} cells, and it only {}",
                filled(row),
                filled(first)
            ),
            format!(
                "write --header-line {widest} if the header is there, or else --header-line {line}"
            ),
        )),
        _ => Ok(()),
    }
}
