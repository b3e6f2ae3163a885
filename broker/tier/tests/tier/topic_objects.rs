//! Topic objects, which hold one topic's metadata in the bucket. One is written for each change of
//! the topic, and only the newest few are kept.

use bytes::Bytes;
use headwater_tier::bucket::{self, Snapshot};
use headwater_tier::{CacheLimits, GcReport, Tier};
use uuid::Uuid;

use crate::fixture::{CLUSTER, Fixture, KEY, block_on};
use crate::gc::GRACE_MS;

const TOPIC_OBJECTS_KEPT: u64 = 4;

impl Fixture {
    fn change_topic(&self, revision: u64) {
        let snapshot = Snapshot {
            revision,
            image: Bytes::from(format!("as of {revision}")),
        };
        block_on(self.tier.put_topic(KEY.topic, &snapshot)).unwrap();
    }

    fn trim(&mut self) -> GcReport {
        let (clock, store) = (self.next_id(), self.store.clone());
        let (watch, now_ms) = (self.watch(), move || store.now_ms());
        block_on(
            self.tier
                .trim_topic(KEY.topic, GRACE_MS, clock, &watch, &now_ms),
        )
        .unwrap()
    }

    fn newest_topic(&self) -> u64 {
        let topics = block_on(bucket::topics(self.tier.store(), CLUSTER)).unwrap();
        topics[0].1.value.as_ref().unwrap().revision
    }
}

#[test]
fn old_topic_objects_are_deleted_after_the_grace_period() {
    let mut fixture = Fixture::new();
    for revision in 1..=TOPIC_OBJECTS_KEPT {
        fixture.change_topic(revision);
    }
    fixture.store.wait(GRACE_MS + 1);
    let before = fixture.keys();
    assert_eq!(fixture.trim(), GcReport::default());
    assert_eq!(fixture.keys(), before, "no more than the newest few");

    for revision in [7, 9, 12] {
        fixture.change_topic(revision);
    }
    let report = fixture.trim();
    assert_eq!((report.deleted, report.waiting), (3, 0), "three are old");
    for revision in [13, 14] {
        fixture.change_topic(revision);
    }
    let report = fixture.trim();
    assert_eq!(
        (report.deleted, report.waiting),
        (1, 1),
        "one is within the grace period"
    );
    fixture.store.wait(GRACE_MS + 1);
    assert_eq!(fixture.trim().deleted, 1);
    fixture.store.wait(GRACE_MS + 1);
    assert_eq!(fixture.trim().deleted, 0);
    let remaining: Vec<String> = [9, 12, 13, 14]
        .map(|revision| format!("{CLUSTER}/{}/topic-{revision:020}", KEY.topic))
        .to_vec();
    assert_eq!(fixture.keys(), remaining, "nothing else is left either");
    assert_eq!(fixture.newest_topic(), 14);
}

#[test]
fn old_topic_objects_are_kept_while_held_or_fenced() {
    let mut fixture = Fixture::new();
    for revision in 1..=TOPIC_OBJECTS_KEPT + 2 {
        fixture.change_topic(revision);
    }
    fixture.store.wait(GRACE_MS + 1);
    let limits = CacheLimits {
        chunk_bytes: 1,
        meta_bytes: 1,
    };
    let other = Tier::new(
        std::sync::Arc::new(fixture.store.clone()),
        Uuid::from_u128(0xC2),
        limits,
    );
    block_on(other.put_hold(CLUSTER)).unwrap();
    let report = fixture.trim();
    assert_eq!((report.deleted, report.held), (0, 2));
    block_on(other.release_hold(CLUSTER, other.cluster())).unwrap();
    block_on(other.put_fence(CLUSTER)).unwrap();
    let (clock, store) = (fixture.next_id(), fixture.store.clone());
    let (watch, now_ms) = (fixture.watch(), move || store.now_ms());
    let trim = fixture
        .tier
        .trim_topic(KEY.topic, GRACE_MS, clock, &watch, &now_ms);
    assert!(block_on(trim).is_err());
    assert_eq!(fixture.newest_topic(), TOPIC_OBJECTS_KEPT + 2);
    assert_eq!(fixture.keys().len() as u64, TOPIC_OBJECTS_KEPT + 2 + 1);
}

#[test]
fn latest_snapshot_is_kept_even_if_others_have_higher_revisions() {
    let fixture = Fixture::new();
    let put = |revision| {
        let image = Bytes::from_static(b"image");
        block_on(fixture.tier.put_snapshot(&Snapshot { revision, image })).unwrap();
    };
    // Snapshots 101 to 119 were written by another process whose metadata history diverged. This
    // process then regained ownership, and writes a snapshot with a lower revision.
    (101..120).for_each(put);
    put(5);
    let snapshots: Vec<String> = fixture
        .keys()
        .into_iter()
        .filter(|key| key.contains("/metadata/"))
        .collect();
    assert_eq!(snapshots.len(), 8, "{snapshots:?}");
    assert!(snapshots[0].ends_with("00005"), "{snapshots:?}");
}
