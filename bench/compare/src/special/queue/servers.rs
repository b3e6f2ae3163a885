//! Starts Headwater, Kafka and NATS for the queue benchmark. Each has a queue that every run fills
//! and empties.

use anyhow::{Result, ensure};
use headwater_e2e::BrokerOptions;

use super::{BATCH_JOBS, JOB_BYTES, PARTITIONS, PRODUCER_BATCH_BYTES, VERIFIED, WORKERS, sdk};
use crate::bench::Bench;
use crate::java_client::JavaClient;
use crate::metrics::{Metric, Sample};
use crate::process::{server_cpu_wrapper, usage};
use crate::progress::log_progress;
use crate::rounds::Outcome;
use crate::systems::{
    Cluster, DurabilityClass, Headwater, Kafka, LoadReport, Nats, System as _, parse_report,
    with_kafka_listener,
};

/// The name of the topic and of its queue.
const QUEUE: &str = "jobs";
/// The number of jobs is divided by this for NATS. NATS has no batches, so a full run would take
/// several times as long.
const NATS_DIVISOR: u64 = 4;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Subject {
    HeadwaterJava,
    HeadwaterSdk,
    Kafka,
    KafkaSynced,
    Nats,
}

impl Subject {
    pub(super) const ALL: [Subject; 5] = [
        Subject::HeadwaterJava,
        Subject::HeadwaterSdk,
        Subject::Kafka,
        Subject::KafkaSynced,
        Subject::Nats,
    ];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Subject::HeadwaterJava => "Headwater, Java client",
            Subject::HeadwaterSdk => "Headwater, Rust SDK",
            Subject::Kafka => "Kafka",
            Subject::KafkaSynced => "Kafka, flush.messages=1",
            Subject::Nats => "NATS",
        }
    }
}

pub(super) struct Servers {
    headwater: Headwater,
    kafka: Kafka,
    nats: Vec<Nats>,
    /// Writes the jobs for Headwater and Kafka, so that they have the same batches.
    java: JavaClient,
    jobs: u64,
}

impl Servers {
    pub(super) fn start(bench: &Bench, brokers: usize, jobs: u64) -> Result<Servers> {
        log_progress("starting the servers");
        let options = BrokerOptions {
            wrapper: server_cpu_wrapper(),
            ..BrokerOptions::default()
        };
        let mut servers = Servers {
            kafka: Kafka::start(bench.tools(), brokers)?,
            nats: Nats::start_servers(brokers)?,
            headwater: match brokers {
                1 => Headwater::start(with_kafka_listener(options)),
                _ => Headwater::start_cluster(&options),
            },
            java: JavaClient::on_load_cpu(bench.tools()),
            jobs,
        };
        servers.nats[0].load("queue-create", QUEUE, &[("replicas", brokers as u64)])?;
        for subject in [Subject::HeadwaterJava, Subject::Kafka] {
            servers
                .cluster(subject)
                .create(QUEUE, PARTITIONS, DurabilityClass::Unsynced)?;
            if brokers > 1 {
                servers.java(subject, "await-in-sync", "")?;
            }
            servers.java(subject, "queue-create", "")?;
        }
        servers.headwater.command(&["queue", "create", QUEUE])?;
        let kafka = std::iter::repeat_n(Subject::Kafka, bench.effort.jvm_warm_up_runs.max(1));
        for subject in kafka.chain([Subject::HeadwaterJava, Subject::HeadwaterSdk, Subject::Nats]) {
            log_progress(format_args!("warming up {}", subject.name()));
            servers.fill_and_empty(subject)?;
        }
        Ok(servers)
    }

    pub(super) fn measure(&mut self, subject: Subject) -> Outcome {
        if matches!(subject, Subject::Kafka | Subject::KafkaSynced) {
            let enabled = u8::from(subject == Subject::KafkaSynced);
            self.java(subject, "queue-sync", &format!("enabled {enabled}"))?;
        }
        self.fill_and_empty(subject)
    }

    fn fill_and_empty(&mut self, subject: Subject) -> Outcome {
        let (jobs, pids) = if subject == Subject::Nats {
            let jobs = self.jobs / NATS_DIVISOR;
            self.nats[0].load(
                "queue-fill",
                QUEUE,
                &[("records", jobs), ("record-bytes", JOB_BYTES)],
            )?;
            (jobs, self.nats.iter().flat_map(Nats::pids).collect())
        } else {
            let arguments = format!(
                "record-bytes {JOB_BYTES} batch-bytes {PRODUCER_BATCH_BYTES} linger-ms 100"
            );
            self.java(subject, "bulk", &arguments)?;
            (self.jobs, self.cluster(subject).pids())
        };
        // Flush the jobs' dirty pages now, or they would delay the syncs of acknowledgements.
        rustix::fs::sync();
        let before = usage(&pids)?;
        let report = self.work(subject, jobs)?;
        let after = usage(&pids)?;
        ensure!(
            report.records == jobs,
            "{} of {jobs} jobs were accepted",
            report.records
        );
        let cpu_us = (after.cpu_seconds - before.cpu_seconds) * 1e6;
        let sample = Sample::from([
            (Metric::RecordsPerSecond, jobs as f64 / report.seconds),
            (Metric::CpuUsPerRecord, cpu_us / jobs as f64),
            (Metric::ResidentMib, after.resident_mib),
        ]);
        Ok((sample, VERIFIED))
    }

    fn work(&mut self, subject: Subject, jobs: u64) -> Result<LoadReport> {
        match subject {
            Subject::HeadwaterSdk => sdk::work(&self.headwater.broker, QUEUE, jobs),
            Subject::Nats => {
                let arguments = [
                    ("records", jobs),
                    ("readers", WORKERS),
                    ("batch", BATCH_JOBS.into()),
                ];
                parse_report(&self.nats[0].load("queue-work", QUEUE, &arguments)?)
            }
            Subject::HeadwaterJava | Subject::Kafka | Subject::KafkaSynced => {
                let arguments = format!("workers {WORKERS} batch {BATCH_JOBS}");
                parse_report(&self.java(subject, "queue-work", &arguments)?)
            }
        }
    }

    fn cluster(&mut self, subject: Subject) -> &mut dyn Cluster {
        match subject {
            Subject::Kafka | Subject::KafkaSynced => &mut self.kafka,
            _ => &mut self.headwater,
        }
    }

    fn java(&mut self, subject: Subject, command: &str, arguments: &str) -> Result<String> {
        let port = self.cluster(subject).kafka_port(0, false)?;
        let arguments = format!("topic {QUEUE} records {} {arguments}", self.jobs);
        self.java.run(command, port, None, &arguments)
    }
}
