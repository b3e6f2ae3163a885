//! From the first join to an assignment, and on to the next generation.

use super::*;

#[test]
fn members_meet_and_each_gets_what_the_leader_wrote_for_it() {
    let mut bench = Bench::new(&[("orders", 16)]);
    let first = bench.join_classic(join("a"));
    bench.pass(2_000);
    let second = bench.join_classic(join("b"));
    bench.pass(2_000);
    assert_eq!(bench.hear(first), None, "others may follow the second one");
    assert_eq!(bench.group_state(), GroupState::Preparing);
    bench.pass(1_000);

    let (leader, other) = (bench.joined(first), bench.joined(second));
    assert_eq!(
        (&leader.leader, &other.leader),
        (&leader.member, &leader.member)
    );
    assert_eq!(leader.generation, other.generation);
    assert!(leader.member.as_str().starts_with("a-"));
    let members = leader.members.iter();
    let members: Vec<_> = members.map(|it| (&it.id, &it.metadata[..])).collect();
    let metadata = &b"range: orders"[..];
    assert_eq!(
        members,
        [(&leader.member, metadata), (&other.member, metadata)]
    );
    assert_eq!(other.members, [], "only the leader assigns");
    assert_eq!(bench.group_state(), GroupState::Completing);

    let waits = bench.sync(&other, &[]);
    assert_eq!(bench.hear(waits), None, "the leader has not decided");
    let has = bench.sync(&leader, &[(&leader, "one"), (&other, "\0more\u{7f}")]);
    assert_eq!(bench.synced(has).assignment, "one");
    assert_eq!(bench.synced(waits).assignment, "\0more\u{7f}");
    assert_eq!(bench.group_state(), GroupState::Stable);
    bench.beat(&caller(&leader)).unwrap();
    let again = bench.sync(&other, &[]);
    assert_eq!(
        bench.synced(again).assignment,
        "\0more\u{7f}",
        "the response may be lost"
    );

    let group = bench.describe_group();
    let agreed = group.summary.agreed.unwrap();
    assert_eq!(
        (&*agreed.protocol_type, &*agreed.protocol),
        ("consumer", "range")
    );
    let shown = &group.members[1];
    assert_eq!(shown.client.address, "10.0.0.7");
    assert_eq!(shown.assigned, [partition(1, 0), partition(1, 6)]);
    assert_eq!(shown.classic.as_ref().unwrap().assignment, "\0more\u{7f}");
}

#[test]
fn nobody_hears_of_an_assignment_that_is_not_committed() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let first = bench.join_classic(join("a"));
    bench.pass(3_000);
    let leader = bench.joined(first);
    bench.held_up = true;
    let has = bench.sync(&leader, &[(&leader, "one")]);
    assert_eq!(bench.hear(has), None);
    bench.lose_uncommitted();
    assert_eq!(bench.hear(has), None);
    let refused = bench.beat(&caller(&leader)).unwrap_err();
    assert_eq!(
        refused.reason(),
        Reason::UnknownMember,
        "no generation was ever complete"
    );
}

#[test]
fn who_joins_later_lets_all_others_join_again() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let [leader, other] = bench.pair();
    let new = bench.join_classic(join("c"));
    assert_eq!(bench.hear(new), None);
    let refused = bench.beat(&caller(&leader)).unwrap_err();
    assert_eq!(refused.reason(), Reason::RebalanceInProgress);
    let early = bench.sync(&other, &[]);
    let refused = bench.hear(early).unwrap().unwrap_err();
    assert_eq!(refused.reason(), Reason::RebalanceInProgress);

    let again = |joined: &Joined, name: &str| Join {
        member: Some(joined.member.clone()),
        ..join(name)
    };
    let first = bench.join_classic(again(&other, "b"));
    assert_eq!(bench.hear(first), None);
    let last = bench.join_classic(again(&leader, "a"));
    let (led, last) = (bench.joined(last), bench.joined(first));
    assert_eq!(
        (&led.leader, led.members.len()),
        (&leader.member, 3),
        "the leader is unchanged"
    );
    assert_ne!(led.generation, leader.generation);
    assert_eq!(last.generation, led.generation);
    let stale = bench.beat(&caller(&leader)).unwrap_err();
    assert_eq!(stale.reason(), Reason::StaleGeneration);
}

#[test]
fn who_joins_again_without_need_disturbs_nobody_but_a_leader_may() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let [leader, other] = bench.pair();
    let again = bench.join_classic(Join {
        member: Some(other.member.clone()),
        ..join("b")
    });
    assert_eq!(bench.joined(again), other);
    bench.beat(&caller(&leader)).unwrap();
    let divides_anew = bench.join_classic(Join {
        member: Some(leader.member.clone()),
        ..join("a")
    });
    assert_eq!(bench.hear(divides_anew), None);
    assert!(bench.beat(&caller(&other)).is_err());
}

#[test]
fn the_protocol_is_the_one_that_most_like_best_of_those_that_all_know() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let knows = |client: &str, names: &[&str]| Join {
        protocols: protocols(names),
        ..join(client)
    };
    let joins = [
        knows("a", &["own", "range", "sticky"]),
        knows("b", &["sticky", "range"]),
        knows("c", &["sticky", "range"]),
    ];
    let tickets = joins.map(|join| bench.join_classic(join));
    let odd = bench.join_classic(knows("d", &["own"]));
    let refused = bench.hear(odd).unwrap().unwrap_err();
    assert_eq!(refused.reason(), Reason::GroupProtocolMismatch);
    assert!(
        refused
            .to_string()
            .contains("partition.assignment.strategy"),
        "{refused}"
    );
    bench.pass(3_000);
    for ticket in tickets {
        assert_eq!(bench.joined(ticket).protocol, "sticky");
    }
}

#[test]
fn members_go_on_after_a_restart_of_the_coordinator() {
    let mut bench = Bench::new(&[("orders", 16)]);
    let [leader, other] = bench.pair();
    let before = bench.describe_group();
    bench.restart();
    assert_eq!(bench.describe_group(), before);
    for member in [&leader, &other] {
        bench.beat(&caller(member)).unwrap();
        let again = bench.sync(member, &[]);
        assert!(!bench.synced(again).assignment.is_empty());
    }
}

#[test]
fn a_generation_that_a_restart_interrupts_is_not_begun_twice() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let [leader, other] = bench.pair();
    let join_again = |bench: &mut Bench, member: &Joined, name: &str| {
        bench.join_classic(Join {
            member: Some(member.member.clone()),
            ..join(name)
        })
    };
    let tickets = [
        join_again(&mut bench, &leader, "a"),
        join_again(&mut bench, &other, "b"),
    ];
    let [interrupted, _] = tickets.map(|ticket| bench.joined(ticket));
    bench.restart();
    let late = bench.sync(&interrupted, &[(&interrupted, "all")]);
    let refused = bench.hear(late).unwrap().unwrap_err();
    assert_eq!(refused.reason(), Reason::RebalanceInProgress);
    let tickets = [
        join_again(&mut bench, &other, "b"),
        join_again(&mut bench, &leader, "a"),
    ];
    let [next, _] = tickets.map(|ticket| bench.joined(ticket));
    assert!(next.generation.0 > interrupted.generation.0);
}
