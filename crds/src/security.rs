//! The security settings of a `Cluster`, and the types that `User` and `Topic` share with them.

#![allow(
    unreachable_pub,
    reason = "KubeSchema derives a private copy of each struct"
)]

use std::collections::BTreeMap;

use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::cluster::ServiceType;
use crate::limits::{GRANTS_MAX, ISSUERS_MAX, NAMES_PER_GRANT_MAX, QUOTAS_MAX};
use crate::quantity::ConfigText;
use crate::settings::{AMOUNT_MAX, SIZE};

/// A name, or a prefix followed by `*`.
pub(crate) const NAME_PATTERN: &str = r"^([^*]+|[^*]*\*)$";
pub(crate) const HOST_AND_PORT: &str = r"^([-A-Za-z0-9.]+|\[[0-9A-Fa-f:]+\]):[1-9][0-9]{0,4}$";
const DNS_LABEL: &str = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$";

/// Encryption, logins and permissions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SecuritySpec {
    /// `Required`, the default, rejects clients without a login. `Optional` lets them do all that no
    /// rule denies, while applications move over. Changing it restarts no broker.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub login: Option<Login>,
    /// Certificates. By default the operator runs a CA of its own. A new certificate restarts no
    /// broker.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<TlsSpec>,
    /// OpenID Connect providers whose tokens log in. ServiceAccount tokens need no entry.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = ISSUERS_MAX), extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub issuers: Vec<IssuerSpec>,
    /// Permissions beyond those that Users and Topics may declare.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = GRANTS_MAX))]
    pub allow: Vec<ClusterGrant>,
    /// Quotas of principals and namespaces.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = QUOTAS_MAX))]
    pub quotas: Vec<ClusterQuota>,
}

/// Whether clients must log in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Login {
    /// Clients without a login are served.
    Optional,
    /// Clients without a login are rejected.
    Required,
}

/// Secrets with certificates, in the form that cert-manager writes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TlsSpec {
    /// Secret with the brokers' `tls.crt`, `tls.key` and `ca.crt`. The certificate must be valid for
    /// `<cluster>.<namespace>.svc` and `*.<cluster>-brokers.<namespace>.svc`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub secret: Option<String>,
    /// Secret whose `ca.crt` holds the CAs of client certificates. Turns on logins by certificate.
    /// Changing the name restarts the brokers.
    #[serde(rename = "clientCASecret", skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub client_ca_secret: Option<String>,
}

/// An OpenID Connect provider.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct IssuerSpec {
    /// Part of its principals: `oidc:<name>/<sub>` and `group:<name>/<group>`.
    #[schemars(length(min = 1, max = 63), regex(pattern = DNS_LABEL))]
    pub name: String,
    /// The exact `iss` claim of its tokens. The brokers discover its keys there.
    #[schemars(length(max = 512), regex(pattern = "^https://"))]
    pub url: String,
    /// A required value of the `aud` claim.
    #[schemars(length(min = 1, max = 512))]
    pub audience: String,
    /// Further values that are accepted in place of `audience`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 63), inner(length(min = 1, max = 512)))]
    pub extra_audiences: Vec<String>,
    /// The claim that holds the audience in place of `aud`, such as `client_id`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub audience_claim: Option<String>,
    /// The claim that names the principal in place of `sub`, such as `email`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub name_claim: Option<String>,
    /// The claim that lists a token's groups, such as `groups` or `realm_access.roles`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub groups_claim: Option<String>,
    /// PEM certificates of the provider's CA, if it is a private one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 16384))]
    pub ca: Option<String>,
}

/// A set of actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// See state and settings.
    View,
    /// View and write.
    Produce,
    /// View and read.
    Consume,
    /// All actions.
    Admin,
}

/// Gives a principal a role. Without topics and groups, the role applies to all of `namespace`, or
/// else to the whole cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ClusterGrant {
    /// Such as `shop/billing` for a User, `sa:shop/billing`, `oidc:corp/<sub>`, `group:corp/platform`,
    /// `cert:<name>`, or `*` for every client.
    #[schemars(length(min = 1, max = 300))]
    pub principal: String,
    /// The role.
    pub role: Role,
    /// Namespace of the topics and groups. If unset, they have the names that Kafka clients see.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63), regex(pattern = DNS_LABEL))]
    pub namespace: Option<String>,
    /// Topic names, or prefixes that end in `*`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = NAMES_PER_GRANT_MAX), inner(length(max = 256), regex(pattern = NAME_PATTERN)))]
    pub topics: Vec<String>,
    /// Group names, or prefixes that end in `*`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = NAMES_PER_GRANT_MAX), inner(length(max = 256), regex(pattern = NAME_PATTERN)))]
    pub groups: Vec<String>,
}

/// Gives a principal, usually of another namespace, a role on one topic.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TopicGrant {
    /// Such as `bank/audit` for a User, or `sa:bank/audit` for one with a ServiceAccount.
    #[schemars(length(min = 1, max = 300))]
    pub principal: String,
    /// The role.
    pub role: Role,
}

/// Limits on each broker. A client that exceeds a rate is delayed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Quota {
    /// Produced bytes per second, such as `10Mi`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("maxLength" = AMOUNT_MAX, "pattern" = SIZE))]
    pub produce_bytes_per_second: Option<ConfigText>,
    /// Consumed bytes per second, such as `10Mi`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("maxLength" = AMOUNT_MAX, "pattern" = SIZE))]
    pub consume_bytes_per_second: Option<ConfigText>,
    /// Requests per second.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub requests_per_second: Option<i64>,
    /// Open connections.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub connections: Option<i64>,
}

/// The quota of a principal, or the one that all Users of a namespace share.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[x_kube(
    validation = Rule::new("has(self.principal) != has(self.__namespace__)").message("spec.security.quotas: set either principal or namespace"),
    validation = Rule::new("!has(self.partitions) || has(self.__namespace__)").message("spec.security.quotas: partitions needs namespace"),
    validation = Rule::new("!has(self.storage) || has(self.__namespace__)").message("spec.security.quotas: storage needs namespace")
)]
pub struct ClusterQuota {
    /// A principal, or `*` for each one that has no quota of its own.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 300))]
    pub principal: Option<String>,
    /// A namespace.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63), regex(pattern = DNS_LABEL))]
    pub namespace: Option<String>,
    /// The limits on each broker.
    #[serde(flatten)]
    pub limits: Quota,
    /// Partitions of all topics in the namespace.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub partitions: Option<i64>,
    /// Size of the namespace's logs on each broker's disk, such as `50Gi`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("maxLength" = AMOUNT_MAX, "pattern" = SIZE))]
    pub storage: Option<ConfigText>,
}

/// One address for gRPC and Kafka clients outside Kubernetes. It always needs TLS and a login.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExternalSpec {
    /// Type of the Service `<cluster>-external`. Use `ClusterIP` behind a gateway that passes TLS
    /// through.
    #[serde(rename = "type")]
    pub service_type: ServiceType,
    /// The `host:port` that clients connect to. It is also the port of the Service, and for a
    /// `NodePort` the port on the nodes. Changing it restarts the brokers.
    #[schemars(
        length(max = 260),
        regex(pattern = HOST_AND_PORT)
    )]
    pub address: String,
    /// Secret with a `tls.crt` and `tls.key` for this address, such as those of a public CA. Defaults
    /// to the brokers' certificate. Its `ca.crt`, if any, is added to the Secrets of Users.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub tls_secret: Option<String>,
    /// Annotations for the Service, such as those that configure a cloud load balancer.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub annotations: BTreeMap<String, String>,
}

impl ExternalSpec {
    /// Returns the host, without brackets, and the port. `None` if the port is out of range.
    pub fn host_and_port(&self) -> Option<(&str, u16)> {
        let (host, port) = self.address.rsplit_once(':')?;
        Some((host.trim_matches(['[', ']']), port.parse().ok()?))
    }
}
