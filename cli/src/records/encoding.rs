//! Decodes text in any encoding to UTF-8.

use std::io::{self, BufRead, BufReader, Cursor, ErrorKind, Read};

use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8, UTF_16BE, UTF_16LE};

/// Error kind for text that is invalid in the expected encoding.
pub(super) const WRONG_ENCODING: ErrorKind = ErrorKind::InvalidData;

/// Error kind for input that is not text.
pub(super) const NOT_TEXT: ErrorKind = ErrorKind::Unsupported;

/// The meaning of a file's leading magic bytes.
#[derive(Clone, Copy)]
enum Signature {
    /// A byte order mark.
    Encoding(&'static Encoding),
    /// A format that cannot be decoded as text, with its name.
    Unsupported(&'static str),
}

static SIGNATURES: [(&[u8], Signature); 8] = [
    (b"\xef\xbb\xbf", Signature::Encoding(UTF_8)),
    (b"\xff\xfe", Signature::Encoding(UTF_16LE)),
    (b"\xfe\xff", Signature::Encoding(UTF_16BE)),
    (b"\xff\xfe\0\0", Signature::Unsupported("UTF-32")),
    (b"\0\0\xfe\xff", Signature::Unsupported("UTF-32")),
    (b"\x1f\x8b", Signature::Unsupported("gzip")),
    (b"\x28\xb5\x2f\xfd", Signature::Unsupported("zstd")),
    (
        b"PK\x03\x04",
        Signature::Unsupported("a ZIP archive, as .xlsx files are"),
    ),
];

/// The input encoding. A byte order mark overrides it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Charset {
    /// No decoding: bytes pass through unchanged.
    Passthrough,
    /// JSON's encodings: UTF-8, or UTF-16 if every other byte is zero.
    Json,
    /// Like `Json`, but input that is not UTF-16 passes through unchanged, because it may use a
    /// legacy encoding such as Windows-1252.
    Csv,
    /// The encoding given with `--encoding`.
    Named(&'static Encoding),
}

/// A reader that decodes text to UTF-8 and drops its byte order mark.
pub(super) struct DecodingReader {
    reader: BufReader<Box<dyn Read + Send>>,
    /// `None` passes bytes through.
    decoder: Option<Decoder>,
    /// A decoding error, returned after the preceding text has been read.
    pending_error: Option<io::Error>,
    ended: bool,
}

impl DecodingReader {
    /// Detects the encoding from the first bytes.
    ///
    /// # Errors
    /// Fails if they identify a format that is not text.
    pub(super) fn new(
        mut reader: Box<dyn Read + Send>,
        charset: Charset,
    ) -> io::Result<DecodingReader> {
        let (head, mark) =
            read_signature(&mut reader, matches!(charset, Charset::Json | Charset::Csv))?;
        let encoding = match (mark, charset) {
            (Some(Signature::Unsupported(what)), _) => {
                return Err(io::Error::new(NOT_TEXT, format!("it is {what}, not text")));
            }
            (Some(Signature::Encoding(marked)), Charset::Passthrough) => {
                Some(marked).filter(|it| *it != UTF_8)
            }
            (Some(Signature::Encoding(encoding)), _) | (None, Charset::Named(encoding)) => {
                Some(encoding)
            }
            (None, Charset::Passthrough) => None,
            (None, Charset::Json | Charset::Csv) => match head[..] {
                [0, _] => Some(UTF_16BE),
                [_, 0] => Some(UTF_16LE),
                _ => (charset == Charset::Json).then_some(UTF_8),
            },
        };
        Ok(DecodingReader {
            reader: BufReader::new(Box::new(Cursor::new(head).chain(reader))),
            decoder: encoding.map(Encoding::new_decoder_without_bom_handling),
            pending_error: None,
            ended: false,
        })
    }
}

impl Read for DecodingReader {
    /// `out` must have space for at least one character.
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let Some(decoder) = &mut self.decoder else {
            return self.reader.read(out);
        };
        loop {
            if let Some(error) = self.pending_error.take() {
                self.ended = true;
                return Err(error);
            }
            if self.ended {
                return Ok(0);
            }
            let raw = self.reader.fill_buf()?;
            let last = raw.is_empty();
            let (result, read, written) =
                decoder.decode_to_utf8_without_replacement(raw, out, last);
            match result {
                DecoderResult::Malformed(bad, consumed_after) => {
                    let first = read.checked_sub(usize::from(bad) + usize::from(consumed_after));
                    let byte = first.and_then(|first| raw.get(first));
                    let byte = byte.map_or_else(String::new, |byte| format!(": byte {byte:#04x}"));
                    let name = decoder.encoding().name();
                    let why = format!("it is not {name}{byte}");
                    self.pending_error = Some(io::Error::new(WRONG_ENCODING, why));
                }
                DecoderResult::InputEmpty => self.ended = last,
                DecoderResult::OutputFull => {}
            }
            self.reader.consume(read);
            if written > 0 {
                return Ok(written);
            }
        }
    }
}

/// Detects a signature, which is a known sequence of first bytes such as a byte order mark. The
/// input may be interactive, so this reads only as many bytes as needed, but at least two if
/// `detects_utf16` is set. Returns the bytes read, minus any byte order mark, and the signature.
fn read_signature(
    reader: &mut impl Read,
    detects_utf16: bool,
) -> io::Result<(Vec<u8>, Option<Signature>)> {
    let mut head = Vec::new();
    loop {
        let may_match = |mark: &[u8]| mark.len() > head.len() && mark.starts_with(&head);
        let wants_more = SIGNATURES.iter().any(|(mark, _)| may_match(mark));
        if !wants_more && (head.len() > 1 || !detects_utf16) {
            break;
        }
        if reader.by_ref().take(1).read_to_end(&mut head)? == 0 {
            break;
        }
    }
    let found = SIGNATURES.iter().filter(|(mark, _)| head.starts_with(mark));
    let longest = found.max_by_key(|(mark, _)| mark.len());
    if let Some((mark, Signature::Encoding(_))) = longest {
        head.drain(..mark.len());
    }
    Ok((head, longest.map(|(_, mark)| *mark)))
}

#[cfg(test)]
mod tests {
    use encoding_rs::WINDOWS_1252;

    use super::*;

    /// Returns one byte per read, like a slow pipe.
    struct OneByteReader(Cursor<Vec<u8>>);

    impl Read for OneByteReader {
        fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
            let end = out.len().min(1);
            self.0.read(&mut out[..end])
        }
    }

    fn decode(bytes: &[u8], charset: Charset) -> Result<Vec<u8>, String> {
        let decode = |reader: Box<dyn Read + Send>| {
            let mut text = vec![0; 16];
            let mut all = Vec::new();
            let mut decoded = DecodingReader::new(reader, charset)?;
            loop {
                match decoded.read(&mut text)? {
                    0 => return Ok(all),
                    read => all.extend_from_slice(&text[..read]),
                }
            }
        };
        let at_once = decode(Box::new(Cursor::new(bytes.to_vec())));
        let slowly = decode(Box::new(OneByteReader(Cursor::new(bytes.to_vec()))));
        let message = |error: io::Error| error.to_string();
        let at_once = at_once.map_err(message);
        assert_eq!(at_once.is_ok(), slowly.is_ok());
        if let (Ok(at_once), Ok(slowly)) = (&at_once, slowly) {
            assert_eq!(*at_once, slowly);
        }
        at_once
    }

    fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn byte_order_mark_is_dropped() {
        let text = "é \u{1f600}, and more than sixteen bytes\r\n";
        let marked = format!("\u{feff}{text}");
        for charset in [
            Charset::Passthrough,
            Charset::Json,
            Charset::Named(WINDOWS_1252),
        ] {
            let files = [
                marked.clone().into_bytes(),
                utf16(&marked, u16::to_le_bytes),
                utf16(&marked, u16::to_be_bytes),
            ];
            for file in files {
                assert_eq!(decode(&file, charset), Ok(text.into()), "{charset:?}");
            }
        }
    }

    #[test]
    fn bytes_without_bom_pass_through_unless_an_encoding_is_given() {
        let bytes = b"Z\xfcrich\0\xff\n";
        assert_eq!(decode(bytes, Charset::Passthrough), Ok(bytes.to_vec()));
        let kubeconfig_proxy = Charset::Named(WINDOWS_1252);
        assert_eq!(decode(b"Z\xfcrich", kubeconfig_proxy), Ok("Zürich".into()));
        for short in [&b""[..], b"a", b"\xef", b"\xef\xbb", b"\xff", b"P", b"PK"] {
            assert_eq!(decode(short, Charset::Passthrough), Ok(short.to_vec()));
        }
    }

    #[test]
    fn json_is_detected_in_utf_16_without_bom_and_rejected_in_code_pages() {
        let text = "{\"value\":\"é\"}";
        assert_eq!(decode(text.as_bytes(), Charset::Json), Ok(text.into()));
        for bytes in [u16::to_le_bytes, u16::to_be_bytes] {
            let file = utf16(text, bytes);
            assert_eq!(decode(&file, Charset::Json), Ok(text.into()));
        }
        let error = decode(b"{\"value\":\"Z\xfcrich\"}", Charset::Json).unwrap_err();
        assert_eq!(error, "it is not UTF-8: byte 0xfc");
    }

    #[test]
    fn non_text_input_is_identified() {
        let cases = [
            (&b"\x1f\x8b\x08"[..], "it is gzip, not text"),
            (
                b"PK\x03\x04...",
                "it is a ZIP archive, as .xlsx files are, not text",
            ),
            (b"\xff\xfe\0\0a\0\0\0", "it is UTF-32, not text"),
            (b"\xff\xfea", "it is not UTF-16LE"),
        ];
        for (file, expected) in cases {
            let got = decode(file, Charset::Passthrough).unwrap_err();
            assert!(got.starts_with(expected), "{got}");
        }
    }
}
