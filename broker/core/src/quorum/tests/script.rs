//! A cluster in which the test chooses every delivery and every timeout. Each broker has its own
//! clock, which stands still unless the test advances it.

use std::collections::VecDeque;

use headwater_log::sim::{SimDisk, Survival};

use super::cluster::{RESTARTED, bootstrapped_at, register};
use super::*;
use crate::limits::{QUORUM_ELECTION_TIMEOUT_MS_MIN, QUORUM_HEARTBEAT_MS};
use crate::metadata::{AdminState, AllocateProducerIds, FEATURE_LEVEL};

/// Gives every broker the longest election timeout.
const RANDOM: u64 = QUORUM_ELECTION_TIMEOUT_MS_MAX - QUORUM_ELECTION_TIMEOUT_MS_MIN - 1;

#[derive(Clone)]
pub(super) struct Envelope {
    pub(super) from: u32,
    pub(super) to: u32,
    pub(super) message: Message,
}

pub(super) struct Script {
    /// Each broker and its clock.
    brokers: BTreeMap<u32, (Quorum, u64)>,
    disks: BTreeMap<u32, SimDisk>,
    /// The randomness of every step.
    pub(super) random: u64,
    pub(super) in_flight: VecDeque<Envelope>,
    pub(super) delivered: Vec<Envelope>,
    /// The term of each committed entry.
    committed: BTreeMap<u64, u64>,
}

impl Script {
    /// Broker 1 is the leader and the only voter. The others are registered and have empty logs.
    pub(super) fn new(broker_count: u32) -> Script {
        Script::new_at(broker_count, FEATURE_LEVEL)
    }

    fn new_at(broker_count: u32, level: u32) -> Script {
        let disks = BTreeMap::from_iter((1..=broker_count).map(|id| (id, SimDisk::new(0))));
        let start = |id: u32| {
            let disk = disks[&id].clone();
            let quorum = match id {
                1 => bootstrapped_at(&disk, 1, level),
                _ => Quorum::join(Arc::new(disk), BrokerId(id)).unwrap(),
            };
            (id, (quorum, 100_000))
        };
        let mut script = Script {
            brokers: (1..=broker_count).map(start).collect(),
            disks,
            random: RANDOM,
            in_flight: VecDeque::new(),
            delivered: Vec::new(),
            committed: BTreeMap::new(),
        };
        script.advance(1, 0);
        for id in 2..=broker_count {
            script.propose(1, &register(id, level));
        }
        script
    }

    /// Broker 1 leads term 1, and the brokers with the lowest ids vote. All are unfenced and up to
    /// date.
    pub(super) fn stable(broker_count: u32) -> Script {
        Script::stable_at(broker_count, FEATURE_LEVEL)
    }

    /// Like [`Script::stable`], in a cluster that stays at this feature level.
    pub(super) fn stable_at(broker_count: u32, level: u32) -> Script {
        let mut script = Script::new_at(broker_count, level);
        let all: Vec<u32> = (1..=broker_count).collect();
        script.settle(&all[..if broker_count < 5 { 3 } else { 5 }]);
        for broker in script.broker(1).image.clone().brokers() {
            script.propose(1, &Command::UnfenceBroker(broker.peer()));
        }
        script.settle(&all);
        script.delivered.clear();
        script
    }

    pub(super) fn broker(&self, id: u32) -> &Quorum {
        &self.brokers[&id].0
    }

    pub(super) fn broker_mut(&mut self, id: u32) -> &mut Quorum {
        &mut self.brokers.get_mut(&id).unwrap().0
    }

    pub(super) fn disk(&self, id: u32) -> &SimDisk {
        &self.disks[&id]
    }

    fn context(&self, id: u32) -> Context {
        Context {
            now_ms: self.brokers[&id].1,
            random: self.random,
        }
    }

    pub(super) fn status(&self, id: u32) -> Status {
        self.broker(id).status(&self.context(id))
    }

    pub(super) fn is_leader(&self, id: u32) -> bool {
        matches!(self.broker(id).role, Role::Leader(_))
    }

    pub(super) fn term(&self, id: u32) -> u64 {
        self.broker(id).hard_state.term()
    }

    pub(super) fn last(&self, id: u32) -> Position {
        self.broker(id).log.last()
    }

    /// Returns the current and the outgoing voters.
    pub(super) fn voters(&self, id: u32) -> (Vec<u32>, Vec<u32>) {
        let ids = |set: &BTreeSet<BrokerId>| set.iter().map(|id| id.0).collect();
        let voters = self.broker(id).log.voters();
        (ids(&voters.current), ids(&voters.outgoing))
    }

    fn step(&mut self, id: u32, inputs: Vec<Input>) {
        self.try_step(id, inputs).unwrap();
    }

    fn try_step(&mut self, id: u32, inputs: Vec<Input>) -> Result<(), MetadataError> {
        let context = self.context(id);
        for output in self.broker_mut(id).step(&context, inputs)? {
            match output {
                Output::Send { to, message } => {
                    let (from, to) = (id, to.0);
                    self.in_flight.push_back(Envelope { from, to, message });
                }
                Output::Committed { position, .. } => {
                    let first = self.committed.entry(position.index);
                    assert_eq!(*first.or_insert(position.term), position.term);
                }
                _ => {}
            }
        }
        Ok(())
    }

    pub(super) fn advance(&mut self, id: u32, ms: u64) {
        self.brokers.get_mut(&id).unwrap().1 += ms;
        self.step(id, Vec::new());
    }

    /// Advances a broker's clock, and reports that these brokers have refused its connections.
    pub(super) fn refuse(&mut self, id: u32, ms: u64, by: &[u32]) {
        self.brokers.get_mut(&id).unwrap().1 += ms;
        let refused = |by: &u32| Input::Refused { by: BrokerId(*by) };
        self.step(id, by.iter().map(refused).collect());
    }

    /// Makes a leader step down, and any other broker campaign if it may.
    pub(super) fn time_out(&mut self, id: u32) {
        self.advance(id, QUORUM_ELECTION_TIMEOUT_MS_MAX + 1);
    }

    pub(super) fn announce(&mut self, id: u32) {
        let context = self.context(id);
        self.broker_mut(id).announce_if_due(&context);
        self.step(id, Vec::new());
    }

    pub(super) fn resign(&mut self, id: u32) -> bool {
        let context = self.context(id);
        self.broker_mut(id).resign(&context)
    }

    pub(super) fn compact(&mut self, id: u32) {
        self.broker_mut(id).request_compaction();
        self.step(id, Vec::new());
    }

    /// Restarts a broker after power loss, and returns a description of each damaged file.
    pub(super) fn restart(&mut self, id: u32) -> Vec<String> {
        let disk = self.disk(id).crash(Survival::Nothing);
        self.disks.insert(id, disk.clone());
        let opened = Quorum::open_or_rejoin(Arc::new(disk), BrokerId(id), RESTARTED);
        let (quorum, damage) = opened.unwrap();
        *self.broker_mut(id) = quorum;
        damage
    }

    pub(super) fn propose(&mut self, id: u32, command: &Command) {
        let command = EncodedCommand::encode(command, self.broker(id).image()).unwrap();
        let ticket = Ticket(0);
        self.step(id, vec![Input::Propose { ticket, command }]);
    }

    /// Appends a command at a leader, and returns its position.
    pub(super) fn write(&mut self, leader: u32) -> Position {
        let before = self.last(leader);
        self.propose(leader, &AllocateProducerIds { count: 1 }.into());
        assert_eq!(self.last(leader).index, before.index + 1);
        self.last(leader)
    }

    /// Proposes at broker 1 to decommission it.
    pub(super) fn decommission_leader(&mut self) {
        self.decommission(1, 1);
    }

    pub(super) fn decommission(&mut self, leader: u32, broker: u32) {
        let command = Command::SetAdminState {
            broker: BrokerId(broker),
            admin_state: AdminState::Leaving,
        };
        self.propose(leader, &command);
    }

    pub(super) fn receive(&mut self, envelope: Envelope) {
        self.delivered.push(envelope.clone());
        let Envelope { from, to, message } = envelope;
        let from = BrokerId(from);
        self.step(to, vec![Input::Message { from, message }]);
    }

    /// Delivers a message that the test has built. Returns the responses, which stay in flight.
    pub(super) fn inject(&mut self, from: u32, to: u32, term: u64, body: Body) -> Vec<Body> {
        self.try_inject(from, to, term, body).unwrap()
    }

    pub(super) fn try_inject(
        &mut self,
        from: u32,
        to: u32,
        term: u64,
        body: Body,
    ) -> Result<Vec<Body>, MetadataError> {
        let input = Input::Message {
            from: BrokerId(from),
            message: Message {
                term,
                sent_ms: self.context(from).now_ms,
                echo_ms: 0,
                body,
            },
        };
        let earlier_count = self.in_flight.len();
        self.try_step(to, vec![input])?;
        let sent = self.in_flight.iter().skip(earlier_count);
        let responses = sent.filter(|it| it.to == from);
        Ok(responses.map(|it| it.message.body.clone()).collect())
    }

    /// Requests a vote as in a transfer, so that a live leader does not prevent it. Returns whether
    /// it is granted.
    pub(super) fn request_vote(&mut self, candidate: u32, voter: u32, term: u64) -> bool {
        let request = Body::RequestVote {
            last_log: self.last(candidate),
            is_pre_vote: false,
            is_transfer: true,
        };
        let responses = self.inject(candidate, voter, term, request);
        matches!(responses[..], [Body::Vote { is_granted, .. }] if is_granted)
    }

    /// Delivers messages among `reachable` in order until `is_done`, and drops the others.
    pub(super) fn deliver_until(&mut self, reachable: &[u32], is_done: impl Fn(&Script) -> bool) {
        while !is_done(self) {
            let envelope = self.in_flight.pop_front().expect("the script has stalled");
            if reachable.contains(&envelope.from) && reachable.contains(&envelope.to) {
                self.receive(envelope);
            }
        }
    }

    pub(super) fn deliver(&mut self, reachable: &[u32]) {
        self.deliver_until(reachable, |it| it.in_flight.is_empty());
    }

    /// Lets the first of `reachable` send heartbeats for `ms`.
    pub(super) fn run(&mut self, reachable: &[u32], ms: u64) {
        for _ in 0..ms / QUORUM_HEARTBEAT_MS {
            self.advance(reachable[0], QUORUM_HEARTBEAT_MS);
            self.deliver(reachable);
        }
    }

    /// Lets the first of `reachable` send heartbeats until they no longer change its log.
    pub(super) fn settle(&mut self, reachable: &[u32]) {
        let mut last = None;
        while last.replace(self.last(reachable[0])) != Some(self.last(reachable[0])) {
            self.run(reachable, QUORUM_HEARTBEAT_MS);
        }
    }

    /// Lets all of `reachable` lose their leader and the first of them campaign. Returns whether it
    /// has won. All other messages are lost, including the winner's first appends.
    pub(super) fn campaign(&mut self, reachable: &[u32]) -> bool {
        for &id in reachable {
            self.time_out(id);
        }
        let candidate = reachable[0];
        // The first campaign may only teach the candidate the highest term.
        for _ in 0..2 {
            self.in_flight.clear();
            if !self.is_leader(candidate) {
                self.time_out(candidate);
                let is_over = |it: &Script| it.is_leader(candidate) || it.in_flight.is_empty();
                self.deliver_until(reachable, is_over);
            }
        }
        self.in_flight.clear();
        self.is_leader(candidate)
    }

    pub(super) fn assert_does_not_campaign(&mut self, id: u32) {
        self.in_flight.clear();
        self.time_out(id);
        assert!(matches!(self.broker(id).role, Role::Follower));
        assert!(self.in_flight.is_empty());
    }

    /// Asserts that these brokers have applied the whole log of the first.
    pub(super) fn assert_converged(&self, ids: &[u32]) {
        let first = self.broker(ids[0]);
        for &id in ids {
            let broker = self.broker(id);
            assert_eq!(broker.log.last(), first.log.last(), "broker {id}");
            assert_eq!(broker.applied_index, first.log.last().index, "broker {id}");
            assert_eq!(broker.image, first.image, "broker {id}");
        }
    }
}
