//! Garbage collection of unreferenced objects.

use std::collections::HashSet;
use std::sync::Arc;

use headwater_log::planted::{self, Bug};
use headwater_tier::{CacheLimits, GcJob, GcReport, Tier, TierError, keys};
use uuid::Uuid;

use crate::fixture::{CLUSTER, Fixture, KEY, block_on, encoded_batches};

pub(crate) const GRACE_MS: u64 = 60_000;

impl Fixture {
    pub(crate) fn gc_job(&mut self, keep: &[u64], in_progress: &[Uuid]) -> GcJob {
        GcJob {
            key: KEY,
            as_of_ms: self.store.now_ms(),
            live_manifests: keep.to_vec(),
            in_progress: in_progress.iter().copied().collect::<HashSet<Uuid>>(),
            grace_ms: GRACE_MS,
            clusters: vec![CLUSTER],
            clock_object_id: self.next_id(),
        }
    }

    fn collect_garbage(&self, job: &GcJob) -> Result<GcReport, TierError> {
        let store = self.store.clone();
        block_on(
            self.tier
                .collect_garbage(job, &self.watch(), &move || store.now_ms()),
        )
    }
}

#[test]
fn unreferenced_objects_are_deleted_after_the_grace_period() {
    let mut fixture = Fixture::with_pages_of(2);
    fixture.upload_and_commit(5, 1);
    let orphan = fixture.upload(50);
    fixture.commit(Vec::new(), 30);
    let number = fixture.head.unwrap().number;
    let job = fixture.gc_job(&[number], &[]);
    let report = fixture.collect_garbage(&job).unwrap();
    assert_eq!(report.deleted, 0, "all objects are within the grace period");
    assert!(report.waiting > 0);
    fixture.store.wait(GRACE_MS + 1);
    let before = fixture.keys().len();
    let job = fixture.gc_job(&[number], &[]);
    let report = fixture.collect_garbage(&job).unwrap();
    // Deleted: three segments below the log start, the page that listed two of them, the
    // uncommitted upload, and five manifests.
    assert_eq!((report.deleted, report.waiting), (10, 0));
    assert_eq!(fixture.keys().len(), before - 10);
    assert!(fixture.store.get(&orphan.entry.object_key(KEY)).is_none());
    fixture.clear_caches();
    assert_eq!(
        fixture.read(30, 50, 1 << 20).unwrap().bytes,
        encoded_batches(30, 50)
    );
}

#[test]
fn recent_heads_and_uploads_in_progress_are_kept() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(3, 3);
    let old = fixture.head.unwrap();
    let upload = fixture.upload(30);
    fixture.commit(Vec::new(), 20);
    let new = fixture.head.unwrap();
    fixture.store.wait(GRACE_MS + 1);
    let job = fixture.gc_job(&[old.number, new.number], &[upload.entry.upload_id]);
    assert_eq!(fixture.collect_garbage(&job).unwrap().deleted, 0);
    fixture.clear_caches();
    fixture.head = Some(old);
    assert_eq!(
        fixture.read(0, 30, 1 << 20).unwrap().bytes,
        encoded_batches(0, 30)
    );
}

#[test]
fn a_repeated_upload_is_kept_while_a_restore_would_use_it() {
    assert_repeated_upload_is_kept(Fixture::new());
}

#[test]
fn a_repeated_upload_is_kept_if_the_listing_omits_its_manifest() {
    let fixture = Fixture::new();
    fixture
        .store
        .freeze_listing(keys::manifest_prefix(CLUSTER, KEY));
    fixture.store.wait(1);
    assert_repeated_upload_is_kept(fixture);
}

fn assert_repeated_upload_is_kept(mut fixture: Fixture) {
    fixture.upload_and_commit(1, 1);
    let parent = fixture.head;
    let first = fixture.upload(10);
    let repeated = fixture.upload(10);
    // The first commit times out, and takes effect after the retry has written its manifest.
    let head = fixture.commit(vec![first], 0);
    fixture.head = parent;
    fixture.commit(vec![repeated], 0);
    fixture.store.wait(GRACE_MS + 1);
    let job = fixture.gc_job(&[head.number], &[]);
    assert!(fixture.collect_garbage(&job).unwrap().has_newer_manifest);
    fixture.clear_caches();
    assert_eq!(
        fixture.read(0, 20, 1 << 20).unwrap().bytes,
        encoded_batches(0, 20)
    );
}

#[test]
fn stalled_gc_deletes_nothing() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(1, 1);
    let job = fixture.gc_job(&[1], &[]);
    // Meanwhile the same process uploads a segment for its next manifest.
    fixture.upload(10);
    fixture.store.wait(2 * GRACE_MS);
    let before = fixture.keys();
    assert!(matches!(
        fixture.collect_garbage(&job),
        Err(TierError::Delayed { .. })
    ));
    assert_eq!(fixture.keys(), before);

    planted::plant(Some(Bug::SweepHeldUp));
    let result = fixture.collect_garbage(&job);
    planted::plant(None);
    assert_eq!(result.unwrap().deleted, 1, "the bug deletes the upload");
}

#[test]
fn leftover_clock_objects_are_deleted() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(1, 1);
    let clock = format!("{CLUSTER}/clock/{}", Uuid::from_u128(77));
    block_on(
        fixture
            .tier
            .store()
            .put_if_absent(&clock, encoded_batches(0, 5)),
    )
    .unwrap();
    fixture.store.wait(GRACE_MS + 1);
    let job = fixture.gc_job(&[1], &[]);
    fixture.collect_garbage(&job).unwrap();
    assert!(fixture.store.get(&clock).is_none());
}

#[test]
fn a_fenced_cluster_deletes_nothing() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(3, 3);
    fixture.commit(Vec::new(), 20);
    fixture.store.wait(GRACE_MS + 1);
    let other = headwater_tier::Tier::new(
        std::sync::Arc::new(fixture.store.clone()),
        Uuid::from_u128(0xC2),
        headwater_tier::CacheLimits {
            chunk_bytes: 1,
            meta_bytes: 1,
        },
    );
    block_on(other.put_fence(CLUSTER)).unwrap();
    let job = fixture.gc_job(&[2], &[]);
    let before = fixture.keys();
    assert!(matches!(
        fixture.collect_garbage(&job),
        Err(TierError::Fenced { .. })
    ));
    assert_eq!(fixture.keys(), before);
}

#[test]
fn a_page_of_many_live_manifests_is_read_once() {
    let mut fixture = Fixture::with_pages_of(2);
    fixture.upload_and_commit(9, 1);
    let no_cache = CacheLimits {
        chunk_bytes: 0,
        meta_bytes: 0,
    };
    fixture.tier = Arc::new(Tier::new(
        Arc::new(fixture.store.clone()),
        CLUSTER,
        no_cache,
    ));
    let page = fixture
        .keys()
        .into_iter()
        .find(|it| it.contains("/page/"))
        .unwrap();
    let earlier_reads = fixture.store.reads(&page);
    let job = fixture.gc_job(&[6, 7, 8, 9], &[]);
    fixture.collect_garbage(&job).unwrap();
    assert_eq!(fixture.store.reads(&page), earlier_reads + 1);
}

#[test]
fn a_listing_from_before_a_topic_does_not_end_its_deletion() {
    let mut fixture = Fixture::new();
    let store = fixture.store.clone();
    let prefix = keys::topic_prefix(CLUSTER, KEY.topic);
    store.freeze_listing(prefix.clone());
    store.wait(1);
    fixture.upload_and_commit(1, 1);
    let watch = fixture.watch();
    let now_ms = || store.now_ms();
    let step = || {
        block_on(
            fixture
                .tier
                .delete_topic(CLUSTER, KEY.topic, 100, &watch, &now_ms),
        )
        .unwrap()
    };
    assert_ne!(step(), 0);
    store.freeze_listing(prefix);
    assert_eq!(step(), 2);
    assert_eq!(fixture.keys(), [""; 0]);
}
