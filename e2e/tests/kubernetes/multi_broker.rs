//! A fixture with a multi-broker Cluster and one Topic of the same name.

use std::time::{Duration, Instant};

use headwater_client::Client;
use headwater_crds::{BrokerStatus, Cluster, Topic};
use headwater_e2e::Load;
use headwater_e2e::kubernetes::{
    HasConditions as _, Kubernetes, NAMESPACE, cluster, expect_intact, kubectl, topic, uid,
};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use serde_json::{Value, json};

pub(crate) const PARTITIONS: u32 = 6;

pub(crate) struct MultiBroker<'a> {
    pub(crate) kube: &'a Kubernetes,
    pub(crate) name: &'static str,
}

impl<'a> MultiBroker<'a> {
    /// Applies both resources together, as if from one file. `spec` holds the Cluster's fields
    /// other than storage.
    pub(crate) async fn start(
        kube: &'a Kubernetes,
        name: &'static str,
        spec: &str,
    ) -> MultiBroker<'a> {
        let start = Instant::now();
        let both = cluster(name, &format!("{{storage: {{size: 1Gi}}, {spec}}}"))
            + &topic(
                name,
                &format!("{{clusterRef: {{name: {name}}}, partitions: {PARTITIONS}}}"),
            );
        kube.apply(NAMESPACE, &both).await.unwrap();
        kube.await_ready::<Topic>(NAMESPACE, name).await;
        kube.await_ready::<Cluster>(NAMESPACE, name).await;
        eprintln!("{name}: ready after {:.1?}", start.elapsed());
        MultiBroker { kube, name }
    }

    pub(crate) fn topic(&self) -> String {
        format!("{NAMESPACE}/{}", self.name)
    }

    pub(crate) fn start_load(&self, client: &Client) -> Load {
        Load::start_throttled(
            client,
            &self.topic(),
            PARTITIONS,
            1,
            Duration::from_millis(20),
        )
    }

    /// Stops a load, and asserts that no record failed and each is stored exactly once.
    pub(crate) async fn finish_load(&self, client: &Client, load: Load) {
        let history = load.finish().await;
        eprintln!(
            "{}: {} records acknowledged",
            self.name,
            history.acked_count()
        );
        assert!(history.acked_count() > 100 && history.unknown_count() == 0);
        expect_intact(client, &self.topic(), &history).await;
    }

    /// Patches the Cluster's spec.
    pub(crate) async fn patch(&self, spec: Value) {
        self.kube
            .patch::<Cluster>(NAMESPACE, self.name, json!({"spec": spec}))
            .await;
    }

    /// Patches the Cluster's spec and waits until it is ready.
    pub(crate) async fn patch_and_await_ready(&self, spec: Value) {
        let start = Instant::now();
        self.patch(spec.clone()).await;
        self.kube.await_ready::<Cluster>(NAMESPACE, self.name).await;
        eprintln!("{}: {spec} took {:.1?}", self.name, start.elapsed());
    }

    /// Patches the Topic's spec and waits until it is ready.
    pub(crate) async fn patch_topic_and_await_ready(&self, spec: Value) -> Topic {
        self.kube
            .patch::<Topic>(NAMESPACE, self.name, json!({"spec": spec}))
            .await;
        self.kube.await_ready(NAMESPACE, self.name).await
    }

    /// Scales, and checks that each broker holds replicas and that no claim is left over.
    pub(crate) async fn scale(&self, client: &Client, replicas: usize) {
        self.patch_and_await_ready(json!({"replicas": replicas}))
            .await;
        let brokers = client.admin().brokers().await.unwrap();
        assert!(
            brokers.len() == replicas && brokers.iter().all(|broker| broker.replicas > 0),
            "{brokers:#?}"
        );
        let claims = async || {
            (self
                .kube
                .list_for_cluster::<PersistentVolumeClaim>(self.name)
                .await
                .len()
                == replicas)
                .then_some(())
        };
        self.kube
            .eventually("there is one claim for each broker", claims)
            .await;
    }

    pub(crate) async fn pod_uids(&self) -> Vec<String> {
        let pods = self.kube.list_for_cluster::<Pod>(self.name).await;
        pods.iter().map(uid).collect()
    }

    pub(crate) async fn brokers(&self) -> Vec<BrokerStatus> {
        let cluster: Cluster = self.kube.get(NAMESPACE, self.name).await;
        cluster.status.unwrap().brokers
    }

    /// Returns the pod of the quorum leader, which also leads partitions.
    pub(crate) async fn leader(&self, client: &Client) -> String {
        let leader = client.admin().quorum().await.unwrap().leader;
        let mut brokers = self.brokers().await.into_iter();
        brokers
            .find(|broker| broker.broker_id == Some(leader))
            .unwrap()
            .pod
    }

    /// Deletes a claim and its pod, and waits for the new broker.
    pub(crate) async fn lose_volume(&self, ordinal: usize) {
        let lost = self.brokers().await.swap_remove(ordinal);
        self.kube
            .delete::<PersistentVolumeClaim>(NAMESPACE, lost.claim.as_ref().unwrap())
            .await;
        self.kube.delete::<Pod>(NAMESPACE, &lost.pod).await;
        self.await_replacement(&lost).await;
    }

    /// Kills the pods at once, after deleting their claims if `with_volumes` is set.
    pub(crate) fn kill(&self, ordinals: &[usize], with_volumes: bool) {
        let delete = |prefix: &str, flags: &[&str]| {
            let names: Vec<String> = ordinals
                .iter()
                .map(|it| format!("{prefix}{}-{it}", self.name))
                .collect();
            let names: Vec<&str> = names.iter().map(String::as_str).collect();
            kubectl(&[&["delete", "-n", NAMESPACE, "--wait=false"], flags, &names].concat())
                .expect_success();
        };
        if with_volumes {
            delete("pvc/data-", &[]);
        }
        delete("pod/", &["--force", "--grace-period=0"]);
    }

    pub(crate) async fn await_all_in_sync(&self) {
        let is_in_sync = |topic: &Topic| {
            let status = topic.status.as_ref().filter(|_| topic.is_ready());
            status.is_some_and(|it| it.in_sync_partitions == Some(PARTITIONS as i32))
        };
        self.kube
            .await_condition(NAMESPACE, self.name, "is in sync", is_in_sync)
            .await;
    }

    /// Waits until a broker with a new id has replaced `lost` and all replicas are in sync.
    pub(crate) async fn await_replacement(&self, lost: &BrokerStatus) {
        let start = Instant::now();
        let is_replaced = |cluster: &Cluster| {
            let mut brokers = cluster.status.iter().flat_map(|status| &status.brokers);
            cluster.is_ready()
                && brokers.any(|now| now.pod == lost.pod && now.broker_id > lost.broker_id)
        };
        self.kube
            .await_condition(NAMESPACE, self.name, "has a new broker", is_replaced)
            .await;
        eprintln!("{}: replaced after {:.1?}", lost.pod, start.elapsed());
    }

    pub(crate) async fn discard(self) {
        let topics = format!("--field-selector=spec.clusterRef.name={}", self.name);
        kubectl(&[
            "delete",
            "topics.headwater.dev",
            "-n",
            NAMESPACE,
            "--wait=false",
            &topics,
        ])
        .expect_success();
        self.kube.discard_cluster(self.name).await;
    }
}
