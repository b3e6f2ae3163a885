//! Consumer groups. Each broker runs the production drivers on its replicas of the groups topic.
//!
//! Members of all three protocols read the simulated topics and commit offsets. An operator describes,
//! resets and deletes groups. [`check`] verifies that
//!
//! - a partition has one owner, and a generation one leader and one assignment;
//! - an acknowledged commit is never lost, and members never move an offset back;
//! - a coordinator deletes only records that it has rewritten and committed;
//! - no record is skipped, also in partitions that were added later;
//! - a silent member expires while its coordinator is available, whatever else has failed;
//! - offsets can be committed while enough replicas of their log are connected.
//!
//! Once faults have stopped, each group must become stable, and read and commit all records. Its members must
//! have adopted its settings, and its offsets in other topics must have expired.

mod check;
mod connection;
mod consumers;
mod coordinators;
mod faults;
mod host;
mod liveness;
mod member;
mod recovery;
mod requests;
mod settings;

use std::sync::Arc;

use clap::ValueEnum as _;
use headwater_core::group::{Assignor, GroupDescription, InstanceId, Topology};
use headwater_core::ids::PartitionIdx;
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::names::{GroupKey, TopicName};

use self::check::GroupCheck;
use self::connection::Call;
pub(super) use self::connection::list_all;
use self::consumers::{Consumer, Delivery};
pub(super) use self::coordinators::Coordinators;
pub(super) use self::faults::GroupFault;
use self::liveness::Probe;
use self::member::{MemberConfig, Protocol};
pub(super) use self::requests::RequestKind;
use super::machine::{Exit, MachineId};
use super::simulation::{Event, Simulation};

/// Share of the seeds that have groups. The others keep the groups topic out of the cluster.
const SEEDS_WITH_GROUPS_PER_MILLE: u64 = 700;

/// Each member of a mixed group draws its protocol from this list. Repeating an entry makes it more
/// likely.
const SHARED_PROTOCOLS: [Protocol; 5] = [
    Protocol::Consumer,
    Protocol::Consumer,
    Protocol::Classic,
    Protocol::Classic,
    Protocol::Native(Assignor::Sticky),
];

pub(super) enum GroupEvent {
    /// Creates the groups, once there are topics.
    Create,
    Poll(MemberRef),
    /// A request reaches a broker.
    Arrive(MachineId, Box<Call>),
    Deliver(MemberRef, Box<Delivery>),
    /// Sends a random request.
    Request,
    Fault,
    Probe,
    AlterSettings,
    Crash(MachineId),
}

/// The indexes of a group and of one of its consumers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct MemberRef {
    group: usize,
    index: usize,
}

struct Group {
    key: GroupKey,
    topics: Vec<TopicName>,
    /// Empty for a group whose offsets only the operator commits.
    consumers: Vec<Consumer>,
    /// Whether the operator resets and deletes offsets, which hides skipped records.
    allows_edits: bool,
    /// Until this time no member runs, and the operator only lists the group.
    outage_until_ms: u64,
    last_description: Option<GroupDescription>,
    check: GroupCheck,
}

impl Group {
    /// Whether it mixes protocols. Its first member then uses the consumer protocol.
    fn is_shared(&self) -> bool {
        let first = self.consumers.first();
        first.is_some_and(|it| it.config.protocol == Protocol::Consumer)
    }

    fn partition(&self) -> PartitionIdx {
        self.key.partition(GROUPS_TOPIC_PARTITIONS)
    }
}

/// The clients of all groups.
#[derive(Default)]
pub(super) struct Groups {
    groups: Vec<Group>,
    /// The topics of the newest image.
    topology: Arc<Topology>,
    topology_revision: u64,
    /// Empty once faults have stopped.
    enabled_faults: Vec<GroupFault>,
    is_calm: bool,
    probe: Probe,
    /// Whether the operator changes settings, and commits offsets in topics that no member reads.
    is_reconfigured: bool,
}

impl Groups {
    pub(super) fn edited_keys(&self) -> impl Iterator<Item = GroupKey> {
        let edited = self.groups.iter().filter(|group| group.allows_edits);
        edited.map(|group| group.key.clone())
    }

    fn consumer(&self, member: MemberRef) -> &Consumer {
        &self.groups[member.group].consumers[member.index]
    }

    fn consumer_mut(&mut self, member: MemberRef) -> &mut Consumer {
        &mut self.groups[member.group].consumers[member.index]
    }

    fn members(&self, group: usize) -> impl Iterator<Item = MemberRef> + use<> {
        (0..self.groups[group].consumers.len()).map(move |index| MemberRef { group, index })
    }
}

impl Simulation {
    pub(super) fn schedule_groups(&mut self) {
        if self.rng.per_mille(SEEDS_WITH_GROUPS_PER_MILLE)
            && self.scenario.queue_memory_bytes.is_none()
        {
            self.after_group_event(4_000, GroupEvent::Create);
        }
    }

    pub(super) fn on_group_event(&mut self, event: GroupEvent) {
        self.refresh_group_metadata();
        match event {
            GroupEvent::Create => self.create_groups(),
            GroupEvent::Poll(member) => self.poll_member(member),
            GroupEvent::Arrive(broker, call) => self.on_group_call(broker, *call),
            GroupEvent::Deliver(member, delivery) => self.deliver_to_member(member, delivery),
            GroupEvent::Request => self.send_random_group_request(),
            GroupEvent::Probe => self.probe_groups(),
            GroupEvent::AlterSettings => self.alter_group_settings(),
            GroupEvent::Crash(id) => self.exit(id, Exit::Process),
            GroupEvent::Fault => self.inject_member_fault(),
        }
    }

    fn after_group_event(&mut self, delay_ms: u64, event: GroupEvent) {
        self.schedule(delay_ms, Event::Group(event));
    }

    fn create_groups(&mut self) {
        if self.groups.is_calm {
            return;
        }
        if self.groups.topology.topics().next().is_none() {
            return self.after_group_event(500, GroupEvent::Create);
        }
        self.groups.enabled_faults = GroupFault::draw(&mut self.rng);
        if self.scenario.is_healthy {
            self.groups
                .enabled_faults
                .retain(|it| *it != GroupFault::CoordinatorCrash);
        }
        let assignors = [
            Assignor::Sticky,
            Assignor::Sticky,
            Assignor::Range,
            Assignor::RoundRobin,
        ];
        for _ in 0..self.rng.within(1, 2) {
            let members_max = *self.rng.choose(&[3, 3, 3, 6, 6, 6, 6, 50]);
            let assignor = *self.rng.choose(&assignors);
            self.create_group(Protocol::Native(assignor), 1, members_max);
        }
        for _ in 0..self.rng.within(0, 2) {
            self.create_group(Protocol::Classic, 1, 6);
        }
        // These seeds reach the feature level of the consumer protocol.
        if self.scenario.compaction.is_some() {
            self.create_group(Protocol::Consumer, 2, 7);
        }
        self.create_group(Protocol::Classic, 0, 0);
        self.after_group_event(0, GroupEvent::Probe);
        self.after_group_event(0, GroupEvent::Request);
        self.after_group_event(3_000, GroupEvent::Fault);
        if self.groups.is_reconfigured {
            self.after_group_event(0, GroupEvent::AlterSettings);
        }
    }

    fn create_group(&mut self, protocol: Protocol, members_min: u64, members_max: u64) {
        let names = self.groups.topology.topics().map(|(name, _)| name.clone());
        let mut topics: Vec<TopicName> = names.collect();
        let first = self.rng.below(topics.len() as u64);
        topics.rotate_left(first as usize);
        topics.truncate(self.rng.within(1, 3) as usize);
        let member_count = self.rng.within(members_min, members_max) as usize;
        let consumer = |index| {
            let instance = InstanceId::new(&format!("static-{index}")).expect("the id is valid");
            let protocol = match protocol {
                Protocol::Consumer if index > 0 => *self.rng.choose(&SHARED_PROTOCOLS),
                _ => protocol,
            };
            Consumer::new(MemberConfig {
                index,
                protocol,
                polls: self.has_unary_clients && self.rng.per_mille(700),
                instance: self.rng.per_mille(250).then_some(instance),
                session_timeout_ms: self.rng.within(3_000, 10_000) as u32,
                topics: topics.clone(),
            })
        };
        let consumers: Vec<_> = (0..member_count).map(consumer).collect();
        // The keys map to few partitions, so that groups often share a coordinator.
        let number = self.groups.groups.len();
        // Use new names after each disaster, so that the old groups get no new members and their
        // offsets stay unchanged.
        let mut keys = (self.disasters.count * 10_000..).map(|suffix| {
            GroupKey::new("sim", &format!("group-{number}-{suffix}")).expect("the name is valid")
        });
        let partition = PartitionIdx(self.rng.below(3) as u32);
        let key = keys.find(|key| key.partition(GROUPS_TOPIC_PARTITIONS) == partition);
        self.groups.groups.push(Group {
            key: key.expect("the keys do not end"),
            topics,
            allows_edits: consumers.is_empty() || self.rng.per_mille(250),
            consumers,
            outage_until_ms: 0,
            last_description: None,
            check: GroupCheck::default(),
        });
        for member in self.groups.members(number) {
            self.start_member(member);
            let delay_ms = self.rng.below(8_000);
            self.after_group_event(delay_ms, GroupEvent::Poll(member));
        }
    }

    fn any_group_member(&mut self, group: usize) -> Option<MemberRef> {
        let count = self.groups.groups[group].consumers.len();
        self.groups
            .members(group)
            .nth(self.rng.below(count as u64) as usize)
    }

    /// Once faults have stopped, the operator only describes groups.
    fn send_random_group_request(&mut self) {
        let group = self.rng.below(self.groups.groups.len() as u64) as usize;
        let kind = match self
            .rng
            .below(RequestKind::value_variants().len() as u64 + 4) as usize
        {
            _ if self.now_ms < self.groups.groups[group].outage_until_ms => Some(RequestKind::List),
            index if !self.groups.is_calm => RequestKind::value_variants().get(index).copied(),
            _ => None,
        };
        self.generate_group_request(group, kind.unwrap_or(RequestKind::Describe));
        let delay_ms = self.rng.within(20, 400);
        self.after_group_event(delay_ms, GroupEvent::Request);
    }
}
