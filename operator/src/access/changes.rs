//! Pure translation of specs to the brokers' security changes.

use headwater_auth::{ITERATIONS, Mechanism, SALT_BYTES, Verifier};
use headwater_crds::{ClusterGrant, ConfigText, Quota, Role, SecuritySpec, Topic, User};
use headwater_proto::v1::security_change::Change;
use headwater_proto::v1::{self, QuotaKind, ResourceKind, SecurityChange};
use kube::ResourceExt as _;
use sha2::{Digest as _, Sha256};

/// Time for which a User's previous password stays valid.
const KEEP_PREVIOUS_MS: i64 = 24 * 3_600_000;

pub(crate) fn change(principal: &str, change: Change) -> SecurityChange {
    SecurityChange {
        principal: principal.to_owned(),
        change: Some(change),
    }
}

/// `pattern` is a name, or a prefix followed by `*`.
fn allow(
    principal: &str,
    role: Role,
    kind: ResourceKind,
    namespace: &str,
    pattern: &str,
) -> SecurityChange {
    let role = match role {
        Role::View => v1::Role::View,
        Role::Produce => v1::Role::Produce,
        Role::Consume => v1::Role::Consume,
        Role::Admin => v1::Role::Admin,
    };
    let prefix = pattern.strip_suffix('*');
    let rule = v1::Rule {
        kind: kind.into(),
        namespace: namespace.to_owned(),
        name: prefix.unwrap_or(pattern).to_owned(),
        prefix: prefix.is_some(),
        role: role.into(),
        ..v1::Rule::default()
    };
    change(principal, Change::AddRule(rule))
}

/// Kafka's group ids and transactional ids have no namespace, so the groups and producers of a
/// namespace include the ids that start with `<namespace>.`.
fn allow_in_namespace(
    principal: &str,
    role: Role,
    kind: ResourceKind,
    namespace: &str,
    pattern: &str,
) -> Vec<SecurityChange> {
    let mut changes = vec![allow(principal, role, kind, namespace, pattern)];
    if kind != ResourceKind::Topic && !namespace.is_empty() {
        let prefix = format!("{namespace}.");
        let id = format!(
            "{prefix}{}",
            pattern.strip_prefix(&prefix).unwrap_or(pattern)
        );
        changes.push(allow(principal, role, kind, "", &id));
    }
    changes
}

pub(crate) fn of_cluster_grant(grant: &ClusterGrant) -> Vec<SecurityChange> {
    let topics = grant
        .topics
        .iter()
        .map(|it| (ResourceKind::Topic, it.as_str()));
    let groups = grant
        .groups
        .iter()
        .map(|it| (ResourceKind::Group, it.as_str()));
    let mut resources: Vec<(ResourceKind, &str)> = topics.chain(groups).collect();
    if resources.is_empty() {
        let kinds = [
            ResourceKind::Topic,
            ResourceKind::Group,
            ResourceKind::Producer,
        ];
        let cluster = grant.namespace.is_none().then_some(ResourceKind::Cluster);
        resources.extend(kinds.into_iter().chain(cluster).map(|kind| (kind, "*")));
    }
    let namespace = grant.namespace.as_deref().unwrap_or_default();
    let allow = |(kind, pattern)| {
        allow_in_namespace(&grant.principal, grant.role, kind, namespace, pattern)
    };
    resources.into_iter().flat_map(allow).collect()
}

/// Returns the issuers, rules and quotas of `spec.security`.
pub(crate) fn of_cluster(spec: &SecuritySpec) -> Result<Vec<SecurityChange>, String> {
    let mut changes: Vec<SecurityChange> = spec.allow.iter().flat_map(of_cluster_grant).collect();
    for issuer in &spec.issuers {
        let issuer = v1::Issuer {
            name: issuer.name.clone(),
            kind: v1::IssuerKind::Oidc.into(),
            url: issuer.url.clone(),
            audience: issuer.audience.clone(),
            groups_claim: issuer.groups_claim.clone().unwrap_or_default(),
            ca: issuer.ca.clone().unwrap_or_default(),
            ..v1::Issuer::default()
        };
        changes.push(change("", Change::SetIssuer(issuer)));
    }
    for quota in &spec.quotas {
        let of_namespace = quota.namespace.as_ref().map(|it| format!("namespace:{it}"));
        let principal = of_namespace.or(quota.principal.clone()).unwrap_or_default();
        changes.extend(of_quota(
            "spec.security.quotas",
            &principal,
            &quota.limits,
            quota.partitions,
        )?);
    }
    Ok(changes)
}

/// Returns the claim mappings and the storage quotas of `spec.security`.
pub(crate) fn options_of_cluster(spec: &SecuritySpec) -> Result<v1::SecurityOptions, String> {
    let issuers = spec.issuers.iter().filter(|it| {
        !it.extra_audiences.is_empty() || it.audience_claim.is_some() || it.name_claim.is_some()
    });
    let mappings = issuers.map(|it| v1::ClaimMapping {
        issuer: it.name.clone(),
        extra_audiences: it.extra_audiences.clone(),
        audience_claim: it.audience_claim.clone().unwrap_or_default(),
        name_claim: it.name_claim.clone().unwrap_or_default(),
    });
    let quotas = spec
        .quotas
        .iter()
        .filter_map(|it| it.namespace.clone().zip(it.storage.as_ref()));
    let quotas = quotas.map(|(namespace, size)| {
        let limit_bytes = Some(parse_size("spec.security.quotas", size)?);
        Ok(v1::StorageQuota {
            namespace,
            limit_bytes,
        })
    });
    Ok(v1::SecurityOptions {
        claim_mappings: mappings.collect(),
        storage_quotas: quotas.collect::<Result<_, String>>()?,
    })
}

fn parse_size(field: &str, ConfigText(text): &ConfigText) -> Result<i64, String> {
    match headwater_settings::parse_size(text) {
        Ok(bytes) => Ok(i64::try_from(bytes).unwrap_or(i64::MAX)),
        Err(problem) => Err(format!("{field}: `{text}` {problem}")),
    }
}

fn of_quota(
    field: &str,
    principal: &str,
    quota: &Quota,
    partitions: Option<i64>,
) -> Result<Vec<SecurityChange>, String> {
    let size = |text: &ConfigText| parse_size(field, text);
    let limits = [
        (
            QuotaKind::ProduceBytes,
            quota
                .produce_bytes_per_second
                .as_ref()
                .map(size)
                .transpose()?,
        ),
        (
            QuotaKind::ConsumeBytes,
            quota
                .consume_bytes_per_second
                .as_ref()
                .map(size)
                .transpose()?,
        ),
        (QuotaKind::Requests, quota.requests_per_second),
        (QuotaKind::Connections, quota.connections),
        (QuotaKind::Partitions, partitions),
    ];
    let set = |(kind, limit): (QuotaKind, Option<i64>)| {
        let quota = v1::Quota {
            kind: kind.into(),
            limit: Some(limit?),
        };
        Some(change(principal, Change::SetQuota(quota)))
    };
    Ok(limits.into_iter().filter_map(set).collect())
}

pub(crate) fn of_topic(topic: &Topic) -> Vec<SecurityChange> {
    let (namespace, name) = topic.names();
    let grants = topic.spec.allow.iter();
    grants
        .map(|it| allow(&it.principal, it.role, ResourceKind::Topic, namespace, name))
        .collect()
}

pub(crate) fn of_user(user: &User) -> Result<Vec<SecurityChange>, String> {
    let (principal, namespace) = (user.principal(), user.namespace().unwrap_or_default());
    let quota = user.spec.quota.clone().unwrap_or_default();
    let mut changes = of_quota("spec.quota", &principal, &quota, None)?;
    for grant in &user.spec.allow {
        for (kind, patterns) in [
            (ResourceKind::Topic, &grant.topics),
            (ResourceKind::Group, &grant.groups),
            (ResourceKind::Producer, &grant.producers),
        ] {
            for pattern in patterns {
                changes.extend(allow_in_namespace(
                    &principal, grant.role, kind, &namespace, pattern,
                ));
            }
        }
    }
    Ok(changes)
}

/// The salt derives from the UID. A repeated declaration thus changes nothing, the previous password
/// can stay valid, and a recreated User inherits no password.
pub(crate) fn of_password(user: &User, password: &str) -> SecurityChange {
    let digest = Sha256::digest(user.uid().unwrap_or_default());
    let (salt, iterations) = (&digest[..SALT_BYTES], *ITERATIONS.start());
    let verifier = |mechanism: Mechanism| {
        let derived = Verifier::derive(mechanism, password.as_bytes(), salt, iterations);
        v1::ScramVerifier {
            mechanism: mechanism as i32,
            iterations: iterations as i32,
            salt: derived.salt.into(),
            stored_key: derived.stored_key.into(),
            server_key: derived.server_key.into(),
        }
    };
    let set = v1::SetPassword {
        verifiers: Mechanism::ALL.map(verifier).into(),
        keep_previous_ms: KEEP_PREVIOUS_MS,
    };
    change(&user.principal(), Change::SetPassword(set))
}
