//! Every operation of both protocols calls the authoriser.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use headwater_broker::runtime::auth::{Action, Authorizer, Principal, Resource};
use headwater_proto::v1::group_service_client::GroupServiceClient;
use kafka_protocol::messages as kafka;
use parking_lot::Mutex;
use prost::Message as _;

use super::kafka::{Client, metadata, produce, topic_name};
use super::*;

/// Denies everything on the resources whose names start with one of these prefixes.
#[derive(Clone, Default)]
struct DenyPrefixes(Arc<Mutex<Vec<&'static str>>>);

impl Authorizer for DenyPrefixes {
    fn allows(&self, _: &Principal, _: Action, resource: Resource<'_>) -> bool {
        let resource = resource.to_string();
        !self.0.lock().iter().any(|name| resource.starts_with(name))
    }
}

/// Starts a broker with topic `t` and the groups `a`, `g` and `z`, which have offsets in it, and
/// then denies `resources`.
async fn start_denying(resources: &[&'static str]) -> Harness {
    let (dir, denied) = (tempfile::tempdir().unwrap(), DenyPrefixes::default());
    let settings = [("listen.kafka", "127.0.0.1:0"), ("tier.url", "fs:")];
    let settings = broker_settings(dir.path(), &settings).unwrap();
    let broker = headwater_broker::start_with_authorizer(settings, Box::new(denied.clone()));
    let mut harness = Harness::connect(dir, broker.await.unwrap()).await;
    harness.create("t", 1).await;
    let mut groups = GroupServiceClient::new(harness.channel.clone());
    for group in ["a", "g", "z"] {
        groups.commit_offsets(commit(group)).await.unwrap();
    }
    denied.0.lock().extend(resources);
    harness
}

fn commit(group: &str) -> v1::CommitOffsetsRequest {
    v1::CommitOffsetsRequest {
        group: group.into(),
        offsets: vec![v1::GroupOffset {
            topic: "t".into(),
            ..Default::default()
        }],
        ..Default::default()
    }
}

/// Calls a method, and returns its response messages and status as text.
async fn call_raw(harness: &Harness, method: &str, requests: Vec<Vec<u8>>) -> String {
    use http_body_util::BodyExt as _;
    use tower::ServiceExt as _;
    let framed = requests
        .iter()
        .flat_map(|it| [&[0], &(it.len() as u32).to_be_bytes()[..], it].concat());
    let body = http_body_util::Full::new(framed.collect::<Bytes>());
    let call = http::Request::post(format!("/headwater.v1.{method}"))
        .header("content-type", "application/grpc");
    let call = call.body(tonic::body::Body::new(body)).unwrap();
    let (head, body) = harness
        .channel
        .clone()
        .oneshot(call)
        .await
        .unwrap()
        .into_parts();
    let body = tokio::time::timeout(Duration::from_secs(60), body.collect())
        .await
        .unwrap_or_else(|_| panic!("{method} does not finish"))
        .unwrap();
    let status = Status::from_header_map(body.trailers().unwrap_or(&head.headers)).unwrap();
    format!(
        "{} {}",
        String::from_utf8_lossy(&body.to_bytes()),
        status.message()
    )
}

#[tokio::test]
async fn a_hint_names_only_visible_topics() {
    let mut harness = start_denying(&[]).await;
    let hint = async |harness: &mut Harness| {
        let request = message!(GetTopicRequest { name: "shop/t" });
        let status = harness.topics.get_topic(request).await.unwrap_err();
        format!("{status:?}").contains("default/t")
    };
    assert!(hint(&mut harness).await);
    assert!(!hint(&mut start_denying(&["topic default/"]).await).await);
}

#[tokio::test]
async fn every_grpc_method_is_authorized() {
    let harness = start_denying(&[""]).await;
    let topic = || {
        message!(Topic {
            name: "t",
            partitions: 1
        })
    };
    let subscriptions = || vec![message!(Subscription { topic: "t" })];
    let mask = prost_types::FieldMask {
        paths: vec!["partitions".into()],
    };
    let stream = |message| {
        v1::ProduceStreamRequest {
            message: Some(message),
        }
        .encode_to_vec()
    };
    let consume = v1::consume_request::Message::Open(super::groups::open("g", &["t"]));
    let reset = v1::reset_offsets_request::To::Position(earliest());
    macro_rules! calls {
        ($($method:literal $request:expr;)*) => { vec![$(($method, vec![$request.encode_to_vec()])),*] };
    }
    let mut calls = calls! {
        "ClusterService/GetCluster" ();
        "ClusterService/ListBrokers" ();
        "ClusterService/GetMetadata" message!(GetMetadataRequest { topics: ["t".to_owned()] });
        "ClusterService/WatchMetadata" message!(WatchMetadataRequest { topics: ["t".to_owned()] });
        "ClusterService/GetHealth" ();
        "ClusterService/GetQuorum" ();
        "ClusterService/DrainBroker" message!(DrainBrokerRequest { broker_id: 1 });
        "ClusterService/UndrainBroker" message!(UndrainBrokerRequest { broker_id: 1 });
        "ClusterService/DecommissionBroker" message!(DecommissionBrokerRequest { broker_id: 1 });
        "ClusterService/ReplaceBroker" message!(ReplaceBrokerRequest { broker_id: 1 });
        "ClusterService/RebalancePartitions" ();
        "ClusterService/MovePartition" message!(MovePartitionRequest { topic: "t", replicas: [1] });
        "ClusterService/ElectLeader" message!(ElectLeaderRequest { topic: "t", broker_id: 1, accept_loss: true });
        "ConsumerService/Fetch" message!(FetchRequest { partitions: [message!(FetchPartition { topic: "t", position: earliest() })] });
        "ConsumerService/Subscribe" message!(SubscribeRequest { subscriptions: subscriptions() });
        "ConsumerService/Consume" message!(ConsumeRequest { message: consume });
        "GroupService/GetGroup" message!(GetGroupRequest { group: "g" });
        "GroupService/DeleteGroup" message!(DeleteGroupRequest { group: "g" });
        "GroupService/FetchOffsets" message!(FetchOffsetsRequest { group: "g" });
        "GroupService/CommitOffsets" commit("g");
        "GroupService/DeleteOffsets" message!(DeleteOffsetsRequest { group: "g", partitions: [message!(TopicPartitions { topic: "t" })] });
        "GroupService/ResetOffsets" message!(ResetOffsetsRequest { group: "g", to: reset });
        "ProducerService/Produce" message!(ProduceRequest { topic: "t", records: [record("x")] });
        "ProducerService/InitProducer" message!(InitProducerRequest { producer_name: "p" });
        "TierService/GetTierStatus" message!(GetTierStatusRequest { topics: ["t".to_owned()] });
        "TierService/VerifyTier" message!(VerifyTierRequest { topics: ["t".to_owned()] });
        "TopicService/CreateTopic" message!(CreateTopicRequest { topic: topic() });
        "TopicService/GetTopic" message!(GetTopicRequest { name: "t" });
        "TopicService/UpdateTopic" message!(UpdateTopicRequest { topic: topic(), update_mask: mask });
        "TopicService/DeleteTopic" message!(DeleteTopicRequest { name: "t" });
        "TopicService/ListPartitions" message!(ListPartitionsRequest { topic: "t" });
        "TopicService/ListOffsets" message!(ListOffsetsRequest { topic: "t", partitions: [message!(ListOffsetsPartition { position: earliest() })] });
        "TopicService/DeleteRecords" message!(DeleteRecordsRequest { topic: "t", partitions: [message!(DeleteRecordsPartition {})] });
    };
    let stream_batch = v1::ProduceStreamBatch {
        topic: "t".into(),
        ..super::produce::streamed(0, &["x"])
    };
    let opened = stream(v1::produce_stream_request::Message::Open(Default::default()));
    calls.push((
        "ProducerService/ProduceStream",
        vec![
            opened,
            stream(v1::produce_stream_request::Message::Batch(stream_batch)),
        ],
    ));

    let mut called = BTreeSet::new();
    for (method, requests) in calls {
        let responses = call_raw(&harness, method, requests).await;
        assert!(
            responses.contains("anonymous may not"),
            "{method}: {responses}"
        );
        called.insert(method.to_owned());
    }
    for list in ["GroupService/ListGroups", "TopicService/ListTopics"] {
        let responses = call_raw(&harness, list, vec![Vec::new()]).await;
        assert_eq!(responses.trim_matches(['\0', ' ']), "", "{list}");
        called.insert(list.to_owned());
    }
    assert_eq!(called, public_methods());
}

fn public_methods() -> BTreeSet<String> {
    let files = prost_types::FileDescriptorSet::decode(headwater_proto::FILE_DESCRIPTOR_SET)
        .unwrap()
        .file;
    files
        .iter()
        .filter(|file| file.package() == "headwater.v1")
        .flat_map(|file| &file.service)
        .flat_map(|service| {
            service
                .method
                .iter()
                .map(|method| format!("{}/{}", service.name(), method.name()))
        })
        .collect()
}

#[tokio::test]
async fn kafka_clients_get_the_error_code_of_the_denied_resource() {
    const TOPIC_AUTHORIZATION_FAILED: i16 = 29;
    const GROUP_AUTHORIZATION_FAILED: i16 = 30;
    const CLUSTER_AUTHORIZATION_FAILED: i16 = 31;
    let harness = start_denying(&[""]).await;
    let mut client = Client::connect(&harness).await;
    assert_eq!(metadata(&mut client, None).await.topics, []);
    assert_eq!(
        metadata(&mut client, Some(&["t"])).await.topics[0].error_code,
        TOPIC_AUTHORIZATION_FAILED
    );
    assert_eq!(
        produce(&mut client, "t", &[batch(&["x"]).bytes().clone()]).await,
        [(TOPIC_AUTHORIZATION_FAILED, -1)]
    );
    let topic = kafka::fetch_request::FetchTopic::default()
        .with_topic(topic_name("t"))
        .with_partitions(vec![Default::default()]);
    let fetch = kafka::FetchRequest::default().with_topics(vec![topic]);
    assert_eq!(
        client.call(12, &fetch).await.responses[0].partitions[0].error_code,
        TOPIC_AUTHORIZATION_FAILED
    );
    let delete = kafka::DeleteTopicsRequest::default().with_topic_names(vec![topic_name("t")]);
    assert_eq!(
        client.call(5, &delete).await.responses[0].error_code,
        TOPIC_AUTHORIZATION_FAILED
    );

    let group = || kafka::GroupId("g".into());
    let find = kafka::FindCoordinatorRequest::default().with_key("g".into());
    assert_eq!(
        client.call(3, &find).await.error_code,
        GROUP_AUTHORIZATION_FAILED
    );
    let offsets = kafka::OffsetFetchRequest::default().with_group_id(group());
    assert_eq!(
        client.call(7, &offsets).await.error_code,
        GROUP_AUTHORIZATION_FAILED
    );
    let heartbeat = kafka::HeartbeatRequest::default()
        .with_group_id(group())
        .with_member_id("m".into());
    assert_eq!(
        client.call(4, &heartbeat).await.error_code,
        GROUP_AUTHORIZATION_FAILED
    );
    assert_eq!(
        client
            .call(4, &kafka::ListGroupsRequest::default())
            .await
            .groups,
        []
    );

    assert_eq!(
        client
            .call(0, &kafka::DescribeClusterRequest::default())
            .await
            .error_code,
        CLUSTER_AUTHORIZATION_FAILED
    );
    assert_eq!(
        client
            .call(4, &kafka::DescribeLogDirsRequest::default())
            .await
            .error_code,
        CLUSTER_AUTHORIZATION_FAILED
    );
    let init_producer = kafka::InitProducerIdRequest::default().with_transactional_id(None);
    assert_eq!(
        client.call(4, &init_producer).await.error_code,
        CLUSTER_AUTHORIZATION_FAILED
    );
}

#[tokio::test]
async fn a_group_description_omits_denied_topics() {
    let harness = start_denying(&["topic"]).await;
    let mut groups = GroupServiceClient::new(harness.channel.clone());
    let group = groups
        .get_group(message!(GetGroupRequest { group: "g" }))
        .await;
    assert_eq!(group.unwrap().into_inner().partitions, []);
    let offsets = groups
        .fetch_offsets(message!(FetchOffsetsRequest { group: "g" }))
        .await;
    assert_eq!(offsets.unwrap().into_inner().offsets, []);
}

#[tokio::test]
async fn a_page_of_groups_skips_denied_groups() {
    let harness = start_denying(&["group default/a", "group default/g"]).await;
    let mut groups = GroupServiceClient::new(harness.channel.clone());
    let page = groups
        .list_groups(message!(ListGroupsRequest { page_size: 1 }))
        .await
        .unwrap()
        .into_inner()
        .groups;
    assert_eq!(
        page.iter().map(|group| &group.name).collect::<Vec<_>>(),
        ["z"]
    );
}
