//! One command restores the replicas of a lost disk. The disk holds 1 GiB, or `HEADWATER_LOST_GIB`.

use std::time::Instant;

use headwater_e2e::{Broker, headwater};

use crate::fixture::{self, json, wait_until_live};
use crate::harness::Cluster;

const RECORD_BYTES: u64 = 16 << 10;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs several broker processes and gibibytes of disk space"]
async fn one_command_restores_the_replicas_of_a_lost_disk() {
    let gib: u64 = std::env::var("HEADWATER_LOST_GIB").map_or(1, |text| {
        text.parse().expect("HEADWATER_LOST_GIB is a number")
    });
    let mut cluster = Cluster::start(3).await;
    let endpoint = cluster.brokers.values().next().unwrap().endpoint();
    let run = |line: String| {
        let output = headwater(&endpoint, &line.split(' ').collect::<Vec<_>>());
        assert!(output.status.success(), "{line}: {output:?}");
    };
    let (topic, records) = (Cluster::TOPIC, (gib << 30) / RECORD_BYTES);
    run(format!("topic edit {topic} --segment-bytes 128MiB"));
    run(format!(
        "perf produce --topic {topic} --record-size {RECORD_BYTES}B --count {records} --warm-up 0s"
    ));
    cluster.wait_healthy().await;

    let (lost_id, lost) = cluster.brokers.pop_last().unwrap();
    let mut options = lost.options().clone();
    options.settings.retain(|it| !it.starts_with("node_name="));
    options.settings.push("node_name=replacement".to_owned());
    let lost_at = Instant::now();
    // Kills the process and deletes its data.
    drop(lost);
    let replacement = Broker::start_with(options);
    let admin = replacement.client().await.admin();
    let id = admin.cluster().await.unwrap().broker_id;
    cluster.brokers.insert(id, replacement);
    cluster.wait_fenced(lost_id).await;

    let requested_at = Instant::now();
    run(format!("broker replace {lost_id} --yes --wait"));
    let partitions = cluster.wait_healthy().await;
    eprintln!(
        "{gib} GiB restored {:?} after the command, {:?} after the loss",
        requested_at.elapsed(),
        lost_at.elapsed()
    );
    for partition in &partitions {
        assert!(partition.in_sync_replicas.contains(&id), "{partition:?}");
    }
    let stored: i64 = partitions.iter().map(|it| it.high_watermark).sum();
    assert_eq!(stored as u64, records);
    cluster.wait_replicas_equal().await;
}

#[test]
#[ignore = "needs four broker processes"]
fn a_name_selects_the_lost_broker_although_its_replacement_has_the_same() {
    let (mut brokers, _secret) = fixture::start(3, &[]);
    let listed = json(&brokers[0], "broker list");
    let name = listed["brokers"][2]["node_name"].as_str().unwrap();
    brokers[2].kill();
    wait_until_live(&brokers[0], 2);
    let release = ["broker", "replace", name, "--yes"];
    let output = headwater(&brokers[0].endpoint(), &release);
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert!(stderr.contains("`headwater broker replace 3`"), "{stderr}");
    let _replacement = Broker::start_with(brokers[2].options().clone());
    wait_until_live(&brokers[0], 3);
    brokers[0].run(&format!("broker replace {name} --yes --wait"));
    assert_eq!(brokers[0].run("broker list -o name"), "1\n2\n4\n");
}
