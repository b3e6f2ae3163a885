//! Virtual time and the event queue: one thread, one seed.

use std::collections::BTreeMap;
use std::fmt;

use headwater_core::group::{Assignor, GroupKey, GroupState, GroupSummary, Input};
use headwater_core::names::TopicName;
use headwater_record::Offset;

use super::broker::Broker;
use super::check::Check;
use super::classic::{Classic, ClassicEvent};
use super::member::Member;
use super::talk::{Asked, Said};
use super::topics::Topics;
use crate::rng::Rng;
use crate::trace::Trace;

/// Minimum and maximum duration of the fault phase, in virtual milliseconds.
const CHAOS_MS: (u64, u64) = (40_000, 160_000);
/// Time allowed for recovery.
const RECOVERY_MS: u64 = 90_000;

/// A scheduled event.
#[derive(Debug)]
pub(super) enum Event {
    /// A member runs its next action.
    Wake(usize),
    /// A request reaches the broker.
    Arrive(Box<Asked>),
    /// A response reaches a member.
    Hear(usize, Said),
    /// A member learns that there is a new assignment.
    News(usize),
    /// An event of a classic group's member.
    Classic(ClassicEvent),
    /// The coordinator is stepped.
    Turn,
    /// The replicas have everything up to `end`.
    Committed { term: u64, end: Offset },
    /// A new coordinator starts.
    TakeOver { term: u64 },
    /// The coordinator's timer ticks.
    Tick,
    /// Producers write.
    Produce,
    /// A random fault or event is triggered.
    Chaos,
}

/// A group of the run.
#[derive(Debug)]
pub(super) struct Group {
    pub(super) key: GroupKey,
    pub(super) topics: Vec<TopicName>,
}

/// One run.
#[derive(Debug)]
pub(super) struct Simulation {
    pub(super) now_ms: u64,
    pub(super) rng: Rng,
    /// Events by time. Simultaneous events run in random order.
    queue: BTreeMap<(u64, u64, u64), Event>,
    queued: u64,
    pub(super) trace: Trace,
    pub(super) faults: BTreeMap<&'static str, u64>,
    /// The faults enabled in this run. A fault that is always present hides bugs that only show
    /// without it.
    weather: BTreeMap<&'static str, bool>,
    /// Whether faults have stopped.
    pub(super) calm: bool,
    pub(super) check: Check,
    pub(super) topics: Topics,
    pub(super) groups: Vec<Group>,
    pub(super) members: Vec<Member>,
    pub(super) classic: Classic,
    pub(super) broker: Broker,
    /// The number of the last commit.
    pub(super) commits: u64,
}

impl Simulation {
    pub(super) fn new(seed: u64, keep_trace: bool) -> Simulation {
        let mut simulation = Simulation {
            now_ms: 1,
            rng: Rng::new(seed),
            queue: BTreeMap::new(),
            queued: 0,
            trace: Trace::new(keep_trace),
            faults: BTreeMap::new(),
            weather: BTreeMap::new(),
            calm: false,
            check: Check::default(),
            topics: Topics::default(),
            groups: Vec::new(),
            members: Vec::new(),
            classic: Classic::default(),
            broker: Broker::default(),
            commits: 0,
        };
        simulation.populate();
        simulation
    }

    /// Creates topics, groups of 1 to 50 members, and the initial events.
    fn populate(&mut self) {
        let topics = self.rng.within(1, 3);
        for number in 0..topics {
            let partitions = self.rng.within(1, 12) as u32;
            self.topics
                .create(&mut self.rng, Topics::name(number), partitions);
        }
        for number in 0..self.rng.within(1, 3) {
            let read = self.rng.within(1, topics);
            self.groups.push(Group {
                key: GroupKey::new("sim", &format!("group {number}")).expect("a name"),
                topics: (0..read).map(Topics::name).collect(),
            });
            let most = [3, 8, 50][self.rng.below(3) as usize];
            let assignor = [
                Assignor::Sticky,
                Assignor::Sticky,
                Assignor::Range,
                Assignor::RoundRobin,
            ];
            let assignor = assignor[self.rng.below(4) as usize];
            for _ in 0..self.rng.within(1, most) {
                let place = self.members.len();
                let is_static = self.rng.per_mille(200);
                let timeout_ms = self.rng.within(3_000, 10_000) as u32;
                let group = number as usize;
                self.members
                    .push(Member::new(group, place, is_static, assignor, timeout_ms));
                let delay_ms = self.rng.below(20_000);
                self.after(delay_ms, Event::Wake(place));
            }
        }
        self.populate_classic(topics);
        self.after(0, Event::TakeOver { term: 0 });
        self.after(1, Event::Tick);
        self.after(1, Event::Produce);
        self.after(1_000, Event::Chaos);
    }

    pub(super) fn run(&mut self) {
        let chaos_ms = self.rng.within(CHAOS_MS.0, CHAOS_MS.1);
        self.run_until(chaos_ms);
        self.calm_down();
        self.run_until(chaos_ms + RECOVERY_MS);
        if self.check.failure().is_none() {
            self.check_end();
            self.check_classic_end();
        }
    }

    fn run_until(&mut self, end_ms: u64) {
        while self.check.failure().is_none()
            && let Some(next) = self.queue.first_entry()
            && next.key().0 <= end_ms
        {
            self.now_ms = next.key().0;
            match next.remove() {
                Event::Wake(place) => self.wake(place),
                Event::Arrive(asked) => self.arrive(*asked),
                Event::Hear(place, said) => self.hear(place, said),
                Event::News(place) => self.hear_news(place),
                Event::Classic(event) => self.happen_classic(event),
                Event::Turn => self.turn(),
                Event::Committed { term, end } => self.committed(term, end),
                Event::TakeOver { term } => self.take_over_groups(term),
                Event::Tick => {
                    self.tell(Input::Tick);
                    self.after(300, Event::Tick);
                }
                Event::Produce if self.calm => {}
                Event::Produce => {
                    self.topics.write(&mut self.rng);
                    self.after(500, Event::Produce);
                }
                Event::Chaos if self.calm => {}
                Event::Chaos => {
                    self.chaos();
                    let pause_ms = self.rng.within(100, 4_000);
                    self.after(pause_ms, Event::Chaos);
                }
            }
        }
    }

    /// Checks that every partition has one reader, which is at its end.
    fn check_end(&mut self) {
        for number in 0..self.groups.len() {
            let alive = self
                .members
                .iter()
                .filter(|member| member.alive && member.group == number);
            let members = alive.count();
            let summary = self.describe(self.groups[number].key.clone());
            let is_settled = |summary: &GroupSummary| {
                summary.state == GroupState::Stable && summary.member_count == members
            };
            if !summary.as_ref().is_some_and(is_settled) {
                let text = format!("{members} members of group {number} are alive: {summary:?}");
                self.check.fail(text);
            }
        }
        for (number, group) in self.groups.iter().enumerate() {
            for partition in self.topics.partitions(&group.topics) {
                let alive = self
                    .members
                    .iter()
                    .filter(|member| member.alive && member.group == number);
                let readers: Vec<_> = alive
                    .filter_map(|member| {
                        let next = member.reading.get(&partition)?;
                        Some((member.id.clone(), *next))
                    })
                    .collect();
                self.check
                    .ends((number, partition), self.topics.end(partition), &readers);
            }
        }
    }

    pub(super) fn after(&mut self, delay_ms: u64, event: Event) {
        self.queued += 1;
        let key = (self.now_ms + delay_ms, self.rng.bits(), self.queued);
        self.queue.insert(key, event);
    }

    pub(super) fn note(&mut self, line: fmt::Arguments<'_>) {
        self.trace.line(self.now_ms, line);
    }

    /// Records an injected fault.
    pub(super) fn strike(&mut self, fault: &'static str) {
        *self.faults.entry(fault).or_default() += 1;
        self.note(format_args!("{fault}"));
    }

    /// Injects a fault with a probability of `per_mille` in 1,000, if it is enabled in this run.
    /// Returns whether it did.
    pub(super) fn strikes(&mut self, fault: &'static str, per_mille: u64) -> bool {
        if self.calm {
            return false;
        }
        let drawn = self.rng.per_mille(600);
        let there = *self.weather.entry(fault).or_insert(drawn);
        let strikes = there && self.rng.per_mille(per_mille);
        if strikes {
            self.strike(fault);
        }
        strikes
    }
}
