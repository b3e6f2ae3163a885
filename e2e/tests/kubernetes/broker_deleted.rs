//! A broker's pod may be deleted at any time. Acknowledged records are intact when it returns.

use std::time::{Duration, Instant};

use headwater_crds::Topic;
use headwater_e2e::Load;
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, expect_intact, topic, uid};
use k8s_openapi::api::core::v1::Pod;
use kube::core::params::DeleteParams;

const PARTITIONS: u32 = 3;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_broker_deleted_under_load_returns_with_everything_acknowledged() {
    let kube = Kubernetes::start_shared().await;
    kube.start_cluster("deleted", "{storage: {size: 1Gi}}")
        .await;
    let spec = format!("{{clusterRef: {{name: deleted}}, partitions: {PARTITIONS}}}");
    kube.apply(NAMESPACE, &topic("load", &spec)).await.unwrap();
    kube.await_ready::<Topic>(NAMESPACE, "load").await;
    let forward = kube.forward("deleted").await;
    let client = forward.client().await;
    let name = format!("{NAMESPACE}/load");
    let load = Load::start_throttled(&client, &name, PARTITIONS, 2, Duration::from_millis(1));
    let committed_count = async || {
        let partitions = client.admin().list_partitions(&name).await.ok()?;
        let ends = partitions.iter().map(|partition| partition.high_watermark);
        Some(ends.sum::<i64>())
    };
    let await_more_records = async || {
        let before = kube.eventually("the log ends", &committed_count).await;
        let has_grown = async || {
            committed_count()
                .await
                .filter(|count| *count > before + 1_000)
        };
        kube.eventually("more records are committed", has_grown)
            .await;
    };

    let graceful = DeleteParams::default();
    let immediate = DeleteParams::default().grace_period(0);
    for (mode, params) in [
        ("gracefully", &graceful),
        ("at once", &immediate),
        ("again", &immediate),
    ] {
        await_more_records().await;
        let old_uid = uid(&kube.broker("deleted").await);
        let start = Instant::now();
        kube.delete_with::<Pod>(NAMESPACE, "deleted-0", params)
            .await;
        kube.await_replaced("deleted", &old_uid).await;
        eprintln!(
            "broker deleted {mode}: ready again after {:?}",
            start.elapsed()
        );
    }
    await_more_records().await;
    let history = load.finish().await;

    eprintln!(
        "{} records acked, {} of unknown outcome",
        history.acked_count(),
        history.unknown_count()
    );
    expect_intact(&client, &name, &history).await;
    assert!(
        1_000 < history.acked_count(),
        "too few records were acknowledged for the test to be meaningful"
    );
    assert_eq!(
        history.unknown_count(),
        0,
        "a new pod must not leave outcomes unknown"
    );
    kube.delete::<Topic>(NAMESPACE, "load").await;
    kube.discard_cluster("deleted").await;
}
