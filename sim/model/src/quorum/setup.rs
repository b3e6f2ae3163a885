//! Scripts that lead a new cluster to the state in which a search starts.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use headwater_core::ids::{BrokerId, ClusterId, IncarnationId, StorageId};
use headwater_core::metadata::{
    AllocateProducerIds, Command, FEATURE_LEVEL, FormCluster, LocalBackend, RegisterBroker,
};
use headwater_core::quorum::Quorum;
use headwater_core::quorum::model::{State, Timer};
use headwater_log::planted::Bug;
use headwater_log::sim::SimDisk;
use uuid::Uuid;

use super::nodes::{Event, MessageId, NodeId, Nodes, slot};
use super::properties::History;

/// A cluster that a script steps. Its methods panic if the script does not go as planned.
pub(super) struct Setup {
    pub(super) nodes: Nodes,
    pub(super) brokers: Vec<NodeId>,
    pub(super) history: History,
    /// Messages that were neither delivered nor lost. The search starts with them.
    pub(super) in_flight: VecDeque<MessageId>,
}

impl Setup {
    /// Broker 1 is the leader and the only voter. The others are registered and have empty logs.
    pub(super) fn new(broker_count: u32, bug: Option<Bug>) -> Setup {
        let mut nodes = Nodes::new(broker_count, bug);
        let start = |id: BrokerId| {
            let disk = SimDisk::new(0);
            let shared = || Arc::new(disk.clone());
            if id.0 == 1 {
                let mut standalone = LocalBackend::open(shared()).unwrap();
                let cluster = FormCluster {
                    cluster: ClusterId(Uuid::from_u128(1)),
                    first_storage: storage(1),
                };
                standalone.propose(Command::FormCluster(cluster)).unwrap();
                standalone.propose(register(1, None)).unwrap();
                Quorum::bootstrap(shared(), &mut standalone, id).unwrap();
            } else {
                Quorum::join(shared(), id).unwrap();
            }
            nodes.start(id, disk).unwrap()
        };
        let mut setup = Setup {
            brokers: (1..=broker_count).map(BrokerId).map(start).collect(),
            nodes,
            history: History::default(),
            in_flight: VecDeque::new(),
        };
        setup.apply(1, Event::Expire(Timer::Election));
        for broker in 2..=broker_count {
            setup.propose(1, register(broker, None));
        }
        setup
    }

    /// Brokers 1 to 3 are voters and broker 1 leads. All are unfenced and up to date.
    pub(super) fn stable(broker_count: u32, bug: Option<Bug>) -> Setup {
        let mut setup = Setup::new(broker_count, bug);
        let all: Vec<u32> = (1..=broker_count).collect();
        setup.settle(&all[..3]);
        for broker in setup.state(1).image.clone().brokers() {
            setup.propose(1, Command::UnfenceBroker(broker.peer()));
        }
        setup.settle(&all);
        // Compact, so that restarts replay few entries and logs start at the same index.
        for broker in all {
            setup.apply(broker, Event::Compact);
        }
        assert_eq!(setup.state(1).voters.current.len(), 3);
        setup
    }

    pub(super) fn state(&self, broker: u32) -> &State {
        &self.nodes.nodes[self.brokers[slot(BrokerId(broker))]].state
    }

    pub(super) fn apply(&mut self, broker: u32, event: Event) {
        let node = &mut self.brokers[slot(BrokerId(broker))];
        let transition = self.nodes.apply(*node, event).unwrap();
        *node = transition.node;
        self.history.record(&self.nodes.nodes[*node]).unwrap();
        self.in_flight.extend(&transition.sent);
    }

    pub(super) fn propose(&mut self, broker: u32, command: Command) {
        self.nodes.commands.push(command);
        self.apply(broker, Event::Propose(self.nodes.commands.len() - 1));
    }

    /// Delivers messages among `reachable` in order until `is_done`, and drops the others.
    pub(super) fn deliver_until(&mut self, reachable: &[u32], is_done: impl Fn(&Setup) -> bool) {
        while !is_done(self) {
            let message = self.in_flight.pop_front().expect("the script has stalled");
            let envelope = &self.nodes.messages[message];
            if reachable.contains(&envelope.from.0) && reachable.contains(&envelope.to.0) {
                self.apply(envelope.to.0, Event::Receive(message));
            }
        }
    }

    /// Lets the leader, which is the first of `reachable`, replicate until nothing changes.
    pub(super) fn settle(&mut self, reachable: &[u32]) {
        let mut before = Vec::new();
        while before != self.brokers {
            before.clone_from(&self.brokers);
            self.apply(reachable[0], Event::Expire(Timer::Heartbeat));
            self.deliver_until(reachable, |it| it.in_flight.is_empty());
        }
    }

    /// Elects the first of `reachable`, and loses its first appends.
    pub(super) fn elect(&mut self, reachable: &[u32]) {
        self.in_flight.clear();
        self.apply(reachable[0], Event::Expire(Timer::Election));
        self.deliver_until(reachable, |it| it.state(reachable[0]).is_leader());
        self.in_flight.clear();
    }
}

fn storage(broker: u32) -> StorageId {
    StorageId(Uuid::from_u128(broker.into()))
}

/// Registers a broker, or its next incarnation.
pub(super) fn register(broker: u32, next: Option<IncarnationId>) -> Command {
    let first = IncarnationId(Uuid::from_u128(1));
    Command::RegisterBroker(RegisterBroker {
        storage: storage(broker),
        incarnations: [first].into_iter().chain(next).collect(),
        node_name: format!("broker-{broker}"),
        version: String::new(),
        feature_level_max: FEATURE_LEVEL,
        addresses: BTreeMap::new(),
        rack: String::new(),
        lost_writes: Default::default(),
    })
}

/// Returns a command that changes the image each time it is applied.
pub(super) fn allocate() -> Command {
    AllocateProducerIds { count: 1 }.into()
}
