//! Members that stop sending heartbeats, are slow, or disconnect.

use super::*;

#[test]
fn who_does_not_join_again_in_time_is_left_behind() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let [leader, other] = bench.pair();
    let new = bench.join_classic(join("c"));
    // They send heartbeats but do not rejoin.
    for _ in 0..29 {
        bench.pass(1_000);
        assert!(bench.beat(&caller(&leader)).is_err());
        assert!(bench.beat(&caller(&other)).is_err());
    }
    assert_eq!(bench.hear(new), None);
    bench.pass(1_000);
    let joined = bench.joined(new);
    assert_eq!((&joined.leader, joined.members.len()), (&joined.member, 1));
    let gone = bench.beat(&caller(&leader)).unwrap_err();
    assert_eq!(gone.reason(), Reason::UnknownMember);
}

#[test]
fn who_falls_silent_is_replaced() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let [leader, other] = bench.pair();
    for _ in 0..9 {
        bench.pass(1_000);
        bench.beat(&caller(&other)).unwrap();
    }
    bench.pass(1_000);
    let refused = bench.beat(&caller(&other)).unwrap_err();
    assert_eq!(refused.reason(), Reason::RebalanceInProgress);
    let again = bench.join_classic(Join {
        member: Some(other.member.clone()),
        ..join("b")
    });
    let joined = bench.joined(again);
    assert_eq!((joined.leader, joined.members.len()), (other.member, 1));
    assert!(bench.beat(&caller(&leader)).is_err());
}

#[test]
fn a_leader_that_never_divides_is_removed() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let tickets = [join("a"), join("b")].map(|join| bench.join_classic(join));
    bench.pass(3_000);
    let [leader, other] = tickets.map(|ticket| bench.joined(ticket));
    let waits = bench.sync(&other, &[]);
    for _ in 0..30 {
        assert_eq!(bench.hear(waits), None);
        bench.beat(&caller(&leader)).unwrap();
        bench.pass(1_000);
    }
    let refused = bench.hear(waits).unwrap().unwrap_err();
    assert_eq!(refused.reason(), Reason::RebalanceInProgress);
    assert_eq!(bench.describe_group().members.len(), 1);
}

#[test]
fn nobody_waits_for_a_member_whose_connection_has_gone() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let lost = bench.join_classic(join("a"));
    bench.turn(vec![Input::GivenUp(lost)]);
    let joins = bench.join_classic(join("b"));
    bench.pass(3_000);
    assert_eq!(bench.hear(lost), None);
    assert_eq!(bench.joined(joins).members.len(), 1);
}

#[test]
fn an_abandoned_group_sends_everybody_away() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let waits = bench.join_classic(join("a"));
    let coordinator = std::mem::replace(&mut bench.coordinator, Bench::new(&[]).coordinator);
    let outputs = coordinator.abandon();
    assert!(matches!(
        outputs[..],
        [Output::Answer(ticket, Err(Refusal::NotCoordinator))] if ticket == waits
    ));
}
