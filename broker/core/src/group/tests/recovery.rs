//! Recovery by a new coordinator, wherever the previous one stopped.

use std::collections::BTreeSet;

use headwater_record::{BatchBuilder, Compression, LeaderEpoch, Offset};

use crate::group::testing::{Bench, Consumer, join, offset, partition, settle, written};
use crate::group::*;

const GROUP: &str = "billing";

/// Generates group traffic of every kind.
fn traffic(bench: &mut Bench) {
    let mut members: Vec<Consumer> = Vec::new();
    for round in 0..30_u64 {
        match round % 5 {
            0 | 1 | 3 => {
                let member = format!("m{round}");
                members.push(Consumer::join(
                    bench,
                    GROUP,
                    join(&member, &["orders", "bills"]),
                ));
            }
            2 => {
                let gone = members.remove(0);
                bench.ask(GROUP, Request::Leave(gone.caller)).unwrap();
            }
            _ => bench.pass(4_000),
        }
        for member in &mut members {
            if bench
                .ask(GROUP, Request::Heartbeat(member.caller.clone()))
                .is_ok()
            {
                member.beat(bench);
                let committed = member
                    .reads
                    .iter()
                    .map(|at| member.commit(bench, *at, round));
                assert!(committed.filter(Result::is_err).count() == 0);
            }
        }
        let offsets = vec![(partition(2, 0), offset(round))];
        let group = format!("other{}", round % 4);
        bench
            .ask(&group, Request::Commit { by: None, offsets })
            .unwrap();
        if round % 7 == 0 {
            bench.ask(&group, Request::Delete).unwrap();
        }
    }
}

#[test]
fn an_answer_waits_until_its_records_are_committed() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let mut first = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    bench.held_up = true;
    let joining = bench.send(GROUP, Request::Join(Box::new(join("b", &["orders"]))));
    let beat = bench.send(GROUP, Request::Heartbeat(first.caller.clone()));
    let elsewhere = bench.send("other", Request::Describe);
    for ticket in [joining, beat, elsewhere] {
        assert_eq!(bench.answer(ticket), None);
    }
    bench.lose_uncommitted();
    assert!(!first.beat(&mut bench), "the uncommitted join is lost");
    assert_eq!(first.reads.len(), 2);
}

#[test]
fn who_gives_up_refuses_all_that_wait() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let consumer = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    bench.held_up = true;
    let by = Some(consumer.caller.clone());
    let offsets = vec![(partition(1, 0), offset(3))];
    let commit = bench.send(GROUP, Request::Commit { by, offsets });
    let empty = Coordinator::new(
        bench.config,
        Replay::new(Offset::ZERO),
        bench.topology.clone(),
        &bench.context,
    );
    let outputs = std::mem::replace(&mut bench.coordinator, empty).abandon();
    assert_eq!(outputs.len(), 1);
    assert!(matches!(
        outputs[0],
        Output::Answer(ticket, Err(Refusal::NotCoordinator)) if ticket == commit
    ));
    assert!(Refusal::NotCoordinator.reason().retry_after().is_some());
}

#[test]
fn a_heartbeat_without_news_writes_nothing() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let mut consumer = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    let end = bench.log_end();
    bench.held_up = true;
    for _ in 0..100 {
        assert!(!consumer.beat(&mut bench), "the response is immediate");
        bench.pass(2_000);
    }
    assert_eq!(bench.log_end(), end);
}

#[test]
fn a_successor_knows_the_same_wherever_the_coordinator_stops() {
    let config = GroupConfig {
        log_bytes_rewrite: 0,
        ..GroupConfig::default()
    };
    let mut bench = Bench::with_config(&[("orders", 9), ("bills", 3)], config);
    bench.watched = true;
    let starts: BTreeSet<_> = (0..5)
        .map(|_| {
            traffic(&mut bench);
            bench.log_start
        })
        .collect();
    assert!(starts.len() >= 3, "all groups were rewritten several times");
    assert_eq!(
        bench.replay(Offset::ZERO).groups.bytes(),
        bench.coordinator.groups.bytes()
    );
    // Replay from any earlier offset gives the same state.
    let expected = written(&bench.coordinator.groups);
    for batch in bench.log.iter().step_by(7) {
        let from = batch.header().base_offset;
        if from <= bench.log_start {
            assert_eq!(
                written(&bench.replay(from).groups),
                expected,
                "read from {from}"
            );
        }
    }
}

#[test]
fn a_stop_between_any_two_records_leaves_one_reader_for_each_partition() {
    let mut bench = Bench::new(&[("orders", 9), ("bills", 3)]);
    traffic(&mut bench);
    let records = bench
        .log
        .iter()
        .flat_map(|batch| batch.records(1 << 20).unwrap());
    let records: Vec<_> = records.map(|stored| stored.record).collect();
    let mut replay = Replay::new(Offset::ZERO);
    for (at, record) in records.iter().enumerate() {
        let mut batch = BatchBuilder::new(Compression::None);
        batch.push(record).unwrap();
        let batch = batch.build().unwrap();
        replay
            .apply(&batch.stamped(Offset::new(at as u64), LeaderEpoch(1)))
            .unwrap();
        for (_, group) in replay.groups.behind(None) {
            let holds = group
                .members
                .values()
                .flat_map(|member| member.kept.holds.keys());
            let mut held = BTreeSet::new();
            for partition in holds {
                assert!(
                    held.insert(partition),
                    "two hold {partition:?} after record {at}"
                );
            }
        }
    }
}

#[test]
fn a_successor_finishes_what_was_begun() {
    let mut bench = Bench::new(&[("orders", 6)]);
    let mut first = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    let mut second = Consumer::join(&mut bench, GROUP, join("b", &["orders"]));
    bench.restart();
    assert!(first.beat(&mut bench));
    bench.restart();
    settle(&mut bench, &mut [&mut first, &mut second]);
    assert_eq!((first.reads.len(), second.reads.len()), (3, 3));
    // A member that does not return after the restart expires.
    bench.restart();
    for _ in 0..10 {
        bench.pass(1_000);
        first.beat(&mut bench);
    }
    first.beat(&mut bench);
    assert_eq!(first.reads.len(), 6);
}

#[test]
fn the_log_stays_short_whatever_is_written() {
    let config = GroupConfig {
        log_bytes_rewrite: 100_000,
        ..GroupConfig::default()
    };
    let mut bench = Bench::with_config(&[("orders", 100)], config);
    let consumer = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    let mut longest = 0;
    for round in 0..600 {
        let offsets = (0..100)
            .map(|index| (partition(1, index), offset(round)))
            .collect();
        let by = Some(consumer.caller.clone());
        bench.ask(GROUP, Request::Commit { by, offsets }).unwrap();
        longest = longest.max(bench.coordinator.outbox.log_bytes());
        let end = bench.log_start;
        bench.log.retain(|batch| batch.header().end_offset() > end);
    }
    let groups = bench.coordinator.groups.bytes() as u64;
    assert!(bench.log_start > Offset::ZERO);
    let least = config.log_bytes_rewrite;
    assert!(
        (least..least + 5 * groups + 10_000).contains(&longest),
        "{longest}, {groups}"
    );
    let read = bench.replay(bench.log_start);
    assert!(read.log_bytes <= longest);
    assert_eq!(written(&read.groups), written(&bench.coordinator.groups));
}

#[test]
fn on_a_full_disk_nothing_is_written_and_nobody_is_lost() {
    let mut bench = Bench::new(&[("orders", 2)]);
    let mut first = Consumer::join(&mut bench, GROUP, join("a", &["orders"]));
    let second = Consumer::join(&mut bench, GROUP, join("b", &["orders"]));
    let end = bench.log_end();
    bench.context.storage_full = true;
    bench.change_topics(&[("orders", 4)]);
    first.beat(&mut bench);
    first.beat(&mut bench);
    let refused = first.commit(&mut bench, first.reads[0], 1);
    assert_eq!(refused, Err(Refusal::StorageFull));
    assert!(bench.ask(GROUP, Request::Leave(second.caller)).is_err());
    for _ in 0..20 {
        bench.pass(1_000);
    }
    assert_eq!(bench.log_end(), end);

    bench.context.storage_full = false;
    first.beat(&mut bench);
    bench.pass(1_000);
    settle(&mut bench, &mut [&mut first]);
    assert_eq!(first.reads.len(), 4, "the other member has expired");
}

#[test]
fn groups_take_no_more_than_they_may() {
    let config = GroupConfig {
        state_bytes_max: 20_000,
        ..GroupConfig::default()
    };
    let mut bench = Bench::with_config(&[("orders", 2)], config);
    let join = |member: &str| Request::Join(Box::new(join(member, &["orders"])));
    let refused = (0..100).find_map(|number| bench.ask(&format!("g{number}"), join("m")).err());
    let refused = refused.expect("there is a bound");
    assert!(
        matches!(refused, Refusal::TooManyGroups { .. }),
        "{refused}"
    );
    assert!(bench.coordinator.groups.bytes() < 22_000);
    assert!(
        bench.ask("g0", join("m")).is_ok(),
        "an existing member may rejoin"
    );
    let offsets = vec![(partition(1, 0), offset(1))];
    assert!(
        bench
            .ask("new", Request::Commit { by: None, offsets })
            .is_err()
    );
}
