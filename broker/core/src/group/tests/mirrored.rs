//! Tests how a group accepts the offsets that a mirror copies from its source cluster.

use headwater_record::Offset;

use crate::group::limits::METADATA_BYTES_MAX;
use crate::group::testing::{Consumer, join, offset, partition, topic_id};
use crate::group::topology::ReadOnly;
use crate::group::*;
use crate::groups_topic::testing::Harness;
use crate::ids::Revision;
use crate::names::TransactionalId;
use crate::transaction::Serial;

const GROUP: &str = "billing";

/// Starts a coordinator that knows one mirrored topic.
fn start(partitions: u32) -> Harness {
    let mut harness = Harness::new(&[("orders", partitions)]);
    set_read_only(&mut harness, Some(ReadOnly::Mirrored));
    harness
}

fn set_read_only(harness: &mut Harness, cause: Option<ReadOnly>) {
    let mut topology = Topology::clone(&harness.topology);
    match cause {
        Some(cause) => topology.read_only.insert(topic_id(1), cause),
        None => topology.read_only.remove(&topic_id(1)),
    };
    harness.set_topology(topology);
}

fn at(index: u32, offset: u64) -> MirroredOffset {
    MirroredOffset {
        partition: partition(1, index),
        offset: Offset::new(offset),
        metadata: String::new(),
        replaces_own: false,
    }
}

fn replacing(index: u32, offset: u64) -> MirroredOffset {
    MirroredOffset {
        replaces_own: true,
        ..at(index, offset)
    }
}

fn try_mirror(
    harness: &mut Harness,
    serial: u64,
    offsets: &[MirroredOffset],
) -> Result<Vec<bool>, Rejection> {
    let serial = Revision(serial);
    let offsets = offsets.to_vec();
    let request = Request::CommitMirrored(CommitMirrored { serial, offsets });
    harness
        .request(GROUP, request)
        .and_then(CommitMirrored::accepted)
}

fn mirror(harness: &mut Harness, serial: u64, offsets: &[MirroredOffset]) -> Vec<bool> {
    try_mirror(harness, serial, offsets).unwrap()
}

fn commit_own(harness: &mut Harness, index: u32, offset: CommittedOffset) {
    let request = Request::Commit {
        caller: None,
        offsets: vec![(partition(1, index), offset)],
        condition: CommitCondition::Always,
    };
    harness.request(GROUP, request).unwrap();
}

/// Returns the offsets in partition order. A pending one is `None`.
fn stored(harness: &mut Harness) -> Vec<Option<u64>> {
    let request = Request::FetchOffsets {
        partitions: None,
        requires_stable: true,
    };
    let Ok(Response::Offsets(offsets)) = harness.request(GROUP, request) else {
        panic!("no offsets");
    };
    offsets
        .into_iter()
        .map(|(_, it)| Some(it.committed()?.offset.get()))
        .collect()
}

#[test]
fn the_latest_checkpoint_wins_even_with_a_lower_offset() {
    let mut harness = start(1);
    for (serial, offset, expected) in [(5, 50, 50), (5, 60, 60), (4, 70, 60), (6, 10, 10)] {
        assert_eq!(mirror(&mut harness, serial, &[at(0, offset)]), [true]);
        assert_eq!(stored(&mut harness), [Some(expected)]);
    }
    mirror(&mut harness, 5, &[replacing(0, 99)]);
    assert_eq!(stored(&mut harness), [Some(10)]);
}

#[test]
fn the_side_that_has_changed_wins_and_a_change_of_both_is_refused() {
    let mut harness = start(1);
    mirror(&mut harness, 5, &[at(0, 10)]);
    commit_own(&mut harness, 0, offset(30));
    commit_own(&mut harness, 0, offset(40));
    harness.restart();
    for source in [at, replacing] {
        assert_eq!(mirror(&mut harness, 6, &[source(0, 10)]), [true]);
        assert_eq!(mirror(&mut harness, 6, &[source(0, 20)]), [false]);
        assert_eq!(mirror(&mut harness, 6, &[source(0, 99)]), [false]);
        assert_eq!(stored(&mut harness), [Some(40)]);
    }
    // Equal offsets end the conflict, and the group follows the source again.
    commit_own(&mut harness, 0, offset(99));
    assert_eq!(mirror(&mut harness, 7, &[at(0, 99)]), [true]);
    assert_eq!(mirror(&mut harness, 7, &[at(0, 5)]), [true]);
    assert_eq!(stored(&mut harness), [Some(5)]);
}

#[test]
fn a_commit_of_the_copied_offset_is_no_change() {
    let mut harness = start(1);
    mirror(&mut harness, 5, &[at(0, 10)]);
    commit_own(&mut harness, 0, offset(10));
    assert_eq!(mirror(&mut harness, 6, &[at(0, 1_000)]), [true]);
    assert_eq!(stored(&mut harness), [Some(1_000)]);
}

#[test]
fn a_first_commit_on_each_side_is_a_conflict_even_in_an_adopted_topic() {
    let mut harness = start(1);
    commit_own(&mut harness, 0, offset(10));
    assert_eq!(mirror(&mut harness, 5, &[replacing(0, 20)]), [false]);
}

#[test]
fn an_adoption_replaces_earlier_commits_in_both_directions() {
    let mut harness = start(2);
    set_read_only(&mut harness, None);
    commit_own(&mut harness, 0, offset(100));
    commit_own(&mut harness, 1, offset(100));
    let offsets = [replacing(0, 20), replacing(1, 150)];
    // A checkpoint that arrives after a promotion changes nothing.
    assert_eq!(mirror(&mut harness, 5, &offsets), [false, false]);
    set_read_only(&mut harness, Some(ReadOnly::Mirrored));
    assert_eq!(mirror(&mut harness, 5, &offsets), [true, true]);
    assert_eq!(stored(&mut harness), [Some(20), Some(150)]);
}

#[test]
fn a_baseline_outlasts_its_mirror_but_not_a_promotion() {
    for (between, expected) in [(Some(ReadOnly::Unlinked), 30), (None, 10)] {
        let mut harness = start(1);
        mirror(&mut harness, 5, &[at(0, 10)]);
        commit_own(&mut harness, 0, offset(30));
        set_read_only(&mut harness, between);
        set_read_only(&mut harness, Some(ReadOnly::Mirrored));
        harness.restart();
        assert_eq!(mirror(&mut harness, 6, &[replacing(0, 10)]), [true]);
        assert_eq!(stored(&mut harness), [Some(expected)]);
    }
}

#[test]
fn below_level_14_no_baseline_is_stored_and_no_commit_is_lowered() {
    let mut harness = start(1);
    let mut topology = Topology::clone(&harness.topology);
    topology.is_below_gaps_level = true;
    harness.set_topology(topology);
    mirror(&mut harness, 5, &[at(0, 10)]);
    commit_own(&mut harness, 0, offset(30));
    assert_eq!(mirror(&mut harness, 6, &[at(0, 30)]), [true]);
    assert_eq!(mirror(&mut harness, 6, &[at(0, 40)]), [false]);
    assert_eq!(mirror(&mut harness, 6, &[replacing(0, 10)]), [false]);
    assert_eq!(mirror(&mut harness, 6, &[replacing(0, 40)]), [true]);
    assert_eq!(stored(&mut harness), [Some(40)]);
}

#[test]
fn a_pending_offset_is_not_replaced() {
    let mut harness = start(1);
    let commit = CommitInTransaction {
        transaction: VerifiedTransaction {
            id: TransactionalId::new("default", "till").unwrap(),
            producer_id: 7,
            serial: Serial(1),
        },
        member: None,
        offsets: vec![(partition(1, 0), offset(3))],
    };
    harness
        .request(GROUP, Request::CommitInTransaction(Box::new(commit)))
        .unwrap();
    assert_eq!(mirror(&mut harness, 5, &[at(0, 10)]), [false]);
    assert_eq!(mirror(&mut harness, 5, &[replacing(0, 10)]), [false]);
    assert_eq!(stored(&mut harness), [None]);
}

#[test]
fn a_group_with_members_accepts_no_mirrored_offset() {
    let mut harness = start(2);
    let member = Consumer::join(&mut harness, GROUP, join("a", &["orders"]));
    let offsets = [at(0, 10), replacing(1, 10)];
    assert_eq!(mirror(&mut harness, 5, &offsets), [false, false]);
    assert!(stored(&mut harness).is_empty());
    harness
        .request(GROUP, Request::Leave(member.caller))
        .unwrap();
    assert_eq!(mirror(&mut harness, 5, &offsets), [true, true]);
}

#[test]
fn the_serial_survives_a_rewrite_and_a_replay() {
    let mut harness = start(2);
    mirror(&mut harness, 5, &[at(0, 10)]);
    let end = harness.log_end();
    while harness.log_start < end {
        let metadata = "x".repeat(METADATA_BYTES_MAX).into();
        commit_own(
            &mut harness,
            1,
            CommittedOffset {
                metadata,
                ..offset(1)
            },
        );
    }
    harness.restart();
    for (serial, expected) in [(4, 10), (5, 20)] {
        assert_eq!(
            mirror(&mut harness, serial, &[at(0, 20), at(1, 20)]),
            [true, false]
        );
        assert_eq!(stored(&mut harness), [Some(expected), Some(1)]);
    }
}

#[test]
fn an_unknown_partition_is_retried_and_long_metadata_is_not() {
    let mut harness = start(2);
    let long = MirroredOffset {
        metadata: "x".repeat(METADATA_BYTES_MAX + 1),
        ..at(0, 10)
    };
    assert_eq!(mirror(&mut harness, 5, &[long, at(1, 10)]), [false, true]);
    let partition = partition(1, 2);
    assert_eq!(
        try_mirror(&mut harness, 5, &[at(2, 10)]),
        Err(Rejection::UnknownPartition { partition })
    );
}
