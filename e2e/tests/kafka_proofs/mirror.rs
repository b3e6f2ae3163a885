//! A mirror named `old` copies from Apache Kafka.

mod cutover;
mod hidden_groups;
mod records;
mod security;
mod share_groups;

use headwater_e2e::{ApacheKafka, Broker, headwater};
use headwater_wait::{Wait, observe};
use tempfile::TempDir;

use crate::job::QUICK_JVM;

const WAIT: Wait = Wait::seconds(240).every_ms(500);

/// The directory of `mirror.sources_dir`.
struct Sources(TempDir);

impl Sources {
    fn new(bootstrap: &str) -> Sources {
        let sources = Sources(tempfile::tempdir().unwrap());
        sources.write(&format!("bootstrap.servers={bootstrap}"));
        sources
    }

    fn write(&self, properties: &str) {
        std::fs::write(self.file(), properties).unwrap();
    }

    fn file(&self) -> String {
        format!("{}/old.properties", self.0.path().display())
    }

    fn setting(&self) -> String {
        format!("mirror.sources_dir={}", self.0.path().display())
    }
}

/// See [`ApacheKafka::start_from`].
fn start_kafka(jars: &str, nodes: usize, properties: impl Fn(&str) -> String) -> ApacheKafka {
    crate::require_installed();
    ApacheKafka::start_from(jars, nodes, &format!("{QUICK_JVM} -Xmx512m"), |listeners| {
        format!(
            "default.replication.factor={nodes}
             offsets.topic.replication.factor={nodes}
             offsets.topic.num.partitions=3
             transaction.state.log.replication.factor={nodes}
             transaction.state.log.num.partitions=3
             log.cleaner.dedupe.buffer.size=4194304
             {}",
            properties(listeners)
        )
    })
}

/// Waits until no check blocks a planned promotion, and then runs it.
fn promote(broker: &Broker) {
    broker.run("mirror verify old");
    WAIT.until_blocking("nothing blocks the promotion", || {
        let output = headwater(
            &broker.endpoint(),
            &["mirror", "promote", "old", "--dry-run"],
        );
        observe(output, |it| it.status.success())
    });
    broker.run("mirror promote old --yes");
}
