//! Broker processes that join and leave one cluster.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use headwater_client::types::{BrokerState, Metadata, PartitionMetadata, TopicMetadata};
use headwater_client::{Client, ClientConfig};
use headwater_e2e::{Broker, BrokerOptions, endpoints, free_port, start_cluster};
use headwater_wait::Wait;
use tempfile::TempDir;

pub(crate) const TIMEOUT: Duration = Duration::from_secs(120);
pub(crate) const WAIT: Wait = Wait::up_to(TIMEOUT);

pub(crate) struct Fleet {
    /// By broker id.
    pub(crate) brokers: BTreeMap<i32, Broker>,
    _secret: TempDir,
    _tier: Option<TempDir>,
}

impl Fleet {
    /// Starts three brokers with small segments. With a tier, local copies are deleted as soon as
    /// they are uploaded.
    pub(crate) async fn start(has_tier: bool, program: Option<PathBuf>) -> Fleet {
        let tier = has_tier.then(|| tempfile::tempdir().unwrap());
        let mut settings = vec![
            "topics.segment_bytes=64KiB".to_owned(),
            "topics.message_bytes_max=32KiB".to_owned(),
        ];
        if let Some(tier) = &tier {
            settings.push(format!("tier.url=fs://{}", tier.path().display()));
            settings.push("topics.local_retention_bytes=0".to_owned());
        }
        let options = BrokerOptions {
            settings,
            program,
            ..BrokerOptions::default()
        };
        Fleet::start_with(vec![options; 3], tier).await
    }

    pub(crate) async fn start_with(options: Vec<BrokerOptions>, tier: Option<TempDir>) -> Fleet {
        let (brokers, secret) = start_cluster(options);
        let mut fleet = Fleet {
            brokers: BTreeMap::new(),
            _secret: secret,
            _tier: tier,
        };
        for broker in brokers {
            fleet.add(broker).await;
        }
        fleet.wait_until_settled(|_| true).await;
        fleet
    }

    /// Starts an empty broker with the settings of a member.
    pub(crate) async fn join(&mut self) {
        let mut options = self.brokers.values().next().unwrap().options().clone();
        let mut settings = options.settings.iter();
        let internal = settings.find_map(|it| it.strip_prefix("listen.internal="));
        options.join = internal.map(str::to_owned);
        let is_per_broker = |it: &String| it.starts_with("node_name=") || it.starts_with("listen.");
        options.settings.retain(|it| !is_per_broker(it));
        let port = free_port();
        options.settings.push(format!("node_name=broker-{port}"));
        options
            .settings
            .push(format!("listen.internal=127.0.0.1:{port}"));
        self.add(Broker::start_with(options)).await;
    }

    async fn add(&mut self, broker: Broker) {
        let cluster = broker.client().await.admin().cluster().await.unwrap();
        assert!(self.brokers.insert(cluster.broker_id, broker).is_none());
    }

    pub(crate) fn broker(&mut self, id: i32) -> &mut Broker {
        self.brokers.get_mut(&id).unwrap()
    }

    /// A client that knows every broker.
    pub(crate) async fn client(&self) -> Client {
        let backoff = Duration::from_millis(20);
        let config =
            ClientConfig::new(endpoints(self.brokers.values())).backoff(backoff, backoff * 5);
        Client::connect(config).await.unwrap()
    }

    /// Waits until every broker reports that all brokers are live, all replicas are in sync, no
    /// reassignment is running, and `is_done` holds.
    pub(crate) async fn wait_until_settled(&self, is_done: impl Fn(&Metadata) -> bool) -> Metadata {
        let mut last = Metadata::default();
        for (id, broker) in &self.brokers {
            let admin = broker.client().await.admin();
            last = WAIT
                .until("the cluster settles", async || {
                    let failed = |error| format!("broker {id}: {error}");
                    let metadata = admin.metadata(&[]).await.map_err(failed)?;
                    // This count also covers internal topics, which the metadata response omits.
                    let moving = admin.cluster().await.map_err(failed)?.partitions_moving;
                    if moving == 0 && self.is_settled(&metadata) && is_done(&metadata) {
                        Ok(metadata)
                    } else {
                        Err(format!("broker {id} has {moving} moves in {metadata:?}"))
                    }
                })
                .await;
        }
        last
    }

    fn is_settled(&self, metadata: &Metadata) -> bool {
        let mut brokers = metadata.brokers.iter();
        let mut partitions = metadata.topics.iter().flat_map(|topic| &topic.partitions);
        brokers.len() == self.brokers.len()
            && brokers.all(|broker| broker.state() == BrokerState::Live)
            && partitions.all(|partition| {
                partition.leader >= 0
                    && partition.moving_to.is_empty()
                    && partition.in_sync_replicas.len() == partition.replicas.len()
            })
    }

    /// Waits until every broker has deleted the replicas that moved away from it.
    pub(crate) async fn wait_for_moved_replica_deletion(&self) {
        let metadata = self.wait_until_settled(|_| true).await;
        for topic in &metadata.topics {
            for PartitionMetadata {
                partition,
                replicas,
                ..
            } in &topic.partitions
            {
                for (id, broker) in self.brokers.iter().filter(|(id, _)| !replicas.contains(id)) {
                    let path = format!("topics/{}/{partition}", topic.topic_id);
                    WAIT.until("a moved replica is deleted", async || {
                        if broker.data_dir().join(&path).exists() {
                            Err(format!("broker {id} keeps {}/{partition}", topic.name))
                        } else {
                            Ok(())
                        }
                    })
                    .await;
                }
            }
        }
    }
}

pub(crate) fn topic<'a>(metadata: &'a Metadata, name: &str) -> &'a TopicMetadata {
    metadata
        .topics
        .iter()
        .find(|topic| topic.name == name)
        .expect(name)
}
