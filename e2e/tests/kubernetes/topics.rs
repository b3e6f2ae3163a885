//! Tests that a topic follows its Topic resource, through valid changes and user mistakes.

use headwater_client::Client;
use headwater_client::types::{Topic as ClusterTopic, TopicConfig};
use headwater_crds::{Reason, Topic};
use headwater_e2e::History;
use headwater_e2e::kubernetes::{
    Kubernetes, NAMESPACE, PortForward, SHARED_CLUSTER, cluster, expect_intact, produce, topic,
};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;

/// A Kubernetes cluster with the shared Cluster, and a client for it.
struct Fixture {
    kube: Kubernetes,
    client: Client,
    _forward: PortForward,
}

impl Fixture {
    async fn start() -> Fixture {
        let kube = Kubernetes::start_shared().await;
        kube.ensure_shared_cluster().await;
        let forward = kube.forward(SHARED_CLUSTER).await;
        let client = forward.client().await;
        Fixture {
            kube,
            client,
            _forward: forward,
        }
    }

    /// Applies a Topic of the shared Cluster with additional spec fields, and waits until it is
    /// ready.
    async fn apply_topic(&self, name: &str, extra_fields: &str) -> Topic {
        let yaml = topic(
            name,
            &format!("{{clusterRef: {{name: {SHARED_CLUSTER}}}, {extra_fields}}}"),
        );
        self.kube.apply(NAMESPACE, &yaml).await.unwrap();
        self.kube.await_ready(NAMESPACE, name).await
    }

    /// Gets the topic from the brokers.
    async fn get_topic(&self, name: &str) -> Option<ClusterTopic> {
        match self.client.admin().get_topic(&full_name(name)).await {
            Ok(topic) => Some(topic),
            Err(error) if error.reason() == "TOPIC_NOT_FOUND" => None,
            Err(error) => panic!("getting {name}: {error}"),
        }
    }

    async fn await_topic_deleted(&self, name: &str) {
        let gone = async || self.get_topic(name).await.is_none().then_some(());
        self.kube
            .eventually(&format!("topic {name} is deleted"), gone)
            .await;
    }

    async fn produce(&self, name: &str, partitions: u32) -> History {
        produce(&self.client, &full_name(name), partitions, 300).await
    }

    async fn expect_intact(&self, name: &str, history: &History) {
        expect_intact(&self.client, &full_name(name), history).await;
    }

    async fn delete(&self, name: &str) {
        self.kube.delete::<Topic>(NAMESPACE, name).await;
        self.kube.await_deleted::<Topic>(NAMESPACE, name).await;
    }

    /// Deletes the resource and the topic.
    async fn discard(&self, name: &str) {
        self.delete(name).await;
        self.client
            .admin()
            .delete_topic(&full_name(name), None)
            .await
            .unwrap();
    }

    async fn await_event(&self, name: &str, reason: &str) -> String {
        self.kube
            .await_event::<Topic>(NAMESPACE, name, reason)
            .await
    }
}

fn full_name(name: &str) -> String {
    format!("{NAMESPACE}/{name}")
}

fn id(topic: &Topic) -> String {
    topic.status.as_ref().unwrap().topic_id.clone().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_spec_change_updates_the_topic_and_keeps_its_records() {
    let fixture = Fixture::start().await;
    let first = fixture
        .apply_topic("altered", "partitions: 2, retention: {time: 1d}")
        .await;
    let settings = fixture.get_topic("altered").await.unwrap().config.unwrap();
    assert_eq!(settings.retention_ms, Some(86_400_000));
    let history = fixture.produce("altered", 2).await;

    let more = "partitions: 4, retention: {time: 36h, size: 1Gi}, compression: zstd, \
                maxMessageBytes: 2Mi, config: {segment_bytes: 64MiB, segment_time: 1h}";
    let second = fixture.apply_topic("altered", more).await;
    let found = fixture.get_topic("altered").await.unwrap();
    let settings = found.config.unwrap();
    assert_eq!(found.partitions, 4);
    assert_eq!(settings.retention_ms, Some(129_600_000));
    assert_eq!(settings.retention_bytes, Some(1 << 30));
    assert_eq!(settings.message_bytes_max, Some(2 << 20));
    assert_eq!(settings.segment_bytes, Some(64 << 20));
    assert_eq!(settings.segment_ms, Some(3_600_000));
    assert_eq!(id(&first), id(&second));
    let status = second.status.unwrap();
    let effective = status.effective.unwrap();
    assert_eq!(
        (status.partitions, status.in_sync_partitions),
        (Some(4), Some(4))
    );
    assert_eq!(effective.retention_time, "36h");
    assert_eq!(effective.compression, "zstd");
    let note = fixture.await_event("altered", "TopicChanged").await;
    assert!(note.contains("retention.time from 1d to 36h"), "{note}");
    fixture.expect_intact("altered", &history).await;

    // Omitted settings return to their defaults.
    fixture.apply_topic("altered", "partitions: 4").await;
    let settings = fixture.get_topic("altered").await.unwrap().config.unwrap();
    assert_eq!(settings, TopicConfig::default());
    let fewer = topic(
        "altered",
        &format!("{{clusterRef: {{name: {SHARED_CLUSTER}}}, partitions: 3}}"),
    );
    let rejection = fixture.kube.apply(NAMESPACE, &fewer).await.unwrap_err();
    assert!(
        rejection
            .message
            .contains("spec.partitions cannot be less than status.partitions"),
        "{rejection:?}"
    );
    fixture.discard("altered").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_topic_deleted_by_mistake_keeps_its_records_when_reapplied() {
    let fixture = Fixture::start().await;
    let first = fixture.apply_topic("mistaken", "partitions: 3").await;
    assert!(first.finalizers().is_empty(), "{:?}", first.finalizers());
    let history = fixture.produce("mistaken", 3).await;
    fixture.delete("mistaken").await;
    fixture.expect_intact("mistaken", &history).await;

    let second = fixture.apply_topic("mistaken", "partitions: 3").await;
    assert_eq!(id(&first), id(&second));
    fixture.expect_intact("mistaken", &history).await;
    fixture.discard("mistaken").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_topic_with_policy_delete_is_deleted_with_its_records() {
    let fixture = Fixture::start().await;
    let declared = fixture
        .apply_topic("dropped", "deletionPolicy: Delete")
        .await;
    assert_eq!(declared.finalizers(), [headwater_crds::TOPIC_FINALIZER]);
    fixture.produce("dropped", 1).await;
    fixture.delete("dropped").await;
    assert!(fixture.get_topic("dropped").await.is_none());
    fixture.await_event("dropped", "TopicDeleted").await;

    // The latest policy applies.
    fixture
        .apply_topic("dropped", "deletionPolicy: Delete")
        .await;
    let kept = fixture
        .apply_topic("dropped", "deletionPolicy: Retain")
        .await;
    assert!(kept.finalizers().is_empty(), "{:?}", kept.finalizers());
    fixture.delete("dropped").await;
    assert!(fixture.get_topic("dropped").await.is_some());
    fixture
        .client
        .admin()
        .delete_topic(&full_name("dropped"), None)
        .await
        .unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn drift_from_the_resource_is_repaired() {
    let fixture = Fixture::start().await;
    fixture
        .apply_topic("drifted", "retention: {time: 1d}")
        .await;
    let admin = fixture.client.admin();
    let mut changed = fixture.get_topic("drifted").await.unwrap();
    changed.config = Some(TopicConfig {
        retention_ms: Some(1_000),
        ..TopicConfig::default()
    });
    changed.revision = 0;
    admin
        .update_topic(changed, &["config.retention_ms"], false)
        .await
        .unwrap();
    let note = fixture.await_event("drifted", "DriftRepaired").await;
    assert!(note.contains("retention.time from 1s to 1d"), "{note}");
    let settings = fixture.get_topic("drifted").await.unwrap().config.unwrap();
    assert_eq!(settings.retention_ms, Some(86_400_000));

    // A topic that was deleted outside Kubernetes is recreated empty, with an event.
    let old = id(&fixture.kube.await_ready(NAMESPACE, "drifted").await);
    admin
        .delete_topic(&full_name("drifted"), None)
        .await
        .unwrap();
    let note = fixture.await_event("drifted", "TopicMadeAgain").await;
    assert!(note.contains(&old), "{note}");
    let has_new_id = |topic: &Topic| id(topic) != old;
    let topics = &fixture.kube;
    topics
        .await_condition(NAMESPACE, "drifted", "has another id", has_new_id)
        .await;
    fixture.discard("drifted").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_topic_that_exists_is_adopted_with_its_records() {
    let fixture = Fixture::start().await;
    let admin = fixture.client.admin();
    let existing = admin
        .create_topic(&full_name("adopted"), 3, TopicConfig::default(), false)
        .await
        .unwrap();
    let history = fixture.produce("adopted", 3).await;
    let declared = fixture
        .apply_topic("adopted", "partitions: 3, retention: {time: 2d}")
        .await;
    assert_eq!(id(&declared), existing.topic_id);
    fixture.await_event("adopted", "TopicAdopted").await;
    let settings = fixture.get_topic("adopted").await.unwrap().config.unwrap();
    assert_eq!(settings.retention_ms, Some(172_800_000));
    fixture.expect_intact("adopted", &history).await;

    // A topic with more partitions than its resource is left unchanged, and the resource reports
    // that.
    admin
        .create_topic(&full_name("larger"), 5, TopicConfig::default(), false)
        .await
        .unwrap();
    let smaller = topic(
        "larger",
        &format!("{{clusterRef: {{name: {SHARED_CLUSTER}}}, partitions: 2}}"),
    );
    fixture.kube.apply(NAMESPACE, &smaller).await.unwrap();
    let reason = Reason::PartitionsCannotShrink;
    let message = fixture
        .kube
        .await_not_ready::<Topic>(NAMESPACE, "larger", reason)
        .await;
    assert!(message.contains('5'), "{message}");
    fixture.apply_topic("larger", "partitions: 5").await;
    fixture.discard("adopted").await;
    fixture.discard("larger").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_cluster_accepts_topics_only_from_its_topic_namespaces() {
    let fixture = Fixture::start().await;
    let kube = &fixture.kube;
    let shared = |namespaces: &str| {
        let spec = format!("{{storage: {{size: 1Gi}}, topicNamespaces: [{namespaces}]}}");
        cluster(SHARED_CLUSTER, &spec)
    };
    kube.with_namespace("apart", async |other_namespace: &str| {
        let reference = format!("{{name: {SHARED_CLUSTER}, namespace: {NAMESPACE}}}");
        let remote_topic = topic("far", &format!("{{clusterRef: {reference}}}"));
        kube.apply(other_namespace, &remote_topic).await.unwrap();
        let reason = Reason::NamespaceNotAllowed;
        let message = kube
            .await_not_ready::<Topic>(other_namespace, "far", reason)
            .await;
        for part in [other_namespace, SHARED_CLUSTER, "spec.topicNamespaces"] {
            assert!(message.contains(part), "{message} lacks {part}");
        }
        let pod = kube.broker(SHARED_CLUSTER).await;

        kube.apply(
            NAMESPACE,
            &shared(&format!("{NAMESPACE}, {other_namespace}")),
        )
        .await
        .unwrap();
        let accepted: Topic = kube.await_ready(other_namespace, "far").await;
        let name = format!("{other_namespace}/far");
        assert_eq!(accepted.status.unwrap().topic_name, Some(name.clone()));
        let history = produce(&fixture.client, &name, 1, 100).await;

        // After the namespace is removed again, the resource is no longer reconciled and the topic
        // is kept.
        kube.apply(NAMESPACE, &shared("")).await.unwrap();
        kube.await_not_ready::<Topic>(other_namespace, "far", reason)
            .await;
        expect_intact(&fixture.client, &name, &history).await;
        kube.ensure_shared_cluster().await;
        assert_eq!(
            kube.broker(SHARED_CLUSTER).await.uid(),
            pod.uid(),
            "the broker was restarted"
        );
        fixture
            .client
            .admin()
            .delete_topic(&name, None)
            .await
            .unwrap();
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn the_older_of_two_resources_for_one_topic_wins() {
    let fixture = Fixture::start().await;
    let kube = &fixture.kube;
    let older = fixture
        .apply_topic("older", "topicName: contested, partitions: 2")
        .await;
    // Creation timestamps have a resolution of one second.
    let second = older.creation_timestamp().unwrap().0.as_second();
    let is_later = async || (second < Timestamp::now().as_second()).then_some(());
    kube.eventually("the next second", is_later).await;
    let spec = format!(
        "{{clusterRef: {{name: {SHARED_CLUSTER}}}, topicName: contested, partitions: 3, \
         deletionPolicy: Delete}}"
    );
    kube.apply(NAMESPACE, &topic("younger", &spec))
        .await
        .unwrap();
    let message = kube
        .await_not_ready::<Topic>(NAMESPACE, "younger", Reason::Conflict)
        .await;
    assert!(message.contains(&full_name("older")), "{message}");
    assert_eq!(fixture.get_topic("contested").await.unwrap().partitions, 2);

    // The younger resource does not own the topic, so deleting that resource does not delete the
    // topic.
    fixture.delete("younger").await;
    assert_eq!(
        fixture.get_topic("contested").await.unwrap().topic_id,
        id(&older)
    );

    // Once the younger resource names another topic, the conflict ends and that topic is created.
    kube.apply(NAMESPACE, &topic("younger", &spec))
        .await
        .unwrap();
    kube.await_not_ready::<Topic>(NAMESPACE, "younger", Reason::Conflict)
        .await;
    let renamed = spec.replace("contested", "uncontested");
    kube.apply(NAMESPACE, &topic("younger", &renamed))
        .await
        .unwrap();
    kube.await_ready::<Topic>(NAMESPACE, "younger").await;
    fixture.delete("younger").await;
    fixture.await_topic_deleted("uncontested").await;

    // When the older resource is deleted, the younger one adopts the same topic.
    kube.apply(NAMESPACE, &topic("younger", &spec))
        .await
        .unwrap();
    kube.await_not_ready::<Topic>(NAMESPACE, "younger", Reason::Conflict)
        .await;
    fixture.delete("older").await;
    let successor: Topic = kube.await_ready(NAMESPACE, "younger").await;
    assert_eq!(id(&successor), id(&older));
    fixture.delete("younger").await;
    fixture.await_topic_deleted("contested").await;
}
