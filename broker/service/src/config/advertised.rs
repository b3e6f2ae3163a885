//! Advertised addresses: those that clients cannot reach, and one that is read from a file.

use std::fmt;
use std::net::IpAddr;

use tokio::io::AsyncReadExt as _;

use super::settings::{Listen, MappedAddress};
use super::value;

/// More than the longest host name with a port.
const FILE_BYTES_MAX: u64 = 512;

impl MappedAddress {
    /// Returns the current `host:port`. A file is read each time, because the mapped port changes
    /// when the container restarts.
    ///
    /// # Errors
    /// If the file is unreadable, or holds no address that clients can reach.
    pub async fn read(&self) -> Result<String, String> {
        let path = match self {
            MappedAddress::Fixed(address) => return Ok(address.clone()),
            MappedAddress::File(path) => path,
        };
        let describe = |problem: String| {
            let path = path.display();
            format!("{path} (listen.kafka_mapped_advertised_file) {problem}")
        };
        let mut text = String::new();
        let read = async {
            let file = tokio::fs::File::open(path).await?;
            file.take(FILE_BYTES_MAX).read_to_string(&mut text).await
        };
        read.await.map_err(|error| {
            describe(format!(
                "cannot be read: {error}; write the mapped host:port into it"
            ))
        })?;
        reachable_host_and_port(text.trim()).map_err(describe)
    }
}

/// An advertised address that names no machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnreachableAddress {
    key: &'static str,
    address: String,
}

const UNREACHABLE: &str = "is not an address that clients can connect to: write a host name or an \
                           IP address of this broker, or 127.0.0.1 for clients on the same machine";

impl fmt::Display for UnreachableAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {} {UNREACHABLE}", self.key, self.address)
    }
}

impl Listen {
    /// Returns the first advertised address that names no machine.
    ///
    /// Parsing does not reject it, because earlier releases accepted it, and a client on the
    /// broker's own machine does reach `0.0.0.0`.
    pub fn unreachable_address(&self) -> Option<UnreachableAddress> {
        let external = self.external.as_ref().map(|it| &it.advertised);
        let addresses = [
            ("listen.advertised", self.advertised.as_ref()),
            ("listen.kafka_advertised", self.kafka_advertised.as_ref()),
            ("listen.external_advertised", external),
        ];
        addresses.into_iter().find_map(|(key, address)| {
            let address = address.filter(|it| is_unreachable(it))?.clone();
            Some(UnreachableAddress { key, address })
        })
    }
}

/// Validates a `host:port` that is advertised to clients.
pub(super) fn reachable_host_and_port(text: &str) -> Result<String, String> {
    let address = value::host_and_port(text)?;
    if is_unreachable(&address) {
        return Err(UNREACHABLE.to_owned());
    }
    Ok(address)
}

/// Whether the host of `host:port` is a wildcard, or a multicast or broadcast address.
fn is_unreachable(address: &str) -> bool {
    let host = address.rsplit_once(':').map_or("", |(host, _)| host);
    let host = host.trim_start_matches('[').trim_end_matches(']');
    match host.parse().map(|ip: IpAddr| ip.to_canonical()) {
        Ok(IpAddr::V4(ip)) => ip.is_unspecified() || ip.is_multicast() || ip.is_broadcast(),
        Ok(IpAddr::V6(ip)) => ip.is_unspecified() || ip.is_multicast(),
        // Resolvers read `0` as 0.0.0.0.
        Err(_) => matches!(host, "" | "0") || host.contains('*'),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_address_that_names_no_machine_is_unreachable() {
        let wildcards = ["0.0.0.0", "[::]", "[::ffff:0.0.0.0]", "0", "*", "[]"];
        let groups = ["224.0.0.1", "[ff02::1]", "255.255.255.255"];
        for host in wildcards.into_iter().chain(groups) {
            assert!(is_unreachable(&format!("{host}:9092")), "{host}");
        }
        for host in ["127.0.0.1", "[::1]", "10.0.0.0", "localhost", "my_broker"] {
            assert!(!is_unreachable(&format!("{host}:9092")), "{host}");
        }
    }
}
