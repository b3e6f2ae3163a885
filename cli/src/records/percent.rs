//! The formats of kcat and rpk, such as `%k %s`.

use bytes::Bytes;
use headwater_client::ConsumerRecord;
use headwater_settings::names::TopicName;
use headwater_settings::shell_word;

use super::template::Part;

/// The fields that print the same as one of ours.
const EQUIVALENTS: [(&str, &str); 7] = [
    ("%k", "{key}"),
    ("%v", "{value}"),
    ("%s", "{value}"),
    ("%p", "{partition}"),
    ("%o", "{offset}"),
    ("%T", "{timestamp_ms}"),
    ("%d", "{timestamp_ms}"),
];

/// The fields that print the same facts as one of ours, in another form.
const NEAR_EQUIVALENTS: [(&str, &str); 2] = [("%t", "{topic}"), ("%h", "{headers}")];

/// A field for which no placeholder in braces prints the same.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum KcatField {
    /// The name that Kafka's clients see.
    Topic,
    /// `name=value`, separated by commas.
    Headers,
    KeyLength,
    ValueLength,
}

impl KcatField {
    pub(super) fn render(
        self,
        out: &mut Vec<u8>,
        record: &ConsumerRecord,
        default_namespace: &str,
    ) {
        match self {
            KcatField::Topic => {
                let topic = TopicName::parse(&record.topic, default_namespace);
                let name = topic.map(|it| it.for_kafka(default_namespace));
                out.extend_from_slice(name.as_deref().unwrap_or(&record.topic).as_bytes());
            }
            KcatField::Headers => {
                for (index, header) in record.headers.iter().enumerate() {
                    if index > 0 {
                        out.push(b',');
                    }
                    out.extend_from_slice(header.name.as_bytes());
                    out.push(b'=');
                    out.extend_from_slice(header.value.as_deref().unwrap_or(b"NULL"));
                }
            }
            KcatField::KeyLength => push_length(out, record.key.as_ref()),
            KcatField::ValueLength => push_length(out, record.value.as_ref()),
        }
    }
}

fn push_length(out: &mut Vec<u8>, bytes: Option<&Bytes>) {
    match bytes {
        Some(bytes) => out.extend_from_slice(bytes.len().to_string().as_bytes()),
        None => out.extend_from_slice(b"-1"),
    }
}

/// Returns the field that `%` and this letter stand for.
pub(super) fn field(letter: char) -> Option<Part> {
    Some(match letter {
        'k' => Part::Key,
        's' | 'v' => Part::Value,
        'p' => Part::Partition,
        'o' => Part::Offset,
        'T' | 'd' => Part::TimestampMs,
        't' => Part::Kcat(KcatField::Topic),
        'h' => Part::Kcat(KcatField::Headers),
        'K' => Part::Kcat(KcatField::KeyLength),
        'S' => Part::Kcat(KcatField::ValueLength),
        _ => return None,
    })
}

/// Returns the character after each `%`, or a space for one at the end. `%%` is no field, and is
/// skipped.
fn letters(text: &str) -> Vec<char> {
    let mut letters = Vec::new();
    let mut chars = text.chars();
    while chars.any(|it| it == '%') {
        letters.push(chars.next().unwrap_or(' '));
    }
    letters.retain(|it| *it != '%');
    letters
}

/// Whether a template is written wholly in the syntax of kcat or rpk. If it has a brace, or a field
/// that we lack, its `%` may be meant as text.
pub(super) fn is_format(template: &str) -> bool {
    let letters = letters(template);
    !template.contains(['{', '}'])
        && !letters.is_empty()
        && letters.into_iter().all(|it| field(it).is_some())
}

/// Whether the template prints as text what looks like a field of kcat or rpk.
pub(crate) fn prints_percent_field(template: &str) -> bool {
    // Without a brace, the template has no field at all, so any letter was probably meant as one.
    let is_constant = !template.contains('{');
    let looks_like_field =
        |it: char| field(it).is_some() || is_constant && it.is_ascii_alphabetic();
    !is_format(template) && letters(template).into_iter().any(looks_like_field)
}

/// Translates a format of kcat or rpk, such as `%k %v`, to our flag. Returns `None` if it has no field.
pub(crate) fn from_percent_format(format: &str) -> Option<String> {
    let replace = |text: String, (theirs, ours): (&str, &str)| text.replace(theirs, ours);
    let literal = format.replace('{', "{{").replace('}', "}}");
    let exact = EQUIVALENTS.into_iter().fold(literal.clone(), replace);
    let template = if is_format(format) && (exact.contains('%') || format.contains("%%")) {
        // Only the original prints exactly what kcat prints.
        format.to_owned()
    } else {
        Some(NEAR_EQUIVALENTS.into_iter().fold(exact, replace)).filter(|it| *it != literal)?
    };
    Some(format!("-o template={}", shell_word(&template)))
}
