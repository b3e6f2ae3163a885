//! Tracks when brokers last exchanged messages.

use headwater_log::planted::{self, Bug};

use super::message::{Body, Message};

/// Timestamps of the message exchange with one peer.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct PeerTimestamps {
    /// Local arrival time of the peer's last message.
    received_ms: Option<u64>,
    /// Send time of that message, by the peer's clock.
    peer_sent_ms: u64,
    /// Local arrival time of the peer's last response. Unlike a request, a response proves that the
    /// peer also receives messages.
    responded_ms: Option<u64>,
    /// Send time of that response, by the peer's clock.
    peer_response_sent_ms: u64,
    /// The echo in the peer's last message: the local send time of a message that the peer had
    /// received from this broker.
    echo_ms: Option<u64>,
    /// The highest `echo_ms`: local send time of the latest message that the peer has certainly
    /// received.
    confirmed_ms: Option<u64>,
}

impl PeerTimestamps {
    /// Records an incoming message. `term` is this broker's current term. The echo in a message
    /// from a later term is ignored, because that peer may already follow another leader.
    pub(super) fn record_message(&mut self, now_ms: u64, term: u64, message: &Message) {
        self.received_ms = Some(now_ms);
        self.peer_sent_ms = message.sent_ms;
        let is_response = matches!(
            message.body,
            Body::AppendResponse { .. } | Body::Vote { .. }
        );
        if planted::substitute(Bug::AnyMessageRenewsSession, is_response, true) {
            self.responded_ms = Some(now_ms);
            self.peer_response_sent_ms = message.sent_ms;
        }
        // Ignore an echo that is ahead of the local clock: it refers to a message that this broker
        // sent before it restarted.
        let is_valid = message.term <= term && (1..=now_ms).contains(&message.echo_ms);
        self.echo_ms = is_valid.then_some(message.echo_ms);
        self.confirmed_ms = self.confirmed_ms.max(self.echo_ms);
    }

    pub(super) fn received_ms(&self) -> Option<u64> {
        self.received_ms
    }

    pub(super) fn responded_ms(&self) -> Option<u64> {
        self.responded_ms
    }

    /// Returns the echo to put in an outgoing message: the send time, by the peer's clock, of the
    /// last message received from the peer.
    ///
    /// Messages from a leader echo only the peer's responses. The peer extends its session based on
    /// that echo, and only responses make the leader postpone fencing the peer.
    pub(super) fn echo_for(&self, body: &Body) -> u64 {
        match body {
            Body::RequestVote { .. }
            | Body::Vote { .. }
            | Body::AppendResponse { .. }
            | Body::RequestSnapshot => self.peer_sent_ms,
            Body::Append { .. } | Body::InstallSnapshot(_) | Body::TimeoutNow => {
                self.peer_response_sent_ms
            }
        }
    }

    pub(super) fn echo_ms(&self) -> Option<u64> {
        self.echo_ms
    }

    pub(super) fn confirmed_ms(&self) -> Option<u64> {
        self.confirmed_ms
    }
}
