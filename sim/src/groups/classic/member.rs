//! A simulated Kafka consumer. It has one request in flight at a time, and releases all partitions
//! before it rejoins.

use std::collections::BTreeMap;

use headwater_core::group::classic::{
    Caller, GenerationId, JoinRequest, JoinResponse, LeavingMember, Protocol, Request as Ask,
    Response as Said, SyncRequest,
};
use headwater_core::group::{
    Client, CommittedOffset, InstanceId, MemberId, Progress, Rejection, Request, Response,
    Subscription,
};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::talk::{ClassicSaid, Question, read_assignment, write_assignment};
use super::{ClassicEvent, FIRST_NUMBER};
use crate::groups::simulation::{Event, Simulation};

const REBALANCE_TIMEOUT_MS: u32 = 8_000;

/// A member's next action.
#[derive(Clone, Debug)]
enum Step {
    /// Commit the current positions, and join.
    Join,
    /// Request the assignment and, as leader, assign the partitions.
    Sync(Box<JoinResponse>),
    /// Fetch the committed offsets of the assigned partitions.
    Fetch(Vec<PartitionKey>),
    /// Read, commit and send heartbeats.
    Read,
}

/// One client. It keeps its index when its process dies.
#[derive(Debug)]
pub(in crate::groups) struct ClassicMember {
    pub(super) group: usize,
    instance: Option<InstanceId>,
    session_timeout_ms: u32,
    pub(super) alive: bool,
    pub(super) paused_until_ms: u64,
    /// The number of its current connection, and of the latest one that the broker has seen.
    pub(super) connection: u64,
    pub(super) connection_seen: u64,
    /// Whether its connection is broken, so that further requests are lost.
    pub(super) broken: bool,
    /// The time at which its pending request was sent.
    pub(super) asked_ms: Option<u64>,
    beat_ms: u64,
    pub(super) id: Option<MemberId>,
    generation: GenerationId,
    step: Step,
    /// As leader, the partitions that it assigned.
    divided: Option<Vec<PartitionKey>>,
    pub(super) reading: BTreeMap<PartitionKey, u64>,
    is_committed: bool,
}

impl ClassicMember {
    pub(super) fn new(
        group: usize,
        place: usize,
        is_static: bool,
        session_timeout_ms: u32,
    ) -> ClassicMember {
        let instance =
            is_static.then(|| InstanceId::new(&format!("static-{place}")).expect("a name"));
        ClassicMember {
            group,
            instance,
            session_timeout_ms,
            alive: false,
            paused_until_ms: 0,
            connection: 0,
            connection_seen: 0,
            broken: false,
            asked_ms: None,
            beat_ms: 0,
            id: None,
            generation: GenerationId(-1),
            step: Step::Join,
            divided: None,
            reading: BTreeMap::new(),
            is_committed: true,
        }
    }

    /// Ends its process. The next process starts without any state.
    pub(super) fn end(&mut self) {
        self.alive = false;
        self.id = None;
        self.connection += 1;
        self.asked_ms = None;
        self.broken = false;
        self.paused_until_ms = 0;
        self.join_again();
        self.reading.clear();
    }

    fn join_again(&mut self) {
        self.step = Step::Join;
        self.divided = None;
    }

    fn caller(&self, id: MemberId) -> Caller {
        Caller {
            member: id,
            instance: self.instance.clone(),
            generation: self.generation,
        }
    }
}

impl Simulation {
    /// Runs a client's periodic work.
    pub(super) fn wake_classic(&mut self, place: usize) {
        let now_ms = self.now_ms;
        let member = &mut self.classic.members[place];
        if !member.alive {
            return;
        }
        let pause_ms = if member.paused_until_ms > now_ms {
            member.paused_until_ms - now_ms
        } else {
            self.act(place);
            self.rng.within(100, 600)
        };
        self.after(pause_ms, Event::Classic(ClassicEvent::Wake(place)));
    }

    fn act(&mut self, place: usize) {
        let now_ms = self.now_ms;
        let member = &mut self.classic.members[place];
        let timeout_ms = match member.step {
            Step::Join | Step::Sync(_) => u64::from(REBALANCE_TIMEOUT_MS) + 5_000,
            Step::Fetch(_) | Step::Read => 3_000,
        };
        let is_late = member
            .asked_ms
            .is_some_and(|asked_ms| asked_ms + timeout_ms < now_ms);
        if member.broken || is_late {
            member.connection += 1;
            member.broken = false;
            member.asked_ms = None;
            self.hang_up(place);
        }
        let member = &self.classic.members[place];
        if member.asked_ms.is_some() {
            return;
        }
        match member.step.clone() {
            Step::Join if !member.is_committed && !member.reading.is_empty() => {
                self.commit_classic(place);
            }
            Step::Join => self.join_classic(place),
            Step::Sync(joined) => self.sync_classic(place, &joined),
            Step::Fetch(partitions) => {
                let partitions = Some(partitions);
                self.ask_classic(place, Question::Fetch, Request::FetchOffsets { partitions });
            }
            Step::Read => self.read_on(place),
        }
    }

    fn join_classic(&mut self, place: usize) {
        self.classic.numbers += 1;
        let number = self.classic.numbers;
        let id_first = self.rng.per_mille(500);
        let member = &mut self.classic.members[place];
        member.reading.clear();
        let name = if member.instance.is_some() {
            "static"
        } else {
            "client"
        };
        let topics = self.classic.groups[member.group].topics.clone();
        let join = JoinRequest {
            member: member.id.clone(),
            instance: member.instance.clone(),
            client: Client::default(),
            session_timeout_ms: member.session_timeout_ms,
            rebalance_timeout_ms: REBALANCE_TIMEOUT_MS,
            protocol_type: "consumer".to_owned(),
            protocols: vec![Protocol {
                name: "range".to_owned(),
                metadata: Default::default(),
            }],
            subscription: Subscription::from_topics(topics).expect("a few topics"),
            require_known_member_id: id_first,
            can_skip_assignment: true,
        };
        let new_id = MemberId::new(&format!("{name}-{place}-{number}")).expect("an id");
        let join = Box::new(join);
        let request = Request::Classic(Ask::Join { join, new_id });
        self.ask_classic(place, Question::Join, request);
    }

    fn sync_classic(&mut self, place: usize, joined: &JoinResponse) {
        let member = &self.classic.members[place];
        let topics = &self.classic.groups[member.group].topics;
        let leads = joined.leader == joined.member && !joined.skip_assignment;
        let mut assignments = Vec::new();
        if leads {
            self.classic.numbers += 1;
            let partitions = self.topics.partitions(topics);
            let count = joined.members.len();
            for (number, to) in joined.members.iter().enumerate() {
                let share = partitions.iter().skip(number).step_by(count).copied();
                let assigned = write_assignment(self.classic.numbers, share.collect());
                assignments.push((to.id.clone(), assigned));
            }
            self.classic.members[place].divided = Some(partitions);
        }
        let member = &self.classic.members[place];
        let sync = SyncRequest {
            caller: member.caller(joined.member.clone()),
            protocol_type: None,
            protocol: None,
            assignments,
        };
        let question = Question::Sync(joined.generation);
        let request = Request::Classic(Ask::Sync(Box::new(sync)));
        self.ask_classic(place, question, request);
    }

    fn read_on(&mut self, place: usize) {
        let member = &mut self.classic.members[place];
        for (&partition, next) in &mut member.reading {
            let end = self.topics.end(partition);
            *next = end.min(*next + self.rng.within(1, 60)).max(*next);
            let share = (FIRST_NUMBER + member.group, partition);
            self.check.processes(share, *next);
            member.is_committed = false;
        }
        let topics = &self.classic.groups[member.group].topics;
        let has_grown = |divided: &Vec<_>| *divided != self.topics.partitions(topics);
        if member.divided.as_ref().is_some_and(has_grown) {
            return member.join_again();
        }
        if self.rng.per_mille(300) {
            self.commit_classic(place);
        } else if member.beat_ms + u64::from(member.session_timeout_ms) / 3 <= self.now_ms {
            member.beat_ms = self.now_ms;
            let caller = member.caller(member.id.clone().expect("it has joined"));
            let request = Request::Classic(Ask::Heartbeat(caller));
            self.ask_classic(place, Question::Heartbeat, request);
        }
    }

    fn commit_classic(&mut self, place: usize) {
        let member = &mut self.classic.members[place];
        let places: Vec<_> = member
            .reading
            .iter()
            .map(|(at, next)| (*at, *next))
            .collect();
        let Some(id) = member.id.clone().filter(|_| !places.is_empty()) else {
            return;
        };
        member.is_committed = true;
        self.commits += 1;
        let number = self.commits;
        let offsets = places.iter().map(|(partition, next)| {
            let committed = CommittedOffset {
                offset: Offset::new(*next),
                leader_epoch: None,
                metadata: number.to_string().into(),
                // The sentinel for the log start, as KafkaJS commits it.
                sentinel: (*next == 0).then_some(-2),
            };
            (*partition, committed)
        });
        let (by, offsets) = (member.caller(id), offsets.collect());
        let question = Question::Commit {
            number,
            generation: member.generation,
            places,
        };
        let request = Request::Classic(Ask::Commit {
            caller: by,
            offsets,
        });
        self.ask_classic(place, question, request);
    }

    /// Shuts the member down cleanly.
    pub(super) fn leave_classic(&mut self, place: usize) {
        let member = &self.classic.members[place];
        if let Some(id) = member.id.clone() {
            let instance = member.instance.clone();
            let leaver = LeavingMember::Member { id, instance };
            let request = Request::Classic(Ask::Leave(vec![leaver]));
            self.ask_classic(place, Question::Leave, request);
        }
        self.crash_classic(place);
    }

    /// Handles a response at a client.
    pub(super) fn hear_classic(&mut self, place: usize, said: ClassicSaid) {
        let member = &mut self.classic.members[place];
        if !member.alive || said.connection != member.connection {
            return;
        }
        if member.paused_until_ms > self.now_ms {
            let paused_ms = member.paused_until_ms - self.now_ms;
            let later = ClassicEvent::Hear(place, Box::new(said));
            return self.after(paused_ms, Event::Classic(later));
        }
        member.asked_ms = None;
        match said.result {
            Ok(Response::Classic(Said::MemberIdRequired(id))) => member.id = Some(id),
            Ok(Response::Classic(Said::Joined(joined))) => {
                member.id = Some(joined.member.clone());
                member.generation = joined.generation;
                // A restarted leader no longer knows which partitions it assigned before.
                member.divided = joined.skip_assignment.then(Vec::new);
                member.step = Step::Sync(joined);
            }
            Ok(Response::Classic(Said::Synced(synced))) => {
                member.step = if synced.assignment.is_empty() {
                    Step::Read
                } else {
                    Step::Fetch(read_assignment(&synced.assignment).1)
                };
            }
            Ok(Response::Offsets(offsets)) => {
                let group = FIRST_NUMBER + member.group;
                for (partition, progress) in offsets {
                    let next = match progress {
                        Progress::Committed(committed) => committed.offset.get(),
                        Progress::NoOffset | Progress::NewPartition => 0,
                    };
                    self.check.begins((group, partition), next);
                    member.reading.insert(partition, next);
                }
                member.step = Step::Read;
            }
            Ok(_) | Err(Rejection::NotCoordinator | Rejection::StorageFull) => {}
            Err(Rejection::RebalanceInProgress { .. }) => member.join_again(),
            Err(Rejection::IllegalGeneration { .. }) => {
                member.reading.clear();
                member.join_again();
            }
            Err(Rejection::UnknownMember { .. } | Rejection::FencedInstance { .. }) => {
                member.id = None;
                member.reading.clear();
                member.join_again();
            }
            Err(rejection) => self
                .check
                .fail(format!("classic {place} hears {rejection}")),
        }
    }
}
