//! A connection that may lead to any of several brokers.

use std::sync::Arc;
use std::time::Duration;

use http::Uri;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use tokio::net::TcpStream;
use tower::{BoxError, Service as _};

/// How long one of several addresses may take to say something: a broker that is frozen or starts takes connections, too.
const SILENCE_MAX: Duration = Duration::from_secs(1);

/// The addresses that a connection may lead to, and the one that it does.
#[derive(Debug)]
pub(crate) struct Ways {
    /// What the application has given. At least one.
    given: Vec<String>,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// Where to begin among the given ones: behind the one that was taken last, which may be gone.
    next: usize,
    /// Other brokers of the cluster, for the case that no given one answers.
    learned: Vec<String>,
    /// The one that the connection leads to, or led to when it broke.
    taken: Option<String>,
    /// Tried first by the next connection.
    preferred: Option<String>,
}

impl Ways {
    pub(crate) fn new(given: Vec<String>) -> Arc<Ways> {
        assert!(!given.is_empty(), "a connection leads somewhere");
        Arc::new(Ways {
            given,
            state: Mutex::default(),
        })
    }

    /// The first address that was given.
    pub(crate) fn first(&self) -> &str {
        &self.given[0]
    }

    /// Whether the connection leads to this address.
    pub(crate) fn leads_to(&self, address: &str) -> bool {
        self.state.lock().taken.as_deref() == Some(address)
    }

    /// Takes notice of the brokers that there are.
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

    /// For people: where the connection leads, or may lead.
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

    /// Connects to the first address that answers, or else to one that takes connections. All of them together have as long as
    /// `timeout`.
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

/// Whether somebody is there: a server begins with its settings, as HTTP/2 demands.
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
