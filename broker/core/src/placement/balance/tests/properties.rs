//! Random clusters with skewed loads.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};

use super::*;

/// Up to 7 brokers, with or without racks and equal disks, and up to 6 topics of unequal loads.
fn clusters() -> impl Strategy<Value = Cluster> {
    (3..8_usize, any::<bool>(), 1..4_u64).prop_flat_map(|(count, has_racks, disk_factor)| {
        let racks = if has_racks {
            &["a", "b", "c"][..]
        } else {
            &[""]
        };
        let brokers = vec((select(racks), 1..=disk_factor), count);
        (brokers, vec(topics(count), 1..7)).prop_map(|(brokers, topics)| {
            let racks: Vec<&str> = brokers.iter().map(|it| it.0).collect();
            let mut cluster = Cluster::with_racks(&racks);
            for (id, (_, factor)) in (1..).zip(brokers) {
                cluster.set_capacity(id, factor * 4_096 * GIB);
            }
            for topic in topics {
                cluster.add_topic(topic);
            }
            cluster
        })
    })
}

fn topics(broker_count: usize) -> impl Strategy<Value = Vec<(Vec<BrokerId>, u64, u64)>> {
    let sizes = select(&[0, 1, 10, 100][..]);
    let rates = select(&[0, 1, 20][..]);
    (1..=3_usize, sizes, rates).prop_flat_map(move |(factor, size, rate)| {
        let brokers: Vec<BrokerId> = (1..=broker_count as u32).map(BrokerId).collect();
        let replicas = subsequence(brokers, factor).prop_shuffle();
        let size = (20..100_u64).prop_map(move |it| it * size * MIB);
        let rate = (1..10_u64).prop_map(move |it| it * rate * MIB);
        vec((replicas, size, rate), 1..10)
    })
}

/// Returns the number of pairs of a partition's replicas that share a rack.
fn shared_racks(cluster: &Cluster, key: PartitionKey) -> usize {
    let rack = |id: &BrokerId| &cluster.image.broker(*id).unwrap().rack;
    let racks: Vec<&String> = cluster.replicas(key).iter().map(rack).collect();
    let earlier = |(index, rack): (usize, &&String)| {
        let same = racks[..index].iter().filter(|it| *it == rack);
        same.filter(|it| !it.is_empty()).count()
    };
    racks.iter().enumerate().map(earlier).sum()
}

/// Returns the fewest shared racks that any placement of this many replicas has.
fn shared_racks_min(cluster: &Cluster, replica_count: usize) -> usize {
    let mut seen: BTreeMap<&str, usize> = BTreeMap::new();
    let mut ranks = Vec::new();
    for broker in cluster.image.brokers() {
        let rank = seen.entry(&broker.rack).or_default();
        ranks.push(*rank);
        *rank += usize::from(!broker.rack.is_empty());
    }
    ranks.sort_unstable();
    ranks[..replica_count].iter().sum()
}

fn check_placement(before: &Cluster, after: &Cluster) {
    for &key in before.partitions.keys() {
        let distinct = BTreeSet::from_iter(after.replicas(key));
        assert_eq!(distinct.len(), before.replicas(key).len());
        assert_eq!(
            shared_racks(after, key),
            shared_racks_min(after, distinct.len())
        );
    }
}

/// Multiplies each size and rate by a factor in thousandths.
fn add_noise(cluster: &mut Cluster, noise: &[u64]) {
    for (load, per_mille) in cluster.partitions.values_mut().zip(noise.iter().cycle()) {
        load.size_bytes = load.size_bytes * per_mille / 1_000;
        load.leader_bytes_per_second = load.leader_bytes_per_second * per_mille / 1_000;
    }
}

/// Five equal brokers whose partitions are each below 5% of a broker's share.
fn fine_grained_clusters() -> impl Strategy<Value = Cluster> {
    let replicas = |hosts: Vec<u32>| subsequence(ids(&hosts), 3).prop_shuffle();
    let large = vec((replicas(vec![1, 2, 3]), 700 * MIB..GIB, Just(0)), 40..60);
    let small = vec(
        (replicas(vec![1, 2, 3, 4, 5]), MIB..300 * MIB, Just(0)),
        30..50,
    );
    (large, small).prop_map(|(large, small)| {
        let mut cluster = Cluster::new(5);
        cluster.add_topic(large);
        cluster.add_topic(small);
        cluster
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn one_plan_spreads_over_racks_and_leaves_nothing_to_do(before in clusters()) {
        let mut after = before.clone();
        after.start_rebalance();
        prop_assert_eq!(after.plan().commands, []);
        after.complete_moves();
        check_placement(&before, &after);
        prop_assert_eq!(after.plan().commands, []);
        prop_assert_eq!(after.converge(&mut eager_balancer()), []);
    }

    #[test]
    fn rounds_converge_and_a_successor_moves_nothing(before in clusters(), moves_max in 1..8_usize) {
        let mut after = before.clone();
        let config = BalancerConfig { delay_ms: TICK_MS, moves_max, bytes_max: 10 * GIB };
        after.converge(&mut Balancer::new(config));
        check_placement(&before, &after);
        prop_assert_eq!(after.converge(&mut eager_balancer()), []);
        prop_assert!(after.imbalance().is_none_or(|it| it.obstacle.is_some()));
    }

    /// Noise can push a broker that is just below the threshold over it, but only once.
    #[test]
    fn repeating_noise_causes_no_oscillation(
        mut cluster in clusters(),
        patterns in vec(vec(995..=1_005_u64, 7..20), 2),
    ) {
        let quiet = cluster.partitions.clone();
        let mut balancer = eager_balancer();
        let mut rounds_in_period = || {
            let rounds = patterns.iter().map(|noise| {
                cluster.partitions = quiet.clone();
                add_noise(&mut cluster, noise);
                cluster.converge(&mut balancer).len()
            });
            rounds.sum::<usize>()
        };
        prop_assert!((0..4).any(|_| rounds_in_period() == 0));
    }

    #[test]
    fn small_partitions_reach_the_mean_cheaply_and_then_ignore_noise(
        mut cluster in fine_grained_clusters(),
        noise in vec(980..=1_020_u64, 7..20),
    ) {
        let before = cluster.disk_bytes();
        let cost = cluster.rebalance();
        prop_assert!(deviation(&cluster.disk_bytes()) <= 0.05, "{cost:?}");
        prop_assert!(cost.bytes_to_copy <= excess(&before) * 11 / 10, "{cost:?}");
        add_noise(&mut cluster, &noise);
        prop_assert_eq!(cluster.converge(&mut eager_balancer()), []);
    }
}
