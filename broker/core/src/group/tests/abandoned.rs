//! Tests the expiry of offsets in a topic that a group's members no longer consume.

use crate::group::testing::{Consumer, join, offset, partition};
use crate::group::*;
use crate::groups_topic::GroupConfig;
use crate::groups_topic::testing::Harness;

const GROUP: &str = "billing";

/// Returns an empty group with an offset in the topics `orders` and `old`.
pub(super) fn with_two_offsets() -> Harness {
    let config = GroupConfig {
        rewrite_threshold_bytes: 0,
        ..GroupConfig::default()
    };
    let mut harness = Harness::with_config(&[("orders", 10), ("old", 1)], config);
    harness.verify_rewrites = true;
    let commit = Request::Commit {
        caller: None,
        offsets: vec![(partition(1, 0), offset(1)), (partition(2, 0), offset(1))],
        condition: CommitCondition::Always,
    };
    harness.request(GROUP, commit).unwrap();
    harness
}

/// Advances the clock by `days`, and returns whether the topic `old` still has its offset. The
/// members do not expire, because the coordinator treats each jump of the clock as a stall and
/// restarts their sessions.
pub(super) fn is_kept_for(harness: &mut Harness, days: u64) -> bool {
    (0..24 * days).for_each(|_| harness.advance(3_600_000));
    let Ok(Response::Group(group)) = harness.request(GROUP, Request::Describe) else {
        panic!("the group has expired")
    };
    assert!(!group.members.is_empty());
    assert_eq!(group.offsets[0].0, partition(1, 0));
    group.offsets.len() == 2
}

#[test]
fn an_abandoned_topic_expires_after_a_week_across_rewrites_and_coordinators() {
    let mut harness = with_two_offsets();
    let member = Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
    assert!(is_kept_for(&mut harness, 6));
    let end = harness.log_end();
    while harness.log_start < end {
        member.commit(&mut harness, partition(1, 0), 1).unwrap();
    }
    harness.restart();
    assert!(!is_kept_for(&mut harness, 2));
}

#[test]
fn a_subscription_between_two_checks_restarts_the_retention() {
    let mut harness = with_two_offsets();
    Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
    assert!(is_kept_for(&mut harness, 6));
    let brief = Consumer::join(&mut harness, GROUP, join("b", &["old"]));
    harness
        .request(GROUP, Request::Leave(brief.caller))
        .unwrap();
    assert!(is_kept_for(&mut harness, 6));
    assert!(!is_kept_for(&mut harness, 2));
}

#[test]
fn a_suspect_clock_a_pause_of_cleanup_and_a_low_feature_level_each_prevent_the_expiry() {
    for cause in 0..4 {
        let mut harness = with_two_offsets();
        let mut topology = Topology::clone(&harness.topology);
        harness.context.wall_clock_suspect = cause == 1;
        topology.is_cleanup_paused = cause == 2;
        topology.is_below_recovery_level = cause == 3;
        harness.set_topology(topology);
        Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
        assert_eq!(is_kept_for(&mut harness, 8), cause != 0, "{cause}");
    }
}
