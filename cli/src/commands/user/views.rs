//! The output of `headwater user`.

use std::collections::BTreeMap;

use headwater_client::SecurityOptions;
use headwater_client::types::{GetIdentityResponse, Principal, Quota, ResourceKind, Rule};
use serde::Serialize;

use super::rules::{action_name, kind_name, short_name};
use crate::output::{Printable, columns, key_values};
use crate::timestamp::format_utc;
use crate::units::format_exact_bytes;

#[derive(Serialize)]
pub(super) struct PrincipalView {
    name: String,
    has_password: bool,
    password_owner: String,
    rules: Vec<RuleView>,
    quotas: BTreeMap<String, i64>,
}

#[derive(Serialize)]
struct RuleView {
    deny: bool,
    action: String,
    kind: String,
    namespace: String,
    name: String,
    prefix: bool,
    owner: String,
}

impl PrincipalView {
    pub(super) fn new(principal: Principal, options: &SecurityOptions) -> PrincipalView {
        let namespace = principal.name.strip_prefix("namespace:");
        let storage = namespace
            .and_then(|it| Some(("storage".to_owned(), (*options.storage_quotas.get(it)?)?)));
        let rule = |rule: Rule| RuleView {
            deny: rule.deny,
            action: action_name(rule.action()),
            kind: kind_name(rule.kind()),
            prefix: rule.prefix && rule.kind() != ResourceKind::Cluster,
            namespace: rule.namespace,
            name: rule.name,
            owner: rule.owner,
        };
        let quota = |it: &Quota| {
            (
                short_name(it.kind().as_str_name(), "QUOTA_KIND_"),
                it.limit(),
            )
        };
        PrincipalView {
            name: principal.name,
            has_password: !principal.verifiers.is_empty(),
            password_owner: principal.password_owner,
            rules: principal.rules.into_iter().map(rule).collect(),
            quotas: principal.quotas.iter().map(quota).chain(storage).collect(),
        }
    }

    fn password(&self) -> String {
        match (self.has_password, &*self.password_owner) {
            (false, _) => "no".to_owned(),
            (true, "") => "yes".to_owned(),
            (true, owner) => format!("yes, set by {owner}"),
        }
    }

    fn quotas(&self) -> String {
        let quota = |(kind, limit): (&String, &i64)| {
            if kind.ends_with("-bytes") {
                format!("{kind} {}/s", format_exact_bytes(*limit as u64))
            } else if kind == "storage" {
                format!("{kind} {}", format_exact_bytes(*limit as u64))
            } else {
                format!("{kind} {limit}")
            }
        };
        self.quotas.iter().map(quota).collect::<Vec<_>>().join(", ")
    }
}

impl Printable for PrincipalView {
    fn table(&self) -> String {
        let mut pairs = vec![
            ("principal", self.name.clone()),
            ("password", self.password()),
        ];
        pairs.extend((!self.quotas.is_empty()).then(|| ("quotas", self.quotas())));
        // One row for all actions on the same resources.
        let mut rows: BTreeMap<[String; 4], Vec<&str>> = BTreeMap::new();
        for rule in &self.rules {
            let effect = if rule.deny { "deny" } else { "allow" };
            let slash = if rule.namespace.is_empty() { "" } else { "/" };
            let name = format!(
                "{}{slash}{}{}",
                rule.namespace,
                rule.name,
                if rule.prefix { "*" } else { "" }
            );
            rows.entry([
                effect.to_owned(),
                rule.kind.clone(),
                name,
                rule.owner.clone(),
            ])
            .or_default()
            .push(&rule.action);
        }
        let row = |([effect, kind, name, owner], actions): ([String; 4], Vec<&str>)| {
            vec![effect, kind, name, actions.join(","), owner]
        };
        let header = ["effect", "kind", "name", "actions", "owner"];
        format!(
            "{}\n\n{}",
            key_values(&pairs),
            columns(&header, &[], rows.into_iter().map(row))
        )
    }

    fn names(&self) -> Vec<String> {
        vec![self.name.clone()]
    }
}

#[derive(Serialize)]
pub(super) struct PrincipalList {
    principals: Vec<PrincipalView>,
}

impl PrincipalList {
    pub(super) fn new(principals: Vec<Principal>, options: &SecurityOptions) -> PrincipalList {
        let principals = principals
            .into_iter()
            .map(|it| PrincipalView::new(it, options))
            .collect();
        PrincipalList { principals }
    }
}

impl Printable for PrincipalList {
    fn table(&self) -> String {
        let row = |it: &PrincipalView| {
            vec![
                it.name.clone(),
                it.password(),
                it.rules.len().to_string(),
                it.quotas(),
            ]
        };
        columns(
            &["principal", "password", "rules", "quotas"],
            &[2],
            self.principals.iter().map(row),
        )
    }

    fn names(&self) -> Vec<String> {
        self.principals.iter().map(|it| it.name.clone()).collect()
    }
}

#[derive(Serialize)]
pub(super) struct IdentityView {
    principal: String,
    groups: Vec<String>,
    expire_time_ms: Option<i64>,
}

impl From<GetIdentityResponse> for IdentityView {
    fn from(identity: GetIdentityResponse) -> IdentityView {
        IdentityView {
            principal: identity.principal,
            groups: identity.groups,
            expire_time_ms: identity.expire_time_ms,
        }
    }
}

impl Printable for IdentityView {
    fn table(&self) -> String {
        let mut pairs = vec![("principal", self.principal.clone())];
        pairs.extend((!self.groups.is_empty()).then(|| ("groups", self.groups.join(", "))));
        pairs.extend(self.expire_time_ms.map(|it| ("expires", format_utc(it))));
        key_values(&pairs)
    }

    fn names(&self) -> Vec<String> {
        vec![self.principal.clone()]
    }
}
