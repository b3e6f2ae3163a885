//! The lifecycle of a three-broker cluster, under one continuous load through one forwarded port.

use std::collections::BTreeSet;
use std::process::Command;

use headwater_client::Client;
use headwater_crds::{Cluster, Reason, Topic};
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, headwater, kubectl, topic};
use headwater_e2e::{Tool, require};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::api::DeleteParams;
use serde_json::json;

use crate::multi_broker::MultiBroker;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and kcat"]
async fn three_brokers_lose_no_record_to_a_kill_a_rollout_scaling_or_a_lost_volume() {
    require(&[Tool::Kcat]);
    let kube = Kubernetes::start_shared().await;
    let zone = "topology.kubernetes.io/zone";
    kubectl(&[
        "label",
        "nodes",
        &format!("--selector=!{zone}"),
        &format!("{zone}=e2e"),
    ])
    .expect_success();
    let fixture = MultiBroker::start(&kube, "three", "replicas: 3").await;
    let declared: Topic = kube.await_ready(NAMESPACE, "three").await;
    let effective = declared.status.unwrap().effective.unwrap();
    assert_eq!(
        (effective.replication_factor, effective.min_in_sync_replicas),
        (3, 2)
    );
    assert_shared_node_is_reported(&fixture).await;
    kafka_round_trip(&kube).await;

    let forward = kube.forward("three").await;
    let client = forward.client().await;
    let load = fixture.start_load(&client);
    kill_leader(&fixture, &client).await;
    rolling_restart(&fixture).await;
    fixture.scale(&client, 4).await;
    fixture.scale(&client, 3).await;
    fixture.patch(json!({"replicas": 2})).await;
    kube.await_not_ready_with_message::<Cluster>(
        NAMESPACE,
        "three",
        Reason::ScaleInRefused,
        &fixture.topic(),
    )
    .await;
    fixture.patch_and_await_ready(json!({"replicas": 3})).await;
    fixture.lose_volume(0).await;
    fixture.finish_load(&client, load).await;

    let brokers = client.admin().brokers().await.unwrap();
    assert!(
        brokers.len() == 3 && brokers.iter().all(|broker| !broker.rack.is_empty()),
        "{brokers:#?}"
    );
    assert_report_has_each_broker_and_no_secret(&kube).await;
    fixture.discard().await;
}

async fn assert_shared_node_is_reported(fixture: &MultiBroker<'_>) {
    let brokers = fixture.brokers().await;
    let nodes: BTreeSet<_> = brokers.iter().map(|broker| &broker.node).collect();
    let home = tempfile::tempdir().unwrap();
    let status = headwater(home.path(), &["k8s", "status", "three", "-n", NAMESPACE]).stdout();
    let is_reported = status.contains("MAJORITY_ON_ONE_NODE");
    assert_eq!(is_reported, nodes.len() < 3, "{status}");
}

/// An unmodified Kafka client writes to all leaders through one port, and reads as a group.
async fn kafka_round_trip(kube: &Kubernetes) {
    let declared = topic("by-kafka", "{clusterRef: {name: three}, partitions: 3}");
    kube.apply(NAMESPACE, &declared).await.unwrap();
    kube.await_ready::<Topic>(NAMESPACE, "by-kafka").await;
    let _forward = kube.kubectl_forward_from(9092, "three", 9092).await;
    let script = "for p in 0 1 2; do echo $p | kcat -b 127.0.0.1 -P -t by-kafka -p $p; done; \
                  kcat -b 127.0.0.1 -X auto.offset.reset=earliest -c 3 -G readers by-kafka | sort";
    let output = Command::new("timeout")
        .args(["120", "sh", "-ec", script])
        .output()
        .unwrap();
    assert_eq!(output.stdout, b"0\n1\n2\n", "{output:?}");
}

/// Also checks that the budget is closed by default, and that an open one follows the failure.
async fn kill_leader(fixture: &MultiBroker<'_>, client: &Client) {
    await_budget(fixture, 0).await;
    fixture.patch(json!({"disruptionBudget": "Open"})).await;
    await_budget(fixture, 1).await;
    let (leader, immediately) = (
        fixture.leader(client).await,
        DeleteParams::default().grace_period(0),
    );
    fixture
        .kube
        .delete_with::<Pod>(NAMESPACE, &leader, &immediately)
        .await;
    await_budget(fixture, 0).await;
    await_budget(fixture, 1).await;
    fixture.patch(json!({"disruptionBudget": "OnDrain"})).await;
    await_budget(fixture, 0).await;
}

async fn await_budget(fixture: &MultiBroker<'_>, max_unavailable: i32) {
    let allows = |budget: &PodDisruptionBudget| {
        budget.spec.as_ref().unwrap().max_unavailable == Some(IntOrString::Int(max_unavailable))
    };
    fixture
        .kube
        .await_condition(
            NAMESPACE,
            fixture.name,
            &format!("allows {max_unavailable}"),
            allows,
        )
        .await;
}

/// Triggers a rolling restart, and asserts that every pod restarts and never two at once.
async fn rolling_restart(fixture: &MultiBroker<'_>) {
    let before = fixture.pod_uids().await;
    let two_are_down = |cluster: &Cluster| cluster.status.as_ref().unwrap().ready_replicas < 2;
    tokio::select! {
        () = fixture.patch_and_await_ready(json!({"config": {"limits.connections_max": 500}})) => {}
        cluster = fixture.kube.await_condition(NAMESPACE, fixture.name, "ends its rollout", two_are_down) => {
            panic!("two brokers are down: {:#?}", cluster.status);
        }
    }
    assert!(
        fixture
            .pod_uids()
            .await
            .iter()
            .all(|uid| !before.contains(uid))
    );
}

async fn assert_report_has_each_broker_and_no_secret(kube: &Kubernetes) {
    let home = tempfile::tempdir().unwrap();
    let file = home.path().join("report.tar.gz");
    headwater(
        home.path(),
        &[
            "k8s",
            "report",
            "three",
            "-n",
            NAMESPACE,
            "--file",
            file.to_str().unwrap(),
        ],
    )
    .expect_success();
    let unpacked = Command::new("tar")
        .arg("-xzvOf")
        .arg(file)
        .output()
        .unwrap();
    let [names, contents] =
        [&unpacked.stderr, &unpacked.stdout].map(|bytes| String::from_utf8_lossy(bytes));
    assert!(
        ["three-0", "three-1", "three-2"]
            .iter()
            .all(|pod| names.contains(pod)),
        "{names}"
    );
    assert!(contents.contains("the log is open"));
    assert!(!contents.contains(&kube.secret("three").await["secret"]));
}
