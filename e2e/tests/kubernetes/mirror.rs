//! The Mirror resource, and the output of `headwater migrate convert`.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use headwater_client::{Client, ProducerConfig, ProducerRecord};
use headwater_crds::{Cluster, Mirror, PROMOTED, Reason, Topic, User, condition};
use headwater_e2e::kubernetes::{
    HasConditions as _, Kubernetes, NAMESPACE, cluster, headwater, kubectl, mirror, produce, shell,
    topic, uid, user,
};
use headwater_e2e::{Program, read_all, repository};
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::api::DeleteParams;
use serde_json::{Value, json};
use tokio::sync::watch;

const TOPIC: &str = "payments";
const PARTITIONS: u32 = 3;
/// A spec with optional logins: mirrors log in over TLS, while the test's own clients need no
/// login.
/// A mirror's login must describe the cluster and all groups. A User's `allow` covers only its own
/// namespace, so the Cluster grants that.
const SECURED: &str = "{storage: {size: 1Gi}, security: {login: Optional, allow: [{principal: headwater/copier, role: view}]}}";

/// Partition, offset and value.
type Records = BTreeSet<(u32, u64, Bytes)>;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_standby_takes_over_from_a_lost_cluster_and_hands_back() {
    let kube = Kubernetes::start_shared().await;
    start_standby(&kube).await;
    let forward = kube.forward("standby").await;
    let standby = forward.client().await;
    fail_over(&kube, &standby).await;
    fail_back(&kube, &standby).await;
    kube.delete::<Mirror>(NAMESPACE, "back").await;
    kube.delete::<User>(NAMESPACE, "copier").await;
    for name in ["primary", "standby"] {
        kube.delete::<Topic>(NAMESPACE, name).await;
        kube.discard_cluster(name).await;
    }
}

async fn start_standby(kube: &Kubernetes) {
    let declared = json!({"clusterRef": {"name": "primary"}, "topicName": TOPIC, "partitions": PARTITIONS, "retention": {"time": "forever"}});
    let manifests = cluster("primary", SECURED)
        + &cluster("standby", "{storage: {size: 1Gi}, replicas: 3}")
        + &topic("primary", &declared.to_string())
        + &user(
            "copier",
            "{clusterRef: {name: primary}, allow: [{role: consume, topics: ['*']}]}",
        );
    kube.apply(NAMESPACE, &manifests).await.unwrap();
    kube.await_ready::<Topic>(NAMESPACE, "primary").await;
    kube.await_ready::<Cluster>(NAMESPACE, "standby").await;
    let pods = async || {
        Vec::from_iter(
            kube.list_for_cluster::<Pod>("standby")
                .await
                .iter()
                .map(uid),
        )
    };
    let before = pods().await;
    let source = json!({
        "bootstrapServers": ["primary.headwater.svc:9092"],
        "tls": {"caSecret": "copier"},
        "sasl": {"mechanism": "SCRAM-SHA-512", "username": "headwater/copier", "passwordSecret": {"name": "copier"}},
    });
    start_mirror(kube, "forth", "standby", source).await;
    assert_eq!(pods().await, before, "a broker was restarted");

    let declared =
        json!({"clusterRef": {"name": "standby"}, "topicName": TOPIC, "partitions": PARTITIONS});
    kube.apply(NAMESPACE, &topic("standby", &declared.to_string()))
        .await
        .unwrap();
    let copy: Topic = kube.await_ready(NAMESPACE, "standby").await;
    assert_eq!(
        copy.status.unwrap().effective.unwrap().retention_time,
        "forever"
    );
}

async fn fail_over(kube: &Kubernetes, standby: &Client) {
    let forward = kube.forward("primary").await;
    let (sender, acked) = watch::channel(Records::new());
    let load = tokio::spawn(produce_forever(forward.client().await, sender));
    let has_run = async || (acked.borrow().len() >= 5_000).then_some(());
    kube.eventually("the load has run", has_run).await;
    kube.delete::<Cluster>(NAMESPACE, "primary").await;
    // A grace period of one second is shorter than the broker's shutdown delay, so the broker is
    // killed while it still serves clients.
    kube.delete_with::<Pod>(
        NAMESPACE,
        "primary-0",
        &DeleteParams::default().grace_period(1),
    )
    .await;
    kube.await_deleted::<Pod>(NAMESPACE, "primary-0").await;
    load.abort();

    let started = Instant::now();
    request_promotion(kube, "forth", true).await;
    await_promotion(kube, "forth").await;
    let elapsed = started.elapsed();
    let copied = records(standby).await;
    let acked = acked.borrow().clone();
    let lost = Vec::from_iter(acked.difference(&copied));
    eprintln!(
        "forced promotion: {elapsed:.1?}; {} of {} acknowledged records lost",
        lost.len(),
        acked.len()
    );
    assert!(lost.len() < acked.len(), "nothing was copied");
    for (partition, offset, _) in lost {
        let mut later =
            copied.range((*partition, *offset, Bytes::new())..(partition + 1, 0, Bytes::new()));
        assert_eq!(
            later.next(),
            None,
            "only the end of a partition may be lost"
        );
    }
    produce(standby, TOPIC, PARTITIONS, 300).await;
    assert_eq!(records(standby).await.len(), copied.len() + 300);
    kube.await_not_ready::<Topic>(NAMESPACE, "standby", Reason::FieldRequired)
        .await;

    kube.delete::<Mirror>(NAMESPACE, "forth").await;
    let is_empty = |secret: &Secret| secret.data.iter().flatten().next().is_none();
    kube.await_condition(NAMESPACE, "standby-mirror-sources", "is empty", is_empty)
        .await;
    let is_deleted = async || {
        standby
            .admin()
            .list_mirrors()
            .await
            .ok()
            .filter(Vec::is_empty)
    };
    kube.eventually("the mirror is deleted", is_deleted).await;
}

async fn fail_back(kube: &Kubernetes, standby: &Client) {
    kube.start_cluster("primary", SECURED).await;
    let forward = kube.forward("primary").await;
    // Delete the old topic, because it may have records that the standby lacks. Its Topic resource
    // recreates it empty.
    let deleted =
        headwater_e2e::headwater(&forward.endpoint(), &["topic", "delete", TOPIC, "--yes"]);
    assert!(deleted.status.success(), "{deleted:?}");
    start_mirror(
        kube,
        "back",
        "primary",
        json!({"bootstrapServers": ["standby.headwater.svc:9092"]}),
    )
    .await;

    let (sender, acked) = watch::channel(Records::new());
    let load = tokio::spawn(produce_forever(standby.clone(), sender));
    request_promotion(kube, "back", false).await;
    let blocker = kube
        .await_not_ready::<Mirror>(NAMESPACE, "back", Reason::PromotionBlocked)
        .await;
    eprintln!("under load: {blocker}");
    let started = Instant::now();
    standby
        .admin()
        .set_topic_read_only(TOPIC, true)
        .await
        .unwrap();
    load.abort();
    await_promotion(kube, "back").await;
    let elapsed = started.elapsed();
    let primary = forward.client().await;
    let copied = records(&primary).await;
    assert!(copied == records(standby).await && acked.borrow().is_subset(&copied));
    eprintln!(
        "planned promotion: {elapsed:.1?} after the last write; all {} records equal",
        copied.len()
    );
    produce(&primary, TOPIC, PARTITIONS, 300).await;
}

async fn start_mirror(kube: &Kubernetes, name: &str, cluster: &str, source: Value) {
    let started = Instant::now();
    let spec = json!({"clusterRef": {"name": cluster}, "source": source});
    kube.apply(NAMESPACE, &mirror(name, &spec.to_string()))
        .await
        .unwrap();
    kube.await_ready::<Mirror>(NAMESPACE, name).await;
    let table = kubectl(&["get", "hwm", name, "-n", NAMESPACE]).expect_success();
    eprintln!("ready after {:.1?}:\n{table}", started.elapsed());
}

async fn request_promotion(kube: &Kubernetes, name: &str, accept_loss: bool) {
    let patch = json!({"spec": {"promote": {"topics": ["*"], "acceptLoss": accept_loss}}});
    kube.patch::<Mirror>(NAMESPACE, name, patch).await;
}

async fn await_promotion(kube: &Kubernetes, name: &str) {
    let is_promoted =
        |it: &Mirror| condition(it.conditions(), PROMOTED).is_some_and(|it| it.status == "True");
    kube.await_condition(NAMESPACE, name, "is promoted", is_promoted)
        .await;
}

/// Sends 500 records a second, and publishes each acknowledgement at once.
async fn produce_forever(client: Client, acked: watch::Sender<Records>) {
    let producer = client.producer(ProducerConfig::new()).unwrap();
    let mut pace = tokio::time::interval(Duration::from_millis(2));
    let mut in_flight = FuturesUnordered::new();
    loop {
        tokio::select! {
            _ = pace.tick() => {
                let value = Bytes::from(rand::random::<u64>().to_string());
                let record = ProducerRecord::new(TOPIC, value.clone()).partition(rand::random::<u32>() % PARTITIONS);
                if let Ok(delivery) = producer.send(record).await {
                    in_flight.push(async { delivery.await.map(|it| (it.partition, it.offset.unwrap(), value)) });
                }
            }
            Some(Ok(record)) = in_flight.next() => acked.send_modify(|all| all.extend([record])),
        }
    }
}

async fn records(client: &Client) -> Records {
    let read = read_all(client, TOPIC).await.into_iter();
    read.map(|it| (it.partition, it.offset, it.value.unwrap()))
        .collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn the_api_server_accepts_the_example_and_rejects_mistakes() {
    let kube = Kubernetes::start_shared().await;
    let script = "kubectl apply --dry-run=server -n headwater -f examples/kubernetes/mirror.yaml";
    shell(repository(), script).expect_success();
    for (name, address, fields, expected) in [
        ("a.b", "a:1", "", "no dot"),
        ("a", "a", "", "bootstrapServers"),
        ("a", "a:1", "promote: {topics: []}", "* for all"),
        (
            "a",
            "a:1",
            "promote: {acceptLoss: true}",
            "spec.promote.topics",
        ),
        ("a", "a:1", "topics: {include: []}", "* for all"),
    ] {
        let spec = format!(
            "{{clusterRef: {{name: absent}}, source: {{bootstrapServers: ['{address}']}}, {fields}}}"
        );
        let rejection = kube
            .apply(NAMESPACE, &mirror(name, &spec))
            .await
            .unwrap_err();
        assert!(rejection.message.contains(expected), "{rejection:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn converted_resources_and_commands_grant_what_strimzi_did() {
    let kube = Kubernetes::start_shared().await;
    kube.start_cluster("converted", "{storage: {size: 1Gi}, security: {}}")
        .await;
    let home = tempfile::tempdir().unwrap();
    let run = |line: &str| headwater(home.path(), &Vec::from_iter(line.split(' ')));
    run("context import converted -n headwater").expect_success();
    let input = repository().join("cli/src/commands/migrate/convert/tests/strimzi.yaml");
    std::fs::copy(input, home.path().join("strimzi.yaml")).unwrap();
    std::os::unix::fs::symlink(Program::Cli.path(), home.path().join("program")).unwrap();
    let script = r#"
        unset "${!HEADWATER_@}"
        headwater() { XDG_CONFIG_HOME="$PWD" ./program "$@"; }
        kubectl create secret generic converted-shop -n headwater --from-literal=password=kept
        headwater migrate convert -f - --cluster converted < strimzi.yaml > converted.yaml
        eval "$(sed -n '/^# Run/,/^---/s/^#   //p' converted.yaml)"
        kubectl apply -f converted.yaml"#;
    shell(home.path(), script).expect_success();
    for name in ["converted-orders", "converted-prices"] {
        kube.await_ready::<Topic>(NAMESPACE, name).await;
    }
    kube.await_ready::<User>(NAMESPACE, "converted-shop").await;
    let secret: Secret = kube.get(NAMESPACE, "converted-shop-headwater").await;
    assert_eq!(secret.data.unwrap()["password"].0, b"kept");
    let shop = "headwater/converted-shop";
    let audit = "cert:audit";
    for (principal, request, expected) in [
        (shop, "read --topic converted-prices", "yes"),
        (shop, "create --topic converted-more", "yes"),
        (shop, "write --topic converted-prices", "no"),
        (shop, "write --topic NO", "yes"),
        (shop, "read --topic NO", "no"),
        (shop, "read --group billing", "yes"),
        (shop, "read --group billing-2", "no"),
        (shop, "describe-configs --cluster", "yes"),
        (shop, "describe --cluster", "no"),
        (audit, "read --topic converted-prices", "yes"),
        (audit, "read --topic NO", "no"),
        (audit, "read --topic bank/ledger", "no"),
    ] {
        let output = run(&format!("user can {request} --as {principal}"));
        assert!(output.stdout().starts_with(expected), "{output:?}");
    }
    shell(home.path(), "kubectl delete -f converted.yaml").expect_success();
    kube.discard_cluster("converted").await;
}
