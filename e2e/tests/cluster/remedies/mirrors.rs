//! Remedies for the findings of mirrors.

use headwater_client::{ProducerConfig, ProducerRecord};
use headwater_e2e::{Broker, free_port};
use headwater_wait::observe;
use tempfile::TempDir;

use super::start_single;
use crate::fixture::{WAIT, health, json, remedies};

/// Starts a source with the topic `t`, and a second broker on which that source is configured under
/// the name `old`.
fn start_pair() -> (Broker, Broker, TempDir) {
    let kafka = format!("127.0.0.1:{}", free_port());
    let source = start_single(&[&format!("listen.kafka={kafka}")]);
    source.run("topic create t --partitions 1");
    let sources = tempfile::tempdir().unwrap();
    std::fs::write(
        sources.path().join("old.properties"),
        format!("bootstrap.servers={kafka}\n"),
    )
    .unwrap();
    let copy = start_single(&[&format!("mirror.sources_dir={}", sources.path().display())]);
    (source, copy, sources)
}

fn start_mirror(copy: &Broker) {
    copy.run("mirror create old");
    WAIT.until_blocking("the topic is copied", || {
        observe(json(copy, "mirror describe old"), |it| {
            it["topics"][0]["state"] == "mirroring"
        })
    });
}

#[test]
fn a_failed_topic_is_listed_and_copied_again() {
    let (source, copy, _sources) = start_pair();
    start_mirror(&copy);
    source.run("topic delete t --yes");
    source.run("topic create t --partitions 1");
    let remedies = remedies(&copy);
    let printed = remedies.printed("MIRROR_TOPIC_FAILED", "mirror describe");
    assert!(printed.run(0).contains("recreated"));
    copy.run("topic delete t --yes");
    printed.wait_until_cleared();
}

#[test]
#[ignore = "needs two broker processes, and half a minute until the error is a finding"]
fn the_cause_of_a_stalled_mirror_is_shown() {
    let (source, copy, _sources) = start_pair();
    start_mirror(&copy);
    copy.run("topic create wide --partitions 2");
    source.run("topic create wide --partitions 1");
    let remedies = remedies(&copy);
    let printed = remedies.printed("MIRROR_STALLED", "mirror describe");
    assert!(printed.run(0).contains("more partitions"));
    copy.run("topic delete wide --yes");
    printed.wait_until_cleared();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_written_source_is_reported_until_the_finding_is_cleared() {
    let (source, copy, _sources) = start_pair();
    start_mirror(&copy);
    copy.run("mirror promote old --accept-loss --yes");
    let producer = source
        .client()
        .await
        .producer(ProducerConfig::default())
        .unwrap();
    producer
        .send(ProducerRecord::new("t", "late"))
        .await
        .unwrap()
        .await
        .unwrap();
    let remedies = remedies(&copy);
    let printed = remedies.printed("MIRROR_SOURCE_WRITTEN", "cluster clear-findings");
    copy.run("mirror delete old --yes");
    assert!(health(&copy).contains("MIRROR_SOURCE_WRITTEN"));
    printed.apply();
}
