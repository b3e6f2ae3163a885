//! The `User` resource.

#![allow(
    unreachable_pub,
    reason = "KubeSchema derives a private copy of each struct"
)]
#![allow(
    clippy::duplicated_attributes,
    reason = "printer columns share attribute values"
)]

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::{CustomResource, KubeSchema, ResourceExt as _};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::limits::{GRANTS_MAX, NAMES_PER_GRANT_MAX};
use crate::security::{NAME_PATTERN, Quota, Role};
use crate::topic::ClusterRef;

/// The desired state of a user.
#[derive(CustomResource, KubeSchema, Clone, Debug, PartialEq, Serialize, Deserialize)]
#[kube(
    group = "headwater.dev",
    version = "v1alpha1",
    kind = "User",
    namespaced,
    status = "UserStatus",
    derive = "PartialEq",
    shortname = "hwu",
    category = "headwater",
    doc = "An application's login to a Headwater cluster, with permissions in its own namespace. The operator writes its client configuration to a Secret. Deleting the resource ends its sessions.",
    printcolumn(
        name = "Cluster",
        type_ = "string",
        json_path = ".spec.clusterRef.name"
    ),
    printcolumn(name = "Principal", type_ = "string", json_path = ".status.principal"),
    printcolumn(name = "Secret", type_ = "string", json_path = ".status.secretName"),
    printcolumn(
        name = "Ready",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Ready\")].status"
    ),
    printcolumn(
        name = "Reason",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Ready\")].reason"
    ),
    printcolumn(
        name = "Age",
        type_ = "date",
        json_path = ".metadata.creationTimestamp"
    ),
    printcolumn(
        name = "Message",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Ready\")].message",
        priority = 1
    )
)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("!has(self.serviceAccount) || !has(self.passwordSecret)").message("spec.serviceAccount and spec.passwordSecret exclude each other; remove one")
)]
pub struct UserSpec {
    /// The Cluster to log in to. It must have `spec.security`.
    pub cluster_ref: ClusterRef,

    /// The user's permissions, all within its namespace. For a topic of another namespace, that
    /// Topic lists the user in its own `spec.allow`.
    #[schemars(length(max = GRANTS_MAX))]
    pub allow: Vec<UserGrant>,

    /// Logs in with tokens of this ServiceAccount instead of a password. Project them with the
    /// audience `headwater:<namespace>/<cluster>`, for at most 24 hours.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub service_account: Option<String>,

    /// Takes the password from an existing Secret. By default the operator generates one. After a
    /// change, the previous password stays valid for a day.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password_secret: Option<PasswordSecret>,

    /// Name of the Secret that the operator writes. Defaults to the resource's name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: Option<String>,

    /// The user's own limits. Those of its namespace apply as well.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quota: Option<Quota>,
}

impl User {
    /// Returns the namespace and name of the referenced Cluster.
    pub fn cluster(&self) -> (&str, &str) {
        self.spec.cluster_ref.resolve(&self.metadata)
    }

    /// Returns the name under which the brokers know the user.
    pub fn principal(&self) -> String {
        let namespace = self.namespace().unwrap_or_default();
        match &self.spec.service_account {
            Some(account) => format!("sa:{namespace}/{account}"),
            None => format!("{namespace}/{}", self.name_any()),
        }
    }

    /// Returns the name of the Secret with the client configuration.
    pub fn secret_name(&self) -> String {
        let name = self.spec.secret_name.clone();
        name.unwrap_or_else(|| self.name_any())
    }
}

/// A role on topics and groups of the user's namespace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = Rule::new("has(self.topics) || has(self.groups) || has(self.producers)").message("spec.allow: name topics, groups or producers; * stands for all in the namespace")
)]
pub struct UserGrant {
    /// The role.
    pub role: Role,
    /// Topic names without the namespace, or prefixes that end in `*`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = NAMES_PER_GRANT_MAX), inner(length(max = 256), regex(pattern = NAME_PATTERN)))]
    pub topics: Vec<String>,
    /// Group names, or prefixes that end in `*`. `billing` covers that group of the namespace, and
    /// the Kafka group id `<namespace>.billing`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = NAMES_PER_GRANT_MAX), inner(length(max = 256), regex(pattern = NAME_PATTERN)))]
    pub groups: Vec<String>,
    /// Names of named producers, or prefixes that end in `*`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = NAMES_PER_GRANT_MAX), inner(length(max = 256), regex(pattern = NAME_PATTERN)))]
    pub producers: Vec<String>,
}

/// A key of a Secret in the user's namespace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PasswordSecret {
    /// Name of the Secret.
    #[schemars(length(min = 1, max = 253))]
    pub name: String,
    /// The key. Defaults to `password`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub key: Option<String>,
}

/// The most recently observed state of a user.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct UserStatus {
    /// The generation of the spec that this status reflects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// The Ready, Reconciling and Stalled conditions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// The name under which rules and the audit log know the user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub principal: Option<String>,
    /// The Secret with the client configuration.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret_name: Option<String>,
}
