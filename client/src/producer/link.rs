//! The producer's connection to one broker: its produce stream and outstanding requests.

use std::collections::HashMap;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use super::config::Acks;
use super::stream::{Event, ProduceStream};
use crate::backoff::Backoff;
use crate::brokers::{Brokers, Leader};
use crate::clock::BootTime;
use crate::error::Error;
use crate::limits;
use crate::task::Task;

/// The produce stream to the leader of some partitions.
#[derive(Debug)]
pub(super) struct Link {
    leader: Leader,
    connection: Connection,
    /// Maps each outstanding request to its sender's index.
    outstanding: HashMap<i64, usize>,
    /// The last time the broker responded, or the time at which the first of the currently
    /// outstanding requests was sent, whichever is later.
    last_progress: BootTime,
    backoff: Backoff,
    /// Whether the stream has run out of flow-control credit. The next acknowledgement brings more.
    pub(super) is_out_of_credit: bool,
}

#[derive(Debug)]
enum Connection {
    /// No stream is needed at the moment.
    Idle,
    Opening(Task<Result<ProduceStream, Error>>),
    Open(ProduceStream),
}

/// An event of a link.
#[derive(Debug)]
pub(super) enum LinkEvent {
    Opened(Result<ProduceStream, Error>),
    Event(Event),
}

impl Link {
    pub(super) fn new(leader: Leader, backoff: Backoff) -> Link {
        Link {
            leader,
            connection: Connection::Idle,
            outstanding: HashMap::new(),
            last_progress: BootTime::now(),
            backoff,
            is_out_of_credit: false,
        }
    }

    pub(super) fn leader(&self) -> &Leader {
        &self.leader
    }

    pub(super) fn stream(&mut self) -> Option<&mut ProduceStream> {
        match &mut self.connection {
            Connection::Open(stream) => Some(stream),
            Connection::Idle | Connection::Opening(_) => None,
        }
    }

    pub(super) fn is_idle(&self) -> bool {
        matches!(self.connection, Connection::Idle)
    }

    /// Whether the link can accept a batch now.
    pub(super) fn is_writable(&self) -> bool {
        matches!(self.connection, Connection::Open(_)) && !self.is_out_of_credit
    }

    /// Opens a stream after `delay`, retrying until it succeeds.
    pub(super) fn open(&mut self, brokers: &Brokers, acks: Acks, delay: Duration) {
        let (brokers, leader) = (brokers.clone(), self.leader.clone());
        let open = ProduceStream::open(brokers, leader, acks, delay, self.backoff);
        self.connection = Connection::Opening(Task::spawn(open));
    }

    pub(super) fn on_opened(&mut self, stream: ProduceStream) {
        self.last_progress = BootTime::now();
        self.connection = Connection::Open(stream);
    }

    /// Drops the stream and its outstanding requests. Returns the backoff before the next one.
    pub(super) fn close(&mut self) -> Duration {
        self.outstanding.clear();
        self.connection = Connection::Idle;
        self.backoff.next_delay()
    }

    /// Records an outstanding request.
    pub(super) fn on_sent(&mut self, request_seq: i64, sender: usize, now: BootTime) {
        if self.outstanding.is_empty() {
            self.last_progress = now;
        }
        self.outstanding.insert(request_seq, sender);
    }

    /// Records that the broker has responded.
    pub(super) fn record_progress(&mut self, now: BootTime) {
        self.last_progress = now;
        self.backoff.reset();
    }

    /// Removes an outstanding request and returns its sender's index.
    pub(super) fn complete(&mut self, request_seq: i64) -> Option<usize> {
        self.outstanding.remove(&request_seq)
    }

    /// Returns how long the broker has been silent while requests are outstanding, or zero if none
    /// are.
    pub(super) fn silent_for(&self, now: BootTime) -> Duration {
        if self.outstanding.is_empty() {
            Duration::ZERO
        } else {
            now.since(self.last_progress)
        }
    }

    /// Whether the broker seems unreachable, so that leadership may have moved.
    pub(super) fn is_unreachable(&self, brokers: &Brokers, now: BootTime) -> bool {
        let is_opening = matches!(self.connection, Connection::Opening(_));
        (is_opening || self.silent_for(now) > limits::LEADER_SUSPECT_AFTER)
            && (self.leader.is_some() || brokers.has_multiple_brokers())
    }

    /// If the stream is draining and has no outstanding requests left, returns the delay before the
    /// next stream is opened.
    pub(super) fn drained(&mut self) -> Option<Duration> {
        self.stream()?.reconnect_delay_if_drained()
    }

    pub(super) fn poll_event(&mut self, context: &mut Context<'_>) -> Poll<LinkEvent> {
        match &mut self.connection {
            Connection::Idle => Poll::Pending,
            Connection::Opening(task) => {
                let opened = Pin::new(task).poll(context);
                opened.map(|opened| LinkEvent::Opened(opened.unwrap_or(Err(Error::Closed))))
            }
            Connection::Open(stream) => stream.poll_event(context).map(LinkEvent::Event),
        }
    }
}
