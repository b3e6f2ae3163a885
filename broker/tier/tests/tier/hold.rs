//! Deletion while another cluster, restored from this one's objects, has a hold on them.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use headwater_tier::limits::FENCE_AGE_MS_MAX;
use headwater_tier::{CacheLimits, FenceWatch, GcReport, Tier, TierError};
use uuid::Uuid;

use crate::fixture::{CLUSTER, Fixture, KEY, block_on};
use crate::gc::GRACE_MS;

const HOLDER: Uuid = Uuid::from_u128(0xC2);

/// Returns the tier of a restored cluster.
fn restored_tier(fixture: &Fixture, cluster: Uuid) -> Tier {
    let limits = CacheLimits {
        chunk_bytes: 1,
        meta_bytes: 1,
    };
    Tier::new(Arc::new(fixture.store.clone()), cluster, limits)
}

/// Returns a fixture with three segments, two of which are garbage older than the grace period.
fn with_garbage() -> Fixture {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(3, 3);
    fixture.commit(Vec::new(), 20);
    fixture.store.wait(GRACE_MS + 1);
    fixture
}

fn collect_garbage(fixture: &mut Fixture, watch: &FenceWatch) -> Result<GcReport, TierError> {
    let job = fixture.gc_job(&[2], &[]);
    let store = fixture.store.clone();
    block_on(
        fixture
            .tier
            .collect_garbage(&job, watch, &move || store.now_ms()),
    )
}

fn delete_topic(fixture: &Fixture, watch: &FenceWatch) -> Result<usize, TierError> {
    let store = fixture.store.clone();
    let now_ms = move || store.now_ms();
    block_on(
        fixture
            .tier
            .delete_topic(CLUSTER, KEY.topic, 1_000, watch, &now_ms),
    )
}

#[test]
fn held_objects_are_deleted_only_after_release() {
    let mut fixture = with_garbage();
    let (one, other) = (
        restored_tier(&fixture, HOLDER),
        restored_tier(&fixture, Uuid::from_u128(0xC3)),
    );
    for tier in [&one, &other] {
        block_on(tier.put_hold(CLUSTER)).unwrap();
        block_on(tier.put_hold(CLUSTER)).unwrap();
        assert!(block_on(tier.is_hold_listed(CLUSTER)).unwrap());
    }
    let watch = fixture.watch();
    let before = fixture.keys();
    let report = collect_garbage(&mut fixture, &watch).unwrap();
    // The three held objects are two segments and a manifest.
    assert_eq!((report.deleted, report.waiting, report.held), (0, 0, 3));
    let error = delete_topic(&fixture, &watch).unwrap_err();
    assert!(
        matches!(error, TierError::Held { holder: ref by } if *by == HOLDER.to_string()),
        "{error}"
    );
    assert_eq!(fixture.keys(), before);

    let release = |holder| block_on(fixture.tier.release_hold(CLUSTER, holder)).unwrap();
    assert!(release(HOLDER));
    assert!(!release(HOLDER), "the hold is already released");
    fixture.store.wait(FENCE_AGE_MS_MAX);
    assert_eq!(
        collect_garbage(&mut fixture, &watch).unwrap().held,
        3,
        "the other cluster's hold remains"
    );
    assert!(block_on(fixture.tier.release_hold(CLUSTER, other.cluster())).unwrap());
    fixture.store.wait(FENCE_AGE_MS_MAX);
    let report = collect_garbage(&mut fixture, &watch).unwrap();
    assert_eq!((report.deleted, report.held), (3, 0));
    assert!(delete_topic(&fixture, &watch).unwrap() > 0);
    assert_eq!(fixture.keys(), [""; 0]);
}

#[test]
fn held_cluster_can_still_upload_and_read() {
    let mut fixture = with_garbage();
    block_on(restored_tier(&fixture, HOLDER).put_hold(CLUSTER)).unwrap();
    let watch = fixture.watch();
    let uploaded = fixture.upload(30);
    let now_ms = fixture.store.now_ms();
    block_on(watch.check(&fixture.tier, now_ms)).unwrap();
    fixture.commit(vec![uploaded], 20);
    assert_eq!(fixture.head.unwrap().number, 3);
    assert_eq!(fixture.read(20, 40, 1 << 20).unwrap().next_offset.get(), 40);
}

#[test]
fn hold_without_a_cluster_id_is_honored() {
    let mut fixture = with_garbage();
    let key = format!("{CLUSTER}/hold-unknown");
    block_on(fixture.tier.store().put_if_absent(&key, Bytes::new())).unwrap();
    let watch = fixture.watch();
    let report = collect_garbage(&mut fixture, &watch).unwrap();
    assert_eq!((report.deleted, report.held), (0, 3));
    let holds = block_on(fixture.tier.holds(CLUSTER)).unwrap();
    assert_eq!(holds[0].holder, "unknown");
    assert!(holds[0].since_ms.is_some());
}

#[test]
fn new_hold_takes_effect_at_the_next_check() {
    let mut fixture = with_garbage();
    let watch = fixture.watch();
    let now_ms = fixture.store.now_ms();
    assert_eq!(
        block_on(watch.check_holds(&fixture.tier, now_ms)).unwrap(),
        []
    );
    block_on(restored_tier(&fixture, HOLDER).put_hold(CLUSTER)).unwrap();
    fixture.store.wait(FENCE_AGE_MS_MAX / 2 - 1);
    assert_eq!(collect_garbage(&mut fixture, &watch).unwrap().deleted, 3);

    let mut fixture = with_garbage();
    let watch = fixture.watch();
    let now_ms = fixture.store.now_ms();
    block_on(watch.check_holds(&fixture.tier, now_ms)).unwrap();
    block_on(restored_tier(&fixture, HOLDER).put_hold(CLUSTER)).unwrap();
    fixture.store.wait(FENCE_AGE_MS_MAX / 2);
    assert_eq!(collect_garbage(&mut fixture, &watch).unwrap().held, 3);
}

#[test]
fn deletion_is_aborted_if_stalled_after_its_check() {
    let fixture = with_garbage();
    // Each reading of the clock advances it by `delay_ms`. With the longer delay, the result of the
    // fence check is already too old when the check finishes.
    for (delay_ms, is_aborted) in [(FENCE_AGE_MS_MAX / 3, false), (FENCE_AGE_MS_MAX, true)] {
        let watch = fixture.watch();
        let clock = Arc::new(AtomicU64::new(fixture.store.now_ms()));
        let now_ms = move || clock.fetch_add(delay_ms, Ordering::Relaxed);
        let checked = block_on(watch.check_deletion(&fixture.tier, &now_ms));
        if is_aborted {
            let error = checked.unwrap_err();
            assert!(matches!(error, TierError::Delayed { .. }), "{error}");
        } else {
            checked.unwrap()
        }
    }
}
