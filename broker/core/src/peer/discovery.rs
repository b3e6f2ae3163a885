//! Finds the brokers whose addresses have changed.

use std::collections::BTreeSet;

use crate::ids::{BrokerId, ClusterId};
use crate::metadata::Image;
use crate::quorum::Status;

/// The search for brokers that are not at the address in this broker's metadata. It runs in rounds,
/// for as long as the process.
///
/// In each round, the broker queries the identity of the processes at some addresses, and records
/// the members in its [`AddressBook`](super::AddressBook). After a restart it also sends its
/// registration as a join request. Any broker forwards that to the quorum's leader, which thereby
/// learns the new address. A broker may instead respond that this one was retired.
pub struct Discovery {
    own_id: BrokerId,
    configured: BTreeSet<String>,
    /// The addresses in the metadata log, or `None` once a leader was known.
    logged: Option<BTreeSet<String>>,
}

impl Discovery {
    /// `configured` is the `join` setting, and `logged` the addresses in the metadata log.
    pub fn new(
        own_id: BrokerId,
        own_address: Option<&str>,
        configured: &[String],
        logged: &BTreeSet<String>,
    ) -> Discovery {
        let is_other = |address: &&String| Some(address.as_str()) != own_address;
        Discovery {
            own_id,
            configured: configured.iter().filter(is_other).cloned().collect(),
            logged: Some(logged.iter().filter(is_other).cloned().collect()),
        }
    }

    /// Returns the addresses whose identity is queried in this round.
    ///
    /// A leader searches for fenced brokers, because a learner that has lost the leader's address
    /// sends nothing.
    pub fn query_addresses(&mut self, image: &Image, quorum: &Status) -> BTreeSet<String> {
        let is_peer_fenced = || image.brokers().any(|it| it.fenced && it.id != self.own_id);
        let is_needed = (quorum.leader).is_none_or(|it| it == self.own_id && is_peer_fenced());
        let mut addresses = self.join_addresses(quorum);
        if is_needed {
            addresses.extend(self.configured.iter().cloned());
        }
        addresses
    }

    /// Returns the addresses that get the join request in this round, until one accepts it.
    pub fn join_addresses(&mut self, quorum: &Status) -> BTreeSet<String> {
        self.logged.take_if(|_| quorum.leader.is_some());
        let addresses = self.logged.iter().flat_map(|it| it.union(&self.configured));
        addresses.cloned().collect()
    }

    /// Returns the broker that an identity names, if it is a registered member of `own_cluster`.
    pub fn member(
        own_cluster: ClusterId,
        (cluster, broker): (ClusterId, Option<BrokerId>),
    ) -> Option<BrokerId> {
        broker.filter(|_| cluster == own_cluster)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metadata::testing::{cluster, register};

    #[test]
    fn the_search_resumes_without_a_leader_and_for_a_fenced_broker() {
        let configured = ["own:1".to_owned(), "seed:1".to_owned()];
        let logged = ["old:1".to_owned()].into();
        let mut discovery = Discovery::new(BrokerId(1), Some("own:1"), &configured, &logged);
        let mut round = |image: &Image, leader: Option<u32>| {
            let quorum = Status {
                leader: leader.map(BrokerId),
                ..Status::default()
            };
            let queried = discovery.query_addresses(image, &quorum);
            (queried.len(), discovery.join_addresses(&quorum).len())
        };
        let mut image = cluster(2);
        assert_eq!(round(&image, None), (2, 2));
        assert_eq!(round(&image, Some(1)), (0, 0));
        assert_eq!(round(&image, None), (1, 0));
        image.apply(&register(2, &[2, 3])).unwrap();
        assert_eq!(round(&image, Some(1)), (1, 0));
        assert_eq!(round(&image, Some(2)), (0, 0));
    }
}
