//! Static members.

use super::*;

fn named(client: &str) -> Join {
    Join {
        instance: Some(InstanceId::new(client).unwrap()),
        ..join(client)
    }
}

fn speaks(joined: &Joined, instance: &str) -> Caller {
    Caller {
        instance: Some(InstanceId::new(instance).unwrap()),
        ..caller(joined)
    }
}

#[test]
fn who_returns_by_its_static_name_has_its_assignment_and_disturbs_nobody() {
    let mut bench = Bench::new(&[("orders", 16)]);
    let [leader, other] = bench.pair_of(named("a"), named("b"));
    let ticket = bench.join_classic(named("b"));
    let returned = bench.joined(ticket);
    assert_ne!(returned.member, other.member);
    assert_eq!(returned.generation, other.generation);
    let has = bench.sync(&returned, &[]);
    assert_eq!(bench.synced(has).assignment, "some of b");
    bench.beat(&speaks(&leader, "a")).unwrap();
    let fenced = bench.beat(&speaks(&other, "b")).unwrap_err();
    assert!(matches!(fenced, Refusal::FencedInstance { .. }), "{fenced}");

    bench.restart();
    bench.beat(&speaks(&returned, "b")).unwrap();
    assert!(bench.beat(&speaks(&other, "b")).is_err());
}

#[test]
fn a_leader_that_returns_does_not_divide_again() {
    for can_skip_assignment in [true, false] {
        let mut bench = Bench::new(&[("orders", 16)]);
        let [leader, _] = bench.pair_of(named("a"), named("b"));
        let ticket = bench.join_classic(Join {
            can_skip_assignment,
            ..named("a")
        });
        let returned = bench.joined(ticket);
        assert_eq!(returned.skip_assignment, can_skip_assignment);
        let (leads, members) = match can_skip_assignment {
            true => (&returned.member, 2),
            // An older client would compute an assignment if it saw itself as the leader.
            false => (&leader.member, 0),
        };
        assert_eq!((&returned.leader, returned.members.len()), (leads, members));
        let has = bench.sync(&returned, &[(&returned, "something else")]);
        assert_eq!(bench.synced(has).assignment, "a's");
    }
}

#[test]
fn who_returns_with_other_topics_lets_the_group_meet() {
    let mut bench = Bench::new(&[("orders", 16), ("bills", 1)]);
    let [leader, _] = bench.pair_of(named("a"), named("b"));
    let ticket = bench.join_classic(Join {
        subscription: Subscription::of_topics(vec![name("bills")]).unwrap(),
        ..named("a")
    });
    assert_eq!(bench.hear(ticket), None);
    assert_eq!(bench.group_state(), GroupState::Preparing);
    assert!(bench.beat(&speaks(&leader, "a")).is_err());
}

#[test]
fn two_members_with_one_name_do_not_both_wait() {
    let mut bench = Bench::new(&[("orders", 16)]);
    let tickets = [named("a"), named("a")].map(|join| bench.join_classic(join));
    let fenced = bench.hear(tickets[0]).unwrap().unwrap_err();
    assert!(matches!(fenced, Refusal::FencedInstance { .. }), "{fenced}");
    bench.pass(3_000);
    assert_eq!(bench.joined(tickets[1]).members.len(), 1);
}

#[test]
fn a_static_member_is_removed_by_its_name() {
    let mut bench = Bench::new(&[("orders", 16)]);
    bench.pair_of(named("a"), named("b"));
    let leave = ["b", "c"].map(|name| Leaver::Instance(InstanceId::new(name).unwrap()));
    let left = bench.ask_classic(classic::Request::Leave(leave.into()));
    let Ok(classic::Answer::Left(left)) = left else {
        panic!("{left:?}");
    };
    assert_eq!(left[0], Ok(()));
    assert!(matches!(left[1], Err(Refusal::UnknownInstance { .. })));
    assert_eq!(bench.describe_group().members.len(), 1);
}
