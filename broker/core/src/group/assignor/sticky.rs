//! The sticky assignor.

use std::collections::{BTreeMap, BTreeSet};

use super::{SubscribedTopic, TargetAssignment};
use crate::ids::PartitionIdx;

/// An assignment under construction.
struct AssignmentBuilder<'t> {
    topics: &'t [SubscribedTopic],
    /// Keyed by member index.
    members: BTreeMap<usize, MemberPartitions>,
    /// `(load, member)` pairs, least loaded first.
    by_load: BTreeSet<(usize, usize)>,
}

/// The partitions assigned to one member.
#[derive(Default)]
struct MemberPartitions {
    /// Number of partitions.
    load: usize,
    /// Partition indexes by topic index. No list is empty.
    partitions: BTreeMap<usize, Vec<u32>>,
}

/// Assigns partitions in three passes. First, each partition stays with its current owner if that
/// member still subscribes to the topic. Second, each remaining partition goes to the least loaded
/// subscriber. Third, partitions move one at a time away from the most loaded members for as long
/// as that improves the balance. An assignment that is already balanced does not change.
pub(super) fn assign(topics: &[SubscribedTopic], current: &TargetAssignment) -> TargetAssignment {
    let mut builder = AssignmentBuilder::new(topics);
    let mut unassigned = Vec::new();
    for (topic_index, topic) in topics.iter().enumerate() {
        for (partition, key) in (0..).zip(topic.keys()) {
            match current.get(&key) {
                Some(member) if topic.members.binary_search(member).is_ok() => {
                    builder.add(*member, topic_index, partition);
                }
                _ => unassigned.push((topic_index, partition)),
            }
        }
    }
    for (topic, partition) in unassigned {
        let (_, member) = builder.least_loaded(topic);
        builder.add(member, topic, partition);
    }
    while builder.move_one() {}
    builder.build()
}

impl AssignmentBuilder<'_> {
    fn new(topics: &[SubscribedTopic]) -> AssignmentBuilder<'_> {
        let members: BTreeSet<_> = topics.iter().flat_map(|topic| &topic.members).collect();
        AssignmentBuilder {
            topics,
            members: members
                .iter()
                .map(|&&member| (member, MemberPartitions::default()))
                .collect(),
            by_load: members.iter().map(|&&member| (0, member)).collect(),
        }
    }

    fn add(&mut self, member: usize, topic: usize, partition: u32) {
        let member_state = self.members.entry(member).or_default();
        member_state
            .partitions
            .entry(topic)
            .or_default()
            .push(partition);
        member_state.load += 1;
        self.by_load.remove(&(member_state.load - 1, member));
        self.by_load.insert((member_state.load, member));
    }

    fn remove_one(&mut self, member: usize, topic: usize) -> u32 {
        let member_state = self
            .members
            .get_mut(&member)
            .expect("every member has an entry");
        let partitions = member_state
            .partitions
            .get_mut(&topic)
            .expect("the member owns a partition of the topic");
        let partition = partitions.pop().expect("partition lists are never empty");
        if partitions.is_empty() {
            member_state.partitions.remove(&topic);
        }
        member_state.load -= 1;
        self.by_load.remove(&(member_state.load + 1, member));
        self.by_load.insert((member_state.load, member));
        partition
    }

    /// Returns `(load, member)` for the topic's least loaded subscriber.
    fn least_loaded(&self, topic: usize) -> (usize, usize) {
        let members = self
            .topics
            .get(topic)
            .map_or(&[][..], |topic| &topic.members);
        let mut subscribed = self.by_load.iter();
        let least_loaded = subscribed.find(|(_, member)| members.binary_search(member).is_ok());
        *least_loaded.expect("a topic has at least one subscriber")
    }

    /// Moves one partition to a subscriber of its topic that has at least two partitions fewer than
    /// the current owner. The most loaded owners are tried first. Returns `false` if there is no
    /// such move.
    fn move_one(&mut self) -> bool {
        let min_load = self.by_load.first().map_or(0, |(load, _)| *load);
        let candidates = self
            .by_load
            .iter()
            .rev()
            .take_while(|(load, _)| min_load + 1 < *load);
        let mut moves = candidates.flat_map(|&(load, from)| {
            let member_state = self.members.get(&from).into_iter();
            member_state
                .flat_map(|member_state| member_state.partitions.keys())
                .map(move |&topic| (load, from, topic))
        });
        let best_move = moves.find(|&(load, _, topic)| self.least_loaded(topic).0 + 1 < load);
        let Some((_, from, topic)) = best_move else {
            return false;
        };
        let (_, to) = self.least_loaded(topic);
        let partition = self.remove_one(from, topic);
        self.add(to, topic, partition);
        true
    }

    fn build(&self) -> TargetAssignment {
        let mut assignment = TargetAssignment::new();
        for (member, member_state) in &self.members {
            for (&topic, partitions) in &member_state.partitions {
                let topic = self
                    .topics
                    .get(topic)
                    .expect("topic indexes are valid")
                    .topic;
                let keys = partitions
                    .iter()
                    .map(|&index| topic.partition(PartitionIdx(index)));
                assignment.extend(keys.map(|key| (key, *member)));
            }
        }
        assignment
    }
}
