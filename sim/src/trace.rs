//! The event trace, one line per event. The same seed produces the same bytes.

use std::fmt::{self, Write};

use headwater_log::crc32c_append;

/// A checksum of all trace lines, and optionally the lines themselves.
#[derive(Debug, Default)]
pub struct Trace {
    keep: bool,
    text: String,
    line: String,
    crc: u32,
    lines: u64,
}

impl Trace {
    pub fn new(keep: bool) -> Trace {
        Trace {
            keep,
            ..Trace::default()
        }
    }

    /// Adds a line.
    pub fn line(&mut self, now_ms: u64, line: fmt::Arguments<'_>) {
        self.line.clear();
        let _ = writeln!(self.line, "{now_ms:>9} {line}");
        self.crc = crc32c_append(self.crc, self.line.as_bytes());
        self.lines += 1;
        if self.keep {
            self.text.push_str(&self.line);
        }
    }

    /// The lines, if they were kept.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// CRC-32C of all lines.
    pub fn crc(&self) -> u32 {
        self.crc
    }

    /// Returns the number of lines.
    pub fn lines(&self) -> u64 {
        self.lines
    }
}
