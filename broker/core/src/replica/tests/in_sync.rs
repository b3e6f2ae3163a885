//! ISR changes for followers that join, lag or return, and the expiry of the leader's lease.

use super::follower::{FOLLOWER, SILENT_FOLLOWER, catch_up, empty_replica, fetch_response};
use super::support::{at, fetch_at, leader_with};
use super::*;
use crate::limits::{REPLICA_JOIN_MS_MAX, REPLICA_LAG_MS_MAX};

#[test]
fn a_caught_up_follower_is_proposed_once_and_again_on_each_tick() {
    let (mut leader, mut follower) = (empty_replica(), empty_replica());
    leader.lead_with(1, &[], &[FOLLOWER]);
    leader.write(3);
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    let proposal = IsrProposal {
        resign_in_favor_of: None,
        leader_epoch: LeaderEpoch(1),
        partition_epoch: 1,
        in_sync: vec![FOLLOWER],
    };
    assert_eq!(leader.proposed.take(), Some(proposal.clone()));
    leader.write(1);
    assert_eq!(
        leader.replica.high_watermark(),
        at(3),
        "commits already wait for the follower"
    );
    leader.run(Input::Tick);
    assert_eq!(leader.proposed.take(), Some(proposal));
    leader.lead_with(1, &[FOLLOWER], &[]);
    leader.run(Input::Tick);
    assert_eq!(leader.proposed, None);
}

/// A leader that has proposed to add [`FOLLOWER`], which has all three records.
fn leader_with_proposal() -> Harness {
    let mut leader = leader_with(&[], &[3]);
    leader.lead_with(1, &[], &[FOLLOWER]);
    leader.receive(fetch_at(1, 3));
    leader
}

#[test]
fn a_proposal_has_the_current_partition_epoch_and_is_not_repeated_on_a_fetch() {
    let mut leader = leader_with_proposal();
    assert_eq!(leader.proposed.take().unwrap().partition_epoch, 2);
    leader.receive(fetch_at(1, 3));
    assert_eq!(leader.proposed, None);
}

#[test]
fn commits_wait_for_a_proposed_follower_even_if_it_lags() {
    let mut leader = leader_with_proposal();
    leader.write(1);
    leader.tick_after(0);
    leader.tick_after(REPLICA_JOIN_MS_MAX + 1);
    assert_eq!(leader.replica.high_watermark(), at(3));
}

#[test]
fn a_caught_up_member_of_an_idle_partition_stays_when_another_follower_joins() {
    let mut leader = leader_with(&[], &[3]);
    leader.lead_with(1, &[SILENT_FOLLOWER], &[FOLLOWER]);
    let (follower, fetch) = (SILENT_FOLLOWER, fetch_at(1, 3));
    leader.run(Input::FetchReceived { follower, fetch });
    leader.now.monotonic_ms += REPLICA_LAG_MS_MAX + 1;
    leader.receive(fetch);
    assert_eq!(
        leader.proposed.unwrap().in_sync,
        [FOLLOWER, SILENT_FOLLOWER]
    );
}

#[test]
fn a_follower_joins_only_once_it_has_the_new_leaders_initial_log() {
    let (mut leader, mut follower) = (empty_replica(), empty_replica());
    leader.lead(1, &[]);
    leader.write(3);
    let fetch = follower.follow(1);
    let records = fetch_response(&leader, fetch, 100).unwrap();
    leader.write(3);
    // The new leader does not know what its predecessor committed.
    let mut new_leader = Harness::open(Arc::new(leader.disk.snapshot()), config(Durability::Fsync));
    new_leader.lead_with(2, &[SILENT_FOLLOWER], &[FOLLOWER]);
    let fetch = follower.follow(2);
    let leader_epoch = LeaderEpoch(2);
    let records = FetchedRecords {
        leader_epoch,
        ..records
    };
    let fetch = follower.run(Input::Replicate(records)).0.unwrap_or(fetch);
    assert_eq!(fetch.stored_end, at(3));
    new_leader.run(Input::FetchReceived {
        follower: FOLLOWER,
        fetch,
    });
    assert_eq!(
        (
            new_leader.replica.high_watermark(),
            new_leader.proposed.take()
        ),
        (at(0), None)
    );
    catch_up(&mut new_leader, &mut follower, fetch);
    assert_eq!(
        new_leader.proposed.unwrap().in_sync,
        [FOLLOWER, SILENT_FOLLOWER]
    );
}

#[test]
fn a_member_that_stops_fetching_under_load_is_removed() {
    let mut leader = empty_replica();
    leader.lead(1, &[SILENT_FOLLOWER]);
    assert!(leader.write(1).is_empty());
    leader.now.monotonic_ms += 10_000;
    leader.run(Input::Tick);
    assert_eq!(leader.proposed, None);
    leader.now.monotonic_ms += 10_001;
    leader.run(Input::Tick);
    assert_eq!(leader.proposed.take().unwrap().in_sync, []);
    assert_eq!(
        leader.replica.high_watermark(),
        at(0),
        "until the metadata confirms the change"
    );
}

#[test]
fn a_pending_proposal_does_not_satisfy_the_minimum_isr() {
    let strict = ReplicaConfig {
        min_in_sync: 2,
        ..config(Durability::Fsync)
    };
    let mut leader = Harness::open(Arc::new(SimDisk::new(8)), strict);
    let mut follower = empty_replica();
    leader.lead_with(1, &[FOLLOWER], &[]);
    leader.write(3);
    leader.lead_with(1, &[], &[FOLLOWER]);
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(leader.proposed.take().unwrap().in_sync, [FOLLOWER]);
    assert_eq!(
        leader.replica.high_watermark(),
        at(0),
        "no commit yet: another replica may still be eligible to lead"
    );
    leader.lead_with(1, &[FOLLOWER], &[]);
    assert_eq!(leader.replica.high_watermark(), at(3));
}

#[test]
fn a_leader_without_a_lease_accepts_and_acknowledges_nothing() {
    let (mut leader, mut follower) = (empty_replica(), empty_replica());
    leader.lead(1, &[FOLLOWER]);
    assert!(leader.write(1).is_empty());
    leader.lease_expired = true;
    let rejected = [
        (1, Err(Rejection::OutcomeUnknown)),
        (2, Err(Rejection::NotLeader)),
    ];
    assert_eq!(leader.write(1), rejected);
    leader.lease_expired = false;
    assert!(leader.write(1).is_empty());
    let fetch = follower.follow(1);
    let responses = catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(appended_range(&responses[0].1), (1, 1, false));
    assert_eq!(responses.len(), 1);
}

#[test]
fn a_follower_far_behind_resets_to_the_leaders_first_replicable_offset() {
    let mut small = config(Durability::Fsync);
    small.log.segment_bytes = 200;
    let mut leader = Harness::open(Arc::new(SimDisk::new(8)), small.clone());
    let mut follower = Harness::open(Arc::new(SimDisk::new(9)), small);
    leader.lead(1, &[]);
    leader.write(2);
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    for _ in 0..9 {
        leader.write(3);
    }
    // Offset 18 is in the middle of a batch.
    let (ticket, before) = (Ticket(99), Some(at(18)));
    leader.run(Input::DeleteRecords { ticket, before });
    while leader.replica.reclaim(10).unwrap() {}
    leader.lead(2, &[]);
    let fetch = follower.follow(2);
    catch_up(&mut leader, &mut follower, fetch);
    let log = follower.replica.log();
    assert_eq!((log.log_start(), log.end()), (at(18), at(29)));
    assert!(log.copy_start() > at(2));
    let from_18 = |harness: &Harness| harness.replica.view().read(at(18), Offset::MAX, 1 << 20);
    let (copy, original) = (from_18(&follower).unwrap(), from_18(&leader).unwrap());
    assert_eq!(copy.bytes, original.bytes);
}

#[test]
fn a_leader_without_a_lease_or_with_failed_storage_proposes_no_isr() {
    let (mut without_lease, mut failed) = (leader_with_proposal(), leader_with_proposal());
    without_lease.lease_expired = true;
    failed.run(Input::StopWrites);
    for mut leader in [without_lease, failed] {
        leader.proposed = None;
        leader.run(Input::Tick);
        assert_eq!(leader.proposed, None);
    }
}
