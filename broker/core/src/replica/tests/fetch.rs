//! A follower's handling of fetch responses: duplicates, gaps, divergence and its own removal.

use super::follower::{FOLLOWER, catch_up, empty_replica, fetch_response};
use super::support::{at, delete_before, fetch_at, leader_with};
use super::*;

/// The response to an empty follower, with the leader's whole log.
fn whole_log(leader: &Harness, epoch: u32) -> FetchedRecords {
    fetch_response(leader, fetch_at(epoch, 0), 1 << 20).unwrap()
}

fn follower_of(leader: &mut Harness) -> Harness {
    let mut follower = empty_replica();
    let fetch = follower.follow(1);
    catch_up(leader, &mut follower, fetch);
    follower
}

/// A leader whose log starts at offset 3, in a new segment, and ends at 6.
fn leader_without_its_first_segment() -> Harness {
    let mut leader = leader_with(&[], &[3]);
    leader.now.monotonic_ms += config(Durability::Fsync).log.segment_ms;
    leader.write(3);
    leader.run(delete_before(3));
    leader
}

fn follow(is_leaving: bool) -> Input {
    Input::Follow {
        epoch: LeaderEpoch(1),
        loss_epoch: LeaderEpoch(0),
        is_leaving,
        is_electable: true,
    }
}

#[test]
fn a_follower_skips_the_batches_that_it_already_has() {
    let mut leader = leader_with(&[], &[3]);
    let mut follower = follower_of(&mut leader);
    leader.write(2);
    follower.run(Input::Replicate(whole_log(&leader, 1)));
    assert_eq!(follower.bytes(), leader.bytes());
}

#[test]
fn a_follower_appends_no_batch_after_a_gap() {
    let (leader, mut follower) = (leader_with(&[], &[3, 2]), empty_replica());
    follower.follow(1);
    let records = fetch_response(&leader, fetch_at(1, 3), 100).unwrap();
    follower.run(Input::Replicate(records));
    assert_eq!(follower.end(), 0);
}

#[test]
fn a_follower_ignores_records_from_a_deposed_leader() {
    let (deposed, mut follower) = (leader_with(&[], &[3]), empty_replica());
    follower.follow(2);
    follower.run(Input::Replicate(whole_log(&deposed, 1)));
    assert_eq!(follower.end(), 0);
}

#[test]
fn a_follower_stores_append_times_by_the_leaders_clock() {
    let mut leader = leader_with(&[], &[]);
    leader.now.wall_ms += 3_600_000;
    leader.write(3);
    let follower = follower_of(&mut leader);
    let append_ms = |harness: &Harness| harness.replica.view().latest_append_ms(at(3)).unwrap();
    assert_eq!(append_ms(&follower), append_ms(&leader));
}

#[test]
fn a_follower_ignores_responses_while_a_truncation_is_pending() {
    let (mut leader, mut follower) = (empty_replica(), leader_with(&[FOLLOWER], &[3]));
    leader.lead(2, &[]);
    leader.write(3);
    leader.write(2);
    let diverged = fetch_response(&leader, follower.follow(2), 100).unwrap_err();
    follower.step([Input::Diverged(diverged.clone())]);
    let late = [
        Input::Diverged(diverged),
        Input::Replicate(whole_log(&leader, 2)),
    ];
    assert!(follower.step(late).is_empty());
}

#[test]
fn a_follower_that_lacks_the_leaders_epoch_truncates_one_epoch_at_a_time() {
    let mut follower = leader_with(&[FOLLOWER], &[2, 3]);
    follower.lead(3, &[FOLLOWER]);
    follower.write(2);
    let mut leader = leader_with(&[], &[2]);
    leader.lead(2, &[]);
    leader.write(1);
    leader.lead(4, &[]);
    let mut fetch = follower.follow(4);
    for end in [5, 2] {
        let diverged = fetch_response(&leader, fetch, 100).unwrap_err();
        fetch = follower.run(Input::Diverged(diverged)).0.unwrap();
        assert_eq!(fetch.fetch_offset, at(end));
    }
    assert_eq!(fetch.divergence(leader.replica.log()), None);
}

#[test]
fn a_log_that_ends_at_the_leaders_first_segment_does_not_diverge() {
    let leader = leader_without_its_first_segment();
    let log = leader.replica.log();
    assert_eq!(fetch_at(1, 3).divergence(log), None);
    assert_eq!(fetch_at(1, 2).divergence(log).unwrap().end, at(3));
}

#[test]
fn an_unknown_epoch_diverges_unless_the_follower_is_of_an_older_version() {
    let mut leader = empty_replica();
    leader.lead(2, &[]);
    leader.write(3);
    let fetch = Fetch {
        last_epoch: Some(LeaderEpoch(1)),
        ..fetch_at(2, 0)
    };
    let diverges = |log_start| {
        let fetch = Fetch { log_start, ..fetch };
        fetch.divergence(leader.replica.log()).is_some()
    };
    assert_eq!([Some(at(0)), None].map(diverges), [true, false]);
}

#[test]
fn a_removal_within_a_leader_epoch_needs_a_new_confirmation() {
    let mut follower = follower_of(&mut leader_with(&[], &[3]));
    follower.run(follow(false));
    assert_eq!(follower.replica.log_match(), LogMatch::Confirmed);
    assert!(follower.run(follow(true)).0.unwrap().is_leaving);
    assert_eq!(follower.replica.log_match(), LogMatch::Unknown);
}

#[test]
fn a_removed_replica_behind_the_leaders_first_segment_is_confirmed_without_a_reset() {
    let (mut leader, mut removed) = (leader_without_its_first_segment(), empty_replica());
    let fetch = removed.run(follow(true)).0.unwrap();
    catch_up(&mut leader, &mut removed, fetch);
    assert_eq!(removed.replica.log_match(), LogMatch::Confirmed);
    assert_eq!(removed.end(), 0);
}

#[test]
fn a_follower_is_verified_once_it_reaches_a_known_high_watermark() {
    let records = whole_log(&leader_with(&[], &[3]), 1);
    let is_verified = |high_watermark| {
        let mut replica = empty_replica();
        replica.follow(1);
        replica.run(Input::Replicate(FetchedRecords {
            high_watermark: at(high_watermark),
            ..records.clone()
        }));
        replica.lead(2, &[FOLLOWER]);
        replica.replica.unverified_leader().is_none()
    };
    assert_eq!([0, 3, 5].map(is_verified), [false, true, false]);
}

#[test]
fn a_follower_that_copies_hours_of_records_at_once_knows_when_each_was_appended() {
    let mut leader = leader_with(&[], &[]);
    let mut appended = Vec::new();
    for _ in 0..3 {
        leader.now.wall_ms += 3_600_000;
        leader.write(2);
        appended.push(Some(leader.now.wall_ms));
    }
    let mut follower = empty_replica();
    follower.follow(1);
    follower.run(Input::Replicate(whole_log(&leader, 1)));
    follower.now.wall_ms = leader.now.wall_ms + 3_600_000;
    follower.lead(2, &[]);
    follower.write(2);
    appended.push(Some(follower.now.wall_ms));
    let view = follower.replica.view();
    assert_eq!(
        appended,
        [1, 3, 5, 7].map(|offset| view.append_time_ms(at(offset)))
    );
}
