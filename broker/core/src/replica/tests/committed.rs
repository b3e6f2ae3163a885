//! Committed records survive a leader that lacks them, and deleted ones stay deleted.

use super::follower::{FOLLOWER, catch_up, empty_replica, fetch_response};
use super::*;

const FOLLOW_AFTER_LOSS: Input = Input::Follow {
    epoch: LeaderEpoch(2),
    loss_epoch: LeaderEpoch(2),
    is_leaving: false,
    is_electable: true,
};

/// A replica that has committed five records under epoch 1, after a restart.
fn restarted_replica() -> Harness {
    let disk = Arc::new(SimDisk::new(8));
    let mut harness = Harness::open(disk.clone(), config(Durability::Fsync));
    harness.lead(1, &[]);
    harness.write(5);
    harness.now.monotonic_ms += 1_000;
    harness.run(Input::Tick);
    Harness::open(disk, config(Durability::Fsync))
}

fn proposed_successor(leader: &Harness) -> Option<Peer> {
    leader.proposed.as_ref()?.resign_in_favor_of
}

#[test]
fn a_restarted_follower_keeps_committed_records_and_the_leader_resigns() {
    let (mut leader, mut follower) = (empty_replica(), restarted_replica());
    leader.lead_with(2, &[], &[FOLLOWER]);
    let fetch = follower.follow(2);
    catch_up(&mut leader, &mut follower, fetch);
    let (from, committed) = (Offset::ZERO, Offset::new(5));
    assert_eq!(follower.replica.log().end(), committed);
    assert_eq!(
        follower.replica.log_match(),
        LogMatch::LeaderMissingRecords { from, committed }
    );
    assert_eq!(proposed_successor(&leader), Some(FOLLOWER));
    assert_eq!(leader.write(1), [(1, Err(Rejection::NotLeader))]);
    assert_eq!(leader.replica.leader_epoch(), None);
}

#[test]
fn a_leader_with_other_committed_records_stays_and_neither_truncates() {
    let (mut leader, mut follower) = (empty_replica(), restarted_replica());
    leader.lead_with(2, &[], &[FOLLOWER]);
    leader.write(2);
    let fetch = follower.follow(2);
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(follower.replica.log().end(), Offset::new(5));
    assert_eq!(proposed_successor(&leader), None);
}

#[test]
fn a_recorded_loss_permits_the_truncation() {
    let (mut leader, mut follower) = (empty_replica(), restarted_replica());
    leader.lead_with(2, &[], &[FOLLOWER]);
    leader.write(2);
    let fetch = follower.run(FOLLOW_AFTER_LOSS).0.unwrap();
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(follower.bytes(), leader.bytes());
}

#[test]
fn a_log_that_differs_below_its_start_after_a_loss_needs_a_reset() {
    let (mut leader, mut follower) = (empty_replica(), empty_replica());
    follower.lead(1, &[]);
    follower.write(5);
    let (ticket, before) = (Ticket(9), None);
    follower.run(Input::DeleteRecords { ticket, before });
    leader.lead(2, &[]);
    let fetch = follower.run(FOLLOW_AFTER_LOSS).0.unwrap();
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(follower.replica.log_match(), LogMatch::MustCopyAgain);
}

#[test]
fn a_restart_after_a_loss_does_not_protect_the_records_below_the_start() {
    let (mut leader, mut follower) = (empty_replica(), restarted_replica());
    follower.lead(1, &[]);
    let (ticket, before) = (Ticket(9), None);
    follower.run(Input::DeleteRecords { ticket, before });
    follower.now.monotonic_ms += 1_000;
    follower.run(FOLLOW_AFTER_LOSS);
    let mut follower = Harness::open(follower.disk.clone(), config(Durability::Fsync));
    leader.lead(2, &[]);
    let fetch = follower.run(FOLLOW_AFTER_LOSS).0.unwrap();
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(follower.replica.log_match(), LogMatch::MustCopyAgain);
}

#[test]
fn an_unverified_leader_resigns_for_a_complete_follower_with_a_longer_log() {
    let (mut leader, mut follower) = (empty_replica(), empty_replica());
    follower.lead(1, &[FOLLOWER]);
    follower.write(3);
    leader.lead(2, &[FOLLOWER]);
    let (peer, fetch) = (FOLLOWER, follower.follow(2));
    assert!(
        leader
            .replica
            .unverified_leader()
            .unwrap()
            .is_behind_follower(&fetch)
    );
    leader.run(Input::FetchReceived {
        follower: peer,
        fetch,
    });
    assert_eq!(proposed_successor(&leader), Some(FOLLOWER));
}

#[test]
fn a_leader_that_has_resigned_does_not_resign_again_after_it_has_rejoined_the_isr() {
    for is_electable in [false, true] {
        let mut replica = restarted_replica();
        replica.lead(2, &[FOLLOWER]);
        replica.run(Input::Follow {
            epoch: LeaderEpoch(3),
            loss_epoch: LeaderEpoch(0),
            is_leaving: false,
            is_electable,
        });
        replica.lead(4, &[FOLLOWER]);
        assert_eq!(replica.replica.unverified_leader().is_some(), is_electable);
    }
}

#[test]
fn replacing_an_epoch_without_records_is_published() {
    let mut disk = restarted_replica().disk;
    for (epoch, is_published) in [(2, false), (3, true)] {
        let mut replica = Harness::open(disk, config(Durability::Fsync));
        replica.lead(epoch, &[]);
        let request = replica.request(batch_of(1, None));
        let mut outputs = replica.step([Input::Append(request)]);
        assert_eq!(
            outputs.iter().any(|it| matches!(it, Output::Publish)),
            is_published
        );
        outputs.retain(|it| matches!(it, Output::StartEpoch(_)));
        let Some(Output::StartEpoch(job)) = outputs.pop() else {
            panic!("the epoch has not started");
        };
        job.run().unwrap();
        disk = replica.disk;
    }
}

#[test]
fn an_empty_log_is_served_only_after_a_complete_follower_has_confirmed_it() {
    let mut leader = empty_replica();
    leader.lead(2, &[FOLLOWER]);
    assert_eq!(leader.replica.leader_epoch(), None);
    let (peer, fetch) = (FOLLOWER, empty_replica().follow(2));
    leader.run(Input::FetchReceived {
        follower: peer,
        fetch,
    });
    assert_eq!(leader.replica.leader_epoch(), Some(LeaderEpoch(2)));
}

#[test]
fn a_follower_drops_records_of_an_epoch_that_the_leader_does_not_know() {
    let (mut first, mut leader, mut stale) = (empty_replica(), empty_replica(), empty_replica());
    stale.lead(1, &[FOLLOWER]);
    stale.write(4);
    stale.write(2);
    first.lead(2, &[]);
    first.write(4);
    let (ticket, before) = (Ticket(9), None);
    first.run(Input::DeleteRecords { ticket, before });
    let fetch = leader.follow(2);
    catch_up(&mut first, &mut leader, fetch);
    leader.lead(3, &[]);
    // Pretend that offsets 0 to 3 are in the leader's tier, so that its log start is still 0.
    let mut diverged = fetch_response(&leader, stale.follow(3), 100).unwrap_err();
    diverged.log_start = Offset::ZERO;
    let fetch = stale.run(Input::Diverged(diverged)).0.unwrap();
    assert_eq!(stale.replica.log().local_start(), Offset::new(4));
    assert_eq!(fetch.divergence(leader.replica.log()), None);
}

#[test]
fn a_removed_replica_is_confirmed_only_by_a_leader_that_holds_its_records() {
    let leave = |epoch| Input::Follow {
        epoch: LeaderEpoch(epoch),
        loss_epoch: LeaderEpoch(0),
        is_leaving: true,
        is_electable: true,
    };
    let (mut empty, mut complete, mut removed) =
        (empty_replica(), restarted_replica(), restarted_replica());
    empty.lead(2, &[]);
    let fetch = removed.run(leave(2)).0.unwrap();
    assert_eq!(fetch.stored_end, Offset::ZERO);
    catch_up(&mut empty, &mut removed, fetch);
    assert!(matches!(
        removed.replica.log_match(),
        LogMatch::LeaderMissingRecords { .. }
    ));
    complete.lead(3, &[]);
    let fetch = removed.run(leave(3)).0.unwrap();
    catch_up(&mut complete, &mut removed, fetch);
    assert_eq!(removed.replica.log_match(), LogMatch::Confirmed);
}

#[test]
fn a_recorded_loss_does_not_truncate_a_removed_replica() {
    for (mut leader, expected) in [
        (empty_replica(), LogMatch::HoldsLostRecords),
        (restarted_replica(), LogMatch::Confirmed),
    ] {
        let mut removed = restarted_replica();
        leader.lead(2, &[]);
        let leave = Input::Follow {
            epoch: LeaderEpoch(2),
            loss_epoch: LeaderEpoch(2),
            is_leaving: true,
            is_electable: false,
        };
        let fetch = removed.run(leave).0.unwrap();
        catch_up(&mut leader, &mut removed, fetch);
        assert_eq!(removed.replica.log_match(), expected);
        assert_eq!(removed.replica.log().end(), Offset::new(5));
    }
}

#[test]
fn deleting_records_succeeds_when_the_isr_has_stored_the_new_start() {
    let (mut leader, mut follower) = (empty_replica(), empty_replica());
    leader.lead(1, &[FOLLOWER]);
    leader.write(5);
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    let (ticket, before) = (Ticket(9), None);
    assert_eq!(leader.run(Input::DeleteRecords { ticket, before }).1, []);
    let end = Offset::new(5);
    let fetch = Fetch {
        fetch_offset: end,
        last_epoch: Some(LeaderEpoch(1)),
        ..fetch
    };
    let responses = catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(responses, [(9, Ok(Outcome::StartMoved(end)))]);
    assert_eq!(follower.replica.log().durable_log_start(), end);
}

#[test]
fn a_follower_joins_the_isr_only_with_the_leaders_log_start() {
    let (mut leader, mut follower) = (empty_replica(), empty_replica());
    leader.lead(1, &[FOLLOWER]);
    leader.write(5);
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    leader.lead(2, &[]);
    let (ticket, before) = (Ticket(9), None);
    leader.run(Input::DeleteRecords { ticket, before });
    leader.lead_with(2, &[], &[FOLLOWER]);
    let fetch = follower.follow(2);
    assert_eq!(fetch.stored_end, leader.replica.log().end());
    leader.run(Input::FetchReceived {
        follower: FOLLOWER,
        fetch,
    });
    leader.run(Input::Tick);
    assert_eq!(leader.proposed, None);
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(leader.proposed.unwrap().in_sync, [FOLLOWER]);
}

#[test]
fn a_follower_that_missed_a_deletion_does_not_rejoin_on_its_earlier_progress() {
    let (mut leader, mut follower) = (empty_replica(), empty_replica());
    leader.lead(1, &[FOLLOWER]);
    leader.write(5);
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    leader.lead_with(1, &[], &[FOLLOWER]);
    let (ticket, before) = (Ticket(9), None);
    let responses = leader.run(Input::DeleteRecords { ticket, before }).1;
    assert_eq!(responses, [(9, Ok(Outcome::StartMoved(Offset::new(5))))]);
    leader.run(Input::Tick);
    assert_eq!(leader.proposed, None);
}

/// Lets a follower whose log starts at 3 rejoin after a loss. Returns its last fetch and the outcome.
fn rejoin_after_loss(starts_at_snapshot: bool, leader_start: u64) -> (Fetch, LogMatch) {
    let config = ReplicaConfig {
        starts_at_snapshot,
        ..config(Durability::Fsync)
    };
    let open = |start| {
        let mut replica = Harness::open(Arc::new(SimDisk::new(8)), config.clone());
        replica.lead(1, &[]);
        replica.write(3);
        replica.write(1);
        let ticket = Ticket(9);
        let before = Some(Offset::new(start));
        replica.run(Input::DeleteRecords { ticket, before });
        replica
    };
    let mut elected = open(leader_start);
    let mut follower = open(3);
    follower.write(2);
    elected.lead(2, &[]);
    let follow = Input::Follow {
        epoch: LeaderEpoch(2),
        loss_epoch: LeaderEpoch(2),
        is_leaving: false,
        is_electable: false,
    };
    let diverged = fetch_response(&elected, follower.run(follow).0.unwrap(), 100).unwrap_err();
    let fetch = follower.run(Input::Diverged(diverged)).0.unwrap();
    let records = fetch_response(&elected, fetch, 100).unwrap();
    let next = follower.run(Input::Replicate(records)).0;
    (next.unwrap_or(fetch), follower.replica.log_match())
}

#[test]
fn a_log_that_starts_at_a_lost_snapshot_is_copied_again_before_it_counts() {
    // The follower's log starts at a snapshot at offset 3. Even if the leader's log starts there
    // too, the follower cannot tell whether the two snapshots are equal.
    for leader_start in [0, 3] {
        let (fetch, log_match) = rejoin_after_loss(true, leader_start);
        assert_eq!(log_match, LogMatch::MustCopyAgain);
        assert!(fetch.is_leaving && fetch.stored_end == Offset::ZERO);
    }
}

#[test]
fn a_loss_keeps_a_log_with_deleted_records() {
    let (fetch, log_match) = rejoin_after_loss(false, 0);
    assert_eq!(log_match, LogMatch::Confirmed);
    assert!(!fetch.is_leaving && fetch.stored_end == Offset::new(4));
}
