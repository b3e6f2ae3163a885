//! The known brokers of a cluster, with a connection to each one in use.

use std::collections::HashMap;
use std::future::pending;
use std::sync::Arc;

use headwater_proto::v1;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::timeout;

use crate::config::ClientConfig;
use crate::error::Error;
use crate::limits;
use crate::task::Task;
use crate::transport::Transport;

/// The address of a partition's leader. `None` means that requests go over the bootstrap
/// connection, because the cluster has only one broker or the leader is not known.
pub(crate) type Leader = Option<Arc<str>>;

/// A direct connection to a leader.
#[derive(Debug)]
struct LeaderConnection {
    transport: Transport,
    /// Becomes true once the expected broker has responded on this connection.
    is_reached: watch::Receiver<bool>,
    _dial_task: Task<()>,
}

/// Connections to the brokers of one cluster. Clones share them.
#[derive(Clone, Debug)]
pub(crate) struct Brokers {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    config: ClientConfig,
    window_bytes: u32,
    /// The bootstrap connection, to whichever broker responds.
    bootstrap: Transport,
    /// Connections to leaders, by address.
    leader_connections: Mutex<HashMap<String, LeaderConnection>>,
    cluster: SharedCluster,
}

type SharedCluster = Arc<watch::Sender<Cluster>>;

/// The cluster as last described by one of its brokers.
#[derive(Debug, Default)]
struct Cluster {
    id: String,
    brokers: Vec<v1::Broker>,
}

impl Cluster {
    /// Whether `response` comes from the broker that advertises `address`, in this cluster.
    fn is_expected_broker(&self, address: &str, response: &v1::GetClusterResponse) -> bool {
        let is_expected =
            |it: &v1::Broker| it.address == address && it.broker_id == response.broker_id;
        self.id == response.cluster_id && self.brokers.iter().any(is_expected)
    }
}

impl Brokers {
    /// Creates connections lazily, with the default flow-control window. Must be called within a
    /// Tokio runtime.
    pub(crate) fn lazy(config: &ClientConfig) -> Result<Brokers, Error> {
        let window_bytes = limits::STREAM_WINDOW_BYTES;
        let bootstrap = Transport::lazy(config, window_bytes)?;
        Ok(Brokers::new(
            config,
            window_bytes,
            bootstrap,
            SharedCluster::default(),
        ))
    }

    /// Creates separate connections to the same brokers, whose streams buffer at most
    /// `window_bytes` of unread data.
    pub(crate) fn with_window(&self, window_bytes: u32) -> Result<Brokers, Error> {
        let Inner {
            config,
            cluster: known,
            ..
        } = &*self.inner;
        let bootstrap = Transport::lazy(config, window_bytes)?;
        Ok(Brokers::new(
            config,
            window_bytes,
            bootstrap,
            Arc::clone(known),
        ))
    }

    /// Establishes the bootstrap connection before returning.
    pub(crate) async fn connect(config: &ClientConfig) -> Result<Brokers, Error> {
        let window_bytes = limits::STREAM_WINDOW_BYTES;
        let bootstrap = Transport::connect(config, window_bytes).await?;
        Ok(Brokers::new(
            config,
            window_bytes,
            bootstrap,
            SharedCluster::default(),
        ))
    }

    fn new(
        config: &ClientConfig,
        window_bytes: u32,
        bootstrap: Transport,
        known: SharedCluster,
    ) -> Brokers {
        Brokers {
            inner: Arc::new(Inner {
                config: config.clone(),
                window_bytes,
                bootstrap,
                leader_connections: Mutex::default(),
                cluster: known,
            }),
        }
    }

    pub(crate) fn config(&self) -> &ClientConfig {
        &self.inner.config
    }

    /// The bootstrap connection, to whichever broker responds.
    pub(crate) fn bootstrap(&self) -> &Transport {
        &self.inner.bootstrap
    }

    /// Returns a transport to a leader, reusing the bootstrap connection if it is connected to that
    /// leader.
    ///
    /// If the leader is unreachable at its advertised address, for example because the client
    /// reaches the cluster through a single forwarded port, the returned transport asks the
    /// bootstrap broker to forward the requests.
    pub(crate) async fn leader_transport(&self, leader: Option<&str>) -> Transport {
        let bootstrap = &self.inner.bootstrap;
        let Some(address) = leader else {
            return bootstrap.with_forwarding();
        };
        if bootstrap.is_connected_to(address) {
            return bootstrap.clone();
        }
        let Some((transport, mut is_reached)) = self.dial(address) else {
            return bootstrap.with_forwarding();
        };
        let reached = is_reached.wait_for(|is_reached| *is_reached);
        match timeout(limits::LEADER_DIAL_TIMEOUT, reached).await {
            Ok(Ok(_)) => transport,
            _ => bootstrap.with_forwarding(),
        }
    }

    /// If `transport` reaches `leader` through forwarding, resolves once the leader responds at its
    /// advertised address, so that the caller can switch to a direct connection. Never resolves if
    /// `transport` is already direct.
    pub(crate) fn direct_route_ready(
        &self,
        transport: &Transport,
        leader: Option<&str>,
    ) -> impl Future<Output = ()> + Send + use<> {
        let forwarded = leader.filter(|_| transport.is_forwarding());
        let dialed = forwarded.and_then(|address| self.dial(address));
        async move {
            if let Some((_, mut is_reached)) = dialed
                && is_reached.wait_for(|is_reached| *is_reached).await.is_ok()
            {
                return;
            }
            pending().await
        }
    }

    /// Whether more than one broker is known.
    pub(crate) fn has_multiple_brokers(&self) -> bool {
        self.inner.cluster.borrow().brokers.len() > 1
    }

    /// Returns the direct connection to `address`, and a receiver that becomes true once the
    /// expected broker has responded on it. A new connection is dialed in the background. Returns
    /// `None` if the address is invalid.
    fn dial(&self, address: &str) -> Option<(Transport, watch::Receiver<bool>)> {
        let mut dialed = self.inner.leader_connections.lock();
        if let Some(LeaderConnection {
            transport,
            is_reached,
            ..
        }) = dialed.get(address)
        {
            return Some((transport.clone(), is_reached.clone()));
        }
        let config = self.inner.config.for_broker(address);
        let transport = Transport::lazy(&config, self.inner.window_bytes).ok()?;
        let (reached, is_reached) = watch::channel(false);
        let known = self.inner.cluster.subscribe();
        let dialing = verify_connection(transport.clone(), address.to_owned(), known, reached);
        let connection = LeaderConnection {
            transport: transport.clone(),
            is_reached: is_reached.clone(),
            _dial_task: Task::spawn(dialing),
        };
        dialed.insert(address.to_owned(), connection);
        Some((transport, is_reached))
    }

    /// Returns connections to all brokers except the one that the [`bootstrap`](Brokers::bootstrap)
    /// connection leads to.
    pub(crate) fn non_bootstrap_transports(&self) -> Vec<Transport> {
        let known = self.inner.cluster.borrow().brokers.clone();
        known
            .iter()
            .filter(|broker| !self.inner.bootstrap.is_connected_to(&broker.address))
            .filter_map(|broker| self.dial(&broker.address))
            .map(|(transport, _)| transport)
            .collect()
    }

    /// Whether a transport from [`leader_transport`](Brokers::leader_transport) still leads to the leader. After a
    /// reconnect, the bootstrap connection may lead to another broker.
    pub(crate) fn still_reaches(&self, transport: &Transport, leader: Option<&str>) -> bool {
        let is_bootstrap =
            transport.is_same_connection(&self.inner.bootstrap) && !transport.is_forwarding();
        leader.is_none_or(|address| !is_bootstrap || transport.is_connected_to(address))
    }

    /// Whether `id` is the id of the cluster that this client is connected to.
    pub(crate) fn has_cluster_id(&self, id: &str) -> bool {
        self.inner.cluster.borrow().id == id
    }

    /// Records the cluster id reported on the bootstrap connection.
    pub(crate) fn set_cluster_id(&self, id: &str) {
        self.inner
            .cluster
            .send_modify(|cluster| id.clone_into(&mut cluster.id));
    }

    /// Updates the known brokers, and drops the connections to addresses that are no longer listed.
    pub(crate) fn update(&self, brokers: &[v1::Broker]) {
        let addresses = brokers.iter().map(|broker| broker.address.clone());
        self.inner.bootstrap.set_fallback_addresses(addresses);
        let is_known = |address: &String| brokers.iter().any(|broker| broker.address == *address);
        let mut dialed = self.inner.leader_connections.lock();
        dialed.retain(|address, _| is_known(address));
        let known = brokers.iter().filter(|broker| !broker.address.is_empty());
        self.inner
            .cluster
            .send_modify(|cluster| cluster.brokers = known.cloned().collect());
    }
}

/// Polls `address` until the expected broker responds. The broker's identity is checked because,
/// when the client connects through a forwarded port, the address may lead to another broker or
/// cluster.
async fn verify_connection(
    transport: Transport,
    address: String,
    mut known: watch::Receiver<Cluster>,
    reached: watch::Sender<bool>,
) {
    loop {
        let request = transport.unary_request(v1::GetClusterRequest {});
        if let Ok(response) = transport.cluster_service().get_cluster(request).await
            && known
                .borrow_and_update()
                .is_expected_broker(&address, response.get_ref())
        {
            reached.send_replace(true);
            return;
        }
        let _ = timeout(limits::LEADER_DIAL_INTERVAL, known.changed()).await;
    }
}

/// Returns the known addresses by broker id.
pub(crate) fn addresses(brokers: &[v1::Broker]) -> HashMap<i32, Arc<str>> {
    let known = brokers.iter().filter(|broker| !broker.address.is_empty());
    known
        .map(|broker| (broker.broker_id, broker.address.as_str().into()))
        .collect()
}

/// Returns the leader of each of a topic's partitions, in partition order.
pub(crate) fn leaders(brokers: &[v1::Broker], topic: &v1::TopicMetadata) -> Vec<Leader> {
    if brokers.len() < 2 {
        return vec![None; topic.partitions.len()];
    }
    let addresses = addresses(brokers);
    topic
        .partitions
        .iter()
        .map(|partition| addresses.get(&partition.leader).cloned())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn broker(broker_id: i32, address: &str) -> v1::Broker {
        v1::Broker {
            broker_id,
            address: address.to_owned(),
            ..v1::Broker::default()
        }
    }

    #[test]
    fn single_broker_is_reached_through_the_bootstrap_connection() {
        let leader = |leader| v1::PartitionMetadata {
            leader,
            ..v1::PartitionMetadata::default()
        };
        let topic = v1::TopicMetadata {
            partitions: [1, 2, -1, 3].map(leader).to_vec(),
            ..v1::TopicMetadata::default()
        };
        assert_eq!(
            leaders(&[broker(1, "inside:7650")], &topic),
            [const { None }; 4]
        );
        let brokers = [broker(1, "a:1"), broker(2, "b:1"), broker(3, "")];
        let expected = [Some("a:1".into()), Some("b:1".into()), None, None];
        assert_eq!(leaders(&brokers, &topic), expected);
    }

    #[tokio::test]
    async fn each_known_broker_has_one_connection() {
        let brokers = Brokers::lazy(&ClientConfig::new("a:1")).expect("it is an address");
        drop((brokers.dial("b:1"), brokers.dial("b:1")));
        assert!(brokers.dial("no address").is_none());
        assert_eq!(brokers.inner.leader_connections.lock().len(), 1);
        brokers.update(&[broker(1, "a:1"), broker(3, "c:1")]);
        assert_eq!(brokers.inner.leader_connections.lock().len(), 0);
    }
}
