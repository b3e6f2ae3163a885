//! The state space: the actions of a cluster and their results.
//!
//! An event that changes no broker, such as a heartbeat or a rejection, is not an action. Its
//! messages are added to the network as soon as it is possible, which loses no behaviour.

use std::sync::Arc;

use headwater_core::ids::BrokerId;
use headwater_core::quorum::model::{State, Timer};
use stateright::util::HashableHashMap as Map;

use super::BROKERS_MAX;
use super::network::{InboxId, Inboxes, Network};
use super::nodes::{Event, MessageId, NodeId, Nodes, REJOINED, slot};
use super::properties::{History, Images, Invariant, check_electability};
use super::scenarios::{Bounds, Goal, Observation};
use super::setup::{Setup, allocate, register};
use super::visited::{Precision, Visited};

const DAMAGE: [&[&str]; 3] = [
    &["metadata/log"],
    &["metadata/vote"],
    &["metadata/log", "metadata/vote"],
];

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Action {
    pub(super) broker: BrokerId,
    pub(super) event: Event,
    /// The broker crashes during the step, and restarts as this node.
    pub(super) interruption: Option<NodeId>,
}

/// A state of the whole system.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct World {
    /// An index into `Space::clusters`.
    pub(super) cluster: u32,
    pub(super) network: Network,
    pub(super) crashes_left: u8,
    pub(super) proposals_left: u8,
    pub(super) violation: Option<Invariant>,
    /// Has a bit for each goal of the scenario that this state meets.
    pub(super) goals: u8,
}

/// The brokers and their history. Every property depends only on these.
struct Cluster {
    brokers: [NodeId; BROKERS_MAX],
    history: usize,
    violation: Option<Invariant>,
    goals: u8,
}

/// The events that one broker can handle without spending any budget.
#[derive(Default)]
struct Moves {
    /// Events that change the broker or fail.
    events: Vec<Event>,
    /// Messages sent by the other events.
    sent: Vec<MessageId>,
}

pub(super) struct Space {
    pub(super) nodes: Nodes,
    bounds: Bounds,
    goals: &'static [Goal],
    /// The highest term and commit index at the start.
    start: (u64, u64),
    inboxes: Inboxes,
    moves: Map<(NodeId, InboxId), Arc<Moves>>,
    precision: Precision,
    visited: Visited,
    clusters: Vec<Cluster>,
    cluster_ids: Map<([NodeId; BROKERS_MAX], usize), u32>,
    histories: Vec<History>,
    history_ids: Map<History, usize>,
    /// Caches [`History::record`].
    recorded: Map<(usize, NodeId), Result<usize, Invariant>>,
    images: Images,
}

impl Space {
    /// Returns the space and its initial state.
    pub(super) fn new(
        mut setup: Setup,
        bounds: Bounds,
        goals: &'static [Goal],
        precision: Precision,
    ) -> (Space, World) {
        let states = || setup.brokers.iter().map(|it| &setup.nodes.nodes[*it].state);
        let term = states().map(|it| it.term).max().unwrap_or(0);
        let commit_index = states().map(|it| it.commit_index).max().unwrap_or(0);
        let rejoin = |broker| register(broker, Some(REJOINED));
        let proposal = bounds.damaged.map_or_else(allocate, rejoin);
        setup.nodes.commands.push(proposal);
        let mut space = Space {
            nodes: setup.nodes,
            bounds,
            goals,
            start: (term, commit_index),
            inboxes: Inboxes::new(),
            moves: Map::new(),
            precision,
            visited: Visited::default(),
            clusters: Vec::new(),
            cluster_ids: Map::new(),
            histories: vec![setup.history],
            history_ids: Map::new(),
            recorded: Map::new(),
            images: Images::default(),
        };
        space.history_ids.insert(space.histories[0].clone(), 0);
        let mut brokers = [0; BROKERS_MAX];
        brokers[..setup.brokers.len()].copy_from_slice(&setup.brokers);
        let world = World {
            cluster: 0,
            network: Network::default(),
            crashes_left: bounds.crashes,
            proposals_left: bounds.proposals,
            violation: None,
            goals: 0,
        };
        let world = space.enter(world, brokers, 0, &Vec::from(setup.in_flight));
        (space, world)
    }

    pub(super) fn brokers(&self, world: &World) -> &[NodeId] {
        &self.clusters[world.cluster as usize].brokers[..self.nodes.broker_count as usize]
    }

    /// Returns the number of distinct combinations of brokers and history.
    pub(super) fn cluster_count(&self) -> usize {
        self.clusters.len()
    }

    pub(super) fn actions(&mut self, world: &World, actions: &mut Vec<(World, Action)>) {
        if world.violation.is_some() || !self.visited.expand(world) {
            return;
        }
        for (node, inbox) in self.brokers(world).to_vec().into_iter().zip(world.network) {
            let broker = self.nodes.nodes[node].id;
            let mut events = self.moves(node, inbox).events.clone();
            // A rejoining broker registers only after the damage.
            let is_rejoining = |it: &NodeId| self.nodes.nodes[*it].state.is_rejoining;
            let may_propose =
                self.bounds.damaged.is_none() || self.brokers(world).iter().any(is_rejoining);
            if world.proposals_left > 0 && may_propose && self.nodes.nodes[node].state.is_leader() {
                events.push(Event::Propose(self.nodes.commands.len() - 1));
            }
            let action = |event, interruption| {
                (
                    *world,
                    Action {
                        broker,
                        event,
                        interruption,
                    },
                )
            };
            actions.extend(events.iter().map(|event| action(*event, None)));
            if world.crashes_left == 0 {
                continue;
            }
            if let Some(damaged) = self.bounds.damaged {
                let damage = DAMAGE.iter().filter(|_| damaged == broker.0);
                actions.extend(damage.map(|files| action(Event::Damage(files), None)));
                continue;
            }
            actions.push(action(Event::Restart, None));
            for event in events {
                match self.nodes.interrupt(node, event) {
                    Ok(restarts) => {
                        actions.extend(restarts.iter().map(|it| action(event, Some(*it))))
                    }
                    Err(_) => actions.push(action(event, Some(node))),
                }
            }
        }
    }

    /// Returns `None` if the action exceeds the bound on terms.
    pub(super) fn next(&mut self, world: &World, action: Action) -> Option<World> {
        let mut world = *world;
        let Cluster {
            mut brokers,
            history,
            ..
        } = self.clusters[world.cluster as usize];
        let violate = move |invariant| {
            let mut failed = world;
            failed.violation = Some(invariant);
            Some(failed)
        };
        let (node, event) = (&mut brokers[slot(action.broker)], action.event);
        let is_interrupted = action.interruption.is_some();
        let Ok(transition) = self.nodes.apply(*node, event) else {
            return violate(Invariant::NoFailure);
        };
        if is_interrupted && self.nodes.interrupt(*node, event).is_err() {
            return violate(Invariant::NoFailure);
        }
        *node = action.interruption.unwrap_or(transition.node);
        if self.nodes.nodes[*node].state.term > self.start.0 + self.bounds.terms {
            return None;
        }
        let history = match self.record(history, *node) {
            Ok(history) => history,
            Err(invariant) => return violate(invariant),
        };
        let is_crash = is_interrupted || matches!(event, Event::Restart | Event::Damage(_));
        world.crashes_left -= u8::from(is_crash);
        world.proposals_left -= u8::from(matches!(event, Event::Propose(_)));
        let sent: &[MessageId] = if is_interrupted {
            &[]
        } else {
            &transition.sent
        };
        Some(self.enter(world, brokers, history, sent))
    }

    /// Records a visit. Returns an earlier state instead if it covers `reached`.
    fn visit(&mut self, reached: World) -> World {
        let merged = self.visited.merges.get(&reached).copied();
        if let Some(world) = merged.or_else(|| self.visited.find_cover(&self.inboxes, &reached)) {
            return world;
        }
        let mut world = reached;
        if self.precision == Precision::Merged
            && let Some(twin) = self.visited.find_twin(&reached)
        {
            self.inboxes.merge(&mut world.network, &twin.network);
            self.saturate(&mut world);
        }
        self.visited.merges.insert(reached, world);
        self.visited.insert(&self.inboxes, world);
        world
    }

    /// Visits `world` with these brokers and the additional messages in `sent`.
    fn enter(
        &mut self,
        mut world: World,
        brokers: [NodeId; BROKERS_MAX],
        history: usize,
        sent: &[MessageId],
    ) -> World {
        world.cluster = self.intern_cluster(brokers, history);
        let cluster = &self.clusters[world.cluster as usize];
        (world.violation, world.goals) = (cluster.violation, cluster.goals);
        self.inboxes.send(&mut world.network, &self.nodes, sent);
        self.saturate(&mut world);
        self.visit(world)
    }

    /// Adds the messages of all events that change no broker.
    fn saturate(&mut self, world: &mut World) {
        let brokers = self.clusters[world.cluster as usize].brokers;
        let mut has_grown = true;
        while std::mem::take(&mut has_grown) {
            for (slot, &node) in brokers[..self.nodes.broker_count as usize]
                .iter()
                .enumerate()
            {
                let moves = self.moves(node, world.network[slot]);
                has_grown |= self
                    .inboxes
                    .send(&mut world.network, &self.nodes, &moves.sent);
            }
        }
    }

    fn moves(&mut self, node: NodeId, inbox: InboxId) -> Arc<Moves> {
        if let Some(moves) = self.moves.get(&(node, inbox)) {
            return moves.clone();
        }
        let messages = self.inboxes.messages(inbox);
        let mut events: Vec<Event> = messages.iter().copied().map(Event::Receive).collect();
        if self.bounds.has_batches {
            for &first in &messages {
                events.extend(messages.iter().map(|it| Event::ReceiveBoth(first, *it)));
            }
        }
        events.extend(self.local_events(node));
        events.retain(|_| self.bounds.down != Some(self.nodes.nodes[node].id.0));
        let (mut moves, mut results) = (Moves::default(), Vec::new());
        for event in events {
            match self.nodes.apply(node, event) {
                Ok(transition) if transition.node == node => moves.sent.extend(&transition.sent),
                // Keep one of the events with equal results, unless a crash could separate them.
                Ok(transition) if self.bounds.crashes == 0 && results.contains(&transition) => {}
                Ok(transition) => {
                    results.push(transition);
                    moves.events.push(event);
                }
                Err(_) => moves.events.push(event),
            }
        }
        moves.sent.sort_unstable();
        moves.sent.dedup();
        let moves = Arc::new(moves);
        self.moves.insert((node, inbox), moves.clone());
        moves
    }

    fn local_events(&self, node: NodeId) -> Vec<Event> {
        let (node, bounds) = (&self.nodes.nodes[node], &self.bounds);
        let (id, is_leader) = (node.id.0, node.state.is_leader());
        let mut timers = Vec::new();
        // A campaign from the last term would exceed the bound.
        if bounds.timeouts.contains(&id) && node.state.term < self.start.0 + bounds.terms {
            timers.push(Timer::Election);
        }
        if is_leader {
            timers.extend([Timer::Heartbeat, Timer::Snapshot, Timer::Transfer]);
            timers.extend(bounds.silent.map(BrokerId).map(Timer::Silence));
        }
        let mut events: Vec<Event> = timers.into_iter().map(Event::Expire).collect();
        events.extend(bounds.compactions.contains(&id).then_some(Event::Compact));
        events.extend((bounds.resigning == Some(id)).then_some(Event::Resign));
        events
    }

    fn record(&mut self, history: usize, node: NodeId) -> Result<usize, Invariant> {
        *self.recorded.entry((history, node)).or_insert_with(|| {
            let (mut history, node) = (self.histories[history].clone(), &self.nodes.nodes[node]);
            history.record(node)?;
            self.images.record(&node.state)?;
            Ok(*self
                .history_ids
                .entry(history)
                .or_insert_with_key(|history| {
                    self.histories.push(history.clone());
                    self.histories.len() - 1
                }))
        })
    }

    fn intern_cluster(&mut self, brokers: [NodeId; BROKERS_MAX], history: usize) -> u32 {
        *self
            .cluster_ids
            .entry((brokers, history))
            .or_insert_with(|| {
                let ids = &brokers[..self.nodes.broker_count as usize];
                let states: Vec<&State> =
                    ids.iter().map(|it| &self.nodes.nodes[*it].state).collect();
                let observation = Observation {
                    brokers: &states,
                    start_term: self.start.0,
                    start_commit_index: self.start.1,
                };
                let is_met =
                    |(bit, goal): (usize, &Goal)| u8::from((goal.is_met)(&observation)) << bit;
                let goals = self.goals.iter().enumerate().map(is_met).sum();
                let result = self.histories[history].check_logs(&states);
                let result = result.and_then(|()| check_electability(&mut self.nodes, ids));
                self.clusters.push(Cluster {
                    brokers,
                    history,
                    violation: result.err(),
                    goals,
                });
                self.clusters.len() as u32 - 1
            })
    }
}
