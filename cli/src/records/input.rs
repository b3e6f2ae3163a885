//! Reads lines and JSON values, and passes the parsed records to the sender in chunks.

use std::io::{self, BufRead, BufReader, Read};

use serde::de::IgnoredAny;
use tokio::sync::mpsc;

use super::encoding::{NOT_TEXT, WRONG_ENCODING};
use super::parsed::ParsedRecord;
use crate::failure::{Failure, Outcome};
use crate::timestamp::format_utc;

/// Maximum length of a line or value. It exceeds the largest batch that a broker can be configured
/// to accept.
pub(super) const ITEM_BYTES_MAX: u64 = 64 << 20;

/// Size of the read buffer.
const BUFFER_BYTES: usize = 1 << 20;

/// Maximum records per chunk: enough to amortize the channel overhead.
const CHUNK_RECORDS_MAX: usize = 1024;

/// Timestamps before this one are probably in the wrong unit, such as seconds.
const YEAR_2000_MS: i64 = 946_684_800_000;

/// Consecutive records of the input.
#[derive(Debug, Default)]
pub(crate) struct Chunk {
    pub(crate) records: Vec<ParsedRecord>,
    /// Input bytes consumed for these records.
    pub(crate) bytes: u64,
    /// Warnings about the input, for the user.
    pub(crate) notes: Vec<String>,
}

/// Collects records into chunks and sends them over a channel.
pub(super) struct Outbox {
    sender: mpsc::Sender<Outcome<Chunk>>,
    pending: Chunk,
    /// Number of records still to skip.
    skip: u64,
    /// Number of records still to read. Set to zero once the channel's receiver is dropped.
    remaining: u64,
    /// Whether the warning about an implausible timestamp was already given.
    timestamp_warned: bool,
}

impl Outbox {
    /// Skips `skip` records, then passes on at most `max`.
    pub(super) fn new(sender: mpsc::Sender<Outcome<Chunk>>, skip: u64, max: u64) -> Outbox {
        Outbox {
            sender,
            pending: Chunk::default(),
            skip,
            remaining: max,
            timestamp_warned: false,
        }
    }

    fn push(&mut self, record: ParsedRecord) {
        if self.remaining == 0 {
            return;
        }
        if self.skip > 0 {
            self.skip -= 1;
            return;
        }
        if let Some(time_ms) = record
            .timestamp_ms
            .filter(|time_ms| *time_ms < YEAR_2000_MS)
            && !self.timestamp_warned
        {
            self.timestamp_warned = true;
            self.pending.notes.push(format!(
                "line {}: the timestamp {time_ms} is {}; timestamps count milliseconds since 1970",
                record.line,
                format_utc(time_ms)
            ));
        }
        self.remaining -= 1;
        self.pending.records.push(record);
        if self.pending.records.len() == CHUNK_RECORDS_MAX {
            self.flush();
        }
    }

    /// Sends the pending chunk. Blocks while the channel is full.
    fn flush(&mut self) {
        if self.pending.records.is_empty() && self.pending.notes.is_empty() {
            return;
        }
        let chunk = std::mem::take(&mut self.pending);
        if self.sender.blocking_send(Ok(chunk)).is_err() {
            self.remaining = 0;
        }
    }

    /// Flushes the last records, then sends the read error, if any. The error is dropped if all the
    /// wanted records were already read.
    pub(super) fn finish(mut self, outcome: Outcome) {
        if self.skip > 0 && self.remaining > 0 && outcome.is_ok() {
            self.pending.notes.push(format!(
                "--skip exceeds the input's records by {}",
                self.skip
            ));
        }
        self.flush();
        if let Err(failure) = outcome
            && self.remaining > 0
        {
            // The receiver is gone if producing has failed in the meantime.
            let _ = self.sender.blocking_send(Err(failure));
        }
    }
}

/// A position in the input. Line and column start at 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct TextPosition {
    pub(super) line: u64,
    pub(super) column: u64,
}

impl TextPosition {
    const START: TextPosition = TextPosition { line: 1, column: 1 };

    fn advance(&mut self, bytes: &[u8]) {
        let line_feeds = bytes.iter().filter(|byte| **byte == b'\n').count();
        self.line += line_feeds as u64;
        match bytes.iter().rposition(|byte| *byte == b'\n') {
            Some(last) => self.column = (bytes.len() - last) as u64,
            None => self.column += bytes.len() as u64,
        }
    }
}

/// An error that ends reading.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct InputError {
    /// The line where the error was detected.
    pub(super) line: u64,
    pub(super) why: String,
    pub(super) fix: Option<String>,
}

impl InputError {
    pub(super) fn new(line: u64, why: impl Into<String>, fix: impl Into<String>) -> InputError {
        InputError {
            line,
            why: why.into(),
            fix: Some(fix.into()),
        }
    }

    /// An I/O or decoding error on `line`.
    pub(super) fn io(line: u64, error: &io::Error) -> InputError {
        let fix = match error.kind() {
            WRONG_ENCODING => {
                "name its encoding, such as --encoding windows-1252, or save it as UTF-8"
            }
            NOT_TEXT => {
                "unpack it, or save it as text in UTF-8; --format raw sends it as one record"
            }
            _ => "",
        };
        InputError {
            line,
            why: error.to_string(),
            fix: (!fix.is_empty()).then(|| fix.to_owned()),
        }
    }

    /// Converts to a user-facing failure. `name` names the input.
    pub(super) fn into_failure(self, name: &str) -> Failure {
        let failure = Failure::new(format!("cannot read line {} of {name}", self.line));
        let failure = failure.why(self.why);
        match self.fix {
            Some(fix) => failure.fix(fix),
            None => failure,
        }
    }
}

/// A buffered reader that tracks its position.
pub(super) struct Input<'a> {
    reader: BufReader<Box<dyn Read + Send>>,
    position: TextPosition,
    outbox: &'a mut Outbox,
}

impl Read for Input<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let read = self.fill_buf()?.read(out)?;
        self.consume(read);
        Ok(read)
    }
}

impl BufRead for Input<'_> {
    /// Flushes pending records before blocking for more input. Reports EOF once no more records are
    /// wanted.
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        if self.reader.buffer().is_empty() {
            self.outbox.flush();
        }
        match self.outbox.remaining {
            0 => Ok(&[]),
            _ => self.reader.fill_buf(),
        }
    }

    fn consume(&mut self, bytes: usize) {
        self.position.advance(&self.reader.buffer()[..bytes]);
        self.outbox.pending.bytes += bytes as u64;
        self.reader.consume(bytes);
    }
}

impl<'a> Input<'a> {
    pub(super) fn new(reader: Box<dyn Read + Send>, outbox: &'a mut Outbox) -> Input<'a> {
        Input {
            reader: BufReader::with_capacity(BUFFER_BYTES, reader),
            position: TextPosition::START,
            outbox,
        }
    }

    /// The position of the next byte.
    pub(super) fn position(&self) -> TextPosition {
        self.position
    }

    pub(super) fn wants_more(&self) -> bool {
        self.outbox.remaining > 0
    }

    /// Emits a parsed record.
    pub(super) fn push(&mut self, record: ParsedRecord) {
        self.outbox.push(record);
    }

    /// Emits a warning for the user.
    pub(super) fn note(&mut self, note: &str) {
        self.outbox.pending.notes.push(note.to_owned());
    }

    /// Reads the next line, without its LF or CRLF. Returns false at EOF.
    pub(super) fn next_line(&mut self, line_bytes: &mut Vec<u8>) -> Result<bool, InputError> {
        line_bytes.clear();
        let mut limited = self.by_ref().take(ITEM_BYTES_MAX);
        let read = limited
            .read_until(b'\n', line_bytes)
            .map_err(|error| InputError::io(self.position.line, &error))? as u64;
        if line_bytes.pop_if(|last| *last == b'\n').is_some() {
            line_bytes.pop_if(|last| *last == b'\r');
        } else if read == ITEM_BYTES_MAX {
            return Err(self.too_long());
        }
        Ok(read > 0)
    }

    /// Reads the remaining input.
    pub(super) fn read_rest(&mut self, bytes: &mut Vec<u8>) -> Result<(), InputError> {
        let mut limited = self.by_ref().take(ITEM_BYTES_MAX);
        let read = limited.read_to_end(bytes);
        match read.map_err(|error| InputError::io(self.position.line, &error))? as u64 {
            ITEM_BYTES_MAX => Err(self.too_long()),
            _ => Ok(()),
        }
    }

    /// Returns the first byte of the next JSON token without consuming it, or `None` at EOF. Skips
    /// whitespace and the byte order marks of concatenated files.
    pub(super) fn peek(&mut self) -> Result<Option<u8>, InputError> {
        loop {
            let line = self.position.line;
            let buffer = self
                .fill_buf()
                .map_err(|error| InputError::io(line, &error))?;
            let is_blank = |byte: &u8| b" \t\r\n\xef\xbb\xbf".contains(byte);
            let blanks = buffer.iter().take_while(|byte| is_blank(byte)).count();
            let next = buffer.get(blanks).copied();
            let at_end = buffer.is_empty();
            self.consume(blanks);
            if next.is_some() || at_end {
                return Ok(next);
            }
        }
    }

    /// Reads one JSON value, delimited by its brackets and quotes. The caller's parser validates
    /// it.
    pub(super) fn next_json(&mut self, value: &mut Vec<u8>) -> Result<(), InputError> {
        value.clear();
        let mut scanner = JsonScanner::default();
        let mut next_check_bytes = 0;
        loop {
            let line = self.position.line;
            let buffer = self
                .fill_buf()
                .map_err(|error| InputError::io(line, &error))?;
            if buffer.is_empty() {
                return Ok(());
            }
            let end = scanner.find_end(buffer, value.is_empty());
            let bytes = end.unwrap_or(buffer.len());
            value.extend_from_slice(&buffer[..bytes]);
            self.consume(bytes);
            if end.is_some() {
                return Ok(());
            }
            if value.len() as u64 > ITEM_BYTES_MAX {
                return Err(self.too_long());
            }
            // An unterminated value would swallow the rest of the input, so stop at a syntax error
            // and let the caller's parser report it. Checking only each time the size doubles keeps
            // the total cost linear.
            if value.len() >= next_check_bytes {
                next_check_bytes = 2 * value.len();
                // The bytes read so far may end in the middle of a number. The parser treats a
                // trailing `-` or `1e` as invalid rather than incomplete, so exclude a trailing
                // number from the check.
                let is_of_number = |byte: &u8| b"+-.0123456789Ee".contains(byte);
                let number = value.iter().rev().take_while(|byte| is_of_number(byte));
                let before_number = &value[..value.len() - number.count()];
                let parsed = serde_json::from_slice::<IgnoredAny>(before_number);
                if parsed.is_err_and(|error| !error.is_eof()) {
                    return Ok(());
                }
            }
        }
    }

    fn too_long(&self) -> InputError {
        InputError {
            line: self.position.line,
            why: format!("it is longer than {ITEM_BYTES_MAX} bytes"),
            fix: None,
        }
    }
}

/// Tracks bracket depth and string state to find the end of a JSON value.
#[derive(Default)]
struct JsonScanner {
    depth: usize,
    in_string: bool,
    is_escaped: bool,
    /// Whether the value is a number or a literal such as `true`, which has neither brackets nor
    /// quotes.
    is_bare: bool,
}

impl JsonScanner {
    /// Returns the end of the value in `bytes`, if it ends there. `is_first` is set if `bytes`
    /// starts with the value's first byte.
    fn find_end(&mut self, bytes: &[u8], is_first: bool) -> Option<usize> {
        if is_first {
            self.is_bare = !matches!(bytes.first(), Some(b'{' | b'[' | b'"'));
        }
        if self.is_bare {
            let from = usize::from(is_first);
            let is_delimiter = |byte: &u8| b" \t\r\n,:[]{}\"".contains(byte);
            return Some(from + bytes[from..].iter().position(is_delimiter)?);
        }
        for (index, byte) in bytes.iter().enumerate() {
            match byte {
                _ if self.is_escaped => self.is_escaped = false,
                b'\\' if self.in_string => self.is_escaped = true,
                b'"' => self.in_string = !self.in_string,
                // A string cannot span lines, so this one is unterminated.
                b'\n' if self.in_string => return Some(index),
                _ if self.in_string => {}
                b'{' | b'[' => self.depth += 1,
                b'}' | b']' => self.depth -= 1,
                _ => {}
            }
            if self.depth == 0 && !self.in_string {
                return Some(index + 1);
            }
        }
        None
    }
}
