//! Three brokers that are killed and cut off from the network.

use headwater_client::types::BrokerState;
use headwater_e2e::{Broker, BrokerOptions, free_port, relay, seed, start_cluster};
use headwater_wait::{Wait, observe};
use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};
use tempfile::TempDir;
use tokio::runtime::Runtime;
use tokio::sync::watch;

const WAIT: Wait = Wait::seconds(120).every_ms(200);
const BROKERS: usize = 3;

#[derive(Clone, Copy, Debug)]
enum Fault {
    /// A broker is killed, and restarts once it is fenced.
    Kill,
    /// Connections from the other brokers stall, while clients still reach the broker.
    CutFromPeers,
    /// A broker is killed and restarts at once.
    Bounce,
    /// Connections from brokers and from clients stall.
    CutFromAll,
}

const CYCLE: [Fault; 4] = [
    Fault::Kill,
    Fault::CutFromPeers,
    Fault::Bounce,
    Fault::CutFromAll,
];

/// Whether the relays in front of a broker forward bytes.
struct Links {
    peers: watch::Sender<bool>,
    clients: watch::Sender<bool>,
}

pub(crate) struct FaultyCluster {
    /// In the order of their ids.
    pub(crate) brokers: Vec<Broker>,
    pub(crate) bootstrap: String,
    links: [Links; BROKERS],
    /// A topic whose replicas must be in sync after each fault.
    watched_topic: &'static str,
    fault_count: usize,
    rng: StdRng,
    runtime: Runtime,
    _secret: TempDir,
}

impl FaultyCluster {
    /// Starts the brokers, each behind relays, and creates the topics.
    pub(crate) fn start(topics: &[&'static str], partitions: u32) -> FaultyCluster {
        let runtime = Runtime::new().unwrap();
        let links = [(); BROKERS].map(|()| Links {
            peers: watch::Sender::new(true),
            clients: watch::Sender::new(true),
        });
        let (mut brokers, secret) = start_cluster([BrokerOptions::default()]);
        let first_address = brokers[0].setting("listen.internal").to_owned();
        let mut bootstrap = Vec::new();
        brokers[0].stop();
        for (index, links) in links.iter().enumerate() {
            let mut options = brokers[0].options().clone();
            options.settings.retain(|it| it.starts_with("internal."));
            let internal = match index {
                0 => first_address.clone(),
                _ => format!("127.0.0.1:{}", free_port()),
            };
            let (grpc, kafka) = (free_port(), free_port());
            options.settings.extend([
                format!("node_name=broker-{}", index + 1),
                format!("listen.internal={internal}"),
                // Peers connect to the internal port of this host.
                format!("listen.advertised=127.0.0.2:{grpc}"),
                format!("listen.kafka=127.0.0.1:{kafka}"),
                format!("listen.kafka_advertised=127.0.0.2:{kafka}"),
                "listen.kafka_brokers=all".to_owned(),
            ]);
            let start_relay = |port, target, link: &watch::Sender<bool>| {
                runtime.block_on(relay(port, target, link.subscribe()));
            };
            let internal_port = internal.rsplit_once(':').unwrap().1.parse().unwrap();
            start_relay(internal_port, internal, &links.peers);
            start_relay(kafka, format!("127.0.0.1:{kafka}"), &links.clients);
            if index == 0 {
                *brokers[0].options_mut() = options;
                brokers[0].restart();
            } else {
                // An isolated broker returns to this address, so it must not bypass the relay.
                options.join = Some(first_address.replace("127.0.0.1", "127.0.0.2"));
                brokers.push(Broker::start_with(options));
            }
            start_relay(grpc, brokers[index].endpoint(), &links.clients);
            bootstrap.push(format!("127.0.0.2:{kafka}"));
        }
        let cluster = FaultyCluster {
            brokers,
            bootstrap: bootstrap.join(","),
            links,
            watched_topic: topics[0],
            fault_count: 0,
            rng: StdRng::seed_from_u64(seed()),
            runtime,
            _secret: secret,
        };
        WAIT.until_blocking("all brokers are voters", || {
            let quorum = cluster
                .runtime
                .block_on(async { cluster.brokers[0].client().await.admin().quorum().await });
            observe(quorum, |it| {
                it.as_ref().is_ok_and(|it| it.voters.len() == BROKERS)
            })
        })
        .unwrap();
        for topic in topics {
            let options = format!("--partitions {partitions} --replication-factor {BROKERS}");
            cluster.brokers[0].run(&format!("topic create {topic} {options}"));
        }
        cluster.wait_until_healthy();
        cluster
    }

    /// Injects the next fault into a random broker, and waits until the cluster has recovered.
    pub(crate) fn inject_fault(&mut self) {
        let fault = CYCLE[self.fault_count % CYCLE.len()];
        let victim = self.rng.random_range(0..BROKERS);
        self.fault_count += 1;
        eprintln!(
            "fault {}: {fault:?}, broker {}",
            self.fault_count,
            victim + 1
        );
        match fault {
            Fault::Kill | Fault::Bounce => {
                self.brokers[victim].kill();
                if matches!(fault, Fault::Kill) {
                    self.wait_until_fenced(victim);
                }
                self.brokers[victim].restart();
            }
            Fault::CutFromPeers | Fault::CutFromAll => {
                let Links { peers, clients } = &self.links[victim];
                peers.send_replace(false);
                clients.send_replace(matches!(fault, Fault::CutFromPeers));
                self.wait_until_fenced(victim);
                peers.send_replace(true);
                clients.send_replace(true);
            }
        }
        self.wait_until_healthy();
    }

    pub(crate) fn has_had_every_fault(&self) -> bool {
        self.fault_count >= CYCLE.len()
    }

    fn wait_until_fenced(&self, victim: usize) {
        self.runtime.block_on(async {
            let admin = self.brokers[(victim + 1) % BROKERS].client().await.admin();
            WAIT.until("the broker is fenced", async || {
                let brokers = admin.brokers().await.unwrap_or_default();
                let mut fenced = brokers
                    .iter()
                    .filter(|it| it.state() == BrokerState::Fenced);
                fenced.any(|it| it.broker_id == victim as i32 + 1)
            })
            .await;
        });
    }

    fn wait_until_healthy(&self) {
        self.runtime.block_on(async {
            let admin = self.brokers[0].client().await.admin();
            WAIT.until("all replicas are in sync", async || {
                let partitions = admin.list_partitions(self.watched_topic).await;
                observe(partitions.map_err(|error| error.to_string())?, |all| {
                    all.iter().all(|it| it.in_sync_replicas.len() == BROKERS)
                })
            })
            .await;
        });
    }
}
