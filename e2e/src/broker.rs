//! Processes of the broker under test, with the SDK and the command line as their clients.

use std::ops::{Deref, DerefMut};
use std::time::Duration;

use headwater_client::{Client, ClientConfig};
use headwater_test_support::{BrokerOptions, BrokerProcess};
use tempfile::TempDir;

use crate::{Program, headwater};

/// A process of [`Program::Broker`]. Killed when dropped.
pub struct Broker(BrokerProcess);

impl Broker {
    /// Starts a broker with the defaults and waits until it serves.
    pub fn start() -> Broker {
        Broker::start_with(BrokerOptions::default())
    }

    /// Starts a broker and waits until it serves.
    pub fn start_with(options: BrokerOptions) -> Broker {
        Broker(BrokerProcess::start(Program::Broker.path(), options))
    }

    /// Runs a command of `headwater` that must succeed, and returns its standard output. Arguments
    /// are separated by spaces.
    pub fn run(&self, line: &str) -> String {
        let output = headwater(&self.endpoint(), &line.split(' ').collect::<Vec<_>>());
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8(output.stdout).expect("the output is text")
    }

    /// Connects a client with a short retry backoff.
    pub async fn client(&self) -> Client {
        let backoff = Duration::from_millis(20);
        let config = ClientConfig::new(self.endpoint()).backoff(backoff, backoff * 5);
        Client::connect(config).await.expect("the broker is ready")
    }
}

impl Deref for Broker {
    type Target = BrokerProcess;

    fn deref(&self) -> &BrokerProcess {
        &self.0
    }
}

impl DerefMut for Broker {
    fn deref_mut(&mut self) -> &mut BrokerProcess {
        &mut self.0
    }
}

/// [`headwater_test_support::start_cluster`] with the broker under test.
pub fn start_cluster(brokers: impl IntoIterator<Item = BrokerOptions>) -> (Vec<Broker>, TempDir) {
    let program = Program::Broker.path();
    let (brokers, secret) = headwater_test_support::start_cluster(&program, brokers);
    (brokers.into_iter().map(Broker).collect(), secret)
}

/// Returns the brokers' endpoints as one list, with which a client can bootstrap from any of them.
pub fn endpoints<'a>(brokers: impl IntoIterator<Item = &'a Broker>) -> String {
    let endpoints = brokers.into_iter().map(|broker| broker.endpoint());
    Vec::from_iter(endpoints).join(",")
}
