//! Transports the requests of producers and the calls between brokers, in place of `broker/service/src/facade`.

use headwater_core::coordinator;
use headwater_core::group::{
    self, CommitInTransaction, CommittedOffset, Rejection, VerifiedTransaction,
};
use headwater_core::groups_topic::{DriverInput, Input};
use headwater_core::ids::{BrokerId, PartitionIdx};
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::metadata::Image;
use headwater_core::names::GroupKey;
use headwater_core::peer::Destination;
use headwater_core::replica::{self, Append, Outcome};
use headwater_core::transaction::{
    self, Call, CallResult, CallTarget, Decision, EndProtocol, Receipt, Request, Response, Serial,
    TransactionError,
};
use headwater_log::PartitionKey;

use super::ledger::CoordinatorRecords;
use super::{Transactions, Version};
use crate::cluster::clients;
use crate::cluster::machine::MachineId;
use crate::cluster::network::Message;
use crate::cluster::process::{ProcessId, Reply};
use crate::cluster::simulation::Simulation;

const UNAVAILABLE: Result<group::Response, Rejection> = Err(Rejection::NotCoordinator);

fn marked(receipt: Option<Receipt>) -> group::Response {
    group::Response::Transaction(Response::Marked(receipt))
}

#[derive(Clone, Debug)]
pub(super) enum Target {
    Coordinator(PartitionIdx, Request),
    Group(GroupKey, group::Request),
    Marker(PartitionKey, Decision, Option<Receipt>),
}

impl Target {
    fn server(&self, image: &Image) -> Option<BrokerId> {
        match self {
            Target::Coordinator(partition, _) => coordinator::coordinator_of(image, *partition),
            Target::Group(key, _) => {
                coordinator::coordinator_of(image, key.partition(GROUPS_TOPIC_PARTITIONS))
            }
            Target::Marker(key, ..) => image.partition(*key)?.leader,
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub(in crate::cluster) enum CallOrigin {
    Replica(PartitionKey),
    Coordinator(PartitionIdx),
}

/// One attempt of a producer's step.
#[derive(Clone, Copy, Debug)]
pub(in crate::cluster) struct Attempt {
    pub(super) instance: usize,
    pub(super) number: u64,
    /// The instance's current transaction in the ledger.
    pub(super) transaction: Option<usize>,
}

#[derive(Clone, Debug)]
pub(in crate::cluster) enum Requester {
    Administrator,
    /// The result is discarded.
    Detached,
    Producer(Attempt),
    /// A broker that has received this offset commit, and asks the coordinator whether the
    /// transaction includes it. If so, the broker stores the offset, even if the producer has moved
    /// on meanwhile.
    OffsetCommit(Attempt, CommittedOffset),
    /// Offsets that reached the group's coordinator only after their transaction's marker. The
    /// `CoordinatorRecords` locate that marker in the coordinator's log.
    LateOffsets(Attempt, CoordinatorRecords),
    Broker(ProcessId, CallOrigin, Call),
}

#[derive(Clone)]
pub(in crate::cluster) struct Rpc {
    target: Target,
    requester: Requester,
}

#[derive(Clone)]
pub(in crate::cluster) struct RpcResult {
    requester: Requester,
    result: Result<group::Response, TransactionError>,
}

impl Simulation {
    pub(super) fn find_server(&mut self, target: &Target) -> MachineId {
        self.find_broker(|image| target.server(image))
    }

    pub(super) fn send_client_rpc(
        &mut self,
        broker: MachineId,
        target: Target,
        requester: Requester,
    ) {
        let rpc = Box::new(Rpc { target, requester });
        self.send_request(broker, self.now_ms, Message::Rpc(rpc));
    }

    pub(in crate::cluster) fn send_call(
        &mut self,
        id: MachineId,
        origin: CallOrigin,
        call: Call,
    ) -> Option<()> {
        let target = match call.target.clone() {
            CallTarget::Coordinator(partition, request) => Target::Coordinator(partition, request),
            CallTarget::Marker(key, decision, previous) => Target::Marker(key, decision, previous),
        };
        if let (
            CallOrigin::Coordinator(partition),
            Target::Marker(_, decision, _) | Target::Coordinator(_, Request::EndOffsets(decision)),
        ) = (origin, &target)
        {
            self.check_decision(partition, *decision);
        }
        let requester = Requester::Broker(self.process(id)?.id, origin, call);
        self.forward_rpc(id, Rpc { target, requester })
    }

    fn forward_rpc(&mut self, id: MachineId, rpc: Rpc) -> Option<()> {
        let metadata = self.metadata(id)?;
        let (own_id, image) = (metadata.own_id, metadata.image.clone());
        let server = rpc.target.server(&image).and_then(|broker| {
            if broker == own_id {
                Some(id)
            } else {
                self.resolve(id, broker)
            }
        });
        let is_deleted = |key| {
            image
                .partition(key)
                .or(self.check.image.partition(key))
                .is_none()
        };
        match (server, &rpc.target) {
            (Some(server), _) => self.send(id, server, Message::Rpc(Box::new(rpc))),
            (None, Target::Marker(key, ..)) if is_deleted(*key) => {
                self.respond_to_rpc(id, rpc.requester, Ok(marked(None)))
            }
            (None, _) => self.respond_to_rpc(id, rpc.requester, UNAVAILABLE),
        }
        Some(())
    }

    pub(in crate::cluster) fn on_rpc(&mut self, id: MachineId, Rpc { target, requester }: Rpc) {
        self.note(format_args!("{id} receives {target:?}"));
        if !self.can_serve(id, &target) {
            return self.respond_to_rpc(id, requester, UNAVAILABLE);
        }
        self.exempt_late_request(&target, &requester);
        let image = self.accepting_image(id).expect("the broker serves");
        let losses = &mut self.transactions.ledger.losses;
        losses.on_request(&image, &target, &requester);
        match target {
            Target::Coordinator(partition, request) => {
                let input = |ticket| Input::Transaction { ticket, request };
                self.submit_to_coordinator(id, partition, requester, input);
            }
            Target::Group(group, request) => {
                let partition = group.partition(GROUPS_TOPIC_PARTITIONS);
                let ended = &self.transactions.ledger.ended_offsets;
                let requester = match (&request, requester) {
                    (group::Request::CommitInTransaction(it), Requester::Producer(attempt)) => {
                        let marker =
                            ended.get(&(it.transaction.producer_id, it.transaction.serial));
                        marker.map_or(Requester::Producer(attempt), |marker| {
                            Requester::LateOffsets(attempt, *marker)
                        })
                    }
                    (_, requester) => requester,
                };
                let input = |ticket| Input::Request {
                    ticket,
                    group,
                    request,
                };
                self.submit_to_coordinator(id, partition, requester, input);
            }
            Target::Marker(key, decision, previous) => {
                let serving = self.serving(id).expect("the broker serves");
                let append = Append::marker(&decision, previous);
                serving.storage.charge(append.batch.bytes().len());
                let reply = Reply::Marker(key, Box::new(requester));
                serving.replicas.shard(key).append(key, append, reply);
                self.flush(id);
            }
        }
    }

    fn can_serve(&mut self, id: MachineId, target: &Target) -> bool {
        let Some(image) = self.accepting_image(id) else {
            return false;
        };
        let is_ready = match target {
            Target::Marker(key, ..) => {
                matches!(self.route(id, *key, true), Some(Destination::Local))
            }
            Target::Coordinator(_, Request::Init { id: name, .. }) => {
                transaction::look_up(&image, name)
                    .is_ok_and(|route| self.prepare_route(id, &image, route))
            }
            Target::Coordinator(..) => true,
            Target::Group(group, request) => {
                let partition = group.partition(GROUPS_TOPIC_PARTITIONS);
                !self.fails_confirmation(&image, partition, request)
            }
        };
        is_ready && target.server(&image).and_then(|it| self.machine_of(it)) == Some(id)
    }

    /// Version 1 cannot tell two kinds of late request from those of the producer's next transaction:
    /// an end on a fresh connection, and an offset commit.
    fn exempt_late_request(&mut self, target: &Target, requester: &Requester) {
        let attempt = match (target, requester) {
            (_, Requester::OffsetCommit(attempt, _))
            | (
                Target::Coordinator(
                    _,
                    Request::End {
                        protocol: EndProtocol::V1 { serial: None },
                        ..
                    },
                ),
                Requester::Producer(attempt),
            ) => attempt,
            _ => return,
        };
        let instance = &self.transactions.instances[attempt.instance];
        let version = self.transactions.jobs[instance.job].version;
        if let Some(number) = attempt.transaction
            && version == Version::V1
            && instance.transaction != Some(number)
        {
            self.transactions.ledger.exempt_successors(number);
        }
    }

    pub(in crate::cluster) fn on_marker_appended(
        &mut self,
        id: MachineId,
        key: PartitionKey,
        requester: Requester,
        outcome: Option<Outcome>,
    ) {
        // The leader of a read-only partition may report success without writing the marker. No
        // follower then confirms that it still leads, so the result counts only if its epoch is
        // still current. A real broker asks the quorum for the current epoch. The simulator reads
        // the epoch from the committed metadata.
        let epoch = self.check.image.partition(key).map(|it| it.leader_epoch);
        let result = match outcome {
            Some(Outcome::Marked {
                receipt,
                skipped_in,
                ..
            }) if skipped_in.is_none() || skipped_in == epoch => Ok(marked(receipt)),
            _ => UNAVAILABLE,
        };
        self.respond_to_rpc(id, requester, result);
    }

    pub(in crate::cluster) fn respond_to_rpc(
        &mut self,
        id: MachineId,
        requester: Requester,
        result: Result<group::Response, Rejection>,
    ) {
        if matches!(requester, Requester::Detached) {
            return;
        }
        self.note(format_args!("{id} returns {result:?} to {requester:?}"));
        let result = result.map_err(|rejection| match rejection {
            Rejection::Transaction(error) => error,
            _ => TransactionError::Unavailable,
        });
        if let (Requester::LateOffsets(_, marker), Ok(group::Response::Partitions(results))) =
            (&requester, &result)
            && results.iter().any(Result::is_ok)
        {
            self.check_late_offsets(*marker);
        }
        if let Ok(group::Response::Transaction(response)) = &result {
            self.observe_response(&requester, response);
            if let (
                Requester::OffsetCommit(attempt, offset),
                Response::PartitionsAdded(serial, _),
            ) = (&requester, response)
            {
                let rpc = self.offset_commit(*attempt, *serial, offset.clone());
                self.forward_rpc(id, rpc);
                return;
            }
        }
        let process = match &requester {
            Requester::Broker(process, ..) => Some(*process),
            _ => None,
        };
        let result = Box::new(RpcResult { requester, result });
        match process {
            Some(process) => self.send_response(id, process, Message::RpcResult(result)),
            None => self.respond_to_client(clients::Response::Rpc(result)),
        }
    }

    fn observe_response(&mut self, requester: &Requester, response: &Response) {
        let (ledger, counts) = (&mut self.transactions.ledger, &mut self.check.counts);
        match (requester, response) {
            (Requester::Administrator, _) => {
                counts.count("transactions: aborts by an administrator")
            }
            (_, Response::Owned(true, _)) => counts.count("transactions: owners that were found"),
            (Requester::Broker(_, _, call), Response::Done) => {
                if let CallTarget::Coordinator(partition, Request::EndOffsets(it)) = &call.target {
                    let marker = self.committed_records(*partition);
                    let ended = &mut self.transactions.ledger.ended_offsets;
                    ended.insert((it.producer.id, it.serial), marker);
                }
            }
            (
                Requester::Broker(_, CallOrigin::Replica(key), call),
                Response::PartitionsAdded(serial, _),
            ) => {
                if let CallTarget::Coordinator(_, Request::AddPartitions { producer, .. }) =
                    &call.target
                {
                    ledger.record_verification(producer.id, *key, *serial);
                }
            }
            _ => {}
        }
    }

    /// Builds the second part of an offset commit.
    fn offset_commit(&mut self, attempt: Attempt, serial: Serial, offset: CommittedOffset) -> Rpc {
        let Transactions {
            jobs,
            instances,
            ledger,
        } = &mut self.transactions;
        let (instance, number) = (
            &instances[attempt.instance],
            attempt.transaction.expect("a transaction is open"),
        );
        let transaction = &mut ledger.transactions[number];
        if instance.attempt == attempt.number {
            transaction.offsets_serial = Some(serial);
        }
        let source = jobs[instance.job].source.clone().expect("the job copies");
        let commit = CommitInTransaction {
            transaction: VerifiedTransaction {
                id: instance.id.clone(),
                producer_id: transaction.producer.id,
                serial,
            },
            member: None,
            offsets: vec![(source.input, offset)],
        };
        Rpc {
            target: Target::Group(
                source.group,
                group::Request::CommitInTransaction(Box::new(commit)),
            ),
            requester: Requester::Producer(attempt),
        }
    }

    pub(in crate::cluster) fn on_rpc_result(&mut self, RpcResult { requester, result }: RpcResult) {
        match requester {
            Requester::Administrator | Requester::Detached => {}
            Requester::Producer(attempt)
            | Requester::OffsetCommit(attempt, _)
            | Requester::LateOffsets(attempt, _) => self.on_step_result(attempt, result),
            Requester::Broker(process, origin, call) => {
                let result = result.map(|response| match response {
                    group::Response::Transaction(response) => response,
                    other => panic!("{call:?} returns {other:?}"),
                });
                self.deliver_call_result(
                    process.machine,
                    origin,
                    Box::new(CallResult { call, result }),
                );
            }
        }
    }

    fn deliver_call_result(&mut self, id: MachineId, origin: CallOrigin, result: Box<CallResult>) {
        match origin {
            CallOrigin::Replica(key) => {
                if let Some(serving) = self.serving(id) {
                    serving
                        .replicas
                        .shard(key)
                        .push_input(key, replica::Input::CallCompleted(result));
                    self.flush(id);
                }
            }
            CallOrigin::Coordinator(partition) => {
                let input = DriverInput::Coordinator(Input::CallCompleted(result));
                self.push_to_coordinator(id, partition, input);
            }
        }
    }
}
