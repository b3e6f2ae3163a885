//! `Subscribe`: a fetch that streams records continuously. The records for a message are read only
//! after the connection has taken the previous message, so a stalled client holds the memory of at
//! most two messages.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use futures::Stream;
use futures::future::OptionFuture;
use headwater_broker_service::facade::{Broker, FetchedPartition, Payload, ReadFormat, Route};
use headwater_broker_service::runtime::auth::{Action, Principal};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::{
    CURSOR_BYTES, DRAIN_RECONNECT, FOLLOWER_CHECK_INTERVAL, HEARTBEAT_DEFAULT, HEARTBEAT_MIN,
    REQUEST_PARTITIONS_MAX, RESPONSE_BYTES_DEFAULT,
};
use headwater_broker_service::runtime::memory::{HeldMemory, Reservation};
use headwater_broker_service::runtime::net::CloseHandle;
use headwater_broker_service::storage::partition::read::Position;
use headwater_core::ids::Revision;
use headwater_proto::v1;
use headwater_proto::v1::subscribe_response::Message;
use headwater_record::Offset;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};
use tonic::Status;

use super::cursors::{Cursor, CursorReader, Cursors};
use super::{convert, fetched, status};

struct Subscription {
    broker: Arc<Broker>,
    principal: Principal,
    reader: CursorReader,
    cursors: Cursors,
    /// Topics subscribed to without a partition list. Their new partitions join the subscription.
    topics: Vec<String>,
    topology: watch::Receiver<u64>,
    security: watch::Receiver<Revision>,
    records_remaining: Option<i64>,
    heartbeat_interval: Duration,
    /// The next check that the followers may still serve. `None` if the client has no rack.
    follower_check_at: Option<Instant>,
    /// Whether to skip unreadable records instead of failing.
    skip_unreadable: bool,
    ended: bool,
    _cursor_memory: Reservation,
}

/// Resolves all partitions and positions, then starts streaming.
pub(super) async fn start(
    broker: Arc<Broker>,
    principal: Principal,
    close_handle: CloseHandle,
    held_memory: HeldMemory,
    request: v1::SubscribeRequest,
) -> Result<impl Stream<Item = Result<v1::SubscribeResponse, Status>> + Send, Status> {
    let principal = principal.with_rack(&request.rack);
    let subscription =
        Subscription::open(broker, principal, close_handle, held_memory, request).await?;
    Ok(futures::stream::unfold(
        subscription,
        |mut subscription| async move {
            let message = subscription.next().await?;
            Some((message, subscription))
        },
    ))
}

impl Subscription {
    async fn open(
        broker: Arc<Broker>,
        principal: Principal,
        close_handle: CloseHandle,
        held_memory: HeldMemory,
        request: v1::SubscribeRequest,
    ) -> Result<Subscription, BrokerError> {
        convert::check_count("subscriptions", request.subscriptions.len())?;
        let heartbeat =
            convert::non_negative_or("heartbeat_interval_ms", request.heartbeat_interval_ms, 0)?;
        let heartbeat = match heartbeat {
            0 => HEARTBEAT_DEFAULT,
            ms => Duration::from_millis(ms as u64).max(HEARTBEAT_MIN),
        };
        let bytes_max = broker.limits().subscribe_buffer_bytes;
        let requested =
            convert::non_negative_or("max_bytes", request.max_bytes, RESPONSE_BYTES_DEFAULT)?;
        let format = fetched::read_format(request.encoding, request.accepts_gaps)?;
        let isolation = fetched::isolation(request.isolation)?;
        let records_remaining = match request.max_records {
            0 => None,
            count if count > 0 && format == ReadFormat::Records => Some(count),
            _ => {
                let message = "it counts plain records and must not be negative";
                return Err(BrokerError::invalid("max_records", message));
            }
        };
        let (topology, security) = (broker.watch_topology(), broker.watch_security());
        let mut topics = Vec::new();
        let mut queries = Vec::new();
        for subscription in request.subscriptions {
            let is_whole_topic = subscription.partitions.is_empty();
            if is_whole_topic {
                topics.push(subscription.topic.clone());
            }
            let requested = requested_partitions(&broker, &principal, subscription, &request.rack);
            queries.extend(
                requested?
                    .into_iter()
                    .map(|(route, position)| (route.with_isolation(isolation), position)),
            );
        }
        convert::check_count("subscriptions.partitions", queries.len())?;
        let cursor_memory = broker
            .memory()
            .calls
            .try_take(principal.tenant(), queries.len() * CURSOR_BYTES);
        let _cursor_memory = cursor_memory.ok_or(BrokerError::MemoryFull {
            what: "subscriptions",
        })?;
        let partitions: Vec<_> = queries
            .iter()
            .map(|(partition, _)| partition.clone())
            .collect();
        let mut seen = HashSet::new();
        let mut duplicates = partitions
            .iter()
            .filter(|partition: &&Route| !seen.insert(partition.key()));
        if let Some(partition) = duplicates.next() {
            let (topic, partition) = (partition.topic(), partition.key().index);
            let message = format!("partition {partition} of topic {topic} is named twice");
            return Err(BrokerError::invalid("subscriptions", message));
        }
        let resolved = broker.resolve(queries.into_iter().map(Ok).collect()).await;
        let mut cursors = Cursors::default();
        for (partition, resolved) in partitions.into_iter().zip(resolved) {
            let resolved = resolved?;
            if request.until_latest
                && let Route::Local(local) = &partition
            {
                broker.confirm_end(local).await?;
            }
            let until = request.until_latest.then_some(resolved.bounds.read_end());
            cursors.add(Cursor::new(partition, resolved.offset, until));
        }
        Ok(Subscription {
            reader: CursorReader {
                isolation,
                principal: principal.clone(),
                format,
                bytes_max: requested.min(bytes_max),
                close_handle,
                held_memory,
            },
            topics: if request.until_latest {
                Vec::new()
            } else {
                topics
            },
            ended: false,
            _cursor_memory,
            broker,
            principal,
            cursors,
            topology,
            security,
            records_remaining,
            skip_unreadable: request.skip_unreadable,
            heartbeat_interval: heartbeat,
            follower_check_at: (!request.rack.is_empty()).then(Instant::now),
        })
    }

    /// Returns the next message, or `None` at the end of the stream.
    async fn next(&mut self) -> Option<Result<v1::SubscribeResponse, Status>> {
        if self.ended {
            return None;
        }
        let mut draining = self.broker.draining();
        let heartbeat = tokio::time::sleep(self.heartbeat_interval);
        tokio::pin!(heartbeat);
        loop {
            if *draining.borrow() {
                self.ended = true;
                let reconnect_after_ms = DRAIN_RECONNECT.as_millis() as i64;
                let draining = v1::SubscribeDraining { reconnect_after_ms };
                return Some(message(Message::Draining(draining)));
            }
            if let Err(error) = self.check_followers() {
                return Some(self.fail(error).map_err(|error| status::status(&error)));
            }
            if let Some(data) = self.read().await {
                return Some(data.map_err(|error| status::status(&error)));
            }
            if self.is_done() {
                return None;
            }
            let follower_check = OptionFuture::from(self.follower_check_at.map(sleep_until));
            tokio::select! {
                () = self.cursors.wait_for_data() => {}
                () = &mut heartbeat => {
                    return Some(message(Message::Heartbeat(self.heartbeat_message())));
                }
                _ = self.topology.changed() => self.join_new_partitions(),
                Ok(()) = self.security.changed() => {
                    if let Err(error) = self.reauthorize() {
                        return Some(self.fail(error).map_err(|error| status::status(&error)));
                    }
                }
                Some(()) = follower_check => {}
                _ = draining.changed() => {}
            }
        }
    }

    /// Heartbeats report offsets, so a stream needs its permissions even while it has no records.
    fn reauthorize(&self) -> Result<(), BrokerError> {
        self.broker.check_session(&self.principal)?;
        self.cursors.iter().try_for_each(|cursor| {
            self.broker
                .reauthorize(&self.principal, Action::Read, cursor.partition.key())
        })
    }

    /// A follower that is cut off has no event to report, so this check is periodic.
    fn check_followers(&mut self) -> Result<(), BrokerError> {
        if self.follower_check_at.is_none_or(|at| Instant::now() < at) {
            return Ok(());
        }
        self.follower_check_at = Some(Instant::now() + FOLLOWER_CHECK_INTERVAL);
        let mut cursors = self.cursors.iter();
        cursors.try_for_each(|cursor| self.broker.check_follower_read(&cursor.partition))
    }

    fn is_done(&self) -> bool {
        self.records_remaining == Some(0) || self.cursors.iter().all(Cursor::is_at_end)
    }

    /// Reads from the next partition that has data, round-robin.
    async fn read(&mut self) -> Option<Result<v1::SubscribeResponse, BrokerError>> {
        if self.records_remaining == Some(0) {
            return None;
        }
        loop {
            let cursor_id = self.cursors.next_ready()?;
            let read = self.reader.read(&self.broker, &mut self.cursors, cursor_id);
            if let Some(fetched) = read.await {
                return Some(self.deliver(cursor_id, fetched));
            }
        }
    }

    fn deliver(
        &mut self,
        cursor_id: usize,
        mut fetched: FetchedPartition,
    ) -> Result<v1::SubscribeResponse, BrokerError> {
        let cursor = self.cursors.get_mut(cursor_id);
        if let Err(error) = fetched.result {
            let Some(lost) = error.lost_range().filter(|_| self.skip_unreadable) else {
                return self.fail(error);
            };
            fetched.next_offset = lost.end;
            fetched.result = Err(error);
        }
        if let Ok(Payload::Records(records)) = &mut fetched.result {
            if let Some(end) = cursor.end_offset {
                records.retain(|stored| stored.offset < end);
                fetched.next_offset = fetched.next_offset.min(end);
            }
            if let Some(remaining) = &mut self.records_remaining {
                let keep = usize::try_from(*remaining).unwrap_or(usize::MAX);
                if records.len() > keep {
                    records.truncate(keep);
                    if let Some(last) = records.last() {
                        fetched.next_offset = last.offset.plus(1);
                    }
                }
                *remaining -= records.len() as i64;
            }
        }
        cursor.next_offset = fetched.next_offset;
        let data = fetched::partition_data((&cursor.partition).into(), fetched);
        self.ended = self.is_done();
        message_ok(Message::Data(data))
    }

    /// Ends the stream because a partition cannot be read. The status names the partition and the
    /// cause.
    fn fail(&mut self, error: BrokerError) -> Result<v1::SubscribeResponse, BrokerError> {
        self.ended = true;
        self.broker.observe_error(&error);
        Err(error)
    }

    fn join_new_partitions(&mut self) {
        let mut partition_counts: HashMap<Arc<str>, usize> = HashMap::new();
        for cursor in self.cursors.iter() {
            *partition_counts
                .entry(cursor.partition.topic().clone())
                .or_default() += 1;
        }
        for topic in &self.topics {
            let Ok(partitions) =
                self.broker
                    .authorized_routes(&self.principal, Action::Read, topic)
            else {
                continue;
            };
            let count = partitions
                .first()
                .and_then(|first| partition_counts.get(first.topic()))
                .copied();
            let added = partitions.into_iter().skip(count.unwrap_or_default());
            let capacity = REQUEST_PARTITIONS_MAX.saturating_sub(self.cursors.iter().len());
            for partition in added.take(capacity) {
                let partition = partition.with_isolation(self.reader.isolation);
                self.cursors.add(Cursor::new(partition, Offset::ZERO, None));
            }
        }
    }

    fn heartbeat_message(&self) -> v1::SubscribeHeartbeat {
        v1::SubscribeHeartbeat {
            partitions: self.cursors.iter().map(Cursor::position_report).collect(),
            quorum_lost: self.broker.has_lost_quorum(),
        }
    }
}

fn requested_partitions(
    broker: &Broker,
    principal: &Principal,
    subscription: v1::Subscription,
    rack: &str,
) -> Result<Vec<(Route, Position)>, BrokerError> {
    let start = match subscription.start {
        None => Position::Earliest,
        start => convert::position(start)?,
    };
    if subscription.partitions.is_empty() {
        let partitions = broker.authorized_routes(principal, Action::Read, &subscription.topic)?;
        if let Some(first) = partitions.first() {
            first.check_topic(&subscription.topic_id)?;
        }
        return Ok(partitions
            .into_iter()
            .map(|partition| (partition, start))
            .collect());
    }
    let parse_entry = |requested: v1::PartitionPosition| {
        let position = match requested.position {
            None => start,
            position => convert::position(position)?,
        };
        // Only the leader resolves other positions, because a follower may lag.
        let rack = match position {
            Position::Offset(_) => rack,
            _ => "",
        };
        let (topic, index) = (&subscription.topic, requested.partition);
        let partition = broker.authorized_read_route(principal, topic, index, rack)?;
        partition.check_topic(&subscription.topic_id)?;
        Ok((partition, position))
    };
    subscription
        .partitions
        .into_iter()
        .map(parse_entry)
        .collect()
}

fn message(message: Message) -> Result<v1::SubscribeResponse, Status> {
    Ok(v1::SubscribeResponse {
        message: Some(message),
    })
}

fn message_ok(message: Message) -> Result<v1::SubscribeResponse, BrokerError> {
    Ok(v1::SubscribeResponse {
        message: Some(message),
    })
}
