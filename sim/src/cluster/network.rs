//! Single messages between brokers and clients, and their faults in transit.

use std::collections::BTreeMap;

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{EncodedCommand, RegisterBroker};
use headwater_core::node::ForwardOutcome;
use headwater_core::quorum;
use headwater_core::transaction::limits::CALL_TIMEOUT_MS;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::clients::{FetchRequest, FetchResponse, ProduceRequest, Response};
use super::faults::Fault;
use super::machine::MachineId;
use super::process::{Address, ProcessId};
use super::simulation::{Event, Phase, Simulation};
use super::transactions::{Rpc, RpcResult};

/// A message to a broker.
#[derive(Clone)]
pub(super) enum Message {
    /// Carries the sender's id and address.
    Raft(BrokerId, Address, quorum::Message),
    /// Queries the identity of the process at an address.
    Identify(ProcessId),
    Identity(Option<BrokerId>, Address),
    /// A command for the quorum's leader, with the id of the call.
    Propose(ProcessId, u64, EncodedCommand),
    ProposeResponse(u64, ForwardOutcome),
    Join(ProcessId, RegisterBroker),
    JoinResponse(BrokerId),
    Produce(ProduceRequest),
    Fetch(FetchRequest),
    /// The leader's response to a forwarded fetch.
    FetchResponse(FetchResponse),
    /// A forwarded request to delete the records before an offset.
    DeleteRecords(PartitionKey, Offset),
    Rpc(Box<Rpc>),
    RpcResult(Box<RpcResult>),
}

#[derive(Clone)]
pub(super) struct Envelope {
    /// The client and server of the connection between two brokers that carries the message.
    link: Option<(MachineId, MachineId)>,
    to: MachineId,
    /// Set if only this process can receive the message.
    process: Option<ProcessId>,
    message: Message,
}

#[derive(Default)]
pub(super) struct Network {
    /// The times until which a client cannot use connections to a server. Those that the server has
    /// opened to the client still work, as with a firewall rule.
    cuts: BTreeMap<(MachineId, MachineId), u64>,
}

impl Network {
    pub(super) fn cut(&mut self, client: MachineId, server: MachineId, until_ms: u64) {
        let end_ms = self.cuts.entry((client, server)).or_default();
        *end_ms = until_ms.max(*end_ms);
    }
}

impl Simulation {
    pub(super) fn is_cut(&self, client: MachineId, server: MachineId) -> bool {
        let until_ms = self.network.cuts.get(&(client, server));
        until_ms.is_some_and(|until_ms| self.now_ms < *until_ms)
    }

    /// Whether a cut rejects packets instead of dropping them. Its random end decides that.
    pub(super) fn is_rejected(&self, client: MachineId, server: MachineId) -> bool {
        self.is_cut(client, server) && self.network.cuts[&(client, server)].is_multiple_of(2)
    }

    pub(super) fn loses_large_messages(&self, from: MachineId) -> bool {
        self.now_ms < self.machine(from).faults.mtu_until_ms
    }

    /// Sends a message from one broker to another. Raft messages and calls may arrive twice.
    pub(super) fn send(&mut self, from: MachineId, to: MachineId, message: Message) {
        let may_repeat = matches!(message, Message::Raft(..) | Message::Rpc(_));
        let envelope = Envelope {
            link: Some((from, to)),
            to,
            process: None,
            message,
        };
        if may_repeat && self.occurs(Fault::MessageDuplicated, self.scenario.messages.duplicated) {
            self.transmit(Event::Arrive(envelope.clone()));
        }
        self.transmit(Event::Arrive(envelope));
    }

    /// Responds to another broker's request, on the connection that it has opened.
    pub(super) fn send_response(&mut self, from: MachineId, to: ProcessId, message: Message) {
        self.transmit(Event::Arrive(Envelope {
            link: Some((to.machine, from)),
            to: to.machine,
            process: Some(to),
            message,
        }));
    }

    /// Sends a client's request. A connection is ordered, so it arrives after `after_ms`. Returns
    /// the arrival time.
    pub(super) fn send_request(&mut self, to: MachineId, after_ms: u64, message: Message) -> u64 {
        let delay_ms = self.network_delay_ms() + self.lateness_ms(&message);
        let arrival_ms = (self.now_ms + delay_ms).max(after_ms + 1);
        let envelope = Envelope {
            link: None,
            to,
            process: None,
            message,
        };
        self.schedule(arrival_ms - self.now_ms, Event::Arrive(envelope));
        arrival_ms
    }

    pub(super) fn respond_to_client(&mut self, response: Response) {
        self.transmit(Event::Respond(response));
    }

    fn transmit(&mut self, arrival: Event) {
        if !self.occurs(Fault::MessageLost, self.scenario.messages.lost) {
            let mut delay_ms = self.network_delay_ms();
            if let Event::Arrive(envelope) = &arrival {
                let lateness_ms = self.lateness_ms(&envelope.message);
                // With a timely copy, the transaction moves on before the late call arrives.
                let is_call = matches!(envelope.message, Message::Rpc(_));
                if lateness_ms > 0 && is_call && self.rng.below(4) > 0 {
                    self.schedule(delay_ms, Event::Arrive(envelope.clone()));
                } else if lateness_ms > 0 {
                    self.note_disturbed_call(envelope, lateness_ms);
                }
                delay_ms += lateness_ms;
            }
            self.schedule(delay_ms, arrival);
        } else if let Event::Arrive(envelope) = arrival {
            self.note_disturbed_call(&envelope, CALL_TIMEOUT_MS);
        }
    }

    fn note_disturbed_call(&mut self, envelope: &Envelope, delay_ms: u64) {
        if let Some((caller, _)) = envelope.link
            && matches!(envelope.message, Message::Rpc(_) | Message::RpcResult(_))
        {
            let until_ms = self
                .check
                .calls_disturbed_until_ms
                .entry(caller)
                .or_default();
            *until_ms = (self.now_ms + delay_ms.min(CALL_TIMEOUT_MS)).max(*until_ms);
        }
    }

    /// Returns the additional delay of a message that belongs to a transaction.
    fn lateness_ms(&mut self, message: &Message) -> u64 {
        let is_transactional = match message {
            Message::Produce(request) => request.transaction.is_some(),
            other => matches!(other, Message::Rpc(_) | Message::RpcResult(_)),
        };
        let per_mille = self.scenario.transactions.map_or(0, |it| it.late);
        if !is_transactional || self.phase != Phase::Faults || !self.rng.per_mille(per_mille) {
            return 0;
        }
        self.check.counts.count("transactions: late messages");
        let delay_ms_max = *self.rng.choose(&[300, 3_000, 3_000, 12_000, 120_000]);
        self.rng.below(delay_ms_max)
    }

    pub(super) fn network_delay_ms(&mut self) -> u64 {
        if self.occurs(Fault::MessageDelayed, self.scenario.messages.delayed) {
            self.rng.within(10, 400)
        } else {
            self.rng.within(1, 3)
        }
    }

    fn occurs(&mut self, fault: Fault, per_mille: u64) -> bool {
        let occurs = self.rng.per_mille(per_mille);
        if occurs {
            self.check.counts.count_fault(fault);
        }
        occurs
    }

    pub(super) fn arrive(&mut self, mut envelope: Envelope) {
        let to = envelope.to;
        let Some(process) = self.process(to).map(|process| process.id) else {
            return;
        };
        let is_cut = |(client, server)| self.is_cut(client, server);
        if envelope.link.is_some_and(is_cut) || envelope.process.is_some_and(|it| it != process) {
            return;
        }
        if let Some(pause_ms) = self.remaining_pause_ms(to) {
            // The message waits in the socket buffer of this process.
            (envelope.link, envelope.process) = (None, Some(process));
            return self.schedule(pause_ms, Event::Arrive(envelope));
        }
        match envelope.message {
            Message::Raft(from, address, message) => {
                self.record_address(to, from, &address);
                self.on_raft_message(to, from, message);
            }
            Message::Identify(from) => self.on_identify(to, from),
            Message::Identity(broker, address) => self.on_identity(to, broker, &address),
            Message::Propose(from, call, command) => self.on_propose(to, from, call, command),
            Message::ProposeResponse(call, outcome) => self.on_propose_response(to, call, outcome),
            Message::Join(from, registration) => self.on_join(to, from, registration),
            Message::JoinResponse(broker) => self.on_join_response(to, broker),
            Message::Produce(request) => _ = self.on_produce(to, request),
            Message::Fetch(request) => _ = self.on_fetch(to, request),
            Message::FetchResponse(response) => self.respond_to_client(Response::Fetch(response)),
            Message::Rpc(rpc) => self.on_rpc(to, *rpc),
            Message::RpcResult(result) => self.on_rpc_result(*result),
            Message::DeleteRecords(key, before) => {
                _ = self.on_delete_records(to, key, before, true)
            }
        }
    }
}
