//! Classic groups, whose members assign the partitions themselves, as Kafka's clients do.
//!
//! `check.rs` checks that a generation has one leader and one assignment, that a coordinator never
//! regresses below a generation that its members have seen, and that a member of a stale generation
//! cannot commit. Offsets and reading are checked as for all groups.

mod broker;
mod chaos;
mod check;
mod member;
mod talk;

use headwater_core::group::{GroupKey, GroupKind, GroupState};

use self::broker::Open;
use self::check::ClassicCheck;
use self::member::ClassicMember;
pub(super) use self::talk::{ClassicAsked, ClassicSaid};
use super::simulation::{Event, Group, Simulation};
use super::topics::Topics;

/// The first group index that the checks use for classic groups.
const FIRST_NUMBER: usize = 1_000;

/// Events of classic members.
#[derive(Debug)]
pub(super) enum ClassicEvent {
    /// A member runs its next action.
    Wake(usize),
    /// A request reaches the broker.
    Arrive(Box<ClassicAsked>),
    /// A response reaches a member.
    Hear(usize, Box<ClassicSaid>),
}

/// The classic groups of a run.
#[derive(Debug, Default)]
pub(super) struct Classic {
    groups: Vec<Group>,
    members: Vec<ClassicMember>,
    open: std::collections::BTreeMap<u64, Open>,
    check: ClassicCheck,
    /// Counter for member ids and assignments.
    numbers: u64,
}

impl Simulation {
    /// Creates up to two classic groups of a few members each.
    pub(super) fn populate_classic(&mut self, topics: u64) {
        for number in 0..self.rng.below(3) {
            let read = self.rng.within(1, topics);
            self.classic.groups.push(Group {
                key: GroupKey::new("sim", &format!("classic {number}")).expect("a name"),
                topics: (0..read).map(Topics::name).collect(),
            });
            for _ in 0..self.rng.within(1, 6) {
                let place = self.classic.members.len();
                let is_static = self.rng.per_mille(300);
                let timeout_ms = self.rng.within(3_000, 10_000) as u32;
                let member = ClassicMember::new(number as usize, place, is_static, timeout_ms);
                self.classic.members.push(member);
                let delay_ms = self.rng.below(20_000);
                self.after(delay_ms, Event::Classic(ClassicEvent::Wake(place)));
            }
        }
    }

    pub(super) fn happen_classic(&mut self, event: ClassicEvent) {
        match event {
            ClassicEvent::Wake(place) => self.wake_classic(place),
            ClassicEvent::Arrive(asked) => self.arrive_classic(*asked),
            ClassicEvent::Hear(place, said) => self.hear_classic(place, *said),
        }
    }

    /// Checks that every partition has one reader, which is at its end.
    pub(super) fn check_classic_end(&mut self) {
        for number in 0..self.classic.groups.len() {
            let key = self.classic.groups[number].key.clone();
            let summary = self.describe(key);
            let alive: Vec<_> = self
                .classic
                .members
                .iter()
                .filter(|member| member.alive && member.group == number)
                .collect();
            let is_settled = summary.as_ref().is_some_and(|summary| {
                summary.state == GroupState::Stable
                    && summary.kind == GroupKind::Classic
                    && summary.member_count == alive.len()
            });
            if !is_settled {
                let text = format!(
                    "{} members of classic {number} are alive: {summary:?}",
                    alive.len()
                );
                return self.check.fail(text);
            }
            for partition in self.topics.partitions(&self.classic.groups[number].topics) {
                let readers: Vec<_> = alive
                    .iter()
                    .filter_map(|member| {
                        let next = member.reading.get(&partition)?;
                        Some((member.id.clone()?, *next))
                    })
                    .collect();
                let share = (FIRST_NUMBER + number, partition);
                self.check.ends(share, self.topics.end(partition), &readers);
            }
        }
    }
}
