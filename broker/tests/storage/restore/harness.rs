//! Test brokers that share a directory as their tier, and helpers to inspect it.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use headwater_api_tests::gaps::await_gaps;
use headwater_broker::RunningBroker;
use headwater_broker::config::Settings;
use headwater_broker::program::restore::TestHooks;
use headwater_broker::tier::store::{self, StoreMetrics, StoreOptions};
use headwater_proto::v1;
use headwater_proto::v1::cluster_service_client::ClusterServiceClient;
use headwater_proto::v1::consumer_service_client::ConsumerServiceClient;
use headwater_proto::v1::group_service_client::GroupServiceClient;
use headwater_proto::v1::producer_service_client::ProducerServiceClient;
use headwater_proto::v1::tier_service_client::TierServiceClient;
use headwater_proto::v1::topic_service_client::TopicServiceClient;
use headwater_record::{BatchBuilder, Compression, ProducerIdentity, Record};
use headwater_tier::{Store, keys};
use headwater_wait::{Wait, observe};
use tempfile::TempDir;
use tonic::Status;
use tonic::transport::Channel;

/// The smallest segment size that a topic may have.
const SEGMENT_BYTES: i64 = 64 << 10;

/// Number of records in a batch.
const BATCH_RECORDS: usize = 10;

/// Returns the value of the record with this number. The number equals the record's offset, until a
/// restore makes the partition skip offsets.
pub(crate) fn value(number: usize) -> String {
    format!("{number:06}-{}", "x".repeat(1_000))
}

/// Returns the values of a range of batches.
pub(crate) fn batch_values(batches: Range<usize>) -> Vec<String> {
    (batches.start * BATCH_RECORDS..batches.end * BATCH_RECORDS)
        .map(value)
        .collect()
}

/// A directory used as a tier.
pub(crate) struct Bucket(TempDir);

impl Bucket {
    pub(crate) fn new() -> Bucket {
        Bucket(tempfile::tempdir().unwrap())
    }

    pub(crate) fn url(&self) -> String {
        format!("fs://{}", self.0.path().display())
    }

    pub(crate) fn path(&self, key: &str) -> PathBuf {
        self.0.path().join(key)
    }

    /// Returns all objects except temporary ones.
    pub(crate) fn objects(&self) -> BTreeMap<String, Vec<u8>> {
        let mut objects = BTreeMap::new();
        collect(self.0.path(), "", &mut objects);
        objects.retain(|key, _| !key.contains("tmp/") && !key.contains("/clock/"));
        objects
    }

    /// Returns the keys that start with `prefix`.
    pub(crate) fn keys(&self, prefix: &str) -> Vec<String> {
        self.objects()
            .into_keys()
            .filter(|key| key.starts_with(prefix))
            .collect()
    }

    /// Waits for an object whose key contains `part`.
    pub(crate) async fn wait_for(&self, part: &str) {
        Wait::seconds(180)
            .every_ms(20)
            .until(&format!("an object with {part}"), async || {
                self.objects().keys().any(|key| key.contains(part))
            })
            .await;
    }

    /// Truncates an object to half its size.
    pub(crate) fn truncate(&self, key: &str) {
        let path = self.path(key);
        let bytes = std::fs::read(&path).unwrap();
        std::fs::remove_file(&path).unwrap();
        std::fs::write(&path, &bytes[..bytes.len() / 2]).unwrap();
    }

    pub(crate) fn remove(&self, key: &str) {
        std::fs::remove_file(self.path(key)).unwrap();
    }

    pub(crate) fn store(&self) -> Arc<dyn Store> {
        let options = StoreOptions::default();
        let metrics = StoreMetrics::default();
        store::open(&self.url(), None, Path::new("/"), &options, &metrics).unwrap()
    }
}

fn collect(dir: &Path, prefix: &str, objects: &mut BTreeMap<String, Vec<u8>>) {
    // A broker may delete objects and their directories concurrently.
    for entry in std::fs::read_dir(dir).into_iter().flatten().flatten() {
        let name = entry.file_name().into_string().unwrap();
        if entry.path().is_dir() {
            collect(&entry.path(), &format!("{prefix}{name}/"), objects);
        } else if let Ok(bytes) = std::fs::read(entry.path()) {
            objects.insert(format!("{prefix}{name}"), bytes);
        }
    }
}

/// A broker with clients for its services.
pub(crate) struct TestBroker {
    pub(crate) running: RunningBroker,
    dir: PathBuf,
    /// The directory of its tier.
    bucket: PathBuf,
    /// The data directory, if this broker owns it. It is removed on drop.
    _temp_dir: Option<TempDir>,
    producer: ProducerServiceClient<Channel>,
    consumer: ConsumerServiceClient<Channel>,
    topics: TopicServiceClient<Channel>,
    cluster: ClusterServiceClient<Channel>,
    tier: TierServiceClient<Channel>,
    groups: GroupServiceClient<Channel>,
}

/// Starts a broker on a directory that belongs to a cluster, or forms one if `form` is set.
pub(crate) async fn start(
    dir: &Path,
    bucket: &Bucket,
    form: bool,
    extra_settings: &[(&str, &str)],
) -> anyhow::Result<RunningBroker> {
    start_with_overrides(dir, bucket, form, extra_settings, |_| {}).await
}

/// Like `start`, with settings that a configuration file does not allow.
async fn start_with_overrides(
    dir: &Path,
    bucket: &Bucket,
    form: bool,
    extra_settings: &[(&str, &str)],
    change: impl FnOnce(&mut Settings),
) -> anyhow::Result<RunningBroker> {
    let dir = dir.to_str().unwrap();
    let url = bucket.url();
    let mut values = vec![
        ("data_dir", dir),
        ("form", if form { "true" } else { "false" }),
        ("listen.client", "127.0.0.1:0"),
        ("listen.http", "127.0.0.1:0"),
        ("storage.shards", "2"),
        ("disk_guard.reserve_bytes", "1MiB"),
        ("tier.url", &url),
        ("tier.commit_interval", "250ms"),
        ("tier.snapshot_interval", "1s"),
        ("storage.retention_check_interval", "200ms"),
        ("tier.gc_grace", "1m"),
    ];
    values.extend_from_slice(extra_settings);
    let mut settings = Settings::embedded(&values)?;
    change(&mut settings);
    headwater_broker::start(settings).await
}

/// Test options that skip the wait after fencing.
pub(crate) fn no_wait() -> TestHooks {
    TestHooks {
        adopt_wait: Some(Duration::ZERO),
        stop_before: None,
    }
}

impl TestBroker {
    /// Commits offsets of a topic for a group without members.
    pub(crate) async fn commit(&self, group: &str, topic: &str, offsets: &[(i32, i64)]) {
        let offsets = offsets.iter().map(|(partition, offset)| v1::GroupOffset {
            topic: topic.to_owned(),
            partition: *partition,
            offset: *offset,
            ..v1::GroupOffset::default()
        });
        let request = v1::CommitOffsetsRequest {
            group: group.to_owned(),
            offsets: offsets.collect(),
            ..v1::CommitOffsetsRequest::default()
        };
        let response = self.groups.clone().commit_offsets(request).await.unwrap();
        let rejected = response
            .into_inner()
            .offsets
            .into_iter()
            .find_map(|it| it.error);
        assert_eq!(rejected, None);
    }

    /// Returns a group's committed offsets.
    pub(crate) async fn committed(&self, group: &str) -> Vec<v1::GroupOffset> {
        let request = v1::FetchOffsetsRequest {
            group: group.to_owned(),
            ..v1::FetchOffsetsRequest::default()
        };
        let response = self.groups.clone().fetch_offsets(request).await.unwrap();
        response.into_inner().offsets
    }

    /// Starts a new cluster.
    pub(crate) async fn start(bucket: &Bucket) -> TestBroker {
        TestBroker::start_with_overrides(bucket, |_| {}).await
    }

    /// Starts a new cluster with settings that a configuration file does not allow.
    pub(crate) async fn start_with_overrides(
        bucket: &Bucket,
        change: impl FnOnce(&mut Settings),
    ) -> TestBroker {
        let temp_dir = tempfile::tempdir().unwrap();
        let running = start_with_overrides(temp_dir.path(), bucket, true, &[], change)
            .await
            .unwrap();
        let dir = temp_dir.path().to_owned();
        TestBroker::connect(running, dir, bucket, Some(temp_dir)).await
    }

    /// Starts a broker on a restored directory.
    pub(crate) async fn start_on(
        dir: PathBuf,
        bucket: &Bucket,
        extra_settings: &[(&str, &str)],
    ) -> TestBroker {
        let running = start(&dir, bucket, false, extra_settings).await.unwrap();
        TestBroker::connect(running, dir, bucket, None).await
    }

    /// Starts a broker on a restored directory, with a group memory limit of zero.
    pub(crate) async fn start_without_group_memory(dir: PathBuf, bucket: &Bucket) -> TestBroker {
        let running =
            start_with_overrides(&dir, bucket, false, &[], |it| it.memory.groups_bytes = 0);
        TestBroker::connect(running.await.unwrap(), dir, bucket, None).await
    }

    async fn connect(
        running: RunningBroker,
        dir: PathBuf,
        bucket: &Bucket,
        temp_dir: Option<TempDir>,
    ) -> TestBroker {
        await_gaps(&running).await;
        let address = format!("http://{}", running.client_address());
        let channel = Channel::from_shared(address)
            .unwrap()
            .connect()
            .await
            .unwrap();
        TestBroker {
            running,
            dir,
            bucket: bucket.path(""),
            _temp_dir: temp_dir,
            producer: ProducerServiceClient::new(channel.clone()),
            consumer: ConsumerServiceClient::new(channel.clone())
                .max_decoding_message_size(usize::MAX),
            topics: TopicServiceClient::new(channel.clone()),
            cluster: ClusterServiceClient::new(channel.clone()),
            tier: TierServiceClient::new(channel.clone()),
            groups: GroupServiceClient::new(channel),
        }
    }

    pub(crate) async fn stop(self) {
        self.running.stop().await.unwrap();
    }

    pub(crate) async fn restart(self, bucket: &Bucket) -> TestBroker {
        self.restart_with_overrides(bucket, |_| {}).await
    }

    pub(crate) async fn restart_with_overrides(
        self,
        bucket: &Bucket,
        change: impl FnOnce(&mut Settings),
    ) -> TestBroker {
        let TestBroker {
            running,
            dir,
            _temp_dir: temp_dir,
            ..
        } = self;
        running.stop().await.unwrap();
        let running = start_with_overrides(&dir, bucket, false, &[], change)
            .await
            .unwrap();
        TestBroker::connect(running, dir, bucket, temp_dir).await
    }

    pub(crate) async fn create(&mut self, name: &str, partitions: i32) {
        let config = v1::TopicConfig {
            segment_bytes: Some(SEGMENT_BYTES),
            ..v1::TopicConfig::default()
        };
        let topic = v1::Topic {
            name: name.to_owned(),
            partitions,
            config: Some(config),
            ..v1::Topic::default()
        };
        let request = v1::CreateTopicRequest {
            topic: Some(topic),
            validate_only: false,
            extended_config: None,
        };
        self.topics.create_topic(request).await.unwrap();
    }

    pub(crate) async fn delete_topic(&mut self, name: &str) {
        let request = v1::DeleteTopicRequest {
            name: name.to_owned(),
            ..v1::DeleteTopicRequest::default()
        };
        self.topics.delete_topic(request).await.unwrap();
    }

    pub(crate) async fn topic_id(&mut self, name: &str) -> String {
        let request = v1::GetTopicRequest {
            name: name.to_owned(),
        };
        let topic = self
            .topics
            .get_topic(request)
            .await
            .unwrap()
            .into_inner()
            .topic;
        topic.unwrap().topic_id
    }

    pub(crate) async fn cluster_id(&mut self) -> String {
        let request = v1::GetClusterRequest::default();
        let response = self
            .cluster
            .get_cluster(request)
            .await
            .unwrap()
            .into_inner();
        response.cluster_id
    }

    pub(crate) async fn findings(&mut self) -> Vec<String> {
        let request = v1::GetHealthRequest::default();
        let health = self.cluster.get_health(request).await.unwrap().into_inner();
        health
            .findings
            .into_iter()
            .map(|finding| finding.reason)
            .collect()
    }

    pub(crate) async fn init_producer(&mut self) -> i64 {
        let request = v1::InitProducerRequest::default();
        let response = self
            .producer
            .init_producer(request)
            .await
            .unwrap()
            .into_inner();
        response.producer.unwrap().id
    }

    /// Produces the batch with index `number` as `producer`. If batches are produced in order, each
    /// record's value contains its position in the log.
    pub(crate) async fn produce_as(
        &mut self,
        producer: i64,
        topic: &str,
        partition: i32,
        number: usize,
    ) -> Result<v1::PartitionAck, Status> {
        let identity = ProducerIdentity {
            id: producer,
            epoch: 0,
            base_sequence: (number * BATCH_RECORDS) as i32,
        };
        let builder = BatchBuilder::new(Compression::None).producer(identity);
        self.produce(builder, topic, partition, number, 1_000 + number as i64)
            .await
    }

    /// Like `produce_as`, without a producer id.
    pub(crate) async fn fill(&mut self, topic: &str, partition: i32, number: usize) {
        let builder = BatchBuilder::new(Compression::None);
        self.produce(builder, topic, partition, number, 1_000 + number as i64)
            .await
            .unwrap();
    }

    pub(crate) async fn fill_at(&mut self, topic: &str, number: usize, timestamp_ms: i64) {
        self.produce(
            BatchBuilder::new(Compression::None),
            topic,
            0,
            number,
            timestamp_ms,
        )
        .await
        .unwrap();
    }

    async fn produce(
        &mut self,
        mut builder: BatchBuilder,
        topic: &str,
        partition: i32,
        number: usize,
        timestamp_ms: i64,
    ) -> Result<v1::PartitionAck, Status> {
        for value in batch_values(number..number + 1) {
            let record = Record {
                value: Some(Bytes::from(value)),
                timestamp_ms,
                ..Record::default()
            };
            builder.push(&record).unwrap();
        }
        let request = v1::ProduceRequest {
            topic: topic.to_owned(),
            partition: Some(partition),
            batch: builder.build().unwrap().bytes().clone(),
            ..v1::ProduceRequest::default()
        };
        let response = self.producer.produce(request).await?.into_inner();
        Ok(response.acks[0].clone())
    }

    pub(crate) async fn delete_records(&mut self, topic: &str, partition: i32, before: i64) {
        let request = v1::DeleteRecordsRequest {
            topic: topic.to_owned(),
            partitions: vec![v1::DeleteRecordsPartition {
                partition,
                before_offset: before,
            }],
        };
        self.topics.delete_records(request).await.unwrap();
    }

    /// Sets a topic's `retention_bytes`.
    pub(crate) async fn retain_bytes(&mut self, topic: &str, bytes: i64) {
        let config = v1::TopicConfig {
            retention_bytes: Some(bytes),
            ..v1::TopicConfig::default()
        };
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

    /// Returns the log start offset and high watermark.
    pub(crate) async fn offsets(&mut self, topic: &str, partition: i32) -> (i64, i64) {
        let request = v1::ListPartitionsRequest {
            topic: topic.to_owned(),
        };
        let response = self
            .topics
            .list_partitions(request)
            .await
            .unwrap()
            .into_inner();
        let found = response
            .partitions
            .iter()
            .find(|found| found.partition == partition)
            .unwrap();
        (found.log_start_offset, found.high_watermark)
    }

    pub(crate) async fn status(&mut self, topics: &[&str]) -> Vec<v1::PartitionTierStatus> {
        let request = v1::GetTierStatusRequest {
            topics: topics.iter().map(|topic| (*topic).to_owned()).collect(),
        };
        self.tier
            .get_tier_status(request)
            .await
            .unwrap()
            .into_inner()
            .partitions
    }

    /// Waits until all sealed segments and the current metadata are in the tier.
    pub(crate) async fn wait_until_tiered(
        &mut self,
        topics: &[&str],
    ) -> Vec<v1::PartitionTierStatus> {
        let settled = |p: &v1::PartitionTierStatus| {
            let trimmed = p.tier_end_offset.is_none()
                || p.tier_start_offset.unwrap_or(0) >= p.log_start_offset;
            p.backlog_segments == 0 && p.uploading_segments == 0 && trimmed
        };
        let status = Wait::seconds(30)
            .until("the tier settles", async || {
                observe(self.status(topics).await, |status| {
                    status.iter().all(settled)
                })
            })
            .await;
        self.await_snapshot().await;
        status
    }

    /// Waits until the bucket has a snapshot of the current metadata, which takes up to one
    /// snapshot interval.
    async fn await_snapshot(&mut self) {
        let cluster = self.cluster_id().await.parse().unwrap();
        Wait::seconds(30)
            .until("the bucket has the newest metadata", async || {
                let revision = self.running.image().revision().0;
                self.bucket.join(keys::snapshot(cluster, revision)).exists()
            })
            .await;
    }

    /// Reads all values of one partition from its start.
    pub(crate) async fn values(&mut self, topic: &str, partition: i32) -> Vec<String> {
        let mut values = Vec::new();
        let mut next = v1::position::Position::Bound(v1::Bound::Earliest.into());
        loop {
            let data = self.fetch(topic, partition, next).await.unwrap();
            assert_eq!(data.error, None);
            let text = |record: &v1::Record| {
                String::from_utf8(record.value.clone().unwrap().to_vec()).unwrap()
            };
            values.extend(data.records.iter().map(text));
            if data.next_offset >= data.high_watermark {
                return values;
            }
            next = v1::position::Position::Offset(data.next_offset);
        }
    }

    pub(crate) async fn fetch(
        &mut self,
        topic: &str,
        partition: i32,
        position: v1::position::Position,
    ) -> Result<v1::PartitionData, Status> {
        let entry = v1::FetchPartition {
            topic: topic.to_owned(),
            partition,
            position: Some(v1::Position {
                position: Some(position),
            }),
            ..v1::FetchPartition::default()
        };
        let request = v1::FetchRequest {
            partitions: vec![entry],
            ..v1::FetchRequest::default()
        };
        let mut response = self.consumer.fetch(request).await?.into_inner();
        Ok(response.partitions.remove(0))
    }
}
