//! Runs group simulations from the command line.
#![expect(clippy::print_stdout, reason = "a program for a terminal")]

use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};
use std::process::ExitCode;

use headwater_log::planted::Bug;

use super::run;
use crate::seeds;

/// Runs seeds, optionally with a planted bug, until one fails. Prints the failure or the fault
/// counts.
pub fn run_seeds(
    range: Range<u64>,
    threads: Option<usize>,
    bug: Option<Bug>,
    trace: bool,
) -> ExitCode {
    let (mut has_failed, mut faults) = (false, BTreeMap::<&str, u64>::new());
    let count = range.end - range.start;
    let run = |seed| run(seed, bug, trace);
    seeds::each(range, threads, run, |seed, outcome| {
        print!("{}", outcome.trace.text());
        for (fault, count) in outcome.faults {
            *faults.entry(fault).or_default() += count;
        }
        match outcome.failure {
            None => ControlFlow::Continue(()),
            Some(failure) => {
                println!("seed {seed}: {failure}");
                has_failed = true;
                ControlFlow::Break(())
            }
        }
    });
    if has_failed {
        return ExitCode::FAILURE;
    }
    println!("{count} seeds, nothing was found that must not be; faults that struck:");
    for (fault, count) in faults {
        println!("  {count:>10}  {fault}");
    }
    ExitCode::SUCCESS
}
