//! After the last complete replica is lost, a partition keeps the longest log that any disk or the
//! tier still holds.

use headwater_wait::observe;
use serde_json::Value;

use crate::fixture::{WAIT, health, json, run, start, wait_until_live};
use crate::no_loss::{consume, copy, partition, produce, wait_for_isr};

#[test]
#[ignore = "needs several broker processes, and is slow"]
fn the_tier_replaces_the_uncommitted_records_of_an_unclean_leader() {
    let tier = tempfile::tempdir_in("/dev/shm").unwrap();
    let url = format!("tier.url=fs://{}", tier.path().display());
    let (mut brokers, _secret) = start(5, &[&url, "tier.commit_interval=250ms"]);
    let flags = "--replication-factor 2 --min-in-sync-replicas 2 --segment-bytes 64KiB";
    run(
        &brokers[0],
        &format!("topic create t --partitions 1 {flags}"),
    );
    run(&brokers[0], "cluster move t 0 --to 4,5 --yes --wait");
    brokers[4].stop();
    produce(&brokers[0], "old", 400, "--acks leader --batch-size 1KiB");
    brokers[3].stop();
    brokers[4].restart();
    wait_for_isr(&brokers[0], &[5]);
    run(&brokers[0], "topic edit t --min-in-sync-replicas 1");
    produce(&brokers[0], "new", 300, "--batch-size 1KiB");
    let tier_end = || {
        let status = json(&brokers[0], "tier status t");
        status["partitions"][0]["tier_end_offset"].as_u64()
    };
    WAIT.until_blocking("200 records are tiered", || {
        observe(tier_end(), |end| *end >= Some(200))
    });
    brokers[4].stop();
    brokers[3].restart();
    wait_until_live(&brokers[0], 4);

    run(
        &brokers[0],
        "cluster elect-leader t 0 --broker 4 --accept-loss --yes",
    );
    let records = consume(&brokers[0]);
    assert!(records.len() >= 200, "{}", records.len());
    assert!(records.iter().all(|it| it == "new"), "{records:?}");
}

#[test]
#[ignore = "needs three broker processes, and is slow"]
fn a_longer_log_outside_of_the_isr_wins_over_a_restored_leader() {
    let (mut brokers, _secret) = start(3, &["replication.reclaim_leadership=false"]);
    run(&brokers[0], "topic create t --partitions 1");
    run(&brokers[0], "cluster move t 0 --to 3,1,2 --yes --wait");
    produce(&brokers[0], "one", 300, "");
    let snapshot = tempfile::tempdir().unwrap();
    let data_path = |name| brokers[2].data_dir().join(name);
    let saved = ["topics", "marks"].map(|name| (data_path(name), snapshot.path().join(name)));
    brokers[2].stop();
    saved.iter().for_each(|(from, to)| copy(from, to));
    brokers[2].restart();
    wait_for_isr(&brokers[0], &[1, 2, 3]);
    run(&brokers[0], "cluster move t 0 --to 3,1,2 --yes --wait");
    produce(&brokers[0], "two", 300, "");
    // Broker 2 learns the high watermark with its next fetch, so one more record makes it see all
    // earlier ones as committed.
    produce(&brokers[0], "end", 1, "");
    brokers[1].stop();
    wait_for_isr(&brokers[0], &[1, 3]);
    brokers[0].kill();
    brokers[2].kill();
    for (to, from) in &saved {
        std::fs::remove_dir_all(to).unwrap();
        copy(from, to);
    }
    std::thread::scope(|scope| {
        for broker in &mut brokers[1..] {
            scope.spawn(|| broker.restart());
        }
    });

    WAIT.until_blocking("the finding", || {
        observe(health(&brokers[1]), |it| it.contains("LEADER_UNVERIFIED"))
    });
    assert_eq!(partition(&brokers[1])["high_watermark"], Value::Null);
    run(
        &brokers[1],
        "cluster elect-leader t 0 --broker 3 --accept-loss --yes",
    );
    wait_for_isr(&brokers[1], &[2, 3]);
    assert_eq!(consume(&brokers[1]).len(), 601);
}
