//! Tracks when brokers last exchanged messages.

use super::message::{Body, Message};

/// Timestamps of the message exchange with one peer.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct Contact {
    /// Local arrival time of the peer's last message.
    received_ms: Option<u64>,
    /// Send time of that message, by the peer's clock.
    last_sent_ms: u64,
    /// Local arrival time of the peer's last response. Unlike a request, a response proves that the
    /// peer also receives messages.
    responded_ms: Option<u64>,
    /// Send time of that response, by the peer's clock.
    response_sent_ms: u64,
    /// The local send time echoed in the peer's last message.
    echo_ms: Option<u64>,
    /// The highest `echo_ms`: local send time of the latest message that the peer has certainly
    /// received.
    confirmed_ms: Option<u64>,
}

impl Contact {
    /// Records an incoming message. An echo from a later term does not count, since that peer may
    /// already follow another leader.
    pub(super) fn record_message(&mut self, now_ms: u64, term: u64, message: &Message) {
        self.received_ms = Some(now_ms);
        self.last_sent_ms = message.sent_ms;
        if matches!(
            message.body,
            Body::AppendResponse { .. } | Body::Vote { .. }
        ) {
            self.responded_ms = Some(now_ms);
            self.response_sent_ms = message.sent_ms;
        }
        // An echo of an earlier process's message may be ahead of this process's clock.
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

    /// The echo for an outgoing message. A leader's echo extends the receiver's session, so it covers only responses:
    /// nothing else delays fencing.
    pub(super) fn echo_for(&self, body: &Body) -> u64 {
        match body {
            Body::RequestVote { .. } | Body::Vote { .. } | Body::AppendResponse { .. } => {
                self.last_sent_ms
            }
            Body::Append { .. } | Body::InstallSnapshot(_) | Body::TimeoutNow => {
                self.response_sent_ms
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
