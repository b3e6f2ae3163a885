//! Reads: limits, timestamp lookups and memory use.

use std::ops::Range;
use std::pin::pin;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use futures::future::join_all;
use headwater_log::AbortedTransactions;
use headwater_log::{LogError, ReadSlice, SegmentContext};
use headwater_record::{Batch, BatchBuilder, Compression, Offset, Record};
use headwater_tier::limits::CHUNK_BYTES;
use headwater_tier::{ReadPosition, SegmentSource, TierError, UploadJob, UploadedSegment};

use crate::fixture::{EPOCH, Fixture, KEY, RECORDS_PER_BATCH, at, block_on, encoded_batches, tier};

/// End offset of a segment that spans four chunks.
const LARGE_SEGMENT_END: u64 = 60;

fn large_batch(base: u64) -> Batch {
    let mut builder = BatchBuilder::new(Compression::None);
    for offset in base..base + RECORDS_PER_BATCH {
        let record = Record {
            value: Some(vec![offset as u8; 60_000].into()),
            timestamp_ms: offset as i64,
            ..Record::default()
        };
        builder.push(&record).unwrap();
    }
    builder.build().unwrap().stamped(at(base), EPOCH)
}

struct LargeSegmentSource;

#[async_trait]
impl SegmentSource for LargeSegmentSource {
    async fn context(&mut self) -> Result<SegmentContext, LogError> {
        Ok(SegmentContext {
            epochs: vec![(EPOCH, Offset::ZERO)],
            ..SegmentContext::default()
        })
    }

    async fn aborted(&mut self, _: Range<Offset>) -> Result<AbortedTransactions, LogError> {
        Ok(AbortedTransactions::default())
    }

    async fn read(&mut self, from: Offset) -> Result<ReadSlice, LogError> {
        Ok(ReadSlice {
            bytes: large_batch(from.get()).bytes().clone(),
            next_offset: from.plus(RECORDS_PER_BATCH),
        })
    }
}

fn upload_large_segment(fixture: &mut Fixture) -> UploadedSegment {
    let job = UploadJob {
        key: KEY,
        leader_epoch: EPOCH,
        base_offset: at(0),
        end_offset: at(LARGE_SEGMENT_END),
        start: at(0),
        upload_id: fixture.next_id(),
    };
    block_on(fixture.tier.upload(&job, &mut LargeSegmentSource)).unwrap()
}

fn read_ahead(fixture: &Fixture, offsets: Range<u64>, read_bytes: u64) {
    let position = ReadPosition {
        key: KEY,
        manifest: fixture.head.unwrap().number,
        offsets: at(offsets.start)..at(offsets.end),
    };
    let plan = fixture
        .tier
        .plan_read_ahead(&mut [position].into_iter(), read_bytes);
    block_on(fixture.tier.read_ahead(plan, &|| 0));
}

fn with_large_segment(cache_bytes: u64) -> Fixture {
    let mut fixture = Fixture::new();
    let uploaded = vec![upload_large_segment(&mut fixture)];
    fixture.commit(uploaded, 0);
    fixture.tier = Arc::new(tier(&fixture.store, cache_bytes));
    fixture
}

#[test]
fn each_chunk_is_fetched_once_whatever_the_cache_holds() {
    for cache_bytes in [0, 2 << 20, 64 << 20] {
        let fixture = with_large_segment(cache_bytes);
        let object = fixture.object_key_at(0);
        let before = fixture.store.reads(&object);
        let mut from = 0;
        while from < LARGE_SEGMENT_END {
            read_ahead(&fixture, from..LARGE_SEGMENT_END, CHUNK_BYTES);
            from = fixture
                .read(from, LARGE_SEGMENT_END, 1 << 20)
                .unwrap()
                .next_offset
                .get();
        }
        assert_eq!(
            fixture.store.reads(&object) - before,
            1 + 4,
            "{cache_bytes}"
        );
    }
}

#[test]
fn read_ahead_grows_only_for_a_sequential_reader() {
    let fixture = with_large_segment(64 << 20);
    let cached_batches = || fixture.tier.cached_bytes().0 / large_batch(0).bytes().len() as u64;
    read_ahead(&fixture, 0..LARGE_SEGMENT_END, CHUNK_BYTES);
    assert_eq!(cached_batches(), 3);
    let next = fixture
        .read(0, LARGE_SEGMENT_END, 1 << 20)
        .unwrap()
        .next_offset;
    read_ahead(&fixture, next.get()..LARGE_SEGMENT_END, CHUNK_BYTES);
    assert_eq!(cached_batches(), 12);
}

#[test]
fn read_stops_at_the_limit_offset() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(4, 2);
    let slice = fixture.read(0, 15, 1 << 20).unwrap();
    assert_eq!(slice.bytes, encoded_batches(0, 15));
    let slice = fixture.read(5, 5, 1 << 20).unwrap();
    assert_eq!((slice.bytes.len(), slice.next_offset), (0, at(5)));
}

#[test]
fn timestamp_lookup_finds_the_first_record_at_or_after_the_time() {
    let mut fixture = Fixture::with_pages_of(2);
    fixture.upload_and_commit(7, 3);
    let number = fixture.head.unwrap().number;
    let find = |from: u64, ms: i64| {
        block_on(fixture.tier.find_time(KEY, number, at(from), ms, 1 << 20)).unwrap()
    };
    for ms in 0..70 {
        assert_eq!(find(0, ms), Some((at(ms as u64), ms)));
        assert_eq!(find(33, ms), Some((at(33.max(ms as u64)), 33.max(ms))));
    }
    assert_eq!(find(0, 70), None);
}

#[test]
fn readers_of_one_chunk_share_one_read() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(2, 2);
    fixture.clear_caches();
    let object = fixture.object_key_at(3);
    let before = fixture.store.reads(&object);
    let number = fixture.head.unwrap().number;
    let reads = (0..20).map(|n| fixture.tier.read(KEY, number, at(n % 10), at(10), 1));
    let read = block_on(join_all(reads));
    assert!(read.iter().all(Result::is_ok));
    assert_eq!(
        fixture.store.reads(&object) - before,
        2,
        "the footer and the batches"
    );
}

#[test]
fn prefetched_data_is_served_from_the_cache() {
    let mut fixture = Fixture::new();
    let uploaded = vec![
        upload_large_segment(&mut fixture),
        fixture.upload(60),
        fixture.upload(70),
    ];
    fixture.commit(uploaded, 0);
    let objects = [0, 60, 70].map(|offset| fixture.object_key_at(offset));
    let reset_cache =
        |fixture: &mut Fixture| fixture.tier = Arc::new(tier(&fixture.store, 8 << 20));
    let reads = |fixture: &Fixture| objects.each_ref().map(|object| fixture.store.reads(object));

    // Only the requested number of chunks is prefetched.
    reset_cache(&mut fixture);
    let before = reads(&fixture);
    read_ahead(&fixture, 0..80, 2 * CHUNK_BYTES);
    assert_eq!(
        reads(&fixture)[0] - before[0],
        3,
        "the footer and two chunks"
    );
    let before = reads(&fixture);
    let slice = fixture.read(0, 80, 1 << 20).unwrap();
    let expected: Bytes = [0, 5, 10]
        .iter()
        .flat_map(|&base| large_batch(base).bytes().to_vec())
        .collect();
    assert_eq!(slice.bytes, expected);
    assert_eq!(reads(&fixture), before);
    fixture.read(40, 80, 1).unwrap();
    assert!(reads(&fixture)[0] > before[0], "this was not read ahead");

    // Read-ahead continues into the next object.
    reset_cache(&mut fixture);
    read_ahead(&fixture, 55..70, CHUNK_BYTES);
    let before = reads(&fixture);
    let slice = fixture.read(55, 70, 1 << 20).unwrap();
    let expected: Bytes = [&large_batch(55).bytes()[..], &encoded_batches(60, 70)[..]]
        .concat()
        .into();
    assert_eq!(slice.bytes, expected);
    assert_eq!(reads(&fixture), before);
    fixture.read(70, 80, 1).unwrap();
    assert_eq!(
        reads(&fixture)[2] - before[2],
        2,
        "the footer and the batches"
    );
}

#[test]
fn another_reader_does_not_evict_prefetched_data() {
    let mut fixture = Fixture::new();
    let uploaded = vec![upload_large_segment(&mut fixture), fixture.upload(60)];
    fixture.commit(uploaded, 0);
    fixture.tier = Arc::new(tier(&fixture.store, 5 * CHUNK_BYTES / 2));
    let object = fixture.object_key_at(60);
    read_ahead(&fixture, 60..70, CHUNK_BYTES);
    let before = fixture.store.reads(&object);
    for from in (0..LARGE_SEGMENT_END).step_by(5) {
        fixture.read(from, LARGE_SEGMENT_END, 1).unwrap();
    }
    fixture.read(60, 70, 1).unwrap();
    assert_eq!(fixture.store.reads(&object), before);
}

#[test]
fn small_read_does_not_retain_the_whole_chunk() {
    let mut fixture = Fixture::new();
    let uploaded = vec![upload_large_segment(&mut fixture)];
    fixture.commit(uploaded, 0);
    fixture.tier = Arc::new(tier(&fixture.store, 8 << 20));
    let slice = fixture.read(0, LARGE_SEGMENT_END, 1).unwrap();
    assert_eq!(slice.bytes, large_batch(0).bytes());
    assert!(slice.bytes.is_unique(), "the chunk belongs to the cache");
}

#[test]
fn lookups_decompress_serially_without_blocking_reads() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(3, 3);
    let number = fixture.head.unwrap().number;
    let tier = fixture.tier.clone();
    let guard = block_on(tier.decode_lock().lock());
    let mut search = pin!(tier.find_time(KEY, number, at(0), 7, 1 << 20));
    block_on(async {
        // Enough polls for all store reads to complete.
        for _ in 0..100 {
            assert!(futures::poll!(search.as_mut()).is_pending());
        }
    });
    assert_eq!(
        fixture.read(0, 30, 1 << 20).unwrap().bytes,
        encoded_batches(0, 30)
    );
    drop(guard);
    assert_eq!(block_on(search).unwrap(), Some((at(7), 7)));
}

#[test]
fn cache_stays_within_its_limit() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(40, 10);
    let small = tier(&fixture.store, 2_000);
    fixture.tier = Arc::new(small);
    for from in (0..400).rev() {
        fixture.read(from, 400, 1).unwrap();
        assert!(fixture.tier.cached_bytes().0 <= 2_000);
    }
}

#[test]
fn missing_offset_returns_not_in_tier() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(2, 2);
    fixture.commit(Vec::new(), 10);
    for from in [3, 20, 25] {
        let error = fixture.read(from, 30, 100).unwrap_err();
        assert!(
            matches!(error, TierError::NotInTier { requested: offset, .. } if offset == at(from))
        );
    }
}
