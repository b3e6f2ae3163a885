//! A consumer's streams: one from each broker that serves some of its partitions.

use std::collections::BTreeSet;

use futures::future::select_all;
use headwater_proto::v1;

use super::partition::PartitionCursor;
use super::subscription::{Event, StreamSettings, Subscription};
use crate::brokers::Leader;
use crate::error::Error;

/// One stream per broker, opened on demand.
#[derive(Debug)]
pub(super) struct Streams {
    settings: StreamSettings,
    /// Polled round-robin: the stream that most recently yielded an event is moved to the end.
    streams: Vec<Subscription>,
    /// Whether `streams` matches the current set of brokers.
    is_reconciled: bool,
    /// A response that was only partly decoded.
    leftover: Option<v1::PartitionData>,
}

impl Streams {
    pub(super) fn new(settings: StreamSettings) -> Streams {
        Streams {
            settings,
            streams: Vec::new(),
            is_reconciled: false,
            leftover: None,
        }
    }

    pub(super) fn until_latest(&self) -> bool {
        self.settings.until_latest
    }

    /// Replaces the streams with ones that do not end at the high watermark.
    pub(super) fn follow(&mut self) {
        self.settings.until_latest = false;
        *self = Streams::new(self.settings.clone());
    }

    /// Closes all streams. They reopen immediately at the current positions.
    pub(super) fn restart(&mut self) {
        self.streams.iter_mut().for_each(Subscription::restart);
        self.leftover = None;
        self.is_reconciled = false;
    }

    /// Restarts the stream from `leader`, so that it includes a partition that has moved to that
    /// leader.
    pub(super) fn restart_leader(&mut self, leader: &Leader) {
        self.streams
            .iter_mut()
            .filter(|stream| stream.broker() == leader)
            .for_each(Subscription::restart);
        self.is_reconciled = false;
    }

    /// Queues a response to be returned again before any other event.
    pub(super) fn push_back(&mut self, data: v1::PartitionData) {
        self.leftover = Some(data);
    }

    /// Closes the stream that yielded the most recent event, because that event reported `error`.
    /// The stream reopens after a backoff.
    pub(super) fn close_last_stream(&mut self, error: &Error) {
        self.is_reconciled = false;
        if let Some(last) = self.streams.last_mut() {
            last.close(Some(error));
        }
    }

    /// The address of the stream that yielded the most recent event or error.
    pub(super) fn last_broker(&self) -> Option<&Leader> {
        self.streams.last().map(Subscription::broker)
    }

    /// Reopens the streams without backoff. Used once the failed partition has been excluded, so
    /// that the error will not recur.
    pub(super) fn skip_backoff(&mut self) {
        self.streams.iter_mut().for_each(Subscription::skip_backoff);
    }

    /// Returns the next event, or `None` if a stream has ended and must be reopened. Cancel-safe.
    ///
    /// # Errors
    ///
    /// Returns the error that ended a stream. The next call reopens it.
    pub(super) async fn next_event(
        &mut self,
        cursors: &[PartitionCursor],
    ) -> Result<Option<Event>, Error> {
        if let Some(data) = self.leftover.take() {
            return Ok(Some(Event::Data(Box::new(data))));
        }
        if !self.is_reconciled {
            self.reconcile(cursors);
        }
        let (event, index) = match self.streams.as_mut_slice() {
            [only] => (only.next_event(cursors).await, 0),
            streams => {
                let nexts = streams
                    .iter_mut()
                    .map(|it| Box::pin(it.next_event(cursors)));
                let (event, index, _) = select_all(nexts).await;
                (event, index)
            }
        };
        self.streams.rotate_left(index + 1);
        self.is_reconciled = matches!(event, Ok(Some(_)));
        event
    }

    fn reconcile(&mut self, cursors: &[PartitionCursor]) {
        let subscribed = cursors.iter().filter(|cursor| cursor.is_subscribed());
        let mut brokers: BTreeSet<_> = subscribed.map(PartitionCursor::broker).collect();
        self.streams
            .retain(|stream| brokers.remove(stream.broker()));
        let new = brokers.into_iter().cloned();
        let new = new.map(|broker| Subscription::new(self.settings.clone(), broker));
        self.streams.extend(new);
        self.is_reconciled = true;
    }
}
