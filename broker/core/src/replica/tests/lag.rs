//! The lag of followers, as the leader reports it to the monitor.

use super::follower::{FOLLOWER, SILENT_FOLLOWER};
use super::support::{fetch_at, leader_with};
use super::*;
use crate::monitor::FollowerLag;

/// A leader with six records. Neither the in-sync [`FOLLOWER`] nor the out-of-sync
/// [`SILENT_FOLLOWER`] has fetched any.
fn leader(min_in_sync: usize) -> Harness {
    let mut leader = leader_with(&[], &[3, 3]);
    leader.run(Input::Configure(ReplicaConfig {
        min_in_sync,
        ..config(Durability::Fsync)
    }));
    leader.lead_with(1, &[FOLLOWER], &[SILENT_FOLLOWER]);
    leader
}

/// Checks the `(lag_ms, idle_ms)` of both followers at 5 seconds.
#[track_caller]
fn check_lags(leader: &Harness, lags: [(u64, u64); 2]) {
    let (mut actual, mut expected) = (FollowerLags::default(), FollowerLags::default());
    leader.replica.add_lags(5_000, &mut actual);
    let lags = lags.map(|(lag_ms, idle_ms)| FollowerLag { lag_ms, idle_ms });
    expected.extend(
        [FOLLOWER.broker, SILENT_FOLLOWER.broker]
            .into_iter()
            .zip(lags),
    );
    assert_eq!(format!("{actual:?}"), format!("{expected:?}"));
}

#[test]
fn an_out_of_sync_follower_lags_only_while_the_isr_is_below_its_minimum() {
    check_lags(&leader(2), [(5_000, 5_000), (0, 5_000)]);
    check_lags(&leader(3), [(5_000, 5_000), (5_000, 5_000)]);
}

#[test]
fn a_follower_lags_until_it_catches_up_and_is_idle_since_its_last_progress() {
    let mut leader = leader(1);
    for (now_ms, end, lag) in [
        (1_000, 3, (5_000, 4_000)),
        (2_000, 3, (5_000, 4_000)),
        (3_000, 6, (0, 2_000)),
    ] {
        leader.now.monotonic_ms = now_ms;
        leader.receive(fetch_at(1, end));
        check_lags(&leader, [lag, (0, 5_000)]);
    }
}

#[test]
fn a_leader_needs_ticks_while_a_follower_is_behind() {
    let mut leader = leader_with(&[FOLLOWER], &[3]);
    assert!(leader.replica.needs_tick());
    leader.receive(fetch_at(1, 3));
    assert!(!leader.replica.needs_tick());
}
