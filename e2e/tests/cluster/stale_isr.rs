//! The most complete copy of a partition is never deleted, whether the ISR is stale or an operator
//! accepts a loss.

use headwater_e2e::Broker;
use headwater_wait::observe;
use serde_json::json;
use tempfile::TempDir;

use crate::fixture::{WAIT, health, run, start, wait_until_live};
use crate::no_loss::{consume, directory, partition, produce, wait_for_isr};
use crate::quorum::await_voters;

const RECORDS: usize = 100;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn a_lower_replication_factor_keeps_a_live_replica() {
    let (mut brokers, _secret) = start(3, &[]);
    await_voters(&brokers[0], &[1, 2, 3]).await;
    run(&brokers[0], "topic create t --partitions 1");
    run(&brokers[0], "cluster move t 0 --to 3,1,2 --yes --wait");
    produce(&brokers[0], "one", RECORDS, "");
    brokers[2].pause();
    run(&brokers[0], "topic edit t --replication-factor 1");
    brokers[2].kill();
    wait_until_live(&brokers[0], 2);
    let after_failover = partition(&brokers[0]);
    assert!(
        after_failover["leader"].as_i64() > Some(0),
        "{after_failover}"
    );
    assert_eq!(consume(&brokers[0]).len(), RECORDS);

    brokers[2].restart();
    WAIT.until_blocking("one replica remains", || {
        observe(partition(&brokers[0]), |partition| {
            partition["replicas"].as_array().unwrap().len() == 1
        })
    });
    assert_eq!(consume(&brokers[0]).len(), RECORDS);
}

/// Returns five brokers. The partition's only replica is on broker 5, which is lost. Broker 4 still
/// has a copy on its disk: it was down when its replica was removed, and is still down.
async fn with_former_replica() -> (Vec<Broker>, TempDir) {
    let (mut brokers, secret) = start(5, &[]);
    await_voters(&brokers[0], &[1, 2, 3, 4, 5]).await;
    run(
        &brokers[0],
        "topic create t --partitions 1 --replication-factor 2",
    );
    run(&brokers[0], "cluster move t 0 --to 5,4 --yes --wait");
    produce(&brokers[0], "one", RECORDS, "");
    brokers[3].stop();
    wait_for_isr(&brokers[0], &[5]);
    run(&brokers[0], "topic edit t --replication-factor 1");
    assert_eq!(partition(&brokers[0])["replicas"], json!([5]));
    brokers[4].kill();
    wait_until_live(&brokers[0], 3);
    (brokers, secret)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs several broker processes, and is slow"]
async fn an_accepted_loss_uses_the_copy_of_a_former_replica() {
    for (command, replica) in [
        ("broker replace 5 --by 1", 1),
        ("cluster elect-leader t 0 --broker 4", 4),
    ] {
        let (mut brokers, _secret) = with_former_replica().await;
        brokers[3].restart();
        wait_until_live(&brokers[0], 4);
        run(&brokers[0], &format!("{command} --accept-loss --yes"));
        wait_for_isr(&brokers[0], &[replica]);
        assert_eq!(consume(&brokers[0]).len(), RECORDS, "{command}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs several broker processes, and is slow"]
async fn a_former_replica_that_returns_after_an_accepted_loss_is_quarantined() {
    let (mut brokers, _secret) = with_former_replica().await;
    run(&brokers[0], "broker replace 5 --by 1 --accept-loss --yes");
    wait_for_isr(&brokers[0], &[1]);
    brokers[3].restart();
    let replica = directory(&brokers[3]);
    WAIT.until_blocking("the former replica is closed", || !replica.exists());
    let quarantine = std::fs::read_dir(brokers[3].data_dir().join("quarantine"));
    let kept = quarantine
        .expect("the copy is kept")
        .next()
        .unwrap()
        .unwrap();
    let segment = std::fs::read(kept.path().join(format!("{:020}.log", 0))).unwrap();
    assert!(!segment.is_empty());
    WAIT.until_blocking("the finding", || {
        observe(health(&brokers[0]), |health| health.contains("QUARANTINED"))
    });
}
