//! A segment rolls once it reaches a certain age. These tests check that restarts and replica moves
//! do not reset its age.

use super::follower::{FOLLOWER, catch_up, empty_replica};
use super::*;

const SEGMENT_MS: u64 = 3_600_000;

fn open(disk: &Arc<SimDisk>, has_recovery_point: bool) -> Harness {
    let mut config = config(Durability::Fsync);
    config.log.segment_ms = SEGMENT_MS;
    config.has_recovery_point = has_recovery_point;
    Harness::open(disk.clone(), config)
}

#[test]
fn a_restart_does_not_reset_the_age_of_the_active_segment() {
    let disk = Arc::new(SimDisk::new(1));
    let mut first = open(&disk, false);
    first.lead(1, &[]);
    first.write(1);
    let mut second = open(&disk, false);
    second.now.wall_ms = first.now.wall_ms + SEGMENT_MS as i64 - 1;
    second.lead(2, &[]);
    assert!(!second.replica.has_due_work(&second.context()));
    second.now.monotonic_ms += 1;
    assert!(second.replica.has_due_work(&second.context()));
}

#[test]
fn with_a_recovery_point_a_new_leader_rolls_at_once() {
    let mut leader = empty_replica();
    let mut follower = open(&Arc::new(SimDisk::new(1)), true);
    leader.lead(1, &[FOLLOWER]);
    leader.write(1);
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    assert!(!follower.replica.has_due_work(&follower.context()));
    follower.lead(2, &[]);
    follower.run(Input::Tick);
    assert_eq!(follower.replica.log().sealed_end(), Offset::new(1));
}
