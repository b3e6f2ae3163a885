//! The address advertised to a client. Kafka clients connect to the advertised address, not to
//! their bootstrap address.

use std::fmt;
use std::net::{IpAddr, SocketAddr};

use headwater_broker_service::config::{KafkaBrokers, Listen};

/// A host and a port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Address {
    pub(super) host: String,
    pub(super) port: u16,
}

impl Address {
    /// Returns the address to advertise to a client that connected to `local_address`.
    ///
    /// Over loopback, that same address is advertised. An unmodified client then works through
    /// `kubectl port-forward`, which connects to localhost inside the pod.
    pub(super) fn for_client(listen: &Listen, local_address: SocketAddr) -> Address {
        if let Some(address) = listen.kafka_advertised.as_deref().and_then(Address::parse) {
            return address;
        }
        let (ip, port) = (local_address.ip().to_canonical(), local_address.port());
        let advertised = listen.advertised.as_deref().and_then(Address::parse);
        let host = match advertised.filter(|_| !ip.is_loopback()) {
            Some(advertised) => advertised.host,
            None => ip.to_string(),
        };
        Address { host, port }
    }

    /// Whether to serve the client in proxy mode, in which this address is advertised for the whole
    /// cluster.
    ///
    /// Unless `listen.kafka_brokers` decides, proxy mode is used when the client connected over
    /// loopback but the broker's registered address is not a loopback address. Such a client has
    /// come through a port forward, and cannot reach the other brokers.
    pub(super) fn is_proxy(
        listen: &Listen,
        local_address: SocketAddr,
        registered: Option<&str>,
    ) -> bool {
        let registered_address = || registered.and_then(Address::parse);
        match listen.kafka_brokers {
            Some(brokers) => brokers == KafkaBrokers::One,
            None => {
                let is_loopback = local_address.ip().to_canonical().is_loopback();
                is_loopback && registered_address().is_some_and(|address| !address.is_loopback())
            }
        }
    }

    fn is_loopback(&self) -> bool {
        let ip = self.host.parse::<IpAddr>();
        self.host == "localhost" || ip.is_ok_and(|ip| ip.is_loopback())
    }

    /// Parses `host:port`, with an IPv6 address in brackets.
    pub(super) fn parse(text: &str) -> Option<Address> {
        let (host, port) = text.rsplit_once(':')?;
        let host = host.trim_start_matches('[').trim_end_matches(']');
        Some(Address {
            host: host.to_owned(),
            port: port.parse().ok()?,
        })
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Address { host, port } = self;
        if host.contains(':') {
            write!(f, "[{host}]:{port}")
        } else {
            write!(f, "{host}:{port}")
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_broker_service::config::Settings;

    use super::*;

    fn advertised(settings: &[(&str, &str)], local_address: &str) -> String {
        let mut all = vec![("data_dir", "/x")];
        all.extend(settings);
        let listen = Settings::embedded(&all).unwrap().listen;
        let Address { host, port } = Address::for_client(&listen, local_address.parse().unwrap());
        format!("{host} {port}")
    }

    #[test]
    fn a_client_is_advertised_an_address_it_can_reach() {
        let pod = [("listen.advertised", "demo-0.demo:7650")];
        assert_eq!(advertised(&[], "127.0.0.1:9092"), "127.0.0.1 9092");
        assert_eq!(advertised(&[], "10.0.0.7:9092"), "10.0.0.7 9092");
        assert_eq!(advertised(&[], "[::ffff:127.0.0.1]:9092"), "127.0.0.1 9092");
        assert_eq!(advertised(&pod, "10.0.0.7:9092"), "demo-0.demo 9092");
        assert_eq!(
            advertised(&pod, "127.0.0.1:9092"),
            "127.0.0.1 9092",
            "forwarded"
        );
        let is_proxy = |settings: &[(&str, &str)], local_address: &str, registered| {
            let all = [&[("data_dir", "/x")], settings].concat();
            let listen = Settings::embedded(&all).unwrap().listen;
            Address::is_proxy(&listen, local_address.parse().unwrap(), registered)
        };
        let inside = Some("demo-0.demo:9092");
        assert!(is_proxy(&[], "127.0.0.1:9092", inside));
        assert!(!is_proxy(&[], "10.0.0.7:9092", inside));
        assert!(!is_proxy(&[], "127.0.0.1:9092", Some("localhost:9093")));
        assert!(is_proxy(
            &[("listen.kafka_brokers", "one")],
            "10.0.0.7:9092",
            inside
        ));
        assert!(!is_proxy(
            &[("listen.kafka_brokers", "all")],
            "127.0.0.1:9092",
            inside
        ));
        let outside = [("listen.kafka_advertised", "[2001:db8::1]:19092")];
        assert_eq!(advertised(&outside, "127.0.0.1:9092"), "2001:db8::1 19092");
    }
}
