//! This broker's view of the cluster.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use headwater_boxed::boxed;
use headwater_core::ids::{BrokerId, ClusterId};
use headwater_core::quorum::Status;
use tokio::sync::watch;

use super::Broker;
use crate::peer::contact::{self, QuorumConnectivity};

impl Broker {
    /// Returns this broker's id, which is stable across restarts.
    pub fn id(&self) -> BrokerId {
        self.identity.broker_id
    }

    /// Returns the cluster id, which was fixed when the data directory formed or joined its
    /// cluster.
    pub fn cluster_id(&self) -> ClusterId {
        self.identity.cluster_id
    }

    /// Returns the cluster id in the form that Kafka clients see.
    pub fn kafka_cluster_id(&self) -> String {
        URL_SAFE_NO_PAD.encode(self.cluster_id().0)
    }

    /// The revision of the last applied change of topics, leaders or brokers.
    pub fn topology_revision(&self) -> u64 {
        self.metadata.topology_revision()
    }

    /// Subscribes to changes of [`Broker::topology_revision`].
    pub fn watch_topology(&self) -> watch::Receiver<u64> {
        self.metadata.watch_topology()
    }

    /// Waits until the image has every change committed before this call, if there is a quorum.
    #[boxed]
    pub async fn catch_up(&self) {
        self.metadata.catch_up().await;
    }

    /// Returns this broker's view of the quorum's status, which may be stale.
    pub fn quorum_status(&self) -> Status {
        self.metadata.quorum()
    }

    /// Whether this broker is in contact with the quorum. If not, its metadata may be stale.
    ///
    /// The session is checked as well as the quorum's status, because a hung disk freezes the
    /// status while the session still expires.
    pub fn in_quorum(&self) -> bool {
        contact::in_quorum(&self.metadata, &self.session, &self.clock)
    }

    /// Whether this broker can forward requests to other brokers, which requires an internal
    /// listener.
    pub fn can_forward(&self) -> bool {
        self.forwarding.is_some()
    }

    /// Subscribes to changes in whether this broker can reach the metadata quorum.
    pub fn watch_quorum_contact(&self) -> watch::Receiver<QuorumConnectivity> {
        self.quorum_contact.subscribe()
    }

    /// Whether this broker has lost contact with the quorum, so that clients should prefer another
    /// broker's metadata.
    pub fn has_lost_quorum(&self) -> bool {
        *self.quorum_contact.borrow() != QuorumConnectivity::Connected
    }
}
