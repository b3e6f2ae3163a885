//! Malformed and oversized frames.

use headwater_api_tests::kafka::Client;
use kafka_protocol::messages::describe_configs_request::DescribeConfigsResource;
use kafka_protocol::messages::offset_fetch_request::{
    OffsetFetchRequestGroup, OffsetFetchRequestTopics,
};
use kafka_protocol::messages::{
    ApiVersionsRequest, DescribeConfigsRequest, DescribeGroupsRequest, GroupId, MetadataRequest,
    OffsetFetchRequest,
};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::{metadata, start, topic_name};

/// Sends `bytes` on a new connection, and returns everything received until it is closed.
async fn response_to(harness: &crate::Harness, bytes: &[u8]) -> Vec<u8> {
    let mut client = Client::connect(harness).await;
    client.stream.write_all(bytes).await.unwrap();
    let mut response = Vec::new();
    // Ignore the read error: the connection is reset if the broker closes it with unread bytes.
    drop(client.stream.read_to_end(&mut response).await);
    response
}

#[tokio::test]
async fn a_malformed_request_closes_only_its_connection() {
    let (harness, mut kafka) = start(&[]).await;
    let unknown_api = [0, 0, 0, 10, 0, 99, 0, 0, 0, 0, 0, 1, 0xff, 0xff];
    let unknown_version = [0, 0, 0, 10, 0, 3, 0, 99, 0, 0, 0, 1, 0xff, 0xff];
    // A metadata request that claims to name 2 billion topics.
    let count = [
        0, 0, 0, 14, 0, 3, 0, 1, 0, 0, 0, 1, 0xff, 0xff, 0x7f, 0xff, 0xff, 0xff,
    ];
    let too_large = [0x7f, 0xff, 0xff, 0xff, 0, 0, 0, 12];
    for bytes in [
        b"GET / HTTP/1.1\r\n\r\n".as_slice(),
        b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03",
        &unknown_api,
        &unknown_version,
        &count,
        &too_large,
    ] {
        assert_eq!(response_to(&harness, bytes).await, b"", "{bytes:?}");
    }
    let request = MetadataRequest::default().with_topics(None);
    assert_eq!(kafka.call(12, &request).await.brokers.len(), 1);
}

#[tokio::test]
async fn a_newer_client_learns_the_supported_versions() {
    const UNSUPPORTED_VERSION: i16 = 35;
    let (_harness, mut kafka) = start(&[]).await;
    // Kafka's newest client starts with this `ApiVersions` request, whose version the broker does
    // not support. The response uses version 0.
    let frame = [0, 0, 0, 14, 0, 18, 0, 5, 0, 0, 0, 1, 0xff, 0xff, 0, 1, 1, 0];
    kafka.stream.write_all(&frame).await.unwrap();
    let response = kafka.receive::<ApiVersionsRequest>(0, 1).await;
    assert_eq!(response.error_code, UNSUPPORTED_VERSION);
    let [api_versions] = response.api_keys.as_slice() else {
        panic!("{response:?}")
    };
    assert_eq!((api_versions.api_key, api_versions.max_version), (18, 4));
    let response = kafka.call(4, &ApiVersionsRequest::default()).await;
    assert!(response.api_keys.len() > 20);
}

#[tokio::test]
async fn a_stopping_broker_completes_its_requests_and_closes() {
    let (harness, mut kafka) = start(&[]).await;
    let request = MetadataRequest::default().with_topics(None);
    kafka.call(12, &request).await;
    harness.broker.stop().await.unwrap();
    assert_eq!(kafka.stream.read(&mut [0]).await.unwrap(), 0);
}

#[tokio::test]
async fn a_repeated_name_appears_once_in_the_response() {
    const TIMES: usize = 20;
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    assert_eq!(
        metadata(&mut kafka, Some(&["t"; TIMES])).await.topics.len(),
        1
    );

    let topic = DescribeConfigsResource::default()
        .with_resource_type(2)
        .with_resource_name("t".into());
    let request = DescribeConfigsRequest::default().with_resources(vec![topic; TIMES]);
    assert_eq!(kafka.call(4, &request).await.results.len(), 1);

    let group = GroupId("g".into());
    let request = DescribeGroupsRequest::default().with_groups(vec![group.clone(); TIMES]);
    assert_eq!(kafka.call(5, &request).await.groups.len(), 1);

    let topic = OffsetFetchRequestTopics::default()
        .with_name(topic_name("t"))
        .with_partition_indexes(vec![0; TIMES]);
    let group = OffsetFetchRequestGroup::default()
        .with_group_id(group)
        .with_topics(Some(vec![topic; TIMES]));
    let request = OffsetFetchRequest::default().with_groups(vec![group; TIMES]);
    let groups = kafka.call(8, &request).await.groups;
    let topics = groups.iter().flat_map(|group| &group.topics);
    assert_eq!(topics.flat_map(|topic| &topic.partitions).count(), 1);
}
