//! Partition assignors: pure functions of the subscriptions and the current assignment.

mod sticky;

use std::collections::BTreeMap;

use headwater_log::PartitionKey;

use crate::ids::{PartitionIdx, TopicId};

/// Strategy for assigning partitions to members.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub enum Assignor {
    /// Balances the load while moving as few partitions as possible.
    #[default]
    Sticky,
    /// Assigns a contiguous range of each topic. Topics with the same subscribers are
    /// co-partitioned: equal partition indexes go to the same member.
    Range,
    /// Assigns partitions to members in rotation.
    RoundRobin,
}

/// A topic to assign. Members are identified by index.
pub(super) struct Shared {
    pub(super) topic: TopicId,
    pub(super) partitions: u32,
    /// Subscribers in ascending order. Never empty.
    pub(super) members: Vec<usize>,
}

impl Shared {
    fn keys(&self) -> impl Iterator<Item = PartitionKey> {
        (0..self.partitions).map(|index| self.topic.partition(PartitionIdx(index)))
    }
}

/// The owner of each partition.
pub(super) type Division = BTreeMap<PartitionKey, usize>;

impl Assignor {
    /// Assigns the partitions of all topics to their subscribers. Only [`Assignor::Sticky`] uses
    /// the `current` assignment.
    pub(super) fn divide(self, topics: &[Shared], present: &Division) -> Division {
        match self {
            Assignor::Sticky => sticky::divide(topics, present),
            Assignor::Range => topics.iter().flat_map(range).collect(),
            Assignor::RoundRobin => round_robin(topics),
        }
    }
}

fn range(topic: &Shared) -> impl Iterator<Item = (PartitionKey, usize)> {
    let readers = topic.members.len();
    let (each, more) = (
        topic.partitions as usize / readers,
        topic.partitions as usize % readers,
    );
    let shares = topic.members.iter().enumerate();
    let owners = shares.flat_map(move |(place, &member)| {
        std::iter::repeat_n(member, each + usize::from(place < more))
    });
    topic.keys().zip(owners)
}

fn round_robin(topics: &[Shared]) -> Division {
    let mut next = 0;
    let mut division = Division::new();
    for topic in topics {
        for key in topic.keys() {
            let later = topic.members.iter().find(|&&member| member >= next);
            let member = *later
                .or(topic.members.first())
                .expect("a topic has at least one subscriber");
            division.insert(key, member);
            next = member + 1;
        }
    }
    division
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::group::testing::topic_id;

    const ALL: [Assignor; 3] = [Assignor::Sticky, Assignor::Range, Assignor::RoundRobin];

    /// Builds topics from partition counts and subscribers.
    fn topics(shapes: &[(u32, &[usize])]) -> Vec<Shared> {
        let shared = |(number, (partitions, members)): (usize, &(u32, &[usize]))| Shared {
            topic: topic_id(number as u128 + 1),
            partitions: *partitions,
            members: members.to_vec(),
        };
        shapes.iter().enumerate().map(shared).collect()
    }

    /// Returns the owner of each partition, by topic.
    fn owners(topics: &[Shared], division: &Division) -> Vec<Vec<usize>> {
        let owners = |topic: &Shared| topic.keys().map(|key| division[&key]).collect();
        topics.iter().map(owners).collect()
    }

    fn loads(division: &Division) -> Vec<usize> {
        let mut loads = vec![0; division.values().max().map_or(0, |last| last + 1)];
        division.values().for_each(|&member| loads[member] += 1);
        loads
    }

    #[test]
    fn range_gives_neighbours_and_the_same_numbers_of_each_topic() {
        let topics = topics(&[(5, &[0, 1]), (5, &[0, 1]), (2, &[1])]);
        let division = Assignor::Range.divide(&topics, &Division::new());
        let expected = [vec![0, 0, 0, 1, 1], vec![0, 0, 0, 1, 1], vec![1, 1]];
        assert_eq!(owners(&topics, &division), expected);
    }

    #[test]
    fn round_robin_deals_across_topics_and_skips_who_does_not_subscribe() {
        let topics = topics(&[(4, &[0, 1, 2]), (3, &[0, 2])]);
        let division = Assignor::RoundRobin.divide(&topics, &Division::new());
        assert_eq!(
            owners(&topics, &division),
            [vec![0, 1, 2, 0], vec![2, 0, 2]]
        );
    }

    #[test]
    fn sticky_moves_no_more_than_a_new_member_needs() {
        let two = topics(&[(20, &[0, 1])]);
        let before = Assignor::Sticky.divide(&two, &Division::new());
        let three = topics(&[(20, &[0, 1, 2])]);
        let after = Assignor::Sticky.divide(&three, &before);
        let moved = before
            .iter()
            .filter(|(key, member)| after[key] != **member)
            .count();
        assert_eq!((moved, loads(&after)), (6, vec![7, 7, 6]));
    }

    #[test]
    fn sticky_moves_only_what_a_gone_member_had() {
        let three = topics(&[(10, &[0, 1, 2]), (5, &[0, 1, 2])]);
        let before = Assignor::Sticky.divide(&three, &Division::new());
        let two = topics(&[(10, &[0, 2]), (5, &[0, 2])]);
        let after = Assignor::Sticky.divide(&two, &before);
        let stayed = before
            .iter()
            .all(|(key, member)| *member == 1 || after[key] == *member);
        assert!(stayed, "{before:?} {after:?}");
    }

    #[test]
    fn sticky_evens_out_what_different_subscriptions_allow() {
        // Only member 0 subscribes to the first topic, so it gets no partition of the second.
        let topics = topics(&[(6, &[0]), (6, &[0, 1, 2])]);
        let present = topics[1].keys().map(|key| (key, 0)).collect();
        let division = Assignor::Sticky.divide(&topics, &present);
        assert_eq!(loads(&division), [6, 3, 3]);
    }

    fn group() -> impl Strategy<Value = Vec<(u32, Vec<usize>)>> {
        let members = proptest::collection::btree_set(0..7_usize, 1..7);
        let members = members.prop_map(|members| members.into_iter().collect::<Vec<_>>());
        proptest::collection::vec((0..12_u32, members), 1..5)
    }

    fn shared(group: &[(u32, Vec<usize>)]) -> Vec<Shared> {
        let shapes: Vec<_> = group
            .iter()
            .map(|(count, members)| (*count, &members[..]))
            .collect();
        topics(&shapes)
    }

    proptest! {
        #[test]
        fn every_partition_has_one_member_that_subscribes_to_it(before in group(), after in group()) {
            for assignor in ALL {
                let present = assignor.divide(&shared(&before), &Division::new());
                let topics = shared(&after);
                let division = assignor.divide(&topics, &present);
                let count: u32 = after.iter().map(|(partitions, _)| partitions).sum();
                prop_assert_eq!(division.len(), count as usize);
                for (topic, owners) in topics.iter().zip(owners(&topics, &division)) {
                    prop_assert!(owners.iter().all(|owner| topic.members.contains(owner)));
                }
                let again = assignor.divide(&topics, &division);
                prop_assert_eq!(division, again, "reassigning must move nothing");
            }
        }

        #[test]
        fn sticky_is_balanced_with_equal_subscriptions(
            before in 1..9_usize, after in 1..9_usize, counts in proptest::collection::vec(0..20_u32, 1..4),
        ) {
            let group = |members: usize| {
                let members: Vec<_> = (0..members).collect();
                let shape = |&count: &u32| (count, members.clone());
                shared(&counts.iter().map(shape).collect::<Vec<_>>())
            };
            let present = Assignor::Sticky.divide(&group(before), &Division::new());
            let division = Assignor::Sticky.divide(&group(after), &present);
            let mut loads = loads(&division);
            loads.resize(after, 0);
            let spread = loads.iter().max().unwrap() - loads.iter().min().unwrap();
            prop_assert!(spread <= 1, "{:?}", loads);
        }
    }
}
