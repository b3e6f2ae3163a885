//! Input whose form nobody has named, and that is probably something else than it is taken for.

use super::described::Described;
use super::input::{Fault, Input};

/// Refuses a document that would be torn into lines.
pub(super) fn refuse_document(first_line: &[u8]) -> Result<(), Fault> {
    let (why, fix) = match first_line.trim_ascii() {
        b"{" | b"[" => (
            "a JSON value starts there and spans several lines",
            "--format json sends each JSON value as one record, --format text each line",
        ),
        line if line.starts_with(b"<?xml") && line.ends_with(b"?>") => (
            "an XML document begins there",
            "--format raw sends it as one record, --format text each line",
        ),
        _ => return Ok(()),
    };
    Err(Fault {
        line: 1,
        why: why.to_owned(),
        fix: Some(fix.to_owned()),
    })
}

/// Tells of records that a consumer has printed and that become values of others. They may be meant
/// so.
pub(super) fn note_described(first_value: &[u8], input: &mut Input<'_>) {
    let names = ["\"timestamp_ms\"", "\"offset\""];
    let is_named = |json: &str| names.iter().any(|name| json.contains(name));
    if std::str::from_utf8(first_value).is_ok_and(is_named)
        && serde_json::from_slice::<Described>(first_value).is_ok()
    {
        input.note(
            "the input describes records and is stored unchanged; --format ndjson stores the \
             records that it describes",
        );
    }
}
