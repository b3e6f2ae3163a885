//! Chooses the addresses of a local cluster's brokers.

use std::collections::BTreeSet;
use std::net::{SocketAddr, TcpListener};

use serde::{Deserialize, Serialize};

use crate::commands::local::{self, LocalArgs};
use crate::failure::{Failure, Outcome};

/// Maximum number of ports tried for one listener.
const ATTEMPTS_MAX: usize = 1000;

/// A broker's listen addresses, as stored in its configuration file.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub(super) struct Listen {
    pub(super) client: SocketAddr,
    pub(super) internal: SocketAddr,
    pub(super) http: SocketAddr,
    pub(super) kafka: SocketAddr,
}

/// Returns the addresses of `count` brokers; `stored` holds those of the existing ones. A flag sets
/// the first broker's address, and the others take the next free ports. A stored address is kept
/// unless its flag specifies another.
pub(super) fn assign(args: &LocalArgs, stored: &[Listen], count: u16) -> Outcome<Vec<Listen>> {
    args.check_addresses()?;
    let initial_addresses = |flag: Option<SocketAddr>, field: fn(&Listen) -> SocketAddr| {
        let addresses: Vec<_> = stored.iter().map(field).collect();
        match flag {
            Some(flag) if addresses.first() != Some(&flag) => vec![flag],
            _ => addresses,
        }
    };
    let mut client = initial_addresses(args.listen, |listen| listen.client);
    let mut kafka = initial_addresses(args.kafka, |listen| listen.kafka);
    let mut http = initial_addresses(args.http, |listen| listen.http);
    let mut internal = initial_addresses(None, |listen| listen.internal);
    let fixed = [&client, &kafka, &http, &internal].into_iter().flatten();
    let mut ports = PortAllocator {
        taken: fixed.map(SocketAddr::port).collect(),
        broker_count: count.into(),
    };

    let first = client.first().copied().unwrap_or(local::CLIENT_DEFAULT);
    // gRPC and internal ports alternate: 7650 and 7651, then 7652 and 7653.
    let first_internal = match first.port() {
        0 => local::loopback(0),
        port => local::loopback(port.checked_add(1).unwrap_or(0)),
    };
    ports.fill(&mut client, first, 2, "--listen")?;
    ports.fill(&mut internal, first_internal, 2, "--listen")?;
    ports.fill(&mut kafka, local::default_kafka(first), 1, "--kafka")?;
    ports.fill(&mut http, local::default_http(first), 1, "--http")?;
    let listen = |index: usize| Listen {
        client: client[index],
        internal: internal[index],
        http: http[index],
        kafka: kafka[index],
    };
    Ok((0..ports.broker_count).map(listen).collect())
}

struct PortAllocator {
    taken: BTreeSet<u16>,
    broker_count: usize,
}

impl PortAllocator {
    /// Extends `addresses` until there is one for each broker. The search for free ports starts at
    /// the first address in the list, or at `default` if the list is empty.
    fn fill(
        &mut self,
        addresses: &mut Vec<SocketAddr>,
        default: SocketAddr,
        step: usize,
        flag: &str,
    ) -> Outcome {
        let first = addresses.first().copied().unwrap_or(default);
        if first.port() == 0 {
            addresses.clear();
        }
        while addresses.len() < self.broker_count {
            let address = self.allocate(first, step).ok_or_else(|| {
                Failure::new(format!(
                    "cannot find a free port for each broker, starting at {first}"
                ))
                .fix(format!("choose another address with {flag}"))
            })?;
            addresses.push(address);
        }
        Ok(())
    }

    fn allocate(&mut self, first: SocketAddr, step: usize) -> Option<SocketAddr> {
        let ports = (first.port()..=u16::MAX).step_by(step).take(ATTEMPTS_MAX);
        // If the first port is 0, use 0 for every attempt, so that the system picks a free port.
        ports
            .map(|port| if first.port() == 0 { 0 } else { port })
            .filter_map(|port| {
                TcpListener::bind((first.ip(), port))
                    .ok()?
                    .local_addr()
                    .ok()
            })
            .find(|address| self.taken.insert(address.port()))
    }
}
