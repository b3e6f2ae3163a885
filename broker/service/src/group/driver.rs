//! The task that performs the I/O of one [`Driver`].

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use headwater_core::coordinator::{self, ReplayContext};
use headwater_core::group::{Rejection, Response, Topology};
use headwater_core::groups_topic::limits::TICK_MS;
use headwater_core::groups_topic::{
    Driver, DriverContext, DriverInput, DriverOutput, Input, Replay, ReplicaStatus,
};
use headwater_core::health::Finding;
use headwater_core::ids::PartitionIdx;
use headwater_core::replica::Append;
use headwater_core::step::{StepContext, Ticket};
use headwater_record::Offset;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::spawn_blocking;
use tokio::time::{MissedTickBehavior, interval};

use super::coordinators::Groups;
use super::parts::CoordinatorParts;
use super::query::Query;
use crate::runtime::task::spawn;
use crate::storage::calls::CallOrigin;
use crate::storage::partition::handle::PartitionHandle;
use crate::storage::partition::published::PublishedState;
use crate::storage::partition::reply::{ReplyRoute, ReplyTo, StreamReply, StreamSlot};
use crate::storage::partition::wait::Waiter;

/// A replica that serves reads, with the state from which a step's context was built.
struct ServingReplica {
    handle: Arc<PartitionHandle>,
    published: Arc<PublishedState>,
}

pub(super) struct DriverTask {
    groups: Arc<Groups>,
    parts: Arc<CoordinatorParts>,
    partition: PartitionIdx,
    driver: Driver,
    /// The inputs of the next step.
    inputs: Vec<DriverInput>,
    pending_replies: HashMap<Ticket, oneshot::Sender<Result<Response, Rejection>>>,
    next_ticket: u64,
    outcome_sender: mpsc::UnboundedSender<StreamReply>,
    outcomes: mpsc::UnboundedReceiver<StreamReply>,
    call_result_sender: mpsc::UnboundedSender<Input>,
    call_results: mpsc::UnboundedReceiver<Input>,
}

impl DriverTask {
    pub(super) fn new(
        groups: Arc<Groups>,
        parts: Arc<CoordinatorParts>,
        partition: PartitionIdx,
    ) -> DriverTask {
        let (outcome_sender, outcomes) = mpsc::unbounded_channel();
        let (call_result_sender, call_results) = mpsc::unbounded_channel();
        DriverTask {
            driver: Driver::new(partition, parts.config, parts.state_memory.clone()),
            groups,
            parts,
            partition,
            inputs: Vec::new(),
            pending_replies: HashMap::new(),
            next_ticket: 0,
            outcome_sender,
            outcomes,
            call_result_sender,
            call_results,
        }
    }

    /// Runs until `stop` changes and the driver has finished.
    pub(super) async fn run(
        mut self,
        mut queries: mpsc::Receiver<Query>,
        mut stop: watch::Receiver<()>,
    ) {
        let mut topology = self.parts.metadata.watch_topology();
        let mut tick = interval(Duration::from_millis(TICK_MS));
        tick.set_missed_tick_behavior(MissedTickBehavior::Skip);
        let mut is_stopping = false;
        loop {
            let was_active = self.driver.is_active();
            let replica_waiter = self.step().await;
            // A step that abandons the coordinator has not registered the waiter.
            if !self.inputs.is_empty() || (was_active && !self.driver.is_active()) {
                continue;
            }
            if is_stopping && self.driver.is_idle() {
                return;
            }
            let capacity = self.driver.capacity();
            tokio::select! {
                Some(query) = queries.recv(), if capacity > 0 => {
                    // The topology tells the coordinator which partitions have lost records, and an
                    // offset commit must take every known loss into account. `topology.changed()`
                    // below fires only after the reconciler has applied the new metadata, which may
                    // be too late. So refresh the topology before each round of queries.
                    self.refresh_topology();
                    let more = std::iter::from_fn(|| queries.try_recv().ok());
                    for query in std::iter::once(query).chain(more).take(capacity) {
                        self.register(query);
                    }
                }
                Some(StreamReply { result, .. }) = self.outcomes.recv() => {
                    self.inputs.push(DriverInput::Appended(result.map(drop)));
                }
                Some(result) = self.call_results.recv() => {
                    let more = std::iter::from_fn(|| self.call_results.try_recv().ok());
                    self.inputs.extend(std::iter::once(result).chain(more).map(DriverInput::Coordinator));
                }
                Ok(()) = topology.changed() => self.refresh_topology(),
                _ = replica_waiter.updated() => {}
                _ = tick.tick(), if !self.driver.is_idle() => self.collect_cancelled(),
                _ = stop.changed(), if !is_stopping => {
                    is_stopping = true;
                    self.inputs.push(DriverInput::Stop);
                }
            }
        }
    }

    fn register(&mut self, query: Query) {
        let ticket = Ticket(self.next_ticket);
        self.next_ticket += 1;
        self.pending_replies.insert(ticket, query.reply);
        let input = (query.input)(ticket);
        self.inputs.push(DriverInput::Coordinator(input));
    }

    /// Reports cancelled queries to the coordinator, which may be waiting for other members on
    /// their behalf.
    fn collect_cancelled(&mut self) {
        let cancelled = self
            .pending_replies
            .extract_if(|_, reply| reply.is_closed());
        let input = |(ticket, _)| DriverInput::Coordinator(Input::Cancelled(ticket));
        self.inputs.extend(cancelled.map(input));
    }

    /// Passes the newest topology (the topics, settings and losses from the metadata) to an active
    /// coordinator. An inactive coordinator gets the topology when it is loaded.
    fn refresh_topology(&mut self) {
        if self.driver.is_active() {
            let input = Input::Topology(self.topology());
            self.inputs.push(DriverInput::Coordinator(input));
        }
    }

    fn topology(&self) -> Arc<Topology> {
        self.groups.topics.get(&self.parts.metadata.image())
    }

    /// Steps the driver. While this broker leads without a coordinator, the returned waiter reports
    /// the replica's next change.
    async fn step(&mut self) -> Arc<Waiter> {
        let waiter = Arc::default();
        let (context, replica) = self.observe(&waiter);
        let outputs = self.driver.step(&context, self.inputs.drain(..));
        let replica = || replica.as_ref().expect("only a serving replica is used");
        for output in outputs {
            match output {
                DriverOutput::Load => self.load(replica()).await,
                DriverOutput::Append(append) => self.append(replica(), append).await,
                DriverOutput::Response(ticket, response) => {
                    if let Some(reply) = self.pending_replies.remove(&ticket) {
                        drop(reply.send(response));
                    }
                }
                DriverOutput::Assigned { group, member } => {
                    self.groups.watchers.notify(group, member);
                }
                DriverOutput::Call(call) => {
                    let origin = CallOrigin::Coordinator(self.call_result_sender.clone());
                    self.parts.calls.send(call, origin);
                }
                DriverOutput::DeadLetters(call) => {
                    self.parts
                        .calls
                        .send_dead_letters(call, self.call_result_sender.clone());
                }
                DriverOutput::AdvanceLogStart(start) => advance_log_start(replica(), start),
                DriverOutput::ReleaseReserve => {
                    let storage = self.parts.storage.clone();
                    drop(spawn_blocking(move || storage.release_reserve_for_groups()).await);
                }
            }
        }
        waiter
    }

    fn observe(&self, waiter: &Arc<Waiter>) -> (DriverContext, Option<ServingReplica>) {
        let parts = &self.parts;
        let image = parts.metadata.image();
        parts.state_memory.tenants.update(image.security());
        let led_epoch = coordinator::led_epoch(&image, parts.metadata.own_id(), self.partition);
        let key = led_epoch.and(coordinator::partition_key(&image, self.partition));
        let (status, replica) = match key.and_then(|key| parts.registry.get(key)) {
            Some(handle) => {
                if !self.driver.is_active() {
                    handle.publisher.watch(waiter, 0);
                }
                replica_status(handle)
            }
            None => (ReplicaStatus::NotServing, None),
        };
        let now = parts.clock.now();
        let context = DriverContext {
            step: StepContext {
                now,
                storage_full: parts.storage.is_full_for_groups(),
                wall_clock_suspect: parts.clock.is_suspect(),
                clock_repair: parts.clock.repair(),
                lease_expired: !parts.session.has_lease(now.monotonic_ms),
                within_lease_grace_period: parts.session.is_within_grace(now.monotonic_ms),
            },
            led_epoch,
            may_have_predecessor: coordinator::may_have_predecessor(&image, self.partition),
            replica: status,
            damage_end: replica
                .as_ref()
                .map_or(Offset::ZERO, |replica| replica.published.view.damage_end()),
            is_restoring: self.groups.is_restoring.load(Ordering::Acquire),
        };
        (context, replica)
    }

    async fn load(&mut self, replica: &ServingReplica) {
        let view = replica.published.view.clone();
        let metadata = &self.parts.metadata;
        let context = ReplayContext::new(&metadata.image(), metadata.own_id(), self.partition);
        let replay = spawn_blocking(move || Replay::load(&view, context)).await;
        let replay = replay.expect("reading does not panic");
        if let Some(range) = replay.as_ref().ok().and_then(Replay::skipped) {
            let finding = Finding::group_records_lost(self.partition.0, &range);
            self.parts.findings.add(finding);
        }
        let loaded = DriverInput::Loaded(Box::new(replay), self.topology());
        self.inputs.push(loaded);
    }

    async fn append(&mut self, replica: &ServingReplica, append: Append) {
        let bytes = append.batch.bytes().len();
        let memory = self.parts.append_memory.take(bytes).await;
        self.parts.storage.charge_groups(bytes);
        self.parts.storage.charge(bytes);
        let slot = StreamSlot { queue: 0, index: 0 };
        let route = ReplyRoute::Stream(self.outcome_sender.clone(), slot);
        let reply = ReplyTo::new(route, Some(memory));
        replica.handle.append(append, reply);
    }
}

fn replica_status(handle: Arc<PartitionHandle>) -> (ReplicaStatus, Option<ServingReplica>) {
    if handle.publisher.is_opening() {
        return (ReplicaStatus::Opening, None);
    }
    let Some(published) = handle.published() else {
        return (ReplicaStatus::Offline, None);
    };
    let Some(epoch) = published.serving_epoch else {
        return (ReplicaStatus::NotServing, None);
    };
    let status = ReplicaStatus::Serving {
        epoch,
        high_watermark: published.high_watermark,
    };
    (status, Some(ServingReplica { handle, published }))
}

fn advance_log_start(replica: &ServingReplica, start: Offset) {
    let handle = replica.handle.clone();
    spawn(async move {
        if let Err(rejection) = handle.delete_records(Some(start)).await {
            tracing::warn!(%rejection, "cannot delete old group records");
        }
    });
}
