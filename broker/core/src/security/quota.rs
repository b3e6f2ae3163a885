//! Quotas, and the token bucket that enforces a rate.

use super::{Identity, PrincipalName, Proof, ResourceKind, Rule, Security};

numbered! {
    /// The quantity that a quota limits. All but partitions are per broker.
    QuotaKind {
        ProduceBytes = 1 "produce-bytes",
        ConsumeBytes = 2 "consume-bytes",
        Requests = 3 "requests",
        Connections = 4 "connections",
        Partitions = 5 "partitions",
        StorageBytes = 6 "storage-bytes",
    }
}

impl Security {
    /// Returns the limit of a principal or a namespace. A principal without one has that of `*`.
    pub fn quota(&self, subject: &PrincipalName, kind: QuotaKind) -> Option<u64> {
        self.quota_among(subject, [], kind)
    }

    /// Returns the quota of `subject`, which is one of a caller's several names (`subjects`). The
    /// default quota of `*` applies only if none of these names has a quota of its own.
    pub fn quota_among<'a>(
        &self,
        subject: &PrincipalName,
        subjects: impl IntoIterator<Item = &'a PrincipalName>,
        kind: QuotaKind,
    ) -> Option<u64> {
        let own = |name: &PrincipalName| Some(self.account(name)?.quotas.get(&kind)?.0);
        let mut names = subjects.into_iter().filter(|it| !it.is_namespace());
        own(subject).or_else(|| {
            own(PrincipalName::everyone())
                .filter(|_| !subject.is_namespace() && names.all(|it| own(it).is_none()))
        })
    }

    /// Returns the namespaces that have a quota of this kind, with its limit.
    pub fn namespace_quotas(&self, kind: QuotaKind) -> impl Iterator<Item = (&str, u64)> {
        let accounts = self.accounts.range(PrincipalName::of_namespace("")..);
        let namespaces = accounts.take_while(|(name, _)| name.is_namespace());
        namespaces
            .filter_map(move |(name, it)| Some((name.namespace_name()?, it.quotas.get(&kind)?.0)))
    }

    /// Returns the principals whose quotas apply to an identity: its own names, and its namespace
    /// if it has one.
    pub fn quota_subjects(&self, identity: &Identity) -> Vec<PrincipalName> {
        let namespace = identity.name.namespace_name();
        let namespace = namespace.or_else(|| self.granted_namespace(identity));
        self.subjects_of(identity)
            .chain([&identity.name])
            .cloned()
            .chain(namespace.map(PrincipalName::of_namespace))
            .collect()
    }

    /// Returns the namespace of an identity that comes from a token or a certificate. Such an
    /// identity has no namespace in its name. So it belongs to a namespace only if all topics that
    /// it may use are in that namespace.
    fn granted_namespace<'a>(&'a self, identity: &'a Identity) -> Option<&'a str> {
        let accounts = self
            .accounts_of(identity)
            .filter(|(name, _)| *name != PrincipalName::everyone());
        let rules = accounts.flat_map(|(_, it)| &it.rules).map(|(rule, _)| rule);
        let mut rules = rules.filter(|it| it.kind == ResourceKind::Topic && !it.is_deny);
        let namespace_of = |rule: &'a Rule| match rule.name.split_once('.') {
            Some((prefix, _))
                if rule.namespace.is_empty()
                    && self.account(&PrincipalName::of_namespace(prefix)).is_some() =>
            {
                prefix
            }
            _ => rule.namespace.as_str(),
        };
        let first = namespace_of(rules.next()?);
        let is_external = matches!(
            identity.proof,
            Proof::Token { .. } | Proof::Certificate { .. }
        );
        (is_external && !first.is_empty() && rules.all(|it| namespace_of(it) == first))
            .then_some(first)
    }
}

/// Allows a burst of one second. A request is charged in full, and the next one waits for the debt.
#[derive(Clone, Copy, Debug, Default)]
pub struct TokenBucket {
    /// Usage that the rate has not paid for yet, in thousandths.
    used: u64,
    updated_ms: u64,
}

impl TokenBucket {
    /// Charges `amount` against `rate` per second. Returns the milliseconds until the debt is paid.
    pub fn charge(&mut self, amount: u64, rate: u64, now_ms: u64) -> u64 {
        let paid = now_ms.saturating_sub(self.updated_ms).saturating_mul(rate);
        self.updated_ms = self.updated_ms.max(now_ms);
        let unpaid = self.used.saturating_sub(paid);
        self.used = unpaid.saturating_add(amount.saturating_mul(1_000));
        let debt = self.used.saturating_sub(rate.saturating_mul(1_000));
        debt.div_ceil(rate.max(1))
    }
}
