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
    /// Assigns a contiguous range of each topic. Topics with the same subscribers and partition
    /// count are co-partitioned: equal partition indexes go to the same member.
    Range,
    /// Assigns partitions to members in rotation.
    RoundRobin,
}

/// A topic to assign. Members are identified by index.
pub(super) struct SubscribedTopic {
    pub(super) topic: TopicId,
    pub(super) partition_count: u32,
    /// Subscribers in ascending order. Never empty.
    pub(super) members: Vec<usize>,
}

impl SubscribedTopic {
    fn keys(&self) -> impl Iterator<Item = PartitionKey> {
        (0..self.partition_count).map(|index| self.topic.partition(PartitionIdx(index)))
    }
}

/// The owner of each partition.
pub(super) type TargetAssignment = BTreeMap<PartitionKey, usize>;

impl Assignor {
    /// Assigns the partitions of all topics to their subscribers. Only [`Assignor::Sticky`] uses
    /// the `current` assignment.
    pub(super) fn assign(
        self,
        topics: &[SubscribedTopic],
        current: &TargetAssignment,
    ) -> TargetAssignment {
        match self {
            Assignor::Sticky => sticky::assign(topics, current),
            Assignor::Range => topics.iter().flat_map(range).collect(),
            Assignor::RoundRobin => round_robin(topics),
        }
    }
}

fn range(topic: &SubscribedTopic) -> impl Iterator<Item = (PartitionKey, usize)> {
    let subscribers = topic.members.len();
    let (per_member, remainder) = (
        topic.partition_count as usize / subscribers,
        topic.partition_count as usize % subscribers,
    );
    let shares = topic.members.iter().enumerate();
    let owners = shares.flat_map(move |(position, &member)| {
        std::iter::repeat_n(member, per_member + usize::from(position < remainder))
    });
    topic.keys().zip(owners)
}

fn round_robin(topics: &[SubscribedTopic]) -> TargetAssignment {
    let mut next_member_index = 0;
    let mut assignment = TargetAssignment::new();
    for topic in topics {
        for key in topic.keys() {
            let next_subscriber = topic
                .members
                .iter()
                .find(|&&member| member >= next_member_index);
            let member = *next_subscriber
                .or(topic.members.first())
                .expect("a topic has at least one subscriber");
            assignment.insert(key, member);
            next_member_index = member + 1;
        }
    }
    assignment
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::group::testing::topic_id;

    const ALL: [Assignor; 3] = [Assignor::Sticky, Assignor::Range, Assignor::RoundRobin];

    /// Builds topics from partition counts and subscribers.
    fn topics(specs: &[(u32, &[usize])]) -> Vec<SubscribedTopic> {
        let build_topic =
            |(number, (partitions, members)): (usize, &(u32, &[usize]))| SubscribedTopic {
                topic: topic_id(number as u128 + 1),
                partition_count: *partitions,
                members: members.to_vec(),
            };
        specs.iter().enumerate().map(build_topic).collect()
    }

    /// Returns the owner of each partition, by topic.
    fn owners(topics: &[SubscribedTopic], assignment: &TargetAssignment) -> Vec<Vec<usize>> {
        let owners = |topic: &SubscribedTopic| topic.keys().map(|key| assignment[&key]).collect();
        topics.iter().map(owners).collect()
    }

    fn loads(assignment: &TargetAssignment) -> Vec<usize> {
        let mut loads = vec![0; assignment.values().max().map_or(0, |last| last + 1)];
        assignment.values().for_each(|&member| loads[member] += 1);
        loads
    }

    #[test]
    fn range_assigns_contiguous_and_copartitioned_ranges() {
        let topics = topics(&[(5, &[0, 1]), (5, &[0, 1]), (2, &[1])]);
        let assignment = Assignor::Range.assign(&topics, &TargetAssignment::new());
        let expected = [vec![0, 0, 0, 1, 1], vec![0, 0, 0, 1, 1], vec![1, 1]];
        assert_eq!(owners(&topics, &assignment), expected);
    }

    #[test]
    fn round_robin_rotates_across_topics_and_skips_non_subscribers() {
        let topics = topics(&[(4, &[0, 1, 2]), (3, &[0, 2])]);
        let assignment = Assignor::RoundRobin.assign(&topics, &TargetAssignment::new());
        assert_eq!(
            owners(&topics, &assignment),
            [vec![0, 1, 2, 0], vec![2, 0, 2]]
        );
    }

    #[test]
    fn sticky_moves_no_more_than_a_new_member_needs() {
        let two = topics(&[(20, &[0, 1])]);
        let before = Assignor::Sticky.assign(&two, &TargetAssignment::new());
        let three = topics(&[(20, &[0, 1, 2])]);
        let after = Assignor::Sticky.assign(&three, &before);
        let moved = before
            .iter()
            .filter(|(key, member)| after[key] != **member)
            .count();
        assert_eq!((moved, loads(&after)), (6, vec![7, 7, 6]));
    }

    #[test]
    fn sticky_moves_only_partitions_of_a_departed_member() {
        let three = topics(&[(10, &[0, 1, 2]), (5, &[0, 1, 2])]);
        let before = Assignor::Sticky.assign(&three, &TargetAssignment::new());
        let two = topics(&[(10, &[0, 2]), (5, &[0, 2])]);
        let after = Assignor::Sticky.assign(&two, &before);
        let stayed = before
            .iter()
            .all(|(key, member)| *member == 1 || after[key] == *member);
        assert!(stayed, "{before:?} {after:?}");
    }

    #[test]
    fn sticky_balances_as_far_as_subscriptions_allow() {
        // Only member 0 subscribes to the first topic, so it gets no partition of the second.
        let topics = topics(&[(6, &[0]), (6, &[0, 1, 2])]);
        let current = topics[1].keys().map(|key| (key, 0)).collect();
        let assignment = Assignor::Sticky.assign(&topics, &current);
        assert_eq!(loads(&assignment), [6, 3, 3]);
    }

    fn group() -> impl Strategy<Value = Vec<(u32, Vec<usize>)>> {
        let members = proptest::collection::btree_set(0..7_usize, 1..7);
        let members = members.prop_map(|members| members.into_iter().collect::<Vec<_>>());
        proptest::collection::vec((0..12_u32, members), 1..5)
    }

    fn subscribed_topics(group: &[(u32, Vec<usize>)]) -> Vec<SubscribedTopic> {
        let specs: Vec<_> = group
            .iter()
            .map(|(count, members)| (*count, &members[..]))
            .collect();
        topics(&specs)
    }

    proptest! {
        #[test]
        fn every_partition_has_one_member_that_subscribes_to_it(before in group(), after in group()) {
            for assignor in ALL {
                let current = assignor.assign(&subscribed_topics(&before), &TargetAssignment::new());
                let topics = subscribed_topics(&after);
                let assignment = assignor.assign(&topics, &current);
                let count: u32 = after.iter().map(|(partitions, _)| partitions).sum();
                prop_assert_eq!(assignment.len(), count as usize);
                for (topic, owners) in topics.iter().zip(owners(&topics, &assignment)) {
                    prop_assert!(owners.iter().all(|owner| topic.members.contains(owner)));
                }
                let again = assignor.assign(&topics, &assignment);
                prop_assert_eq!(assignment, again, "reassigning must move nothing");
            }
        }

        #[test]
        fn sticky_is_balanced_with_equal_subscriptions(
            before in 1..9_usize, after in 1..9_usize, counts in proptest::collection::vec(0..20_u32, 1..4),
        ) {
            let group = |members: usize| {
                let members: Vec<_> = (0..members).collect();
                let shape = |&count: &u32| (count, members.clone());
                subscribed_topics(&counts.iter().map(shape).collect::<Vec<_>>())
            };
            let current = Assignor::Sticky.assign(&group(before), &TargetAssignment::new());
            let assignment = Assignor::Sticky.assign(&group(after), &current);
            let mut loads = loads(&assignment);
            loads.resize(after, 0);
            let spread = loads.iter().max().unwrap() - loads.iter().min().unwrap();
            prop_assert!(spread <= 1, "{:?}", loads);
        }
    }
}
