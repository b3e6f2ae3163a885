//! A broker in this process.

use std::path::Path;

use headwater_broker::RunningBroker;
use headwater_broker::config::Settings;
use headwater_proto::v1::cluster_service_client::ClusterServiceClient;
use headwater_proto::v1::consumer_service_client::ConsumerServiceClient;
use headwater_proto::v1::producer_service_client::ProducerServiceClient;
use headwater_proto::v1::tier_service_client::TierServiceClient;
use headwater_proto::v1::topic_service_client::TopicServiceClient;
use headwater_proto::v1::{self, CreateTopicRequest, ProduceRequest};
use tempfile::TempDir;
use tonic::Status;
use tonic::transport::Channel;

use crate::{earliest, forwarding, mirror, offset, record};

/// A broker with its own data directory, and clients for it.
pub struct Harness {
    pub dir: TempDir,
    pub broker: RunningBroker,
    pub channel: Channel,
    pub producer: ProducerServiceClient<Channel>,
    pub consumer: ConsumerServiceClient<Channel>,
    pub topics: TopicServiceClient<Channel>,
    pub cluster: ClusterServiceClient<Channel>,
    pub tier: TierServiceClient<Channel>,
    /// The broker that leads all partitions, if this one only forwards.
    pub leader: Option<Box<Harness>>,
}

impl Harness {
    pub async fn start() -> Harness {
        Harness::start_with(&[]).await
    }

    pub async fn start_with(settings: &[(&str, &str)]) -> Harness {
        let dir = tempfile::tempdir().unwrap();
        Harness::start_on(dir, settings).await
    }

    pub async fn start_on(dir: TempDir, settings: &[(&str, &str)]) -> Harness {
        Harness::start_with_overrides(dir, settings, |_| {}).await
    }

    /// Starts a broker after `change` has modified settings that a configuration file cannot
    /// express.
    pub async fn start_with_overrides(
        dir: TempDir,
        settings: &[(&str, &str)],
        change: impl FnOnce(&mut Settings),
    ) -> Harness {
        let mut settings = broker_settings(dir.path(), settings).unwrap();
        change(&mut settings);
        Harness::connect(dir, headwater_broker::start(settings).await.unwrap()).await
    }

    pub async fn connect(dir: TempDir, broker: RunningBroker) -> Harness {
        let address = format!("http://{}", broker.client_address());
        let channel = Channel::from_shared(address)
            .unwrap()
            .connect()
            .await
            .unwrap();
        Harness {
            dir,
            broker,
            producer: ProducerServiceClient::new(channel.clone())
                .max_encoding_message_size(usize::MAX),
            consumer: ConsumerServiceClient::new(channel.clone())
                .max_decoding_message_size(usize::MAX),
            topics: TopicServiceClient::new(channel.clone()),
            cluster: ClusterServiceClient::new(channel.clone()),
            tier: TierServiceClient::new(channel.clone()),
            channel,
            leader: None,
        }
    }

    /// Stops the broker cleanly and restarts it on the same directory.
    pub async fn restart(self, settings: &[(&str, &str)]) -> Harness {
        if self.leader.is_some() {
            return forwarding::restart(self, settings).await;
        }
        let Harness { dir, broker, .. } = self;
        broker.stop().await.unwrap();
        Harness::start_on(dir, settings).await
    }

    pub async fn create(&mut self, name: &str, partitions: i32) -> v1::Topic {
        self.create_with(name, partitions, v1::TopicConfig::default())
            .await
            .unwrap()
    }

    pub async fn create_with(
        &mut self,
        name: &str,
        partitions: i32,
        config: v1::TopicConfig,
    ) -> Result<v1::Topic, Status> {
        let topic = v1::Topic {
            name: name.to_owned(),
            partitions,
            // If this broker forwards, use one replica, as a single broker would. Otherwise pass 0,
            // which selects the default.
            replication_factor: self.leader.is_some().into(),
            config: Some(config),
            ..v1::Topic::default()
        };
        let request = CreateTopicRequest {
            extended_config: None,
            topic: Some(topic),
            validate_only: false,
        };
        let created = self.topics.create_topic(request).await?.into_inner();
        forwarding::wait_for_leader(self).await;
        Ok(created.topic.unwrap())
    }

    pub async fn create_replicated(
        &mut self,
        name: &str,
        partitions: i32,
        replication_factor: i32,
    ) {
        let topic = message!(Topic {
            name,
            partitions,
            replication_factor
        });
        let request = message!(CreateTopicRequest { topic });
        self.topics.create_topic(request).await.unwrap();
    }

    /// Appends plain records to one partition and returns the first one's offset.
    pub async fn produce(&mut self, topic: &str, partition: i32, values: &[&str]) -> i64 {
        let request = ProduceRequest {
            topic: topic.to_owned(),
            partition: Some(partition),
            records: values.iter().map(|value| record(value)).collect(),
            ..ProduceRequest::default()
        };
        let response = self.producer.produce(request).await.unwrap().into_inner();
        response.acks[0].base_offset
    }

    /// Returns all readable values of one partition from its start, without waiting.
    pub async fn values(&mut self, topic: &str, partition: i32) -> Vec<String> {
        self.values_until_error(topic, partition).await.0
    }

    pub async fn values_until_error(
        &mut self,
        topic: &str,
        partition: i32,
    ) -> (Vec<String>, Option<v1::Error>) {
        let mut values = Vec::new();
        let mut next = earliest();
        loop {
            let data = self.fetch(topic, partition, next).await.unwrap();
            if data.records.is_empty() {
                return (values, data.error);
            }
            values.extend(
                data.records.iter().map(|record| {
                    String::from_utf8(record.value.clone().unwrap().to_vec()).unwrap()
                }),
            );
            next = offset(data.next_offset);
        }
    }

    pub async fn fetch(
        &mut self,
        topic: &str,
        partition: i32,
        position: v1::Position,
    ) -> Result<v1::PartitionData, Status> {
        let entry = v1::FetchPartition {
            topic: topic.to_owned(),
            partition,
            position: Some(position),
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

pub async fn start_broker(dir: &Path, settings: &[(&str, &str)]) -> anyhow::Result<RunningBroker> {
    headwater_broker::start(broker_settings(dir, settings)?).await
}

pub fn broker_settings(dir: &Path, settings: &[(&str, &str)]) -> anyhow::Result<Settings> {
    let dir = dir.to_str().unwrap();
    let mut values = vec![
        ("data_dir", dir),
        ("form", "true"),
        ("listen.client", "127.0.0.1:0"),
        ("listen.http", "127.0.0.1:0"),
        ("mirror.sources_dir", "none"),
        ("storage.shards", "2"),
        ("disk_guard.reserve_bytes", "1MiB"),
    ];
    values.extend_from_slice(settings);
    let mut settings = Settings::embedded(&values)?;
    // Keep journal blocks small, because recovery after a kill reads them in full and the tests
    // start many brokers.
    settings.storage.journal_block_bytes_max = 1 << 20;
    settings.mirror_timers = mirror::short_timers();
    Ok(settings)
}
