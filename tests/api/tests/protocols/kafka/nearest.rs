//! Fetches with a rack (KIP-392). Broker 1 leads, and broker 2 follows in the consumer's rack.

use headwater_api_tests::cluster::wait_for_partitions;
use headwater_api_tests::cluster::{RACK, set_rack};
use headwater_wait::{Wait, observe};
use kafka_protocol::ResponseError as Code;
use kafka_protocol::messages::ProduceRequest;
use kafka_protocol::messages::create_topics_request::CreatableTopicConfig;
use kafka_protocol::messages::fetch_response::PartitionData;
use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};

use super::admin::{create, topic_with_assignments};
use super::several_brokers::three_brokers;
use super::*;

const WAIT: Wait = Wait::seconds(60).every_ms(10);
const NOT_LEADER: i16 = 6;

/// Creates the topic `t` with one record. It commits only with all three replicas.
async fn start(advertised: &str) -> (Vec<Harness>, [Client; 3]) {
    let (brokers, mut clients) = three_brokers(advertised).await;
    let min_isr = CreatableTopicConfig::default()
        .with_name("min.insync.replicas".into())
        .with_value(Some("3".into()));
    let topic = topic_with_assignments("t", &[(0, &[1, 2, 3])]).with_configs(vec![min_isr]);
    let topic = match advertised {
        "all" => topic,
        _ => topic
            .with_assignments(Vec::new())
            .with_num_partitions(1)
            .with_replication_factor(3),
    };
    assert_eq!(create(&mut clients[0], topic).await, None);
    set_rack(&brokers, 1).await;
    WAIT.until("the leader accepts a record", async || {
        let stored = produce(&mut clients[0], "t", &[batch(&["tea"]).bytes().clone()]).await;
        observe(stored, |stored| stored[0].0 == 0)
    })
    .await;
    (brokers, clients)
}

fn at(offset: i64) -> FetchPartition {
    FetchPartition::default()
        .with_fetch_offset(offset)
        .with_partition_max_bytes(1 << 20)
}

async fn fetch_in(
    kafka: &mut Client,
    rack: &'static str,
    partition: FetchPartition,
    wait_ms: i32,
) -> PartitionData {
    let topic = FetchTopic::default()
        .with_topic(topic_name("t"))
        .with_partitions(vec![partition]);
    let request = FetchRequest::default()
        .with_rack_id(rack.into())
        .with_max_wait_ms(wait_ms)
        .with_min_bytes(1)
        .with_topics(vec![topic]);
    kafka
        .call(12, &request)
        .await
        .responses
        .remove(0)
        .partitions
        .remove(0)
}

/// Returns the error code, the preferred read replica and the number of batches.
fn summary(data: &PartitionData) -> (i16, i32, usize) {
    let records = data.records.clone().unwrap_or_default();
    let batches = headwater_record::headers(&records).count();
    (data.error_code, data.preferred_read_replica.0, batches)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_redirects_a_valid_fetch_once_and_the_follower_serves_it() {
    let (_brokers, [mut leader, mut follower, mut other]) = start("all").await;
    let out_of_range = (Code::OffsetOutOfRange.code(), -1, 0);
    assert_eq!(
        summary(&fetch_in(&mut leader, RACK, at(2), 0).await),
        out_of_range
    );
    assert_eq!(
        summary(&fetch_in(&mut leader, "far", at(0), 0).await),
        (0, -1, 1)
    );
    let redirect = fetch_in(&mut leader, RACK, at(0), 30_000).await;
    assert_eq!(
        (summary(&redirect), redirect.high_watermark),
        ((0, 2, 0), 1)
    );
    let returned = fetch_in(&mut leader, RACK, at(0), 0).await;
    assert_eq!(summary(&returned), (0, -1, 1));

    let served = fetch_in(&mut follower, RACK, at(0), 30_000).await;
    assert_eq!(served, returned);
    let newer_epoch = at(0).with_current_leader_epoch(9);
    for (rack, partition) in [
        ("", at(0)),
        (RACK, at(2)),
        (RACK, at(-1)),
        (RACK, newer_epoch),
    ] {
        let rejected = fetch_in(&mut follower, rack, partition, 0).await;
        assert_eq!(summary(&rejected), (NOT_LEADER, -1, 0));
    }
    assert_eq!(
        fetch_in(&mut other, RACK, at(0), 0).await.error_code,
        NOT_LEADER
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_follower_withholds_uncommitted_records_and_then_stops_serving() {
    let (mut brokers, [mut leader, mut follower, _]) = start("all").await;
    brokers.remove(2).broker.stop().await.unwrap();
    wait_for_partitions(&brokers[0], "t", |it| it.isr.len() == 2).await;
    let records = Some(batch(&["uncommitted"]).bytes().clone());
    let topic = TopicProduceData::default()
        .with_name(topic_name("t"))
        .with_partition_data(vec![PartitionProduceData::default().with_records(records)]);
    let request = ProduceRequest::default()
        .with_acks(1)
        .with_topic_data(vec![topic]);
    WAIT.until("the leader stores the record", async || {
        leader.call(12, &request).await.responses[0].partition_responses[0].error_code == 0
    })
    .await;
    // An offset up to the follower's log end is no error.
    WAIT.until("the follower has stored it", async || {
        let ahead = fetch_in(&mut follower, RACK, at(2), 0).await;
        observe((summary(&ahead), ahead.high_watermark), |it| {
            *it == ((0, -1, 0), 1)
        })
    })
    .await;
    WAIT.until("the follower sends the consumer back", async || {
        let (code, _, batches) = summary(&fetch_in(&mut follower, RACK, at(1), 100).await);
        assert_eq!(batches, 0);
        code == NOT_LEADER
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_behind_one_address_is_not_redirected() {
    let (_brokers, clients) = start("one").await;
    for mut kafka in clients {
        assert_eq!(
            summary(&fetch_in(&mut kafka, RACK, at(0), 30_000).await),
            (0, -1, 1)
        );
    }
}
