//! A Kafka client beside the SDK's load: kcat, on a topic of its own.

use std::io::Write as _;
use std::process::{Command, Stdio};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;

use headwater_client::Client;
use headwater_client::types::TopicConfig;
use headwater_e2e::{Process, Tool, free_port, read_all, require};
use tempfile::NamedTempFile;

use crate::harness::Cluster;

pub(crate) const TOPIC: &str = "k";
const SEND_INTERVAL: Duration = Duration::from_millis(5);
const EXIT_TIMEOUT: Duration = Duration::from_secs(60);

/// The settings of one broker's Kafka listener.
pub(crate) fn listener() -> Vec<String> {
    let address = format!("listen.kafka=127.0.0.1:{}", free_port());
    vec![address, "listen.kafka_brokers=all".to_owned()]
}

pub(crate) async fn create_topic(cluster: &Cluster) {
    let admin = cluster.client().await.admin();
    let created = admin.create_topic(TOPIC, 1, TopicConfig::default(), false);
    created.await.unwrap();
}

/// A kcat that survives broker restarts. It still needs `-P` or `-C`.
pub(crate) fn command(cluster: &Cluster, properties: &[String]) -> Command {
    require(&[Tool::Kcat]);
    let brokers = cluster.brokers.values();
    let addresses: Vec<&str> = brokers.map(|it| it.setting("listen.kafka")).collect();
    let mut kcat = Command::new("kcat");
    kcat.args(["-E", "-t", TOPIC, "-b", &addresses.join(",")])
        .args(["-X", "reconnect.backoff.max.ms=200"])
        .args(properties.iter().flat_map(|it| ["-X", it]));
    kcat
}

pub(crate) fn value(number: usize) -> String {
    format!("{number:0>100}")
}

/// An idempotent producer of consecutive numbers.
pub(crate) struct KafkaLoad {
    process: Process,
    log: NamedTempFile,
    /// Dropping it stops the writer.
    running: Sender<()>,
    writer: JoinHandle<usize>,
}

impl KafkaLoad {
    pub(crate) fn start(cluster: &Cluster, properties: &[String], first: usize) -> KafkaLoad {
        let mut kcat = command(cluster, properties);
        kcat.args(["-P", "-X", "enable.idempotence=true"]);
        let log = NamedTempFile::new().unwrap();
        kcat.stdin(Stdio::piped()).stderr(log.reopen().unwrap());
        let mut process = Process::start(&mut kcat).unwrap();
        let (mut input, (running, stopped)) = (process.take_stdin().unwrap(), channel());
        let writer = std::thread::spawn(move || {
            let mut next = first;
            while stopped.recv_timeout(SEND_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                writeln!(input, "{}", value(next)).unwrap();
                next += 1;
            }
            next
        });
        KafkaLoad {
            process,
            log,
            running,
            writer,
        }
    }

    /// Asserts that all records are acknowledged, and returns the next number.
    pub(crate) fn finish(mut self) -> usize {
        drop(self.running);
        let next = self.writer.join().unwrap();
        let status = self.process.wait(EXIT_TIMEOUT);
        let log = std::fs::read_to_string(&self.log).unwrap();
        assert!(status.is_some_and(|it| it.success()), "{status:?}\n{log}");
        next
    }
}

/// Asserts that the topic holds the numbers below `end`, each once and in order.
pub(crate) async fn assert_stored_once(client: &Client, end: usize) {
    let records = read_all(client, TOPIC).await;
    eprintln!("{end} records acknowledged to kcat, {} read", records.len());
    assert!(100 < end, "there was hardly any load");
    for (number, record) in records.iter().enumerate() {
        assert_eq!(record.value, Some(value(number).into()));
    }
    assert_eq!(records.len(), end);
}
