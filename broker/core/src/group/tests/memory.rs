//! The memory limit rejects only requests that would increase memory use.

use crate::coordinator::MemoryContext;
use crate::group::testing::{Consumer, join, offset, partition};
use crate::group::*;
use crate::groups_topic::GroupConfig;
use crate::groups_topic::testing::Harness;

const LIMIT_BYTES: usize = 1 << 20;

fn new_harness() -> Harness {
    let config = GroupConfig {
        state_bytes_max: LIMIT_BYTES,
        ..GroupConfig::default()
    };
    Harness::with_config(&[("orders", 1_000)], config)
}

fn set_other_bytes(harness: &mut Harness, other_bytes: usize) {
    harness.coordinator.set_memory_context(MemoryContext {
        other_bytes,
        ..MemoryContext::default()
    });
}

/// Returns whether each offset was stored.
fn commit(
    harness: &mut Harness,
    group: &str,
    partitions: impl IntoIterator<Item = u32>,
) -> Result<Vec<bool>, Rejection> {
    let offsets = partitions
        .into_iter()
        .map(|index| (partition(1, index), offset(1)))
        .collect();
    match harness.request(
        group,
        Request::Commit {
            caller: None,
            offsets,
            condition: CommitCondition::Always,
        },
    )? {
        Response::Partitions(results) => Ok(results.iter().map(Result::is_ok).collect()),
        other => panic!("{other:?}"),
    }
}

#[test]
fn new_groups_are_rejected_before_existing_ones_stop_growing() {
    let mut harness = new_harness();
    commit(&mut harness, "old", 0..500).unwrap();
    set_other_bytes(&mut harness, LIMIT_BYTES / 4 * 3);
    let error = commit(&mut harness, "new", [0]).unwrap_err().to_string();
    assert!(
        error.ends_with("beyond 786432; delete unused groups, or raise memory.limit_bytes"),
        "{error}"
    );
    assert_eq!(commit(&mut harness, "old", [500]), Ok(vec![true]));

    set_other_bytes(&mut harness, LIMIT_BYTES);
    assert_eq!(commit(&mut harness, "old", [0, 501]), Ok(vec![true, false]));
    set_other_bytes(&mut harness, 0);
    assert_eq!(commit(&mut harness, "new", [0]), Ok(vec![true]));
}

#[test]
fn consumers_of_groups_stored_above_the_limit_can_restart_after_offsets_have_grown() {
    let mut harness = new_harness();
    commit(&mut harness, "old", 0..1_000).unwrap();
    let other_bytes = 2 * LIMIT_BYTES;
    let stored_bytes = other_bytes + harness.coordinator.memory_bytes();
    let grow_others = |harness: &mut Harness, bytes| {
        harness.coordinator.set_memory_context(MemoryContext {
            other_bytes: other_bytes + bytes,
            stored_bytes,
            is_restoring: false,
        });
    };
    grow_others(&mut harness, 0);
    assert!(commit(&mut harness, "new", [0]).is_err());

    grow_others(&mut harness, LIMIT_BYTES / 8);
    assert_eq!(commit(&mut harness, "old", 0..1_000), Ok(vec![true; 1_000]));
    for number in 0..20 {
        Consumer::join(
            &mut harness,
            "old",
            join(&format!("m{number}"), &["orders"]),
        );
    }

    grow_others(&mut harness, LIMIT_BYTES / 4);
    let request = Request::Join(Box::new(join("last", &["orders"])));
    assert!(matches!(
        harness.request("old", request),
        Err(Rejection::MemoryLimitExceeded { .. })
    ));
}

#[test]
fn a_restore_ignores_the_limit() {
    let mut harness = new_harness();
    harness.coordinator.set_memory_context(MemoryContext {
        other_bytes: LIMIT_BYTES,
        stored_bytes: 0,
        is_restoring: true,
    });
    assert_eq!(commit(&mut harness, "old", 0..500), Ok(vec![true; 500]));
}
