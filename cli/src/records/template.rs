//! `-o template=…`: a user-defined line for each record.

use std::str::FromStr;

use headwater_client::{Admin, ConsumerRecord};

use super::json;
use super::percent::{self, KcatField};
use crate::failure::{Failure, Outcome};
use crate::timestamp::format_utc;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Template {
    parts: Vec<Part>,
    /// The cluster's default namespace. It is known only if a part needs it.
    default_namespace: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Part {
    Text(String),
    Topic,
    Partition,
    Offset,
    Key,
    Value,
    Time,
    TimestampMs,
    Headers,
    Header(String),
    Kcat(KcatField),
}

/// The available placeholders, for messages and help.
pub(crate) const FIELDS: &str = "{topic} {partition} {offset} {key} {value} {time} {timestamp_ms} \
                                 {headers} {header:NAME}";

impl Template {
    /// Asks the cluster for its default namespace, if the template prints Kafka's names of topics.
    pub(super) async fn prepare(&mut self, admin: &Admin) -> Outcome {
        if self.parts.contains(&Part::Kcat(KcatField::Topic)) {
            let failed = |error| Failure::from_client("read records", &error);
            self.default_namespace = admin.cluster().await.map_err(failed)?.default_namespace;
        }
        Ok(())
    }

    /// Appends the record's text. `null` is printed for a null key or value.
    pub(crate) fn render(&self, out: &mut Vec<u8>, record: &ConsumerRecord, null: &[u8]) {
        for part in &self.parts {
            match part {
                Part::Text(text) => out.extend_from_slice(text.as_bytes()),
                Part::Topic => out.extend_from_slice(record.topic.as_bytes()),
                Part::Partition => out.extend_from_slice(record.partition.to_string().as_bytes()),
                Part::Offset => out.extend_from_slice(record.offset.to_string().as_bytes()),
                Part::Key => out.extend_from_slice(record.key.as_deref().unwrap_or(null)),
                Part::Value => out.extend_from_slice(record.value.as_deref().unwrap_or(null)),
                Part::Time => out.extend_from_slice(format_utc(record.timestamp_ms).as_bytes()),
                Part::TimestampMs => {
                    out.extend_from_slice(record.timestamp_ms.to_string().as_bytes());
                }
                Part::Headers => push_headers(out, record),
                Part::Kcat(field) => field.render(out, record, &self.default_namespace),
                Part::Header(name) => {
                    let header = record
                        .headers
                        .iter()
                        .rev()
                        .find(|header| header.name == *name);
                    let value = header.and_then(|header| header.value.as_deref());
                    out.extend_from_slice(value.unwrap_or_default());
                }
            }
        }
    }
}

/// Appends the headers as a JSON array, `[]` if there are none.
fn push_headers(out: &mut Vec<u8>, record: &ConsumerRecord) {
    let mut field = Vec::new();
    json::push_headers(&mut field, &record.headers);
    let array = field.strip_prefix(b",\"headers\":").unwrap_or(b"[]");
    out.extend_from_slice(array);
}

impl FromStr for Template {
    type Err = String;

    /// `\n`, `\t`, `\0`, `\\` are escapes and `{{`, `}}` are braces. A line feed is added unless
    /// the template ends in `\n` or `\0`.
    fn from_str(template: &str) -> Result<Template, String> {
        let has_percent_fields = percent::is_format(template);
        let mut parts = Vec::new();
        let mut text = String::new();
        let mut chars = template.chars().peekable();
        while let Some(char) = chars.next() {
            match char {
                '\\' => text.push(unescape_char(chars.next())?),
                '{' | '}' if chars.peek() == Some(&char) => {
                    chars.next();
                    text.push(char);
                }
                '%' if has_percent_fields => match chars.next().and_then(percent::field) {
                    Some(part) => parts.extend([Part::Text(std::mem::take(&mut text)), part]),
                    // `is_format` has checked that this is `%%`.
                    None => text.push('%'),
                },
                '}' => return Err("unmatched }; write }} for a brace".to_owned()),
                '{' => {
                    let name: String =
                        std::iter::from_fn(|| chars.next_if(|next| *next != '}')).collect();
                    if chars.next().is_none() {
                        return Err(format!("the brace of {{{name} is not closed"));
                    }
                    if !text.is_empty() {
                        parts.push(Part::Text(std::mem::take(&mut text)));
                    }
                    parts.push(field(&name)?);
                }
                _ => text.push(char),
            }
        }
        if !text.ends_with(['\n', '\0']) {
            text.push('\n');
        }
        parts.push(Part::Text(text));
        Ok(Template {
            parts,
            default_namespace: String::new(),
        })
    }
}

/// Replaces the backslash escapes in `text` (line feed, tab, carriage return, NUL and backslash)
/// with the characters they stand for.
pub(crate) fn unescape(text: &str) -> Result<String, String> {
    let mut chars = text.chars();
    let mut unescaped = String::new();
    while let Some(char) = chars.next() {
        unescaped.push(match char {
            '\\' => unescape_char(chars.next())?,
            char => char,
        });
    }
    Ok(unescaped)
}

fn unescape_char(char: Option<char>) -> Result<char, String> {
    match char {
        Some('n') => Ok('\n'),
        Some('t') => Ok('\t'),
        Some('r') => Ok('\r'),
        Some('0') => Ok('\0'),
        Some('\\') => Ok('\\'),
        Some(other) => Err(format!(
            "\\{other} is not an escape; escapes are \\n \\t \\r \\0 \\\\"
        )),
        None => Err("it ends in a single \\; write \\\\ for a backslash".to_owned()),
    }
}

fn field(name: &str) -> Result<Part, String> {
    match name {
        "topic" => Ok(Part::Topic),
        "partition" => Ok(Part::Partition),
        "offset" => Ok(Part::Offset),
        "key" => Ok(Part::Key),
        "value" => Ok(Part::Value),
        "time" => Ok(Part::Time),
        "timestamp_ms" => Ok(Part::TimestampMs),
        "headers" => Ok(Part::Headers),
        _ => match name.strip_prefix("header:") {
            Some(header) => Ok(Part::Header(header.to_owned())),
            None => Err(format!("{{{name}}} is not a field; fields are {FIELDS}")),
        },
    }
}

#[cfg(test)]
mod tests {
    use headwater_client::Header;

    use super::*;

    fn render(template: &str) -> String {
        render_with(template, "")
    }

    fn render_with(template: &str, null: &str) -> String {
        let record = ConsumerRecord {
            topic: "t".into(),
            partition: 3,
            offset: 42,
            timestamp_ms: 1_357_059_600_000,
            key: Some("k".into()),
            value: None,
            headers: vec![Header {
                name: "trace".into(),
                value: Some("7".into()),
            }],
        };
        let mut out = Vec::new();
        template
            .parse::<Template>()
            .unwrap()
            .render(&mut out, &record, null.as_bytes());
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn every_field_is_filled_in() {
        assert_eq!(
            render("{topic}/{partition}@{offset} {key}={value}"),
            "t/3@42 k=\n"
        );
        assert_eq!(
            render("{time} {timestamp_ms}"),
            "2013-01-01T17:00:00.000Z 1357059600000\n"
        );
        assert_eq!(render("{header:trace}{header:none}"), "7\n");
        assert_eq!(
            render("{headers}"),
            "[{\"name\":\"trace\",\"value\":\"7\"}]\n"
        );
    }

    #[test]
    fn percent_is_a_field_only_in_a_template_that_is_wholly_kcats() {
        assert_eq!(render(r"%k %p@%o\n"), "k 3@42\n");
        assert_eq!(render("{key} %o"), "k %o\n");
        assert_eq!(render("%k %R"), "%k %R\n");
        assert_eq!(render("%K %S %h 5%%k"), "1 -1 trace=7 5%k\n");
        assert_eq!(render("5%%"), "5%%\n");
    }

    #[test]
    fn a_null_is_shown_as_the_marker() {
        assert_eq!(render_with("{key}={value}", "NULL"), "k=NULL\n");
    }

    #[test]
    fn escapes_and_doubled_braces_are_expanded() {
        assert_eq!(render(r"a\tb\\{{}}"), "a\tb\\{}\n");
        assert_eq!(render(r"{key}\n"), "k\n");
        assert_eq!(render(r"{key}\0"), "k\0");
    }

    #[test]
    fn errors_list_the_valid_fields() {
        assert!("{kye}".parse::<Template>().unwrap_err().contains("{key}"));
        assert!(
            "{key"
                .parse::<Template>()
                .unwrap_err()
                .contains("not closed")
        );
        assert!("}".parse::<Template>().is_err());
        assert!("a\\".parse::<Template>().is_err());
        assert!("\\x".parse::<Template>().is_err());
    }
}
