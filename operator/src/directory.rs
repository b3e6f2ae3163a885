//! The broker endpoints of each cluster, written by the Cluster controller and read by the Topic
//! controller.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tokio::sync::broadcast;

use crate::brokers::BrokerEndpoint;

/// Namespace and name of a Cluster.
pub(crate) type ClusterKey = (String, String);

/// Capacity of the change channel. A receiver that falls further behind than this misses
/// notifications, and rechecks all clusters instead.
const CHANGES_MAX: usize = 256;

/// Time without a quorum after which it counts as lost. An election takes less.
const QUORUM_LOST_AFTER: Duration = Duration::from_secs(5);

/// The state of a cluster's quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum QuorumState {
    Available,
    MissingSince(Instant),
    /// The brokers' metadata no longer shows which partitions work.
    Lost,
}

/// The known broker endpoints of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Endpoints {
    /// This operator has not observed the cluster yet.
    Unknown,
    /// No broker has been seen serving.
    NotServing,
    /// The brokers that were last seen serving. They stay listed while they restart.
    Serving(Vec<BrokerEndpoint>),
}

impl Endpoints {
    /// Returns the broker to send requests to.
    pub(crate) fn endpoint(&self) -> Option<&BrokerEndpoint> {
        match self {
            Endpoints::Serving(brokers) => brokers.first(),
            Endpoints::Unknown | Endpoints::NotServing => None,
        }
    }
}

/// Maps each cluster to its broker endpoints.
pub struct Directory {
    endpoints: Mutex<HashMap<ClusterKey, Endpoints>>,
    quorums: Mutex<HashMap<ClusterKey, QuorumState>>,
    changes: broadcast::Sender<ClusterKey>,
}

impl Default for Directory {
    fn default() -> Directory {
        Directory {
            endpoints: Mutex::default(),
            quorums: Mutex::default(),
            changes: broadcast::channel(CHANGES_MAX).0,
        }
    }
}

impl Directory {
    /// Records a cluster's serving brokers. If none is serving, previously known endpoints are
    /// kept.
    pub(crate) fn update(&self, cluster: ClusterKey, serving: Vec<BrokerEndpoint>) {
        let endpoints = self.lock();
        let new = match (serving.first(), endpoints.get(&cluster)) {
            (Some(_), _) => Endpoints::Serving(serving),
            (None, None | Some(Endpoints::Unknown)) => Endpoints::NotServing,
            (None, Some(_)) => return,
        };
        self.put(endpoints, cluster, new);
    }

    /// Records whether a cluster has a quorum. Its loss and its return count as changes.
    pub(crate) fn update_quorum(&self, cluster: ClusterKey, has_quorum: bool) -> QuorumState {
        let mut quorums = self.quorums.lock().unwrap_or_else(PoisonError::into_inner);
        let old = quorums.get(&cluster).copied();
        let new = match old {
            _ if has_quorum => QuorumState::Available,
            Some(QuorumState::Available) => QuorumState::MissingSince(Instant::now()),
            Some(missing @ QuorumState::MissingSince(since))
                if since.elapsed() < QUORUM_LOST_AFTER =>
            {
                missing
            }
            _ => QuorumState::Lost,
        };
        quorums.insert(cluster.clone(), new);
        if (old == Some(QuorumState::Lost)) != (new == QuorumState::Lost) {
            drop(self.changes.send(cluster));
        }
        new
    }

    pub(crate) fn has_lost_quorum(&self, cluster: &ClusterKey) -> bool {
        let quorums = self.quorums.lock().unwrap_or_else(PoisonError::into_inner);
        quorums.get(cluster) == Some(&QuorumState::Lost)
    }

    /// Records that a cluster is being deleted.
    pub(crate) fn mark_deleted(&self, cluster: ClusterKey) {
        self.put(self.lock(), cluster, Endpoints::NotServing);
    }

    fn put(
        &self,
        mut endpoints: MutexGuard<'_, HashMap<ClusterKey, Endpoints>>,
        cluster: ClusterKey,
        new: Endpoints,
    ) {
        let old = endpoints.insert(cluster.clone(), new.clone());
        drop(endpoints);
        if old.is_none_or(|old| old.endpoint() != new.endpoint()) {
            // Sending fails only if there are no receivers.
            drop(self.changes.send(cluster));
        }
    }

    pub(crate) fn get(&self, cluster: &ClusterKey) -> Endpoints {
        self.lock()
            .get(cluster)
            .cloned()
            .unwrap_or(Endpoints::Unknown)
    }

    /// Returns all observed clusters.
    pub(crate) fn clusters(&self) -> Vec<ClusterKey> {
        self.lock().keys().cloned().collect()
    }

    /// Returns a receiver that yields a cluster's key whenever the endpoint to send its requests to
    /// changes.
    pub(crate) fn changes(&self) -> broadcast::Receiver<ClusterKey> {
        self.changes.subscribe()
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<ClusterKey, Endpoints>> {
        self.endpoints
            .lock()
            .unwrap_or_else(|poisoned| poisoned.into_inner())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn endpoint(address: &str) -> BrokerEndpoint {
        BrokerEndpoint {
            address: address.to_owned(),
            secret: "s".to_owned(),
            trust: None,
        }
    }

    #[test]
    fn endpoints_survive_a_broker_restart_but_not_a_cluster_deletion() {
        let directory = Directory::default();
        let key = ("a".to_owned(), "demo".to_owned());
        let mut changes = directory.changes();
        assert_eq!(directory.get(&key), Endpoints::Unknown);
        directory.update(key.clone(), Vec::new());
        assert_eq!(directory.get(&key), Endpoints::NotServing);
        directory.update(key.clone(), vec![endpoint("1")]);
        directory.update(key.clone(), Vec::new());
        assert_eq!(directory.get(&key), Endpoints::Serving(vec![endpoint("1")]));
        directory.mark_deleted(key.clone());
        assert_eq!(directory.get(&key), Endpoints::NotServing);
        // Three changes. The redundant update sends no notification.
        let notifications = std::iter::from_fn(|| changes.try_recv().ok()).count();
        assert_eq!(notifications, 3);
    }
}
