//! The command that changes the security state.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use headwater_auth::{Mechanism, PublicKey, Verifier};

use super::error::{SecurityError, invalid};
use super::{
    Account, Issuer, IssuerKind, LoginMode, Owner, Password, PrincipalName, QuotaKind, Rule,
    Security,
};
use crate::limits::{
    ISSUERS_MAX, PREVIOUS_PASSWORD_MS_MAX, PRINCIPALS_MAX, RULES_MAX, RULES_PER_PRINCIPAL_MAX,
    SECURITY_CHANGES_MAX,
};

/// See [`crate::metadata::Command::ChangeSecurity`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeSecurity {
    pub owner: Owner,
    /// Whether to remove the existing entries of `owner` that `changes` does not mention.
    pub replace: bool,
    /// The proposer's wall clock, in Unix milliseconds.
    pub time_ms: i64,
    pub changes: Vec<SecurityChange>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SecurityChange {
    /// Requiring logins also deletes all that anonymous callers added, except deny rules.
    RequireLogin(bool),
    Principal(PrincipalName, PrincipalChange),
    /// Ignores the issuer's owner and time. An OIDC issuer keeps the keys that were fetched for it.
    SetIssuer(Issuer),
    /// Stores fetched keys, unless the issuer has changed its URL in the meantime.
    SetIssuerKeys {
        name: String,
        url: String,
        keys: Vec<PublicKey>,
    },
    DeleteIssuer(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PrincipalChange {
    /// Adds or replaces the verifiers of these mechanisms.
    SetPassword {
        verifiers: Vec<Verifier>,
        keep_previous_ms: i64,
    },
    DeleteVerifier(Mechanism),
    AddRule(Rule),
    RemoveRule(Rule),
    /// `None` removes the limit.
    SetQuota(QuotaKind, Option<u64>),
    /// Deletes the password, the rules and the quotas.
    Delete,
}

/// The accounts that a command has changed so far, so that each is copied only once.
type Drafts = BTreeMap<PrincipalName, Account>;

impl Security {
    /// A rule, and the principal of a certificate, can each be spelled in several ways. Extends
    /// each removal of a rule, so that it also removes the stored rules that differ only in
    /// spelling.
    pub fn in_each_spelling(
        &self,
        changes: Vec<SecurityChange>,
        default_namespace: &str,
    ) -> Vec<SecurityChange> {
        let mut extended = Vec::new();
        for change in changes {
            if let SecurityChange::Principal(name, PrincipalChange::RemoveRule(rule)) = &change {
                let stored = self.account(name).into_iter().flat_map(|it| &it.rules);
                let others = stored
                    .filter(|(it, _)| it != rule && it.is_equivalent(rule, default_namespace));
                extended.extend(others.map(|(it, _)| {
                    SecurityChange::Principal(name.clone(), PrincipalChange::RemoveRule(it.clone()))
                }));
            }
            if let SecurityChange::Principal(name, change) = &change
                && matches!(
                    change,
                    PrincipalChange::RemoveRule(_) | PrincipalChange::Delete
                )
            {
                extended.extend(self.revoke_from_aliases(name, change, default_namespace));
            }
            extended.push(change);
        }
        extended
    }

    /// One certificate can match several principal names. If `change` revokes allow rules from
    /// `name`, this returns the changes that remove the same rules from the certificate's other
    /// names.
    fn revoke_from_aliases(
        &self,
        name: &PrincipalName,
        change: &PrincipalChange,
        default_namespace: &str,
    ) -> Vec<SecurityChange> {
        let is_revoked = |rule: &Rule| match change {
            PrincipalChange::RemoveRule(it) => it.is_equivalent(rule, default_namespace),
            _ => *change == PrincipalChange::Delete,
        };
        let mut removals = Vec::new();
        for alias in self.aliases(name) {
            let rules = self.account(alias).into_iter().flat_map(|it| &it.rules);
            let rules = rules.filter(|(it, _)| !it.is_deny && is_revoked(it));
            removals.extend(rules.map(|(it, _)| {
                SecurityChange::Principal(alias.clone(), PrincipalChange::RemoveRule(it.clone()))
            }));
        }
        removals
    }

    /// Returns the state after a command, with the revision unchanged.
    pub(crate) fn with_changes(&self, command: &ChangeSecurity) -> Result<Security, SecurityError> {
        let count = command.changes.len();
        check_limit(
            "changes in one request",
            count,
            SECURITY_CHANGES_MAX,
            "split it",
        )?;
        // Check again here: the command may have been proposed just before authentication became
        // required.
        if command.owner == Owner::Anonymous && self.is_login_required() {
            return Err(not_owner(
                "a cluster that requires authentication",
                &Owner::Administrator,
            ));
        }
        let (mut after, mut drafts) = (self.clone(), Drafts::new());
        if command.replace {
            after.remove_undeclared(command, &mut drafts);
        }
        for change in &command.changes {
            after.apply(change, command, &mut drafts)?;
        }
        after.with_drafts(drafts, &command.owner)
    }

    /// Returns the state after the rules of `owner` have been handed over to the administrator.
    pub(crate) fn with_rules_released(&self, owner: &Owner) -> Result<Security, SecurityError> {
        let mut drafts = Drafts::new();
        for account in self.drafts_of(&mut drafts, owner).values_mut() {
            for (_, it) in account.rules.iter_mut().filter(|(_, it)| it == owner) {
                *it = Owner::Administrator;
            }
            account.rules.sort();
            account.rules.dedup();
        }
        self.clone().with_drafts(drafts, &Owner::Administrator)
    }

    /// Stores the changed accounts (`drafts`). Fails if they exceed the limits that apply to
    /// `author`.
    fn with_drafts(mut self, drafts: Drafts, author: &Owner) -> Result<Security, SecurityError> {
        // The rules of resources count separately, so that tenants cannot keep an administrator
        // from denying them.
        let is_resource = |owner: &Owner| matches!(owner, Owner::Resource(_));
        let rule_count = |account: &Account| {
            let rules = account.rules.iter();
            rules
                .filter(|(_, owner)| is_resource(owner) == is_resource(author))
                .count()
        };
        let mut has_grown = false;
        for (name, account) in drafts {
            let (count, max) = (rule_count(&account), RULES_PER_PRINCIPAL_MAX);
            check_limit("rules of one principal", count, max, "use prefixes")?;
            has_grown |= count > self.account(&name).map_or(0, rule_count);
            if account == Account::default() {
                self.accounts.remove(&name);
            } else if self.account(&name) != Some(&account) {
                self.accounts.insert(name, Arc::new(account));
            }
        }
        if has_grown {
            let count = self.accounts().map(|(_, it)| rule_count(it)).sum();
            check_limit("rules", count, RULES_MAX, "use prefixes")?;
        }
        check_limit(
            "principals",
            self.accounts.len(),
            PRINCIPALS_MAX,
            "delete unused ones",
        )?;
        check_limit(
            "issuers",
            self.issuers.len(),
            ISSUERS_MAX,
            "delete unused ones",
        )?;
        Ok(self)
    }

    fn apply(
        &mut self,
        change: &SecurityChange,
        command: &ChangeSecurity,
        drafts: &mut Drafts,
    ) -> Result<(), SecurityError> {
        match change {
            SecurityChange::Principal(name, change) => {
                return change_account(name, self.draft(drafts, name), change, command);
            }
            _ if command.owner == Owner::Anonymous => {
                return Err(not_owner(
                    "the login switch and the issuers",
                    &Owner::Administrator,
                ));
            }
            SecurityChange::RequireLogin(true) => {
                self.login_mode = LoginMode::Required;
                for account in self.drafts_of(drafts, &Owner::Anonymous).values_mut() {
                    account.remove_owned(&Owner::Anonymous, |rule| !rule.is_deny);
                    account.password.take_if(|it| it.owner == Owner::Anonymous);
                }
            }
            SecurityChange::RequireLogin(false) if self.is_login_required() => {
                self.login_mode = LoginMode::Reopened;
            }
            SecurityChange::RequireLogin(false) => {}
            SecurityChange::SetIssuer(issuer) => self.set_issuer(issuer, command)?,
            SecurityChange::SetIssuerKeys { name, url, keys } => {
                let issuer = self.issuers.get_mut(name);
                if let Some(issuer) =
                    issuer.filter(|it| it.url == *url && it.kind == IssuerKind::Oidc)
                {
                    Arc::make_mut(issuer).set_keys(keys, command.time_ms)?;
                }
            }
            SecurityChange::DeleteIssuer(name) => drop(self.issuers.remove(name)),
        }
        Ok(())
    }

    fn draft<'a>(&self, drafts: &'a mut Drafts, name: &PrincipalName) -> &'a mut Account {
        let stored = || self.account(name).cloned().unwrap_or_default();
        drafts.entry(name.clone()).or_insert_with(stored)
    }

    /// Returns drafts that include every account with an entry of `owner`.
    fn drafts_of<'a>(&self, drafts: &'a mut Drafts, owner: &Owner) -> &'a mut Drafts {
        for (name, account) in self.accounts() {
            if account.owners().any(|it| it == owner) {
                self.draft(drafts, name);
            }
        }
        drafts
    }

    /// Keeps the passwords and issuers that the command sets again, because they have a history.
    fn remove_undeclared(&mut self, command: &ChangeSecurity, drafts: &mut Drafts) {
        let (mut users, mut issuers) = (BTreeSet::new(), BTreeSet::new());
        for change in &command.changes {
            match change {
                SecurityChange::Principal(name, PrincipalChange::SetPassword { .. }) => {
                    users.insert(name);
                }
                SecurityChange::SetIssuer(issuer) => drop(issuers.insert(&issuer.name)),
                _ => {}
            }
        }
        let owner = &command.owner;
        for (name, account) in self.drafts_of(drafts, owner) {
            account.remove_owned(owner, |_| true);
            account
                .password
                .take_if(|it| it.owner == *owner && !users.contains(name));
        }
        for (name, issuer) in self.issuers.clone().iter() {
            if issuer.owner == *owner && !issuers.contains(name) {
                self.issuers.remove(name);
            }
        }
    }

    fn set_issuer(
        &mut self,
        requested: &Issuer,
        command: &ChangeSecurity,
    ) -> Result<(), SecurityError> {
        requested.validate()?;
        let (name, url) = (&requested.name, &requested.url);
        if let Some(other) = self.issuers().find(|it| it.url == *url && it.name != *name) {
            return Err(invalid(
                "issuer.url",
                url,
                format!(
                    "issuer {} has it already; give that one several audiences",
                    other.name
                ),
            ));
        }
        let old = self.issuers.get(name);
        if let Some(old) = old.filter(|it| !command.owner.may_replace(&it.owner)) {
            return Err(not_owner(&format!("issuer {name}"), &old.owner));
        }
        let old = old.filter(|it| it.url == *url && it.kind == requested.kind);
        let mut issuer = Issuer {
            keys: old.map(|it| it.keys.clone()).unwrap_or_default(),
            keys_time_ms: old.map_or(command.time_ms, |it| it.keys_time_ms),
            owner: command.owner.clone(),
            ..requested.clone()
        };
        if issuer.kind != IssuerKind::Oidc {
            issuer.set_keys(&requested.keys, command.time_ms)?;
        }
        self.issuers.insert(name.clone(), Arc::new(issuer));
        Ok(())
    }
}

fn change_account(
    name: &PrincipalName,
    account: &mut Account,
    change: &PrincipalChange,
    command: &ChangeSecurity,
) -> Result<(), SecurityError> {
    let author = &command.owner;
    let check = |what: &str, may: fn(&Owner, &Owner) -> bool, owner: Option<&Owner>| match owner {
        Some(owner) if !may(author, owner) => Err(not_owner(&format!("{what} {name}"), owner)),
        _ => Ok(()),
    };
    let password_owner = account.password.as_ref().map(|it| &it.owner);
    match change {
        PrincipalChange::SetPassword {
            verifiers,
            keep_previous_ms,
        } => {
            validate_password(name, verifiers, *keep_previous_ms)?;
            check("the password of", Owner::may_replace, password_owner)?;
            // Nothing of another owner's password survives, not even for the other mechanism.
            let old = account.password.take().filter(|it| it.owner == *author);
            let mut password = old.unwrap_or_else(|| Password {
                owner: author.clone(),
                ..Password::default()
            });
            let until_ms = command.time_ms.saturating_add(*keep_previous_ms);
            password.set(verifiers, (*keep_previous_ms > 0).then_some(until_ms));
            account.password = Some(password);
        }
        PrincipalChange::DeleteVerifier(mechanism) => {
            check("the password of", Owner::may_remove, password_owner)?;
            account.password.take_if(|password| {
                password.previous.retain(|it| it.mechanism != *mechanism);
                password.verifiers.retain(|it| it.mechanism != *mechanism);
                password.verifiers.is_empty()
            });
        }
        PrincipalChange::AddRule(rule) => {
            rule.validate()?;
            if name.is_namespace() {
                return Err(invalid(
                    "principal",
                    name.as_str(),
                    "a namespace has only quotas",
                ));
            }
            let entry = (rule.clone(), author.clone());
            if let Err(position) = account.rules.binary_search(&entry) {
                account.rules.insert(position, entry);
            }
        }
        // A mirror removes its rules one by one. It cannot use `replace`, because its complete list
        // of rules may not fit into one command.
        PrincipalChange::RemoveRule(rule) if author.mirror_name().is_some() => {
            account.rules.retain(|it| (&it.0, &it.1) != (rule, author));
        }
        PrincipalChange::RemoveRule(rule) => {
            for (_, owner) in account.rules.extract_if(.., |(it, _)| it == rule) {
                check("a rule of", Owner::may_remove, Some(&owner))?;
            }
        }
        PrincipalChange::SetQuota(kind, None) => {
            let old = account.quotas.remove(kind);
            check(
                "a quota of",
                Owner::may_remove,
                old.as_ref().map(|it| &it.1),
            )?;
        }
        PrincipalChange::SetQuota(kind, Some(limit)) => {
            validate_quota(name, *kind, *limit)?;
            let old = account.quotas.insert(*kind, (*limit, author.clone()));
            check(
                "a quota of",
                Owner::may_replace,
                old.as_ref().map(|it| &it.1),
            )?;
        }
        PrincipalChange::Delete => {
            for owner in std::mem::take(account).owners() {
                check("an entry of", Owner::may_remove, Some(owner))?;
            }
        }
    }
    Ok(())
}

fn validate_password(
    name: &PrincipalName,
    verifiers: &[Verifier],
    keep_previous_ms: i64,
) -> Result<(), SecurityError> {
    let mechanisms: BTreeSet<Mechanism> = verifiers.iter().map(|it| it.mechanism).collect();
    let count = format!("{} verifiers", verifiers.len());
    if !name.is_user() {
        let allowed = "a user with a password has no colon, and is neither anonymous nor *";
        Err(invalid("principal", name.as_str(), allowed))
    } else if mechanisms.is_empty() || mechanisms.len() != verifiers.len() {
        Err(invalid(
            "verifiers",
            &count,
            "specify one for each mechanism",
        ))
    } else if let Some(problem) = verifiers.iter().find_map(Verifier::find_problem) {
        Err(invalid("verifiers", "unusable", problem))
    } else if !(0..=PREVIOUS_PASSWORD_MS_MAX).contains(&keep_previous_ms) {
        Err(invalid(
            "keep_previous_ms",
            &keep_previous_ms.to_string(),
            "use 0 to 30 days",
        ))
    } else {
        Ok(())
    }
}

fn validate_quota(name: &PrincipalName, kind: QuotaKind, limit: u64) -> Result<(), SecurityError> {
    if limit == 0 {
        Err(invalid(
            "quota.limit",
            "0",
            "use at least 1, or a deny rule",
        ))
    } else if matches!(kind, QuotaKind::Partitions | QuotaKind::StorageBytes)
        && !name.is_namespace()
    {
        Err(invalid(
            "principal",
            name.as_str(),
            format!("only namespace:NAME has a quota of {}", kind.name()),
        ))
    } else if name.as_str().starts_with("group:") {
        Err(invalid(
            "principal",
            name.as_str(),
            "a group has no quotas; set them on *",
        ))
    } else {
        Ok(())
    }
}

fn not_owner(what: &str, owner: &Owner) -> SecurityError {
    let remedy = match owner {
        Owner::Resource(resource) => format!("{resource} declares it; change it there"),
        _ => "only an administrator may; log in as one, or use the cluster's secret".to_owned(),
    };
    SecurityError::NotOwner {
        what: what.to_owned(),
        remedy,
    }
}

fn check_limit(
    what: &'static str,
    count: usize,
    max: usize,
    remedy: &'static str,
) -> Result<(), SecurityError> {
    if count <= max {
        return Ok(());
    }
    Err(SecurityError::LimitExceeded {
        what,
        limit: max as u64,
        remedy,
    })
}

/// The text of the audit log. It has no keys.
impl fmt::Display for SecurityChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        use PrincipalChange::{AddRule, Delete, DeleteVerifier, RemoveRule, SetPassword, SetQuota};
        match self {
            SecurityChange::RequireLogin(true) => f.write_str("require logins"),
            SecurityChange::RequireLogin(false) => f.write_str("make logins optional"),
            SecurityChange::SetIssuer(it) => write!(f, "set issuer {} to {}", it.name, it.url),
            SecurityChange::SetIssuerKeys { name, .. } => {
                write!(f, "store the keys of issuer {name}")
            }
            SecurityChange::DeleteIssuer(name) => write!(f, "delete issuer {name}"),
            SecurityChange::Principal(name, change) => match change {
                SetPassword { .. } => write!(f, "set the password of {name}"),
                DeleteVerifier(it) => write!(f, "delete the {} password of {name}", it.name()),
                AddRule(rule) => write!(f, "add rule {name}: {rule}"),
                RemoveRule(rule) => write!(f, "remove rule {name}: {rule}"),
                SetQuota(kind, Some(limit)) => {
                    write!(f, "limit {} of {name} to {limit}", kind.name())
                }
                SetQuota(kind, None) => write!(f, "remove the {} quota of {name}", kind.name()),
                Delete => write!(f, "delete {name}"),
            },
        }
    }
}
