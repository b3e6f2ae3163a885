//! Reading, committing and applying assignments.

use std::collections::BTreeSet;

use headwater_core::group::{Assignment, CommittedOffset, Progress, Request};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use crate::groups::check::Turn;
use crate::groups::simulation::Simulation;
use crate::groups::talk::{Question, Why};

impl Simulation {
    /// Reads further in every partition.
    pub(super) fn process(&mut self, place: usize) {
        let member = &mut self.members[place];
        for (&partition, next) in &mut member.reading {
            let end = self.topics.end(partition);
            *next = end.min(*next + self.rng.within(1, 60)).max(*next);
            self.check.processes((member.group, partition), *next);
        }
    }

    /// Commits the member's positions in `partitions`.
    pub(super) fn commit(&mut self, place: usize, partitions: &[PartitionKey], why: Why) {
        let places: Vec<_> = partitions
            .iter()
            .filter_map(|partition| {
                let next = self.members[place].reading.get(partition)?;
                Some((*partition, *next))
            })
            .collect();
        self.commit_at(place, places, why);
    }

    /// Resends a commit for partitions that others may be reading by now.
    pub(super) fn commit_late(&mut self, place: usize) {
        let member = &mut self.members[place];
        let assigned = &member.assigned;
        let is_foreign = |(question, _): &mut (Question, Request)| match question {
            Question::Commit { places, .. } => places.iter().all(|(at, _)| !assigned.contains(at)),
            _ => false,
        };
        if let Some((question, request)) = member.late.take_if(is_foreign) {
            self.strike("a commit came again");
            self.ask(place, question, request);
        }
    }

    pub(super) fn commit_at(&mut self, place: usize, places: Vec<(PartitionKey, u64)>, why: Why) {
        if places.is_empty() || self.members[place].joined.is_none() {
            return;
        }
        self.commits += 1;
        let number = self.commits;
        let offset = |at: u64| CommittedOffset {
            offset: Offset::new(at),
            leader_epoch: None,
            metadata: number.to_string().into(),
            sentinel: None,
        };
        let offsets = places
            .iter()
            .map(|(partition, at)| (*partition, offset(*at)));
        let request = Request::Commit {
            caller: Some(self.members[place].caller()),
            offsets: offsets.collect(),
        };
        let question = Question::Commit {
            number,
            places,
            why,
        };
        if why == Why::End {
            self.members[place].late = Some((question.clone(), request.clone()));
        }
        self.ask(place, question, request);
    }

    /// Applies a new assignment once the revoked partitions are finished.
    pub(super) fn take_over(&mut self, place: usize) {
        let due = |(_, _, at_ms): &(Assignment, Turn, u64)| *at_ms <= self.now_ms;
        let Some((assignment, turn, _)) = self.members[place].next.take_if(|next| due(next)) else {
            return;
        };
        let assigned: BTreeSet<_> = assignment.partitions.into_iter().collect();
        let reading = self.members[place].reading.keys();
        let gone: Vec<_> = reading
            .filter(|partition| !assigned.contains(partition))
            .copied()
            .collect();
        self.commit(place, &gone, Why::End);
        gone.iter()
            .for_each(|partition| self.forget(place, *partition));
        let member = &mut self.members[place];
        (member.epoch, member.turn, member.assigned) = (assignment.epoch, turn, assigned);
        self.beat(place);
        self.read_assigned(place);
    }

    /// Continues the partitions that it already reads, and fetches the start offsets of the new
    /// ones.
    pub(super) fn read_assigned(&mut self, place: usize) {
        let member = &self.members[place];
        let (session, group) = (member.session(), member.group);
        for partition in member.reading.keys() {
            self.check
                .reads((group, *partition), &session, member.epoch, member.turn);
        }
        let new: Vec<_> = member
            .assigned
            .iter()
            .filter(|partition| !member.reading.contains_key(partition))
            .copied()
            .collect();
        if !new.is_empty() && !member.asking {
            let (epoch, partitions) = (member.epoch, Some(new));
            self.members[place].asking = true;
            self.ask(
                place,
                Question::Fetch { epoch },
                Request::FetchOffsets { partitions },
            );
        }
    }

    pub(super) fn read(&mut self, place: usize, partition: PartitionKey, at: u64) {
        let member = &mut self.members[place];
        if !member.assigned.contains(&partition) || member.reading.contains_key(&partition) {
            return;
        }
        member.reading.insert(partition, at);
        let (share, session) = ((member.group, partition), member.session());
        self.check.begins(share, at);
        self.check.reads(share, &session, member.epoch, member.turn);
    }

    pub(super) fn forget(&mut self, place: usize, partition: PartitionKey) {
        let member = &mut self.members[place];
        member.reading.remove(&partition);
        self.check.gives_up((member.group, partition), &member.id);
    }

    pub(super) fn forget_all(&mut self, place: usize) {
        let all: Vec<_> = self.members[place].reading.keys().copied().collect();
        all.into_iter()
            .for_each(|partition| self.forget(place, partition));
        self.members[place].assigned.clear();
    }

    pub(super) fn begin_partitions(
        &mut self,
        place: usize,
        question: &Question,
        offsets: Vec<(PartitionKey, Progress)>,
    ) {
        let Question::Fetch { epoch } = question else {
            return;
        };
        // If the assignment has changed since the request, another member may have read further.
        if *epoch != self.members[place].epoch {
            return;
        }
        let mut ends = Vec::new();
        for (partition, progress) in offsets {
            match progress {
                Progress::Committed(committed) => {
                    self.read(place, partition, committed.offset.get())
                }
                Progress::NewPartition => self.read(place, partition, 0),
                Progress::NoOffset => ends.push((partition, self.topics.end(partition))),
            }
        }
        self.members[place].asking = !ends.is_empty();
        self.commit_at(place, ends, Why::Begin);
    }
}
