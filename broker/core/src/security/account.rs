//! Everything that is stored about one principal.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_auth::Verifier;

use super::{QuotaKind, Rule};

const MIRROR_PREFIX: &str = "mirror:";

/// The author of a password, a rule, a quota or an issuer.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Owner {
    /// Any caller that may alter the cluster by a trusted rule, or that has its secret.
    #[default]
    Administrator,
    /// A caller without a login, or one whose permission comes from such a caller.
    Anonymous,
    /// A Kubernetes resource, such as `User shop/billing`, or a mirror, such as `mirror:old`.
    Resource(Arc<str>),
}

impl Owner {
    /// The inverse of [`Owner::as_str`].
    pub fn from_text(text: &str) -> Owner {
        match text {
            "" => Owner::Administrator,
            "anonymous" => Owner::Anonymous,
            resource => Owner::Resource(resource.into()),
        }
    }

    /// Returns the owner of the rules that a mirror copies.
    pub fn of_mirror(name: &str) -> Owner {
        Owner::Resource(format!("{MIRROR_PREFIX}{name}").into())
    }

    pub(crate) fn mirror_name(&self) -> Option<&str> {
        self.as_str().strip_prefix(MIRROR_PREFIX)
    }

    pub fn as_str(&self) -> &str {
        match self {
            Owner::Administrator => "",
            Owner::Anonymous => "anonymous",
            Owner::Resource(resource) => resource,
        }
    }

    pub(super) fn may_replace(&self, other: &Owner) -> bool {
        self == other || *other == Owner::Anonymous
    }

    /// An administrator may remove anything, so that access can be revoked without the operator.
    pub(super) fn may_remove(&self, other: &Owner) -> bool {
        self.may_replace(other) || *self == Owner::Administrator
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Account {
    pub password: Option<Password>,
    /// Sorted. Several owners can declare the same rule.
    pub rules: Vec<(Rule, Owner)>,
    pub quotas: BTreeMap<QuotaKind, (u64, Owner)>,
}

impl Account {
    /// Returns the owner of each entry.
    pub fn owners(&self) -> impl Iterator<Item = &Owner> {
        let rules = self.rules.iter().map(|(_, owner)| owner);
        let quotas = self.quotas.values().map(|(_, owner)| owner);
        self.password
            .iter()
            .map(|it| &it.owner)
            .chain(rules)
            .chain(quotas)
    }

    /// Removes the owner's quotas, and those of its rules that `is_removed` selects.
    pub(super) fn remove_owned(&mut self, owner: &Owner, is_removed: impl Fn(&Rule) -> bool) {
        self.rules
            .retain(|(rule, it)| it != owner || !is_removed(rule));
        self.quotas.retain(|_, (_, it)| it != owner);
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Password {
    /// One for each mechanism, sorted by it.
    pub verifiers: Vec<Verifier>,
    /// Each has the salt and the iterations of one of `verifiers`.
    pub previous: Vec<Verifier>,
    pub previous_until_ms: i64,
    pub owner: Owner,
}

impl Password {
    /// Returns the verifiers that are valid now, the current ones first.
    pub fn accepted(&self, now_ms: i64) -> impl Iterator<Item = &Verifier> {
        let previous = self.previous.iter();
        let previous = previous.filter(move |_| now_ms < self.previous_until_ms);
        self.verifiers.iter().chain(previous)
    }

    /// Adds or replaces verifiers. The replaced ones stay valid until `previous_until_ms`, if any.
    pub(super) fn set(&mut self, verifiers: &[Verifier], previous_until_ms: Option<i64>) {
        if previous_until_ms.is_none() {
            (self.previous, self.previous_until_ms) = (Vec::new(), 0);
        }
        for new in verifiers {
            if self.verifiers.contains(new) {
                continue;
            }
            let is_same_mechanism = |it: &mut Verifier| it.mechanism == new.mechanism;
            let old = self.verifiers.extract_if(.., is_same_mechanism).next();
            self.previous.retain(|it| it.mechanism != new.mechanism);
            let old = old.filter(|old| old.has_same_parameters(new));
            if let Some((old, until_ms)) = old.zip(previous_until_ms) {
                self.previous.push(old);
                self.previous_until_ms = until_ms;
            }
            self.verifiers.push(new.clone());
        }
        self.verifiers.sort_by_key(|it| it.mechanism);
    }
}
