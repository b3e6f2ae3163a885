//! Runs scenarios on servers that are started and warmed up once. A subject is one system in one
//! durability class. The runs of the subjects are interleaved (A B A B), so that drift in the
//! machine's speed affects all alike.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use serde_json::Value;

use crate::metrics::{Metric, Sample};
use crate::process::{SERVER_CPU, Usage, on_load_cpu, output, usage};
use crate::progress::log_progress;
use crate::rounds::{Outcome, Rounds, catch_panic};
use crate::systems::{
    BulkLoad, DurabilityClass, LoadReport, PacedLoad, Records, System, SystemKind,
};
use crate::tools::Tools;
use crate::work::{BULK, Floor, Work};

/// Returns the factor by which a system's record count is reduced. A full run would take minutes on
/// NATS, which has no batches and syncs each message separately. Results stay comparable, because
/// the cost per record does not depend on the count.
fn load_divisor(kind: SystemKind, class: DurabilityClass, work: Work) -> u64 {
    match (kind, class, work) {
        (_, _, Work::Paced(_)) => 1,
        (SystemKind::Nats, DurabilityClass::Fsynced, _) => 20,
        (SystemKind::Nats, DurabilityClass::Unsynced, Work::Bulk(_) | Work::Drain(_)) => 8,
        _ => 1,
    }
}

/// Time for servers to become idle before their memory is measured.
const SETTLE_TIME: Duration = Duration::from_secs(3);

/// Number of consecutive measurements of a floor (a minimal baseline program). The best one is
/// reported.
const FLOOR_ATTEMPTS: usize = 3;

/// Warms the code that a JVM runs per request, which large batches call too rarely.
const SMALL_BATCHES: BulkLoad = BulkLoad {
    records: Records {
        count: 500_000,
        ..BULK.records
    },
    batch_bytes: 16 << 10,
    ..BULK
};

/// Settings that determine how long a benchmark takes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Effort {
    /// Number of runs per subject.
    pub(crate) runs: usize,
    /// Number of warm-up runs for the JVM.
    pub(crate) jvm_warm_up_runs: usize,
    /// All counts and durations are divided by this.
    pub(crate) divisor: u64,
}

/// The servers of all systems, and the settings of the benchmark.
pub(crate) struct Bench {
    pub(crate) effort: Effort,
    /// Path of `headwater-floor`, unless the floors are skipped.
    floor_program: Option<PathBuf>,
    /// Whether Kafka and NATS are measured.
    has_peers: bool,
    servers: Vec<Server>,
    tools: Tools,
    topic_count: u64,
}

/// A server that is reused for the whole benchmark, unless it fails.
struct Server {
    kind: SystemKind,
    /// The durability classes that this server supports.
    classes: &'static [DurabilityClass],
    /// `None` after a failure, until the server is needed again.
    system: Option<Box<dyn System>>,
    is_warm: bool,
    /// Resident memory just after the start.
    idle_mib: Option<f64>,
}

impl Server {
    fn new(kind: SystemKind, classes: &'static [DurabilityClass]) -> Server {
        Server {
            kind,
            classes,
            system: None,
            is_warm: false,
            idle_mib: None,
        }
    }

    /// Returns the system, starting it if necessary.
    fn ensure_started(&mut self, tools: &Tools) -> Result<&mut dyn System> {
        let system = match self.system.take() {
            Some(system) => system,
            None => {
                self.is_warm = false;
                let system = self.kind.start(tools, self.classes[0])?;
                std::thread::sleep(SETTLE_TIME);
                self.idle_mib = Some(usage(&system.pids())?.resident_mib);
                system
            }
        };
        Ok(&mut **self.system.insert(system))
    }
}

impl Bench {
    pub(crate) fn new(
        effort: Effort,
        floors: Option<PathBuf>,
        tools: Tools,
        has_peers: bool,
    ) -> Bench {
        Bench {
            effort,
            floor_program: floors,
            has_peers,
            servers: vec![
                Server::new(
                    SystemKind::Previous,
                    &[DurabilityClass::Unsynced, DurabilityClass::Fsynced],
                ),
                Server::new(
                    SystemKind::Headwater,
                    &[DurabilityClass::Unsynced, DurabilityClass::Fsynced],
                ),
                Server::new(
                    SystemKind::Kafka,
                    &[DurabilityClass::Unsynced, DurabilityClass::Fsynced],
                ),
                Server::new(SystemKind::Nats, &[DurabilityClass::Unsynced]),
                Server::new(SystemKind::Nats, &[DurabilityClass::Fsynced]),
                Server::new(SystemKind::Headwater, &[DurabilityClass::Replicated]),
                Server::new(SystemKind::Kafka, &[DurabilityClass::Replicated]),
            ],
            topic_count: 0,
            tools,
        }
    }

    /// Returns false for a system that is skipped.
    pub(crate) fn has(&self, kind: SystemKind) -> bool {
        match kind {
            SystemKind::Headwater => true,
            SystemKind::Previous => self.tools.previous_broker.is_some(),
            SystemKind::Kafka | SystemKind::Nats => self.has_peers,
        }
    }

    /// Stops all servers. Each starts again when it is needed.
    pub(crate) fn stop_servers(&mut self) {
        for server in &mut self.servers {
            server.system = None;
        }
    }

    /// Returns a running, warmed-up system. A JVM needs gigabytes of traffic to JIT-compile its hot
    /// paths, the others need one run, and a server that syncs each message needs none.
    pub(crate) fn ensure_warmed_up(
        &mut self,
        kind: SystemKind,
        class: DurabilityClass,
    ) -> Result<&mut dyn System> {
        let runs = match (kind, class) {
            (SystemKind::Nats, DurabilityClass::Fsynced) => 0,
            (SystemKind::Kafka, _) => self.effort.jvm_warm_up_runs,
            _ => 1,
        };
        self.ensure_started(kind, class)?;
        if !std::mem::replace(&mut self.server(kind, class).is_warm, true) {
            for run in 1..=runs {
                let load = if run % 2 == 0 { SMALL_BATCHES } else { BULK };
                let work = self.scaled_for(kind, class, Work::Drain(load));
                log_progress(format_args!("warming {kind:?}, run {run} of {runs}"));
                let topic = self.next_topic();
                let warm_up = match class {
                    DurabilityClass::Replicated => class,
                    _ => DurabilityClass::Unsynced,
                };
                measure(self.ensure_started(kind, class)?, &topic, warm_up, work)?;
            }
        }
        self.ensure_started(kind, class)
    }

    /// Returns the system, starting it if necessary.
    pub(crate) fn ensure_started(
        &mut self,
        kind: SystemKind,
        class: DurabilityClass,
    ) -> Result<&mut dyn System> {
        server(&mut self.servers, kind, class).ensure_started(&self.tools)
    }

    fn server(&mut self, kind: SystemKind, class: DurabilityClass) -> &mut Server {
        server(&mut self.servers, kind, class)
    }

    pub(crate) fn next_topic(&mut self) -> String {
        self.topic_count += 1;
        format!("compare-{}", self.topic_count)
    }

    /// Measures one load on every system in `classes`, and on the floors.
    pub(crate) fn run_load(
        &mut self,
        work: Work,
        classes: &[DurabilityClass],
        floors: &[Floor],
        rounds: &mut Rounds,
    ) {
        let subjects: Vec<(SystemKind, DurabilityClass)> = classes
            .iter()
            .flat_map(|class| class.systems().iter().map(|kind| (*kind, *class)))
            .filter(|(kind, _)| self.has(*kind))
            .collect();
        for (kind, class) in &subjects {
            let warm_up = || match kind {
                // The broker's and the client's JVM also compile the paths of this load.
                SystemKind::Kafka => self.measure(*kind, *class, work).map(drop),
                _ => self.ensure_warmed_up(*kind, *class).map(drop),
            };
            if let Err(error) = catch_panic(warm_up) {
                log_progress(format_args!("{kind:?} failed to warm up: {error:#}"));
                self.server(*kind, *class).system = None;
            }
        }
        let floors = match self.floor_program {
            Some(_) => floors,
            None => &[],
        };
        while rounds.start_next_run() {
            for (kind, class) in &subjects {
                let (kind, class) = (*kind, *class);
                self.measure_or_reset(rounds, kind, class, |bench| {
                    bench.measure(kind, class, work)
                });
            }
            for floor in floors {
                rounds.measure(floor.name, || {
                    Ok((
                        self.measure_floor(floor)?,
                        "by its server: CRC of each batch",
                    ))
                });
            }
        }
    }

    /// Measures a subject by calling `work`. If that fails, the subject's server is stopped and
    /// later restarted, because its state is unknown.
    pub(crate) fn measure_or_reset(
        &mut self,
        rounds: &mut Rounds,
        kind: SystemKind,
        class: DurabilityClass,
        work: impl FnOnce(&mut Bench) -> Outcome,
    ) {
        if self.has(kind) && !rounds.measure(kind.subject(class), || work(self)) {
            self.server(kind, class).system = None;
        }
    }

    /// Measures one run on a new topic.
    pub(crate) fn measure(
        &mut self,
        kind: SystemKind,
        class: DurabilityClass,
        work: Work,
    ) -> Outcome {
        let topic = self.next_topic();
        let work = self.scaled_for(kind, class, work);
        measure(self.ensure_warmed_up(kind, class)?, &topic, class, work)
    }

    /// Returns the best of several consecutive runs. A floor represents the machine's best case,
    /// and the first run may pay for page faults on the VM host.
    fn measure_floor(&self, floor: &Floor) -> Result<Sample> {
        let tries: Vec<Sample> = (0..FLOOR_ATTEMPTS)
            .map(|_| self.measure_floor_once(floor))
            .collect::<Result<_>>()?;
        let rate = |sample: &Sample| sample[&Metric::RecordsPerSecond];
        tries
            .into_iter()
            .max_by(|a, b| rate(a).total_cmp(&rate(b)))
            .context("no floor was measured")
    }

    fn measure_floor_once(&self, floor: &Floor) -> Result<Sample> {
        let program = self
            .floor_program
            .as_ref()
            .context("the floors are disabled")?;
        let mut command = on_load_cpu(program);
        command
            .args(["--server-cpus", SERVER_CPU])
            .args(floor.arguments);
        let report: Value = serde_json::from_str(&output(&mut command)?)?;
        let number = |name: &str| report[name].as_f64();
        let required = |name: &str| number(name).with_context(|| format!("no {name} in a report"));
        let mut sample = Sample::from([
            (Metric::RecordsPerSecond, required("records_per_second")?),
            (Metric::MibPerSecond, required("mib_per_second")?),
            (
                Metric::CpuUsPerRecord,
                required("server_cpu_seconds")? * 1e6 / required("records")?,
            ),
            (
                Metric::ResidentMib,
                required("server_resident_bytes")? / f64::from(1 << 20),
            ),
        ]);
        let latencies = [(Metric::P50Us, "p50_us"), (Metric::P99Us, "p99_us")];
        sample.extend(
            latencies
                .into_iter()
                .filter_map(|(metric, name)| Some((metric, number(name)?))),
        );
        Ok(sample)
    }

    pub(crate) fn scaled(&self, work: Work) -> Work {
        scale_down(work, self.effort.divisor)
    }

    fn scaled_for(&self, kind: SystemKind, class: DurabilityClass, work: Work) -> Work {
        scale_down(self.scaled(work), load_divisor(kind, class, work))
    }

    /// Scales a count by the effort's divisor.
    pub(crate) fn scaled_count(&self, count: u64) -> u64 {
        (count / self.effort.divisor).max(1)
    }

    pub(crate) fn divisor(&self) -> u64 {
        self.effort.divisor
    }

    pub(crate) fn floor_program(&self) -> Option<&Path> {
        self.floor_program.as_deref()
    }

    pub(crate) fn tools(&self) -> &Tools {
        &self.tools
    }

    /// Returns a server's resident memory before any load.
    pub(crate) fn idle_mib(&mut self, kind: SystemKind) -> Result<f64> {
        let server = self.server(kind, DurabilityClass::Unsynced);
        server.idle_mib.context("it did not start")
    }
}

/// Returns a system's server for a class.
fn server(servers: &mut [Server], kind: SystemKind, class: DurabilityClass) -> &mut Server {
    let is_match = |server: &&mut Server| server.kind == kind && server.classes.contains(&class);
    servers
        .iter_mut()
        .find(is_match)
        .expect("every system has a server for each class")
}

/// Measures one run. Also returns a description of what was verified.
fn measure(system: &mut dyn System, topic: &str, class: DurabilityClass, work: Work) -> Outcome {
    system.create(topic, work.partitions(), class)?;
    if let Work::Drain(bulk) = work {
        system.bulk(topic, &bulk)?;
    }
    let before = usage(&system.pids())?;
    let report = match work {
        Work::Bulk(bulk) => system.bulk(topic, &bulk)?,
        Work::Drain(bulk) => system.drain(topic, bulk.records)?,
        Work::OneAtATime(records) => system.one_at_a_time(topic, records)?,
        Work::Paced(paced) => system.paced(topic, &paced)?,
    };
    let after = usage(&system.pids())?;
    let verified = system.verify_and_delete(topic, work.stored())?;
    Ok((sample(work, &report, before, after), verified))
}

/// Scales the work down by `divisor`.
fn scale_down(work: Work, divisor: u64) -> Work {
    let records = |records: Records| Records {
        count: (records.count / divisor).max(1),
        ..records
    };
    let bulk = |bulk: BulkLoad| BulkLoad {
        records: records(bulk.records),
        ..bulk
    };
    match work {
        Work::Bulk(work) => Work::Bulk(bulk(work)),
        Work::Drain(work) => Work::Drain(bulk(work)),
        Work::OneAtATime(work) => Work::OneAtATime(records(work)),
        Work::Paced(paced) => {
            // Round the warm-up down to a whole number of milliseconds at this rate, as
            // `headwater perf` requires.
            let per_ms = paced.per_second / 1000;
            Work::Paced(PacedLoad {
                records: records(paced.records),
                warm_up: paced.warm_up / divisor / per_ms * per_ms,
                ..paced
            })
        }
    }
}

/// Computes the metrics of a run from the load generator's timings and the kernel's resource usage.
fn sample(work: Work, report: &LoadReport, before: Usage, after: Usage) -> Sample {
    let stored = work.stored();
    let cpu_seconds = after.cpu_seconds - before.cpu_seconds;
    let mib = |records: u64| (records * stored.bytes) as f64 / f64::from(1 << 20);
    let mut sample = Sample::from([
        (
            Metric::RecordsPerSecond,
            report.records as f64 / report.seconds,
        ),
        (Metric::MibPerSecond, mib(report.records) / report.seconds),
        (
            Metric::CpuUsPerRecord,
            cpu_seconds * 1e6 / stored.count as f64,
        ),
        (Metric::ResidentMib, after.resident_mib),
        (Metric::ProportionalMib, after.proportional_mib),
    ]);
    if 0 < work.readers() {
        let delivered = mib(stored.count * work.readers());
        sample.insert(Metric::CpuMsPerMibDelivered, cpu_seconds * 1e3 / delivered);
    }
    let latencies = [
        (Metric::P50Us, report.p50_us),
        (Metric::P99Us, report.p99_us),
        (Metric::P999Us, report.p999_us),
    ];
    sample.extend(
        latencies
            .into_iter()
            .filter_map(|(metric, value)| Some((metric, value?))),
    );
    sample
}
