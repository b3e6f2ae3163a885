//! Connections to the internal listeners of the cluster's other brokers.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, OnceLock};

use headwater_boxed::boxed;
use headwater_core::ids::{BrokerId, ClusterId};
use headwater_core::metadata::Image;
use headwater_core::peer::{AddressBook, TrafficClass};
use headwater_core::quorum;
use headwater_proto::internal::v1::GetBrokerRequest;
use headwater_proto::internal::v1::broker_service_client::BrokerServiceClient;
use parking_lot::Mutex;
use tokio::time::timeout;
use tonic::metadata::MetadataValue;
use tonic::service::Interceptor;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::{Channel, Endpoint};
use tonic::{Request, Status};

use super::dial::Dialer;
use super::hosts::Hosts;
use super::inbound::InboundStreams;
use crate::runtime::limits::{
    HTTP2_CONNECTION_WINDOW_BYTES, HTTP2_FRAME_BYTES, HTTP2_STREAM_WINDOW_BYTES,
    PEER_CONNECT_TIMEOUT, PEER_IDENTIFY_TIMEOUT, PEER_KEEPALIVE_INTERVAL, PEER_KEEPALIVE_TIMEOUT,
    REPLICATION_WINDOW_BYTES_MIN,
};
use crate::runtime::net::INTERNAL_LISTENER;
use crate::runtime::secret::Secret;
use crate::runtime::tls::Tls;

/// Returns the newest metadata image.
pub type ImageSource = Arc<dyn Fn() -> Arc<Image> + Send + Sync>;

/// Carries the sender's cluster id in every request between brokers.
pub(crate) const CLUSTER_HEADER: &str = "headwater-cluster";

/// Carries the id of the broker that a request is meant for, if the sender knows it.
pub(crate) const RECIPIENT_HEADER: &str = "headwater-recipient";

/// A connection to another broker. It connects on the first call and reconnects after a failure.
/// Its calls carry the cluster secret.
pub type PeerChannel = InterceptedService<Channel, AuthInterceptor>;

/// Connections to the cluster's other brokers.
pub struct Peers {
    secret: Arc<Secret>,
    dialer: Dialer,
    pub hosts: Hosts,
    pub(super) inbound: InboundStreams,
    /// The sum of the receive windows for fetch responses from all leaders.
    follower_windows_bytes: u64,
    channels: Mutex<HashMap<(String, TrafficClass), Channel>>,
    cluster_id: Arc<OnceLock<ClusterId>>,
    addresses: Mutex<AddressBook>,
}

impl Peers {
    /// Creates an empty connection pool.
    pub fn new(secret: Arc<Secret>, tls: Option<Arc<Tls>>, follower_windows_bytes: u64) -> Peers {
        let hosts = Hosts::new();
        Peers {
            secret,
            dialer: Dialer::new(tls, hosts.clone()),
            hosts,
            inbound: InboundStreams::default(),
            follower_windows_bytes,
            cluster_id: Arc::default(),
            channels: Mutex::default(),
            addresses: Mutex::default(),
        }
    }

    /// Returns the quorum's connection to a broker, or `None` if its internal address is unknown.
    /// Must be called within a Tokio runtime.
    pub fn quorum_channel(&self, image: &Image, broker: BrokerId) -> Option<PeerChannel> {
        self.channel_for(image, broker, TrafficClass::Quorum)
    }

    /// Returns the connection to a broker for a kind of traffic.
    pub fn channel_for(
        &self,
        image: &Image,
        broker: BrokerId,
        traffic: TrafficClass,
    ) -> Option<PeerChannel> {
        let address = self.addresses.lock().address(image, broker)?.to_owned();
        let traffic = traffic.connection(image);
        let window_bytes = match traffic {
            TrafficClass::Replication => {
                follower_window_bytes(self.follower_windows_bytes, image.brokers().count())
            }
            _ => HTTP2_STREAM_WINDOW_BYTES,
        };
        let channel = self.connect(&address, traffic, window_bytes)?;
        Some(self.authenticate(channel, Some(broker)))
    }

    /// Returns this broker's cluster id, or `None` until it has formed or joined a cluster.
    pub fn cluster_id(&self) -> Option<ClusterId> {
        self.cluster_id.get().copied()
    }

    /// Sets the cluster id that all later requests carry. Only the first call has an effect,
    /// because a data directory never changes its cluster.
    pub fn set_cluster_id(&self, cluster: ClusterId) {
        self.cluster_id.get_or_init(|| cluster);
    }

    /// Queries the process at `address` for its cluster id and, if it has registered, its broker
    /// id.
    #[boxed]
    pub async fn query_identity(&self, address: &str) -> Option<(ClusterId, Option<BrokerId>)> {
        let mut client = BrokerServiceClient::new(self.channel_to_address(address)?);
        let response = timeout(
            PEER_IDENTIFY_TIMEOUT,
            client.get_broker(GetBrokerRequest::default()),
        )
        .await
        .ok()?
        .ok()?
        .into_inner();
        let cluster = ClusterId(response.cluster_id.parse().ok()?);
        Some((cluster, response.broker_id.map(|id| BrokerId(id as u32))))
    }

    /// Records the address that a broker has reported.
    pub fn record_address(&self, image: &Image, broker: BrokerId, address: &str) {
        self.addresses.lock().record(image, broker, address);
    }

    /// Takes the IP addresses of host names from the operator. Later calls to a host that has moved
    /// use a new connection, because the old one may be dead or lead to another broker.
    pub fn report_hosts(&self, hosts: HashMap<String, IpAddr>) {
        let moved = self.hosts.report(hosts);
        let has_moved = |address: &str| {
            let host = address.rsplit_once(':').map(|(host, _)| host);
            moved.iter().any(|it| Some(it.as_str()) == host)
        };
        self.channels
            .lock()
            .retain(|(address, _), _| !has_moved(address));
    }

    /// See [`AddressBook::expire`].
    pub(crate) fn expire_addresses(&self, quorum: &quorum::Status, now_ms: u64) {
        self.addresses.lock().expire(quorum, now_ms);
    }

    /// Returns the connection to `host:port`, or `None` if the address is invalid.
    pub fn channel_to_address(&self, address: &str) -> Option<PeerChannel> {
        let channel = self.connect(address, TrafficClass::Quorum, HTTP2_STREAM_WINDOW_BYTES)?;
        Some(self.authenticate(channel, None))
    }

    fn connect(&self, address: &str, traffic: TrafficClass, window_bytes: u32) -> Option<Channel> {
        let key = (address.to_owned(), traffic);
        let mut channels = self.channels.lock();
        if let Some(channel) = channels.get(&key) {
            return Some(channel.clone());
        }
        let channel = self.dialer.channel(&endpoint(address, window_bytes)?);
        channels.insert(key, channel.clone());
        Some(channel)
    }

    /// Opens a dedicated connection, so that a stalled probe blocks no other traffic.
    pub fn connect_dedicated(&self, image: &Image, broker: BrokerId) -> Option<PeerChannel> {
        let address = image.broker(broker)?.addresses.get(INTERNAL_LISTENER)?;
        let endpoint = endpoint(address, HTTP2_STREAM_WINDOW_BYTES)?;
        Some(self.authenticate(self.dialer.channel(&endpoint), Some(broker)))
    }

    fn authenticate(&self, channel: Channel, recipient: Option<BrokerId>) -> PeerChannel {
        let interceptor = AuthInterceptor {
            secret: self.secret.clone(),
            cluster_id: self.cluster_id.clone(),
            recipient,
        };
        InterceptedService::new(channel, interceptor)
    }
}

fn endpoint(address: &str, window_bytes: u32) -> Option<Endpoint> {
    let endpoint = Endpoint::from_shared(format!("http://{address}")).ok()?;
    let endpoint = endpoint
        .connect_timeout(PEER_CONNECT_TIMEOUT)
        .http2_keep_alive_interval(PEER_KEEPALIVE_INTERVAL)
        .keep_alive_timeout(PEER_KEEPALIVE_TIMEOUT)
        .max_frame_size(HTTP2_FRAME_BYTES)
        .initial_stream_window_size(window_bytes)
        .initial_connection_window_size(HTTP2_CONNECTION_WINDOW_BYTES);
    Some(endpoint)
}

/// Returns the HTTP/2 receive window for one leader: an equal share of `total_bytes`.
///
/// A window cannot change after its connection opens. At least three brokers are therefore assumed,
/// so that a cluster that is still forming does not give the whole budget to its first connection.
fn follower_window_bytes(total_bytes: u64, brokers: usize) -> u32 {
    let leaders = brokers.max(3) as u64 - 1;
    u32::try_from(total_bytes / leaders)
        .unwrap_or(u32::MAX)
        .clamp(REPLICATION_WINDOW_BYTES_MIN, HTTP2_STREAM_WINDOW_BYTES)
}

/// Adds the cluster's secret and id, and the recipient's id, to each call.
#[derive(Clone)]
pub struct AuthInterceptor {
    secret: Arc<Secret>,
    cluster_id: Arc<OnceLock<ClusterId>>,
    recipient: Option<BrokerId>,
}

impl Interceptor for AuthInterceptor {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        let bearer = format!("Bearer {}", self.secret.text());
        let bearer = MetadataValue::try_from(bearer).expect("a secret is made of digits");
        let metadata = request.metadata_mut();
        metadata.insert("authorization", bearer);
        metadata.insert("headwater-role", MetadataValue::from_static("broker"));
        if let Some(cluster) = self.cluster_id.get() {
            let cluster = MetadataValue::try_from(cluster.to_string()).expect("a UUID is ASCII");
            metadata.insert(CLUSTER_HEADER, cluster);
        }
        if let Some(recipient) = self.recipient {
            metadata.insert(RECIPIENT_HEADER, recipient.0.into());
        }
        Ok(request)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_leaders_share_the_memory_for_windows() {
        let windows = [2, 3, 9, 100].map(|brokers| follower_window_bytes(8 << 20, brokers));
        assert_eq!(windows, [4 << 20, 4 << 20, 1 << 20, 128 << 10]);
        assert_eq!(follower_window_bytes(1 << 40, 3), 8 << 20);
    }
}
