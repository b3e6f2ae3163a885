//! Groups and transactional producers continue after the groups topic, which stores their state, is
//! damaged or loses records.

use std::fs;
use std::path::PathBuf;

use headwater_e2e::remedy::Remedies;
use headwater_e2e::{Broker, BrokerOptions, headwater};
use headwater_record::partition_for_key;
use headwater_wait::observe;
use kafka_protocol::ResponseError;
use serde_json::Value;

use crate::fixture::{WAIT, health, json, run, wait_until_live};
use crate::kafka::{TransactionalProducer, Version, options, start};
use crate::lost_markers::{committed_up_to, damage};
use crate::no_loss::produce;
use crate::remedies::tier::wait_for_file;

/// Returns two names that map to partition 0 of the groups topic, for use as groups or
/// transactional ids.
pub(crate) fn names() -> [String; 2] {
    let is_first = |name: &String| partition_for_key(format!("default/{name}").as_bytes(), 16) == 0;
    let mut names = (0..1_000)
        .map(|number| format!("name-{number}"))
        .filter(is_first);
    std::array::from_fn(|_| names.next().unwrap())
}

/// Returns the directory of partition 0 of the groups topic. It recognises that topic as the only
/// one with a partition 15.
fn replica(broker: &Broker) -> PathBuf {
    let topics = fs::read_dir(broker.data_dir().join("topics")).unwrap();
    let mut topics = topics.map(|entry| entry.unwrap().path());
    topics
        .find(|topic| topic.join("15").exists())
        .unwrap()
        .join("0")
}

pub(crate) fn move_to(broker: &Broker, replicas: &str) {
    run(
        broker,
        &format!("cluster move headwater/__headwater_groups 0 --to {replicas} --yes --wait"),
    );
}

fn commit(broker: &Broker, group: &str, offset: u64) {
    run(
        broker,
        &format!("group reset {group} --topic t --to {offset} --yes"),
    );
}

fn committed(broker: &Broker, group: &str) -> Value {
    let output = WAIT.until_blocking("the group is available", || {
        let output = headwater(&broker.endpoint(), &["group", "lag", group, "-o", "json"]);
        observe(output, |output| output.status.success())
    });
    let lag: Value = serde_json::from_slice(&output.stdout).unwrap();
    lag["partitions"][0]["committed_offset"].clone()
}

/// Commits offset 7 for the first group of [`names`], and then the offsets 1 to 3 for the second.
pub(crate) fn commit_both(broker: &Broker) {
    run(broker, "topic create t --partitions 1");
    produce(broker, "one", 10, "");
    let [first, second] = names();
    commit(broker, &first, 7);
    (1..=3).for_each(|offset| commit(broker, &second, offset));
}

fn damage_batch(broker: &Broker, index: usize) {
    let mut indexes = 0..;
    damage(&replica(broker), |_| indexes.next() == Some(index));
}

fn wait_for_repair(broker: &Broker) -> String {
    WAIT.until_blocking("the damage is gone", || {
        observe(health(broker), |report| !report.contains("\"DATA_LOSS\""))
    })
}

#[tokio::test]
#[ignore = "needs a broker process, and is slow"]
async fn damage_in_the_only_replica_loses_only_the_damaged_commit() {
    for (batch, offset) in [(2, 3), (3, 3), (4, 2)] {
        let (mut brokers, _secret) = start(1, &[]);
        let [first, _] = names();
        TransactionalProducer::start(&brokers, &first, Version::V1).await;
        let broker = &mut brokers[0];
        commit_both(broker);
        broker.stop();
        damage_batch(broker, batch);
        broker.restart();

        assert_eq!(names().map(|group| committed(broker, &group)), [7, offset]);
        assert!(run(broker, "group list").contains(&first));
        run(broker, "transaction list");
        assert!(wait_for_repair(broker).contains("GROUP_RECORDS_LOST"));
        commit(broker, &first, 8);
        broker.kill();
        broker.restart();
        assert_eq!(names().map(|group| committed(broker, &group)), [8, offset]);
        let report = health(broker);
        assert!(!report.contains("__headwater_groups"), "{report}");
        let mut producer = TransactionalProducer::start(&brokers, &first, Version::V1).await;
        producer.transact("new", true).await.unwrap();
    }
}

#[test]
#[ignore = "needs three broker processes, and is slow"]
fn an_intact_replica_replaces_a_damaged_coordinator_while_a_broker_is_down() {
    let (mut brokers, _secret) = start(3, &[]);
    commit_both(&brokers[0]);
    move_to(&brokers[0], "3,2,1");
    brokers[1].stop();
    damage_batch(&brokers[1], 0);
    brokers[1].restart();
    wait_until_live(&brokers[0], 3);
    WAIT.until_blocking("all replicas are in sync", || {
        observe(health(&brokers[0]), |report| {
            !report.contains("REPLICAS_BEHIND")
        })
    });
    run(&brokers[0], "broker drain 1 --yes --wait");
    brokers[2].kill();
    WAIT.until_blocking("broker 2 meets the damage", || {
        observe(brokers[1].log(), |log| {
            log.contains("cannot load the groups")
        })
    });

    assert_eq!(names().map(|group| committed(&brokers[0], &group)), [7, 3]);
    brokers[2].restart();
    assert!(!wait_for_repair(&brokers[0]).contains("GROUP_RECORDS_LOST"));
}

async fn start_producers(brokers: &[Broker]) -> [TransactionalProducer; 2] {
    let [first, second] = names();
    [
        TransactionalProducer::start(brokers, &first, Version::V1).await,
        TransactionalProducer::start(brokers, &second, Version::V2).await,
    ]
}

async fn commit_each(producers: &mut [TransactionalProducer], value: &str) {
    for producer in producers {
        producer.transact(value, true).await.unwrap();
    }
}

#[tokio::test]
#[ignore = "needs five broker processes, and is slow"]
async fn new_producers_work_after_the_printed_election_for_a_groups_partition() {
    let (mut brokers, _secret) = start(5, &[]);
    run(
        &brokers[0],
        "topic create t --partitions 1 --replication-factor 1",
    );
    run(&brokers[0], "cluster move t 0 --to 1 --yes --wait");
    let mut producers = start_producers(&brokers).await;
    move_to(&brokers[0], "3,4,5");
    commit_each(&mut producers, "old").await;
    let [group, _] = names();
    commit(&brokers[0], &group, 1);
    brokers[4].stop();
    for _ in 0..5 {
        commit_each(&mut producers, "old").await;
    }
    brokers[2].kill();
    brokers[3].kill();
    brokers[4].restart();
    wait_until_live(&brokers[0], 3);
    Remedies::new(brokers[0].endpoint()).apply("NO_LEADER", "cluster elect-leader");
    brokers[3].restart();

    assert_eq!(committed(&brokers[0], &group), 1);
    commit_each(&mut start_producers(&brokers).await, "new").await;
    assert_eq!(
        committed_up_to(&brokers[0], "new").await,
        [&["old"; 12][..], &["new"; 2]].concat()
    );
}

#[tokio::test]
#[ignore = "needs three broker processes, and is slow"]
async fn a_recovery_from_a_stale_survivor_commits_no_aborted_transaction() {
    let (mut brokers, _secret) = start(3, &[]);
    run(&brokers[0], "topic create t --partitions 1");
    let mut producers = start_producers(&brokers).await;
    commit_each(&mut producers, "old").await;
    for producer in &mut producers {
        producer.send("aborted").await.unwrap();
    }
    brokers[0].stop();
    for producer in &mut producers {
        producer.end(false).await.unwrap();
    }
    brokers.drain(1..).for_each(|mut lost| _ = lost.kill());
    let directory = brokers[0].data_dir().display();
    run(
        &brokers[0],
        &format!("quorum recover --data-dir {directory} --yes"),
    );
    brokers[0].restart();

    for producer in &mut producers {
        let result = producer.transact("zombie", true).await;
        assert!(
            matches!(
                result,
                Err(ResponseError::ProducerFenced | ResponseError::InvalidProducerEpoch)
            ),
            "{result:?}"
        );
    }
    commit_each(&mut start_producers(&brokers).await, "new").await;
    assert_eq!(
        committed_up_to(&brokers[0], "new").await,
        ["old", "old", "new", "new"]
    );
}

#[tokio::test]
#[ignore = "needs a broker process, and is slow"]
async fn transactional_ids_work_after_a_restore() {
    let scratch = tempfile::tempdir().unwrap();
    let url = format!("fs://{}", scratch.path().join("tier").display());
    let setting = format!("tier.url={url}");
    let (mut brokers, _secret) = start(1, &[&setting, "tier.commit_interval=250ms"]);
    run(
        &brokers[0],
        "topic create t --partitions 1 --segment-bytes 64KiB",
    );
    let mut producers = start_producers(&brokers).await;
    for _ in 0..5 {
        commit_each(&mut producers, "old").await;
    }
    produce(&brokers[0], "plain", 100, "--batch-size 1KiB");
    WAIT.until_blocking("the transactions are tiered", || {
        observe(json(&brokers[0], "tier status t"), |status| {
            status["partitions"][0]["tier_end_offset"].as_u64() > Some(20)
        })
    });
    // Wait for the topic's metadata too. It is uploaded separately, up to a second after the
    // topic's creation.
    let admin = brokers[0].client().await.admin();
    let topic_id = admin.get_topic("t").await.unwrap().topic_id;
    wait_for_file(scratch.path(), &format!("/{topic_id}/topic-"));
    brokers[0].kill();
    let data_dir = scratch.path().join("restored");
    run(
        &brokers[0],
        &format!("restore --from {url} --data-dir {}", data_dir.display()),
    );
    let restored = [Broker::start_with(BrokerOptions {
        data_dir: Some(data_dir),
        ..options(&[&setting])
    })];

    commit_each(&mut start_producers(&restored).await, "new").await;
    let mut values = committed_up_to(&restored[0], "new").await;
    values.retain(|value| !value.starts_with("plain"));
    assert_eq!(values, [&["old"; 10][..], &["new"; 2]].concat());
}
