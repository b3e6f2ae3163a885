//! The connections that a broker opens to each peer.

use headwater_log::planted::{self, Bug};

use crate::limits::INTERNAL_CONNECTIONS_MAX;
use crate::metadata::{Image, SAFETY_LEVEL};

/// A class of traffic between brokers. Each class has its own connection to a peer, so that a stall
/// in one class does not block the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum TrafficClass {
    /// Raft messages, proposals and joins.
    Quorum,
    /// Followers' fetches.
    Replication,
    /// Forwarded batches, which the receiver stops reading when its memory is exhausted.
    Appends,
    /// Other forwarded requests.
    Calls,
}

impl TrafficClass {
    /// Number of connections that one peer opens.
    pub const COUNT: usize = 4;

    /// Returns the class whose connection carries this traffic.
    ///
    /// Brokers below feature level [`SAFETY_LEVEL`] accept only a fixed number of connections. If
    /// one connection per class would exceed that number, all traffic to a peer shares the quorum's
    /// connection until the cluster is upgraded.
    pub fn connection(self, image: &Image) -> TrafficClass {
        let fits =
            || (image.brokers().count() + 1) * TrafficClass::COUNT <= INTERNAL_CONNECTIONS_MAX;
        if image.feature_level() >= SAFETY_LEVEL || fits() {
            planted::substitute(Bug::ConnectionShared, self, TrafficClass::Quorum)
        } else {
            TrafficClass::Quorum
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metadata::testing::{cluster, level_2, register};

    #[test]
    fn only_a_large_cluster_of_an_old_level_shares_one_connection() {
        let connection = |image: &Image| TrafficClass::Appends.connection(image);
        assert_eq!(connection(&cluster(64)), TrafficClass::Appends);
        let mut old = level_2();
        for number in 2..=63 {
            old.apply(&register(number, &[number])).unwrap();
        }
        assert_eq!(connection(&old), TrafficClass::Appends);
        old.apply(&register(64, &[64])).unwrap();
        assert_eq!(connection(&old), TrafficClass::Quorum);
    }
}
