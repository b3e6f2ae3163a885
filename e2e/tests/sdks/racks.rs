//! Rack-aware producers and consumers stay in their rack, leave it while its broker is down, and return.

use std::collections::BTreeSet;

use headwater_wait::observe;

use crate::driver::Sdk;
use crate::workload::{Workload, read_log};
use crate::{Site, WAIT};

const RACK: &str = "zone-c";
const ROUND_RECORDS: usize = 50;

/// Returns the partitions of each SDK's next records.
async fn next_partitions(workloads: &[Workload]) -> Vec<BTreeSet<u32>> {
    let counts = Vec::from_iter(workloads.iter().map(|it| it.acknowledged().len()));
    let mut partitions = Vec::new();
    for (workload, count) in workloads.iter().zip(counts) {
        let round = async || {
            let records = workload.acknowledged().split_off(count);
            (records.len() >= ROUND_RECORDS).then_some(records)
        };
        let records = WAIT
            .until(&format!("{:?} produces", workload.sdk), round)
            .await;
        partitions.push(records.iter().map(|it| it.partition).collect());
    }
    partitions
}

/// Returns the bytes that may have crossed a zone on their way to a leader.
fn crossed_bytes(site: &Site) -> f64 {
    let names = [
        r#"headwater_cross_zone_bytes_total{cause="produce"}"#,
        r#"headwater_cross_zone_bytes_total{cause="forwarding"}"#,
        r#"headwater_unknown_zone_bytes_total{cause="produce"}"#,
    ];
    let brokers = site.cluster.brokers.iter();
    brokers
        .flat_map(|it| names.map(|name| it.metric(name)))
        .sum()
}

async fn wait_until_in_rack(site: &Site, workloads: &[Workload]) {
    let admin = site.client().await.admin();
    WAIT.until("all records stay in the rack", async || {
        let mut local = Vec::new();
        for workload in workloads {
            let metadata = admin.metadata(&[&workload.sdk.name()]).await.unwrap();
            let broker = metadata.brokers.iter().find(|it| it.rack == RACK).unwrap();
            let partitions = metadata.topics[0].partitions.iter();
            let led = partitions.filter(|it| it.leader == broker.broker_id);
            local.push(BTreeSet::from_iter(led.map(|it| it.partition as u32)));
        }
        let before = crossed_bytes(site);
        let used = next_partitions(workloads).await;
        let crossed = crossed_bytes(site) - before;
        observe((used, local, crossed), |it| it.0 == it.1 && it.2 == 0.0)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Python, Go and Node.js, after each SDK's `check`"]
async fn keyless_records_stay_in_their_rack_and_survive_its_loss() {
    let mut site = Site::in_racks(["zone-a", "zone-b", RACK].map(Some));
    let mut workloads = Workload::for_each_sdk();
    for name in Sdk::selected().into_iter().map(Sdk::name) {
        site.cluster
            .administer(&format!("topic create {name} --partitions 6"));
    }
    site.wait_until_in_sync().await;
    workloads.iter_mut().for_each(|it| it.start_in_rack(&site));
    wait_until_in_rack(&site, &workloads).await;

    let before = crossed_bytes(&site);
    site.cluster.brokers[2].kill();
    WAIT.until("all partitions get records", async || {
        let used = next_partitions(&workloads).await;
        observe(used, |used| used.iter().all(|it| it.len() == 6))
    })
    .await;
    site.cluster.brokers[2].restart();
    assert!(crossed_bytes(&site) > before);
    site.wait_until_in_sync().await;
    site.cluster.administer("cluster rebalance --yes");
    wait_until_in_rack(&site, &workloads).await;

    let client = site.client().await;
    workloads.iter_mut().for_each(Workload::stop_producer);
    for workload in &workloads {
        let mut acknowledged = workload.acknowledged();
        acknowledged.sort();
        let stored = Vec::from_iter(read_log(&client, workload.sdk).await.into_keys());
        assert_eq!(stored, acknowledged, "{:?}", workload.sdk);
    }
}

/// Returns the bytes that the brokers outside the clients' rack have served to readers.
fn remotely_served_bytes(site: &Site) -> f64 {
    let remote = site.cluster.brokers[..2].iter();
    remote
        .map(|it| it.metric("headwater_fetched_bytes_total"))
        .sum()
}

/// Waits until each group has consumed a round of new records, and all before them.
async fn consume_round(workloads: &[Workload]) {
    next_partitions(workloads).await;
    for workload in workloads {
        let acknowledged = BTreeSet::from_iter(workload.acknowledged());
        let is_consumed = async || workload.consumed().is_superset(&acknowledged);
        WAIT.until(&format!("{:?} consumes", workload.sdk), is_consumed)
            .await;
    }
}

async fn wait_until_reads_stay_in_rack(site: &Site, workloads: &[Workload]) {
    WAIT.until("only the broker in the rack serves", async || {
        let before = remotely_served_bytes(site);
        consume_round(workloads).await;
        observe(remotely_served_bytes(site), |after| *after == before)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Python, Go and Node.js, after each SDK's `check`"]
async fn groups_read_in_their_rack_and_survive_its_loss() {
    let mut site = Site::in_racks(["zone-a", "zone-b", RACK].map(Some));
    let mut workloads = Workload::for_each_sdk();
    for name in Sdk::selected().into_iter().map(Sdk::name) {
        site.cluster
            .administer(&format!("topic create {name} --partitions 6"));
    }
    site.wait_until_in_sync().await;
    // The consumers run in processes of their own, so no producer moves their connections.
    workloads.iter_mut().for_each(|it| it.start(&site));
    wait_until_reads_stay_in_rack(&site, &workloads).await;

    site.cluster.brokers[2].kill();
    consume_round(&workloads).await;
    site.cluster.brokers[2].restart();
    site.wait_until_in_sync().await;
    wait_until_reads_stay_in_rack(&site, &workloads).await;

    workloads.iter_mut().for_each(Workload::stop_producer);
    let client = site.client().await;
    for workload in &workloads {
        let log = read_log(&client, workload.sdk).await;
        WAIT.until("the group has read the log", async || {
            workload.consumed().len() >= log.len()
        })
        .await;
        workload.check(&log);
    }
}
