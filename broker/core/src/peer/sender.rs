//! The sending side of the stream that forwards batches to one leader.

use std::collections::{BTreeMap, VecDeque};

use headwater_log::planted::{self, Bug};

use crate::replica::{OrderStream, Rejection};

/// A message of the stream.
#[derive(Debug, PartialEq, Eq)]
pub enum ForwardRequest<B> {
    /// The leader's outcome repeats the `number`.
    Batch { number: u64, batch: B },
    /// A client's stream has ended, so the leader can drop its ordering state.
    StreamEnded(OrderStream),
}

/// Forwards batches `B` to one broker in the order of their arrival, and matches the outcomes to
/// their reply handles `R`.
///
/// A batch is sent at most once, because only its producer knows whether a retry is safe. The
/// memory that is reserved for each batch until its outcome bounds the queue.
pub struct AppendSender<B, R> {
    queue: VecDeque<Queued<B, R>>,
    in_flight: BTreeMap<u64, R>,
    last_number: u64,
    /// Set from the first batch until [`AppendSender::disconnect`].
    needs_stream: bool,
}

enum Queued<B, R> {
    Batch(B, R),
    StreamEnded(OrderStream),
}

impl<B, R> Default for AppendSender<B, R> {
    fn default() -> Self {
        AppendSender {
            queue: VecDeque::new(),
            in_flight: BTreeMap::new(),
            last_number: 0,
            needs_stream: false,
        }
    }
}

impl<B, R> AppendSender<B, R> {
    pub fn push(&mut self, batch: B, reply: R) {
        self.needs_stream = true;
        self.queue.push_back(Queued::Batch(batch, reply));
    }

    /// Queues the end of a client's stream. Without a stream to the leader it does nothing, because
    /// the leader's ordering state has ended with that stream.
    pub fn end_stream(&mut self, stream: OrderStream) {
        if self.needs_stream {
            self.queue.push_back(Queued::StreamEnded(stream));
        }
    }

    /// Whether the caller must open a stream to the leader, or keep it open.
    pub fn needs_stream(&self) -> bool {
        self.needs_stream
    }

    pub fn has_queued(&self) -> bool {
        !self.queue.is_empty()
    }

    /// Takes the next message. Call this only once the stream is open and has capacity: from here
    /// on, the batch may be stored.
    pub fn next_request(&mut self) -> Option<ForwardRequest<B>> {
        Some(match self.queue.pop_front()? {
            Queued::StreamEnded(stream) => ForwardRequest::StreamEnded(stream),
            Queued::Batch(batch, reply) => {
                self.last_number += 1;
                let number = self.last_number;
                self.in_flight.insert(number, reply);
                ForwardRequest::Batch { number, batch }
            }
        })
    }

    /// Returns the reply handle for an outcome that the leader has sent.
    pub fn complete(&mut self, number: u64) -> Option<R> {
        self.in_flight.remove(&number)
    }

    /// Fails all batches, in their order, because the stream broke or could not be opened. A batch
    /// that was sent has an unknown outcome. The others are certainly not stored, so their clients
    /// can look up the leader and retry.
    pub fn disconnect(&mut self) -> impl Iterator<Item = (R, Rejection)> + use<B, R> {
        self.needs_stream = false;
        let sent = std::mem::take(&mut self.in_flight).into_values();
        let unsent = std::mem::take(&mut self.queue).into_iter();
        let unsent = unsent.filter_map(|queued| match queued {
            Queued::Batch(_, reply) => Some((reply, Rejection::NotLeader)),
            Queued::StreamEnded(_) => None,
        });
        let bug = Bug::ForwardedOutcomeAssumed;
        let unknown = planted::substitute(bug, Rejection::OutcomeUnknown, Rejection::NotLeader);
        sent.map(move |reply| (reply, unknown.clone()))
            .chain(unsent)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sender(batches: &str) -> AppendSender<char, char> {
        let mut sender = AppendSender::default();
        batches.chars().for_each(|it| sender.push(it, it));
        sender
    }

    #[test]
    fn messages_keep_their_order_and_outcomes_may_not() {
        let mut sender = sender("ab");
        sender.end_stream(OrderStream(7));
        let batch = |number, batch| ForwardRequest::Batch { number, batch };
        let ended = ForwardRequest::StreamEnded(OrderStream(7));
        let requests: Vec<_> = std::iter::from_fn(|| sender.next_request()).collect();
        assert_eq!(requests, [batch(1, 'a'), batch(2, 'b'), ended]);
        let replies = [2, 1, 1].map(|number| sender.complete(number));
        assert_eq!(replies, [Some('b'), Some('a'), None]);
    }

    #[test]
    fn a_broken_stream_leaves_only_sent_batches_unknown() {
        let mut sender = sender("abc");
        sender.next_request();
        sender.next_request();
        sender.complete(1);
        assert_eq!(
            sender.disconnect().collect::<Vec<_>>(),
            [
                ('b', Rejection::OutcomeUnknown),
                ('c', Rejection::NotLeader)
            ]
        );
        assert!(!sender.needs_stream() && !sender.has_queued());
    }

    #[test]
    fn the_end_of_a_client_stream_opens_no_stream() {
        let mut sender = sender("");
        sender.end_stream(OrderStream(7));
        assert!(!sender.needs_stream() && !sender.has_queued());
    }
}
