//! Sync requests, full disks and I/O errors.

use headwater_log::sim::{Fault, SimOp};

use super::commit_mark::persisted_mark;
use super::follower::{FOLLOWER, catch_up, empty_replica, fetch_response};
use super::support::{delete_before, fetch_at, follow_after_loss, leader_with, needs_sync};
use super::*;
use crate::limits::COMMIT_MARK_INTERVAL_MS;

fn has_failed(outputs: &[Output]) -> bool {
    outputs
        .iter()
        .any(|it| matches!(it, Output::StorageFailed(_)))
}

/// A follower with three records, and a response with the next two.
fn follower_with_response() -> (Harness, FetchedRecords) {
    let (leader, mut follower) = (leader_with(&[FOLLOWER], &[3, 2]), empty_replica());
    let response = |end| fetch_response(&leader, fetch_at(1, end), 1).unwrap();
    follower.follow(1);
    follower.run(Input::Replicate(response(0)));
    (follower, response(3))
}

#[test]
fn an_append_requests_a_sync_whatever_its_acks() {
    for acks in [Acks::None, Acks::Leader, Acks::All] {
        let mut leader = leader_with(&[], &[1]);
        let request = leader.request(batch_of(1, None));
        let outputs = leader.step([Input::Append(Append { acks, ..request })]);
        assert!(needs_sync(&outputs), "{acks:?}");
    }
}

#[test]
fn the_background_sync_follows_a_sync_that_a_truncation_has_made_stale() {
    let mut follower = Harness::open(Arc::new(SimDisk::new(8)), config(Durability::Replicated));
    follower.lead(1, &[FOLLOWER]);
    follower.write(2);
    follower.write(3);
    let job = follower.replica.take_sync_job().unwrap();
    let mut leader = leader_with(&[], &[2]);
    leader.lead(2, &[]);
    let fetch = follower.follow(2);
    catch_up(&mut leader, &mut follower, fetch);
    job.run().unwrap();
    follower.run(Input::Synced(job.end));
    assert!(needs_sync(&follower.tick_after(60_000)));
}

#[test]
fn a_new_leader_syncs_its_initial_log_to_serve_reads() {
    let (mut replica, records) = follower_with_response();
    replica.step([Input::Replicate(records)]);
    replica.lead(2, &[]);
    assert_eq!(replica.replica.leader_epoch(), Some(LeaderEpoch(2)));
}

#[test]
fn only_one_sync_runs_at_a_time() {
    let mut leader = Harness::new(Durability::Fsync);
    leader.append_with(Acks::All);
    assert!(leader.replica.take_sync_job().is_some());
    leader.append_with(Acks::All);
    assert!(leader.replica.take_sync_job().is_none());
}

#[test]
fn a_synced_log_requests_no_further_sync() {
    let mut leader = Harness::new(Durability::Replicated);
    leader.write(1);
    let job = leader.replica.take_sync_job().unwrap();
    job.run().unwrap();
    assert!(!needs_sync(&leader.step([Input::Synced(job.end)])));
    let interval_ms = config(Durability::Replicated).background_sync_ms;
    assert!(!needs_sync(&leader.tick_after(interval_ms)));
}

#[test]
fn deleting_unsynced_records_requests_a_sync() {
    let mut leader = Harness::new(Durability::Replicated);
    leader.write(5);
    assert!(needs_sync(&leader.step([delete_before(3)])));
}

#[test]
fn a_deposed_leader_abandons_a_deletion_that_waits_for_a_sync() {
    let mut leader = Harness::new(Durability::Replicated);
    leader.write(5);
    leader.step([delete_before(3), follow_after_loss(2, 0)]);
    leader.sync();
    assert_eq!(leader.replica.log().log_start(), Offset::ZERO);
}

#[test]
fn a_leader_recovers_from_a_full_disk_but_not_from_a_write_error() {
    let mut leader = leader_with(&[], &[1]);
    leader.disk.inject(Fault::once(SimOp::Write).disk_full());
    assert_eq!(leader.write(1), [(2, Err(Rejection::StorageFull))]);
    assert_eq!(appended_range(&leader.write(1)[0].1), (1, 1, false));
    leader.disk.inject(Fault::once(SimOp::Write));
    let request = leader.request(batch_of(1, None));
    let outputs = leader.step([Input::Append(request)]);
    assert!(has_failed(&outputs));
    assert_eq!(responses(outputs), [(4, Err(Rejection::StorageFailed))]);
}

#[test]
fn a_follower_resumes_once_its_disk_has_space() {
    let (mut follower, records) = follower_with_response();
    follower.storage_full = true;
    follower.run(Input::Replicate(records.clone()));
    follower.storage_full = false;
    follower.disk.inject(Fault::once(SimOp::Write).disk_full());
    follower.run(Input::Replicate(records.clone()));
    assert_eq!(follower.end(), 3);
    follower.run(Input::Replicate(records));
    assert_eq!(follower.end(), 5);
}

#[test]
fn a_follower_stops_after_a_write_error() {
    let (mut follower, records) = follower_with_response();
    follower.disk.inject(Fault::once(SimOp::Write));
    let outputs = follower.step([Input::Replicate(records.clone())]);
    assert!(has_failed(&outputs));
    assert!(follower.step([Input::Replicate(records)]).is_empty());
}

#[test]
fn the_commit_mark_is_written_again_after_a_full_disk() {
    let mut leader = leader_with(&[], &[3, 2]);
    let fault = leader.disk.inject(Fault::once(SimOp::Write).disk_full());
    assert!(!has_failed(&leader.tick_after(COMMIT_MARK_INTERVAL_MS)));
    assert_eq!(leader.disk.trigger_count(fault), 1);
    assert!(leader.replica.needs_tick());
    leader.tick_after(COMMIT_MARK_INTERVAL_MS);
    assert_eq!(persisted_mark(&leader), 5);
}

#[test]
fn a_failed_write_of_the_commit_mark_is_a_storage_failure() {
    let mut leader = leader_with(&[], &[3, 2]);
    leader.disk.inject(Fault::once(SimOp::Write));
    assert!(has_failed(&leader.tick_after(COMMIT_MARK_INTERVAL_MS)));
}

#[test]
fn a_failed_segment_roll_is_a_storage_failure() {
    let mut leader = leader_with(&[], &[3]);
    leader.disk.inject(Fault::once(SimOp::Open));
    let segment_ms = config(Durability::Fsync).log.segment_ms;
    assert!(has_failed(&leader.tick_after(segment_ms)));
}
