//! `headwater restore` in a bucket with several generations of a cluster.

use std::process::Output;

use headwater_client::ProducerRecord;
use headwater_e2e::{Broker, BrokerOptions, headwater_with_home};
use headwater_wait::Wait;
use tempfile::TempDir;

use crate::harness::lock_shared;

const WAIT: Wait = Wait::seconds(60).every_ms(100);

/// A bucket, and the data directories of its clusters.
struct Site(TempDir);

impl Site {
    fn url(&self) -> String {
        format!("fs://{}/bucket", self.0.path().display())
    }

    /// Starts a broker in the data directory `name`, and creates a topic that is also called
    /// `name`.
    async fn start(&self, name: &str) -> Broker {
        let broker = Broker::start_with(BrokerOptions {
            data_dir: Some(self.0.path().join(name)),
            settings: vec![format!("tier.url={}", self.url())],
            ..BrokerOptions::default()
        });
        self.create_topic(&broker, name).await;
        broker
    }

    async fn create_topic(&self, broker: &Broker, name: &str) {
        broker.run(&format!("topic create {name}"));
        let revision = broker
            .client()
            .await
            .admin()
            .get_topic(name)
            .await
            .unwrap()
            .revision;
        let snapshots = self
            .0
            .path()
            .join(format!("bucket/{}/metadata", cluster_id(broker).await));
        let find_snapshot = async || {
            let files = std::fs::read_dir(&snapshots).ok()?.flatten();
            let mut revisions =
                files.filter_map(|file| file.file_name().to_str()?.parse::<i64>().ok());
            revisions.find(|stored| *stored >= revision)
        };
        WAIT.until("a snapshot has the topic", find_snapshot).await;
    }

    fn try_restore(&self, name: &str, flags: &[&str]) -> Output {
        let data_dir = self.0.path().join(name).display().to_string();
        let arguments = ["restore", "--from", &self.url(), "--data-dir", &data_dir];
        headwater_with_home(self.0.path(), &[&arguments, flags].concat())
    }

    async fn restore(&self, name: &str, flags: &[&str]) -> Broker {
        let output = self.try_restore(name, flags);
        assert!(output.status.success(), "{output:?}");
        self.start(name).await
    }
}

async fn cluster_id(broker: &Broker) -> String {
    broker
        .client()
        .await
        .admin()
        .cluster()
        .await
        .unwrap()
        .cluster_id
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_takes_the_successor_ignores_a_drill_and_lists_a_fork() {
    let _guard = lock_shared().await;
    let site = Site(tempfile::tempdir().unwrap());
    site.start("first").await.kill();
    site.restore("second", &[]).await.kill();
    site.restore("third", &[]).await.kill();
    site.restore("drill", &["--drill"]).await.kill();
    let fourth = site.restore("fourth", &[]).await;
    let topics = fourth.run("topic list");
    assert!(
        topics.contains("third") && !topics.contains("drill"),
        "{topics}"
    );

    site.restore("unmarked", &[]).await.kill();
    site.create_topic(&fourth, "later").await;
    let error = String::from_utf8(site.try_restore("fifth", &[]).stderr).unwrap();
    let parent = format!("restored from {}", cluster_id(&fourth).await);
    for part in [
        "choose one with --cluster",
        &parent,
        "a drill",
        "succeeded by",
    ] {
        assert!(error.contains(part), "{part}: {error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_restore_from_one_cluster_continues_beyond_the_offsets_of_the_first() {
    let _guard = lock_shared().await;
    let site = Site(tempfile::tempdir().unwrap());
    let mut original = site.start("t").await;
    let id = cluster_id(&original).await;
    original.kill();
    let mut offsets = Vec::new();
    for name in ["abandoned", "kept"] {
        let mut broker = site.restore(name, &["--cluster", &id]).await;
        let producer = broker.client().await.producer(Default::default()).unwrap();
        let record = ProducerRecord::new("t", name).partition(0);
        let delivery = producer.send(record).await.unwrap();
        offsets.push(delivery.await.unwrap().offset);
        broker.kill();
    }
    assert!(offsets[0] < offsets[1], "{offsets:?}");
}
