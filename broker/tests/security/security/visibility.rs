//! Lists, hints and errors show only what the caller may see.

use super::*;

const VIEWER: &str = "oidc:corp/viewer";

/// Starts brokers with the topics `hidden` and `t`, and the groups `a`, `g` and `z`, which have
/// offsets in both. The viewer may do everything with `t` and `z`.
async fn start(brokers: usize) -> (TestCluster, Login) {
    let mut cluster = TestCluster::authenticated(brokers, &[]).await;
    for topic in ["hidden", "t"] {
        cluster.create(topic).await;
        for group in ["a", "g", "z"] {
            cluster.commit(group, topic).await;
        }
    }
    cluster
        .change([
            allow(VIEWER, Action::All, Topic, "t"),
            allow(VIEWER, Action::All, Group, "z"),
        ])
        .await;
    let login = cluster.token("viewer");
    (cluster, login)
}

fn assert_shows_only_t(response: impl std::fmt::Debug) {
    let text = format!("{response:?}");
    assert!(text.contains("t\"") && !text.contains("hidden"), "{text}");
}

#[tokio::test]
async fn a_hint_names_only_visible_topics() {
    let (cluster, login) = start(1).await;
    cluster
        .change([allow(VIEWER, Action::Describe, Topic, "shop/")])
        .await;
    let mut topics = TopicServiceClient::new(cluster.grpc(0).await);
    for (name, is_hinted) in [("t", true), ("hidden", false)] {
        let request = message!(GetTopicRequest {
            name: format!("shop/{name}")
        });
        let status = topics.get_topic(login.request(request)).await.unwrap_err();
        assert_eq!(reason(&status), "TOPIC_NOT_FOUND");
        assert_eq!(
            format!("{status:?}").contains(&format!("default/{name}")),
            is_hinted,
            "{status:?}"
        );
    }
}

#[tokio::test]
async fn a_missing_name_gives_the_same_error_as_a_hidden_one() {
    let (mut cluster, login) = start(1).await;
    cluster.create("shop/hidden").await;
    cluster.commit("hidden", "t").await;
    let (channel, mut kafka) = (cluster.grpc(0).await, cluster.kafka(0, &login).await);
    let mut responses = Vec::new();
    for name in ["hidden", "absent"] {
        let (mut topics, mut groups) = (
            TopicServiceClient::new(channel.clone()),
            GroupServiceClient::new(channel.clone()),
        );
        let topic = topics
            .get_topic(login.request(message!(GetTopicRequest { name })))
            .await;
        let group = groups
            .get_group(login.request(message!(GetGroupRequest { group: name })))
            .await;
        let mut text = String::new();
        for status in [topic.unwrap_err(), group.unwrap_err()] {
            assert_eq!(reason(&status), "DENIED");
            text += status.message();
        }
        for topic in [name.to_owned(), format!("shop.{name}")] {
            let metadata = kafka.call(12, &kafka_metadata(&topic)).await;
            assert_eq!(kafka_errors(&metadata), TOPIC_AUTHORIZATION_FAILED);
            let produced = kafka.call(12, &kafka_produce(&topic, "x")).await;
            let fetched = kafka.call(12, &kafka_fetch(&topic, 0)).await;
            let created = kafka.call(7, &kafka_create(&topic, 1)).await;
            text += &format!("{metadata:?}{produced:?}{fetched:?}{created:?}");
        }
        let describe =
            kafka::DescribeGroupsRequest::default().with_groups(vec![kafka::GroupId(name.into())]);
        text += &format!("{:?}", kafka.call(5, &describe).await);
        responses.push(text.replace(name, "NAME"));
    }
    assert_eq!(responses[0], responses[1]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lists_pages_and_group_descriptions_are_filtered_on_every_broker() {
    let (cluster, login) = start(3).await;
    for broker in 0..3 {
        let channel = cluster.grpc(broker).await;
        let mut groups = GroupServiceClient::new(channel.clone());
        let page = groups
            .list_groups(login.request(message!(ListGroupsRequest { page_size: 1 })))
            .await;
        let page = page.unwrap().into_inner().groups;
        assert_eq!(page.iter().map(|it| &it.name).collect::<Vec<_>>(), ["z"]);
        let group = groups
            .get_group(login.request(message!(GetGroupRequest { group: "z" })))
            .await;
        assert_shows_only_t(group.unwrap());
        let offsets = groups
            .fetch_offsets(login.request(message!(FetchOffsetsRequest { group: "z" })))
            .await;
        assert_shows_only_t(offsets.unwrap());
        let mut topics = TopicServiceClient::new(channel.clone());
        let page = topics
            .list_topics(login.request(message!(ListTopicsRequest { page_size: 1 })))
            .await;
        assert_shows_only_t(page.unwrap());
        let mut client = ClusterServiceClient::new(channel);
        let counts = client
            .get_cluster(login.request(v1::GetClusterRequest {}))
            .await;
        assert_eq!(counts.unwrap().into_inner().topics, 1);

        let mut kafka = cluster.kafka(broker, &login).await;
        assert_eq!(kafka.topics().await.unwrap(), ["t"]);
        let groups = kafka
            .call(4, &kafka::ListGroupsRequest::default())
            .await
            .groups;
        assert_eq!(
            groups.iter().map(|it| &**it.group_id).collect::<Vec<_>>(),
            ["z"]
        );
        let offsets =
            kafka::OffsetFetchRequest::default().with_group_id(kafka::GroupId("z".into()));
        assert_shows_only_t(kafka.call(7, &offsets.with_topics(None)).await);
    }
}

#[tokio::test]
async fn a_kafka_topic_is_created_in_the_only_namespace_that_the_caller_may_use() {
    let mut cluster = TestCluster::authenticated(1, &[]).await;
    cluster
        .change([allow(VIEWER, Action::All, Topic, "shop/")])
        .await;
    let mut kafka = cluster.kafka(0, &cluster.token("viewer")).await;
    assert_eq!(
        kafka_errors(&kafka.call(7, &kafka_create("shop.new", 1)).await),
        ""
    );
    assert_eq!(
        kafka_errors(&kafka.call(12, &kafka_produce("shop.new", "x")).await),
        ""
    );
    assert_eq!(cluster.brokers[0].values("shop/new", 0).await, ["x"]);
}

#[tokio::test]
async fn a_pattern_assigns_only_visible_topics() {
    let (cluster, login) = start(1).await;
    let open = message!(ConsumeOpen {
        group: "z",
        pattern: ".*",
        start: earliest()
    });
    let open = message!(ConsumeRequest {
        message: v1::consume_request::Message::Open(open)
    });
    let requests =
        futures::StreamExt::chain(futures::stream::iter([open]), futures::stream::pending());
    let mut consumer = ConsumerServiceClient::new(cluster.grpc(0).await);
    let mut responses = consumer
        .consume(login.request(requests))
        .await
        .unwrap()
        .into_inner();
    let mut received = String::new();
    while !received.contains("first") {
        received += &format!("{:?}", responses.message().await.unwrap().unwrap());
    }
    assert!(!received.contains("hidden"), "{received}");

    // An unrelated change does not end the member.
    cluster
        .change([allow("other", Action::Read, Topic, "t")])
        .await;
    let request = message!(ProduceRequest {
        topic: "t",
        records: [record("second")]
    });
    cluster.brokers[0]
        .producer
        .clone()
        .produce(request)
        .await
        .unwrap();
    while !received.contains("second") {
        received += &format!("{:?}", responses.message().await.unwrap().unwrap());
    }
    assert!(!received.contains("hidden"), "{received}");
}

#[tokio::test]
async fn a_member_reads_a_topic_that_it_may_read_but_not_describe() {
    let (cluster, login) = start(1).await;
    cluster
        .change([deny(VIEWER, Action::Describe, Topic, "t")])
        .await;
    let channel = cluster.grpc(0).await;
    let open = message!(ConsumeOpen {
        group: "z",
        topics: ["t".to_owned()]
    });
    let open = message!(ConsumeRequest {
        message: v1::consume_request::Message::Open(open)
    });
    let requests =
        futures::StreamExt::chain(futures::stream::iter([open]), futures::stream::pending());
    let mut consumer = ConsumerServiceClient::new(channel.clone());
    let responses = consumer.consume(login.request(requests)).await;
    let mut responses = responses.unwrap().into_inner();
    let mut received = String::new();
    while !received.contains("first") {
        received += &format!("{:?}", responses.message().await.unwrap().unwrap());
    }

    let request = login.request(message!(FetchOffsetsRequest { group: "z" }));
    let offsets = GroupServiceClient::new(channel)
        .fetch_offsets(request)
        .await;
    assert_eq!(offsets.unwrap().into_inner().offsets, []);
}

#[tokio::test]
async fn a_commit_for_a_denied_group_reveals_nothing_about_its_topics() {
    use kafka::offset_commit_request::OffsetCommitRequestTopic;
    let (cluster, login) = start(1).await;
    let topics = ["t", "hidden", "absent"].map(|name| {
        OffsetCommitRequestTopic::default()
            .with_name(topic_name(name))
            .with_partitions(vec![Default::default()])
    });
    let request = kafka::OffsetCommitRequest::default()
        .with_group_id(kafka::GroupId("g".into()))
        .with_topics(topics.into());
    let response = cluster.kafka(0, &login).await.call(8, &request).await;
    assert_eq!(kafka_errors(&response), GROUP_AUTHORIZATION_FAILED);
}

#[tokio::test]
async fn a_topic_id_needs_the_same_permissions_as_the_name() {
    const TOPIC_DENIED: i16 = 29;
    const UNKNOWN_TOPIC_ID: i16 = 100;
    let (cluster, login) = start(1).await;
    let image = cluster.brokers[0].broker.facade().image();
    let id_of = |name| {
        image
            .topic(&headwater_core::names::TopicName::parse(name, "default").unwrap())
            .unwrap()
            .id
            .0
    };
    let mut client = cluster.kafka(0, &login).await;
    for (id, code) in [
        (id_of("t"), 0),
        (id_of("hidden"), TOPIC_DENIED),
        (image.groups_topic().unwrap().0, UNKNOWN_TOPIC_ID),
    ] {
        let results = crate::kafka::use_topic_id(&mut client, id).await;
        assert_eq!(results.error_codes, [code; 2]);
        let codes = crate::kafka::use_topic_id_for_offsets(&mut client, id).await;
        assert_eq!(codes, [code; 2]);
    }
}

#[tokio::test]
async fn a_mirror_reads_only_the_groups_that_its_login_may_describe() {
    let (cluster, _) = start(1).await;
    let mut groups = GroupServiceClient::new(cluster.brokers[0].channel.clone());
    for namespace in ["bank", "shop"] {
        let request = v1::CommitOffsetsRequest {
            namespace: namespace.to_owned(),
            ..commit_request("z", "default/t")
        };
        groups.commit_offsets(request).await.unwrap();
    }
    cluster
        .change([allow("cert:standby", Action::Describe, Group, "shop/z")])
        .await;
    let address = cluster.brokers[0].broker.kafka_address().unwrap();
    let mut client = crate::kafka::Client::new(cluster.files.tls(address, Some("standby")).await);
    client.client_id = Some("headwater-mirror.qualified-group-ids".into());
    client.call(0, &kafka::ApiVersionsRequest::default()).await;
    let listed = client
        .call(4, &kafka::ListGroupsRequest::default())
        .await
        .groups;
    assert_eq!(
        Vec::from_iter(listed.iter().map(|it| &**it.group_id)),
        ["shop/z"]
    );
    let denied = i16::from(headwater_kafka::ErrorCode::GroupAuthorizationFailed);
    for (id, code) in [
        ("shop/z", 0),
        ("/shop/z", denied),
        ("bank/z", denied),
        ("z", denied),
    ] {
        let request = kafka::OffsetFetchRequest::default().with_group_id(kafka::GroupId(id.into()));
        assert_eq!(client.call(7, &request).await.error_code, code, "{id}");
    }
}

#[tokio::test]
async fn only_a_caller_that_may_describe_the_cluster_sees_node_names() {
    let (mut cluster, viewer) = start(1).await;
    let mut client = ClusterServiceClient::new(cluster.grpc(0).await);
    let listed = client.list_brokers(viewer.request(v1::ListBrokersRequest {}));
    let listed = listed.await.unwrap().into_inner();
    assert_eq!(listed.brokers.len(), 1);
    assert_eq!(listed.names, []);

    let admin = &mut cluster.brokers[0].cluster;
    let listed = admin.list_brokers(v1::ListBrokersRequest {}).await.unwrap();
    assert_eq!(listed.into_inner().names.len(), 1);
}
