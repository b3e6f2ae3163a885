//! A Cluster uploads sealed segments to a real S3 server in the same Kubernetes cluster, and reads
//! them back.

use std::time::Instant;

use headwater_client::types::PartitionTierStatus;
use headwater_crds::{Cluster, Reason, Topic};
use headwater_e2e::History;
use headwater_e2e::kubernetes::{
    Kubernetes, NAMESPACE, ObjectStorage, PortForward, cluster, expect_intact, kubectl, produce,
    topic, uid,
};
use headwater_wait::{Wait, observe};
use k8s_openapi::api::core::v1::{Pod, Secret};

const PARTITIONS: u32 = 2;
/// Enough to fill several segments of the minimum size.
const RECORDS: u32 = 20_000;
const SEGMENT_BYTES: i64 = 64 << 10;
/// Cluster spec fields that select small segments and short intervals.
pub(crate) const FAST_TIERING_SPEC: &str = "topicDefaults: {maxMessageBytes: 64Ki}, config: {topics.segment_bytes: 64KiB, tier.commit_interval: 250ms, \
                     storage.retention_check_interval: 200ms}";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and versitygw"]
async fn a_topic_is_tiered_to_s3_and_read_back_from_there() {
    let kube = Kubernetes::start().await;
    let storage = kube.start_object_storage().await;
    let spec = spec(&storage.tier("e2e/tiered", "tier-key"));
    waits_for_its_secret(&kube, &storage, &spec).await;
    let mut history = fill_tiered_topic(&kube).await;
    tier_cannot_be_moved_or_removed(&kube, &spec).await;

    // A recreated pod still serves the tiered records.
    let old = uid(&kube.broker("tiered").await);
    kube.delete::<Pod>(NAMESPACE, "tiered-0").await;
    kube.await_replaced("tiered", &old).await;
    assert_intact(&kube, &history).await;
    let forward = kube.forward("tiered").await;
    let client = forward.client().await;
    history.merge(produce(&client, &topic_name(), PARTITIONS, RECORDS).await);
    let before = wait_until_tiered(&forward).await;
    drop(forward);

    // The bucket outlives the Cluster.
    kube.delete::<Cluster>(NAMESPACE, "tiered").await;
    kube.await_deleted::<Pod>(NAMESPACE, "tiered-0").await;
    kube.start_cluster("tiered", &spec).await;
    kube.await_ready::<Topic>(NAMESPACE, "tiered").await;
    assert_intact(&kube, &history).await;
    let forward = kube.forward("tiered").await;
    let after = wait_until_tiered(&forward).await;
    assert_eq!(after[0].tiered_segments, before[0].tiered_segments);

    kube.discard_object_storage().await;
    let client = forward.client().await;
    produce(&client, &topic_name(), PARTITIONS, RECORDS).await;
    drop(forward);
    reports_tier_unavailable(&kube).await;

    kube.delete::<Topic>(NAMESPACE, "tiered").await;
    kube.discard_cluster("tiered").await;
    kube.delete::<Secret>(NAMESPACE, "tier-key").await;
}

/// A broker's finding appears in the Cluster's status and in `kubectl get`.
async fn reports_tier_unavailable(kube: &Kubernetes) {
    let start = Instant::now();
    let finding = kube
        .eventually(
            "the Cluster reports that its tier is unavailable",
            async || {
                let cluster: Cluster = kube.get(NAMESPACE, "tiered").await;
                // Skip `TIER_BACKLOG`. It can appear first, before the store has failed for long
                // enough to be reported.
                let first = cluster.status?.findings.into_iter().next();
                first.filter(|it| it.reason != "TIER_BACKLOG")
            },
        )
        .await;
    eprintln!("after {:.1?}: {finding:#?}", start.elapsed());
    assert_eq!(finding.reason, "TIER_UNAVAILABLE");
    let listed = kubectl(&["get", "clusters.headwater.dev", "-n", NAMESPACE]).expect_success();
    eprintln!("{listed}");
    assert!(listed.contains("TIER_UNAVAILABLE"), "{listed}");
}

/// Returns a Cluster spec with the given tier.
fn spec(tier: &str) -> String {
    format!("{{storage: {{size: 1Gi}}, {FAST_TIERING_SPEC}, tier: {tier}}}")
}

fn topic_name() -> String {
    format!("{NAMESPACE}/tiered")
}

async fn waits_for_its_secret(kube: &Kubernetes, storage: &ObjectStorage, spec: &str) {
    kube.apply(NAMESPACE, &cluster("tiered", spec))
        .await
        .unwrap();
    let reason = Reason::TierCredentialsMissing;
    let message = kube
        .await_not_ready::<Cluster>(NAMESPACE, "tiered", reason)
        .await;
    eprintln!("{}: {message}", reason.as_str());
    assert!(
        message.contains("kubectl create secret generic tier-key"),
        "{message}"
    );
    let secret = storage.secret("tier-key");
    kube.apply(NAMESPACE, &secret).await.unwrap();
    let start = Instant::now();
    kube.await_ready::<Cluster>(NAMESPACE, "tiered").await;
    eprintln!("ready {:.1?} after the Secret", start.elapsed());
}

/// A tier that holds records cannot be moved or removed, and the broker keeps running.
async fn tier_cannot_be_moved_or_removed(kube: &Kubernetes, spec: &str) {
    let before = uid(&kube.broker("tiered").await);
    let moved = spec.replace("e2e/tiered", "e2e/moved");
    let removed = format!("{{storage: {{size: 1Gi}}, {FAST_TIERING_SPEC}}}");
    for (wrong, expected) in [
        (moved, "spec.tier names s3://tier/e2e/moved"),
        (removed, "spec.tier is not set"),
    ] {
        kube.apply(NAMESPACE, &cluster("tiered", &wrong))
            .await
            .unwrap();
        let reason = Reason::InvalidSpec;
        let message = kube
            .await_not_ready_with_message::<Cluster>(NAMESPACE, "tiered", reason, expected)
            .await;
        assert!(message.contains("are in s3://tier/e2e/tiered"), "{message}");
    }
    kube.start_cluster("tiered", spec).await;
    let after = uid(&kube.broker("tiered").await);
    assert_eq!(after, before, "the broker was restarted");
}

/// Creates a Topic whose local copies are deleted immediately, fills it and reads everything back.
async fn fill_tiered_topic(kube: &Kubernetes) -> History {
    let topic_spec = format!(
        "{{clusterRef: {{name: tiered}}, partitions: {PARTITIONS}, tiering: true, \
         localRetention: {{time: 0s}}}}"
    );
    kube.apply(NAMESPACE, &topic("tiered", &topic_spec))
        .await
        .unwrap();
    let topic: Topic = kube.await_ready(NAMESPACE, "tiered").await;
    let status = serde_yaml::to_string(&topic.status).unwrap();
    assert!(status.contains("tiering: true"), "{status}");
    assert!(status.contains("localRetentionTime: 0"), "{status}");

    let forward = kube.forward("tiered").await;
    let client = forward.client().await;
    let start = Instant::now();
    let history = produce(&client, &topic_name(), PARTITIONS, RECORDS).await;
    let status = wait_until_tiered(&forward).await;
    eprintln!(
        "{RECORDS} records stored and tiered in {:.1?}",
        start.elapsed()
    );
    for partition in &status {
        assert!(2 < partition.tiered_segments, "{partition:#?}");
        assert_eq!(
            Some(partition.local_start_offset),
            partition.tier_end_offset
        );
    }
    assert_intact(kube, &history).await;
    let output = headwater(&forward, &["tier", "status", &topic_name()]);
    eprintln!("{output}");
    assert!(output.contains("s3://tier/e2e/tiered?"), "{output}");
    history
}

/// Asserts that all records are readable and that the tier verifies.
async fn assert_intact(kube: &Kubernetes, history: &History) {
    let forward = kube.forward("tiered").await;
    expect_intact(&forward.client().await, &topic_name(), history).await;
    headwater(&forward, &["tier", "verify"]);
}

/// Waits until only active segments remain on disk.
async fn wait_until_tiered(forward: &PortForward) -> Vec<PartitionTierStatus> {
    let admin = forward.client().await.admin();
    let is_settled = |partition: &PartitionTierStatus| {
        partition.backlog_segments == 0
            && partition.uploading_segments == 0
            && partition.local_bytes <= SEGMENT_BYTES
    };
    Wait::seconds(60)
        .every_ms(100)
        .until("the tier settles", async || {
            let status = admin
                .tier_status(&[&topic_name()])
                .await
                .unwrap()
                .partitions;
            observe(status, |status| status.iter().all(is_settled))
        })
        .await
}

fn headwater(forward: &PortForward, arguments: &[&str]) -> String {
    let output = headwater_e2e::headwater(&forward.endpoint(), arguments);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.success(),
        "headwater {arguments:?} has failed: {stderr}"
    );
    String::from_utf8(output.stdout).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and versitygw"]
async fn a_missing_bucket_is_corrected_by_another_apply() {
    let kube = Kubernetes::start().await;
    let storage = kube.start_object_storage().await;
    kube.apply(NAMESPACE, &storage.secret("other-key"))
        .await
        .unwrap();
    let good = spec(&storage.tier("e2e/found", "other-key"));
    let wrong_bucket_spec = good.replace("bucket: tier", "bucket: nowhere");
    kube.apply(NAMESPACE, &cluster("found", &wrong_bucket_spec))
        .await
        .unwrap();
    let reason = Reason::RestoreFailed;
    let message = kube
        .await_not_ready_with_message::<Cluster>(NAMESPACE, "found", reason, "bucket")
        .await;
    eprintln!("{}: {message}", reason.as_str());
    let found = kube.start_cluster("found", &good).await;
    let bucket = found.status.unwrap().tier;
    assert_eq!(bucket.as_deref(), Some("s3://tier/e2e/found"));
    kube.discard_cluster("found").await;
    kube.delete::<Secret>(NAMESPACE, "other-key").await;
    kube.discard_object_storage().await;
}
