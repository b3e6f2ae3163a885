//! Time lookups in objects that an older release uploaded with batches whose maximum timestamp is unset.

use std::ops::Range;

use async_trait::async_trait;
use bytes::Bytes;
use headwater_log::AbortedTransactions;
use headwater_log::{LogError, ReadSlice, SegmentContext};
use headwater_record::{BatchBuilder, Compression, Offset, Record};
use headwater_tier::limits::{UNSET_AHEAD_MS_MAX, UNSET_PROBES_MAX};
use headwater_tier::{Footer, SegmentSource, UploadJob};

use crate::fixture::{EPOCH, Fixture, KEY, at, block_on};

/// Simulates uploads by an older release. Each batch has one record, which is appended `delay_ms`
/// after its timestamp.
#[derive(Clone, Copy)]
struct LegacyUploader {
    segment_records: u64,
    value_bytes: usize,
    is_unset: fn(u64) -> bool,
    /// The time between a record's timestamp and its append.
    delay_ms: i64,
}

fn time_ms(offset: u64) -> i64 {
    offset as i64 * UNSET_AHEAD_MS_MAX / 10
}

struct Source {
    legacy: LegacyUploader,
    end: u64,
}

#[async_trait]
impl SegmentSource for Source {
    async fn context(&mut self) -> Result<SegmentContext, LogError> {
        Ok(SegmentContext {
            epochs: vec![(EPOCH, Offset::ZERO)],
            latest_append_ms: Some(time_ms(self.end) + self.legacy.delay_ms),
            ..SegmentContext::default()
        })
    }

    async fn aborted(&mut self, _: Range<Offset>) -> Result<AbortedTransactions, LogError> {
        Ok(AbortedTransactions::default())
    }

    async fn read(&mut self, from: Offset) -> Result<ReadSlice, LogError> {
        let mut builder = BatchBuilder::new(Compression::None);
        let record = Record {
            value: Some(vec![0; self.legacy.value_bytes].into()),
            timestamp_ms: time_ms(from.get()),
            ..Record::default()
        };
        builder.push(&record).unwrap();
        let mut bytes = builder
            .build()
            .unwrap()
            .stamped(from, EPOCH)
            .bytes()
            .to_vec();
        if (self.legacy.is_unset)(from.get()) {
            bytes[35..43].fill(0xff);
            let crc = headwater_log::crc32c(&bytes[21..]);
            bytes[17..21].copy_from_slice(&crc.to_be_bytes());
        }
        Ok(ReadSlice {
            bytes: bytes.into(),
            next_offset: from.plus(1),
        })
    }
}

impl LegacyUploader {
    /// Uploads segments, and rewrites the maximum timestamps in footers and manifest entries as the
    /// older release computed them: from the batch headers only, ignoring unset ones.
    fn upload(self, segments: u64) -> Fixture {
        let mut fixture = Fixture::with_pages_of(2);
        for base in (0..segments).map(|n| n * self.segment_records) {
            let end = base + self.segment_records;
            let job = UploadJob {
                key: KEY,
                leader_epoch: EPOCH,
                base_offset: at(base),
                end_offset: at(end),
                start: at(base),
                upload_id: fixture.next_id(),
            };
            let source = &mut Source { legacy: self, end };
            let mut uploaded = block_on(fixture.tier.upload(&job, source)).unwrap();
            let entry = &mut uploaded.entry;
            let max_before = |end| {
                (base..end)
                    .rfind(|offset| !(self.is_unset)(*offset))
                    .map_or(-1, time_ms)
            };
            let object = fixture.store.get(&entry.object_key(KEY)).unwrap();
            let (batches, rest) = object.split_at(entry.segment_bytes as usize);
            let (footer, trailer) = rest.split_at(entry.footer_bytes as usize);
            let mut footer = Footer::decode(footer).unwrap();
            for index_entry in &mut footer.index {
                index_entry.max_timestamp_before_ms =
                    max_before(base + u64::from(index_entry.relative_offset));
            }
            let footer = footer.encode();
            entry.footer_bytes = footer.len() as u32;
            (entry.max_timestamp_ms, entry.has_exact_times) = (max_before(end), false);
            let object = Bytes::from([batches, &footer, trailer].concat());
            fixture.store.damage(&entry.object_key(KEY), Some(object));
            fixture.commit(vec![uploaded], 0);
        }
        fixture.clear_caches();
        fixture
    }
}

fn find_by_time_of(fixture: &Fixture, offset: u64) -> Option<u64> {
    let number = fixture.head.unwrap().number;
    let found = fixture
        .tier
        .find_time(KEY, number, at(0), time_ms(offset), 1 << 20);
    block_on(found).unwrap().map(|(offset, _)| offset.get())
}

const SMALL: LegacyUploader = LegacyUploader {
    segment_records: 10,
    value_bytes: 30_000,
    is_unset: |_| true,
    delay_ms: 0,
};

#[test]
fn unset_batches_are_found_alone_and_among_others() {
    let patterns: [fn(u64) -> bool; 3] = [|_| true, |n| n % 7 > 0, |n| n % 7 == 6];
    for is_unset in patterns {
        for delay_ms in [0, 1 << 40, -UNSET_AHEAD_MS_MAX] {
            let fixture = LegacyUploader {
                is_unset,
                delay_ms,
                ..SMALL
            }
            .upload(5);
            for offset in 0..50 {
                assert_eq!(find_by_time_of(&fixture, offset), Some(offset));
            }
            assert_eq!(find_by_time_of(&fixture, 50), None);
        }
    }
}

#[test]
fn unset_batches_are_found_after_more_other_batches_than_one_probe_reads() {
    let legacy = LegacyUploader {
        segment_records: 200,
        is_unset: |n| n >= 190,
        ..SMALL
    };
    assert_eq!(find_by_time_of(&legacy.upload(1), 195), Some(195));
}

#[test]
fn a_lookup_reads_few_objects_that_have_no_unset_batch() {
    for (delay_ms, objects_max) in [(0, 3), (1 << 40, UNSET_PROBES_MAX as usize + 1)] {
        let legacy = LegacyUploader {
            value_bytes: 1,
            is_unset: |_| false,
            delay_ms,
            ..SMALL
        };
        let fixture = legacy.upload(50);
        let objects: Vec<_> = (0..50).map(|n| fixture.object_key_at(n * 10)).collect();
        let reads = || objects.iter().map(|key| fixture.store.reads(key));
        let before: Vec<_> = reads().collect();
        assert_eq!(find_by_time_of(&fixture, 495), Some(495));
        let read = reads().zip(before).filter(|(after, before)| after > before);
        assert!(read.count() <= objects_max);
    }
}
