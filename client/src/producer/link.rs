//! The way to one broker: its produce stream, and what is unanswered there.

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
    /// Lane of every unanswered request.
    routes: HashMap<i64, usize>,
    /// When the broker last answered, or had nothing to answer.
    progress: BootTime,
    backoff: Backoff,
    /// It takes nothing more before the next answer.
    pub(super) is_full: bool,
}

#[derive(Debug)]
enum Connection {
    /// Not needed yet, or not any more.
    Idle,
    Opening(Task<Result<ProduceStream, Error>>),
    Open(ProduceStream),
}

/// What has come of a link.
#[derive(Debug)]
pub(super) enum News {
    Opened(Result<ProduceStream, Error>),
    Event(Event),
}

impl Link {
    pub(super) fn new(leader: Leader, backoff: Backoff) -> Link {
        Link {
            leader,
            connection: Connection::Idle,
            routes: HashMap::new(),
            progress: BootTime::now(),
            backoff,
            is_full: false,
        }
    }

    pub(super) fn leader(&self) -> &Leader {
        &self.leader
    }

    /// The stream, if there is one.
    pub(super) fn stream(&mut self) -> Option<&mut ProduceStream> {
        match &mut self.connection {
            Connection::Open(stream) => Some(stream),
            Connection::Idle | Connection::Opening(_) => None,
        }
    }

    pub(super) fn is_idle(&self) -> bool {
        matches!(self.connection, Connection::Idle)
    }

    /// Whether it could take a batch now.
    pub(super) fn has_room(&self) -> bool {
        matches!(self.connection, Connection::Open(_)) && !self.is_full
    }

    /// Opens a stream after `pause`, and tries again until there is one.
    pub(super) fn open(&mut self, brokers: &Brokers, acks: Acks, pause: Duration) {
        let (brokers, leader) = (brokers.clone(), self.leader.clone());
        let open = ProduceStream::open(brokers, leader, acks, pause, self.backoff);
        self.connection = Connection::Opening(Task::spawn(open));
    }

    /// The stream that was opened.
    pub(super) fn opened(&mut self, stream: ProduceStream) {
        self.progress = BootTime::now();
        self.connection = Connection::Open(stream);
    }

    /// Leaves the stream with all that is unanswered. Returns the pause before another one.
    pub(super) fn close(&mut self) -> Duration {
        self.routes.clear();
        self.connection = Connection::Idle;
        self.backoff.next_pause()
    }

    /// A lane has sent a request.
    pub(super) fn sent(&mut self, request_seq: i64, lane: usize, now: BootTime) {
        if self.routes.is_empty() {
            self.progress = now;
        }
        self.routes.insert(request_seq, lane);
    }

    /// The broker has answered something.
    pub(super) fn heard(&mut self, now: BootTime) {
        self.progress = now;
        self.backoff.reset();
    }

    /// The lane whose request was answered.
    pub(super) fn answered(&mut self, request_seq: i64) -> Option<usize> {
        self.routes.remove(&request_seq)
    }

    /// How long the broker has owed answers.
    pub(super) fn silent_for(&self, now: BootTime) -> Duration {
        match self.routes.is_empty() {
            true => Duration::ZERO,
            false => now.since(self.progress),
        }
    }

    /// Whether its broker cannot be reached, so that another one may lead by now.
    pub(super) fn is_lost(&self, brokers: &Brokers, now: BootTime) -> bool {
        let is_opening = matches!(self.connection, Connection::Opening(_));
        (is_opening || self.silent_for(now) > limits::LEADER_SILENCE)
            && (self.leader.is_some() || brokers.are_several())
    }

    /// The pause before the next stream, once a draining stream has all its answers.
    pub(super) fn drained(&mut self) -> Option<Duration> {
        self.stream()?.drained()
    }

    /// What comes next.
    pub(super) fn poll_news(&mut self, context: &mut Context<'_>) -> Poll<News> {
        match &mut self.connection {
            Connection::Idle => Poll::Pending,
            Connection::Opening(task) => {
                let opened = Pin::new(task).poll(context);
                opened.map(|opened| News::Opened(opened.unwrap_or(Err(Error::Closed))))
            }
            Connection::Open(stream) => stream.poll_event(context).map(News::Event),
        }
    }
}
