//! Clusters of three brokers that consecutive scenarios reuse, and their one Java client. Brokers
//! and client share all cores.

use std::collections::HashMap;
use std::path::PathBuf;

use anyhow::{Result, bail};
use headwater_e2e::BrokerOptions;

use crate::bench::Bench;
use crate::certificate::Certificate;
use crate::java_client::JavaClient;
use crate::systems::{BROKERS, Cluster, DurabilityClass, Headwater, Kafka, SystemKind};
use crate::work::BULK;

pub(crate) struct Clusters {
    running: HashMap<SystemKind, Running>,
    client: JavaClient,
}

struct Running {
    cluster: Box<dyn Cluster>,
    certificate: Certificate,
    is_warm: bool,
}

/// The Java client, directed at one topic of a cluster.
pub(crate) struct Session<'a> {
    pub(crate) cluster: &'a mut dyn Cluster,
    pub(crate) client: &'a mut JavaClient,
    pub(crate) topic: String,
    /// `None` for plain text.
    pub(crate) ca_file: Option<PathBuf>,
}

impl Clusters {
    pub(crate) fn new(bench: &Bench) -> Clusters {
        Clusters {
            running: HashMap::new(),
            client: JavaClient::for_clusters(bench.tools()),
        }
    }

    /// Calls `work` with an unused topic name, starting the cluster if necessary. A failure stops
    /// the cluster, because its state is unknown.
    pub(crate) fn with_session<T>(
        &mut self,
        bench: &mut Bench,
        kind: SystemKind,
        uses_tls: bool,
        work: impl FnOnce(&mut Session<'_>) -> Result<T>,
    ) -> Result<T> {
        let mut running = match self.running.remove(&kind) {
            Some(running) => running,
            None => Running::start(bench, kind)?,
        };
        let result = work(&mut Session {
            cluster: &mut *running.cluster,
            client: &mut self.client,
            topic: bench.next_topic(),
            ca_file: uses_tls.then(|| running.certificate.ca_file()),
        })?;
        self.running.insert(kind, running);
        Ok(result)
    }

    pub(crate) fn is_warm(&self, kind: SystemKind) -> bool {
        self.running.get(&kind).is_some_and(|it| it.is_warm)
    }

    pub(crate) fn set_warm(&mut self, kind: SystemKind) {
        self.running.entry(kind).and_modify(|it| it.is_warm = true);
    }
}

impl Running {
    fn start(bench: &Bench, kind: SystemKind) -> Result<Running> {
        let (tools, certificate) = (bench.tools(), Certificate::generate()?);
        let cluster: Box<dyn Cluster> = match kind {
            SystemKind::Headwater | SystemKind::Previous => {
                Box::new(Headwater::start_cluster(&BrokerOptions {
                    settings: certificate.broker_settings(),
                    ..kind.broker_options(tools)
                }))
            }
            SystemKind::Kafka => {
                Box::new(Kafka::start_with_tls(tools, BROKERS, false, &certificate)?)
            }
            SystemKind::Nats => bail!("NATS does not serve Kafka's clients"),
        };
        Ok(Running {
            cluster,
            certificate,
            is_warm: false,
        })
    }
}

impl Session<'_> {
    /// Creates the topic, and waits until it has three in-sync replicas.
    pub(crate) fn create(&mut self, partitions: u32, class: DurabilityClass) -> Result<()> {
        self.cluster.create(&self.topic, partitions, class)?;
        self.run("await-in-sync", "").map(drop)
    }

    pub(crate) fn delete(&mut self) -> Result<()> {
        self.cluster.delete(&self.topic)
    }

    /// Runs a command of `Load.java` with records of 1 KiB.
    pub(crate) fn run(&mut self, command: &str, arguments: &str) -> Result<String> {
        self.run_through(0, command, arguments)
    }

    /// Like `run`, with another bootstrap broker.
    pub(crate) fn run_through(
        &mut self,
        broker: usize,
        command: &str,
        arguments: &str,
    ) -> Result<String> {
        let (topic, bytes) = (&self.topic, BULK.records.bytes);
        let arguments = format!("topic {topic} record-bytes {bytes} {arguments}");
        let port = self.cluster.kafka_port(broker, self.ca_file.is_some())?;
        self.client
            .run(command, port, self.ca_file.as_deref(), &arguments)
    }
}
