//! The long memory tests of `cargo xtask prove tenants` and `soak`. They need root, because a
//! cgroup enforces the memory limit.

use std::fs;
use std::path::{Path, PathBuf};

use super::super::loads::{first_batch, unique};
use super::*;

const PROTOCOLS: [Protocol; 2] = [Protocol::Kafka, Protocol::Grpc];
const SCALE: usize = 10;

/// A cgroup with the memory limit and without swap.
struct Cap(PathBuf);

impl Cap {
    fn new(limit_mib: u64) -> Cap {
        let own = fs::read_to_string("/proc/self/cgroup").unwrap();
        let name = unique("headwater-test");
        let (path, limit, swap) = match own.lines().find_map(|it| it.split_once(":memory:")) {
            Some((_, parent)) => (
                format!("memory{parent}/{name}"),
                "memory.limit_in_bytes",
                "memory.swappiness",
            ),
            None => (name, "memory.max", "memory.swap.max"),
        };
        let cap = Cap(Path::new("/sys/fs/cgroup").join(path));
        fs::create_dir(&cap.0).expect("creating a cgroup needs root");
        fs::write(cap.0.join(limit), (limit_mib << 20).to_string()).unwrap();
        fs::write(cap.0.join(swap), "0").unwrap();
        cap
    }

    async fn start(&self, settings: &[(&str, &str)]) -> Site {
        headwater_broker::runtime::platform::raise_descriptor_limit();
        let script = r#"echo $$ > "$0/cgroup.procs" && exec "$@""#;
        let wrapper = ["/bin/sh", "-c", script, self.0.to_str().unwrap()];
        let options = BrokerOptions {
            wrapper: wrapper.map(String::from).into(),
            ..BrokerOptions::default()
        };
        Site::start_with(options, settings).await
    }
}

impl Drop for Cap {
    fn drop(&mut self) {
        drop(fs::remove_dir(&self.0));
    }
}

/// Applies the stages in turn, and then kills and restarts the broker.
async fn survive(stages: &[&[(Load, Protocol)]]) {
    let cap = Cap::new(LIMIT_MIB);
    let mut site = cap.start(&[]).await;
    site.prepare_loads().await;
    let send_first = async |site: &Site| {
        let mut shop = site.client(Protocol::Kafka, &SHOP).await;
        shop.produce("shop.wide", 0..1, &first_batch(1 << 40, 0), None)
            .await
    };
    assert_eq!(send_first(&site).await, Ok(0));
    for loads in stages {
        site.measure(loads, SCALE);
    }
    site.process.kill_and_restart();
    assert_eq!(send_first(&site).await, Ok(0), "a duplicate was stored");
    site.assert_bank_works().await;
    println!("after a restart: {} MiB", site.resident_mib());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root and a release build"]
async fn capped_stored_state_alone() {
    for protocol in PROTOCOLS {
        survive(&[&[(Load::Groups, protocol)], &[(Load::Lists, protocol)]]).await;
        survive(&[&[(Load::TransactionalIds, protocol)]]).await;
        survive(&[&[(Load::Producers, protocol)]]).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root and a release build"]
async fn capped_connections_alone() {
    for load in [
        Load::ThrottledProducers,
        Load::StalledReaders,
        Load::UnreadOffsets,
        Load::ConcurrentCalls,
        Load::Connections,
    ] {
        for protocol in PROTOCOLS {
            survive(&[&[(load, protocol)]]).await;
        }
    }
}

/// The loads that store state run first, so that the stored state is at its limit when the other
/// loads peak.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root and a release build"]
async fn capped_together() {
    use Load::*;
    let on_both = |load| PROTOCOLS.map(|it| (load, it));
    let stored = [Groups, TransactionalIds, Producers].map(on_both).concat();
    let others = [
        Lists,
        ThrottledProducers,
        StalledReaders,
        UnreadOffsets,
        ConcurrentCalls,
        Connections,
    ]
    .map(on_both)
    .concat();
    survive(&[&stored, &others]).await;
}

/// A broker's minimum memory limit assumes that its connections are idle. This limit is barely
/// above that minimum, so active connections exhaust it and the broker must close some.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root and a release build"]
async fn capped_small_broker_sheds_active_connections() {
    let cap = Cap::new(176);
    let settings = [
        ("memory.limit_bytes", "176Mi"),
        ("limits.partitions_max", "500"),
    ];
    let site = cap.start(&settings).await;
    site.prepare_loads().await;
    // Measure the producers alone first. Stalled readers use up the tenant's limit of open calls,
    // so most producers cannot connect while both loads run.
    site.measure(&[(Load::ThrottledProducers, Protocol::Grpc)], 18);
    let loads = [Load::ThrottledProducers, Load::StalledReaders];
    site.measure(&loads.map(|it| (it, Protocol::Grpc)), 18);
    assert!(site.process.broker.log().contains("memory is nearly full"));
}

fn directory_bytes(path: &Path) -> u64 {
    let entries = fs::read_dir(path).into_iter().flatten().flatten();
    entries
        .map(|it| it.metadata().map_or(0, |it| it.len()) + directory_bytes(&it.path()))
        .sum()
}

/// Creates, uses and deletes a topic, with new connections, a new producer and new groups.
async fn use_briefly(site: &Site, round: usize) {
    let topic = unique("shop");
    let channel = site.grpc(&SHOP).await;
    let name = topic.replace('.', "/");
    site.create(&name, 3).await;
    let mut shop = site.client(PROTOCOLS[round % 2], &SHOP).await;
    let (id, epoch) = shop.init(None).await.unwrap();
    for topic in [&*topic, "shop.lasting"] {
        shop.produce(topic, 0..3, &first_batch(id, epoch), None)
            .await
            .unwrap();
        shop.produce(topic, 0..3, &batch(&[&"x".repeat(50_000)]), None)
            .await
            .unwrap();
        // A transactional id is kept for a week, so reuse ids, as an application would.
        shop.commit_transaction(&format!("shop.{}", round % 100), topic)
            .await
            .unwrap();
    }
    // The logs of the groups topic free disk space only in whole segments. Commit enough data to
    // fill one segment of each log in about three minutes.
    site.commit_large_offsets(&format!("shop.{}", round % 32), 100)
        .await;
    for _ in 0..8 {
        assert_eq!(shop.commit(&unique("shop"), "shop.lasting", 3).await, "");
    }
    assert!(shop.fetch(&topic).await >= 50_000);
    drop(
        ConsumeStream::open(&channel, &SHOP, &unique("shop"), &name)
            .await
            .unwrap(),
    );
    TopicServiceClient::new(channel)
        .delete_topic(SHOP.request(message!(DeleteTopicRequest { name })))
        .await
        .unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root and 18 minutes"]
async fn soak_memory_descriptors_and_disk_use_level_off() {
    const PERIOD: Duration = Duration::from_secs(180);
    const ROUND_INTERVAL: Duration = Duration::from_millis(300);
    let cap = Cap::new(LIMIT_MIB);
    let site = cap
        .start(&[
            ("groups.offsets_retention", "1m"),
            ("topics.retention_time", "36s"),
            ("storage.retention_check_interval", "18s"),
        ])
        .await;
    site.create("shop/lasting", 3).await;
    site.create("shop/wide", 100).await;
    let mut pace = tokio::time::interval(ROUND_INTERVAL);
    let mut round = 0;
    pace.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
    let mut levels = [[0; 3]; 6];
    for [memory, descriptors, disk] in &mut levels {
        let started = Instant::now();
        let mut disk_samples = Vec::new();
        while started.elapsed() < PERIOD {
            pace.tick().await;
            use_briefly(&site, round).await;
            round += 1;
            let open = fs::read_dir(format!("/proc/{}/fd", site.process.broker.pid())).unwrap();
            *descriptors = (open.count() as u64).max(*descriptors);
            *memory = site.resident_mib().max(*memory);
            disk_samples.push(directory_bytes(site.process.broker.data_dir()) >> 20);
        }
        // Use the mean, because the peak depends on how many of the groups' segments are nearly
        // full at once.
        *disk = disk_samples.iter().sum::<u64>() / disk_samples.len() as u64;
        println!(
            "{round} rounds: at most {memory} MiB of memory and {descriptors} descriptors, {disk} MiB of disk on average"
        );
    }
    for index in 0..3 {
        let [earlier, later] =
            [&levels[..4], &levels[4..]].map(|it| it.iter().map(|it| it[index]).max().unwrap());
        assert!(
            later * 10 <= earlier * 11,
            "the last 6 minutes exceed the first 12 by over a tenth: {levels:?}"
        );
    }
}
