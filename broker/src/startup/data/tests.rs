//! Tests startup on a full disk.

use std::path::Path;

use headwater_core::ids::{ClusterId, StorageId};
use headwater_core::metadata::{CreateTopic, TopicConfig};
use headwater_core::names::TopicName;
use headwater_log::PartitionKey;
use headwater_log::sim::{SimDisk, Survival};

use tokio::sync::watch;

use super::*;
use crate::net::Listeners;
use crate::partition::handle::PartitionHandle;

const TOPIC: TopicId = TopicId(Uuid::from_u128(3));
const ROOMY: u64 = 1 << 30;

fn open_on(disk: &SimDisk, reserve: &str) -> anyhow::Result<Data> {
    let settings = Settings::embedded(&[
        ("data_dir", "simulated"),
        ("storage.shards", "1"),
        ("disk_guard.reserve_bytes", reserve),
        ("disk_guard.low_water_bytes", "1MiB"),
        ("disk_guard.high_water_bytes", "2MiB"),
    ])?;
    let disk: Arc<dyn Disk> = Arc::new(disk.clone());
    let mut identity = Identity::open(disk.clone(), StorageId(Uuid::from_u128(1)), "boot")?;
    let cluster = ClusterId(Uuid::from_u128(2));
    identity.bind_cluster(cluster)?;
    let directory = Directory {
        disk,
        identity,
        empty: false,
    };
    let metrics = Metrics::register(&mut prometheus_client::registry::Registry::default());
    open(
        &Arc::new(settings),
        &metrics,
        directory,
        Belonging {
            cluster,
            joined: None,
        },
        Ways {
            listeners: Listeners::new(),
            peers: None,
            metadata: watch::Sender::new(None),
        },
        None,
    )
}

fn create_topic(broker: &Data) {
    let command = Command::CreateTopic(CreateTopic {
        id: TOPIC,
        name: TopicName::parse("orders", "default").unwrap(),
        default_namespace: "default".to_owned(),
        partitions: 1,
        replication_factor: None,
        assignments: Vec::new(),
        config: TopicConfig::default(),
        create_time_ms: 1,
    });
    let runtime = tokio::runtime::Builder::new_current_thread().build();
    runtime.unwrap().block_on(async {
        broker.metadata.propose(command).await.unwrap();
        broker.metadata.carried_out().await;
    });
}

fn end(broker: &Data) -> u64 {
    let published = partition(broker).published().unwrap();
    published.high_watermark.get()
}

fn partition(broker: &Data) -> Arc<PartitionHandle> {
    let key = PartitionKey {
        topic: TOPIC.0,
        index: 0,
    };
    broker.registry.get(key).unwrap()
}

/// Returns the disk of a broker that stored `records` records and then lost power, with
/// `free_bytes` left.
fn full_disk(records: u64, reserve: &str, free_bytes: u64) -> SimDisk {
    let disk = SimDisk::new(1);
    disk.set_capacity(ROOMY);
    let broker = open_on(&disk, reserve).unwrap();
    create_topic(&broker);
    for _ in 0..records {
        partition(&broker).append_one().unwrap();
    }
    let left = disk.crash(Survival::Nothing);
    // Space that was only preallocated does not survive a simulated power loss.
    let reserve = Path::new("reserve");
    left.put(reserve, &disk.read(reserve).unwrap());
    let space = left.space().unwrap();
    left.set_capacity(space.total_bytes - space.free_bytes + free_bytes);
    left
}

#[test]
fn a_start_on_a_full_disk_recovers_all_refuses_new_records_and_takes_them_once_there_is_room() {
    let disk = full_disk(50, "1MiB", 0);
    let broker = open_on(&disk, "1MiB").unwrap();
    assert_eq!(end(&broker), 50);
    let refused = partition(&broker).append_one().unwrap_err().to_string();
    assert!(refused.contains("storage is full"), "{refused}");
    disk.set_capacity(ROOMY);
    broker.storage.check_space().unwrap();
    partition(&broker).append_one().unwrap();
}

#[test]
fn a_journal_for_which_there_is_too_little_room_is_written_back_with_the_reserve() {
    let disk = full_disk(300, "2MiB", 2 << 20);
    assert_eq!(end(&open_on(&disk, "2MiB").unwrap()), 300);
}

#[test]
fn a_start_that_a_full_disk_prevents_says_what_to_do_and_goes_well_later() {
    let disk = full_disk(50, "0", 0);
    let error = format!("{:#}", open_on(&disk, "0").err().unwrap());
    assert!(error.contains("grow the volume"), "{error}");
    disk.set_capacity(ROOMY);
    assert_eq!(end(&open_on(&disk, "0").unwrap()), 50);
}
