//! Finds the other brokers after a restart.

use std::collections::BTreeSet;

use crate::ids::{BrokerId, ClusterId};
use crate::quorum::Status;

/// The search of a restarted broker for the quorum's leader. While the broker was down, all
/// addresses may have changed from those in its metadata.
///
/// In each round, the broker queries the identity of the process at each address, and records the
/// members in its [`AddressBook`](super::AddressBook). It then sends its registration as a join
/// request. Any broker forwards that to the quorum's leader, which thereby learns the new address.
/// A broker may instead respond that this one was retired.
pub struct Discovery {
    addresses: BTreeSet<String>,
    own_address: Option<String>,
}

impl Discovery {
    /// `configured` is the `join` setting, and `logged` the addresses in the metadata log.
    pub fn new(
        configured: &[String],
        logged: &BTreeSet<String>,
        own_address: Option<String>,
    ) -> Discovery {
        Discovery {
            addresses: configured.iter().chain(logged).cloned().collect(),
            own_address,
        }
    }

    /// Whether the search continues.
    pub fn is_needed(quorum: &Status) -> bool {
        quorum.leader.is_none()
    }

    /// The addresses whose identity is queried.
    pub fn addresses(&self) -> impl Iterator<Item = &String> {
        self.addresses.iter()
    }

    /// The addresses to which the join request is sent, in order. This broker is skipped: it has no
    /// leader to forward to, and would only delay the others.
    pub fn join_addresses(&self) -> impl Iterator<Item = &String> {
        self.addresses()
            .filter(|it| Some(*it) != self.own_address.as_ref())
    }

    /// Returns the broker that an identity names, if it is a registered member of `own_cluster`.
    pub fn member(
        own_cluster: ClusterId,
        (cluster, broker): (ClusterId, Option<BrokerId>),
    ) -> Option<BrokerId> {
        broker.filter(|_| cluster == own_cluster)
    }
}
