//! Committing, fetching and expiring offsets.

use headwater_log::PartitionKey;

use crate::group::testing::{Consumer, join, name, offset, partition, settle, topic_id, topology};
use crate::group::*;
use crate::groups_topic::testing::Harness;
use crate::metadata::{ClockCorrection, ClockState, Image};

const GROUP: &str = "billing";
const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

fn progress(harness: &mut Harness, partition: PartitionKey) -> Progress {
    let partitions = Some(vec![partition]);
    match harness
        .request(
            GROUP,
            Request::FetchOffsets {
                partitions,
                requires_stable: false,
            },
        )
        .unwrap()
    {
        Response::Offsets(mut offsets) => offsets.pop().unwrap().1,
        other => panic!("{other:?}"),
    }
}

fn commit_as_non_member(
    harness: &mut Harness,
    partition: PartitionKey,
    position: u64,
) -> Result<(), Rejection> {
    let offsets = vec![(partition, offset(position))];
    match harness.request(
        GROUP,
        Request::Commit {
            caller: None,
            offsets,
            condition: CommitCondition::Always,
        },
    )? {
        Response::Partitions(mut results) => results.pop().unwrap(),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_member_commits_only_its_own_partitions() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let mut first = Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
    let mut second = Consumer::join(&mut harness, GROUP, join("b", &["orders"]));
    settle(&mut harness, &mut [&mut first, &mut second]);
    let (owned, foreign) = (first.assigned[0], second.assigned[0]);
    let offsets = vec![
        (owned, offset(7)),
        (foreign, offset(9)),
        (partition(1, 2), offset(1)),
    ];
    let caller = Some(first.caller.clone());
    let response = harness
        .request(
            GROUP,
            Request::Commit {
                caller,
                offsets,
                condition: CommitCondition::Always,
            },
        )
        .unwrap();
    let Response::Partitions(results) = response else {
        panic!("{response:?}");
    };
    assert_eq!(results[0], Ok(()));
    assert!(matches!(results[1], Err(Rejection::NotAssigned { .. })));
    assert!(matches!(
        results[2],
        Err(Rejection::UnknownPartition { .. })
    ));
    assert_eq!(
        progress(&mut harness, owned),
        Progress::Committed(offset(7))
    );
    assert_eq!(progress(&mut harness, foreign), Progress::NoOffset);
}

#[test]
fn a_regained_partition_rejects_commits_from_an_earlier_epoch() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let mut first = Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
    let before = first.clone();
    let mut second = Consumer::join(&mut harness, GROUP, join("b", &["orders"]));
    settle(&mut harness, &mut [&mut first, &mut second]);
    let moved = second.assigned[0];
    second.commit(&mut harness, moved, 100).unwrap();
    harness
        .request(GROUP, Request::Leave(second.caller))
        .unwrap();
    settle(&mut harness, &mut [&mut first]);

    let late = before.commit(&mut harness, moved, 50).unwrap_err();
    assert!(matches!(late, Rejection::StaleEpoch { .. }), "{late}");
    assert_eq!(
        progress(&mut harness, moved),
        Progress::Committed(offset(100))
    );
    let unmoved_partition = before
        .assigned
        .iter()
        .find(|partition| **partition != moved)
        .unwrap();
    before.commit(&mut harness, *unmoved_partition, 50).unwrap();
    first.commit(&mut harness, moved, 101).unwrap();
}

#[test]
fn a_revoked_partition_can_be_committed_until_it_is_released() {
    let mut harness = Harness::new(&[("orders", 2)]);
    let mut first = Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
    let all = first.assigned.clone();
    let mut second = Consumer::join(&mut harness, GROUP, join("b", &["orders"]));
    assert!(first.heartbeat(&mut harness));
    let revoked = *all
        .iter()
        .find(|partition| !first.assigned.contains(partition))
        .unwrap();
    first.commit(&mut harness, revoked, 8).unwrap();
    first.heartbeat(&mut harness);
    assert!(first.commit(&mut harness, revoked, 9).is_err());
    assert!(second.heartbeat(&mut harness));
    assert_eq!(
        progress(&mut harness, revoked),
        Progress::Committed(offset(8))
    );
}

#[test]
fn only_partitions_added_later_start_at_their_first_record() {
    let mut harness = Harness::new(&[("orders", 1)]);
    let mut consumer = Consumer::join(&mut harness, GROUP, join("a", &["orders", "later"]));
    harness.change_topics(&[("orders", 2), ("later", 1)]);
    consumer.heartbeat(&mut harness);
    for restarted in [false, true] {
        assert_eq!(
            progress(&mut harness, partition(1, 0)),
            Progress::NoOffset,
            "{restarted}"
        );
        assert_eq!(
            progress(&mut harness, partition(1, 1)),
            Progress::NewPartition,
            "{restarted}"
        );
        assert_eq!(
            progress(&mut harness, partition(2, 0)),
            Progress::NewPartition,
            "{restarted}"
        );
        harness.restart();
    }
}

#[test]
fn a_recreated_topic_starts_without_offsets() {
    let mut harness = Harness::new(&[("orders", 1)]);
    let mut consumer = Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
    consumer.commit(&mut harness, partition(1, 0), 70).unwrap();
    let again = TopicInfo {
        id: topic_id(9),
        partition_count: 1,
    };
    harness.set_topology(Topology::new([(name("orders"), again)]));
    assert!(consumer.heartbeat(&mut harness));
    assert_eq!(consumer.assigned, [partition(9, 0)]);
    assert_eq!(
        progress(&mut harness, partition(9, 0)),
        Progress::NewPartition
    );
    assert!(consumer.commit(&mut harness, partition(1, 0), 71).is_err());
    let all = harness
        .request(
            GROUP,
            Request::FetchOffsets {
                partitions: None,
                requires_stable: false,
            },
        )
        .unwrap();
    assert_eq!(
        all,
        Response::Offsets(Vec::new()),
        "offsets of deleted topics are removed"
    );
}

#[test]
fn non_members_change_offsets_only_while_the_group_is_empty() {
    let mut harness = Harness::new(&[("orders", 2)]);
    commit_as_non_member(&mut harness, partition(1, 1), 40).unwrap();
    let consumer = Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
    assert_eq!(
        progress(&mut harness, partition(1, 1)),
        Progress::Committed(offset(40))
    );
    let rejected = commit_as_non_member(&mut harness, partition(1, 1), 41).unwrap_err();
    assert!(
        matches!(rejected, Rejection::GroupNotEmpty { members: 1, .. }),
        "{rejected}"
    );
    assert!(matches!(
        harness.request(GROUP, Request::Delete),
        Err(Rejection::GroupNotEmpty { .. })
    ));
    let delete = Request::DeleteOffsets(vec![partition(1, 1)]);
    let response = harness.request(GROUP, delete.clone()).unwrap();
    assert!(
        matches!(&response, Response::Partitions(results) if results[0].is_err()),
        "{response:?}"
    );

    harness
        .request(GROUP, Request::Leave(consumer.caller))
        .unwrap();
    commit_as_non_member(&mut harness, partition(1, 0), 41).unwrap();
    assert_eq!(
        harness.request(GROUP, delete),
        Ok(Response::Partitions(vec![Ok(())]))
    );
    assert_eq!(progress(&mut harness, partition(1, 1)), Progress::NoOffset);
    assert_eq!(
        progress(&mut harness, partition(1, 0)),
        Progress::Committed(offset(41))
    );

    assert_eq!(harness.request(GROUP, Request::Delete), Ok(Response::Done));
    assert!(matches!(
        harness.request(GROUP, Request::Delete),
        Err(Rejection::GroupNotFound { .. })
    ));
    assert!(matches!(
        harness.request(GROUP, Request::Describe),
        Err(Rejection::GroupNotFound { .. })
    ));
    assert_eq!(progress(&mut harness, partition(1, 0)), Progress::NoOffset);
}

#[test]
fn a_group_that_a_wrong_clock_has_dated_expires_a_week_after_the_confirmation() {
    let error_ms = 400 * DAY_MS;
    for offset_ms in [error_ms as i64, -(error_ms as i64)] {
        let mut harness = Harness::new(&[("orders", 1)]);
        harness.context.now.wall_ms += offset_ms;
        commit_as_non_member(&mut harness, partition(1, 0), 70).unwrap();
        harness.context.now.wall_ms -= offset_ms;
        let time_ms = harness.context.now.wall_ms;
        let clock = ClockState {
            time_ms: Some(time_ms),
            corrections: vec![ClockCorrection { time_ms, error_ms }],
            ..ClockState::default()
        };
        harness.context.clock_repair = clock.repair();
        let mut exists_after_hours = |hours: u64| {
            (0..hours).for_each(|_| harness.advance(DAY_MS / 24));
            harness.request(GROUP, Request::Describe).is_ok()
        };
        assert!(exists_after_hours(7 * 24 - 1), "{offset_ms}");
        assert!(!exists_after_hours(3), "{offset_ms}");
    }
}

#[test]
fn offsets_expire_a_week_after_the_last_member_or_commit() {
    let mut harness = Harness::new(&[("orders", 1)]);
    let consumer = Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
    consumer.commit(&mut harness, partition(1, 0), 70).unwrap();
    // Advance an hour at a time, to keep up with the coordinator's wall-clock checks.
    let wait = |harness: &mut Harness, days: u64| {
        (0..24 * days).for_each(|_| harness.advance(DAY_MS / 24))
    };
    harness
        .request(GROUP, Request::Leave(consumer.caller))
        .unwrap();
    wait(&mut harness, 6);
    commit_as_non_member(&mut harness, partition(1, 0), 71).unwrap();
    harness.restart();
    wait(&mut harness, 6);
    assert_eq!(
        progress(&mut harness, partition(1, 0)),
        Progress::Committed(offset(71))
    );
    harness.context.wall_clock_suspect = true;
    wait(&mut harness, 2);
    assert_eq!(
        progress(&mut harness, partition(1, 0)),
        Progress::Committed(offset(71))
    );
    harness.context.wall_clock_suspect = false;
    wait(&mut harness, 1);
    assert!(matches!(
        harness.request(GROUP, Request::Describe),
        Err(Rejection::GroupNotFound { .. })
    ));
}

#[test]
fn offsets_do_not_expire_while_cleanup_is_paused() {
    let mut harness = Harness::new(&[("orders", 1)]);
    commit_as_non_member(&mut harness, partition(1, 0), 71).unwrap();
    let resumed = Image::default();
    let mut paused = Image::default();
    paused.pause_cleanup();
    for (image, is_kept) in [(&paused, true), (&resumed, false)] {
        harness.set_topology(topology(&[("orders", 1)]).updated(&resumed, image));
        (0..8).for_each(|_| harness.advance(DAY_MS));
        assert_eq!(harness.request(GROUP, Request::Describe).is_ok(), is_kept);
    }
}

#[test]
fn oversized_offset_metadata_is_rejected() {
    let mut harness = Harness::new(&[("orders", 1)]);
    let long = CommittedOffset {
        metadata: "x".repeat(limits::METADATA_BYTES_MAX + 1).into(),
        ..offset(1)
    };
    let offsets = vec![(partition(1, 0), long)];
    let response = harness
        .request(
            GROUP,
            Request::Commit {
                caller: None,
                offsets,
                condition: CommitCondition::Always,
            },
        )
        .unwrap();
    let rejected = Rejection::MetadataTooLong { bytes: 4_097 };
    assert_eq!(response, Response::Partitions(vec![Err(rejected)]));
}

#[cfg(feature = "planted")]
#[test]
fn each_planted_bug_is_found() {
    use headwater_log::planted::{self, Bug};

    planted::assert_found(
        Bug::GroupCommitUnchecked,
        a_regained_partition_rejects_commits_from_an_earlier_epoch,
    );
}
