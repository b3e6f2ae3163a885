//! The flags that describe rules, and `headwater user can`.

use headwater_client::Admin;
use headwater_client::types::{Action, ResourceKind, Role, Rule};

use crate::contexts::Target;
use crate::failure::{Failure, Outcome};
use crate::output::print_line;

/// Has the numbers of [`Action`].
#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub(crate) enum ActionName {
    All = 2,
    Read,
    Write,
    Create,
    Delete,
    Alter,
    Describe,
    ClusterAction,
    DescribeConfigs,
    AlterConfigs,
    IdempotentWrite,
}

/// Has the numbers of [`Role`].
#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum RoleName {
    View = 1,
    Produce,
    Consume,
    Admin,
}

/// Converts `ACTION_ALTER_CONFIGS` to `alter-configs`.
pub(super) fn short_name(name: &str, prefix: &str) -> String {
    name.trim_start_matches(prefix)
        .to_lowercase()
        .replace('_', "-")
}

pub(crate) fn action_name(action: Action) -> String {
    short_name(action.as_str_name(), "ACTION_")
}

pub(crate) fn kind_name(kind: ResourceKind) -> String {
    short_name(kind.as_str_name(), "RESOURCE_KIND_")
}

#[derive(Debug, clap::Args)]
pub(crate) struct Resources {
    /// Topic
    #[arg(long, value_name = "NAME")]
    topic: Vec<String>,
    /// Consumer group
    #[arg(long, value_name = "NAME")]
    group: Vec<String>,
    /// Producer name
    #[arg(long, value_name = "NAME")]
    producer: Vec<String>,
    /// The cluster itself: brokers, health, users and quotas
    #[arg(long)]
    cluster: bool,
}

impl Resources {
    /// Returns the selected resources. Their names are qualified with the target's namespace, if it
    /// has one.
    fn list(&self, target: &Target) -> Vec<(ResourceKind, String)> {
        let named = [
            (ResourceKind::Topic, &self.topic),
            (ResourceKind::Group, &self.group),
            (ResourceKind::Producer, &self.producer),
        ];
        let named = named
            .into_iter()
            .flat_map(|(kind, names)| names.iter().map(move |it| (kind, target.qualify_name(it))));
        named
            .chain(self.cluster.then(|| (ResourceKind::Cluster, String::new())))
            .collect()
    }
}

#[derive(Debug, clap::Args)]
pub(crate) struct Grant {
    /// Set of actions
    #[arg(long, conflicts_with = "action")]
    role: Option<RoleName>,
    /// Single actions, comma-separated
    #[arg(long, value_delimiter = ',')]
    action: Vec<ActionName>,
    #[command(flatten)]
    resources: Resources,
    /// The cluster, and all topics, groups and producers of all namespaces
    #[arg(long, conflicts_with_all = ["topic", "group", "producer", "cluster"])]
    pub(super) all: bool,
}

impl Grant {
    pub(super) fn is_empty(&self) -> bool {
        let Resources {
            topic,
            group,
            producer,
            cluster,
        } = &self.resources;
        let has_resource =
            self.all || *cluster || [topic, group, producer].iter().any(|it| !it.is_empty());
        self.role.is_none() && self.action.is_empty() && !has_resource
    }

    pub(super) fn rules(&self, target: &Target, deny: bool) -> Outcome<Vec<Rule>> {
        let mut resources = self.resources.list(target);
        if self.all {
            resources.extend(
                [
                    ResourceKind::Topic,
                    ResourceKind::Group,
                    ResourceKind::Producer,
                ]
                .map(|it| (it, "*".to_owned())),
            );
            resources.push((ResourceKind::Cluster, String::new()));
        }
        let actions = self
            .action
            .iter()
            .map(|it| (*it as i32, Role::Unspecified as i32));
        let actions: Vec<(i32, i32)> = actions
            .chain(self.role.map(|it| (Action::Unspecified as i32, it as i32)))
            .collect();
        if deny && self.role.is_some() {
            return Err(Failure::usage("a role only allows")
                .fix("deny single actions, such as --action write, or --action all"));
        }
        if actions.is_empty() || resources.is_empty() {
            return Err(Failure::usage("a rule needs actions and resources").fix(
                "add --role or --action, and --topic, --group, --producer, --cluster or --all",
            ));
        }
        let rule = |(kind, text): &(ResourceKind, String), (action, role): (i32, i32)| {
            let (namespace, name) = text.split_once('/').unwrap_or(("", text));
            Rule {
                kind: (*kind).into(),
                namespace: namespace.to_owned(),
                name: name.strip_suffix('*').unwrap_or(name).to_owned(),
                prefix: name.ends_with('*'),
                action,
                role,
                deny,
                owner: String::new(),
            }
        };
        Ok(resources
            .iter()
            .flat_map(|resource| actions.iter().map(move |it| rule(resource, *it)))
            .collect())
    }
}

/// Returns the rule with its name as Kafka clients spell it. A prefix in the default namespace has
/// no such spelling, so that rule is returned unchanged.
pub(super) fn in_kafka_spelling(rule: &Rule, default_namespace: &str) -> Rule {
    let name = match rule.namespace.as_str() {
        namespace if namespace == default_namespace && rule.prefix => return rule.clone(),
        namespace if namespace == default_namespace || namespace.is_empty() => rule.name.clone(),
        namespace => format!("{namespace}.{}", rule.name),
    };
    Rule {
        namespace: String::new(),
        name,
        ..rule.clone()
    }
}

/// Adds rules for Kafka's group ids and transactional ids. Those ids have no namespace, so Kafka
/// clients use a prefix such as `shop.` instead. A grant of `shop/*` therefore also needs one for
/// `shop.*`.
pub(super) fn with_kafka_ids(rules: Vec<Rule>, default_namespace: &str) -> Vec<Rule> {
    let has_ids = |it: &&Rule| {
        it.kind() != ResourceKind::Topic
            && !it.deny
            && !["", default_namespace].contains(&&*it.namespace)
    };
    let ids = rules
        .iter()
        .filter(has_ids)
        .map(|it| in_kafka_spelling(it, default_namespace));
    ids.chain(rules.clone()).collect()
}

pub(super) async fn check(
    admin: &Admin,
    target: &Target,
    principal: Option<&str>,
    action: ActionName,
    resources: &Resources,
) -> Outcome {
    let [(kind, name)] = &resources.list(target)[..] else {
        return Err(Failure::usage("name one resource")
            .fix("add --topic, --group, --producer or --cluster"));
    };
    let action = Action::try_from(action as i32).unwrap_or_default();
    let result = admin.check_permission(principal, action, *kind, name).await;
    let result = result.map_err(|error| Failure::from_client("check the permission", &error))?;
    if result.allowed {
        return print_line(&format!("yes ({})", result.explanation));
    }
    print_line(&format!("no ({})", result.explanation))?;
    Err(Failure::new("the action is denied"))
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;

    use super::*;

    #[test]
    fn the_flags_have_the_names_and_numbers_of_the_api() {
        fn name(value: &impl ValueEnum) -> String {
            value.to_possible_value().unwrap().get_name().to_owned()
        }
        for action in ActionName::value_variants() {
            assert_eq!(
                name(action),
                action_name(Action::try_from(*action as i32).unwrap())
            );
        }
        for role in RoleName::value_variants() {
            assert_eq!(
                name(role),
                short_name(Role::try_from(*role as i32).unwrap().as_str_name(), "ROLE_")
            );
        }
    }
}
