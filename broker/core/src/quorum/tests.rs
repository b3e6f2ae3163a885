//! A quorum whose disks lose power and whose network drops, delays, duplicates and reorders
//! messages. Checked after every step:
//!
//! - each term has at most one leader;
//! - committed entries and their results are identical on all brokers and never change;
//! - the leader has all committed entries.

mod cluster;
mod membership;

use std::collections::BTreeSet;

use headwater_log::sim::SimDisk;

use self::cluster::{Cluster, Faults, founded};
use super::*;
use crate::limits::QUORUM_PATIENCE_MS_MAX;

const SEEDS: u64 = 40;

fn seeds() -> std::ops::Range<u64> {
    match std::env::var("HEADWATER_SEEDS") {
        Ok(seeds) => 0..seeds.parse().unwrap(),
        Err(_) => 0..SEEDS,
    }
}

#[test]
fn what_is_committed_stays_whatever_breaks() {
    let (mut leaders, mut decided) = (0, 0);
    for seed in seeds() {
        let mut cluster = Cluster::new(seed, 3 + (seed % 2) as u32 * 2);
        cluster.run(40_000, Faults::ALL);
        cluster.run(20_000, Faults::NONE);
        cluster.check_recovered();
        leaders += cluster.leaders();
        decided += cluster.decided();
    }
    let seeds = seeds().end as usize;
    assert!(leaders > 2 * seeds, "only {leaders} leaderships");
    assert!(decided > 50 * seeds, "only {decided} commands");
}

#[test]
fn the_same_seed_gives_the_same_trace() {
    let trace = || {
        let mut cluster = Cluster::new(7, 3);
        cluster.run(20_000, Faults::ALL);
        cluster.trace()
    };
    assert_eq!(trace(), trace());
}

#[test]
fn one_broker_becomes_three_and_never_two() {
    let mut cluster = Cluster::new(1, 3);
    let mut seen = Vec::new();
    for _ in 0..300 {
        cluster.run(10, Faults::NONE);
        let voters = cluster.status(1).voters;
        if seen.last() != Some(&voters) {
            seen.push(voters);
        }
    }
    let sizes: Vec<_> = seen
        .iter()
        .map(|voters| (voters.present.len(), voters.former.len()))
        .collect();
    assert_eq!(sizes, [(1, 0), (3, 1), (3, 0)]);
}

#[test]
fn a_broker_that_was_away_does_not_depose_the_leader() {
    let mut cluster = Cluster::new(3, 3);
    cluster.run(5_000, Faults::NONE);
    let (leader, term) = (cluster.status(1).leader.unwrap(), cluster.status(1).term);
    let other = if leader == BrokerId(3) { 2 } else { 3 };
    cluster.cut_off(other, true);
    cluster.run(20_000, Faults::NONE);
    cluster.cut_off(other, false);
    cluster.run(5_000, Faults::NONE);
    let after = cluster.status(other);
    assert_eq!((after.leader, after.term), (Some(leader), term));
}

#[test]
fn a_leader_that_nobody_hears_knows_it() {
    let mut cluster = Cluster::new(4, 3);
    cluster.run(5_000, Faults::NONE);
    let leader = cluster.status(1).leader.unwrap().0;
    cluster.cut_off(leader, true);
    let cut_ms = cluster.now_ms();
    cluster.run(5_000, Faults::NONE);
    let alone = cluster.status(leader);
    assert_eq!(alone.leader, None);
    assert_eq!(alone.confirmed_ms, None);
    let other = cluster.status(1 + leader % 3);
    assert!(other.leader.is_some_and(|next| next.0 != leader));
    assert!(other.confirmed_ms.unwrap() > cut_ms + 4_000);
}

#[test]
fn a_broker_that_is_silent_is_fenced_until_it_is_back() {
    let mut cluster = Cluster::new(6, 3);
    cluster.run(5_000, Faults::NONE);
    let leader = cluster.status(1).leader.unwrap().0;
    for away in [1 + leader % 3, leader] {
        let other = (1..=3).find(|id| ![away, leader].contains(id)).unwrap();
        cluster.cut_off(away, true);
        cluster.run(2_500, Faults::NONE);
        assert!(!cluster.is_fenced(other, away));
        cluster.run(2_000, Faults::NONE);
        assert!(
            cluster.is_fenced(other, away),
            "within 4.5 s, under any leader"
        );
        cluster.cut_off(away, false);
        cluster.run(3_000, Faults::NONE);
        assert!(!cluster.is_fenced(other, away));
    }
}

#[test]
fn a_broker_that_leaves_gives_its_vote_to_another_and_hears_that_it_is_retired() {
    let mut cluster = Cluster::new(8, 4);
    cluster.run(5_000, Faults::NONE);
    let mut here: BTreeSet<u32> = (1..=4).collect();
    // The leader itself leaves first.
    for voters_left in [3, 1] {
        let leaving = cluster.status(*here.first().unwrap()).leader.unwrap().0;
        cluster.leave(leaving);
        cluster.run(12_000, Faults::NONE);
        for broker in here.iter().copied() {
            let voters = cluster.status(broker).voters;
            let sizes = (voters.present.len(), voters.former.len());
            assert_eq!(sizes, (voters_left, 0), "as {broker} knows them");
            assert!(!voters.has(BrokerId(leaving)));
            assert!(cluster.is_retired(broker, leaving));
        }
        here.remove(&leaving);
    }
}

#[test]
fn a_slow_broker_gets_the_image_once_the_entries_are_gone() {
    let mut cluster = Cluster::new(5, 3);
    cluster.compact_often();
    cluster.run(5_000, Faults::NONE);
    cluster.cut_off(3, true);
    cluster.run(10_000, Faults::NONE);
    cluster.cut_off(3, false);
    cluster.run(5_000, Faults::NONE);
    cluster.check_recovered();
    assert!(
        cluster.start(3) > 50,
        "its log starts at the installed snapshot"
    );
}

#[test]
fn a_follower_on_an_old_copy_of_its_disk_catches_up() {
    let mut cluster = Cluster::new(6, 3);
    cluster.run(3_000, Faults::NONE);
    let copy = cluster.copy_disk(3);
    cluster.run(2_000, Faults::NONE);
    cluster.roll_back(3, copy);
    cluster.run(5_000, Faults::NONE);
    cluster.check_recovered();
}

#[test]
fn a_split_vote_does_not_cost_a_second_wait() {
    for seed in 0..100 {
        let mut cluster = Cluster::new(seed, 3);
        cluster.run(2_000, Faults::NONE);
        cluster.cut_off(1, true);
        cluster.run(QUORUM_PATIENCE_MS_MAX + 700, Faults::NONE);
        assert_eq!(cluster.leaders(), 2, "seed {seed}");
    }
}

#[test]
fn the_image_of_another_cluster_is_not_installed() {
    let mut own = founded(&SimDisk::new(1), 1);
    let other = founded(&SimDisk::new(2), 2);
    let mut snapshot = other.log.snapshot(other.applied, other.image());
    snapshot.last = Position { term: 9, index: 99 };
    let message = Message {
        term: 9,
        sent_ms: 1,
        echo_ms: 0,
        body: Body::Install(snapshot),
    };
    let (from, cluster) = (BrokerId(2), own.image().cluster());
    let context = Context {
        now_ms: 1,
        random: 0,
    };
    own.turn(&context, [Input::Message { from, message }])
        .unwrap();
    assert_eq!(own.image().cluster(), cluster);
    assert_eq!(own.status(&context).term, 1);
}

#[test]
fn a_failed_compaction_is_returned() {
    let mut cluster = Cluster::new(1, 3);
    cluster.run(2_000, Faults::NONE);
    let error = cluster.fail_compaction(2);
    assert!(error.to_string().contains("metadata/log"), "{error}");
}
