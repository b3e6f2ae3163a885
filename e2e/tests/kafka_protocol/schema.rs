//! Apache Kafka's message definitions. The broker's own codec is not used, so that its bugs are
//! detected too.

use std::ops::RangeInclusive;

use headwater_e2e::repository;
use serde::Deserialize;
use serde_json::{Value, json};

pub(crate) const NIL_UUID: &str = "00000000000000000000000000000000";

#[derive(Clone, Default, Deserialize)]
#[serde(from = "String")]
pub(crate) struct Versions(Option<RangeInclusive<i16>>);

impl Versions {
    pub(crate) fn contains(&self, version: i16) -> bool {
        self.0.as_ref().is_some_and(|it| it.contains(&version))
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = i16> + use<> {
        self.0.clone().into_iter().flatten()
    }
}

impl From<String> for Versions {
    /// Parses `none`, `3`, `3-5` or `3+`.
    fn from(text: String) -> Versions {
        let range = text.replace('+', "-32767");
        let (first, last) = range.split_once('-').unwrap_or((&range, &range));
        Versions((text != "none").then(|| first.parse().unwrap()..=last.parse().unwrap()))
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Message {
    pub(crate) api_key: i16,
    pub(crate) flexible_versions: Versions,
    pub(crate) fields: Vec<Field>,
    #[serde(default)]
    common_structs: Vec<CommonStruct>,
}

#[derive(Deserialize)]
struct CommonStruct {
    name: String,
    fields: Vec<Field>,
}

#[derive(Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Field {
    pub(crate) name: String,
    #[serde(rename = "type")]
    kind: String,
    pub(crate) versions: Versions,
    #[serde(default)]
    pub(crate) nullable_versions: Versions,
    pub(crate) tag: Option<u32>,
    #[serde(default)]
    default: Value,
    #[serde(default)]
    pub(crate) fields: Vec<Field>,
}

/// In a [`Value`], bytes and UUIDs are hexadecimal strings.
pub(crate) enum Type {
    Bool,
    Integer { bytes: usize, is_signed: bool },
    Float,
    String,
    Bytes,
    Uuid,
    Array(Field),
    Struct,
}

impl Message {
    pub(crate) fn load(name: &str) -> Message {
        let path = repository().join(format!("proto/kafka/definitions/{name}.json"));
        let text = std::fs::read_to_string(path).expect(name);
        let lines = text.lines().filter(|it| !it.trim().starts_with("//"));
        let mut message: Message = serde_json::from_str(&lines.collect::<String>()).expect(name);
        inline(&mut message.fields, &message.common_structs);
        message
    }
}

fn inline(fields: &mut [Field], common: &[CommonStruct]) {
    for field in fields {
        let kind = field.kind.trim_start_matches("[]");
        if let Some(common) = common.iter().find(|it| it.name == kind) {
            field.fields.clone_from(&common.fields);
        }
        inline(&mut field.fields, common);
    }
}

pub(crate) fn in_version(fields: &[Field], version: i16) -> impl Iterator<Item = &Field> {
    fields
        .iter()
        .filter(move |field| field.versions.contains(version))
}

impl Field {
    pub(crate) fn kind(&self) -> Type {
        let integer = |bytes, is_signed| Type::Integer { bytes, is_signed };
        match self.kind.as_str() {
            "bool" => Type::Bool,
            "int8" => integer(1, true),
            "int16" => integer(2, true),
            "uint16" => integer(2, false),
            "int32" => integer(4, true),
            "int64" => integer(8, true),
            "float64" => Type::Float,
            "string" => Type::String,
            "bytes" | "records" => Type::Bytes,
            "uuid" => Type::Uuid,
            other => match other.strip_prefix("[]") {
                Some(element) => Type::Array(Field {
                    kind: element.to_owned(),
                    nullable_versions: Versions::default(),
                    default: Value::Null,
                    ..self.clone()
                }),
                None => Type::Struct,
            },
        }
    }

    pub(crate) fn default(&self, version: i16) -> Value {
        let text = match &self.default {
            Value::String(text) => text.to_lowercase(),
            Value::Null => String::new(),
            other => other.to_string(),
        };
        match self.kind() {
            _ if text == "null" && self.nullable_versions.contains(version) => Value::Null,
            Type::Bool => json!(text == "true"),
            Type::Integer { .. } => json!(match text.strip_prefix("0x") {
                Some(digits) => i64::from_str_radix(digits, 16).unwrap(),
                None => text.parse().unwrap_or(0),
            }),
            Type::Float => json!(0.0),
            Type::String | Type::Bytes => json!(""),
            Type::Uuid => json!(NIL_UUID),
            Type::Array(_) => json!([]),
            Type::Struct => with_defaults(&self.fields, version, &Value::Null),
        }
    }
}

/// A struct with exactly the fields of this version: those of `given`, and defaults for the rest.
pub(crate) fn with_defaults(fields: &[Field], version: i16, given: &Value) -> Value {
    for name in given.as_object().into_iter().flat_map(|it| it.keys()) {
        assert!(fields.iter().any(|it| it.name == *name), "no field {name}");
    }
    let entry = |field: &Field| {
        let nested = |value| with_defaults(&field.fields, version, value);
        let value = match given.get(&field.name) {
            None => field.default(version),
            Some(Value::Array(items)) if !field.fields.is_empty() => {
                items.iter().map(nested).collect()
            }
            Some(value) if value.is_object() => nested(value),
            Some(value) => value.clone(),
        };
        (field.name.clone(), value)
    };
    in_version(fields, version).map(entry).collect()
}
