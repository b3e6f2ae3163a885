//! Every scenario holds within its small bounds, and fails with a planted bug.

use headwater_log::planted::Bug;

use super::properties::{AGREEMENT, COMPLETENESS, DELETION, LASTING_DELETION, NO_REUSE};
use super::recovery::RECOVERY;
use super::scenarios::{self, Constructor};
use super::search;
use crate::Size;

fn assert_found(scenario: Constructor, bug: Bug, property: &str) {
    let report = search(scenario(Size::Small), Some(bug));
    assert!(report.violates(property), "{bug:?}: {report}");
}

#[test]
fn every_scenario_holds_within_its_small_bounds() {
    for (name, scenario) in scenarios::ALL {
        let report = search(scenario(Size::Small), None);
        assert!(report.is_ok(), "{name}: {report}");
    }
}

#[test]
fn a_high_watermark_that_ignores_followers_is_found() {
    assert_found(scenarios::failover, Bug::HighWatermarkAhead, COMPLETENESS);
}

#[test]
fn an_ignored_divergence_is_found() {
    assert_found(scenarios::failover, Bug::DivergenceIgnored, AGREEMENT);
}

#[test]
fn a_follower_that_joins_too_early_is_found() {
    assert_found(scenarios::isr_change, Bug::JoinsBehind, COMPLETENESS);
}

#[test]
fn a_replica_that_stays_eligible_during_commits_is_found() {
    assert_found(
        scenarios::eligible,
        Bug::EligibleOutlivesCommits,
        COMPLETENESS,
    );
    assert_found(
        scenarios::min_in_sync_change,
        Bug::EligibleOutlivesCommits,
        COMPLETENESS,
    );
}

#[test]
fn an_eligible_replica_that_lost_writes_is_found() {
    assert_found(
        scenarios::power_loss_with_replicated,
        Bug::LostWritesStayEligible,
        COMPLETENESS,
    );
}

#[test]
fn a_stale_fetch_after_a_move_is_found() {
    assert_found(scenarios::move_back, Bug::StaleFetchAfterMove, COMPLETENESS);
}

#[test]
fn a_stale_fetch_after_a_repair_is_found() {
    assert_found(scenarios::repair, Bug::RepairKeepsEpoch, COMPLETENESS);
}

#[test]
fn a_deletion_on_the_leader_only_is_found() {
    assert_found(
        scenarios::delete_records,
        Bug::DeleteRecordsOnLeaderOnly,
        DELETION,
    );
}

#[test]
fn a_kept_log_of_an_unknown_epoch_is_found() {
    assert_found(scenarios::tier, Bug::UnknownEpochKeepsLog, AGREEMENT);
}

#[test]
fn an_ignored_truncation_below_the_start_is_found() {
    assert_found(
        scenarios::unclean,
        Bug::TruncationBelowStartIgnored,
        RECOVERY,
    );
}

#[test]
fn an_append_beyond_the_limit_is_found() {
    assert_found(
        scenarios::unclean_with_conflict,
        Bug::OffsetLimitIgnored,
        NO_REUSE,
    );
}

#[test]
fn a_conflicting_log_that_leads_is_found() {
    assert_found(
        scenarios::unclean_with_conflict,
        Bug::ConflictingLogLeads,
        NO_REUSE,
    );
}

#[test]
fn a_loss_without_a_gap_is_found() {
    assert_found(scenarios::only_replica, Bug::LossLeavesNoGap, NO_REUSE);
}

#[test]
fn an_unrecorded_deletion_is_found() {
    assert_found(
        scenarios::unclean,
        Bug::DeletionUnrecorded,
        LASTING_DELETION,
    );
}
