//! Tests the deletion of transfer objects, which carry batches from a leader to its followers
//! through the bucket.

use headwater_broker::tier::store::{self, StoreMetrics, StoreOptions};
use headwater_test_support::s3_server::{Fault, FaultKind};

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn a_denied_deletion_is_a_finding_although_uploads_succeed() {
    let bucket = Bucket::start().await;
    let secret = tempfile::NamedTempFile::new().unwrap();
    let denied = Fault::every_operation(FaultKind::Denied, "DeleteObject");
    bucket.server.inject(denied.on_key("/transfer/"));
    std::fs::write(&secret, "0123456789abcdef".repeat(4)).unwrap();
    let settings = bucket.settings();
    let mut settings = borrowed(&settings);
    settings.push(("listen.internal", "127.0.0.1:0"));
    settings.push(("internal.secret_file", secret.path().to_str().unwrap()));
    let mut harness = Harness::start_with(&settings).await;
    harness.create_with("t", 1, small_segments()).await.unwrap();
    let request = message!(UpdateTopicRequest {
        topic: message!(Topic { name: "t" }),
        extended_config: message!(ExtendedTopicConfig {
            replication_transport: v1::ReplicationTransport::Bucket as i32
        })
    });
    harness.topics.update_topic(request).await.unwrap();

    let cluster = harness.broker.image().cluster().unwrap().id;
    let orphan = format!("{cluster}/transfer/{:010}-{:020}-{:020}", 2, 7, 0);
    let url = bucket.server.url("p");
    let credentials = bucket.credentials.path();
    let options = StoreOptions::default();
    let metrics = StoreMetrics::default();
    let store = store::open(&url, Some(credentials), Path::new("."), &options, &metrics).unwrap();
    store.put_if_absent(&orphan, "batch".into()).await.unwrap();
    // A broker looks for orphans after its start.
    let mut harness = harness.restart(&settings).await;

    WAIT.until("a deletion has failed", async || {
        let request = v1::GetTierStatusRequest::default();
        let status = harness.tier.get_tier_status(request).await.unwrap();
        status
            .into_inner()
            .tier
            .unwrap()
            .last_error
            .contains(&orphan)
    })
    .await;
    harness.fill("t", 0, 0..200).await;
    harness.settle("t").await;
    let finding = harness.finding("TIER_UNAVAILABLE").await.unwrap();
    assert!(finding.message.contains(&orphan), "{finding:?}");

    bucket.server.clear_faults();
    WAIT.until("the finding ends", async || {
        harness.finding("TIER_UNAVAILABLE").await.is_none()
    })
    .await;
    assert!(!bucket.server.keys().iter().any(|it| it.ends_with(&orphan)));
    harness.broker.stop().await.unwrap();
}
