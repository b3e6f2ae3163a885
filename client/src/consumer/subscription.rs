//! One subscription stream of a consumer. It opens at the current positions and reopens when it
//! ends.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use headwater_proto::framing::Receiving;
use headwater_proto::v1;
use headwater_proto::v1::subscribe_response::Message;
use tokio::time::{Instant, sleep_until, timeout, timeout_at};

use super::partition::PartitionCursor;
use crate::admin::Admin;
use crate::backoff::Backoff;
use crate::brokers::{Brokers, Leader, leaders};
use crate::error::Error;
use crate::limits;
use crate::task::{Task, await_if_some};
use crate::transport::Transport;
use crate::types::Metadata;
use crate::wire::{partition_number, wire_offset};

/// Path of the gRPC method.
const SUBSCRIBE_PATH: &str = "/headwater.v1.ConsumerService/Subscribe";

/// Maximum interval between the broker's heartbeats.
const HEARTBEAT_INTERVAL_MAX: Duration = Duration::from_secs(5);

/// Maximum heartbeat interval if the cluster has several brokers. It is shorter because a silent
/// stream triggers a leader lookup.
const MULTI_BROKER_HEARTBEAT_INTERVAL_MAX: Duration = Duration::from_secs(1);

/// Number of missed heartbeats after which the broker is presumed dead.
const MISSED_HEARTBEATS_MAX: u32 = 3;

/// An event from a subscription.
#[derive(Debug)]
pub(super) enum Event {
    /// Records of one partition, or its error.
    Data(Box<v1::PartitionData>),
    /// A heartbeat with every partition's offsets.
    Heartbeat(Vec<v1::PartitionData>),
    /// Fresh metadata that shows a leader change. It was looked up because the stream failed or
    /// fell silent.
    Leaders(Box<Metadata>),
}

/// Settings shared by all streams of a consumer.
#[derive(Clone, Debug)]
pub(super) struct StreamSettings {
    pub(super) brokers: Brokers,
    pub(super) admin: Admin,
    pub(super) backoff: Backoff,
    pub(super) request_timeout: Duration,
    pub(super) message_bytes_max: u32,
    pub(super) until_latest: bool,
}

/// A stream from one broker, opened on demand.
#[derive(Debug)]
pub(super) struct Subscription {
    settings: StreamSettings,
    /// The leader or nearest follower of the stream's partitions.
    broker: Leader,
    stream: Option<(Transport, ResponseStream)>,
    /// The task that is opening the stream. A spawned task keeps running if the caller cancels its
    /// future.
    opening: Option<Task<Result<OpenOutcome, Error>>>,
    backoff: Backoff,
    /// The earliest time to open the next stream. It is stored as a deadline so that the backoff
    /// does not restart if the caller cancels its future.
    open_at: Instant,
    /// The deadline for this stream's next message. It keeps running while the consumer is busy
    /// with data from other streams.
    response_deadline: Instant,
    /// The time to look up the leaders if the stream stays silent.
    leader_check_at: Instant,
    /// The leader lookup in progress. It is a spawned task so that it keeps running if the caller
    /// cancels its future.
    leader_check: Option<Task<Result<Option<Metadata>, Error>>>,
    /// The broker is unreachable or no longer the leader, so the leaders must be looked up.
    needs_leader_lookup: bool,
}

type ResponseStream = Receiving<v1::SubscribeResponse>;

/// The result of opening a stream.
#[derive(Debug)]
enum OpenOutcome {
    Stream(Transport, ResponseStream),
    /// No stream was opened, because the leaders have changed.
    Leaders(Metadata),
}

impl Subscription {
    pub(super) fn new(settings: StreamSettings, broker: Leader) -> Subscription {
        let now = Instant::now();
        Subscription {
            backoff: settings.backoff,
            settings,
            broker,
            stream: None,
            opening: None,
            open_at: now,
            response_deadline: now,
            leader_check_at: now,
            leader_check: None,
            needs_leader_lookup: false,
        }
    }

    pub(super) fn broker(&self) -> &Leader {
        &self.broker
    }

    /// Closes the stream. It reopens immediately at the current positions.
    pub(super) fn restart(&mut self) {
        self.stream = None;
        self.opening = None;
    }

    /// Closes the stream, possibly after a failure. It reopens after a backoff.
    pub(super) fn close(&mut self, error: Option<&Error>) {
        self.stream = None;
        let mut delay = self.backoff.next_delay();
        let suggests_leader_change = |error: &Error| {
            error
                .broker()
                .is_none_or(|broker| broker.reason == "NOT_LEADER")
        };
        let leader_may_change =
            self.broker.is_some() || self.settings.brokers.has_multiple_brokers();
        self.needs_leader_lookup = leader_may_change && error.is_some_and(suggests_leader_change);
        if self.needs_leader_lookup {
            delay = delay.min(limits::LEADER_LOOKUP_INTERVAL);
        }
        self.open_at = Instant::now() + delay;
    }

    /// Reopens the stream without backoff. Used once the failed partition has been excluded, so
    /// that the error will not recur.
    pub(super) fn skip_backoff(&mut self) {
        self.open_at = Instant::now();
    }

    /// Returns the next event, or `None` if the stream has ended and must be reopened. Cancel-safe.
    ///
    /// # Errors
    ///
    /// Returns the error that ended the stream. The next call reopens it.
    pub(super) async fn next_event(
        &mut self,
        cursors: &[PartitionCursor],
    ) -> Result<Option<Event>, Error> {
        let event = self.try_next(cursors).await;
        if let Err(error) = &event {
            self.close(Some(error));
        }
        event
    }

    async fn try_next(&mut self, cursors: &[PartitionCursor]) -> Result<Option<Event>, Error> {
        if self.stream.is_none() {
            match self.open(cursors).await? {
                OpenOutcome::Stream(transport, responses) => {
                    self.stream = Some((transport, responses))
                }
                OpenOutcome::Leaders(metadata) => {
                    self.needs_leader_lookup = false;
                    return Ok(Some(Event::Leaders(Box::new(metadata))));
                }
            }
            self.reset_deadlines();
        }
        if self.broker.is_none() {
            self.response_deadline = Instant::now() + self.settings.request_timeout;
        }
        let message = loop {
            let (transport, responses) = self.stream.as_mut().expect("it was opened above");
            let brokers = &self.settings.brokers;
            let may_check_leader = self.leader_check.is_none() && brokers.has_multiple_brokers();
            tokio::select! {
                biased;
                () = brokers.direct_route_ready(transport, self.broker.as_deref()) => {
                    self.restart();
                    return Ok(None);
                }
                response = timeout_at(self.response_deadline, responses.message()) => match response {
                    Ok(response) => break response.map_err(|status| transport.error(status))?,
                    Err(_elapsed) => return Err(transport.timeout_error()),
                },
                () = sleep_until(self.leader_check_at), if may_check_leader => {
                    // A silent follower is not worth waiting for, because the leader can serve.
                    if cursors.iter().any(|it| it.is_read_from_follower(&self.broker)) {
                        return Err(transport.timeout_error());
                    }
                    self.leader_check = Some(Task::spawn(self.find_new_leaders(cursors)));
                }
                lookup_result = await_if_some(&mut self.leader_check) => {
                    self.leader_check = None;
                    self.leader_check_at = Instant::now() + limits::METADATA_HEDGE_DELAY;
                    if let Some(Ok(Some(metadata))) = lookup_result {
                        return Ok(Some(Event::Leaders(Box::new(metadata))));
                    }
                }
            }
        };
        match message.as_ref().and_then(|it| it.message.as_ref()) {
            // A broker that has lost the quorum may no longer be the leader without knowing it. Its
            // heartbeat shows that the connection is alive, but the leaders must be looked up now.
            Some(Message::Heartbeat(heartbeat)) if heartbeat.quorum_lost => {
                self.response_deadline = Instant::now() + self.settings.request_timeout;
                self.leader_check_at = Instant::now();
            }
            _ => self.reset_deadlines(),
        }
        let Some(message) = message else {
            self.close(None);
            return Ok(None);
        };
        self.backoff.reset();
        match message.message {
            Some(Message::Data(data)) => Ok(Some(Event::Data(Box::new(data)))),
            Some(Message::Heartbeat(heartbeat)) => Ok(Some(Event::Heartbeat(heartbeat.partitions))),
            Some(Message::Draining(draining)) => {
                tracing::info!("the broker is shutting down; reconnecting");
                self.stream = None;
                let delay_ms = u64::try_from(draining.reconnect_after_ms).unwrap_or(0);
                self.open_at = Instant::now() + Duration::from_millis(delay_ms);
                Ok(None)
            }
            None => Err(Error::protocol(
                "the subscription stream contains an empty message",
            )),
        }
    }

    /// Resets the response deadline and the leader check time after any message. On a healthy
    /// stream, the next heartbeat arrives before either of them.
    fn reset_deadlines(&mut self) {
        let now = Instant::now();
        self.response_deadline = now + self.settings.request_timeout;
        self.leader_check_at = now + limits::LEADER_SUSPECT_AFTER;
        self.leader_check = None;
    }

    async fn open(&mut self, cursors: &[PartitionCursor]) -> Result<OpenOutcome, Error> {
        if self.opening.is_none() {
            sleep_until(self.open_at).await;
            let request = self.build_request(cursors);
            let lookup = self
                .needs_leader_lookup
                .then(|| self.find_new_leaders(cursors));
            let (brokers, leader) = (self.settings.brokers.clone(), self.broker.clone());
            self.opening = Some(Task::spawn(async move {
                if let Some(lookup) = lookup
                    && let Some(metadata) = lookup.await?
                {
                    return Ok(OpenOutcome::Leaders(metadata));
                }
                subscribe(&brokers, leader.as_deref(), request).await
            }));
        }
        let opening = self
            .opening
            .as_mut()
            .expect("the opening task was spawned above");
        let opened = opening.await;
        self.opening = None;
        opened.unwrap_or(Err(Error::Closed))
    }

    /// Looks up the leaders of this stream's partitions. Returns the metadata if any has changed.
    fn find_new_leaders(
        &self,
        cursors: &[PartitionCursor],
    ) -> impl Future<Output = Result<Option<Metadata>, Error>> + Send + use<> {
        let admin = self.settings.admin.clone();
        let mut known: BTreeMap<Arc<str>, Vec<(u32, Leader)>> = BTreeMap::new();
        for cursor in self.included(cursors) {
            let partitions = known.entry(Arc::clone(&cursor.full_name)).or_default();
            partitions.push((cursor.partition, cursor.leader.clone()));
        }
        async move {
            let topics: Vec<&str> = known.keys().map(|it| &**it).collect();
            let metadata = admin.metadata(&topics).await?;
            let is_moved = metadata.topics.iter().any(|topic| {
                let leaders = leaders(&metadata.brokers, topic);
                let mut partitions = known.get(&*topic.name).into_iter().flatten();
                partitions.any(|(index, leader)| leaders.get(*index as usize) != Some(leader))
            });
            Ok(is_moved.then_some(metadata))
        }
    }

    fn included<'a>(
        &'a self,
        cursors: &'a [PartitionCursor],
    ) -> impl Iterator<Item = &'a PartitionCursor> {
        cursors
            .iter()
            .filter(|it| it.is_subscribed() && *it.broker() == self.broker)
    }

    fn build_request(&self, cursors: &[PartitionCursor]) -> v1::SubscribeRequest {
        let mut subscriptions: Vec<v1::Subscription> = Vec::new();
        for cursor in self.included(cursors) {
            let offset = v1::position::Position::Offset(wire_offset(cursor.position));
            let start = v1::PartitionPosition {
                partition: partition_number(cursor.partition),
                position: Some(v1::Position {
                    position: Some(offset),
                }),
            };
            match subscriptions.last_mut() {
                Some(last) if *last.topic == *cursor.full_name => last.partitions.push(start),
                _ => subscriptions.push(v1::Subscription {
                    topic: cursor.full_name.to_string(),
                    topic_id: cursor.topic_id.to_string(),
                    start: None,
                    partitions: vec![start],
                }),
            }
        }
        let heartbeat_max = if self.settings.brokers.has_multiple_brokers() {
            MULTI_BROKER_HEARTBEAT_INTERVAL_MAX
        } else {
            HEARTBEAT_INTERVAL_MAX
        };
        let heartbeat = heartbeat_max.min(self.settings.request_timeout / MISSED_HEARTBEATS_MAX);
        let rack = self.settings.brokers.config().rack.as_ref();
        let has_followers = cursors
            .iter()
            .any(|it| it.is_read_from_follower(&self.broker));
        v1::SubscribeRequest {
            subscriptions,
            heartbeat_interval_ms: heartbeat.as_millis() as i32,
            until_latest: self.settings.until_latest,
            encoding: v1::Encoding::Batches.into(),
            accepts_gaps: true,
            isolation: self.settings.brokers.config().isolation(),
            rack: rack.filter(|_| has_followers).cloned().unwrap_or_default(),
            max_bytes: i32::try_from(self.settings.message_bytes_max).unwrap_or(i32::MAX),
            ..v1::SubscribeRequest::default()
        }
    }
}

/// Opens a stream from a leader or a follower.
async fn subscribe(
    brokers: &Brokers,
    leader: Option<&str>,
    request: v1::SubscribeRequest,
) -> Result<OpenOutcome, Error> {
    let transport = brokers.leader_transport(leader).await;
    let request = futures::stream::iter([request]);
    let opening = transport.open_with_timeout(transport.stream(SUBSCRIBE_PATH, request));
    // With several brokers, wait for an unresponsive leader only about as long as a failover takes,
    // so that a new leader is found promptly.
    let responses = match leader {
        None if !brokers.has_multiple_brokers() => opening.await?,
        _ => match timeout(limits::LEADER_SUSPECT_AFTER, opening).await {
            Ok(opened) => opened?,
            Err(_elapsed) => return Err(transport.timeout_error()),
        },
    };
    Ok(OpenOutcome::Stream(transport, responses))
}
