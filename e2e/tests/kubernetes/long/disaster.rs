//! The disaster drill of docs/operations/disaster-recovery.md, in a namespace of its own.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use headwater_client::{Client, ClientConfig, ProducerConfig, ProducerRecord};
use headwater_crds::{Cluster, Topic};
use headwater_e2e::kubernetes::{Kubernetes, ObjectStorage, kubectl, topic, user};
use headwater_e2e::read_all;
use serde_json::{Value, json};

use crate::security::{Credentials, node_address};

const EXAMPLE: &str = include_str!("../../../../examples/kubernetes/restore.yaml");
const RECOVERY_POINT: Duration = Duration::from_secs(20);
const CONSUMED: usize = 100;
/// With one record in 20 ms, this takes longer than the recovery point.
const RECORDS_BEFORE_DISASTER: usize = 1_300;

/// Returns the example with the test's bucket, and the other resources of the namespace.
fn manifest(storage: &ObjectStorage, namespace: &str, restores: bool) -> String {
    let mut cluster: Value = serde_yaml::from_str(EXAMPLE).unwrap();
    let spec = &mut cluster["spec"];
    spec["tier"] = serde_yaml::from_str(&storage.tier("e2e/drill", "tier-key")).unwrap();
    spec["tier"]["recoveryPoint"] = json!(format!("{}s", RECOVERY_POINT.as_secs()));
    spec["storage"]["size"] = json!("1Gi");
    spec["external"] = json!({"type": "NodePort", "address": node_address(30654)});
    spec["security"]["allow"] =
        json!([{"principal": format!("{namespace}/admin"), "role": "admin"}]);
    if !restores {
        spec.as_object_mut().unwrap().remove("restoreFrom");
    }
    format!("{}\n---\n{cluster}\n", storage.secret("tier-key"))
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

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image` and versitygw"]
async fn a_deleted_namespace_is_restored_by_one_manifest_and_its_group_continues() {
    let kube = Kubernetes::start().await;
    let storage = kube.start_object_storage().await;
    kube.upgrade(&["--set", "clusterNamespaces={*}"])
        .expect_success();
    let password = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(password.path(), "a password that is in no Secret").unwrap();
    let password = password.path().to_str().unwrap();
    kube.with_namespace("drill", async |namespace: &str| {
        let declared = |restores| manifest(&storage, namespace, restores);
        let orders = topic("orders", "{clusterRef: {name: shop}, partitions: 3}");
        kube.apply(namespace, &(declared(false) + &orders)).await.unwrap();
        kube.await_ready::<Topic>(namespace, "orders").await;
        kube.await_ready::<Cluster>(namespace, "shop").await;
        let admin = Credentials::of(&kube, namespace, "admin").await;
        admin.with_password(&["user", "create", "billing", "--new-password-file", password]).expect_success();
        admin.with_password(&["user", "allow", "billing", "--role", "admin", "--topic", "orders", "--group", "billing"]).expect_success();

        let (mut consumed, mut disaster) = (Vec::new(), None);
        let acknowledged = produce_until_down(&connect(&admin, password).await, |number| match number {
            CONSUMED => consumed = consume(&admin, password, CONSUMED),
            RECORDS_BEFORE_DISASTER => {
                let namespace = namespace.to_owned();
                disaster = Some(std::thread::spawn(move || {
                    kubectl(&["delete", "namespace", &namespace, "--wait=false"]).expect_success();
                    kubectl(&["delete", "pods", "--all", "-n", &namespace, "--force", "--grace-period=0"]);
                }));
            }
            _ => {}
        })
        .await;
        disaster.unwrap().join().unwrap();
        kube.delete_namespace(namespace).await;

        kube.create_namespace(namespace).await;
        let start = Instant::now();
        kube.apply(namespace, &declared(true)).await.unwrap();
        let restored: Cluster = kube.await_ready(namespace, "shop").await;
        let took = start.elapsed();
        let report = restored.status.unwrap().restore.unwrap();
        assert_eq!((report.topics, report.groups, report.damaged_objects), (1, 1, 0));
        let admin = Credentials::of(&kube, namespace, "admin").await;
        let client = connect(&admin, password).await;
        let partitions = client.admin().list_partitions("orders").await.unwrap();
        assert!(partitions.iter().all(|it| it.in_sync_replicas.len() == 3), "{partitions:#?}");

        let number = |record: headwater_client::ConsumerRecord| String::from_utf8_lossy(&record.value.unwrap()).parse().unwrap();
        let stored: BTreeSet<usize> = read_all(&client, "orders").await.into_iter().map(number).collect();
        let lost: Vec<&Instant> = acknowledged.iter().filter(|(it, _)| !stored.contains(it)).map(|it| it.1).collect();
        let period = lost.first().map_or(Duration::ZERO, |first| *acknowledged.values().last().unwrap() - **first);
        eprintln!("ready after {took:.1?}; lost {} of {} records, the last {period:.1?}; recovery point {RECOVERY_POINT:?}", lost.len(), acknowledged.len());
        assert!(period <= RECOVERY_POINT);
        consumed.extend(consume(&admin, password, stored.len() - CONSUMED));
        assert_eq!(BTreeSet::from_iter(consumed), stored);
    })
    .await;
    kube.upgrade(&[]).expect_success();
    kube.discard_object_storage().await;
}
