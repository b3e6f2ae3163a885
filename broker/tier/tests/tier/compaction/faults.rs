//! Failures at each step of a pass. The leader checks the tier after every commit and collection.

use std::collections::BTreeSet;

use headwater_log::planted::{self, Bug};
use headwater_tier::{Action, Store as _};

use super::leader::{DELETE_RETENTION_MS, Leader};
use super::store::Faults;
use super::{COMPACTED, ERASED, SEGMENTS, leader_with, next_step};
use crate::fixture::{KEY, block_on};
use crate::gc::GRACE_MS;

/// Runs until the tombstones are erased, and asserts that only live objects and records remain.
#[track_caller]
fn assert_converges(leader: &mut Leader, case: &str) {
    leader.run_for(DELETE_RETENTION_MS + 8 * GRACE_MS);
    assert_eq!(leader.letters(), ERASED, "{case}");
    assert_eq!(leader.garbage(), BTreeSet::new(), "{case}");
    assert_eq!(leader.status().error, None, "{case}");
    assert!(leader.budget.try_acquire().is_some(), "{case}");
}

/// Fails each store request of a pass in turn. Returns the number of requests.
fn fail_each_request(is_applied: bool, crashes: bool) -> u64 {
    let has_failed = |leader: &Leader| leader.store.faults.lock().unwrap().has_failed;
    let fails = |request: &u64| {
        let mut leader = leader_with(SEGMENTS);
        *leader.store.faults.lock().unwrap() = Faults {
            failing_request: Some(*request),
            is_applied,
            ..Faults::default()
        };
        while !has_failed(&leader) {
            if !leader.step() {
                return false;
            }
        }
        if crashes {
            leader.crash();
        }
        assert_converges(&mut leader, &format!("request {request}"));
        true
    };
    (1..).take_while(fails).count() as u64
}

#[test]
fn a_pass_survives_the_failure_of_any_request() {
    assert!(fail_each_request(false, false) > 50);
}

#[test]
fn a_pass_survives_the_loss_of_any_response() {
    assert!(fail_each_request(true, false) > 50);
}

#[test]
fn a_crash_after_any_request_loses_nothing() {
    assert!(fail_each_request(true, true) > 50);
}

#[test]
fn an_abandoned_commit_may_take_effect_at_any_later_time_or_never() {
    for (earlier_commits, delay) in (0..4).flat_map(|at| (0..12).map(move |delay| (at, delay))) {
        let mut leader = leader_with(SEGMENTS);
        let mut commits = 0;
        let abandoned = loop {
            match leader.step_without_commit() {
                (Some(proposal), _) if commits == earlier_commits => break proposal,
                (Some(proposal), _) => {
                    leader.commit(proposal);
                    commits += 1;
                }
                (None, has_work) => assert!(has_work),
            }
        };
        leader
            .planner
            .on_commit_result(Some("timeout"), leader.now(), 0);
        let mut proposal = None;
        for _ in 0..delay {
            if let Some(proposal) = proposal.take() {
                leader.commit(proposal);
            }
            leader.fixture.store.wait(GRACE_MS / 2 + 1);
            proposal = leader.step_without_commit().0;
        }
        leader.apply(abandoned);
        if let Some(proposal) = proposal {
            leader.commit(proposal);
        }
        assert_converges(
            &mut leader,
            &format!("commit {earlier_commits}, delay {delay}"),
        );
    }
}

#[test]
fn objects_of_a_slow_step_or_commit_are_not_garbage() {
    let mut leader = leader_with(SEGMENTS);
    let job = next_step(&mut leader, 1);
    let output = leader.run_step(&job);
    drop(job);
    leader.run_for(2 * GRACE_MS);
    let now = leader.now();
    leader.planner.compactor().on_step_finished(output, now, 0);
    leader.fixture.store.wait(leader.policy.gc_interval_ms);
    let mut actions = leader.plan();
    actions.reverse();
    assert!(matches!(
        actions[..],
        [Action::CollectGarbage(_), Action::WriteManifest(_)]
    ));
    let proposals = actions.into_iter().filter_map(|it| leader.execute(it));
    let proposal = proposals.last().unwrap();
    leader.commit(proposal);
    assert_converges(&mut leader, "after the collection");
}

#[test]
fn an_uncommitted_manifest_stays_restorable_until_a_newer_one_is_committed() {
    let mut leader = leader_with(SEGMENTS);
    let before = leader.letters();
    while leader.step_without_commit().0.is_none() {}
    leader.crash();
    leader.policy.compaction = None;
    leader.run_for(6 * GRACE_MS);
    assert_eq!(leader.letters(), before);
    assert_eq!(leader.garbage(), BTreeSet::new());
}

#[test]
fn a_missing_object_is_reported_and_the_pass_succeeds_once_it_is_back() {
    let mut leader = leader_with(SEGMENTS);
    let (object, before) = (leader.entries()[4].object_key(KEY), leader.head());
    let bytes = leader.fixture.store.get(&object).unwrap();
    leader.fixture.store.damage(&object, None);
    for _ in 0..4 {
        leader.settle();
        leader.fixture.store.wait(2_000);
    }
    let error = leader.status().error.unwrap();
    assert!(error.contains(&format!("{object} is missing")), "{error}");
    assert!(leader.budget.try_acquire().is_some());
    assert_eq!(leader.head(), before);
    block_on(leader.fixture.store.put_if_absent(&object, bytes)).unwrap();
    leader.run_for(11 * GRACE_MS);
    assert_eq!(leader.letters(), COMPACTED);
    assert_eq!(leader.status().error, None);
}

#[test]
fn the_tests_catch_the_planted_bugs() {
    let cases: [(Bug, fn()); 3] = [
        (
            Bug::SweepForgetsCompacted,
            objects_of_a_slow_step_or_commit_are_not_garbage,
        ),
        (
            Bug::TierPassSkipsStep,
            an_abandoned_commit_may_take_effect_at_any_later_time_or_never,
        ),
        (
            Bug::TierFillerOverlaps,
            super::an_entry_may_start_inside_another_replicas_filler,
        ),
    ];
    for (bug, test) in cases {
        planted::plant(Some(bug));
        assert!(std::panic::catch_unwind(test).is_err(), "{bug:?}");
    }
}
