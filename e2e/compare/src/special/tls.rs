//! The server CPU that TLS costs Headwater and Kafka, under the same Java client.

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::PathBuf;
use std::process::{ChildStdin, ChildStdout, Command, Stdio};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use headwater_e2e::{BrokerOptions, Process, Program, free_port};
use tempfile::TempDir;

use crate::bench::Bench;
use crate::metrics::{Metric, Sample};
use crate::process::{on_load_cpu, output, usage};
use crate::progress::log_progress;
use crate::rounds::{Rounds, catch_panic};
use crate::scenario::{Scenario, Target, Workload};
use crate::systems::{Headwater, Kafka, Records, System};
use crate::work::BULK;

pub(crate) const TLS: Scenario = Scenario {
    id: "S13",
    title: "TLS, with Kafka's Java client",
    description: "Kafka's Java client produces S1's 1 GiB and then consumes it, in plain text and \
         over TLS, on dedicated servers with the same P-256 certificate. There is no login.",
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

/// A JVM that runs all loads, and so stays warm.
struct JavaClient {
    input: ChildStdin,
    output: BufReader<ChildStdout>,
    records: Records,
    _process: Process,
}

struct Setup {
    subjects: [Subject; 4],
    client: JavaClient,
    _servers: (Headwater, Kafka, TempDir),
}

fn run(bench: &mut Bench, rounds: &mut Rounds) {
    let mut setup = catch_panic(|| start(bench));
    while rounds.start_next_run() {
        match &mut setup {
            Ok(setup) => {
                for subject in &setup.subjects {
                    measure(&mut setup.client, subject, &bench.next_topic(), rounds);
                }
            }
            Err(error) => _ = rounds.measure("the servers", || Err(anyhow!("{error:#}"))),
        }
    }
}

fn start(bench: &mut Bench) -> Result<Setup> {
    let directory = tempfile::tempdir()?;
    let path = |name: &str| directory.path().join(name);
    let mut generate = Command::new(Program::Cli.path());
    generate.args(["tls", "generate", "127.0.0.1", "--dir"]);
    output(generate.arg(directory.path()))?;
    let key_and_certificate = [fs::read(path("tls.key"))?, fs::read(path("tls.crt"))?];
    fs::write(path("tls.pem"), key_and_certificate.concat())?;

    let (port, kafka_tls_port) = (free_port(), free_port());
    let headwater = Headwater::start(BrokerOptions {
        settings: vec![
            format!("listen.kafka=127.0.0.1:{port}"),
            format!("tls.cert_file={}", path("tls.crt").display()),
            format!("tls.key_file={}", path("tls.key").display()),
        ],
        ..BrokerOptions::default()
    });
    let kafka = Kafka::start_with_tls(bench.tools(), kafka_tls_port, &path("tls.pem"))?;
    let subject = |name, server: &dyn System, port, uses_tls: bool, warm_up_runs| Subject {
        name,
        pids: server.pids(),
        port,
        ca_file: uses_tls.then(|| path("ca.crt")),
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
    let mut client = JavaClient::start(bench)?;
    for subject in &subjects {
        for run in 1..=subject.warm_up_runs {
            log_progress(format_args!("warming {}, run {run}", subject.name));
            let topic = bench.next_topic();
            for command in ["create", "bulk", "verify", "delete"] {
                client.run(subject, command, &topic)?;
            }
        }
    }
    Ok(Setup {
        subjects,
        client,
        _servers: (headwater, kafka, directory),
    })
}

fn measure(client: &mut JavaClient, subject: &Subject, topic: &str, rounds: &mut Rounds) {
    rounds.measure(&format!("{}, produce", subject.name), || {
        client.run(subject, "create", topic)?;
        Ok((
            client.run(subject, "bulk", topic)?,
            "every record is acknowledged",
        ))
    });
    rounds.measure(&format!("{}, consume", subject.name), || {
        let sample = client.run(subject, "verify", topic)?;
        client.run(subject, "delete", topic)?;
        Ok((sample, "count, offsets, CRC of each batch"))
    });
}

impl JavaClient {
    fn start(bench: &Bench) -> Result<JavaClient> {
        let mut java = on_load_cpu("java");
        java.args(["-Xmx1G", "-cp", &bench.tools().kafka_class_path, "Load"]);
        java.stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null());
        let mut process = Process::start(&mut java)?;
        Ok(JavaClient {
            input: process.take_stdin().context("no pipe to java")?,
            output: BufReader::new(process.take_stdout().context("no pipe from java")?),
            records: Records {
                count: bench.scaled_count(BULK.records.count),
                ..BULK.records
            },
            _process: process,
        })
    }

    /// Runs a command of `Load.java`, and returns the server's CPU time during it.
    fn run(&mut self, subject: &Subject, command: &str, topic: &str) -> Result<Sample> {
        let (port, Records { count, bytes }) = (subject.port, self.records);
        let mut line = format!(
            "{command} server 127.0.0.1:{port} topic {topic} partitions {} records {count} \
             record-bytes {bytes} batch-bytes {} linger-ms {}",
            BULK.partitions, BULK.batch_bytes, BULK.linger_ms
        )
        .replace(' ', "\t");
        if let Some(ca_file) = &subject.ca_file {
            line += &format!("\tca-file\t{}", ca_file.display());
        }
        let before = usage(&subject.pids)?;
        writeln!(self.input, "{line}")?;
        self.wait_until_done()?;
        let cpu_seconds = usage(&subject.pids)?.cpu_seconds - before.cpu_seconds;
        let gib = self.records.total_bytes() as f64 / f64::from(1 << 30);
        Ok(Sample::from([(
            Metric::CpuSecondsPerGib,
            cpu_seconds / gib,
        )]))
    }

    fn wait_until_done(&mut self) -> Result<()> {
        for line in (&mut self.output).lines() {
            let line = line?;
            ensure!(!line.starts_with("failed: "), "the client has {line}");
            if line == "done" {
                return Ok(());
            }
        }
        bail!("the client has exited")
    }
}
