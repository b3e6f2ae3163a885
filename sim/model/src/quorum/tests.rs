//! The small searches, and proof that the searches find planted bugs.

use super::*;
use crate::quorum::scenarios::elections;

fn scenario(name: &str) -> &'static Scenario {
    SCENARIOS.iter().find(|it| it.name == name).unwrap()
}

fn assert_holds(names: &[&str]) {
    for scenario in names.iter().copied().map(scenario) {
        let report = search(scenario, scenario.small, None);
        assert!(report.is_ok(), "{}: {report}", scenario.name);
    }
}

fn assert_found(bug: Bug, name: &str, bounds: Option<Bounds>, invariant: Invariant) {
    let scenario = scenario(name);
    let report = search(scenario, bounds.unwrap_or(scenario.small), Some(bug));
    assert!(report.violates(invariant.name()), "{report}");
}

#[test]
fn elections_and_transfers_are_safe() {
    assert_holds(&["election", "transfer"]);
}

#[test]
fn replication_is_safe() {
    assert_holds(&["replication", "overwrite", "batches"]);
}

#[test]
fn snapshots_are_safe() {
    assert_holds(&["snapshot"]);
}

#[test]
fn voter_changes_are_safe() {
    assert_holds(&["growth", "replacement", "follower-leaves", "leader-leaves"]);
}

#[test]
fn rejoining_is_safe() {
    assert_holds(&["rejoin"]);
}

#[test]
fn a_vote_that_is_not_synced_is_found() {
    assert_found(
        Bug::VoteUnwritten,
        "election",
        None,
        Invariant::ElectionSafety,
    );
}

#[test]
fn a_vote_that_ignores_the_last_term_is_found() {
    let (bug, bounds) = (Bug::VoteComparesLength, elections(1, &[1]));
    assert_found(bug, "snapshot", Some(bounds), Invariant::LeaderCompleteness);
}

#[test]
fn a_commit_of_an_earlier_term_is_found() {
    let (bug, bounds) = (Bug::CommitsEarlierTerm, elections(2, &[1, 3]));
    assert_found(
        bug,
        "overwrite",
        Some(bounds),
        Invariant::LeaderCompleteness,
    );
}

#[test]
fn a_change_without_joint_consensus_is_found() {
    let bug = Bug::OutgoingVotersIgnored;
    assert_found(bug, "follower-leaves", None, Invariant::LeaderCompleteness);
}

#[test]
fn a_removed_voter_that_does_not_campaign_is_found() {
    let bug = Bug::RemovedVoterDoesNotCampaign;
    assert_found(bug, "leader-leaves", None, Invariant::Electability);
}
