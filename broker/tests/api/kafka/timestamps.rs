//! Timestamp lookups find records whose producer left the batch's maximum timestamp unset.

use super::batches::NO_VALIDATION;
use super::raw::{RawBatch, TIME_MS, record_with};
use super::*;
use crate::tier::{FS, small_segments};

const MAX_TIMESTAMP: i64 = -3;
const RECORDS: i64 = 100;

/// Returns the offset and timestamp from `ListOffsets`.
pub(super) async fn list_offset(kafka: &mut Client, topic: &str, timestamp: i64) -> (i64, i64) {
    let partition = ListOffsetsPartition::default().with_timestamp(timestamp);
    let topic = ListOffsetsTopic::default().with_name(topic_name(topic));
    let topics = vec![topic.with_partitions(vec![partition])];
    let response = kafka
        .call(7, &ListOffsetsRequest::default().with_topics(topics))
        .await;
    let result = &response.topics[0].partitions[0];
    assert_eq!(result.error_code, 0);
    (result.offset, result.timestamp)
}

/// Produces records where record `n` has timestamp `TIME_MS + n`. Only every fourth batch sets its
/// maximum timestamp.
async fn produce_timestamped_records(kafka: &mut Client) {
    for first in (0..RECORDS).step_by(5) {
        let records: Vec<_> = (0..5)
            .map(|n| record_with(n, n, &[0; 2_000], &[0]))
            .collect();
        let raw = RawBatch::of(&records).with(|it| {
            it.base_ms += first;
            it.max_ms = if first % 20 == 0 { it.base_ms + 4 } else { -1 };
        });
        assert_eq!(produce(kafka, "t", &[raw.bytes()]).await, [(0, first)]);
    }
}

async fn assert_timestamp_lookups(kafka: &mut Client) {
    for n in 0..RECORDS {
        assert_eq!(list_offset(kafka, "t", TIME_MS + n).await, (n, TIME_MS + n));
    }
    assert_eq!(list_offset(kafka, "t", TIME_MS + RECORDS).await, (-1, -1));
    let last = RECORDS - 1;
    assert_eq!(
        list_offset(kafka, "t", MAX_TIMESTAMP).await,
        (last, TIME_MS + last)
    );
}

#[tokio::test]
async fn lookups_find_records_in_batches_without_max_timestamp() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    produce_timestamped_records(&mut kafka).await;
    assert_timestamp_lookups(&mut kafka).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn records_stored_with_an_unset_maximum_are_found_on_the_disk_and_in_the_tier() {
    let settings = [&FS[..], &[LISTEN, NO_VALIDATION]].concat();
    let (mut harness, mut kafka) = start(&settings).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    produce_timestamped_records(&mut kafka).await;
    assert_timestamp_lookups(&mut kafka).await;
    assert!(harness.settle("t").await[0].local_start_offset > 0);
    let harness = harness.restart(&settings).await;
    assert_timestamp_lookups(&mut Client::connect(&harness).await).await;
}
