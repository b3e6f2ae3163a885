//! Runs the simulator on a range of seeds and reports the failures.
#![expect(clippy::print_stdout, reason = "a program for a terminal")]

use std::process::ExitCode;

use anyhow::Context as _;
use clap::Parser;
use headwater_sim::cluster::bugs::BUGS;
use headwater_sim::cluster::command::run_seeds;

/// Simulates whole clusters under seeded fault injection.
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
    /// Number of threads.
    #[arg(long)]
    threads: Option<usize>,
}

fn main() -> anyhow::Result<ExitCode> {
    let args = Args::parse();
    if args.list_bugs {
        for (name, bug) in BUGS {
            println!("{name:<24} {bug:?}");
        }
        return Ok(ExitCode::SUCCESS);
    }
    let bug = match &args.bug {
        Some(name) => {
            let known = BUGS
                .iter()
                .find(|(known, _)| known == name)
                .with_context(|| format!("no bug is called {name}; see --list-bugs"));
            Some(known?.1)
        }
        None => None,
    };
    let (first, count) = args.seed.map_or((args.first, args.seeds), |seed| (seed, 1));
    let (range, threads) = (first..first + count, args.threads);
    Ok(run_seeds(range, threads, bug, args.trace))
}
