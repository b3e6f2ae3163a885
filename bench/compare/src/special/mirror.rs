//! Compares a mirror with MirrorMaker 2. Each copies a backlog from Kafka into a Headwater broker.

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, ensure};
use headwater_client::{Admin, Position};
use headwater_e2e::{BrokerOptions, Process, free_port};
use headwater_wait::{Wait, observe};
use tempfile::TempDir;

use crate::bench::Bench;
use crate::metrics::{Metric, Sample};
use crate::process::{LOAD_TIMEOUT, move_to_load_cpu, on_server_cpu, start, usage};
use crate::progress::log_progress;
use crate::rounds::{Outcome, Rounds, catch_panic};
use crate::scenario::{Scenario, Target, Workload};
use crate::slow_link::SlowLink;
use crate::systems::{DurabilityClass, Headwater, Kafka, System as _, with_kafka_listener};
use crate::tools::Tools;

const MIRROR: &str = "Mirror";
const MIRROR_MAKER: &str = "MirrorMaker 2";
const RECORDS: u64 = 256_000;
const RECORD_BYTES: u64 = 1 << 10;
const WAIT: Wait = Wait::up_to(LOAD_TIMEOUT).every_ms(10);

pub(crate) const MIRROR_NEAR: Scenario = Scenario {
    id: "mirror-near",
    title: "Mirroring from Kafka",
    description: "A commit in Kafka releases 250 MiB of uncompressed 1 KiB records in 16 partitions. \
         A mirror or a warm MirrorMaker 2, with batches of 256 KiB, copies them into a Headwater broker. \
         MirrorMaker shares that broker's core. CPU and memory include the broker, but not Kafka.",
    work: Workload::Dedicated(|bench, rounds| run(bench, rounds, 16, None)),
    classes: &[],
    is_single_run: false,
    columns: &[
        Metric::MibPerSecond,
        Metric::CpuUsPerRecord,
        Metric::ResidentMib,
    ],
    plotted_column_count: 3,
    floors: &[],
    targets: &[
        Target::Ratio {
            label: "the mirror's rate to MirrorMaker's",
            numerator: (MIRROR, Metric::MibPerSecond),
            denominator: (MIRROR_MAKER, Metric::MibPerSecond),
            at_least: 2.0,
        },
        Target::Ratio {
            label: "MirrorMaker's CPU to the mirror's",
            numerator: (MIRROR_MAKER, Metric::CpuUsPerRecord),
            denominator: (MIRROR, Metric::CpuUsPerRecord),
            at_least: 3.0,
        },
    ],
};

pub(crate) const MIRROR_FAR: Scenario = Scenario {
    id: "mirror-far",
    title: "Mirroring 1,000 partitions over a round trip of 50 ms",
    description: "The load of `mirror-near`, in 1,000 partitions. A relay in front of Kafka adds the \
         delay. It limits neither the bandwidth nor the TCP window.",
    work: Workload::Dedicated(|bench, rounds| {
        run(bench, rounds, 1_000, Some(Duration::from_millis(50)));
    }),
    ..MIRROR_NEAR
};

fn run(bench: &mut Bench, rounds: &mut Rounds, partitions: u64, round_trip: Option<Duration>) {
    bench.stop_servers();
    let mut setup = catch_panic(|| {
        let mut source = Source::start(bench, partitions, round_trip)?;
        let mirror = Copier::start(bench, &mut source, MIRROR)?;
        let mirror_maker = Copier::start(bench, &mut source, MIRROR_MAKER)?;
        Ok((source, [mirror, mirror_maker]))
    });
    while rounds.start_next_run() {
        for (index, subject) in [MIRROR, MIRROR_MAKER].into_iter().enumerate() {
            rounds.measure(subject, || match &mut setup {
                Ok((source, copiers)) => copiers[index].measure(source),
                Err(error) => Err(anyhow!("{error:#}")),
            });
        }
    }
}

/// One Kafka node on the load core.
struct Source {
    kafka: Kafka,
    /// The address for the copiers.
    bootstrap: String,
    partitions: u32,
    records_per_partition: u64,
    _link: Option<SlowLink>,
}

impl Source {
    fn start(bench: &Bench, partitions: u64, round_trip: Option<Duration>) -> Result<Source> {
        let port = free_port();
        let relay_port = free_port();
        let kafka = Kafka::start_behind_relay(bench.tools(), port, relay_port)?;
        move_to_load_cpu(kafka.pids()[0])?;
        let link = round_trip.map(|it| SlowLink::start(relay_port, port, it));
        let partitions = bench.scaled_count(partitions);
        Ok(Source {
            bootstrap: format!(
                "127.0.0.1:{}",
                round_trip.map_or(kafka.port(), |_| relay_port)
            ),
            kafka,
            partitions: partitions.try_into()?,
            records_per_partition: bench.scaled_count(RECORDS) / partitions,
            _link: link.transpose()?,
        })
    }
}

/// One of the two systems under test, the mirror or MirrorMaker 2. Each has its own topic and its
/// own broker.
struct Copier {
    topic: String,
    mirror_maker: Option<Process>,
    headwater: Headwater,
    /// The end offset that every partition of the copy must reach.
    end_offset: u64,
    _directory: TempDir,
}

impl Copier {
    fn start(bench: &mut Bench, source: &mut Source, subject: &str) -> Result<Copier> {
        log_progress(format_args!("warming up {subject}"));
        let topic = bench.next_topic();
        let directory = tempfile::tempdir()?;
        source
            .kafka
            .create(&topic, source.partitions, DurabilityClass::Unsynced)?;
        let headwater = Headwater::start(with_kafka_listener(BrokerOptions {
            settings: vec![format!("mirror.sources_dir={}", directory.path().display())],
            ..BrokerOptions::default()
        }));
        let (mirror_maker, warm_up_runs) = if subject == MIRROR {
            let file = directory.path().join("old.properties");
            fs::write(file, format!("bootstrap.servers={}", source.bootstrap))?;
            headwater.command(&["mirror", "create", "old", "--topics", &topic])?;
            (None, 1)
        } else {
            let addresses = [&source.bootstrap, headwater.broker.setting("listen.kafka")];
            let process = start_mirror_maker(directory.path(), addresses, &topic)?;
            (Some(process), bench.effort.jvm_warm_up_runs.max(1))
        };
        let mut copier = Copier {
            topic,
            mirror_maker,
            headwater,
            end_offset: 0,
            _directory: directory,
        };
        for _ in 0..warm_up_runs {
            copier.measure(source)?;
        }
        Ok(copier)
    }

    /// Writes a backlog in one transaction, and measures its copy. Both copiers read only committed
    /// records, so they cannot start before the whole backlog is written.
    #[tokio::main(flavor = "current_thread")]
    async fn measure(&mut self, source: &mut Source) -> Outcome {
        let records = source.records_per_partition * u64::from(source.partitions);
        let arguments = [
            ("records", records),
            ("record-bytes", RECORD_BYTES),
            ("partitions", source.partitions.into()),
        ];
        source
            .kafka
            .load("write-backlog", &self.topic, &arguments)?;
        // Flush Kafka's dirty pages now, or they would delay the broker's syncs.
        rustix::fs::sync();
        // A mirror keeps the source's offsets, including that of the commit marker. MirrorMaker 2
        // renumbers the records, so its copy has no offset for the marker.
        self.end_offset += source.records_per_partition + u64::from(self.mirror_maker.is_none());
        let admin = self.headwater.broker.client().await.admin();
        let mut pids = self.headwater.pids();
        pids.extend(self.mirror_maker.as_ref().map(Process::pid));

        let before = usage(&pids)?;
        let started = Instant::now();
        source.kafka.load("commit-backlog", &self.topic, &[])?;
        self.wait_until_copied(&admin, source.partitions).await?;
        let seconds = started.elapsed().as_secs_f64();
        let after = usage(&pids)?;

        let mib = (records * RECORD_BYTES) as f64 / f64::from(1 << 20);
        let cpu_us = (after.cpu_seconds - before.cpu_seconds) * 1e6;
        let sample = Sample::from([
            (Metric::MibPerSecond, mib / seconds),
            (Metric::CpuUsPerRecord, cpu_us / records as f64),
            (Metric::ResidentMib, after.resident_mib),
        ]);
        Ok((sample, "end offset of each partition"))
    }

    /// Waits until every partition of the copy has reached `end_offset`. It polls one partition at
    /// a time, so that the polling hardly slows the measured broker.
    async fn wait_until_copied(&self, admin: &Admin, partitions: u32) -> Result<()> {
        let expected = i64::try_from(self.end_offset)?;
        let mut pending: Vec<_> = (0..partitions).map(|it| (it, Position::Latest)).collect();
        while !pending.is_empty() {
            let poll = async || {
                let ends = admin
                    .list_offsets(&self.topic, &pending[pending.len() / 2..][..1])
                    .await;
                observe(ends, |it| {
                    it.iter().flatten().any(|end| end.offset >= expected)
                })
            };
            WAIT.try_until("the backlog is copied", poll).await??;
            let ends = admin.list_offsets(&self.topic, &pending).await?;
            ensure!(
                ends.iter().all(|it| it.offset <= expected),
                "records were repeated"
            );
            let mut ends = ends.iter();
            pending.retain(|_| ends.next().is_none_or(|it| it.offset < expected));
        }
        Ok(())
    }
}

fn start_mirror_maker(directory: &Path, [old, new]: [&str; 2], topic: &str) -> Result<Process> {
    let file = directory.join("mirror-maker.properties");
    let properties = format!(
        "clusters=old,new
         old.bootstrap.servers={old}
         new.bootstrap.servers={new}
         old->new.enabled=true
         old->new.topics={topic}
         old.consumer.isolation.level=read_committed
         new.producer.batch.size=262144
         replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
         sync.group.offsets.enabled=true
         emit.heartbeats.enabled=false
         new.plugin.discovery=service_load
         replication.factor=1
         checkpoints.topic.replication.factor=1
         heartbeats.topic.replication.factor=1
         offset-syncs.topic.replication.factor=1
         offset.storage.replication.factor=1
         status.storage.replication.factor=1
         config.storage.replication.factor=1"
    );
    fs::write(&file, properties)?;
    let mut java = on_server_cpu("java");
    // Use the same heap size and garbage collector as `connect-mirror-maker.sh`.
    java.args([
        "-Xms256M",
        "-Xmx2G",
        "-XX:+UseG1GC",
        "-XX:MaxGCPauseMillis=20",
    ])
    .args(["-cp", &Tools::mirror_maker()?])
    .arg("org.apache.kafka.connect.mirror.MirrorMaker");
    start(java.arg(file), &directory.join("log"))
}
