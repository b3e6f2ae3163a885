//! Broker processes that make one cluster.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use headwater_client::types::{BrokerState, Partition, TopicConfig};
use headwater_client::{Client, ClientConfig};
use headwater_e2e::{Broker, BrokerOptions, start_cluster};
use tempfile::TempDir;

use crate::replicas::difference;

/// How long the cluster may take to be whole again.
const PATIENCE: Duration = Duration::from_secs(60);
/// Between two looks at what is waited for.
const LOOK_INTERVAL: Duration = Duration::from_millis(50);
/// So small that a log has many.
const SEGMENT_BYTES: u64 = 1 << 20;

/// The brokers of a cluster, and a topic that all of them hold.
pub(crate) struct Cluster {
    /// By broker id.
    pub(crate) brokers: BTreeMap<i32, Broker>,
    /// Holds the secret that they show each other.
    _secret: TempDir,
}

impl Cluster {
    /// The topic.
    pub(crate) const TOPIC: &str = "t";
    /// How many partitions it has.
    pub(crate) const PARTITIONS: u32 = 3;

    /// Starts brokers, the first of which forms the cluster, and creates the topic.
    pub(crate) async fn start(brokers: usize) -> Cluster {
        let options = BrokerOptions {
            settings: vec![format!("topics.segment_bytes={SEGMENT_BYTES}")],
            ..BrokerOptions::default()
        };
        let (started, secret) = start_cluster(vec![options; brokers]);
        let mut cluster = Cluster {
            brokers: BTreeMap::new(),
            _secret: secret,
        };
        for broker in started {
            let admin = broker.client().await.admin();
            let id = admin.cluster().await.expect("it is ready").broker_id;
            assert!(
                cluster.brokers.insert(id, broker).is_none(),
                "two have id {id}"
            );
        }
        let admin = cluster.client().await.admin();
        let config = TopicConfig::default();
        let created = admin.create_topic(Cluster::TOPIC, Cluster::PARTITIONS, config, false);
        created.await.expect("the topic can be created");
        cluster.whole().await;
        cluster
    }

    /// A client that finds the cluster whichever broker is away.
    pub(crate) async fn client(&self) -> Client {
        let endpoints: Vec<String> = self.brokers.values().map(Broker::endpoint).collect();
        let pause = Duration::from_millis(20);
        let config = ClientConfig::new(endpoints.join(",")).backoff(pause, pause * 5);
        Client::connect(config).await.expect("a broker is ready")
    }

    /// Waits until every partition has a leader and all its replicas are in sync.
    pub(crate) async fn whole(&self) -> Vec<Partition> {
        let admin = self.client().await.admin();
        let deadline = Instant::now() + PATIENCE;
        loop {
            let partitions = admin.list_partitions(Cluster::TOPIC).await;
            if let Ok(partitions) = &partitions
                && partitions.iter().all(|partition| self.is_whole(partition))
            {
                return partitions.clone();
            }
            let late = deadline < Instant::now();
            assert!(!late, "not whole within {PATIENCE:?}: {partitions:#?}");
            tokio::time::sleep(LOOK_INTERVAL).await;
        }
    }

    /// Waits until one broker alone says that it leads the quorum; its id.
    pub(crate) async fn quorum_leader(&self) -> i32 {
        let deadline = Instant::now() + PATIENCE;
        loop {
            let leads = |broker: &Broker| {
                let metrics = broker.http_get("/metrics").unwrap_or_default();
                metrics
                    .lines()
                    .any(|line| line == "headwater_quorum_leader 1")
            };
            let brokers = self.brokers.iter();
            let leaders: Vec<i32> = brokers
                .filter_map(|(id, broker)| leads(broker).then_some(*id))
                .collect();
            if let [leader] = leaders[..] {
                return leader;
            }
            let late = deadline < Instant::now();
            assert!(!late, "brokers {leaders:?} lead the quorum");
            tokio::time::sleep(LOOK_INTERVAL).await;
        }
    }

    /// Waits until the quorum has fenced a broker that is down.
    pub(crate) async fn fenced(&self, id: i32) {
        let admin = self.client().await.admin();
        let deadline = Instant::now() + PATIENCE;
        loop {
            let brokers = admin.brokers().await.unwrap_or_default();
            let broker = brokers.iter().find(|broker| broker.broker_id == id);
            if broker.is_some_and(|broker| broker.state() == BrokerState::Fenced) {
                return;
            }
            assert!(Instant::now() < deadline, "not fenced: {broker:?}");
            tokio::time::sleep(LOOK_INTERVAL).await;
        }
    }

    /// Waits until a partition has committed an offset.
    pub(crate) async fn commits(&self, partition: i32, offset: u64) {
        let deadline = Instant::now() + PATIENCE;
        while self.whole().await[partition as usize].high_watermark <= offset as i64 {
            assert!(Instant::now() < deadline, "{offset} is not committed");
            tokio::time::sleep(LOOK_INTERVAL).await;
        }
    }

    fn is_whole(&self, partition: &Partition) -> bool {
        self.brokers.contains_key(&partition.leader)
            && partition.replicas.len() == self.brokers.len()
            && partition.in_sync_replicas.len() == self.brokers.len()
    }

    /// Waits until a broker says that all of these partitions are led under newer epochs.
    pub(crate) async fn hears_of_newer_leaders(&self, broker: i32, led: &[Partition]) {
        let admin = self.brokers[&broker].client().await.admin();
        let deadline = Instant::now() + PATIENCE;
        loop {
            let metadata = admin.metadata(&[Cluster::TOPIC]).await;
            let heard = metadata.as_ref().is_ok_and(|metadata| {
                let known: Vec<_> = metadata
                    .topics
                    .iter()
                    .flat_map(|it| &it.partitions)
                    .collect();
                led.iter().all(|led| {
                    let mut same = known.iter().filter(|it| it.partition == led.partition);
                    same.any(|it| led.leader_epoch < it.leader_epoch)
                })
            });
            if heard {
                return;
            }
            let late = deadline < Instant::now();
            assert!(
                !late,
                "broker {broker} knows of no newer leaders: {metadata:#?}"
            );
            tokio::time::sleep(LOOK_INTERVAL).await;
        }
    }

    /// Waits until all copies of each partition are the same. Nobody may write any more.
    pub(crate) async fn copies_are_equal(&self) {
        let admin = self.client().await.admin();
        let topic = admin.get_topic(Cluster::TOPIC).await;
        let topic_id = topic.expect("the topic is there").topic_id;
        for partition in 0..Cluster::PARTITIONS {
            let folder = |broker: &Broker| -> PathBuf {
                let topic = broker.data_dir().join("topics").join(&topic_id);
                topic.join(partition.to_string())
            };
            let folders: Vec<PathBuf> = self.brokers.values().map(folder).collect();
            let deadline = Instant::now() + PATIENCE;
            while let Some(difference) = difference(&folders) {
                assert!(Instant::now() < deadline, "{difference}");
                tokio::time::sleep(LOOK_INTERVAL).await;
            }
        }
    }
}
