//! Echoes, leases and fencing.

use super::script::Script;
use super::*;
use crate::lease;
use crate::limits::{QUORUM_ELECTION_TIMEOUT_MS_MIN, QUORUM_HEARTBEAT_MS, QUORUM_SESSION_MS};
use crate::metadata::OUTCOMES_LEVEL;
use crate::metadata::testing::peer;

#[test]
fn an_echo_from_a_later_term_or_ahead_of_the_clock_confirms_nothing() {
    let (now_ms, current_term) = (500, 1);
    for (term, echo_ms, expected) in [(1, 400, Some(400)), (2, 400, None), (1, 600, None)] {
        let message = Message {
            term,
            sent_ms: 1,
            echo_ms,
            body: Body::TimeoutNow,
        };
        let mut timestamps = PeerTimestamps::default();
        timestamps.record_message(now_ms, current_term, &message);
        assert_eq!(timestamps.confirmed_ms(), expected, "{message:?}");
    }
}

#[test]
fn an_echo_of_an_earlier_process_confirms_nothing() {
    let mut script = Script::stable_at(3, OUTCOMES_LEVEL);
    script.run(&[1, 2, 3], 2 * QUORUM_HEARTBEAT_MS);
    assert!(script.status(2).confirmed_ms.is_some());
    let mut delivered = script.delivered.iter().rev();
    let heartbeat = delivered
        .find(|it| (it.from, it.to) == (1, 2))
        .unwrap()
        .clone();
    script.restart(2);
    script.random = u64::MAX / 3;
    script.receive(heartbeat);
    assert_eq!(script.status(2).confirmed_ms, None);
}

#[test]
fn an_expired_lease_is_not_renewed_while_an_uncommitted_entry_fences_the_broker() {
    for level in [OUTCOMES_LEVEL - 1, OUTCOMES_LEVEL] {
        for (fenced, is_renewed) in [(3, true), (4, false)] {
            let mut script = Script::stable_at(4, level);
            script.advance(4, QUORUM_SESSION_MS);
            let fence = Command::FenceBroker(peer(script.broker(1).image(), fenced));
            script.propose(1, &fence);
            script.run(&[1, 4], 2 * QUORUM_HEARTBEAT_MS);
            let lease = script.status(4).lease_renewed_at_ms;
            assert_eq!(lease.is_some(), is_renewed, "level {level}, {fence:?}");
        }
    }
}

#[test]
fn a_new_leader_fences_its_predecessor_an_election_timeout_before_other_silent_brokers() {
    let mut script = Script::stable(4);
    let are_fenced = |script: &Script| {
        let image = script.broker(2).image();
        [1, 4].map(|id| image.broker(BrokerId(id)).unwrap().fenced)
    };
    assert!(script.campaign(&[2, 3]));
    script.run(&[2, 3], QUORUM_SESSION_MS - QUORUM_ELECTION_TIMEOUT_MS_MIN);
    assert_eq!(are_fenced(&script), [true, false]);
    script.run(&[2, 3], QUORUM_ELECTION_TIMEOUT_MS_MIN);
    assert_eq!(are_fenced(&script), [true, true]);
}

#[test]
fn a_follower_that_stores_no_entries_loses_its_lease_although_it_responds() {
    let mut script = Script::stable(3);
    let heartbeat = |script: &mut Script, stores_entries: bool| {
        (1..=3).for_each(|id| script.advance(id, QUORUM_HEARTBEAT_MS));
        for _ in 0..4 {
            for mut envelope in std::mem::take(&mut script.in_flight) {
                if let Body::Append { entries, .. } = &mut envelope.message.body {
                    entries.retain(|_| stores_entries || envelope.to != 2);
                }
                script.receive(envelope);
            }
        }
        let status = script.status(2);
        let lease_ms = status.lease_renewed_at_ms.unwrap_or(0);
        !lease::is_expired(lease_ms, status.confirmed_ms.unwrap())
    };
    assert!(heartbeat(&mut script, true));
    // The follower does not know this entry's contents, so it must assume that the entry could move
    // its partitions to another broker.
    script.write(1);
    let mut heartbeats = 0..QUORUM_SESSION_MS / QUORUM_HEARTBEAT_MS;
    assert!(heartbeats.any(|_| !heartbeat(&mut script, false)));
    assert!((0..3).any(|_| heartbeat(&mut script, true)));
}

#[test]
fn after_a_transfer_the_old_leader_is_not_fenced_before_its_lease_expires() {
    let mut script = Script::stable(3);
    assert!(script.resign(1));
    script.advance(1, 0);
    let timeout_now = script.in_flight.pop_back().unwrap();
    script.receive(timeout_now);
    script.deliver(&[2, 3]);
    assert!(script.is_leader(3));
    let mut elapsed_ms = 0;
    while !script.broker(3).image().broker(BrokerId(1)).unwrap().fenced {
        script.run(&[3, 2], QUORUM_HEARTBEAT_MS);
        elapsed_ms += QUORUM_HEARTBEAT_MS;
    }
    assert_eq!(elapsed_ms, QUORUM_SESSION_MS);
}

#[test]
fn a_deposed_leaders_follower_with_a_fast_clock_claims_no_metadata_that_it_lacks() {
    let mut script = Script::stable(4);
    // The clock of broker 4 stands still until the loop below.
    let deposed_at_ms = script.status(4).confirmed_ms.unwrap();
    assert!(script.resign(1));
    script.advance(1, 0);
    let timeout_now = script.in_flight.pop_back().unwrap();
    script.receive(timeout_now);
    script.deliver(&[2, 3]);
    assert!(script.status(3).applied_index > script.status(4).applied_index);

    for _ in 0..QUORUM_ELECTION_TIMEOUT_MS_MAX / QUORUM_HEARTBEAT_MS {
        script.advance(4, QUORUM_HEARTBEAT_MS * 6 / 5);
        script.run(&[1, 4], QUORUM_HEARTBEAT_MS);
    }
    // This append echoes the response to the last heartbeat before broker 1 steps down.
    script.write(1);
    script.deliver(&[1, 4]);
    assert_eq!(script.status(4).fresh_as_of_ms, Some(deposed_at_ms));
    script.advance(1, 1);
    assert!(!script.is_leader(1));
}
