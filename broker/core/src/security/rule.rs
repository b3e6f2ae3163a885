//! Rules, and the actions and resources that they name.

use std::fmt;

use super::error::{SecurityError, invalid};
use crate::limits::SECURITY_TEXT_BYTES_MAX;
use crate::names::{GroupKey, ProducerName, TopicName, TransactionalId, is_namespace};

numbered! {
    /// An operation on a resource, with Kafka's number.
    Action {
        All = 2 "all",
        Read = 3 "read",
        Write = 4 "write",
        Create = 5 "create",
        Delete = 6 "delete",
        Alter = 7 "alter",
        Describe = 8 "describe",
        /// Stored for Kafka's tools. No request needs it.
        ClusterAction = 9 "cluster-action",
        DescribeConfigs = 10 "describe-configs",
        AlterConfigs = 11 "alter-configs",
        IdempotentWrite = 12 "idempotent-write",
    }
}

numbered! {
    /// A named set of actions.
    Role {
        View = 1 "view",
        Produce = 2 "produce",
        Consume = 3 "consume",
        Admin = 4 "admin",
    }
}

numbered! {
    /// A [`Resource`] without its name, with the number of Kafka's resource type.
    ResourceKind {
        Topic = 2 "topic",
        Group = 3 "group",
        Cluster = 4 "cluster",
        Producer = 5 "producer",
    }
}

impl Role {
    pub fn actions(self) -> &'static [Action] {
        use Action::{All, Describe, DescribeConfigs, Read, Write};
        match self {
            Role::View => &[Describe, DescribeConfigs],
            Role::Produce => &[Describe, DescribeConfigs, Write],
            Role::Consume => &[Describe, DescribeConfigs, Read],
            Role::Admin => &[All],
        }
    }
}

/// The target of an [`Action`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resource<'a> {
    Cluster,
    Topic(&'a TopicName),
    Producer(&'a ProducerName),
    /// Covered by the rules for producers.
    Transaction(&'a TransactionalId),
    Group(&'a GroupKey),
}

impl<'a> Resource<'a> {
    pub fn kind(self) -> ResourceKind {
        match self {
            Resource::Cluster => ResourceKind::Cluster,
            Resource::Topic(_) => ResourceKind::Topic,
            Resource::Producer(_) | Resource::Transaction(_) => ResourceKind::Producer,
            Resource::Group(_) => ResourceKind::Group,
        }
    }

    /// Both are empty for the cluster.
    pub(super) fn namespace_and_name(self) -> (&'a str, &'a str) {
        match self {
            Resource::Cluster => ("", ""),
            Resource::Topic(it) => (it.namespace(), it.name()),
            Resource::Producer(it) => (it.namespace(), it.name()),
            Resource::Transaction(it) => (it.namespace(), it.name()),
            Resource::Group(it) => (it.namespace(), it.name()),
        }
    }
}

impl fmt::Display for Resource<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.kind(), self.namespace_and_name()) {
            (ResourceKind::Cluster, _) => f.write_str("the cluster"),
            (kind, (namespace, name)) => write!(f, "{} {namespace}/{name}", kind.name()),
        }
    }
}

/// Kafka's ACL with a namespace. Lookups rely on the order of the first three fields.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rule {
    pub kind: ResourceKind,
    /// The empty prefix matches every name. A rule for the cluster has that one.
    pub is_prefix: bool,
    pub name: String,
    /// If it is empty, `name` is matched against the name that Kafka clients see.
    pub namespace: String,
    pub action: Action,
    pub is_deny: bool,
}

impl Rule {
    /// Whether the rule decides about `action`. An allow rule implies further actions, as in Kafka.
    pub(super) fn covers(&self, action: Action) -> bool {
        use Action::{All, Alter, AlterConfigs, Delete, Describe, DescribeConfigs, Read, Write};
        match (self.action, action) {
            (All, _) => true,
            (Read | Write | Delete | Alter, Describe) | (AlterConfigs, DescribeConfigs) => {
                !self.is_deny
            }
            (own, action) => own == action,
        }
    }

    /// Returns the rule's name or prefix as Kafka clients spell it. Returns `None` for a prefix in
    /// the default namespace: as a Kafka prefix, `sh` would also match `shop.orders` in the
    /// namespace `shop`.
    pub fn kafka_name(&self, default_namespace: &str) -> Option<String> {
        match self.namespace.as_str() {
            "" => Some(self.name.clone()),
            namespace if namespace == default_namespace => {
                (!self.is_prefix).then(|| self.name.clone())
            }
            namespace => Some(format!("{namespace}.{}", self.name)),
        }
    }

    /// Whether both are the same rule, possibly in different spellings.
    pub fn is_equivalent(&self, other: &Rule, default_namespace: &str) -> bool {
        let terms = |it: &Rule| (it.kind, it.is_prefix, it.action, it.is_deny);
        let name = |it: &Rule| it.kafka_name(default_namespace);
        self == other
            || (terms(self) == terms(other) && name(self).is_some_and(|it| Some(it) == name(other)))
    }

    pub(super) fn matches_every_name(&self) -> bool {
        self.is_prefix && self.name.is_empty() && self.namespace.is_empty()
    }

    pub fn validate(&self) -> Result<(), SecurityError> {
        let (name, namespace) = (&self.name, &self.namespace);
        let is_name_character = |it: char| it.is_ascii_alphanumeric() || "._-".contains(it);
        if !namespace.is_empty() && !is_namespace(namespace) {
            Err(invalid("rule.namespace", namespace, "use a DNS label"))
        } else if self.kind == ResourceKind::Cluster && !self.matches_every_name() {
            Err(invalid(
                "rule.name",
                name,
                "the cluster has no name and no namespace",
            ))
        } else if name.len() > SECURITY_TEXT_BYTES_MAX || name.contains(char::is_control) {
            let max = SECURITY_TEXT_BYTES_MAX;
            let allowed = format!("use at most {max} bytes, without control characters");
            Err(invalid("rule.name", name, allowed))
        } else if name.is_empty() && !self.is_prefix {
            Err(invalid("rule.name", name, "specify a name or a prefix"))
        } else if self.kind == ResourceKind::Topic && !name.chars().all(is_name_character) {
            let allowed = "no topic can match it; use a-z, A-Z, 0-9, `.`, `_` and `-` only";
            Err(invalid("rule.name", name, allowed))
        } else {
            Ok(())
        }
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let effect = if self.is_deny { "deny" } else { "allow" };
        write!(f, "{effect} {} on {}", self.action.name(), self.kind.name())?;
        if self.kind == ResourceKind::Cluster {
            return Ok(());
        }
        let slash = if self.namespace.is_empty() { "" } else { "/" };
        let star = if self.is_prefix { "*" } else { "" };
        write!(f, " {}{slash}{}{star}", self.namespace, self.name)
    }
}
