//! What has this broker's replicas follow those of others, and leaders have the in-sync sets that they need.

use std::future::Future;
use std::sync::Arc;

use super::data::Replication;
use crate::facade::Broker;
use crate::peer::replication::Followers;
use crate::peer::{Peers, Traffic};
use crate::replication::log_ends;

/// Goes on until `stopped`. Without a way to other brokers there is nobody to follow.
pub(super) async fn run(
    broker: Arc<Broker>,
    peers: Option<Arc<Peers>>,
    replication: Replication,
    stopped: impl Future<Output = ()>,
) {
    let Some(peers) = peers else {
        return stopped.await;
    };
    let own = broker.identity.broker_id;
    let metadata = broker.metadata.clone();
    let monitor = super::monitor::run(broker.clone(), peers.clone());
    let followers = Followers {
        cluster: broker.identity.cluster_id,
        own,
        image: Arc::new(move || metadata.image()),
        fetches: replication.fetches,
        registry: broker.registry.clone(),
        memory: broker.memory.followers.clone(),
        connect: Arc::new(move |image, broker| {
            peers.for_traffic(image, broker, Traffic::Replication)
        }),
    };
    tokio::select! {
        () = followers.run(stopped) => {}
        () = replication.in_sync.run(own, broker.metadata.clone()) => {}
        () = monitor => {}
        () = log_ends::run(broker.clone()) => {}
    }
}
