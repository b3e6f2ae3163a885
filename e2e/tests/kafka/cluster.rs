//! Three brokers that all advertise themselves to Kafka clients, with a topic and a group.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use headwater_client::types::{Group, GroupState, TopicConfig};
use headwater_client::{Client, ClientConfig, ProducerConfig, ProducerRecord};
use headwater_e2e::{Broker, BrokerOptions, endpoints, free_port, start_cluster};
use headwater_wait::{Wait, observe};
use tempfile::TempDir;

use crate::client::{ClientProcess, KafkaClient, TIMEOUT};
use crate::fixture::{PARTITIONS, TOPIC};

pub(crate) const GROUP: &str = "billing";
pub(crate) const WAIT: Wait = Wait::up_to(TIMEOUT);

pub(crate) struct Cluster {
    /// The broker at index 0 has id 1.
    pub(crate) brokers: Vec<Broker>,
    /// The advertised addresses of all brokers.
    pub(crate) bootstrap: String,
    pub(crate) client: Client,
    _secret: TempDir,
}

impl Cluster {
    pub(crate) async fn start() -> Cluster {
        let ports = [(); 3].map(|()| free_port());
        Cluster::start_on(ports, ports).await
    }

    pub(crate) async fn start_on(ports: [u16; 3], advertised: [u16; 3]) -> Cluster {
        Cluster::start_with(ports, advertised, |_| Vec::new()).await
    }

    /// `settings` returns the further settings for a broker id.
    pub(crate) async fn start_with(
        ports: [u16; 3],
        advertised: [u16; 3],
        settings: impl Fn(u32) -> Vec<String>,
    ) -> Cluster {
        let advertised = advertised.map(|port| format!("127.0.0.1:{port}"));
        let options = (1..).zip(ports.iter().zip(&advertised));
        let (brokers, secret) = start_cluster(options.map(|(id, (port, advertised))| {
            BrokerOptions {
                settings: [
                    format!("listen.kafka=127.0.0.1:{port}"),
                    format!("listen.kafka_advertised={advertised}"),
                    "listen.kafka_brokers=all".to_owned(),
                    "groups.first_rebalance_delay=0s".to_owned(),
                ]
                .into_iter()
                .chain(settings(id))
                .collect(),
                ..Default::default()
            }
        }));
        let client = Client::connect(ClientConfig::new(endpoints(&brokers))).await;
        let cluster = Cluster {
            brokers,
            bootstrap: advertised.join(","),
            client: client.unwrap(),
            _secret: secret,
        };
        cluster.create_topic().await;
        cluster
    }

    pub(crate) async fn create_topic(&self) {
        let admin = self.client.admin();
        admin
            .create_topic(TOPIC, PARTITIONS, TopicConfig::default(), false)
            .await
            .unwrap();
        self.wait_until_in_sync().await;
    }

    pub(crate) async fn wait_until_in_sync(&self) {
        WAIT.until("all replicas are in sync", async || {
            let partitions = self.client.admin().list_partitions(TOPIC).await;
            observe(partitions.map_err(|error| error.to_string())?, |all| {
                all.iter().all(|it| it.in_sync_replicas.len() == 3)
            })
        })
        .await;
    }

    /// Returns the id of a group's coordinator, according to the first broker.
    pub(crate) async fn coordinator(&self, group: &str) -> i32 {
        // FindCoordinator, version 0.
        let length = u8::try_from(group.len()).unwrap();
        let head = [
            0,
            0,
            0,
            12 + length,
            0,
            10,
            0,
            0,
            0,
            0,
            0,
            1,
            0,
            0,
            0,
            length,
        ];
        let response = WAIT.until("the group has a coordinator", async || {
            let mut stream = TcpStream::connect(self.brokers[0].setting("listen.kafka")).unwrap();
            stream
                .write_all(&[&head, group.as_bytes()].concat())
                .unwrap();
            // The length, the correlation id, the error code and the node id.
            let mut response = [0; 14];
            stream.read_exact(&mut response).unwrap();
            observe(response, |it| it[8..10] == [0, 0])
        });
        i32::from_be_bytes(*response.await.last_chunk().unwrap())
    }

    /// Restarts all brokers after a simultaneous `kill -9`.
    pub(crate) async fn kill_and_restart_all(&mut self) {
        for broker in &mut self.brokers {
            broker.kill();
        }
        // Restart them concurrently, because a broker becomes ready only once a majority is
        // running.
        std::thread::scope(|scope| {
            for broker in &mut self.brokers {
                scope.spawn(|| broker.restart());
            }
        });
        self.wait_until_in_sync().await;
    }

    /// Appends `count` records to each of the first `partition_count` partitions.
    pub(crate) async fn produce(&self, partition_count: u32, count: u64) {
        let producer = self.client.producer(ProducerConfig::new()).unwrap();
        let mut deliveries = Vec::new();
        for partition in (0..count).flat_map(|_| 0..partition_count) {
            let record = ProducerRecord::new(TOPIC, "x").key("x");
            deliveries.push(producer.send(record.partition(partition)).await.unwrap());
        }
        for delivery in deliveries {
            delivery.await.unwrap();
        }
    }

    /// Starts a member of the group that commits automatically.
    pub(crate) fn start_member(&self, client: &KafkaClient) -> ClientProcess {
        client.start(&self.bootstrap, &["follow", TOPIC, GROUP])
    }

    /// Returns the group's committed offsets, once a coordinator responds.
    pub(crate) async fn committed_offsets(&self) -> Vec<u64> {
        WAIT.until("a coordinator responds", async || {
            self.client.admin().group_offsets(GROUP).await
        })
        .await
        .iter()
        .map(|it| it.offset as u64)
        .collect()
    }

    pub(crate) async fn wait_until_stable(&self, members: i32) -> Group {
        WAIT.until(&format!("the group has {members} members"), async || {
            let described = self.client.admin().get_group(GROUP).await;
            let group = described.map_err(|error| error.to_string())?.group;
            observe(group.unwrap(), |group| {
                (group.members, group.state()) == (members, GroupState::Stable)
            })
        })
        .await
    }
}
