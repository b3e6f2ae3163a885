//! Three brokers on separate nodes, under a load whose records are all read back.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use headwater_client::Client;
use headwater_client::types::{BrokerState, Partition};
use headwater_crds::{BrokerStatus, Cluster};
use headwater_e2e::Load;
use headwater_e2e::kubernetes::{
    HasConditions as _, Kubernetes, NAMESPACE, NodeFault, Nodes, PortForward, expect_intact,
    kubectl,
};
use headwater_wait::{Wait, observe};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};

use crate::multi_broker::{MultiBroker, PARTITIONS};

/// Longer than Kubernetes' default of 50 s for marking a silent node `NotReady`.
pub(super) const WAIT: Wait = Wait::seconds(90).every_ms(200);
/// A request through a tunnel to a failed node gets no response until the keepalive ends it.
pub(super) const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
pub(super) const COPIES: usize = 3;

/// A broker and its place, at the time when it was read.
#[derive(Clone, Debug)]
pub(super) struct Placed {
    pub(super) id: i32,
    pub(super) pod: String,
    pub(super) node: String,
    pub(super) claim: String,
    pub(super) claim_uid: String,
}

impl Placed {
    fn of(status: &BrokerStatus) -> Option<Placed> {
        Some(Placed {
            id: status.broker_id?,
            pod: status.pod.clone(),
            node: status.node.clone()?,
            claim: status.claim.clone()?,
            claim_uid: status.claim_uid.clone()?,
        })
    }
}

/// On drop, deletes the Cluster and restores the nodes, even after a failure.
pub(super) struct Fixture<'a> {
    pub(super) kube: &'a Kubernetes,
    pub(super) cluster: MultiBroker<'a>,
    pub(super) nodes: Nodes<'a>,
    pub(super) client: Client,
    load: Option<Load>,
    started_at: Instant,
    _forward: PortForward,
}

impl<'a> Fixture<'a> {
    /// `spec` holds the Cluster's fields other than replicas and storage.
    pub(super) async fn start(kube: &'a Kubernetes, name: &'static str, spec: &str) -> Fixture<'a> {
        Fixture::start_on(kube, kube.nodes().await, name, spec).await
    }

    /// Like `start`, with one broker on the node of the active operator.
    pub(super) async fn beside_operator(kube: &'a Kubernetes, name: &'static str) -> Fixture<'a> {
        let nodes = kube.nodes().await;
        let pool = nodes.spread_from(&operator_node(kube).await, COPIES);
        let selector = serde_json::to_string(&nodes.set_pool("first", &pool)).unwrap();
        let spec = format!("pod: {{nodeSelector: {selector}}}");
        Fixture::start_on(kube, nodes, name, &spec).await
    }

    async fn start_on(
        kube: &'a Kubernetes,
        nodes: Nodes<'a>,
        name: &'static str,
        spec: &str,
    ) -> Fixture<'a> {
        let cluster = MultiBroker::start(kube, name, &format!("replicas: {COPIES}, {spec}")).await;
        let forward = kube.forward(name).await;
        let client = forward.client().await;
        let fixture = Fixture {
            kube,
            load: Some(cluster.start_load(&client)),
            cluster,
            nodes,
            client,
            started_at: Instant::now(),
            _forward: forward,
        };
        let brokers = fixture.await_healthy(COPIES).await;
        let used: BTreeSet<_> = brokers.iter().map(|broker| &broker.node).collect();
        assert_eq!(used.len(), COPIES, "brokers share a node: {brokers:#?}");
        fixture
    }

    /// Prints a step with its time.
    pub(super) fn log(&self, step: &str) {
        let seconds = self.started_at.elapsed().as_secs_f64();
        eprintln!("{} {seconds:5.1} s: {step}", self.cluster.name);
    }

    pub(super) async fn brokers(&self) -> Vec<Placed> {
        let brokers = self.cluster.brokers().await;
        brokers.iter().filter_map(Placed::of).collect()
    }

    /// Returns the brokers that do not share their node with the active operator.
    pub(super) async fn brokers_apart_from_operator(&self) -> Vec<Placed> {
        let operator = operator_node(self.kube).await;
        let mut brokers = self.brokers().await;
        brokers.retain(|broker| broker.node != operator);
        brokers
    }

    /// Returns the broker on the active operator's node, and another.
    pub(super) async fn broker_beside_operator(&self) -> (Placed, Placed) {
        let operator = operator_node(self.kube).await;
        let mut brokers = self.brokers().await;
        brokers.sort_by_key(|broker| broker.node != operator);
        assert_eq!(brokers[0].node, operator);
        (brokers[0].clone(), brokers[1].clone())
    }

    /// Injects a fault into the broker's node, and returns as soon as the quorum has fenced it.
    pub(super) async fn fail(&self, victim: &Placed, fault: NodeFault) {
        let mut brokers = self.brokers().await.into_iter();
        let survivor = brokers.find(|it| it.node != victim.node).unwrap();
        let forward = self.kube.forward_to_pod(&survivor.pod).await;
        let admin = forward.client().await.admin();
        self.nodes.inject(&victim.node, fault);
        self.log(&format!(
            "node {} of {}: {fault:?}",
            victim.node, victim.pod
        ));
        let is_fenced = async || {
            let mut brokers = admin.brokers().await.ok()?.into_iter();
            brokers.find(|it| it.broker_id == victim.id && it.state() == BrokerState::Fenced)
        };
        WAIT.until("the broker is fenced", is_fenced).await;
        self.log(&format!("broker {} is fenced", victim.id));
    }

    pub(super) async fn partitions(&self) -> Result<Vec<Partition>, String> {
        let admin = self.client.admin();
        let topic = self.cluster.topic();
        let listed = tokio::time::timeout(REQUEST_TIMEOUT, admin.list_partitions(&topic)).await;
        let partitions = listed.map_err(|it| it.to_string())?;
        observe(partitions.map_err(|it| it.to_string())?, |partitions| {
            partitions.len() == PARTITIONS as usize
        })
    }

    /// Waits until each partition has all its copies in sync without this broker.
    pub(super) async fn await_copied_from(&self, broker: &Placed) {
        let check = async || {
            observe(self.partitions().await?, |partitions| {
                are_complete_without(partitions, broker)
            })
        };
        WAIT.until("other brokers have all copies", check).await;
        self.log(&format!("{} is no longer needed", broker.pod));
    }

    /// Waits until the load has added records to every partition.
    pub(super) async fn await_writes(&self) {
        let reported = async || {
            observe(self.partitions().await?, |partitions| {
                partitions.iter().all(|partition| !partition.unreported)
            })
        };
        let before = WAIT.until("each partition has a leader", reported).await;
        let check = async || {
            observe(reported().await?, |now| {
                let mut pairs = before.iter().zip(now);
                pairs.all(|(before, now)| now.high_watermark > before.high_watermark)
            })
        };
        WAIT.until("each partition gets records", check).await;
        self.log("writes succeed");
    }

    /// Waits until the message of the `Ready` condition contains `text`, and returns it.
    pub(super) async fn await_message(&self, text: &str) -> String {
        let check = async || {
            let cluster: Cluster = self.kube.get(NAMESPACE, self.cluster.name).await;
            let message = cluster.ready_condition().map(|it| it.message.clone());
            observe(message.unwrap_or_default(), |it| it.contains(text))
        };
        let message = WAIT
            .until(&format!("the status says '{text}'"), check)
            .await;
        self.log(&message);
        message
    }

    /// Waits until the status counts one broker as down.
    pub(super) async fn await_reported_down(&self, wait: Wait) {
        let check = async || {
            let cluster: Cluster = self.kube.get(NAMESPACE, self.cluster.name).await;
            let up = cluster.status.as_ref().map(|status| status.ready_replicas);
            observe((cluster.is_ready(), up), |it| {
                *it == (false, Some(COPIES as i32 - 1))
            })
        };
        wait.until("one broker is reported as down", check).await;
        self.log("one broker is reported as down");
    }

    /// Returns the UID of the broker's pod, unless the pod is stopping or gone.
    pub(super) async fn running_pod(&self, broker: &Placed) -> Option<String> {
        let pod: Pod = self.kube.find(NAMESPACE, &broker.pod).await?;
        pod.metadata
            .uid
            .filter(|_| pod.metadata.deletion_timestamp.is_none())
    }

    /// Whether the broker still has its claim, and nobody has requested its deletion.
    pub(super) async fn has_claim(&self, broker: &Placed) -> bool {
        let claim: Option<PersistentVolumeClaim> = self.kube.find(NAMESPACE, &broker.claim).await;
        claim.is_some_and(|it| {
            it.metadata.uid.as_ref() == Some(&broker.claim_uid)
                && it.metadata.deletion_timestamp.is_none()
        })
    }

    /// Waits until the Cluster is ready with `count` brokers, and the brokers confirm it. The
    /// status alone could predate a fault.
    pub(super) async fn await_healthy(&self, count: usize) -> Vec<Placed> {
        let is_healthy = async || {
            let cluster: Cluster = self.kube.get(NAMESPACE, self.cluster.name).await;
            let status = cluster.status.as_ref().filter(|_| cluster.is_ready())?;
            let placed: Vec<_> = status.brokers.iter().filter_map(Placed::of).collect();
            let admin = self.client.admin();
            let members = tokio::time::timeout(REQUEST_TIMEOUT, admin.brokers()).await;
            let members = members.ok()?.ok()?;
            let is_live = |broker: &Placed| {
                let mut members = members.iter();
                members.any(|it| it.broker_id == broker.id && it.state() == BrokerState::Live)
            };
            let partitions = self.partitions().await.ok()?;
            let is_healthy = (placed.len(), members.len()) == (count, count)
                && placed.iter().all(is_live)
                && partitions
                    .iter()
                    .all(|it| it.in_sync_replicas.len() == COPIES);
            is_healthy.then_some(placed)
        };
        let description = format!("{count} brokers are healthy");
        let brokers = self.kube.eventually(&description, is_healthy).await;
        self.log(&description);
        brokers
    }

    /// Asserts that writes succeed, that none has failed, and that each is stored exactly once.
    pub(super) async fn finish(mut self) {
        self.await_writes().await;
        let history = self.load.take().unwrap().finish().await;
        self.log(&format!("{} records acknowledged", history.acked_count()));
        assert!(history.acked_count() > 0 && history.unknown_count() == 0);
        expect_intact(&self.client, &self.cluster.topic(), &history).await;
    }
}

impl Drop for Fixture<'_> {
    fn drop(&mut self) {
        let name = self.cluster.name;
        if std::thread::panicking() {
            let of_cluster = format!("hwc/{name}");
            eprintln!(
                "{}",
                kubectl(&["get", "nodes,pods", "-A", "-owide"]).stdout()
            );
            eprintln!(
                "{}",
                kubectl(&["get", &of_cluster, "-n", NAMESPACE, "-oyaml"]).stdout()
            );
        }
        let delete = |what: &[&str]| {
            kubectl(&[&["delete", "-n", NAMESPACE, "--wait=false"], what].concat());
        };
        delete(&["hwt,hwc", name]);
        delete(&[
            "pvc",
            &format!("--selector=app.kubernetes.io/instance={name}"),
        ]);
    }
}

pub(super) async fn operator_node(kube: &Kubernetes) -> String {
    let pod = kube.active_operator().await;
    pod.spec.unwrap().node_name.unwrap()
}

fn are_complete_without(partitions: &[Partition], broker: &Placed) -> bool {
    partitions.iter().all(|partition| {
        !partition.replicas.contains(&broker.id) && partition.in_sync_replicas.len() >= COPIES
    })
}
