//! Kafka's wire format, driven by the message definitions.

use bytes::{Buf as _, BufMut as _};
use serde_json::{Value, json};

use crate::schema::{Field, Type, in_version};

/// A struct with this key is encoded with a tagged field that no definition declares.
pub(crate) const UNKNOWN_TAG: &str = "UnknownTag";

#[derive(Clone, Copy)]
pub(crate) struct Codec {
    pub(crate) version: i16,
    pub(crate) is_flexible: bool,
}

impl Codec {
    pub(crate) fn encode_struct(self, fields: &[Field], value: &Value, out: &mut Vec<u8>) {
        let mut tagged = Vec::new();
        for field in in_version(fields, self.version) {
            let value = &value[&field.name];
            match field.tag {
                None => self.encode(field, value, out),
                Some(_) if *value == field.default(self.version) => {}
                Some(tag) => {
                    let mut bytes = Vec::new();
                    self.encode(field, value, &mut bytes);
                    tagged.push((tag, bytes));
                }
            }
        }
        if value.get(UNKNOWN_TAG).is_some() {
            tagged.push((99, vec![1, 2, 3]));
        }
        if self.is_flexible {
            put_varint(out, tagged.len() as u64);
            for (tag, bytes) in tagged {
                put_varint(out, tag.into());
                put_varint(out, bytes.len() as u64);
                out.extend(bytes);
            }
        }
    }

    fn encode(self, field: &Field, value: &Value, out: &mut Vec<u8>) {
        let mut put_length = |length: Option<usize>, width| {
            if self.is_flexible {
                put_varint(out, length.map_or(0, |it| it as u64 + 1))
            } else {
                out.put_int(length.map_or(-1, |it| it as i64), width)
            }
        };
        match field.kind() {
            Type::Bool => out.put_u8(value.as_bool().unwrap().into()),
            Type::Integer { bytes, .. } => out.put_int(value.as_i64().unwrap(), bytes),
            Type::Float => out.put_f64(value.as_f64().unwrap()),
            Type::Uuid => out.extend(from_hex(value.as_str().unwrap())),
            Type::String => {
                put_length(value.as_str().map(str::len), 2);
                out.extend(value.as_str().unwrap_or_default().bytes());
            }
            Type::Bytes => {
                let bytes = value.as_str().map(from_hex);
                put_length(bytes.as_ref().map(Vec::len), 4);
                out.extend(bytes.unwrap_or_default());
            }
            Type::Array(element) => {
                put_length(value.as_array().map(Vec::len), 4);
                for item in value.as_array().into_iter().flatten() {
                    self.encode(&element, item, out);
                }
            }
            Type::Struct if value.is_null() => out.put_i8(-1),
            Type::Struct => {
                if field.nullable_versions.contains(self.version) {
                    out.put_i8(1);
                }
                self.encode_struct(&field.fields, value, out);
            }
        }
    }

    pub(crate) fn decode_struct(self, fields: &[Field], input: &mut &[u8]) -> Value {
        let mut value = json!({});
        for field in in_version(fields, self.version) {
            value[&field.name] = match field.tag {
                None => self.decode(field, input),
                Some(_) => field.default(self.version),
            };
        }
        let tags = self.is_flexible.then(|| get_varint(input));
        for _ in 0..tags.unwrap_or(0) {
            let (tag, length) = (get_varint(input) as u32, get_varint(input));
            let mut bytes = input.split_off(..length).unwrap();
            if let Some(field) = in_version(fields, self.version).find(|it| it.tag == Some(tag)) {
                value[&field.name] = self.decode(field, &mut bytes);
            }
        }
        value
    }

    fn decode(self, field: &Field, input: &mut &[u8]) -> Value {
        let is_nullable = field.nullable_versions.contains(self.version);
        let get_length = |input: &mut &[u8], width| {
            let length = if self.is_flexible {
                get_varint(input).checked_sub(1)
            } else {
                usize::try_from(input.get_int(width)).ok()
            };
            assert!(length.is_some() || is_nullable, "{} is null", field.name);
            length
        };
        let mut take = |width| {
            let length = get_length(input, width)?;
            Some(input.split_off(..length).unwrap())
        };
        match field.kind() {
            Type::String => json!(take(2).map(String::from_utf8_lossy)),
            Type::Bytes => json!(take(4).map(to_hex)),
            Type::Bool => json!(input.get_u8() != 0),
            Type::Integer { bytes, is_signed } if is_signed => json!(input.get_int(bytes)),
            Type::Integer { bytes, .. } => json!(input.get_uint(bytes)),
            Type::Float => json!(input.get_f64()),
            Type::Uuid => json!(to_hex(input.split_off(..16).unwrap())),
            Type::Array(element) => get_length(input, 4).map_or(Value::Null, |length| {
                (0..length).map(|_| self.decode(&element, input)).collect()
            }),
            Type::Struct if is_nullable && input.get_i8() < 0 => Value::Null,
            Type::Struct => self.decode_struct(&field.fields, input),
        }
    }
}

pub(crate) fn put_varint(out: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

fn get_varint(input: &mut &[u8]) -> usize {
    match input.get_u8() {
        last @ ..0x80 => last.into(),
        byte => usize::from(byte & 0x7f) | get_varint(input) << 7,
    }
}

pub(crate) fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

pub(crate) fn from_hex(text: &str) -> Vec<u8> {
    let byte = |at| u8::from_str_radix(&text[at..at + 2], 16).expect(text);
    (0..text.len()).step_by(2).map(byte).collect()
}
