//! Tests that an unknown lag is never reported as 0, and that the age of an unread record is
//! measured from its append, and not from its timestamp.

use std::time::Instant;

use headwater_e2e::{Broker, BrokerOptions, headwater, sample_day, start_cluster};
use headwater_wait::{Wait, observe};
use serde_json::Value;

const WAIT: Wait = Wait::seconds(120);

/// Produces the sample flights, whose timestamps are from 2013.
fn produce_flights(broker: &Broker, topic: &str) {
    broker.run(&format!(
        "produce {topic} --file {}",
        sample_day().display()
    ));
}

fn series(broker: &Broker, name: &str) -> Vec<f64> {
    let text = broker.http_get("/metrics").unwrap();
    let prefix = format!("headwater_group_lag_{name}{{");
    let lines = text.lines().filter(|it| it.starts_with(&prefix));
    lines
        .map(|it| it.rsplit(' ').next().unwrap().parse().unwrap())
        .collect()
}

#[test]
fn records_without_a_committed_offset_are_an_unknown_lag() {
    let broker = Broker::start();
    broker.run("topic create flights --partitions 3");
    broker.run("group reset g --topic flights --partition 0 --to end --yes");
    assert_eq!(broker.run("group lag g -o name"), "0\n");
    produce_flights(&broker, "flights");
    let partial = broker.run("group lag g");
    assert!(
        partial.contains("total lag: ≥ ")
            && partial.contains("no valid committed offset in 2 partitions"),
        "{partial}"
    );
    broker.run("group reset g --topic flights --partition 0 --to end --yes");
    assert_eq!(broker.run("group lag g -o name"), "unknown\n");
    WAIT.until_blocking("only the unknown partitions have a metric", || {
        let found = ["unknown_partitions", "records", "seconds"].map(|it| series(&broker, it));
        observe(found, |it| *it == [vec![2.0], vec![], vec![]])
    });
}

/// Each partition reports the age of its first unread record. Checks that this age corresponds to
/// an append between `started` and `produced`.
fn check_ages(broker: &Broker, (started, produced): (Instant, Instant)) {
    let age_ms_min = produced.elapsed().as_millis() as u64;
    let ages = WAIT.until_blocking("each partition has an age", || {
        let output = headwater(&broker.endpoint(), &["group", "lag", "g", "-o", "json"]);
        let lag: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        let partitions = lag["partitions"].as_array().into_iter().flatten();
        let ages: Vec<u64> = partitions.filter_map(|it| it["lag_ms"].as_u64()).collect();
        observe(ages, |it| it.len() == 6)
    });
    let expected = age_ms_min..=started.elapsed().as_millis() as u64;
    assert!(
        ages.iter().all(|it| expected.contains(it)),
        "{ages:?} is not in {expected:?}"
    );
}

#[test]
fn ages_count_from_the_append_on_the_disk_in_the_tier_and_after_a_failover() {
    let bucket = tempfile::tempdir().unwrap();
    let (mut brokers, _secret) = start_cluster([(); 3].map(|()| BrokerOptions {
        settings: vec![
            format!("tier.url=fs://{}", bucket.path().display()),
            "tier.commit_interval=250ms".to_owned(),
            "storage.retention_check_interval=200ms".to_owned(),
        ],
        ..BrokerOptions::default()
    }));
    let started = Instant::now();
    for (topic, flags) in [
        ("local", "--tiering false"),
        ("tiered", "--local-retention 0"),
    ] {
        // Use two replicas on three brokers, so that no broker has all partitions locally.
        brokers[0].run(&format!("topic create {topic} --partitions 3 --replication-factor 2 --segment-bytes 64KiB {flags}"));
        produce_flights(&brokers[0], topic);
        brokers[0].run(&format!("group reset g --topic {topic} --to begin --yes"));
    }
    let appended = (started, Instant::now());
    WAIT.until_blocking("the first records are only in the tier", || {
        produce_flights(&brokers[0], "tiered");
        let status: Value =
            serde_json::from_str(&brokers[0].run("tier status tiered -o json")).unwrap();
        observe(status, |it| {
            (0..3).all(|index| it["partitions"][index]["local_start_offset"].as_u64() > Some(0))
        })
    });
    for broker in &brokers {
        check_ages(broker, appended);
    }
    let [_, seconds] = WAIT.until_blocking("the metrics cover all partitions", || {
        let all = |name| {
            brokers
                .iter()
                .flat_map(|it| series(it, name))
                .collect::<Vec<_>>()
        };
        observe(["unknown_partitions", "seconds"].map(all), |it| {
            it[0] == [0.0; 2] && it[1].len() == 2
        })
    });
    assert!(
        seconds
            .iter()
            .all(|it| *it > 0.0 && *it < started.elapsed().as_secs_f64()),
        "{seconds:?}"
    );

    brokers[0].kill();
    check_ages(&brokers[1], appended);
    brokers[0].restart();
    check_ages(&brokers[0], appended);
}
