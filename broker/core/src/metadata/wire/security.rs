//! The persisted form of accounts, issuers and their changes.

use std::collections::BTreeMap;
use std::mem::take;

use headwater_auth::{Algorithm, Mechanism, PublicKey, Verifier};
use headwater_conversions::{enumeration, message, values};

use super::{Proto, WireError, malformed, parsed};
use crate::pb::metadata as pb;
use crate::pb::metadata::security_change::Change;
use crate::security::{
    Account, Action, ClaimMapping, Issuer, IssuerKind, LoginMode, Owner, Password, PrincipalChange,
    PrincipalName, QuotaKind, ResourceKind, Rule, SecurityChange,
};

/// Implements the conversions for enums that are stored as their discriminants.
macro_rules! numbered {
    ($($domain:ident: $what:literal,)*) => {
        values! {$(
            $domain => i32: |value| *value as i32,
                |number| $domain::from_number(number).ok_or_else(|| malformed($what, number));
        )*}
    };
}

numbered! {
    Action: "action",
    IssuerKind: "issuer kind",
    Mechanism: "mechanism",
    QuotaKind: "quota kind",
    ResourceKind: "resource kind",
}

values! {
    PrincipalName => String: ToString::to_string, |text| parsed(PrincipalName::parse(&text));
    Owner => String: |owner| owner.as_str().to_owned(), |text| Ok(Owner::from_text(&text));
    Algorithm => String: |algorithm| algorithm.name().to_owned(),
        |name| Algorithm::from_name(&name).ok_or_else(|| malformed("algorithm", name));
    (Rule, Owner) => pb::Rule: |(rule, owner)| pb::Rule { owner: owner.to_proto(), ..rule.to_proto() },
        |mut message| {
            let owner = Owner::from_proto(take(&mut message.owner))?;
            Ok((Rule::from_proto(message)?, owner))
        };
    Box<ClaimMapping> => (Vec<String>, String, String):
        |claims| (claims.extra_audiences.clone(), claims.audience_claim.clone(), claims.name_claim.clone()),
        |(extra_audiences, audience_claim, name_claim)| {
            Ok(Box::new(ClaimMapping { extra_audiences, audience_claim, name_claim }))
        };
}

enumeration!(LoginMode => LoginMode, "login mode" {
    NeverRequired => NeverRequired,
    Required => Required,
    Reopened => Reopened,
});

message!(Account => Account { password => password, rules => rules, quotas => quotas },
    skip: principal, check: check_rule_order);

impl From<(&PrincipalName, &Account)> for pb::Account {
    fn from((name, account): (&PrincipalName, &Account)) -> pb::Account {
        pb::Account {
            principal: name.to_proto(),
            ..account.to_proto()
        }
    }
}

/// Lookups rely on sorted rules, and could miss a deny rule that is out of order.
fn check_rule_order(account: &Account) -> Result<(), WireError> {
    if !account.rules.is_sorted() {
        return Err(malformed("the order of rules", "wrong"));
    }
    Ok(())
}

impl Proto<Vec<pb::Quota>> for BTreeMap<QuotaKind, (u64, Owner)> {
    fn to_proto(&self) -> Vec<pb::Quota> {
        let encode = |(kind, (limit, owner)): (&QuotaKind, &(u64, Owner))| pb::Quota {
            kind: kind.to_proto(),
            limit: Some(*limit),
            owner: owner.to_proto(),
        };
        self.iter().map(encode).collect()
    }

    fn from_proto(quotas: Vec<pb::Quota>) -> Result<Self, WireError> {
        let decode = |pb::Quota { kind, limit, owner }| {
            let limit = limit.ok_or_else(|| malformed("quota limit", "absent"))?;
            Ok((
                QuotaKind::from_proto(kind)?,
                (limit, Owner::from_proto(owner)?),
            ))
        };
        quotas.into_iter().map(decode).collect()
    }
}

message!(Password => Password {
    verifiers => verifiers,
    previous => previous,
    previous_until_ms => previous_until_ms,
    owner => owner,
});

message!(Verifier => Verifier {
    mechanism => mechanism,
    iterations => iterations,
    salt => salt,
    stored_key => stored_key,
    server_key => server_key,
});

message!(Rule => Rule {
    kind => kind,
    namespace => namespace,
    name => name,
    is_prefix => prefix,
    action => action,
    is_deny => deny,
}, skip: owner);

message!(PublicKey => PublicKey { id => id, algorithm => algorithm, key => key, exponent => exponent });

message!(Issuer => Issuer {
    name => name,
    kind => kind,
    url => url,
    audience => audience,
    groups_claim => groups_claim,
    claims => (extra_audiences, audience_claim, name_claim),
    ca => ca,
    keys => keys,
    keys_time_ms => keys_time_ms,
    owner => owner,
});

// This conversion is written by hand, because one `oneof` holds the cases of two enums, which the
// conversion macros cannot express.
impl Proto<pb::SecurityChange> for SecurityChange {
    fn to_proto(&self) -> pb::SecurityChange {
        let (principal, change) = match self {
            SecurityChange::Principal(name, change) => (name.as_str(), change.into()),
            SecurityChange::RequireLogin(is_required) => ("", Change::RequireLogin(*is_required)),
            SecurityChange::SetIssuer(issuer) => ("", Change::SetIssuer(issuer.to_proto())),
            SecurityChange::DeleteIssuer(name) => ("", Change::DeleteIssuer(name.clone())),
            SecurityChange::SetIssuerKeys { name, url, keys } => {
                let issuer = pb::Issuer {
                    name: name.clone(),
                    url: url.clone(),
                    keys: keys.to_proto(),
                    ..pb::Issuer::default()
                };
                ("", Change::SetIssuerKeys(issuer))
            }
        };
        pb::SecurityChange {
            principal: principal.to_owned(),
            change: Some(change),
        }
    }

    fn from_proto(message: pb::SecurityChange) -> Result<SecurityChange, WireError> {
        let pb::SecurityChange { principal, change } = message;
        let change = match change.ok_or_else(|| malformed("security change", "unknown"))? {
            Change::RequireLogin(is_required) => return Ok(Self::RequireLogin(is_required)),
            Change::SetIssuer(issuer) => return Ok(Self::SetIssuer(Proto::from_proto(issuer)?)),
            Change::DeleteIssuer(name) => return Ok(Self::DeleteIssuer(name)),
            Change::SetIssuerKeys(issuer) => {
                let name = issuer.name;
                let url = issuer.url;
                let keys = Proto::from_proto(issuer.keys)?;
                return Ok(Self::SetIssuerKeys { name, url, keys });
            }
            Change::SetPassword(set) => PrincipalChange::SetPassword {
                verifiers: Proto::from_proto(set.verifiers)?,
                keep_previous_ms: set.keep_previous_ms,
            },
            Change::DeleteVerifier(mechanism) => {
                PrincipalChange::DeleteVerifier(Proto::from_proto(mechanism)?)
            }
            Change::AddRule(rule) => PrincipalChange::AddRule(Proto::from_proto(rule)?),
            Change::RemoveRule(rule) => PrincipalChange::RemoveRule(Proto::from_proto(rule)?),
            Change::SetQuota(quota) => {
                PrincipalChange::SetQuota(Proto::from_proto(quota.kind)?, quota.limit)
            }
            Change::DeletePrincipal(_) => PrincipalChange::Delete,
        };
        Ok(Self::Principal(Proto::from_proto(principal)?, change))
    }
}

impl From<&PrincipalChange> for Change {
    fn from(change: &PrincipalChange) -> Change {
        match change {
            PrincipalChange::SetPassword {
                verifiers,
                keep_previous_ms,
            } => Change::SetPassword(pb::SetPassword {
                verifiers: verifiers.to_proto(),
                keep_previous_ms: *keep_previous_ms,
            }),
            PrincipalChange::DeleteVerifier(mechanism) => {
                Change::DeleteVerifier(mechanism.to_proto())
            }
            PrincipalChange::AddRule(rule) => Change::AddRule(rule.to_proto()),
            PrincipalChange::RemoveRule(rule) => Change::RemoveRule(rule.to_proto()),
            PrincipalChange::SetQuota(kind, limit) => Change::SetQuota(pb::Quota {
                kind: kind.to_proto(),
                limit: *limit,
                owner: String::new(),
            }),
            PrincipalChange::Delete => Change::DeletePrincipal(true),
        }
    }
}
