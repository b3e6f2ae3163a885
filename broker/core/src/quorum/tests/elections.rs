//! Votes, election timeouts and leadership transfer.

use super::script::Script;
use super::*;
use crate::limits::{QUORUM_ELECTION_TIMEOUT_MS_MIN, QUORUM_TRANSFER_MS};
use crate::metadata::testing::allocate_producer_ids;

fn assert_campaigns_after(script: &mut Script, id: u32, ms: u64) {
    script.in_flight.clear();
    script.advance(id, ms - 1);
    assert!(script.in_flight.is_empty(), "a campaign before {ms} ms");
    script.advance(id, 1);
    assert!(!script.in_flight.is_empty(), "no campaign after {ms} ms");
}

fn rejection(is_pre_vote: bool) -> Body {
    Body::Vote {
        is_granted: false,
        is_pre_vote,
    }
}

#[test]
fn a_broker_votes_once_per_term_even_across_a_restart() {
    let mut script = Script::stable(3);
    assert!(script.request_vote(2, 3, 2));
    assert!(!script.request_vote(1, 3, 2));
    script.restart(3);
    assert!(!script.request_vote(1, 3, 2));
    assert!(script.request_vote(2, 3, 2), "the request is a retry");
}

#[test]
fn a_broker_that_restarts_before_it_has_voted_can_still_vote_in_that_term() {
    let mut script = Script::stable(3);
    script.write(1);
    script.deliver(&[1, 3]);
    assert!(!script.request_vote(2, 3, 2), "its log is shorter");
    script.restart(3);
    assert_eq!(script.term(3), 2);
    assert!(script.request_vote(1, 3, 2));
}

#[test]
fn a_pre_vote_is_granted_only_for_a_later_term() {
    let mut script = Script::stable(3);
    script.time_out(3);
    for (term, expected) in [(1, false), (2, true)] {
        let request = Body::RequestVote {
            last_log: script.last(2),
            is_pre_vote: true,
            is_transfer: false,
        };
        let responses = script.inject(2, 3, term, request);
        assert!(matches!(responses[..], [Body::Vote { is_granted, .. }] if is_granted == expected));
    }
}

#[test]
fn the_election_timeout_is_random_between_one_and_two_seconds() {
    for (random, timeout_ms) in [(0, 1_000), (999, 1_999), (1_500, 1_500)] {
        let mut script = Script::stable(3);
        script.random = random;
        script.settle(&[1, 2, 3]);
        assert_campaigns_after(&mut script, 2, timeout_ms);
    }
}

#[test]
fn a_candidate_whose_vote_is_rejected_retries_after_200_to_600_ms() {
    for (random, retry_ms) in [(0, 200), (399, 599), (500, 300)] {
        let mut script = Script::stable(3);
        script.random = random;
        script.inject(1, 2, 1, Body::TimeoutNow);
        script.inject(3, 2, 2, rejection(false));
        assert_campaigns_after(&mut script, 2, retry_ms);
    }
}

#[test]
fn a_rejected_pre_vote_does_not_shorten_the_election_timeout() {
    let mut script = Script::stable(3);
    script.random = 0;
    script.time_out(2);
    script.inject(3, 2, 1, rejection(true));
    assert_campaigns_after(&mut script, 2, QUORUM_ELECTION_TIMEOUT_MS_MIN);
}

#[test]
fn timeout_now_is_accepted_only_from_the_leader_of_the_current_term() {
    let mut script = Script::stable(3);
    for (from, term, term_after) in [(3, 1, 1), (1, 0, 1), (1, 1, 2)] {
        script.inject(from, 2, term, Body::TimeoutNow);
        assert_eq!(script.term(2), term_after, "from {from} in term {term}");
    }
}

#[test]
fn leadership_is_transferred_only_to_a_responsive_voter() {
    let mut script = Script::stable(3);
    script.advance(1, QUORUM_ELECTION_TIMEOUT_MS_MIN + 1);
    assert!(!script.resign(1));
    script.deliver(&[1, 2]);
    assert!(script.is_leader(2));
}

#[test]
fn a_transfer_blocks_proposals_until_it_times_out_and_is_retried_with_another_voter() {
    let mut script = Script::stable(3);
    assert!(script.resign(1));
    script.advance(1, 0);
    let lost = script.in_flight.pop_back().unwrap();
    assert!(matches!(lost.message.body, Body::TimeoutNow));
    assert_eq!(lost.to, 3);

    let last = script.last(1);
    script.propose(1, &allocate_producer_ids(1));
    assert_eq!(script.last(1), last);
    script.run(&[1, 2, 3], QUORUM_TRANSFER_MS);
    script.write(1);
    script.run(&[1, 2, 3], QUORUM_TRANSFER_MS);
    assert!(script.is_leader(2));
}
