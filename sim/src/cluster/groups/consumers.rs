//! Runs the processes of group members, and fetches records for them.

use headwater_core::group::MemberId;
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::connection::Connection;
use super::member::{self, Action, Context, Member, MemberConfig, Protocol, Reply};
use super::{GroupEvent, MemberRef};
use crate::cluster::simulation::{Phase, Simulation};

/// A machine that runs one member of a group at a time.
pub(super) struct Consumer {
    pub(super) config: MemberConfig,
    pub(super) process: Option<Box<dyn Member>>,
    pub(super) paused_until_ms: u64,
    pub(super) connection: Connection,
    /// Replies on this connection and earlier ones were meant for an earlier process.
    last_closed_connection: u64,
}

impl Consumer {
    pub(super) fn new(config: MemberConfig) -> Consumer {
        Consumer {
            config,
            process: None,
            paused_until_ms: 0,
            connection: Connection::default(),
            last_closed_connection: 0,
        }
    }
}

/// A message to a member.
pub(in crate::cluster) enum Delivery {
    /// A response on the connection with this number.
    Reply(u64, Reply),
    /// The member has a new assignment.
    Assigned,
    /// The records of a partition between two offsets.
    Records(PartitionKey, Offset, Offset),
}

impl Simulation {
    /// Starts a process unless one is running.
    pub(super) fn start_member(&mut self, member: MemberRef) {
        let group = &mut self.groups.groups[member.group];
        let consumer = &mut group.consumers[member.index];
        if consumer.process.is_none() {
            consumer.process = Some(member::start(&consumer.config, &mut group.check));
        }
    }

    pub(super) fn stop_member(&mut self, member: MemberRef, is_clean: bool) {
        self.groups.consumer_mut(member).paused_until_ms = 0;
        self.run_member(member, |it, context| it.stop(context, is_clean));
        let consumer = self.groups.consumer_mut(member);
        consumer.process = None;
        consumer.last_closed_connection = consumer.connection.number;
    }

    /// Calls the member's process if it is running and not paused, and performs its actions.
    pub(super) fn run_member(
        &mut self,
        member: MemberRef,
        call: impl FnOnce(&mut dyn Member, &mut Context<'_>),
    ) {
        let group = &mut self.groups.groups[member.group];
        let is_shared = group.is_shared();
        let consumer = &mut group.consumers[member.index];
        let is_paused = consumer.paused_until_ms > self.now_ms;
        let Some(process) = consumer.process.as_deref_mut().filter(|_| !is_paused) else {
            return;
        };
        let mut counts = std::mem::take(&mut self.check.counts);
        let mut context = Context {
            now_ms: self.now_ms,
            config: &consumer.config,
            rng: &mut self.rng,
            check: &mut group.check,
            counts: &mut counts,
            topology: &self.groups.topology,
            // Kafka members start at the first record. So in a group that mixes protocols, all
            // other members must start there too.
            initial_offset: &|partition| {
                if is_shared {
                    Offset::ZERO
                } else {
                    self.check.committed_end(partition)
                }
            },
            actions: Vec::new(),
        };
        call(process, &mut context);
        let actions = context.actions;
        self.check.counts = counts;
        for action in actions {
            match action {
                Action::Connect => self.connect_member(member),
                Action::Send(request) => self.send_member_request(member, request),
            }
        }
    }

    pub(super) fn poll_member(&mut self, member: MemberRef) {
        let mut positions = Vec::new();
        self.run_member(member, |process, context| {
            process.poll(context);
            positions.extend(process.positions().clone());
        });
        let lags = positions
            .iter()
            .any(|(partition, from)| *from < self.check.committed_end(*partition));
        for (partition, from) in positions {
            if let Some(next) = self
                .fetch_for_group(partition, from)
                .filter(|&it| it > from)
            {
                self.send_to_member(member, Delivery::Records(partition, from, next));
            }
        }
        // A member that has fallen far behind must catch up before the deadline.
        let delay_ms = match self.phase {
            Phase::Draining if lags => 100,
            _ => self.rng.within(100, 700),
        };
        self.after_group_event(delay_ms, GroupEvent::Poll(member));
    }

    /// Notifies a member of a new assignment. The notification may be lost, because the next
    /// heartbeat also delivers the assignment.
    pub(super) fn notify_assigned(&mut self, key: &GroupKey, id: &MemberId) {
        let group = self.groups.groups.iter().position(|it| it.key == *key);
        // After a disaster, the surviving broker still has the old cluster's groups, which the
        // simulator has discarded. Ignore their notifications.
        if group.is_none() && self.disasters.count > 0 {
            return;
        }
        let member = MemberRef {
            group: group.expect("only the groups of the run have members"),
            index: member::index_of(id),
        };
        let is_native = matches!(
            self.groups.consumer(member).config.protocol,
            Protocol::Native(_)
        );
        if is_native && self.rng.per_mille(700) {
            self.send_to_member(member, Delivery::Assigned);
        }
    }

    pub(super) fn send_to_member(&mut self, member: MemberRef, delivery: Delivery) {
        let delay_ms = self.rng.within(1, 8);
        self.after_group_event(delay_ms, GroupEvent::Deliver(member, Box::new(delivery)));
    }

    pub(super) fn deliver_to_member(&mut self, member: MemberRef, delivery: Box<Delivery>) {
        let consumer = self.groups.consumer(member);
        if consumer.paused_until_ms > self.now_ms {
            let delay_ms = consumer.paused_until_ms - self.now_ms;
            return self.after_group_event(delay_ms, GroupEvent::Deliver(member, delivery));
        }
        let open = consumer
            .connection
            .number
            .max(consumer.last_closed_connection + 1);
        self.run_member(member, |process, context| match *delivery {
            Delivery::Reply(connection, reply) if connection == open => {
                process.on_reply(context, reply);
            }
            Delivery::Assigned => process.heartbeat(context),
            Delivery::Records(partition, from, next)
                if process.is_reading() && process.positions().get(&partition) == Some(&from) =>
            {
                process.advance(partition, next);
                context.check.on_consumed(partition, next);
            }
            Delivery::Reply(..) | Delivery::Records(..) => {}
        });
    }
}
