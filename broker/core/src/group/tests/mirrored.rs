//! Tests how a group accepts the offsets that a mirror copies from its source cluster.

use headwater_record::Offset;

use crate::group::limits::METADATA_BYTES_MAX;
use crate::group::testing::{Consumer, join, offset, partition};
use crate::group::*;
use crate::groups_topic::testing::Harness;
use crate::ids::Revision;
use crate::names::TransactionalId;
use crate::transaction::Serial;

const GROUP: &str = "billing";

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
    let mut harness = Harness::new(&[("orders", 1)]);
    for (serial, offset, expected) in [(5, 50, 50), (5, 60, 60), (4, 70, 60), (6, 10, 10)] {
        assert_eq!(mirror(&mut harness, serial, &[at(0, offset)]), [true]);
        assert_eq!(stored(&mut harness), [Some(expected)]);
    }
    mirror(&mut harness, 5, &[replacing(0, 99)]);
    assert_eq!(stored(&mut harness), [Some(10)]);
}

#[test]
fn only_an_adoption_replaces_a_clients_commit_and_never_lowers_it() {
    let mut harness = Harness::new(&[("orders", 2)]);
    mirror(&mut harness, 5, &[at(0, 10), at(1, 10)]);
    commit_own(&mut harness, 0, offset(10));
    assert_eq!(mirror(&mut harness, 6, &[at(0, 10)]), [true]);
    assert_eq!(
        mirror(&mut harness, 7, &[at(0, 20), at(1, 20)]),
        [false, true]
    );
    assert_eq!(stored(&mut harness), [Some(10), Some(20)]);
    assert_eq!(mirror(&mut harness, 8, &[replacing(0, 9)]), [false]);
    assert_eq!(mirror(&mut harness, 8, &[replacing(0, 30)]), [true]);
    assert_eq!(mirror(&mut harness, 9, &[at(0, 40)]), [true]);
    assert_eq!(stored(&mut harness), [Some(40), Some(20)]);
}

#[test]
fn a_pending_offset_is_not_replaced() {
    let mut harness = Harness::new(&[("orders", 1)]);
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
    let mut harness = Harness::new(&[("orders", 2)]);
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
    let mut harness = Harness::new(&[("orders", 2)]);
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
    let mut harness = Harness::new(&[("orders", 2)]);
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
