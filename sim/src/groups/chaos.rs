//! Random faults and other random events.

use headwater_core::group::Input;

use super::simulation::Simulation;

impl Simulation {
    /// Triggers one random event.
    pub(super) fn chaos(&mut self) {
        if self.rng.per_mille(500) {
            self.chaos_classic();
        }
        let place = self.rng.below(self.members.len() as u64) as usize;
        match self.rng.below(14) {
            0 | 1 if self.strikes("a member crashed", 700) => self.crash(place),
            2 if self.strikes("a member left", 700) => self.leave(place),
            3..=5 => self.begin_dead(place),
            6 if self.strikes("a member stood still", 700) => {
                self.members[place].paused_until_ms = self.now_ms + self.rng.within(500, 20_000);
            }
            7 if self.strikes("all members restarted", 250) => {
                (0..self.members.len()).for_each(|place| self.begin(place));
            }
            8 if self.members.len() > 1 && self.strikes("half of the members crashed", 300) => {
                (0..self.members.len())
                    .step_by(2)
                    .for_each(|place| self.crash(place));
            }
            9 if self.strikes("a coordinator was deposed", 400) => self.depose(),
            10 if self.strikes("a coordinator was killed", 400) => self.kill(),
            11 if self.strikes("a coordinator stood still", 400) => {
                self.broker.stopped_until_ms = self.now_ms + self.rng.within(500, 15_000);
            }
            12 if self.strikes("the disk was full", 400) => self.broker.storage_full = true,
            12 => self.broker.storage_full = false,
            13 if self.strikes("an append was refused", 300) => self.broker.reject_append = true,
            13 => self.change_topics(),
            _ => {}
        }
    }

    fn begin_dead(&mut self, place: usize) {
        if !self.members[place].alive {
            self.begin(place);
        }
    }

    /// Adds partitions to a topic, or deletes and recreates it.
    fn change_topics(&mut self) {
        let number = self.rng.below(self.groups.len() as u64) as usize;
        let name = self.groups[number].topics[0].clone();
        let partitions = self.rng.within(1, 3) as u32;
        if self.strikes("a topic was made again", 200) {
            self.topics.create(&mut self.rng, name, partitions + 3);
        } else {
            let before = self.topics.partitions(std::slice::from_ref(&name));
            self.topics.grow(&name, partitions);
            self.strike("a topic grew");
            for partition in self.topics.partitions(std::slice::from_ref(&name)) {
                for (number, group) in self.groups.iter().enumerate() {
                    let reads = group.topics.contains(&name);
                    if reads
                        && !before.contains(&partition)
                        && self.check.knows(number, partition.topic)
                    {
                        self.check.adds((number, partition));
                    }
                }
            }
        }
        let topology = self.topics.topology();
        self.tell(Input::Topology(topology));
    }

    /// Stops all faults, and makes sure that each group has a member.
    pub(super) fn calm_down(&mut self) {
        self.calm = true;
        self.broker.storage_full = false;
        self.broker.reject_append = false;
        self.broker.stopped_until_ms = 0;
        for number in 0..self.groups.len() {
            let place = self
                .members
                .iter()
                .position(|member| member.group == number);
            self.begin_dead(place.expect("a group has members"));
        }
        self.calm_classic_down();
        self.note(format_args!("all is well"));
    }
}
