//! The state that all replication sessions of a broker share.

use std::sync::Arc;

use headwater_core::ids::{BrokerId, ClusterId};
use headwater_core::node::MoveThrottle;
use tokio::sync::watch;

use super::{CurrentStreams, Transfers};
use crate::peer::ImageSource;
use crate::runtime::clock::Clock;
use crate::runtime::memory::PeerBudget;
use crate::runtime::metrics::CrossZoneMetrics;
use crate::storage::partition::registry::Registry;

/// The leader side of replication.
pub struct Leaders {
    pub cluster: ClusterId,
    pub own_id: BrokerId,
    /// Returns the newest metadata, against which followers are validated.
    pub image: ImageSource,
    pub registry: Arc<Registry>,
    /// Memory budget for in-flight responses to followers.
    pub memory: PeerBudget,
    /// The broker's clock, which gives an upper bound for the append times of the records in a
    /// response.
    pub clock: Clock,
    /// Limits the total rate at which replica moves copy records from this broker.
    pub throttle: MoveThrottle,
    pub streams: CurrentStreams,
    /// Replication through the bucket. `None` unless the brokers share a tier.
    pub transfers: Option<Arc<Transfers>>,
    pub cross_zone: CrossZoneMetrics,
    /// Becomes `true` when this broker stops serving clients, which ends the streams.
    pub stopped_serving: watch::Receiver<bool>,
}
