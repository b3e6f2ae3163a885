//! An Apache Kafka cluster, used as the reference implementation.

use std::fs::File;
use std::process::{Command, Stdio};
use std::time::Duration;

use tempfile::TempDir;

use crate::{Process, free_port, kafka_clients};

const START_TIMEOUT: Duration = Duration::from_secs(300);
const CLUSTER_ID: &str = "aGVhZHdhdGVyLXByb29mcw";

/// Combined broker and controller nodes with ids 1, 2, … and racks `zone-1`, `zone-2`, …. Killed on
/// drop.
pub struct ApacheKafka {
    commands: Vec<Command>,
    processes: Vec<Process>,
    ports: Vec<u16>,
    directory: TempDir,
}

impl ApacheKafka {
    /// Starts the nodes and waits until they listen. They use `properties` on top of Kafka's
    /// defaults, except that internal topics have one replica and a group's initial rebalance is
    /// not delayed.
    pub fn start(nodes: usize, jvm_options: &str, properties: &str) -> ApacheKafka {
        ApacheKafka::start_from("apache", nodes, jvm_options, |_| properties.to_owned())
    }

    /// Like [`ApacheKafka::start`], with the release in the directory `jars` of the installed
    /// clients. `properties` receives a node's listeners, so that it can add one.
    pub fn start_from(
        jars: &str,
        nodes: usize,
        jvm_options: &str,
        properties: impl Fn(&str) -> String,
    ) -> ApacheKafka {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let free_ports = || (0..nodes).map(|_| free_port()).collect::<Vec<u16>>();
        let (ports, controller_ports) = (free_ports(), free_ports());
        let voters = (1..)
            .zip(&controller_ports)
            .map(|(id, port)| format!("{id}@127.0.0.1:{port}"))
            .collect::<Vec<String>>()
            .join(",");
        let mut commands = Vec::new();
        let mut processes = Vec::new();
        for (id, (port, controller_port)) in (1..).zip(ports.iter().zip(&controller_ports)) {
            let path = |name: &str| directory.path().join(format!("{id}.{name}"));
            let listeners =
                format!("PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller_port}");
            let properties = properties(&listeners);
            let text = format!(
                "process.roles=broker,controller
                 node.id={id}
                 broker.rack=zone-{id}
                 controller.quorum.voters={voters}
                 controller.listener.names=CONTROLLER
                 listeners={listeners}
                 log.dirs={}
                 offsets.topic.replication.factor=1
                 transaction.state.log.replication.factor=1
                 transaction.state.log.min.isr=1
                 group.initial.rebalance.delay.ms=0
                 {properties}",
                path("data").display()
            );
            std::fs::write(path("properties"), text).expect("a writable directory");
            let mut format = java(jars, "-XX:TieredStopAtLevel=1", "kafka.tools.StorageTool");
            format.args(["format", "-t", CLUSTER_ID, "-c"]);
            let formatted = format.arg(path("properties")).output().expect("java runs");
            assert!(formatted.status.success(), "{formatted:?}");
            let log = File::create(path("log")).expect("a writable directory");
            let mut server = java(jars, jvm_options, "kafka.Kafka");
            server.arg(path("properties"));
            server.stdout(Stdio::null()).stderr(log);
            processes.push(Process::start(&mut server).expect("java runs"));
            commands.push(server);
        }
        let mut kafka = ApacheKafka {
            commands,
            processes,
            ports,
            directory,
        };
        (0..nodes).for_each(|index| kafka.wait_until_listening(index));
        kafka
    }

    /// Sends SIGKILL to the node at an index of [`ApacheKafka::ports`].
    pub fn kill(&mut self, index: usize) {
        self.processes[index].kill();
    }

    /// Starts a killed node on the same data and ports, and waits until it listens.
    pub fn restart(&mut self, index: usize) {
        self.processes[index] = Process::start(&mut self.commands[index]).expect("java runs");
        self.wait_until_listening(index);
    }

    /// Returns the addresses of all nodes, for `bootstrap.servers`.
    pub fn bootstrap(&self) -> String {
        let addresses = self.ports.iter().map(|port| format!("127.0.0.1:{port}"));
        addresses.collect::<Vec<_>>().join(",")
    }

    /// The loopback ports for clients, in the order of the node ids.
    pub fn ports(&self) -> &[u16] {
        &self.ports
    }

    fn wait_until_listening(&mut self, index: usize) {
        let id = index + 1;
        let port = self.ports[index];
        if let Err(error) = self.processes[index].wait_until_listening(port, START_TIMEOUT) {
            let log = std::fs::read_to_string(self.directory.path().join(format!("{id}.log")));
            panic!("Kafka {id}: {error}\n{}", log.unwrap_or_default());
        }
    }
}

fn java(jars: &str, options: &str, class: &str) -> Command {
    let mut command = Command::new("java");
    command
        .env("CLASSPATH", kafka_clients().join(jars).join("*"))
        .arg("-Dorg.slf4j.simpleLogger.defaultLogLevel=warn")
        .args(options.split_whitespace())
        .arg(class);
    command
}
