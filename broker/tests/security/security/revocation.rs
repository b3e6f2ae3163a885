//! A revoked user loses its open streams and connections on every broker.

use futures::FutureExt as _;
use headwater_api_tests::groups;
use headwater_broker_service::facade::Credential;
use headwater_broker_service::runtime::auth::{ClientInfo, Resource};
use headwater_core::reason::Reason;
use prost::Message as _;

use super::*;

const ALICE: Login = Login::Plain("alice", "first password");

/// One broker's idle streams and connections.
struct Streams {
    produce: ProduceStream,
    subscribe: tonic::Streaming<v1::SubscribeResponse>,
    consume: ConsumeStream,
    watch: tonic::Streaming<v1::WatchMetadataResponse>,
    kafka: Kafka,
}

async fn start(brokers: usize) -> TestCluster {
    let mut cluster = TestCluster::authenticated(brokers, &[]).await;
    cluster.create("t").await;
    cluster.commit("other", "t").await;
    cluster
        .change([
            set_password("alice", "first password"),
            allow("alice", Action::All, Topic, "t"),
            allow("alice", Action::Read, Group, ""),
        ])
        .await;
    cluster
}

async fn open_streams(cluster: &TestCluster, login: &Login) -> Vec<Streams> {
    let open = async |broker: usize| {
        let group = format!("group-{broker}");
        cluster.commit(&group, "t").await;
        let channel = cluster.grpc(broker).await;
        let produce = WAIT.until("the leader accepts a record", async || {
            let mut stream = ProduceStream::open(&channel, login, "t").await.unwrap();
            observe(stream.produce(0, "before").await, String::is_empty).map(|_| stream)
        });
        let produce = produce.await;
        let join = async || {
            let stream = ConsumeStream::open(&channel, login, &group, "t").await;
            stream.map_err(|status| status.to_string())
        };
        let consume = WAIT.until("the coordinator accepts the member", join).await;
        let mut consumer = ConsumerServiceClient::new(channel.clone());
        let subscribe = consumer
            .subscribe(login.request(subscribe_request("t")))
            .await;
        let request = login.request(message!(WatchMetadataRequest {
            topics: ["t".to_owned()]
        }));
        let watch = ClusterServiceClient::new(channel.clone())
            .watch_metadata(request)
            .await;
        let mut streams = Streams {
            produce,
            subscribe: subscribe.unwrap().into_inner(),
            consume,
            watch: watch.unwrap().into_inner(),
            kafka: cluster.kafka(broker, login).await,
        };
        assert_eq!(grpc_errors(streams.subscribe.message().await), "");
        assert_eq!(grpc_errors(streams.watch.message().await), "");
        assert_eq!(streams.kafka.topics().await.unwrap(), ["t"]);
        streams
    };
    join_all((0..cluster.brokers.len()).map(open)).await
}

/// Returns the first error of a stream, or "open" if it never has one.
async fn error_of<R: std::fmt::Debug>(stream: &mut tonic::Streaming<R>) -> String {
    let error = timeout(HANG_TIMEOUT, first_error(stream)).await;
    error.unwrap_or_else(|_| "open".to_owned())
}

async fn check_session_ends(cluster: TestCluster, login: Login, revocation: SecurityChange) {
    let streams = open_streams(&cluster, &login).await;
    cluster.change([revocation]).await;
    for (broker, mut streams) in streams.into_iter().enumerate() {
        let errors = [
            error_of(&mut streams.produce.responses).await,
            error_of(&mut streams.subscribe).await,
            error_of(&mut streams.consume.responses).await,
            error_of(&mut streams.watch).await,
        ];
        assert_eq!(errors, ["SESSION_ENDED"; 4]);
        timeout(HANG_TIMEOUT, closed(&mut streams.kafka.stream))
            .await
            .unwrap();
        assert_eq!(
            login.principal(&cluster.grpc(broker).await).await,
            "LOGIN_FAILED"
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deleting_a_user_ends_its_sessions() {
    check_session_ends(
        start(3).await,
        ALICE,
        change("alice", PrincipalChange::Delete),
    )
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn changing_a_password_ends_its_sessions() {
    check_session_ends(
        start(3).await,
        ALICE,
        set_password("alice", "second password"),
    )
    .await;
}

#[tokio::test]
async fn a_deletion_between_the_checks_of_session_and_permission_ends_the_session() {
    let cluster = start(1).await;
    let broker = cluster.brokers[0].broker.facade();
    let client = ClientInfo {
        address: Some(([127, 0, 0, 1], 1).into()),
        protocol: "grpc",
        status: Default::default(),
    };
    let credential = Credential::Password {
        user: "alice",
        password: b"first password",
    };
    let identity = broker.authenticate(&client, credential).await.unwrap();
    let alice = broker.start_session(identity, client);
    let read = |topic| {
        let topic = broker.topic_name("topic", topic).unwrap();
        broker
            .authorize(&alice, Action::Read, Resource::Topic(&topic))
            .map_err(|it| it.reason())
    };
    assert_eq!([read("t"), read("u")], [Ok(()), Err(Reason::Denied)]);

    cluster
        .change([change("alice", PrincipalChange::Delete)])
        .await;
    assert_eq!(read("t"), Err(Reason::SessionEnded));
}

#[tokio::test]
async fn deleting_an_issuer_ends_the_sessions_of_its_tokens() {
    let cluster = start(1).await;
    cluster.change(allow_all("oidc:corp/bob")).await;
    let login = cluster.token("bob");
    check_session_ends(cluster, login, SecurityChange::DeleteIssuer("corp".into())).await;
}

#[tokio::test]
async fn a_new_rule_gives_a_pattern_consumer_the_topic() {
    use v1::consume_response::Message;

    let mut cluster = start(1).await;
    cluster.create("u").await;
    let open = v1::ConsumeOpen {
        pattern: ".*".to_owned(),
        ..groups::open("g", &[])
    };
    let message = Some(v1::consume_request::Message::Open(open));
    let requests = tokio_stream::once(v1::ConsumeRequest { message });
    let requests = futures::StreamExt::chain(requests, futures::stream::pending());
    let mut consumer = ConsumerServiceClient::new(cluster.grpc(0).await);
    let mut responses = consumer
        .consume(ALICE.request(requests))
        .await
        .unwrap()
        .into_inner();
    let mut next_assignment = async || loop {
        let response = tokio::time::timeout(Duration::from_secs(60), responses.message()).await;
        if let Some(Message::Assignment(it)) = response.unwrap().unwrap().unwrap().message
            && !it.partitions.is_empty()
        {
            return it
                .partitions
                .into_iter()
                .map(|it| it.topic)
                .collect::<Vec<_>>();
        }
    };
    assert_eq!(next_assignment().await, ["default/t"]);
    cluster
        .change([allow("alice", Action::Read, Topic, "u")])
        .await;
    assert_eq!(next_assignment().await, ["default/t", "default/u"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn removing_a_topic_rule_ends_the_access_of_open_streams() {
    let cluster = start(3).await;
    let streams = open_streams(&cluster, &ALICE).await;
    cluster
        .change([change(
            "alice",
            PrincipalChange::RemoveRule(rule(Action::All, Topic, "t")),
        )])
        .await;
    for mut streams in streams {
        let errors = [
            streams.produce.produce(1, "after").await,
            error_of(&mut streams.subscribe).await,
            error_of(&mut streams.consume.responses).await,
            error_of(&mut streams.watch).await,
        ];
        assert_eq!(errors, ["DENIED"; 4]);
        let produced = streams.kafka.call(12, &kafka_produce("t", "after")).await;
        assert_eq!(kafka_errors(&produced), TOPIC_AUTHORIZATION_FAILED);
        let fetched = streams.kafka.call(12, &kafka_fetch("t", 0)).await;
        assert_eq!(kafka_errors(&fetched), TOPIC_AUTHORIZATION_FAILED);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn removing_a_group_rule_ends_its_members() {
    let cluster = start(3).await;
    let streams = open_streams(&cluster, &ALICE).await;
    cluster
        .change([change(
            "alice",
            PrincipalChange::RemoveRule(rule(Action::Read, Group, "")),
        )])
        .await;
    for mut streams in streams {
        assert_eq!(error_of(&mut streams.consume.responses).await, "DENIED");
        assert_eq!(streams.produce.produce(1, "after").await, "");
    }
}

#[tokio::test]
async fn a_waiting_fetch_gets_no_records_that_arrive_after_the_revocation() {
    for (revocation, expected) in [
        (set_password("alice", "second password"), "SESSION_ENDED"),
        (deny("alice", Action::Read, Topic, "t"), "DENIED"),
    ] {
        let mut cluster = start(1).await;
        let channel = cluster.grpc(0).await;
        let mut consumer = ConsumerServiceClient::new(channel.clone());
        let request = v1::FetchRequest {
            max_wait_ms: 30_000,
            min_bytes: 1,
            ..fetch_request("t", offset(1))
        };
        let mut fetch = consumer.fetch(ALICE.request(request)).boxed();
        // The calls of a connection log in one after the other.
        tokio::select! {
            biased;
            fetched = &mut fetch => panic!("{fetched:?}"),
            principal = ALICE.principal(&channel) => assert_eq!(principal, "alice"),
        }
        cluster.change([revocation]).await;
        cluster.brokers[0].produce("t", 0, &["after"]).await;
        assert_eq!(grpc_errors(fetch.await), expected);
    }
}

#[tokio::test]
async fn a_call_whose_message_arrives_after_the_revocation_fails() {
    use tower::ServiceExt as _;
    let cluster = start(1).await;
    let channel = cluster.grpc(0).await;
    let (sender, message) = tokio::sync::oneshot::channel::<Bytes>();
    let frames = message
        .map(|it| it.map(http_body::Frame::data))
        .into_stream();
    let request = http::Request::post("/headwater.v1.TopicService/DeleteTopic")
        .header("content-type", "application/grpc")
        .header("authorization", ALICE.header().unwrap())
        .body(tonic::body::Body::new(http_body_util::StreamBody::new(
            frames,
        )));
    let mut call = channel.clone().oneshot(request.unwrap()).boxed();
    tokio::select! {
        biased;
        response = &mut call => panic!("{response:?}"),
        principal = ALICE.principal(&channel) => assert_eq!(principal, "alice"),
    }
    cluster
        .change([set_password("alice", "second password")])
        .await;
    let message = message!(DeleteTopicRequest { name: "t" }).encode_to_vec();
    sender
        .send(
            [&[0, 0, 0, 0, message.len() as u8], &*message]
                .concat()
                .into(),
        )
        .unwrap();
    let status = Status::from_header_map(call.await.unwrap().headers());
    assert_eq!(
        status.map(|it| reason(&it)).as_deref(),
        Some("SESSION_ENDED")
    );
    assert!(cluster.leader("t").is_some());
}

#[tokio::test]
async fn a_subscription_with_a_backlog_ends_without_delivering_it() {
    const RECORDS: usize = 200;
    let mut cluster = start(1).await;
    let value = "x".repeat(50_000);
    for _ in 0..RECORDS {
        cluster.brokers[0].produce("t", 0, &[&value]).await;
    }
    let request = v1::SubscribeRequest {
        max_bytes: 1,
        encoding: v1::Encoding::Batches.into(),
        until_latest: true,
        ..subscribe_request("t")
    };
    let mut consumer = ConsumerServiceClient::new(cluster.grpc(0).await);
    let mut stream = consumer
        .subscribe(ALICE.request(request))
        .await
        .unwrap()
        .into_inner();
    stream.message().await.unwrap();
    cluster
        .change([set_password("alice", "second password")])
        .await;
    let status = loop {
        match stream.message().await {
            Ok(message) => assert!(message.is_some(), "the whole backlog was delivered"),
            Err(status) => break status,
        }
    };
    assert_eq!(reason(&status), "SESSION_ENDED");
}
