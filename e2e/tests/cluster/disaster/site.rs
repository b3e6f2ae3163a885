//! A cluster with a bucket, which a test destroys and rebuilds.

use std::path::{Path, PathBuf};

use headwater_client::{Client, Position};
use headwater_e2e::{Broker, BrokerOptions, QUICK_COMPACTION, headwater_with_home};
use headwater_wait::observe;
use serde_json::Value;
use tempfile::TempDir;

use crate::fixture::{WAIT, json, start};

pub(super) struct Site {
    /// The tests send their commands to the last broker. So they can stop the first one early, and
    /// later recover from its stale disk.
    pub(super) brokers: Vec<Broker>,
    /// The settings of every broker. A restored broker gets only these.
    tier_settings: Vec<String>,
    directory: TempDir,
    _secret: TempDir,
}

fn bucket_url(directory: &Path) -> String {
    format!("fs://{}", directory.join("bucket").display())
}

impl Site {
    pub(super) fn start(broker_count: usize, settings: &[&str]) -> Site {
        let directory = tempfile::tempdir().unwrap();
        let url = format!("tier.url={}", bucket_url(directory.path()));
        let tier_settings = [&QUICK_COMPACTION[..], &[&url]].concat();
        let (brokers, _secret) = start(broker_count, &[&tier_settings, settings].concat());
        let tier_settings = tier_settings.into_iter().map(str::to_owned).collect();
        Site {
            brokers,
            tier_settings,
            directory,
            _secret,
        }
    }

    pub(super) fn broker(&self) -> &Broker {
        self.brokers.last().unwrap()
    }

    pub(super) fn bucket(&self) -> PathBuf {
        self.directory.path().join("bucket")
    }

    pub(super) fn run(&self, line: &str) -> String {
        self.broker().run(line)
    }

    pub(super) async fn client(&self) -> Client {
        self.broker().client().await
    }

    fn run_offline(&self, arguments: &[&str], options: &[&str]) -> Value {
        let output = headwater_with_home(
            self.directory.path(),
            &[arguments, options, &["-o", "json"]].concat(),
        );
        assert!(output.status.success(), "{output:?}");
        serde_json::from_slice(&output.stdout).unwrap()
    }

    fn run_restore(&self, data_dir: &Path, options: &[&str]) -> Value {
        let url = bucket_url(self.directory.path());
        self.run_offline(
            &[
                "restore",
                "--from",
                &url,
                "--data-dir",
                data_dir.to_str().unwrap(),
            ],
            options,
        )
    }

    pub(super) fn preview_restore(&self) -> Value {
        self.run_restore(&self.directory.path().join("preview"), &["--dry-run"])
    }

    /// Waits until a restore from the bucket would produce a report that satisfies `condition`.
    pub(super) fn wait_for_bucket(&self, awaited: &str, condition: impl Fn(&Value) -> bool) {
        let cluster = json(self.broker(), "cluster info")["cluster_id"].clone();
        let snapshots = self
            .bucket()
            .join(cluster.as_str().unwrap())
            .join("metadata");
        WAIT.until_blocking("the bucket has a snapshot", || snapshots.exists());
        WAIT.until_blocking(awaited, || observe(self.preview_restore(), &condition));
    }

    /// Destroys all brokers, and restores one from the bucket. Returns the report of the restore.
    pub(super) fn restore(&mut self, options: &[&str]) -> Value {
        self.brokers.clear();
        let data_dir = tempfile::tempdir_in(&self.directory).unwrap().keep();
        let report = self.run_restore(&data_dir, options);
        self.brokers.push(Broker::start_with(BrokerOptions {
            data_dir: Some(data_dir),
            settings: self.tier_settings.clone(),
            ..BrokerOptions::default()
        }));
        report
    }

    /// Destroys all running brokers, and recovers the cluster from the disk of `survivor`, which is
    /// stopped. Returns the recovery plan.
    pub(super) fn recover(&mut self, mut survivor: Broker) -> Value {
        self.brokers.clear();
        let url = bucket_url(self.directory.path());
        let data_dir = survivor.data_dir().to_str().unwrap();
        let plan = self.run_offline(
            &["quorum", "recover", "--tier", &url, "--data-dir", data_dir],
            &["--yes"],
        );
        survivor.restart();
        self.brokers.push(survivor);
        plan
    }

    /// Kills the first broker, and keeps its disk.
    pub(super) fn take_survivor(&mut self) -> Broker {
        let mut survivor = self.brokers.remove(0);
        survivor.kill();
        survivor
    }

    /// Resumes cleanup, and waits until retention and compaction have each removed records.
    pub(super) async fn run_cleanup(&self) {
        self.run("cluster resume-cleanup --yes");
        let client = self.client().await;
        for (topic, policy) in [
            ("expiring", "--retention 1s"),
            ("compacted", "--cleanup-policy compact"),
        ] {
            self.run(&format!(
                "topic create {topic} --segment-bytes 64KiB --message-bytes-max 32KiB {policy}"
            ));
            super::records::produce(&client, topic, 0..200).await;
            WAIT.until("cleanup has run", async || {
                let first = client
                    .consumer()
                    .topic(topic, Position::Earliest)
                    .until_latest(true);
                let batch = first.build().await.unwrap().next_batch().await;
                batch.is_ok_and(|batch| batch.is_none_or(|batch| batch.records[0].offset > 0))
            })
            .await;
        }
    }
}

/// Returns the sum of the topic's end offsets in the report of a restore.
pub(super) fn restored_end(report: &Value, topic: &str) -> u64 {
    let topics = report["topics"].as_array().unwrap().iter();
    topics
        .filter(|listed| listed["topic"] == format!("default/{topic}"))
        .flat_map(|listed| listed["partitions"].as_array().unwrap())
        .map(|partition| partition["end_offset"].as_u64().unwrap())
        .sum()
}
