//! The brokers of a source, and the idle connections to them.
//!
//! A call owns its connection and returns it only after a complete response. So a failed or
//! cancelled call closes its connection, and no call waits for another.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use headwater_kafka::ApiKey;
use headwater_kafka::messages::{MetadataRequest, MetadataResponse};
use headwater_mirror::source::NodeId;
use headwater_mirror::source::SourceError::{self, Unavailable};
use parking_lot::Mutex;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep_until, timeout};

use crate::call::Call;
use crate::config::{SourceConfig, address};
use crate::connect::{brokers_request, connect, first_ok};
use crate::connection::Connection;
use crate::error::{CallError, malformed, quoted};
use crate::limits::{
    BOOTSTRAP_CONNECTION_AGE_MAX, BROKERS_MAX, CONNECT_TIMEOUT, IDLE_CONNECTIONS_MAX,
    RESPONSE_BYTES_MAX,
};
use crate::sasl::Credentials;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Target {
    Any,
    Broker(NodeId),
    /// The connections to a broker that carry only fetches. They are kept apart from other
    /// requests, so that a mirror's fetches can stay on one connection. After each change of
    /// connection, the mirror must compare its last copied record with the source again.
    Fetch(NodeId),
}

pub(crate) struct Pool {
    file: PathBuf,
    pinned_cluster_id: Option<String>,
    pub(crate) credentials: Arc<Credentials>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The bootstrap servers that the properties file named when this state was built. If the file
    /// later names other servers, the whole state is reset.
    bootstrap_servers: Vec<String>,
    bootstrap_count: usize,
    cluster_id: Option<String>,
    brokers: BTreeMap<NodeId, String>,
    /// The idle connections of each target, by connection id.
    idle: BTreeMap<Target, BTreeMap<u64, Connection>>,
}

impl Pool {
    pub(crate) fn new(file: PathBuf, pinned_cluster_id: Option<String>) -> Pool {
        Pool {
            file,
            pinned_cluster_id,
            credentials: Arc::default(),
            state: Mutex::default(),
        }
    }

    pub(crate) async fn call<C: Call>(
        &self,
        target: Target,
        call: C,
    ) -> Result<C::Response, SourceError> {
        Ok(self.pipeline(target, &[call]).await?.remove(0))
    }

    /// Returns one response per call.
    pub(crate) async fn pipeline<C: Call>(
        &self,
        target: Target,
        calls: &[C],
    ) -> Result<Vec<C::Response>, SourceError> {
        let (mut connection, was_idle) = self.acquire(target).await?;
        let mut result = connection.pipeline(calls, RESPONSE_BYTES_MAX).await;
        if was_idle && matches!(result, Err(CallError::Closed(_))) {
            connection = self.open(target).await?;
            result = connection.pipeline(calls, RESPONSE_BYTES_MAX).await;
        }
        let responses = result.map_err(|error| error.at(&connection.address))?;
        self.release(target, connection);
        Ok(responses)
    }

    pub(crate) async fn supports(
        &self,
        target: Target,
        api: ApiKey,
        version_min: i16,
    ) -> Result<bool, SourceError> {
        let (connection, _) = self.acquire(target).await?;
        let version = connection.version(api, version_min..=i16::MAX);
        self.release(target, connection);
        Ok(version.is_some())
    }

    /// Requests metadata, and updates the brokers' addresses from the response.
    pub(crate) async fn metadata(
        &self,
        request: MetadataRequest,
    ) -> Result<MetadataResponse, SourceError> {
        let response = self.call(Target::Any, request).await?;
        self.check_cluster_id(&response)?;
        self.update_brokers(&response)?;
        Ok(response)
    }

    pub(crate) async fn brokers(&self) -> Result<BTreeMap<NodeId, String>, SourceError> {
        broker_addresses(&self.metadata(brokers_request()).await?)
    }

    /// Returns a connection, and whether it is a reused idle connection instead of a new one. The
    /// broker may have closed a connection while it was idle.
    pub(crate) async fn acquire(&self, target: Target) -> Result<(Connection, bool), SourceError> {
        let idle = self
            .state
            .lock()
            .idle
            .get_mut(&target)
            .and_then(BTreeMap::pop_first);
        if let Some((_, connection)) = idle {
            if connection.throttled_until > Instant::now() {
                sleep_until(connection.throttled_until).await;
            }
            if connection.expiry.is_none_or(|it| Instant::now() < it) {
                return Ok((connection, true));
            }
        }
        Ok((self.open(target).await?, false))
    }

    pub(crate) fn release(&self, target: Target, connection: Connection) {
        let mut state = self.state.lock();
        if is_current(&state.brokers, target, &connection) {
            let idle = state.idle.entry(target).or_default();
            idle.insert(connection.id, connection);
            if idle.len() > IDLE_CONNECTIONS_MAX {
                idle.pop_last();
            }
        }
    }

    pub(crate) async fn open(&self, target: Target) -> Result<Connection, SourceError> {
        let config = self.read_config().await?;
        let (Target::Broker(node) | Target::Fetch(node)) = target else {
            return self.bootstrap(&config).await;
        };
        let address = || self.state.lock().brokers.get(&node).cloned();
        if address().is_none() {
            self.release(Target::Any, self.bootstrap(&config).await?);
        }
        let address = address()
            .ok_or_else(|| Unavailable(format!("the source's broker {node} is offline")))?;
        self.connect(&config, &address).await
    }

    async fn read_config(&self) -> Result<SourceConfig, SourceError> {
        let file = self.file.clone();
        let read = spawn_blocking(move || SourceConfig::read(&file));
        let Ok(Ok(config)) = timeout(CONNECT_TIMEOUT, read).await else {
            let file = self.file.display();
            return Err(Unavailable(format!(
                "{file}: reading did not finish; check its volume"
            )));
        };
        let config = config.map_err(|error| Unavailable(error.to_string()))?;
        let mut state = self.state.lock();
        // The file now names other servers. Forget the old cluster's brokers, so that they do not
        // receive the new credentials.
        if state.bootstrap_servers != config.bootstrap_servers {
            *state = State {
                bootstrap_servers: config.bootstrap_servers.clone(),
                ..State::default()
            };
        }
        Ok(config)
    }

    /// Tries the bootstrap servers, starting with a different one each time, and then the known
    /// brokers.
    async fn bootstrap(&self, config: &SourceConfig) -> Result<Connection, SourceError> {
        let servers = &config.bootstrap_servers;
        let mut addresses = servers.clone();
        {
            let mut state = self.state.lock();
            addresses.rotate_left(state.bootstrap_count % servers.len());
            state.bootstrap_count += 1;
            let others = state.brokers.values().filter(|it| !servers.contains(it));
            addresses.extend(others.cloned());
        }
        let attempts: Vec<_> = addresses
            .iter()
            .map(|it| self.connect(config, it))
            .collect();
        let mut connection = first_ok(attempts).await.map_err(|errors| {
            // This message appears in the cluster's health report. Sort the errors, so that the
            // text stays the same while the attempts keep failing for the same reasons.
            let errors: BTreeSet<String> = errors.iter().map(ToString::to_string).collect();
            Unavailable(Vec::from_iter(errors.into_iter().take(3)).join("; "))
        })?;
        let end = Instant::now() + BOOTSTRAP_CONNECTION_AGE_MAX;
        connection.expiry = Some(connection.expiry.map_or(end, |it| it.min(end)));
        Ok(connection)
    }

    async fn connect(
        &self,
        config: &SourceConfig,
        address: &str,
    ) -> Result<Connection, SourceError> {
        // Boxed, because the handshakes would enlarge the future of every call.
        let (connection, metadata) = Box::pin(connect(config, &self.credentials, address)).await?;
        self.check_cluster_id(&metadata)
            .and_then(|()| self.update_brokers(&metadata))
            .map_err(|error| Unavailable(format!("{address}: {error}")))?;
        Ok(connection)
    }

    fn check_cluster_id(&self, metadata: &MetadataResponse) -> Result<(), SourceError> {
        let actual = metadata.cluster_id.as_deref().unwrap_or_default();
        if actual.is_empty() || quoted(actual) != actual {
            return Err(malformed(ApiKey::Metadata, "it has no valid cluster id"));
        }
        let mut state = self.state.lock();
        let expected: &str = match &self.pinned_cluster_id {
            Some(id) => id,
            None => state.cluster_id.get_or_insert_with(|| actual.to_owned()),
        };
        if actual == expected {
            return Ok(());
        }
        Err(Unavailable(format!(
            "the cluster id is {actual} instead of {expected}; correct bootstrap.servers or the \
             source's advertised.listeners, or create another mirror for this cluster"
        )))
    }

    fn update_brokers(&self, metadata: &MetadataResponse) -> Result<(), SourceError> {
        let brokers = broker_addresses(metadata)?;
        let mut state = self.state.lock();
        state.idle.retain(|target, idle| {
            idle.retain(|_, connection| is_current(&brokers, *target, connection));
            !idle.is_empty()
        });
        state.brokers = brokers;
        Ok(())
    }
}

fn is_current(brokers: &BTreeMap<NodeId, String>, target: Target, connection: &Connection) -> bool {
    match target {
        Target::Any => true,
        Target::Broker(node) | Target::Fetch(node) => {
            brokers.get(&node) == Some(&connection.address)
        }
    }
}

/// Fails if the response lists no brokers. A broker that has just started can send such a response,
/// and its list of topics is then incomplete too.
fn broker_addresses(metadata: &MetadataResponse) -> Result<BTreeMap<NodeId, String>, SourceError> {
    let count = metadata.brokers.len();
    if !(1..=BROKERS_MAX).contains(&count) {
        let problem = format!("it lists {count} brokers, not 1 to {BROKERS_MAX}");
        return Err(malformed(ApiKey::Metadata, problem));
    }
    let brokers = metadata.brokers.iter().map(|broker| {
        let id = broker.node_id;
        let address = address(&broker.host, broker.port).ok_or_else(|| {
            let problem =
                format!("broker {id} has an invalid address; correct its advertised.listeners");
            malformed(ApiKey::Metadata, problem)
        })?;
        Ok((id, address))
    });
    brokers.collect()
}
