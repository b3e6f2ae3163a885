//! A consumer's streams: one from each broker that leads some of its partitions.

use std::collections::BTreeSet;

use futures::future::select_all;
use headwater_proto::v1;

use super::partition::Reading;
use super::subscription::{Event, Settings, Subscription};
use crate::brokers::Leader;
use crate::error::Error;

/// One stream per leader, opened on demand.
#[derive(Debug)]
pub(super) struct Streams {
    settings: Settings,
    /// Polled round-robin: the stream that yielded last is at the end.
    streams: Vec<Subscription>,
    /// Whether `streams` matches the current set of leaders.
    is_planned: bool,
    /// A response that was only partly decoded.
    again: Option<v1::PartitionData>,
}

impl Streams {
    pub(super) fn new(settings: Settings) -> Streams {
        Streams {
            settings,
            streams: Vec::new(),
            is_planned: false,
            again: None,
        }
    }

    /// Closes all streams. They reopen immediately at the current positions.
    pub(super) fn restart(&mut self) {
        self.streams.iter_mut().for_each(Subscription::restart);
        self.again = None;
        self.is_planned = false;
    }

    /// Restarts one leader's stream, so that it picks up another partition.
    pub(super) fn restart_from(&mut self, leader: &Leader) {
        let streams = self.streams.iter_mut();
        streams
            .filter(|stream| stream.leader() == leader)
            .for_each(Subscription::restart);
        self.is_planned = false;
    }

    /// Queues a response to be returned again before any other event.
    pub(super) fn bring_again(&mut self, data: v1::PartitionData) {
        self.again = Some(data);
    }

    /// Closes the stream that yielded last, after a failure. It reopens after a backoff.
    pub(super) fn end(&mut self, error: &Error) {
        self.is_planned = false;
        if let Some(last) = self.streams.last_mut() {
            last.end(Some(error));
        }
    }

    /// Reopens the streams without backoff, because they no longer include the failed partition.
    pub(super) fn skip_pause(&mut self) {
        self.streams.iter_mut().for_each(Subscription::skip_pause);
    }

    /// Returns the next event, or `None` if a stream has ended and must be reopened. Cancel-safe.
    ///
    /// # Errors
    ///
    /// Returns the error that ended a stream. The next call reopens it.
    pub(super) async fn next(&mut self, readings: &[Reading]) -> Result<Option<Event>, Error> {
        if let Some(data) = self.again.take() {
            return Ok(Some(Event::Data(Box::new(data))));
        }
        if !self.is_planned {
            self.plan(readings);
        }
        let (event, index) = match self.streams.as_mut_slice() {
            [only] => (only.next(readings).await, 0),
            streams => {
                let nexts = streams.iter_mut().map(|it| Box::pin(it.next(readings)));
                let (event, index, _) = select_all(nexts).await;
                (event, index)
            }
        };
        self.streams.rotate_left(index + 1);
        self.is_planned = matches!(event, Ok(Some(_)));
        event
    }

    fn plan(&mut self, readings: &[Reading]) {
        let asked_for = readings.iter().filter(|reading| reading.is_asked_for());
        let mut leaders: BTreeSet<_> = asked_for.map(|reading| &reading.leader).collect();
        self.streams
            .retain(|stream| leaders.remove(stream.leader()));
        let new = leaders.into_iter().cloned();
        let new = new.map(|leader| Subscription::new(self.settings.clone(), leader));
        self.streams.extend(new);
        self.is_planned = true;
    }
}
