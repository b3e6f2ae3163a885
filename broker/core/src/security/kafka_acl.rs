//! Converts a Kafka ACL to the equivalent permission rule.

use super::{Action, ResourceKind, Rule};

/// An ACL without its principal, with the codes of Kafka's protocol.
#[derive(Clone, Copy, Debug)]
pub struct KafkaAcl<'a> {
    pub resource_type: i8,
    pub resource_name: &'a str,
    pub pattern_type: i8,
    pub host: &'a str,
    pub operation: i8,
    pub permission_type: i8,
}

pub const LITERAL: i8 = 3;
pub const PREFIXED: i8 = 4;
pub const DENY: i8 = 2;
pub const ALLOW: i8 = 3;
pub const CLUSTER_NAME: &str = "kafka-cluster";
pub const WILDCARD: &str = "*";

impl KafkaAcl<'_> {
    /// Converts the ACL to a rule. The name's length and characters are not checked;
    /// [`Rule::validate`] does that.
    pub fn to_rule(self) -> Result<Rule, &'static str> {
        let kind = ResourceKind::from_number(self.resource_type.into())
            .ok_or("the resource must be a topic, a group, a transactional id or the cluster")?;
        let (name, is_prefix) = match (kind, self.resource_name, self.pattern_type) {
            (ResourceKind::Cluster, CLUSTER_NAME, LITERAL) => ("", true),
            (ResourceKind::Cluster, ..) => {
                return Err("the cluster's name is the literal kafka-cluster");
            }
            (_, "", _) => return Err("the resource name is empty"),
            (_, WILDCARD, LITERAL) => ("", true),
            (_, name, LITERAL) => (name, false),
            (_, name, PREFIXED) => (name, true),
            _ => return Err("the pattern type must be literal or prefixed"),
        };
        if self.host != WILDCARD {
            return Err("rules by host are not supported; use the host *, and a network policy");
        }
        // Accept `namespace/name`, because DescribeAcls prints that form. Do so only for topics:
        // the ids of groups and transactions may contain a slash.
        let (namespace, name) = name
            .split_once('/')
            .filter(|(namespace, _)| kind == ResourceKind::Topic && !namespace.is_empty())
            .unwrap_or(("", name));
        let action = Action::from_number(self.operation.into());
        Ok(Rule {
            kind,
            is_prefix,
            name: name.to_owned(),
            namespace: namespace.to_owned(),
            action: action.ok_or("the operation is not supported")?,
            is_deny: match self.permission_type {
                DENY => true,
                ALLOW => false,
                _ => return Err("the permission must be allow or deny"),
            },
        })
    }
}
