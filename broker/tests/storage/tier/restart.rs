//! The tier's state after restarts and crashes.

use headwater_proto::v1::producer_service_client::ProducerServiceClient;
use headwater_test_support::{BrokerOptions, BrokerProcess};

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn tiered_records_survive_restarts_and_are_uploaded_once() {
    let bucket = Bucket::start().await;
    let mut harness = bucket.broker().await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    for round in 0..4 {
        harness.fill("t", 0, round * 200..(round + 1) * 200).await;
        // Restart at varying points of the upload.
        WAIT.every_ms(1)
            .until("some segments are uploaded", async || {
                bucket.segments().len() >= 4 * round
            })
            .await;
        harness = bucket.restart(harness).await;
        let all = values(0..(round + 1) * 200);
        assert_eq!(harness.values("t", 0).await, all);
    }
    let status = harness.settle("t").await;
    let (problems, summary) = harness.verify(true).await;
    assert_eq!(
        (problems, summary.objects),
        (vec![], status[0].tiered_segments)
    );
    let objects = bucket.segments();
    let mut harness = bucket.restart(harness).await;
    let control = harness.tier_control_topic().await;
    assert_eq!(harness.settle("t").await, status);
    let mut after = bucket.segments();
    after.retain(|key| !key.contains(&control));
    assert_eq!(after, objects);
    harness.broker.stop().await.unwrap();
}

/// Spawns a broker process with only these environment variables. Returns it with its address.
pub(super) fn serve(
    dir: &Path,
    bucket: &[(String, String)],
    variables: &[(&str, &str)],
) -> (BrokerProcess, String) {
    // An inherited `HOME` or `NO_PROXY` would change how the broker reaches its store.
    let mut wrapper = vec!["env".to_owned(), "-i".to_owned()];
    wrapper.extend(
        variables
            .iter()
            .map(|(name, value)| format!("{name}={value}")),
    );
    let mut settings = vec!["disk_guard.reserve_bytes=1MiB".to_owned()];
    settings.extend(bucket.iter().map(|(key, text)| format!("{key}={text}")));
    let options = BrokerOptions {
        data_dir: Some(dir.to_owned()),
        settings,
        wrapper,
        ..BrokerOptions::default()
    };
    let process = BrokerProcess::start(env!("CARGO_BIN_EXE_headwater-broker"), options);
    let address = format!("http://{}", process.endpoint());
    (process, address)
}

#[tokio::test(flavor = "multi_thread")]
async fn kill_at_any_step_neither_loses_nor_duplicates_segments() {
    let bucket = Bucket::start().await;
    let settings = bucket.settings();
    let harness = bucket.broker().await;
    let mut harness = harness;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    let Harness { dir, broker, .. } = harness;
    broker.stop().await.unwrap();
    let mut acknowledged = 0;
    for round in 0..6_u64 {
        let (mut process, address) = serve(dir.path(), &settings, &[]);
        let mut producer = ProducerServiceClient::connect(address).await.unwrap();
        let until = Instant::now() + Duration::from_millis(300 + round * 170);
        while Instant::now() < until {
            let records = (acknowledged..acknowledged + 10).map(|n| v1::Record {
                value: Some(value(n).into()),
                ..v1::Record::default()
            });
            let request = v1::ProduceRequest {
                topic: "t".to_owned(),
                partition: Some(0),
                records: records.collect(),
                ..v1::ProduceRequest::default()
            };
            producer.produce(request).await.unwrap();
            acknowledged += 10;
        }
        process.kill();
    }
    let mut harness = Harness::start_on(dir, &borrowed(&settings)).await;
    assert_eq!(harness.values("t", 0).await, values(0..acknowledged));
    let status = harness.settle("t").await;
    assert!(
        status[0].tier_end_offset > Some(acknowledged as i64 - 100),
        "{status:?}"
    );
    assert_eq!(harness.values("t", 0).await, values(0..acknowledged));
    let (problems, summary) = harness.verify(true).await;
    assert_eq!(
        (problems, summary.objects),
        (vec![], status[0].tiered_segments)
    );
    harness.broker.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn broker_without_its_tier_reports_it_and_drops_no_more_local_copies() {
    let bucket = Bucket::start().await;
    let mut harness = bucket.broker().await;
    let config = v1::TopicConfig {
        local_retention_bytes: Some(4 * SEGMENT_BYTES),
        ..small_segments()
    };
    harness.create_with("t", 1, config).await.unwrap();
    let deleted_topic = harness
        .create_with("gone", 1, small_segments())
        .await
        .unwrap();
    harness.fill("t", 0, 0..600).await;
    harness.fill("gone", 0, 0..200).await;
    harness.settle("gone").await;
    let settled = harness
        .settle_if("t", |part| part.local_start_offset >= 300)
        .await;
    let local = settled[0].local_start_offset;
    let mut harness = harness.restart(&SHORT_INTERVALS[1..2]).await;
    let finding = harness.finding("TIER_NOT_CONFIGURED").await.unwrap();
    assert!(finding.remedy.contains("tier.url"), "{finding:?}");
    let cold = harness.fetch("t", 0, earliest()).await.unwrap();
    let error = cold.error.unwrap();
    assert_eq!(error.reason, "TIER_NOT_CONFIGURED");
    assert!(error.message.contains("tier.url"), "{error:?}");
    let rejected = harness
        .tier
        .verify_tier(v1::VerifyTierRequest::default())
        .await;
    assert_eq!(reason(&rejected.unwrap_err()), "TIER_NOT_CONFIGURED");
    harness.fill("t", 0, 600..900).await;
    // The local copies of tiered segments are now the only readable ones.
    harness.await_retention_check().await;
    let (rest, _, error) = harness.read_until_error("t", 0, local).await;
    assert_eq!((rest, error), (values(local as usize..900), None));
    let request = v1::DeleteTopicRequest {
        name: "gone".to_owned(),
        ..v1::DeleteTopicRequest::default()
    };
    harness.topics.delete_topic(request).await.unwrap();
    // With the tier configured again, everything is readable and the objects of the deleted topic
    // are removed.
    let remaining = || {
        bucket
            .segments()
            .into_iter()
            .filter(|key| key.contains(&deleted_topic.topic_id))
            .count()
    };
    assert!(remaining() > 0);
    let mut harness = bucket.restart(harness).await;
    assert_eq!(harness.values("t", 0).await, values(0..900));
    WAIT.until("the deleted topic's objects are removed", async || {
        remaining() == 0
    })
    .await;
    assert_eq!(harness.finding("TIER_NOT_CONFIGURED").await, None);
    harness.broker.stop().await.unwrap();
}
