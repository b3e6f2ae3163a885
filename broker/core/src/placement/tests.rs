//! Balancing and evacuating layouts, and the resulting moves.

mod operations;
mod repair;

use std::collections::BTreeMap;

use proptest::prelude::*;
use uuid::Uuid;

use super::*;

/// Builds a layout of one topic's partitions on brokers numbered from 1. The brokers in `excluded`
/// accept no replicas.
fn layout(brokers: u32, excluded: &[u32], partitions: Vec<Vec<u32>>) -> Layout {
    let entry = |(index, replicas): (u32, Vec<u32>)| PartitionLayout {
        key: PartitionKey {
            topic: Uuid::from_u128(1),
            index,
        },
        replicas: replicas.into_iter().map(BrokerId).collect(),
        scales_with_brokers: false,
    };
    let hosts = (1..=brokers).filter(|id| !excluded.contains(id));
    Layout {
        target_brokers: hosts.map(BrokerId).collect(),
        racks: Racks::default(),
        broker_count: brokers as usize,
        partitions: (0..).zip(partitions).map(entry).collect(),
        elect_preferred: false,
    }
}

fn replicas(layout: &Layout) -> Vec<Vec<u32>> {
    let numbers = |entry: &PartitionLayout| entry.replicas.iter().map(|id| id.0).collect();
    layout.partitions.iter().map(numbers).collect()
}

fn moved_replica_count(before: &Layout, after: &Layout) -> usize {
    let pairs = before.partitions.iter().zip(&after.partitions);
    let new = |(before, after): (&PartitionLayout, &PartitionLayout)| {
        after
            .replicas
            .iter()
            .filter(|id| !before.replicas.contains(id))
            .count()
    };
    pairs.map(new).sum()
}

fn spread(counts: &BTreeMap<BrokerId, usize>) -> usize {
    let (min, max) = (counts.values().min(), counts.values().max());
    max.copied().unwrap_or(0) - min.copied().unwrap_or(0)
}

#[test]
fn a_new_broker_gets_its_share_and_nothing_else_moves() {
    let mut layout = layout(
        4,
        &[],
        vec![vec![1, 2, 3], vec![2, 3, 1], vec![3, 1, 2], vec![1, 2, 3]],
    );
    layout.balance();
    let expected = [[4, 1, 3], [2, 3, 4], [3, 1, 2], [1, 2, 4]];
    assert_eq!(replicas(&layout), expected);
}

#[test]
fn leaders_are_spread_without_moving_records() {
    let mut layout = layout(
        3,
        &[],
        vec![
            vec![1, 2],
            vec![1, 2],
            vec![2, 3],
            vec![1, 3],
            vec![1, 3],
            vec![3, 2],
        ],
    );
    let before = layout.clone();
    layout.balance();
    assert_eq!(
        (
            moved_replica_count(&before, &layout),
            spread(&layout.leader_counts())
        ),
        (0, 0)
    );
}

#[test]
fn leadership_of_an_evacuated_broker_moves_to_the_least_loaded_replicas() {
    let mut layout = layout(4, &[], vec![vec![1, 2, 3], vec![2, 3, 1], vec![2, 3, 4]]);
    layout.evacuate(BrokerId(1)).unwrap();
    assert_eq!(replicas(&layout), [[3, 2, 4], [2, 3, 4], [2, 3, 4]]);
}

#[test]
fn a_broker_cannot_be_evacuated_if_too_few_remain() {
    let mut layout = layout(4, &[4], vec![vec![1, 2, 3]]);
    let topics = BTreeSet::from([TopicId(Uuid::from_u128(1))]);
    assert_eq!(layout.evacuate(BrokerId(1)), Err(TooFewBrokers { topics }));
}

#[test]
fn a_topic_that_scales_with_the_brokers_shrinks_with_them() {
    let mut layout = layout(3, &[], vec![vec![1, 2, 3]]);
    layout.partitions[0].scales_with_brokers = true;
    layout.broker_count = 2;
    layout.evacuate(BrokerId(2)).unwrap();
    assert_eq!(replicas(&layout), [[1, 3]]);
}

#[test]
fn a_replacement_takes_over_everything() {
    let mut layout = layout(4, &[3], vec![vec![1, 2, 3], vec![3, 1], vec![1, 2]]);
    layout.replace(BrokerId(3), BrokerId(4)).unwrap();
    assert_eq!(replicas(&layout), [vec![1, 2, 4], vec![4, 1], vec![1, 2]]);
}

/// Puts the first half of the brokers in one rack, and the rest in another.
fn in_two_racks(mut layout: Layout) -> Layout {
    let rack = |id: u32| {
        if id <= layout.broker_count as u32 / 2 {
            "a"
        } else {
            "b"
        }
    };
    let racks = (1..=layout.broker_count as u32).map(|id| (BrokerId(id), rack(id).to_owned()));
    layout.racks = Racks(racks.collect());
    layout
}

#[test]
fn replicas_that_share_a_rack_move_to_another() {
    let mut layout = in_two_racks(layout(
        4,
        &[],
        vec![vec![1, 2], vec![3, 1], vec![4, 2], vec![3, 4]],
    ));
    layout.balance();
    assert_eq!(replicas(&layout), [[1, 4], [3, 1], [4, 2], [2, 3]]);
    layout.evacuate(BrokerId(1)).unwrap();
    assert_eq!(replicas(&layout), [[2, 4], [3, 2], [4, 2], [2, 3]]);
}

/// Up to 7 brokers, some of which accept no replicas, and randomly placed partitions with 1 to 3
/// replicas.
fn layouts() -> impl Strategy<Value = Layout> {
    (3..8_u32).prop_flat_map(|brokers| {
        let ids: Vec<u32> = (1..=brokers).collect();
        let excluded = proptest::sample::subsequence(ids.clone(), 0..=2);
        let replicas = proptest::sample::subsequence(ids, 1..=3).prop_shuffle();
        let partitions = proptest::collection::vec(replicas, 0..40);
        (excluded, partitions)
            .prop_map(move |(excluded, partitions)| layout(brokers, &excluded, partitions))
    })
}

/// Checks that each partition keeps its replica count on distinct brokers, and that only accepting
/// brokers gained replicas.
fn check_valid(before: &Layout, after: &Layout) {
    for (before, entry) in before.partitions.iter().zip(&after.partitions) {
        let distinct: BTreeSet<_> = entry.replicas.iter().collect();
        assert_eq!(distinct.len(), before.replicas.len());
        let is_allowed_host =
            |id| before.replicas.contains(id) || after.target_brokers.contains(id);
        assert!(entry.replicas.iter().all(is_allowed_host));
    }
}

proptest! {
    #[test]
    fn balancing_is_even_and_minimal(before in layouts()) {
        let mut after = before.clone();
        after.balance();
        check_valid(&before, &after);
        let (had, has) = (before.replica_counts(), after.replica_counts());
        prop_assert!(spread(&has) <= 1, "{has:?}");
        let excess = had.iter().map(|(id, had)| had.saturating_sub(has[id]));
        prop_assert_eq!(moved_replica_count(&before, &after), excess.sum::<usize>());
        let (sum, hosts) = (had.values().sum::<usize>(), had.len().max(1));
        let above = had.values().map(|had| had.saturating_sub(sum.div_ceil(hosts)));
        let below = had.values().map(|had| (sum / hosts).saturating_sub(*had));
        prop_assert_eq!(moved_replica_count(&before, &after), above.sum::<usize>().max(below.sum()));
        let mut again = after.clone();
        again.balance();
        prop_assert_eq!(again, after);
    }

    #[test]
    fn each_rack_has_a_replica_if_possible(before in layouts()) {
        let before = in_two_racks(before);
        let mut after = before.clone();
        after.balance();
        check_valid(&before, &after);
        let racks_of = |ids: &mut dyn Iterator<Item = &BrokerId>| {
            let racks: BTreeSet<_> = ids.map(|id| after.racks.0.get(id)).collect();
            racks.len()
        };
        let open = racks_of(&mut after.target_brokers.iter());
        for entry in &after.partitions {
            let all_open = entry.replicas.iter().all(|id| after.target_brokers.contains(id));
            if all_open && entry.replicas.len() > 1 {
                prop_assert_eq!(racks_of(&mut entry.replicas.iter()), open);
            }
        }
        let mut again = after.clone();
        again.balance();
        prop_assert_eq!(again, after);
    }

    #[test]
    fn no_leader_could_be_given_to_a_broker_with_two_fewer(before in layouts()) {
        let mut after = before.clone();
        after.balance();
        let leaders = after.leader_counts();
        for entry in &after.partitions {
            let count = |id: &BrokerId| leaders.get(id).copied();
            let (first, others) = entry.replicas.split_first().unwrap();
            for other in others.iter().filter_map(count) {
                prop_assert!(count(first).is_none_or(|first| first <= other + 1), "{leaders:?}");
            }
        }
    }

    #[test]
    fn evacuation_moves_only_that_brokers_replicas(before in layouts(), broker in 1..8_u32) {
        let broker = BrokerId(broker);
        let mut after = before.clone();
        if after.evacuate(broker).is_ok() {
            check_valid(&before, &after);
            let holds = |layout: &Layout| {
                let entry = layout.partitions.iter();
                entry.filter(|entry| entry.replicas.contains(&broker)).count()
            };
            prop_assert_eq!((holds(&after), moved_replica_count(&before, &after)), (0, holds(&before)));
        }
    }
}
