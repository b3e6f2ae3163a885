//! Known hard cases of Raft: figures of the Raft thesis, and situations that etcd's `raft/testdata`
//! covers. A comment names the counterpart of each test.

use super::script::{Envelope, Script};
use super::*;
use crate::limits::{QUORUM_ELECTION_TIMEOUT_MS_MIN, QUORUM_HEARTBEAT_MS, QUORUM_SESSION_MS};
use crate::quorum::entry::Payload;

/// Counts the delivered messages between `broker` and any other that match the predicate.
fn count(script: &Script, broker: u32, predicate: impl Fn(&Body) -> bool) -> usize {
    let involves = |it: &&Envelope| it.from == broker || it.to == broker;
    let messages = script.delivered.iter().filter(involves);
    messages.filter(|it| predicate(&it.message.body)).count()
}

fn is_rejection(body: &Body) -> bool {
    matches!(body, Body::AppendResponse { is_rejected, .. } if *is_rejected)
}

/// etcd: `confchange_v1_remove_leader`. Unlike there, the removed leader hands over.
#[test]
fn a_removed_leader_does_not_count_itself_and_then_hands_over() {
    let mut script = Script::stable(4);
    script.decommission_leader();
    script.deliver_until(&[1, 2, 3, 4], |it| it.voters(1) == (vec![2, 3, 4], vec![]));
    let removal = script.last(1);
    let write = script.write(1);

    script.deliver(&[1, 2]);
    assert_eq!(script.last(2), write);
    assert!(script.broker(1).commit_index < removal.index);

    script.advance(1, QUORUM_HEARTBEAT_MS);
    script.deliver_until(&[1, 2, 3], |it| it.broker(1).commit_index == write.index);
    script.deliver(&[1, 2, 3, 4]);
    assert!(!script.is_leader(1));
    let leader = script.broker(2).leader.unwrap().0;
    assert!(leader != 1 && script.is_leader(leader));
    script.assert_converged(&[2, 3, 4]);
    script.assert_does_not_campaign(1);
}

/// etcd: `confchange_v2_replace_leader`.
#[test]
fn an_incoming_voter_takes_over_under_joint_consensus_and_finishes_the_change() {
    let (all, joint) = ([1, 2, 3, 4], (vec![2, 3, 4], vec![1, 2, 3]));
    let mut script = Script::stable(4);
    script.decommission_leader();
    script.deliver_until(&all, |it| it.voters(1) == joint);
    assert!(script.resign(1));
    script.deliver_until(&all, |it| it.is_leader(4));
    assert_eq!(script.voters(4), joint);

    script.settle(&[4, 1, 2, 3]);
    script.assert_converged(&all);
    assert_eq!(script.voters(1), (vec![2, 3, 4], vec![]));
    assert_eq!(script.term(4), 2);
    script.assert_does_not_campaign(1);
}

/// etcd: `campaign_learner_must_vote`.
#[test]
fn a_learner_that_missed_its_promotion_still_votes() {
    let mut script = Script::new(3);
    script.advance(1, QUORUM_HEARTBEAT_MS);
    script.deliver_until(&[1, 2, 3], |it| it.voters(1).0.len() == 3);
    script.settle(&[1, 2]);
    assert_eq!(script.voters(2), (vec![1, 2, 3], vec![]));
    assert_eq!(script.voters(3), (vec![1], vec![]));
    script.assert_does_not_campaign(3);

    assert!(script.campaign(&[2, 3]));
    script.settle(&[2, 3]);
    script.assert_converged(&[2, 3]);
}

#[test]
fn only_a_learner_without_a_leader_announces_itself_and_no_term_changes() {
    let mut script = Script::stable(4);
    let recipients = |script: &mut Script, id| {
        script.in_flight.clear();
        script.announce(id);
        Vec::from_iter(script.in_flight.iter().map(|it| it.to))
    };
    assert!(recipients(&mut script, 4).is_empty());
    for id in 1..=4 {
        script.advance(id, QUORUM_SESSION_MS);
    }
    assert!(recipients(&mut script, 2).is_empty());
    assert_eq!(recipients(&mut script, 4), [1, 2, 3]);
    script.deliver(&[1, 2, 3, 4]);
    assert_eq!([1, 2, 3, 4].map(|id| script.term(id)), [1; 4]);
    assert!(recipients(&mut script, 4).is_empty());
    script.advance(4, QUORUM_ELECTION_TIMEOUT_MS_MAX);
    assert_eq!(recipients(&mut script, 4), [1, 2, 3]);
}

/// etcd: `prevote_checkquorum`.
#[test]
fn a_pre_vote_succeeds_only_once_a_majority_has_lost_its_leader() {
    let all = [1, 2, 3];
    let mut script = Script::stable(3);
    script.time_out(2);
    script.deliver(&all);
    assert!(script.is_leader(1));
    assert_eq!(all.map(|id| script.term(id)), [1, 1, 1]);

    // Broker 2 has not received a heartbeat for the shortest timeout, but does not campaign yet.
    script.settle(&all);
    script.advance(2, QUORUM_ELECTION_TIMEOUT_MS_MIN);
    assert!(script.in_flight.is_empty());
    script.time_out(3);
    script.deliver(&all);
    assert!(script.is_leader(3) && !script.is_leader(1));
    assert_eq!(all.map(|id| script.term(id)), [2, 2, 2]);

    // A pre-candidate has given up on its leader, so two of them can replace a live one.
    script.time_out(1);
    script.deliver(&all);
    assert!(script.is_leader(3));
    script.time_out(2);
    script.deliver(&all);
    assert!(script.is_leader(2) && !script.is_leader(3));
}

/// etcd: `probe_and_replicate`. Thesis: figure 3.6.
#[test]
fn a_new_leader_repairs_short_long_and_conflicting_logs_after_one_rejection() {
    let logs: [&[u64]; 7] = [
        &[4, 4, 5, 5, 6, 6, 6],
        &[4, 4, 5, 5, 6, 6],
        &[4],
        &[4, 4, 5, 5, 6, 6, 6, 6],
        &[4, 4, 5, 5, 6, 6, 6, 7, 7],
        &[4, 4, 4, 4],
        &[2, 2, 2, 3, 3, 3, 3, 3],
    ];
    let all = [1, 2, 3, 4, 5, 6, 7];
    let mut script = Script::stable(7);
    let common = script.last(1).index;
    for (id, terms) in all.into_iter().zip(logs) {
        let broker = script.broker_mut(id);
        broker.become_follower(None);
        broker.hard_state.enter_term(7);
        for &term in terms {
            broker.log.push(term, Payload::Noop);
        }
    }
    assert!(!script.campaign(&[1, 2, 4, 5]), "two logs are newer");
    assert!(script.campaign(&[1, 2, 3, 4, 5]));

    script.settle(&all);
    script.assert_converged(&all);
    for id in 2..=7 {
        let log = &script.broker(id).log;
        let entries = (common + 1..).map_while(|index| log.entry(index));
        let terms: Vec<u64> = entries.map(|entry| entry.term).collect();
        assert_eq!(terms, [logs[0], &[8]].concat(), "broker {id}");
        assert_eq!(count(&script, id, is_rejection), 1, "broker {id}");
    }
}

/// etcd: `slow_follower_after_compaction`.
#[test]
fn a_follower_whose_appends_were_lost_and_compacted_gets_one_snapshot() {
    let mut script = Script::stable(3);
    for _ in 0..5 {
        script.write(1);
    }
    script.deliver(&[1, 2]);
    script.compact(1);
    assert!(script.broker(1).log.start() > script.last(3));

    // Each of these appends is rejected, and only the first rejection may start a snapshot.
    for _ in 0..3 {
        script.write(1);
    }
    script.settle(&[1, 2, 3]);
    script.assert_converged(&[1, 2, 3]);
    assert!(count(&script, 3, is_rejection) >= 3);
    let is_snapshot = |body: &Body| matches!(body, Body::InstallSnapshot(_));
    assert_eq!(count(&script, 3, is_snapshot), 1);
}

#[test]
fn replication_resumes_at_once_if_the_response_to_a_snapshot_is_lost() {
    let mut script = Script::stable(3);
    script.write(1);
    script.deliver(&[1, 2]);
    script.compact(1);
    script.write(1);
    let snapshot = script.broker(1).log.start();
    script.deliver_until(&[1, 3], |it| it.last(3) == snapshot);
    script.in_flight.clear();

    script.run(&[1, 3], 3 * QUORUM_HEARTBEAT_MS);
    script.assert_converged(&[1, 3]);
}

/// Returns the cluster of figure 3.7 (c), and the entry of term 1 that the leader of term 3 has
/// copied to a majority. Broker 5 has an entry of term 2 at that index.
fn majority_with_an_entry_of_an_earlier_term() -> (Script, Position) {
    let mut script = Script::stable(5);
    let entry = script.write(1);
    script.deliver(&[1, 2]);
    assert!(script.campaign(&[5, 3, 4]));
    assert!(script.campaign(&[1, 2, 3]));
    assert_eq!((script.last(5).term, script.term(1)), (2, 3));

    // Deliver only the first entry of each append, as if the entries were large.
    script.advance(1, QUORUM_HEARTBEAT_MS);
    while let Some(mut envelope) = script.in_flight.pop_front() {
        if envelope.to <= 3 {
            if let Body::Append { entries, .. } = &mut envelope.message.body {
                entries.truncate(1);
            }
            script.receive(envelope);
        }
    }
    assert_eq!([2, 3].map(|id| script.last(id)), [entry, entry]);
    (script, entry)
}

/// Thesis: figure 3.7 (d1).
#[test]
fn an_entry_of_an_earlier_term_is_not_committed_by_counting_its_copies() {
    let (mut script, entry) = majority_with_an_entry_of_an_earlier_term();
    assert_eq!(script.broker(1).commit_index, entry.index - 1);

    assert!(script.campaign(&[5, 2, 3, 4]));
    script.settle(&[5, 1, 2, 3, 4]);
    script.assert_converged(&[5, 1, 2, 3, 4]);
    assert_eq!(script.broker(1).log.entry(entry.index).unwrap().term, 2);
}

/// Thesis: figure 3.7 (d2).
#[test]
fn an_entry_of_an_earlier_term_commits_with_one_of_the_current_term() {
    let (mut script, entry) = majority_with_an_entry_of_an_earlier_term();
    script.settle(&[1, 2, 3]);
    assert!(script.broker(1).commit_index > entry.index);

    assert!(!script.campaign(&[5, 2, 3, 4]));
    assert!(script.campaign(&[2, 3, 4, 5]));
    script.settle(&[2, 1, 3, 4, 5]);
    assert_eq!(script.broker(5).log.position(entry.index), Some(entry));
}

/// Thesis: figure 4.6.
#[test]
fn a_removed_voter_leads_until_its_removal_commits_but_its_vote_does_not_count() {
    let mut script = Script::stable(3);
    script.decommission_leader();
    script.deliver_until(&[1, 2, 3], |it| it.voters(1) == (vec![2], vec![]));
    script.deliver(&[1, 3]);
    assert_eq!(script.voters(3), (vec![2], vec![]));
    assert_eq!(script.voters(2), (vec![2], vec![1, 2, 3]));

    assert!(!script.campaign(&[2, 1, 3]), "its log is the shortest");
    assert!(!script.campaign(&[1, 3]), "neither is a voter");
    assert!(script.campaign(&[1, 2]));
    script.settle(&[1, 2, 3]);
    assert!(script.is_leader(2));
    script.assert_does_not_campaign(1);
}

#[test]
fn the_voters_do_not_shrink_while_a_learner_is_about_to_catch_up() {
    let mut script = Script::stable(4);
    script.decommission_leader();
    script.settle(&[1, 2, 3]);
    assert_eq!(script.voters(1), (vec![1, 2, 3], vec![]));

    script.settle(&[1, 2, 3, 4]);
    assert_eq!(script.voters(2), (vec![2, 3, 4], vec![]));
}
