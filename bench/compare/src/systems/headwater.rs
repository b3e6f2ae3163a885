//! Headwater, driven by `headwater perf`.

use std::collections::HashMap;
use std::iter::once;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, ensure};
use headwater_client::Position;
use headwater_client::types::{Durability, TopicConfig};
use headwater_e2e::{Broker, BrokerOptions, Program, free_port};
use headwater_wait::Wait;
use serde_json::Value;
use tempfile::TempDir;

use super::{BROKERS, BulkLoad, Cluster, DurabilityClass, LoadReport, PacedLoad, Records, System};
use crate::process::{
    LOAD_CPU, LOAD_TIMEOUT, move_thread_to_cpu, on_load_cpu, output, server_cpu_wrapper,
};

/// A running broker, optionally with the rest of its cluster.
pub(crate) struct Headwater {
    pub(crate) broker: Broker,
    /// The other brokers of the cluster, and the directory with their secret.
    others: Option<(Vec<Broker>, TempDir)>,
}

impl Headwater {
    /// Starts a broker on the server core.
    pub(crate) fn start(options: BrokerOptions) -> Headwater {
        let wrapper = server_cpu_wrapper();
        Headwater::start_on_any_cpu(BrokerOptions { wrapper, ..options })
    }

    pub(crate) fn start_on_any_cpu(options: BrokerOptions) -> Headwater {
        Headwater {
            broker: Broker::start_with(options),
            others: None,
        }
    }

    /// Starts three brokers that also serve Kafka's protocol.
    pub(crate) fn start_cluster(options: &BrokerOptions) -> Headwater {
        Headwater::start_cluster_with(|_| options.clone())
    }

    /// Like `start_cluster`, with options for each broker's index.
    pub(crate) fn start_cluster_with(options: impl Fn(usize) -> BrokerOptions) -> Headwater {
        let options = (0..BROKERS).map(options).map(with_kafka_listener);
        let (brokers, secret) = headwater_e2e::start_cluster(options);
        let headwater = Headwater::from_cluster(brokers, secret);
        // A broker that is still fenced would lead no partition of a new topic.
        Wait::seconds(90)
            .every_ms(50)
            .until_blocking("all brokers are live", || {
                let listed = headwater.command(&["cluster", "brokers"]).ok()?;
                let brokers = listed["brokers"].as_array()?.iter();
                (brokers.filter(|it| it["state"] == "live").count() == BROKERS).then_some(())
            });
        headwater
    }

    pub(crate) fn from_cluster(mut brokers: Vec<Broker>, secret: TempDir) -> Headwater {
        Headwater {
            broker: brokers.remove(0),
            others: Some((brokers, secret)),
        }
    }

    pub(crate) fn port(&self) -> Result<u16> {
        port_of(&self.broker.endpoint())
    }

    /// Kills the last broker of a cluster, and deletes its disk.
    #[cfg(test)]
    pub(crate) fn destroy_last(&mut self) {
        drop(self.others.as_mut().and_then(|(brokers, _)| brokers.pop()));
    }

    pub(crate) fn brokers(&self) -> impl Iterator<Item = &Broker> {
        once(&self.broker).chain(self.others.iter().flat_map(|(brokers, _)| brokers))
    }

    /// Runs `headwater` on the load core.
    pub(crate) fn command(&self, arguments: &[&str]) -> Result<Value> {
        let mut command = on_load_cpu(Program::Cli.path());
        command
            .args(["--endpoint", &self.broker.endpoint()])
            .args(arguments)
            .args(["-o", "json"]);
        let printed = output(&mut command)?;
        Ok(serde_json::from_str(&printed).unwrap_or_default())
    }

    pub(crate) fn perf(
        &self,
        subcommand: &str,
        topic: &str,
        arguments: &[String],
    ) -> Result<LoadReport> {
        let mut args = vec!["perf", subcommand, "--topic", topic];
        args.extend(arguments.iter().map(String::as_str));
        parse_perf_report(&self.command(&args)?)
    }

    /// Reads all records of a topic, then deletes it. The SDK verifies each batch's CRC.
    fn read_back_and_delete(&self, topic: &str, records: Records) -> Result<()> {
        block_on_with_timeout(async {
            let client = self.broker.client().await;
            let consumer = client.consumer().topic(topic, Position::Earliest);
            let mut consumer = consumer.until_latest(true).build().await?;
            let mut next: HashMap<u32, u64> = HashMap::new();
            let mut count = 0;
            while let Some(raw) = consumer.next_raw().await? {
                for batch in &raw.batches {
                    let header = batch.header();
                    let next = next.entry(raw.partition).or_default();
                    ensure!(
                        header.base_offset.get() == *next,
                        "offset {next} is missing"
                    );
                    *next = header.end_offset().get();
                    count += u64::from(header.record_count);
                }
            }
            ensure!(
                count == records.count,
                "found {count} of {} records",
                records.count
            );
            client.admin().delete_topic(topic, None).await?;
            Ok(())
        })
    }
}

impl System for Headwater {
    fn pids(&self) -> Vec<u32> {
        self.brokers().map(|broker| broker.pid()).collect()
    }

    fn as_cluster(&self) -> Option<&dyn Cluster> {
        Some(self)
    }

    fn create(&mut self, topic: &str, partitions: u32, class: DurabilityClass) -> Result<()> {
        let durability = match class {
            DurabilityClass::Unsynced | DurabilityClass::Replicated => Durability::Replicated,
            DurabilityClass::Fsynced => Durability::Fsync,
        };
        let config = TopicConfig {
            durability: Some(durability as i32),
            ..TopicConfig::default()
        };
        block_on_with_timeout(async {
            let admin = self.broker.client().await.admin();
            admin.create_topic(topic, partitions, config, false).await?;
            Ok(())
        })
    }

    fn bulk(&mut self, topic: &str, bulk: &BulkLoad) -> Result<LoadReport> {
        let linger = format!("{}ms", bulk.linger_ms);
        let batch = format!("{}B", bulk.batch_bytes);
        let mut arguments = record_arguments(bulk.records);
        arguments.extend(to_strings(&["--batch-size", &batch, "--linger", &linger]));
        self.perf("produce", topic, &arguments)
    }

    fn drain(&mut self, topic: &str, _: Records) -> Result<LoadReport> {
        self.perf("consume", topic, &[])
    }

    fn one_at_a_time(&mut self, topic: &str, records: Records) -> Result<LoadReport> {
        let mut arguments = record_arguments(records);
        arguments.extend(to_strings(&["--in-flight", "1"]));
        self.perf("produce", topic, &arguments)
    }

    fn paced(&mut self, topic: &str, paced: &PacedLoad) -> Result<LoadReport> {
        let warm_up_ms = paced.warm_up * 1000 / paced.per_second;
        self.perf(
            "e2e",
            topic,
            &to_strings(&[
                "--count",
                &paced.records.count.to_string(),
                "--record-size",
                &format!("{}B", paced.records.bytes),
                "--rate",
                &paced.per_second.to_string(),
                "--warm-up",
                &format!("{warm_up_ms}ms"),
                "--readers",
                &paced.readers.to_string(),
                "--batch-size",
                "128KiB",
                "--linger",
                &format!("{}ms", paced.linger_ms),
            ]),
        )
    }

    fn verify_and_delete(&mut self, topic: &str, records: Records) -> Result<&'static str> {
        self.read_back_and_delete(topic, records)?;
        Ok("count, offsets, CRC of each batch")
    }

    fn restart(&mut self, _: &str, kill: bool) -> Result<Duration> {
        if kill {
            self.broker.kill();
        } else {
            self.broker.stop();
        }
        self.broker.restart();
        Ok(self.broker.startup_time())
    }
}

impl Cluster for Headwater {
    fn kafka_port(&self, broker: usize, _: bool) -> Result<u16> {
        let broker = self.brokers().nth(broker).context("no such broker")?;
        port_of(broker.setting("listen.kafka"))
    }

    fn quorum_leader(&mut self) -> Result<usize> {
        let leads = |broker: &Broker| 0.0 < broker.metric("headwater_quorum_leader");
        let leader = || self.brokers().position(leads);
        Ok(Wait::seconds(60).try_until_blocking("the quorum has a leader", leader)?)
    }

    fn restart_killed(&mut self, broker: usize) -> Result<()> {
        let others = self.others.iter_mut().flat_map(|(brokers, _)| brokers);
        let mut brokers = once(&mut self.broker).chain(others);
        let broker = brokers.nth(broker).context("no such broker")?;
        broker.wait_for_exit();
        broker.restart();
        Ok(())
    }

    fn delete(&mut self, topic: &str) -> Result<()> {
        block_on_with_timeout(async {
            let admin = self.broker.client().await.admin();
            admin.delete_topic(topic, None).await?;
            Ok(())
        })
    }
}

pub(crate) fn with_kafka_listener(mut options: BrokerOptions) -> BrokerOptions {
    let listener = format!("listen.kafka=127.0.0.1:{}", free_port());
    options.settings.push(listener);
    options
}

fn port_of(address: &str) -> Result<u16> {
    let (_, port) = address.rsplit_once(':').context("host:port")?;
    Ok(port.parse()?)
}

/// Runs an SDK call with the same timeout as external programs.
pub(crate) fn block_on_with_timeout<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    runtime.enable_all().build()?.block_on(async {
        tokio::time::timeout(LOAD_TIMEOUT, work)
            .await
            .context("the broker did not respond in time")?
    })
}

/// Runs the future that `start` returns on a thread of the load core.
pub(crate) fn block_on_load_cpu<T: Send, F: Future<Output = Result<T>>>(
    start: impl FnOnce() -> F + Send,
) -> Result<T> {
    let pinned = || {
        move_thread_to_cpu(LOAD_CPU)?;
        block_on_with_timeout(start())
    };
    std::thread::scope(|scope| scope.spawn(pinned).join())
        .map_err(|_| anyhow!("the load has panicked"))?
}

fn to_strings(words: &[&str]) -> Vec<String> {
    words.iter().map(ToString::to_string).collect()
}

fn record_arguments(records: Records) -> Vec<String> {
    let (count, bytes) = (records.count.to_string(), format!("{}B", records.bytes));
    to_strings(&[
        "--count",
        &count,
        "--record-size",
        &bytes,
        "--warm-up",
        "0ms",
    ])
}

/// Parses the report of `headwater perf`.
fn parse_perf_report(report: &Value) -> Result<LoadReport> {
    let latency = |name: &str| report["latency_us"][name].as_f64();
    Ok(LoadReport {
        records: report["records"]
            .as_u64()
            .context("the report has no record count")?,
        seconds: report["elapsed_s"]
            .as_f64()
            .context("the report has no elapsed time")?,
        mean_us: latency("mean"),
        p50_us: latency("p50"),
        p99_us: latency("p99"),
        p999_us: latency("p999"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_perf_report_is_parsed() {
        let printed = r#"{"kind": "produce", "topic": "t", "partitions": 1, "record_bytes": 1024,
            "setup": "acks all", "records": 1000, "bytes": 1024000, "elapsed_s": 0.5,
            "records_per_s": 2000.0, "mib_per_s": 1.95, "latency_us": {"samples": 63, "mean": 1.0,
            "p50": 2.5, "p90": 3.0, "p99": 4.5, "p999": 5.5, "p9999": 6.0, "max": 7.0}}"#;
        let load_report = parse_perf_report(&serde_json::from_str(printed).unwrap()).unwrap();
        assert_eq!((load_report.records, load_report.seconds), (1000, 0.5));
        assert_eq!(
            (load_report.p50_us, load_report.p99_us, load_report.p999_us),
            (Some(2.5), Some(4.5), Some(5.5))
        );
    }
}
