//! Waiting `acks=all` appends: their deadline, an ISR that shrinks, and an expired lease.

use super::follower::{FOLLOWER, SILENT, catch_up, idle};
use super::*;
use crate::limits::{APPEND_WAIT_MS_MAX, APPEND_WAIT_WITHOUT_LEASE_MS_MAX};

const PRODUCER: ProducerIdentity = ProducerIdentity {
    id: 7,
    epoch: 0,
    base_sequence: 0,
};

fn without_lease(in_sync: &[Peer]) -> Bench {
    let mut leader = idle();
    leader.lead(1, in_sync);
    (leader.cut_off, leader.within_grace) = (true, true);
    leader
}

#[test]
fn an_append_fails_at_its_deadline_and_its_retry_is_a_duplicate() {
    let mut leader = idle();
    leader.lead(1, &[SILENT]);
    let request = leader.request(batch_of(2, Some(PRODUCER)));
    assert_eq!((leader.append(request), leader.sync()), (vec![], vec![]));
    leader.now.monotonic_ms += APPEND_WAIT_MS_MAX - 1;
    assert_eq!(answers(leader.turn([Input::Tick])), []);
    leader.now.monotonic_ms += 1;
    let failed = answers(leader.turn([Input::Tick]));
    assert_eq!(failed, [(1, Err(Refusal::OutcomeUnknown))]);
    leader.lead(1, &[]);
    let retry = leader.request(batch_of(2, Some(PRODUCER)));
    assert_eq!(stored(&leader.append(retry)[0].1), (0, 1, true));
}

#[test]
fn waiting_appends_fail_when_the_isr_falls_below_the_minimum() {
    let strict = ReplicaConfig {
        min_in_sync: 2,
        ..config(Durability::Fsync)
    };
    let mut leader = Bench::open(Arc::new(SimDisk::new(8)), strict);
    leader.lead(1, &[SILENT]);
    assert_eq!(leader.write(1), []);
    let shrunk = Input::Lead {
        unclean: None,
        successors: None,
        epoch: LeaderEpoch(1),
        partition_epoch: 9,
        in_sync: Vec::new(),
        followers: vec![SILENT],
    };
    let failed = answers(leader.turn([shrunk]));
    assert_eq!(failed, [(1, Err(Refusal::OutcomeUnknown))]);
}

#[test]
fn acks_all_goes_on_during_an_election_and_weaker_acks_do_not() {
    let (mut leader, mut follower) = (without_lease(&[FOLLOWER]), idle());
    assert_eq!(leader.write(1), []);
    for acks in [Acks::Leader, Acks::None] {
        let request = leader.request(batch_of(1, None));
        let refused = leader.append(Append { acks, ..request });
        assert_eq!(refused[0].1, Err(Refusal::NotLeader));
    }
    let fetch = follower.follow(1);
    let answers = catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(stored(&answers[0].1), (0, 0, false));
}

#[test]
fn a_leader_that_is_alone_in_the_isr_needs_the_lease() {
    assert_eq!(without_lease(&[]).write(1), [(1, Err(Refusal::NotLeader))]);
}

#[test]
fn a_leader_without_lease_and_followers_sends_producers_away() {
    let (mut leader, mut follower) = (without_lease(&[FOLLOWER]), idle());
    assert_eq!(leader.write(1), []);
    leader.now.monotonic_ms += APPEND_WAIT_WITHOUT_LEASE_MS_MAX + 1;
    let refused = [
        (1, Err(Refusal::OutcomeUnknown)),
        (2, Err(Refusal::NotLeader)),
    ];
    assert_eq!(leader.write(1), refused);
    let fetch = follower.follow(1);
    catch_up(&mut leader, &mut follower, fetch);
    assert_eq!(leader.write(1), [], "the follower is back");
}
