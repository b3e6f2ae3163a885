//! This broker's view of the cluster.

use headwater_core::ids::{BrokerId, ClusterId};
use headwater_core::quorum::Status;
use tokio::sync::watch;

use super::Broker;
use crate::peer::contact::{self, Contact};

impl Broker {
    /// Stable across restarts.
    pub fn id(&self) -> BrokerId {
        self.identity.broker_id
    }

    /// Fixed when the data directory formed or joined its cluster.
    pub fn cluster_id(&self) -> ClusterId {
        self.identity.cluster_id
    }

    /// The revision of the last applied change of topics, leaders or brokers.
    pub fn topology(&self) -> u64 {
        self.metadata.topology()
    }

    /// Follows [`Broker::topology`].
    pub fn watch_topology(&self) -> watch::Receiver<u64> {
        self.metadata.watch_topology()
    }

    /// Waits until the image has every change committed before this call, if there is a quorum.
    pub async fn catch_up(&self) {
        self.metadata.catch_up().await;
    }

    /// The local view, which may be stale.
    pub fn quorum(&self) -> Status {
        self.metadata.quorum()
    }

    /// False if the metadata here may be stale. The session also expires when a hung disk freezes the quorum's status.
    pub fn in_quorum(&self) -> bool {
        contact::in_quorum(&self.metadata, &self.session, &self.clock)
    }

    /// False without an internal listener.
    pub fn can_forward(&self) -> bool {
        self.forwarding.is_some()
    }

    /// Subscribes to changes of this broker's contact with the quorum.
    pub fn contact(&self) -> watch::Receiver<Contact> {
        self.contact.subscribe()
    }

    /// Whether clients should prefer another broker's metadata.
    pub fn has_lost_quorum(&self) -> bool {
        *self.contact.borrow() != Contact::Connected
    }
}
