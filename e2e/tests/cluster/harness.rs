//! A cluster of broker processes.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use headwater_client::types::{BrokerState, Partition, TopicConfig};
use headwater_client::{Client, ClientConfig};
use headwater_e2e::{Broker, BrokerOptions, endpoints, start_cluster};
use headwater_wait::{Wait, observe};
use tempfile::TempDir;

use crate::replicas::difference;

/// Timeout for the cluster to become healthy again.
pub(crate) const WAIT: Wait = Wait::seconds(60);
/// Small, so that a log has many segments.
const SEGMENT_BYTES: u64 = 1 << 20;

/// The brokers of a cluster, with a topic that is replicated to all of them.
pub(crate) struct Cluster {
    /// By broker id.
    pub(crate) brokers: BTreeMap<i32, Broker>,
    /// The configuration of [`Cluster::client`], except for its endpoint.
    pub(crate) client_config: ClientConfig,
    /// Holds the shared secret that the brokers authenticate with.
    _secret: TempDir,
}

impl Cluster {
    pub(crate) const TOPIC: &str = "t";
    pub(crate) const PARTITIONS: u32 = 3;

    /// Starts brokers, the first of which forms the cluster, and creates the topic.
    pub(crate) async fn start(brokers: usize) -> Cluster {
        Cluster::start_with(vec![Vec::new(); brokers]).await
    }

    /// Like `start`, with further settings for each broker.
    pub(crate) async fn start_with(settings: Vec<Vec<String>>) -> Cluster {
        let options = |settings: Vec<String>| BrokerOptions {
            settings: [
                vec![format!("topics.segment_bytes={SEGMENT_BYTES}")],
                settings,
            ]
            .concat(),
            ..BrokerOptions::default()
        };
        let (started, secret) = start_cluster(settings.into_iter().map(options));
        let pause = Duration::from_millis(20);
        let mut cluster = Cluster {
            brokers: BTreeMap::new(),
            client_config: ClientConfig::default().backoff(pause, pause * 5),
            _secret: secret,
        };
        for broker in started {
            let admin = broker.client().await.admin();
            let id = admin.cluster().await.expect("it is ready").broker_id;
            assert!(
                cluster.brokers.insert(id, broker).is_none(),
                "two brokers have id {id}"
            );
        }
        let admin = cluster.client().await.admin();
        let config = TopicConfig::default();
        let created = admin.create_topic(Cluster::TOPIC, Cluster::PARTITIONS, config, false);
        created.await.expect("the topic can be created");
        cluster.wait_healthy().await;
        cluster
    }

    /// A client that can bootstrap while any one broker is down.
    pub(crate) async fn client(&self) -> Client {
        self.connect(self.client_config.clone()).await
    }

    /// Connects to all brokers, whatever the endpoint of `config` is.
    pub(crate) async fn connect(&self, mut config: ClientConfig) -> Client {
        config.endpoint = endpoints(self.brokers.values());
        Client::connect(config).await.expect("a broker is ready")
    }

    /// Waits until every partition has a leader and all its replicas are in sync.
    pub(crate) async fn wait_healthy(&self) -> Vec<Partition> {
        let admin = self.client().await.admin();
        WAIT.until("all partitions are healthy", async || {
            let partitions = admin.list_partitions(Cluster::TOPIC).await;
            observe(partitions.map_err(|error| error.to_string())?, |all| {
                all.iter().all(|partition| self.is_healthy(partition))
            })
        })
        .await
    }

    /// Waits until exactly one broker reports that it leads the quorum, and returns its id.
    pub(crate) async fn quorum_leader(&self) -> i32 {
        let leads = |broker: &Broker| {
            let metrics = broker.http_get("/metrics").unwrap_or_default();
            metrics
                .lines()
                .any(|line| line == "headwater_quorum_leader 1")
        };
        let leaders = WAIT.until("one broker leads the quorum", async || {
            let brokers = self.brokers.iter();
            let leaders: Vec<i32> = brokers
                .filter_map(|(id, broker)| leads(broker).then_some(*id))
                .collect();
            observe(leaders, |leaders| leaders.len() == 1)
        });
        leaders.await[0]
    }

    /// Waits until the quorum has fenced a broker that is down.
    pub(crate) async fn wait_fenced(&self, id: i32) {
        let admin = self.client().await.admin();
        WAIT.until(&format!("broker {id} is fenced"), async || {
            let brokers = admin.brokers().await.unwrap_or_default();
            let broker = brokers.iter().find(|broker| broker.broker_id == id);
            observe(broker.map(|broker| broker.state()), |state| {
                *state == Some(BrokerState::Fenced)
            })
        })
        .await;
    }

    /// Waits until a partition has committed an offset.
    pub(crate) async fn wait_committed(&self, partition: i32, offset: u64) {
        WAIT.until(&format!("offset {offset} is committed"), async || {
            let high_watermark = self.wait_healthy().await[partition as usize].high_watermark;
            observe(high_watermark, |end| *end > offset as i64)
        })
        .await;
    }

    fn is_healthy(&self, partition: &Partition) -> bool {
        self.brokers.contains_key(&partition.leader)
            && partition.replicas.len() == self.brokers.len()
            && partition.in_sync_replicas.len() == self.brokers.len()
    }

    /// Waits until `broker` reports newer leader epochs for all of these partitions.
    pub(crate) async fn wait_for_newer_epochs(&self, broker: i32, led: &[Partition]) {
        let admin = self.brokers[&broker].client().await.admin();
        WAIT.until(
            &format!("broker {broker} knows newer leaders"),
            async || {
                let metadata = admin.metadata(&[Cluster::TOPIC]).await;
                let topics = metadata.map_err(|error| error.to_string())?.topics;
                let reported: Vec<_> = topics.into_iter().flat_map(|it| it.partitions).collect();
                observe(reported, |reported| {
                    led.iter().all(|led| {
                        reported
                            .iter()
                            .filter(|it| it.partition == led.partition)
                            .any(|it| led.leader_epoch < it.leader_epoch)
                    })
                })
            },
        )
        .await;
    }

    /// Waits until all replicas of each partition are identical. All producers must have stopped.
    pub(crate) async fn wait_replicas_equal(&self) {
        let admin = self.client().await.admin();
        let topic = admin.get_topic(Cluster::TOPIC).await;
        let topic_id = topic.expect("the topic is there").topic_id;
        for partition in 0..Cluster::PARTITIONS {
            let directory = |broker: &Broker| broker.replica_dir(&topic_id, partition);
            let directories: Vec<PathBuf> = self.brokers.values().map(directory).collect();
            WAIT.until("the replicas are equal", async || {
                difference(&directories).map_or(Ok(()), Err)
            })
            .await;
        }
    }
}
