//! Faults of classic members.

use super::ClassicEvent;
use crate::groups::simulation::{Event, Simulation};

impl Simulation {
    /// Triggers one random event for a classic member.
    pub(in crate::groups) fn chaos_classic(&mut self) {
        if self.classic.members.is_empty() {
            return;
        }
        let place = self.rng.below(self.classic.members.len() as u64) as usize;
        match self.rng.below(8) {
            0 if self.strikes("a classic member crashed", 700) => self.crash_classic(place),
            1 if self.strikes("a classic member left", 700) => self.leave_classic(place),
            2 if self.strikes("a classic member stood still", 700) => {
                let until_ms = self.now_ms + self.rng.within(500, 20_000);
                self.classic.members[place].paused_until_ms = until_ms;
            }
            3 if self.strikes("a classic member restarted", 700) => {
                self.crash_classic(place);
                self.begin_classic(place);
            }
            _ => self.begin_classic(place),
        }
    }

    /// Makes sure that each classic group has a live member.
    pub(in crate::groups) fn calm_classic_down(&mut self) {
        for number in 0..self.classic.groups.len() {
            let mut members = self.classic.members.iter();
            let first = members.position(|member| member.group == number);
            self.begin_classic(first.expect("a group has members"));
        }
    }

    /// Starts the member's process unless it is running.
    pub(super) fn begin_classic(&mut self, place: usize) {
        let member = &mut self.classic.members[place];
        if !std::mem::replace(&mut member.alive, true) {
            self.after(10, Event::Classic(ClassicEvent::Wake(place)));
        }
    }

    /// Kills the member's process without leaving the group.
    pub(super) fn crash_classic(&mut self, place: usize) {
        self.classic.members[place].end();
    }
}
