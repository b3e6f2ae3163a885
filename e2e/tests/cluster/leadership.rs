//! Leadership moves off a broker that cannot accept writes, and returns to the preferred replica.

use bytes::Bytes;
use headwater_client::types::{Partition, TopicConfig};
use headwater_client::{Client, Record};
use headwater_e2e::{
    BrokerOptions, History, SmallDisk, headwater, read_all, require_root, start_cluster,
};
use headwater_wait::{Wait, observe};

use crate::harness::Cluster;

const TOPIC: &str = Cluster::TOPIC;

async fn wait_for_all(client: &Client, description: &str, condition: impl Fn(&Partition) -> bool) {
    Wait::seconds(60)
        .every_ms(100)
        .until(description, async || {
            observe(client.admin().list_partitions(TOPIC).await, |partitions| {
                partitions
                    .as_ref()
                    .is_ok_and(|all| all.iter().all(&condition))
            })
        })
        .await
        .unwrap();
}

fn is_in_sync(partition: &Partition) -> bool {
    partition.in_sync_replicas.len() == 3
}

async fn append_to_each(client: &Client, history: &mut History, round: &str) {
    for partition in 0..Cluster::PARTITIONS {
        let value = Bytes::from(format!("{round}-{partition}"));
        let record = Record {
            value: Some(value.clone()),
            ..Record::default()
        };
        let ack = client.append(TOPIC, partition, None, vec![record]).await;
        history.record_acked(partition, ack.unwrap().base_offset.unwrap(), value);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root"]
async fn broker_with_a_full_disk_transfers_leadership_and_rejoins() {
    require_root();
    let disk = SmallDisk::mount();
    let small = BrokerOptions {
        data_dir: Some(disk.path().join("data")),
        settings: SmallDisk::settings(),
        ..BrokerOptions::default()
    };
    let (brokers, _secret) =
        start_cluster([BrokerOptions::default(), BrokerOptions::default(), small]);
    let client = brokers[0].client().await;
    let (admin, config) = (client.admin(), TopicConfig::default());
    admin
        .create_topic(TOPIC, Cluster::PARTITIONS, config, false)
        .await
        .unwrap();
    wait_for_all(&client, "in sync", is_in_sync).await;
    let mut history = History::default();
    append_to_each(&client, &mut history, "before").await;

    // With the broker's reserve, this leaves less than the low water mark.
    let filler = disk.path().join("filler");
    std::fs::write(&filler, vec![1; 54 << 20]).unwrap();
    let is_transferred = |it: &Partition| it.leader != 3 && it.in_sync_replicas == [1, 2];
    wait_for_all(&client, "leadership is transferred", is_transferred).await;
    append_to_each(&client, &mut history, "during").await;
    let health = headwater(&brokers[0].endpoint(), &["cluster", "health"]);
    let health = String::from_utf8_lossy(&health.stdout);
    assert!(health.contains("BROKER_IMPAIRED"), "{health}");

    std::fs::remove_file(filler).unwrap();
    wait_for_all(&client, "in sync again", is_in_sync).await;
    assert_eq!(history.violations(&read_all(&client, TOPIC).await), [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn a_restarted_broker_leads_its_preferred_partitions_again() {
    let mut cluster = Cluster::start(3).await;
    let client = cluster.client().await;
    let mut history = History::default();
    let broker = cluster.brokers.get_mut(&3).unwrap();
    assert!(broker.stop().success());
    wait_for_all(&client, "leadership is transferred", |it| {
        [1, 2].contains(&it.leader)
    })
    .await;
    append_to_each(&client, &mut history, "during").await;

    broker.restart();
    let is_preferred = |it: &Partition| it.leader == it.replicas[0];
    wait_for_all(&client, "led by preferred replicas", is_preferred).await;
    append_to_each(&client, &mut history, "after").await;
    assert_eq!(history.violations(&read_all(&client, TOPIC).await), [""; 0]);
}
