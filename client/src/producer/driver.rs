//! The producer's background task. It drains and sends batches, handles acknowledgements, and
//! reconnects.

use std::future::{pending, poll_fn};
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use headwater_proto::v1;

use super::accumulator::{Accumulator, Take};
use super::identity::{Granted, Identity, init_producer};
use super::lane::{Lane, Resolved};
use super::link::{Link, News};
use super::stream::Event;
use super::topics;
use crate::backoff::Backoff;
use crate::brokers::{Brokers, Leader};
use crate::clock::BootTime;
use crate::config::ClientConfig;
use crate::error::Error;
use crate::task::{Task, optional};

/// Maximum interval between checks for expired batches.
const EXPIRY_CHECK_MAX: Duration = Duration::from_millis(500);

/// Tokio's timer has millisecond resolution and never fires early, so it can be this late. Without
/// compensation, a linger of 1 ms would take 2 ms.
const TIMER_LATENESS: Duration = Duration::from_millis(1);

/// Sends the batches of an [`Accumulator`], and owns them once they are taken.
#[derive(Debug)]
pub(super) struct Driver {
    pub(super) accumulator: Arc<Accumulator>,
    pub(super) brokers: Brokers,
    client: ClientConfig,
    /// Indexed by queue.
    lanes: Vec<Lane>,
    /// Indexed like `senders`.
    routes: Vec<Route>,
    /// Indexes of the senders that have work, without duplicates, in round-robin order.
    active: Vec<usize>,
    /// One per leader used so far.
    pub(super) links: Vec<Link>,
    next_request_seq: i64,
    /// The latest identity granted to this producer.
    identity: Option<Identity>,
    identity_request: Option<Task<Result<Granted, Error>>>,
    topics_refresh: Option<Task<()>>,
    topics_refreshed: BootTime,
    /// The pending leader lookup, while a leader is unreachable.
    pub(super) leader_search: Option<Task<()>>,
    /// A broker has responded `NOT_LEADER` without naming the leader.
    pub(super) is_leader_unknown: bool,
    expiry_checked: BootTime,
    /// With `stop_on_failure`, the error for all batches after the first failure.
    stopped: Option<Error>,
}

/// The link on which a partition is sent.
#[derive(Clone, Copy, Debug)]
struct Route {
    link: usize,
    /// The leader generation for which the link was chosen.
    leadership: Option<u64>,
}

/// The event that woke the driver.
enum Wake {
    Work,
    Link(usize, News),
    Identity(Result<Granted, Error>),
    Refreshed,
    Searched,
    /// The timer for this time has fired, within its resolution.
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
            client,
            lanes: Vec::new(),
            routes: Vec::new(),
            active: Vec::new(),
            links: Vec::new(),
            next_request_seq: 0,
            identity: None,
            identity_request: None,
            topics_refresh: None,
            topics_refreshed: now,
            leader_search: None,
            is_leader_unknown: false,
            expiry_checked: now,
            stopped: None,
        }
    }

    /// Runs until the accumulator is closed and all its batches are resolved.
    pub(super) async fn run(mut self) {
        let mut reached = BootTime::now();
        loop {
            let now = BootTime::now().max(reached);
            // Check this first: nothing is added after a close, so `activate` then sees every
            // queue.
            let closed = self.accumulator.is_closed();
            self.activate();
            self.expire(now);
            self.watch_progress(now);
            self.give_up_unstored();
            let due = self.pump(now);
            if closed && self.active.is_empty() {
                return;
            }
            self.refresh_topics(now);
            self.search_leaders(now);
            match self.wait(due, now).await {
                Wake::Link(link, news) => self.handle_all(link, news),
                Wake::Identity(result) => self.identified(result),
                Wake::Refreshed => self.topics_refresh = None,
                Wake::Searched => self.searched(),
                Wake::Time(time) => reached = time,
                Wake::Work => {}
            }
        }
    }

    /// Activates the queues that have become non-empty.
    fn activate(&mut self) {
        for queue in self.accumulator.newly_active() {
            while self.lanes.len() <= queue {
                let (topic, partition) = self.accumulator.place(self.lanes.len());
                let backoff = Backoff::new(&self.client);
                let config = self.accumulator.config();
                self.lanes
                    .push(Lane::new(topic, partition, config, backoff));
                self.routes.push(Route {
                    link: 0,
                    leadership: None,
                });
            }
            if !self.active.contains(&queue) {
                self.active.push(queue);
            }
        }
    }

    /// Sends every batch that is ready. Returns the time at which more will be ready, absent other
    /// events.
    fn pump(&mut self, now: BootTime) -> Option<BootTime> {
        let (accumulator, lanes) = (&self.accumulator, &self.lanes);
        self.active
            .retain(|lane| !lanes[*lane].is_empty() || !accumulator.is_empty(*lane));
        for link in &mut self.links {
            link.is_full = false;
        }
        let mut due = None;
        let mut starved = Vec::new();
        for turn in 0..self.active.len() {
            let lane = self.active[turn];
            let Some(link) = self.link_of(lane) else {
                continue;
            };
            if self.links[link].is_idle() {
                self.open(link, Duration::ZERO);
            }
            if self.links[link].is_full {
                starved.push(lane);
            }
            if !self.links[link].has_room() {
                continue;
            }
            match self.pump_lane(lane, link, now) {
                Pumped::Until(lane_due) => due = [due, lane_due].into_iter().flatten().min(),
                Pumped::NoCredit => {
                    starved.push(lane);
                    self.links[link].is_full = true;
                    if !self.links.iter().any(Link::has_room) {
                        starved.extend(&self.active[turn + 1..]);
                        break;
                    }
                }
            }
        }
        if !starved.is_empty() {
            // Starved partitions go first once there is credit again.
            let mut next = starved.iter().peekable();
            self.active.retain(|lane| next.next_if_eq(&lane).is_none());
            self.active.splice(0..0, starved);
        }
        due
    }

    fn pump_lane(&mut self, index: usize, link: usize, now: BootTime) -> Pumped {
        if self.lanes[index].needs_identity() && !self.adopt_identity(index) {
            return Pumped::Until(None);
        }
        let in_flight_max = self.accumulator.config().batches_in_flight_max;
        loop {
            let lane = &mut self.lanes[index];
            if let Some(batch) = lane.to_send(now) {
                let link = &mut self.links[link];
                let stream = link.stream().expect("pump has checked the link");
                if !stream.has_credit(batch.bytes().len()) {
                    return Pumped::NoCredit;
                }
                let request_seq = self.next_request_seq;
                self.next_request_seq += 1;
                stream.send(v1::ProduceStreamBatch {
                    request_seq,
                    topic: lane.topic().to_string(),
                    partition: crate::wire::partition_number(lane.partition()),
                    window: lane.window(),
                    batch: batch.bytes().clone(),
                    ..v1::ProduceStreamBatch::default()
                });
                lane.sent(request_seq);
                link.sent(request_seq, index, now);
                continue;
            }
            if !lane.has_room(in_flight_max, now) {
                return Pumped::Until(lane.paused_until(now));
            }
            match self.accumulator.take(index, now) {
                Take::Draft(draft) => {
                    if let Err(resolved) = lane.push(draft) {
                        self.resolve(vec![resolved]);
                        self.give_up_unstored();
                    }
                }
                Take::Lingers(until) => return Pumped::Until(Some(until)),
                Take::Empty => return Pumped::Until(None),
            }
        }
    }

    /// Returns the link to a partition's leader. Returns `None` while a previous link has
    /// unacknowledged batches, because the new leader could otherwise receive later batches first.
    fn link_of(&mut self, lane: usize) -> Option<usize> {
        let leadership = Some(self.accumulator.leadership());
        if self.routes[lane].leadership != leadership {
            let link = self.link_to(self.accumulator.leader(lane));
            if link != self.routes[lane].link && self.lanes[lane].is_waiting() {
                return None;
            }
            self.routes[lane] = Route { link, leadership };
        }
        Some(self.routes[lane].link)
    }

    fn link_to(&mut self, leader: Leader) -> usize {
        let mut links = self.links.iter();
        links
            .position(|link| *link.leader() == leader)
            .unwrap_or_else(|| {
                let backoff = Backoff::new(&self.client);
                self.links.push(Link::new(leader, backoff));
                self.links.len() - 1
            })
    }

    /// Returns the active senders that use a link.
    pub(super) fn lanes_on(&self, link: usize) -> Vec<usize> {
        let lanes = self.active.iter().copied();
        lanes
            .filter(|lane| self.routes[*lane].link == link)
            .collect()
    }

    /// Gives a sender the producer's identity, or else requests a new one and returns false.
    fn adopt_identity(&mut self, lane: usize) -> bool {
        if let Some(identity) = self.identity
            && self.lanes[lane].adopt(identity)
        {
            return true;
        }
        if self.identity_request.is_none() {
            let name = self.accumulator.config().name.clone().unwrap_or_default();
            let backoff = Backoff::new(&self.client);
            let leader = self.accumulator.leader(lane);
            let request = init_producer(self.brokers.clone(), leader, name, backoff);
            self.identity_request = Some(Task::spawn(request));
        }
        false
    }

    async fn wait(&mut self, due: Option<BootTime>, now: BootTime) -> Wake {
        let links = &mut self.links;
        let news = poll_fn(|context| {
            let mut links = links.iter_mut().enumerate();
            let news = links.find_map(|(index, link)| match link.poll_news(context) {
                Poll::Ready(news) => Some(Wake::Link(index, news)),
                Poll::Pending => None,
            });
            news.map_or(Poll::Pending, Poll::Ready)
        });
        let expiry =
            (!self.active.is_empty()).then(|| now.after(expiry_interval(&self.accumulator)));
        let time = [due, expiry].into_iter().flatten().min();
        let time = async {
            let Some(time) = time else {
                return pending().await;
            };
            let left = time.since(BootTime::now());
            tokio::time::sleep(left.saturating_sub(TIMER_LATENESS)).await;
            time
        };
        tokio::select! {
            biased;
            wake = news => wake,
            identity = optional(&mut self.identity_request) => {
                Wake::Identity(identity.unwrap_or(Err(Error::Closed)))
            }
            _ = optional(&mut self.topics_refresh) => Wake::Refreshed,
            _ = optional(&mut self.leader_search) => Wake::Searched,
            () = self.accumulator.work() => Wake::Work,
            time = time => Wake::Time(time),
        }
    }

    fn open(&mut self, link: usize, pause: Duration) {
        let acks = self.accumulator.config().acks;
        self.links[link].open(&self.brokers, acks, pause);
    }

    fn identified(&mut self, result: Result<Granted, Error>) {
        self.identity_request = None;
        match result {
            Ok(granted) => {
                let earlier = self.identity.replace(granted.identity);
                if earlier.is_some_and(|earlier| !granted.follows(earlier)) {
                    self.fenced();
                }
            }
            Err(error) => self.fail(self.active.clone(), &error),
        }
    }

    /// Stops a named producer permanently, because another producer now owns the name. Using or
    /// requesting a newer epoch would fence that producer in turn.
    fn fenced(&mut self) {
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
    fn handle_all(&mut self, link: usize, news: News) {
        match news {
            News::Opened(Ok(stream)) => self.links[link].opened(stream),
            News::Opened(Err(error)) => {
                self.links[link].close();
                self.fail(self.lanes_on(link), &error);
            }
            News::Event(event) => self.handle(link, event),
        }
        for link in 0..self.links.len() {
            while let Some(event) = self.links[link].stream().and_then(|it| it.try_next_event()) {
                self.handle(link, event);
            }
        }
    }

    fn handle(&mut self, link: usize, event: Event) {
        let stream = self.links[link].stream();
        let stream = stream.expect("events come from open streams");
        match event {
            Event::Acks(acks) => {
                stream.credit(acks.credit_bytes);
                self.acknowledge(link, acks.acks);
            }
            Event::Draining(pause) => {
                tracing::info!(
                    "the broker is shutting down; reconnecting after its last acknowledgement"
                );
                stream.drain(pause);
            }
            Event::Shortcut => {
                stream.has_shortcut = true;
                stream.drain(Duration::ZERO);
                // Restart the silence timer: the silence so far may have been the leader's.
                self.links[link].heard(BootTime::now());
            }
            Event::Ended(error) => {
                tracing::info!(%error, "the produce stream has ended");
                let lanes = self.lanes_on(link);
                self.disconnect(link, None);
                if let Error::Broker(broker) = &error
                    && !broker.reason.is_empty()
                    && !broker.retriable
                {
                    self.fail(lanes, &error);
                }
                return;
            }
        }
        if let Some(pause) = self.links[link].drained() {
            self.disconnect(link, Some(pause));
        }
    }

    fn acknowledge(&mut self, link: usize, acks: Vec<v1::ProduceStreamAck>) {
        let now = BootTime::now();
        self.links[link].heard(now);
        let mut resolved = Vec::new();
        let mut fenced = false;
        for v1::ProduceStreamAck { request_seq, ack } in acks {
            let Some(lane) = self.links[link].answered(request_seq) else {
                tracing::warn!(
                    request_seq,
                    "the broker acknowledged a batch that was never sent"
                );
                continue;
            };
            let ack = ack.unwrap_or_default();
            if let Some(error) = &ack.error {
                self.accumulator
                    .doubt_topic_after(self.lanes[lane].topic(), &error.reason);
                fenced |= error.reason == "FENCED";
                self.doubt_leader_after(lane, error);
            }
            self.lanes[lane].answered(request_seq, ack, now, &mut resolved);
        }
        self.resolve(resolved);
        if fenced {
            self.fenced();
        }
    }

    /// Closes a link's stream and reopens it after `pause`, or else after the backoff. An unused
    /// link to a leader is reopened only when needed.
    pub(super) fn disconnect(&mut self, link: usize, pause: Option<Duration>) {
        let backoff = self.links[link].close();
        let now = BootTime::now();
        let mut resolved = Vec::new();
        let lanes = self.lanes_on(link);
        for lane in &lanes {
            self.lanes[*lane].disconnected(now, &mut resolved);
        }
        self.resolve(resolved);
        if !lanes.is_empty() || self.links[link].leader().is_none() {
            self.open(link, pause.unwrap_or(backoff));
        }
    }

    /// Fails all batches of these senders.
    fn fail(&mut self, lanes: Vec<usize>, error: &Error) {
        let mut resolved = Vec::new();
        for lane in &lanes {
            self.lanes[*lane].fail(error, &mut resolved);
            let left = self.accumulator.take_older(*lane, BootTime(Duration::MAX));
            resolved.extend(left.into_iter().map(|ticket| (ticket, Err(error.clone()))));
        }
        self.resolve(resolved);
    }

    /// With `stop_on_failure`, fails the batches that are certainly not stored after a failure.
    fn give_up_unstored(&mut self) {
        let Some(error) = self.stopped.clone() else {
            return;
        };
        // Also abort the queues that became active before the close.
        self.activate();
        let mut resolved = Vec::new();
        for lane in &self.active {
            self.lanes[*lane].give_up_unstored(&error, &mut resolved);
            let left = self.accumulator.take_older(*lane, BootTime(Duration::MAX));
            resolved.extend(left.into_iter().map(|ticket| (ticket, Err(error.clone()))));
        }
        self.resolve(resolved);
    }

    /// Fails batches that have exceeded the delivery timeout.
    fn expire(&mut self, now: BootTime) {
        if now.since(self.expiry_checked) < expiry_interval(&self.accumulator) {
            return;
        }
        self.expiry_checked = now;
        let timeout = self.accumulator.config().delivery_timeout;
        let oldest = BootTime(now.0.saturating_sub(timeout));
        let mut resolved = Vec::new();
        for index in &self.active {
            let lane = &mut self.lanes[*index];
            lane.expire(now, &mut resolved);
            let expired = self.accumulator.take_older(*index, oldest);
            resolved.extend(
                expired
                    .into_iter()
                    .map(|ticket| (ticket, lane.not_stored())),
            );
        }
        self.resolve(resolved);
    }

    /// Disconnects streams whose acknowledgements are overdue.
    fn watch_progress(&mut self, now: BootTime) {
        for link in 0..self.links.len() {
            if self.links[link].silent_for(now) > self.client.request_timeout {
                tracing::warn!("the broker is not responding; reconnecting");
                self.disconnect(link, None);
            }
        }
    }

    fn refresh_topics(&mut self, now: BootTime) {
        let interval = self.accumulator.config().refresh_interval;
        if self.topics_refresh.is_some() || now.since(self.topics_refreshed) < interval {
            return;
        }
        self.topics_refreshed = now;
        let refresh = topics::refresh(self.brokers.clone(), Arc::clone(&self.accumulator));
        self.topics_refresh = Some(Task::spawn(refresh));
    }

    fn resolve(&mut self, resolved: Vec<Resolved>) {
        let stops = self.accumulator.config().stop_on_failure;
        for (ticket, outcome) in resolved {
            if let Err(error) = &outcome
                && stops
                && self.stopped.is_none()
            {
                let cause = error.to_string();
                let error = Error::NotSent { cause };
                self.accumulator.close(error.clone());
                self.stopped = Some(error);
            }
            self.accumulator.resolve(ticket, outcome);
        }
    }
}

/// The reason `pump_lane` stopped.
enum Pumped {
    /// Nothing more to send, until this time if given.
    Until(Option<BootTime>),
    /// The stream has no flow-control credit left.
    NoCredit,
}

fn expiry_interval(accumulator: &Accumulator) -> Duration {
    (accumulator.config().delivery_timeout / 10).min(EXPIRY_CHECK_MAX)
}
