//! Finds the tenant that owns a name, such as a topic's or a group's. A tenant is a namespace; see
//! ADR 46.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::{PrincipalName, Security};
use crate::ids::Revision;

/// The tenants: the namespaces that a principal, a quota or an allow rule names. The tenant `shop`
/// also owns the Kafka names that start with `shop.`.
#[derive(Debug, Default)]
pub struct Tenants {
    revision: Revision,
    default_namespace: String,
    /// The tenants other than the default namespace.
    namespaces: BTreeSet<String>,
}

impl Tenants {
    pub fn new(security: &Security, default_namespace: &str) -> Tenants {
        let names = security.accounts().map(|(name, _)| name);
        let rules = security.accounts().flat_map(|(_, it)| &it.rules);
        let granted = rules
            .filter(|(it, _)| !it.is_deny)
            .map(|(it, _)| it.namespace.as_str());
        let named: BTreeSet<&str> = names
            .filter_map(PrincipalName::namespace_name)
            .chain(granted)
            .collect();
        let others = named
            .into_iter()
            .filter(|it| !["", default_namespace].contains(it));
        Tenants {
            revision: security.revision(),
            default_namespace: default_namespace.to_owned(),
            namespaces: others.map(str::to_owned).collect(),
        }
    }

    pub fn default_namespace(&self) -> &str {
        &self.default_namespace
    }

    pub fn contains(&self, namespace: &str) -> bool {
        self.namespaces.contains(namespace)
    }

    pub fn namespaces(&self) -> impl ExactSizeIterator<Item = &str> {
        self.namespaces.iter().map(String::as_str)
    }

    /// Returns the tenant of a `namespace/name`.
    pub fn owner<'a>(&self, qualified_name: &'a str) -> &'a str {
        let (namespace, name) = qualified_name.split_once('/').unwrap_or_default();
        match name.split_once('.') {
            Some((prefix, _)) if namespace == self.default_namespace && self.contains(prefix) => {
                prefix
            }
            _ => namespace,
        }
    }
}

/// The tenants of the newest security state seen so far. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct TenantCache(Arc<Mutex<Arc<Tenants>>>);

impl TenantCache {
    pub fn new(default_namespace: &str) -> TenantCache {
        let tenants = Tenants::new(&Security::default(), default_namespace);
        TenantCache(Arc::new(Mutex::new(Arc::new(tenants))))
    }

    pub fn update(&self, security: &Security) -> Arc<Tenants> {
        let mut tenants = self.lock();
        if tenants.revision < security.revision() {
            *tenants = Arc::new(Tenants::new(security, &tenants.default_namespace));
        }
        tenants.clone()
    }

    pub fn get(&self) -> Arc<Tenants> {
        self.lock().clone()
    }

    fn lock(&self) -> MutexGuard<'_, Arc<Tenants>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
