//! Many concurrent tier readers: their latency, their memory, and their effect on readers that do
//! not need the tier.

use headwater_broker::config::Settings;
use headwater_broker::runtime::limits::{COLD_BUDGET_DIVISOR, COLD_FETCH_TIME_MAX};
use headwater_test_support::s3_server::{Fault, FaultKind};

use super::outage::assert_hot_path_works;
use super::*;

/// The response budget. It fits one fetch of the default size, or a few smaller ones.
const FETCH_BYTES: u64 = 24 << 20;

/// The size that each reader requests.
const REQUESTED_BYTES: i32 = 1 << 20;

fn limit_fetch_memory(settings: &mut Settings) {
    settings.memory.fetch_bytes = FETCH_BYTES;
}

/// Starts a broker with a topic in which each partition's oldest records are only in the bucket.
async fn start_filled_broker(bucket: &Bucket, partitions: i32) -> Harness {
    let mut harness = bucket.broker().await;
    harness
        .create_with("t", partitions, small_segments())
        .await
        .unwrap();
    for partition in 0..partitions {
        harness.fill("t", partition, 0..150).await;
    }
    harness.settle("t").await;
    harness
}

/// Restarts the broker with empty caches and a small response budget.
async fn restart_with_little_memory(bucket: &Bucket, harness: Harness) -> Harness {
    let Harness { dir, broker, .. } = harness;
    broker.stop().await.unwrap();
    let settings = bucket.settings();
    Harness::start_with_overrides(dir, &borrowed(&settings), limit_fetch_memory).await
}

fn fetch_from_earliest(
    topic: &str,
    partitions: impl Iterator<Item = i32>,
    bytes: i32,
) -> v1::FetchRequest {
    let partitions = partitions.map(|partition| v1::FetchPartition {
        topic: topic.to_owned(),
        partition,
        position: Some(earliest()),
        ..v1::FetchPartition::default()
    });
    v1::FetchRequest {
        partitions: partitions.collect(),
        max_bytes: bytes,
        ..v1::FetchRequest::default()
    }
}

/// Spawns `count` readers, each on one of the partitions.
fn spawn_readers(
    reader: &ConsumerServiceClient<Channel>,
    count: i32,
    partitions: i32,
) -> JoinSet<Result<v1::PartitionData, tonic::Status>> {
    let mut reading = JoinSet::new();
    for n in 0..count {
        let mut reader = reader.clone();
        let partition = std::iter::once(n % partitions);
        let request = fetch_from_earliest("t", partition, REQUESTED_BYTES);
        reading.spawn(async move {
            let response = reader.fetch(request).await?;
            Ok(response.into_inner().partitions.remove(0))
        });
    }
    reading
}

#[tokio::test(flavor = "multi_thread")]
async fn one_fetch_reads_many_tiered_partitions_concurrently_however_small_it_is() {
    const PARTITIONS: i32 = 24;
    const SLOW: Duration = Duration::from_millis(500);
    let bucket = Bucket::start().await;
    let mut harness = start_filled_broker(&bucket, PARTITIONS).await;
    for bytes in [0, REQUESTED_BYTES, 400_000] {
        harness = bucket.restart(harness).await;
        bucket
            .server
            .inject(Fault::every_operation(FaultKind::Slow(SLOW), "GetObject"));
        let started = Instant::now();
        let request = fetch_from_earliest("t", 0..PARTITIONS, bytes);
        let all = harness.consumer.fetch(request).await.unwrap().into_inner();
        // Each partition needs at least two slow requests: one for a footer and one for a chunk.
        let took = started.elapsed();
        assert!(took >= 2 * SLOW, "{took:?}: not cold");
        let concurrency = bucket.server.peak_slow_requests();
        assert!(
            concurrency >= PARTITIONS as usize / 3,
            "{concurrency} for {bytes} bytes"
        );
        for data in &all.partitions {
            assert_eq!(data.error, None);
            match data.records.first() {
                Some(record) => assert_eq!(record.offset, 0),
                None => assert!(took >= COLD_FETCH_TIME_MAX, "skipped after {took:?}"),
            }
        }
        bucket.server.clear_faults();
    }
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn readers_of_a_hung_store_do_not_block_produce_and_hot_reads() {
    const PARTITIONS: i32 = 16;
    let bucket = Bucket::start().await;
    let harness = start_filled_broker(&bucket, PARTITIONS).await;
    let mut harness = restart_with_little_memory(&bucket, harness).await;
    // None of this topic's segments is ever sealed.
    harness.create("hot", 1).await;
    bucket.server.inject(Fault::every(FaultKind::Hang));
    let mut cold = spawn_readers(&harness.dedicated_consumer().await, 64, PARTITIONS);
    bucket.await_hung_request().await;
    assert_hot_path_works(&mut harness, "hot", 0).await;
    assert!(
        cold.try_join_next().is_none(),
        "all cold readers are still waiting"
    );
    while let Some(data) = cold.join_next().await {
        let error = data.unwrap().unwrap().error.expect("the store is hung");
        assert_eq!(error.reason, "TIER_UNAVAILABLE", "{error:?}");
    }
    bucket.server.clear_faults();
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs CPU time for 400 readers"]
async fn exhaustive_cold_readers_stay_within_their_share_of_the_memory() {
    const PARTITIONS: i32 = 20;
    const HELD: &str = "headwater_fetch_in_flight_bytes";
    let bucket = Bucket::start().await;
    let harness = start_filled_broker(&bucket, PARTITIONS).await;
    let mut harness = restart_with_little_memory(&bucket, harness).await;
    harness.create("hot", 1).await;
    harness.fill("hot", 0, 0..500).await;
    bucket
        .server
        .inject(Fault::every_operation(FaultKind::Hang, "GetObject"));
    let mut reader = harness.dedicated_consumer().await;
    let mut cold = spawn_readers(&reader, 200, PARTITIONS);
    bucket.await_hung_request().await;
    // Send one more request on the readers' connection. Its response shows that the readers'
    // earlier requests have reached the broker.
    reader
        .fetch(fetch_from_earliest("hot", 0..1, 1))
        .await
        .unwrap();
    // Wait for the usage to settle. Each reader first tries the local disk, which briefly takes
    // memory outside the share for tier reads.
    WAIT.until("the readers hold only their share", async || {
        observe(harness.fetch_in_flight_bytes(), |held| {
            (1..=FETCH_BYTES / COLD_BUDGET_DIVISOR).contains(held)
        })
    })
    .await;
    // The rest of the budget is available to other readers, in full.
    let request = fetch_from_earliest("hot", 0..1, REQUESTED_BYTES);
    let hot = harness.consumer.fetch(request).await.unwrap().into_inner();
    assert_eq!(hot.partitions[0].records.len(), 500);
    assert!(
        cold.try_join_next().is_none(),
        "all cold readers are still waiting"
    );
    while let Some(data) = cold.join_next().await {
        let error = data.unwrap().unwrap().error.expect("the store is hung");
        assert_eq!(error.reason, "TIER_UNAVAILABLE", "{error:?}");
    }
    // Later readers are served, if only a little at a time, and no memory leaks.
    bucket.server.clear_faults();
    let mut cold = spawn_readers(&reader, 200, PARTITIONS);
    while let Some(data) = cold.join_next().await {
        let data = data.unwrap().unwrap();
        assert_eq!(data.error, None);
        assert_eq!(data.records[0].offset, 0);
        let held = harness.metric(HELD).await;
        assert!(held <= FETCH_BYTES as f64, "{held}");
    }
    WAIT.until("all memory is released", async || {
        harness.metric(HELD).await == 0.0
    })
    .await;
    harness.broker.stop().await.unwrap();
}
