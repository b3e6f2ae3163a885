//! The server CPU that TLS costs Headwater and Kafka, under the same Java client.

use std::path::PathBuf;

use anyhow::{Result, anyhow};
use headwater_e2e::BrokerOptions;

use crate::bench::Bench;
use crate::certificate::Certificate;
use crate::java_client::JavaClient;
use crate::metrics::{Metric, Sample};
use crate::process::usage;
use crate::progress::log_progress;
use crate::rounds::{Rounds, catch_panic};
use crate::scenario::{Scenario, Target, Workload};
use crate::systems::{Cluster, Headwater, Kafka, Records, System, with_kafka_listener};
use crate::work::BULK;

pub(crate) const TLS: Scenario = Scenario {
    id: "tls",
    title: "TLS, with Kafka's Java client",
    description: "Kafka's Java client produces the 1 GiB of `bulk-produce` and then consumes it, \
         in plain text and over TLS, on dedicated servers with the same certificate. There \
         is no login.",
    work: Workload::Dedicated(run),
    classes: &[],
    is_single_run: false,
    columns: &[Metric::CpuSecondsPerGib],
    plotted_column_count: 1,
    floors: &[],
    targets: &[
        Target::Ratio {
            label: "produce over TLS: server CPU of Kafka to ours",
            numerator: ("Kafka, TLS, produce", Metric::CpuSecondsPerGib),
            denominator: ("Headwater, TLS, produce", Metric::CpuSecondsPerGib),
            at_least: 3.0,
        },
        Target::Ratio {
            label: "consume over TLS: server CPU of Kafka to ours",
            numerator: ("Kafka, TLS, consume", Metric::CpuSecondsPerGib),
            denominator: ("Headwater, TLS, consume", Metric::CpuSecondsPerGib),
            at_least: 3.0,
        },
    ],
};

/// One server, reached in plain text or over TLS.
struct Subject {
    name: &'static str,
    pids: Vec<u32>,
    port: u16,
    /// `None` for plain text.
    ca_file: Option<PathBuf>,
    warm_up_runs: usize,
}

struct Setup {
    subjects: [Subject; 4],
    client: JavaClient,
    records: Records,
    _servers: (Headwater, Kafka, Certificate),
}

fn run(bench: &mut Bench, rounds: &mut Rounds) {
    let mut setup = catch_panic(|| start(bench));
    while rounds.start_next_run() {
        match &mut setup {
            Ok(setup) => {
                for subject in &setup.subjects {
                    measure(
                        &mut setup.client,
                        setup.records,
                        subject,
                        &bench.next_topic(),
                        rounds,
                    );
                }
            }
            Err(error) => _ = rounds.measure("the servers", || Err(anyhow!("{error:#}"))),
        }
    }
}

fn start(bench: &mut Bench) -> Result<Setup> {
    let certificate = Certificate::generate()?;
    let headwater = Headwater::start(with_kafka_listener(BrokerOptions {
        settings: certificate.broker_settings(),
        ..BrokerOptions::default()
    }));
    let kafka = Kafka::start_with_tls(bench.tools(), 1, true, &certificate)?;
    let (port, kafka_tls_port) = (headwater.kafka_port(0, true)?, kafka.kafka_port(0, true)?);
    let subject = |name, server: &dyn System, port, uses_tls: bool, warm_up_runs| Subject {
        name,
        pids: server.pids(),
        port,
        ca_file: uses_tls.then(|| certificate.ca_file()),
        warm_up_runs,
    };
    // The servers alternate, so that deleting a topic is not counted for the next subject.
    let jvm_runs = bench.effort.jvm_warm_up_runs;
    let subjects = [
        subject("Headwater", &headwater, port, false, 0),
        subject("Kafka", &kafka, kafka.port(), false, jvm_runs),
        subject("Headwater, TLS", &headwater, port, true, 1),
        subject("Kafka, TLS", &kafka, kafka_tls_port, true, jvm_runs),
    ];
    let mut client = JavaClient::on_load_cpu(bench.tools());
    let records = Records {
        count: bench.scaled_count(BULK.records.count),
        ..BULK.records
    };
    for subject in &subjects {
        for run in 1..=subject.warm_up_runs {
            log_progress(format_args!("warming {}, run {run}", subject.name));
            let topic = bench.next_topic();
            for command in ["create", "bulk", "verify", "delete"] {
                subject.run(&mut client, records, command, &topic)?;
            }
        }
    }
    Ok(Setup {
        subjects,
        client,
        records,
        _servers: (headwater, kafka, certificate),
    })
}

fn measure(
    client: &mut JavaClient,
    records: Records,
    subject: &Subject,
    topic: &str,
    rounds: &mut Rounds,
) {
    rounds.measure(&format!("{}, produce", subject.name), || {
        subject.run(client, records, "create", topic)?;
        Ok((
            subject.run(client, records, "bulk", topic)?,
            "every record is acknowledged",
        ))
    });
    rounds.measure(&format!("{}, consume", subject.name), || {
        let sample = subject.run(client, records, "verify", topic)?;
        subject.run(client, records, "delete", topic)?;
        Ok((sample, "count, offsets, CRC of each batch"))
    });
}

impl Subject {
    /// Runs a command of `Load.java`, and returns the server's CPU time during it.
    fn run(
        &self,
        client: &mut JavaClient,
        records: Records,
        command: &str,
        topic: &str,
    ) -> Result<Sample> {
        let Records { count, bytes } = records;
        let arguments = format!(
            "topic {topic} partitions {} records {count} record-bytes {bytes} batch-bytes {} linger-ms {}",
            BULK.partitions, BULK.batch_bytes, BULK.linger_ms
        );
        let before = usage(&self.pids)?;
        client.run(command, self.port, self.ca_file.as_deref(), &arguments)?;
        let cpu_seconds = usage(&self.pids)?.cpu_seconds - before.cpu_seconds;
        let gib = records.total_bytes() as f64 / f64::from(1 << 30);
        Ok(Sample::from([(
            Metric::CpuSecondsPerGib,
            cpu_seconds / gib,
        )]))
    }
}
