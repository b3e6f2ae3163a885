//! Converts `SecurityOptions`. It holds the newer security settings, which cannot be added to
//! messages that are already released; see ADR 44.

use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::security::{
    ClaimMapping, PrincipalChange, PrincipalName, QuotaKind, Security, SecurityChange,
};
use headwater_proto::v1;

pub(super) fn add_to(
    changes: &mut Vec<SecurityChange>,
    options: v1::SecurityOptions,
) -> Result<(), BrokerError> {
    for mapping in options.claim_mappings {
        let issuer = changes.iter_mut().rev().find_map(|change| match change {
            SecurityChange::SetIssuer(issuer) if issuer.name == mapping.issuer => Some(issuer),
            _ => None,
        });
        let unknown = || {
            BrokerError::invalid(
                "claim_mappings.issuer",
                "the same request must set this issuer",
            )
        };
        *issuer.ok_or_else(unknown)?.claims = ClaimMapping {
            extra_audiences: mapping.extra_audiences,
            audience_claim: mapping.audience_claim,
            name_claim: mapping.name_claim,
        };
    }
    for quota in options.storage_quotas {
        let holder = PrincipalName::parse(&format!("namespace:{}", quota.namespace))?;
        let limit = quota.limit_bytes.map(|it| it.max(0) as u64);
        changes.push(SecurityChange::Principal(
            holder,
            PrincipalChange::SetQuota(QuotaKind::StorageBytes, limit),
        ));
    }
    Ok(())
}

pub(super) fn to_wire(security: &Security, shows_quotas: bool) -> v1::SecurityOptions {
    let issuers = security
        .issuers()
        .filter(|it| *it.claims != ClaimMapping::default());
    let mappings = issuers.map(|it| v1::ClaimMapping {
        issuer: it.name.clone(),
        extra_audiences: it.claims.extra_audiences.clone(),
        audience_claim: it.claims.audience_claim.clone(),
        name_claim: it.claims.name_claim.clone(),
    });
    let quotas = security
        .namespace_quotas(QuotaKind::StorageBytes)
        .filter(|_| shows_quotas);
    let quotas = quotas.map(|(namespace, limit)| v1::StorageQuota {
        namespace: namespace.to_owned(),
        limit_bytes: Some(i64::try_from(limit).unwrap_or(i64::MAX)),
    });
    v1::SecurityOptions {
        claim_mappings: mappings.collect(),
        storage_quotas: quotas.collect(),
    }
}
