//! Kafka clients see the internal topic that stores groups under the name `__consumer_offsets`.

use headwater_api_tests::kafka::{share_fetch, use_topic_id};
use kafka_protocol::messages::create_acls_request::AclCreation;
use kafka_protocol::messages::metadata_response::MetadataResponseTopic;
use kafka_protocol::messages::{
    ConsumerGroupHeartbeatRequest, CreateAclsRequest, DeleteTopicsRequest, GroupId,
};

use super::*;

const NAME: &str = "__consumer_offsets";
const TOPIC_DENIED: i16 = 29;

fn join() -> ConsumerGroupHeartbeatRequest {
    ConsumerGroupHeartbeatRequest::default()
        .with_group_id(GroupId("billing".into()))
        .with_member_id("member".into())
        .with_rebalance_timeout_ms(10_000)
        .with_topic_partitions(Some(Vec::new()))
}

/// Starts a broker and joins a group, because the groups topic exists only once there is a group.
async fn start_with_group() -> (Harness, Client, Uuid) {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("orders", 1).await;
    let request = join().with_subscribed_topic_names(Some(vec![topic_name("missing")]));
    assert_eq!(kafka.call(1, &request).await.error_code, 0);
    let id = harness.broker.facade().image().groups_topic().unwrap().0;
    (harness, kafka, id)
}

async fn by_name(kafka: &mut Client) -> MetadataResponseTopic {
    metadata(kafka, Some(&[NAME])).await.topics.remove(0)
}

async fn by_id(kafka: &mut Client, id: Uuid) -> MetadataResponseTopic {
    let topic = MetadataRequestTopic::default().with_topic_id(id);
    let request = MetadataRequest::default().with_topics(Some(vec![topic]));
    kafka.call(12, &request).await.topics.remove(0)
}

#[tokio::test]
async fn it_is_described_on_request_but_neither_listed_nor_matched() {
    let (_harness, mut kafka, id) = start_with_group().await;
    let topic = by_name(&mut kafka).await;
    assert_eq!(
        (topic.error_code, topic.is_internal, topic.topic_id),
        (0, true, id)
    );
    assert_eq!(by_id(&mut kafka, id).await, topic);

    let all = metadata(&mut kafka, None).await;
    assert_eq!(names(&all), [("orders".to_owned(), 0)]);
    let leaders: Vec<_> = topic.partitions.iter().map(|it| it.leader_id).collect();
    assert_eq!(leaders, [all.brokers[0].node_id; 16]);

    let request = join().with_subscribed_topic_regex(Some(".*".into()));
    let assigned = kafka.call(1, &request).await.assignment.unwrap();
    let ids: Vec<_> = assigned
        .topic_partitions
        .iter()
        .map(|it| it.topic_id)
        .collect();
    assert_eq!(ids, [all.topics[0].topic_id]);
}

#[tokio::test]
async fn reads_and_writes_get_an_error_that_is_not_retriable() {
    let (_harness, mut kafka, id) = start_with_group().await;
    assert_eq!(
        use_topic_id(&mut kafka, id).await.error_codes,
        [TOPIC_DENIED; 2]
    );
    let produced = produce(&mut kafka, NAME, &[batch(&["tea"]).bytes().clone()]).await;
    assert_eq!(produced[0].0, TOPIC_DENIED);

    let topic = ListOffsetsTopic::default()
        .with_name(topic_name(NAME))
        .with_partitions(vec![ListOffsetsPartition::default()]);
    let listed = kafka
        .call(7, &ListOffsetsRequest::default().with_topics(vec![topic]))
        .await;
    assert_eq!(listed.topics[0].partitions[0].error_code, TOPIC_DENIED);

    let fetched = kafka.call(1, &share_fetch("jobs", "member", id)).await;
    assert_eq!(fetched.responses[0].partitions[0].error_code, TOPIC_DENIED);

    let request = DeleteTopicsRequest::default().with_topic_names(vec![topic_name(NAME)]);
    assert_eq!(
        kafka.call(5, &request).await.responses[0].error_code,
        TOPIC_DENIED
    );

    let request = join().with_subscribed_topic_names(Some(vec![topic_name(NAME)]));
    let joined = kafka.call(1, &request).await;
    assert_eq!(joined.error_code, TOPIC_DENIED);
    let message = joined.error_message.unwrap();
    assert!(message.contains("not in Kafka's format"), "{message}");
}

#[tokio::test]
async fn its_description_needs_a_permission() {
    let (_harness, mut kafka, id) = start_with_group().await;
    let topic = 2;
    let literal = 3;
    let all = 2;
    let deny = 2;
    let acl = AclCreation::default()
        .with_resource_type(topic)
        .with_resource_name(NAME.into())
        .with_resource_pattern_type(literal)
        .with_principal("User:*".into())
        .with_host("*".into())
        .with_operation(all)
        .with_permission_type(deny);
    let created = kafka
        .call(3, &CreateAclsRequest::default().with_creations(vec![acl]))
        .await;
    assert_eq!(created.results[0].error_code, 0, "{created:?}");
    assert_eq!(by_name(&mut kafka).await.error_code, TOPIC_DENIED);
    assert_eq!(by_id(&mut kafka, id).await.error_code, UNKNOWN_TOPIC_ID);
}

#[tokio::test]
async fn an_ordinary_topic_of_that_name_stays_usable() {
    let (mut harness, mut kafka, id) = start_with_group().await;
    harness.create(NAME, 1).await;
    assert_eq!(by_name(&mut kafka).await.partitions.len(), 1);
    assert_eq!(by_id(&mut kafka, id).await.error_code, UNKNOWN_TOPIC_ID);
    let produced = produce(&mut kafka, NAME, &[batch(&["tea"]).bytes().clone()]).await;
    assert_eq!(produced, [(0, 0)]);
}
