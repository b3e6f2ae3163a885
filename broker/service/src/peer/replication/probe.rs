//! Tests whether a large message reaches another broker. Heartbeats are too small to detect a
//! network that drops only large packets.

use headwater_core::ids::{ClusterId, Peer};
use headwater_proto::framing::{Receiving, call};
use headwater_proto::internal::v1;
use tokio::time::timeout;

use super::service::REPLICATE;
use crate::peer::PeerChannel;
use crate::runtime::limits::{PROBE_BYTES, PROBE_TIMEOUT, REPLICATION_RESPONSE_BYTES_MAX};

/// Opens a replication stream without partitions. The other broker responds once it has read the padded first message.
pub async fn send(channel: Option<PeerChannel>, cluster: ClusterId, own_peer: Peer) -> bool {
    let Some(channel) = channel else {
        return false;
    };
    let request = v1::ReplicateRequest {
        follower: Some(v1::ReplicateFollower {
            cluster_id: cluster.to_string(),
            broker_id: own_peer.broker.0 as i32,
            broker_epoch: own_peer.epoch.0 as i64,
        }),
        fetches: Vec::new(),
        downloads: Vec::new(),
        padding: vec![0; PROBE_BYTES].into(),
    };
    let requests = tokio_stream::once(request);
    let opened = call(channel, REPLICATE, requests, REPLICATION_RESPONSE_BYTES_MAX);
    let opened: Result<Result<Receiving<v1::ReplicateResponse>, _>, _> =
        timeout(PROBE_TIMEOUT, opened).await;
    matches!(opened, Ok(Ok(_)))
}
