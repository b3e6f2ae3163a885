//! Tests the expiry of offsets in a topic to which no member of a classic group subscribes.

use super::*;
use crate::group::testing::offset;
use crate::group::tests::abandoned::{is_kept_for, with_two_offsets};

#[test]
fn a_commit_restarts_the_retention_of_an_abandoned_topic() {
    let mut harness = with_two_offsets();
    let [leader, _] = harness.stable_pair();
    assert!(is_kept_for(&mut harness, 6));
    let commit = classic::Request::Commit {
        caller: caller(&leader),
        offsets: vec![(partition(2, 0), offset(2))],
    };
    harness.request_classic(commit).unwrap();
    assert!(is_kept_for(&mut harness, 6));
    assert!(!is_kept_for(&mut harness, 2));
}

#[test]
fn a_topic_is_not_abandoned_while_a_subscription_names_it_or_is_unknown() {
    for topics in [vec![name("old")], Vec::new()] {
        let mut harness = with_two_offsets();
        let subscription = Subscription::from_topics(topics).unwrap();
        harness.stable_pair_of(
            join("a"),
            JoinRequest {
                subscription,
                ..join("b")
            },
        );
        assert!(is_kept_for(&mut harness, 8));
    }
}
