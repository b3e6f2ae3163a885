//! Tests in which another process of the same cluster takes ownership of the tier's objects. That
//! process runs on the same disk after it was reattached, or on a copy of the disk.

use headwater_log::frame;
use headwater_log::planted::{self, Bug};
use headwater_tier::limits::{CONFIRMED_AGE_MS_MAX, FENCE_AGE_MS_MAX, OWNERS_KEPT};
use headwater_tier::{FenceWatch, GcReport, Members, Owner, TierError, keys};
use uuid::Uuid;

use crate::fixture::{CLUSTER, Fixture, block_on};
use crate::gc::GRACE_MS;

impl Fixture {
    fn collect_garbage_as(&mut self, watch: &FenceWatch, head: u64) -> Result<GcReport, TierError> {
        let job = self.gc_job(&[head], &[]);
        let store = self.store.clone();
        block_on(
            self.tier
                .collect_garbage(&job, watch, &move || store.now_ms()),
        )
    }

    fn owner_keys(&self) -> Vec<String> {
        let prefix = keys::owner_prefix(CLUSTER);
        self.store
            .keys()
            .into_iter()
            .filter(|key| key.starts_with(&prefix))
            .collect()
    }
}

fn is_superseded<T>(result: &Result<T, TierError>) -> bool {
    matches!(result, Err(TierError::Superseded))
}

/// Sets up a process that keeps running after a successor has taken ownership and uploaded a
/// segment. Returns the fixture, and the old process's fence watch and last head number.
fn superseded_process(successor_epoch: u64) -> (Fixture, FenceWatch, u64) {
    let mut fixture = Fixture::new();
    let watch = fixture.watch_with_epoch(5).unwrap();
    fixture.upload_and_commit(1, 1);
    let head = fixture.head.unwrap().number;
    block_on(watch.check(&fixture.tier, fixture.store.now_ms())).unwrap();
    fixture.watch_with_epoch(successor_epoch).unwrap();
    fixture.upload(10);
    (fixture, watch, head)
}

#[test]
fn superseded_process_deletes_no_objects_of_its_successor() {
    // A copy of the data directory may reach the same epoch as the original.
    for successor_epoch in [5, 6] {
        let (mut fixture, watch, head) = superseded_process(successor_epoch);
        fixture.store.wait(GRACE_MS + 1);
        let before = fixture.keys();
        assert!(is_superseded(&fixture.collect_garbage_as(&watch, head)));
        assert_eq!(fixture.keys(), before);
        let now_ms = fixture.store.now_ms();
        let head_checked = block_on(watch.check(&fixture.tier, now_ms));
        assert!(
            is_superseded(&head_checked),
            "a superseded process must not commit a head"
        );
    }
}

#[test]
fn skipping_the_owner_check_loses_an_object_of_the_successor() {
    let (mut fixture, watch, head) = superseded_process(6);
    fixture.store.wait(GRACE_MS + 1);
    planted::plant(Some(Bug::OwnerIgnored));
    let result = fixture.collect_garbage_as(&watch, head);
    planted::plant(None);
    assert_eq!(result.unwrap().deleted, 1);
    let base = format!("/{:020}-", 10);
    assert!(fixture.keys().iter().all(|key| !key.contains(&base)));
}

#[test]
fn grace_period_protects_successor_objects_until_the_next_owner_check() {
    let (mut fixture, watch, head) = superseded_process(6);
    let check_deletion = |fixture: &Fixture| {
        let store = fixture.store.clone();
        block_on(watch.check_deletion(&fixture.tier, &move || store.now_ms()))
    };
    fixture.store.wait(FENCE_AGE_MS_MAX / 2 - 1);
    check_deletion(&fixture).unwrap();
    let report = fixture.collect_garbage_as(&watch, head).unwrap();
    assert_eq!(
        (report.deleted, report.waiting),
        (0, 1),
        "the cached check still applies"
    );
    fixture.store.wait(1);
    assert!(is_superseded(&check_deletion(&fixture)));
}

#[test]
fn older_process_cannot_take_over_from_the_owner() {
    let fixture = Fixture::new();
    let successor = fixture.watch_with_epoch(7).unwrap();
    // A process with an older epoch attempts its takeover only now, as if the store had been
    // unreachable for it.
    assert!(is_superseded(&fixture.watch_with_epoch(6)));
    assert!(!FenceWatch::default().is_owner() && successor.is_owner());
    block_on(successor.check(&fixture.tier, fixture.store.now_ms())).unwrap();
}

#[test]
fn a_takeover_by_an_older_process_is_found() {
    planted::assert_found(
        Bug::OwnerOfAnyEpoch,
        older_process_cannot_take_over_from_the_owner,
    );
}

#[test]
fn corrupt_owner_object_is_ignored() {
    let fixture = Fixture::new();
    fixture.watch_with_epoch(7).unwrap();
    // An owner object left by a takeover that was abandoned because the object did not read back
    // correctly.
    let attempt = keys::owner(CLUSTER, 2);
    block_on(fixture.tier.store().put_if_absent(&attempt, "x".into())).unwrap();
    assert!(is_superseded(&fixture.watch_with_epoch(6)));
    fixture.watch_with_epoch(8).unwrap();
    let owners: Vec<String> = (1..=3).map(|n| keys::owner(CLUSTER, n)).collect();
    assert_eq!(fixture.owner_keys(), owners);
}

#[test]
fn stalled_process_is_superseded_after_its_successor_owner_object_is_deleted() {
    let (mut fixture, watch, head) = superseded_process(6);
    for epoch in 7..7 + OWNERS_KEPT {
        fixture.watch_with_epoch(epoch).unwrap();
    }
    let owners = fixture.owner_keys();
    let successor = keys::owner(CLUSTER, 2);
    assert!(!owners.contains(&successor), "{:?} is the first", owners[0]);
    fixture.store.wait(GRACE_MS + 1);
    assert!(is_superseded(&fixture.collect_garbage_as(&watch, head)));
}

#[test]
fn old_owner_objects_are_deleted() {
    let fixture = Fixture::new();
    for epoch in 1..=OWNERS_KEPT + 3 {
        fixture.watch_with_epoch(epoch).unwrap();
    }
    let owners = fixture.owner_keys();
    assert_eq!(owners.len() as u64, OWNERS_KEPT);
    assert_eq!(owners[0], keys::owner(CLUSTER, 4));
}

/// Returns the owner record of a broker process in a multi-broker cluster.
fn process_owner(broker: u32, epoch: u64, process: u128) -> Owner {
    let process = Uuid::from_u128(process);
    Owner {
        broker,
        epoch,
        process_id: process,
    }
}

fn members(revision: u64, epochs: &[(u32, u64)]) -> Members {
    Members {
        confirmed_ms: 0,
        revision,
        epochs: epochs.iter().copied().collect(),
        next_broker_id: epochs.last().map_or(1, |(broker, _)| broker + 1),
    }
}

impl Fixture {
    fn take_over(&self, owner: Owner, members: Members) -> Result<FenceWatch, TierError> {
        let watch = FenceWatch::default();
        watch.update_members(members);
        block_on(watch.take_over(&self.tier, owner))?;
        Ok(watch)
    }

    /// Advances the clock until the cached result of the fence check has expired, and runs the
    /// check again.
    fn recheck(&self, watch: &FenceWatch) -> Result<(), TierError> {
        self.store.wait(FENCE_AGE_MS_MAX);
        block_on(watch.check(&self.tier, self.store.now_ms()))
    }
}

#[test]
fn brokers_of_one_cluster_share_ownership() {
    let fixture = Fixture::new();
    let first = fixture
        .take_over(process_owner(1, 10, 1), members(10, &[(1, 10)]))
        .unwrap();
    let second = members(11, &[(1, 10), (2, 11)]);
    let second = fixture.take_over(process_owner(2, 11, 2), second).unwrap();
    // The first broker's check fails until its metadata includes the second broker.
    let check_result = fixture.recheck(&first);
    assert!(matches!(
        check_result,
        Err(TierError::UnknownOwner { broker: 2, .. })
    ));
    first.update_members(members(12, &[(1, 10), (2, 11)]));
    fixture.recheck(&first).unwrap();
    fixture.recheck(&second).unwrap();

    // The second broker restarts: its old process is superseded, and the first broker is
    // unaffected.
    let restarted = members(13, &[(1, 10), (2, 13)]);
    fixture
        .take_over(process_owner(2, 13, 3), restarted.clone())
        .unwrap();
    assert!(is_superseded(&fixture.recheck(&second)));
    first.update_members(restarted);
    fixture.recheck(&first).unwrap();
}

#[test]
fn cluster_copy_supersedes_all_original_brokers() {
    // With 21, the original broker and its copy both restarted and registered at the same revision.
    // With 10, only the copy restarted.
    for original_epoch in [10, 21] {
        let fixture = Fixture::new();
        let original_members = members(30, &[(1, original_epoch), (2, original_epoch + 1)]);
        let first = fixture
            .take_over(
                process_owner(1, original_epoch, 1),
                original_members.clone(),
            )
            .unwrap();
        let second = fixture
            .take_over(process_owner(2, original_epoch + 1, 2), original_members)
            .unwrap();
        let copy_members = members(21, &[(1, 21), (2, original_epoch + 1)]);
        let copy = fixture
            .take_over(process_owner(1, 21, 3), copy_members)
            .unwrap();
        assert!(is_superseded(&fixture.recheck(&first)));
        assert!(is_superseded(&fixture.recheck(&second)), "{original_epoch}");
        fixture.recheck(&copy).unwrap();
    }
}

#[test]
fn skipping_the_metadata_check_lets_copy_and_original_share_ownership() {
    let fixture = Fixture::new();
    let original_members = members(30, &[(1, 10), (2, 11)]);
    let second = fixture
        .take_over(process_owner(2, 11, 2), original_members)
        .unwrap();
    let copy_members = members(21, &[(1, 21), (2, 11)]);
    fixture
        .take_over(process_owner(1, 21, 3), copy_members)
        .unwrap();
    planted::plant(Some(Bug::OwnerOfAnyHistory));
    let result = fixture.recheck(&second);
    planted::plant(None);
    result.unwrap();
}

#[test]
fn single_broker_owner_format_is_attributed_to_that_broker() {
    let fixture = Fixture::new();
    // The protobuf encoding of `{broker_epoch: 7}`.
    let legacy_owner = frame(*b"HWTN", &[8, 7]);
    let key = keys::owner(CLUSTER, 1);
    block_on(
        fixture
            .tier
            .store()
            .put_if_absent(&key, legacy_owner.clone().into()),
    )
    .unwrap();
    assert!(
        is_superseded(&fixture.watch_with_epoch(6)),
        "an older process is superseded"
    );
    let watch = fixture.watch_with_epoch(8).unwrap();
    fixture.recheck(&watch).unwrap();
    let key = keys::owner(CLUSTER, 3);
    block_on(
        fixture
            .tier
            .store()
            .put_if_absent(&key, legacy_owner.into()),
    )
    .unwrap();
    assert!(
        is_superseded(&fixture.recheck(&watch)),
        "the old process is still running on another host"
    );
}

#[test]
fn deletion_requires_recent_quorum_confirmation() {
    let fixture = Fixture::new();
    let mut cluster_members = members(10, &[(1, 10)]);
    cluster_members.confirmed_ms = fixture.store.now_ms();
    let watch = fixture
        .take_over(process_owner(1, 10, 1), cluster_members.clone())
        .unwrap();
    let check = || {
        let store = fixture.store.clone();
        block_on(watch.check_deletion(&fixture.tier, &move || store.now_ms()))
    };
    fixture.store.wait(CONFIRMED_AGE_MS_MAX);
    check().unwrap();
    fixture.store.wait(1);
    assert!(matches!(check(), Err(TierError::Unconfirmed { .. })));
    cluster_members.confirmed_ms = fixture.store.now_ms();
    watch.update_members(cluster_members);
    check().unwrap();
}

#[test]
fn owner_objects_of_a_retired_broker_supersede_no_process() {
    let fixture = Fixture::new();
    let before = members(11, &[(1, 10), (2, 11)]);
    let running = fixture
        .take_over(process_owner(1, 10, 1), before.clone())
        .unwrap();
    fixture.take_over(process_owner(2, 11, 2), before).unwrap();
    let after = |epoch| Members {
        next_broker_id: 3,
        ..members(20, &[(1, epoch)])
    };
    running.update_members(after(10));
    fixture.recheck(&running).unwrap();
    let restarted = fixture
        .take_over(process_owner(1, 20, 3), after(20))
        .unwrap();
    fixture.recheck(&restarted).unwrap();
}

#[test]
fn broker_keeps_ownership_while_a_large_cluster_starts() {
    let fixture = Fixture::new();
    let brokers = 1..=OWNERS_KEPT as u32 + 20;
    let epochs: Vec<_> = brokers.map(|id| (id, u64::from(id))).collect();
    let start = |&(broker, epoch): &(u32, u64)| {
        let process = process_owner(broker, epoch, broker.into());
        fixture.take_over(process, members(1_000, &epochs)).unwrap()
    };
    let watches: Vec<_> = epochs.iter().map(start).collect();
    fixture.recheck(&watches[0]).unwrap();
}
