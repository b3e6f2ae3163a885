//! ISR changes for followers that join, lag or return, and the expiry of the leader's lease.

use super::follower::{FOLLOWER, SILENT, answer, catch_up, idle};
use super::*;

fn at(offset: u64) -> Offset {
    Offset::new(offset)
}

#[test]
fn a_follower_that_has_all_is_asked_for_once_and_again_on_each_tick() {
    let (mut leader, mut follower) = (idle(), idle());
    leader.lead_with(1, &[], &[FOLLOWER]);
    leader.write(3);
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    let asked = ProposedInSync {
        resigns_for: None,
        leader_epoch: LeaderEpoch(1),
        partition_epoch: 1,
        in_sync: vec![FOLLOWER],
    };
    assert_eq!(leader.asked.take(), Some(asked.clone()));
    leader.write(1);
    assert_eq!(
        leader.replica.high_watermark(),
        at(3),
        "commits already wait for the follower"
    );
    leader.finish(Input::Tick);
    assert_eq!(leader.asked.take(), Some(asked));
    leader.lead_with(1, &[FOLLOWER], &[]);
    leader.finish(Input::Tick);
    assert_eq!(leader.asked, None);
}

#[test]
fn a_follower_joins_only_with_all_that_a_new_leader_has_found() {
    let (mut leader, mut follower) = (idle(), idle());
    leader.lead(1, &[]);
    leader.write(3);
    let fetch = follower.follow(1);
    let records = answer(&leader, fetch, 100).unwrap();
    leader.write(3);
    // The new leader does not know what its predecessor committed.
    let mut new = Bench::open(Arc::new(leader.disk.snapshot()), config(Durability::Fsync));
    new.lead_with(2, &[SILENT], &[FOLLOWER]);
    let fetch = follower.follow(2);
    let leader_epoch = LeaderEpoch(2);
    let records = Records {
        leader_epoch,
        ..records
    };
    let fetch = follower
        .finish(Input::Replicate(records))
        .0
        .unwrap_or(fetch);
    assert_eq!(fetch.stored_end, at(3));
    new.finish(Input::Fetched {
        by: FOLLOWER,
        fetch,
    });
    assert_eq!(
        (new.replica.high_watermark(), new.asked.take()),
        (at(0), None)
    );
    catch_up(&mut new, &mut follower, fetch);
    assert_eq!(new.asked.unwrap().in_sync, [FOLLOWER, SILENT]);
}

#[test]
fn a_member_that_is_silent_while_records_come_is_left_out() {
    let mut leader = idle();
    leader.lead(1, &[SILENT]);
    assert!(leader.write(1).is_empty());
    leader.now.monotonic_ms += 10_000;
    leader.finish(Input::Tick);
    assert_eq!(leader.asked, None);
    leader.now.monotonic_ms += 10_001;
    leader.finish(Input::Tick);
    assert_eq!(leader.asked.take().unwrap().in_sync, []);
    assert_eq!(
        leader.replica.high_watermark(),
        at(0),
        "until the metadata confirms the change"
    );
}

#[test]
fn what_the_metadata_has_not_taken_in_commits_nothing_for_a_set_that_is_too_small() {
    let strict = ReplicaConfig {
        min_in_sync: 2,
        ..config(Durability::Fsync)
    };
    let mut leader = Bench::open(Arc::new(SimDisk::new(8)), strict);
    let mut follower = idle();
    leader.lead_with(1, &[FOLLOWER], &[]);
    leader.write(3);
    leader.lead_with(1, &[], &[FOLLOWER]);
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(leader.asked.take().unwrap().in_sync, [FOLLOWER]);
    assert_eq!(
        leader.replica.high_watermark(),
        at(0),
        "another one may be eligible"
    );
    leader.lead_with(1, &[FOLLOWER], &[]);
    assert_eq!(leader.replica.high_watermark(), at(3));
}

#[test]
fn a_leader_that_is_cut_off_takes_and_confirms_nothing() {
    let (mut leader, mut follower) = (idle(), idle());
    leader.lead(1, &[FOLLOWER]);
    assert!(leader.write(1).is_empty());
    leader.cut_off = true;
    let refused = [
        (1, Err(Refusal::OutcomeUnknown)),
        (2, Err(Refusal::NotLeader)),
    ];
    assert_eq!(leader.write(1), refused);
    leader.cut_off = false;
    assert!(leader.write(1).is_empty());
    let fetch = follower.follow(1);
    let answers = catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(stored(&answers[0].1), (1, 1, false));
    assert_eq!(answers.len(), 1);
}

#[test]
fn a_follower_that_was_away_for_long_begins_anew_where_copies_of_the_leaders_log_begin() {
    let mut small = config(Durability::Fsync);
    small.log.segment_bytes = 200;
    let mut leader = Bench::open(Arc::new(SimDisk::new(8)), small.clone());
    let mut follower = Bench::open(Arc::new(SimDisk::new(9)), small);
    leader.lead(1, &[]);
    leader.write(2);
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    for _ in 0..9 {
        leader.write(3);
    }
    // In the middle of a batch.
    let (ticket, before) = (Ticket(99), Some(at(18)));
    leader.finish(Input::DeleteRecords { ticket, before });
    while leader.replica.reclaim(10).unwrap() {}
    leader.lead(2, &[]);
    let fetch = follower.follow(2);
    catch_up(&mut leader, &mut follower, fetch);
    let log = follower.replica.log();
    assert_eq!((log.log_start(), log.end()), (at(18), at(29)));
    assert!(log.copy_start() > at(2));
    let from_18 = |bench: &Bench| bench.replica.view().read(at(18), Offset::MAX, 1 << 20);
    let (copy, original) = (from_18(&follower).unwrap(), from_18(&leader).unwrap());
    assert_eq!(copy.bytes, original.bytes);
}
