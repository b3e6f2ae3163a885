//! Membership and partition assignment.

use crate::group::testing::{Bench, Consumer, join, name, partition, settle};
use crate::group::*;

const GROUP: &str = "billing";

fn everything(consumers: &[&Consumer]) -> usize {
    let mut all: Vec<_> = consumers
        .iter()
        .flat_map(|consumer| &consumer.reads)
        .collect();
    let count = all.len();
    all.sort();
    all.dedup();
    assert_eq!(all.len(), count, "no partition is read twice");
    count
}

fn description(bench: &mut Bench) -> GroupDescription {
    match bench.ask(GROUP, Request::Describe).unwrap() {
        Answer::Group(description) => *description,
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_partition_moves_only_once_its_reader_has_given_it_up() {
    let mut bench = Bench::new(&[("orders", 4)]);
    let mut first = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    assert_eq!(first.reads.len(), 4);
    assert!(!first.beat(&mut bench), "nothing is new");

    let mut second = Consumer::join(&mut bench, GROUP, join("b", &["orders"]));
    assert_eq!(second.reads, []);
    assert!(
        bench.assigned.contains(&"a".to_owned()),
        "the member is notified"
    );
    assert_eq!(
        description(&mut bench).summary.state,
        GroupState::Reconciling
    );

    // The response with the new assignment is lost. The member retries and has released nothing.
    let before = first.clone();
    assert!(first.beat(&mut bench));
    assert_eq!(first.reads.len(), 2);
    first = before;
    assert!(first.beat(&mut bench));
    assert!(
        !second.beat(&mut bench),
        "the first has the revocation but may still be consuming"
    );

    assert!(!first.beat(&mut bench), "now it confirms");
    assert!(second.beat(&mut bench));
    assert_eq!((second.reads.len(), everything(&[&first, &second])), (2, 4));
    assert_eq!(description(&mut bench).summary.state, GroupState::Stable);
}

#[test]
fn who_joins_stops_only_the_partitions_that_move() {
    let mut bench = Bench::new(&[("orders", 12)]);
    let mut members: Vec<_> = (0..3)
        .map(|number| Consumer::join(&mut bench, GROUP, join(&format!("m{number}"), &["orders"])))
        .collect();
    settle(&mut bench, &mut members.iter_mut().collect::<Vec<_>>());
    let before: Vec<_> = members.iter().map(|member| member.reads.clone()).collect();
    members.push(Consumer::join(&mut bench, GROUP, join("m3", &["orders"])));
    settle(&mut bench, &mut members.iter_mut().collect::<Vec<_>>());
    for (member, before) in members.iter().zip(&before) {
        let kept = before
            .iter()
            .filter(|partition| member.reads.contains(partition))
            .count();
        assert_eq!((kept, member.reads.len()), (3, 3));
    }
}

#[test]
fn who_leaves_or_falls_silent_is_replaced() {
    let mut bench = Bench::new(&[("orders", 6)]);
    let mut first = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    let mut second = Consumer::join(&mut bench, GROUP, join("b", &["orders"]));
    let mut third = Consumer::join(&mut bench, GROUP, join("c", &["orders"]));
    settle(&mut bench, &mut [&mut first, &mut second, &mut third]);
    assert_eq!(everything(&[&first, &second, &third]), 6);

    bench
        .ask(GROUP, Request::Leave(third.caller.clone()))
        .unwrap();
    settle(&mut bench, &mut [&mut first, &mut second]);
    assert_eq!(everything(&[&first, &second]), 6);

    for _ in 0..9 {
        bench.pass(1_000);
        first.beat(&mut bench);
    }
    assert_eq!(first.reads.len(), 3, "the other has a second left");
    bench.pass(1_000);
    assert!(first.beat(&mut bench));
    assert_eq!(first.reads.len(), 6);
    let gone = bench
        .ask(GROUP, Request::Heartbeat(second.caller))
        .unwrap_err();
    assert!(matches!(gone, Refusal::UnknownMember { .. }), "{gone}");
}

#[test]
fn a_silent_member_is_missed_in_the_busiest_group() {
    let mut bench = Bench::new(&[("orders", 1)]);
    let silent = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    for number in 0..30 {
        bench.pass(500);
        Consumer::join(&mut bench, GROUP, join(&format!("m{number}"), &["orders"]));
    }
    assert!(bench.ask(GROUP, Request::Heartbeat(silent.caller)).is_err());
}

#[test]
fn who_gives_nothing_up_is_removed_after_the_rebalance_timeout() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let slow = Consumer::join(&mut bench, GROUP, join("slow", &["orders"]));
    let mut other = Consumer::join(&mut bench, GROUP, join("other", &["orders"]));
    for second in 0..30 {
        // It sends heartbeats but stays at its first assignment.
        assert!(slow.clone().beat(&mut bench), "after {second} s");
        other.beat(&mut bench);
        assert_eq!(other.reads, []);
        bench.pass(1_000);
    }
    assert!(bench.ask(GROUP, Request::Heartbeat(slow.caller)).is_err());
    assert!(other.beat(&mut bench));
    assert_eq!(other.reads.len(), 2);
}

#[test]
fn who_returns_keeps_its_partitions_and_ends_its_earlier_connection() {
    let mut bench = Bench::new(&[("orders", 4)]);
    let mut first = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    let mut second = Consumer::join(&mut bench, GROUP, join("b", &["orders"]));
    settle(&mut bench, &mut [&mut first, &mut second]);
    let again = Join {
        epoch: first.caller.epoch,
        ..join("a", &["orders"])
    };
    let answer = bench.ask(GROUP, Request::Join(Box::new(again))).unwrap();
    let Answer::Joined {
        assignment, kept, ..
    } = answer
    else {
        panic!("{answer:?}");
    };
    assert_eq!(assignment.partitions, first.reads);
    assert_eq!(kept, first.reads, "it keeps its positions");
    assert!(!second.beat(&mut bench), "nobody else is disturbed");

    let stale = bench
        .ask(GROUP, Request::Heartbeat(first.caller.clone()))
        .unwrap_err();
    assert!(matches!(stale, Refusal::StaleConnection { .. }), "{stale}");
    let late = first.commit(&mut bench, first.reads[0], 5).unwrap_err();
    assert!(matches!(late, Refusal::StaleConnection { .. }), "{late}");
    let leave = bench.ask(GROUP, Request::Leave(first.caller)).unwrap_err();
    assert!(matches!(leave, Refusal::StaleConnection { .. }), "{leave}");
}

#[test]
fn a_static_member_is_replaced_in_place() {
    let named = |member: &str| Join {
        instance: Some(InstanceId::new("pod-0").unwrap()),
        ..join(member, &["orders"])
    };
    let mut bench = Bench::new(&[("orders", 4)]);
    let mut old = Consumer::join(&mut bench, GROUP, named("a"));
    let mut other = Consumer::join(&mut bench, GROUP, join("b", &["orders"]));
    settle(&mut bench, &mut [&mut old, &mut other]);

    let mut new = Consumer::join(&mut bench, GROUP, named("c"));
    assert_eq!(new.reads, old.reads);
    assert!(!other.beat(&mut bench));
    assert!(!new.beat(&mut bench));
    let fenced = bench
        .ask(GROUP, Request::Heartbeat(old.caller.clone()))
        .unwrap_err();
    assert!(matches!(&fenced, Refusal::FencedInstance { current, .. } if current.as_str() == "c"));
    assert!(old.commit(&mut bench, old.reads[0], 5).is_err());
}

#[test]
fn what_comes_later_is_read_too() {
    let mut bench = Bench::new(&[("orders", 1)]);
    let pattern = TopicPattern::parse("orders.*", "default").unwrap();
    let by_pattern = Join {
        subscription: Subscription::new(vec![name("later")], Some(pattern)).unwrap(),
        ..join("a", &["orders"])
    };
    let mut consumer = Consumer::join(&mut bench, GROUP, by_pattern);
    assert_eq!(consumer.reads, [partition(1, 0)]);
    bench.change_topics(&[("orders", 2), ("orders.eu", 1), ("other", 1), ("later", 1)]);
    assert!(consumer.beat(&mut bench));
    let all = [
        partition(1, 0),
        partition(1, 1),
        partition(2, 0),
        partition(4, 0),
    ];
    assert_eq!(consumer.reads, all);

    bench.change_topics(&[("orders", 2)]);
    assert!(consumer.beat(&mut bench));
    assert_eq!(consumer.reads, all[..2]);
    assert!(!consumer.beat(&mut bench));
    assert_eq!(description(&mut bench).members[0].revoking, []);
}

#[test]
fn a_coordinator_that_stood_still_blames_nobody() {
    let mut bench = Bench::new(&[("orders", 1)]);
    let mut consumer = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    bench.pass(60_000);
    assert!(
        !consumer.beat(&mut bench),
        "the coordinator was stalled for a minute"
    );
    for _ in 0..10 {
        bench.pass(1_000);
    }
    assert!(
        bench
            .ask(GROUP, Request::Heartbeat(consumer.caller))
            .is_err()
    );
}

#[test]
fn a_coordinator_that_is_cut_off_answers_nobody_and_blames_nobody() {
    let mut bench = Bench::new(&[("orders", 1)]);
    let mut consumer = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    let end = bench.log_end();
    bench.context.cut_off = true;
    for _ in 0..60 {
        bench.pass(1_000);
        let refused = bench.ask(GROUP, Request::Heartbeat(consumer.caller.clone()));
        assert_eq!(refused, Err(Refusal::NotCoordinator));
    }
    assert_eq!(bench.log_end(), end, "it writes nothing");
    bench.context.cut_off = false;
    assert!(!consumer.beat(&mut bench), "it is still a member");
}

#[test]
fn partitions_are_divided_as_most_members_want() {
    let mut bench = Bench::new(&[("orders", 4), ("bills", 4)]);
    let range = |member: &str| Join {
        assignor: Assignor::Range,
        ..join(member, &["orders", "bills"])
    };
    let mut first = Consumer::join(&mut bench, GROUP, range("a"));
    let mut second = Consumer::join(&mut bench, GROUP, range("b"));
    let mut third = Consumer::join(&mut bench, GROUP, join("c", &["orders"]));
    bench
        .ask(GROUP, Request::Leave(third.caller.clone()))
        .unwrap();
    settle(&mut bench, &mut [&mut first, &mut second]);
    assert_eq!(description(&mut bench).summary.assignor, Assignor::Range);
    let halves = [
        partition(1, 0),
        partition(1, 1),
        partition(2, 0),
        partition(2, 1),
    ];
    assert_eq!(first.reads, halves);
    third = Consumer::join(&mut bench, GROUP, join("d", &["orders"]));
    assert_eq!(third.reads, []);
}

#[test]
fn a_group_of_many_settles() {
    let mut bench = Bench::new(&[("orders", 40), ("bills", 7), ("mail", 1)]);
    let topics: [&[&str]; 3] = [&["orders"], &["orders", "bills"], &["bills", "mail"]];
    let mut members: Vec<_> = (0..30)
        .map(|number| {
            let join = join(&format!("m{number}"), topics[number % 3]);
            Consumer::join(&mut bench, GROUP, join)
        })
        .collect();
    settle(&mut bench, &mut members.iter_mut().collect::<Vec<_>>());
    assert_eq!(everything(&members.iter().collect::<Vec<_>>()), 48);
    for gone in members.drain(..17) {
        bench.ask(GROUP, Request::Leave(gone.caller)).unwrap();
    }
    settle(&mut bench, &mut members.iter_mut().collect::<Vec<_>>());
    assert_eq!(everything(&members.iter().collect::<Vec<_>>()), 48);
}

#[test]
fn what_cannot_join_hears_why() {
    let mut bench = Bench::new(&[("orders", 1)]);
    let mut refused = |join: Join| bench.ask(GROUP, Request::Join(Box::new(join))).unwrap_err();
    let quick = refused(Join {
        session_timeout_ms: 999,
        ..join("a", &["orders"])
    });
    assert!(
        quick.to_string().contains("choose 1000 to 1800000"),
        "{quick}"
    );
    let slow = refused(Join {
        rebalance_timeout_ms: 3_600_001,
        ..join("a", &["orders"])
    });
    assert!(matches!(
        slow,
        Refusal::Timeout {
            field: std::borrow::Cow::Borrowed("rebalance_timeout_ms"),
            ..
        }
    ));
    for number in 0..limits::MEMBERS_MAX {
        let join = join(&format!("m{number}"), &["nothing"]);
        bench.ask(GROUP, Request::Join(Box::new(join))).unwrap();
    }
    let refused = bench
        .ask(GROUP, Request::Join(Box::new(join("a", &["orders"]))))
        .unwrap_err();
    assert!(matches!(refused, Refusal::TooManyMembers { .. }));
    let again = bench.ask(GROUP, Request::Join(Box::new(join("m1", &["orders"]))));
    assert!(again.is_ok(), "an existing member may rejoin");
}

#[test]
fn epochs_never_return() {
    let mut bench = Bench::new(&[("orders", 1)]);
    let first = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    bench
        .ask(GROUP, Request::Leave(first.caller.clone()))
        .unwrap();
    bench.ask(GROUP, Request::Delete).unwrap();
    let again = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    assert!(again.caller.joined > first.caller.epoch);
    assert!(first.commit(&mut bench, partition(1, 0), 5).is_err());
}

#[test]
fn groups_are_listed_by_name_and_page() {
    let mut bench = Bench::new(&[("orders", 1)]);
    for group in ["c", "a", "b"] {
        bench
            .ask(group, Request::Join(Box::new(join("m", &["orders"]))))
            .unwrap();
    }
    let page = |namespace: Option<&str>, after: Option<GroupKey>| {
        let groups = bench.coordinator.list(namespace, after.as_ref(), 2);
        groups
            .into_iter()
            .map(|group| group.summary.key)
            .collect::<Vec<_>>()
    };
    let first = page(None, None);
    assert_eq!(
        first.iter().map(GroupKey::name).collect::<Vec<_>>(),
        ["a", "b"]
    );
    assert_eq!(page(Some("default"), first.last().cloned())[0].name(), "c");
    assert_eq!(page(Some("shop"), None), []);
}
