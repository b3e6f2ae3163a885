//! Steps all brokers in rounds. A message or command arrives in the next round, so the brokers'
//! reactions to one entry reach the leader together, which is the worst case for it.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_core::ids::{BrokerId, ClusterId};
use headwater_core::limits::QUORUM_TICK_MS;
use headwater_core::metadata::{Command, EncodedCommand, FormCluster, Image, LocalBackend};
use headwater_core::placement::Operation;
use headwater_core::quorum::{Context, Quorum};
use headwater_log::sim::SimDisk;
use uuid::Uuid;

use super::node::{Node, registration};
use super::{Cost, CpuClock};
use crate::rng::Rng;

/// Rounds without a new entry after which none is in flight.
const QUIET_ROUNDS: u32 = 8;
/// Rounds without a new entry after which the cluster counts as stuck.
const STUCK_ROUNDS: u32 = 1_000;
const ROUNDS_MAX: u32 = 100_000;

pub(super) struct Cluster {
    /// The running brokers.
    nodes: BTreeMap<BrokerId, Node>,
    disks: BTreeMap<BrokerId, Arc<SimDisk>>,
    /// The newest image of any broker, and its index in the log.
    image: Arc<Image>,
    applied_index: u64,
    leader: Option<BrokerId>,
    /// Commands on their way to the leader.
    commands: Vec<EncodedCommand>,
    now_ms: u64,
    rng: Rng,
    clock: CpuClock,
    cost: Cost,
}

impl Cluster {
    pub(super) fn form(clock: CpuClock) -> Cluster {
        let (id, disk) = (BrokerId(1), Arc::new(SimDisk::new(1)));
        let registration = registration(id, 1);
        let form = Command::FormCluster(FormCluster {
            cluster: ClusterId(Uuid::from_u128(1)),
            first_storage: registration.storage,
        });
        let mut local = LocalBackend::open(disk.clone()).expect("the disk works");
        local.propose(form).expect("the cluster is new");
        local
            .propose(registration.clone())
            .expect("the broker is new");
        let quorum = Quorum::bootstrap(disk.clone(), &mut local, id).expect("the disk works");
        Cluster {
            image: quorum.image().clone(),
            applied_index: 0,
            nodes: BTreeMap::from([(id, Node::new(id, &registration, quorum))]),
            disks: BTreeMap::from([(id, disk)]),
            leader: None,
            commands: Vec::new(),
            now_ms: 0,
            rng: Rng::new(1),
            clock,
            cost: Cost::default(),
        }
    }

    pub(super) fn image(&self) -> Arc<Image> {
        self.image.clone()
    }

    pub(super) fn add_brokers(&mut self, count: u32) {
        let first = self.image.next_broker_id().0;
        for id in (first..first + count).map(BrokerId) {
            let disk = Arc::new(SimDisk::new(id.0.into()));
            self.disks.insert(id, disk.clone());
            self.start(id, 1, Quorum::join(disk, id).expect("the disk works"));
        }
        self.settle();
    }

    pub(super) fn kill_leader(&mut self) -> BrokerId {
        let leader = self.leader.take().expect("the cluster has settled");
        self.nodes.remove(&leader);
        leader
    }

    /// Starts a broker for the second time.
    pub(super) fn restart(&mut self, id: BrokerId) {
        let quorum = Quorum::open(self.disks[&id].clone(), id);
        self.start(id, 2, quorum.expect("the disk works"));
        self.settle();
    }

    fn start(&mut self, id: BrokerId, start_count: u64, quorum: Quorum) {
        let registration = registration(id, start_count);
        self.nodes.insert(id, Node::new(id, &registration, quorum));
        self.propose([registration.into()]);
    }

    pub(super) fn plan(&mut self, operation: Operation) -> Vec<Command> {
        let planned = self.measure_planning(|image| operation.plan(image, &Default::default()));
        planned.expect("the operation is possible").commands
    }

    pub(super) fn measure_planning<T>(&mut self, plan: impl FnOnce(&Image) -> T) -> T {
        let started = (self.clock)();
        let planned = plan(&self.image);
        self.cost.planning += (self.clock)() - started;
        planned
    }

    pub(super) fn operate(&mut self, operation: Operation) {
        let commands = self.plan(operation);
        self.execute(commands);
    }

    pub(super) fn execute(&mut self, commands: impl IntoIterator<Item = Command>) {
        self.propose(commands);
        self.settle();
    }

    fn propose(&mut self, commands: impl IntoIterator<Item = Command>) {
        let encode = |it| EncodedCommand::encode(&it, &self.image).expect("a valid command");
        self.commands.extend(commands.into_iter().map(encode));
    }

    /// Runs until the log stops growing, exactly the running brokers are live, and all of them have
    /// the same image.
    pub(super) fn settle(&mut self) {
        let mut quiet_rounds = 0;
        for _ in 0..ROUNDS_MAX {
            let applied_index = self.applied_index;
            self.run_round();
            quiet_rounds = if self.applied_index == applied_index {
                quiet_rounds + 1
            } else {
                0
            };
            if quiet_rounds >= QUIET_ROUNDS && self.is_settled() {
                return;
            }
            assert!(quiet_rounds < STUCK_ROUNDS, "the cluster is stuck");
        }
        panic!("the metadata log does not stop growing");
    }

    fn is_settled(&self) -> bool {
        let live = self.image.brokers().filter(|it| !it.fenced);
        let is_current = |node: &Node| node.quorum.image().digest() == self.image.digest();
        self.commands.is_empty()
            && live.map(|it| &it.id).eq(self.nodes.keys())
            && self.nodes.values().all(is_current)
    }

    pub(super) fn run_for(&mut self, duration_ms: u64) {
        (0..duration_ms / QUORUM_TICK_MS).for_each(|_| self.run_round());
    }

    fn run_round(&mut self) {
        self.now_ms += QUORUM_TICK_MS;
        let (mut messages, mut commands) = (Vec::new(), Vec::new());
        let (clock, cost) = (self.clock, &mut self.cost);
        for (&id, node) in &mut self.nodes {
            let context = Context {
                now_ms: self.now_ms,
                random: self.rng.bits(),
            };
            let (is_leader, started) = (self.leader == Some(id), clock());
            let proposals = if is_leader {
                &mut self.commands
            } else {
                &mut Vec::new()
            };
            let sent = node.step(&context, proposals);
            let stepped = clock();
            commands.extend(node.reconcile());
            cost.reconcile_max = cost.reconcile_max.max(clock() - stepped);
            if is_leader {
                cost.leader += stepped - started;
                cost.leader_step_max = cost.leader_step_max.max(stepped - started);
            } else {
                cost.follower_step_max = cost.follower_step_max.max(stepped - started);
            }
            messages.extend(sent.into_iter().map(|(to, bytes)| (id, to, bytes)));

            let status = node.quorum.status(&context);
            assert_eq!(status.divergence, None, "broker {id}");
            self.leader = status.leader.filter(|it| *it == id).or(self.leader);
            if status.applied_index > self.applied_index {
                cost.entries += status.applied_index - self.applied_index;
                self.applied_index = status.applied_index;
                self.image = node.quorum.image().clone();
            }
        }
        self.nodes.retain(|id, _| !self.image.is_retired(*id));
        for (from, to, bytes) in messages {
            if let Some(node) = self.nodes.get_mut(&to) {
                cost.sent_bytes += bytes.len();
                cost.message_bytes_max = cost.message_bytes_max.max(bytes.len());
                node.inbox.push((from, bytes));
            }
        }
        self.propose(commands);
    }

    /// Checks the role of every replica, and returns the cost since the last call.
    pub(super) fn finish_phase(&mut self) -> Cost {
        for (id, node) in &self.nodes {
            node.replicas.assert_match(&self.image, *id);
        }
        std::mem::take(&mut self.cost)
    }
}
