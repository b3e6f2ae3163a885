//! Dials one of several broker addresses.

use std::sync::Arc;
use std::time::Duration;

use headwater_tls::{Connector, Pem, Stream, TlsError};
use http::Uri;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tower::{BoxError, Service as _};

use crate::config::ClientConfig;

/// Time to wait for the server's HTTP/2 preface when there are several addresses to choose from. A
/// successful TCP connect is not enough, because a frozen or starting broker also accepts
/// connections.
const PREFACE_TIMEOUT: Duration = Duration::from_secs(1);

/// The candidate addresses of a connection, and the one in use.
#[derive(Debug)]
pub(crate) struct AddressList {
    /// The addresses configured by the application. Never empty.
    configured: Vec<String>,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// Index of the configured address to try first on the next connect. It is the one after the
    /// address last used, because a reconnect suggests that the last one is down.
    next_index: usize,
    /// Other brokers of the cluster, tried if no configured address responds.
    discovered: Vec<String>,
    /// The address in use, or the last one if the connection broke.
    current: Option<String>,
    /// An address to try before all others on the next connect.
    preferred: Option<String>,
}

impl AddressList {
    pub(crate) fn new(configured: Vec<String>) -> Arc<AddressList> {
        assert!(
            !configured.is_empty(),
            "a connection needs at least one address"
        );
        Arc::new(AddressList {
            configured,
            state: Mutex::default(),
        })
    }

    /// The first configured address.
    pub(crate) fn first(&self) -> &str {
        &self.configured[0]
    }

    /// Whether the connection currently uses this address.
    pub(crate) fn leads_to(&self, address: &str) -> bool {
        self.state.lock().current.as_deref() == Some(address)
    }

    /// Replaces the discovered broker addresses.
    pub(crate) fn set_discovered(&self, brokers: impl Iterator<Item = String>) {
        let is_new = |address: &String| !address.is_empty() && !self.configured.contains(address);
        self.state.lock().discovered = brokers.filter(is_new).collect();
    }

    /// Makes the next connection try this address first.
    pub(crate) fn prefer(&self, address: &str) {
        let mut state = self.state.lock();
        state.preferred = Some(address.to_owned());
        state.current = None;
    }

    /// The current address, or else the configured ones, for messages.
    pub(crate) fn describe(&self) -> String {
        let current = self.state.lock().current.clone();
        current.unwrap_or_else(|| self.configured.join(", "))
    }

    /// All addresses in the order in which they are tried.
    fn in_order(&self) -> Vec<String> {
        let state = self.state.lock();
        let (before, after) = self.configured.split_at(state.next_index);
        [state.preferred.as_slice(), after, before, &state.discovered].concat()
    }

    fn set_current(&self, address: String) {
        let mut state = self.state.lock();
        if let Some(index) = self.configured.iter().position(|given| *given == address) {
            state.next_index = (index + 1) % self.configured.len();
        }
        state.preferred = None;
        state.current = Some(address);
    }

    /// Connects to the first address that responds. The connect timeout covers all attempts together.
    pub(crate) async fn dial(
        self: Arc<AddressList>,
        config: Arc<ClientConfig>,
    ) -> Result<TokioIo<Box<dyn Stream>>, BoxError> {
        let addresses = self.in_order();
        let timeout = config.connect_timeout / addresses.len() as u32;
        self.state.lock().current = None;
        let (address, stream) = if config.uses_tls() {
            let load = move || connector(&config);
            let connector = tokio::task::spawn_blocking(load).await??;
            dial_tls(addresses, timeout, &connector).await?
        } else {
            dial_plain(
                addresses,
                timeout,
                config.credentials.is_some() && !config.tls_terminated_elsewhere,
            )
            .await?
        };
        self.set_current(address);
        Ok(TokioIo::new(stream))
    }
}

/// An address, and the connection to it.
type Dialed = (String, Box<dyn Stream>);

/// Blocking.
fn connector(config: &ClientConfig) -> Result<Connector, TlsError> {
    let ca = config.ca_file.as_deref().map(Pem::read).transpose()?;
    let client = match &config.client_certificate {
        Some((certificate, key)) => Some((Pem::read(certificate)?, Pem::read(key)?)),
        None => None,
    };
    Connector::from_pem(ca.as_ref(), client.as_ref())
}

async fn connect_tcp(address: &str, timeout: Duration) -> Result<TcpStream, BoxError> {
    let mut connector = HttpConnector::new();
    connector.set_nodelay(true);
    connector.set_connect_timeout(Some(timeout));
    let uri: Uri = format!("http://{address}").parse()?;
    Ok(connector.call(uri).await?.into_inner())
}

/// Connects to the first address whose server sends its HTTP/2 preface. If none does, falls back to
/// the first address that accepted the TCP connection.
async fn dial_plain(
    addresses: Vec<String>,
    timeout: Duration,
    only_loopback: bool,
) -> Result<Dialed, BoxError> {
    let mut failure = BoxError::from("there is no address");
    let (is_only_address, mut silent) = (addresses.len() == 1, None);
    for address in addresses {
        match connect_tcp(&address, timeout).await {
            Ok(tcp)
                if only_loopback
                    && !tcp
                        .peer_addr()
                        .is_ok_and(|it| it.ip().to_canonical().is_loopback()) =>
            {
                failure =
                    "credentials are sent only over TLS; name a CA file, or write https://".into();
            }
            Ok(tcp)
                if is_only_address || sends_preface(&tcp, timeout.min(PREFACE_TIMEOUT)).await =>
            {
                return Ok((address, Box::new(tcp)));
            }
            Ok(tcp) => silent = silent.or(Some((address, tcp))),
            Err(error) => failure = error,
        }
    }
    let (address, tcp) = silent.ok_or(failure)?;
    Ok((address, Box::new(tcp)))
}

/// Connects to the first address that completes a handshake. A failed handshake says more than
/// another broker's being down, so its error is preferred.
async fn dial_tls(
    addresses: Vec<String>,
    timeout: Duration,
    connector: &Connector,
) -> Result<Dialed, BoxError> {
    let (mut failure, mut tls_failure) = (BoxError::from("there is no address"), None);
    for address in addresses {
        let handshake = async {
            let tcp = connect_tcp(&address, timeout).await?;
            Ok(connector.connect(&address, tcp).await)
        };
        match tokio::time::timeout(timeout, handshake).await {
            Ok(Ok(Ok(stream))) => return Ok((address, stream)),
            Ok(Ok(Err(error))) => tls_failure = tls_failure.or(Some(error)),
            Ok(Err(error)) => failure = error,
            Err(_) => failure = format!("no TLS connection within {timeout:?}").into(),
        }
    }
    Err(tls_failure.map_or(failure, BoxError::from))
}

/// Whether the server that `tcp` is connected to responds to the HTTP/2 preface within `timeout`.
///
/// A broker sends nothing until it has seen whether the client speaks HTTP/1 or HTTP/2, so waiting
/// for data on `tcp` would not work. This function therefore opens a second connection, and sends
/// the preface there.
async fn sends_preface(tcp: &TcpStream, timeout: Duration) -> bool {
    let probe = async {
        let mut probe = TcpStream::connect(tcp.peer_addr()?).await?;
        probe.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").await?;
        probe.read_u8().await
    };
    matches!(tokio::time::timeout(timeout, probe).await, Ok(Ok(_)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address_list(given: &[&str]) -> Arc<AddressList> {
        AddressList::new(given.iter().map(|it| (*it).to_owned()).collect())
    }

    #[test]
    fn reconnect_starts_after_the_failed_address() {
        let list = address_list(&["a:1", "b:1", "c:1"]);
        list.set_discovered(["b:1", "", "d:1"].map(str::to_owned).into_iter());
        assert_eq!(list.in_order(), ["a:1", "b:1", "c:1", "d:1"]);
        list.set_current("b:1".to_owned());
        assert!(list.leads_to("b:1") && !list.leads_to("a:1"));
        assert_eq!(list.in_order(), ["c:1", "a:1", "b:1", "d:1"]);
        list.set_current("d:1".to_owned());
        assert_eq!(list.in_order(), ["c:1", "a:1", "b:1", "d:1"]);
    }
}
