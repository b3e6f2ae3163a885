//! Compaction, and snapshots for followers that lag or have diverged.

use super::outcomes::diverge;
use super::script::Script;
use super::*;
use crate::limits::{QUORUM_HEARTBEAT_MS, QUORUM_INSTALL_MS};

fn is_snapshot(body: &Body) -> bool {
    matches!(body, Body::InstallSnapshot(_))
}

/// Sends broker 1's snapshot to a follower.
fn install_snapshot(script: &mut Script, follower: u32) {
    let leader = script.broker(1);
    let snapshot = leader.log.snapshot(leader.applied_index, &leader.image);
    script.inject(1, follower, 1, Body::InstallSnapshot(snapshot.unwrap()));
}

#[test]
fn a_follower_accepts_an_append_that_starts_before_its_snapshot() {
    let mut script = Script::stable(3);
    let prev_log = script.last(1);
    let compacted = script.write(1);
    script.settle(&[1, 2, 3]);
    script.compact(2);
    assert_eq!(script.broker(2).log.start(), compacted);

    let new = script.write(1);
    let append = Body::Append {
        prev_log,
        entries: script.broker(1).log.entries_after(prev_log.index).to_vec(),
        commit_index: compacted.index,
    };
    script.inject(1, 2, 1, append);
    assert_eq!(script.last(2), new);
}

#[test]
fn a_log_without_applied_entries_is_not_compacted() {
    let mut script = Script::stable(3);
    script.compact(1);
    script.write(1);
    let call_count = script.disk(1).call_count();
    script.compact(1);
    assert_eq!(script.disk(1).call_count(), call_count);
}

#[test]
fn a_follower_that_has_the_entries_of_a_snapshot_applies_them_instead() {
    let mut script = Script::stable(3);
    let start = script.broker(2).log.start();
    let entry = script.write(1);
    script.deliver_until(&[1, 2], |it| it.broker(1).applied_index == entry.index);
    assert!(script.broker(2).applied_index < entry.index);

    install_snapshot(&mut script, 2);
    script.assert_converged(&[1, 2]);
    assert_eq!(script.broker(2).log.start(), start);
}

#[test]
fn a_lost_snapshot_is_resent_after_the_install_timeout() {
    let all = [1, 2, 3];
    let mut script = Script::stable(3);
    let entry = script.write(1);
    script.deliver(&[1, 2]);
    script.compact(1);
    script.advance(1, QUORUM_HEARTBEAT_MS);
    script.deliver_until(&all, |it| {
        it.in_flight.iter().any(|it| is_snapshot(&it.message.body))
    });
    script.in_flight.clear();

    script.run(&all, QUORUM_INSTALL_MS - QUORUM_HEARTBEAT_MS);
    assert!(script.last(3) < entry);
    script.run(&all, QUORUM_HEARTBEAT_MS);
    script.assert_converged(&all);
}

#[test]
fn a_snapshot_request_is_served_only_in_the_current_term_and_once_per_install_timeout() {
    let mut script = Script::stable(3);
    let is_served = |script: &mut Script, term| {
        let responses = script.inject(3, 1, term, Body::RequestSnapshot);
        responses.iter().any(is_snapshot)
    };
    assert!(!is_served(&mut script, 0));
    assert!(is_served(&mut script, 1));
    assert!(!is_served(&mut script, 1));
    script.run(&[1, 2, 3], QUORUM_INSTALL_MS);
    assert!(is_served(&mut script, 1));
}

#[test]
fn the_repair_of_a_diverged_follower_replaces_its_log_up_to_the_snapshot() {
    let mut script = Script::stable(3);
    diverge(script.broker_mut(3));
    let mismatch = script.write(1);
    script.deliver_until(&[1, 3], |it| it.broker(3).image.is_diverged());
    let later = script.write(1);
    script.deliver_until(&[1, 3], |it| it.last(3) == later);

    script.in_flight.clear();
    install_snapshot(&mut script, 3);
    script.restart(3);
    assert_eq!(script.broker(3).log.start(), mismatch);
    assert_eq!(script.last(3), later);
}

#[test]
fn a_diverged_leader_steps_down_and_does_not_campaign() {
    let mut script = Script::stable(3);
    script.write(1);
    diverge(script.broker_mut(1));
    script.deliver(&[1, 2, 3]);
    assert!(script.broker(1).image.is_diverged());
    assert!(!script.is_leader(1));
    script.assert_does_not_campaign(1);
}
