//! Requests that users have reported as failing on other Kafka-compatible brokers.

use headwater_wait::{Wait, observe};
use kafka_protocol::messages::create_partitions_request::CreatePartitionsTopic;
use kafka_protocol::messages::create_topics_request::CreatableTopicConfig;
use kafka_protocol::messages::join_group_request::JoinGroupRequestProtocol;
use kafka_protocol::messages::sync_group_request::SyncGroupRequestAssignment;
use kafka_protocol::messages::{
    CreatePartitionsRequest, DeleteTopicsRequest, GroupId, HeartbeatRequest, JoinGroupRequest,
    JoinGroupResponse, SyncGroupRequest,
};

use super::*;
use crate::cluster;

const WAIT: Wait = Wait::seconds(30);
const NOT_LEADER_OR_FOLLOWER: i16 = 6;
const FENCED_INSTANCE_ID: i16 = 82;

fn topic(name: &str, replicas: i16) -> CreatableTopic {
    CreatableTopic::default()
        .with_name(topic_name(name))
        .with_num_partitions(1)
        .with_replication_factor(replicas)
}

fn with_config(topic: CreatableTopic, key: &'static str, value: &'static str) -> CreatableTopic {
    let config = CreatableTopicConfig::default()
        .with_name(key.into())
        .with_value(Some(value.into()));
    topic.with_configs(vec![config])
}

async fn create(kafka: &mut Client, topic: CreatableTopic) {
    let request = CreateTopicsRequest::default().with_topics(vec![topic]);
    let created = &kafka.call(7, &request).await.topics[0];
    assert_eq!(created.error_code, 0, "{created:?}");
}

/// Produces one record to partition 0, and retries the errors that clients retry for a new topic.
async fn append(kafka: &mut Client, topic: &str, value: &str) -> i64 {
    let sent = [batch(&[value]).bytes().clone()];
    WAIT.until("the record is stored", async || {
        let (code, offset) = produce(kafka, topic, &sent).await[0];
        assert!(
            [0, UNKNOWN_TOPIC, NOT_LEADER_OR_FOLLOWER].contains(&code),
            "{topic}: {code}"
        );
        (code == 0).then_some(offset)
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_topic_accepts_records_immediately_through_every_broker() {
    let brokers = cluster::start([(); 3].map(|()| cluster::empty_dir()).into()).await;
    let mut clients = Vec::new();
    for broker in &brokers {
        clients.push(Client::connect(broker).await);
    }
    for round in 0..30 {
        let name = format!("t{round}");
        create(&mut clients[round % 3], topic(&name, 3)).await;
        for (offset, kafka) in (0..).zip(&mut clients) {
            let code = metadata(kafka, Some(&[&name])).await.topics[0].error_code;
            assert!([0, UNKNOWN_TOPIC].contains(&code), "{name}: {code}");
            assert_eq!(append(kafka, &name, "tea").await, offset);
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn topics_with_three_replicas_are_created_and_grown_while_a_broker_is_down() {
    let directories = [(); 3].map(|()| cluster::empty_dir()).into();
    let mut brokers = cluster::start_with(directories, &[("topics.auto_create", "true")]).await;
    let down = brokers.pop().unwrap();
    down.broker.stop().await.unwrap();
    let mut kafka = Client::connect(&brokers[0]).await;
    create(&mut kafka, topic("explicit", 3)).await;
    let grown = CreatePartitionsTopic::default()
        .with_name(topic_name("explicit"))
        .with_count(3)
        .with_assignments(None);
    let request = CreatePartitionsRequest::default().with_topics(vec![grown]);
    assert_eq!(kafka.call(3, &request).await.results[0].error_code, 0);
    metadata(&mut kafka, Some(&["implicit"])).await;
    for name in ["explicit", "implicit"] {
        assert_eq!(append(&mut kafka, name, "tea").await, 0);
        cluster::wait_for_partitions(&brokers[0], name, |it| it.replicas.len() == 3).await;
    }
    assert_eq!(brokers[0].produce("explicit", 2, &["tea"]).await, 0);
}

#[tokio::test]
async fn names_with_dots_and_underscores_are_ordinary_topics() {
    let (_harness, mut kafka) = start(&[]).await;
    for name in ["__debezium-heartbeat.srv", "x.y_z", "default.orders"] {
        create(&mut kafka, topic(name, 1)).await;
        let listed = metadata(&mut kafka, None).await;
        assert_eq!(names(&listed), [(name.to_owned(), 0)]);
        assert!(!listed.topics[0].is_internal);
        append(&mut kafka, name, "tea").await;
        assert_eq!(fetch(&mut kafka, name, 0, 0).await.0, 1);
        let request = DeleteTopicsRequest::default().with_topic_names(vec![topic_name(name)]);
        assert_eq!(kafka.call(5, &request).await.responses[0].error_code, 0);
    }
}

#[tokio::test]
async fn a_short_retention_empties_a_topic_and_keeps_its_offsets() {
    let (_harness, mut kafka) = start(&[("storage.retention_check_interval", "100ms")]).await;
    let short_retention = with_config(topic("t", 1), "retention.ms", "1000");
    create(&mut kafka, short_retention).await;
    append(&mut kafka, "t", "tea").await;
    let earliest = ListOffsetsTopic::default()
        .with_name(topic_name("t"))
        .with_partitions(vec![ListOffsetsPartition::default().with_timestamp(-2)]);
    let request = ListOffsetsRequest::default().with_topics(vec![earliest]);
    WAIT.until("the topic is empty", async || {
        let start = kafka.call(7, &request).await.topics[0].partitions[0].offset;
        observe(start, |start| *start == 1)
    })
    .await;
    assert_eq!(append(&mut kafka, "t", "milk").await, 1);
}

/// Clients rotate the order of partitions between fetches. They rely on the first partition always
/// getting a batch, so that no partition starves.
#[tokio::test]
async fn the_first_partition_of_a_fetch_gets_a_batch_regardless_of_the_limits() {
    let (_harness, mut kafka) = start(&[]).await;
    let mut topics = [("a", 10_000), ("b", 10_000), ("large", 5_000_000)];
    for (name, bytes) in topics {
        let large_limit = with_config(topic(name, 1), "max.message.bytes", "6000000");
        create(&mut kafka, large_limit).await;
        for _ in 0..2 {
            append(&mut kafka, name, &"x".repeat(bytes)).await;
        }
    }
    for _ in 0..topics.len() {
        let partition = FetchPartition::default().with_partition_max_bytes(1 << 20);
        let fetched = topics.map(|(name, _)| {
            FetchTopic::default()
                .with_topic(topic_name(name))
                .with_partitions(vec![partition.clone()])
        });
        let request = FetchRequest::default()
            .with_max_bytes(1_000)
            .with_topics(fetched.into());
        let response = kafka.call(12, &request).await;
        let sizes = response
            .responses
            .iter()
            .map(|it| it.partitions[0].records.as_ref().map_or(0, Bytes::len));
        let one_batch = batch(&[&"x".repeat(topics[0].1)]).bytes().len();
        assert_eq!(sizes.collect::<Vec<_>>(), [one_batch, 0, 0]);
        topics.rotate_left(1);
    }
}

#[tokio::test]
async fn a_static_member_that_restarts_keeps_its_assignment_and_fences_its_predecessor() {
    let (_harness, mut kafka) = start(&[("groups.first_rebalance_delay", "0s")]).await;
    let (group, instance) = (GroupId("workers".into()), Some(StrBytes::from("pod/0")));
    let protocol = JoinGroupRequestProtocol::default().with_name("default".into());
    let join = JoinGroupRequest::default()
        .with_group_id(group.clone())
        .with_group_instance_id(instance.clone())
        .with_session_timeout_ms(60_000)
        .with_rebalance_timeout_ms(60_000)
        .with_protocol_type("connect".into())
        .with_protocols(vec![protocol]);
    let sync = |member: &JoinGroupResponse| {
        SyncGroupRequest::default()
            .with_group_id(group.clone())
            .with_group_instance_id(instance.clone())
            .with_member_id(member.member_id.clone())
            .with_generation_id(member.generation_id)
    };
    let old = kafka.call(5, &join).await;
    let assignment = SyncGroupRequestAssignment::default()
        .with_member_id(old.member_id.clone())
        .with_assignment("tasks".into());
    let assign = sync(&old).with_assignments(vec![assignment]);
    assert_eq!(kafka.call(3, &assign).await.error_code, 0);

    let new = kafka.call(5, &join).await;
    assert_eq!((new.error_code, new.generation_id), (0, old.generation_id));
    assert_eq!(kafka.call(3, &sync(&new)).await.assignment, "tasks");
    for (member, code) in [(old, FENCED_INSTANCE_ID), (new, 0)] {
        let heartbeat = HeartbeatRequest::default()
            .with_group_id(group.clone())
            .with_group_instance_id(instance.clone())
            .with_member_id(member.member_id)
            .with_generation_id(member.generation_id);
        assert_eq!(kafka.call(3, &heartbeat).await.error_code, code);
    }
}
