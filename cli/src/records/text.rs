//! Records from lines of text.

use bytes::Bytes;

use super::detect::{reject_document, warn_if_envelope};
use super::input::{Input, InputError};
use super::parsed::ParsedRecord;

pub(crate) const TOMBSTONE_EXAMPLE: &str =
    "`echo | headwater produce TOPIC -k KEY --tombstone` deletes a key";

/// The layout of a line: a value, or a key and a value if there is a separator.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LineFormat {
    /// Separates key and value. Never empty.
    pub(crate) key_separator: Option<String>,
    /// Text that represents a null key or value.
    pub(crate) null_marker: Option<String>,
    /// Whether an empty value is a tombstone.
    pub(crate) is_empty_null: bool,
}

impl LineFormat {
    /// Reads all lines. `is_inferred` is set if the user did not specify the text format.
    pub(super) fn read(&self, input: &mut Input<'_>, is_inferred: bool) -> Result<(), InputError> {
        let (mut text, mut line) = (Vec::new(), 0);
        let (mut has_carriage_returns, mut may_warn_about_encoding) = (false, true);
        let mut lacks_tombstone = self.is_empty_null;
        while input.next_line(&mut text)? {
            line += 1;
            if line == 1 && is_inferred {
                reject_document(&text)?;
                warn_if_envelope(&text, input);
            }
            has_carriage_returns = line == 1 && text.contains(&b'\r');
            if may_warn_about_encoding && let Some((what, encoding)) = encoding_hint(&text) {
                may_warn_about_encoding = false;
                input.note(&format!(
                    "line {line} {what}, and is stored as it is; if it is text, name its encoding, \
                     such as --encoding {encoding}"
                ));
            }
            let record = self
                .parse_line(&text)
                .map_err(|why| self.input_error(line, why))?;
            if let Some(record) = record {
                lacks_tombstone &= record.value.is_some();
                input.push(ParsedRecord { line, ..record });
            }
        }
        if lacks_tombstone {
            input.note(&format!(
                "no tombstone is sent, because no line has an empty value; {TOMBSTONE_EXAMPLE}"
            ));
        }
        if has_carriage_returns && input.position().line == 1 {
            input.note(
                "the input has carriage returns and no line feeds, so it is one record; \
                 tr '\\r' '\\n' makes lines of it",
            );
        }
        Ok(())
    }

    /// Parses a line. With a separator, a blank line gives `None`.
    fn parse_line(&self, line: &[u8]) -> Result<Option<ParsedRecord>, String> {
        let (key, value) = match &self.key_separator {
            None => (None, line),
            Some(separator) => {
                let mut windows = line.windows(separator.len());
                match windows.position(|window| window == separator.as_bytes()) {
                    Some(at) => (Some(&line[..at]), &line[at + separator.len()..]),
                    None if line.trim_ascii().is_empty() => return Ok(None),
                    None => return Err(format!("there is no key separator {separator:?} in it")),
                }
            }
        };
        let marker = self.null_marker.as_deref().map(str::as_bytes);
        let bytes = |bytes: &[u8]| (Some(bytes) != marker).then(|| Bytes::copy_from_slice(bytes));
        Ok(Some(ParsedRecord {
            key: key.and_then(bytes),
            value: bytes(value).filter(|it| !(self.is_empty_null && it.is_empty())),
            ..ParsedRecord::default()
        }))
    }

    fn input_error(&self, line: u64, why: String) -> InputError {
        let separator = self.key_separator.as_deref().unwrap_or_default();
        let fix = format!(
            "a line looks like key{}value; send lines without keys by leaving --key-separator out",
            separator.escape_debug()
        );
        InputError {
            line,
            why,
            fix: Some(fix),
        }
    }
}

/// Checks for bytes that suggest another encoding. Returns a description and that encoding.
fn encoding_hint(line: &[u8]) -> Option<(&'static str, &'static str)> {
    if line.contains(&0) {
        return Some(("has zero bytes", "utf-16le"));
    }
    let is_utf8 = std::str::from_utf8(line).is_ok();
    (!is_utf8).then_some(("is not UTF-8", "windows-1252"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::records::format::InputLayout;
    use crate::records::source::ReadOptions;
    use crate::records::source::tests::{ReadResult, read_all};

    fn read(lines: LineFormat, input: &[u8]) -> ReadResult {
        read_all(ReadOptions::all(InputLayout::Text(lines)), input)
    }

    fn separated(separator: &str) -> LineFormat {
        LineFormat {
            key_separator: Some(separator.to_owned()),
            ..LineFormat::default()
        }
    }

    #[test]
    fn a_line_ends_with_or_without_a_carriage_return_and_blank_ones_count() {
        let plain = LineFormat::default;
        let cases: [(&[u8], &[&str]); 7] = [
            (b"a\r\nb\n", &["a", "b"]),
            (b"a\n\n \nb", &["a", "", " ", "b"]),
            (b"a\r\n\r\n", &["a", ""]),
            (b"a\r\r\n", &["a\r"]),
            (b"a\rb\nc\r", &["a\rb", "c\r"]),
            (b"\xef\xbb\xbfa\n\xef\xbb\xbfb\n", &["a", "\u{feff}b"]),
            (b"", &[]),
        ];
        for (input, values) in cases {
            let got = read(plain(), input);
            assert_eq!(got.values(), values, "{}", input.escape_ascii());
            assert!(got.notes.is_empty(), "{:?}", got.notes);
        }
        let old_mac = read(plain(), b"a\rb\r");
        assert_eq!(old_mac.values(), ["a\rb\r"]);
        assert!(old_mac.notes[0].contains("carriage returns"));
    }

    #[test]
    fn invalid_utf_8_is_kept_and_noted_once() {
        let got = read(LineFormat::default(), b"a\nZ\xfcrich\nK\xf6ln\n");
        assert_eq!(got.records[1].value.as_deref(), Some(&b"Z\xfcrich"[..]));
        assert_eq!(got.notes.len(), 1);
        assert!(got.notes[0].starts_with("line 2 is not UTF-8"));
        let utf16 = read(LineFormat::default(), b"a\0\n\0b\0\n\0");
        assert_eq!(utf16.values(), ["a\0", "\0b\0", "\0"]);
        assert_eq!(utf16.notes.len(), 1);
        assert!(utf16.notes[0].contains("--encoding utf-16le"));
    }

    #[test]
    fn a_line_splits_at_the_first_separator() {
        let got = read(separated("::"), b"k::v::w\r\n\n  \n::\nkv\nk::v\n");
        assert_eq!(got.values(), ["v::w", ""]);
        assert_eq!(got.records[0].key.as_deref(), Some(&b"k"[..]));
        assert_eq!(got.records[1].key.as_deref(), Some(&b""[..]));
        let failed = got.failure_message();
        assert!(failed.contains("line 5 of in") && failed.contains("no key separator"));
    }

    #[test]
    fn null_marker_becomes_a_null_key_or_value() {
        let lines = |marker: Option<&str>| LineFormat {
            null_marker: marker.map(str::to_owned),
            ..separated(":")
        };
        let input = b"k:\nk:null\n:v\n";
        assert_eq!(read(lines(None), input).values(), ["", "null", "v"]);
        assert_eq!(read(lines(Some("null")), input).values(), ["", "-", "v"]);
        let got = read(lines(Some("")), input);
        assert_eq!(got.values(), ["-", "null", "v"]);
        assert_eq!(got.records[2].key, None);
    }

    #[test]
    fn document_is_split_into_lines_only_on_request() {
        let guess = |input| {
            let options = ReadOptions::all(InputLayout::Text(LineFormat::default()));
            let is_inferred = true;
            read_all(
                ReadOptions {
                    is_inferred,
                    ..options
                },
                input,
            )
        };
        let cases: [(&[u8], &str); 3] = [
            (b"{\n  \"id\": 7\n}\n", "--format json"),
            (b"[\r\n1\r\n]\r\n", "--format json"),
            (b"<?xml version=\"1.0\"?>\n<a/>\n", "--format raw"),
        ];
        for (input, fix) in cases {
            let got = guess(input);
            assert!(
                got.failure_message().contains(fix),
                "{}",
                got.failure_message()
            );
            assert!(got.records.is_empty());
            assert!(!read(LineFormat::default(), input).records.is_empty());
        }
        let exported = b"{\"timestamp_ms\":1357035300000,\"key\":null,\"value\":1}\n";
        let got = guess(exported);
        assert_eq!(got.records.len(), 1);
        assert!(got.notes[0].contains("--format ndjson"));
        let unrelated = guess(b"{\"timestamp\":\"2013-01-01\",\"value\":1}\n");
        assert!(unrelated.notes.is_empty());
    }
}
