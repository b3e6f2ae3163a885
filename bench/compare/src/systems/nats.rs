//! NATS JetStream, driven by `nats bench`, and by a custom load generator where that does not
//! suffice.

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use headwater_e2e::{Process, free_port};

use super::{BulkLoad, DurabilityClass, LoadReport, PacedLoad, Records, System, parse_report};
use crate::process::{on_load_cpu, on_server_cpu, output, serve, terminate};
use crate::tools::Tools;

/// Maximum number of messages that `nats bench` has in flight.
const IN_FLIGHT: &str = "500";

/// One NATS server. The durability class applies to the whole server and cannot be set per stream.
pub(crate) struct Nats {
    process: Process,
    class: DurabilityClass,
    port: u16,
    directory: tempfile::TempDir,
    server: PathBuf,
    load: PathBuf,
    /// Whether to create a stream instead of a subject for each partition.
    pub(crate) streams_for_partitions: bool,
}

impl Nats {
    pub(crate) fn start(class: DurabilityClass) -> Result<Nats> {
        Tools::nats_command()?;
        Nats::start_with(class, "")
    }

    /// Starts servers that do not sync their writes. If there are several, they form a cluster.
    pub(crate) fn start_servers(count: usize) -> Result<Vec<Nats>> {
        let addresses: Vec<_> = (0..count)
            .map(|_| format!("127.0.0.1:{}", free_port()))
            .collect();
        let routes: Vec<_> = addresses.iter().map(|it| format!("nats://{it}")).collect();
        let start = |(index, address)| {
            let cluster = format!(
                "server_name: n{index}\ncluster {{ name: compare, listen: {address:?}, routes: {routes:?} }}\n"
            );
            Nats::start_with(
                DurabilityClass::Unsynced,
                if count > 1 { &cluster } else { "" },
            )
        };
        addresses.iter().enumerate().map(start).collect()
    }

    fn start_with(class: DurabilityClass, settings: &str) -> Result<Nats> {
        let tools = Tools::nats()?;
        let directory = tempfile::tempdir()?;
        let port = free_port();
        let sync_interval = match class {
            // The default.
            DurabilityClass::Unsynced | DurabilityClass::Replicated => "2m",
            DurabilityClass::Fsynced => "always",
        };
        let store = directory.path().join("data");
        fs::write(
            directory.path().join("nats.conf"),
            format!(
                "listen: \"127.0.0.1:{port}\"\n\
                 jetstream {{ store_dir: \"{}\", sync_interval: \"{sync_interval}\" }}\n{settings}",
                store.display()
            ),
        )?;
        let mut command = server(&tools.server, directory.path());
        let process = serve(&mut command, &directory.path().join("log"), port)?;
        Ok(Nats {
            process,
            class,
            port,
            directory,
            server: tools.server,
            load: tools.load,
            streams_for_partitions: false,
        })
    }

    pub(crate) fn port(&self) -> u16 {
        self.port
    }

    fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    fn bench(
        &self,
        topic: &str,
        subcommand: &str,
        records: Records,
        extra_args: &[&str],
    ) -> Result<LoadReport> {
        let mut nats = on_load_cpu(Tools::nats_command()?);
        nats.args(["--server", &format!("nats://{}", self.address())])
            .args(["bench", "js"])
            .args(subcommand.split(' '))
            .args(["--stream", topic, "--no-progress"])
            .args(["--msgs", &records.count.to_string()])
            .args(["--size", &records.bytes.to_string()])
            .args(extra_args);
        parse_bench_report(&output(&mut nats)?, records.count)
    }

    pub(crate) fn load(
        &self,
        command: &str,
        topic: &str,
        arguments: &[(&str, u64)],
    ) -> Result<String> {
        let mut load = on_load_cpu(&self.load);
        load.arg(command)
            .args(["-server", &self.address(), "-stream", topic]);
        for (name, value) in arguments {
            load.arg(format!("-{name}={value}"));
        }
        output(&mut load)
    }
}

fn server(program: &std::path::Path, directory: &std::path::Path) -> Command {
    let mut command = on_server_cpu(program);
    command.arg("--config").arg(directory.join("nats.conf"));
    command
}

impl System for Nats {
    fn pids(&self) -> Vec<u32> {
        vec![self.process.pid()]
    }

    /// A stream is one log, so partitions map to its subjects.
    fn create(&mut self, topic: &str, partitions: u32, class: DurabilityClass) -> Result<()> {
        ensure!(class == self.class, "this server has another class");
        let streams = if self.streams_for_partitions {
            partitions
        } else {
            1
        };
        self.load("create", topic, &[("streams", streams.into())])
            .map(drop)
    }

    fn bulk(&mut self, topic: &str, bulk: &BulkLoad) -> Result<LoadReport> {
        let max_subjects = bulk.partitions.to_string();
        let mut extra_args = vec!["--batch", IN_FLIGHT];
        if 1 < bulk.partitions {
            extra_args.extend(["--multisubject", "--multisubjectmax", &max_subjects]);
        }
        self.bench(
            topic,
            &format!("pub async {topic}"),
            bulk.records,
            &extra_args,
        )
    }

    fn drain(&mut self, topic: &str, records: Records) -> Result<LoadReport> {
        self.bench(topic, "ordered", records, &[])
    }

    fn one_at_a_time(&mut self, topic: &str, records: Records) -> Result<LoadReport> {
        self.bench(topic, &format!("pub sync {topic}"), records, &[])
    }

    fn paced(&mut self, topic: &str, paced: &PacedLoad) -> Result<LoadReport> {
        parse_report(&self.load("paced", topic, &paced.arguments())?)
    }

    fn verify_and_delete(&mut self, topic: &str, records: Records) -> Result<&'static str> {
        self.load("verify", topic, &records.verify_arguments())?;
        Ok("count, sequence numbers, sizes")
    }

    fn restart(&mut self, _: &str, kill: bool) -> Result<Duration> {
        terminate(&mut self.process, kill)?;
        let started = Instant::now();
        let mut command = server(&self.server, self.directory.path());
        self.process = serve(&mut command, &self.directory.path().join("log"), self.port)?;
        Ok(started.elapsed())
    }
}

/// Parses the last line of `nats bench`: `NATS JetStream asynchronous publisher stats: 35,884
/// msgs/sec ~ 35 MiB/sec ~ min: 4,365.12us ~ avg: 13,924.96us ~ max: 36,133.76us ~ P50: 13,426.66us
/// ~ P90: 19,765.77us ~ P99: 29,707.41us ~ P99.9: 36,133.76us`. Consumers report no latencies.
fn parse_bench_report(printed: &str, records: u64) -> Result<LoadReport> {
    let (_, stats) = printed
        .lines()
        .rev()
        .find_map(|line| line.split_once(" stats: "))
        .with_context(|| format!("no statistics in {printed}"))?;
    let number = |text: &str| text.replace(',', "").parse::<f64>();
    let mut parts = stats.trim().split(" ~ ");
    let rate = parts
        .next()
        .and_then(|part| part.strip_suffix(" msgs/sec"))
        .with_context(|| format!("no rate in {stats}"))?;
    let mut load_report = LoadReport {
        records,
        seconds: records as f64 / number(rate)?,
        ..LoadReport::default()
    };
    for part in parts {
        let Some((name, value)) = part.split_once(": ") else {
            continue;
        };
        let us = value.strip_suffix("us").map(number).transpose()?;
        match name {
            "P50" => load_report.p50_us = us,
            "P99" => load_report.p99_us = us,
            "P99.9" => load_report.p999_us = us,
            _ => {}
        }
    }
    Ok(load_report)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nats_bench_output_is_parsed() {
        let printed = "\
22:22:37 Using stream: s1
22:22:37 [1] Starting JetStream asynchronous publisher, publishing 200,000 messages

NATS JetStream asynchronous publisher stats: 35,884 msgs/sec ~ 35 MiB/sec ~ min: 4,365.12us ~ avg: 13,924.96us ~ max: 36,133.76us ~ P50: 13,426.66us ~ P90: 19,765.77us ~ P99: 29,707.41us ~ P99.9: 36,133.76us

";
        let load_report = parse_bench_report(printed, 200_000).unwrap();
        assert!((load_report.seconds - 200_000.0 / 35_884.0).abs() < 1e-9);
        assert_eq!(load_report.p50_us, Some(13_426.66));
        assert_eq!(load_report.p99_us, Some(29_707.41));
        assert_eq!(load_report.p999_us, Some(36_133.76));

        let reader =
            "NATS JetStream ordered ephemeral consumer stats: 58,810 msgs/sec ~ 57 MiB/sec\n";
        let load_report = parse_bench_report(reader, 58_810).unwrap();
        assert_eq!((load_report.seconds, load_report.p50_us), (1.0, None));
        assert!(parse_bench_report("nothing", 1).is_err());
    }
}
