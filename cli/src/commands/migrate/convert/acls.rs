//! Converts a KafkaUser's ACLs to roles and commands. A role grants no more than its ACLs did,
//! except for the describe actions.

use std::collections::{BTreeMap, BTreeSet};

use headwater_settings::shell_word;
use serde_json::{Value, json};

use super::manifest::is_unprintable;
use super::strimzi::{Acl, AclResource, Effect, Operation, PatternType, ResourceType};

/// This and the next two limits come from the schema of the `User` resource.
const GRANTS_MAX: usize = 64;
const NAMES_PER_GRANT_MAX: usize = 64;
const NAME_BYTES_MAX: usize = 255;

/// The operations on each name, or on each prefix followed by `*`.
pub(super) struct Rules(BTreeMap<(Effect, ResourceType, String), BTreeSet<Operation>>);

impl Rules {
    pub(super) fn new(acls: &[Acl], notes: &mut Vec<String>) -> Result<Rules, String> {
        let mut rules: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for (index, acl) in acls.iter().enumerate() {
            let field = format!("spec.authorization.acls[{index}]");
            let operations = match (&acl.operations, acl.operation) {
                (Some(operations), None) if !operations.is_empty() => operations.clone(),
                (None, Some(operation)) => vec![operation],
                _ => return Err(format!("{field}: set either operations or operation")),
            };
            let pattern = pattern(&acl.resource)
                .map_err(|problem| format!("{field}.resource.name {problem}"))?;
            if let Some(host) = acl.host.as_ref().filter(|it| *it != "*") {
                if acl.effect == Effect::Allow {
                    notes.push(format!(
                        "{field} is left out, because it allows only the host {host}"
                    ));
                    continue;
                }
                notes.push(format!("{field} denies all hosts instead of {host}"));
            }
            rules
                .entry((acl.effect, acl.resource.kind, pattern))
                .or_default()
                .extend(operations);
        }
        Ok(Rules(rules))
    }

    /// Removes the rules that roles can express, and returns them as the `allow` field of a `User`.
    /// If there is any deny rule, it removes none. A `User` cannot express denials, so its grants
    /// alone would allow too much.
    pub(super) fn take_grants(&mut self) -> Vec<Value> {
        let mut patterns: BTreeMap<_, Vec<&String>> = BTreeMap::new();
        for ((effect, kind, pattern), operations) in &self.0 {
            let field = match kind {
                _ if *effect == Effect::Deny => return Vec::new(),
                ResourceType::Topic => "topics",
                ResourceType::Group => "groups",
                ResourceType::TransactionalId => "producers",
                ResourceType::Cluster => continue,
            };
            let mut roles: BTreeSet<_> = operations.iter().filter_map(|it| role(*it)).collect();
            if roles.len() > 1 {
                roles.remove("view");
            }
            for role in roles {
                patterns.entry((role, field)).or_default().push(pattern);
            }
        }
        let mut grants = Vec::new();
        for ((role, field), patterns) in patterns {
            grants.extend(
                patterns
                    .chunks(NAMES_PER_GRANT_MAX)
                    .map(|names| json!({"role": role, field: names})),
            );
        }
        if grants.len() > GRANTS_MAX {
            return Vec::new();
        }
        self.0.retain(|(_, kind, _), operations| {
            operations.retain(|it| *kind == ResourceType::Cluster || role(*it).is_none());
            !operations.is_empty()
        });
        grants
    }

    /// Returns the commands for the remaining rules, deny rules first. Each name includes the
    /// namespace, so that a prefix cannot match another namespace.
    pub(super) fn commands(&self, principal: &str, namespace: &str) -> Vec<String> {
        let mut commands = Vec::new();
        for ((effect, kind, pattern), operations) in &self.0 {
            let verb = if *effect == Effect::Deny {
                "deny"
            } else {
                "allow"
            };
            let actions = operations
                .iter()
                .filter_map(|it| json!(it).as_str().map(str::to_owned));
            let actions = Vec::from_iter(actions).join(",");
            let name = shell_word(&format!("{namespace}/{pattern}"));
            let resource = match kind {
                ResourceType::Topic => format!("--topic {name}"),
                ResourceType::Group => format!("--group {name}"),
                ResourceType::TransactionalId => format!("--producer {name}"),
                ResourceType::Cluster => "--cluster".to_owned(),
            };
            commands.push(format!(
                "headwater user {verb} {principal} --action {actions} {resource}"
            ));
        }
        commands
    }
}

fn role(operation: Operation) -> Option<&'static str> {
    match operation {
        Operation::All => Some("admin"),
        Operation::Read => Some("consume"),
        Operation::Write => Some("produce"),
        Operation::Describe | Operation::DescribeConfigs => Some("view"),
        _ => None,
    }
}

fn pattern(resource: &AclResource) -> Result<String, String> {
    let name = resource.name.as_deref().unwrap_or_default();
    let is_prefix = resource.pattern_type == Some(PatternType::Prefix);
    let is_topic_letter = |it: char| it.is_ascii_alphanumeric() || "._-".contains(it);
    let remedy = if resource.kind == ResourceType::Cluster || (name == "*" && !is_prefix) {
        return Ok("*".to_owned());
    } else if name.contains('*') {
        "Kafka reads this * as a letter, so remove the rule, or give a prefix without it".to_owned()
    } else if !(1..=NAME_BYTES_MAX).contains(&name.len()) || name.contains(is_unprintable) {
        format!("give 1 to {NAME_BYTES_MAX} bytes without control characters")
    } else if resource.kind == ResourceType::Topic && !name.chars().all(is_topic_letter) {
        "no topic can match it, so remove the rule".to_owned()
    } else {
        return Ok(format!("{name}{}", if is_prefix { "*" } else { "" }));
    };
    Err(format!("is {name:?}; {remedy}"))
}
