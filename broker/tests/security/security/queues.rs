//! Tests the queue permissions that involve more than one topic or user.

use headwater_api_tests::queues::{
    acknowledge_request, dead_letters_in, declare_request, receive_requests,
};
use kafka::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use v1::DeliveryOutcome::{Accept, Reject};
use v1::queue_service_client::QueueServiceClient;

use super::*;

const BOB: &str = "oidc:corp/bob";

/// Returns a cluster with the queue `q` on the topic `t`, which has one record. Bob administers the group.
async fn start(settings: v1::QueueSettings) -> (TestCluster, QueueServiceClient<Channel>, Login) {
    let mut cluster = TestCluster::authenticated(1, &[]).await;
    cluster.create("t").await;
    cluster.brokers[0]
        .declare("q", &["t"], settings)
        .await
        .unwrap();
    cluster.change([allow(BOB, Action::All, Group, "q")]).await;
    let queues = QueueServiceClient::new(cluster.grpc(0).await);
    let bob = cluster.token("bob");
    (cluster, queues, bob)
}

/// For each permission in `needs`, checks that the call is denied for lack of it, and then grants
/// it.
async fn grant_as_needed(
    cluster: &TestCluster,
    needs: &[(Action, &str)],
    mut call: impl AsyncFnMut() -> String,
) {
    // Take a snapshot of the settings themselves. The image's revision cannot show whether they
    // have changed, because a partition's first append also raises it.
    let settings = || {
        let image = cluster.brokers[0].broker.image();
        let topics = image.topics().map(|it| (it.id, it.revision));
        let groups = image
            .configured_groups()
            .map(|it| (it.clone(), image.group_settings(it)));
        (Vec::from_iter(topics), Vec::from_iter(groups))
    };
    for &(action, topic) in needs {
        let before = settings();
        let error = call().await;
        // Errors for Kafka clients do not name the topic, so compare without the name.
        let error = error.replace(&format!("topic default/{topic}"), "this topic");
        assert!(
            error.contains(&format!("no {} permission on this topic", action.name())),
            "{action:?}: {error}"
        );
        assert_eq!(settings(), before);
        cluster.change([allow(BOB, action, Topic, topic)]).await;
    }
    assert_eq!(call().await, "");
}

fn error_message<T>(result: Result<T, Status>) -> String {
    result
        .err()
        .map_or_else(String::new, |it| it.message().to_owned())
}

#[tokio::test]
async fn a_declaration_prepares_the_dead_letter_topic_with_the_callers_permissions() {
    let (mut cluster, mut queues, bob) = start(dead_letters_in("")).await;
    let described = queues
        .get_queue(bob.request(message!(GetQueueRequest { queue: "q" })))
        .await;
    let queue = described.unwrap().into_inner().queue.unwrap();
    assert_eq!((queue.topics.len(), queue.partitions.len()), (0, 0));
    cluster.create("old").await;
    for needs in [
        &[
            (Action::Write, "new"),
            (Action::Read, "t"),
            (Action::Create, "new"),
        ][..],
        &[(Action::Write, "old"), (Action::AlterConfigs, "old")],
    ] {
        let request = declare_request("q", &[], dead_letters_in(needs[0].1));
        grant_as_needed(&cluster, needs, async || {
            error_message(queues.declare_queue(bob.request(request.clone())).await)
        })
        .await;
    }
}

#[tokio::test]
async fn kafkas_group_settings_need_the_same_permissions_for_dead_letters() {
    let (cluster, _, bob) = start(message!(QueueSettings {
        copy_records: false
    }))
    .await;
    let mut client = cluster.kafka(0, &bob).await;
    let mut set = async |name: &str, value: &'static str| {
        let config = AlterableConfig::default()
            .with_name(format!("errors.deadletterqueue.{name}").into())
            .with_value(Some(value.into()));
        let group = AlterConfigsResource::default()
            .with_resource_type(32)
            .with_resource_name("q".into())
            .with_configs(vec![config]);
        let request = kafka::IncrementalAlterConfigsRequest::default().with_resources(vec![group]);
        let result = client.call(1, &request).await.responses.remove(0);
        result.error_message.unwrap_or_default().to_string()
    };
    let needs = [(Action::Write, "q.dlq"), (Action::Read, "t")];
    grant_as_needed(&cluster, &needs, async || {
        set("copy.record.enable", "true").await
    })
    .await;
    grant_as_needed(&cluster, &[(Action::Write, "missing")], async || {
        set("topic.name", "missing").await
    })
    .await;
    cluster
        .change([allow(BOB, Action::Write, Topic, "t")])
        .await;
    assert!(set("topic.name", "t").await.contains("the queue reads"));
}

#[tokio::test]
async fn a_redrive_reads_and_writes_with_the_callers_permissions_and_is_audited() {
    let (mut cluster, mut queues, bob) = start(message!(QueueSettings {
        copy_records: false
    }))
    .await;
    cluster.brokers[0].process("q", 1, Reject).await;
    cluster.brokers[0].await_backlog("q", 0).await;
    let needs = [
        (Action::Read, "q.dlq"),
        (Action::Write, "t"),
        (Action::Read, "t"),
    ];
    grant_as_needed(&cluster, &needs, async || {
        error_message(
            queues
                .redrive(bob.request(message!(RedriveRequest { queue: "q" })))
                .await,
        )
    })
    .await;
    assert_eq!(cluster.brokers[0].values("t", 0).await, ["first"; 2]);
    queues
        .delete_queue(bob.request(message!(DeleteQueueRequest { queue: "q" })))
        .await
        .unwrap();
    for (principal, change) in [
        ("cert:admin", "DeclareQueue default/q"),
        (BOB, "Redrive default/q: 1"),
        (BOB, "DeleteQueue default/q"),
    ] {
        WAIT.until(change, async || {
            let log = std::fs::read_to_string(cluster.files.path("audit.log")).unwrap();
            observe(log, |log| {
                log.lines()
                    .any(|it| it.contains(principal) && it.contains(change))
            })
        })
        .await;
    }
}

#[tokio::test]
async fn a_receipt_is_valid_only_for_its_user() {
    let (cluster, mut queues, bob) = start(Default::default()).await;
    let deliveries = cluster.brokers[0].pull("q", 1).await;
    let request = || bob.request(acknowledge_request("q", &deliveries, Accept));
    assert_eq!(grpc_errors(queues.acknowledge(request()).await), "DENIED");
    cluster.change([allow(BOB, Action::Read, Topic, "t")]).await;
    assert_eq!(
        grpc_errors(queues.acknowledge(request()).await),
        "RECORD_NOT_LOCKED"
    );
    assert!(
        cluster.brokers[0]
            .acknowledge("q", &deliveries, Accept)
            .await
            .is_empty()
    );
}

#[tokio::test]
async fn the_end_of_a_login_ends_a_stream_but_not_its_locks() {
    let (mut cluster, mut queues, _) = start(Default::default()).await;
    cluster
        .change(
            allow_all("alice")
                .into_iter()
                .chain([set_password("alice", "first")]),
        )
        .await;
    let old = Login::Plain("alice", "first");
    let new = Login::Plain("alice", "second");
    let (_sender, requests) = receive_requests("q", 5);
    let mut stream = queues
        .receive(old.request(requests))
        .await
        .unwrap()
        .into_inner();
    stream.message().await.unwrap();
    let deliveries = stream.message().await.unwrap().unwrap().deliveries;
    cluster.change([set_password("alice", "second")]).await;
    assert_eq!(grpc_errors(stream.message().await), "SESSION_ENDED");
    let accepted = queues
        .acknowledge(new.request(acknowledge_request("q", &deliveries, Accept)))
        .await;
    assert_eq!(grpc_errors(accepted), "");

    let (_sender, requests) = receive_requests("q", 5);
    let mut stream = queues
        .receive(new.request(requests))
        .await
        .unwrap()
        .into_inner();
    stream.message().await.unwrap();
    cluster
        .change([deny("alice", Action::Read, Topic, "t")])
        .await;
    cluster.brokers[0].produce("t", 0, &["withheld"]).await;
    assert_eq!(grpc_errors(stream.message().await), "DENIED");
}
