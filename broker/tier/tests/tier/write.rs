//! Uploads and manifests.

use headwater_log::{Epochs, crc32c};
use headwater_record::LeaderEpoch;
use headwater_tier::{CommitJob, keys};

use crate::fixture::{CLUSTER, EPOCH, Fixture, KEY, at, block_on, encoded_batches};

#[test]
fn uploaded_data_reads_back_across_objects_and_pages() {
    for page_entries in [1, 2, 3, 1_000] {
        for per_commit in [1, 2, 7, 20] {
            let mut fixture = Fixture::with_pages_of(page_entries);
            fixture.upload_and_commit(20, per_commit);
            fixture.clear_caches();
            assert_eq!(fixture.entries().len(), 20, "{page_entries} {per_commit}");
            let slice = fixture.read(0, 200, usize::MAX >> 8).unwrap();
            assert_eq!(slice.next_offset, at(200));
            assert_eq!(
                slice.bytes,
                encoded_batches(0, 200),
                "pages of {page_entries}, {per_commit} at once"
            );
            for from in (0..200).step_by(7) {
                let slice = fixture.read(from, 200, 1).unwrap();
                let base = from / 5 * 5;
                assert_eq!(
                    slice.bytes,
                    encoded_batches(base, base + 5),
                    "at least one batch"
                );
            }
        }
    }
}

#[test]
fn a_thousand_entries_become_a_page() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(1_001, 200);
    let manifest = block_on(fixture.tier.manifest(KEY, fixture.head.unwrap().number)).unwrap();
    assert_eq!((manifest.pages.len(), manifest.entries.len()), (1, 1));
    fixture.clear_caches();
    let slice = fixture.read(9_990, 10_010, 1 << 20).unwrap();
    assert_eq!(
        slice.bytes,
        encoded_batches(9_990, 10_010),
        "across the page's end"
    );
}

#[test]
fn taken_manifest_number_is_skipped_and_the_parent_is_kept() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(1, 1);
    let uploaded = fixture.upload(10);
    let job = CommitJob {
        key: KEY,
        leader_epoch: EPOCH,
        parent: fixture.head,
        log_start: at(0),
        uploaded: vec![uploaded],
        rewrite: None,
        wall_ms: None,
        first_page_id: fixture.next_id(),
    };
    // Written twice, as if the first response had been lost.
    let first = block_on(fixture.tier.write_manifest(&job)).unwrap();
    let second = block_on(fixture.tier.write_manifest(&job)).unwrap();
    assert_eq!((first.number, second.number), (2, 3));
    fixture.clear_caches();
    let manifest = block_on(fixture.tier.manifest(KEY, 3)).unwrap();
    assert_eq!(manifest.parent, Some(1));
    assert_eq!(manifest.head(), second);
    assert_eq!(second.record_epoch, Some(second.leader_epoch));
}

#[test]
fn entries_below_the_log_start_are_dropped() {
    let mut fixture = Fixture::with_pages_of(2);
    fixture.upload_and_commit(5, 1);
    let head = fixture.commit(Vec::new(), 33);
    assert_eq!((head.start, head.end), (at(33), at(50)));
    let starts: Vec<u64> = fixture
        .entries()
        .iter()
        .map(|entry| entry.start.get())
        .collect();
    assert_eq!(starts, [30, 40]);
    assert!(fixture.read(32, 50, 100).is_err());
    let slice = fixture.read(33, 50, 1).unwrap();
    assert_eq!(
        slice.bytes,
        encoded_batches(30, 35),
        "the batch that holds it"
    );
    assert_eq!(
        fixture
            .store
            .get(&keys::manifest(CLUSTER, KEY, 1))
            .map(|_| ()),
        Some(())
    );
}

#[test]
fn a_manifest_does_not_serve_the_deleted_start_of_a_new_segment() {
    let mut fixture = Fixture::new();
    for (base, log_start) in [(0, 5), (20, 25), (30, 35)] {
        let uploaded = vec![fixture.upload(base)];
        assert_eq!(fixture.commit(uploaded, log_start).start, at(log_start));
    }
}

/// After an unclean election, the new leader's records may have an older epoch than the records
/// that the tier had before.
#[test]
fn an_emptied_tier_takes_the_epochs_of_its_next_segment() {
    for base in [10, 20] {
        let mut fixture = Fixture::new();
        let mut lost = fixture.upload(0);
        lost.epochs = Epochs::from_entries(&[(LeaderEpoch(9), at(0))]).unwrap();
        fixture.commit(vec![lost], 0);
        let uploaded = vec![fixture.upload(base)];
        assert_eq!(fixture.commit(uploaded, base).record_epoch, Some(EPOCH));
    }
}

#[test]
fn only_a_matching_checksum_spares_an_upload_from_being_read_back() {
    let mut fixture = Fixture::new();
    let mut reads_with = |checksum: fn(&[u8]) -> u32| {
        fixture.store.report_checksums(checksum);
        let object = fixture.upload(0).entry.object_key(KEY);
        fixture.store.reads(&object)
    };
    assert_eq!(reads_with(|bytes| crc32c(bytes) ^ 1), 2);
    assert_eq!(reads_with(crc32c), 1, "the trailer");
}
