//! A batch that follows one with a retryable error never gets `OUT_OF_ORDER_SEQUENCE_NUMBER`, which
//! would make librdkafka duplicate records.

use headwater_core::metadata::Command;

use super::*;
use crate::cluster;

const CORRUPT_MESSAGE: i16 = 2;
const NOT_LEADER: i16 = 6;
const NOT_ENOUGH_REPLICAS: i16 = 19;

fn batch_with_sequence(base_sequence: i32) -> Bytes {
    let producer = ProducerIdentity {
        id: 7,
        epoch: 0,
        base_sequence,
    };
    let mut builder = BatchBuilder::new(Compression::None).producer(producer);
    builder.push(&Record::default()).unwrap();
    builder.build().unwrap().bytes().clone()
}

async fn codes(kafka: &mut Client, batches: &[Bytes]) -> Vec<i16> {
    produce(kafka, "t", batches)
        .await
        .into_iter()
        .map(|(code, _)| code)
        .collect()
}

#[tokio::test]
async fn batches_after_a_rejected_one_are_retryable_until_it_is_resent() {
    let (mut harness, mut kafka) = start(&[]).await;
    assert_eq!(
        codes(&mut kafka, &[batch_with_sequence(0)]).await,
        [UNKNOWN_TOPIC]
    );
    harness.create("t", 1).await;
    let following = codes(&mut kafka, &[1, 2].map(batch_with_sequence)).await;
    assert_eq!(following, [NOT_ENOUGH_REPLICAS; 2]);
    let resent = produce(&mut kafka, "t", &[0, 1, 2].map(batch_with_sequence)).await;
    assert_eq!(resent, [(0, 0), (0, 1), (0, 2)]);
}

#[tokio::test]
async fn a_real_gap_is_still_reported_after_a_rejection() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    let mut damaged = batch_with_sequence(1).to_vec();
    *damaged.last_mut().unwrap() ^= 1;
    let damaged = Bytes::from(damaged);
    let sent = [
        batch_with_sequence(0),
        damaged.clone(),
        batch_with_sequence(2),
        batch_with_sequence(2),
    ];
    let abandoned = [0, CORRUPT_MESSAGE, NOT_ENOUGH_REPLICAS, OUT_OF_ORDER];
    assert_eq!(codes(&mut kafka, &sent).await, abandoned);
    let skipped = codes(&mut kafka, &[damaged, batch_with_sequence(3)]).await;
    assert_eq!(skipped, [CORRUPT_MESSAGE, OUT_OF_ORDER]);
}

#[tokio::test(flavor = "multi_thread")]
async fn gaining_leadership_between_two_batches_causes_no_gap() {
    let dirs = [(); 2].map(|()| cluster::empty_dir()).into();
    let mut brokers = cluster::start_with(dirs, &[("listen.kafka_brokers", "all")]).await;
    brokers[0].create("t", 1).await;
    for harness in &brokers {
        cluster::wait_for_partitions(harness, "t", |partition| partition.isr.len() == 2).await;
    }
    let image = brokers[0].broker.image();
    let leader = image.topics().next().unwrap().partitions[0].leader.unwrap();
    brokers.sort_by_key(|harness| cluster::broker_id(harness) == leader);
    let mut kafka = Client::connect(&brokers[0]).await;
    assert_eq!(
        codes(&mut kafka, &[batch_with_sequence(0)]).await,
        [NOT_LEADER]
    );

    let old_leader = &brokers[1].broker;
    let fence = Command::FenceBroker(image.broker(leader).unwrap().peer());
    old_leader.metadata().propose(fence).await.unwrap();
    cluster::wait_for_partitions(&brokers[0], "t", |partition| {
        partition.leader != Some(leader)
    })
    .await;
    brokers[0].broker.metadata().wait_reconciled().await;
    let following = codes(&mut kafka, &[batch_with_sequence(1)]).await;
    assert!([NOT_LEADER, NOT_ENOUGH_REPLICAS].contains(&following[0]));
}
