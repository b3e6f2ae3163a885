//! A producer reports an offset or an error for every record. A record that fails or is delayed
//! does not affect unrelated records.

use std::collections::BTreeSet;

use headwater_wait::observe;

use crate::driver::{Driver, Events, Sdk};
use crate::workload::read_log;
use crate::{Site, WAIT};

async fn stored_values(site: &Site, sdk: Sdk) -> Vec<String> {
    let log = read_log(&site.client().await, sdk).await;
    log.into_keys().map(|it| it.value).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Python, Go and Node.js, after each SDK's `check`"]
async fn every_concurrent_caller_learns_that_its_record_has_failed() {
    let site = Site::start();
    site.create_topics("--partitions 3");
    for sdk in Sdk::selected() {
        let events = Driver::run(sdk, &site, &format!("flushers {} 100", sdk.name()));
        let failed = events.arguments("failed");
        assert_eq!(failed.len() + events.arguments("flushed").len(), 100);
        let mut expected = Vec::new();
        for number in 0..100 {
            if number % 10 == 0 {
                assert!(failed.contains(&number.to_string()), "{sdk:?}: {number}");
            } else {
                expected.push(format!("flush-{number}"));
            }
        }
        let mut stored = stored_values(&site, sdk).await;
        stored.sort();
        expected.sort();
        assert_eq!(stored, expected, "{sdk:?}");

        let events = Driver::run(sdk, &site, "flushers missing 20");
        assert_eq!(events.arguments("failed").len(), 20, "{sdk:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Python, Go and Node.js, after each SDK's `check`"]
async fn one_bad_record_fails_alone() {
    let site = Site::start();
    site.create_topics("--partitions 6 --cleanup-policy compact");
    for sdk in Sdk::selected() {
        let events = Driver::run(sdk, &site, &format!("mixed {} 100", sdk.name()));
        let failed = events.arguments("failed");
        assert_eq!(failed, ["mixed-50 KEY_REQUIRED"], "{sdk:?}");
        let acknowledged = BTreeSet::from_iter(events.records("ack"));
        assert_eq!(acknowledged.len(), 99, "{sdk:?}");
        let log = read_log(&site.client().await, sdk).await;
        assert!(log.keys().eq(&acknowledged), "{sdk:?}: {log:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Python, Go and Node.js, after each SDK's `check`"]
async fn a_producer_per_record_keeps_the_order_of_a_key() {
    let site = Site::start();
    site.create_topics("--partitions 3");
    let expected = Vec::from_iter((0..200).map(|it| it.to_string()));
    for sdk in Sdk::selected() {
        Driver::run(sdk, &site, &format!("idiom {} 200", sdk.name()));
        assert_eq!(stored_values(&site, sdk).await, expected, "{sdk:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Python, Go and Node.js, after each SDK's `check`"]
async fn an_offline_partition_holds_back_only_its_own_records() {
    const COUNT: usize = 60;
    let mut site = Site::start();
    site.create_topics("--partitions 6 --replication-factor 1");
    site.cluster.brokers[2].kill();
    let admin = site.client().await.admin();
    let mut bursts = Vec::new();
    for sdk in Sdk::selected() {
        let find_offline = async || {
            let metadata = admin.metadata(&[&sdk.name()]).await.ok()?;
            let partitions = metadata.topics.first()?.partitions.iter();
            let offline = partitions.filter(|it| it.leader < 0);
            let offline = Vec::from_iter(offline.map(|it| it.partition as u32));
            (!offline.is_empty()).then_some(offline)
        };
        let offline = WAIT.until("partitions are offline", find_offline).await;
        let is_online = |number: &usize| {
            let key = format!("k{number}");
            !offline.contains(&headwater_record::partition_for_key(key.as_bytes(), 6))
        };
        let expected = COUNT + (0..COUNT).filter(is_online).count();
        assert!(expected < 2 * COUNT);
        let events = Events::default();
        let arguments = format!("burst {} {COUNT}", sdk.name());
        let driver = Driver::start(sdk, &site, &arguments, &events);
        wait_for_acks(sdk, &events, expected).await;
        bursts.push((sdk, events, driver));
    }

    site.cluster.brokers[2].restart();
    for (sdk, events, driver) in bursts {
        wait_for_acks(sdk, &events, 2 * COUNT).await;
        driver.finish(&events);
        assert_eq!(stored_values(&site, sdk).await.len(), 2 * COUNT, "{sdk:?}");
    }
}

async fn wait_for_acks(sdk: Sdk, events: &Events, count: usize) {
    let has_acks = async || observe(events.records("ack").len(), |it| *it == count);
    WAIT.until(&format!("{sdk:?} has {count} acknowledgements"), has_acks)
        .await;
}
