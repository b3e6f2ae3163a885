//! The interface between the metadata thread and the transport that connects it to other brokers.

use std::sync::Arc;

use arc_swap::ArcSwap;
use headwater_core::ids::BrokerId;
use headwater_core::metadata::Image;
use headwater_core::replica::Ticket;
use tokio::sync::mpsc;

use super::member::MemberEvent;
use super::{BackendMessage, ForwardOutcome, Outgoing};

/// Spawns a task that delivers the queue's messages until it closes.
pub(crate) type StartTransport =
    Box<dyn FnOnce(QuorumLink, mpsc::UnboundedReceiver<Outgoing>) + Send>;

/// The transport's handle to the metadata thread. Unlike a [`super::MetadataHandle`], it does not
/// keep that thread alive.
pub(crate) struct QuorumLink {
    pub(crate) own_id: BrokerId,
    pub(crate) image: Arc<ArcSwap<Image>>,
    pub(super) proposals: mpsc::WeakUnboundedSender<BackendMessage>,
}

impl QuorumLink {
    /// Reports the outcome of a command that was sent to the quorum's leader.
    pub(crate) fn complete(&self, ticket: Ticket, forwarded: ForwardOutcome) {
        if let Some(proposals) = self.proposals.upgrade() {
            let forwarded = MemberEvent::Forwarded { ticket, forwarded };
            drop(proposals.send(BackendMessage::Quorum(forwarded)));
        }
    }
}
