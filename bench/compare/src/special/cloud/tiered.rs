//! A broker on a slow store, and the measurements of its uploads and cold reads.

use std::process::Command;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use headwater_e2e::BrokerOptions;
use serde_json::Value;

use super::super::tier::{COLD, RECORD_BYTES, fill, wait_until_tiered};
use crate::java_client::JavaClient;
use crate::metrics::{Metric, Sample};
use crate::process::{output, touch_memory};
use crate::rounds::Outcome;
use crate::slow_store::SlowStore;
use crate::systems::{Cluster as _, Headwater, with_kafka_listener};
use crate::work::BULK;

/// Records per partition that are written after the measured ones, to seal their segments.
const SEALING_RECORDS: u64 = 8;

pub(super) struct TieredBroker {
    pub(super) headwater: Headwater,
    pub(super) store: SlowStore,
}

fn mib(bytes: u64) -> f64 {
    bytes as f64 / f64::from(1 << 20)
}

impl TieredBroker {
    pub(super) fn start(memory_limit: &str) -> Result<TieredBroker> {
        TieredBroker::start_with(memory_limit, BrokerOptions::default())
    }

    /// `build` selects the broker's program.
    pub(super) fn start_with(memory_limit: &str, build: BrokerOptions) -> Result<TieredBroker> {
        let store = SlowStore::start()?;
        let credentials = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"];
        let options = BrokerOptions {
            settings: vec![
                format!("tier.url={}", store.url()),
                format!("memory.limit_bytes={memory_limit}"),
                "topics.local_retention_time=0s".to_owned(),
                "storage.retention_check_interval=250ms".to_owned(),
            ],
            environment: credentials
                .map(|name| (name.to_owned(), "any".to_owned()))
                .into(),
            ..build
        };
        let headwater = Headwater::start_on_any_cpu(with_kafka_listener(options));
        Ok(TieredBroker { headwater, store })
    }

    /// Creates a topic with `bytes` in sealed local segments. Returns its number of records.
    pub(super) fn fill(&self, topic: &str, partitions: u64, bytes: u64) -> Result<u64> {
        let headwater = &self.headwater;
        let count = partitions.to_string();
        headwater.command(&[
            "topic",
            "create",
            topic,
            "--partitions",
            &count,
            "--tiering=false",
        ])?;
        fill(headwater, topic, bytes, BULK.batch_bytes)?;
        // Lower the segment size, so that the next append to each partition seals its segment.
        headwater.command(&["topic", "edit", topic, "--segment-bytes", "1100KiB"])?;
        let sealing_records = SEALING_RECORDS * partitions;
        fill(
            headwater,
            topic,
            sealing_records * RECORD_BYTES,
            RECORD_BYTES,
        )?;
        Ok(bytes / RECORD_BYTES + sealing_records)
    }

    /// Turns on tiering for `topic`, waits for the uploads, and returns the size of the tier.
    pub(super) fn upload(&self, topic: &str) -> Result<u64> {
        self.headwater
            .command(&["topic", "edit", topic, "--tiering=true"])?;
        wait_until_tiered(&self.headwater)
    }

    pub(super) fn measure(mut self, partitions: u64, bytes: u64, java: &mut JavaClient) -> Outcome {
        let records = self.fill(COLD, partitions, bytes)?;
        let local_seconds = self.time_read(Metric::JavaMibPerSecond, records, java)?;
        touch_memory(bytes);
        let started = Instant::now();
        let tiered = mib(self.upload(COLD)?);
        let mut sample = Sample::from([(
            Metric::UploadMibPerSecond,
            tiered / started.elapsed().as_secs_f64(),
        )]);
        let mut peak_bytes = self.headwater.broker.peak_resident_bytes();
        let mut fetched_bytes = 0;
        for client in [
            Metric::ColdReadMibPerSecond,
            Metric::KcatMibPerSecond,
            Metric::JavaMibPerSecond,
            Metric::JavaLargePollMibPerSecond,
        ] {
            self.headwater.broker.stop();
            self.headwater.broker.restart();
            // The broker reports ready before it leads all partitions. Wait for that with a probe.
            java.run(
                "probe",
                self.headwater.kafka_port(0, false)?,
                None,
                &format!("topic {COLD}"),
            )?;
            self.store.take_sent_bytes();
            sample.insert(client, tiered / self.time_read(client, records, java)?);
            let broker = &self.headwater.broker;
            let sent_bytes = self.store.take_sent_bytes();
            ensure!(mib(sent_bytes) > 0.99 * tiered, "the read was not cold");
            // Clients silently retry `TIER_UNAVAILABLE`, so look for it in the broker's metrics.
            let metrics = broker.http_get("/metrics").context("no metrics")?;
            let is_error =
                |line: &&str| line.contains("errors_total") && line.contains("TIER_UNAVAILABLE");
            ensure!(
                metrics
                    .lines()
                    .filter(is_error)
                    .all(|it| it.ends_with(" 0")),
                "a read has failed"
            );
            fetched_bytes = fetched_bytes.max(sent_bytes);
            peak_bytes = peak_bytes.max(broker.peak_resident_bytes());
        }
        sample.insert(Metric::JavaLocalMibPerSecond, tiered / local_seconds);
        sample.insert(Metric::FetchesPerByte, mib(fetched_bytes) / tiered);
        sample.insert(Metric::PeakResidentMib, mib(peak_bytes));
        Ok((sample, "count"))
    }

    /// Reads all records, and returns the seconds that this took. The metric `client` selects which
    /// client reads.
    pub(super) fn time_read(
        &self,
        client: Metric,
        records: u64,
        java: &mut JavaClient,
    ) -> Result<f64> {
        let port = self.headwater.kafka_port(0, false)?;
        let started = Instant::now();
        let count = match client {
            Metric::JavaMibPerSecond | Metric::JavaLargePollMibPerSecond => {
                let mut arguments =
                    format!("topic {COLD} records {records} record-bytes {RECORD_BYTES}");
                if client == Metric::JavaLargePollMibPerSecond {
                    arguments += " poll-records 5000";
                }
                // Use the time that the Java client reports. It excludes closing the consumer,
                // which waits for a last empty fetch.
                let report: Value =
                    serde_json::from_str(&java.run("verify", port, None, &arguments)?)?;
                return report["seconds"].as_f64().context("no time in the report");
            }
            Metric::KcatMibPerSecond => {
                let mut kcat = Command::new("kcat");
                kcat.args([
                    "-C",
                    "-q",
                    "-t",
                    COLD,
                    "-f",
                    ".",
                    "-c",
                    &records.to_string(),
                ]);
                Some(output(kcat.args(["-b", &format!("127.0.0.1:{port}")]))?.len() as u64)
            }
            _ => self
                .headwater
                .command(&["perf", "consume", "--topic", COLD])?["records"]
                .as_u64(),
        };
        ensure!(
            count == Some(records),
            "{count:?} of {records} records were read"
        );
        Ok(started.elapsed().as_secs_f64())
    }
}
