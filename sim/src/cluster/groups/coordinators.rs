//! Simulates the I/O of a broker's coordinators. It replaces the production code in
//! `broker/service/src/group`.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::channel::oneshot;
use headwater_core::coordinator::{self, Route};
use headwater_core::group::limits::STALL_THRESHOLD_MS;
use headwater_core::group::{self, Lookup, Rejection, Topology};
use headwater_core::groups_topic::limits::TICK_MS;
use headwater_core::groups_topic::{
    Driver, DriverContext, DriverInput, DriverOutput, GroupConfig, GroupMemory, Input, Replay,
    ReplicaStatus,
};
use headwater_core::ids::{PartitionIdx, TopicId};
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::metadata::{Command, CreateGroupsTopic, Image};
use headwater_core::node::PublishedState;
use headwater_core::step::{StepContext, Ticket};

use super::check::check_log_start;
use super::connection::{Call, Query};
use super::{GroupEvent, GroupFault, MemberRef};
use crate::cluster::machine::MachineId;
use crate::cluster::process::{Caller, Reply, Timer};
use crate::cluster::simulation::Simulation;
use crate::cluster::transactions::{CallOrigin, Requester};

/// The drivers of one broker process.
pub(in crate::cluster) struct Coordinators {
    /// Indexed by partition.
    slots: Vec<Slot>,
    pub(in crate::cluster) memory: GroupMemory,
    next_ticket: u64,
    is_restoring: bool,
    topology: Arc<Topology>,
    topology_revision: u64,
}

struct Slot {
    driver: Driver,
    inputs: Vec<DriverInput>,
    calls: BTreeMap<Ticket, Call>,
    /// The senders of the requests that belong to transactions.
    requesters: BTreeMap<Ticket, Requester>,
    /// The pending requests that come from the broker itself, and not from a client.
    own_calls: BTreeMap<Ticket, oneshot::Sender<Result<group::Response, Rejection>>>,
    /// The time since which the coordinator has been able to expire members without a break.
    available_since_ms: u64,
    last_step_ms: u64,
    /// The time of the last step at which the newest metadata named this broker as the coordinator.
    last_current_ms: u64,
}

impl Coordinators {
    pub(in crate::cluster) fn new(state_bytes_max: Option<usize>) -> Coordinators {
        let defaults = GroupConfig::default();
        let config = GroupConfig {
            rewrite_threshold_bytes: 0,
            first_rebalance_delay_ms: 1_000,
            abandoned_retention_ms: 4_000,
            state_bytes_max: state_bytes_max.unwrap_or(defaults.state_bytes_max),
            ..defaults
        };
        let memory = GroupMemory::new(config.state_bytes_max as u64);
        let slot = |partition| Slot {
            driver: Driver::new(PartitionIdx(partition), config, memory.clone()),
            inputs: Vec::new(),
            calls: BTreeMap::new(),
            requesters: BTreeMap::new(),
            own_calls: BTreeMap::new(),
            available_since_ms: 0,
            last_step_ms: 0,
            last_current_ms: 0,
        };
        Coordinators {
            slots: (0..GROUPS_TOPIC_PARTITIONS).map(slot).collect(),
            memory,
            next_ticket: 0,
            is_restoring: false,
            topology: Arc::default(),
            topology_revision: 0,
        }
    }

    fn slot(&mut self, partition: PartitionIdx) -> &mut Slot {
        &mut self.slots[partition.0 as usize]
    }

    fn new_ticket(&mut self) -> Ticket {
        self.next_ticket += 1;
        Ticket(self.next_ticket)
    }

    /// Queues an input for the next step.
    fn push(&mut self, partition: PartitionIdx, input: DriverInput) {
        self.slot(partition).inputs.push(input);
    }

    fn update_topology(&mut self, image: &Image) {
        let revision = image.revision().0;
        if std::mem::replace(&mut self.topology_revision, revision) == revision {
            return;
        }
        let topology = Topology::from_image(image);
        if topology != *self.topology {
            self.topology = Arc::new(topology);
            for slot in &mut self.slots {
                let input = Input::Topology(self.topology.clone());
                slot.inputs.push(DriverInput::Coordinator(input));
            }
        }
    }
}

impl Simulation {
    /// Passes a request to the local coordinator. The client retries after a change of the
    /// metadata, and finds a remote coordinator itself.
    pub(super) fn route_group_call(&mut self, broker: MachineId, call: Call) {
        let (now_ms, unavailable) = (self.now_ms, Err(Rejection::NotCoordinator));
        let Some(image) = self.accepting_image(broker) else {
            return self.respond_to_group_call(call, unavailable, now_ms);
        };
        let group = &self.groups.groups[call.group];
        let partition = group.partition();
        if let Query::Group(request) = &call.query {
            let route = match group::look_up(&image, &group.key, request) {
                Lookup::Coordinator(route) => route,
                Lookup::NeedsUpgrade(_) => {
                    return self.respond_to_group_call(call, unavailable, now_ms);
                }
                Lookup::Respond(result) => return self.respond_to_group_call(call, result, now_ms),
            };
            if !self.prepare_route(broker, &image, route)
                || self.fails_confirmation(&image, partition, request)
            {
                return self.respond_to_group_call(call, unavailable, now_ms);
            }
        }
        let leader = coordinator::coordinator_of(&image, partition);
        if leader.is_some_and(|leader| self.machine_of(leader) != Some(broker)) {
            return self.respond_to_group_call(call, unavailable, now_ms);
        }
        let coordinators = self.coordinators(broker).expect("the broker is running");
        let ticket = coordinators.new_ticket();
        let input = DriverInput::Coordinator(self.coordinator_input(&call, ticket));
        let coordinators = self.coordinators(broker).expect("the broker is running");
        coordinators.slot(partition).calls.insert(ticket, call);
        coordinators.push(partition, input);
        self.wake_coordinator(broker, partition);
    }

    /// Whether a broker with this image must not serve the request. Before a real broker returns
    /// stable offsets, it confirms through the quorum that its metadata is current. So a deposed
    /// coordinator never returns them, even while it holds its lease.
    pub(in crate::cluster) fn fails_confirmation(
        &self,
        image: &Image,
        partition: PartitionIdx,
        request: &group::Request,
    ) -> bool {
        let requires_stable = matches!(
            request,
            group::Request::FetchOffsets {
                requires_stable: true,
                ..
            }
        );
        let leader_epoch = |image: &Image| {
            let key = coordinator::partition_key(image, partition)?;
            Some(image.partition(key)?.leader_epoch)
        };
        requires_stable && leader_epoch(image) < leader_epoch(&self.check.image)
    }

    /// Returns whether the route is ready. Otherwise proposes the next command that it needs.
    pub(in crate::cluster) fn prepare_route(
        &mut self,
        broker: MachineId,
        image: &Image,
        route: Route,
    ) -> bool {
        let level = route.feature_level.filter(|&it| it > image.feature_level());
        let raise = level.map(|level| Command::RaiseFeatureLevel { level });
        let create = route.creates_topic.then(|| {
            Command::CreateGroupsTopic(CreateGroupsTopic {
                id: TopicId(self.rng.uuid()),
                create_time_ms: 0,
            })
        });
        let Some(command) = raise.or(create) else {
            return true;
        };
        self.propose(broker, command, Caller::Background);
        false
    }

    /// Passes a request that belongs to a transaction to a local coordinator.
    pub(in crate::cluster) fn submit_to_coordinator(
        &mut self,
        broker: MachineId,
        partition: PartitionIdx,
        requester: Requester,
        input: impl FnOnce(Ticket) -> Input,
    ) {
        if let Some(image) = self.accepting_image(broker)
            && let Some(coordinators) = self.coordinators(broker)
        {
            coordinators.update_topology(&image);
            let ticket = coordinators.new_ticket();
            coordinators
                .slot(partition)
                .requesters
                .insert(ticket, requester);
            self.push_to_coordinator(broker, partition, DriverInput::Coordinator(input(ticket)));
        }
    }

    /// Passes a request of the broker itself to a local coordinator.
    pub(in crate::cluster) fn call_coordinator(
        &mut self,
        broker: MachineId,
        partition: PartitionIdx,
        input: impl FnOnce(Ticket) -> Input,
    ) -> oneshot::Receiver<Result<group::Response, Rejection>> {
        let (reply, response) = oneshot::channel();
        if let Some(coordinators) = self.coordinators(broker) {
            let ticket = coordinators.new_ticket();
            coordinators.slot(partition).own_calls.insert(ticket, reply);
            self.push_to_coordinator(broker, partition, DriverInput::Coordinator(input(ticket)));
        }
        response
    }

    pub(in crate::cluster) fn new_coordinator_ticket(&mut self, broker: MachineId) -> Ticket {
        self.coordinators(broker)
            .expect("the broker is running")
            .new_ticket()
    }

    pub(in crate::cluster) fn set_restoring(&mut self, broker: MachineId, is_restoring: bool) {
        self.coordinators(broker)
            .expect("the broker is running")
            .is_restoring = is_restoring;
    }

    /// Cancels the pending requests of a member that has closed its connection.
    pub(super) fn cancel_group_calls(&mut self, broker: MachineId, member: MemberRef) {
        let partition = self.groups.groups[member.group].partition();
        let Some(slot) = self.coordinators(broker).map(|it| it.slot(partition)) else {
            return;
        };
        let is_cancelled =
            |_: &Ticket, call: &mut Call| call.sender.is_some_and(|it| it.0 == member);
        for (ticket, _) in slot.calls.extract_if(.., is_cancelled) {
            slot.inputs
                .push(DriverInput::Coordinator(Input::Cancelled(ticket)));
        }
    }

    /// Breaks the connections whose requests are lost with a broker's process. A member would
    /// otherwise wait for a response while the next process responds to its heartbeats.
    pub(in crate::cluster) fn break_group_connections(&mut self, coordinators: &Coordinators) {
        let calls = coordinators.slots.iter().flat_map(|it| it.calls.values());
        for (member, number) in calls.filter_map(|it| it.sender) {
            let connection = &mut self.groups.consumer_mut(member).connection;
            connection.is_broken |= connection.number == number;
        }
    }

    fn coordinators(&mut self, id: MachineId) -> Option<&mut Coordinators> {
        Some(&mut self.serving(id)?.coordinators)
    }

    pub(in crate::cluster) fn accepting_image(&mut self, id: MachineId) -> Option<Arc<Image>> {
        self.accepting(id)?;
        Some(self.metadata(id)?.image.clone())
    }

    fn wake_coordinator(&mut self, id: MachineId, partition: PartitionIdx) {
        let delay_ms = self.rng.below(4);
        self.set_timer(id, delay_ms, Timer::Coordinator(partition));
    }

    pub(in crate::cluster) fn tick_coordinators(&mut self, id: MachineId) {
        self.set_timer(id, TICK_MS, Timer::CoordinatorTick);
        if self.check.image.groups_topic().is_some() {
            for partition in 0..GROUPS_TOPIC_PARTITIONS {
                self.step_coordinator(id, PartitionIdx(partition));
            }
        }
    }

    pub(in crate::cluster) fn push_to_coordinator(
        &mut self,
        id: MachineId,
        partition: PartitionIdx,
        input: DriverInput,
    ) {
        if let Some(coordinators) = self.coordinators(id) {
            coordinators.push(partition, input);
            self.wake_coordinator(id, partition);
        }
    }

    /// Returns a driver's context, and the replica's state from which it was built.
    fn driver_context(
        &mut self,
        id: MachineId,
        image: &Image,
        partition: PartitionIdx,
    ) -> Option<(DriverContext, Option<Arc<PublishedState>>)> {
        let process = self.process(id)?;
        let (serving, now) = (process.serving.as_ref()?, process.clock.now());
        let key = coordinator::partition_key(image, partition);
        let local = key.and_then(|key| serving.replicas.partitions.get(&key));
        let state = local.and_then(|it| it.published());
        let replica = match state
            .as_ref()
            .map(|it| (it.serving_epoch, it.high_watermark))
        {
            Some((Some(epoch), high_watermark)) => ReplicaStatus::Serving {
                epoch,
                high_watermark,
            },
            None if local.is_some() => ReplicaStatus::Offline,
            _ => ReplicaStatus::NotServing,
        };
        let context = DriverContext {
            step: StepContext {
                now,
                storage_full: serving.storage.is_full_for_groups(),
                wall_clock_suspect: process.clock.is_suspect(),
                clock_repair: process.clock.repair(),
                lease_expired: !process.session.has_lease(now.monotonic_ms),
                within_lease_grace_period: process.session.is_within_grace(now.monotonic_ms),
            },
            led_epoch: coordinator::led_epoch(image, serving.registration.broker, partition),
            may_have_predecessor: coordinator::may_have_predecessor(image, partition),
            replica,
            damage_end: state
                .as_ref()
                .map(|state| state.view.damage_end())
                .unwrap_or_default(),
            is_restoring: serving.coordinators.is_restoring,
        };
        Some((context, state))
    }

    /// Steps one driver, and performs its outputs.
    pub(in crate::cluster) fn step_coordinator(
        &mut self,
        broker: MachineId,
        partition: PartitionIdx,
    ) {
        let Some(image) = self.metadata(broker).map(|it| it.image.clone()) else {
            return;
        };
        let Some((context, state)) = self.driver_context(broker, &image, partition) else {
            return;
        };
        let key = coordinator::partition_key(&image, partition);
        let is_stopping = self.accepting(broker).is_none();
        let current = coordinator::coordinator_of(&self.check.image, partition);
        let is_current = current.and_then(|it| self.machine_of(it)) == Some(broker);
        let now_ms = self.now_ms;
        let coordinators = self.coordinators(broker).expect("the broker is running");
        coordinators.update_topology(&image);
        let topology = coordinators.topology.clone();
        let slot = coordinators.slot(partition);
        let has_stalled = now_ms >= slot.last_step_ms + STALL_THRESHOLD_MS / 2;
        let can_write = !context.step.lease_expired && !context.step.storage_full;
        if has_stalled || !can_write || !slot.driver.is_active() {
            slot.available_since_ms = now_ms;
        }
        slot.last_step_ms = now_ms;
        if is_current {
            slot.last_current_ms = now_ms;
        }
        let last_current_ms = slot.last_current_ms;
        slot.inputs.extend(is_stopping.then_some(DriverInput::Stop));
        let available_since_ms = slot.available_since_ms;
        for output in slot.driver.step(&context, slot.inputs.drain(..)) {
            let Some(serving) = self.serving(broker) else {
                return;
            };
            let coordinators = &mut serving.coordinators;
            let key = || key.expect("the replica exists");
            match output {
                DriverOutput::Load => {
                    let epoch = context.led_epoch.expect("only a leader loads");
                    let context = coordinator::ReplayContext::new(
                        &image,
                        serving.registration.broker,
                        partition,
                    );
                    let replay =
                        Replay::load(&state.as_ref().expect("the replica serves").view, context);
                    if let Err(coordinator::LoadError::Replay(error)) = &replay {
                        panic!("{broker} cannot replay {partition:?}: {error}");
                    }
                    coordinators.push(
                        partition,
                        DriverInput::Loaded(Box::new(replay), topology.clone()),
                    );
                    self.note(format_args!("{broker} loads the groups of {partition:?}"));
                    self.on_coordinator_load(broker, partition, epoch);
                    self.inject_group_outage(partition);
                    self.wake_coordinator(broker, partition);
                }
                DriverOutput::Append(append) => {
                    serving.storage.charge_groups(append.batch.bytes().len());
                    serving.storage.charge(append.batch.bytes().len());
                    let shard = serving.replicas.shard(key());
                    shard.append(key(), append, Reply::GroupAppend(partition));
                    self.flush(broker);
                }
                DriverOutput::Response(ticket, result) => {
                    let slot = coordinators.slot(partition);
                    if let Some(requester) = slot.requesters.remove(&ticket) {
                        self.respond_to_rpc(broker, requester, result);
                    } else if let Some(reply) = slot.own_calls.remove(&ticket) {
                        drop(reply.send(result));
                    } else if let Some(mut call) = slot.calls.remove(&ticket) {
                        // A deposed coordinator serves until it learns of that, or its lease ends.
                        if !is_current {
                            call.allow_stale_read();
                            let check = &self.groups.groups[call.group].check;
                            call.allow_stale_heartbeat(check, last_current_ms);
                        }
                        // An unclean election does not wait for the old coordinator, so it may
                        // discard writes that the old coordinator still acknowledges. Treat such a
                        // response as an error.
                        let is_superseded = context
                            .led_epoch
                            .is_some_and(|epoch| epoch < self.check.history(key()).loss_epoch);
                        let result = if is_superseded {
                            Err(Rejection::NotCoordinator)
                        } else {
                            result
                        };
                        self.respond_to_group_call(call, result, available_since_ms);
                    } else {
                        self.on_queue_response(broker, ticket, result);
                    }
                }
                DriverOutput::Assigned { group, member } => self.notify_assigned(&group, &member),
                DriverOutput::Call(call) => {
                    self.send_call(broker, CallOrigin::Coordinator(partition), call);
                }
                DriverOutput::DeadLetters(call) => self.write_dead_letters(broker, call),
                DriverOutput::AdvanceLogStart(start) => {
                    let shard = serving.replicas.shard(key());
                    shard.delete_records(key(), Some(start), Reply::GroupLogStart);
                    self.flush(broker);
                    let state = state.as_ref().expect("the replica serves");
                    check_log_start(state, start, &context.step);
                    self.check.history(key()).record_rewrite(start);
                    self.on_queue_rewrite(broker, partition);
                    if self.has_group_fault(GroupFault::CoordinatorCrash, 200) {
                        let delay_ms = self.rng.below(20);
                        self.after_group_event(delay_ms, GroupEvent::Crash(broker));
                    }
                }
                DriverOutput::ReleaseReserve => serving.storage.release_reserve_for_groups(),
            }
        }
    }
}
