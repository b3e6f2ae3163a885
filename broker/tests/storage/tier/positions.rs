//! Position lookups, especially by timestamp, on both sides of the boundary between tier and disk.

use headwater_proto::v1::position::Position;

use super::*;
use crate::position;

const BASE_TIME_MS: i64 = 1_357_000_000_000;

/// The timestamp of record `n`. Three consecutive records share each one.
fn time(n: i64) -> i64 {
    BASE_TIME_MS + n / 3 * 1_000
}

async fn fill_with_timestamps(harness: &mut Harness, range: std::ops::Range<i64>) {
    for first in range.clone().step_by(20) {
        let records = (first..(first + 20).min(range.end)).map(|n| v1::Record {
            value: Some(value(n as usize).into()),
            timestamp_ms: Some(time(n)),
            ..v1::Record::default()
        });
        let request = v1::ProduceRequest {
            topic: "t".to_owned(),
            partition: Some(0),
            records: records.collect(),
            ..v1::ProduceRequest::default()
        };
        harness.producer.produce(request).await.unwrap();
    }
}

async fn look_up(harness: &mut Harness, target: Position) -> (i64, Option<i64>) {
    let query = v1::ListOffsetsPartition {
        partition: 0,
        position: Some(position(target)),
    };
    let request = v1::ListOffsetsRequest {
        isolation: 0,
        topic: "t".to_owned(),
        partitions: vec![query],
    };
    let response = harness.topics.list_offsets(request).await.unwrap();
    let response = response.into_inner().offsets.remove(0);
    assert_eq!(response.error, None, "{target:?}");
    (response.offset, response.timestamp_ms)
}

/// Asserts that each timestamp resolves to the first record that has it.
async fn assert_timestamp_lookups(harness: &mut Harness, start: i64, end: i64) {
    for n in (start..end).step_by(7) {
        let first = (n / 3 * 3).max(start);
        let found = look_up(harness, Position::TimestampMs(time(n))).await;
        assert_eq!(found, (first, Some(time(n))), "at {n}");
        let next = (n / 3 + 1) * 3;
        let found = look_up(harness, Position::TimestampMs(time(n) + 1)).await;
        let expected = if next < end {
            (next, Some(time(next)))
        } else {
            (end, None)
        };
        assert_eq!(found, expected, "after {n}");
    }
    let before = look_up(harness, Position::TimestampMs(0)).await;
    assert_eq!(before, (start, Some(time(start))));
    let after = look_up(harness, Position::TimestampMs(BASE_TIME_MS * 2)).await;
    assert_eq!(after, (end, None));
}

#[tokio::test(flavor = "multi_thread")]
async fn timestamps_resolve_in_the_tier_the_overlap_and_on_disk() {
    let bucket = Bucket::start().await;
    let mut harness = bucket.broker().await;
    let config = v1::TopicConfig {
        // About a third of the tiered records are also on disk.
        local_retention_bytes: Some(4 * SEGMENT_BYTES),
        ..small_segments()
    };
    harness.create_with("t", 1, config).await.unwrap();
    fill_with_timestamps(&mut harness, 0..900).await;
    let status = harness
        .settle_if("t", |part| part.local_start_offset > 300)
        .await;
    let part = &status[0];
    assert!(
        Some(part.local_start_offset) < part.tier_end_offset,
        "{part:?}"
    );
    assert!(part.tier_end_offset < Some(900), "{part:?}");
    assert_timestamp_lookups(&mut harness, 0, 900).await;

    // Repeat with cold caches and with the overlapping objects lost, so that the disk must serve
    // the overlap.
    let mut harness = bucket.restart(harness).await;
    let local = harness.tier_status("t").await[0].local_start_offset;
    for key in bucket.segments() {
        let base: i64 = key.rsplit('/').next().unwrap()[..20].parse().unwrap();
        if base >= local {
            bucket.server.lose_object(&key);
        }
    }
    assert_timestamp_lookups(&mut harness, 0, 900).await;
    assert_eq!(look_up(&mut harness, Position::LastN(5)).await, (895, None));
    let earliest = Position::Bound(v1::Bound::Earliest.into());
    assert_eq!(look_up(&mut harness, earliest).await, (0, None));
    let data = harness
        .fetch("t", 0, position(Position::TimestampMs(time(100))))
        .await
        .unwrap();
    assert_eq!(data.records[0].offset, 99);

    // Lookups respect a log start in the middle of an object.
    let request = v1::DeleteRecordsRequest {
        topic: "t".to_owned(),
        partitions: vec![v1::DeleteRecordsPartition {
            partition: 0,
            before_offset: 125,
        }],
    };
    harness.topics.delete_records(request).await.unwrap();
    assert_timestamp_lookups(&mut harness, 125, 900).await;
    let rejected = harness.fetch("t", 0, offset(124)).await.unwrap();
    assert_eq!(rejected.error.unwrap().reason, "OFFSET_OUT_OF_RANGE");
    let data = harness.fetch("t", 0, offset(125)).await.unwrap();
    assert_eq!(data.records[0].offset, 125);
    harness.broker.stop().await.unwrap();
}
