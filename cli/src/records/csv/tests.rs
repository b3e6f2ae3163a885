use clap::Parser;

use super::CsvFormat;
use crate::records::format::InputLayout;
use crate::records::source::ReadOptions;
use crate::records::source::tests::{ReadResult, read_all};

#[derive(Parser)]
struct Flags {
    #[command(flatten)]
    csv: CsvFormat,
}

fn read(flags: &str, file: &[u8]) -> ReadResult {
    let flags = Flags::parse_from(["produce"].into_iter().chain(flags.split_whitespace()));
    let format = flags.csv.with_null_marker(Some("NULL".to_owned()));
    read_all(ReadOptions::all(InputLayout::Csv(format)), file)
}

#[test]
fn every_delimiter_line_ending_and_encoding_gives_the_same_records() {
    let table = "id~ note ~~$007~\"two\nlines, \"\"5\"\"; €\"~~$$~~~$\"8\"~Zürich$";
    let expected = [
        r#"{"id":"007","note":"two\nlines, \"5\"; €"}"#,
        r#"{"id":"8","note":"Zürich"}"#,
    ];
    for delimiter in [",", ";", "\t", "|"] {
        for ending in ["\n", "\r\n", "\r"] {
            for start in ["", "sep=~$", "\"sep=~\"$", "$~~~$"] {
                let text = format!("{start}{table}")
                    .replace('~', delimiter)
                    .replace('$', ending);
                let marked = format!("\u{feff}{text}");
                let files: [Vec<u8>; 6] = [
                    text.trim_end().into(),
                    marked.clone().into(),
                    text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
                    marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
                    marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
                    encoding_rs::WINDOWS_1252.encode(&text).0.into(),
                ];
                for file in files {
                    let got = read("--key-column ID", &file);
                    assert_eq!(got.values(), expected, "{text:?}: {got:?}");
                    assert_eq!(got.records[1].key.as_deref(), Some(&b"8"[..]));
                    assert_eq!(
                        got.records[1].line,
                        6 + start.matches('$').count() as u64,
                        "{text:?}"
                    );
                }
            }
        }
    }
}

#[test]
fn an_irregular_table_is_read_with_a_note() {
    #[rustfmt::skip]
    let cases: [(&str, &[u8], &str, &str); 12] = [
        ("", b"a, b\n1, 2", r#"{"a":"1","b":" 2"}"#, "line 2 has spaces"),
        ("", b",a,a,a_2\n1,2,3,4", r#"{"column_1":"1","a":"2","a_2_":"3","a_2":"4"}"#, "column_1, a, a_2_, a_2"),
        ("", b"a,b\n1", r#"{"a":"1","b":""}"#, "line 2 has fewer cells"),
        ("", b"a;b, net\n1,5;2,5", r#"{"a":"1,5","b, net":"2,5"}"#, "columns: a, b, net"),
        ("", b"a\n5\" disk\n\x1a", r#"{"a":"5\" disk"}"#, "columns: a"),
        ("", b"a,b\nK\xf6ln,NULL", r#"{"a":"Köln","b":null}"#, "\"Köln\" is wrong"),
        ("", b"1,2\n3,4", r#"{"1":"3","2":"4"}"#, "--columns"),
        ("", b"a,b\na,b", r#"{"a":"a","b":"b"}"#, "line 2 repeats the header"),
        ("--columns a,b --key-column a", b";2", r#"{"a":"","b":"2"}"#, "line 1 has no key"),
        ("--header-line 3", b"Report\r\n\r\na;b\r\n1;2", r#"{"a":"1","b":"2"}"#, "line 3 names"),
        ("--header-line 1", b"a\n1;2", r#"{"a":"1;2"}"#, "line 1 names"),
        ("--delimiter :", b"a:b,c\n1:2,3", r#"{"a":"1","b,c":"2,3"}"#, "a, b,c"),
    ];
    for (flags, file, value, note) in cases {
        let got = read(flags, file);
        assert_eq!(got.values(), [value], "{got:?}");
        assert!(got.notes.concat().contains(note), "{got:?}");
    }
    for file in ["", "\n", "a,b\n"] {
        let got = read("", file.as_bytes());
        assert!(got.records.is_empty() && got.failure.is_none(), "{got:?}");
    }
}

#[test]
fn an_ambiguous_or_malformed_file_stops_at_its_line() {
    #[rustfmt::skip]
    let cases: [(&str, &[u8], usize, u64, &str); 12] = [
        ("", b"a,b\n1,2\n3,\"x\n4,y\n", 1, 3, "not closed"),
        ("", b"a,b\r\n1,\"x\r\n2,\"y\"\r\n", 0, 2, "after its closing quote"),
        ("", b"a,b\n1,2\n3,4,5\n", 1, 3, "3 cells, and the header 2"),
        ("", b"a;b,c\n1;2,3\n", 0, 1, "--delimiter ';'"),
        ("", b"Report\n\na;b\n1;2\n", 0, 1, "--header-line 3"),
        ("", b"Report, May\na;b\n1;2\n", 0, 1, "--header-line 2"),
        ("", b"Report,,\na,b,c\n1,2,3\n", 0, 1, "--header-line 2"),
        ("", b"a,b\n1,\xcc\xee\xf1\xea\xe2\xe0\n", 0, 2, "--encoding"),
        ("", b"a,b\n1,\xc3\xbc\n2,\xfc\n", 1, 3, "mixes UTF-8"),
        ("", b"PK\x03\x04", 0, 1, ".xlsx"),
        ("--key-column c", b"a,b\n1,2\n", 0, 1, "one of: a, b"),
        ("--header-line 9", b"a,b\n", 0, 2, "ends before its header"),
    ];
    for (flags, file, count, line, text) in cases {
        let got = read(flags, file);
        let message = got.failure_message();
        assert_eq!(got.records.len(), count, "{message}");
        assert!(
            message.contains(&format!("line {line} of")) && message.contains(text),
            "{message}"
        );
    }
}

#[test]
fn rows_may_span_buffers_but_not_exhaust_memory() {
    let file = "a,b\r\n".to_owned()
        + &"1,\"x\r\n\"\"y\"\r\n".repeat(5_000)
        + "2,\""
        + &"z".repeat(17 << 20);
    let got = read("", file.as_bytes());
    assert_eq!(got.values(), vec![r#"{"a":"1","b":"x\r\n\"y"}"#; 5_000]);
    let message = got.failure_message();
    assert!(
        message.contains("line 10002 of") && message.contains("longer than"),
        "{message}"
    );
}
