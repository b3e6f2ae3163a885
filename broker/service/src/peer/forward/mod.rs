//! Forwards requests to the responsible broker, so that any broker is a proxy for the cluster.
//!
//! Appends use one stream per pair of brokers, which preserves their order (`appends.rs`). Other
//! partition requests call the public services on the leader's internal listener (`partitions.rs`).
//! Group requests go to their coordinator (`groups.rs`). No request is forwarded twice:
//! `service.rs` executes or rejects it.

mod appends;
mod groups;
mod partitions;
mod service;
pub(super) mod wire;

use std::collections::HashMap;
use std::sync::Arc;

use headwater_core::ids::BrokerId;
use parking_lot::Mutex;
use tokio::sync::mpsc;
use tonic::Status;

use self::appends::Outbound;
pub use self::groups::{ASSIGNMENT_POLL_INTERVAL, CoordinatorRequest};
pub use self::partitions::{FIRST_RECORDS_HEADER, RACK_HEADER, WAIT_ONLY_HEADER};
pub(crate) use self::service::ForwardHandler;
pub use self::service::ForwardServer;
pub(crate) use self::wire::AppendOptions;
use self::wire::Encoding;
use crate::peer::{ImageSource, PeerChannel, Peers, TrafficClass};

/// The client for forwarded requests.
pub struct Forwarding {
    pub(super) peers: Arc<Peers>,
    image: ImageSource,
    /// One queue per leader, created on first use and never removed.
    append_queues: Mutex<HashMap<BrokerId, mpsc::UnboundedSender<Outbound>>>,
}

impl Forwarding {
    pub fn new(peers: Arc<Peers>, image: ImageSource) -> Forwarding {
        Forwarding {
            peers,
            image,
            append_queues: Mutex::default(),
        }
    }

    pub(crate) fn channel(&self, broker: BrokerId) -> Result<PeerChannel, Status> {
        self.channel_for(broker, TrafficClass::Calls)
    }

    fn encoding(&self) -> Encoding {
        Encoding::for_level((self.image)().feature_level())
    }

    fn channel_for(&self, broker: BrokerId, traffic: TrafficClass) -> Result<PeerChannel, Status> {
        self.peers
            .channel_for(&(self.image)(), broker, traffic)
            .ok_or_else(|| Status::unavailable("the address of the other broker is unknown"))
    }
}
