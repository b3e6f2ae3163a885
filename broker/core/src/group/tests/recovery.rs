//! Recovery by a new coordinator, wherever the previous one stopped.

use std::collections::BTreeSet;

use headwater_record::{BatchBuilder, Compression, LeaderEpoch, Offset};

use crate::group::testing::{Consumer, join, offset, partition, persistent_state, settle};
use crate::group::*;
use crate::groups_topic::testing::Harness;
use crate::groups_topic::{Coordinator, GroupConfig, Output, Replay};

const GROUP: &str = "billing";

/// Generates group traffic of every kind.
fn generate_traffic(harness: &mut Harness) {
    let mut members: Vec<Consumer> = Vec::new();
    for round in 0..30_u64 {
        match round % 5 {
            0 | 1 | 3 => {
                let member = format!("m{round}");
                members.push(Consumer::join(
                    harness,
                    GROUP,
                    join(&member, &["orders", "bills"]),
                ));
            }
            2 => {
                let departed = members.remove(0);
                harness
                    .request(GROUP, Request::Leave(departed.caller))
                    .unwrap();
            }
            _ => harness.advance(4_000),
        }
        for member in &mut members {
            if harness
                .request(GROUP, Request::Heartbeat(member.caller.clone()))
                .is_ok()
            {
                member.heartbeat(harness);
                let committed = member
                    .assigned
                    .iter()
                    .map(|at| member.commit(harness, *at, round));
                assert!(committed.filter(Result::is_err).count() == 0);
            }
        }
        let offsets = vec![(partition(2, 0), offset(round))];
        let group = format!("other{}", round % 4);
        harness
            .request(
                &group,
                Request::Commit {
                    caller: None,
                    offsets,
                    condition: CommitCondition::Always,
                },
            )
            .unwrap();
        if round % 7 == 0 {
            harness.request(&group, Request::Delete).unwrap();
        }
    }
}

#[test]
fn a_response_waits_until_its_records_are_committed() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let mut first = Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
    harness.commits_paused = true;
    let joining = harness.send(GROUP, Request::Join(Box::new(join("b", &["orders"]))));
    let heartbeat = harness.send(GROUP, Request::Heartbeat(first.caller.clone()));
    let other_group = harness.send("other", Request::Describe);
    for ticket in [joining, heartbeat, other_group] {
        assert_eq!(harness.take_response(ticket), None);
    }
    harness.lose_uncommitted();
    assert!(
        !first.heartbeat(&mut harness),
        "the uncommitted join is lost"
    );
    assert_eq!(first.assigned.len(), 2);
}

#[test]
fn abandoning_rejects_all_held_responses() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let consumer = Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
    harness.commits_paused = true;
    let caller = Some(consumer.caller.clone());
    let offsets = vec![(partition(1, 0), offset(3))];
    let commit = harness.send(
        GROUP,
        Request::Commit {
            caller,
            offsets,
            condition: CommitCondition::Always,
        },
    );
    let empty = Coordinator::new(
        harness.config,
        Replay::new(Offset::ZERO),
        harness.topology.clone(),
        &harness.context,
    );
    let outputs = std::mem::replace(&mut harness.coordinator, empty).abandon();
    assert_eq!(outputs.len(), 1);
    assert!(matches!(
        outputs[0],
        Output::Response(ticket, Err(Rejection::NotCoordinator)) if ticket == commit
    ));
    assert!(Rejection::NotCoordinator.reason().retry_after().is_some());
}

#[test]
fn a_heartbeat_without_changes_writes_nothing() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let mut consumer = Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
    let end = harness.log_end();
    harness.commits_paused = true;
    for _ in 0..100 {
        assert!(
            !consumer.heartbeat(&mut harness),
            "the response is immediate"
        );
        harness.advance(2_000);
    }
    assert_eq!(harness.log_end(), end);
}

#[test]
fn replay_matches_the_coordinator_at_every_step() {
    let config = GroupConfig {
        rewrite_threshold_bytes: 0,
        ..GroupConfig::default()
    };
    let mut harness = Harness::with_config(&[("orders", 9), ("bills", 3)], config);
    harness.verify_rewrites = true;
    let starts: BTreeSet<_> = (0..5)
        .map(|_| {
            generate_traffic(&mut harness);
            harness.log_start
        })
        .collect();
    assert!(starts.len() >= 3, "all groups were rewritten several times");
    assert_eq!(
        harness.replay(Offset::ZERO).group_state().groups.bytes(),
        harness.coordinator.group_state().groups.bytes()
    );
    // Replay from any earlier offset gives the same state.
    let expected = persistent_state(harness.coordinator.group_state());
    for batch in harness.log.iter().step_by(7) {
        let from = batch.header().base_offset;
        if from <= harness.log_start {
            assert_eq!(
                persistent_state(harness.replay(from).group_state()),
                expected,
                "read from {from}"
            );
        }
    }
}

#[test]
fn every_log_prefix_has_one_owner_per_partition() {
    let mut harness = Harness::new(&[("orders", 9), ("bills", 3)]);
    generate_traffic(&mut harness);
    let records: Vec<_> = harness
        .log
        .iter()
        .flat_map(|batch| batch.records(1 << 20).unwrap())
        .map(|stored| stored.record)
        .collect();
    let mut replay = Replay::new(Offset::ZERO);
    for (at, record) in records.iter().enumerate() {
        let mut batch = BatchBuilder::new(Compression::None);
        batch.push(record).unwrap();
        let batch = batch.build().unwrap();
        replay
            .apply(&batch.stamped(Offset::new(at as u64), LeaderEpoch(1)))
            .unwrap();
        for (_, group) in replay.group_state().groups.after(None) {
            let owned = group
                .members
                .values()
                .flat_map(|member| member.membership.owned.keys());
            let mut held = BTreeSet::new();
            for partition in owned {
                assert!(
                    held.insert(partition),
                    "two hold {partition:?} after record {at}"
                );
            }
        }
    }
}

#[test]
fn a_new_coordinator_completes_an_interrupted_rebalance() {
    let mut harness = Harness::new(&[("orders", 6)]);
    let mut first = Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
    let mut second = Consumer::join(&mut harness, GROUP, join("b", &["orders"]));
    harness.restart();
    assert!(first.heartbeat(&mut harness));
    harness.restart();
    settle(&mut harness, &mut [&mut first, &mut second]);
    assert_eq!((first.assigned.len(), second.assigned.len()), (3, 3));
    // A member that does not return after the restart expires.
    harness.restart();
    for _ in 0..10 {
        harness.advance(1_000);
        first.heartbeat(&mut harness);
    }
    first.heartbeat(&mut harness);
    assert_eq!(first.assigned.len(), 6);
}

#[test]
fn the_log_size_stays_bounded() {
    let config = GroupConfig {
        rewrite_threshold_bytes: 100_000,
        ..GroupConfig::default()
    };
    let mut harness = Harness::with_config(&[("orders", 100)], config);
    let consumer = Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
    let mut max_log_bytes = 0;
    for round in 0..600 {
        let offsets = (0..100)
            .map(|index| (partition(1, index), offset(round)))
            .collect();
        let caller = Some(consumer.caller.clone());
        harness
            .request(
                GROUP,
                Request::Commit {
                    caller,
                    offsets,
                    condition: CommitCondition::Always,
                },
            )
            .unwrap();
        max_log_bytes = max_log_bytes.max(harness.coordinator.log_bytes());
        let end = harness.log_start;
        harness
            .log
            .retain(|batch| batch.header().end_offset() > end);
    }
    let groups_bytes = harness.coordinator.group_state().groups.bytes() as u64;
    assert!(harness.log_start > Offset::ZERO);
    let threshold_bytes = config.rewrite_threshold_bytes;
    assert!(
        (threshold_bytes..threshold_bytes + 5 * groups_bytes + 10_000).contains(&max_log_bytes),
        "{max_log_bytes}, {groups_bytes}"
    );
    let replay = harness.replay(harness.log_start);
    assert!(replay.log_bytes() <= max_log_bytes);
    assert_eq!(
        persistent_state(replay.group_state()),
        persistent_state(harness.coordinator.group_state())
    );
}

#[test]
fn a_full_disk_blocks_writes_and_expires_no_member() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let mut first = Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
    let second = Consumer::join(&mut harness, GROUP, join("b", &["orders"]));
    let end = harness.log_end();
    harness.context.storage_full = true;
    harness.change_topics(&[("orders", 4)]);
    first.heartbeat(&mut harness);
    first.heartbeat(&mut harness);
    let rejected = first.commit(&mut harness, first.assigned[0], 1);
    assert_eq!(rejected, Err(Rejection::StorageFull));
    assert!(
        harness
            .request(GROUP, Request::Leave(second.caller))
            .is_err()
    );
    for _ in 0..20 {
        harness.advance(1_000);
    }
    assert_eq!(harness.log_end(), end);

    harness.context.storage_full = false;
    first.heartbeat(&mut harness);
    harness.advance(1_000);
    settle(&mut harness, &mut [&mut first]);
    assert_eq!(first.assigned.len(), 4, "the other member has expired");
}

#[test]
fn groups_stay_within_the_memory_limit() {
    let config = GroupConfig {
        state_bytes_max: 20_000,
        ..GroupConfig::default()
    };
    let mut harness = Harness::with_config(&[("orders", 2)], config);
    let join = |member: &str| Request::Join(Box::new(join(member, &["orders"])));
    let rejected = (0..100)
        .find_map(|number| harness.request(&format!("g{number}"), join("m")).err())
        .expect("there is a bound");
    assert!(
        matches!(rejected, Rejection::MemoryLimitExceeded { .. }),
        "{rejected}"
    );
    assert!(harness.coordinator.group_state().groups.bytes() < 22_000);
    assert!(
        harness.request("g0", join("m")).is_ok(),
        "an existing member may rejoin"
    );
    let offsets = vec![(partition(1, 0), offset(1))];
    assert!(
        harness
            .request(
                "new",
                Request::Commit {
                    caller: None,
                    offsets,
                    condition: CommitCondition::Always
                }
            )
            .is_err()
    );
}
