//! The task that serves one queue's fetches on this broker.

mod jobs;

use std::collections::VecDeque;
use std::pin::pin;
use std::sync::Arc;

use futures::StreamExt as _;
use futures::future::{BoxFuture, OptionFuture};
use futures::stream::FuturesUnordered;
use headwater_core::group::Rejection;
use headwater_core::ids::TopicId;
use headwater_core::metadata::{Image, QueueSettings};
use headwater_core::names::GroupKey;
use headwater_core::reason::ErrorClass;
use headwater_log::PartitionKey;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::time::{Instant, sleep_until};

use self::jobs::Completion;
use super::cursor::{Cursor, Cursors, State};
use super::pending::PendingFetch;
use super::watches::Watches;
use crate::facade::Broker;
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{
    FAILOVER_RETRY_INTERVAL, QUEUE_IDLE_TIME, QUEUE_READ_WAIT, QUEUE_REFRESH_INTERVAL,
};

/// Upper bound on the memory of a cursor, including its entries in the watches but not its buffers.
const CURSOR_BYTES: usize = 1024;

pub(super) enum Message {
    Fetch(Box<PendingFetch>),
    /// A fetch was interrupted. This message only wakes the dispatcher, which then responds to that
    /// fetch in its next step.
    Interrupted,
    Released,
    QueueChanged,
}

pub(super) struct Dispatcher {
    broker: Arc<Broker>,
    group: GroupKey,
    /// The version of the metadata from which `settings` were read.
    image: Arc<Image>,
    settings: QueueSettings,
    topics: Vec<TopicId>,
    /// The running request for the queue's topics, if any. It also detects that the queue was
    /// deleted.
    refresh: Option<BoxFuture<'static, Result<Vec<TopicId>, BrokerError>>>,
    refresh_at: Instant,
    status: Status,
    cursors: Cursors,
    /// Whether a fetch that reads all of the queue's partitions has arrived since the last refresh.
    /// That fetch has marked every cursor as used, so later fetches need not mark them again.
    uses_all_partitions: bool,
    /// The fetches that wait for records, oldest first. A fetch is taken out of this list while it
    /// acquires records.
    waiting: VecDeque<Box<PendingFetch>>,
    jobs: FuturesUnordered<BoxFuture<'static, Completion>>,
    watches: Watches,
    used_at: Instant,
    /// The time at which the current step began.
    now: Instant,
    wake_at: Instant,
}

/// The dispatcher starts jobs only while it is `Serving`. It enters that state once it has loaded
/// the queue's topics.
enum Status {
    Loading,
    Serving,
    NoCoordinator,
    Failed(BrokerError),
}

impl Dispatcher {
    pub(super) fn new(broker: Arc<Broker>, group: GroupKey) -> Dispatcher {
        let image = broker.image();
        let now = Instant::now();
        Dispatcher {
            settings: image.group_settings(&group).queue(),
            broker,
            group,
            image,
            topics: Vec::new(),
            refresh: None,
            refresh_at: now,
            status: Status::Loading,
            cursors: Cursors::new(),
            uses_all_partitions: false,
            waiting: VecDeque::new(),
            jobs: FuturesUnordered::new(),
            watches: Watches::default(),
            used_at: now,
            now,
            wake_at: now,
        }
    }

    /// Returns once the queue is unused or missing.
    pub(super) async fn run(mut self, messages: &mut UnboundedReceiver<Message>) {
        let mut timer = pin!(sleep_until(self.now));
        while self.now < self.used_at + QUEUE_IDLE_TIME || !self.jobs.is_empty() {
            self.now = Instant::now();
            for _ in 0..messages.len() {
                messages
                    .try_recv()
                    .into_iter()
                    .for_each(|it| self.on_message(it));
            }
            self.step();
            if self.wake_at < timer.deadline() || timer.is_elapsed() {
                timer.as_mut().reset(self.wake_at);
            }
            tokio::select! {
                Some(message) = messages.recv() => self.on_message(message),
                Some(completion) = self.jobs.next() => self.on_completion(completion),
                Some(topics) = OptionFuture::from(self.refresh.as_mut()) => self.on_refresh(topics),
                result = self.watches.wait(&mut self.cursors) => if result.is_err() {
                    self.on_coordinator_error();
                },
                () = &mut timer => {}
            }
            if let Status::Failed(error) = &self.status {
                for mut fetch in self.waiting {
                    fetch.fail(error.duplicate());
                    fetch.respond();
                }
                return;
            }
            if !self.waiting.is_empty() {
                self.used_at = self.now;
            }
        }
    }

    fn step(&mut self) {
        self.observe_image();
        if self.now >= self.refresh_at {
            self.start_refresh();
        }
        self.wake_at = self.refresh_at;
        let is_serving = matches!(self.status, Status::Serving);
        if is_serving && !self.waiting.is_empty() {
            self.start_jobs();
        }
        self.respond();
        if is_serving
            && !self.waiting.is_empty()
            && let Some(time) =
                self.watches
                    .update(&self.broker, &self.group, &self.cursors, self.now)
        {
            self.wake_at = self.wake_at.min(time);
        }
    }

    fn observe_image(&mut self) {
        let image = self.broker.image();
        if Arc::ptr_eq(&image, &self.image) {
            return;
        }
        let settings = image.group_settings(&self.group).queue();
        if settings != self.settings {
            // Buffers and watches depend on the isolation level, which may have changed.
            self.cursors.values_mut().for_each(Cursor::drop_buffers);
            self.watches = Watches::default();
        }
        self.cursors.values_mut().for_each(Cursor::recheck);
        self.image = image;
        self.settings = settings;
        self.uses_all_partitions = false;
    }

    fn on_message(&mut self, message: Message) {
        match message {
            Message::Fetch(mut fetch) => {
                self.used_at = self.now;
                self.observe_image();
                // The fetch names a topic that the queue does not have, as far as this dispatcher
                // knows. The client's heartbeat may just have added it, so refresh the topics now.
                if !self.admit(&mut fetch)
                    && self.refresh.is_none()
                    && matches!(self.status, Status::Serving)
                {
                    self.refresh_at = self.now;
                }
                self.waiting.push_back(fetch);
            }
            Message::Interrupted => {}
            Message::Released => self.cursors.values_mut().for_each(Cursor::forget_position),
            Message::QueueChanged => {
                self.status = Status::Loading;
                self.refresh = None;
                self.refresh_at = self.now;
            }
        }
    }

    /// Validates a fetch and creates its cursors. Returns whether all topics of the fetch belong to
    /// the queue.
    fn admit(&mut self, fetch: &mut PendingFetch) -> bool {
        let is_serving = matches!(self.status, Status::Serving);
        fetch.validate(if is_serving { &self.topics } else { &[] }, self.now);
        let mark_used = |key: PartitionKey| {
            let memory = || {
                self.broker
                    .memory
                    .calls
                    .charge(fetch.principal.tenant(), CURSOR_BYTES)
            };
            self.cursors
                .entry(key)
                .or_insert_with(|| Cursor::new(self.now, memory()))
                .used_at = self.now;
        };
        if let Some(partitions) = &fetch.request.partitions {
            let is_in_queue =
                |key: &PartitionKey| self.topics.binary_search(&TopicId(key.topic)).is_ok();
            partitions
                .iter()
                .copied()
                .filter(is_in_queue)
                .for_each(mark_used);
            return partitions.iter().all(is_in_queue);
        }
        if fetch.is_open() && !std::mem::replace(&mut self.uses_all_partitions, true) {
            let topics = self
                .topics
                .iter()
                .filter_map(|id| self.image.topic_by_id(*id));
            topics
                .flat_map(|it| it.keyed_partitions())
                .map(|(key, _)| key)
                .for_each(mark_used);
        }
        true
    }

    fn start_refresh(&mut self) {
        self.refresh_at = self.now + QUEUE_REFRESH_INTERVAL;
        self.cursors
            .values_mut()
            .for_each(|it| it.expire_buffers(self.now));
        let broker = self.broker.clone();
        let group = self.group.clone();
        let known = self.topics.clone();
        self.refresh.get_or_insert(Box::pin(async move {
            let mut topics = broker.request_queue_topics(&group).await?;
            topics.sort_unstable();
            if topics != known {
                // Catch up with the metadata. This broker must know the new topics, and also any
                // change of the queue's isolation level that was made before the topics were added.
                broker.confirm_image().await?;
            }
            Ok(topics)
        }));
    }

    fn on_refresh(&mut self, topics: Result<Vec<TopicId>, BrokerError>) {
        self.refresh = None;
        self.topics = match topics {
            Ok(topics) => topics,
            Err(error) if error.reason().class() == ErrorClass::Unavailable => {
                return self.on_coordinator_error();
            }
            Err(error) => {
                self.status = Status::Failed(error);
                return;
            }
        };
        if !matches!(
            std::mem::replace(&mut self.status, Status::Serving),
            Status::Serving
        ) {
            self.cursors.values_mut().for_each(Cursor::forget_position);
        }
        self.observe_image();
        self.uses_all_partitions = false;
        let mut waiting = std::mem::take(&mut self.waiting);
        for fetch in &mut waiting {
            self.admit(fetch);
        }
        self.waiting = waiting;
        self.cursors.retain(|key, cursor| {
            let is_used = self.now < cursor.used_at + QUEUE_IDLE_TIME
                && self.topics.binary_search(&TopicId(key.topic)).is_ok();
            is_used || matches!(cursor.state, State::Busy(..))
        });
    }

    fn on_coordinator_error(&mut self) {
        self.status = Status::NoCoordinator;
        self.refresh_at = self
            .refresh_at
            .min(Instant::now() + FAILOVER_RETRY_INTERVAL);
    }

    /// Responds to the fetches that have nothing left to wait for.
    fn respond(&mut self) {
        let mut index = 0;
        while let Some(fetch) = self.waiting.get(index) {
            if let Some(time) = self.wait_end(fetch) {
                self.wake_at = self.wake_at.min(time);
            } else if fetch.needs_recheck && fetch.is_open() && self.now < fetch.final_deadline {
                for (_, cursor) in self
                    .cursors
                    .iter_mut()
                    .filter(|(key, cursor)| cursor.is_idle() && fetch.includes(**key))
                {
                    cursor.bounds = None;
                    cursor.forget_position();
                }
                self.waiting[index].needs_recheck = false;
                self.wake_at = self.now;
            } else if let Some(fetch) = self.waiting.remove(index) {
                self.finish(*fetch);
                continue;
            }
            index += 1;
        }
    }

    /// Returns the time until which the fetch waits, or `None` if it has nothing to wait for.
    fn wait_end(&self, fetch: &PendingFetch) -> Option<Instant> {
        if !fetch.is_open() || self.now >= fetch.final_deadline {
            return None;
        }
        if self.now < fetch.deadline {
            return Some(fetch.deadline);
        }
        let may_have_records = |(key, cursor): (&PartitionKey, &Cursor)| match &cursor.state {
            State::Unchecked => fetch.includes(*key),
            State::Busy(_, since) => self.now < *since + QUEUE_READ_WAIT && fetch.includes(*key),
            State::Readable(leader, from) => fetch.accepts(*key, leader.epoch, *from),
            State::AtEnd(..) | State::Blocked | State::Backoff(_) => false,
        };
        let is_pending =
            !matches!(self.status, Status::Serving) || self.cursors.iter().any(may_have_records);
        is_pending.then_some(fetch.final_deadline)
    }

    fn finish(&self, mut fetch: PendingFetch) {
        if fetch.acquired.records == 0 {
            fetch.acquired.response.lock_duration_ms = self.settings.lock_duration_ms;
            fetch.acquired.response.has_no_topics =
                matches!(self.status, Status::Serving) && self.topics.is_empty();
            if matches!(self.status, Status::NoCoordinator)
                && !fetch.request.interrupt.is_cancelled()
            {
                fetch.fail(Rejection::NotCoordinator.into());
            }
        }
        for (key, cursor) in &self.cursors {
            if let Some(error) = cursor.error.as_ref().filter(|_| fetch.includes(*key)) {
                fetch
                    .acquired
                    .response
                    .errors
                    .push((*key, error.duplicate()));
            }
        }
        fetch.respond();
    }
}
