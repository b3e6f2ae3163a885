//! Tests which replica's log an unclean election picks.

use super::follower::FOLLOWER;
use super::support::leader_with;
use super::*;
use crate::placement::{Copies, LogCopy};

/// Whether an unclean election picks the replica `other`, although the operator has asked for the
/// replica `named`.
fn is_better(other: &Harness, named: &Harness) -> bool {
    let key = named.replica.log().key();
    let mut copies = Copies::default();
    for (broker, Harness { replica, .. }) in [(1, named), (2, other)] {
        let copy = LogCopy::without_recorded_epochs(&replica.view(), replica.commit_mark());
        copies.insert(key, BrokerId(broker), copy);
    }
    copies.best(key, Some(BrokerId(1))) == Some(BrokerId(2))
}

/// A leader of epoch 2 that has three records of epoch 1, and commits no further records.
fn second_leader() -> Harness {
    let mut leader = leader_with(&[], &[3]);
    leader.lead(2, &[FOLLOWER]);
    leader
}

#[test]
fn an_epoch_without_records_does_not_outrank_a_longer_log() {
    let mut deposed = second_leader();
    let request = deposed.request(batch_of(1, None));
    deposed.step([Input::Append(request)]);
    let log = deposed.replica.log();
    assert_eq!((log.last_epoch(), deposed.end()), (Some(LeaderEpoch(2)), 3));
    assert!(is_better(&leader_with(&[FOLLOWER], &[3, 2]), &deposed));
}

#[test]
fn a_higher_epoch_does_not_outrank_records_that_a_later_leader_has_committed() {
    for record_count in [1, 2, 9] {
        let mut deposed = second_leader();
        deposed.write(record_count);
        let mut first = leader_with(&[FOLLOWER], &[3, 2]);
        assert!(is_better(&deposed, &first));
        first.lead(3, &[]);
        let restarted = Harness::open(first.disk, config(Durability::Fsync));
        assert!(is_better(&restarted, &deposed), "{record_count}");
    }
}

#[test]
fn a_lagging_commit_mark_does_not_disqualify_a_longer_log() {
    let mut longer = leader_with(&[FOLLOWER], &[3]);
    longer.lead(2, &[FOLLOWER]);
    longer.write(2);
    assert!(is_better(&longer, &leader_with(&[], &[3])));
}
