//! The persistence of the commit mark, and its validity after a recorded loss.

use super::follower::{FOLLOWER, catch_up, empty_replica};
use super::support::{at, follow_after_loss, leader_with};
use super::*;
use crate::limits::COMMIT_MARK_INTERVAL_MS;

pub(super) fn persisted_mark(harness: &Harness) -> u64 {
    harness.replica.log().commit_mark().end.get()
}

#[test]
fn the_commit_mark_is_written_at_most_once_per_interval() {
    let mut leader = leader_with(&[], &[3, 2]);
    leader.tick_after(COMMIT_MARK_INTERVAL_MS - 1);
    assert_eq!(persisted_mark(&leader), 3);
    assert!(leader.replica.needs_tick());
    leader.tick_after(1);
    assert_eq!(persisted_mark(&leader), 5);
    assert!(!leader.replica.needs_tick());
}

#[test]
fn a_clean_shutdown_writes_the_commit_mark() {
    let Harness { disk, replica, .. } = leader_with(&[], &[3, 2]);
    replica.close().unwrap();
    let restarted = Harness::open(disk, config(Durability::Fsync));
    assert_eq!(persisted_mark(&restarted), 5);
}

#[test]
fn no_commit_mark_is_written_before_the_first_sync() {
    let mut leader = Harness::new(Durability::Replicated);
    leader.write(3);
    assert_eq!(leader.replica.high_watermark(), at(3));
    assert_eq!(persisted_mark(&leader), 0);
    leader.sync();
    leader.tick_after(COMMIT_MARK_INTERVAL_MS);
    assert_eq!(persisted_mark(&leader), 3);
}

#[test]
fn records_committed_since_a_loss_stay_protected_after_a_restart() {
    // The records are from epoch 1, but are committed in epoch 2, which started with the loss.
    let mut replica = leader_with(&[FOLLOWER], &[5]);
    replica.lead(2, &[]);
    let mut follower = Harness::open(replica.disk, config(Durability::Fsync));
    let mut leader = empty_replica();
    leader.lead(3, &[]);
    let fetch = follower.run(follow_after_loss(3, 2)).0.unwrap();
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(follower.end(), 5);
}
