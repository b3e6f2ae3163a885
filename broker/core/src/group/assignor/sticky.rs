//! The sticky assignor.

use std::collections::{BTreeMap, BTreeSet};

use super::{Division, Shared};
use crate::ids::PartitionIdx;

/// An assignment under construction.
struct Shares<'t> {
    topics: &'t [Shared],
    /// Keyed by member index.
    shares: BTreeMap<usize, Share>,
    /// `(load, member)` pairs, least loaded first.
    by_load: BTreeSet<(usize, usize)>,
}

/// The partitions assigned to one member.
#[derive(Default)]
struct Share {
    /// Number of partitions.
    load: usize,
    /// Partition indexes by topic index. No list is empty.
    partitions: BTreeMap<usize, Vec<u32>>,
}

/// Keeps current owners and gives unowned partitions to the least loaded subscriber. Then moves
/// single partitions off the most loaded members while that improves the balance. An assignment
/// that is already balanced does not change.
pub(super) fn divide(topics: &[Shared], present: &Division) -> Division {
    let mut shares = Shares::new(topics);
    let mut free = Vec::new();
    for (number, topic) in topics.iter().enumerate() {
        for (partition, key) in (0..).zip(topic.keys()) {
            match present.get(&key) {
                Some(member) if topic.members.binary_search(member).is_ok() => {
                    shares.give(*member, number, partition);
                }
                _ => free.push((number, partition)),
            }
        }
    }
    for (topic, partition) in free {
        let (_, member) = shares.least_loaded(topic);
        shares.give(member, topic, partition);
    }
    while shares.move_one() {}
    shares.division()
}

impl Shares<'_> {
    fn new(topics: &[Shared]) -> Shares<'_> {
        let members: BTreeSet<_> = topics.iter().flat_map(|topic| &topic.members).collect();
        Shares {
            topics,
            shares: members
                .iter()
                .map(|&&member| (member, Share::default()))
                .collect(),
            by_load: members.iter().map(|&&member| (0, member)).collect(),
        }
    }

    fn give(&mut self, member: usize, topic: usize, partition: u32) {
        let share = self.shares.entry(member).or_default();
        share.partitions.entry(topic).or_default().push(partition);
        share.load += 1;
        self.by_load.remove(&(share.load - 1, member));
        self.by_load.insert((share.load, member));
    }

    fn take(&mut self, member: usize, topic: usize) -> u32 {
        let share = self
            .shares
            .get_mut(&member)
            .expect("every member has an entry");
        let partitions = share
            .partitions
            .get_mut(&topic)
            .expect("the member owns a partition of the topic");
        let partition = partitions.pop().expect("partition lists are never empty");
        if partitions.is_empty() {
            share.partitions.remove(&topic);
        }
        share.load -= 1;
        self.by_load.remove(&(share.load + 1, member));
        self.by_load.insert((share.load, member));
        partition
    }

    /// Returns `(load, member)` for the topic's least loaded subscriber.
    fn least_loaded(&self, topic: usize) -> (usize, usize) {
        let members = self
            .topics
            .get(topic)
            .map_or(&[][..], |topic| &topic.members);
        let mut subscribed = self.by_load.iter();
        let found = subscribed.find(|(_, member)| members.binary_search(member).is_ok());
        *found.expect("a topic has at least one subscriber")
    }

    /// Moves one partition from the most loaded member possible to a subscriber with at least two
    /// fewer. Returns `false` if there is no such move.
    fn move_one(&mut self) -> bool {
        let least = self.by_load.first().map_or(0, |(load, _)| *load);
        let candidates = self
            .by_load
            .iter()
            .rev()
            .take_while(|(load, _)| least + 1 < *load);
        let mut moves = candidates.flat_map(|&(load, from)| {
            let share = self.shares.get(&from).into_iter();
            let topics = share.flat_map(|share| share.partitions.keys());
            topics.map(move |&topic| (load, from, topic))
        });
        let better = moves.find(|&(load, _, topic)| self.least_loaded(topic).0 + 1 < load);
        let Some((_, from, topic)) = better else {
            return false;
        };
        let (_, to) = self.least_loaded(topic);
        let partition = self.take(from, topic);
        self.give(to, topic, partition);
        true
    }

    fn division(&self) -> Division {
        let mut division = Division::new();
        for (member, share) in &self.shares {
            for (&topic, partitions) in &share.partitions {
                let topic = self
                    .topics
                    .get(topic)
                    .expect("topic indexes are valid")
                    .topic;
                let keys = partitions
                    .iter()
                    .map(|&index| topic.partition(PartitionIdx(index)));
                division.extend(keys.map(|key| (key, *member)));
            }
        }
        division
    }
}
