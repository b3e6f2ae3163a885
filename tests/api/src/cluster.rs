//! Several brokers in this process, over real sockets.

use std::path::{Path, PathBuf};

use futures::future::join_all;
use headwater_broker::runtime::auth::Principal;
use headwater_broker::runtime::findings::FindingReason;
use headwater_core::ids::{BrokerId, PartitionIdx};
use headwater_core::metadata::{Command, Partition, Topic};
use headwater_log::Log;
use headwater_proto::v1;
use headwater_test_support::free_port;
use headwater_wait::Wait;
use tempfile::TempDir;

use crate::{Harness, cpu_share};

const WAIT: Wait = Wait::seconds(60).every_ms(10);

pub const RACK: &str = "near";

const SECRET: &str = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

/// Starts a cluster. The first broker forms it, and the others join it. Brokers that have run before
/// start concurrently, as after a full outage.
pub async fn start(dirs: Vec<TempDir>) -> Vec<Harness> {
    start_with(dirs, &[]).await
}

/// Like `start`, with extra settings.
pub async fn start_with(dirs: Vec<TempDir>, extra_settings: &[(&str, &str)]) -> Vec<Harness> {
    if dirs.len() > 1 {
        cpu_share::reserve_for_cluster();
    }
    let first = format!("127.0.0.1:{}", free_port());
    let start = |(number, dir): (usize, TempDir)| {
        let first = first.clone();
        async move {
            let name = format!("broker-{number}");
            match number {
                0 => start_one(dir, &name, ("true", &first, "none"), extra_settings).await,
                _ => start_one(dir, &name, ("false", "127.0.0.1:0", &first), extra_settings).await,
            }
        }
    };
    let is_new = !dirs[0].path().join("metadata").exists();
    let mut starts = dirs.into_iter().enumerate().map(start);
    let mut brokers = Vec::new();
    // Start the first broker alone. Another broker that tried to join before the cluster is formed
    // would wait a second before it retries.
    if is_new {
        brokers.push(starts.next().unwrap().await);
    }
    brokers.extend(join_all(starts).await);
    // Wait until all brokers are unfenced, because new partitions are not placed on a fenced
    // broker.
    for harness in &brokers {
        let mut topology = harness.broker.metadata().watch_topology();
        while harness
            .broker
            .image()
            .brokers()
            .filter(|broker| !broker.fenced)
            .count()
            < brokers.len()
        {
            topology.changed().await.unwrap();
        }
    }
    brokers
}

/// Starts one broker with the given `form`, `listen.internal` and `join` settings.
pub async fn start_one(
    dir: TempDir,
    name: &str,
    (form, internal, join): (&str, &str, &str),
    extra_settings: &[(&str, &str)],
) -> Harness {
    let secret = dir.path().join("secret");
    std::fs::write(&secret, SECRET).unwrap();
    let settings = [
        ("form", form),
        ("join", join),
        ("node_name", name),
        ("listen.internal", internal),
        ("internal.secret_file", &secret.display().to_string()),
        ("memory.limit_bytes", "512MiB"),
        ("listen.kafka", "127.0.0.1:0"),
        ("listen.kafka_brokers", "one"),
    ];
    Harness::start_on(dir, &[&settings, extra_settings].concat()).await
}

/// Starts a new broker that joins the cluster at `first`.
pub async fn join(first: &str, name: &str) -> Harness {
    cpu_share::reserve_for_cluster();
    start_one(empty_dir(), name, ("false", "127.0.0.1:0", first), &[]).await
}

pub fn empty_dir() -> TempDir {
    tempfile::tempdir().unwrap()
}

/// Waits until all partitions of a topic satisfy `condition`.
pub async fn wait_for_partitions(
    harness: &Harness,
    topic: &str,
    condition: impl Fn(&Partition) -> bool,
) {
    let broker = harness.broker.facade();
    let name = broker.topic_name("topic", topic).unwrap();
    let mut topology = broker.watch_topology();
    let all_match = || {
        let image = broker.image();
        let topic = image.topic(&name);
        topic.is_some_and(|topic| topic.partitions.iter().all(&condition))
    };
    while !all_match() {
        topology.changed().await.unwrap();
    }
}

pub fn broker_id(harness: &Harness) -> BrokerId {
    harness.broker.facade().id()
}

/// Reads all values of a topic, each partition from its leader.
pub async fn values(brokers: &mut [Harness], topic: &str, partitions: i32) -> Vec<String> {
    let mut values = Vec::new();
    for partition in 0..partitions {
        // A new leader reports an error until its followers have confirmed its log. It may also lose its lease during the read.
        let read = async || {
            let metadata = brokers[0]
                .cluster
                .get_metadata(v1::GetMetadataRequest {
                    topics: vec![topic.to_owned()],
                    ..Default::default()
                })
                .await
                .unwrap()
                .into_inner()
                .metadata
                .unwrap();
            let leader = metadata.topics[0].partitions[partition as usize].leader as u32;
            let leader = brokers
                .iter_mut()
                .find(|broker| broker_id(broker).0 == leader);
            let leader = leader.ok_or("no leader among these brokers")?;
            let (values, error) = leader.values_until_error(topic, partition).await;
            error.map_or(Ok(values), |error| Err(format!("{error:?}")))
        };
        values.extend(Wait::seconds(60).until("the leader serves", read).await);
    }
    values.sort();
    values
}

/// Puts one broker into [`RACK`], and waits until all know.
pub async fn set_rack(brokers: &[Harness], index: usize) {
    let broker = broker_id(&brokers[index]);
    let rack = RACK.to_owned();
    let metadata = brokers[index].broker.metadata();
    metadata
        .propose(Command::SetRack { broker, rack })
        .await
        .unwrap();
    let knows = |it: &Harness| it.broker.image().broker(broker).unwrap().rack == RACK;
    WAIT.until("all brokers know the rack", async || {
        brokers.iter().all(knows)
    })
    .await;
}

pub fn topic(harness: &Harness) -> Topic {
    harness
        .broker
        .facade()
        .get_topic(&Principal::local(), "t")
        .unwrap()
}

pub fn segment(harness: &Harness) -> PathBuf {
    let log = Log::dir(topic(harness).id.partition(PartitionIdx(0)));
    harness
        .dir
        .path()
        .join(log)
        .join("00000000000000000000.log")
}

pub fn has_finding(harness: &Harness, reason: FindingReason) -> bool {
    let findings = harness.broker.facade().all_findings();
    findings.iter().any(|finding| finding.reason == reason)
}

/// Returns the log file of partition 0 of the only topic.
pub fn log_file(dir: &Path) -> PathBuf {
    std::fs::read_dir(dir.join("topics"))
        .unwrap()
        .next()
        .unwrap()
        .unwrap()
        .path()
        .join("0/00000000000000000000.log")
}
