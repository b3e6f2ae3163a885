//! A transaction does not commit after one of its partitions has lost records.

use std::time::Duration;

use headwater_client::{
    CommitOutcome, ProducerRecord, TransactionConfig, TransactionalProducer as SdkProducer,
};
use headwater_e2e::Broker;
use headwater_wait::observe;
use kafka_protocol::ResponseError;

use crate::fixture::{WAIT, json, restart, run, wait_until_live};
use crate::kafka::{TransactionalProducer, Version, start};
use crate::lost_markers::committed_up_to;
use crate::no_loss::{partition, produce, wait_for_isr};

const ACCEPT_LOSS: &str = "cluster elect-leader t 0 --broker 3 --accept-loss --yes";

/// Broker 2 is the only broker with the newest records of `t`. This kills it, restarts broker 3,
/// and elects broker 3 as the leader, so that those records are lost.
fn elect_stale_replica(brokers: &mut [Broker]) {
    leave_only_stale_replica(brokers);
    run(&brokers[0], ACCEPT_LOSS);
}

/// Leaves `t` without a leader, because its only live replica, on broker 3, is not in sync.
fn leave_only_stale_replica(brokers: &mut [Broker]) {
    brokers[1].kill();
    brokers[2].restart();
    WAIT.until_blocking("broker 2 is fenced", || {
        observe(json(&brokers[0], "cluster brokers"), |list| {
            list["brokers"][1]["state"] != "live"
        })
    });
    wait_until_live(&brokers[0], 2);
}

async fn transact(producer: &mut SdkProducer, value: &'static str) -> CommitOutcome {
    let mut transaction = producer.begin().await.unwrap();
    for topic in ["t", "intact"] {
        let record = ProducerRecord::new(topic, value);
        transaction.send(record).await.unwrap();
    }
    transaction.commit().await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn a_commit_fails_after_a_loss_and_its_producer_continues() {
    let (mut brokers, _secret) = start(3, &[]);
    for line in [
        "topic create t --partitions 1 --replication-factor 2 --min-in-sync-replicas 1",
        "cluster move t 0 --to 2,3 --yes --wait",
        "topic create intact --partitions 1 --replication-factor 3 --min-in-sync-replicas 3",
    ] {
        run(&brokers[0], line);
    }
    let mut v1 = TransactionalProducer::start(&brokers, "v1", Version::V1).await;
    let mut v2 = TransactionalProducer::start(&brokers, "v2", Version::V2).await;
    let client = brokers[0].client().await;
    let config = TransactionConfig::new("sdk").timeout(Duration::from_secs(900));
    let mut sdk = client.transactional_producer(config).await.unwrap();

    brokers[2].stop();
    wait_for_isr(&brokers[0], &[2]);
    v1.send("lost").await.unwrap();
    v2.send("lost").await.unwrap();
    // The SDK sends its records only when it commits. `intact` needs three in-sync replicas and
    // broker 3 is down, so the commit blocks after its record for `t` is written.
    let committing = tokio::spawn(async move { (transact(&mut sdk, "torn").await, sdk) });
    WAIT.until_blocking("all three producers have written to t", || {
        observe(partition(&brokers[0]), |it| it["high_watermark"] == 3)
    });
    elect_stale_replica(&mut brokers);
    // Brokers 2 and 3 have been stopped above. Restart broker 1 too, so that every coordinator has
    // had to reload its transactions from its log.
    restart(&mut brokers[0]);
    wait_until_live(&brokers[0], 2);
    produce(&brokers[0], "plain", 1, "");

    run(&brokers[0], "topic edit intact --min-in-sync-replicas 1");
    let (outcome, mut sdk) = committing.await.unwrap();
    let CommitOutcome::Aborted(error) = outcome else {
        panic!("{outcome:?}");
    };
    assert_eq!(error.reason(), "TRANSACTION_ABORTED");
    assert_eq!(v1.end(true).await, Err(ResponseError::UnknownProducerId));
    assert_eq!(v2.end(true).await, Err(ResponseError::TransactionAbortable));

    v1.end(false).await.unwrap();
    let mut v1 = TransactionalProducer::start(&brokers, "v1", Version::V1).await;
    v1.transact("v1", true).await.unwrap();
    v2.end(false).await.unwrap();
    v2.transact("v2", true).await.unwrap();
    transact(&mut sdk, "sdk").await.into_result().unwrap();
    let values = committed_up_to(&brokers[0], "sdk").await;
    assert!(values[0].starts_with("plain"));
    assert_eq!(values[1..], ["v1", "v2", "sdk"]);
    let intact = WAIT.until_blocking("the other topic has a committed record", || {
        observe(run(&brokers[0], "consume intact"), |it| !it.is_empty())
    });
    assert_eq!(intact.trim(), "sdk");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn a_commit_that_arrives_before_the_election_with_loss_fails_too() {
    let (mut brokers, _secret) = start(3, &[]);
    for line in [
        "topic create t --partitions 1 --replication-factor 2 --min-in-sync-replicas 1",
        "cluster move t 0 --to 2,3 --yes --wait",
    ] {
        run(&brokers[0], line);
    }
    let mut producer = TransactionalProducer::start(&brokers, "v2", Version::V2).await;
    brokers[2].stop();
    wait_for_isr(&brokers[0], &[2]);
    producer.send("lost").await.unwrap();
    leave_only_stale_replica(&mut brokers);
    assert!(producer.is_commit_deferred().await);

    run(&brokers[0], ACCEPT_LOSS);
    let result = producer.end(true).await;
    assert_eq!(result, Err(ResponseError::TransactionAbortable));
}
