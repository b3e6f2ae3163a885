//! Performs the steps of a [`PollCall`], and reads the records for its response.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use headwater_boxed::boxed;
use headwater_core::group::poll::{PollCall, PollCursor, PollStep, Start};
use headwater_core::group::{Join, Rejection, Request};
use headwater_core::ids::TopicId;
use headwater_core::names::GroupKey;
use headwater_core::reason::{ErrorClass, Reason};
use headwater_core::security::QuotaKind;
use headwater_log::PartitionKey;
use headwater_record::Offset;
use tokio::time::{Instant, sleep};

use crate::facade::failover::FailoverWait;
use crate::facade::{
    Broker, FetchEntry, FetchRequest, FetchedPartition, Payload, ReadFormat, Route,
};
use crate::peer::forward::ASSIGNMENT_POLL_INTERVAL;
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{LEADER_POLL_INTERVAL, POLL_READ_BYTES_MIN, POLL_WARNINGS_MAX};
use crate::runtime::memory::ResponseMemory;
use crate::runtime::net::CloseHandle;
use crate::storage::partition::read::{Isolation, Position};

/// The stored size of a record beyond its key, value and headers, roughly.
const RECORD_OVERHEAD_BYTES: usize = 32;

/// A call of `Poll`. The API's `PollRequest` message describes the fields.
pub struct PollRequest {
    pub group: GroupKey,
    pub join: Join,
    pub cursor: Bytes,
    pub is_leaving: bool,
    pub start: Position,
    pub isolation: Isolation,
    /// Whether the client takes batches as they are stored. `records_max` then does not apply.
    pub wants_batches: bool,
    pub records_max: usize,
    pub bytes_max: usize,
    pub wait: Duration,
    /// The client's timeout for this call.
    pub timeout: Option<Duration>,
    pub reader: CloseHandle,
}

/// The records of one partition. There is at least one.
pub struct PolledPartition {
    pub route: Route,
    /// The position of the read. A stored batch can start before it.
    pub first_offset: Offset,
    pub fetched: FetchedPartition,
}

#[derive(Default)]
pub struct Polled {
    pub partitions: Vec<PolledPartition>,
    pub memory: ResponseMemory,
    pub cursor: Bytes,
    pub assignment: Vec<PartitionKey>,
    pub warnings: Vec<BrokerError>,
}

struct Poller<'a> {
    broker: &'a Broker,
    principal: &'a Principal,
    request: PollRequest,
    call: PollCall,
    /// The partitions that failed in the last read. The next read skips them, and waits only
    /// briefly for the others.
    unavailable: BTreeSet<PartitionKey>,
    warnings: BTreeMap<PartitionKey, BrokerError>,
    polled: Polled,
}

impl Broker {
    #[boxed]
    pub async fn poll(
        &self,
        principal: &Principal,
        request: PollRequest,
    ) -> Result<Polled, BrokerError> {
        self.authorize(principal, Action::Read, Resource::Group(&request.group))?;
        let cursor = match &*request.cursor {
            [] => PollCursor::new(&request.group, request.join.member.clone()),
            bytes => PollCursor::from_bytes(&request.group, bytes)?,
        };
        let mut poller = Poller {
            broker: self,
            principal,
            call: PollCall::new(
                self.without_denied(principal, cursor),
                request.join.clone(),
                request.is_leaving,
            ),
            request,
            unavailable: BTreeSet::new(),
            warnings: BTreeMap::new(),
            polled: Polled::default(),
        };
        poller.check_topics().await?;
        if let Err(error) = poller.run().await {
            poller.leave_after(&error).await;
            return Err(error);
        }
        self.check_session(principal)?;
        Ok(poller.finish())
    }

    /// Returns `cursor` without the partitions that the principal may not read. The client may have
    /// forged the cursor, or got it before the rules changed.
    fn without_denied(&self, principal: &Principal, mut cursor: PollCursor) -> PollCursor {
        let image = self.image();
        cursor.forget(|key| {
            let topic = image.topic_by_id(TopicId(key.topic));
            topic.is_some_and(|it| !self.allows(principal, Action::Read, Resource::Topic(&it.name)))
        });
        cursor
    }
}

impl Poller<'_> {
    /// Fails a member's first call if a subscribed topic is missing, because its name is probably
    /// misspelt.
    async fn check_topics(&mut self) -> Result<(), BrokerError> {
        let broker = self.broker;
        let principal = self.principal;
        let topics = self.request.join.subscription.topics();
        let missing = || {
            let image = broker.image();
            let errors = topics.iter().filter_map(|name| {
                let found = broker.topic(&image, principal, Action::Read, name.as_str());
                found.err()
            });
            errors.take(POLL_WARNINGS_MAX).collect::<Vec<_>>()
        };
        self.polled.warnings = missing();
        let is_first = self.request.cursor.is_empty() && !self.request.is_leaving;
        if is_first && !self.polled.warnings.is_empty() {
            broker.confirm_image().await?;
            self.polled.warnings.clear();
            return missing().into_iter().next().map_or(Ok(()), Err);
        }
        Ok(())
    }

    async fn run(&mut self) -> Result<(), BrokerError> {
        let started = Instant::now();
        let wait = self.request.wait.min(self.broker.limits().fetch_wait_max);
        let deadline = started + wait.min(self.request.timeout.unwrap_or(wait));
        loop {
            match self.call.step() {
                PollStep::Request(request) => self.call_coordinator(request, started).await?,
                PollStep::Resolve(starts) => self.resolve(starts).await?,
                PollStep::Read => {
                    let may_wait = !self.call.is_reassigned();
                    let remaining = deadline.saturating_duration_since(Instant::now());
                    self.read(remaining * u32::from(may_wait)).await?;
                    if !may_wait || !self.polled.partitions.is_empty() || Instant::now() >= deadline
                    {
                        return Ok(());
                    }
                    if *self.broker.draining.borrow() {
                        return Err(BrokerError::Draining);
                    }
                    self.call.renew();
                }
                PollStep::Respond => return Ok(()),
            }
        }
    }

    /// Makes a new member leave the group if its first call fails, unless the error is a temporary
    /// unavailability. A failed call returns no cursor, so the client might never use that member
    /// again. The member would then keep its partitions without reading them.
    async fn leave_after(&self, error: &BrokerError) {
        if self.request.cursor.is_empty()
            && error.reason().class() != ErrorClass::Unavailable
            && let Some(leave) = self.call.undo_join()
        {
            let sent = self
                .broker
                .group_request(self.principal, &self.request.group, leave);
            drop(sent.await);
        }
    }

    async fn call_coordinator(
        &mut self,
        request: Request,
        started: Instant,
    ) -> Result<(), BrokerError> {
        let timeout = self.request.timeout;
        let wait = FailoverWait::new(
            self.broker,
            timeout.map(|it| it.saturating_sub(started.elapsed())),
        );
        loop {
            let sent =
                self.broker
                    .group_request(self.principal, &self.request.group, request.clone());
            let result = match sent.await {
                Ok(response) => Ok(response),
                Err(BrokerError::Group(rejection)) => Err(*rejection),
                Err(error) => return Err(error),
            };
            match self.call.on_result(result) {
                Err(Rejection::NotCoordinator) if wait.backoff().await => {}
                result => return Ok(result?),
            }
        }
    }

    fn route(&self, key: PartitionKey) -> Result<Route, BrokerError> {
        let broker = self.broker;
        let principal = self.principal;
        let image = self.broker.image();
        let topic = image.topic_by_id(TopicId(key.topic));
        let topic = topic.ok_or(Rejection::UnknownPartition { partition: key })?;
        broker.authorize(principal, Action::Read, Resource::Topic(&topic.name))?;
        let route = broker.route_for(principal, topic, key.index as i32)?;
        Ok(route.with_isolation(self.request.isolation))
    }

    async fn resolve(&mut self, starts: Vec<(PartitionKey, Start)>) -> Result<(), BrokerError> {
        let mut keys = Vec::new();
        let mut queries = Vec::new();
        for (key, start) in starts {
            let position = match start {
                Start::Requested => self.request.start,
                Start::Earliest => Position::Earliest,
            };
            match self.route(key) {
                Ok(route) => {
                    keys.push(key);
                    queries.push(Ok((route, position)));
                }
                Err(error) => self.defer(key, error)?,
            }
        }
        let resolved = self.broker.resolve(queries).await;
        let mut offsets = Vec::new();
        for (key, resolved) in keys.into_iter().zip(resolved) {
            match resolved {
                Ok(resolved) => offsets.push((key, resolved.offset)),
                Err(error) => self.defer(key, error)?,
            }
        }
        self.call.on_resolved(offsets);
        Ok(())
    }

    /// Reads once. Waits for records no longer than until the next heartbeat is due.
    async fn read(&mut self, remaining: Duration) -> Result<(), BrokerError> {
        let mut routes = Vec::new();
        let skipped = std::mem::take(&mut self.unavailable);
        let reads = self.call.cursor.reads();
        for (key, offset) in reads.into_iter().filter(|it| !skipped.contains(&it.0)) {
            match self.route(key) {
                Ok(route) => routes.push((route, offset)),
                Err(error) => self.defer(key, error)?,
            }
        }
        let wait = remaining.min(if routes.len() < self.call.cursor.partitions().count() {
            LEADER_POLL_INTERVAL
        } else {
            ASSIGNMENT_POLL_INTERVAL
        });
        // A client over its quota owes a delay. Sleep only until the next heartbeat, because the
        // whole delay could outlast the session.
        let debt = self
            .broker
            .charge(self.principal, QuotaKind::ConsumeBytes, 0);
        if routes.is_empty() || !debt.is_zero() {
            sleep(if routes.is_empty() {
                wait
            } else {
                wait.min(debt)
            })
            .await;
            return Ok(());
        }
        let fetch = self.fetch_request(&routes, wait);
        let (fetched, memory) = self.broker.read_uncharged(self.principal, fetch).await;
        let mut capacity = self.request.records_max;
        let mut out_of_range = Vec::new();
        for ((route, offset), mut fetched) in routes.into_iter().zip(fetched) {
            let key = route.key();
            match fetched.result {
                Err(error) if error.reason() == Reason::OffsetOutOfRange => {
                    self.warnings.insert(key, error);
                    out_of_range.push((route, offset));
                    continue;
                }
                Err(error) => {
                    self.defer(key, error)?;
                    continue;
                }
                Ok(Payload::Records(ref mut records)) => {
                    if let Some(first_omitted) = records.get(capacity) {
                        fetched.next_offset = first_omitted.offset;
                    }
                    records.truncate(capacity);
                    records.shrink_to_fit();
                    capacity -= records.len();
                }
                Ok(Payload::Batches(_)) => {}
            }
            // The partition has recovered, so drop its warning. Keep a warning that its offset was
            // out of range: the client must learn that its position was moved.
            if let Entry::Occupied(warning) = self.warnings.entry(key)
                && warning.get().reason() != Reason::OffsetOutOfRange
            {
                warning.remove();
            }
            self.call
                .cursor
                .move_to(key, fetched.next_offset.max(offset));
            if fetched.result.as_ref().is_ok_and(Payload::has_records) {
                self.polled.partitions.push(PolledPartition {
                    route,
                    first_offset: offset,
                    fetched,
                });
            }
        }
        if !self.polled.partitions.is_empty() {
            self.polled.memory = memory;
            self.count_delivered(self.request.records_max - capacity);
        }
        self.move_into_range(out_of_range).await
    }

    /// Charges the client's quota for the records in the response. `decoded_count` is the number of
    /// records that are sent decoded, as opposed to inside stored batches.
    fn count_delivered(&mut self, decoded_count: usize) {
        let partitions = &self.polled.partitions;
        let bytes: usize = partitions.iter().map(|it| it.fetched.bytes()).sum();
        self.broker
            .charge(self.principal, QuotaKind::ConsumeBytes, bytes);
        self.broker.observe_sent(self.principal, bytes);
        // A poll returns either stored batches or decoded records. The partition's leader counts
        // stored batches in the fetch metrics. It does not count decoded records, because the poll
        // may discard some, so count the delivered ones here.
        if decoded_count > 0 {
            let metrics = &self.broker.metrics;
            metrics.observe_fetch(decoded_count as u64, partitions.len() as u64, bytes);
        }
        let mean = bytes.checked_div(decoded_count);
        let record_bytes = mean.map_or(0, |it| it + RECORD_OVERHEAD_BYTES);
        self.call.cursor.record_response(record_bytes);
    }

    fn fetch_request(&self, routes: &[(Route, Offset)], wait: Duration) -> FetchRequest {
        let estimate = self.call.cursor.bytes_for(self.request.records_max);
        let bytes_max = estimate
            .max(POLL_READ_BYTES_MIN)
            .min(self.request.bytes_max);
        let entry = |(route, offset): &(Route, Offset)| {
            Ok(FetchEntry {
                partition: route.clone(),
                position: Position::Offset(offset.to_i64()),
                leader_epoch: None,
                bytes_max,
            })
        };
        FetchRequest {
            entries: routes.iter().map(entry).collect(),
            bytes_min: 1,
            bytes_max,
            wait,
            format: if self.request.wants_batches {
                ReadFormat::Stored
            } else {
                ReadFormat::FirstRecords(self.request.records_max as u32)
            },
            reader: self.request.reader.clone(),
            upcoming: Vec::new(),
        }
    }

    /// Moves each out-of-range position to the nearest offset in the log. Either retention has
    /// deleted the records at the position, or the log has lost records and now ends before it.
    async fn move_into_range(&mut self, reads: Vec<(Route, Offset)>) -> Result<(), BrokerError> {
        let lookups = reads
            .iter()
            .map(|it| self.broker.resolve_at(&it.0, Position::Earliest));
        for (resolved, (route, offset)) in join_all(lookups).await.into_iter().zip(&reads) {
            match resolved.map(|it| it.bounds) {
                Ok(bounds) => {
                    let nearest = (*offset).min(bounds.high_watermark).max(bounds.log_start);
                    self.call.cursor.move_to(route.key(), nearest);
                }
                Err(error) => self.defer(route.key(), error)?,
            }
        }
        Ok(())
    }

    /// Leaves a failed partition for a later read, with a warning. An error that needs a person's
    /// decision, such as whether to skip damaged records, fails the call instead.
    fn defer(&mut self, key: PartitionKey, error: BrokerError) -> Result<(), BrokerError> {
        use ErrorClass::{Limit, NotFound, Unavailable};
        if !matches!(error.reason().class(), Unavailable | NotFound | Limit) {
            return Err(error);
        }
        self.unavailable.insert(key);
        self.warnings.insert(key, error);
        Ok(())
    }

    fn finish(self) -> Polled {
        let mut polled = self.polled;
        let warning = |reason, problem| BrokerError::Membership {
            reason,
            member: self.call.cursor.member().to_string(),
            problem,
        };
        if self.call.has_expired() {
            let problem = "had left the group or exceeded its processing timeout, so uncommitted records are delivered again; if this recurs, lower max_records or raise the processing timeout";
            polled
                .warnings
                .push(warning(Reason::UnknownMember, problem));
        }
        if self.call.was_replaced() {
            let problem =
                "has also joined in another call; if this recurs, two clients share a member_id";
            polled
                .warnings
                .push(warning(Reason::MemberReplaced, problem));
        }
        polled
            .warnings
            .extend(self.warnings.into_values().take(POLL_WARNINGS_MAX));
        if !self.request.is_leaving {
            let cursor = self.broker.without_denied(self.principal, self.call.cursor);
            let is_visible = |key: &PartitionKey| !self.broker.is_hidden(self.principal, *key);
            polled.assignment = cursor.partitions().filter(is_visible).collect();
            polled.cursor = cursor.to_bytes();
        }
        polled
    }
}
