//! The choice of voters, configurations in the log, and removed brokers.

use super::script::Script;
use super::*;
use crate::metadata::CreateTopic;
use crate::metadata::testing::create;

fn joint() -> (Vec<u32>, Vec<u32>) {
    (vec![2, 3, 4], vec![1, 2, 3])
}

/// Returns a cluster whose leader has just appended the [`joint`] configuration.
fn replacing_the_leader() -> Script {
    let mut script = Script::stable(4);
    script.decommission_leader();
    script.deliver_until(&[1, 2, 3, 4], |it| it.voters(1) == joint());
    script
}

#[test]
fn a_truncated_configuration_no_longer_applies() {
    let mut script = replacing_the_leader();
    script.deliver(&[1, 4]);
    assert_eq!(script.voters(4), joint());

    assert!(script.campaign(&[2, 3]));
    script.settle(&[2, 4]);
    assert_eq!(script.voters(4), (vec![1, 2, 3], vec![]));
}

#[test]
fn compaction_keeps_an_uncommitted_configuration() {
    let mut script = replacing_the_leader();
    script.compact(1);
    let start = script.broker(1).log.start();
    assert_eq!(start.index, script.last(1).index - 1);
    assert_eq!(script.voters(1), joint());
}

#[test]
fn a_removed_voter_stops_campaigning_as_soon_as_its_removal_commits() {
    let all = [1, 2, 3, 4];
    let mut script = replacing_the_leader();
    script.deliver_until(&all, |it| it.voters(1) == (vec![2, 3, 4], vec![]));
    let removal = script.last(1);
    script.deliver_until(&all, |it| it.broker(1).commit_index == removal.index);
    script.time_out(1);
    script.assert_does_not_campaign(1);
}

#[test]
fn the_leader_stays_a_voter_when_the_voters_shrink() {
    let mut script = Script::stable(3);
    assert!(script.campaign(&[2, 1, 3]));
    script.settle(&[2, 1, 3]);
    script.decommission(2, 3);
    script.settle(&[2, 1, 3]);
    assert_eq!(script.voters(2), (vec![2], vec![]));
}

#[test]
fn an_unavailable_voter_is_removed_first_when_the_voters_shrink() {
    let mut script = Script::stable(5);
    script.decommission(1, 5);
    script.settle(&[1, 3, 4, 5]);
    assert_eq!(script.voters(1), (vec![1, 3, 4], vec![]));
}

#[test]
fn the_voters_do_not_shrink_while_a_leaving_voter_holds_replicas() {
    let mut script = Script::stable(3);
    let topic = CreateTopic {
        assignments: vec![vec![BrokerId(3)]],
        ..create("orders", 1, 1)
    };
    script.propose(1, &Command::CreateTopic(topic));
    script.decommission(1, 3);
    script.settle(&[1, 2, 3]);
    assert_eq!(script.broker(1).image.remaining_brokers().count(), 2);
    assert_eq!(script.voters(1), (vec![1, 2, 3], vec![]));
}

#[test]
fn a_retired_broker_cannot_depose_the_leader() {
    let mut script = Script::stable(4);
    script.decommission(1, 4);
    script.settle(&[1, 2, 3, 4]);
    assert!(script.broker(1).image.is_retired(BrokerId(4)));

    assert!(!script.request_vote(4, 1, 9));
    let rejection = Body::AppendResponse {
        match_index: 0,
        is_rejected: true,
    };
    script.inject(4, 1, 9, rejection);
    assert!(script.is_leader(1));
}
