//! A single-threaded simulation of brokers, their disks, the network and a clock.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use headwater_log::sim::{Fault, SimDisk, SimOp, Survival};
use uuid::Uuid;

use super::*;
use crate::ids::{ClusterId, IncarnationId, Peer, StorageId};
use crate::lease;
use crate::metadata::{
    AdminState, AllocateProducerIds, Command, FEATURE_LEVEL, FormCluster, RegisterBroker,
};
use crate::quorum::maintenance::DEPOSED_LEADER_MS_MAX;

const STEP_MS: u64 = 10;

/// The incarnation of a broker that has restarted.
pub(super) const RESTARTED: IncarnationId = IncarnationId(Uuid::from_u128(2));

/// Fault rates, in parts per million.
#[derive(Clone, Copy)]
pub(super) struct Faults {
    message_loss: u64,
    message_duplication: u64,
    /// Per step: the rate at which one direction of a link is cut. All links are healed at the same
    /// rate.
    link_cut: u64,
    power_loss: u64,
    process_kill: u64,
    process_pause: u64,
}

impl Faults {
    pub(super) const NONE: Faults = Faults {
        message_loss: 0,
        message_duplication: 0,
        link_cut: 0,
        power_loss: 0,
        process_kill: 0,
        process_pause: 0,
    };
    pub(super) const ALL: Faults = Faults {
        message_loss: 20_000,
        message_duplication: 20_000,
        link_cut: 2_000,
        power_loss: 700,
        process_kill: 500,
        process_pause: 700,
    };
}

struct Node {
    disk: SimDisk,
    /// `None` while the machine is down.
    quorum: Option<Quorum>,
    /// Time at which the node restarts or resumes.
    resume_at_ms: u64,
    applied_index: u64,
}

struct Envelope {
    from: u32,
    to: u32,
    message: Message,
}

pub(super) struct Cluster {
    random: u64,
    now_ms: u64,
    nodes: BTreeMap<u32, Node>,
    network: BTreeMap<(u64, u64), Envelope>,
    sent_count: u64,
    /// Directed links that drop all messages.
    cut_links: BTreeSet<(u32, u32)>,
    /// Brokers that can neither send nor receive.
    isolated: BTreeSet<u32>,
    /// Brokers that send but receive nothing.
    pub(super) receive_blocked: BTreeSet<u32>,
    /// Brokers that keep requesting their own decommissioning.
    leaving: BTreeSet<u32>,
    leader_by_term: BTreeMap<u64, u32>,
    /// The term and result of every committed entry.
    committed: BTreeMap<u64, (u64, String)>,
    /// Maps each simulation time to the highest index committed by then.
    committed_at: BTreeMap<u64, u64>,
    trace: String,
    compacts_often: bool,
}

fn storage(broker: u32) -> StorageId {
    StorageId(Uuid::from_u128(100 + u128::from(broker)))
}

pub(super) fn register(broker: u32, feature_level_max: u32) -> Command {
    registration(broker, feature_level_max).into()
}

pub(super) fn registration_after_restart(broker: u32) -> RegisterBroker {
    let mut registration = registration(broker, FEATURE_LEVEL);
    registration.incarnations.push(RESTARTED);
    registration
}

fn registration(broker: u32, feature_level_max: u32) -> RegisterBroker {
    RegisterBroker {
        storage: storage(broker),
        incarnations: vec![IncarnationId(Uuid::from_u128(1))],
        node_name: format!("broker-{broker}"),
        version: String::new(),
        feature_level_max,
        addresses: BTreeMap::new(),
        rack: String::new(),
        lost_writes: Default::default(),
    }
}

/// Bootstraps a quorum from a standalone broker with metadata.
pub(super) fn bootstrapped(disk: &SimDisk, cluster: u128) -> Quorum {
    bootstrapped_at(disk, cluster, FEATURE_LEVEL)
}

pub(super) fn bootstrapped_at(disk: &SimDisk, cluster: u128, level: u32) -> Quorum {
    let shared = || Arc::new(disk.clone());
    let mut standalone = LocalBackend::create_with(shared(), Image::empty_at(level)).unwrap();
    let form = FormCluster {
        cluster: ClusterId(Uuid::from_u128(cluster)),
        first_storage: storage(1),
    };
    standalone.propose(Command::FormCluster(form)).unwrap();
    standalone.propose(register(1, FEATURE_LEVEL)).unwrap();
    Quorum::bootstrap(shared(), &mut standalone, BrokerId(1)).unwrap()
}

impl Cluster {
    /// Broker 1 bootstraps the quorum, and the others join.
    pub(super) fn new(seed: u64, brokers: u32) -> Cluster {
        Cluster::with_followers_at(seed, brokers, FEATURE_LEVEL)
    }

    /// Creates a cluster at feature level `level`, whose joining brokers support no higher level.
    pub(super) fn with_followers_at(seed: u64, brokers: u32, level: u32) -> Cluster {
        let node = |broker: u32| {
            let disk = SimDisk::new(seed * 10 + u64::from(broker));
            let quorum = match broker {
                1 => bootstrapped_at(&disk, 1, level),
                _ => Quorum::join(Arc::new(disk.clone()), BrokerId(broker)).unwrap(),
            };
            let applied = quorum.applied_index;
            let node = Node {
                disk,
                quorum: Some(quorum),
                resume_at_ms: 0,
                applied_index: applied,
            };
            (broker, node)
        };
        let mut cluster = Cluster {
            random: seed,
            now_ms: 1,
            nodes: (1..=brokers).map(node).collect(),
            network: BTreeMap::new(),
            sent_count: 0,
            cut_links: BTreeSet::new(),
            isolated: BTreeSet::new(),
            receive_blocked: BTreeSet::new(),
            leaving: BTreeSet::new(),
            leader_by_term: BTreeMap::new(),
            committed: BTreeMap::new(),
            committed_at: BTreeMap::new(),
            trace: String::new(),
            compacts_often: false,
        };
        cluster.step(1, Vec::new());
        for broker in 2..=brokers {
            cluster.propose(1, &register(broker, level));
        }
        cluster
    }

    fn random_below(&mut self, bound: u64) -> u64 {
        self.random = self
            .random
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        (self.random >> 33) % bound
    }

    fn chance(&mut self, rate: u64) -> bool {
        self.random_below(1_000_000) < rate
    }

    pub(super) fn now_ms(&self) -> u64 {
        self.now_ms
    }

    pub(super) fn elected_leader_count(&self) -> usize {
        self.leader_by_term.len()
    }

    pub(super) fn committed_count(&self) -> usize {
        self.committed.len()
    }

    pub(super) fn trace(self) -> String {
        self.trace
    }

    pub(super) fn compact_often(&mut self) {
        self.compacts_often = true;
    }

    pub(super) fn quorum_mut(&mut self, broker: u32) -> &mut Quorum {
        self.nodes
            .get_mut(&broker)
            .unwrap()
            .quorum
            .as_mut()
            .unwrap()
    }

    /// Returns the result of a committed entry, as text.
    pub(super) fn result_at(&self, index: u64) -> &str {
        &self.committed[&index].1
    }

    pub(super) fn status(&self, broker: u32) -> Status {
        let context = Context {
            now_ms: self.now_ms,
            random: 0,
        };
        self.nodes[&broker]
            .quorum
            .as_ref()
            .expect("it is up")
            .status(&context)
    }

    /// Whether `broker` holds an unexpired lease.
    pub(super) fn has_lease(&self, broker: u32) -> bool {
        self.status(broker)
            .lease_renewed_at_ms
            .is_some_and(|ms| !lease::is_expired(ms, self.now_ms))
    }

    pub(super) fn is_fenced(&self, observer: u32, broker: u32) -> bool {
        let image = self.nodes[&observer].quorum.as_ref().unwrap().image();
        image.broker(BrokerId(broker)).unwrap().fenced
    }

    pub(super) fn feature_level(&self, observer: u32) -> u32 {
        self.nodes[&observer]
            .quorum
            .as_ref()
            .expect("it is up")
            .image()
            .feature_level()
    }

    /// Registers a broker again, with support for every feature level.
    pub(super) fn upgrade(&mut self, broker: u32) {
        let command = registration_after_restart(broker).into();
        self.propose(self.last_leader(), &command);
    }

    /// Makes a broker propose its own decommissioning.
    pub(super) fn leave(&mut self, broker: u32) {
        let (id, admin_state) = (BrokerId(broker), AdminState::Leaving);
        self.propose(
            broker,
            &Command::SetAdminState {
                broker: id,
                admin_state,
            },
        );
    }

    /// Like [`Cluster::leave`], but repeats the proposal until a leader has committed it.
    pub(super) fn request_leave_until_committed(&mut self, broker: u32) {
        self.leaving.insert(broker);
    }

    fn retry_leave_requests(&mut self, via: u32) {
        let Some(quorum) = &self.nodes[&via].quorum else {
            return;
        };
        let registered_brokers = self
            .leaving
            .iter()
            .filter_map(|id| quorum.image().broker(BrokerId(*id)));
        let not_yet_leaving =
            registered_brokers.filter(|broker| broker.admin_state != AdminState::Leaving);
        if let Some(broker) = not_yet_leaving.map(|broker| broker.id).min() {
            let admin_state = AdminState::Leaving;
            self.propose(
                via,
                &Command::SetAdminState {
                    broker,
                    admin_state,
                },
            );
        }
    }

    /// Calls [`Quorum::resign`] if the broker is up.
    pub(super) fn resign(&mut self, broker: u32) -> bool {
        let context = Context {
            now_ms: self.now_ms,
            random: 0,
        };
        let quorum = self.nodes.get_mut(&broker).unwrap().quorum.as_mut();
        quorum.is_some_and(|quorum| quorum.resign(&context))
    }

    /// The leader of the newest term so far.
    pub(super) fn last_leader(&self) -> u32 {
        *self.leader_by_term.last_key_value().unwrap().1
    }

    /// Makes a broker compact its log on a failing disk, and returns that step's error.
    pub(super) fn fail_compaction(&mut self, broker: u32) -> MetadataError {
        let node = self.nodes.get_mut(&broker).unwrap();
        node.disk.inject(Fault::once(SimOp::Rename));
        let quorum = node.quorum.as_mut().unwrap();
        quorum.log.set_compaction_threshold(0);
        let context = Context {
            now_ms: self.now_ms,
            random: 0,
        };
        quorum.step(&context, []).unwrap_err()
    }

    /// Whether `broker` is retired in the image of `observer`.
    pub(super) fn is_retired(&self, observer: u32, broker: u32) -> bool {
        let image = self.nodes[&observer].quorum.as_ref().unwrap().image();
        image.retired_broker_id(storage(broker)) == Some(BrokerId(broker))
    }

    /// Returns the index of a broker's snapshot.
    pub(super) fn snapshot_index(&self, broker: u32) -> u64 {
        self.nodes[&broker]
            .quorum
            .as_ref()
            .unwrap()
            .log
            .start()
            .index
    }

    pub(super) fn isolate(&mut self, broker: u32, is_isolated: bool) {
        if is_isolated {
            self.isolated.insert(broker);
        } else {
            self.isolated.remove(&broker);
        };
    }

    pub(super) fn copy_disk(&self, broker: u32) -> SimDisk {
        self.nodes[&broker].disk.snapshot()
    }

    /// Restarts a broker on an earlier copy of its disk.
    pub(super) fn roll_back(&mut self, broker: u32, disk: SimDisk) {
        let node = self.nodes.get_mut(&broker).unwrap();
        (node.disk, node.quorum) = (disk, None);
    }

    /// Advances the simulation by `ms`.
    pub(super) fn run(&mut self, ms: u64, faults: Faults) {
        let end_ms = self.now_ms + ms;
        self.cut_links.clear();
        while self.now_ms < end_ms {
            self.now_ms += STEP_MS;
            self.inject_faults(faults);
            self.deliver(faults);
            for broker in 1..=self.nodes.len() as u32 {
                self.restart_if_due(broker);
                self.step(broker, Vec::new());
                self.unfence_if_fenced(broker);
            }
            let broker = 1 + self.random_below(self.nodes.len() as u64) as u32;
            if self.random_below(5) == 0 {
                let count = 1 + self.random_below(100) as u32;
                self.propose(broker, &Command::from(AllocateProducerIds { count }));
                self.retry_leave_requests(broker);
            }
        }
    }

    /// If the broker is fenced, proposes to unfence it, as a real broker does for itself.
    fn unfence_if_fenced(&mut self, broker: u32) {
        let quorum = self.nodes[&broker].quorum.as_ref();
        let Some(registration) = quorum.and_then(|quorum| quorum.image().broker(BrokerId(broker)))
        else {
            return;
        };
        let leader = quorum.and_then(|quorum| quorum.leader);
        if let Some(leader) = leader.filter(|_| registration.fenced && self.now_ms % 500 == 1) {
            let (broker, epoch) = (registration.id, registration.epoch);
            let unfence = Command::UnfenceBroker(Peer { broker, epoch });
            self.propose(leader.0, &unfence);
        }
    }

    fn inject_faults(&mut self, faults: Faults) {
        let brokers = self.nodes.len() as u64;
        let (one, other) = (
            1 + self.random_below(brokers) as u32,
            1 + self.random_below(brokers) as u32,
        );
        if self.chance(faults.link_cut) {
            self.cut_links.insert((one, other));
        }
        if self.chance(faults.link_cut) {
            self.cut_links.clear();
        }
        let survival = Survival::Seeded(self.random_below(u64::MAX));
        let downtime_ms = self.random_below(5_000);
        let resume_ms = self.now_ms + downtime_ms;
        let (loses_power, is_killed, is_paused) = (
            self.chance(faults.power_loss),
            self.chance(faults.process_kill),
            self.chance(faults.process_pause),
        );
        let node = self.nodes.get_mut(&one).unwrap();
        if loses_power || is_killed {
            let survival = if loses_power {
                survival
            } else {
                Survival::Everything
            };
            node.disk = node.disk.crash(survival);
            node.quorum = None;
            node.resume_at_ms = resume_ms;
        } else if is_paused {
            node.resume_at_ms = resume_ms;
        }
    }

    fn restart_if_due(&mut self, broker: u32) {
        let node = self.nodes.get_mut(&broker).unwrap();
        if node.quorum.is_none() && node.resume_at_ms <= self.now_ms {
            let disk = Arc::new(node.disk.clone());
            let quorum = Quorum::open(disk, BrokerId(broker)).unwrap();
            assert!(quorum.applied_index <= node.applied_index.max(quorum.log.start().index));
            node.applied_index = quorum.applied_index;
            node.quorum = Some(quorum);
        }
    }

    fn deliver(&mut self, faults: Faults) {
        let later = self.network.split_off(&(self.now_ms + 1, 0));
        for (_, envelope) in std::mem::replace(&mut self.network, later) {
            let Envelope { from, to, message } = envelope;
            if self.chance(faults.message_duplication) {
                let message = message.clone();
                self.enqueue(from, to, message);
            }
            let is_cut = self.cut_links.contains(&(from, to))
                || self.isolated.contains(&from)
                || self.isolated.contains(&to)
                || self.receive_blocked.contains(&to);
            let is_lost = self.chance(faults.message_loss) || is_cut;
            if !is_lost {
                let from = BrokerId(from);
                self.step(to, vec![Input::Message { from, message }]);
            }
        }
    }

    fn enqueue(&mut self, from: u32, to: u32, message: Message) {
        let delay_ms = match self.random_below(20) {
            0 => self.random_below(500),
            _ => self.random_below(5),
        };
        self.sent_count += 1;
        let message = Message::decode(message.encode().into()).unwrap();
        let envelope = Envelope { from, to, message };
        self.network
            .insert((self.now_ms + 1 + delay_ms, self.sent_count), envelope);
    }

    fn propose(&mut self, broker: u32, command: &Command) {
        if let Some(quorum) = &self.nodes[&broker].quorum {
            let command = EncodedCommand::encode(command, quorum.image()).unwrap();
            let ticket = Ticket(0);
            self.step(broker, vec![Input::Propose { ticket, command }]);
        }
    }

    fn step(&mut self, broker: u32, inputs: Vec<Input>) {
        let context = Context {
            now_ms: self.now_ms,
            random: self.random_below(u64::MAX),
        };
        let compacts_often = self.compacts_often;
        let node = self.nodes.get_mut(&broker).unwrap();
        // A paused process would receive its messages on resuming. Here they are lost, which is
        // harsher.
        let Some(quorum) = node
            .quorum
            .as_mut()
            .filter(|_| node.resume_at_ms <= self.now_ms)
        else {
            return;
        };
        if compacts_often {
            quorum.log.set_compaction_threshold(100);
        }
        let outputs = quorum.step(&context, inputs).unwrap();
        for output in outputs {
            match output {
                Output::Send { to, message } => self.enqueue(broker, to.0, message),
                Output::Committed { position, result } => {
                    self.record_commit(broker, position, &result)
                }
                Output::Appended { .. } | Output::NotLeader { .. } => {}
            }
        }
        self.check_invariants(&context, broker);
    }

    fn record_commit(
        &mut self,
        broker: u32,
        position: Position,
        result: &Option<Result<Applied, Rejected>>,
    ) {
        let outcome = (position.term, format!("{result:?}"));
        writeln!(
            self.trace,
            "{} {broker} {position:?} {}",
            self.now_ms, outcome.1
        )
        .unwrap();
        let last = self.committed.last_key_value().map_or(0, |(last, _)| *last);
        self.committed_at
            .insert(self.now_ms, last.max(position.index));
        let recorded = self
            .committed
            .entry(position.index)
            .or_insert(outcome.clone());
        assert_eq!(*recorded, outcome, "broker {broker} at {position:?}");
    }

    fn check_invariants(&mut self, context: &Context, broker: u32) {
        let node = self.nodes.get_mut(&broker).unwrap();
        let quorum = node.quorum.as_ref().unwrap();
        assert!(
            quorum.applied_index >= node.applied_index,
            "the applied index never decreases"
        );
        node.applied_index = quorum.applied_index;
        if let Some(fresh_as_of_ms) = quorum.status(context).fresh_as_of_ms {
            let before = self.committed_at.range(..fresh_as_of_ms).next_back();
            let committed = before.map_or(0, |(_, index)| *index);
            assert!(
                quorum.applied_index >= committed,
                "broker {broker} claims fresher metadata than it has"
            );
        }
        if !matches!(quorum.role, Role::Leader(_)) {
            return;
        }
        let leader = *self
            .leader_by_term
            .entry(quorum.hard_state.term())
            .or_insert(broker);
        assert_eq!(
            leader,
            broker,
            "two leaders in term {}",
            quorum.hard_state.term()
        );
        if let Some((&index, &(term, _))) = self.committed.last_key_value()
            && quorum.hard_state.term() >= term
        {
            let position = quorum.log.position(index);
            let is_newest =
                self.leader_by_term.last_key_value() == Some((&quorum.hard_state.term(), &broker));
            assert!(
                !is_newest
                    || position == Some(Position { term, index })
                    || index < quorum.log.start().index,
                "the leader {broker} lacks the committed entry {index}"
            );
        }
    }

    /// Checks that all brokers agree, all are voters, and commands commit.
    pub(super) fn check_recovered(&mut self) {
        let last = *self.committed.last_key_value().unwrap().0;
        let first = self.status(1);
        assert_eq!(first.voters.current.len(), self.nodes.len());
        for broker in 1..=self.nodes.len() as u32 {
            let status = self.status(broker);
            assert_eq!((status.leader, status.term), (first.leader, first.term));
            assert!(
                status.applied_index + 5 > last,
                "broker {broker} lags behind"
            );
            let image = self.nodes[&broker].quorum.as_ref().unwrap().image();
            assert!(image.brokers().all(|broker| !broker.fenced));
            let confirmed_ms = status.confirmed_ms.unwrap();
            assert!(
                confirmed_ms + 1_000 > self.now_ms,
                "broker {broker} has no recent confirmation"
            );
            assert!(self.has_lease(broker), "broker {broker} has no lease");
            let caught_up_ms = status.fresh_as_of_ms.unwrap() + DEPOSED_LEADER_MS_MAX;
            assert!(
                caught_up_ms + 1_000 > self.now_ms,
                "broker {broker} has not caught up recently"
            );
        }
    }
}
