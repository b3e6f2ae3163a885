//! The pages of `DescribeTopicPartitions`. `e2e/tests/kafka_protocol` compares single pages with Kafka's.

use headwater_api_tests::cluster::wait_for_partitions;
use kafka_protocol::messages::DescribeTopicPartitionsRequest;
use kafka_protocol::messages::describe_topic_partitions_request::Cursor;

use super::several_brokers::three_brokers;
use super::*;

/// Describes all topics, and returns each page as `topic/partition` names.
async fn pages(kafka: &mut Client, limit: i32) -> Vec<String> {
    let mut request =
        DescribeTopicPartitionsRequest::default().with_response_partition_limit(limit);
    let mut pages = Vec::new();
    loop {
        let response = kafka.call(0, &request).await;
        let mut names = Vec::new();
        for topic in &response.topics {
            let name = topic.name.as_ref().unwrap().as_str();
            let partitions = topic.partitions.iter();
            names.extend(partitions.map(|it| format!("{name}/{}", it.partition_index)));
        }
        pages.push(names.join(" "));
        let Some(next) = response.next_cursor else {
            return pages;
        };
        let cursor = Cursor::default()
            .with_topic_name(next.topic_name)
            .with_partition_index(next.partition_index);
        request.cursor = Some(cursor);
    }
}

#[tokio::test]
async fn pages_have_each_partition_once_in_the_order_of_the_kafka_names() {
    let (mut harness, mut kafka) = start(&[]).await;
    for (topic, partitions) in [
        ("zoo", 1),
        ("apples", 3),
        ("shop/orders", 2),
        ("bank/loans", 1),
    ] {
        harness.create(topic, partitions).await;
    }
    let expected = [
        "apples/0 apples/1",
        "apples/2 bank.loans/0",
        "shop.orders/0 shop.orders/1",
        "zoo/0",
    ];
    assert_eq!(pages(&mut kafka, 2).await, expected);
    assert_eq!(pages(&mut kafka, i32::MAX).await, [expected.join(" ")]);

    let after_the_end = Cursor::default()
        .with_topic_name(topic_name("zoo"))
        .with_partition_index(i32::MAX);
    let request = DescribeTopicPartitionsRequest::default().with_cursor(Some(after_the_end));
    let response = kafka.call(0, &request).await;
    assert_eq!(response.topics[0].partitions, []);
    assert_eq!(response.next_cursor, None);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_proxied_client_sees_one_broker_and_no_leader_epoch() {
    let (mut brokers, [mut kafka, ..]) = three_brokers("one").await;
    brokers[0].create_replicated("t", 3, 3).await;
    wait_for_partitions(&brokers[0], "t", |it| it.leader.is_some()).await;
    let node = metadata(&mut kafka, None).await.brokers[0].node_id;
    let response = kafka
        .call(0, &DescribeTopicPartitionsRequest::default())
        .await;
    assert_eq!(response.topics[0].partitions.len(), 3);
    for partition in &response.topics[0].partitions {
        assert_eq!(partition.leader_id, node);
        assert_eq!(partition.leader_epoch, -1);
        assert_eq!(partition.replica_nodes, [node]);
        assert_eq!(partition.eligible_leader_replicas, Some(Vec::new()));
    }
}
