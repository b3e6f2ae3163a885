//! Tests snapshots and topic objects that are corrupted on their way to the store. Their keys are
//! derived from the metadata revision, so a retry finds the damaged object already under its key.

use bytes::Bytes;
use headwater_tier::bucket::{self, Snapshot};
use headwater_tier::{TierError, keys};

use crate::fixture::{CLUSTER, Fixture, KEY, block_on};

#[derive(Clone, Copy, Debug)]
enum Kind {
    Snapshot,
    Topic,
}

const KINDS: [Kind; 2] = [Kind::Snapshot, Kind::Topic];

impl Kind {
    fn put(self, fixture: &Fixture, revision: u64, image: &'static str) -> Result<(), TierError> {
        let image = Bytes::from(image);
        let snapshot = Snapshot { revision, image };
        match self {
            Kind::Snapshot => block_on(fixture.tier.put_snapshot(&snapshot)),
            Kind::Topic => block_on(fixture.tier.put_topic(KEY.topic, &snapshot)),
        }
    }

    fn key(self, revision: u64) -> String {
        match self {
            Kind::Snapshot => keys::snapshot(CLUSTER, revision),
            Kind::Topic => keys::topic(CLUSTER, KEY.topic, revision),
        }
    }

    /// Returns the revision that a restore would read.
    fn restored_revision(self, fixture: &Fixture) -> Option<u64> {
        let store = fixture.tier.store();
        let newest = match self {
            Kind::Snapshot => block_on(bucket::newest_snapshot(store, CLUSTER)).unwrap(),
            Kind::Topic => block_on(bucket::topics(store, CLUSTER)).unwrap().pop()?.1,
        };
        newest.value.map(|snapshot| snapshot.revision)
    }
}

#[test]
fn a_write_succeeds_only_once_a_restore_can_read_its_revision() {
    // `count` is the number of corrupted writes. The last value exceeds the number of snapshots
    // that are kept.
    for count in [1, 2, 3, 20] {
        for kind in KINDS {
            let fixture = Fixture::new();
            kind.put(&fixture, 1, "first").unwrap();
            fixture.store.corrupt_puts(count);
            let mut failures = 0;
            while let Err(error) = kind.put(&fixture, 2, "second") {
                assert!(matches!(error, TierError::Unverified { .. }), "{error}");
                assert_eq!(kind.restored_revision(&fixture), Some(1), "{kind:?}");
                failures += 1;
                assert!(failures <= count, "{kind:?} fails without a fault");
            }
            assert_eq!(kind.restored_revision(&fixture), Some(2), "{kind:?}");
            // The damaged object's key must stay, because a restore reads revisions from these keys
            // to choose between clusters of one name.
            assert!(fixture.keys().contains(&kind.key(2)), "{kind:?}");
            kind.put(&fixture, 3, "third").unwrap();
            assert_eq!(kind.restored_revision(&fixture), Some(3), "{kind:?}");
        }
    }
}

#[test]
fn a_damaged_object_of_an_earlier_attempt_does_not_count_as_written() {
    for kind in KINDS {
        let fixture = Fixture::new();
        let store = fixture.tier.store();
        block_on(store.put_if_absent(&kind.key(1), "damaged".into())).unwrap();
        kind.put(&fixture, 1, "intact").unwrap();
        assert_eq!(kind.restored_revision(&fixture), Some(1), "{kind:?}");
    }
}

/// An intact object of the same revision can have different bytes: a topic object also holds the
/// tier heads, which change while the topic's revision stays the same.
#[test]
fn an_intact_object_of_the_same_revision_needs_no_copy() {
    for kind in KINDS {
        let fixture = Fixture::new();
        kind.put(&fixture, 1, "of the previous leader").unwrap();
        kind.put(&fixture, 1, "of this one").unwrap();
        assert_eq!(fixture.keys(), [kind.key(1)]);
    }
}

#[test]
fn foreign_files_outlast_the_old_snapshots() {
    let fixture = Fixture::new();
    let foreign = [
        format!("{CLUSTER}/metadata/.DS_Store"),
        format!("{}.bak", Kind::Snapshot.key(1)),
    ];
    for key in &foreign {
        block_on(fixture.tier.store().put_if_absent(key, "foreign".into())).unwrap();
    }
    for revision in 1..=20 {
        Kind::Snapshot.put(&fixture, revision, "image").unwrap();
    }
    let keys = fixture.keys();
    assert!(!keys.contains(&Kind::Snapshot.key(1)), "{keys:?}");
    assert!(foreign.iter().all(|key| keys.contains(key)), "{keys:?}");
}
