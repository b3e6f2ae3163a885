//! The ConsumerGroup resource.

use headwater_crds::{ConsumerGroup, LAG_OBJECTIVE_MET, Reason, Topic, condition};
use headwater_e2e::kubernetes::{
    HasConditions as _, Kubernetes, NAMESPACE, SHARED_CLUSTER, consumer_group, produce, topic,
};
use headwater_e2e::{Process, Program, headwater};
use serde_json::json;

use crate::multi_broker::{MultiBroker, PARTITIONS};

const NAME: &str = "billing";

async fn await_lag(kube: &Kubernetes, records: i64, is_met: &str) -> ConsumerGroup {
    let has_lag = |group: &ConsumerGroup| {
        let objective = condition(group.conditions(), LAG_OBJECTIVE_MET);
        group.is_ready()
            && group
                .status
                .as_ref()
                .is_some_and(|it| it.lag_records == Some(records))
            && objective.is_some_and(|it| it.status == is_met)
    };
    kube.await_condition(NAMESPACE, NAME, &format!("has a lag of {records}"), has_lag)
        .await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_reset_waits_for_the_members_runs_once_and_shows_in_the_lag() {
    let kube = Kubernetes::start_shared().await;
    kube.ensure_shared_cluster().await;
    let reference = format!("clusterRef: {{name: {SHARED_CLUSTER}}}");
    let manifests = topic(NAME, &format!("{{{reference}, partitions: 2}}"))
        + &consumer_group(
            NAME,
            &format!("{{{reference}, lagObjective: {{records: 10}}}}"),
        );
    kube.apply(NAMESPACE, &manifests).await.unwrap();
    kube.await_ready::<Topic>(NAMESPACE, NAME).await;
    let forward = kube.forward(SHARED_CLUSTER).await;
    produce(&forward.client().await, NAME, 2, 100).await;
    let consumer = || {
        let mut command = std::process::Command::new(Program::Cli.path());
        command.args([
            "consume",
            NAME,
            "--group",
            NAME,
            "--from",
            "begin",
            "--endpoint",
            &forward.endpoint(),
        ]);
        command.stdout(std::process::Stdio::null());
        command
    };
    let member = Process::start(&mut consumer()).unwrap();
    let status = await_lag(&kube, 0, "True").await.status.unwrap();
    assert_eq!(
        (status.member_count, status.members[0].partitions),
        (Some(1), 2)
    );

    let reset = json!({"to": "offset", "offset": 20, "deadline": "2999-01-01T00:00:00Z"});
    kube.patch::<ConsumerGroup>(NAMESPACE, NAME, json!({"spec": {"reset": reset}}))
        .await;
    kube.await_not_ready::<ConsumerGroup>(NAMESPACE, NAME, Reason::GroupNotEmpty)
        .await;
    drop(member);
    let applied = await_lag(&kube, 60, "False")
        .await
        .status
        .unwrap()
        .reset
        .unwrap();
    assert_eq!(applied.partitions, 2);

    assert!(consumer().args(["--max", "60"]).status().unwrap().success());
    let stricter = json!({"spec": {"lagObjective": {"records": 0}}});
    kube.patch::<ConsumerGroup>(NAMESPACE, NAME, stricter).await;
    assert_eq!(
        await_lag(&kube, 0, "True").await.status.unwrap().reset,
        Some(applied)
    );

    kube.delete::<ConsumerGroup>(NAMESPACE, NAME).await;
    assert_eq!(
        forward
            .client()
            .await
            .admin()
            .group_offsets(NAME)
            .await
            .unwrap()
            .len(),
        2
    );
    kube.delete::<Topic>(NAMESPACE, NAME).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn an_objective_in_time_covers_the_partitions_of_all_brokers() {
    let kube = Kubernetes::start().await;
    let fixture = MultiBroker::start(&kube, "lagging", "replicas: 3").await;
    let forward = kube.forward("lagging").await;
    produce(&forward.client().await, &fixture.topic(), PARTITIONS, 60).await;
    let spec = json!({
        "clusterRef": {"name": "lagging"},
        "lagObjective": {"time": "1h"},
        "reset": {"to": "earliest", "topics": ["lagging"], "deadline": "2999-01-01T00:00:00Z"},
    });
    let group = consumer_group(NAME, &spec.to_string());
    kube.apply(NAMESPACE, &group).await.unwrap();
    await_lag(&kube, 60, "True").await;
    kube.delete::<ConsumerGroup>(NAMESPACE, NAME).await;
    fixture.discard().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Kubernetes and `cargo xtask image`"]
async fn a_tenants_reset_reaches_the_group_that_exists() {
    let kube = Kubernetes::start_shared().await;
    kube.start_cluster("landlord", "{storage: {size: 1Gi}, topicNamespaces: ['*']}")
        .await;
    let forward = kube.forward("landlord").await;
    kube.with_namespace("tenant", async |shop: &str| {
        let mut spec = json!({"clusterRef": {"name": "landlord", "namespace": NAMESPACE}});
        kube.apply(shop, &topic("orders", &spec.to_string()))
            .await
            .unwrap();
        kube.await_ready::<Topic>(shop, "orders").await;
        let orders = format!("{shop}/orders");
        produce(&forward.client().await, &orders, 1, 10).await;
        let consume = |group: &str| {
            let arguments = [
                "consume", &orders, "--group", group, "--from", "begin", "--max", "10",
            ];
            let output = headwater(&forward.endpoint(), &arguments);
            assert!(output.status.success(), "{output:?}");
        };
        // Create the group of a Kafka client, with a `group.id` that a User's grant allows.
        consume(&format!("{NAMESPACE}/{shop}.{NAME}"));
        spec["reset"] =
            json!({"to": "earliest", "topics": ["orders"], "deadline": "2999-01-01T00:00:00Z"});
        kube.apply(shop, &consumer_group(NAME, &spec.to_string()))
            .await
            .unwrap();
        let group: ConsumerGroup = kube.await_ready(shop, NAME).await;
        assert_eq!(
            group.status.unwrap().reset.unwrap().offsets,
            [format!("{orders}/0 from 10 to 0")]
        );

        consume(&format!("{shop}/{NAME}"));
        kube.await_not_ready_with_message::<ConsumerGroup>(
            shop,
            NAME,
            Reason::InvalidSpec,
            "spec.kafkaGroupId",
        )
        .await;
    })
    .await;
    kube.discard_cluster("landlord").await;
}
