//! Record sources: a file, stdin, or built-in text.

use std::io::Read;
use std::path::Path;

use tokio::sync::mpsc;

use super::encoding::{Charset, Decoded};
use super::form::Form;
pub(crate) use super::input::Handover;
use super::input::{Fault, Input, Outbox};
use crate::failure::{Exit, Failure, Outcome};

/// Capacity of the channel to the sender, in chunks.
const HANDOVERS_MAX: usize = 4;

pub(crate) struct Source {
    reader: Box<dyn Read + Send>,
    /// The name used in messages.
    pub(crate) name: String,
    /// Total size, if known.
    pub(crate) size_bytes: Option<u64>,
}

/// Options for reading a source.
#[derive(Clone, Debug)]
pub(crate) struct Reading {
    pub(crate) form: Form,
    /// Whether the format was inferred rather than specified.
    pub(crate) is_guess: bool,
    pub(crate) charset: Charset,
    /// Number of records to skip at the start.
    pub(crate) skip: u64,
    /// Maximum records to read after the skipped ones.
    pub(crate) max: u64,
}

impl Reading {
    /// Options that read all records in this format.
    pub(crate) fn all(form: Form) -> Reading {
        let charset = match form {
            Form::Ndjson | Form::Json => Charset::Json,
            Form::Text { .. } | Form::Raw => Charset::Any,
        };
        Reading {
            form,
            is_guess: false,
            charset,
            skip: 0,
            max: u64::MAX,
        }
    }
}

impl Source {
    pub(crate) fn stdin() -> Source {
        Source {
            reader: Box::new(std::io::stdin()),
            name: "stdin".to_owned(),
            size_bytes: None,
        }
    }

    /// Text in memory.
    #[cfg(any(feature = "embedded", test))]
    pub(crate) fn text(name: &str, text: &'static str) -> Source {
        Source {
            reader: Box::new(text.as_bytes()),
            name: name.to_owned(),
            size_bytes: Some(text.len() as u64),
        }
    }

    /// Opens a file, or stdin for `-`.
    pub(crate) fn open(path: &Path) -> Outcome<Source> {
        if path == Path::new("-") {
            return Ok(Source::stdin());
        }
        let name = path.display().to_string();
        let unreadable = |error: std::io::Error| {
            let exit = match error.kind() {
                std::io::ErrorKind::NotFound => Exit::NotFound,
                _ => Exit::Error,
            };
            Failure::new(format!("cannot open {name}"))
                .exit(exit)
                .why(error.to_string())
                .fix("name a file that can be read with --file, or pipe the records in")
        };
        let file = std::fs::File::open(path).map_err(unreadable)?;
        let metadata = file.metadata().map_err(unreadable)?;
        if metadata.is_dir() {
            return Err(unreadable(std::io::ErrorKind::IsADirectory.into()));
        }
        let size_bytes = metadata.is_file().then_some(metadata.len());
        Ok(Source {
            reader: Box::new(file),
            name,
            size_bytes,
        })
    }

    /// Starts reading on a dedicated thread, because a terminal or pipe may block forever. Records
    /// arrive in order, and the first failure ends the stream.
    pub(crate) fn start(self, reading: Reading) -> mpsc::Receiver<Outcome<Handover>> {
        let (sender, receiver) = mpsc::channel(HANDOVERS_MAX);
        std::thread::spawn(move || {
            let mut outbox = Outbox::new(sender, reading.skip, reading.max);
            let read = read(self.reader, &reading, &mut outbox);
            outbox.end(read.map_err(|fault| fault.failure(&self.name)));
        });
        receiver
    }
}

fn read(reader: Box<dyn Read + Send>, reading: &Reading, outbox: &mut Outbox) -> Result<(), Fault> {
    let text: Box<dyn Read + Send> = match reading.form {
        Form::Raw => reader,
        _ => {
            let decoded = Decoded::new(reader, reading.charset);
            Box::new(decoded.map_err(|error| Fault::io(1, &error))?)
        }
    };
    let mut input = Input::new(text, outbox);
    reading.form.read(&mut input, reading.is_guess)
}

#[cfg(test)]
pub(super) mod tests {
    use std::io::Cursor;

    use super::*;
    use crate::records::parsed::ParsedRecord;

    /// The result of reading an input.
    #[derive(Debug, Default)]
    pub(in crate::records) struct Got {
        pub(in crate::records) records: Vec<ParsedRecord>,
        pub(in crate::records) notes: Vec<String>,
        pub(in crate::records) bytes: u64,
        pub(in crate::records) failure: Option<Failure>,
    }

    impl Got {
        /// The values, null as `-`.
        pub(in crate::records) fn values(&self) -> Vec<&str> {
            self.records.iter().map(text_of).collect()
        }

        /// The failure's full message.
        pub(in crate::records) fn failed(&self) -> String {
            self.failure
                .as_ref()
                .map(Failure::to_string)
                .expect("it fails")
        }
    }

    fn text_of(record: &ParsedRecord) -> &str {
        match &record.value {
            Some(value) => std::str::from_utf8(value).expect("it is text"),
            None => "-",
        }
    }

    /// Reads a complete input.
    pub(in crate::records) fn read_all(reading: Reading, input: &[u8]) -> Got {
        read_in_pieces(reading, input, &[])
    }

    /// Reads an input that arrives in two parts.
    fn read_in_pieces(reading: Reading, first: &[u8], second: &[u8]) -> Got {
        let pieces = Cursor::new(first.to_vec()).chain(Cursor::new(second.to_vec()));
        let source = Source {
            reader: Box::new(pieces),
            name: "in".to_owned(),
            size_bytes: None,
        };
        let (mut got, mut receiver) = (Got::default(), source.start(reading));
        while let Some(handover) = receiver.blocking_recv() {
            assert!(got.failure.is_none(), "a failure must be the last item");
            match handover {
                Ok(handover) => {
                    got.records.extend(handover.records);
                    got.notes.extend(handover.notes);
                    got.bytes += handover.bytes;
                }
                Err(failure) => got.failure = Some(failure),
            }
        }
        got
    }

    #[test]
    fn records_at_the_start_are_left_out_and_no_more_than_wanted_are_read() {
        let input = b"{\"value\":1}\n{\"value\":2}\n{\"value\":3}\nbroken\n";
        let reading = |skip, max| Reading {
            skip,
            max,
            ..Reading::all(Form::Ndjson)
        };
        let got = read_all(reading(1, 2), input);
        assert_eq!(
            (got.values(), got.failure.is_none()),
            (vec!["2", "3"], true)
        );
        let got = read_all(reading(2, u64::MAX), input);
        assert_eq!(got.values(), ["3"]);
        assert!(got.failed().contains("line 4 of in"), "{}", got.failed());
        assert!(read_all(reading(9, 0), b"").records.is_empty());
        assert_eq!(read_all(reading(0, u64::MAX), &input[..11]).bytes, 11);
    }

    #[test]
    fn records_are_the_same_wherever_the_input_pauses() {
        let input = "{\"key\":\"é\\u00e9\",\"value\":{\"a\":-7,\"b\":[-1.5e-3,true,null]}}\n\
                     {\"value\":-1e+2}\n";
        for pause in 0..input.len() {
            let (first, second) = input.as_bytes().split_at(pause);
            let got = read_in_pieces(Reading::all(Form::Ndjson), first, second);
            let values = [r#"{"a":-7,"b":[-1.5e-3,true,null]}"#, "-1e+2"];
            assert!(got.failure.is_none(), "{pause}: {}", got.failed());
            assert_eq!(got.values(), values, "{pause}");
        }
    }

    #[test]
    fn a_missing_file_is_not_found() {
        let Err(failure) = Source::open(Path::new("/no/such/file")) else {
            panic!("it opened")
        };
        assert_eq!(failure.exit, Exit::NotFound);
        assert!(Source::open(Path::new("/")).is_err());
    }
}
