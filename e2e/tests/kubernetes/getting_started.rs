//! The first five minutes: declare a cluster and a topic, produce a day of flights, and read it
//! back.

use std::process::Command;
use std::time::{Duration, Instant};

use headwater_crds::{Cluster, Topic};
use headwater_e2e::kubernetes::{
    Kubernetes, NAMESPACE, PortForward, cluster, helm, kubectl, topic,
};
use headwater_e2e::{Tool, require, sample_day};
use serde_json::json;

const PARTITIONS: usize = 6;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and grpcurl"]
async fn a_day_of_flights_goes_in_and_comes_back_through_one_forwarded_port() {
    require(&[Tool::Grpcurl]);
    let kube = Kubernetes::start().await;
    let took = apply_and_await_both(&kube).await;
    eprintln!("Cluster and Topic of {PARTITIONS} partitions: Ready {took:?} after apply");

    assert_kubectl_shows_resources();
    assert_kubectl_wait_succeeds();
    kubectl_scale_enforces_the_limit(&kube).await;

    let forward = kube.kubectl_forward("demo", 7650).await;
    let day = std::fs::read_to_string(sample_day()).unwrap();
    run(
        &forward,
        &[
            "produce",
            "flights",
            "--file",
            sample_day().to_str().unwrap(),
        ],
    );
    produce_one_by_grpcurl(&forward);
    let read = run(&forward, &["consume", "flights", "-o", "ndjson"]);
    assert_file_plus_extra(&day, &read);
    drop(forward);

    let tested = kube.helm_test("demo");
    assert!(tested.contains("Succeeded"), "{tested}");
    kube.delete::<Topic>(NAMESPACE, "flights").await;
    kube.discard_cluster("demo").await;
}

/// Applies the Cluster and the Topic together, and returns the time until both are ready.
async fn apply_and_await_both(kube: &Kubernetes) -> Duration {
    let both = cluster("demo", "{storage: {size: 1Gi}}")
        + &topic(
            "flights",
            &format!("{{clusterRef: {{name: demo}}, partitions: {PARTITIONS}}}"),
        );
    let start = Instant::now();
    kube.apply(NAMESPACE, &both).await.unwrap();
    let demo: Cluster = kube.await_ready(NAMESPACE, "demo").await;
    let flights: Topic = kube.await_ready(NAMESPACE, "flights").await;
    let took = start.elapsed();

    let status = demo.status.unwrap();
    assert_eq!((status.replicas, status.ready_replicas), (1, 1));
    assert_eq!(
        status.address.unwrap(),
        format!("demo.{NAMESPACE}.svc:7650")
    );
    let status = flights.status.unwrap();
    assert_eq!(status.topic_name.unwrap(), format!("{NAMESPACE}/flights"));
    assert_eq!(status.partitions, Some(PARTITIONS as i32));
    assert_eq!(status.in_sync_partitions, Some(PARTITIONS as i32));
    assert_eq!(status.leaders.len(), PARTITIONS);
    took
}

fn assert_kubectl_shows_resources() {
    let output_of = |words: &str| {
        let mut words: Vec<&str> = words.split(' ').collect();
        words.extend(["-n", NAMESPACE]);
        kubectl(&words).expect_success()
    };
    let shows = |words: &str, parts: &[&str]| {
        let text = output_of(words);
        for part in parts {
            assert!(text.contains(part), "kubectl {words} lacks {part}:\n{text}");
        }
    };
    let clusters = [
        "NAME", "BROKERS", "UP", "READY", "REASON", "VERSION", "STORAGE", "AGE", "demo",
    ];
    shows("get clusters.headwater.dev", &clusters);
    shows(
        "get hwc -o wide",
        &[
            "ADDRESS",
            "CLUSTER ID",
            "MESSAGE",
            "demo.headwater.svc:7650",
        ],
    );
    let topics = [
        "NAME",
        "CLUSTER",
        "PARTITIONS",
        "REPLICAS",
        "IN-SYNC",
        "READY",
        "flights",
    ];
    shows("get topics.headwater.dev", &topics);
    shows(
        "get hwt -o wide",
        &["TOPIC", "TOPIC ID", "headwater/flights"],
    );
    let category = ["cluster.headwater.dev/demo", "topic.headwater.dev/flights"];
    shows("get headwater", &category);
    let conditions = [
        "Conditions:",
        "Reconciling",
        "Stalled",
        "Observed Generation",
    ];
    shows("describe clusters.headwater.dev demo", &conditions);
    shows(
        "describe clusters.headwater.dev demo",
        &["Events:", "ClusterFormed"],
    );
    shows(
        "describe topics.headwater.dev flights",
        &["Events:", "TopicCreated"],
    );

    for resource in ["clusters.headwater.dev", "topics.headwater.dev"] {
        for part in ["", ".spec", ".status"] {
            let text = kubectl(&["explain", &format!("{resource}{part}")]).expect_success();
            assert!(
                !text.contains("<no description>"),
                "{resource}{part}:\n{text}"
            );
        }
    }
    let size = kubectl(&["explain", "clusters.headwater.dev.spec.storage.size"]).expect_success();
    assert!(size.contains("such as `10Gi`"), "{size}");
}

fn assert_kubectl_wait_succeeds() {
    let wait = [
        "wait",
        "-n",
        NAMESPACE,
        "--for=condition=Ready",
        "--timeout=60s",
    ];
    let both = [
        "clusters.headwater.dev/demo",
        "topics.headwater.dev/flights",
    ];
    kubectl(&[&wait[..], &both[..]].concat()).expect_success();
}

async fn kubectl_scale_enforces_the_limit(kube: &Kubernetes) {
    let scale = [
        "scale",
        "-n",
        NAMESPACE,
        "clusters.headwater.dev/demo",
        "--replicas=101",
    ];
    let rejection = kubectl(&scale).expect_failure();
    assert!(
        rejection.contains("less than or equal to 100"),
        "{rejection}"
    );
    let demo: Cluster = kube.get(NAMESPACE, "demo").await;
    assert_eq!(demo.spec.replicas, None);
    // Scaling to the current size succeeds, so the subresource works.
    let scale = [
        "scale",
        "-n",
        NAMESPACE,
        "clusters.headwater.dev/demo",
        "--replicas=1",
    ];
    kubectl(&scale).expect_success();
}

/// The value of one extra record: in base64 for gRPC's JSON mapping, and in plain text as the CLI
/// prints it.
const EXTRA_VALUE: (&str, &str) = ("b25lIG1vcmU=", "one more");

fn produce_one_by_grpcurl(forward: &PortForward) {
    let request =
        json!({"topic": "flights", "partition": 0, "records": [{"value": EXTRA_VALUE.0}]});
    let output = Command::new("grpcurl")
        .args(["-plaintext", "-max-time", "30", "-d", &request.to_string()])
        .args([&forward.endpoint(), "headwater.v1.ProducerService/Produce"])
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
}

/// Asserts that every line of the file was read back unchanged, plus the one extra record.
fn assert_file_plus_extra(file: &str, read: &str) {
    let mut expected: Vec<&str> = file.lines().collect();
    let mut found: Vec<&str> = read.lines().collect();
    expected.sort_unstable();
    found.sort_unstable();
    let one = found.iter().position(|line| line.contains(EXTRA_VALUE.1));
    found.remove(one.expect("the record of grpcurl was read"));
    assert_eq!(found.len(), expected.len(), "records read");
    let different = found.iter().zip(&expected).find(|(a, b)| a != b);
    assert!(different.is_none(), "{different:#?}");
}

fn run(forward: &PortForward, arguments: &[&str]) -> String {
    let output = headwater_e2e::headwater(&forward.endpoint(), arguments);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.success(),
        "headwater {arguments:?} has failed: {stderr}"
    );
    String::from_utf8(output.stdout).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn chart_notes_refer_to_the_installed_release() {
    let kube = Kubernetes::start().await;
    let notes = helm(&["get", "notes", "headwater", "-n", NAMESPACE]).expect_success();
    for part in [
        "kubectl create --save-config -n headwater",
        "headwater context import demo -n headwater",
        "rollout status deployment/headwater-operator",
    ] {
        assert!(notes.contains(part), "the notes lack {part}:\n{notes}");
    }
    let rejection = kube
        .upgrade(&["--set", "logLevel=verbose"])
        .expect_failure();
    assert!(rejection.contains("logLevel"), "{rejection}");
}
