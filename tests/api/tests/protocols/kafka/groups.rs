//! Tests of groups' settings, of their members, and of topics that they no longer subscribe to.
//! Expected values are the responses of Kafka 4.4.0.

use std::time::Duration;

use bytes::Buf as _;
use headwater_api_tests::groups::{Member, open};
use headwater_wait::{Wait, observe};
use kafka_protocol::messages::offset_commit_request::{
    OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use kafka_protocol::messages::{
    ConsumerGroupDescribeRequest, ConsumerGroupHeartbeatRequest, ConsumerProtocolSubscription,
    DescribeGroupsRequest, GroupId, OffsetCommitRequest, OffsetFetchRequest,
};
use kafka_protocol::protocol::Decodable as _;

use super::configs::{SET, alter};
use super::{Client, LISTEN, start, topic_name};
use crate::Harness;

const GROUP: i8 = 32;
const WAIT: Wait = Wait::seconds(120);

fn group() -> GroupId {
    GroupId("billing".into())
}

fn heartbeat(epoch: i32) -> ConsumerGroupHeartbeatRequest {
    ConsumerGroupHeartbeatRequest::default()
        .with_group_id(group())
        .with_member_id("a".into())
        .with_member_epoch(epoch)
}

/// Subscribes to `new`, and returns the member's epoch.
async fn join(kafka: &mut Client) -> i32 {
    let request = heartbeat(0)
        .with_rack_id(Some("z1".into()))
        .with_rebalance_timeout_ms(60_000)
        .with_subscribed_topic_names(Some(vec![topic_name("new")]))
        .with_topic_partitions(Some(Vec::new()));
    WAIT.until("the member has joined", async || {
        let response = kafka.call(1, &request).await;
        (response.error_code == 0).then_some(response.member_epoch)
    })
    .await
}

async fn wait_for_interval(kafka: &mut Client, epoch: i32, interval_ms: i32) {
    WAIT.until("the member has the interval", async || {
        observe(kafka.call(1, &heartbeat(epoch)).await, |it| {
            it.heartbeat_interval_ms == interval_ms
        })
    })
    .await;
}

#[tokio::test]
async fn a_running_member_gets_its_groups_interval_and_keeps_it_and_its_rack_across_a_restart() {
    let (harness, mut kafka) = start(&[]).await;
    let epoch = join(&mut kafka).await;
    wait_for_interval(&mut kafka, epoch, 5_000).await;
    let changes = [
        ("consumer.session.timeout.ms", SET, Some("60000")),
        ("consumer.heartbeat.interval.ms", SET, Some("7000")),
    ];
    assert_eq!(alter(&mut kafka, GROUP, "billing", &changes).await, 0);
    wait_for_interval(&mut kafka, epoch, 7_000).await;

    let harness = harness.restart(&[LISTEN]).await;
    let mut kafka = Client::connect(&harness).await;
    wait_for_interval(&mut kafka, epoch, 7_000).await;
    let describe = ConsumerGroupDescribeRequest::default().with_group_ids(vec![group()]);
    for (sent, expected) in [(None, "z1"), (Some("z2".into()), "z2")] {
        kafka.call(1, &heartbeat(epoch).with_rack_id(sent)).await;
        let described = kafka.call(1, &describe).await;
        assert_eq!(
            described.groups[0].members[0].rack_id.as_deref(),
            Some(expected)
        );
    }
}

#[tokio::test]
async fn a_live_group_loses_its_offsets_in_a_topic_that_it_has_left() {
    let mut harness =
        Harness::start_with_overrides(tempfile::tempdir().unwrap(), &[LISTEN], |settings| {
            settings.offsets_retention = Duration::from_secs(1)
        })
        .await;
    let mut kafka = Client::connect(&harness).await;
    let mut topics = Vec::new();
    for name in ["old", "new"] {
        harness.create(name, 1).await;
        let partition = OffsetCommitRequestPartition::default().with_committed_offset(1);
        topics.push(
            OffsetCommitRequestTopic::default()
                .with_name(topic_name(name))
                .with_partitions(vec![partition]),
        );
    }
    let epoch = join(&mut kafka).await;
    let commit = OffsetCommitRequest::default()
        .with_group_id(group())
        .with_member_id("a".into())
        .with_generation_id_or_member_epoch(epoch)
        .with_topics(topics);
    let committed = kafka.call(9, &commit).await.topics;
    assert!(
        committed.iter().all(|it| it.partitions[0].error_code == 0),
        "{committed:?}"
    );
    let fetch = OffsetFetchRequest::default()
        .with_group_id(group())
        .with_topics(None);
    WAIT.until("only the subscribed topic has an offset", async || {
        assert_eq!(kafka.call(1, &heartbeat(epoch)).await.error_code, 0);
        observe(kafka.call(7, &fetch).await.topics, |it| {
            it.len() == 1 && it[0].name == topic_name("new")
        })
    })
    .await;
}

/// Decodes the subscription of a group's only member, as the admin clients of Kafka do.
async fn subscribed_topics(kafka: &mut Client, group: &'static str) -> Vec<String> {
    let request = DescribeGroupsRequest::default().with_groups(vec![GroupId(group.into())]);
    let described = kafka.call(5, &request).await;
    let mut metadata = described.groups[0].members[0].member_metadata.clone();
    assert!(!metadata.is_empty(), "{described:?}");
    let version = metadata.get_i16();
    let subscription = ConsumerProtocolSubscription::decode(&mut metadata, version).unwrap();
    subscription
        .topics
        .iter()
        .map(|it| it.to_string())
        .collect()
}

/// Kafka describes no such members with this API, so the expected value is that of a classic member.
#[tokio::test]
async fn describe_groups_has_the_subscriptions_of_consumer_protocol_and_grpc_members() {
    let (mut harness, mut kafka) = start(&[]).await;
    for topic in ["new", "shop/orders", "logs-1"] {
        harness.create(topic, 1).await;
    }
    join(&mut kafka).await;
    assert_eq!(subscribed_topics(&mut kafka, "billing").await, ["new"]);

    let mut subscription = open("audit", &["shop/orders", "absent"]);
    subscription.pattern = "logs-.*".to_owned();
    let mut member = Member::join(&harness, subscription).await.unwrap();
    member.receive_until(|it| it.positions.len() == 2).await;
    let topics = subscribed_topics(&mut kafka, "audit").await;
    assert_eq!(topics, ["absent", "logs-1", "shop.orders"]);
}
