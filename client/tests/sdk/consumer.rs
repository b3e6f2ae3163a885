//! The consumer against a broker that ends streams, loses records and adds partitions.

use std::collections::HashMap;
use std::time::Duration;

use futures::{FutureExt as _, TryStreamExt};
use headwater_client::{
    Client, Compression, Consumer, ConsumerBuilder, ConsumerRecord, Error, OnOutOfRange, Position,
    ProducerConfig, ProducerRecord, Record,
};
use headwater_wait::Wait;
use tokio::time::timeout;
use tonic::{Code, Status};

use crate::fake::FakeBroker;

/// Appends batches of three records with the value `p/offset` and a timestamp derived from the
/// offset.
async fn append_batches(client: &Client, partition: u32, batches: u64) {
    let first = client
        .append("t", partition, None, vec![record(partition, 0)])
        .await;
    let base = first.expect("stored").base_offset.expect("acks all");
    assert_eq!(base % 3, 0);
    let rest = |batch: u64| {
        let start = base + batch * 3;
        (start + u64::from(batch == 0)..start + 3)
            .map(|offset| record(partition, offset))
            .collect()
    };
    for batch in 0..batches {
        client
            .append("t", partition, None, rest(batch))
            .await
            .expect("stored");
    }
}

fn record(partition: u32, offset: u64) -> Record {
    let value = Some(format!("{partition}/{offset}").into());
    Record {
        value,
        timestamp_ms: 1000 + offset as i64,
        ..Record::default()
    }
}

/// Appends single-record batches of zeros, which are tiny until decompressed.
async fn fill_with_zeros(client: &Client, partition: u32, sizes: &[usize]) {
    let config = ProducerConfig::new().compression(Compression::Zstd);
    let producer = client.producer(config.batch_bytes_max(1)).expect("valid");
    for size in sizes {
        let record = ProducerRecord::new("t", vec![0; *size]).partition(partition);
        drop(producer.send(record).await.expect("taken"));
    }
    producer.close().await.expect("all are stored");
}

async fn read_all(builder: ConsumerBuilder) -> Result<Vec<ConsumerRecord>, Error> {
    let consumer = builder.until_latest(true).build().await?;
    let all = consumer.into_stream().try_collect();
    timeout(Duration::from_secs(20), all)
        .await
        .expect("it ends")
}

fn offsets(records: &[ConsumerRecord], partition: u32) -> Vec<u64> {
    records
        .iter()
        .filter(|record| record.partition == partition)
        .map(|record| record.offset)
        .collect()
}

async fn next_offsets(consumer: &mut Consumer) -> Result<Vec<u64>, Error> {
    let batch = timeout(Duration::from_secs(10), consumer.next_batch())
        .await
        .expect("in time")?;
    Ok(batch
        .expect("no end")
        .records
        .iter()
        .map(|record| record.offset)
        .collect())
}

#[tokio::test]
async fn a_whole_topic_is_read_to_its_end() {
    let fake = FakeBroker::start(3).await;
    let client = fake.client();
    append_batches(&client, 0, 4).await;
    append_batches(&client, 2, 2).await;
    let records = read_all(client.consumer().topic("t", Position::Earliest))
        .await
        .expect("read");
    assert_eq!(offsets(&records, 0), (0..12).collect::<Vec<_>>());
    assert_eq!(offsets(&records, 1), [] as [u64; 0]);
    assert_eq!(offsets(&records, 2), (0..6).collect::<Vec<_>>());
    for record in &records {
        assert_eq!(&*record.topic, "t");
        assert_eq!(record.timestamp_ms, 1000 + record.offset as i64);
    }
}

#[tokio::test]
async fn every_position_resolves_to_its_offset() {
    let fake = FakeBroker::start(1).await;
    let client = fake.client();
    append_batches(&client, 0, 4).await;
    let cases = [
        (Position::Earliest, 0),
        (Position::Latest, 12),
        (Position::Offset(5), 5),
        (Position::LastN(4), 8),
        (Position::LastN(100), 0),
        (Position::Timestamp(1007), 7),
        (Position::Timestamp(9999), 12),
    ];
    for (position, first) in cases {
        let records = read_all(client.consumer().partition("t", 0, position))
            .await
            .expect("read");
        assert_eq!(
            offsets(&records, 0),
            (first..12).collect::<Vec<_>>(),
            "{position:?}"
        );
    }
}

#[tokio::test]
async fn partition_start_overrides_the_topic_start() {
    let fake = FakeBroker::start(2).await;
    let client = fake.client();
    append_batches(&client, 0, 1).await;
    append_batches(&client, 1, 1).await;
    let builder = client.consumer().topic("t", Position::Earliest).partition(
        "default/t",
        1,
        Position::Offset(2),
    );
    let records = read_all(builder).await.expect("read");
    assert_eq!(
        (offsets(&records, 0), offsets(&records, 1)),
        (vec![0, 1, 2], vec![2])
    );
}

#[tokio::test]
async fn broken_streams_neither_skip_nor_repeat() {
    let fake = FakeBroker::start(2).await;
    let client = fake.client();
    append_batches(&client, 0, 20).await;
    append_batches(&client, 1, 20).await;
    let ok = || Status::new(Code::Ok, "");
    let unavailable = || Status::unavailable("the fake ends the stream");
    fake.state().subscribe_faults = (0..40)
        .map(|index| if index % 3 == 0 { unavailable() } else { ok() })
        .collect();
    let records = read_all(client.consumer().topic("t", Position::Earliest))
        .await
        .expect("read");
    for partition in 0..2 {
        assert_eq!(offsets(&records, partition), (0..60).collect::<Vec<_>>());
    }
    assert!(
        fake.state().subscriptions.len() > 5,
        "the stream was interrupted"
    );
}

#[tokio::test]
async fn a_consumer_outlives_its_broker() {
    let mut fake = FakeBroker::start(1).await;
    let client = fake.client();
    append_batches(&client, 0, 1).await;
    let builder = client.consumer().topic("t", Position::Earliest);
    let mut consumer = builder.build().await.expect("built");
    assert_eq!(next_offsets(&mut consumer).await.expect("read"), [0]);
    assert_eq!(next_offsets(&mut consumer).await.expect("read"), [1, 2]);
    fake.stop().await;
    fake.restart().await;
    append_batches(&fake.client(), 0, 1).await;
    assert_eq!(next_offsets(&mut consumer).await.expect("read"), [3]);
}

#[tokio::test]
async fn consumer_reconnects_after_the_broker_drains() {
    let fake = FakeBroker::start(1).await;
    let client = fake.client();
    append_batches(&client, 0, 1).await;
    let builder = client.consumer().topic("t", Position::Latest);
    let mut consumer = builder.build().await.expect("built");
    let reading = tokio::spawn(async move { next_offsets(&mut consumer).await });
    fake.wait_until("it reads", |state| state.subscriptions.len() == 1)
        .await;
    fake.shared.draining.send_replace(true);
    fake.wait_until("it has reconnected", |state| state.subscriptions.len() > 1)
        .await;
    fake.shared.draining.send_replace(false);
    append_batches(&client, 0, 1).await;
    assert_eq!(reading.await.expect("no panic").expect("read"), [3]);
}

#[tokio::test]
async fn a_position_below_the_log_start_is_an_error_that_names_the_bounds() {
    let fake = FakeBroker::start(2).await;
    let client = fake.client();
    append_batches(&client, 0, 4).await;
    append_batches(&client, 1, 1).await;
    fake.state().topics.get_mut("default/t").expect("exists")[0].log_start = 6;
    let builder = client
        .consumer()
        .partition("t", 0, Position::Offset(2))
        .partition("t", 1, Position::Earliest);
    let mut consumer = builder.build().await.expect("built");
    let mut errors = 0;
    let mut read = Vec::new();
    while read.len() < 3 {
        match next_offsets(&mut consumer).await {
            Ok(offsets) => read.extend(offsets),
            Err(error) => {
                errors += 1;
                let Error::OffsetOutOfRange {
                    partition,
                    offset,
                    log_start_offset,
                    high_watermark,
                    ..
                } = error
                else {
                    panic!("another error: {error:?}");
                };
                assert_eq!(
                    (partition, offset, log_start_offset, high_watermark),
                    (0, 2, 6, 12)
                );
            }
        }
    }
    assert_eq!(
        (errors, read),
        (1, vec![0, 1, 2]),
        "the other partition is still read"
    );
    consumer
        .seek("t", 0, Position::Earliest)
        .await
        .expect("there is one");
    assert_eq!(
        next_offsets(&mut consumer).await.expect("it resumes"),
        [6, 7, 8]
    );
    assert_eq!(consumer.position("t", 0), Some(9));
}

#[tokio::test]
async fn each_out_of_range_partition_is_reported_once() {
    let fake = FakeBroker::start(3).await;
    let client = fake.client();
    for (partition, batches) in [(0, 4), (1, 4), (2, 1)] {
        append_batches(&client, partition, batches).await;
    }
    let mut builder = client.consumer().partition("t", 2, Position::Earliest);
    for partition in 0..2 {
        let topics = &mut fake.state().topics;
        topics.get_mut("default/t").expect("exists")[partition].log_start = 6;
        builder = builder.partition("t", partition as u32, Position::Offset(2));
    }
    let mut consumer = builder.build().await.expect("built");
    let (mut reported, mut read) = (Vec::new(), Vec::new());
    while read.len() < 3 {
        match next_offsets(&mut consumer).await {
            Ok(offsets) => read.extend(offsets),
            Err(Error::OffsetOutOfRange { partition, .. }) => reported.push(partition),
            Err(error) => panic!("another error: {error:?}"),
        }
        assert!(reported.len() <= 2, "{reported:?}");
    }
    assert_eq!((reported, read), (vec![0, 1], vec![0, 1, 2]));
}

#[tokio::test]
async fn out_of_range_policy_resets_the_position() {
    for (policy, first) in [(OnOutOfRange::Earliest, 6), (OnOutOfRange::Latest, 12)] {
        let fake = FakeBroker::start(1).await;
        let client = fake.client();
        append_batches(&client, 0, 4).await;
        fake.state().topics.get_mut("default/t").expect("exists")[0].log_start = 6;
        let builder = client
            .consumer()
            .partition("t", 0, Position::Offset(2))
            .on_out_of_range(policy);
        let records = read_all(builder).await.expect("read");
        assert_eq!(
            offsets(&records, 0),
            (first..12).collect::<Vec<_>>(),
            "{policy:?}"
        );
    }
}

#[tokio::test]
async fn a_damaged_range_is_an_error_that_names_it_or_is_skipped() {
    let fake = FakeBroker::start(1).await;
    let client = fake.client();
    append_batches(&client, 0, 4).await;
    fake.state().topics.get_mut("default/t").expect("exists")[0].damaged = Some((3, 9));
    let builder = client.consumer().topic("t", Position::Earliest);
    let error = read_all(builder.clone()).await.expect_err("damaged");
    assert!(
        matches!(
            error,
            Error::DataLoss {
                start_offset: 3,
                end_offset: 9,
                ..
            }
        ),
        "{error:?}"
    );
    let records = read_all(builder.skip_data_loss(true))
        .await
        .expect("the rest");
    assert_eq!(offsets(&records, 0), [0, 1, 2, 9, 10, 11]);
}

#[tokio::test]
async fn added_partitions_are_read_from_their_start() {
    let fake = FakeBroker::start(1).await;
    let client = fake.client();
    let builder = client.consumer().topic("t", Position::Latest);
    let builder = builder.refresh_interval(Duration::from_millis(30));
    let mut consumer = builder.build().await.expect("built");
    let waiting = timeout(Duration::from_millis(50), consumer.next_batch()).await;
    assert!(waiting.is_err(), "there is nothing yet");
    fake.state()
        .topics
        .get_mut("default/t")
        .expect("exists")
        .push(Default::default());
    append_batches(&client, 1, 1).await;
    assert_eq!(next_offsets(&mut consumer).await.expect("read"), [0]);
    assert_eq!(consumer.partitions().len(), 2);
}

#[tokio::test]
async fn cancelled_call_loses_no_records() {
    let fake = FakeBroker::start(1).await;
    let client = fake.client();
    let mut consumer = client
        .consumer()
        .topic("t", Position::Earliest)
        .build()
        .await
        .expect("built");
    let writer = tokio::spawn(async move { append_batches(&client, 0, 30).await });
    let mut read = Vec::new();
    while read.len() < 90 {
        if let Ok(batch) = timeout(Duration::from_micros(300), consumer.next_batch()).await {
            let batch = batch.expect("read").expect("no end");
            read.extend(batch.records.iter().map(|record| record.offset));
        }
    }
    writer.await.expect("written");
    assert_eq!(read, (0..90).collect::<Vec<_>>());
}

#[tokio::test]
async fn stream_opens_even_if_calls_are_cancelled_immediately() {
    let fake = FakeBroker::start(1).await;
    let client = fake.client();
    append_batches(&client, 0, 1).await;
    let builder = client.consumer().topic("t", Position::Earliest);
    let mut consumer = builder.build().await.expect("built");
    let read = async || consumer.next_batch().now_or_never().is_some();
    Wait::seconds(10)
        .every_ms(1)
        .until("a batch is read", read)
        .await;
}

#[tokio::test]
async fn cancelled_calls_do_not_delay_the_reconnect() {
    let fake = FakeBroker::start(1).await;
    let client = fake.client();
    let builder = client.consumer().topic("t", Position::Latest);
    let mut consumer = builder.build().await.expect("built");
    fake.shared.draining.send_replace(true);
    let cancelling = async {
        // Shorter than the reconnect delay that a draining broker requests.
        while timeout(Duration::from_millis(20), consumer.next_batch())
            .await
            .is_err()
        {}
    };
    let reconnected = fake.wait_until("it has reconnected", |state| state.subscriptions.len() > 1);
    tokio::select! {
        () = cancelling => panic!("there is nothing to read"),
        _ = reconnected => {}
    }
}

#[tokio::test]
async fn until_latest_ends_at_the_initial_high_watermark() {
    let fake = FakeBroker::start(1).await;
    let client = fake.client();
    append_batches(&client, 0, 2).await;
    let builder = client
        .consumer()
        .topic("t", Position::Offset(1))
        .until_latest(true);
    let mut consumer = builder.build().await.expect("built");
    client
        .append("t", 0, None, vec![record(0, 6)])
        .await
        .expect("stored");
    let mut read = Vec::new();
    while let Some(batch) = consumer.next_batch().await.expect("read") {
        read.extend(batch.records.iter().map(|record| record.offset));
    }
    assert_eq!(read, [1, 2, 3, 4, 5]);
    assert!(
        consumer
            .next_batch()
            .await
            .expect("still the end")
            .is_none()
    );
}

#[tokio::test]
async fn large_response_is_decoded_in_parts() {
    let fake = FakeBroker::start(1).await;
    let client = fake.client();
    fill_with_zeros(&client, 0, &[30_000; 5]).await;
    fake.state().batches_per_message_max = 5;
    let builder = client.consumer().topic("t", Position::Earliest);
    let builder = builder.decoded_bytes_max(64_000);
    let mut consumer = builder.build().await.expect("built");
    for offsets in [vec![0, 1], vec![2, 3], vec![4]] {
        assert_eq!(next_offsets(&mut consumer).await.expect("read"), offsets);
    }
    assert_eq!(fake.state().subscriptions.len(), 1, "nothing is read twice");
}

#[tokio::test]
async fn a_batch_that_takes_too_much_memory_is_an_error_that_names_limit_and_remedy() {
    let fake = FakeBroker::start(1).await;
    let client = fake.client();
    fill_with_zeros(&client, 0, &[1, 70_000, 1]).await;
    fake.state().batches_per_message_max = 3;
    let builder = client.consumer().topic("t", Position::Earliest);
    let builder = builder.decoded_bytes_max(64_000);
    let mut consumer = builder.build().await.expect("built");
    assert_eq!(next_offsets(&mut consumer).await.expect("it is small"), [0]);
    let error = next_offsets(&mut consumer)
        .await
        .expect_err("it is too large");
    let bounds = "t/0: offsets 1 to 2 (exclusive)";
    for part in [bounds, "decoded_bytes_max of 64000 bytes", "seek past"] {
        assert!(error.to_string().contains(part), "{error}");
    }
    consumer
        .seek("t", 0, Position::Offset(2))
        .await
        .expect("there is one");
    assert_eq!(next_offsets(&mut consumer).await.expect("it is small"), [2]);
}

/// Reads two partitions, one of which fails for a while.
async fn read_with_one_failing_partition(reason: &'static str, is_retriable: bool) {
    let fake = FakeBroker::start(2).await;
    let client = fake.client();
    append_batches(&client, 0, 1).await;
    append_batches(&client, 1, 1).await;
    let set = |unreadable| {
        fake.state().topics.get_mut("default/t").expect("exists")[0].unreadable = unreadable;
    };
    set(Some((reason, is_retriable)));
    let builder = client.consumer().topic("t", Position::Earliest);
    let mut consumer = builder.build().await.expect("built");
    if !is_retriable {
        let error = next_offsets(&mut consumer)
            .await
            .expect_err("it is reported");
        assert_eq!(error.reason(), reason);
    }
    assert_eq!(next_offsets(&mut consumer).await.expect("the other"), [0]);
    assert_eq!(
        next_offsets(&mut consumer).await.expect("the other"),
        [1, 2]
    );
    assert_eq!(consumer.position("t", 1), Some(3));
    set(None);
    assert_eq!(next_offsets(&mut consumer).await.expect("it is back"), [0]);
}

#[tokio::test]
async fn unreadable_partition_does_not_block_others_and_recovers() {
    tokio::join!(
        read_with_one_failing_partition("PARTITION_OFFLINE", true),
        read_with_one_failing_partition("READ_FAILED", false),
    );
}

#[tokio::test]
async fn undecodable_batch_does_not_block_other_partitions() {
    let fake = FakeBroker::start(2).await;
    let client = fake.client();
    fill_with_zeros(&client, 0, &[70_000]).await;
    append_batches(&client, 1, 1).await;
    let builder = client.consumer().topic("t", Position::Earliest);
    let builder = builder.decoded_bytes_max(64_000);
    let mut consumer = builder.build().await.expect("built");
    let error = next_offsets(&mut consumer)
        .await
        .expect_err("it is too large");
    assert_eq!(error.reason(), "DECODED_TOO_LARGE");
    assert_eq!(next_offsets(&mut consumer).await.expect("the other"), [0]);
    assert_eq!(
        next_offsets(&mut consumer).await.expect("the other"),
        [1, 2]
    );
}

#[tokio::test]
async fn raw_batches_equal_the_stored_ones() {
    let fake = FakeBroker::start(1).await;
    let client = fake.client();
    append_batches(&client, 0, 2).await;
    let builder = client
        .consumer()
        .topic("t", Position::Offset(2))
        .until_latest(true);
    let mut consumer = builder.build().await.expect("built");
    let mut batches = Vec::new();
    while let Some(raw) = consumer.next_raw().await.expect("read") {
        batches.extend(raw.batches);
    }
    assert_eq!(batches, fake.state().topics["default/t"][0].batches[1..]);
}

#[tokio::test]
async fn build_fails_for_missing_topics_and_partitions() {
    let fake = FakeBroker::start(1).await;
    let client = fake.client();
    let reason = async |builder: ConsumerBuilder| {
        builder
            .build()
            .await
            .expect_err("it cannot be read")
            .reason()
            .to_owned()
    };
    let none = client.consumer();
    assert_eq!(reason(none).await, "INVALID_CONFIG");
    let no_topic = client.consumer().topic("nope", Position::Earliest);
    assert_eq!(reason(no_topic).await, "TOPIC_NOT_FOUND");
    let no_partition = client.consumer().partition("t", 1, Position::Earliest);
    assert_eq!(reason(no_partition).await, "PARTITION_NOT_FOUND");
}

#[tokio::test]
async fn all_pages_of_topics_are_listed() {
    let fake = FakeBroker::start(1).await;
    for name in ["a", "b", "c", "d"] {
        fake.add_topic(name, 2);
    }
    let topics = fake
        .client()
        .admin()
        .list_topics(None)
        .await
        .expect("listed");
    let partitions: HashMap<_, _> = topics
        .iter()
        .map(|topic| (topic.name.as_str(), topic.partitions))
        .collect();
    assert_eq!(topics.len(), 5);
    assert_eq!((partitions["default/t"], partitions["default/d"]), (1, 2));
}

#[tokio::test]
async fn unreachable_broker_causes_a_clear_connect_error() {
    let mut fake = FakeBroker::start(1).await;
    fake.stop().await;
    let error = Client::connect(fake.config())
        .await
        .expect_err("the broker is stopped");
    assert!(matches!(error, Error::Connect { .. }), "{error:?}");
    assert!(
        error.to_string().contains("is a broker running there?"),
        "{error}"
    );
    let error = fake
        .client()
        .admin()
        .list_topics(None)
        .await
        .expect_err("the broker is stopped");
    assert!(matches!(error, Error::Connect { .. }), "{error:?}");
    assert!(error.retriable());
}
