//! The disaster drill of docs/operations/disaster-recovery.md, in a namespace of its own.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use headwater_client::{Client, ClientConfig, ProducerConfig, ProducerRecord};
use headwater_crds::{Cluster, Reason, Topic};
use headwater_e2e::kubernetes::{
    Kubernetes, NAMESPACE, ObjectStorage, cluster, helm, kubectl, produce, topic, user,
};
use headwater_e2e::{read_all, repository};
use serde_json::json;

use super::guide::{Guide, await_tiered, example};
use crate::security::{Credentials, node_address};

const RECOVERY_POINT: Duration = Duration::from_secs(20);
const CONSUMED: usize = 100;
/// With one record in 20 ms, this takes longer than the recovery point.
const RECORDS_BEFORE_DISASTER: usize = 1_300;

/// Returns the example with the test's bucket, and the other resources of the namespace.
fn manifest(storage: &ObjectStorage, namespace: &str) -> String {
    let mut cluster = example(storage, "e2e/drill", RECOVERY_POINT.as_secs());
    let spec = &mut cluster["spec"];
    spec["external"] = json!({"type": "NodePort", "address": node_address(30654)});
    spec["security"]["allow"] =
        json!([{"principal": format!("{namespace}/admin"), "role": "admin"}]);
    format!("---\n{cluster}\n")
        + &topic("orders", "{clusterRef: {name: shop}, partitions: 3}")
        + &user("admin", "{clusterRef: {name: shop}, allow: []}")
}

async fn connect(admin: &Credentials, password: &str) -> Client {
    let login = headwater_client::Credentials::password_file("billing", password);
    let config = ClientConfig::new(&admin.address)
        .ca_file(admin.path("ca.crt"))
        .credentials(login);
    Client::connect(config).await.unwrap()
}

fn consume(admin: &Credentials, password: &str, count: usize) -> Vec<usize> {
    let login = ["--user", "billing", "--password-file", password];
    let arguments = [
        "consume",
        "orders",
        "--group",
        "billing",
        "--from",
        "begin",
        "--max",
        &count.to_string(),
    ];
    let output = admin.headwater(&login, &arguments).expect_success();
    output.lines().map(|it| it.parse().unwrap()).collect()
}

/// Sends numbers until one is not acknowledged, and returns the time of each acknowledgement.
async fn produce_until_down(
    client: &Client,
    mut on_record: impl FnMut(usize),
) -> BTreeMap<usize, Instant> {
    let (producer, mut acknowledged) = (
        client.producer(ProducerConfig::new()).unwrap(),
        BTreeMap::new(),
    );
    let mut pace = tokio::time::interval(Duration::from_millis(20));
    for number in 0.. {
        pace.tick().await;
        let record = ProducerRecord::new("orders", number.to_string()).partition(number as u32 % 3);
        let delivery = async { producer.send(record).await?.await };
        if !matches!(
            tokio::time::timeout(Duration::from_secs(10), delivery).await,
            Ok(Ok(_))
        ) {
            assert!(
                number > RECORDS_BEFORE_DISASTER,
                "record {number} has failed"
            );
            break;
        }
        acknowledged.insert(number, Instant::now());
        on_record(number);
    }
    acknowledged
}

/// Starts to delete a namespace, without giving its brokers time for a last upload to the tier.
fn destroy(namespace: &str) {
    kubectl(&["delete", "namespace", namespace, "--wait=false"]).expect_success();
    kubectl(&[
        "delete",
        "pods",
        "--all",
        "-n",
        namespace,
        "--force",
        "--grace-period=0",
    ]);
}

/// Follows the guide once the namespace is gone, and returns the id of the new cluster.
async fn restore(kube: &Kubernetes, guide: &Guide, namespace: &str, lost_id: &str) -> String {
    kube.delete_namespace(namespace).await;
    let start = Instant::now();
    let output = guide.run("Restore");
    eprintln!("restored in {:.1?}", start.elapsed());
    assert!(output.contains(lost_id), "{output}");
    let status = kube.get::<Cluster>(namespace, "shop").await.status.unwrap();
    let report = status.restore.unwrap();
    assert_eq!(report.cluster_id, lost_id);
    assert_eq!(
        (report.topics, report.groups, report.damaged_objects),
        (1, 1, 0)
    );
    kube.await_ready::<Topic>(namespace, "orders").await;
    status.cluster_id.unwrap()
}

fn manage(kube: &Kubernetes, namespace: &str) {
    kube.upgrade(&[
        "--set",
        &format!("clusterNamespaces={{{NAMESPACE},{namespace}}}"),
    ])
    .expect_success();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and versitygw"]
async fn the_guide_restores_a_namespace_that_is_lost_twice() {
    let kube = Kubernetes::start().await;
    let storage = kube.start_object_storage().await;
    let password = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(password.path(), "a password that is in no Secret").unwrap();
    let password = password.path().to_str().unwrap();
    kube.with_namespace("drill", async |namespace: &str| {
        manage(&kube, namespace);
        let guide = Guide::new(namespace);
        let manifest = manifest(&storage, namespace);
        guide.save_manifest(&manifest);
        kube.apply(namespace, &storage.secret("tier-key"))
            .await
            .unwrap();
        kube.apply(namespace, &manifest).await.unwrap();
        kube.await_ready::<Topic>(namespace, "orders").await;
        let first: Cluster = kube.await_ready(namespace, "shop").await;
        let first = first.status.unwrap().cluster_id.unwrap();
        // These credentials, with their CA and password, must keep working until the end of the
        // test.
        let admin = Credentials::of(&kube, namespace, "admin").await;
        admin
            .with_password(&["user", "create", "billing", "--new-password-file", password])
            .expect_success();
        admin
            .with_password(&[
                "user", "allow", "billing", "--role", "admin", "--topic", "orders", "--group",
                "billing",
            ])
            .expect_success();
        guide.run("Prepare");

        let (mut consumed, mut disaster) = (Vec::new(), None);
        let acknowledged =
            produce_until_down(&connect(&admin, password).await, |number| match number {
                CONSUMED => consumed = consume(&admin, password, CONSUMED),
                RECORDS_BEFORE_DISASTER => {
                    let namespace = namespace.to_owned();
                    disaster = Some(std::thread::spawn(move || destroy(&namespace)));
                }
                _ => {}
            })
            .await;
        disaster.unwrap().join().unwrap();
        let second = restore(&kube, &guide, namespace, &first).await;
        let client = connect(&admin, password).await;
        let partitions = client.admin().list_partitions("orders").await.unwrap();
        assert!(
            partitions
                .iter()
                .all(|partition| partition.in_sync_replicas.len() == 3),
            "{partitions:#?}"
        );

        let number = |record: headwater_client::ConsumerRecord| {
            String::from_utf8_lossy(&record.value.unwrap())
                .parse()
                .unwrap()
        };
        let stored: BTreeSet<usize> = read_all(&client, "orders")
            .await
            .into_iter()
            .map(number)
            .collect();
        let lost: Vec<&Instant> = acknowledged
            .iter()
            .filter(|(number, _)| !stored.contains(number))
            .map(|(_, time)| time)
            .collect();
        let period = lost.first().map_or(Duration::ZERO, |first| {
            *acknowledged.values().last().unwrap() - **first
        });
        eprintln!(
            "lost {} of {} records, the last {period:.1?}; recovery point {RECOVERY_POINT:?}",
            lost.len(),
            acknowledged.len()
        );
        assert!(period <= RECOVERY_POINT);
        consumed.extend(consume(&admin, password, stored.len() - CONSUMED));
        assert_eq!(BTreeSet::from_iter(consumed), stored);

        produce(&client, "orders", 3, 100).await;
        await_tiered(&kube, &client, "orders").await;
        let before = contents(&client).await;
        destroy(namespace);
        restore(&kube, &guide, namespace, &second).await;
        assert_eq!(contents(&connect(&admin, password).await).await, before);
        let restored = Credentials::of(&kube, namespace, "admin").await;
        for key in ["password", "ca.crt"] {
            assert_eq!(
                std::fs::read(restored.path(key)).unwrap(),
                std::fs::read(admin.path(key)).unwrap(),
                "{key}"
            );
        }
        admin.with_password(&["topic", "list"]).expect_success();
        destroy(namespace);
    })
    .await;
    kube.upgrade(&[]).expect_success();
    kube.discard_object_storage().await;
}

async fn contents(client: &Client) -> BTreeSet<String> {
    let records = read_all(client, "orders").await;
    records
        .iter()
        .map(|record| format!("{:?}", (record.partition, record.offset, &record.value)))
        .collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_cluster_in_a_recreated_namespace_asks_for_the_operators_role() {
    let kube = Kubernetes::start().await;
    kube.with_namespace("role", async |namespace: &str| {
        manage(&kube, namespace);
        kube.delete_namespace(namespace).await;
        kube.create_namespace(namespace).await;
        // The namespace's deletion has removed the operator's Role, but watches that were already
        // open may still work. Restart the operator to close them.
        kube.kill_operator().await;
        kube.apply(namespace, &cluster("shop", "{storage: {size: 1Gi}}"))
            .await
            .unwrap();
        let remedy = "helm upgrade with --reuse-values";
        kube.await_not_ready_with_message::<Cluster>(
            namespace,
            "shop",
            Reason::NamespaceForbidden,
            remedy,
        )
        .await;
        let chart = repository().join("charts/headwater").display().to_string();
        helm(&[
            "upgrade",
            "headwater",
            &chart,
            "-n",
            NAMESPACE,
            "--reuse-values",
        ])
        .expect_success();
        kube.await_ready::<Cluster>(namespace, "shop").await;
        destroy(namespace);
    })
    .await;
    kube.upgrade(&[]).expect_success();
}
