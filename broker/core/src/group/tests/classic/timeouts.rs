//! Members that stop sending heartbeats, are slow, or disconnect.

use super::*;

#[test]
fn a_member_that_does_not_rejoin_in_time_is_removed() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let [leader, other] = harness.stable_pair();
    let new_member_join = harness.join_classic(join("c"));
    // The existing members send heartbeats but do not rejoin.
    for _ in 0..29 {
        harness.advance(1_000);
        assert!(harness.heartbeat(&caller(&leader)).is_err());
        assert!(harness.heartbeat(&caller(&other)).is_err());
    }
    assert_eq!(harness.take_classic_response(new_member_join), None);
    harness.advance(1_000);
    let joined = harness.expect_joined(new_member_join);
    assert_eq!((&joined.leader, joined.members.len()), (&joined.member, 1));
    let rejected = harness.heartbeat(&caller(&leader)).unwrap_err();
    assert_eq!(rejected.reason(), Reason::UnknownMember);
}

#[test]
fn a_member_is_removed_when_its_session_expires() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let [leader, other] = harness.stable_pair();
    for _ in 0..9 {
        harness.advance(1_000);
        harness.heartbeat(&caller(&other)).unwrap();
    }
    harness.advance(1_000);
    let rejected = harness.heartbeat(&caller(&other)).unwrap_err();
    assert_eq!(rejected.reason(), Reason::RebalanceInProgress);
    let again = harness.join_classic(JoinRequest {
        member: Some(other.member.clone()),
        ..join("b")
    });
    let joined = harness.expect_joined(again);
    assert_eq!((joined.leader, joined.members.len()), (other.member, 1));
    assert!(harness.heartbeat(&caller(&leader)).is_err());
}

#[test]
fn a_leader_that_never_syncs_is_removed() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let tickets = [join("a"), join("b")].map(|join| harness.join_classic(join));
    harness.advance(3_000);
    let [leader, other] = tickets.map(|ticket| harness.expect_joined(ticket));
    let pending_sync = harness.sync(&other, &[]);
    for _ in 0..30 {
        assert_eq!(harness.take_classic_response(pending_sync), None);
        harness.heartbeat(&caller(&leader)).unwrap();
        harness.advance(1_000);
    }
    let rejected = harness
        .take_classic_response(pending_sync)
        .unwrap()
        .unwrap_err();
    assert_eq!(rejected.reason(), Reason::RebalanceInProgress);
    assert_eq!(harness.describe_group().members.len(), 1);
}

#[test]
fn a_disconnected_member_is_not_waited_for() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let cancelled_join = harness.join_classic(join("a"));
    harness.run(vec![Input::Cancelled(cancelled_join)]);
    let second_join = harness.join_classic(join("b"));
    harness.advance(3_000);
    assert_eq!(harness.take_classic_response(cancelled_join), None);
    assert_eq!(harness.expect_joined(second_join).members.len(), 1);
}

#[test]
fn abandoning_rejects_all_pending_joins() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let pending_join = harness.join_classic(join("a"));
    let coordinator = std::mem::replace(&mut harness.coordinator, Harness::new(&[]).coordinator);
    let outputs = coordinator.abandon();
    assert!(matches!(
        outputs[..],
        [Output::Response(ticket, Err(Rejection::NotCoordinator))] if ticket == pending_join
    ));
}
