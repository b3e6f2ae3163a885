//! The metadata thread, and the transport of commands to the quorum's leader.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_core::ids::{BrokerId, IncarnationId};
use headwater_core::limits::QUORUM_TICK_MS;
use headwater_core::metadata::{Applied, Command, EncodedCommand, Image, Rejected};
use headwater_core::node::{ForwardOutcome, MetadataDriver, MetadataOutput, ProposalError};
use headwater_core::quorum::{self, Context, Status};
use headwater_core::schemas::ChangeSchemas;
use headwater_core::step::Ticket;

use super::{ProcessId, Timer};
use crate::cluster::admin::{AdminRequest, CommandKind};
use crate::cluster::machine::{Exit, MachineId};
use crate::cluster::network::Message;
use crate::cluster::simulation::Simulation;
use crate::cluster::tier::CommitReply;

const PROPOSE_TIMEOUT_MS: u64 = 5_000;
const PROPOSE_BACKOFF_MS: u64 = 100;

/// The origin of a command, which gets its result.
pub(in crate::cluster) enum Caller {
    /// Does not use the result.
    Background,
    Registration,
    /// Another broker's request to join.
    Join(ProcessId),
    Unfence,
    Incarnation(IncarnationId),
    Reconciler,
    Leaders,
    Monitor,
    Task(CommitReply),
    Admin(AdminRequest),
    Schemas(ChangeSchemas),
}

pub(in crate::cluster) struct Metadata {
    pub(in crate::cluster) own_id: BrokerId,
    pub(super) driver: MetadataDriver,
    /// The published image, which the rest of the process reads.
    pub(in crate::cluster) image: Arc<Image>,
    /// The published status of the quorum.
    pub(in crate::cluster) status: Status,
    callers: BTreeMap<Ticket, (CommandKind, Caller)>,
    /// Other brokers' calls that await their position in the log.
    incoming_calls: BTreeMap<Ticket, (ProcessId, u64)>,
    /// Commands on their way to the quorum's leader, by the id of the call.
    outgoing_calls: BTreeMap<u64, Ticket>,
    /// Whether a step is scheduled, or the last one still waits for the disk.
    is_busy: bool,
    has_input: bool,
}

impl Metadata {
    pub(super) fn new(own_id: BrokerId, driver: MetadataDriver) -> Metadata {
        Metadata {
            own_id,
            image: driver.image().clone(),
            status: driver.status().clone(),
            driver,
            callers: BTreeMap::new(),
            incoming_calls: BTreeMap::new(),
            outgoing_calls: BTreeMap::new(),
            is_busy: false,
            has_input: false,
        }
    }

    pub(in crate::cluster) fn has_quorum(&self) -> bool {
        self.driver.has_quorum()
    }
}

impl Simulation {
    pub(in crate::cluster) fn metadata(&mut self, id: MachineId) -> Option<&mut Metadata> {
        self.process(id)?.metadata.as_mut()
    }

    /// Proposes a command on a broker. The caller gets no result if the process exits first.
    pub(in crate::cluster) fn propose(&mut self, id: MachineId, command: Command, caller: Caller) {
        if self.metadata(id).is_none() {
            return;
        }
        let kind = CommandKind::of(&command);
        self.check.counts.count_command(kind, false);
        self.note(format_args!("{id} proposes {command:?}"));
        let metadata = self.metadata(id).expect("the metadata is open");
        let ticket = metadata.driver.propose(command);
        metadata.callers.insert(ticket, (kind, caller));
        self.wake_metadata(id);
    }

    pub(in crate::cluster) fn on_raft_message(
        &mut self,
        id: MachineId,
        from: BrokerId,
        message: quorum::Message,
    ) {
        let storage = self.serving(id).map(|serving| serving.storage.clone());
        if let Some(metadata) = self.metadata(id) {
            metadata.driver.receive(from, message, storage.as_deref());
            self.wake_metadata(id);
        }
    }

    pub(in crate::cluster) fn on_propose(
        &mut self,
        id: MachineId,
        from: ProcessId,
        call: u64,
        command: EncodedCommand,
    ) {
        if let Some(metadata) = self.metadata(id) {
            let ticket = metadata.driver.append(command);
            metadata.incoming_calls.insert(ticket, (from, call));
            self.wake_metadata(id);
        }
    }

    pub(in crate::cluster) fn on_propose_response(
        &mut self,
        id: MachineId,
        call: u64,
        outcome: ForwardOutcome,
    ) {
        match outcome {
            ForwardOutcome::NotAppended => {
                self.set_timer(id, PROPOSE_BACKOFF_MS, Timer::ProposeRetry(call));
            }
            outcome => self.complete_call(id, call, outcome),
        }
    }

    pub(super) fn on_propose_timeout(&mut self, id: MachineId, call: u64) {
        self.complete_call(id, call, ForwardOutcome::Unknown);
    }

    pub(super) fn on_propose_retry(&mut self, id: MachineId, call: u64) {
        self.complete_call(id, call, ForwardOutcome::NotAppended);
    }

    fn complete_call(&mut self, id: MachineId, call: u64, outcome: ForwardOutcome) {
        if let Some(metadata) = self.metadata(id)
            && let Some(ticket) = metadata.outgoing_calls.remove(&call)
        {
            metadata.driver.on_forwarded(ticket, outcome);
            self.wake_metadata(id);
        }
    }

    pub(super) fn tick_quorum(&mut self, id: MachineId) {
        if self.metadata(id).is_some_and(|it| it.has_quorum()) {
            self.report_refused_connections(id);
            self.wake_metadata(id);
        }
        self.set_timer(id, QUORUM_TICK_MS, Timer::QuorumTick);
    }

    /// Schedules a step. All input that arrives until then is processed together.
    pub(super) fn wake_metadata(&mut self, id: MachineId) {
        let Some(metadata) = self.metadata(id) else {
            return;
        };
        metadata.has_input = true;
        if !std::mem::replace(&mut metadata.is_busy, true) {
            let delay_ms = self.rng.below(2);
            self.set_timer(id, delay_ms, Timer::MetadataStep);
        }
    }

    pub(super) fn step_metadata(&mut self, id: MachineId) {
        let (random, calls_before) = (self.rng.bits(), self.machine(id).disk.call_count());
        let compacts = self.rng.per_mille(self.scenario.compaction_per_mille);
        let stepped = self.with_disk(id, |process| {
            let now_ms = process.clock.now().monotonic_ms;
            let storage = process.serving.as_ref().map(|serving| &*serving.storage);
            let metadata = process.metadata.as_mut().expect("the metadata is open");
            metadata.has_input = false;
            if compacts {
                metadata.driver.request_compaction();
            }
            metadata.driver.step(&Context { now_ms, random }, storage)
        });
        match stepped {
            None => return,
            Some(Ok(())) => self.check_metadata(id),
            Some(Err(error)) => {
                self.note(format_args!("{id} cannot write the metadata: {error}"));
                assert!(self.machine(id).may_disk_fail(), "{id}: {error}");
                if !error.is_full() {
                    return self.exit(id, Exit::Process);
                }
            }
        }
        if self.machine(id).disk.call_count() == calls_before {
            self.publish_metadata(id);
        } else {
            let latency_ms = self.sync_latency_ms(id);
            self.set_timer(id, latency_ms, Timer::MetadataSynced);
        }
    }

    fn check_metadata(&mut self, id: MachineId) {
        let Some(process) = self.process(id) else {
            return;
        };
        let metadata = process.metadata.as_ref().expect("the metadata is open");
        let (driver, own_id) = (&metadata.driver, metadata.own_id);
        let (status, image) = (driver.status().clone(), driver.image().clone());
        let fresh_as_of_ms = status.fresh_as_of_ms.filter(|_| driver.has_quorum());
        let fresh_as_of_ms = fresh_as_of_ms.map(|ms| process.clock.to_simulation_ms(ms));
        self.observe_metadata(own_id, &status, fresh_as_of_ms, &image);
    }

    pub(super) fn publish_metadata(&mut self, id: MachineId) {
        let Some(process) = self.process(id) else {
            return;
        };
        let (process_id, metadata) = (process.id, process.metadata.as_mut());
        let metadata = metadata.expect("the metadata is open");
        let has_changed = !Arc::ptr_eq(&metadata.image, metadata.driver.image());
        metadata.image = metadata.driver.image().clone();
        if metadata.status != *metadata.driver.status() {
            metadata.status.clone_from(metadata.driver.status());
        }
        metadata.is_busy = false;
        let (outputs, has_input) = (metadata.driver.take_outputs(), metadata.has_input);
        if has_input {
            self.wake_metadata(id);
        }
        if has_changed {
            self.schedule_reconcile(id);
        }
        for output in outputs {
            self.execute_metadata_output(process_id, output);
        }
    }

    fn execute_metadata_output(&mut self, process: ProcessId, output: MetadataOutput) {
        let (id, call) = (process.machine, self.next_id());
        let Some(metadata) = self.metadata(id) else {
            return;
        };
        match output {
            MetadataOutput::Send { to, message } => {
                let own_id = metadata.own_id;
                let message = Message::Raft(own_id, self.machine(id).address.clone(), message);
                if let Some(to) = self.resolve(id, to) {
                    self.send(id, to, message);
                }
            }
            MetadataOutput::Forward {
                to,
                ticket,
                command,
            } => {
                metadata.outgoing_calls.insert(call, ticket);
                let listening = self.resolve(id, to);
                match listening.filter(|to| self.machine(*to).process.is_some()) {
                    Some(to) => {
                        self.send(id, to, Message::Propose(process, call, command));
                        self.set_timer(id, PROPOSE_TIMEOUT_MS, Timer::ProposeTimeout(call));
                    }
                    // The connection is refused.
                    None => self.set_timer(id, PROPOSE_BACKOFF_MS, Timer::ProposeRetry(call)),
                }
            }
            MetadataOutput::Appended(ticket, position) => {
                let outcome =
                    position.map_or(ForwardOutcome::NotAppended, ForwardOutcome::Appended);
                if let Some((from, call)) = metadata.incoming_calls.remove(&ticket) {
                    self.send_response(id, from, Message::ProposeResponse(call, outcome));
                }
            }
            MetadataOutput::Decided(ticket, result) => {
                let caller = metadata.callers.remove(&ticket);
                let (kind, caller) = caller.expect("a command is decided once");
                match &result {
                    Ok(_) => self.check.counts.count_command(kind, true),
                    Err(ProposalError::Rejected(Rejected::Internal { message })) => {
                        panic!("{kind:?} has hit a bug: {message}")
                    }
                    Err(error) => self.note(format_args!("{id}: {kind:?} failed: {error:?}")),
                }
                self.on_decided(id, caller, result);
            }
        }
    }

    fn on_decided(
        &mut self,
        id: MachineId,
        caller: Caller,
        result: Result<Applied, ProposalError>,
    ) {
        match caller {
            Caller::Background => {}
            Caller::Registration => self.on_registration(id, result),
            Caller::Join(process) => match result {
                Ok(Applied::BrokerRegistered(registered)) => {
                    self.send_response(id, process, Message::JoinResponse(registered.broker));
                }
                Err(ProposalError::Rejected(Rejected::BrokerRetired { .. })) => {
                    self.remove_machine(process.machine)
                }
                _ => {}
            },
            Caller::Unfence => self.on_unfence_decided(id),
            Caller::Incarnation(incarnation) => {
                self.on_incarnation_decided(id, incarnation, result.is_ok());
            }
            Caller::Reconciler => self.on_reconciler_command_decided(id),
            Caller::Leaders => self.on_leader_proposal_decided(id),
            Caller::Monitor => self.on_monitor_command_decided(id),
            Caller::Task(reply) => drop(reply.send(result)),
            Caller::Schemas(command) => self.on_schema_change_decided(id, command, result),
            Caller::Admin(request) => self.on_admin_command_decided(id, request, result),
        }
    }
}
