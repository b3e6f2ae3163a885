//! Measures and prints the operator's resource usage.

use std::time::{Duration, Instant};

use futures::StreamExt as _;
use headwater_crds::Topic;
use headwater_e2e::kubernetes::{Counters, Kubernetes, NAMESPACE, SHARED_CLUSTER, topic};

const TOPIC_COUNT: usize = 200;
/// Duration of the steady-state measurement.
const STEADY_STATE_DURATION: Duration = Duration::from_secs(60);
/// The operator counts as idle after this long without a write.
const IDLE_THRESHOLD: Duration = Duration::from_secs(5);

const REQUESTS: &str = "headwater_operator_kubernetes_requests_total";
const RECONCILIATIONS: &str = "headwater_operator_reconciliations_total";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn operator_is_small_fast_and_idle_when_nothing_changes() {
    let kube = Kubernetes::start().await;
    kube.ensure_shared_cluster().await;
    wait_until_idle(&kube).await;
    let idle_bytes = kube.operator_memory_bytes().await;
    let before = kube.counters().await;
    let (applied, ready) = apply_many_topics(&kube, SHARED_CLUSTER, TOPIC_COUNT).await;
    wait_until_idle(&kube).await;
    let after = kube.counters().await;
    let busy_bytes = kube.operator_memory_bytes().await;

    let reconciliations = increase(&before, &after, RECONCILIATIONS, &[]);
    let requests = increase(&before, &after, REQUESTS, &[]);
    let leases = increase(&before, &after, REQUESTS, &["resource=\"leases\""]);
    let writes = after.write_count() - before.write_count();

    let steady_start = kube.counters().await;
    tokio::time::sleep(STEADY_STATE_DURATION).await;
    let steady_end = kube.counters().await;
    let steady_writes = steady_end.write_count() - steady_start.write_count();
    let steady_calls = increase(&steady_start, &steady_end, REQUESTS, &[]);
    let steady_leases = increase(
        &steady_start,
        &steady_end,
        REQUESTS,
        &["resource=\"leases\""],
    );

    eprintln!("| metric | value |\n| --- | --- |");
    let row = |metric: &str, value: String| eprintln!("| {metric} | {value} |");
    row(
        "image",
        format!("{:.1} MB", kube.image_bytes() as f64 / 1e6),
    );
    row("operator's memory, idle", mebibytes(idle_bytes));
    row(
        &format!("operator's memory, {TOPIC_COUNT} Topics"),
        mebibytes(busy_bytes),
    );
    row(
        &format!("{TOPIC_COUNT} Topics applied"),
        format!("{applied:.1?}"),
    );
    row(
        &format!("{TOPIC_COUNT} Topics all Ready, from the first apply on"),
        format!("{ready:.1?}"),
    );
    row("reconciliations for them", format!("{reconciliations}"));
    row(
        "API calls for them, excluding the Lease",
        format!("{}", requests - leases),
    );
    row(
        "API calls for a reconciliation",
        format!("{:.2}", (requests - leases) / reconciliations),
    );
    row(
        "writes for a Topic",
        format!("{:.2}", writes / TOPIC_COUNT as f64),
    );
    row(
        "writes in 60 s without a change, excluding the Lease",
        format!("{steady_writes}"),
    );
    row(
        "other API calls in these 60 s",
        format!("{}", steady_calls - steady_leases),
    );

    eprintln!("\nAPI calls for {TOPIC_COUNT} Topics by method and resource:\n");
    for (call, count) in after.since(&before) {
        if let Some(labels) = call.strip_prefix(REQUESTS) {
            eprintln!("{count:>6} {labels}");
        }
    }

    discard(&kube).await;
    let unexpected = steady_end.since(&steady_start);
    // Only `status.checkedAt` of the Cluster advances.
    assert!(steady_writes <= 2.0, "in the steady state: {unexpected:#?}");
    assert!(busy_bytes < 128 << 20, "{}", mebibytes(busy_bytes));
    assert!(ready < Duration::from_secs(120), "{ready:?}");
}

/// Applies many Topics. Returns the time to apply them, and the time until all were ready.
pub(crate) async fn apply_many_topics(
    kube: &Kubernetes,
    cluster: &str,
    count: usize,
) -> (Duration, Duration) {
    let spec = format!("{{clusterRef: {{name: {cluster}}}}}");
    let start = Instant::now();
    let apply_topic = async |number: usize| {
        let yaml = topic(&format!("many-{number}"), &spec);
        kube.apply(NAMESPACE, &yaml).await.unwrap();
    };
    futures::stream::iter(0..count)
        .for_each_concurrent(TOPIC_COUNT, apply_topic)
        .await;
    let applied = start.elapsed();
    for number in 0..count {
        kube.await_ready::<Topic>(NAMESPACE, &format!("many-{number}"))
            .await;
    }
    (applied, start.elapsed())
}

/// Waits until the operator has written nothing for a while.
pub(crate) async fn wait_until_idle(kube: &Kubernetes) {
    let mut last_write_count = kube.counters().await.write_count();
    let mut last_write_at = Instant::now();
    let start = last_write_at;
    while last_write_at.elapsed() < IDLE_THRESHOLD {
        tokio::time::sleep(Duration::from_secs(1)).await;
        let write_count = kube.counters().await.write_count();
        if write_count != last_write_count {
            (last_write_count, last_write_at) = (write_count, Instant::now());
        }
        assert!(
            start.elapsed() < Duration::from_secs(120),
            "the operator does not stop writing"
        );
    }
}

fn increase(before: &Counters, after: &Counters, name: &str, labels: &[&str]) -> f64 {
    after.sum(name, labels) - before.sum(name, labels)
}

fn mebibytes(bytes: u64) -> String {
    format!("{:.1} MiB", bytes as f64 / f64::from(1 << 20))
}

/// Deletes the Topic resources and their topics.
async fn discard(kube: &Kubernetes) {
    let forward = kube.forward(SHARED_CLUSTER).await;
    let admin = forward.client().await.admin();
    for number in 0..TOPIC_COUNT {
        let name = format!("many-{number}");
        kube.delete::<Topic>(NAMESPACE, &name).await;
        admin
            .delete_topic(&format!("{NAMESPACE}/{name}"), None)
            .await
            .unwrap();
    }
}
