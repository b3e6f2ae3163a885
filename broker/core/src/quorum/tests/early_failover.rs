//! Early failover after refused connections.

use super::script::Script;
use super::*;
use crate::limits::{
    QUORUM_ELECTION_TIMEOUT_MS_MIN, QUORUM_HEARTBEAT_MS, QUORUM_REFUSED_GAP_MS_MAX,
    QUORUM_SESSION_MS,
};
use crate::metadata::testing::peer;

const RECONNECT_MS: u64 = 100;

/// Lets each of `reachable` try to connect to `refusing` so many times.
fn reconnect(script: &mut Script, reachable: &[u32], refusing: &[u32], attempts: u32) {
    for _ in 0..attempts {
        for &id in reachable {
            script.refuse(id, RECONNECT_MS, refusing);
        }
        script.deliver(reachable);
    }
}

fn fenced(script: &Script, observer: u32) -> Vec<u32> {
    let brokers = script.broker(observer).image().brokers();
    brokers.filter(|it| it.fenced).map(|it| it.id.0).collect()
}

#[test]
fn a_follower_is_fenced_at_its_third_refused_connection_each_time_that_it_stops() {
    let mut script = Script::stable(3);
    for _ in 0..2 {
        reconnect(&mut script, &[1, 2], &[3], 2);
        assert!(fenced(&script, 1).is_empty());
        reconnect(&mut script, &[1, 2], &[3], 1);
        assert_eq!(fenced(&script, 1), [3]);
        let unfence = Command::UnfenceBroker(peer(script.broker(1).image(), 3));
        script.propose(1, &unfence);
        script.settle(&[1, 2, 3]);
    }
}

#[test]
fn a_stopped_leader_is_replaced_in_one_term_and_fenced_by_its_fourth_refused_connection() {
    for survivors in [&[2, 3][..], &[2, 3, 4, 5]] {
        let mut script = Script::stable(survivors.len() as u32 + 1);
        reconnect(&mut script, survivors, &[1], 4);
        assert!(script.is_leader(2));
        assert_eq!((script.term(2), fenced(&script, 2)), (2, vec![1]));
    }
}

#[test]
fn the_next_voter_campaigns_if_the_first_lacks_an_entry() {
    let mut script = Script::stable(3);
    script.write(1);
    script.deliver(&[1, 3]);
    reconnect(&mut script, &[2, 3], &[1], 4);
    assert!(script.is_leader(3));
}

#[test]
fn an_early_pre_vote_fails_until_a_majority_is_refused() {
    let mut script = Script::stable(3);
    for _ in 0..5 {
        script.refuse(2, RECONNECT_MS, &[1]);
        script.deliver(&[2, 3]);
    }
    assert_eq!([2, 3].map(|id| script.term(id)), [1, 1]);
    reconnect(&mut script, &[3], &[1], 3);
    script.refuse(2, QUORUM_HEARTBEAT_MS, &[1]);
    script.deliver(&[2, 3]);
    assert!(script.is_leader(2));
}

#[test]
fn a_message_refutes_earlier_refused_connections() {
    let mut script = Script::stable(3);
    reconnect(&mut script, &[1, 2, 3], &[1, 3], 20);
    assert!(script.is_leader(1) && fenced(&script, 1).is_empty());
}

#[test]
fn refused_connections_that_are_far_apart_fence_no_broker() {
    let mut script = Script::stable(3);
    for _ in 0..4 {
        script.refuse(1, QUORUM_REFUSED_GAP_MS_MAX + 1, &[3]);
        script.deliver(&[1, 2]);
    }
    assert!(fenced(&script, 1).is_empty());
}

#[test]
fn a_leader_that_all_brokers_refuse_fences_none_even_if_one_returns_first() {
    let mut script = Script::stable(3);
    reconnect(&mut script, &[1], &[2, 3], 8);
    script.run(&[1, 2], 2 * QUORUM_HEARTBEAT_MS);
    assert!(script.is_leader(1) && fenced(&script, 1).is_empty());
}

#[test]
fn a_new_leader_ignores_refused_connections_of_a_broker_that_was_not_in_contact() {
    let mut script = Script::stable(4);
    reconnect(&mut script, &[2, 3], &[1, 4], 10);
    assert_eq!(fenced(&script, 2), [1]);
}

#[test]
fn an_early_election_shortens_no_session_of_a_silent_broker() {
    let mut script = Script::stable(4);
    reconnect(&mut script, &[2, 3], &[1], 2);
    for id in [2, 3] {
        script.refuse(id, RECONNECT_MS, &[1]);
    }
    script.deliver_until(&[2, 3], |it| it.is_leader(2));
    script.run(&[2, 3], QUORUM_SESSION_MS - QUORUM_HEARTBEAT_MS);
    assert!(fenced(&script, 2).is_empty());
    script.run(&[2, 3], QUORUM_ELECTION_TIMEOUT_MS_MIN);
    assert_eq!(fenced(&script, 2), [1]);
    script.run(&[2, 3], QUORUM_HEARTBEAT_MS);
    assert_eq!(fenced(&script, 2), [1, 4]);
}

#[test]
fn a_falsely_fenced_broker_cannot_extend_its_lease_until_it_has_the_fence() {
    for leader in [1, 2] {
        let mut script = Script::stable(4);
        script.run(&[1, 2, 3, 4], 2 * QUORUM_HEARTBEAT_MS);
        let renewed_at_ms = script.status(4).lease_renewed_at_ms;
        assert!(renewed_at_ms.is_some());
        reconnect(&mut script, &[1, 2, 3], &[4], 3);
        assert!(leader == 1 || script.campaign(&[2, 3]));
        // Heartbeats arrive again, but entries do not.
        for _ in 0..3 {
            script.advance(4, QUORUM_HEARTBEAT_MS);
            script.advance(leader, QUORUM_HEARTBEAT_MS);
            while let Some(envelope) = script.in_flight.pop_front() {
                let body = &envelope.message.body;
                if !matches!(body, Body::Append { entries, .. } if !entries.is_empty()) {
                    script.receive(envelope);
                }
            }
        }
        assert_eq!(script.status(4).lease_renewed_at_ms, renewed_at_ms);
        script.run(&[leader, 3, 4], 2 * QUORUM_HEARTBEAT_MS);
        assert_eq!(fenced(&script, 4), [4]);
        assert!(script.status(4).confirmed_ms > renewed_at_ms);
    }
}
