//! Tracks how much memory the coordinators use for each tenant's groups and transactional ids.
//!
//! The set of tenants can change at any time, so memory is counted by name prefix, such as `shop/`.
//! A tenant's usage is the sum over its prefixes, and nothing has to be recounted after such a
//! change.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::names::is_namespace;
use crate::security::Tenants;

#[derive(Debug, Default)]
pub(crate) struct Ledger {
    total: usize,
    /// Bytes by name prefix. Every name counts under `namespace/`. A name that starts with a DNS
    /// label and a dot also counts under `namespace/label.`, because that label may be a tenant.
    by_prefix: BTreeMap<Box<str>, usize>,
    /// The broker's total, which includes this ledger until it is dropped.
    parent: Option<SharedLedger>,
}

/// The sum of the ledgers of a broker's coordinators.
#[derive(Clone, Debug, Default)]
pub(crate) struct SharedLedger(Arc<Mutex<Ledger>>);

impl SharedLedger {
    pub(crate) fn lock(&self) -> MutexGuard<'_, Ledger> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Ledger {
    pub(crate) fn total(&self) -> usize {
        self.total
    }

    pub(crate) fn attach(&mut self, parent: &SharedLedger) {
        let mut sum = parent.lock();
        sum.total += self.total;
        for (prefix, bytes) in &self.by_prefix {
            sum.change_prefix(prefix, *bytes, 0);
        }
        self.parent = Some(parent.clone());
    }

    pub(crate) fn change(&mut self, qualified_name: &str, added: usize, freed: usize) {
        if added == freed {
            return;
        }
        self.total = self.total + added - freed;
        let (namespace, name) = qualified_name.split_once('/').unwrap_or_default();
        let label = name
            .split_once('.')
            .map(|(label, _)| label)
            .filter(|it| is_namespace(it));
        let ends = [
            Some(namespace.len()),
            label.map(|it| namespace.len() + 1 + it.len()),
        ];
        for prefix in ends
            .into_iter()
            .filter_map(|end| qualified_name.get(..=end?))
        {
            self.change_prefix(prefix, added, freed);
        }
        if let Some(parent) = &self.parent {
            parent.lock().change(qualified_name, added, freed);
        }
    }

    fn change_prefix(&mut self, prefix: &str, added: usize, freed: usize) {
        match self.by_prefix.get_mut(prefix) {
            Some(bytes) if *bytes + added > freed => *bytes = *bytes + added - freed,
            Some(_) => drop(self.by_prefix.remove(prefix)),
            None => drop(self.by_prefix.insert(prefix.into(), added - freed)),
        }
    }

    pub(crate) fn bytes_of(&self, tenants: &Tenants, tenant: &str) -> usize {
        let get = |prefix: String| self.by_prefix.get(prefix.as_str()).copied().unwrap_or(0);
        let dotted = |tenant: &str| get(format!("{}/{tenant}.", tenants.default_namespace()));
        let in_namespace = get(format!("{tenant}/"));
        if tenant == tenants.default_namespace() {
            in_namespace - tenants.namespaces().map(dotted).sum::<usize>()
        } else if tenants.contains(tenant) {
            in_namespace + dotted(tenant)
        } else {
            in_namespace
        }
    }

    pub(crate) fn bytes_of_others(&self, tenants: &Tenants, tenant: &str) -> usize {
        self.total - self.bytes_of(tenants, tenant)
    }

    pub(crate) fn owners(&self, tenants: &Tenants) -> BTreeSet<&str> {
        self.by_prefix.keys().map(|it| tenants.owner(it)).collect()
    }
}

impl Drop for Ledger {
    fn drop(&mut self) {
        if let Some(parent) = &self.parent {
            let mut sum = parent.lock();
            sum.total -= self.total;
            for (prefix, bytes) in &self.by_prefix {
                sum.change_prefix(prefix, 0, *bytes);
            }
        }
    }
}
