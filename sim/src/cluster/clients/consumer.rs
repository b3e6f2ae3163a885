//! Consumers, which read a partition from its start to the high watermark or the last stable
//! offset, from the current leader or the nearest replica.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_core::metadata::Image;
use headwater_core::nearest::{self, Redirects};
use headwater_core::node::PublishedState;
use headwater_core::peer::Destination;
use headwater_log::{LogView, PartitionKey};
use headwater_record::{Batch, LeaderEpoch, Offset, batches};

use super::Response;
use super::table::TableReader;
use crate::cluster::check::Isolation;
use crate::cluster::faults::Fault;
use crate::cluster::machine::MachineId;
use crate::cluster::network::Message;
use crate::cluster::process::ProcessId;
use crate::cluster::simulation::{Event, Phase, Simulation};

const FETCH_BYTES_MAX: usize = 16_000;

/// Reads one partition.
pub(in crate::cluster) struct Consumer {
    pub(in crate::cluster) key: PartitionKey,
    pub(in crate::cluster) position: Offset,
    /// The latest leader epoch seen. Earlier leaders may have a lower high watermark.
    epoch: LeaderEpoch,
    /// The presumed leader, or the follower that it has named.
    broker: MachineId,
    /// The state of this consumer's connection to each broker.
    redirects: BTreeMap<MachineId, Redirects>,
    /// The only broker that the consumer reaches, unless it connects to leaders directly.
    proxy: Option<MachineId>,
    /// Number of the current request. Responses to earlier ones are stale.
    request_number: u64,
    is_waiting: bool,
    table: Option<TableReader>,
    pub(in crate::cluster) isolation: Isolation,
}

#[derive(Clone)]
pub(in crate::cluster) struct FetchRequest {
    consumer: usize,
    key: PartitionKey,
    position: Offset,
    number: u64,
    is_direct: bool,
    /// Empty if the consumer has no rack, or reaches only one broker.
    rack: String,
    sent_ms: u64,
    bytes_max: usize,
    isolation: Isolation,
    /// The process that has forwarded the request.
    forwarder: Option<ProcessId>,
}

#[derive(Clone)]
pub(in crate::cluster) struct FetchResponse {
    request: FetchRequest,
    /// `None` if the broker cannot serve the request.
    fetched: Option<Fetched>,
    /// The leader, or the preferred read replica.
    next_broker: Option<MachineId>,
}

#[derive(Clone)]
struct Fetched {
    epoch: LeaderEpoch,
    log_start: Offset,
    high_watermark: Offset,
    batches: Vec<Batch>,
    /// Whether the broker had missed an election or a compaction of the tier.
    is_stale: bool,
    is_from_follower: bool,
}

impl Consumer {
    /// The broker that gets the next fetch.
    pub(in crate::cluster) fn server(&self) -> MachineId {
        self.proxy.unwrap_or(self.broker)
    }
}

impl Simulation {
    pub(super) fn add_consumer(&mut self, key: PartitionKey, table: Option<TableReader>) {
        let (broker, proxy) = (self.random_machine(), self.choose_proxy());
        self.schedule(0, Event::Consume(self.consumers.len()));
        self.consumers.push(Consumer {
            key,
            position: Offset::ZERO,
            epoch: LeaderEpoch::default(),
            broker,
            redirects: BTreeMap::new(),
            proxy,
            request_number: 0,
            is_waiting: false,
            isolation: match (&table, self.scenario.transactions) {
                (Some(_), Some(_)) => Isolation::Committed,
                _ => Isolation::Uncommitted,
            },
            table,
        });
    }

    /// Sends a consumer's next fetch. If the last one got no response, it tries another broker.
    pub(in crate::cluster) fn step_consumer(&mut self, index: usize) {
        let other = self.random_machine();
        let proxy = self.current_proxy(self.consumers[index].proxy, other);
        let consumer = &mut self.consumers[index];
        consumer.proxy = proxy;
        if self.check.image.partition(consumer.key).is_none() {
            return;
        }
        if std::mem::replace(&mut consumer.is_waiting, true) {
            consumer.broker = other;
        }
        consumer.request_number += 1;
        let mut bytes_max = FETCH_BYTES_MAX;
        if let Some(table) = consumer
            .table
            .as_mut()
            .filter(|_| self.phase == Phase::Faults)
        {
            bytes_max = table.fetch_bytes_max;
            let end = self.check.committed_end(consumer.key);
            // Reading only the last part reaches a value just before a pass removes it.
            if self.rng.below(if consumer.position < end { 50 } else { 5 }) == 0 {
                let count = *self.rng.choose(&[100, 300, u64::MAX]);
                consumer.position = Offset::new(consumer.position.get().saturating_sub(count));
                table.clear();
            }
        }
        let request = FetchRequest {
            consumer: index,
            key: consumer.key,
            position: consumer.position,
            number: consumer.request_number,
            is_direct: proxy.is_none(),
            rack: proxy.map_or_else(|| self.scenario.rack(index), |_| String::new()),
            sent_ms: self.now_ms,
            bytes_max,
            isolation: consumer.isolation,
            forwarder: None,
        };
        let (key, broker) = (consumer.key, consumer.server());
        self.send_request(broker, self.now_ms, Message::Fetch(request));
        // A consumer that has fallen far behind must catch up before the deadline.
        let lags = self.consumers[index].position < self.check.committed_end(key);
        let interval_ms = match self.phase {
            Phase::Draining if lags => 100,
            _ => self.rng.within(100, 600),
        };
        self.schedule(interval_ms, Event::Consume(index));
    }

    pub(in crate::cluster) fn on_fetch(
        &mut self,
        id: MachineId,
        mut request: FetchRequest,
    ) -> Option<()> {
        let state = match self.route(id, request.key, request.is_direct)? {
            Destination::Local => {
                if let Some(follower) = self.redirect(id, &request) {
                    self.check.counts.count("redirects to a follower");
                    let response = FetchResponse {
                        request,
                        fetched: None,
                        next_broker: Some(follower),
                    };
                    self.respond_to_fetch(id, response);
                    return Some(());
                }
                let state = self.serving(id)?.replicas.state(request.key);
                state.filter(|it| it.serving_epoch.is_some())
            }
            Destination::Forward(leader) => {
                let target = self.resolve(id, leader)?;
                (request.is_direct, request.forwarder) = (true, Some(self.process(id)?.id));
                self.check.counts.count("forwarded fetches");
                self.send(id, target, Message::Fetch(request));
                return Some(());
            }
            Destination::Redirect(_) => self.follower_state(id, &request),
            Destination::Offline => None,
        };
        let is_cold = |view: &LogView| request.position.max(view.log_start()) < view.local_start();
        let has_records = |it: &PublishedState| request.position < request.isolation.end(it);
        if let Some(state) = state
            .as_ref()
            .filter(|it| is_cold(&it.view) && has_records(it))
        {
            self.fetch_cold(id, request, state);
            return Some(());
        }
        let response = FetchResponse {
            fetched: state.and_then(|state| self.read_local(id, &request, &state)),
            next_broker: self.leader_hint(id, request.key),
            request,
        };
        self.respond_to_fetch(id, response);
        Some(())
    }

    /// Returns the follower to which a leader sends the consumer.
    fn redirect(&mut self, id: MachineId, request: &FetchRequest) -> Option<MachineId> {
        let image = &self.metadata(id)?.image;
        let follower = nearest::follower(image, image.partition(request.key)?, &request.rack)?;
        let follower = self.machine_of(follower)?;
        let consumer = &mut self.consumers[request.consumer];
        let redirects = consumer.redirects.entry(id).or_default();
        redirects.expire(self.now_ms);
        redirects
            .try_add(request.key, self.now_ms)
            .then_some(follower)
    }

    /// Returns a follower's state, if it serves the request.
    fn follower_state(
        &mut self,
        id: MachineId,
        request: &FetchRequest,
    ) -> Option<Arc<PublishedState>> {
        let process = self.process(id)?;
        let (metadata, serving) = process.metadata.as_ref().zip(process.serving.as_ref())?;
        let (image, state) = (&metadata.image, serving.replicas.state(request.key)?);
        let chosen = nearest::follower(image, image.partition(request.key)?, &request.rack)?;
        let serves = chosen == metadata.own_id
            && nearest::is_current(&state, &process.session, process.clock.now().monotonic_ms)
            && (state.view.log_start()..=state.view.end()).contains(&request.position);
        serves.then_some(state)
    }

    fn respond_to_fetch(&mut self, id: MachineId, response: FetchResponse) {
        match response.request.forwarder {
            Some(forwarder) => self.send_response(id, forwarder, Message::FetchResponse(response)),
            None => self.respond_to_client(Response::Fetch(response)),
        }
    }

    fn fetch_cold(&mut self, id: MachineId, request: FetchRequest, state: &PublishedState) {
        let (epoch, is_from_follower) = (state.role_epoch, state.serving_epoch.is_none());
        let (log_start, high_watermark) = (state.view.log_start(), state.high_watermark);
        let range = (
            request.position.max(log_start),
            request.isolation.end(state),
        );
        let is_stale = self.is_stale(id, request.key);
        self.read_cold(
            id,
            request.key,
            range,
            request.isolation,
            move |simulation, slice| {
                let batches = batches(slice.bytes).collect::<Result<_, _>>();
                let batches = batches.expect("the tier has verified the batches");
                let fetched = Some(Fetched {
                    epoch,
                    log_start,
                    high_watermark,
                    batches,
                    is_stale,
                    is_from_follower,
                });
                simulation.respond_to_fetch(
                    id,
                    FetchResponse {
                        request,
                        fetched,
                        next_broker: None,
                    },
                );
            },
        );
    }

    fn is_stale(&mut self, id: MachineId, key: PartitionKey) -> bool {
        let version = |image: &Image| {
            let partition = image.partition(key)?;
            Some((
                partition.leader_epoch,
                partition.tier.map(|it| it.first_dirty_offset),
            ))
        };
        let known = self
            .serving(id)
            .and_then(|it| version(it.reconciler.image()));
        known != version(&self.check.image)
    }

    fn read_local(
        &mut self,
        id: MachineId,
        request: &FetchRequest,
        state: &PublishedState,
    ) -> Option<Fetched> {
        let (key, view, end) = (request.key, &state.view, request.isolation.end(state));
        let (epoch, from) = (state.role_epoch, request.position.max(view.log_start()));
        let mut fetched = Fetched {
            epoch,
            log_start: view.log_start(),
            high_watermark: state.high_watermark,
            batches: Vec::new(),
            is_stale: self.is_stale(id, key),
            is_from_follower: state.serving_epoch.is_none(),
        };
        if from < end {
            let slice = request
                .isolation
                .read(view, from..end, request.bytes_max)
                .inspect_err(|error| {
                    let is_damaged = self.check.history(key).damaged_on == Some(id);
                    assert!(is_damaged, "{id} cannot read {key:?} at {from}: {error}");
                });
            let batches = batches(slice.ok()?.bytes).collect::<Result<_, _>>();
            fetched.batches = batches.expect("the log has verified the batches");
        }
        Some(fetched)
    }

    pub(super) fn on_fetch_response(&mut self, response: FetchResponse) {
        let other = self.random_machine();
        let (key, consumer) = (
            response.request.key,
            &mut self.consumers[response.request.consumer],
        );
        // A committed read of many tiny objects outlasts the interval between two fetches.
        let is_catching_up = self.phase == Phase::Draining
            && consumer.isolation == Isolation::Committed
            && response.fetched.is_some();
        if (consumer.request_number != response.request.number && !is_catching_up)
            || consumer.position != response.request.position
            || self.check.image.partition(key).is_none()
        {
            return;
        }
        consumer.is_waiting = false;
        let history = self.check.history(key);
        let is_current = |it: &Fetched| it.epoch >= consumer.epoch && history.covers(it.epoch);
        let Some(fetched) = response.fetched.filter(is_current) else {
            consumer.broker = response.next_broker.unwrap_or(other);
            return;
        };
        if let Some(table) = &mut consumer.table
            && consumer.epoch < fetched.epoch
        {
            let clocks = || self.machines.iter().map(|machine| machine.clock.wall_ms());
            let extremes = clocks().min().zip(clocks().max());
            table.on_leader_change(extremes.map_or(0, |(min, max)| max.abs_diff(min)));
        }
        consumer.epoch = fetched.epoch;
        let (position, end) = (consumer.position, fetched.high_watermark);
        assert!(
            position <= end || fetched.is_from_follower,
            "a consumer of {key:?} is at {position}, beyond the high watermark {end}"
        );
        consumer.position = position.max(fetched.log_start);
        let is_timed = !fetched.is_stale && !self.scenario.faults.contains(&Fault::ClockJump);
        let sent_ms = is_timed.then_some(response.request.sent_ms);
        let follower_batches = if fetched.is_from_follower {
            fetched.batches.len()
        } else {
            0
        };
        for batch in fetched.batches {
            history.check_read(&batch, consumer.position, consumer.isolation);
            if let Some(table) = &mut consumer.table {
                table.apply(
                    &history.compaction,
                    &batch,
                    consumer.position,
                    sent_ms,
                    self.now_ms,
                );
            }
            consumer.position = batch.header().end_offset();
        }
        self.check
            .counts
            .count_many("batches read from a follower", follower_batches as u64);
    }

    /// Updates the consumers of a partition that has lost records. Their key-value tables may hold
    /// lost values, so the tables are cleared. Positions normally stay, because new records get
    /// offsets beyond the lost ones. If new records reuse the offsets from `reused_start` on, each
    /// consumer beyond that offset moves back to it.
    pub(in crate::cluster) fn notify_consumers_of_loss(
        &mut self,
        key: PartitionKey,
        reused_start: Option<Offset>,
    ) {
        for consumer in self.consumers.iter_mut().filter(|it| it.key == key) {
            consumer.position = consumer.position.min(reused_start.unwrap_or(Offset::MAX));
            consumer.table.iter_mut().for_each(TableReader::clear);
            consumer.request_number += 1;
        }
    }
}
