//! Dials one of several broker addresses.

use std::sync::Arc;
use std::time::Duration;

use http::Uri;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use tokio::net::TcpStream;
use tower::{BoxError, Service as _};

/// Time allowed for the server's first bytes when there are several addresses. A frozen or starting
/// broker also accepts TCP connections.
const SILENCE_MAX: Duration = Duration::from_secs(1);

/// The candidate addresses of a connection, and the one in use.
#[derive(Debug)]
pub(crate) struct Ways {
    /// The addresses configured by the application. Never empty.
    given: Vec<String>,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// Index of the configured address to try first: the one after the last used, which may be
    /// down.
    next: usize,
    /// Other brokers of the cluster, tried if no configured address responds.
    learned: Vec<String>,
    /// The address in use, or the last one if the connection broke.
    taken: Option<String>,
    /// Tried first by the next connection.
    preferred: Option<String>,
}

impl Ways {
    pub(crate) fn new(given: Vec<String>) -> Arc<Ways> {
        assert!(!given.is_empty(), "a connection needs at least one address");
        Arc::new(Ways {
            given,
            state: Mutex::default(),
        })
    }

    /// The first configured address.
    pub(crate) fn first(&self) -> &str {
        &self.given[0]
    }

    /// Whether the connection leads to this address.
    pub(crate) fn leads_to(&self, address: &str) -> bool {
        self.state.lock().taken.as_deref() == Some(address)
    }

    /// Replaces the discovered broker addresses.
    pub(crate) fn learn(&self, brokers: impl Iterator<Item = String>) {
        let is_new = |address: &String| !address.is_empty() && !self.given.contains(address);
        self.state.lock().learned = brokers.filter(is_new).collect();
    }

    /// Makes the next connection try this address first.
    pub(crate) fn prefer(&self, address: &str) {
        let mut state = self.state.lock();
        state.preferred = Some(address.to_owned());
        state.taken = None;
    }

    /// The current address, or else the configured ones, for messages.
    pub(crate) fn describe(&self) -> String {
        let taken = self.state.lock().taken.clone();
        taken.unwrap_or_else(|| self.given.join(", "))
    }

    /// All addresses in the order in which they are tried.
    fn in_order(&self) -> Vec<String> {
        let state = self.state.lock();
        let (before, behind) = self.given.split_at(state.next);
        [state.preferred.as_slice(), behind, before, &state.learned].concat()
    }

    fn take(&self, address: String) {
        let mut state = self.state.lock();
        if let Some(index) = self.given.iter().position(|given| *given == address) {
            state.next = (index + 1) % self.given.len();
        }
        state.preferred = None;
        state.taken = Some(address);
    }

    /// Connects to the first address that responds, or else to one that at least accepts the
    /// connection. `timeout` covers all attempts together.
    pub(crate) async fn dial(
        self: Arc<Ways>,
        timeout: Duration,
    ) -> Result<TokioIo<TcpStream>, BoxError> {
        let addresses = self.in_order();
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        let patience = timeout / addresses.len() as u32;
        connector.set_connect_timeout(Some(patience));
        self.state.lock().taken = None;
        let mut failure = BoxError::from("there is no address");
        let (is_only, mut silent) = (addresses.len() == 1, None);
        for address in addresses {
            let connected = match format!("http://{address}").parse::<Uri>() {
                Ok(uri) => connector.call(uri).await.map_err(BoxError::from),
                Err(error) => Err(error.into()),
            };
            match connected {
                Ok(connected) if is_only || speaks(&connected, patience.min(SILENCE_MAX)).await => {
                    self.take(address);
                    return Ok(connected);
                }
                Ok(connected) => silent = silent.or(Some((address, connected))),
                Err(error) => failure = error,
            }
        }
        let (address, connected) = silent.ok_or(failure)?;
        self.take(address);
        Ok(connected)
    }
}

/// Whether the server is responsive. HTTP/2 requires it to send its settings first.
async fn speaks(connected: &TokioIo<TcpStream>, patience: Duration) -> bool {
    let mut byte = [0];
    let peek = connected.inner().peek(&mut byte);
    matches!(tokio::time::timeout(patience, peek).await, Ok(Ok(1)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ways(given: &[&str]) -> Arc<Ways> {
        Ways::new(given.iter().map(|it| (*it).to_owned()).collect())
    }

    #[test]
    fn the_next_connection_begins_behind_the_one_that_broke() {
        let ways = ways(&["a:1", "b:1", "c:1"]);
        ways.learn(["b:1", "", "d:1"].map(str::to_owned).into_iter());
        assert_eq!(ways.in_order(), ["a:1", "b:1", "c:1", "d:1"]);
        ways.take("b:1".to_owned());
        assert!(ways.leads_to("b:1") && !ways.leads_to("a:1"));
        assert_eq!(ways.in_order(), ["c:1", "a:1", "b:1", "d:1"]);
        ways.take("d:1".to_owned());
        assert_eq!(ways.in_order(), ["c:1", "a:1", "b:1", "d:1"]);
    }
}
