//! The topics and groups that have a Kubernetes resource, as the operator has last reported them.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Broker;

/// The resources that the Kubernetes operator manages. Empty until it has reported them. All names
/// have the form `namespace/name`.
#[derive(Default)]
pub struct ManagedResources {
    /// Identifies this version of the list to the operator.
    pub digest: String,
    pub cluster: Option<String>,
    /// The Topic resource of each topic.
    pub topics: BTreeMap<String, String>,
    /// The ConsumerGroup resource of each group.
    pub groups: BTreeMap<String, String>,
}

impl Broker {
    pub fn managed_resources(&self) -> Arc<ManagedResources> {
        self.shared.resources.lock().clone()
    }

    pub fn set_managed_resources(&self, resources: ManagedResources) {
        *self.shared.resources.lock() = Arc::new(resources);
    }
}
