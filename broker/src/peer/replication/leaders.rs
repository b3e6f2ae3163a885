//! The state that all replication sessions of a broker share.

use std::sync::Arc;

use headwater_core::ids::ClusterId;
use tokio::sync::watch;

use super::throttle::MoveThrottle;
use crate::clock::Clock;
use crate::memory::Peers;
use crate::partition::registry::Registry;
use crate::peer::Images;

/// What other brokers follow here.
pub struct Leaders {
    /// The cluster.
    pub cluster: ClusterId,
    /// The newest metadata: who else is a broker.
    pub image: Images,
    /// Partitions of this broker.
    pub registry: Arc<Registry>,
    /// Memory for what is on its way to followers.
    pub memory: Peers,
    /// Says when records were there at the latest.
    pub clock: Clock,
    /// Shared by all moves that copy from this broker.
    pub throttle: MoveThrottle,
    /// Turns true when this broker serves no client any more: streams end.
    pub unserved: watch::Receiver<bool>,
}
