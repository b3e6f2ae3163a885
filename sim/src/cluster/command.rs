//! Runs cluster seeds from the command line.
#![expect(clippy::print_stdout, reason = "a program for a terminal")]

use std::ops::{ControlFlow, Range};
use std::process::ExitCode;
use std::time::Instant;

use headwater_log::planted::Bug;

use super::{Counts, run};
use crate::seeds;

/// From this many seeds on, four in five must have enough coverage and every fault must be
/// injected.
const SEEDS_THAT_PROVE: u64 = 100;

/// Runs seeds, optionally with a planted bug, until one fails. Prints the failure, the coverage and
/// the fault counts.
pub fn run_seeds(
    range: Range<u64>,
    threads: Option<usize>,
    bug: Option<Bug>,
    trace: bool,
) -> ExitCode {
    let (begun, count) = (Instant::now(), range.end - range.start);
    let (mut has_failed, mut proving, mut counts) = (false, 0, Counts::default());
    let run = |seed| run(seed, bug, trace);
    seeds::each(range, threads, run, |seed, outcome| {
        print!("{}", outcome.trace.text());
        counts.add(&outcome.counts);
        proving += u64::from(outcome.counts.are_enough());
        match outcome.failure {
            None => ControlFlow::Continue(()),
            Some(failure) => {
                println!("seed {seed}: {failure}");
                has_failed = true;
                ControlFlow::Break(())
            }
        }
    });
    let seconds = begun.elapsed().as_secs_f64();
    println!("{counts}{proving} of {count} seeds count, in {seconds:.1} s");
    if has_failed {
        return ExitCode::FAILURE;
    }
    let missing = counts.missing_faults();
    if count >= SEEDS_THAT_PROVE && (5 * proving < 4 * count || !missing.is_empty()) {
        println!("too few seeds count, or faults never struck: {missing:?}");
        return ExitCode::FAILURE;
    }
    println!("nothing was found that must not be");
    ExitCode::SUCCESS
}
