//! What this broker cannot do itself goes to the one that can, so that any broker is the door to the whole cluster.
//!
//! Appends go on one stream for each pair of brokers, which keeps their order (`appends.rs`). Reads and changes of single
//! partitions are calls of the public services of the other broker's internal listener (`partitions.rs`). Questions about groups
//! go to their coordinators (`groups.rs`). Nothing is handed on twice: `service.rs` answers a broker or rejects.

mod appends;
mod groups;
mod partitions;
mod service;
mod wire;

use std::collections::HashMap;
use std::sync::Arc;

use headwater_core::ids::BrokerId;
use parking_lot::Mutex;
use tokio::sync::mpsc;
use tonic::Status;

use self::appends::Outbound;
pub use self::groups::{ASSIGNMENT_POLL_INTERVAL, CoordinatorRequest};
pub(crate) use self::service::{ForwardHandler, ForwardServer};
pub(crate) use self::wire::AppendOptions;
use self::wire::Encoding;
use crate::peer::{ImageSource, PeerChannel, Peers, Traffic};

/// The way of requests to other brokers.
pub struct Forwarding {
    peers: Arc<Peers>,
    image: ImageSource,
    /// One for each broker that was ever needed.
    appends: Mutex<HashMap<BrokerId, mpsc::UnboundedSender<Outbound>>>,
}

impl Forwarding {
    /// Nothing is on its way yet.
    pub fn new(peers: Arc<Peers>, image: ImageSource) -> Forwarding {
        Forwarding {
            peers,
            image,
            appends: Mutex::default(),
        }
    }

    pub(crate) fn channel(&self, broker: BrokerId) -> Result<PeerChannel, Status> {
        self.channel_for(broker, Traffic::Calls)
    }

    fn encoding(&self) -> Encoding {
        Encoding::for_level((self.image)().feature_level())
    }

    fn channel_for(&self, broker: BrokerId, traffic: Traffic) -> Result<PeerChannel, Status> {
        self.peers
            .for_traffic(&(self.image)(), broker, traffic)
            .ok_or_else(|| Status::unavailable("the address of the other broker is not known"))
    }
}
