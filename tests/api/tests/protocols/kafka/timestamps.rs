//! Timestamp lookups find records whose producer left the batch's maximum timestamp unset.

use headwater_api_tests::tier::{FS, small_segments};

use super::batches::NO_VALIDATION;
use super::raw::{RawBatch, TIME_MS, record_with};
use super::*;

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

/// Twenty records of 1 MiB, whose timestamps rise except for the last.
fn large_batch(codec: Compression) -> Bytes {
    let mut builder = BatchBuilder::new(codec);
    for n in 0..20 {
        let record = Record {
            value: Some(vec![0; 1 << 20].into()),
            timestamp_ms: TIME_MS + n % 19,
            ..Record::default()
        };
        builder.push(&record).unwrap();
    }
    builder.build().unwrap().bytes().clone()
}

/// The expected offsets are those of Apache Kafka 4.4.0.
#[tokio::test(flavor = "multi_thread")]
async fn lookups_find_the_record_in_a_large_compressed_batch_on_the_disk_and_in_the_tier() {
    let (mut harness, mut kafka) = start(&FS).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    let assert_lookups = async |kafka: &mut Client| {
        for (timestamp, offset) in [(TIME_MS + 17, 17), (MAX_TIMESTAMP, 18)] {
            let found = list_offset(kafka, "t", timestamp).await;
            assert_eq!(found, (offset, TIME_MS + offset));
        }
    };
    assert_eq!(
        produce(&mut kafka, "t", &[large_batch(Compression::Zstd)]).await,
        [(0, 0)]
    );
    assert_lookups(&mut kafka).await;
    let padding = RawBatch::of(&[record_with(0, 0, &[0; 10_000], &[0])]).bytes();
    produce(&mut kafka, "t", &vec![padding; 20]).await;
    assert!(harness.settle("t").await[0].local_start_offset >= 20);
    assert_lookups(&mut kafka).await;
}
