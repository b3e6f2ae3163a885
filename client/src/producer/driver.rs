//! The producer's background task. It drains and sends batches, handles acknowledgements, and
//! reconnects.

use std::future::{pending, poll_fn};
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use headwater_proto::v1;

use super::accumulator::{Accumulator, NextBatch};
use super::failure_log::FailureLog;
use super::identity::{Identity, IdentityGrant, init_producer};
use super::link::{Link, LinkEvent};
use super::partition_sender::{PartitionSender, Resolved};
use super::stream::Event;
use super::topics;
use crate::backoff::Backoff;
use crate::brokers::{Brokers, Leader};
use crate::clock::BootTime;
use crate::config::ClientConfig;
use crate::error::Error;
use crate::log;
use crate::task::{Task, await_if_some};

/// Maximum interval between checks for expired batches.
const EXPIRY_CHECK_MAX: Duration = Duration::from_millis(500);

/// Tokio's timer has millisecond resolution and never fires early, so it can fire up to this much
/// too late. Sleeps are shortened by this amount; otherwise a linger of 1 ms would take 2 ms.
const TIMER_LATENESS: Duration = Duration::from_millis(1);

/// Sends the batches of an [`Accumulator`], and owns them once they are taken.
#[derive(Debug)]
pub(super) struct Driver {
    pub(super) accumulator: Arc<Accumulator>,
    pub(super) brokers: Brokers,
    client_config: ClientConfig,
    /// One sender per partition, indexed like the accumulator's queues.
    senders: Vec<PartitionSender>,
    /// Indexed like `senders`.
    routes: Vec<Route>,
    /// Indexes of the senders that have work, without duplicates, in round-robin order.
    active: Vec<usize>,
    /// One link for each leader that has been used so far.
    pub(super) links: Vec<Link>,
    next_request_seq: i64,
    /// The latest identity granted to this producer.
    identity: Option<Identity>,
    identity_request: Option<Task<Result<IdentityGrant, Error>>>,
    topics_refresh: Option<Task<()>>,
    topics_refreshed_at: BootTime,
    /// The pending leader lookup, while a leader is unreachable.
    pub(super) leader_lookup: Option<Task<()>>,
    /// A broker has responded `NOT_LEADER` without naming the leader.
    pub(super) is_leader_unknown: bool,
    expiry_checked_at: BootTime,
    /// With `stop_on_failure`, the error with which all batches fail after the first failure.
    stop_error: Option<Error>,
    failure_log: FailureLog,
}

/// Fails the records that are still pending. That happens if the runtime shuts down before the
/// driver has finished.
impl Drop for Driver {
    fn drop(&mut self) {
        let records = self.accumulator.abandon();
        if records > 0 {
            log::error(format_args!(
                "the runtime has ended with records that may not be stored, {records} in all; \
                 await Producer::close before the program ends"
            ));
        }
    }
}

/// The link over which a partition's batches are sent.
#[derive(Clone, Copy, Debug)]
struct Route {
    link: usize,
    /// The leader generation for which the link was chosen.
    leader_generation: Option<u64>,
}

/// The event that woke the driver.
enum WakeReason {
    Work,
    Link(usize, LinkEvent),
    Identity(Result<IdentityGrant, Error>),
    TopicsRefreshed,
    LeadersLookedUp,
    /// The timer set for this time has fired. It may fire slightly early; see `TIMER_LATENESS`.
    Time(BootTime),
}

impl Driver {
    pub(super) fn new(
        accumulator: Arc<Accumulator>,
        brokers: Brokers,
        client: ClientConfig,
    ) -> Driver {
        let now = BootTime::now();
        Driver {
            accumulator,
            brokers,
            client_config: client,
            senders: Vec::new(),
            routes: Vec::new(),
            active: Vec::new(),
            links: Vec::new(),
            next_request_seq: 0,
            identity: None,
            identity_request: None,
            topics_refresh: None,
            topics_refreshed_at: now,
            leader_lookup: None,
            is_leader_unknown: false,
            expiry_checked_at: now,
            stop_error: None,
            failure_log: FailureLog::default(),
        }
    }

    /// Runs until the accumulator is closed and all its batches are resolved.
    pub(super) async fn run(mut self) {
        let mut last_timer_deadline = BootTime::now();
        loop {
            let now = BootTime::now().max(last_timer_deadline);
            let unused_at = self.accumulator.close_if_unused(now);
            // Read the closed flag before activating queues. No records are added after a close, so
            // if the flag is set, `activate` is certain to see every non-empty queue.
            let closed = self.accumulator.is_closed();
            self.activate();
            self.expire(now);
            self.disconnect_silent_links(now);
            self.abort_unstored();
            let send_at = self.send_ready(now);
            let log_at = self.failure_log.write_if_due(now);
            let due = [send_at, log_at, unused_at].into_iter().flatten().min();
            if closed && self.active.is_empty() {
                return;
            }
            self.refresh_topics(now);
            self.look_up_leaders(now);
            match self.wait(due, now).await {
                WakeReason::Link(link, link_event) => self.handle_link_events(link, link_event),
                WakeReason::Identity(result) => self.on_identity(result),
                WakeReason::TopicsRefreshed => self.topics_refresh = None,
                WakeReason::LeadersLookedUp => self.on_leaders_looked_up(),
                WakeReason::Time(time) => last_timer_deadline = time,
                WakeReason::Work => {}
            }
        }
    }

    /// Activates the queues that have become non-empty.
    fn activate(&mut self) {
        for queue in self.accumulator.take_newly_active() {
            while self.senders.len() <= queue {
                let (topic, partition) = self.accumulator.topic_partition(self.senders.len());
                let backoff = Backoff::new(&self.client_config);
                let config = self.accumulator.config();
                self.senders
                    .push(PartitionSender::new(topic, partition, config, backoff));
                self.routes.push(Route {
                    link: 0,
                    leader_generation: None,
                });
            }
            if !self.active.contains(&queue) {
                self.active.push(queue);
            }
        }
    }

    /// Sends every batch that is ready. Returns the earliest time at which a linger or backoff
    /// ends, if any.
    fn send_ready(&mut self, now: BootTime) -> Option<BootTime> {
        let (accumulator, senders) = (&self.accumulator, &self.senders);
        self.active
            .retain(|sender| !senders[*sender].is_empty() || !accumulator.is_empty(*sender));
        for link in &mut self.links {
            link.is_out_of_credit = false;
        }
        let mut due = None;
        let mut starved = Vec::new();
        for position in 0..self.active.len() {
            let sender = self.active[position];
            let Some(link) = self.link_for_sender(sender) else {
                continue;
            };
            if self.links[link].is_idle() {
                self.open(link, Duration::ZERO);
            }
            if self.links[link].is_out_of_credit {
                starved.push(sender);
            }
            if !self.links[link].is_writable() {
                continue;
            }
            match self.send_partition(sender, link, now) {
                SendOutcome::IdleUntil(sender_due) => {
                    due = [due, sender_due].into_iter().flatten().min()
                }
                SendOutcome::NoCredit => {
                    starved.push(sender);
                    self.links[link].is_out_of_credit = true;
                    if !self.links.iter().any(Link::is_writable) {
                        starved.extend(&self.active[position + 1..]);
                        break;
                    }
                }
            }
        }
        if !starved.is_empty() {
            // Move the partitions that ran out of flow-control credit to the front, so that they
            // are served first once credit is available again.
            let mut next = starved.iter().peekable();
            self.active
                .retain(|sender| next.next_if_eq(&sender).is_none());
            self.active.splice(0..0, starved);
        }
        due
    }

    fn send_partition(&mut self, index: usize, link: usize, now: BootTime) -> SendOutcome {
        if self.senders[index].needs_identity() && !self.adopt_identity(index) {
            return SendOutcome::IdleUntil(None);
        }
        loop {
            let sender = &mut self.senders[index];
            if let Some(batch) = sender.next_to_send(now) {
                let link = &mut self.links[link];
                let stream = link.stream().expect("send_ready has checked the link");
                if !stream.has_credit(batch.bytes().len()) {
                    return SendOutcome::NoCredit;
                }
                let request_seq = self.next_request_seq;
                self.next_request_seq += 1;
                stream.send(v1::ProduceStreamBatch {
                    request_seq,
                    topic: sender.topic().to_string(),
                    partition: crate::wire::partition_number(sender.partition()),
                    window: sender.window(),
                    batch: batch.bytes().clone(),
                    ..v1::ProduceStreamBatch::default()
                });
                sender.on_sent(request_seq);
                link.on_sent(request_seq, index, now);
                continue;
            }
            if !sender.has_capacity(now) {
                return SendOutcome::IdleUntil(sender.backoff_deadline(now));
            }
            match self
                .accumulator
                .take_due_batch(index, sender.pacing_linger(), now)
            {
                NextBatch::Ready(unsent) => {
                    if let Err(resolved) = sender.push(unsent) {
                        self.resolve(vec![resolved]);
                        self.abort_unstored();
                    }
                }
                NextBatch::Lingering(until) => return SendOutcome::IdleUntil(Some(until)),
                NextBatch::Empty => return SendOutcome::IdleUntil(None),
            }
        }
    }

    /// Returns the link to a partition's leader. After a leader change, returns `None` while the
    /// partition still has unacknowledged batches on the previous link, because the new leader
    /// could otherwise receive later batches before earlier ones.
    fn link_for_sender(&mut self, sender: usize) -> Option<usize> {
        let leader_generation = Some(self.accumulator.leader_generation());
        if self.routes[sender].leader_generation != leader_generation {
            let link = self.link_for_leader(self.accumulator.leader(sender));
            if link != self.routes[sender].link && self.senders[sender].has_outstanding() {
                return None;
            }
            self.routes[sender] = Route {
                link,
                leader_generation,
            };
        }
        Some(self.routes[sender].link)
    }

    fn link_for_leader(&mut self, leader: Leader) -> usize {
        self.links
            .iter()
            .position(|link| *link.leader() == leader)
            .unwrap_or_else(|| {
                let backoff = Backoff::new(&self.client_config);
                self.links.push(Link::new(leader, backoff));
                self.links.len() - 1
            })
    }

    /// Returns the active senders that use a link.
    pub(super) fn senders_on(&self, link: usize) -> Vec<usize> {
        self.active
            .iter()
            .copied()
            .filter(|sender| self.routes[*sender].link == link)
            .collect()
    }

    /// Gives a sender the producer's current identity and returns true. If there is none, or the
    /// sender has retired it, requests a new identity and returns false.
    fn adopt_identity(&mut self, sender: usize) -> bool {
        if let Some(identity) = self.identity
            && self.senders[sender].adopt(identity)
        {
            return true;
        }
        if self.identity_request.is_none() {
            let name = self.accumulator.config().name.clone().unwrap_or_default();
            let backoff = Backoff::new(&self.client_config);
            let leader = self.accumulator.leader(sender);
            let request = init_producer(self.brokers.clone(), leader, name, backoff);
            self.identity_request = Some(Task::spawn(request));
        }
        false
    }

    async fn wait(&mut self, due: Option<BootTime>, now: BootTime) -> WakeReason {
        let links = &mut self.links;
        let link_event = poll_fn(|context| {
            links
                .iter_mut()
                .enumerate()
                .find_map(|(index, link)| match link.poll_event(context) {
                    Poll::Ready(link_event) => Some(WakeReason::Link(index, link_event)),
                    Poll::Pending => None,
                })
                .map_or(Poll::Pending, Poll::Ready)
        });
        let expiry =
            (!self.active.is_empty()).then(|| now.after(expiry_interval(&self.accumulator)));
        let time = [due, expiry].into_iter().flatten().min();
        let time = async {
            let Some(time) = time else {
                return pending().await;
            };
            let remaining = time.since(BootTime::now());
            tokio::time::sleep(remaining.saturating_sub(TIMER_LATENESS)).await;
            time
        };
        tokio::select! {
            biased;
            wake = link_event => wake,
            identity = await_if_some(&mut self.identity_request) => {
                WakeReason::Identity(identity.unwrap_or(Err(Error::Closed)))
            }
            _ = await_if_some(&mut self.topics_refresh) => WakeReason::TopicsRefreshed,
            _ = await_if_some(&mut self.leader_lookup) => WakeReason::LeadersLookedUp,
            () = self.accumulator.wait_for_work() => WakeReason::Work,
            time = time => WakeReason::Time(time),
        }
    }

    fn open(&mut self, link: usize, delay: Duration) {
        let acks = self.accumulator.config().acks;
        self.links[link].open(&self.brokers, acks, delay);
    }

    fn on_identity(&mut self, result: Result<IdentityGrant, Error>) {
        self.identity_request = None;
        match result {
            Ok(granted) => {
                let earlier = self.identity.replace(granted.identity);
                if earlier.is_some_and(|earlier| !granted.follows(earlier)) {
                    self.on_fenced();
                }
            }
            Err(error) => self.fail(self.active.clone(), &error),
        }
    }

    /// Stops a named producer permanently, because another producer now owns the name. If this
    /// producer used or requested a newer epoch, it would fence the new owner.
    fn on_fenced(&mut self) {
        let Some(name) = self.accumulator.config().name.clone() else {
            return;
        };
        let error = Error::Fenced { name };
        self.accumulator.close(error.clone());
        // Also fail the queues that became active before the close.
        self.activate();
        self.fail(self.active.clone(), &error);
    }

    /// Handles a link's event, then all events that are already available on any link.
    fn handle_link_events(&mut self, link: usize, link_event: LinkEvent) {
        match link_event {
            LinkEvent::Opened(Ok(stream)) => self.links[link].on_opened(stream),
            LinkEvent::Opened(Err(error)) => {
                self.links[link].close();
                self.fail(self.senders_on(link), &error);
            }
            LinkEvent::Event(event) => self.handle_stream_event(link, event),
        }
        for link in 0..self.links.len() {
            while let Some(event) = self.links[link].stream().and_then(|it| it.try_next_event()) {
                self.handle_stream_event(link, event);
            }
        }
    }

    fn handle_stream_event(&mut self, link: usize, event: Event) {
        let stream = self.links[link]
            .stream()
            .expect("events come from open streams");
        match event {
            Event::Acks(acks) => {
                stream.return_credit(acks.credit_bytes);
                self.acknowledge(link, acks.acks);
            }
            Event::Draining(delay) => {
                tracing::info!(
                    "the broker is shutting down; reconnecting after its last acknowledgement"
                );
                stream.drain(delay);
            }
            Event::DirectRouteReady => {
                stream.has_direct_route = true;
                stream.drain(Duration::ZERO);
                // Restart the silence timer. The silence so far may have been caused by the leader
                // being down rather than by the forwarding broker, and the leader has just
                // responded.
                self.links[link].record_progress(BootTime::now());
            }
            Event::Ended(error) => {
                tracing::info!(%error, "the produce stream has ended");
                let senders = self.senders_on(link);
                self.disconnect(link, None);
                if let Error::Broker(broker) = &error
                    && !broker.reason.is_empty()
                    && !broker.retriable
                {
                    self.fail(senders, &error);
                }
                return;
            }
        }
        if let Some(delay) = self.links[link].drained() {
            self.disconnect(link, Some(delay));
        }
    }

    fn acknowledge(&mut self, link: usize, acks: Vec<v1::ProduceStreamAck>) {
        let now = BootTime::now();
        self.links[link].record_progress(now);
        let mut resolved = Vec::new();
        let mut fenced = false;
        for v1::ProduceStreamAck { request_seq, ack } in acks {
            let Some(sender) = self.links[link].complete(request_seq) else {
                tracing::warn!(
                    request_seq,
                    "the broker acknowledged a batch that was never sent"
                );
                continue;
            };
            let ack = ack.unwrap_or_default();
            if let Some(error) = &ack.error {
                self.accumulator
                    .invalidate_topic_on(self.senders[sender].topic(), &error.reason);
                fenced |= error.reason == "FENCED";
                self.check_leader_change(sender, error);
            }
            self.senders[sender].on_response(request_seq, ack, now, &mut resolved);
        }
        self.resolve(resolved);
        if fenced {
            self.on_fenced();
        }
    }

    /// Closes a link's stream and reopens it after `delay`, or else after the backoff. An unused
    /// link to a leader is reopened only when needed.
    pub(super) fn disconnect(&mut self, link: usize, delay: Option<Duration>) {
        let backoff = self.links[link].close();
        let now = BootTime::now();
        let mut resolved = Vec::new();
        let senders = self.senders_on(link);
        for sender in &senders {
            self.senders[*sender].on_disconnect(now, &mut resolved);
        }
        self.resolve(resolved);
        if !senders.is_empty() || self.links[link].leader().is_none() {
            self.open(link, delay.unwrap_or(backoff));
        }
    }

    /// Fails all batches of these senders.
    fn fail(&mut self, senders: Vec<usize>, error: &Error) {
        let mut resolved = Vec::new();
        for sender in &senders {
            self.senders[*sender].fail(error, &mut resolved);
            let queued = self
                .accumulator
                .take_older(*sender, BootTime(Duration::MAX));
            resolved.extend(
                queued
                    .into_iter()
                    .map(|ticket| (ticket, Err(error.clone()))),
            );
        }
        self.resolve(resolved);
    }

    /// With `stop_on_failure`, once a batch has failed, fails all remaining batches that are
    /// certainly not stored.
    fn abort_unstored(&mut self) {
        let Some(error) = self.stop_error.clone() else {
            return;
        };
        // Also abort the queues that became active before the close.
        self.activate();
        let mut resolved = Vec::new();
        for sender in &self.active {
            self.senders[*sender].abort_unstored(&error, &mut resolved);
            let queued = self
                .accumulator
                .take_older(*sender, BootTime(Duration::MAX));
            resolved.extend(
                queued
                    .into_iter()
                    .map(|ticket| (ticket, Err(error.clone()))),
            );
        }
        self.resolve(resolved);
    }

    /// Fails batches that have exceeded the delivery timeout.
    fn expire(&mut self, now: BootTime) {
        if now.since(self.expiry_checked_at) < expiry_interval(&self.accumulator) {
            return;
        }
        self.expiry_checked_at = now;
        let timeout = self.accumulator.config().delivery_timeout;
        let oldest = BootTime(now.0.saturating_sub(timeout));
        let mut resolved = Vec::new();
        for index in &self.active {
            let sender = &mut self.senders[*index];
            sender.expire(now, &mut resolved);
            let expired = self.accumulator.take_older(*index, oldest);
            resolved.extend(
                expired
                    .into_iter()
                    .map(|ticket| (ticket, sender.delivery_timeout_outcome())),
            );
        }
        self.resolve(resolved);
    }

    /// Disconnects streams whose acknowledgements are overdue.
    fn disconnect_silent_links(&mut self, now: BootTime) {
        for link in 0..self.links.len() {
            if self.links[link].silent_for(now) > self.client_config.request_timeout {
                tracing::warn!("the broker is not responding; reconnecting");
                self.disconnect(link, None);
            }
        }
    }

    fn refresh_topics(&mut self, now: BootTime) {
        let interval = self.accumulator.config().refresh_interval;
        if self.topics_refresh.is_some() || now.since(self.topics_refreshed_at) < interval {
            return;
        }
        self.topics_refreshed_at = now;
        let refresh = topics::refresh_metadata(self.brokers.clone(), Arc::clone(&self.accumulator));
        self.topics_refresh = Some(Task::spawn(refresh));
    }

    fn resolve(&mut self, resolved: Vec<Resolved>) {
        let stop_on_failure = self.accumulator.config().stop_on_failure;
        for (ticket, outcome) in resolved {
            if let Err(error) = &outcome
                && stop_on_failure
                && self.stop_error.is_none()
            {
                let cause = error.to_string();
                let error = Error::NotSent { cause };
                self.accumulator.close(error.clone());
                self.stop_error = Some(error);
            }
            if let Some(failed) = self.accumulator.resolve(ticket, outcome) {
                self.failure_log.add(failed);
            }
        }
    }
}

/// The reason `send_partition` stopped.
enum SendOutcome {
    /// There is nothing more to send for now. The time, if given, is when a linger or backoff ends.
    IdleUntil(Option<BootTime>),
    /// The stream has no flow-control credit left.
    NoCredit,
}

fn expiry_interval(accumulator: &Accumulator) -> Duration {
    (accumulator.config().delivery_timeout / 10).min(EXPIRY_CHECK_MAX)
}
