//! Decides whether an identity may perform an action.

use std::borrow::Cow;
use std::cell::LazyCell;
use std::fmt;

use super::{
    Account, Action, Identity, Owner, PrincipalName, Proof, Resource, ResourceKind, Rule, Security,
};

/// A decision, with its cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Permission<'a> {
    /// The caller holds the cluster's secret.
    Secret,
    /// The caller is anonymous, logins are optional, and no rule denies the action.
    Open,
    /// A rule of this principal allows or denies the action.
    Rule(&'a PrincipalName, &'a Rule),
    NoRule,
}

impl Permission<'_> {
    pub fn is_allowed(self) -> bool {
        match self {
            Permission::Secret | Permission::Open => true,
            Permission::Rule(_, rule) => !rule.is_deny,
            Permission::NoRule => false,
        }
    }
}

impl fmt::Display for Permission<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Permission::Secret => f.write_str("the cluster's secret allows everything"),
            Permission::Open => f.write_str("logins are optional, and no rule denies it"),
            Permission::Rule(principal, rule) => write!(f, "{principal}: {rule}"),
            Permission::NoRule => f.write_str("no rule allows it"),
        }
    }
}

impl Security {
    /// Decides whether an identity may perform an action. A deny rule wins. Without a matching
    /// rule, only an anonymous caller is allowed, and only if authentication is optional.
    /// `default_namespace` determines the names that Kafka clients see.
    pub fn decide<'a>(
        &'a self,
        identity: &'a Identity,
        action: Action,
        resource: Resource<'_>,
        default_namespace: &str,
    ) -> Permission<'a> {
        // A cluster without rules needs no target, which may allocate.
        let target = LazyCell::new(|| Target::new(resource, default_namespace));
        let permission = self.decide_by(identity, action, |account| target.rules(account));
        match (permission, action, resource) {
            (Permission::NoRule, Action::Create, Resource::Topic(_)) => {
                self.decide(identity, action, Resource::Cluster, default_namespace)
            }
            _ => permission,
        }
    }

    /// Like [`Security::decide`], for every name that a topic could have.
    pub fn decide_for_all_topics<'a>(
        &'a self,
        identity: &'a Identity,
        action: Action,
    ) -> Permission<'a> {
        // One denied topic is enough to fail, but only a rule for every name is enough to pass.
        let applies = |rule: &Rule| {
            rule.kind == ResourceKind::Topic && (rule.is_deny || rule.matches_every_name())
        };
        self.decide_by(identity, action, |account| {
            account.rules.iter().filter(move |(rule, _)| applies(rule))
        })
    }

    /// `rules_of` returns the rules of an account that apply to the resource.
    fn decide_by<'a, Rules: Iterator<Item = &'a (Rule, Owner)>>(
        &'a self,
        identity: &'a Identity,
        action: Action,
        rules_of: impl Fn(&'a Account) -> Rules,
    ) -> Permission<'a> {
        let mut permission = match identity.proof {
            Proof::Secret => return Permission::Secret,
            Proof::None if self.is_login_required() => return Permission::NoRule,
            Proof::None => Permission::Open,
            _ => Permission::NoRule,
        };
        if self.accounts.is_empty() {
            return permission;
        }
        for (principal, account) in self.accounts_of(identity) {
            for (rule, _) in rules_of(account).filter(|(it, _)| it.covers(action)) {
                permission = Permission::Rule(principal, rule);
                if rule.is_deny {
                    return permission;
                }
            }
        }
        permission
    }

    /// Whether the identity may obtain a producer id: it may write to some topic.
    pub fn may_produce(&self, identity: &Identity) -> bool {
        if identity.is_anonymous() && self.is_login_required() {
            return false;
        }
        let writes = || {
            let rules = self.accounts_of(identity).flat_map(|(_, it)| &it.rules);
            let rules = rules.map(|(rule, _)| rule);
            rules.filter(|it| it.kind == ResourceKind::Topic && it.covers(Action::Write))
        };
        let denied: Vec<&Rule> = writes().filter(|it| it.is_deny).collect();
        let is_overruled = |allow: &Rule| denied.iter().any(|deny| includes(deny, allow));
        let idempotent = self.decide(identity, Action::IdempotentWrite, Resource::Cluster, "");
        let is_open = identity.is_anonymous() && !denied.iter().any(|it| it.matches_every_name());
        is_open || idempotent.is_allowed() || writes().any(|it| !it.is_deny && !is_overruled(it))
    }

    /// Returns the owner to record for the changes that an identity makes.
    ///
    /// The owner is anonymous if an anonymous client set the identity's password or granted its
    /// permission. Without this rule, an anonymous client could create an administrator, and log in
    /// as that administrator to create a second one. The second administrator would keep its rights
    /// when logins become required.
    pub fn owner_of_changes(&self, identity: &Identity, action: Action) -> Owner {
        let password = self
            .account(&identity.name)
            .and_then(|it| it.password.as_ref());
        let target = Target::new(Resource::Cluster, "");
        let mut rules = self
            .accounts_of(identity)
            .flat_map(|(_, it)| target.rules(it));
        let is_trusted = match identity.proof {
            Proof::Secret => true,
            Proof::None => false,
            _ if password.is_some_and(|it| it.owner == Owner::Anonymous) => false,
            _ => rules
                .any(|(it, owner)| !it.is_deny && it.covers(action) && *owner != Owner::Anonymous),
        };
        if is_trusted {
            Owner::Administrator
        } else {
            Owner::Anonymous
        }
    }

    /// Whether a rule could let the identity describe some resource of this kind.
    pub fn may_describe_any(&self, identity: &Identity, kind: ResourceKind) -> bool {
        let mut rules = self.accounts_of(identity).flat_map(|(_, it)| &it.rules);
        matches!(identity.proof, Proof::None | Proof::Secret)
            || rules.any(|(it, _)| it.kind == kind && !it.is_deny && it.covers(Action::Describe))
    }

    /// Returns the subject names of the identity's certificate, as Kafka writes them, such as
    /// `CN=billing`. Only names that have an account without a password are included.
    pub(super) fn subjects_of<'a>(
        &'a self,
        identity: &'a Identity,
    ) -> impl Iterator<Item = &'a PrincipalName> {
        let subjects = match &identity.proof {
            Proof::Certificate { subjects, .. } => subjects.as_slice(),
            _ => &[],
        };
        subjects
            .iter()
            .filter(|name| self.account(name).is_some_and(|it| it.password.is_none()))
    }

    pub(super) fn accounts_of<'a>(
        &'a self,
        identity: &'a Identity,
    ) -> impl Iterator<Item = (&'a PrincipalName, &'a Account)> {
        let names = [PrincipalName::everyone(), &identity.name].into_iter();
        let names = names
            .chain(&identity.groups)
            .chain(self.subjects_of(identity));
        names.filter_map(|name| Some((name, self.account(name)?)))
    }
}

/// Whether `outer` certainly matches every name that `inner` does.
fn includes(outer: &Rule, inner: &Rule) -> bool {
    let has_name = if outer.is_prefix {
        inner.name.starts_with(&outer.name)
    } else {
        !inner.is_prefix && inner.name == outer.name
    };
    outer.matches_every_name() || (outer.namespace == inner.namespace && has_name)
}

/// A resource under both of its names.
struct Target<'a> {
    kind: ResourceKind,
    namespace: &'a str,
    name: &'a str,
    kafka_name: Cow<'a, str>,
    default_namespace: &'a str,
}

impl<'a> Target<'a> {
    fn new(resource: Resource<'a>, default_namespace: &'a str) -> Target<'a> {
        let (namespace, name) = resource.namespace_and_name();
        let kafka_name = if namespace.is_empty() || namespace == default_namespace {
            Cow::Borrowed(name)
        } else {
            Cow::Owned(format!("{namespace}.{name}"))
        };
        Target {
            kind: resource.kind(),
            namespace,
            name,
            kafka_name,
            default_namespace,
        }
    }

    /// A Kafka name such as `shop.orders` can mean `shop/orders`, or `shop.orders` in the default
    /// namespace. Given one of these meanings, returns the namespace and name of the other.
    fn other_spelling(&self) -> Option<(&str, &str)> {
        if self.namespace == self.default_namespace {
            self.name
                .split_once('.')
                .filter(|(it, _)| !["", self.default_namespace].contains(it))
        } else {
            Some((self.default_namespace, &self.kafka_name))
        }
    }

    /// Returns the matching rules. Only prefixes are scanned; names are found by binary search.
    fn rules<'b>(&self, account: &'b Account) -> impl Iterator<Item = &'b (Rule, Owner)> {
        let starting_at = move |is_prefix: bool, name: &str| {
            let is_before =
                |it: &Rule| (it.kind, it.is_prefix, &*it.name) < (self.kind, is_prefix, name);
            let start = account.rules.partition_point(|(it, _)| is_before(it));
            let rules = account.rules.get(start..).unwrap_or_default().iter();
            rules.take_while(move |(it, _)| (it.kind, it.is_prefix) == (self.kind, is_prefix))
        };
        let in_namespace = starting_at(false, self.name)
            .take_while(|(it, _)| it.name == self.name)
            .filter(|(it, _)| it.namespace == self.namespace);
        let by_kafka_name = starting_at(false, &self.kafka_name)
            .take_while(|(it, _)| it.name == self.kafka_name)
            .filter(|(it, _)| it.namespace.is_empty());
        let by_prefix = starting_at(true, "").filter(|(it, _)| match &*it.namespace {
            "" => self.kafka_name.starts_with(&it.name),
            namespace => namespace == self.namespace && self.name.starts_with(&it.name),
        });
        // A Kafka name such as `shop.x` can mean `shop/x`, or `shop.x` in the default namespace.
        // Deny rules apply under both meanings. Allow rules do not, so that none grants more than
        // it names.
        let denials = self
            .other_spelling()
            .into_iter()
            .flat_map(move |(namespace, name)| {
                let by_name = starting_at(false, name).take_while(move |(it, _)| it.name == name);
                // Kafka clients know the topic `shop/orders` as `shop.orders`. A prefix rule of the
                // default namespace matches that name only if the prefix has a dot, as `shop.` does.
                let by_prefix = starting_at(true, "").filter(move |(it, _)| {
                    name.starts_with(&it.name)
                        && (namespace != self.default_namespace || it.name.contains('.'))
                });
                by_name
                    .chain(by_prefix)
                    .filter(move |(it, _)| it.is_deny && it.namespace == namespace)
            });
        in_namespace
            .chain(by_kafka_name)
            .chain(by_prefix)
            .chain(denials)
    }
}
