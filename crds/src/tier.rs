//! Tiered storage settings of a cluster.

#![allow(
    unreachable_pub,
    reason = "KubeSchema derives a private copy of each struct"
)]

use std::fmt;

use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::limits::PREFIX_CHARS_MAX;
use crate::settings::{AMOUNT_MAX, TIME};

/// An object storage bucket. Its contents are never deleted with the Cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("self.backend != 's3' || has(self.region) || has(self.endpoint)").message("spec.tier.region is required for backend s3 without endpoint, such as eu-central-1"),
    validation = Rule::new("self.backend == 's3' || !has(self.region)").message("spec.tier.region is for backend s3 only; remove it"),
    validation = Rule::new("self.backend == 's3' || !(has(self.kmsKey) || has(self.storageClass) || has(self.addressing))").message("spec.tier.kmsKey, storageClass and addressing are for backend s3 only; remove them"),
    validation = Rule::new("!has(self.addressing) || self.addressing == 'path' || (!self.bucket.contains('.') && !(has(self.endpoint) && self.endpoint.matches('^https?://([[]|[0-9.]+([:/]|$))')))").message("spec.tier.addressing virtual needs a bucket without `.`, and an endpoint with a host name; use path"),
    validation = Rule::new("!has(self.addressing) || self.addressing == 'path' || !has(self.transferBucket) || !self.transferBucket.contains('.')").message("spec.tier.addressing virtual needs a transferBucket without `.`; use path"),
    validation = Rule::new("self.backend == 'azblob' || !has(self.account)").message("spec.tier.account is for backend azblob only; remove it"),
    validation = Rule::new("self.backend != 'azblob' || has(self.account) || has(self.credentialsSecret)").message("spec.tier.account is required for backend azblob without credentialsSecret: the \
         storage account cannot be determined otherwise")
)]
pub struct TierSpec {
    /// Object storage protocol: `s3` (including MinIO, Ceph, R2 and others), `gcs` or `azblob`.
    pub backend: TierBackend,
    /// Name of the bucket, or of the container for `azblob`. It must already exist.
    #[schemars(
        length(min = 3, max = 222),
        regex(pattern = r"^[a-z0-9][a-z0-9._-]*[a-z0-9]$")
    )]
    pub bucket: String,
    /// A second bucket, for the short-lived objects of topics that replicate through the bucket.
    /// It should have neither versioning nor soft deletion. It uses the same prefix, endpoint,
    /// region, key and credentials. Defaults to `bucket`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(
        length(min = 3, max = 222),
        regex(pattern = r"^[a-z0-9][a-z0-9._-]*[a-z0-9]$")
    )]
    pub transfer_bucket: Option<String>,
    /// Prefix of all object keys, such as `headwater/prod`, without a leading or trailing slash.
    /// Several clusters may share a prefix, because each uses its own keys under it. Defaults to no
    /// prefix.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(
        length(min = 1, max = PREFIX_CHARS_MAX),
        regex(pattern = r"^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+)*$")
    )]
    #[x_kube(validation = Rule::new("!self.split('/').exists(name, name in ['.', '..'])").message("spec.tier.prefix cannot have `.` or `..` between its slashes: object stores do not \
         resolve relative paths"))]
    pub prefix: Option<String>,
    /// URL of the object store, such as `https://minio.example.com:9000`. Defaults to the cloud
    /// provider's endpoint.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(
        length(min = 8, max = 512),
        regex(
            pattern = r"^https?://([A-Za-z0-9.-]+|\[[0-9A-Fa-f:]+\])(:[0-9]{1,5})?(/[A-Za-z0-9._~-]+)*/?$"
        )
    )]
    pub endpoint: Option<String>,
    /// Region of the bucket, such as `eu-central-1`. Valid only for `s3`, where it is required
    /// unless `endpoint` is set. Most servers other than Amazon S3 accept any region.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64), regex(pattern = r"^[A-Za-z0-9-]+$"))]
    pub region: Option<String>,
    /// Id, ARN or alias of the KMS key that encrypts new objects. Valid only for `s3`. Defaults to the
    /// bucket's own encryption.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 2048), regex(pattern = r"^[A-Za-z0-9:/._-]+$"))]
    pub kms_key: Option<String>,
    /// S3 storage class of new segments, such as `INTELLIGENT_TIERING`. Valid only for `s3`. Defaults
    /// to the store's standard class.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64), regex(pattern = r"^[A-Z0-9_-]+$"))]
    #[x_kube(validation = Rule::new("!(self in ['GLACIER', 'DEEP_ARCHIVE'])").message("spec.tier.storageClass must be readable without a restore; use GLACIER_IR if the retention exceeds 90 days, or STANDARD_IA if it exceeds 30"))]
    pub storage_class: Option<String>,
    /// `path` puts the bucket into the path of a request, and `virtual` into its host name. Valid only
    /// for `s3`. Defaults to `path`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 7), regex(pattern = r"^(path|virtual)$"))]
    pub addressing: Option<String>,
    /// Storage account name. Valid only for `azblob`. Defaults to the key `account_name` of the
    /// credentials Secret.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 3, max = 24), regex(pattern = r"^[a-z0-9]+$"))]
    pub account: Option<String>,
    /// Secret that holds the credentials. If unset, the pod's cloud identity is used, such as the
    /// role of its ServiceAccount or node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials_secret: Option<CredentialsSecret>,
    /// Time within which records reach the bucket, at least `10s`. A restore lacks at most the records
    /// of this time. Each partition that takes writes then uploads twice in that time. If unset, a
    /// segment is uploaded only when it reaches its topic's segment size or time.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = AMOUNT_MAX), regex(pattern = TIME))]
    pub recovery_point: Option<String>,
}

/// Object storage protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum TierBackend {
    /// Amazon S3 and compatible stores.
    S3,
    /// Google Cloud Storage.
    Gcs,
    /// Azure Blob Storage.
    Azblob,
}

/// Reference to a Secret in the Cluster's namespace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CredentialsSecret {
    /// Name of the Secret in the Cluster's namespace. Its keys depend on the backend:
    /// `access_key_id`, `secret_access_key` and optionally `session_token` for `s3`;
    /// `credential.json` for `gcs`; `account_key` and, unless `account` is set, `account_name` for
    /// `azblob`.
    #[schemars(
        length(min = 1, max = 253),
        regex(pattern = r"^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$")
    )]
    pub name: String,
}

impl fmt::Display for TierBackend {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            TierBackend::S3 => "s3",
            TierBackend::Gcs => "gcs",
            TierBackend::Azblob => "azblob",
        })
    }
}

impl TierSpec {
    /// Returns the broker's `tier.url`, which contains no credentials.
    pub fn url(&self) -> String {
        self.url_of(&self.bucket)
    }

    /// Returns the broker's `tier.transfer_url`, if there is a second bucket.
    pub fn transfer_url(&self) -> Option<String> {
        self.transfer_bucket.as_deref().map(|it| self.url_of(it))
    }

    fn url_of(&self, bucket: &str) -> String {
        let mut url = format!("{}://{bucket}", self.backend);
        if let Some(prefix) = &self.prefix {
            url.push('/');
            url.push_str(prefix);
        }
        // The schema allows no characters in these values that need escaping in a query string.
        let options = [
            ("region", &self.region),
            ("endpoint", &self.endpoint),
            ("account", &self.account),
            ("kms_key", &self.kms_key),
            ("storage_class", &self.storage_class),
            ("addressing", &self.addressing),
        ];
        let mut separator = '?';
        for (name, value) in options {
            if let Some(value) = value {
                url.push_str(&format!("{separator}{name}={value}"));
                separator = '&';
            }
        }
        url
    }

    /// Returns whether this tier refers to `bucket`, given in the format of [`bucket_of`]. If
    /// `bucket` names no Azure storage account, because the account came from the credentials
    /// Secret, the account is not compared.
    pub fn refers_to(&self, bucket: &str) -> bool {
        let configured = bucket_of(&self.url());
        let without_account = configured.split('?').next();
        configured == bucket || without_account == Some(bucket)
    }

    /// Returns the keys that the credentials Secret must contain.
    pub fn secret_keys(&self) -> &'static [&'static str] {
        match (self.backend, &self.account) {
            (TierBackend::S3, _) => &["access_key_id", "secret_access_key"],
            (TierBackend::Gcs, _) => &["credential.json"],
            (TierBackend::Azblob, None) => &["account_name", "account_key"],
            (TierBackend::Azblob, Some(_)) => &["account_key"],
        }
    }
}

/// Returns the bucket, prefix and account of a broker's `tier.url`, omitting region and endpoint.
pub fn bucket_of(url: &str) -> String {
    let (bucket, options) = url.split_once('?').unwrap_or((url, ""));
    let mut options = options.split('&');
    match options.find(|option| option.starts_with("account=")) {
        Some(account) => format!("{bucket}?{account}"),
        None => bucket.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(yaml: &str, url: &str, keys: &[&str]) {
        let tier: TierSpec = serde_yaml::from_str(yaml).unwrap();
        assert_eq!(tier.url(), url);
        assert_eq!(tier.secret_keys(), keys);
    }

    #[test]
    fn tier_spec_converts_to_the_broker_url() {
        check(
            "{backend: s3, bucket: logs, endpoint: 'https://s3.example.com'}",
            "s3://logs?endpoint=https://s3.example.com",
            &["access_key_id", "secret_access_key"],
        );
        check(
            "{backend: s3, bucket: logs, prefix: a/b, region: us-east-1, endpoint: 'http://minio:9000'}",
            "s3://logs/a/b?region=us-east-1&endpoint=http://minio:9000",
            &["access_key_id", "secret_access_key"],
        );
        check(
            "{backend: s3, bucket: logs, kmsKey: alias/a, storageClass: STANDARD_IA, addressing: virtual}",
            "s3://logs?kms_key=alias/a&storage_class=STANDARD_IA&addressing=virtual",
            &["access_key_id", "secret_access_key"],
        );
        check(
            "{backend: gcs, bucket: logs, prefix: prod}",
            "gcs://logs/prod",
            &["credential.json"],
        );
        check(
            "{backend: azblob, bucket: logs, account: acme, endpoint: 'https://acme.blob.core.windows.net'}",
            "azblob://logs?endpoint=https://acme.blob.core.windows.net&account=acme",
            &["account_key"],
        );
        check(
            "{backend: azblob, bucket: logs}",
            "azblob://logs",
            &["account_name", "account_key"],
        );
    }

    #[test]
    fn tier_matches_its_bucket_regardless_of_region_and_endpoint() {
        let refers_to = |yaml: &str, bucket: &str| {
            let tier: TierSpec = serde_yaml::from_str(yaml).unwrap();
            tier.refers_to(bucket)
        };
        let s3 = "{backend: s3, bucket: logs, prefix: prod, region: us-east-1}";
        assert!(refers_to(s3, "s3://logs/prod"));
        for other in [
            "s3://logs",
            "s3://logs/prod/a",
            "s3://other/prod",
            "gcs://logs/prod",
        ] {
            assert!(!refers_to(s3, other), "{other}");
        }
        let azure =
            "{backend: azblob, bucket: logs, account: acme, endpoint: 'https://a.example.com'}";
        assert!(refers_to(azure, "azblob://logs?account=acme"));
        assert!(
            refers_to(azure, "azblob://logs"),
            "the account was in the Secret"
        );
        assert!(!refers_to(azure, "azblob://logs?account=other"));
        assert!(!refers_to(
            "{backend: azblob, bucket: logs}",
            "azblob://logs?account=acme"
        ));
        let url = "azblob://logs/a?endpoint=https://a.example.com&account=acme";
        assert_eq!(bucket_of(url), "azblob://logs/a?account=acme");
    }
}
