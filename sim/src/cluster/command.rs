//! Runs seeds from the command line.
#![expect(clippy::print_stdout, reason = "a program for a terminal")]

use std::ops::{ControlFlow, Range};
use std::process::ExitCode;
use std::time::Instant;

use headwater_log::planted::Bug;

use super::{Counts, run};
use crate::seeds;

/// From this many seeds on, every fault and every command must occur.
const SEEDS_WITH_FULL_COVERAGE: u64 = 200;
/// Several failures are collected, because they may have different causes.
const FAILURES_MAX: usize = 40;

/// Runs seeds, optionally with a planted bug. Prints the failures and the coverage.
pub fn run_seeds(
    range: Range<u64>,
    threads: Option<usize>,
    bug: Option<Bug>,
    trace: bool,
) -> ExitCode {
    let (started, mut seed_count, mut failures) = (Instant::now(), 0, 0);
    let mut counts = Counts::default();
    let failures_max = if bug.is_some() { 1 } else { FAILURES_MAX };
    seeds::each(
        range,
        threads,
        |seed| run(seed, bug, trace),
        |seed, outcome| {
            print!("{}", outcome.trace.text());
            counts.add(&outcome.counts);
            seed_count += 1;
            if let Some(failure) = outcome.failure {
                println!("seed {seed} fails {failure}");
                failures += 1;
            }
            if failures < failures_max {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        },
    );
    let seconds = started.elapsed().as_secs_f64();
    println!("{counts}{seed_count:>12}  seeds in {seconds:.1} s");
    if failures > 0 {
        println!("{failures} seeds failed; repeat one with --seed SEED --trace");
        return ExitCode::FAILURE;
    }
    let missing = counts.missing();
    if seed_count >= SEEDS_WITH_FULL_COVERAGE && !missing.is_empty() {
        println!(
            "these faults and commands never occurred: {}",
            missing.join(", ")
        );
        return ExitCode::FAILURE;
    }
    println!("no invariant was violated");
    ExitCode::SUCCESS
}
