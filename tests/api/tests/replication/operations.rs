//! Admin operations on brokers, interleaved with produce traffic.

use headwater_api_tests::cluster::{
    broker_id, empty_dir, join, start, values, wait_for_partitions,
};
use headwater_broker::runtime::findings::FindingReason;
use headwater_core::ids::BrokerId;
use headwater_core::metadata::{AdminState, Image, Partition};
use headwater_wait::{Wait, observe};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::*;

const PARTITIONS: i32 = 3;

/// Starts three brokers and creates a topic with replication factor 2.
async fn start_cluster_with_topic() -> Vec<Harness> {
    let mut brokers = start(vec![empty_dir(), empty_dir(), empty_dir()]).await;
    await_image(&brokers[0], |image| {
        image.brokers().all(|broker| !broker.fenced)
    })
    .await;
    let topic = v1::Topic {
        name: "orders".to_owned(),
        partitions: PARTITIONS,
        replication_factor: 2,
        ..v1::Topic::default()
    };
    let create = CreateTopicRequest {
        extended_config: None,
        topic: Some(topic),
        validate_only: false,
    };
    brokers[0].topics.create_topic(create).await.unwrap();
    wait_for_partitions(&brokers[0], "orders", |partition| partition.isr.len() == 2).await;
    brokers
}

/// Waits until a broker's metadata image satisfies the predicate.
async fn await_image(harness: &Harness, predicate: impl Fn(&Image) -> bool) {
    let broker = harness.broker.facade();
    Wait::seconds(30)
        .every_ms(20)
        .until("a change of the metadata", async || {
            let (image, quorum) = (broker.image(), broker.quorum_status());
            if predicate(&image) {
                return Ok(());
            }
            let brokers: Vec<_> = image.brokers().collect();
            let partitions: Vec<_> = image.all_partitions().collect();
            Err(format!("{brokers:#?} {partitions:#?} {quorum:?}"))
        })
        .await;
}

/// Produces a value to each partition through its leader.
async fn produce(brokers: &mut [Harness], value: &str) {
    for partition in 0..PARTITIONS {
        let image = brokers[0].broker.image();
        let topic = image.topics().next().unwrap();
        let leader = topic.partitions[partition as usize].leader;
        await_leadership(brokers, partition, leader.unwrap()).await;
        brokers
            .iter_mut()
            .find(|broker| Some(broker_id(broker)) == leader)
            .unwrap()
            .produce("orders", partition, &[value])
            .await;
    }
}

/// Waits until a broker knows that it leads the partition.
async fn await_leadership(brokers: &[Harness], partition: i32, leader: BrokerId) {
    let leads = |image: &Image| {
        let topic = image.topics().next().unwrap();
        topic.partitions[partition as usize].leader == Some(leader)
    };
    let broker = brokers
        .iter()
        .find(|broker| broker_id(broker) == leader)
        .unwrap();
    await_image(broker, leads).await;
    broker.broker.metadata().wait_reconciled().await;
}

fn leads(broker: BrokerId) -> impl Fn(&Partition) -> bool {
    move |partition| partition.leader == Some(broker)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn draining_undraining_and_decommissioning_a_broker_loses_no_record() {
    let mut brokers = start_cluster_with_topic().await;
    produce(&mut brokers, "a").await;
    let last = broker_id(&brokers[2]);
    let broker_id = last.0 as i32;
    let led_count = |image: &Image| {
        let partitions = image.topics().next().unwrap().partitions.clone();
        partitions
            .iter()
            .filter(|partition| leads(last)(partition))
            .count()
    };
    assert_eq!(led_count(&brokers[0].broker.image()), 1);

    let drain = |validate_only| v1::DrainBrokerRequest {
        broker_id,
        validate_only,
    };
    let planned = brokers[0].cluster.drain_broker(drain(true)).await.unwrap();
    let moves = planned.into_inner().plan.unwrap().moves;
    assert_eq!((moves.len(), moves[0].leader_before), (1, broker_id));
    assert_eq!(
        led_count(&brokers[0].broker.image()),
        1,
        "nothing has happened"
    );
    // Any broker accepts the request.
    brokers[1].cluster.drain_broker(drain(false)).await.unwrap();
    await_image(&brokers[0], |image| led_count(image) == 0).await;
    produce(&mut brokers, "b").await;

    let undrain = v1::UndrainBrokerRequest {
        broker_id,
        validate_only: false,
    };
    brokers[0].cluster.undrain_broker(undrain).await.unwrap();
    await_image(&brokers[0], |image| led_count(image) == 1).await;
    produce(&mut brokers, "c").await;

    let leave = v1::DecommissionBrokerRequest {
        broker_id,
        validate_only: false,
    };
    brokers[2].cluster.decommission_broker(leave).await.unwrap();
    for broker in &brokers {
        await_image(broker, |image| image.broker(last).is_none()).await;
    }
    let findings = brokers[2].broker.facade().all_findings();
    let is_retired_finding = |finding: &headwater_broker::runtime::findings::Finding| {
        finding.reason == FindingReason::BrokerRetired
    };
    assert!(findings.iter().any(is_retired_finding), "{findings:?}");
    produce(&mut brokers, "d").await;
    let first = brokers[0].broker.internal_address().unwrap().to_string();
    assert_retired_broker_stays_unready(brokers.pop().unwrap(), &first).await;
    let mut expected = ["a", "b", "c", "d"].repeat(PARTITIONS as usize);
    expected.sort_unstable();
    assert_eq!(values(&mut brokers, "orders", PARTITIONS).await, expected);
}

/// Restarts a retired broker and asserts that it keeps running but never becomes ready.
async fn assert_retired_broker_stays_unready(retired: Harness, first: &str) {
    let Harness { dir, broker, .. } = retired;
    let http = broker.http_address().to_string();
    broker.stop().await.unwrap();
    let secret = dir.path().join("secret").display().to_string();
    let settings = [
        ("form", "false"),
        ("join", first),
        ("node_name", "broker-2"),
        ("listen.internal", "127.0.0.1:0"),
        ("listen.http", &http),
        ("internal.secret_file", &secret),
    ];
    let started = start_broker(dir.path(), &settings);
    let reported =
        Wait::seconds(60)
            .every_ms(100)
            .until("it reports its decommission", async || {
                observe(get(&http, "/readyz").await, |response| {
                    response.contains("was decommissioned")
                })
            });
    tokio::select! {
        started = started => panic!("it started: {}", started.is_ok()),
        _ = reported => {}
    }
}

/// Returns the response to an HTTP GET, or an empty string if nothing is listening.
async fn get(address: &str, path: &str) -> String {
    let mut response = String::new();
    if let Ok(mut stream) = TcpStream::connect(address).await {
        let request = format!("GET {path} HTTP/1.1\r\nhost: broker\r\nconnection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        drop(stream.read_to_string(&mut response).await);
    }
    response
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replacement_broker_takes_over_the_lost_replicas_and_is_rebalanced() {
    let mut brokers = start_cluster_with_topic().await;
    produce(&mut brokers, "a").await;
    let lost = brokers.pop().unwrap();
    let old = broker_id(&lost);
    lost.broker.stop().await.unwrap();
    produce(&mut brokers, "b").await;
    let replace = v1::ReplaceBrokerRequest {
        broker_id: old.0 as i32,
        ..v1::ReplaceBrokerRequest::default()
    };
    let replaced = brokers[0].cluster.replace_broker(replace).await.unwrap();
    assert_eq!(
        replaced.into_inner().replacement_id,
        0,
        "no replacement has joined yet"
    );
    let is_leaving = |image: &Image| image.broker(old).unwrap().admin_state == AdminState::Leaving;
    await_image(&brokers[0], is_leaving).await;

    let first = brokers[0].broker.internal_address().unwrap().to_string();
    brokers.push(join(&first, "broker-2").await);
    let new = broker_id(&brokers[2]);
    await_image(&brokers[0], |image| {
        image.broker(new).is_some_and(|new| !new.fenced)
    })
    .await;
    let replaced = brokers[0].cluster.replace_broker(replace).await.unwrap();
    assert_eq!(replaced.into_inner().replacement_id, new.0 as i32);
    await_image(&brokers[0], |image| image.broker(old).is_none()).await;
    wait_for_partitions(&brokers[0], "orders", |partition| partition.isr.len() == 2).await;
    let balance = v1::RebalancePartitionsRequest {
        validate_only: false,
    };
    brokers[0]
        .cluster
        .rebalance_partitions(balance)
        .await
        .unwrap();
    let leads_one = |image: &Image| {
        let partitions = &image.topics().next().unwrap().partitions;
        partitions
            .iter()
            .filter(|partition| leads(new)(partition))
            .count()
            == 1
    };
    await_image(&brokers[0], leads_one).await;
    produce(&mut brokers, "c").await;
    let mut expected = ["a", "b", "c"].repeat(PARTITIONS as usize);
    expected.sort_unstable();
    assert_eq!(values(&mut brokers, "orders", PARTITIONS).await, expected);
}
