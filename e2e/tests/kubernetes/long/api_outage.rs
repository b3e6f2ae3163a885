//! A failover needs neither the operator nor the API server.

use std::time::{Duration, Instant};

use bytes::Bytes;
use headwater_client::{Client, ClientConfig, ProducerConfig, ProducerRecord};
use headwater_crds::{Cluster, Topic};
use headwater_e2e::kubernetes::{ApiOutage, Kubernetes, NAMESPACE, expect_intact, kubectl, topic};
use headwater_e2e::{History, require_root};
use k8s_openapi::api::core::v1::{Node, Service};
use kube::api::ListParams;
use rustix::process::{Pid, Signal, kill_process};

use crate::multi_broker::{MultiBroker, PARTITIONS};

/// Duration of the API server outage before the leader is killed, and again after it.
const HALF_OUTAGE: Duration = Duration::from_secs(60);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes, `cargo xtask image`, local nodes, root, HEADWATER_E2E_API_STOP and HEADWATER_E2E_API_START"]
async fn failover_works_during_an_api_server_outage() {
    require_root();
    let mut outage = ApiOutage::from_env();
    let kube = Kubernetes::start().await;
    let fixture =
        MultiBroker::start(&kube, "outage", "replicas: 3, service: {type: NodePort}").await;
    // Connect through a node port, because a port-forward goes through the API server and would
    // break during the outage.
    let client = connect(&kube, &node_port(&kube, "outage").await).await;
    let leader = process_of(&fixture.leader(&client).await);
    let (pods, restarts) = (
        fixture.pod_uids().await,
        kube.operator_restart_count().await,
    );

    outage.begin();
    let kill = async {
        tokio::time::sleep(HALF_OUTAGE).await;
        kill_process(leader, Signal::KILL).unwrap();
    };
    let name = fixture.topic();
    let ((history, gap), ()) = tokio::join!(produce_for(&client, &name, 2 * HALF_OUTAGE), kill);
    outage.end();
    let outage_ended_at = Instant::now();
    kube.apply(NAMESPACE, &topic("after", "{clusterRef: {name: outage}}"))
        .await
        .unwrap();
    kube.await_ready::<Topic>(NAMESPACE, "after").await;
    kube.await_ready::<Cluster>(NAMESPACE, "outage").await;
    eprintln!(
        "longest gap in produce: {gap:.1?}; converged {:.1?} after the outage",
        outage_ended_at.elapsed()
    );

    expect_intact(&client, &name, &history).await;
    assert_eq!(fixture.pod_uids().await, pods, "a pod was replaced");
    assert_eq!(
        kube.operator_restart_count().await,
        restarts,
        "the operator process exited"
    );
    await_new_services_reachable(&kube).await;
    fixture.discard().await;
}

/// Produces records one at a time, round-robin over the partitions. Also returns the longest wait
/// for an acknowledgement.
async fn produce_for(client: &Client, topic: &str, time: Duration) -> (History, Duration) {
    let producer = client.producer(ProducerConfig::new()).unwrap();
    let (start, mut history, mut gap) = (Instant::now(), History::default(), Duration::ZERO);
    for number in (0..).take_while(|_| start.elapsed() < time) {
        let (value, sent) = (Bytes::from(format!("{number}")), Instant::now());
        let record = ProducerRecord::new(topic, value.clone()).partition(number % PARTITIONS);
        let stored = producer.send(record).await.unwrap().await.unwrap();
        gap = gap.max(sent.elapsed());
        history.record_acked(stored.partition, stored.offset.unwrap(), value);
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    assert!(gap < HALF_OUTAGE / 2, "produce stalled for {gap:?}");
    (history, gap)
}

/// Returns the process id of a pod's broker. While the API server is down, the pod cannot be
/// deleted, so the test kills the process directly.
fn process_of(pod: &str) -> Pid {
    std::fs::read_dir("/proc")
        .unwrap()
        .flatten()
        .find_map(|process| {
            let path = process.path();
            let is_broker = std::fs::read_to_string(path.join("cmdline"))
                .ok()?
                .split('\0')
                .next()?
                .ends_with("headwater-broker");
            let is_pods_broker = is_broker
                && std::fs::read_to_string(path.join("root/etc/hostname"))
                    .ok()?
                    .trim()
                    == pod;
            Pid::from_raw(process.file_name().to_str()?.parse().ok()?).filter(|_| is_pods_broker)
        })
        .expect("the pod runs on this machine")
}

/// Waits until pods can reach a newly created Service, which later tests depend on. DNS and the
/// nodes' proxies back off while the API server is down, and may learn of a new Service up to 90
/// seconds after it returns.
async fn await_new_services_reachable(kube: &Kubernetes) {
    let service = "{apiVersion: v1, kind: Service, metadata: {name: after-outage}, spec: \
                   {selector: {app.kubernetes.io/instance: outage}, ports: [{port: 7650}]}}";
    kube.apply(NAMESPACE, service).await.unwrap();
    let endpoint = format!("--endpoint=after-outage.{NAMESPACE}.svc:7650");
    let list_topics = ["headwater", "topic", "list", "--timeout=5s", &endpoint];
    let command = [
        &["exec", "--namespace", NAMESPACE, "outage-0", "--"],
        &list_topics[..],
    ]
    .concat();
    let is_reachable = async || kubectl(&command).succeeded().then_some(());
    kube.eventually("a pod reaches a new Service", is_reachable)
        .await;
    kube.delete::<Service>(NAMESPACE, "after-outage").await;
}

/// Returns the node address and port of a Cluster's Service.
async fn node_port(kube: &Kubernetes, cluster: &str) -> String {
    let service: Service = kube.get(NAMESPACE, cluster).await;
    let ports = service.spec.unwrap().ports.unwrap();
    let port = ports.iter().find(|port| port.port == 7650).unwrap();
    let nodes = kube
        .cluster_api::<Node>()
        .list(&ListParams::default())
        .await;
    let status = nodes.unwrap().items.swap_remove(0).status.unwrap();
    let addresses = status.addresses.unwrap();
    let address = addresses
        .iter()
        .find(|address| address.type_ == "InternalIP");
    format!("{}:{}", address.unwrap().address, port.node_port.unwrap())
}

/// Connects a client, with retries, because a node takes a moment to route a new Service.
async fn connect(kube: &Kubernetes, endpoint: &str) -> Client {
    let connect = async || Client::connect(ClientConfig::new(endpoint)).await.ok();
    kube.eventually("the broker is reachable through the node port", connect)
        .await
}
