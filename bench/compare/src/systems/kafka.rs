//! Apache Kafka, driven by its ProducerPerformance and ConsumerPerformance tools, and by the custom
//! `Load` program where those do not suffice.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Error, Result};
use headwater_e2e::{Process, free_port};
use headwater_wait::Wait;
use tempfile::TempDir;

use super::{
    BulkLoad, Cluster, DurabilityClass, LoadReport, PacedLoad, Records, System, parse_report,
};
use crate::certificate::Certificate;
use crate::java_client::JavaClient;
use crate::process::{
    LOAD_TIMEOUT, ProcessTimeout, on_server_cpu, output, serve, start, terminate,
    wait_until_serving,
};
use crate::tools::Tools;

/// The JVM options of Kafka's start script.
const JVM: &[&str] = &[
    "-Xmx1G",
    "-Xms1G",
    "-server",
    "-XX:+UseG1GC",
    "-XX:MaxGCPauseMillis=20",
    "-XX:InitiatingHeapOccupancyPercent=35",
    "-XX:+ExplicitGCInvokesConcurrent",
    "-XX:MaxInlineLevel=15",
    "-Djava.awt.headless=true",
];

/// An arbitrary id, since each data directory is a separate cluster.
const CLUSTER_ID: &str = "aGVhZHdhdGVyLWNvbXBhcg";

/// Maximum time for a deleted topic's files to be removed.
const DELETION_TIMEOUT: Duration = Duration::from_secs(120);

/// A combined broker and controller node.
struct Node {
    id: usize,
    port: u16,
    controller_port: u16,
    tls_port: Option<u16>,
    /// Whether the node is confined to the server core.
    is_pinned: bool,
    /// Further properties, which override the others.
    overrides: String,
    directory: TempDir,
}

/// A Kafka cluster.
pub(crate) struct Kafka {
    nodes: Vec<Node>,
    processes: Vec<Process>,
    class_path: String,
    client: JavaClient,
}

impl Node {
    fn new(id: usize) -> Result<Node> {
        Ok(Node {
            id,
            port: free_port(),
            controller_port: free_port(),
            tls_port: None,
            is_pinned: true,
            overrides: String::new(),
            directory: tempfile::tempdir()?,
        })
    }

    fn with_tls(id: usize, is_pinned: bool, certificate: &Certificate) -> Result<Node> {
        let tls_port = free_port();
        let mut node = Node {
            tls_port: Some(tls_port),
            is_pinned,
            ..Node::new(id)?
        };
        let listeners = format!(
            "PLAINTEXT://127.0.0.1:{},SSL://127.0.0.1:{tls_port}",
            node.port
        );
        node.overrides = format!(
            "listeners={listeners},CONTROLLER://127.0.0.1:{}\n\
             advertised.listeners={listeners}\n\
             listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT\n\
             ssl.keystore.type=PEM\n\
             ssl.keystore.location={}\n",
            node.controller_port,
            certificate.key_store().display()
        );
        Ok(node)
    }

    fn properties(&self) -> PathBuf {
        self.directory.path().join("server.properties")
    }

    fn log(&self) -> PathBuf {
        self.directory.path().join("log")
    }

    fn data(&self) -> PathBuf {
        self.directory.path().join("data")
    }

    /// Writes the configuration and formats the storage. Uses Kafka's defaults, which leave fsync
    /// to the operating system, except where a cluster this small needs other values.
    fn configure(&self, voters: &str, nodes: usize, class_path: &str) -> Result<()> {
        let Node {
            id,
            port,
            controller_port,
            overrides,
            ..
        } = self;
        let data = self.data();
        let data = data.display();
        let in_sync_min = nodes.min(2);
        fs::write(
            self.properties(),
            format!(
                "process.roles=broker,controller\n\
                 node.id={id}\n\
                 controller.quorum.voters={voters}\n\
                 controller.listener.names=CONTROLLER\n\
                 listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller_port}\n\
                 advertised.listeners=PLAINTEXT://127.0.0.1:{port}\n\
                 log.dirs={data}\n\
                 default.replication.factor={nodes}\n\
                 min.insync.replicas={in_sync_min}\n\
                 offsets.topic.replication.factor={nodes}\n\
                 transaction.state.log.replication.factor={nodes}\n\
                 transaction.state.log.min.isr=1\n\
                 share.coordinator.state.topic.replication.factor={nodes}\n\
                 share.coordinator.state.topic.min.isr=1\n\
                 group.initial.rebalance.delay.ms=0\n\
                 # Deleted topics must not stay on the disk for the rest of the run.\n\
                 log.segment.delete.delay.ms=1000\n\
                 {overrides}"
            ),
        )?;
        let mut format = Command::new("java");
        format
            .arg("-XX:TieredStopAtLevel=1")
            .args(["-cp", class_path, "kafka.tools.StorageTool"])
            .args(["format", "-t", CLUSTER_ID, "-c"])
            .arg(self.properties());
        output(&mut format).map(drop)
    }

    fn server(&self, class_path: &str) -> Command {
        let mut java = if self.is_pinned {
            on_server_cpu("java")
        } else {
            Command::new("java")
        };
        java.args(JVM)
            .args(["-cp", class_path, "kafka.Kafka"])
            .arg(self.properties());
        java
    }
}

impl Kafka {
    pub(crate) fn start(tools: &Tools, nodes: usize) -> Result<Kafka> {
        Kafka::start_nodes(tools, (1..=nodes).map(Node::new).collect::<Result<_>>()?)
    }

    /// Starts nodes that also listen for TLS, on the server core if `is_pinned`.
    pub(crate) fn start_with_tls(
        tools: &Tools,
        nodes: usize,
        is_pinned: bool,
        certificate: &Certificate,
    ) -> Result<Kafka> {
        let node = |id| Node::with_tls(id, is_pinned, certificate);
        Kafka::start_nodes(tools, (1..=nodes).map(node).collect::<Result<_>>()?)
    }

    /// Starts one node whose cleaner looks for work ten times a second.
    pub(crate) fn start_with_eager_cleaner(tools: &Tools) -> Result<Kafka> {
        let mut node = Node::new(1)?;
        node.overrides = "log.cleaner.backoff.ms=100\n".to_owned();
        Kafka::start_nodes(tools, vec![node])
    }

    /// Starts one node with a second listener on `port`, which it advertises as `relay_port`.
    pub(crate) fn start_behind_relay(tools: &Tools, port: u16, relay_port: u16) -> Result<Kafka> {
        let mut node = Node::new(1)?;
        let direct = format!("PLAINTEXT://127.0.0.1:{}", node.port);
        node.overrides = format!(
            "listeners={direct},RELAYED://127.0.0.1:{port},CONTROLLER://127.0.0.1:{}\n\
             advertised.listeners={direct},RELAYED://127.0.0.1:{relay_port}\n\
             listener.security.protocol.map=PLAINTEXT:PLAINTEXT,RELAYED:PLAINTEXT,CONTROLLER:PLAINTEXT\n",
            node.controller_port
        );
        Kafka::start_nodes(tools, vec![node])
    }

    /// Starts a node in each directory, on all cores. The nodes reach each other at the address
    /// that `relay` returns for a port. Clients connect directly.
    pub(crate) fn start_in(
        tools: &Tools,
        directories: &[&Path],
        mut relay: impl FnMut(u16) -> Result<String>,
    ) -> Result<Kafka> {
        let mut nodes = Vec::new();
        let mut voters = Vec::new();
        for (directory, id) in directories.iter().zip(1..) {
            let node = Node {
                is_pinned: false,
                directory: tempfile::tempdir_in(directory)?,
                ..Node::new(id)?
            };
            voters.push(format!("{id}@{}", relay(node.controller_port)?));
            nodes.push(node);
        }
        for node in &mut nodes {
            let direct = format!("PLAINTEXT://127.0.0.1:{}", node.port);
            let port = free_port();
            node.overrides = format!(
                "listeners={direct},RELAYED://127.0.0.1:{port},CONTROLLER://127.0.0.1:{}\n\
                 advertised.listeners={direct},RELAYED://{}\n\
                 listener.security.protocol.map=PLAINTEXT:PLAINTEXT,RELAYED:PLAINTEXT,CONTROLLER:PLAINTEXT\n\
                 inter.broker.listener.name=RELAYED\n\
                 controller.quorum.voters={}\n\
                 log.initial.task.delay.ms=1000\n",
                node.controller_port,
                relay(port)?,
                voters.join(",")
            );
        }
        Kafka::start_nodes(tools, nodes)
    }

    fn start_nodes(tools: &Tools, nodes: Vec<Node>) -> Result<Kafka> {
        let class_path = tools.kafka_class_path.clone();
        let voter = |node: &Node| format!("{}@127.0.0.1:{}", node.id, node.controller_port);
        let voters = nodes.iter().map(voter).collect::<Vec<_>>().join(",");
        for node in &nodes {
            node.configure(&voters, nodes.len(), &class_path)?;
        }
        let mut kafka = Kafka {
            nodes,
            processes: Vec::new(),
            class_path,
            client: JavaClient::on_load_cpu(tools),
        };
        kafka.serve()?;
        Ok(kafka)
    }

    /// Starts all nodes together, because none serves without a majority.
    fn serve(&mut self) -> Result<()> {
        let server = |node: &Node| start(&mut node.server(&self.class_path), &node.log());
        self.processes = self.nodes.iter().map(server).collect::<Result<_>>()?;
        for (node, process) in self.nodes.iter().zip(&mut self.processes) {
            let command = node.server(&self.class_path);
            wait_until_serving(process, &command, &node.log(), node.port)?;
        }
        Ok(())
    }

    pub(crate) fn port(&self) -> u16 {
        self.nodes[0].port
    }

    pub(crate) fn data_dir(&self) -> PathBuf {
        self.nodes[0].data()
    }

    /// Waits for background deletion to finish, so that its cost is not attributed to the next
    /// subject.
    pub(crate) fn wait_until_deleted(&self, topic: &str) -> Result<()> {
        let prefix = format!("{topic}-");
        let has_files = || -> Result<bool> {
            for node in &self.nodes {
                for entry in fs::read_dir(node.data())? {
                    if entry?.file_name().to_string_lossy().starts_with(&prefix) {
                        return Ok(true);
                    }
                }
            }
            Ok(false)
        };
        let wait = Wait::up_to(DELETION_TIMEOUT).every_ms(100);
        // An I/O error ends the wait too.
        wait.try_until_blocking(&format!("{topic} is deleted"), || match has_files() {
            Ok(true) => None,
            done => Some(done.map(drop)),
        })?
    }

    /// If the load generator hung, adds the number of records that the server has stored to the
    /// error. That number includes all acknowledged records.
    fn with_progress(&mut self, error: Error, topic: &str, records: Records) -> Error {
        let count = || parse_report(&self.load("count", topic, &[])?);
        match error.is::<ProcessTimeout>().then(count) {
            Some(Ok(LoadReport {
                records: stored, ..
            })) => error.context(format!(
                "hung: {stored} of {} records arrived",
                records.count
            )),
            _ => error,
        }
    }

    /// Runs the custom `Load` program.
    pub(crate) fn load(
        &mut self,
        command: &str,
        topic: &str,
        arguments: &[(&str, u64)],
    ) -> Result<String> {
        let mut line = format!("topic {topic}");
        line.extend(
            arguments
                .iter()
                .map(|(name, value)| format!(" {name} {value}")),
        );
        self.client.run(command, self.port(), None, &line)
    }
}

impl Cluster for Kafka {
    fn kafka_port(&self, broker: usize, uses_tls: bool) -> Result<u16> {
        let node = &self.nodes[broker];
        if uses_tls {
            node.tls_port.context("the node has no TLS listener")
        } else {
            Ok(node.port)
        }
    }

    fn quorum_leader(&mut self) -> Result<usize> {
        let printed = self.client.run("quorum-leader", self.port(), None, "")?;
        let id: usize = printed.trim().parse()?;
        let leader = self.nodes.iter().position(|node| node.id == id);
        leader.context("the quorum's leader is unknown")
    }

    fn restart_killed(&mut self, broker: usize) -> Result<()> {
        let node = &self.nodes[broker];
        self.processes[broker] = serve(&mut node.server(&self.class_path), &node.log(), node.port)?;
        Ok(())
    }

    fn delete(&mut self, topic: &str) -> Result<()> {
        self.load("delete", topic, &[])?;
        self.wait_until_deleted(topic)
    }
}

/// The producer's `delivery.timeout.ms`. It equals the load timeout, which is above the
/// client's default. With the default, batches expire in scenarios where Kafka syncs each
/// partition's file separately.
const DELIVERY_TIMEOUT_MS: u64 = LOAD_TIMEOUT.as_secs() * 1000;

impl System for Kafka {
    fn pids(&self) -> Vec<u32> {
        self.processes.iter().map(Process::pid).collect()
    }

    fn as_cluster(&self) -> Option<&dyn Cluster> {
        Some(self)
    }

    fn create(&mut self, topic: &str, partitions: u32, class: DurabilityClass) -> Result<()> {
        let mut arguments = vec![("partitions", u64::from(partitions))];
        if class == DurabilityClass::Fsynced {
            arguments.push(("flush-messages", 1));
        }
        self.load("create", topic, &arguments).map(drop)
    }

    fn bulk(&mut self, topic: &str, bulk: &BulkLoad) -> Result<LoadReport> {
        let arguments = [
            ("records", bulk.records.count),
            ("record-bytes", bulk.records.bytes),
            ("linger.ms", bulk.linger_ms),
            ("batch.size", bulk.batch_bytes),
            ("buffer.memory", 64 << 20),
            ("delivery.timeout.ms", DELIVERY_TIMEOUT_MS),
        ];
        let printed = self.load("producer-performance", topic, &arguments);
        parse_producer_performance(
            &printed.map_err(|error| self.with_progress(error, topic, bulk.records))?,
        )
    }

    fn drain(&mut self, topic: &str, records: Records) -> Result<LoadReport> {
        let arguments = [("records", records.count)];
        parse_consumer_performance(&self.load("consumer-performance", topic, &arguments)?)
    }

    fn one_at_a_time(&mut self, topic: &str, records: Records) -> Result<LoadReport> {
        let arguments = [
            ("records", records.count),
            ("warm-up", 0),
            ("record-bytes", records.bytes),
        ];
        parse_report(&self.load("one-at-a-time", topic, &arguments)?)
    }

    fn paced(&mut self, topic: &str, paced: &PacedLoad) -> Result<LoadReport> {
        let mut arguments = paced.arguments();
        arguments.push(("linger-ms", paced.linger_ms));
        parse_report(&self.load("paced", topic, &arguments)?)
    }

    fn verify_and_delete(&mut self, topic: &str, records: Records) -> Result<&'static str> {
        self.load("verify", topic, &records.verify_arguments())?;
        self.wait_until_deleted(topic)?;
        Ok("count, offsets, CRC of each batch")
    }

    fn restart(&mut self, topic: &str, kill: bool) -> Result<Duration> {
        for process in &mut self.processes {
            terminate(process, kill)?;
        }
        let started = Instant::now();
        self.serve()?;
        // Kafka accepts connections before it has loaded its logs.
        self.load("probe", topic, &[])?;
        Ok(started.elapsed())
    }
}

/// Parses the last line of ProducerPerformance: `300000 records sent, 26922.731760 records/sec
/// (26.29 MB/sec), 823.94 ms avg latency, 2234.00 ms max latency, 854 ms 50th, 1054 ms 95th, 1067
/// ms 99th, 1080 ms 99.9th.`
pub(crate) fn parse_producer_performance(printed: &str) -> Result<LoadReport> {
    // With `--warmup-records`, a second summary covers the records after the warm-up.
    let printed = printed.replace(" steady state", "");
    let line = printed
        .lines()
        .rfind(|line| line.contains(" 99.9th"))
        .with_context(|| format!("no summary in {printed}"))?;
    let before = |unit: &str| -> Result<f64> {
        let (head, _) = line
            .split_once(unit)
            .with_context(|| format!("no {unit} in {line}"))?;
        Ok(head.rsplit([' ', '(']).next().unwrap_or_default().parse()?)
    };
    let records = before(" records sent")?;
    let us = |unit| before(unit).map(|ms| Some(ms * 1e3));
    Ok(LoadReport {
        records: records as u64,
        seconds: records / before(" records/sec")?,
        mean_us: us(" ms avg latency")?,
        p50_us: us(" ms 50th")?,
        p99_us: us(" ms 99th")?,
        p999_us: us(" ms 99.9th")?,
    })
}

/// Parses the comma-separated header and values that ConsumerPerformance prints.
fn parse_consumer_performance(printed: &str) -> Result<LoadReport> {
    let mut lines = printed.lines();
    let names = lines
        .find(|line| line.starts_with("start.time"))
        .context("no header in the output of ConsumerPerformance")?;
    let values = lines
        .next()
        .context("no values in the output of ConsumerPerformance")?;
    let column = |wanted: &str| -> Result<f64> {
        let (_, value) = names
            .split(", ")
            .zip(values.split(", "))
            .find(|(name, _)| *name == wanted)
            .with_context(|| format!("no {wanted} in {names}"))?;
        Ok(value.parse()?)
    };
    Ok(LoadReport {
        records: column("data.consumed.in.nMsg")? as u64,
        // Excludes the time to join the group.
        seconds: column("fetch.time.ms")? / 1e3,
        ..LoadReport::default()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn producer_performance_output_is_parsed() {
        let printed = "\
75608 records sent, 15106.5 records/sec (14.75 MB/sec), 721.7 ms avg latency, 2234.0 ms max latency.
182159 records sent, 36315.6 records/sec (35.46 MB/sec), 848.7 ms avg latency, 1093.0 ms max latency.
300000 records sent, 26922.731760 records/sec (26.29 MB/sec), 823.94 ms avg latency, 2234.00 ms max latency, 854 ms 50th, 1054 ms 95th, 1067 ms 99th, 1080 ms 99.9th.
";
        let load_report = parse_producer_performance(printed).unwrap();
        assert_eq!(load_report.records, 300_000);
        assert!((load_report.seconds - 300_000.0 / 26_922.731_760).abs() < 1e-9);
        assert_eq!(load_report.p50_us, Some(854_000.0));
        assert_eq!(load_report.p99_us, Some(1_067_000.0));
        assert_eq!(load_report.p999_us, Some(1_080_000.0));
        assert!(parse_producer_performance("nothing").is_err());
    }

    #[test]
    fn consumer_performance_output_is_parsed() {
        let printed = "\
start.time, end.time, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec
2026-11-27 22:20:56:084, 2026-11-27 22:21:07:144, 292.9688, 26.4890, 300000, 27124.7740, 3667, 7393, 39.6279, 40578.9260
";
        let load_report = parse_consumer_performance(printed).unwrap();
        assert_eq!((load_report.records, load_report.seconds), (300_000, 7.393));
        assert!(parse_consumer_performance("start.time\n").is_err());
    }
}
