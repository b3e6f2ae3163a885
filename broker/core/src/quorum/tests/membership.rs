//! Changes of voters and of the leader, and fencing.

use super::cluster::{Cluster, Faults};
use super::seeds;
use crate::ids::BrokerId;
use crate::limits::{QUORUM_ELECTION_TIMEOUT_MS_MIN, QUORUM_SESSION_MS, QUORUM_VOTER_REPLACE_MS};
use crate::metadata::{OUTCOMES_LEVEL, SAFETY_LEVEL};
use crate::quorum::Voters;

fn settled_cluster(seed: u64, broker_count: u32) -> Cluster {
    let mut cluster = Cluster::new(seed, broker_count);
    cluster.run(5_000, Faults::NONE);
    cluster
}

fn voters(cluster: &Cluster, broker: u32) -> Vec<u32> {
    let Voters {
        current: current_voters,
        outgoing: outgoing_voters,
    } = cluster.status(broker).voters;
    assert!(outgoing_voters.is_empty(), "the change is not finished");
    current_voters.iter().map(|id| id.0).collect()
}

/// Runs until `is_done` and returns the time taken.
fn run_until(cluster: &mut Cluster, is_done: impl Fn(&Cluster) -> bool) -> u64 {
    let start_ms = cluster.now_ms();
    while !is_done(cluster) {
        assert!(cluster.now_ms() < start_ms + 60_000, "timed out");
        cluster.run(10, Faults::NONE);
    }
    cluster.now_ms() - start_ms
}

#[test]
fn removed_voters_elect_a_leader_if_the_remaining_one_missed_their_removal() {
    for seed in seeds() {
        let mut cluster = settled_cluster(seed, 3);
        cluster.leave(1);
        run_until(&mut cluster, |it| it.status(1).voters.all().len() == 1);
        let remaining = voters(&cluster, 1)[0];
        cluster.isolate(remaining, true);
        cluster.run(3_000, Faults::NONE);
        cluster.isolate(remaining, false);
        cluster.run(10_000, Faults::NONE);
        let leader = cluster.status(remaining).leader;
        assert_eq!(leader, Some(BrokerId(remaining)), "seed {seed}");
        assert!(cluster.is_retired(remaining, 1), "seed {seed}");
    }
}

#[test]
fn voters_shrink_and_leaders_resign_under_random_faults() {
    for seed in seeds().step_by(2) {
        let brokers = 3 + (seed % 3) as u32;
        let mut cluster = settled_cluster(seed, brokers);
        let mut remaining_brokers: Vec<u32> = (1..=brokers).collect();
        while remaining_brokers.len() > 2 {
            cluster.run(3_000, Faults::ALL);
            cluster.resign(cluster.last_leader());
            cluster.run(2_000, Faults::ALL);
            let leader = remaining_brokers
                .iter()
                .position(|id| *id == cluster.last_leader());
            cluster.request_leave_until_committed(remaining_brokers.remove(leader.unwrap_or(0)));
            cluster.run(5_000, Faults::ALL);
        }
        cluster.run(20_000, Faults::NONE);
        let committed = cluster.committed_count();
        cluster.run(2_000, Faults::NONE);
        assert!(
            cluster.committed_count() > committed,
            "seed {seed}: no commits"
        );
        let leader = cluster.last_leader();
        assert!(remaining_brokers.contains(&leader), "seed {seed}");
        for broker in remaining_brokers {
            assert_eq!(voters(&cluster, broker), [leader], "seed {seed}");
            assert!(!cluster.is_fenced(leader, broker), "seed {seed}");
        }
    }
}

#[test]
fn a_broker_that_receives_nothing_stays_fenced() {
    for (role, blocked) in [("leader", 1), ("voter", 2), ("learner", 4)] {
        let mut cluster = settled_cluster(2, 4);
        assert_eq!(voters(&cluster, 1), [1, 2, 3]);
        cluster.receive_blocked.insert(blocked);
        let fenced_ms = run_until(&mut cluster, |it| it.is_fenced(3, blocked));
        assert!(fenced_ms < 3 * QUORUM_SESSION_MS, "{role}: {fenced_ms} ms");
        assert_eq!(cluster.status(blocked).confirmed_ms, None, "{role}");
        for _ in 0..200 {
            cluster.run(100, Faults::NONE);
            assert!(cluster.is_fenced(3, blocked), "{role}");
        }
        assert_eq!(cluster.status(blocked).leader, None, "{role}");
        cluster.receive_blocked.clear();
        run_until(&mut cluster, |it| !it.is_fenced(3, blocked));
    }
}

#[test]
fn a_broker_that_returns_has_no_lease_until_it_is_unfenced() {
    for seed in 0..20 {
        for isolated in [1, 2, 4] {
            let mut cluster = settled_cluster(seed, 4);
            cluster.isolate(isolated, true);
            run_until(&mut cluster, |it| it.is_fenced(3, isolated));
            cluster.isolate(isolated, false);
            run_until(&mut cluster, |it| it.has_lease(isolated));
            let leader = cluster.last_leader();
            assert!(
                !cluster.is_fenced(leader, isolated),
                "seed {seed}, {isolated}"
            );
        }
    }
}

#[test]
fn a_leader_that_resigns_or_leaves_is_succeeded_without_an_election_timeout() {
    for is_leaving in [false, true] {
        // The simulated network delays one message in twenty by a long time, so check the median
        // transfer time.
        let transfer = |seed| {
            let mut cluster = settled_cluster(seed, 4);
            if is_leaving {
                cluster.leave(1);
                run_until(&mut cluster, |it| {
                    !it.status(1).voters.contains(BrokerId(1))
                });
            } else {
                assert!(cluster.resign(1));
            }
            run_until(&mut cluster, |it| it.last_leader() != 1)
        };
        let mut times_ms: Vec<u64> = (0..11).map(transfer).collect();
        times_ms.sort_unstable();
        assert!(
            times_ms[5] < QUORUM_ELECTION_TIMEOUT_MS_MIN / 5,
            "{times_ms:?}"
        );
    }
}

#[test]
fn a_leadership_transfer_does_not_end_any_session() {
    let mut cluster = settled_cluster(1, 4);
    assert!(cluster.resign(1));
    for _ in 0..100 {
        cluster.run(10, Faults::NONE);
        assert!((1..=4).all(|id| cluster.has_lease(id)));
    }
    assert_ne!(cluster.last_leader(), 1);
}

#[test]
fn leadership_is_not_transferred_to_an_older_version() {
    let mut cluster = Cluster::with_followers_at(1, 3, SAFETY_LEVEL - 1);
    cluster.run(5_000, Faults::NONE);
    assert_eq!(voters(&cluster, 1), [1, 2, 3]);
    assert!(!cluster.resign(1));
    cluster.run(5_000, Faults::NONE);
    assert_eq!(cluster.elected_leader_count(), 1);
}

#[test]
fn the_leader_raises_the_feature_level_once_all_brokers_support_it() {
    let mut single = Cluster::with_followers_at(1, 1, SAFETY_LEVEL - 1);
    single.run(5_000, Faults::NONE);
    assert!(single.feature_level(1) < SAFETY_LEVEL);
    let mut cluster = Cluster::with_followers_at(1, 3, SAFETY_LEVEL - 1);
    for broker in [2, 3] {
        cluster.run(5_000, Faults::NONE);
        assert!(cluster.feature_level(1) < SAFETY_LEVEL);
        cluster.upgrade(broker);
    }
    run_until(&mut cluster, |it| {
        (1..=3).all(|id| it.feature_level(id) == OUTCOMES_LEVEL)
    });
    cluster.run(3_000, Faults::NONE);
    cluster.check_recovered();
}

#[test]
fn the_leader_reports_last_response_time_and_lag_of_each_voter() {
    let mut cluster = settled_cluster(1, 3);
    cluster.isolate(2, true);
    cluster.run(5_000, Faults::NONE);
    let progress = cluster.status(1).progress;
    let silent_ms = |id| cluster.now_ms() - progress[&BrokerId(id)].responded_ms.unwrap();
    assert!(silent_ms(2) > 4_000 && silent_ms(3) < 1_000, "{progress:?}");
    assert!(progress[&BrokerId(2)].lag > progress[&BrokerId(3)].lag);
    assert_eq!(progress[&BrokerId(1)].lag, Some(0));
    assert!(cluster.status(3).progress.is_empty());
}

#[test]
fn a_learner_replaces_a_dead_voter() {
    for (brokers, expected) in [(3, [1, 2, 3]), (4, [1, 3, 4])] {
        let mut cluster = settled_cluster(1, brokers);
        cluster.isolate(2, true);
        cluster.run(QUORUM_VOTER_REPLACE_MS - 1_000, Faults::NONE);
        assert_eq!(voters(&cluster, 1), [1, 2, 3]);
        cluster.run(4_000, Faults::NONE);
        assert_eq!(voters(&cluster, 1), expected);
        cluster.isolate(2, false);
        cluster.run(5_000, Faults::NONE);
        assert_eq!(voters(&cluster, 2), expected);
    }
}

#[test]
fn voters_do_not_shrink_to_a_broker_that_is_down() {
    let mut cluster = settled_cluster(1, 3);
    cluster.isolate(2, true);
    cluster.run(2_000, Faults::NONE);
    cluster.request_leave_until_committed(1);
    cluster.request_leave_until_committed(3);
    cluster.run(10_000, Faults::NONE);
    assert!(cluster.status(cluster.last_leader()).leader.is_some());
}
