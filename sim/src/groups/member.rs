//! A simulated consumer, which reads, commits, crashes and restarts.

mod reading;

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::group::{
    Assignment, Assignor, Caller, Client, GroupEpoch, InstanceId, Join, MemberId, Rejection,
    Request, Response, Subscription,
};
use headwater_log::PartitionKey;

use super::check::{Session, Turn};
use super::simulation::{Event, Simulation};
use super::talk::{Question, Said, Why};

/// A connection counts as dead after this long without a response.
const SILENCE_MS: u64 = 5_000;

/// One consumer. It keeps its index when its process dies; the next process is a different member.
#[derive(Debug)]
pub(super) struct Member {
    pub(super) group: usize,
    pub(super) id: MemberId,
    processes: u64,
    instance: Option<InstanceId>,
    assignor: Assignor,
    session_timeout_ms: u32,
    pub(super) alive: bool,
    pub(super) paused_until_ms: u64,
    /// The number of its current connection.
    pub(super) connection: u64,
    /// Arrival time of its last request, which keeps its requests in order.
    pub(super) arrival_ms: u64,
    /// Whether its connection is broken, so that further requests are lost without its knowledge.
    pub(super) broken: bool,
    heard_ms: u64,
    beat_ms: u64,
    joined: Option<GroupEpoch>,
    /// The latest assignment that it has applied, and the step that saw the request for it.
    epoch: GroupEpoch,
    turn: Turn,
    assigned: BTreeSet<PartitionKey>,
    /// An assignment to apply once it has finished its current records.
    next: Option<(Assignment, Turn, u64)>,
    /// The next offset in each partition.
    pub(super) reading: BTreeMap<PartitionKey, u64>,
    /// Whether it is waiting for start offsets.
    asking: bool,
    /// The last commit for partitions that it has released. A careless client may resend it.
    late: Option<(Question, Request)>,
}

impl Member {
    pub(super) fn new(
        group: usize,
        place: usize,
        is_static: bool,
        assignor: Assignor,
        session_timeout_ms: u32,
    ) -> Member {
        let instance =
            is_static.then(|| InstanceId::new(&format!("static-{place}")).expect("a name"));
        Member {
            group,
            id: id(place, 0),
            processes: 0,
            instance,
            assignor,
            session_timeout_ms,
            alive: false,
            paused_until_ms: 0,
            connection: 0,
            arrival_ms: 0,
            broken: false,
            heard_ms: 0,
            beat_ms: 0,
            joined: None,
            epoch: GroupEpoch(0),
            turn: 0,
            assigned: BTreeSet::new(),
            next: None,
            reading: BTreeMap::new(),
            asking: false,
            late: None,
        }
    }

    fn caller(&self) -> Caller {
        Caller {
            member: self.id.clone(),
            instance: self.instance.clone(),
            join_epoch: self.joined.unwrap_or_default(),
            epoch: self.epoch,
        }
    }

    pub(super) fn session(&self) -> Session {
        (self.id.clone(), self.joined.unwrap_or_default())
    }
}

fn id(place: usize, process: u64) -> MemberId {
    MemberId::new(&format!("member-{place}-{process}")).expect("a name")
}

impl Simulation {
    /// Starts a new process for a member.
    pub(super) fn begin(&mut self, place: usize) {
        self.forget_all(place);
        let member = &mut self.members[place];
        member.processes += 1;
        member.id = id(place, member.processes);
        (member.joined, member.epoch, member.next) = (None, GroupEpoch(0), None);
        member.late = None;
        member.paused_until_ms = 0;
        // Treat the connection as dead, so that the member connects.
        member.heard_ms = 0;
        if !std::mem::replace(&mut member.alive, true) {
            self.after(10, Event::Wake(place));
        }
    }

    /// Kills the member's process without leaving the group.
    pub(super) fn crash(&mut self, place: usize) {
        self.forget_all(place);
        self.members[place].alive = false;
    }

    /// Shuts the member down cleanly.
    pub(super) fn leave(&mut self, place: usize) {
        let all: Vec<_> = self.members[place].reading.keys().copied().collect();
        self.commit(place, &all, Why::End);
        let request = Request::Leave(self.members[place].caller());
        self.ask(place, Question::Leave, request);
        self.crash(place);
    }

    /// Notifies the member of a new assignment.
    pub(super) fn hear_news(&mut self, place: usize) {
        let member = &self.members[place];
        if member.alive && member.joined.is_some() && member.paused_until_ms <= self.now_ms {
            self.beat(place);
        }
    }

    /// Runs a consumer's periodic work.
    pub(super) fn wake(&mut self, place: usize) {
        let now_ms = self.now_ms;
        let member = &self.members[place];
        if !member.alive {
            return;
        }
        if member.paused_until_ms > now_ms {
            let paused_ms = member.paused_until_ms - now_ms;
            return self.after(paused_ms, Event::Wake(place));
        }
        if member.heard_ms + SILENCE_MS < now_ms {
            self.connect(place);
        }
        self.process(place);
        self.take_over(place);
        let member = &self.members[place];
        if member.joined.is_some() {
            if self.rng.per_mille(300) {
                let all: Vec<_> = self.members[place].reading.keys().copied().collect();
                self.commit(place, &all, Why::Continue);
            }
            let member = &self.members[place];
            if member.beat_ms + u64::from(member.session_timeout_ms) / 3 <= now_ms {
                self.beat(place);
            }
            if self.rng.per_mille(200) {
                self.read_assigned(place);
            }
            if !self.calm && self.rng.per_mille(50) {
                self.commit_late(place);
            }
        }
        let pause_ms = self.rng.within(100, 900);
        self.after(pause_ms, Event::Wake(place));
    }

    /// Opens a connection, and joins or rejoins.
    fn connect(&mut self, place: usize) {
        let topics = self.groups[self.members[place].group].topics.clone();
        let now_ms = self.now_ms;
        let member = &mut self.members[place];
        member.connection += 1;
        member.broken = false;
        member.heard_ms = now_ms;
        member.next = None;
        member.asking = false;
        member.arrival_ms = now_ms;
        let join = Join {
            member: member.id.clone(),
            epoch: member.epoch,
            instance: member.instance.clone(),
            client: Client::default(),
            subscription: Subscription::new(topics, None).expect("a group has topics"),
            assignor: member.assignor,
            session_timeout_ms: member.session_timeout_ms,
            rebalance_timeout_ms: 8_000,
        };
        self.ask(place, Question::Join, Request::Join(Box::new(join)));
    }

    fn beat(&mut self, place: usize) {
        self.members[place].beat_ms = self.now_ms;
        let request = Request::Heartbeat(self.members[place].caller());
        self.ask(place, Question::Heartbeat, request);
    }

    /// Handles a response at a member.
    pub(super) fn hear(&mut self, place: usize, said: Said) {
        let member = &mut self.members[place];
        if !member.alive || said.connection != member.connection {
            return;
        }
        if member.paused_until_ms > self.now_ms {
            let paused_ms = member.paused_until_ms - self.now_ms;
            return self.after(paused_ms, Event::Hear(place, said));
        }
        member.heard_ms = self.now_ms;
        let (question, turn) = (said.question, said.turn);
        if matches!(
            question,
            Question::Fetch { .. }
                | Question::Commit {
                    why: Why::Begin,
                    ..
                }
        ) {
            member.asking = false;
        }
        match said.result {
            Ok(Response::Joined {
                join_epoch: joined,
                assignment,
                retained: kept,
            }) => {
                let gone: Vec<_> = member
                    .reading
                    .keys()
                    .filter(|partition| !kept.contains(partition))
                    .copied()
                    .collect();
                gone.into_iter()
                    .for_each(|partition| self.forget(place, partition));
                let member = &mut self.members[place];
                member.joined = Some(joined);
                (member.epoch, member.turn) = (assignment.epoch, turn);
                member.assigned = assignment.partitions.into_iter().collect();
                self.beat(place);
                self.read_assigned(place);
            }
            Ok(Response::Heartbeat(Some(assignment))) => {
                let known = member
                    .next
                    .as_ref()
                    .map_or(member.epoch, |(next, _, _)| next.epoch);
                if assignment.epoch > known {
                    let finished_ms = self.now_ms + self.rng.below(2_500);
                    self.members[place].next = Some((assignment, turn, finished_ms));
                }
            }
            Ok(Response::Offsets(offsets)) => self.begin_partitions(place, &question, offsets),
            Ok(Response::Partitions(results)) => {
                if let Question::Commit {
                    places,
                    why: Why::Begin,
                    ..
                } = question
                {
                    places
                        .into_iter()
                        .zip(results)
                        .filter(|(_, result)| result.is_ok())
                        .for_each(|((partition, at), _)| self.read(place, partition, at));
                }
            }
            Ok(_) | Err(Rejection::StorageFull) => {}
            // A join from one of its earlier connections may have arrived last.
            Err(Rejection::NotCoordinator | Rejection::StaleConnection { .. }) => {
                member.heard_ms = 0
            }
            // The member was removed or replaced. Others reread what it has read since its last
            // commit.
            Err(_) => self.begin(place),
        }
    }
}
