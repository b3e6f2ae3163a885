//! Delete-records requests that wait for a follower.

use super::follower::FOLLOWER;
use super::support::{at, delete_before, fetch_at, follow_after_loss, leader_with};
use super::*;
use crate::limits::REPLICA_LAG_MS_MAX;

/// A leader with five committed records, whose deletion the follower has not stored yet.
fn deleting_leader() -> Harness {
    let mut leader = leader_with(&[FOLLOWER], &[5]);
    leader.receive(fetch_at(1, 5));
    assert_eq!(leader.run(delete_before(5)).1, []);
    leader
}

fn fetch_after_deletion() -> Fetch {
    Fetch {
        log_start: Some(at(5)),
        ..fetch_at(1, 5)
    }
}

#[test]
fn a_deletion_that_a_follower_does_not_confirm_times_out() {
    let mut leader = deleting_leader();
    assert_eq!(responses(leader.tick_after(REPLICA_LAG_MS_MAX)), []);
    assert!(leader.replica.needs_tick());
    let failed = responses(leader.tick_after(1));
    assert_eq!(failed, [(9, Err(Rejection::OutcomeUnknown))]);
    assert!(!leader.replica.needs_tick());
}

#[test]
fn a_deposed_leader_fails_its_pending_deletions() {
    let failed = deleting_leader().run(follow_after_loss(2, 0)).1;
    assert_eq!(failed, [(9, Err(Rejection::OutcomeUnknown))]);
}

#[test]
fn a_leader_without_a_lease_deletes_no_records() {
    let mut leader = leader_with(&[], &[5]);
    leader.lease_expired = true;
    let rejected = leader.run(delete_before(5)).1;
    assert_eq!(rejected, [(9, Err(Rejection::NotLeader))]);
    assert_eq!(leader.replica.log().log_start(), at(0));
}

#[test]
fn commits_continue_while_a_deletion_is_pending() {
    let mut leader = deleting_leader();
    leader.write(1);
    leader.receive(fetch_at(1, 6));
    assert_eq!(leader.replica.high_watermark(), at(6));
}

#[test]
fn a_follower_must_report_its_log_start_again_in_a_new_leader_epoch() {
    let mut leader = deleting_leader();
    let deleted = [(9, Ok(Outcome::StartMoved(at(5))))];
    assert_eq!(leader.receive(fetch_after_deletion()), deleted);
    leader.lead(2, &[FOLLOWER]);
    assert_eq!(leader.run(delete_before(5)).1, []);
    let fetch = Fetch {
        leader_epoch: LeaderEpoch(2),
        ..fetch_after_deletion()
    };
    assert_eq!(leader.receive(fetch), deleted);
}
