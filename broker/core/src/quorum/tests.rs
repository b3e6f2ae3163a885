//! A quorum whose disks lose power and whose network drops, delays, duplicates and reorders
//! messages. Checked after every step:
//!
//! - each term has at most one leader;
//! - committed entries and their results are identical on all brokers and never change;
//! - the leader has all committed entries.

mod cluster;
mod early_failover;
mod elections;
mod membership;
mod outcomes;
mod reconfiguration;
mod recovery;
mod replication;
mod scenarios;
mod script;
mod sessions;
mod snapshots;

use std::collections::BTreeSet;

use headwater_log::sim::SimDisk;

use self::cluster::{Cluster, Faults, bootstrapped};
use super::*;
use crate::limits::QUORUM_ELECTION_TIMEOUT_MS_MAX;

const SEEDS: u64 = 40;

fn seeds() -> std::ops::Range<u64> {
    match std::env::var("HEADWATER_SEEDS") {
        Ok(seeds) => 0..seeds.parse().unwrap(),
        Err(_) => 0..SEEDS,
    }
}

#[test]
fn committed_entries_survive_all_faults() {
    let (mut leaders, mut committed) = (0, 0);
    for seed in seeds() {
        let mut cluster = Cluster::new(seed, 3 + (seed % 2) as u32 * 2);
        cluster.run(40_000, Faults::ALL);
        cluster.run(20_000, Faults::NONE);
        cluster.check_recovered();
        leaders += cluster.elected_leader_count();
        committed += cluster.committed_count();
    }
    let seeds = seeds().end as usize;
    assert!(leaders > 2 * seeds, "only {leaders} leaderships");
    assert!(committed > 50 * seeds, "only {committed} commands");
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
fn voters_grow_from_one_to_three_and_never_two() {
    let mut cluster = Cluster::new(1, 3);
    let mut history = Vec::new();
    for _ in 0..300 {
        cluster.run(10, Faults::NONE);
        let voters = cluster.status(1).voters;
        if history.last() != Some(&voters) {
            history.push(voters);
        }
    }
    let sizes: Vec<_> = history
        .iter()
        .map(|voters| (voters.current.len(), voters.outgoing.len()))
        .collect();
    assert_eq!(sizes, [(1, 0), (3, 1), (3, 0)]);
}

#[test]
fn a_returning_broker_does_not_depose_the_leader() {
    let mut cluster = Cluster::new(3, 3);
    cluster.run(5_000, Faults::NONE);
    let (leader, term) = (cluster.status(1).leader.unwrap(), cluster.status(1).term);
    let other = if leader == BrokerId(3) { 2 } else { 3 };
    cluster.isolate(other, true);
    cluster.run(20_000, Faults::NONE);
    cluster.isolate(other, false);
    cluster.run(5_000, Faults::NONE);
    let after = cluster.status(other);
    assert_eq!((after.leader, after.term), (Some(leader), term));
}

#[test]
fn an_isolated_leader_steps_down() {
    let mut cluster = Cluster::new(4, 3);
    cluster.run(5_000, Faults::NONE);
    let leader = cluster.status(1).leader.unwrap().0;
    cluster.isolate(leader, true);
    let isolated_ms = cluster.now_ms();
    cluster.run(5_000, Faults::NONE);
    let isolated = cluster.status(leader);
    assert_eq!(isolated.leader, None);
    assert_eq!(isolated.confirmed_ms, None);
    let other = cluster.status(1 + leader % 3);
    assert!(other.leader.is_some_and(|next| next.0 != leader));
    assert!(other.confirmed_ms.unwrap() > isolated_ms + 4_000);
}

#[test]
fn a_silent_broker_is_fenced_until_it_returns() {
    let mut cluster = Cluster::new(6, 3);
    cluster.run(5_000, Faults::NONE);
    let leader = cluster.status(1).leader.unwrap().0;
    for silent in [1 + leader % 3, leader] {
        let other = (1..=3).find(|id| ![silent, leader].contains(id)).unwrap();
        cluster.isolate(silent, true);
        cluster.run(2_500, Faults::NONE);
        assert!(!cluster.is_fenced(other, silent));
        cluster.run(2_000, Faults::NONE);
        assert!(
            cluster.is_fenced(other, silent),
            "within 4.5 s, under any leader"
        );
        cluster.isolate(silent, false);
        cluster.run(3_000, Faults::NONE);
        assert!(!cluster.is_fenced(other, silent));
    }
}

#[test]
fn a_leaving_voter_is_replaced_and_learns_of_its_retirement() {
    let mut cluster = Cluster::new(8, 4);
    cluster.run(5_000, Faults::NONE);
    let mut remaining: BTreeSet<u32> = (1..=4).collect();
    // The leader itself leaves first.
    for voters_left in [3, 1] {
        let leaving = cluster
            .status(*remaining.first().unwrap())
            .leader
            .unwrap()
            .0;
        cluster.leave(leaving);
        cluster.run(12_000, Faults::NONE);
        for broker in remaining.iter().copied() {
            let voters = cluster.status(broker).voters;
            let sizes = (voters.current.len(), voters.outgoing.len());
            assert_eq!(sizes, (voters_left, 0), "as {broker} knows them");
            assert!(!voters.contains(BrokerId(leaving)));
            assert!(cluster.is_retired(broker, leaving));
        }
        remaining.remove(&leaving);
    }
}

#[test]
fn a_slow_broker_gets_a_snapshot_once_the_entries_are_compacted() {
    let mut cluster = Cluster::new(5, 3);
    cluster.compact_often();
    cluster.run(5_000, Faults::NONE);
    cluster.isolate(3, true);
    cluster.run(10_000, Faults::NONE);
    cluster.isolate(3, false);
    cluster.run(5_000, Faults::NONE);
    cluster.check_recovered();
    assert!(
        cluster.snapshot_index(3) > 50,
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
fn a_split_vote_does_not_cost_a_second_timeout() {
    for seed in 0..100 {
        let mut cluster = Cluster::new(seed, 3);
        cluster.run(2_000, Faults::NONE);
        cluster.isolate(1, true);
        cluster.run(QUORUM_ELECTION_TIMEOUT_MS_MAX + 700, Faults::NONE);
        assert_eq!(cluster.elected_leader_count(), 2, "seed {seed}");
    }
}

#[test]
fn the_image_of_another_cluster_is_not_installed() {
    let mut local = bootstrapped(&SimDisk::new(1), 1);
    let other = bootstrapped(&SimDisk::new(2), 2);
    let mut snapshot = other
        .log
        .snapshot(other.applied_index, other.image())
        .unwrap();
    snapshot.last = Position { term: 9, index: 99 };
    let message = Message {
        term: 9,
        sent_ms: 1,
        echo_ms: 0,
        body: Body::InstallSnapshot(snapshot),
    };
    let (from, cluster) = (BrokerId(2), local.image().cluster());
    let context = Context {
        now_ms: 1,
        random: 0,
    };
    local
        .step(&context, [Input::Message { from, message }])
        .unwrap();
    assert_eq!(local.image().cluster(), cluster);
    assert_eq!(local.status(&context).term, 1);
}

#[test]
fn a_failed_compaction_returns_its_error() {
    let mut cluster = Cluster::new(1, 3);
    cluster.run(2_000, Faults::NONE);
    let error = cluster.fail_compaction(2);
    assert!(error.to_string().contains("metadata/log"), "{error}");
}
