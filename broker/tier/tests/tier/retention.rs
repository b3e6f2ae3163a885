//! Total retention across the pages and the tail of a manifest.

use headwater_log::Now;
use headwater_log::planted::{self, Bug};
use headwater_record::Offset;
use headwater_tier::{RetainJob, Retention};

use crate::fixture::{Fixture, KEY, RECORDS_PER_SEGMENT, at, block_on};

impl Fixture {
    fn retain(
        &self,
        log_start: u64,
        ms: Option<u64>,
        bytes: Option<u64>,
        wall_ms: i64,
    ) -> Option<Offset> {
        self.retain_with_active_segment((1_000, 0), log_start, ms, bytes, wall_ms)
    }

    /// Applies retention with an active local segment of `active_bytes` that starts at
    /// `local_start`.
    fn retain_with_active_segment(
        &self,
        (local_start, active_bytes): (u64, u64),
        log_start: u64,
        ms: Option<u64>,
        bytes: Option<u64>,
        wall_ms: i64,
    ) -> Option<Offset> {
        let job = RetainJob {
            key: KEY,
            head: self.head,
            log_start: at(log_start),
            local_start: at(local_start),
            sealed: Vec::new(),
            active_bytes,
            latest_append_ms: None,
            high_watermark: at(1_000),
            retention: Retention { ms, bytes },
            now: Now {
                monotonic_ms: 0,
                wall_ms,
            },
        };
        block_on(self.tier.retain(&job)).unwrap()
    }

    fn bytes_from(&self, offset: u64) -> u64 {
        let entries = self.entries();
        entries
            .iter()
            .filter(|entry| entry.end > at(offset))
            .map(|entry| entry.segment_bytes)
            .sum()
    }
}

#[test]
fn size_retention_is_exact_to_the_segment_for_any_page_layout() {
    for page_entries in [2, 3, 5, 1_000] {
        let mut fixture = Fixture::with_pages_of(page_entries);
        fixture.upload_and_commit(17, 1);
        for log_start in (0..170).step_by(5) {
            let total = fixture.bytes_from(log_start);
            for retained_bytes in (0..total + 200).step_by(97) {
                let start = fixture.retain(log_start, None, Some(retained_bytes), 0);
                let first = log_start / RECORDS_PER_SEGMENT * RECORDS_PER_SEGMENT;
                let ends =
                    (first + RECORDS_PER_SEGMENT..=170).step_by(RECORDS_PER_SEGMENT as usize);
                let expected = ends
                    .take_while(|&end| fixture.bytes_from(end) >= retained_bytes)
                    .last();
                assert_eq!(
                    start,
                    expected.map(at),
                    "{page_entries} from {log_start} keep {retained_bytes}"
                );
            }
        }
    }
}

#[test]
fn time_retention_deletes_whole_segments_also_within_a_page() {
    for page_entries in [2, 3, 1_000] {
        let mut fixture = Fixture::with_pages_of(page_entries);
        fixture.upload_and_commit(8, 1);
        // A segment's append time in milliseconds equals its end offset.
        for wall_ms in 0..200 {
            let expired_end =
                (wall_ms as u64).saturating_sub(50) / RECORDS_PER_SEGMENT * RECORDS_PER_SEGMENT;
            let expected = Some(expired_end.min(80))
                .filter(|&expired_end| expired_end > 0)
                .map(at);
            assert_eq!(
                fixture.retain(0, Some(50), None, wall_ms),
                expected,
                "{page_entries} {wall_ms}"
            );
        }
    }
}

#[test]
fn a_segment_that_is_dated_in_the_future_expires_with_the_next_one() {
    for page_entries in [2, 3, 1_000] {
        let mut fixture = Fixture::with_pages_of(page_entries);
        for base in (0..80).step_by(RECORDS_PER_SEGMENT as usize) {
            let mut uploaded = fixture.upload(base);
            if [10, 20].contains(&base) {
                uploaded.entry.latest_append_ms = Some(400 * 86_400_000);
            }
            fixture.commit(vec![uploaded], 0);
        }
        // The other segments' append times in milliseconds equal their end offsets.
        let start_at = |wall_ms| fixture.retain(0, Some(50), None, wall_ms);
        assert_eq!(start_at(89), Some(at(10)), "{page_entries}");
        assert_eq!(start_at(130), Some(at(80)), "{page_entries}");
    }
}

#[test]
fn overlapping_objects_are_counted_once() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(2, 1);
    // The segment at offset 10 grew after a crash and was uploaded again. Its new entry starts at
    // offset 20.
    let mut grown = fixture.upload(10);
    grown.entry.start = at(20);
    grown.entry.end = at(25);
    fixture.commit(vec![grown], 0);
    let segment_bytes = fixture.entries()[1].segment_bytes;
    let retained_bytes = Some(segment_bytes + 1);
    assert_eq!(
        fixture.retain(0, None, retained_bytes, 0),
        None,
        "slightly more than one segment is retained"
    );
    assert_eq!(
        fixture.retain(0, None, Some(segment_bytes), 0),
        Some(at(10))
    );

    planted::plant(Some(Bug::RetainCountsOverlap));
    let start = fixture.retain(0, None, retained_bytes, 0);
    planted::plant(None);
    assert_eq!(
        start,
        Some(at(10)),
        "the bug retains less than the configured size"
    );
}

#[test]
fn uploaded_part_of_the_active_segment_is_counted_once() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(3, 1);
    let last_segment_bytes = fixture.entries()[2].segment_bytes;
    let retained_bytes = Some(2 * last_segment_bytes);
    // The segment was uploaded when sealed and became active again after a restart.
    let start =
        fixture.retain_with_active_segment((20, last_segment_bytes), 0, None, retained_bytes, 0);
    assert_eq!(start, Some(at(10)), "20..30 is not counted twice");
    let start =
        fixture.retain_with_active_segment((30, last_segment_bytes), 0, None, retained_bytes, 0);
    assert_eq!(start, Some(at(20)), "30.. is a separate segment");
}

#[test]
fn records_that_a_restore_has_left_out_do_not_count() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(3, 3);
    let limit_bytes = fixture.bytes_from(RECORDS_PER_SEGMENT);
    let manifest = block_on(fixture.tier.manifest(KEY, fixture.head.unwrap().number)).unwrap();
    let mut manifest = (*manifest).clone();
    manifest.truncate(at(25), &fixture.entries());
    fixture.head = Some(
        block_on(fixture.tier.write_first_manifest(&manifest))
            .unwrap()
            .head(),
    );
    assert_eq!(fixture.retain(0, None, Some(limit_bytes), 0), None);
}
