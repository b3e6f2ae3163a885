//! When brokers have heard each other.

use super::message::{Body, Message};

/// What is known of the connection with another broker.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct Contact {
    /// When its last message came, by this broker's clock.
    heard_ms: Option<u64>,
    /// When that was sent, by its clock.
    last_sent_ms: u64,
    /// Arrival of its last response. Unlike a request, a response proves that it receives messages too.
    responded_ms: Option<u64>,
    /// When that response was sent, by its clock.
    response_sent_ms: u64,
    /// When this broker sent the message that the other one had got last when it sent its own last one.
    echo_ms: Option<u64>,
    /// When this broker sent the last message that the other one has surely got, by this broker's clock.
    confirmed_ms: Option<u64>,
}

impl Contact {
    /// A message has come. Who is in a later term than this broker may have heard it and follow somebody else all the same.
    pub(super) fn heard(&mut self, now_ms: u64, term: u64, message: &Message) {
        self.heard_ms = Some(now_ms);
        self.last_sent_ms = message.sent_ms;
        if matches!(message.body, Body::Appended { .. } | Body::Vote { .. }) {
            self.responded_ms = Some(now_ms);
            self.response_sent_ms = message.sent_ms;
        }
        // What an earlier process of this broker has sent may lie ahead of this one's clock.
        let counts = message.term <= term && (1..=now_ms).contains(&message.echo_ms);
        self.echo_ms = counts.then_some(message.echo_ms);
        self.confirmed_ms = self.confirmed_ms.max(self.echo_ms);
    }

    pub(super) fn heard_ms(&self) -> Option<u64> {
        self.heard_ms
    }

    pub(super) fn responded_ms(&self) -> Option<u64> {
        self.responded_ms
    }

    /// The echo for an outgoing message. A leader's echo extends the receiver's session, so it covers only responses:
    /// nothing else delays fencing.
    pub(super) fn echo_for(&self, body: &Body) -> u64 {
        match body {
            Body::AskVote { .. } | Body::Vote { .. } | Body::Appended { .. } => self.last_sent_ms,
            Body::Append { .. } | Body::Install(_) | Body::TimeoutNow => self.response_sent_ms,
        }
    }

    pub(super) fn echo_ms(&self) -> Option<u64> {
        self.echo_ms
    }

    pub(super) fn confirmed_ms(&self) -> Option<u64> {
        self.confirmed_ms
    }
}
