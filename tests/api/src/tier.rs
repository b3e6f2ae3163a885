//! Fills a topic, and waits for its segments to reach the tier.

use std::path::{Path, PathBuf};
use std::time::Duration;

use headwater_broker::config::Settings;
use headwater_proto::v1;
use headwater_proto::v1::consumer_service_client::ConsumerServiceClient;
use headwater_wait::{Wait, observe};
use tonic::transport::Channel;

use crate::{Harness, earliest, offset};

/// Intervals short enough for a test.
pub const SHORT_INTERVALS: [(&str, &str); 3] = [
    ("tier.commit_interval", "250ms"),
    ("storage.retention_check_interval", "200ms"),
    ("tier.gc_grace", "1m"),
];

/// Settings for a tier in the data directory.
pub const FS: [(&str, &str); 4] = [
    ("tier.url", "fs:"),
    SHORT_INTERVALS[0],
    SHORT_INTERVALS[1],
    SHORT_INTERVALS[2],
];

/// The smallest segment size that a topic may have.
pub const SEGMENT_BYTES: i64 = 64 << 10;

/// Longer than any of these tests takes on a busy machine.
pub const WAIT: Wait = Wait::seconds(180);

/// The garbage collection grace period. It is shorter than a configuration file allows, so it is
/// set through an override.
pub const GRACE: Duration = Duration::from_secs(2);

pub fn shorten_gc(settings: &mut Settings) {
    let tier = settings.tier.as_mut().unwrap();
    tier.gc_grace = GRACE;
    tier.gc_interval = GRACE;
}

pub fn small_segments() -> v1::TopicConfig {
    v1::TopicConfig {
        segment_bytes: Some(SEGMENT_BYTES),
        // Drop local copies as soon as they are uploaded.
        local_retention_bytes: Some(0),
        ..v1::TopicConfig::default()
    }
}

/// Whether the key ends in `<base offset>-<epoch>-<upload>` below a partition's number.
pub fn is_segment(key: &str) -> bool {
    let name = key.rsplit('/').next().unwrap_or_default();
    name.len() == 20 + 1 + 10 + 1 + 36 && !key.contains("/page/")
}

/// Returns the files of the tier in a data directory.
pub fn files(dir: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut dirs = vec![dir.join("tier")];
    while let Some(dir) = dirs.pop() {
        let Ok(entries) = std::fs::read_dir(dir) else {
            continue;
        };
        for entry in entries.map(Result::unwrap) {
            if entry.file_type().unwrap().is_dir() {
                dirs.push(entry.path())
            } else {
                found.push(entry.path())
            }
        }
    }
    found.sort();
    found
}

pub fn segment_files(dir: &Path) -> Vec<PathBuf> {
    files(dir)
        .into_iter()
        .filter(|file| is_segment(file.to_str().unwrap()))
        .collect()
}

pub fn value(n: usize) -> String {
    format!("{n:06}-{}", "x".repeat(1_000))
}

pub fn values(range: std::ops::Range<usize>) -> Vec<String> {
    range.map(value).collect()
}

impl Harness {
    /// Appends records in batches of ten.
    pub async fn fill(&mut self, topic: &str, partition: i32, range: std::ops::Range<usize>) {
        let values: Vec<String> = range.map(value).collect();
        for chunk in values.chunks(10) {
            let chunk: Vec<&str> = chunk.iter().map(String::as_str).collect();
            self.produce(topic, partition, &chunk).await;
        }
    }

    pub async fn tier_status(&mut self, topic: &str) -> Vec<v1::PartitionTierStatus> {
        let request = v1::GetTierStatusRequest {
            topics: vec![topic.to_owned()],
        };
        let status = self.tier.get_tier_status(request).await.unwrap();
        status.into_inner().partitions
    }

    /// Waits until all sealed segments are in the tier and only the active segment is left on the
    /// disk.
    pub async fn settle(&mut self, topic: &str) -> Vec<v1::PartitionTierStatus> {
        self.settle_if(topic, |partition| partition.local_bytes <= SEGMENT_BYTES)
            .await
    }

    /// Waits until all sealed segments are in the tier.
    pub async fn wait_for_uploads(&mut self, topic: &str) -> Vec<v1::PartitionTierStatus> {
        self.settle_if(topic, |_| true).await
    }

    /// Creates and fills a topic named `control`, waits until it is in the tier, and returns its
    /// id. Use it to show that another topic is not uploaded: an upload that was due earlier would
    /// have run by then.
    pub async fn tier_control_topic(&mut self) -> String {
        let topic = self.create_with("control", 1, small_segments()).await;
        self.fill("control", 0, 0..100).await;
        self.settle("control").await;
        topic.unwrap().topic_id
    }

    /// Waits until retention has run on every shard. To detect that, it creates a topic with a
    /// partition on each shard, and waits until retention deletes records from them.
    pub async fn await_retention_check(&mut self) {
        let config = v1::TopicConfig {
            segment_bytes: Some(SEGMENT_BYTES),
            retention_bytes: Some(SEGMENT_BYTES),
            tiering: Some(false),
            ..v1::TopicConfig::default()
        };
        self.create_with("expiring", 2, config).await.unwrap();
        for partition in 0..2 {
            self.fill("expiring", partition, 0..200).await;
            WAIT.until("retention deletes a segment", async || {
                let data = self.fetch("expiring", partition, earliest()).await.unwrap();
                data.records.first().is_some_and(|record| record.offset > 0)
            })
            .await;
        }
    }

    pub async fn settle_if(
        &mut self,
        topic: &str,
        condition: impl Fn(&v1::PartitionTierStatus) -> bool,
    ) -> Vec<v1::PartitionTierStatus> {
        let is_settled = |partition: &v1::PartitionTierStatus| {
            partition.backlog_segments == 0
                && partition.uploading_segments == 0
                && condition(partition)
        };
        WAIT.until("the tier settles", async || {
            observe(self.tier_status(topic).await, |status| {
                status.iter().all(is_settled)
            })
        })
        .await
    }

    /// Reads from `from` until an error or the end. Returns the values, the next offset and the
    /// error.
    pub async fn read_until_error(
        &mut self,
        topic: &str,
        partition: i32,
        from: i64,
    ) -> (Vec<String>, i64, Option<v1::Error>) {
        let (mut values, mut next) = (Vec::new(), from);
        loop {
            let data = self.fetch(topic, partition, offset(next)).await.unwrap();
            if data.error.is_some() || data.records.is_empty() {
                return (values, next, data.error);
            }
            let texts = data.records.iter().map(|record| {
                let value = record.value.clone().unwrap().to_vec();
                String::from_utf8(value).unwrap()
            });
            values.extend(texts);
            next = data.next_offset;
        }
    }

    /// Returns a client with its own connection, so that other clients' stalled calls do not block
    /// it.
    pub async fn dedicated_consumer(&self) -> ConsumerServiceClient<Channel> {
        let address = format!("http://{}", self.broker.client_address());
        let channel = Channel::from_shared(address).unwrap().connect().await;
        ConsumerServiceClient::new(channel.unwrap()).max_decoding_message_size(usize::MAX)
    }

    pub async fn finding(&mut self, reason: &str) -> Option<v1::Finding> {
        let request = v1::GetHealthRequest::default();
        let health = self.cluster.get_health(request).await.unwrap();
        health
            .into_inner()
            .findings
            .into_iter()
            .find(|finding| finding.reason == reason)
    }

    pub async fn verify(
        &mut self,
        checksums: bool,
    ) -> (Vec<v1::TierProblem>, v1::VerifyTierSummary) {
        use v1::verify_tier_response::Event;
        let request = v1::VerifyTierRequest {
            checksums,
            ..v1::VerifyTierRequest::default()
        };
        let mut events = self.tier.verify_tier(request).await.unwrap().into_inner();
        let mut problems = Vec::new();
        let mut summary = None;
        while let Some(message) = events.message().await.unwrap() {
            match message.event.unwrap() {
                Event::Progress(_) => {}
                Event::Problem(problem) => problems.push(problem),
                Event::Summary(last) => summary = Some(last),
            }
        }
        (problems, summary.unwrap())
    }

    pub async fn configure(&mut self, topic: &str, config: v1::TopicConfig) {
        let topic = v1::Topic {
            name: topic.to_owned(),
            config: Some(config),
            ..v1::Topic::default()
        };
        let request = v1::UpdateTopicRequest {
            topic: Some(topic),
            ..v1::UpdateTopicRequest::default()
        };
        self.topics.update_topic(request).await.unwrap();
    }
}
