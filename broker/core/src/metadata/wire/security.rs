//! The persisted form of accounts, issuers and their changes.

use headwater_auth::{Algorithm, Mechanism, PublicKey, Verifier};

use super::{WireError, malformed};
use crate::pb::metadata as pb;
use crate::pb::metadata::security_change::Change;
use crate::security::{
    Account, Action, ChangeSecurity, ClaimMapping, Issuer, IssuerKind, LoginMode, Owner, Password,
    PrincipalChange, PrincipalName, QuotaKind, ResourceKind, Rule, SecurityChange,
};

pub(super) fn principal_name(text: &str) -> Result<PrincipalName, WireError> {
    PrincipalName::parse(text).map_err(|error| WireError::Malformed(error.to_string()))
}

fn number<T>(what: &str, number: i32, read: fn(i32) -> Option<T>) -> Result<T, WireError> {
    read(number).ok_or_else(|| malformed(what, number))
}

fn read_all<M, T>(
    messages: Vec<M>,
    read: fn(M) -> Result<T, WireError>,
) -> Result<Vec<T>, WireError> {
    messages.into_iter().map(read).collect()
}

impl From<LoginMode> for pb::LoginMode {
    fn from(mode: LoginMode) -> pb::LoginMode {
        match mode {
            LoginMode::NeverRequired => pb::LoginMode::NeverRequired,
            LoginMode::Required => pb::LoginMode::Required,
            LoginMode::Reopened => pb::LoginMode::Reopened,
        }
    }
}

pub(super) fn read_login_mode(number: i32) -> Result<LoginMode, WireError> {
    match pb::LoginMode::try_from(number) {
        Ok(pb::LoginMode::NeverRequired) => Ok(LoginMode::NeverRequired),
        Ok(pb::LoginMode::Required) => Ok(LoginMode::Required),
        Ok(pb::LoginMode::Reopened) => Ok(LoginMode::Reopened),
        Err(_) => Err(malformed("login mode", number)),
    }
}

impl From<(&PrincipalName, &Account)> for pb::Account {
    fn from((name, account): (&PrincipalName, &Account)) -> pb::Account {
        let quota = |(kind, (limit, owner)): (&QuotaKind, &(u64, Owner))| pb::Quota {
            kind: *kind as i32,
            limit: Some(*limit),
            owner: owner.as_str().to_owned(),
        };
        let rules = account.rules.iter();
        pb::Account {
            principal: name.to_string(),
            password: account.password.as_ref().map(|password| pb::Password {
                verifiers: password.verifiers.iter().map(Into::into).collect(),
                previous: password.previous.iter().map(Into::into).collect(),
                previous_until_ms: password.previous_until_ms,
                owner: password.owner.as_str().to_owned(),
            }),
            rules: rules
                .map(|(rule, owner)| pb::Rule::new(rule, owner))
                .collect(),
            quotas: account.quotas.iter().map(quota).collect(),
        }
    }
}

impl pb::Account {
    pub(super) fn read(self) -> Result<(PrincipalName, Account), WireError> {
        let quota = |it: &pb::Quota| {
            let limit = it.limit.ok_or_else(|| malformed("quota limit", "absent"))?;
            Ok((it.read_kind()?, (limit, Owner::from_text(&it.owner))))
        };
        let account = Account {
            password: self.password.map(pb::Password::read).transpose()?,
            rules: read_all(self.rules, pb::Rule::read)?,
            quotas: self
                .quotas
                .iter()
                .map(quota)
                .collect::<Result<_, WireError>>()?,
        };
        // A lookup would miss a deny rule that is out of order.
        if !account.rules.is_sorted() {
            return Err(malformed("the order of rules", "wrong"));
        }
        Ok((principal_name(&self.principal)?, account))
    }
}

impl pb::Password {
    fn read(self) -> Result<Password, WireError> {
        Ok(Password {
            verifiers: read_all(self.verifiers, pb::Verifier::read)?,
            previous: read_all(self.previous, pb::Verifier::read)?,
            previous_until_ms: self.previous_until_ms,
            owner: Owner::from_text(&self.owner),
        })
    }
}

impl pb::Quota {
    fn read_kind(&self) -> Result<QuotaKind, WireError> {
        number("quota kind", self.kind, QuotaKind::from_number)
    }
}

impl From<&Verifier> for pb::Verifier {
    fn from(verifier: &Verifier) -> pb::Verifier {
        pb::Verifier {
            mechanism: verifier.mechanism as i32,
            iterations: verifier.iterations,
            salt: verifier.salt.clone(),
            stored_key: verifier.stored_key.clone(),
            server_key: verifier.server_key.clone(),
        }
    }
}

impl pb::Verifier {
    fn read(self) -> Result<Verifier, WireError> {
        Ok(Verifier {
            mechanism: number("mechanism", self.mechanism, Mechanism::from_number)?,
            iterations: self.iterations,
            salt: self.salt,
            stored_key: self.stored_key,
            server_key: self.server_key,
        })
    }
}

impl pb::Rule {
    fn new(rule: &Rule, owner: &Owner) -> pb::Rule {
        pb::Rule {
            kind: rule.kind as i32,
            namespace: rule.namespace.clone(),
            name: rule.name.clone(),
            prefix: rule.is_prefix,
            action: rule.action as i32,
            deny: rule.is_deny,
            owner: owner.as_str().to_owned(),
        }
    }

    fn read(self) -> Result<(Rule, Owner), WireError> {
        let rule = Rule {
            kind: number("resource kind", self.kind, ResourceKind::from_number)?,
            is_prefix: self.prefix,
            name: self.name,
            namespace: self.namespace,
            action: number("action", self.action, Action::from_number)?,
            is_deny: self.deny,
        };
        Ok((rule, Owner::from_text(&self.owner)))
    }
}

impl From<&PublicKey> for pb::PublicKey {
    fn from(key: &PublicKey) -> pb::PublicKey {
        pb::PublicKey {
            id: key.id.clone(),
            algorithm: key.algorithm.name().to_owned(),
            key: key.key.clone(),
            exponent: key.exponent.clone(),
        }
    }
}

impl pb::PublicKey {
    fn read(self) -> Result<PublicKey, WireError> {
        let algorithm = Algorithm::from_name(&self.algorithm);
        Ok(PublicKey {
            id: self.id,
            algorithm: algorithm.ok_or_else(|| malformed("algorithm", self.algorithm))?,
            key: self.key,
            exponent: self.exponent,
        })
    }
}

impl From<&Issuer> for pb::Issuer {
    fn from(issuer: &Issuer) -> pb::Issuer {
        pb::Issuer {
            name: issuer.name.clone(),
            kind: issuer.kind as i32,
            url: issuer.url.clone(),
            audience: issuer.audience.clone(),
            groups_claim: issuer.groups_claim.clone(),
            extra_audiences: issuer.claims.extra_audiences.clone(),
            audience_claim: issuer.claims.audience_claim.clone(),
            name_claim: issuer.claims.name_claim.clone(),
            ca: issuer.ca.clone(),
            keys: issuer.keys.iter().map(Into::into).collect(),
            keys_time_ms: issuer.keys_time_ms,
            owner: issuer.owner.as_str().to_owned(),
        }
    }
}

impl pb::Issuer {
    pub(super) fn read(self) -> Result<Issuer, WireError> {
        Ok(Issuer {
            name: self.name,
            kind: number("issuer kind", self.kind, IssuerKind::from_number)?,
            url: self.url,
            audience: self.audience,
            groups_claim: self.groups_claim,
            claims: Box::new(ClaimMapping {
                extra_audiences: self.extra_audiences,
                audience_claim: self.audience_claim,
                name_claim: self.name_claim,
            }),
            ca: self.ca,
            keys: read_all(self.keys, pb::PublicKey::read)?,
            keys_time_ms: self.keys_time_ms,
            owner: Owner::from_text(&self.owner),
        })
    }
}

impl From<&ChangeSecurity> for pb::ChangeSecurity {
    fn from(command: &ChangeSecurity) -> pb::ChangeSecurity {
        pb::ChangeSecurity {
            owner: command.owner.as_str().to_owned(),
            replace: command.replace,
            time_ms: command.time_ms,
            changes: command.changes.iter().map(Into::into).collect(),
        }
    }
}

impl pb::ChangeSecurity {
    pub(super) fn read(self) -> Result<ChangeSecurity, WireError> {
        Ok(ChangeSecurity {
            owner: Owner::from_text(&self.owner),
            replace: self.replace,
            time_ms: self.time_ms,
            changes: read_all(self.changes, pb::SecurityChange::read)?,
        })
    }
}

impl From<&SecurityChange> for pb::SecurityChange {
    fn from(change: &SecurityChange) -> pb::SecurityChange {
        let (principal, change) = match change {
            SecurityChange::Principal(name, change) => (name.as_str(), change.into()),
            SecurityChange::RequireLogin(is_required) => ("", Change::RequireLogin(*is_required)),
            SecurityChange::SetIssuer(issuer) => ("", Change::SetIssuer(issuer.into())),
            SecurityChange::DeleteIssuer(name) => ("", Change::DeleteIssuer(name.clone())),
            SecurityChange::SetIssuerKeys { name, url, keys } => {
                let issuer = pb::Issuer {
                    name: name.clone(),
                    url: url.clone(),
                    keys: keys.iter().map(Into::into).collect(),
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
}

impl From<&PrincipalChange> for Change {
    fn from(change: &PrincipalChange) -> Change {
        let ownerless = |rule| pb::Rule::new(rule, &Owner::default());
        match change {
            PrincipalChange::SetPassword {
                verifiers,
                keep_previous_ms,
            } => Change::SetPassword(pb::SetPassword {
                verifiers: verifiers.iter().map(Into::into).collect(),
                keep_previous_ms: *keep_previous_ms,
            }),
            PrincipalChange::DeleteVerifier(mechanism) => Change::DeleteVerifier(*mechanism as i32),
            PrincipalChange::AddRule(rule) => Change::AddRule(ownerless(rule)),
            PrincipalChange::RemoveRule(rule) => Change::RemoveRule(ownerless(rule)),
            PrincipalChange::SetQuota(kind, limit) => Change::SetQuota(pb::Quota {
                kind: *kind as i32,
                limit: *limit,
                owner: String::new(),
            }),
            PrincipalChange::Delete => Change::DeletePrincipal(true),
        }
    }
}

impl pb::SecurityChange {
    fn read(self) -> Result<SecurityChange, WireError> {
        let change = match self
            .change
            .ok_or_else(|| malformed("security change", "unknown"))?
        {
            Change::RequireLogin(is_required) => {
                return Ok(SecurityChange::RequireLogin(is_required));
            }
            Change::SetIssuer(issuer) => return Ok(SecurityChange::SetIssuer(issuer.read()?)),
            Change::DeleteIssuer(name) => return Ok(SecurityChange::DeleteIssuer(name)),
            Change::SetIssuerKeys(pb::Issuer {
                name, url, keys, ..
            }) => {
                let keys = read_all(keys, pb::PublicKey::read)?;
                return Ok(SecurityChange::SetIssuerKeys { name, url, keys });
            }
            Change::SetPassword(set) => PrincipalChange::SetPassword {
                verifiers: read_all(set.verifiers, pb::Verifier::read)?,
                keep_previous_ms: set.keep_previous_ms,
            },
            Change::DeleteVerifier(it) => {
                PrincipalChange::DeleteVerifier(number("mechanism", it, Mechanism::from_number)?)
            }
            Change::AddRule(rule) => PrincipalChange::AddRule(rule.read()?.0),
            Change::RemoveRule(rule) => PrincipalChange::RemoveRule(rule.read()?.0),
            Change::SetQuota(quota) => PrincipalChange::SetQuota(quota.read_kind()?, quota.limit),
            Change::DeletePrincipal(_) => PrincipalChange::Delete,
        };
        Ok(SecurityChange::Principal(
            principal_name(&self.principal)?,
            change,
        ))
    }
}
