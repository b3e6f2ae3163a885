//! A normalized response that can be compared between clusters and runs.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::api::Api;
use crate::schema::{Field, Type, in_version};
use crate::state::Fixture;

/// The fields with non-default values, by path, such as `Topics[0].ErrorCode`.
pub(crate) type Observation = BTreeMap<String, Value>;

/// The `ConfigSource` of a setting that nothing overrides.
const DEFAULT_CONFIG: i64 = 5;

pub(crate) struct Normalizer<'a> {
    pub(crate) api: &'a Api,
    pub(crate) version: i16,
    pub(crate) fixture: &'a Fixture,
    pub(crate) ports: &'a [u16],
}

impl Normalizer<'_> {
    pub(crate) fn normalize(&self, response: &Value) -> Observation {
        self.fields(&self.api.response.fields, response)
    }

    fn fields(&self, fields: &[Field], value: &Value) -> Observation {
        let mut observation = Observation::new();
        for field in in_version(fields, self.version) {
            let value = &value[&field.name];
            // Clients act on the error code. The message is implementation-specific.
            if *value != field.default(self.version) && !field.name.ends_with("ErrorMessage") {
                observation.extend(prefixed(&field.name, self.value(field, value)));
            }
        }
        observation
    }

    fn value(&self, field: &Field, value: &Value) -> Observation {
        let leaf = |value| Observation::from([(String::new(), value)]);
        if let Some(placeholder) = self.fixture.placeholder_of(value) {
            return leaf(json!(placeholder));
        }
        let is_unset = value.is_null() || *value == -1;
        if self.api.spec.varies.contains(&field.name) && !is_unset {
            return leaf(json!("set"));
        }
        match (field.kind(), value) {
            (Type::Struct, _) => prefixed(".", self.fields(&field.fields, value)).collect(),
            (Type::Array(element), Value::Array(items)) if !element.fields.is_empty() => {
                self.structs(&element, items)
            }
            _ if field.name == "Port" => {
                let index = self.ports.iter().position(|port| value == port);
                leaf(index.map_or(value.clone(), |it| json!(format!("of broker {}", it + 1))))
            }
            _ => leaf(value.clone()),
        }
    }

    /// Kafka returns most arrays in hash map order, so elements are indexed by a key, or else
    /// sorted.
    fn structs(&self, element: &Field, items: &[Value]) -> Observation {
        let key = match element.name.as_str() {
            "Configs" | "SupportedFeatures" | "FinalizedFeatures" => Some("Name"),
            "ApiKeys" => Some("ApiKey"),
            _ => None,
        };
        let mut items: Vec<_> = items
            .iter()
            .filter(|item| self.belongs_to_case(item))
            .map(|it| self.fields(&element.fields, it))
            .collect();
        items.sort_by_key(|item| json!(item).to_string());
        let mut observation = Observation::new();
        if key.is_none() && !items.is_empty() {
            observation.insert(".length".to_owned(), json!(items.len()));
        }
        for (index, mut item) in items.into_iter().enumerate() {
            let name = key.map_or(json!(index), |key| item.remove(key).unwrap_or(json!(0)));
            let name = name.to_string().replace('"', "");
            observation.extend(prefixed(&format!("[{name}]."), item));
        }
        observation
    }

    fn is_foreign_user(&self, name: &Value) -> bool {
        name.as_str().is_some_and(|it| it.starts_with("user-"))
            && self.fixture.placeholder_of(name).is_none()
    }

    fn belongs_to_case(&self, item: &Value) -> bool {
        match self.api.name.as_str() {
            "ListGroups" => self.fixture.placeholder_of(&item["GroupId"]).is_some(),
            "ListConfigResources" if item["ResourceType"] == 32 => {
                self.fixture.placeholder_of(&item["ResourceName"]).is_some()
            }
            "ListTransactions" => self
                .fixture
                .placeholder_of(&item["TransactionalId"])
                .is_some(),
            // Omit settings that have their default value. The DescribeConfigs cases compare those.
            "CreateTopics" => item["ConfigSource"] != DEFAULT_CONFIG,
            "DescribeUserScramCredentials" => !self.is_foreign_user(&item["User"]),
            "DescribeClientQuotas" => !self.is_foreign_user(&item["Entity"][0]["EntityName"]),
            _ => true,
        }
    }
}

pub(crate) fn prefixed(
    prefix: &str,
    observation: Observation,
) -> impl Iterator<Item = (String, Value)> {
    observation
        .into_iter()
        .map(move |(path, value)| (format!("{prefix}{path}"), value))
}
