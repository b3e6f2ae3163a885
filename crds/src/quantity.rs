//! Kubernetes resource quantities for CPU, memory and storage.

use std::borrow::Cow;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

/// A Kubernetes quantity such as `500m`, `2` or `10Gi`. A plain number may be written without
/// quotes; it is kept as text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct Quantity(pub String);

impl Quantity {
    /// Returns the amount in the resource's base unit, bytes or cores, or `None` if the text is not
    /// a quantity that the schema allows. Exact for any realistic disk size.
    pub fn amount(&self) -> Option<f64> {
        headwater_settings::quantity(&self.0)
    }
}

impl fmt::Display for Quantity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Deserializes a string or an integer as a string.
fn number_or_text<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum NumberOrText {
        Number(i64),
        Text(String),
    }
    Ok(match NumberOrText::deserialize(deserializer)? {
        NumberOrText::Number(number) => number.to_string(),
        NumberOrText::Text(text) => text,
    })
}

impl<'de> Deserialize<'de> for Quantity {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Quantity, D::Error> {
        number_or_text(deserializer).map(Quantity)
    }
}

impl JsonSchema for Quantity {
    fn schema_name() -> Cow<'static, str> {
        "Quantity".into()
    }

    fn inline_schema() -> bool {
        true
    }

    /// Uses the API server's pattern for quantities, without the sign, because sizes cannot be
    /// negative.
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "x-kubernetes-int-or-string": true,
            "anyOf": [{"type": "integer"}, {"type": "string"}],
            "pattern": r"^([0-9]+|[0-9]+\.[0-9]+)(([KMGTPE]i)|[numkMGTPE])?$",
        })
    }
}

/// A value in the syntax of the broker configuration. Numbers may be unquoted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct ConfigText(pub String);

impl<'de> Deserialize<'de> for ConfigText {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<ConfigText, D::Error> {
        // Accept any JSON value, because one resource that fails to deserialize would break the
        // watch of all resources. The broker rejects a wrong value later.
        Ok(ConfigText(match Value::deserialize(deserializer)? {
            Value::String(text) => text,
            other => other.to_string(),
        }))
    }
}

impl JsonSchema for ConfigText {
    fn schema_name() -> Cow<'static, str> {
        "ConfigText".into()
    }

    fn inline_schema() -> bool {
        true
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"x-kubernetes-int-or-string": true})
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_compare_across_suffixes() {
        let amount = |text: &str| Quantity(text.to_owned()).amount();
        assert_eq!(amount("1Gi"), amount("1024Mi"));
        assert_eq!(amount("1.5Gi"), amount("1536Mi"));
        assert_eq!(amount("500m"), amount("0.5"));
        assert!(amount("10G") < amount("10Gi"));
        for invalid in ["", "Gi", "1 Gi", "1.2.3", "-1", "ten"] {
            assert_eq!(amount(invalid), None, "{invalid}");
        }
    }
}
