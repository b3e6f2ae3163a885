//! Cached connections to brokers, with or without TLS.

use std::collections::HashMap;
use std::fmt;
use std::sync::Mutex;
use std::time::Duration;

use headwater_tls::{Connector, Pem, TlsError};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tonic::transport::{Channel, Endpoint};
use tower::{BoxError, service_fn};

use super::BrokerError;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// Interval between HTTP/2 pings on an idle connection.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(10);
/// Timeout for a ping response. After it, the operator tries another broker.
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(5);
const CHANNELS_MAX: usize = 256;

/// The name and the CAs against which a broker's certificate is verified.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Trust {
    /// The pod's DNS name and port. The operator connects to its IP address.
    pub name: String,
    /// PEM certificates.
    pub ca: String,
}

impl Trust {
    pub(crate) fn connector(ca: &str) -> Result<Connector, TlsError> {
        Connector::from_pem(Some(&Pem::new("ca.crt", ca.as_bytes())?), None)
    }
}

impl fmt::Debug for Trust {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

#[derive(Default)]
pub(super) struct Channels(Mutex<HashMap<(String, Option<Trust>), Channel>>);

impl Channels {
    /// Returns a channel that connects on first use.
    pub(super) fn get(&self, address: &str, trust: Option<&Trust>) -> Result<Channel, BrokerError> {
        let mut channels = self
            .0
            .lock()
            .unwrap_or_else(|poisoned| poisoned.into_inner());
        let key = (address.to_owned(), trust.cloned());
        if let Some(channel) = channels.get(&key) {
            return Ok(channel.clone());
        }
        // Clear the cache so that the addresses of deleted pods do not accumulate. Channels that
        // are still needed are recreated on demand.
        if channels.len() >= CHANNELS_MAX {
            channels.clear();
        }
        let channel = open(address, trust)
            .map_err(|error| BrokerError::Unreachable(format!("{address}: {error}")))?;
        channels.insert(key, channel.clone());
        Ok(channel)
    }
}

fn open(address: &str, trust: Option<&Trust>) -> Result<Channel, BoxError> {
    let endpoint = Endpoint::from_shared(format!("http://{address}"))?
        .connect_timeout(CONNECT_TIMEOUT)
        .http2_keep_alive_interval(KEEPALIVE_INTERVAL)
        .keep_alive_timeout(KEEPALIVE_TIMEOUT)
        .keep_alive_while_idle(true);
    let Some(trust) = trust else {
        return Ok(endpoint.connect_lazy());
    };
    let target = (
        Trust::connector(&trust.ca)?,
        address.to_owned(),
        trust.name.clone(),
    );
    Ok(endpoint.connect_with_connector_lazy(service_fn(move |_| {
        let (connector, address, name) = target.clone();
        async move {
            let tcp = TcpStream::connect(address).await?;
            tcp.set_nodelay(true)?;
            Ok::<_, BoxError>(TokioIo::new(connector.connect(&name, tcp).await?))
        }
    })))
}
