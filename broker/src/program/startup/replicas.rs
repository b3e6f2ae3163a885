//! Runs the replication tasks: followers and the monitor.

use std::sync::Arc;

use futures::future::BoxFuture;

use super::data::OpenData;
use crate::background::monitor::{self, MonitorParts};
use crate::config::Settings;
use crate::peer::replication::{Followers, Transfers};
use crate::peer::{Peers, TrafficClass};
use crate::runtime::memory::FollowerMemory;

/// Runs until `stopped` completes.
pub(super) fn run(
    settings: &Settings,
    data: &OpenData,
    peers: Arc<Peers>,
    memory: FollowerMemory,
    transfers: Option<Arc<Transfers>>,
    stopped: BoxFuture<'static, ()>,
) -> std::io::Result<impl Future<Output = ()> + use<>> {
    let monitor = monitor::run(MonitorParts {
        cluster: data.ids.cluster_id,
        reclaim_leadership: settings.reclaim_leadership,
        metadata: data.metadata.clone(),
        registry: data.registry.clone(),
        storage: data.storage.clone(),
        session: data.session.clone(),
        clock: data.clock.clone(),
        peers: peers.clone(),
    });
    let network_runtime = tokio::runtime::Handle::current();
    let followers = Followers {
        cluster: data.ids.cluster_id,
        own_id: data.ids.broker_id,
        image: data.image_source(),
        fetches: data.replication.fetches.clone(),
        registry: data.registry.clone(),
        memory,
        transfers,
        network_runtime: network_runtime.clone(),
        priority: data.priority.clone(),
        clock: data.clock.clone(),
        connect: Arc::new(move |image, broker| {
            // A connection runs on the runtime that creates it. This code runs on a replication
            // fetcher's runtime, which can block on the disk. The quorum's messages must not wait
            // for the disk, so if they share this connection, create it on the network runtime.
            let is_shared = TrafficClass::Replication.connection(image) == TrafficClass::Quorum;
            let _entered = is_shared.then(|| network_runtime.enter());
            peers.channel_for(image, broker, TrafficClass::Replication)
        }),
    };
    let followers = followers.start(stopped)?;
    Ok(async move {
        tokio::select! {
            () = followers => {}
            () = monitor => {}
        }
    })
}
