//! The broker endpoints of each cluster, written by the Cluster controller and read by the Topic
//! controller.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard};

use tokio::sync::broadcast;

use crate::brokers::BrokerEndpoint;

/// Namespace and name of a Cluster.
pub(crate) type ClusterKey = (String, String);

/// Capacity of the change channel. A receiver that lags further rechecks all clusters.
const CHANGES_MAX: usize = 256;

/// The known broker endpoints of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Whereabouts {
    /// This operator has not observed the cluster yet.
    NotLooked,
    /// No broker has been seen serving.
    Nowhere,
    /// The brokers that were last seen serving. They stay listed while they restart.
    At(Vec<BrokerEndpoint>),
}

impl Whereabouts {
    /// Returns the broker to send requests to.
    pub(crate) fn endpoint(&self) -> Option<&BrokerEndpoint> {
        match self {
            Whereabouts::At(brokers) => brokers.first(),
            Whereabouts::NotLooked | Whereabouts::Nowhere => None,
        }
    }
}

/// Maps each cluster to its broker endpoints.
pub struct Directory {
    known: Mutex<HashMap<ClusterKey, Whereabouts>>,
    changes: broadcast::Sender<ClusterKey>,
}

impl Default for Directory {
    fn default() -> Directory {
        Directory {
            known: Mutex::default(),
            changes: broadcast::channel(CHANGES_MAX).0,
        }
    }
}

impl Directory {
    /// Records a cluster's serving brokers. If none is serving, previously known endpoints are
    /// kept.
    pub(crate) fn looked(&self, cluster: ClusterKey, serving: Vec<BrokerEndpoint>) {
        let known = self.lock();
        let new = match (serving.first(), known.get(&cluster)) {
            (Some(_), _) => Whereabouts::At(serving),
            (None, None | Some(Whereabouts::NotLooked)) => Whereabouts::Nowhere,
            (None, Some(_)) => return,
        };
        self.put(known, cluster, new);
    }

    /// Records that a cluster is being deleted.
    pub(crate) fn gone(&self, cluster: ClusterKey) {
        self.put(self.lock(), cluster, Whereabouts::Nowhere);
    }

    fn put(
        &self,
        mut known: MutexGuard<'_, HashMap<ClusterKey, Whereabouts>>,
        cluster: ClusterKey,
        new: Whereabouts,
    ) {
        let old = known.insert(cluster.clone(), new.clone());
        drop(known);
        if old.is_none_or(|old| old.endpoint() != new.endpoint()) {
            // Sending fails only if there are no receivers.
            drop(self.changes.send(cluster));
        }
    }

    pub(crate) fn get(&self, cluster: &ClusterKey) -> Whereabouts {
        self.lock()
            .get(cluster)
            .cloned()
            .unwrap_or(Whereabouts::NotLooked)
    }

    /// Returns all observed clusters.
    pub(crate) fn clusters(&self) -> Vec<ClusterKey> {
        self.lock().keys().cloned().collect()
    }

    /// Subscribes to the clusters whose preferred endpoint changes.
    pub(crate) fn changes(&self) -> broadcast::Receiver<ClusterKey> {
        self.changes.subscribe()
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<ClusterKey, Whereabouts>> {
        self.known.lock().unwrap_or_else(|dead| dead.into_inner())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(address: &str) -> BrokerEndpoint {
        BrokerEndpoint {
            address: address.to_owned(),
            secret: "s".to_owned(),
        }
    }

    #[test]
    fn a_broker_that_restarts_keeps_its_place_and_a_deleted_cluster_has_none() {
        let directory = Directory::default();
        let key = ("a".to_owned(), "demo".to_owned());
        let mut changes = directory.changes();
        assert_eq!(directory.get(&key), Whereabouts::NotLooked);
        directory.looked(key.clone(), Vec::new());
        assert_eq!(directory.get(&key), Whereabouts::Nowhere);
        directory.looked(key.clone(), vec![at("1")]);
        directory.looked(key.clone(), Vec::new());
        assert_eq!(directory.get(&key), Whereabouts::At(vec![at("1")]));
        directory.gone(key.clone());
        assert_eq!(directory.get(&key), Whereabouts::Nowhere);
        // Three changes. The redundant update sends no notification.
        let told = std::iter::from_fn(|| changes.try_recv().ok()).count();
        assert_eq!(told, 3);
    }
}
