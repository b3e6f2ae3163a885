//! Watches the partitions that had no reachable leader when they were assigned.
//!
//! The assignment has told the client that this stream does not carry their records, so a client
//! may be reading them with `Subscribe`, at positions that the broker does not know. When such a
//! partition becomes readable, the stream therefore cannot just start to read it. It asks the
//! client to reconnect, and the client reports its positions on the new stream.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_broker_service::facade::Broker;
use headwater_broker_service::runtime::auth::Principal;
use headwater_log::PartitionKey;
use tokio_util::task::AbortOnDropHandle;

#[derive(Default)]
pub(super) struct OfflinePartitions {
    keys: BTreeSet<PartitionKey>,
    /// A task that ends when one of the partitions in `keys` is readable. It runs apart from the
    /// stream, because a lookup on a frozen leader would delay the stream's other partitions.
    watcher: Option<AbortOnDropHandle<()>>,
}

impl OfflinePartitions {
    /// Adds newly assigned partitions, and removes those that are no longer assigned.
    pub(super) fn update(
        &mut self,
        broker: &Arc<Broker>,
        principal: &Principal,
        added: Vec<PartitionKey>,
        assigned: &BTreeSet<PartitionKey>,
    ) {
        self.keys.extend(added);
        self.keys.retain(|key| assigned.contains(key));
        self.watcher = (!self.keys.is_empty()).then(|| {
            let (broker, principal) = (broker.clone(), principal.clone());
            let keys = Vec::from_iter(self.keys.iter().copied());
            let watch = async move { broker.wait_until_readable(&principal, &keys).await };
            AbortOnDropHandle::new(tokio::spawn(watch))
        });
    }

    pub(super) fn has_recovered(&self) -> bool {
        self.watcher.as_ref().is_some_and(|it| it.is_finished())
    }

    /// Waits until [`OfflinePartitions::has_recovered`] is true. Do not call this method once that
    /// is the case.
    pub(super) async fn recovered(&mut self) {
        match &mut self.watcher {
            Some(watcher) => drop(watcher.await),
            None => std::future::pending().await,
        }
    }
}
