//! Tests startup on a full disk.

use std::path::Path;

use headwater_core::ids::{ClusterId, StorageId, TopicId};
use headwater_core::metadata::{CreateTopic, TopicConfig};
use headwater_core::names::TopicName;
use headwater_core::replica::Rejection;
use headwater_log::PartitionKey;
use headwater_log::sim::{SimDisk, Survival};

use tokio::sync::watch;

use super::*;
use crate::metadata::leader_proposals;
use crate::runtime::net::Listeners;
use crate::storage::partition::handle::PartitionHandle;

const TOPIC: TopicId = TopicId(Uuid::from_u128(3));
const LARGE_CAPACITY: u64 = 1 << 30;

fn open_on(disk: &SimDisk, reserve: &str) -> anyhow::Result<OpenData> {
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
    let directory = LockedDirectory {
        lock: disk.clone(),
        disk,
        identity,
        is_empty: false,
    };
    let metrics = Metrics::register(&mut prometheus_client::registry::Registry::default());
    open(
        &Arc::new(settings),
        &metrics,
        directory,
        ClusterMembership {
            cluster,
            joined: None,
        },
        Network {
            listeners: Listeners::new(),
            peers: None,
            metadata: watch::Sender::new(None),
        },
        None,
    )
}

fn create_topic(broker: &OpenData) {
    let command = Command::CreateTopic(CreateTopic {
        id: TOPIC,
        name: TopicName::parse("orders", "default").unwrap(),
        default_namespace: "default".to_owned(),
        partition_count: 1,
        replication_factor: None,
        assignments: Vec::new(),
        config: TopicConfig::default(),
        create_time_ms: 1,
    });
    tokio::runtime::Builder::new_current_thread()
        .build()
        .unwrap()
        .block_on(async {
            broker.metadata.propose(command).await.unwrap();
            broker.metadata.wait_reconciled().await;
        });
}

fn high_watermark(broker: &OpenData) -> u64 {
    let published = partition(broker).published().unwrap();
    published.high_watermark.get()
}

fn partition(broker: &OpenData) -> Arc<PartitionHandle> {
    let key = PartitionKey {
        topic: TOPIC.0,
        index: 0,
    };
    broker.registry.get(key).unwrap()
}

/// Appends a record. Meanwhile it proposes the leader's reservation of offsets, which a task of a
/// running broker would do.
fn append(broker: &OpenData) -> Result<(), Rejection> {
    let partition = partition(broker);
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .build();
    runtime.unwrap().block_on(async {
        tokio::select! {
            result = tokio::task::spawn_blocking(move || partition.append_one()) => result.unwrap().map(drop),
            () = leader_proposals::run(&broker.replication.proposals, &broker.metadata) => unreachable!(),
        }
    })
}

/// Returns the disk of a broker that stored `records` records and then lost power, with
/// `free_bytes` left.
fn full_disk(records: u64, reserve: &str, free_bytes: u64) -> SimDisk {
    let disk = SimDisk::new(1);
    disk.set_capacity(LARGE_CAPACITY);
    let broker = open_on(&disk, reserve).unwrap();
    create_topic(&broker);
    for _ in 0..records {
        append(&broker).unwrap();
    }
    let crashed = disk.crash(Survival::Nothing);
    // Copy the reserve file to the crashed disk, because space that was only preallocated does not
    // survive a simulated power loss.
    let reserve = Path::new("reserve");
    crashed.put(reserve, &disk.read(reserve).unwrap());
    let space = crashed.space().unwrap();
    crashed.set_capacity(space.total_bytes - space.free_bytes + free_bytes);
    crashed
}

#[test]
fn startup_on_a_full_disk_recovers_and_rejects_records_until_space_is_freed() {
    let disk = full_disk(50, "1MiB", 0);
    let broker = open_on(&disk, "1MiB").unwrap();
    assert_eq!(high_watermark(&broker), 50);
    let rejected = append(&broker).unwrap_err().to_string();
    assert!(rejected.contains("storage is full"), "{rejected}");
    disk.set_capacity(LARGE_CAPACITY);
    broker.storage.check_space().unwrap();
    append(&broker).unwrap();
}

#[test]
fn journal_replay_uses_the_reserve_on_a_nearly_full_disk() {
    let disk = full_disk(300, "2MiB", 2 << 20);
    assert_eq!(high_watermark(&open_on(&disk, "2MiB").unwrap()), 300);
}

#[test]
fn startup_that_fails_on_a_full_disk_gives_a_remedy_and_succeeds_later() {
    let disk = full_disk(50, "0", 0);
    let error = format!("{:#}", open_on(&disk, "0").err().unwrap());
    assert!(error.contains("grow the volume"), "{error}");
    disk.set_capacity(LARGE_CAPACITY);
    assert_eq!(high_watermark(&open_on(&disk, "0").unwrap()), 50);
}
