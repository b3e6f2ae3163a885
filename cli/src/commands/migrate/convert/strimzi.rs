//! Strimzi's resources in `v1` and `v1beta2`. Topics and ACLs reject unknown fields, because a
//! misspelled one could shorten a retention or widen a grant.

use std::collections::BTreeMap;
use std::fmt;

use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::{Value, json};

const GROUP: &str = "kafka.strimzi.io/";
const VERSIONS: [&str; 2] = ["v1", "v1beta2"];

pub(super) type Config = BTreeMap<String, Value>;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Resource {
    api_version: String,
    pub(super) kind: String,
    pub(super) metadata: Metadata,
    spec: Option<Value>,
    #[serde(default)]
    pub(super) status: Value,
}

#[derive(Deserialize)]
pub(super) struct Metadata {
    pub(super) name: String,
    pub(super) namespace: Option<String>,
    #[serde(default)]
    labels: Value,
    #[serde(default)]
    annotations: Value,
    generation: Option<u64>,
}

impl Resource {
    pub(super) fn spec<T: DeserializeOwned>(&self) -> Result<T, String> {
        if !VERSIONS.contains(&self.api_version.trim_start_matches(GROUP)) {
            return Err(format!(
                "apiVersion is {:?}; export it as {}",
                self.api_version,
                VERSIONS.join(" or ")
            ));
        }
        let spec = self.spec.clone().unwrap_or(json!({}));
        serde_json::from_value(spec).map_err(|error| format!("spec: {error}"))
    }

    pub(super) fn is_paused(&self) -> bool {
        self.is_annotated("strimzi.io/pause-reconciliation", true)
    }

    /// Returns the reason why Strimzi may not have applied the spec to Kafka.
    pub(super) fn unapplied_cause(&self) -> Option<&'static str> {
        let observed = self.status["observedGeneration"].as_u64();
        let mut conditions = self.status["conditions"].as_array().into_iter().flatten();
        let has_failed = |condition: &Value| match condition["type"].as_str() {
            Some("Ready") => condition["status"] == "False",
            Some("NotReady") => condition["status"] == "True",
            _ => false,
        };
        if self.is_paused() {
            Some("strimzi.io/pause-reconciliation is set")
        } else if self.is_annotated("strimzi.io/managed", false) {
            Some("it is unmanaged")
        } else if observed.is_some() && observed < self.metadata.generation {
            Some("Strimzi has not seen its last change")
        } else if conditions.any(has_failed) {
            Some("it is not ready")
        } else {
            None
        }
    }

    fn is_annotated(&self, key: &str, expected: bool) -> bool {
        match &self.metadata.annotations[key] {
            Value::String(text) => text.eq_ignore_ascii_case(&expected.to_string()),
            other => *other == expected,
        }
    }

    pub(super) fn cluster(&self) -> Option<&str> {
        match self.kind.as_str() {
            "Kafka" => Some(&self.metadata.name),
            "KafkaTopic" | "KafkaUser" => self.metadata.labels["strimzi.io/cluster"].as_str(),
            _ => None,
        }
    }
}

impl fmt::Display for Resource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} {}",
            self.kind.escape_debug(),
            self.metadata.name.escape_debug()
        )
    }
}

/// Returns Strimzi's resources in a file, also those in lists, and skips all others.
pub(super) fn parse(bytes: &[u8]) -> Result<Vec<Resource>, String> {
    // Decode by the byte order mark, if there is one. PowerShell writes redirected output as
    // UTF-16.
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    if is_malformed {
        return Err("it is not text; save it as UTF-8".to_owned());
    }
    let mut resources = Vec::new();
    for document in serde_yaml::Deserializer::from_str(&text) {
        let mut yaml = serde_yaml::Value::deserialize(document).map_err(|it| it.to_string())?;
        yaml.apply_merge().map_err(|it| it.to_string())?;
        let document = serde_json::to_value(yaml).map_err(|it| it.to_string())?;
        let items = document["items"]
            .as_array()
            .map_or(std::slice::from_ref(&document), Vec::as_slice);
        for item in items {
            if item["apiVersion"]
                .as_str()
                .is_some_and(|it| it.starts_with(GROUP))
            {
                let number = resources.len() + 1;
                resources.push(
                    Resource::deserialize(item)
                        .map_err(|error| format!("resource {number}: {error}"))?,
                );
            }
        }
    }
    Ok(resources)
}

#[derive(Deserialize)]
pub(super) struct KafkaSpec {
    pub(super) kafka: Kafka,
    #[serde(flatten)]
    pub(super) others: Config,
}

#[derive(Deserialize)]
pub(super) struct Kafka {
    pub(super) version: Option<String>,
    pub(super) config: Option<Config>,
    #[serde(default)]
    pub(super) authorization: Value,
    #[serde(default)]
    pub(super) listeners: Vec<Value>,
    #[serde(flatten)]
    pub(super) others: Config,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct TopicSpec {
    pub(super) topic_name: Option<String>,
    pub(super) partitions: Option<i64>,
    pub(super) replicas: Option<i64>,
    pub(super) config: Option<Config>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct UserSpec {
    pub(super) authentication: Option<Authentication>,
    pub(super) authorization: Option<Authorization>,
    pub(super) quotas: Option<Config>,
    pub(super) template: Option<IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(tag = "type")]
pub(super) enum Authentication {
    #[serde(rename = "scram-sha-512")]
    Password {},
    #[serde(rename = "tls", alias = "tls-external")]
    Certificate {},
}

#[derive(Deserialize)]
pub(super) struct Authorization {
    pub(super) acls: Vec<Acl>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Acl {
    #[serde(rename = "type", default)]
    pub(super) effect: Effect,
    pub(super) resource: AclResource,
    pub(super) host: Option<String>,
    /// A single operation. Only `v1beta2` has this field.
    pub(super) operation: Option<Operation>,
    pub(super) operations: Option<Vec<Operation>>,
}

/// Whether an ACL allows or denies. `Deny` is declared first, so that deny rules sort first.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Effect {
    Deny,
    #[default]
    Allow,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct AclResource {
    #[serde(rename = "type")]
    pub(super) kind: ResourceType,
    pub(super) name: Option<String>,
    pub(super) pattern_type: Option<PatternType>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum ResourceType {
    Topic,
    Group,
    TransactionalId,
    Cluster,
}

#[derive(PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum PatternType {
    Literal,
    Prefix,
}

/// An operation in an ACL. It serializes to the name of the same action in `headwater user`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize, serde::Serialize)]
#[serde(rename_all(serialize = "kebab-case"))]
pub(super) enum Operation {
    All,
    Read,
    Write,
    Create,
    Delete,
    Alter,
    Describe,
    ClusterAction,
    DescribeConfigs,
    AlterConfigs,
    IdempotentWrite,
}
