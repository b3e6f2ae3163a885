//! The coordinator's driver: receives requests, steps the coordinator, appends its records and
//! sends its responses.

use std::collections::BTreeMap;

use headwater_core::group::{
    Coordinator, GroupConfig, GroupKey, GroupSummary, Input, Output, Progress, Rejection, Request,
    Response,
};
use headwater_core::replica::{StepContext, Ticket};
use headwater_log::{Now, PartitionKey};
use headwater_record::Offset;

use super::check::{Acknowledged, Turn};
use super::log::Log;
use super::simulation::{Event, Simulation};
use super::talk::{Asked, Question, Said};

/// Wall time at the start of a run, in milliseconds since the Unix epoch.
const EPOCH_MS: i64 = 1_700_000_000_000;

/// The broker's state of a pending request.
#[derive(Debug)]
struct Open {
    place: usize,
    group: usize,
    session: super::check::Session,
    connection: u64,
    question: Question,
    turn: Turn,
    /// For an offset fetch, the commits that had been acknowledged when the coordinator saw it.
    least: BTreeMap<PartitionKey, Acknowledged>,
}

/// The leader of the groups partition, and the log, which outlives each leader.
#[derive(Debug, Default)]
pub(super) struct Broker {
    pub(super) log: Log,
    coordinator: Option<Coordinator>,
    /// Incremented at each leader change. Events of an earlier term are ignored.
    pub(super) term: u64,
    inputs: Vec<Input>,
    open: BTreeMap<u64, Open>,
    tickets: u64,
    turns: Turn,
    turn_due: bool,
    /// The time at which everything appended so far will be committed.
    committed_ms: u64,
    pub(super) stopped_until_ms: u64,
    pub(super) storage_full: bool,
    pub(super) reject_append: bool,
}

impl Simulation {
    /// Sends a member's request. It arrives later and in order, or not at all.
    pub(super) fn ask(&mut self, place: usize, question: Question, request: Request) {
        if self.strikes("a connection broke", 4) {
            self.members[place].broken = true;
        }
        let slow = self.strikes("a message took long", 5);
        let delay_ms = if slow {
            self.rng.within(500, 6_000)
        } else {
            self.rng.within(0, 8)
        };
        let member = &mut self.members[place];
        if member.broken {
            return;
        }
        member.arrival_ms = (self.now_ms + delay_ms).max(member.arrival_ms + 1);
        let asked = Asked {
            place,
            connection: member.connection,
            question,
            request,
        };
        let delay_ms = member.arrival_ms - self.now_ms;
        self.after(delay_ms, Event::Arrive(Box::new(asked)));
    }

    /// Delivers a request to the broker.
    pub(super) fn arrive(&mut self, asked: Asked) {
        let group = self.members[asked.place].group;
        let session = match &asked.request {
            Request::Heartbeat(caller)
            | Request::Leave(caller)
            | Request::Commit {
                caller: Some(caller),
                ..
            } => (caller.member.clone(), caller.join_epoch),
            _ => self.members[asked.place].session(),
        };
        self.note(format_args!("{} asks {:?}", session.0, asked.question));
        let Ticket(ticket) = self.new_ticket();
        let open = Open {
            place: asked.place,
            group,
            session,
            connection: asked.connection,
            question: asked.question,
            turn: 0,
            least: BTreeMap::new(),
        };
        self.broker.open.insert(ticket, open);
        if !self.is_coordinated() {
            return self.say(Ticket(ticket), Err(Rejection::NotCoordinator));
        }
        let group = self.groups[group].key.clone();
        let (ticket, request) = (Ticket(ticket), asked.request);
        self.tell(Input::Request {
            ticket,
            group,
            request,
        });
    }

    pub(super) fn new_ticket(&mut self) -> Ticket {
        self.broker.tickets += 1;
        Ticket(self.broker.tickets)
    }

    /// Whether there is a coordinator.
    pub(super) fn is_coordinated(&self) -> bool {
        self.broker.coordinator.is_some()
    }

    /// Queues an input for the coordinator's next step, and schedules that step.
    pub(super) fn tell(&mut self, input: Input) {
        self.broker.inputs.push(input);
        if !std::mem::replace(&mut self.broker.turn_due, true) {
            let delay_ms = self.rng.below(4);
            self.after(delay_ms, Event::Turn);
        }
    }

    pub(super) fn turn(&mut self) {
        if self.broker.stopped_until_ms > self.now_ms {
            let stopped_ms = self.broker.stopped_until_ms - self.now_ms;
            return self.after(stopped_ms, Event::Turn);
        }
        self.broker.turn_due = false;
        self.broker.turns += 1;
        let inputs = std::mem::take(&mut self.broker.inputs);
        for input in &inputs {
            self.note_turn(input);
        }
        let context = self.context();
        let Some(coordinator) = &mut self.broker.coordinator else {
            return;
        };
        for output in coordinator.step(&context, inputs) {
            match output {
                Output::Append {
                    base_offset: at,
                    batch,
                } => {
                    let rejected = std::mem::take(&mut self.broker.reject_append);
                    if rejected || !self.broker.log.append(at, &batch) {
                        self.strike("an append failed");
                        return self.depose();
                    }
                    self.replicate();
                }
                Output::Response(ticket, result) => self.say(ticket, result),
                Output::Assigned { group, member, .. } => {
                    let is_it = |known: &&super::member::Member| known.id == member;
                    let place = self.members.iter().position(|known| is_it(&known));
                    // The notification may be lost; the next heartbeat also delivers the
                    // assignment.
                    if let Some(place) = place.filter(|_| self.rng.per_mille(700)) {
                        assert_eq!(self.groups[self.members[place].group].key, group);
                        self.after(1, Event::News(place));
                    }
                }
                Output::AdvanceLogStart(start) => {
                    self.broker.log.move_start(start);
                    self.note(format_args!("the log starts at {start}"));
                    if self.strikes("a coordinator was killed as the log start moved", 300) {
                        return self.kill();
                    }
                }
            }
        }
    }

    /// Schedules the commit of the appended records, in order.
    fn replicate(&mut self) {
        let slow = self.strikes("replicas were slow", 20);
        let delay_ms = if slow {
            self.rng.within(300, 4_000)
        } else {
            self.rng.within(1, 30)
        };
        let committed_ms = (self.now_ms + delay_ms).max(self.broker.committed_ms);
        self.broker.committed_ms = committed_ms;
        let (term, end) = (self.broker.term, self.broker.log.end());
        self.after(committed_ms - self.now_ms, Event::Committed { term, end });
    }

    fn context(&self) -> StepContext {
        StepContext {
            now: Now {
                monotonic_ms: self.now_ms,
                wall_ms: EPOCH_MS + self.now_ms as i64,
            },
            storage_full: self.broker.storage_full,
            wall_clock_suspect: false,
            lease_expired: false,
            within_lease_grace_period: false,
        }
    }

    /// Records the step that sees a request, and the commits that its response must reflect.
    fn note_turn(&mut self, input: &Input) {
        let Input::Request {
            ticket, request, ..
        } = input
        else {
            return;
        };
        if self.note_classic_turn(*ticket, request) {
            return;
        }
        let open = self
            .broker
            .open
            .get_mut(&ticket.0)
            .expect("each question is open");
        open.turn = self.broker.turns;
        if let Request::FetchOffsets {
            partitions: Some(partitions),
        } = request
        {
            let known =
                |partition: &PartitionKey| self.check.acknowledged((open.group, *partition));
            open.least = partitions
                .iter()
                .map(|partition| (*partition, known(partition)))
                .collect();
        }
    }

    /// Commits everything up to `end`, if the leader has not changed.
    pub(super) fn committed(&mut self, term: u64, end: Offset) {
        if term == self.broker.term && end > self.broker.log.committed() {
            self.broker.log.commit(end);
            self.tell(Input::Committed(end));
        }
    }

    /// Sends a response, and checks that it is correct at this moment.
    fn say(&mut self, ticket: Ticket, result: Result<Response, Rejection>) {
        let Some(open) = self.broker.open.remove(&ticket.0) else {
            return self.say_classic(ticket, result);
        };
        if result.is_ok() && !matches!(open.question, Question::Join | Question::Fetch { .. }) {
            self.check.heard(&open.session, open.turn);
        }
        match (&open.question, &result) {
            (Question::Commit { number, places, .. }, Ok(Response::Partitions(results))) => {
                for ((partition, offset), result) in places.iter().zip(results) {
                    if result.is_ok() {
                        let (number, offset) = (*number, *offset);
                        let commit = Acknowledged { number, offset };
                        self.check.acknowledge((open.group, *partition), commit);
                    }
                }
            }
            (Question::Fetch { .. }, Ok(Response::Offsets(offsets))) => {
                let there = offsets
                    .iter()
                    .filter(|(partition, _)| self.topics.has(*partition));
                for (partition, progress) in there {
                    let number = match progress {
                        Progress::Committed(committed) => {
                            committed.metadata.parse().expect("it was a number")
                        }
                        Progress::NoOffset | Progress::NewPartition => 0,
                    };
                    let least = open.least.get(partition).copied().unwrap_or_default();
                    self.check.finds((open.group, *partition), number, least);
                }
            }
            _ => {}
        }
        self.note(format_args!(
            "{} hears {:?}: {result:?}",
            open.session.0, open.question
        ));
        if self.strikes("an answer got lost", 4) {
            self.members[open.place].broken = true;
            return;
        }
        let said = Said {
            connection: open.connection,
            question: open.question,
            turn: open.turn,
            result,
        };
        let delay_ms = self.rng.within(1, 8);
        self.after(delay_ms, Event::Hear(open.place, said));
    }

    /// Deposes the coordinator, which fails all its pending requests.
    pub(super) fn depose(&mut self) {
        if let Some(coordinator) = self.broker.coordinator.take() {
            for output in coordinator.abandon() {
                if let Output::Response(ticket, result) = output {
                    self.say(ticket, result);
                }
            }
        }
        self.change_leader();
    }

    /// Kills the coordinator's process without any responses.
    pub(super) fn kill(&mut self) {
        self.broker.coordinator = None;
        self.change_leader();
    }

    fn change_leader(&mut self) {
        let kept = self.rng.below(4) as usize;
        let lost = self.broker.log.change_leader(kept);
        if lost > 0 {
            self.strike("records were lost with their leader");
        }
        self.broker.inputs.clear();
        for open in std::mem::take(&mut self.broker.open).into_values() {
            // Members with a pending request lose their connection.
            self.members[open.place].broken = true;
        }
        self.hang_up_all();
        self.broker.term += 1;
        self.broker.committed_ms = 0;
        let delay_ms = self.rng.within(1, 4_000);
        let term = self.broker.term;
        self.note(format_args!(
            "leader {term} has the log up to {}",
            self.broker.log.end()
        ));
        self.after(delay_ms, Event::TakeOver { term });
    }

    /// Returns the coordinator's summary of a group after committing everything. Call it only at
    /// the end of a run.
    pub(super) fn describe(&mut self, group: GroupKey) -> Option<GroupSummary> {
        let ticket = Ticket(u64::MAX);
        let request = Request::Describe;
        let question = Input::Request {
            ticket,
            group,
            request,
        };
        let context = self.context();
        let coordinator = self.broker.coordinator.as_mut()?;
        let mut outputs = coordinator.step(&context, [question]);
        let committed = Input::Committed(coordinator.log_end());
        outputs.extend(coordinator.step(&context, [committed]));
        outputs.into_iter().find_map(|output| match output {
            Output::Response(_, Ok(Response::Group(description))) => Some(description.summary),
            _ => None,
        })
    }

    /// Starts a new coordinator, which replays the log.
    pub(super) fn take_over_groups(&mut self, term: u64) {
        if term != self.broker.term {
            return;
        }
        let replay = match self.broker.log.replay() {
            Ok(replay) => replay,
            Err(error) => return self.check.fail(error.to_string()),
        };
        let config = GroupConfig {
            rewrite_threshold_bytes: 0,
            ..GroupConfig::default()
        };
        let (topology, context) = (self.topics.topology(), self.context());
        self.broker.coordinator = Some(Coordinator::new(config, replay, topology, &context));
        self.tell(Input::Committed(self.broker.log.committed()));
        let end = self.broker.log.end();
        let delay_ms = self.rng.within(1, 200);
        self.after(delay_ms, Event::Committed { term, end });
    }
}
