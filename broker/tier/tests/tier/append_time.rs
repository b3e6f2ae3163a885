//! Append times of records that a replica no longer has, or never had.

use std::ops::Range;

use async_trait::async_trait;
use headwater_log::{AbortedTransactions, LogError, ReadSlice, SegmentContext};
use headwater_record::{Batch, Offset};
use headwater_tier::{SegmentSource, UploadJob};

use crate::fixture::{EPOCH, Fixture, KEY, RECORDS_PER_BATCH, at, batch, block_on};

const HOUR_MS: i64 = 3_600_000;
/// Append time markers, as offset and time. The test's segments start at 0, 10 and 20, so the
/// second one has none.
const MARKERS: [(u64, i64); 3] = [(0, HOUR_MS), (5, 2 * HOUR_MS), (25, 9 * HOUR_MS)];

/// A segment in which offsets 15 to 24 are fillers.
struct Segment(Range<Offset>);

#[async_trait]
impl SegmentSource for Segment {
    async fn context(&mut self) -> Result<SegmentContext, LogError> {
        let markers = MARKERS.into_iter().map(|(offset, ms)| (at(offset), ms));
        Ok(SegmentContext {
            epochs: vec![(EPOCH, Offset::ZERO)],
            append_markers: markers.filter(|it| self.0.contains(&it.0)).collect(),
            latest_append_ms: Some(9 * HOUR_MS),
            producers: None,
        })
    }

    async fn aborted(&mut self, _: Range<Offset>) -> Result<AbortedTransactions, LogError> {
        Ok(AbortedTransactions::default())
    }

    async fn read(&mut self, from: Offset) -> Result<ReadSlice, LogError> {
        let next_offset = from.plus(RECORDS_PER_BATCH);
        let batch = match from.get() {
            15..25 => Batch::filler(from..next_offset, EPOCH, None),
            base => batch(base),
        };
        Ok(ReadSlice {
            bytes: batch.bytes().clone(),
            next_offset,
        })
    }
}

#[test]
fn markers_and_records_are_found_across_objects() {
    let mut fixture = Fixture::new();
    let uploaded = [0, 10, 20].map(|base| {
        let job = UploadJob {
            key: KEY,
            leader_epoch: EPOCH,
            base_offset: at(base),
            end_offset: at(base + 10),
            start: at(base),
            upload_id: fixture.next_id(),
        };
        block_on(
            fixture
                .tier
                .upload(&job, &mut Segment(job.start..job.end_offset)),
        )
        .unwrap()
    });
    let number = fixture.commit(uploaded.into(), 0).number;
    for (offset, hours, next_record) in [
        (4, 1, 4),
        (12, 2, 12),
        (17, 2, 25),
        (22, 2, 25),
        (29, 9, 29),
    ] {
        for local_ms in [None, Some(0)] {
            let found = block_on(
                fixture
                    .tier
                    .append_time_ms(KEY, number, at(offset), local_ms),
            );
            assert_eq!(found.unwrap(), Some(hours * HOUR_MS), "{offset}");
        }
        let skipped = block_on(fixture.tier.skip_to_records(KEY, number, at(offset)));
        assert_eq!(skipped.unwrap(), at(next_record));
    }
}
