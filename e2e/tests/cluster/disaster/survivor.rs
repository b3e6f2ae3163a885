//! Recoveries from a surviving broker that has only 30 records, while the tier has at least 40.

use std::fs;

use headwater_e2e::Broker;
use headwater_wait::observe;

use super::SMALL_SEGMENTS;
use super::records::{committed, numbers, produce};
use super::site::{Site, restored_end};
use crate::fixture::{WAIT, health, wait_until_live};
use crate::remedies::tier::files;

const FIRST_SEGMENT: &str = "00000000000000000000";
const SURVIVING_BYTES: u64 = 30 * 1_024;

async fn stale_survivor() -> (Site, Broker) {
    let mut site = Site::start(3, &["tier.snapshot_interval=1s"]);
    site.run(&format!("topic create t --partitions 1 {SMALL_SEGMENTS}"));
    site.run("group reset readers --topic t --to begin --yes");
    produce(&site.client().await, "t", 0..30).await;
    WAIT.until_blocking("the survivor has the records", || {
        observe(bytes_below(&site.brokers[0], "topics"), |bytes| {
            *bytes > SURVIVING_BYTES
        })
    });
    let survivor = site.take_survivor();
    wait_until_live(site.broker(), 2);
    produce(&site.client().await, "t", 30..40).await;
    site.run("group reset readers --topic t --to 35 --yes");
    site.wait_for_bucket("the offset is uploaded", |report| {
        report["lowered_offsets"][0]["from_offset"] == 35
    });
    produce(&site.client().await, "t", 40..100).await;
    site.wait_for_bucket("a segment is uploaded", |report| {
        restored_end(report, "t") >= 40
    });
    site.brokers.clear();
    (site, survivor)
}

fn bytes_below(broker: &Broker, directory: &str) -> u64 {
    let segments = files(&broker.data_dir().join(directory), ".log");
    segments
        .iter()
        .filter_map(|path| Some(path.metadata().ok()?.len()))
        .sum()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn a_recovery_without_the_tier_is_repeated_with_it() {
    let (mut site, survivor) = stale_survivor().await;
    let directory = survivor.data_dir().display();
    survivor.run(&format!(
        "quorum recover --data-dir {directory} --ignore-tier --yes"
    ));

    assert_eq!(site.recover(survivor)["is_needed"], true);
    let client = site.client().await;
    assert_eq!(numbers(&client, "t").await[..40], Vec::from_iter(0..40));
    assert_eq!(committed(&client, "readers").await, 35);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn the_only_copy_of_a_missing_object_is_quarantined() {
    let (mut site, survivor) = stale_survivor().await;
    for object in files(&site.bucket(), &format!("/0/{FIRST_SEGMENT}-")) {
        fs::remove_file(object).unwrap();
    }

    assert_eq!(site.recover(survivor)["problems"][0]["kind"], "missing");
    produce(&site.client().await, "t", 100..101).await;
    assert!(bytes_below(site.broker(), "quarantine") > SURVIVING_BYTES);
    assert!(health(site.broker()).contains("QUARANTINED"));
}
