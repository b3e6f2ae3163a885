//! Turns the source's ACLs into rules. The copy may grant less than the source does, but never more.

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::limits::{RULES_PER_PRINCIPAL_MAX, SECURITY_CHANGES_MAX};
use headwater_core::metadata::{Command, Image, Mirror};
use headwater_core::security::kafka_acl::{ALLOW, KafkaAcl, PREFIXED, WILDCARD};
use headwater_core::security::{
    Action, ChangeSecurity, Owner, PrincipalChange, PrincipalName, ResourceKind, Rule, Security,
    SecurityChange,
};

use crate::source::SourceAcl;

const USER_PREFIX: &str = "User:";

pub type PrincipalRule = (PrincipalName, Rule);

#[derive(Debug)]
pub struct AclPlan {
    /// Apply these in order, and stop at the first failure: a later allow rule may be safe only
    /// because of an earlier deny rule.
    pub commands: Vec<Command>,
    /// Each ACL that is not copied, with the cause.
    pub ignored: Vec<String>,
}

/// Returns the commands that make a mirror's rules match a complete listing of the source.
pub fn plan(
    image: &Image,
    mirror: &Mirror,
    default_namespace: &str,
    acls: &[SourceAcl],
    time_ms: i64,
) -> AclPlan {
    // During a cutover, an operator denies writes at the source with an ACL. A copy of that ACL
    // would also stop the producers of this cluster. So stop copying ACLs once any topic is
    // promoted, that is, writable here.
    if image
        .linked_topics(&mirror.name)
        .any(|(_, link)| link.is_promoted())
    {
        return AclPlan {
            commands: Vec::new(),
            ignored: vec![
                "changes of ACLs, because a topic is promoted; use `headwater user`".into(),
            ],
        };
    }
    let security = image.security();
    let owner = Owner::of_mirror(&mirror.name);
    let mut desired = BTreeSet::new();
    let mut stored = BTreeSet::new();
    let mut ignored = Vec::new();
    for result in map(security, &mirror.config.principals, default_namespace, acls) {
        match result {
            Ok(rule) => drop(desired.insert(rule)),
            Err(cause) => ignored.push(cause),
        }
    }
    ignored.sort();
    for (name, account) in security.accounts() {
        let owned = account.rules.iter().filter(|(_, it)| *it == owner);
        stored.extend(owned.map(|(rule, _)| (name.clone(), rule.clone())));
    }
    let add = |is_deny| {
        changes(
            desired.difference(&stored),
            is_deny,
            PrincipalChange::AddRule,
        )
    };
    let remove = |is_deny| {
        changes(
            stored.difference(&desired),
            is_deny,
            PrincipalChange::RemoveRule,
        )
    };
    // Revocations come first, in commands of their own. Adding allow rules can fail on a limit, and
    // that must not hold back a revocation.
    let steps = [
        remove(false),
        [add(true), remove(true)].concat(),
        add(false),
    ];
    let chunks = steps.iter().flat_map(|it| it.chunks(SECURITY_CHANGES_MAX));
    let commands = chunks.map(|changes| {
        Command::ChangeSecurity(ChangeSecurity {
            owner: owner.clone(),
            replace: false,
            time_ms,
            changes: changes.to_vec(),
        })
    });
    AclPlan {
        commands: commands.collect(),
        ignored,
    }
}

fn changes<'a>(
    rules: impl Iterator<Item = &'a PrincipalRule>,
    is_deny: bool,
    change: fn(Rule) -> PrincipalChange,
) -> Vec<SecurityChange> {
    rules
        .filter(|(_, rule)| rule.is_deny == is_deny)
        .map(|(name, rule)| SecurityChange::Principal(name.clone(), change(rule.clone())))
        .collect()
}

/// Returns each ACL's rule, or a message that names the ACL and says why it is omitted.
///
/// If a deny ACL is omitted, the allow ACLs that it could overrule are omitted too. Otherwise the
/// copy would grant more than the source.
pub fn map(
    security: &Security,
    principals: &BTreeMap<String, String>,
    default_namespace: &str,
    acls: &[SourceAcl],
) -> Vec<Result<PrincipalRule, String>> {
    let map_one = |acl: &SourceAcl| {
        let rule = to_rule(acl, default_namespace)?;
        let name = to_principal(&acl.principal, principals)?;
        let change =
            SecurityChange::Principal(name.clone(), PrincipalChange::AddRule(rule.clone()));
        security
            .check_denied_subject(&change)
            .map_err(|error| error.to_string())?;
        Ok((name, rule))
    };
    let mut results: Vec<_> = acls.iter().map(map_one).collect();
    reject_excess(&mut results);
    let lost = acls.iter().zip(&results);
    let lost = lost.filter(|(acl, result)| result.is_err() && may_deny(acl));
    let mut lost_denials: BTreeMap<i8, BTreeSet<&str>> = BTreeMap::new();
    for (acl, _) in lost {
        lost_denials
            .entry(acl.resource_type)
            .or_default()
            .insert(affected_user(acl));
    }
    let may_be_overruled = |acl: &SourceAcl| {
        let user = affected_user(acl);
        let denied = lost_denials.get(&acl.resource_type);
        denied.is_some_and(|it| user == WILDCARD || it.contains(WILDCARD) || it.contains(user))
    };
    let finish = |(acl, result): (&SourceAcl, Result<PrincipalRule, String>)| match result {
        Ok((_, rule)) if !rule.is_deny && may_be_overruled(acl) => Err(omission(
            acl,
            "a deny ACL that is not copied may overrule it",
        )),
        result => result.map_err(|cause| omission(acl, &cause)),
    };
    acls.iter().zip(results).map(finish).collect()
}

fn to_rule(acl: &SourceAcl, default_namespace: &str) -> Result<Rule, String> {
    let is_allow = acl.permission_type == ALLOW;
    let terms = KafkaAcl {
        resource_type: acl.resource_type,
        resource_name: &acl.resource_name,
        pattern_type: acl.pattern_type,
        host: if is_allow { &acl.host } else { WILDCARD },
        operation: acl.operation,
        permission_type: acl.permission_type,
    };
    let rule = terms.to_rule()?;
    if rule.kind == ResourceKind::Cluster {
        return Err("ACLs of the cluster are not copied; use `headwater user`".into());
    }
    // A Headwater source lists a prefix rule of its default namespace as `NAMESPACE/PREFIX`. In
    // this cluster, the default namespace also holds topics copied from the source's other
    // namespaces. The same rule could therefore cover more topics here, so it is not copied.
    let is_default = |(namespace, _)| namespace == default_namespace;
    let is_qualified = rule.is_prefix && rule.name.split_once('/').is_some_and(is_default);
    if is_qualified || !rule.namespace.is_empty() {
        return Err("a rule for a namespace has no exact copy; use `headwater user`".into());
    }
    rule.validate().map_err(|error| error.to_string())?;
    Ok(rule)
}

/// Maps a principal of the source to a local name. The keys and values of `principals` may omit
/// `User:`.
fn to_principal(
    source: &str,
    principals: &BTreeMap<String, String>,
) -> Result<PrincipalName, String> {
    let user = source.strip_prefix(USER_PREFIX);
    let mapped = principals.get(source).or_else(|| principals.get(user?));
    let mapped = mapped.map(|it| it.strip_prefix(USER_PREFIX).unwrap_or(it));
    let name = mapped.or(user).and_then(|it| PrincipalName::parse(it).ok());
    name.filter(|it| !it.is_namespace())
        .ok_or_else(|| "no principal can have this name; map it to another".to_owned())
}

/// If a principal has more rules than the limit allows, turns all of them into errors. Otherwise
/// the command that stores them would fail, and block the rules of all other principals.
fn reject_excess(results: &mut [Result<PrincipalRule, String>]) {
    let mut counts: BTreeMap<PrincipalName, usize> = BTreeMap::new();
    for (name, _) in results.iter().flatten() {
        *counts.entry(name.clone()).or_default() += 1;
    }
    counts.retain(|_, count| *count > RULES_PER_PRINCIPAL_MAX);
    for result in results {
        if result
            .as_ref()
            .is_ok_and(|(name, _)| counts.contains_key(name))
        {
            *result = Err(format!(
                "the rules of one principal are limited to {RULES_PER_PRINCIPAL_MAX}; use prefixes"
            ));
        }
    }
}

/// Whether the ACL could deny an action that exists in Headwater. The result is `false` for a deny
/// ACL on an operation that only Kafka has, such as `TWO_PHASE_COMMIT`.
fn may_deny(acl: &SourceAcl) -> bool {
    acl.permission_type != ALLOW && Action::VALUES.iter().any(|it| acl.operation <= *it as i8)
}

/// Returns the user to whom an ACL applies. A group or another type of principal may include any
/// user, so the result is then the wildcard.
fn affected_user(acl: &SourceAcl) -> &str {
    let user = acl.principal.strip_prefix(USER_PREFIX);
    user.filter(|it| !it.starts_with("group:"))
        .unwrap_or(WILDCARD)
}

fn omission(acl: &SourceAcl, cause: &str) -> String {
    let effect = if acl.permission_type == ALLOW {
        "allow"
    } else {
        "deny"
    };
    let action = Action::from_number(acl.operation.into()).map_or("an operation", Action::name);
    let kind = ResourceKind::from_number(acl.resource_type.into());
    let kind = kind.map_or("resource", ResourceKind::name);
    let star = if acl.pattern_type == PREFIXED {
        "*"
    } else {
        ""
    };
    let [principal, name] = [&acl.principal, &acl.resource_name]
        .map(|text| text.escape_debug().take(100).collect::<String>());
    format!("ACL of {principal} ({effect} {action} on {kind} {name}{star}): {cause}")
}

#[cfg(test)]
mod tests;
