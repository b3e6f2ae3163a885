//! Benchmarks Headwater against Kafka, NATS and the floors (minimal baselines) on the same machine
//! in the same run, and writes `docs/reference/benchmarks.md`. Started by `cargo xtask compare`.
#![allow(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "a command-line tool prints to the terminal"
)]

mod bench;
mod certificate;
mod clusters;
mod document;
mod interrupt;
mod java_client;
mod librdkafka;
mod metrics;
mod plot;
mod process;
mod progress;
mod rounds;
mod scenario;
mod scenarios;
mod slow_link;
mod slow_store;
mod special;
mod systems;
mod tools;
mod work;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use clap::Parser;

use bench::{Bench, Effort};
use clusters::Clusters;
use document::Results;
use progress::{format_duration, log_progress};
use scenario::Scenario;
use tools::Tools;

/// Benchmarks Headwater, Apache Kafka and NATS JetStream in interleaved runs.
#[derive(Parser)]
struct Arguments {
    /// Scenarios to measure, each by its name or by the start of its name, such as failover,bulk
    /// [default: those of `benchmarks.md`]
    #[arg(long, value_delimiter = ',')]
    only: Vec<String>,
    /// Measure all scenarios
    #[arg(long, conflicts_with = "only")]
    all: bool,
    /// Number of interleaved runs per subject
    #[arg(long, default_value_t = 3)]
    runs: usize,
    /// Number of warm-up runs for Kafka
    #[arg(long, default_value_t = 4)]
    warm_up_runs: usize,
    /// Do one short run of each scenario as a smoke test; the results are meaningless
    #[arg(long)]
    quick: bool,
    /// Directory in which `benchmarks.md` and `benchmarks/` are written [default: docs/reference,
    /// or a temporary one with --quick]
    #[arg(long, value_parser = |path: &str| headwater_settings::expand_home(path))]
    output: Option<PathBuf>,
    /// Path of a release build of headwater-floor
    #[arg(long, required_unless_present = "no_floors", value_parser = |path: &str| headwater_settings::expand_home(path))]
    floors: Option<PathBuf>,
    /// Skip the floors
    #[arg(long)]
    no_floors: bool,
    /// Directory with the programs of the previous release
    #[arg(long, required_unless_present = "no_released", value_parser = |path: &str| headwater_settings::expand_home(path))]
    released: Option<PathBuf>,
    /// Skip the previous release
    #[arg(long)]
    no_released: bool,
    /// Skip Kafka and NATS where a scenario also has the previous release. Use it with --output, to
    /// check for regressions
    #[arg(long, requires = "output")]
    no_peers: bool,
}

fn main() -> Result<()> {
    let arguments = Arguments::parse();
    for name in &arguments.only {
        ensure!(
            scenarios::all().any(|it| it.is_named(name)),
            "there is no scenario {name}"
        );
    }
    let is_named = |it: &&Scenario| arguments.only.iter().any(|name| it.is_named(name));
    let selected: Vec<&Scenario> = if arguments.all {
        scenarios::all().collect()
    } else if arguments.only.is_empty() {
        scenarios::DECIDING.iter().collect()
    } else {
        scenarios::all().filter(is_named).collect()
    };
    ensure!(0 < arguments.runs, "--runs must be at least 1");
    let effort = if arguments.quick {
        Effort {
            runs: 1,
            jvm_warm_up_runs: 1,
            divisor: 32,
        }
    } else {
        Effort {
            runs: arguments.runs,
            jvm_warm_up_runs: arguments.warm_up_runs,
            divisor: 1,
        }
    };

    let scratch = tempfile::tempdir()?;
    let output = arguments.output.unwrap_or_else(|| {
        if arguments.quick {
            scratch.path().to_owned()
        } else {
            PathBuf::from("docs/reference")
        }
    });
    let mut results = Results::read(&output)?;
    announce(&selected, effort, &results);
    let floors = arguments.floors.filter(|_| !arguments.no_floors);
    let released = arguments.released.filter(|_| !arguments.no_released);
    let previous_broker = released.map(|directory| directory.join("headwater-broker"));
    for program in floors.iter().chain(&previous_broker) {
        ensure!(program.is_file(), "{} does not exist", program.display());
    }
    let mut bench = Bench::new(
        effort,
        floors,
        Tools::fetch(previous_broker)?,
        !arguments.no_peers,
    );
    let mut clusters = Clusters::new(&bench);
    let mut failures = Vec::new();
    for &scenario in &selected {
        let started = Instant::now();
        let rows = scenario.run(&mut bench, &mut clusters);
        interrupt::check()?;
        // Write after each scenario, so that an interrupted benchmark keeps its results.
        results.add(
            scenario,
            scenario.runs(effort.runs),
            started.elapsed(),
            rows,
        );
        results.write(&output)?;
        println!("{}", results.section(scenario));
        failures.extend(results.failures(scenario));
    }
    println!("{}", results.targets_table(&selected));
    log_progress("done");
    ensure!(
        failures.is_empty(),
        "the results were written, but these measurements failed:\n{}",
        failures.join("\n")
    );
    Ok(())
}

/// Prints the scenarios to run, and their durations as estimated from the previous results.
fn announce(selected: &[&Scenario], effort: Effort, results: &Results) {
    let mut total = Duration::ZERO;
    let mut is_total_known = true;
    for scenario in selected {
        let runs = scenario.runs(effort.runs);
        let expected = results.estimated_duration(scenario, runs);
        is_total_known &= expected.is_some();
        total += expected.unwrap_or_default();
        let expected = expected.map_or_else(
            || "not measured before".to_owned(),
            |time| format!("about {}", format_duration(time.as_secs())),
        );
        let title = scenario.title;
        log_progress(format_args!(
            "{:25} {title}, {runs} x: {expected}",
            scenario.id
        ));
    }
    if is_total_known {
        log_progress(format_args!(
            "about {} in total",
            format_duration(total.as_secs())
        ));
    }
}
