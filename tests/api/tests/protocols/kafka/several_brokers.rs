//! The admin APIs that need several brokers. The expected values are those of Apache Kafka 4.3.1.

use headwater_api_tests::cluster::{broker_id, empty_dir, start_with, values, wait_for_partitions};
use headwater_core::metadata::Partition;
use headwater_wait::Wait;
use kafka_protocol::ResponseError as Code;
use kafka_protocol::messages::alter_partition_reassignments_request::{
    ReassignablePartition, ReassignableTopic,
};
use kafka_protocol::messages::describe_producers_request::TopicRequest;
use kafka_protocol::messages::describe_quorum_request::{PartitionData, TopicData};
use kafka_protocol::messages::elect_leaders_request::TopicPartitions;
use kafka_protocol::messages::{
    AlterPartitionReassignmentsRequest, BrokerId, DescribeClusterRequest, DescribeLogDirsRequest,
    DescribeProducersRequest, DescribeQuorumRequest, ElectLeadersRequest,
    ListPartitionReassignmentsRequest,
};

use super::admin::{
    broker_ids, create, create_partitions, partition_increase, topic_with_assignments,
};
use super::*;

const PREFERRED: i8 = 0;
const UNCLEAN: i8 = 1;

/// Starts brokers 1 to 3 with the given `listen.kafka_brokers`, and connects a client to each.
pub(super) async fn three_brokers(advertised: &str) -> (Vec<Harness>, [Client; 3]) {
    let settings = [
        ("listen.kafka_brokers", advertised),
        ("replication.reclaim_leadership", "false"),
    ];
    let mut brokers = start_with(vec![empty_dir(), empty_dir(), empty_dir()], &settings).await;
    brokers.sort_by_key(broker_id);
    let clients = [
        Client::connect(&brokers[0]).await,
        Client::connect(&brokers[1]).await,
        Client::connect(&brokers[2]).await,
    ];
    (brokers, clients)
}

fn reassignment(partition: i32, replicas: Option<&[i32]>) -> AlterPartitionReassignmentsRequest {
    let partition = ReassignablePartition::default()
        .with_partition_index(partition)
        .with_replicas(replicas.map(broker_ids));
    let topic = ReassignableTopic::default()
        .with_name(topic_name("t"))
        .with_partitions(vec![partition]);
    AlterPartitionReassignmentsRequest::default().with_topics(vec![topic])
}

async fn alter(kafka: &mut Client, request: AlterPartitionReassignmentsRequest) -> Option<Code> {
    let response = kafka.call(1, &request).await;
    assert_eq!(response.error_code, 0);
    Code::try_from_code(response.responses[0].partitions[0].error_code)
}

/// Returns the replicas, adding replicas and removing replicas of each partition being reassigned.
async fn ongoing_reassignments(kafka: &mut Client) -> Vec<[Vec<BrokerId>; 3]> {
    let response = kafka
        .call(0, &ListPartitionReassignmentsRequest::default())
        .await;
    response
        .topics
        .into_iter()
        .flat_map(|it| it.partitions)
        .map(|it| [it.replicas, it.adding_replicas, it.removing_replicas])
        .collect()
}

async fn elect(kafka: &mut Client, election_type: i8, partition: i32) -> Option<Code> {
    let topic = TopicPartitions::default()
        .with_topic(topic_name("t"))
        .with_partitions(vec![partition]);
    let request = ElectLeadersRequest::default()
        .with_election_type(election_type)
        .with_topic_partitions(Some(vec![topic]));
    let response = kafka.call(2, &request).await;
    Code::try_from_code(response.replica_election_results[0].partition_result[0].error_code)
}

/// The leader and the replicas of each partition of topic `t`.
async fn layout(kafka: &mut Client) -> Vec<(i32, Vec<i32>)> {
    let partitions = metadata(kafka, Some(&["t"]))
        .await
        .topics
        .remove(0)
        .partitions;
    let numbers = |ids: &[BrokerId]| ids.iter().map(|id| id.0).collect();
    partitions
        .iter()
        .map(|it| (it.leader_id.0, numbers(&it.replica_nodes)))
        .collect()
}

fn is_settled(partition: &Partition) -> bool {
    partition.moving_to.is_empty()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reassignments_move_partitions_and_change_the_replication_factor_without_loss() {
    let (mut brokers, [mut kafka, ..]) = three_brokers("all").await;
    assert_eq!(
        create(
            &mut kafka,
            topic_with_assignments("t", &[(1, &[3]), (0, &[2])])
        )
        .await,
        None
    );
    assert_eq!(
        create_partitions(&mut kafka, partition_increase("t", 3, Some(&[&[1]]))).await,
        None
    );
    assert_eq!(
        layout(&mut kafka).await,
        [(2, vec![2]), (3, vec![3]), (1, vec![1])]
    );
    wait_for_partitions(&brokers[1], "t", is_settled).await;
    brokers[1].produce("t", 0, &["tea"]).await;
    for replicas in [&[3, 1][..], &[3, 1, 2], &[1]] {
        assert_eq!(
            alter(&mut kafka, reassignment(0, Some(replicas))).await,
            None
        );
        wait_for_partitions(&brokers[0], "t", is_settled).await;
        assert_eq!(
            layout(&mut kafka).await[0],
            (replicas[0], replicas.to_vec())
        );
        assert_eq!(values(&mut brokers, "t", 1).await, ["tea"]);
    }
    let fixed = reassignment(0, Some(&[1, 2])).with_allow_replication_factor_change(false);
    for (request, code) in [
        (fixed, Code::InvalidReplicationFactor),
        (reassignment(0, None), Code::NoReassignmentInProgress),
        (reassignment(0, Some(&[])), Code::InvalidReplicaAssignment),
        (
            reassignment(0, Some(&[1, 1])),
            Code::InvalidReplicaAssignment,
        ),
        (reassignment(0, Some(&[9])), Code::InvalidReplicaAssignment),
        (reassignment(9, Some(&[])), Code::UnknownTopicOrPartition),
    ] {
        assert_eq!(alter(&mut kafka, request).await, Some(code));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn with_a_broker_down_reassignments_wait_and_only_an_unclean_election_loses_records() {
    let (mut brokers, [mut kafka, ..]) = three_brokers("all").await;
    assert_eq!(
        create(
            &mut kafka,
            topic_with_assignments("t", &[(0, &[1, 2]), (1, &[3, 1])])
        )
        .await,
        None
    );
    assert_eq!(
        create(&mut kafka, topic_with_assignments("u", &[(0, &[3])])).await,
        None
    );
    brokers.pop().unwrap().broker.stop().await.unwrap();
    let is_fenced = async || {
        let request = DescribeClusterRequest::default().with_include_fenced_brokers(true);
        let brokers = kafka.call(2, &request).await.brokers;
        brokers[2].is_fenced.then_some(()).ok_or("broker 3 is live")
    };
    Wait::seconds(60)
        .until("broker 3 is fenced", is_fenced)
        .await;

    assert_eq!(
        alter(&mut kafka, reassignment(0, Some(&[3, 1]))).await,
        None
    );
    assert_eq!(
        ongoing_reassignments(&mut kafka).await,
        [[&[3, 1, 2][..], &[3], &[2]].map(broker_ids)]
    );
    assert_eq!(alter(&mut kafka, reassignment(0, None)).await, None);
    assert_eq!(ongoing_reassignments(&mut kafka).await.len(), 0);
    assert_eq!(layout(&mut kafka).await, [(1, vec![1, 2]), (1, vec![3, 1])]);
    assert_eq!(
        elect(&mut kafka, PREFERRED, 1).await,
        Some(Code::PreferredLeaderNotAvailable)
    );
    assert_eq!(
        elect(&mut kafka, UNCLEAN, 1).await,
        Some(Code::ElectionNotNeeded)
    );

    // Topic `u` has no leader, and gets a live replica that is empty.
    let mut request = reassignment(0, Some(&[1]));
    request.topics[0].name = topic_name("u");
    let all = |kind| {
        ElectLeadersRequest::default()
            .with_election_type(kind)
            .with_topic_partitions(None)
    };
    let codes = async |kafka: &mut Client, kind| {
        let mut topics = kafka.call(2, &all(kind)).await.replica_election_results;
        Code::try_from_code(topics.remove(1).partition_result[0].error_code)
    };
    assert_eq!(
        codes(&mut kafka, UNCLEAN).await,
        Some(Code::EligibleLeadersNotAvailable)
    );
    assert_eq!(alter(&mut kafka, request).await, None);
    assert_eq!(
        codes(&mut kafka, PREFERRED).await,
        Some(Code::PreferredLeaderNotAvailable)
    );
    assert_eq!(codes(&mut kafka, UNCLEAN).await, None);
    assert_eq!(values(&mut brokers, "u", 1).await.len(), 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reordering_replicas_keeps_the_leader_until_a_preferred_election() {
    let (_brokers, [mut kafka, mut other, _]) = three_brokers("all").await;
    assert_eq!(
        create(&mut kafka, topic_with_assignments("t", &[(0, &[1, 2, 3])])).await,
        None
    );
    assert_eq!(
        alter(&mut kafka, reassignment(0, Some(&[3, 2, 1]))).await,
        None
    );
    assert_eq!(layout(&mut kafka).await, [(1, vec![3, 2, 1])]);
    assert_eq!(elect(&mut other, PREFERRED, 0).await, None);
    assert_eq!(layout(&mut other).await, [(3, vec![3, 2, 1])]);
    assert_eq!(
        elect(&mut kafka, PREFERRED, 0).await,
        Some(Code::ElectionNotNeeded)
    );
    assert_eq!(
        elect(&mut kafka, PREFERRED, 1).await,
        Some(Code::UnknownTopicOrPartition)
    );
    assert_eq!(elect(&mut kafka, 5, 0).await, Some(Code::InvalidRequest));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_broker_describes_the_quorum() {
    let (_brokers, clients) = three_brokers("all").await;
    let request = |name| {
        let topic = TopicData::default().with_topic_name(topic_name(name));
        DescribeQuorumRequest::default()
            .with_topics(vec![topic.with_partitions(vec![PartitionData::default()])])
    };
    for mut kafka in clients {
        let all_caught_up = async || {
            let response = kafka.call(2, &request("__cluster_metadata")).await;
            let quorum = &response.topics[0].partitions[0];
            let voters = quorum.current_voters.iter();
            let caught_up = voters.filter(|it| {
                it.log_end_offset == quorum.high_watermark && it.last_caught_up_timestamp > 0
            });
            let is_complete = caught_up.count() == 3 && response.nodes.len() == 3;
            let is_led = quorum.leader_id.0 > 0 && quorum.high_watermark > 0;
            (is_complete && is_led)
                .then_some(())
                .ok_or(format!("{response:?}"))
        };
        Wait::seconds(30)
            .until("three voters have caught up", all_caught_up)
            .await;
        let other = kafka.call(2, &request("t")).await;
        assert_eq!(other.topics[0].partitions[0].error_code, UNKNOWN_TOPIC);
    }
}

/// Creates topic `t` on brokers 2 and 3, with one batch of two records from producer 7.
async fn cluster_with_one_batch(advertised: &str) -> (Vec<Harness>, [Client; 3]) {
    let (brokers, mut clients) = three_brokers(advertised).await;
    assert_eq!(
        create(
            &mut clients[1],
            topic_with_assignments("t", &[(0, &[2, 3])])
        )
        .await,
        None
    );
    let producer = ProducerIdentity {
        id: 7,
        epoch: 3,
        base_sequence: 0,
    };
    let mut builder = BatchBuilder::new(Compression::None).producer(producer);
    for _ in 0..2 {
        builder.push(&Record::default()).unwrap();
    }
    let batch = builder.build().unwrap().bytes().clone();
    assert_eq!(produce(&mut clients[1], "t", &[batch]).await, [(0, 0)]);
    wait_for_partitions(&brokers[0], "t", is_settled).await;
    (brokers, clients)
}

/// Returns for each log directory whether it holds topic data.
async fn holds_records(kafka: &mut Client) -> Vec<bool> {
    let request = DescribeLogDirsRequest::default().with_topics(None);
    let dirs = kafka.call(4, &request).await.results;
    assert!(
        dirs.iter()
            .all(|it| it.error_code == 0 && it.total_bytes > 0)
    );
    dirs.iter()
        .map(|dir| {
            dir.topics
                .iter()
                .any(|it| it.partitions[0].partition_size > 0)
        })
        .collect()
}

/// The id, epoch and last sequence of each producer.
async fn producers(kafka: &mut Client) -> Result<Vec<(i64, i32, i32)>, Code> {
    let topic = TopicRequest::default()
        .with_name(topic_name("t"))
        .with_partition_indexes(vec![0]);
    let response = kafka
        .call(
            0,
            &DescribeProducersRequest::default().with_topics(vec![topic]),
        )
        .await;
    let partition = &response.topics[0].partitions[0];
    let producers = partition
        .active_producers
        .iter()
        .map(|it| (it.producer_id.0, it.producer_epoch, it.last_sequence));
    Code::try_from_code(partition.error_code).map_or(Ok(producers.collect()), Err)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leaders_and_followers_report_their_replicas() {
    let (_brokers, [mut non_replica, leader, follower]) = cluster_with_one_batch("all").await;
    assert_eq!(holds_records(&mut non_replica).await, [false]);
    assert_eq!(
        producers(&mut non_replica).await,
        Err(Code::NotLeaderOrFollower)
    );
    for mut replica in [leader, follower] {
        assert_eq!(holds_records(&mut replica).await, [true]);
        assert_eq!(producers(&mut replica).await, Ok(vec![(7, 3, 1)]));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_proxied_client_sees_the_replicas_of_all_brokers() {
    let (_brokers, [mut kafka, ..]) = cluster_with_one_batch("one").await;
    assert_eq!(holds_records(&mut kafka).await, [false, true, true]);
    assert_eq!(producers(&mut kafka).await, Ok(vec![(7, 3, 1)]));
    let request =
        CreateTopicsRequest::default().with_topics(vec![topic_with_assignments("u", &[(0, &[0])])]);
    let created = kafka.call(7, &request).await.topics.remove(0);
    assert_eq!((created.error_code, created.replication_factor), (0, 3));
}
