//! Follows the manual through the life of the production cluster: its installation, a new tenant, a
//! restore, the replacement of a broker and an upgrade. The commands come from the pages.

mod reader;

use std::collections::BTreeSet;
use std::panic::AssertUnwindSafe;

use futures::FutureExt as _;
use headwater_crds::{Cluster, ClusterStatus, Topic, User};
use headwater_e2e::Versitygw;
use headwater_e2e::kubernetes::{Kubernetes, NAMESPACE, ObjectStorage, helm, kubectl};
use k8s_openapi::api::core::v1::{Node, Secret};
use kube::ResourceExt as _;
use kube::api::ListParams;
use serde_json::{Value, json};

use self::reader::{Reader, Section, read_example, substitute};

const INSTALL_PAGE: &str = "docs/operations/production.md";
const TENANTS_PAGE: &str = "docs/operations/tenants.md";
const RESTORE_PAGE: &str = "docs/operations/production-restore.md";
const RECOVERY_PAGE: &str = "docs/operations/disaster-recovery.md";
const REPLACE_PAGE: &str = "docs/operations/replace-broker.md";
const UPGRADE_PAGE: &str = "docs/operations/upgrade.md";
const MANIFEST: &str = "examples/kubernetes/production.yaml";
const VALUES: &str = "examples/kubernetes/production-values.yaml";
const CLIENT_POD: &str = "examples/kubernetes/client.yaml";
/// The namespaces that the pages create for teams. Each has a Topic `orders` and a User `billing`.
const TENANTS: [&str; 2] = ["shop", "bank"];
/// The bucket must outlive the Cluster's namespace, so its server has a namespace of its own.
const BUCKET_NAMESPACE: &str = "e2e-production-bucket";
const ZONE_LABEL: &str = "topology.kubernetes.io/zone";
/// The manifest schedules brokers only on nodes with a zone. Nodes without one get this for the test.
const TEST_ZONE: &str = "e2e-production";
const MONITORING_KINDS: [&str; 2] = ["PodMonitor", "PrometheusRule"];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and versitygw"]
async fn the_manual_installs_operates_and_restores_the_production_cluster() {
    let kube = Kubernetes::start().await;
    for tenant in TENANTS {
        assert!(
            !kube.namespace_exists(tenant).await,
            "this test would delete the namespace {tenant}: use another cluster"
        );
    }
    let reader = Reader::new();
    create_monitoring_kinds(&reader);
    let outcome = AssertUnwindSafe(follow_manual(&kube, &reader))
        .catch_unwind()
        .await;
    // Always clean up. With the page's chart values still installed, the operator would reject the
    // Clusters of later tests.
    clean_up(&kube, &reader).await;
    if let Err(panic) = outcome {
        std::panic::resume_unwind(panic);
    }
}

async fn follow_manual(kube: &Kubernetes, reader: &Reader) {
    install(kube, reader).await;
    reader.run("echo tea | headwater produce shop/orders");
    add_tenant(kube, reader).await;
    await_tiered(kube, reader, "shop/orders", 1).await;
    await_tiered(kube, reader, "bank/orders", 100).await;
    restore(kube, reader).await;
    finish_recovery(kube, reader).await;
    expect_all_records(reader);
    replace_broker(kube, reader).await;
    upgrade(kube, reader).await;
    expect_all_records(reader);
}

async fn install(kube: &Kubernetes, reader: &Reader) {
    let label = format!("{ZONE_LABEL}={TEST_ZONE}");
    kubectl(&["label", "nodes", "-l", &format!("!{ZONE_LABEL}"), &label]).expect_success();
    // An earlier test may have left a Secret of this name.
    kube.delete::<Secret>(NAMESPACE, "tier-key").await;
    kube.create_namespace(BUCKET_NAMESPACE).await;
    let storage = kube.start_object_storage_in(BUCKET_NAMESPACE).await;
    write_files(reader, &storage);
    // `tier check` runs on this machine, which cannot reach the brokers' bucket. It checks a local
    // server that accepts the same credentials.
    let local_storage = Versitygw::start();
    local_storage.add_account(&storage.account);
    let script = substitute(
        &Section::read(INSTALL_PAGE, "Install").script(),
        "s3://acme-logs/prod?region=eu-central-1",
        &local_storage.url("prod"),
    );
    let output = reader.run(&script);
    eprintln!("{output}");
    assert!(output.contains("healthy: nothing to report"));

    let brokers = ready_status(kube).await.brokers;
    let used: BTreeSet<_> = brokers.iter().map(|it| it.zone.as_ref().unwrap()).collect();
    let nodes = kube.cluster_api::<Node>();
    let nodes = nodes.list(&ListParams::default()).await.unwrap();
    let zones: BTreeSet<_> = nodes.iter().map(|it| &it.labels()[ZONE_LABEL]).collect();
    assert_eq!(brokers.len(), 3);
    assert_eq!(used.len(), zones.len().min(3));

    let login: Secret = kube.get("shop", "billing").await;
    assert!(login.data.unwrap().contains_key("password"));
    let rules =
        reader.run("kubectl get prometheusrules -n headwater -l release=prometheus -o json");
    assert!(rules.contains("HeadwaterRecoveryPointMissed"), "{rules}");
}

/// Adds the tenant `bank`, whose pod produces the numbers from 1 to 100.
async fn add_tenant(kube: &Kubernetes, reader: &Reader) {
    let section = Section::read(TENANTS_PAGE, "On Kubernetes");
    let [values, cluster, resources] = section.manifests.as_slice() else {
        panic!("unexpected YAML blocks: {:#?}", section.manifests);
    };
    reader.edit("production-values.yaml", values);
    reader.edit("production.yaml", cluster);
    reader.write("bank.yaml", resources);
    let mut pod = read_example(CLIENT_POD);
    let image = ready_status(kube).await.image.unwrap();
    pod[0]["spec"]["containers"][0]["image"] = json!(image);
    reader.write_documents(CLIENT_POD, &pod);

    let output = reader.run(&section.script());
    let consumed = output.lines().filter(|line| line.parse::<u32>().is_ok());
    assert_eq!(consumed.count(), 40, "{output}");
    let quotas = "partitions 500, produce-bytes 50.0 MiB/s, storage 50.0 GiB";
    assert!(output.contains(quotas), "{output}");
}

/// Backs up the Secrets, loses everything but the bucket, and restores the cluster.
async fn restore(kube: &Kubernetes, reader: &Reader) {
    // The page tells its reader to add each further tenant's namespace and manifest.
    let with_bank = |heading: &str| {
        let script = Section::read(RESTORE_PAGE, heading).script();
        substitute(&script, "in headwater shop;", "in headwater shop bank;")
    };
    reader.run(&with_bank("Back up the Secrets"));
    let listing = reader.run("ls -l secrets-headwater.json");
    assert!(listing.starts_with("-rw-------"), "{listing}");
    let lost_id = ready_status(kube).await.cluster_id.unwrap();
    let old_logins = logins(kube).await;

    kube.uninstall(&[]).await;
    // Kill the brokers, so that they have no time for a last upload.
    reader.run("kubectl delete namespace headwater shop bank --wait=false");
    reader.try_run("kubectl delete pods --all -n headwater --force --grace-period=0");
    kube.delete_namespace(NAMESPACE).await;
    for tenant in TENANTS {
        kube.delete_namespace(tenant).await;
    }

    let script = substitute(
        &with_bank("Restore"),
        "apply -f production.yaml",
        "apply -f production.yaml -f bank.yaml",
    );
    let output = reader.run(&script);
    let report = ready_status(kube).await.restore.unwrap();
    assert_eq!(report.cluster_id, lost_id);
    assert_eq!(report.damaged_objects, 0);
    for tenant in TENANTS {
        assert!(output.contains(&format!("{tenant}/orders")), "{output}");
        kube.await_ready::<Topic>(tenant, "orders").await;
        kube.await_ready::<User>(tenant, "billing").await;
    }
    assert!(logins(kube).await == old_logins, "a login has changed");
}

/// Takes the steps after a restore, each of which ends one finding.
async fn finish_recovery(kube: &Kubernetes, reader: &Reader) {
    const REASONS: [&str; 3] = ["CLEANUP_PAUSED", "DATA_LOSS_POSSIBLE", "TIER_HOLDING"];
    let has_all = async || {
        let health = reader.try_run("headwater cluster health").stdout();
        let is_complete = REASONS.iter().all(|reason| health.contains(*reason));
        is_complete.then_some(health)
    };
    let health = kube.eventually("the restore is reported", has_all).await;
    reader.run(&Section::read(RECOVERY_PAGE, "After the start").script());
    let is_release = |part: &&str| part.starts_with("headwater tier release ");
    let release = health.split('`').find(is_release).unwrap();
    reader.run(&format!(
        "kubectl exec -n headwater prod-0 -- {release} --yes"
    ));
    let has_none = async || {
        let health = reader.try_run("headwater cluster health");
        let remains = REASONS.iter().any(|it| health.stdout().contains(*it));
        (health.succeeded() && !remains).then_some(())
    };
    kube.eventually("the findings of the restore end", has_none)
        .await;
}

async fn replace_broker(kube: &Kubernetes, reader: &Reader) {
    let section = Section::read(REPLACE_PAGE, "On Kubernetes");
    let [replace, check] = section.scripts.as_slice() else {
        panic!("unexpected shell blocks: {:#?}", section.scripts);
    };
    let old_id = ready_status(kube).await.brokers[1].broker_id;
    reader.run(replace);
    // Read the status without waiting, because the page's own wait must cover the replacement.
    let cluster: Cluster = kube.get(NAMESPACE, "prod").await;
    let brokers = cluster.status.unwrap().brokers;
    assert!(brokers[1].broker_id > old_id, "{brokers:#?}");
    // The check also covers the Topics, whose status can lag behind the Cluster's.
    let has_no_problem = async || reader.try_run(check).succeeded().then_some(());
    kube.eventually("the page's check succeeds", has_no_problem)
        .await;
}

/// Runs the commands of an upgrade to the installed release, so no broker restarts. `long::upgrade`
/// upgrades from an earlier release.
async fn upgrade(kube: &Kubernetes, reader: &Reader) {
    for heading in ["On Kubernetes", "Raise the feature level"] {
        reader.run(&Section::read(UPGRADE_PAGE, heading).script());
    }
    let cluster: Cluster = kube.await_ready(NAMESPACE, "prod").await;
    let status = cluster.status.unwrap();
    assert_eq!(status.feature_level, cluster.spec.feature_level);
}

async fn ready_status(kube: &Kubernetes) -> ClusterStatus {
    let cluster: Cluster = kube.await_ready(NAMESPACE, "prod").await;
    cluster.status.unwrap()
}

/// Returns the password and the trusted CAs of each tenant's User.
async fn logins(kube: &Kubernetes) -> Vec<Vec<u8>> {
    let mut values = Vec::new();
    for tenant in TENANTS {
        let secret: Secret = kube.get(tenant, "billing").await;
        let data = secret.data.unwrap();
        values.push(data["password"].0.clone());
        values.push(data["ca.crt"].0.clone());
    }
    values
}

async fn await_tiered(kube: &Kubernetes, reader: &Reader, topic: &str, record_count: i64) {
    let is_tiered = async || {
        let status = reader.run(&format!("headwater tier status {topic} -o json"));
        let status: Value = serde_json::from_str(&status).unwrap();
        let partitions = status["partitions"].as_array().unwrap().iter();
        let ends = partitions.filter_map(|it| it["tier_end_offset"].as_i64());
        (ends.sum::<i64>() == record_count).then_some(())
    };
    kube.eventually(&format!("{topic} is in the tier"), is_tiered)
        .await;
}

fn expect_all_records(reader: &Reader) {
    assert_eq!(reader.run("headwater consume shop/orders"), "tea\n");
    let numbers = reader.run("headwater consume bank/orders | sort -n");
    assert_eq!(numbers, reader.run("seq 100"));
}

/// Defines the Prometheus Operator's CRDs, which the chart's monitors and alerts need. That
/// operator itself is not installed.
fn create_monitoring_kinds(reader: &Reader) {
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
    reader.write_documents("kinds.yaml", &definitions);
    reader.run("kubectl create -f kinds.yaml");
    reader.run("kubectl wait --for=condition=Established -f kinds.yaml");
}

/// Writes the files that a reader of the page would have. Only the image, the sizes and the
/// bucket's location differ from the examples.
fn write_files(reader: &Reader, storage: &ObjectStorage) {
    reader.write("access_key_id", &storage.account.access_key_id);
    reader.write("secret_access_key", &storage.account.secret_access_key);

    let installed = helm(&["get", "values", "headwater", "-n", NAMESPACE, "-o", "json"]);
    let installed: Value = serde_json::from_str(&installed.expect_success()).unwrap();
    let mut values = read_example(VALUES);
    values[0]["image"] = installed["image"].clone();
    reader.write_documents("production-values.yaml", &values);

    let mut manifest = read_example(MANIFEST);
    let spec = &mut manifest[0]["spec"];
    spec["storage"]["size"] = json!("1Gi");
    spec["resources"]["requests"] = json!({"cpu": "100m", "memory": "512Mi"});
    spec["resources"]["limits"] = json!({"memory": "512Mi"});
    spec["tier"]["endpoint"] = json!(storage.endpoint);
    spec["tier"]["bucket"] = json!(storage.bucket);
    // The test's S3 server, versitygw, uses this region by default.
    spec["tier"]["region"] = json!("us-east-1");
    reader.write_documents("production.yaml", &manifest);
}

async fn clean_up(kube: &Kubernetes, reader: &Reader) {
    for tenant in TENANTS {
        kube.delete_namespace(tenant).await;
    }
    // The restore creates the release's namespace without the labels that other tests need.
    kube.recreate_namespace().await;
    kube.install();
    kube.delete_namespace(BUCKET_NAMESPACE).await;
    reader.run("kubectl delete -f kinds.yaml");
    let selector = format!("{ZONE_LABEL}={TEST_ZONE}");
    kubectl(&["label", "nodes", "-l", &selector, &format!("{ZONE_LABEL}-")]).expect_success();
}
