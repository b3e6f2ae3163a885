//! Corruption is reported for the affected range only, is never served, and is detected by
//! verification.

use bytes::{Bytes, BytesMut};
use headwater_tier::{ProblemKind, TierError, VerifyDepth};

use crate::fixture::{Fixture, KEY, at, block_on, encoded_batches};

fn flip_bit(bytes: &Bytes, at: usize) -> Bytes {
    let mut bytes = BytesMut::from(&bytes[..]);
    bytes[at] ^= 0x20;
    bytes.freeze()
}

/// Asserts that the objects before and after the corrupt `object` are readable, and that every read
/// error inside it names that object and an offset range within it.
fn check_loss(fixture: &Fixture, object: &str) {
    assert_eq!(
        fixture.read(0, 10, 1 << 20).unwrap().bytes,
        encoded_batches(0, 10)
    );
    assert_eq!(
        fixture.read(20, 30, 1 << 20).unwrap().bytes,
        encoded_batches(20, 30)
    );
    for from in 10..20 {
        match fixture.read(from, 30, 1) {
            Ok(slice) => {
                let base = from / 5 * 5;
                assert_eq!(slice.bytes, encoded_batches(base, base + 5));
            }
            Err(TierError::DataLoss {
                range,
                object: lost_object,
                ..
            }) => {
                assert_eq!(lost_object, object);
                assert!(range.contains(&at(from)), "{range:?} {from}");
                assert!(at(10) <= range.start && range.end <= at(20), "{range:?}");
            }
            Err(error) => panic!("{error}"),
        }
    }
    // Batches before the corruption are returned; the next read reports the error.
    let slice = fixture.read(0, 30, 1 << 20).unwrap();
    assert_eq!(slice.bytes, encoded_batches(0, slice.next_offset.get()));
}

fn problems(fixture: &Fixture, depth: VerifyDepth) -> Vec<(u64, ProblemKind)> {
    let entries = block_on(fixture.tier.entries_to_verify(KEY, fixture.head.unwrap())).unwrap();
    let problem = |entry| block_on(fixture.tier.verify_entry(KEY, &entry, depth));
    entries
        .into_iter()
        .filter_map(problem)
        .map(|problem| (problem.range.start.get(), problem.kind))
        .collect()
}

#[test]
fn bit_flip_in_an_object_loses_at_most_its_range() {
    let mut fixture = Fixture::with_pages_of(2);
    fixture.upload_and_commit(3, 1);
    let object = fixture.object_key_at(10);
    let original = fixture.store.get(&object).unwrap();
    for byte in 0..original.len() {
        fixture
            .store
            .damage(&object, Some(flip_bit(&original, byte)));
        fixture.clear_caches();
        check_loss(&fixture, &object);
        assert_eq!(
            problems(&fixture, VerifyDepth::Checksum),
            [(10, ProblemKind::Checksum)]
        );
        assert_eq!(problems(&fixture, VerifyDepth::Length), []);
    }
}

#[test]
fn truncated_object_loses_at_most_its_range() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(3, 3);
    let object = fixture.object_key_at(10);
    let original = fixture.store.get(&object).unwrap();
    for len in 0..original.len() {
        fixture.store.damage(&object, Some(original.slice(..len)));
        fixture.clear_caches();
        check_loss(&fixture, &object);
        assert_eq!(
            problems(&fixture, VerifyDepth::Length),
            [(10, ProblemKind::Length)]
        );
    }
}

#[test]
fn missing_object_loses_only_its_range() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(3, 3);
    let object = fixture.object_key_at(10);
    fixture.store.damage(&object, None);
    fixture.clear_caches();
    check_loss(&fixture, &object);
    let error = fixture.read(13, 30, 1).unwrap_err();
    assert!(matches!(error, TierError::DataLoss { range, .. } if range == (at(10)..at(20))));
    assert_eq!(
        problems(&fixture, VerifyDepth::Length),
        [(10, ProblemKind::Missing)]
    );
    let number = fixture.head.unwrap().number;
    let found = block_on(fixture.tier.find_time(KEY, number, at(0), 13, 1 << 20)).unwrap();
    assert_eq!(
        found,
        Some((at(20), 20)),
        "a timestamp lookup skips the missing object"
    );
}

#[test]
fn object_with_corrupt_footer_is_scanned_from_the_start() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(3, 3);
    let entry = fixture.entries()[1];
    let object = entry.object_key(KEY);
    let original = fixture.store.get(&object).unwrap();
    let in_footer = entry.segment_bytes as usize + 20;
    fixture
        .store
        .damage(&object, Some(flip_bit(&original, in_footer)));
    fixture.clear_caches();
    assert_eq!(
        fixture.read(0, 30, 1 << 20).unwrap().bytes,
        encoded_batches(0, 30)
    );
    assert_eq!(
        fixture.read(17, 30, 1).unwrap().bytes,
        encoded_batches(15, 20)
    );
}

#[test]
fn corrupt_manifest_or_page_is_reported_by_key() {
    let mut fixture = Fixture::with_pages_of(2);
    fixture.upload_and_commit(3, 1);
    for part in ["/manifest/00000000000000000003", "/page/"] {
        let keys = fixture.store.keys();
        let key = keys.iter().find(|key| key.contains(part)).unwrap();
        let original = fixture.store.get(key).unwrap();
        fixture
            .store
            .damage(key, Some(flip_bit(&original, original.len() / 2)));
        fixture.clear_caches();
        let error = fixture.read(0, 30, 1).unwrap_err();
        assert!(matches!(error, TierError::Damaged { object, .. } if object == *key));
        fixture.store.damage(key, Some(original));
    }
}
