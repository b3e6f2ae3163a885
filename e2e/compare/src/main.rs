//! Benchmarks Headwater against Kafka, NATS and the floors (minimal baselines) on the same machine
//! in the same run, and writes `docs/benchmarks.md`. Started by `cargo xtask compare`.
#![allow(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "a command-line tool prints to the terminal"
)]

mod bench;
mod document;
mod metrics;
mod plot;
mod process;
mod progress;
mod rounds;
mod scenario;
mod scenarios;
mod special;
mod systems;
mod tools;
mod work;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use clap::Parser;

use bench::{Bench, Effort};
use document::Results;
use progress::{format_duration, log_progress};
use scenario::{Scenario, Workload};

/// Benchmarks Headwater, Apache Kafka and NATS JetStream in interleaved runs.
#[derive(Parser)]
struct Arguments {
    /// Scenarios to measure: S1,S7; S6 is S6-1 and S6-1000 [default: all]
    #[arg(long, value_delimiter = ',')]
    only: Vec<String>,
    /// Number of interleaved runs per subject
    #[arg(long, default_value_t = 5)]
    runs: usize,
    /// Number of 2 GB warm-up runs for Kafka
    #[arg(long, default_value_t = 4)]
    warm_up_runs: usize,
    /// Do one short run of each scenario as a smoke test; the results are meaningless
    #[arg(long)]
    quick: bool,
    /// Directory in which `benchmarks.md` and `benchmarks/` are written [default: docs, or a
    /// temporary one with --quick]
    #[arg(long, value_parser = |path: &str| headwater_settings::expand_home(path))]
    output: Option<PathBuf>,
    /// Path of a release build of headwater-floor
    #[arg(long, required_unless_present = "no_floors", value_parser = |path: &str| headwater_settings::expand_home(path))]
    floors: Option<PathBuf>,
    /// Skip the floors
    #[arg(long)]
    no_floors: bool,
}

fn main() -> Result<()> {
    let arguments = Arguments::parse();
    let selected: Vec<&Scenario> = scenarios::ALL
        .iter()
        .filter(|scenario| {
            let named = |name: &String| scenario.is_named(name);
            arguments.only.is_empty() || arguments.only.iter().any(named)
        })
        .collect();
    ensure!(!selected.is_empty(), "no scenario matches --only");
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
            PathBuf::from("docs")
        }
    });
    let mut results = Results::read(&output)?;
    announce(&selected, effort, &results);
    let floors = arguments.floors.filter(|_| !arguments.no_floors);
    let mut bench = Bench::new(effort, floors)?;
    let is_dedicated = |it: &&Scenario| matches!(it.work, Workload::Dedicated(_));
    if !selected.iter().all(is_dedicated) {
        bench.start_servers()?;
    }
    let mut failures = Vec::new();
    for &scenario in &selected {
        let started = Instant::now();
        let rows = scenario.run(&mut bench);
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
            "{:12} {title}, {runs} x: {expected}",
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
