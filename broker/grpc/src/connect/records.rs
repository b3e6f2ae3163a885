//! Records in JSON, with keys and values in base64, as text or as JSON.
//!
//! Bytes that do not fit the format are printed in a field with a suffix: `valueText` or
//! `valueBase64` in place of `value`. Requests may use those fields in any format.

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use bytes::Bytes;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::PLAIN_RECORDS_MAX;
use headwater_proto::v1;
use serde::de::{IgnoredAny, SeqAccess, Visitor};
use serde::ser::SerializeMap;
use serde::{Deserialize, Deserializer as _, Serialize, Serializer};
use serde_json::value::RawValue;

use super::syntax::{is_portable, without_position};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum RecordFormat {
    /// Keys and values are in base64, as in protobuf's JSON mapping.
    Base64,
    Text,
    /// Values are stored and returned as written, so no number is rounded. Keys and headers are text.
    Json,
}

impl RecordFormat {
    fn for_keys(self) -> RecordFormat {
        match self {
            RecordFormat::Json => RecordFormat::Text,
            other => other,
        }
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct RecordFields<'a> {
    #[serde(borrow)]
    key: Option<&'a RawValue>,
    key_base64: Option<&'a RawValue>,
    value: Option<&'a RawValue>,
    value_text: Option<&'a RawValue>,
    value_base64: Option<&'a RawValue>,
    headers: Option<&'a RawValue>,
    #[serde(alias = "timestamp_ms")]
    timestamp_ms: Option<&'a RawValue>,
    /// `offset` and `partition` are accepted and ignored, so that a consumed record can be produced
    /// again as it is.
    #[serde(rename = "offset")]
    _offset: Option<IgnoredAny>,
    #[serde(rename = "partition")]
    _partition: Option<IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct HeaderFields<'a> {
    #[serde(default)]
    name: String,
    #[serde(borrow)]
    value: Option<&'a RawValue>,
    value_base64: Option<&'a RawValue>,
}

/// Appends the records of a JSON array to an encoded message, as its field `number`.
pub(super) fn parse(
    array: &RawValue,
    format: RecordFormat,
    number: u32,
    encoded: &mut Vec<u8>,
) -> Result<(), BrokerError> {
    let mut capacity = PLAIN_RECORDS_MAX;
    let records = elements(array, &mut capacity);
    let records = records.map_err(|message| BrokerError::invalid("records", message))?;
    for (index, record) in records.into_iter().enumerate() {
        let invalid = |message| BrokerError::invalid(format!("records[{index}]"), message);
        let record = parse_record(record, format, &mut capacity).map_err(invalid)?;
        prost::encoding::message::encode(number, &record, encoded);
    }
    Ok(())
}

fn parse_record(
    json: &RawValue,
    format: RecordFormat,
    capacity: &mut usize,
) -> Result<v1::Record, String> {
    use RecordFormat::{Base64, Text};
    let fields: RecordFields<'_> = object(json)?;
    let header = |json| {
        let fields: HeaderFields<'_> = object(json)?;
        let forms = [
            (fields.value, format.for_keys()),
            (fields.value_base64, Base64),
        ];
        Ok(v1::Header {
            name: fields.name,
            value: parse_bytes("headers.value", &forms)?,
        })
    };
    let headers = fields
        .headers
        .map(|it| elements(it, capacity))
        .transpose()?;
    let timestamp_ms = fields
        .timestamp_ms
        .map(|it| it.get().trim_matches('"').parse());
    Ok(v1::Record {
        key: parse_bytes(
            "key",
            &[(fields.key, format.for_keys()), (fields.key_base64, Base64)],
        )?,
        value: parse_bytes(
            "value",
            &[
                (fields.value, format),
                (fields.value_text, Text),
                (fields.value_base64, Base64),
            ],
        )?,
        headers: headers
            .into_iter()
            .flatten()
            .map(header)
            .collect::<Result<_, String>>()?,
        timestamp_ms: timestamp_ms
            .transpose()
            .map_err(|_| "timestampMs must be a whole number")?,
        ..v1::Record::default()
    })
}

/// Parses a JSON object. It checks for the brace itself, because serde would also accept an array
/// of the fields' values.
fn object<'a, T: Deserialize<'a>>(json: &'a RawValue) -> Result<T, String> {
    if !json.get().starts_with('{') {
        return Err(r#"expected an object, such as {"value": "tea"}"#.to_owned());
    }
    serde_json::from_str(json.get()).map_err(|error| without_position(&error))
}

/// Decodes a field that has alternative forms, such as `value` and `valueBase64`. At most one of
/// them may be set.
fn parse_bytes(
    field: &str,
    forms: &[(Option<&RawValue>, RecordFormat)],
) -> Result<Option<Bytes>, String> {
    let mut forms = forms
        .iter()
        .filter_map(|(json, format)| Some(((*json)?.get(), *format)));
    let Some((json, format)) = forms.next() else {
        return Ok(None);
    };
    if forms.next().is_some() {
        return Err(format!("{field} is set in two formats"));
    }
    let text = || {
        serde_json::from_str::<String>(json)
            .map_err(|_| format!("{field} must be a valid string; only ?format=json takes other JSON, as a record's value"))
    };
    Ok(Some(match format {
        RecordFormat::Json => Bytes::copy_from_slice(json.as_bytes()),
        RecordFormat::Text => text()?.into(),
        RecordFormat::Base64 => {
            // Protobuf's JSON mapping also allows URL-safe base64, and base64 without padding.
            let standard = text()?.replace('-', "+").replace('_', "/");
            let decoded = STANDARD_NO_PAD.decode(standard.trim_end_matches('='));
            decoded
                .map_err(|_| {
                    format!("{field} is not base64; for text, add ?format=text to the URL")
                })?
                .into()
        }
    }))
}

/// Returns the elements of a JSON array; `null` counts as an empty array. `capacity` is the number
/// of elements that the request may still have, and is reduced by the number returned.
fn elements<'a>(array: &'a RawValue, capacity: &mut usize) -> Result<Vec<&'a RawValue>, String> {
    struct Elements(usize);

    impl<'a> Visitor<'a> for Elements {
        type Value = Vec<&'a RawValue>;

        fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
            formatter.write_str("an array")
        }

        fn visit_unit<E>(self) -> Result<Self::Value, E> {
            Ok(Vec::new())
        }

        fn visit_seq<A: SeqAccess<'a>>(self, mut array: A) -> Result<Self::Value, A::Error> {
            let mut elements = Vec::new();
            while let Some(element) = array.next_element()? {
                if elements.len() == self.0 {
                    return Err(serde::de::Error::custom(format!(
                        "more than {PLAIN_RECORDS_MAX} records and headers: send fewer at once"
                    )));
                }
                elements.push(element);
            }
            Ok(elements)
        }
    }

    let elements = array.deserialize_any(Elements(*capacity));
    let elements = elements.map_err(|error| without_position(&error))?;
    *capacity -= elements.len();
    Ok(elements)
}

pub(super) struct JsonRecord<'a> {
    pub(super) record: &'a v1::Record,
    pub(super) format: RecordFormat,
}

impl Serialize for JsonRecord<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let record = self.record;
        let key_format = self.format.for_keys();
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("partition", &record.partition)?;
        map.serialize_entry("offset", &record.offset.to_string())?;
        map.serialize_entry("timestampMs", &record.timestamp_ms.map(|it| it.to_string()))?;
        print_bytes(&mut map, "key", record.key.as_deref(), key_format)?;
        print_bytes(&mut map, "value", record.value.as_deref(), self.format)?;
        let headers = record.headers.iter().map(|it| JsonHeader(it, key_format));
        map.serialize_entry("headers", &headers.collect::<Vec<_>>())?;
        map.end()
    }
}

struct JsonHeader<'a>(&'a v1::Header, RecordFormat);

impl Serialize for JsonHeader<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("name", &self.0.name)?;
        print_bytes(&mut map, "value", self.0.value.as_deref(), self.1)?;
        map.end()
    }
}

fn print_bytes<M: SerializeMap>(
    map: &mut M,
    field: &str,
    bytes: Option<&[u8]>,
    format: RecordFormat,
) -> Result<(), M::Error> {
    let Some(bytes) = bytes else {
        return Ok(());
    };
    match (format, std::str::from_utf8(bytes)) {
        (RecordFormat::Base64, _) => map.serialize_entry(field, &STANDARD.encode(bytes)),
        (_, Err(_)) => map.serialize_entry(&format!("{field}Base64"), &STANDARD.encode(bytes)),
        (RecordFormat::Text, Ok(text)) => map.serialize_entry(field, text),
        // Embed the value as JSON only if it would be read back unchanged. A plain `null` would be
        // read as a tombstone, and surrounding white space would be lost.
        (RecordFormat::Json, Ok(text)) => match serde_json::from_str::<Option<&RawValue>>(text) {
            Ok(Some(json)) if json.get() == text && is_portable(text) => {
                map.serialize_entry(field, json)
            }
            _ => map.serialize_entry(&format!("{field}Text"), text),
        },
    }
}
