//! Three brokers in three racks on a slow store, and the traffic between them.

use std::collections::BTreeMap;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use headwater_e2e::BrokerOptions;
use headwater_wait::Wait;

use crate::metrics::{Metric, Sample};
use crate::process::{output, usage};
use crate::slow_store::SlowStore;
use crate::systems::{BROKERS, Headwater, LoadReport, Records, System as _, block_on_with_timeout};

pub(super) const RECORD_BYTES: u64 = 1 << 10;
pub(super) const RECORDS_PER_SECOND: u64 = 10 << 10;
/// Six seconds of records. A leader needs up to two seconds of traffic before it uses the bucket, and
/// three more to find that the bucket limits the producer.
pub(super) const WARM_UP_RECORDS: u64 = 6 * RECORDS_PER_SECOND;
pub(super) const WAIT: Wait = Wait::seconds(90).every_ms(200);

pub(super) struct Racks {
    pub(super) headwater: Headwater,
    pub(super) store: SlowStore,
}

impl Racks {
    pub(super) const TOPIC: &str = "t";

    /// Starts the store and the brokers, and creates the topic with this replication transport.
    /// `build` selects the brokers' program.
    pub(super) fn start(transport: &str, partitions: u32, build: &BrokerOptions) -> Result<Racks> {
        let store = SlowStore::start()?;
        let credentials = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"];
        let headwater = Headwater::start_cluster_with(|index| BrokerOptions {
            settings: vec![
                format!("tier.url={}", store.url()),
                format!("rack=zone-{index}"),
                "memory.limit_bytes=1GiB".to_owned(),
            ],
            environment: credentials
                .map(|name| (name.to_owned(), "any".to_owned()))
                .into(),
            ..build.clone()
        });
        let topic = Racks::TOPIC;
        headwater.broker.run(&format!(
            "topic create {topic} -p {partitions} -r 3 --tiering=false --replication-transport {transport}"
        ));
        let racks = Racks { headwater, store };
        WAIT.try_until_blocking("all replicas are in sync", || {
            racks.committed_in_sync().map_err(|it| it.to_string())
        })?;
        Ok(racks)
    }

    /// Returns the number of committed records. Fails unless every ISR is complete.
    pub(super) fn committed_in_sync(&self) -> Result<u64> {
        block_on_with_timeout(async {
            let admin = self.headwater.broker.client().await.admin();
            let partitions = admin.list_partitions(Racks::TOPIC).await?;
            ensure!(
                partitions
                    .iter()
                    .all(|it| it.in_sync_replicas.len() == BROKERS),
                "an ISR is incomplete: {partitions:?}"
            );
            Ok(partitions.iter().map(|it| it.high_watermark as u64).sum())
        })
    }

    pub(super) fn produce(&self, count: u64) -> Result<LoadReport> {
        let arguments = [
            format!("--count={count}"),
            format!("--record-size={RECORD_BYTES}B"),
            format!("--rate={RECORDS_PER_SECOND}"),
            "--warm-up=0ms".to_owned(),
        ];
        self.headwater.perf("produce", Racks::TOPIC, &arguments)
    }

    pub(super) fn verify_and_delete(&mut self, count: u64) -> Result<&'static str> {
        self.headwater.verify_and_delete(
            Racks::TOPIC,
            Records {
                count,
                bytes: RECORD_BYTES,
            },
        )
    }

    /// Runs a warm-up and then a load of `count` records.
    pub(super) fn measure(
        &self,
        count: u64,
        mut load: impl FnMut(u64) -> Result<LoadReport>,
    ) -> Result<Sample> {
        load(WARM_UP_RECORDS)?;
        let transferred = || self.metric("headwater_transfer_replicated_bytes_total");
        let transferred_before = transferred();
        let pids = self.headwater.pids();
        let before = self.peer_bytes()?;
        let requests = self.store.request_counts();
        let cpu = usage(&pids)?;
        let report = load(count)?;
        let after = self.peer_bytes()?;
        let [puts, gets] = self.store.request_counts();
        let growth =
            |(connection, bytes): (&String, &u64)| bytes - before.get(connection).unwrap_or(&0);
        let peer_bytes: u64 = after.iter().map(growth).sum();
        let bytes = (count * RECORD_BYTES) as f64;
        // The kernel drops a connection's byte counters when the connection closes, which would
        // make the traffic look too low. Each record goes to two followers, so check that at least
        // twice the produced bytes were counted.
        let explained = peer_bytes as f64 + transferred() - transferred_before;
        ensure!(
            explained >= 2.0 * bytes,
            "only {explained} replicated bytes were counted"
        );
        // A report may cover only the records after its own warm-up.
        let seconds = report.seconds * count as f64 / report.records as f64;
        let ms = |us: Option<f64>| us.map(|us| us / 1e3).context("no latency in the report");
        Ok(Sample::from([
            (Metric::PeerBytesPerByte, peer_bytes as f64 / bytes),
            (Metric::P50Ms, ms(report.p50_us)?),
            (Metric::P99Ms, ms(report.p99_us)?),
            (Metric::MibPerSecond, bytes / f64::from(1 << 20) / seconds),
            (Metric::PutsPerSecond, (puts - requests[0]) as f64 / seconds),
            (Metric::GetsPerSecond, (gets - requests[1]) as f64 / seconds),
            (
                Metric::CpuUsPerRecord,
                (usage(&pids)?.cpu_seconds - cpu.cpu_seconds) * 1e6 / count as f64,
            ),
        ]))
    }

    /// Returns the sum of a metric over all brokers.
    pub(super) fn metric(&self, name: &str) -> f64 {
        self.headwater.brokers().map(|it| it.metric(name)).sum()
    }

    /// Returns the bytes in both directions of each connection to an internal listener.
    fn peer_bytes(&self) -> Result<BTreeMap<String, u64>> {
        let mut connections = BTreeMap::new();
        for broker in self.headwater.brokers() {
            let filter = [
                "state",
                "established",
                "src",
                broker.setting("listen.internal"),
            ];
            for line in output(Command::new("ss").arg("-tinHO").args(filter))?.lines() {
                let addresses = line.split_whitespace().skip(2).take(2).collect();
                let fields = line.split_whitespace().filter_map(|it| it.split_once(':'));
                let counts =
                    fields.filter(|(name, _)| matches!(*name, "bytes_acked" | "bytes_received"));
                connections.insert(
                    addresses,
                    counts
                        .map(|(_, it)| it.parse::<u64>())
                        .sum::<Result<_, _>>()?,
                );
            }
        }
        Ok(connections)
    }
}
