//! Requests from the clients of groups to the brokers, and their responses.

use headwater_core::group::{Rejection, Request, Response, classic};
use headwater_core::groups_topic::Input;
use headwater_core::limits::QUORUM_SESSION_MS;
use headwater_core::step::Ticket;

use super::check::{Exchange, GroupCheck, Sequence};
use super::consumers::Delivery;
use super::faults::GroupFault;
use super::member::{Protocol, Reply};
use super::requests::RequestKind;
use super::{GroupEvent, MemberRef};
use crate::cluster::machine::MachineId;
use crate::cluster::simulation::Simulation;

/// A member's connection to the broker that it takes for the coordinator.
#[derive(Default)]
pub(super) struct Connection {
    pub(super) number: u64,
    broker: Option<MachineId>,
    /// The member does not notice that its messages are lost.
    pub(super) is_broken: bool,
    /// Arrival time of the last request, which keeps the requests in order.
    last_arrival_ms: u64,
}

#[derive(Debug)]
pub(super) enum Query {
    Group(Request),
    /// Lists all groups that share the coordinator.
    List,
}

/// A request in flight.
pub(in crate::cluster) struct Call {
    pub(super) group: usize,
    /// The member and the number of its connection. `None` for the operator.
    pub(super) sender: Option<(MemberRef, u64)>,
    pub(super) query: Query,
    sent: Sequence,
    arrived: Sequence,
    arrived_ms: u64,
}

impl Call {
    /// Lets an operator's read return any offset that was once committed.
    pub(super) fn allow_stale_read(&mut self) {
        let is_read = matches!(
            self.query,
            Query::List | Query::Group(Request::Describe | Request::FetchOffsets { .. })
        );
        if is_read && self.sender.is_none() {
            self.arrived = 0;
        }
    }

    /// A heartbeat needs no write, so a deposed coordinator may accept it until its lease ends,
    /// unaware of members that have joined at the new coordinator. To allow that, the checks treat
    /// the heartbeat as if it had arrived at `deposed_ms`, when the coordinator was deposed.
    pub(super) fn allow_stale_heartbeat(&mut self, check: &GroupCheck, deposed_ms: u64) {
        let is_heartbeat = matches!(
            self.query,
            Query::Group(
                Request::Heartbeat(_)
                    | Request::Consumer(_)
                    | Request::Classic(classic::Request::Heartbeat(_))
            )
        );
        if is_heartbeat && self.arrived_ms < deposed_ms + QUORUM_SESSION_MS {
            self.arrived = self.arrived.min(check.sequence_at(deposed_ms));
        }
    }
}

impl Simulation {
    pub(super) fn connect_member(&mut self, member: MemberRef) {
        let broker = Some(self.find_coordinator(member.group));
        let consumer = self.groups.consumer_mut(member);
        let new = Connection {
            number: consumer.connection.number + 1,
            broker,
            ..Connection::default()
        };
        let old = std::mem::replace(&mut consumer.connection, new);
        if let (Some(broker), Protocol::Classic | Protocol::Consumer) =
            (old.broker, consumer.config.protocol)
        {
            self.cancel_group_calls(broker, member);
        }
    }

    pub(super) fn send_member_request(&mut self, member: MemberRef, request: Request) {
        let breaks = self.has_group_fault(GroupFault::BrokenConnection, 5);
        let delay_ms = self.group_request_delay_ms();
        let connection = &mut self.groups.consumer_mut(member).connection;
        connection.is_broken |= breaks;
        let Some(broker) = connection.broker.filter(|_| !connection.is_broken) else {
            return;
        };
        connection.last_arrival_ms = (self.now_ms + delay_ms).max(connection.last_arrival_ms + 1);
        let delay_ms = connection.last_arrival_ms - self.now_ms;
        let sender = Some((member, connection.number));
        let call = self.new_call(member.group, sender, Query::Group(request));
        self.after_group_event(delay_ms, GroupEvent::Arrive(broker, call));
    }

    /// Sends a query on a connection of its own.
    pub(super) fn send_admin_query(&mut self, group: usize, query: Query) {
        let (broker, delay_ms) = (self.find_coordinator(group), self.group_request_delay_ms());
        let call = self.new_call(group, None, query);
        self.after_group_event(delay_ms, GroupEvent::Arrive(broker, call));
    }

    fn group_request_delay_ms(&mut self) -> u64 {
        if self.has_group_fault(GroupFault::SlowRequest, 15) {
            self.rng.within(500, 8_000)
        } else {
            self.network_delay_ms()
        }
    }

    fn new_call(
        &mut self,
        group: usize,
        sender: Option<(MemberRef, u64)>,
        query: Query,
    ) -> Box<Call> {
        let check = &mut self.groups.groups[group].check;
        let sent = match &query {
            Query::Group(request) => check.on_send(request),
            Query::List => check.next_sequence(),
        };
        Box::new(Call {
            group,
            sender,
            query,
            sent,
            arrived: sent,
            arrived_ms: self.now_ms,
        })
    }

    pub(super) fn on_group_call(&mut self, broker: MachineId, mut call: Call) {
        // Kafka's protocols do not fence connections. Closing one discards its requests, but a
        // consumer's heartbeat may already have been forwarded.
        if let Some((member, number)) = call.sender {
            let consumer = self.groups.consumer(member);
            let may_be_late = matches!(consumer.config.protocol, Protocol::Native(_))
                || matches!(call.query, Query::Group(Request::Consumer(_)));
            if !may_be_late && consumer.connection.number != number {
                return;
            }
        }
        let group = &mut self.groups.groups[call.group];
        call.arrived_ms = self.now_ms;
        call.arrived = match &call.query {
            Query::Group(request) => group.check.on_arrival(request, self.now_ms),
            Query::List => group.check.next_sequence(),
        };
        self.route_group_call(broker, call);
    }

    pub(super) fn coordinator_input(&self, call: &Call, ticket: Ticket) -> Input {
        match &call.query {
            Query::Group(request) => Input::Request {
                ticket,
                group: self.groups.groups[call.group].key.clone(),
                request: request.clone(),
            },
            Query::List => list_all(ticket),
        }
    }

    /// Checks and sends a response. The coordinator could expire members since `available_since_ms`.
    pub(super) fn respond_to_group_call(
        &mut self,
        call: Call,
        result: Result<Response, Rejection>,
        available_since_ms: u64,
    ) {
        self.refresh_group_metadata();
        let key = self.groups.groups[call.group].key.clone();
        let sender = call.sender.map(|it| (it.0.index, it.1));
        let query = &call.query;
        self.note(format_args!(
            "{key} {sender:?}: {query:?} returns {result:?}"
        ));
        if result.is_ok() {
            let kind = RequestKind::of(&self.coordinator_input(&call, Ticket(0)));
            let kind = kind.expect("a call is a request");
            self.check.counts.count_group_request(kind);
            if let Query::Group(Request::Consumer(heartbeat)) = &call.query {
                self.check.counts.count(match heartbeat.converts_epoch {
                    Some(_) => "joins that convert a classic group",
                    None => "heartbeats of the consumer protocol",
                });
            }
            if kind == RequestKind::ResetOffsets && call.group + 1 == self.groups.groups.len() {
                self.groups.probe.progress_ms = self.now_ms;
            }
        }
        let (group, topology) = (&mut self.groups.groups[call.group], &self.groups.topology);
        let description = match &result {
            Ok(Response::Group(description)) => Some(&**description),
            Ok(Response::Groups(all)) => all.iter().find(|it| it.summary.key == key),
            _ => None,
        };
        if let Some(description) = description {
            // The response may have waited for a commit, so it can be as old as its request.
            let available_ms = available_since_ms..call.arrived_ms;
            group
                .check
                .on_description(description, call.arrived, topology, available_ms);
            group.last_description = Some(description.clone());
        }
        let Query::Group(request) = call.query else {
            return;
        };
        let exchange = Exchange {
            request: &request,
            sent: call.sent,
            arrived: call.arrived,
            result: &result,
        };
        let responded = group.check.on_response(&exchange, topology);
        let Some((member, number)) = call.sender else {
            return;
        };
        let breaks = self.has_group_fault(GroupFault::BrokenConnection, 5);
        let connection = &mut self.groups.consumer_mut(member).connection;
        if connection.number == number {
            connection.is_broken |= breaks;
            if !connection.is_broken {
                let reply = Reply {
                    request,
                    result,
                    responded,
                };
                self.send_to_member(member, Delivery::Reply(number, reply));
            }
        }
    }
}

pub(in crate::cluster) fn list_all(ticket: Ticket) -> Input {
    Input::List {
        is_brief: false,
        ticket,
        namespace: None,
        after: None,
        max: usize::MAX,
    }
}

#[cfg(test)]
mod tests;
