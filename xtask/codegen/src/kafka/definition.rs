//! Kafka's definition of a message, reduced to the supported versions.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Error, Result, ensure};
use serde::Deserialize;
use serde_json::Value;

/// The definition of a request, a response or an embedded message.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Definition {
    /// The API key, if the message belongs to an API.
    #[serde(default)]
    pub(super) api_key: i16,
    pub(super) name: String,
    pub(super) valid_versions: Versions,
    /// Versions with tagged fields and compact lengths.
    pub(super) flexible_versions: Versions,
    pub(super) fields: Vec<Field>,
    /// Structs that are the type of several fields.
    #[serde(default)]
    pub(super) common_structs: Vec<CommonStruct>,
}

/// A struct that is defined separately from the fields that use it.
#[derive(Deserialize)]
pub(super) struct CommonStruct {
    pub(super) name: String,
    pub(super) fields: Vec<Field>,
}

/// A field of a message, or of a struct in it.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Field {
    pub(super) name: String,
    #[serde(rename = "type")]
    pub(super) kind: String,
    pub(super) versions: Versions,
    #[serde(default)]
    pub(super) nullable_versions: Versions,
    pub(super) tag: Option<u32>,
    #[serde(default)]
    default: Value,
    #[serde(default)]
    pub(super) about: String,
    /// The nested fields, if the field's type is a struct.
    #[serde(default)]
    pub(super) fields: Vec<Field>,
}

/// An inclusive range of versions. Empty if `first` is greater than `last`.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Versions {
    pub(super) first: i16,
    pub(super) last: i16,
}

impl Definition {
    /// Reads a definition and drops the fields that no supported version has.
    pub(super) fn read(path: &Path, supported: Versions) -> Result<Definition> {
        let text = fs::read_to_string(path)?;
        // Kafka's JSON has comments, each on its own line.
        let lines = text
            .lines()
            .filter(|line| !line.trim_start().starts_with("//"));
        let mut definition: Definition = serde_json::from_str(&lines.collect::<String>())?;
        ensure!(
            definition.valid_versions.intersect(supported) == supported,
            "Kafka does not define all supported versions"
        );
        retain_supported(&mut definition.fields, supported);
        for common in &mut definition.common_structs {
            retain_supported(&mut common.fields, supported);
        }
        Ok(definition)
    }

    /// Prefixes the name of each request struct with `Requested` if the response has a struct of
    /// the same name. Both are generated into one module, so the names would collide.
    pub(super) fn rename_structs_shared_with(&mut self, response: &Definition) {
        rename_shared(&mut self.fields, &response.fields);
    }
}

fn rename_shared(fields: &mut [Field], others: &[Field]) {
    for field in fields.iter_mut().filter(|field| !field.fields.is_empty()) {
        if has_kind(others, &field.kind) {
            let name_start = field.kind.rfind(']').map_or(0, |bracket| bracket + 1);
            field.kind.insert_str(name_start, "Requested");
        }
        rename_shared(&mut field.fields, others);
    }
}

fn has_kind(fields: &[Field], kind: &str) -> bool {
    let has = |field: &Field| field.kind == kind || has_kind(&field.fields, kind);
    fields.iter().any(has)
}

/// Retains the fields that exist in a supported version, and narrows their ranges to the supported
/// ones.
fn retain_supported(fields: &mut Vec<Field>, supported: Versions) {
    fields.retain(|field| !field.versions.intersect(supported).is_empty());
    for field in fields {
        field.versions = field.versions.intersect(supported);
        field.nullable_versions = field.nullable_versions.intersect(field.versions);
        retain_supported(&mut field.fields, field.versions);
    }
}

impl Field {
    /// Returns the field's default if it differs from the Rust type's default.
    pub(super) fn default(&self) -> Option<String> {
        let text = match &self.default {
            Value::String(text) => text.clone(),
            Value::Null => return None,
            other => other.to_string(),
        };
        let is_rust_default = matches!(text.as_str(), "" | "0" | "false" | "null");
        (!is_rust_default).then_some(text)
    }
}

impl Versions {
    /// Returns the intersection of two ranges.
    pub(super) fn intersect(self, other: Versions) -> Versions {
        Versions {
            first: self.first.max(other.first),
            last: self.last.min(other.last),
        }
    }

    pub(super) fn is_empty(self) -> bool {
        self.last < self.first
    }
}

impl Default for Versions {
    fn default() -> Self {
        Versions { first: 1, last: 0 }
    }
}

impl TryFrom<String> for Versions {
    type Error = Error;

    /// Parses `none`, `3`, `3-5` or `3+`.
    fn try_from(text: String) -> Result<Versions> {
        if text == "none" {
            return Ok(Versions::default());
        }
        let (first, last) = match text.strip_suffix('+') {
            Some(first) => (first, None),
            None => match text.split_once('-') {
                Some((first, last)) => (first, Some(last)),
                None => (text.as_str(), Some(text.as_str())),
            },
        };
        let read = |number: &str| number.parse().with_context(|| format!("versions {text:?}"));
        Ok(Versions {
            first: read(first)?,
            last: last.map_or(Ok(i16::MAX), read)?,
        })
    }
}
