//! Concurrent admin calls do not make each other fail, whichever of three brokers they reach.

use futures::future::join_all;
use headwater_proto::v1;
use kafka_protocol::ResponseError as Code;
use kafka_protocol::messages::incremental_alter_configs_request::{
    AlterConfigsResource, AlterableConfig,
};
use kafka_protocol::messages::{DeleteTopicsRequest, IncrementalAlterConfigsRequest};

use super::admin::{create, create_partitions, new_topic, partition_increase};
use super::several_brokers::three_brokers;
use super::*;

const ROUNDS: i32 = 10;

async fn set(kafka: &mut Client, name: &'static str, value: i32) -> Option<Code> {
    let config = AlterableConfig::default()
        .with_name(name.into())
        .with_value(Some(value.to_string().into()));
    let resource = AlterConfigsResource::default()
        .with_resource_type(2)
        .with_resource_name("t".into())
        .with_configs(vec![config]);
    let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
    Code::try_from_code(kafka.call(1, &request).await.responses[0].error_code)
}

async fn delete(kafka: &mut Client) -> Option<Code> {
    let request = DeleteTopicsRequest::default().with_topic_names(vec![topic_name("t")]);
    Code::try_from_code(kafka.call(5, &request).await.responses[0].error_code)
}

async fn update(
    harness: &Harness,
    revision: i64,
    config: v1::TopicConfig,
) -> Result<v1::Topic, String> {
    let topic = message!(Topic {
        name: "t",
        revision,
        config
    });
    let request = message!(UpdateTopicRequest { topic });
    harness
        .topics
        .clone()
        .update_topic(request)
        .await
        .map(|it| it.into_inner().topic.unwrap())
        .map_err(|it| crate::reason(&it))
}

fn segment_ms(ms: i32) -> v1::TopicConfig {
    message!(TopicConfig {
        segment_ms: i64::from(ms)
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_changes_of_one_topic_all_apply() {
    let (mut brokers, [mut a, mut b, mut c]) = three_brokers("all").await;
    brokers[0].create("t", 1).await;
    for round in 1..=ROUNDS {
        let value = 10_000_000 + round;
        let (first, second, third, over_grpc) = tokio::join!(
            set(&mut a, "retention.ms", value),
            set(&mut b, "retention.bytes", value),
            create_partitions(&mut c, partition_increase("t", 1 + round, None)),
            update(&brokers[1], 0, segment_ms(value)),
        );
        assert_eq!([first, second, third], [None; 3]);
        over_grpc.unwrap();
        let topic = update(&brokers[2], 0, segment_ms(value)).await.unwrap();
        let config = topic.config.unwrap();
        let values = [
            config.retention_ms,
            config.retention_bytes,
            config.segment_ms,
        ];
        assert_eq!(
            (topic.partitions, values),
            (1 + round, [Some(value.into()); 3])
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn exactly_one_of_several_equal_concurrent_requests_succeeds() {
    let (_brokers, mut clients) = three_brokers("all").await;
    let check = |mut results: Vec<Option<Code>>, code| {
        results.sort_by_key(Option::is_some);
        assert_eq!(results, [None, Some(code), Some(code)]);
    };
    for _ in 0..ROUNDS {
        let creates = clients
            .iter_mut()
            .map(|it| create(it, new_topic("t").with_num_partitions(1)));
        check(join_all(creates).await, Code::TopicAlreadyExists);
        let grows = clients
            .iter_mut()
            .map(|it| create_partitions(it, partition_increase("t", 2, None)));
        check(join_all(grows).await, Code::InvalidPartitions);
        check(
            join_all(clients.iter_mut().map(delete)).await,
            Code::UnknownTopicOrPartition,
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_creation_succeeds_while_another_client_keeps_deleting() {
    let (_brokers, [mut a, mut b, _]) = three_brokers("all").await;
    for _ in 0..ROUNDS {
        let deleted = async { while delete(&mut b).await.is_some() {} };
        let (created, ()) = tokio::join!(create(&mut a, new_topic("t")), deleted);
        assert_eq!(created, None);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_call_sees_what_another_broker_has_just_changed() {
    let (mut brokers, _) = three_brokers("all").await;
    for round in 0..ROUNDS as usize {
        let [first, second, third] = [0, 1, 2].map(|step| (round + step) % 3);
        let created = brokers[first].create("t", 1).await;
        let changed = update(&brokers[second], created.revision, segment_ms(600_000))
            .await
            .unwrap();
        let retention = message!(TopicConfig {
            retention_ms: 700_000_i64
        });
        let both = update(&brokers[third], changed.revision, retention)
            .await
            .unwrap();
        assert_eq!(both.config.unwrap().segment_ms, Some(600_000));
        let outdated = update(&brokers[first], changed.revision, segment_ms(800_000)).await;
        assert_eq!(outdated.unwrap_err(), "REVISION_MISMATCH");
        let request = message!(DeleteTopicRequest { name: "t" });
        brokers[first].topics.delete_topic(request).await.unwrap();
    }
}
