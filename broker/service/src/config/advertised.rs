//! Advertised addresses: those that clients cannot reach, and one that is read from a file.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr};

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

/// Whether the host of `host:port` is a wildcard, a multicast or broadcast address, or neither an
/// address nor a name. An unexpanded placeholder such as `${HOST_IP}` is the last kind.
fn is_unreachable(address: &str) -> bool {
    let host = address.rsplit_once(':').map_or("", |(host, _)| host);
    if let Some(bracketed) = host.strip_prefix('[') {
        // `%` starts the zone of a link-local address.
        let ip = bracketed.split(['%', ']']).next().unwrap_or_default();
        return !ip.parse().is_ok_and(names_one_machine);
    }
    let labels = Vec::from_iter(host.strip_suffix('.').unwrap_or(host).split('.'));
    let numbers: Option<Vec<u32>> = labels.iter().map(|it| parse_number(it)).collect();
    // Docker names a container's host by 12 hexadecimal digits, which may all be decimal. Such a
    // number exceeds 32 bits, and so counts as a name.
    if let Some(numbers) = numbers {
        return !join_ipv4(&numbers).is_some_and(|ip| names_one_machine(ip.into()));
    }
    let is_legal = |it: char| it.is_alphanumeric() || matches!(it, '-' | '_');
    labels
        .iter()
        .any(|it| it.is_empty() || !it.chars().all(is_legal))
}

fn names_one_machine(ip: IpAddr) -> bool {
    let ip = ip.to_canonical();
    !ip.is_unspecified() && !ip.is_multicast() && ip != Ipv4Addr::BROADCAST
}

/// Parses a part of an IPv4 address. Resolvers also accept hexadecimal parts.
fn parse_number(label: &str) -> Option<u32> {
    match label.strip_prefix("0x") {
        Some(digits) => u32::from_str_radix(digits, 16).ok(),
        None => label.parse().ok(),
    }
}

/// Resolvers accept fewer than four parts: the last one fills the remaining bytes, so `127.1` is
/// 127.0.0.1, and `0.0` is 0.0.0.0.
fn join_ipv4(numbers: &[u32]) -> Option<Ipv4Addr> {
    let (last, leading) = numbers.split_last().filter(|_| numbers.len() <= 4)?;
    let mut octets = last.to_be_bytes();
    for (octet, number) in octets.iter_mut().zip(leading) {
        if *octet != 0 {
            return None;
        }
        *octet = u8::try_from(*number).ok()?;
    }
    Some(octets.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_address_that_names_no_machine_is_unreachable() {
        let wildcards = ["0.0.0.0", "[::]", "[::ffff:0.0.0.0]", "0", "*", "[]"];
        let groups = ["224.0.0.1", "[ff02::1]", "255.255.255.255"];
        let numbers = ["0.0", "0.0.0", "00", "0x0", "10.0.0.256", "1.2.3.4.5"];
        let placeholders = [
            "${HOST_IP}",
            "<your-ip>",
            "$(hostname)",
            "[your-ip]",
            "{{host}}",
            "%HOST%",
            ".svc",
            "a..svc",
        ];
        for host in [&wildcards[..], &groups, &numbers, &placeholders].concat() {
            assert!(is_unreachable(&format!("{host}:9092")), "{host}");
        }
        let addresses = ["127.0.0.1", "127.1", "[::1]", "[fe80::1%eth0]", "10.0.0.0"];
        let names = [
            "localhost",
            "my_broker",
            "b-0.svc.",
            "1.example",
            "123456789012",
        ];
        for host in addresses.into_iter().chain(names) {
            assert!(!is_unreachable(&format!("{host}:9092")), "{host}");
        }
    }
}
