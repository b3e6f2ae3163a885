//! Runs the commands of docs/operations/production.md on its manifest and chart values.

use std::collections::BTreeSet;
use std::fs;
use std::panic::AssertUnwindSafe;
use std::path::Path;

use futures::FutureExt as _;
use headwater_crds::Cluster;
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, ObjectStorage, helm, kubectl, shell};
use headwater_e2e::{Program, repository};
use k8s_openapi::api::core::v1::{Node, Secret};
use kube::ResourceExt as _;
use kube::api::ListParams;
use serde::Deserialize as _;
use serde_json::{Value, json};

const PAGE: &str = "docs/operations/production.md";
const MANIFEST: &str = "examples/kubernetes/production.yaml";
const VALUES: &str = "examples/kubernetes/production-values.yaml";
const ZONE_LABEL: &str = "topology.kubernetes.io/zone";
/// The manifest schedules brokers only on nodes with a zone. Nodes without one get this for the test.
const TEST_ZONE: &str = "e2e-production";
const MONITORING_KINDS: [&str; 2] = ["PodMonitor", "PrometheusRule"];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and versitygw"]
async fn the_production_manifest_becomes_ready_with_zones_tier_security_and_alerts() {
    let kube = Kubernetes::start().await;
    assert!(
        !kube.namespace_exists("shop").await,
        "this test would delete the namespace shop: use another cluster"
    );
    let directory = tempfile::tempdir().unwrap();
    create_monitoring_kinds(directory.path());
    let outcome = AssertUnwindSafe(follow_page(&kube, directory.path()))
        .catch_unwind()
        .await;
    // Always clean up. With the page's chart values still installed, the operator would reject the
    // Clusters of later tests.
    clean_up(&kube, directory.path()).await;
    if let Err(panic) = outcome {
        std::panic::resume_unwind(panic);
    }
}

async fn follow_page(kube: &Kubernetes, directory: &Path) {
    let label = format!("{ZONE_LABEL}={TEST_ZONE}");
    kubectl(&["label", "nodes", "-l", &format!("!{ZONE_LABEL}"), &label]).expect_success();
    // An earlier test may have left a Secret of this name.
    kube.delete::<Secret>(NAMESPACE, "tier-key").await;
    write_files(directory, &kube.start_object_storage().await);
    let output = run(directory, &page_commands());
    eprintln!("{output}");
    assert!(output.contains("healthy: nothing to report"));

    let cluster: Cluster = kube.await_ready(NAMESPACE, "prod").await;
    let brokers = cluster.status.unwrap().brokers;
    let used: BTreeSet<_> = brokers.iter().map(|it| it.zone.as_ref().unwrap()).collect();
    let nodes = kube.cluster_api::<Node>();
    let nodes = nodes.list(&ListParams::default()).await.unwrap();
    let zones: BTreeSet<_> = nodes.iter().map(|it| &it.labels()[ZONE_LABEL]).collect();
    assert_eq!(brokers.len(), 3);
    assert_eq!(used.len(), zones.len().min(3));

    let login: Secret = kube.get("shop", "billing").await;
    assert!(login.data.unwrap().contains_key("password"));
    let rules = run(
        directory,
        "kubectl get prometheusrules -n headwater -l release=prometheus -o json",
    );
    assert!(rules.contains("HeadwaterRecoveryPointMissed"), "{rules}");

    run(directory, "echo tea | headwater produce shop/orders");
    let is_tiered = async || {
        let status = run(directory, "headwater tier status shop/orders -o json");
        let status: Value = serde_json::from_str(&status).unwrap();
        let mut partitions = status["partitions"].as_array().unwrap().iter();
        partitions
            .any(|it| it["tier_end_offset"] == 1)
            .then_some(())
    };
    kube.eventually("the record is in the tier", is_tiered)
        .await;
}

/// Defines the Prometheus Operator's CRDs, which the chart's monitors and alerts need. That
/// operator itself is not installed.
fn create_monitoring_kinds(directory: &Path) {
    let definitions = MONITORING_KINDS.map(|kind| {
        let plural = format!("{}s", kind.to_lowercase());
        let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
        json!({
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            "metadata": {"name": format!("{plural}.monitoring.coreos.com")},
            "spec": {
                "group": "monitoring.coreos.com",
                "scope": "Namespaced",
                "names": {"kind": kind, "plural": plural},
                "versions": [{
                    "name": "v1", "served": true, "storage": true,
                    "schema": {"openAPIV3Schema": schema},
                }],
            },
        })
    });
    fs::write(directory.join("kinds.yaml"), to_yaml(&definitions)).unwrap();
    run(
        directory,
        "kubectl create -f kinds.yaml\nkubectl wait --for=condition=Established -f kinds.yaml",
    );
}

/// Writes the files that a reader of the page would have. Only the image, the sizes and the
/// bucket's location differ from the examples.
fn write_files(directory: &Path, storage: &ObjectStorage) {
    let write = |name: &str, text: &str| fs::write(directory.join(name), text).unwrap();
    std::os::unix::fs::symlink(repository().join("charts"), directory.join("charts")).unwrap();
    write("access_key_id", &storage.account.access_key_id);
    write("secret_access_key", &storage.account.secret_access_key);

    let installed = helm(&["get", "values", "headwater", "-n", NAMESPACE, "-o", "json"]);
    let installed: Value = serde_json::from_str(&installed.expect_success()).unwrap();
    let mut values = read_documents(VALUES);
    values[0]["image"] = installed["image"].clone();
    write("production-values.yaml", &to_yaml(&values));

    let mut manifest = read_documents(MANIFEST);
    let spec = &mut manifest[0]["spec"];
    spec["storage"]["size"] = json!("1Gi");
    spec["resources"]["requests"] = json!({"cpu": "100m", "memory": "512Mi"});
    spec["resources"]["limits"] = json!({"memory": "512Mi"});
    spec["tier"]["endpoint"] = json!(storage.endpoint);
    spec["tier"]["bucket"] = json!(storage.bucket);
    // The test's S3 server, versitygw, uses this region by default.
    spec["tier"]["region"] = json!("us-east-1");
    write("production.yaml", &to_yaml(&manifest));
}

fn read_documents(path: &str) -> Vec<Value> {
    let text = fs::read_to_string(repository().join(path)).unwrap();
    serde_yaml::Deserializer::from_str(&text)
        .map(|document| Value::deserialize(document).unwrap())
        .collect()
}

fn to_yaml(documents: &[Value]) -> String {
    let texts: Vec<_> = documents.iter().map(Value::to_string).collect();
    format!("---\n{}\n", texts.join("\n---\n"))
}

/// Returns the page's commands, which each follow a `$` prompt on one line.
fn page_commands() -> String {
    let page = fs::read_to_string(repository().join(PAGE)).unwrap();
    let commands: Vec<_> = page
        .lines()
        .filter_map(|line| line.trim_start().strip_prefix("$ "))
        .collect();
    commands.join("\n")
}

/// Runs a script with the `headwater` under test, whose contexts stay in `directory`.
fn run(directory: &Path, script: &str) -> String {
    let program = Program::Cli.path();
    let programs = program.parent().unwrap().display();
    let setup = format!("export PATH='{programs}':\"$PATH\" HEADWATER_CONTEXTS=contexts.yaml");
    shell(directory, &format!("{setup}\n{script}")).expect_success()
}

async fn clean_up(kube: &Kubernetes, directory: &Path) {
    kube.upgrade(&[]).expect_success();
    kube.delete_namespace("shop").await;
    kube.discard_cluster("prod").await;
    kube.delete::<Secret>(NAMESPACE, "tier-key").await;
    kube.discard_object_storage().await;
    run(directory, "kubectl delete -f kinds.yaml");
    let selector = format!("{ZONE_LABEL}={TEST_ZONE}");
    kubectl(&["label", "nodes", "-l", &selector, &format!("{ZONE_LABEL}-")]).expect_success();
}
