//! Tests that a restore from the bucket, or a quorum recovery from a surviving broker, keeps all
//! the data that the bucket or that broker holds.

mod long;
mod records;
mod site;
mod survivor;

use headwater_wait::observe;
use jiff::Timestamp;

use self::records::{COPY_GROUP, committed, copy, numbers, produce};
use self::site::{Site, restored_end};
use crate::fixture::{WAIT, health, restart, wait_until_live};

const RECOVERY_POINT: &str = "tier.recovery_point=10s";
const SMALL_SEGMENTS: &str = "--segment-bytes 64KiB --message-bytes-max 32KiB";

async fn effective_config(site: &Site, topic: &str) -> headwater_client::types::TopicConfig {
    let topic = site.client().await.admin().get_topic(topic).await.unwrap();
    topic.effective_config.unwrap()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs broker processes, and is slow"]
async fn topic_defaults_survive_a_restore_and_restarts_without_settings() {
    let mut site = Site::start(
        1,
        &[
            "topics.retention_time=forever",
            "topics.message_bytes_max=8MiB",
        ],
    );
    site.run("topic create t");
    let before = effective_config(&site, "t").await;
    site.wait_for_bucket("the topic is uploaded", |report| {
        report["topics"][0].is_object()
    });
    let report = site.restore(&[]);
    assert_eq!(effective_config(&site, "t").await, before);
    assert!(health(site.broker()).contains("topics.retention_time=forever"));
    site.run("cluster resume-cleanup --yes");
    restart(&mut site.brokers[0]);
    assert_eq!(effective_config(&site, "t").await, before);

    for setting in report["start_command"]
        .as_str()
        .unwrap()
        .split(" --set ")
        .skip(1)
    {
        site.brokers[0].set(setting);
    }
    restart(&mut site.brokers[0]);
    assert!(!health(site.broker()).contains("TOPIC_DEFAULTS_DIFFER"));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs three broker processes, and is slow"]
async fn a_stale_survivor_gets_the_newer_topics_settings_and_offsets_from_the_bucket() {
    let mut site = Site::start(3, &[RECOVERY_POINT]);
    site.run(&format!(
        "topic create capped {SMALL_SEGMENTS} --retention-bytes 64KiB"
    ));
    site.run("topic create table --cleanup-policy compact");
    site.run("topic create grown --partitions 1");
    site.run("topic create gone");
    site.run("group reset readers --topic capped --to begin --yes");
    let survivor = site.take_survivor();
    wait_until_live(site.broker(), 2);
    site.run("topic delete gone --yes");
    site.run("topic edit capped --retention-bytes unlimited");
    site.run("topic edit table --cleanup-policy delete");
    site.run("topic edit grown --replication-factor 2");
    site.run("topic add-partitions grown --to 2 --yes");
    site.run("topic create new --replication-factor 2");
    let topics = ["capped", "table", "grown", "new"];
    for topic in topics {
        produce(&site.client().await, topic, 0..200).await;
    }
    site.run("group reset later --topic new --to 150 --yes");
    site.wait_for_bucket("all is uploaded", |report| {
        let mut ends = topics.iter().map(|topic| restored_end(report, topic));
        ends.all(|end| end == 200) && report["groups"] == 2
    });
    let assert_has_all = async |site: &Site| {
        let client = site.client().await;
        for topic in topics {
            let found = numbers(&client, topic).await;
            assert_eq!(found, Vec::from_iter(0..200), "{topic}");
        }
    };

    site.recover(survivor);
    let listed = site.run("topic list");
    assert!(
        listed.contains("new") && !listed.contains("gone"),
        "{listed}"
    );
    site.run_cleanup().await;
    assert_has_all(&site).await;
    assert_eq!(committed(&site.client().await, "later").await, 150);
    site.restore(&[]);
    assert_has_all(&site).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs four broker processes, and is slow"]
async fn groups_without_a_copy_on_the_survivor_keep_their_offsets() {
    let mut site = Site::start(4, &[RECOVERY_POINT]);
    site.run("topic create t");
    produce(&site.client().await, "t", 0..30).await;
    for group in 1..=24 {
        site.run(&format!(
            "group reset g{group} --topic t --to {group} --yes"
        ));
    }
    site.wait_for_bucket("all is uploaded", |report| {
        report["groups"] == 24 && restored_end(report, "t") == 30
    });
    let survivor = site.take_survivor();
    site.recover(survivor);
    let client = site.client().await;
    for group in 1..=24 {
        assert_eq!(committed(&client, &format!("g{group}")).await, group);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs broker processes, and is slow"]
async fn a_job_repeats_the_input_whose_output_was_not_uploaded() {
    let mut site = Site::start(1, &["tier.snapshot_interval=1s"]);
    site.run(&format!("topic create in {SMALL_SEGMENTS}"));
    site.run("topic create out --message-bytes-max 32KiB");
    let client = site.client().await;
    produce(&client, "in", 0..300).await;
    copy(&client, 300).await;
    site.wait_for_bucket("input and offsets are uploaded", |report| {
        let backed_up = [
            &report["repeated_records"][0]["committed_offset"],
            &report["lowered_offsets"][0]["to_offset"],
        ];
        backed_up.iter().any(|offset| offset.as_u64() >= Some(200))
    });

    let report = site.restore(&[]);
    let client = site.client().await;
    let input = numbers(&client, "in").await;
    copy(&client, input.len() as u64).await;
    assert_eq!(numbers(&client, "out").await, input);
    assert_eq!(report["repeated_records"][0]["start_offset"], 0);

    let cluster = report["cluster_id"].as_str().unwrap();
    let report = site.restore(&["--cluster", cluster, "--newest-offsets"]);
    assert_eq!(report["unchecked_groups"][0], "default/copier");
    assert!(committed(&site.client().await, COPY_GROUP).await >= 200);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs broker processes, and is slow"]
async fn a_job_resumes_at_the_point_in_time() {
    let mut site = Site::start(1, &[RECOVERY_POINT]);
    site.run("topic create in");
    site.run("topic create out --message-bytes-max 32KiB");
    let client = site.client().await;
    let is_backed_up = |offset: u64| {
        move |report: &serde_json::Value| report["repeated_records"][0]["start_offset"] == offset
    };
    produce(&client, "in", 0..20).await;
    copy(&client, 20).await;
    produce(&client, "in", 20..50).await;
    site.wait_for_bucket("the first offset is usable", is_backed_up(20));
    let until = past_moment();
    copy(&client, 50).await;
    produce(&client, "in", 50..51).await;
    site.wait_for_bucket("the second offset is usable", is_backed_up(50));

    site.restore(&["--until", &until]);
    let client = site.client().await;
    assert_eq!(committed(&client, COPY_GROUP).await, 20);
    copy(&client, 50).await;
    assert_eq!(numbers(&client, "out").await, Vec::from_iter(0..50));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs broker processes, and is slow"]
async fn a_point_in_time_keeps_the_earlier_records_of_a_moved_partition() {
    let mut site = Site::start(2, &[]);
    site.run(&format!(
        "topic create t --replication-factor 1 {SMALL_SEGMENTS}"
    ));
    let client = site.client().await;
    produce(&client, "t", 0..20).await;
    let until = past_moment();
    produce(&client, "t", 20..25).await;
    let replicas = async || {
        client
            .admin()
            .list_partitions("t")
            .await
            .unwrap()
            .remove(0)
            .replicas
    };
    let other = 3 - replicas().await[0];
    site.run(&format!("cluster move t 0 --yes --to {other}"));
    WAIT.until("the partition has moved", async || {
        observe(replicas().await, |replicas| *replicas == [other])
    })
    .await;
    produce(&client, "t", 25..150).await;
    site.wait_for_bucket("the segment is uploaded", |report| {
        restored_end(report, "t") >= 25
    });

    site.restore(&["--until", &until]);
    assert_eq!(
        numbers(&site.client().await, "t").await,
        Vec::from_iter(0..20)
    );
}

/// Returns a time after all earlier records, and before all later ones.
fn past_moment() -> String {
    let now_ms = Timestamp::now().as_millisecond();
    WAIT.until_blocking("the clock advances", || {
        Timestamp::now().as_millisecond() > now_ms
    });
    Timestamp::from_millisecond(now_ms).unwrap().to_string()
}
