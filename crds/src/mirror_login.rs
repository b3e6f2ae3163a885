//! The logins of a `Mirror` that use temporary credentials.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::limits::MIRROR_TEXT_CHARS_MAX;
use crate::user::PasswordSecret;

/// A login with SASL's OAUTHBEARER. Without TLS, the token is sent unencrypted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SourceOAuth {
    /// The issuer's token endpoint, which must use HTTPS.
    #[schemars(length(max = 2048), regex(pattern = "^https://"))]
    pub token_url: String,
    /// The client's id at the issuer.
    #[schemars(length(min = 1, max = MIRROR_TEXT_CHARS_MAX))]
    pub client_id: String,
    /// The Secret with the client's secret.
    pub client_secret: PasswordSecret,
    /// The scopes to request, separated by spaces.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 2048))]
    pub scope: Option<String>,
    /// SASL extensions, such as `logicalCluster` and `identityPoolId` for Confluent Cloud.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 16))]
    pub extensions: BTreeMap<String, String>,
    /// Secret whose `ca.crt` holds the token endpoint's CAs. Defaults to the public CAs.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub ca_secret: Option<String>,
}

/// A login with SASL's AWS_MSK_IAM. Set either `credentialsSecret` or `useBrokerIdentity`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SourceMskIam {
    /// Secret with `access_key_id`, `secret_access_key` and optionally `session_token`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub credentials_secret: Option<String>,
    /// Signs with the AWS role of the brokers' pods. Brokers do that only for hosts in MSK's domains.
    #[serde(default)]
    pub use_broker_identity: bool,
    /// The cluster's region. Defaults to the one in its host names.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub region: Option<String>,
}
