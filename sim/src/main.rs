//! Runs the simulator on a range of seeds and reports the failures.
#![expect(clippy::print_stdout, reason = "a program for a terminal")]

use std::ops::ControlFlow;
use std::process::ExitCode;
use std::time::Instant;

use anyhow::Context as _;
use clap::Parser;
use headwater_sim::faults::{Fault, Faults};
use headwater_sim::{bugs, cluster, run, seeds};

/// Simulates a broker's tier under seeded fault injection.
#[derive(Parser)]
#[command(name = "headwater-sim")]
struct Args {
    /// Number of seeds to run.
    #[arg(long, default_value_t = 1_000)]
    seeds: u64,
    /// Run only this seed.
    #[arg(long)]
    seed: Option<u64>,
    /// The first seed.
    #[arg(long, default_value_t = 1)]
    first: u64,
    /// Print the event trace.
    #[arg(long)]
    trace: bool,
    /// Plant this bug.
    #[arg(long)]
    bug: Option<String>,
    /// Print the bugs that can be planted.
    #[arg(long)]
    list_bugs: bool,
    /// Simulate whole clusters.
    #[arg(long)]
    cluster: bool,
    /// Number of threads.
    #[arg(long)]
    threads: Option<usize>,
}

/// Every fault must occur within this many seeds.
const SEEDS_WITH_ALL_FAULTS: u64 = 1_000;

#[derive(Default)]
struct Totals {
    faults: Faults,
    steps: u64,
    virtual_ms: u64,
    failed: Vec<(u64, String)>,
}

fn main() -> anyhow::Result<ExitCode> {
    let args = Args::parse();
    let bugs = if args.cluster {
        cluster::bugs::BUGS
    } else {
        bugs::BUGS
    };
    if args.list_bugs {
        for (name, bug) in bugs {
            println!("{name:<24} {bug:?}");
        }
        return Ok(ExitCode::SUCCESS);
    }
    let bug = match &args.bug {
        Some(name) => {
            let known = bugs
                .iter()
                .find(|(known, _)| known == name)
                .with_context(|| format!("no bug is called {name}; see --list-bugs"));
            Some(known?.1)
        }
        None => None,
    };
    let (first, count) = args.seed.map_or((args.first, args.seeds), |seed| (seed, 1));
    let (range, threads) = (first..first + count, args.threads);
    if args.cluster {
        return Ok(cluster::command::run_seeds(range, threads, bug, args.trace));
    }
    let (begun, mut totals) = (Instant::now(), Totals::default());
    let run = |seed| run(seed, bug, args.trace);
    seeds::each(range, threads, run, |seed, outcome| {
        if args.trace {
            println!("{}", outcome.trace.text());
        }
        totals.faults.add(&outcome.faults);
        totals.steps += outcome.steps;
        totals.virtual_ms += outcome.virtual_ms;
        if let Some(failure) = outcome.failure {
            println!("seed {seed}: {failure}");
            totals.failed.push((seed, failure));
        }
        // Stop at the first failure for a planted bug. Otherwise collect several, which may have
        // different causes.
        let enough = if bug.is_some() { 1 } else { 10 };
        if totals.failed.len() >= enough {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    });
    Ok(report(&args, count, &totals, begun.elapsed().as_secs_f64()))
}

fn report(args: &Args, count: u64, totals: &Totals, seconds: f64) -> ExitCode {
    println!(
        "{count} seeds, {} events, {:.0} virtual hours in {seconds:.1} s: {:.0} seeds a second",
        totals.steps,
        totals.virtual_ms as f64 / 3_600_000.0,
        count as f64 / seconds,
    );
    println!("faults that struck:\n{}", totals.faults);
    let bug = args
        .bug
        .as_ref()
        .map_or(String::new(), |bug| format!(" --bug {bug}"));
    for (seed, failure) in &totals.failed {
        println!("{}", failure.lines().next().unwrap_or_default());
        println!("  again: cargo run -p headwater-sim --release -- --seed {seed} --trace{bug}");
    }
    let missing = missing(args, count, totals);
    for fault in &missing {
        println!("{fault:?} never struck: these seeds prove nothing of it");
    }
    if totals.failed.is_empty() && missing.is_empty() {
        println!("nothing was found that must not be");
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}

/// Returns the faults that should have been injected but were not. Empty for a run with failures, a
/// planted bug or too few seeds.
fn missing(args: &Args, count: u64, totals: &Totals) -> Vec<Fault> {
    let ran_through = args.bug.is_none() && totals.failed.is_empty();
    if ran_through && count >= SEEDS_WITH_ALL_FAULTS {
        totals.faults.missing()
    } else {
        Vec::new()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn missing_of(words: &[&str], totals: &Totals) -> Vec<Fault> {
        let args = Args::parse_from(words);
        missing(&args, args.seeds, totals)
    }

    #[test]
    fn a_thousand_seeds_without_a_fault_are_a_failure_and_fewer_are_not() {
        let mut totals = Totals::default();
        assert!(missing_of(&["sim"], &totals).contains(&Fault::DiskFull));
        assert_eq!(missing_of(&["sim", "--seeds", "999"], &totals), []);
        assert_eq!(missing_of(&["sim", "--bug", "skip-verify"], &totals), []);
        let args = Args::parse_from(["sim"]);
        assert_eq!(report(&args, 1_000, &totals, 1.0), ExitCode::FAILURE);
        totals.failed.push((7, "something else".to_owned()));
        assert_eq!(missing_of(&["sim"], &totals), []);
    }
}
