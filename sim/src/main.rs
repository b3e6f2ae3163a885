//! Runs the simulator on a range of seeds and reports the failures.
#![expect(clippy::print_stdout, reason = "a program for a terminal")]

use std::ops::{ControlFlow, Range};
use std::process::ExitCode;
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use anyhow::ensure;
use clap::{Parser, Subcommand, value_parser};
use headwater_core::limits::TOPIC_PARTITIONS_MAX;
use headwater_log::planted::Bug;
use headwater_sim::cluster::bugs::{BUGS, COMPACTION_BUGS, DISASTER_BUGS, TRANSACTION_BUGS};
use headwater_sim::cluster::{
    Counts, FIRST_COMPACTION_SEED, FIRST_DISASTER_SEED, FIRST_TRANSACTION_SEED, run,
};
use headwater_sim::{scale, seeds};

/// From this many seeds on, every fault and every command must occur. Seeds with disasters leave some out.
const SEEDS_WITH_FULL_COVERAGE: u64 = 500;
/// Several failures are collected, because they may have different causes.
const FAILURES_MAX: usize = 40;

/// Simulates whole clusters under seeded fault injection.
#[derive(Parser)]
#[command(name = "headwater-sim", args_conflicts_with_subcommands = true)]
struct Args {
    #[command(subcommand)]
    mode: Option<Mode>,
    /// Number of seeds to run.
    #[arg(long, default_value_t = 1_000)]
    seeds: u64,
    /// The first seed. Those from 1000001 on have compacted topics, from 2000001 on racks, from 3000001 on transactions, and from 4000001 on disasters [default: 1, or the first seed that can find the bug].
    #[arg(long)]
    first: Option<u64>,
    /// Run only this seed.
    #[arg(long, conflicts_with_all = ["seeds", "first"])]
    seed: Option<u64>,
    /// Start no seed after this many minutes.
    #[arg(long)]
    minutes: Option<u64>,
    /// Print the event trace.
    #[arg(long)]
    trace: bool,
    /// Plant each of these bugs, or "all", and search for a seed that finds it.
    #[arg(long, value_delimiter = ',')]
    bug: Vec<String>,
    /// Print the bugs that can be planted.
    #[arg(long)]
    list_bugs: bool,
    /// Number of threads [default: one per CPU].
    #[arg(long)]
    threads: Option<usize>,
}

#[derive(Subcommand)]
enum Mode {
    /// Measure the metadata work of one large cluster. Needs a release build and an idle core.
    Scale {
        #[arg(long, default_value_t = 100, value_parser = value_parser!(u32).range(3..))]
        brokers: u32,
        #[arg(long, default_value_t = 1_000)]
        topics: u32,
        /// Partitions per topic.
        #[arg(long, default_value_t = 100, value_parser = value_parser!(u32).range(1..=i64::from(TOPIC_PARTITIONS_MAX)))]
        partitions: u32,
    },
}

impl Args {
    fn range(&self, default_first: u64) -> Range<u64> {
        let first = self.first.unwrap_or(default_first);
        let (first, count) = self.seed.map_or((first, self.seeds), |seed| (seed, 1));
        first..first.saturating_add(count)
    }
}

/// Returns each bug with its name and the seed at which a search starts.
fn bugs() -> impl Iterator<Item = (&'static str, Bug, u64)> {
    let lists = [
        (BUGS, 1),
        (COMPACTION_BUGS, FIRST_COMPACTION_SEED),
        (TRANSACTION_BUGS, FIRST_TRANSACTION_SEED),
        (DISASTER_BUGS, FIRST_DISASTER_SEED),
    ]
    .into_iter();
    lists.flat_map(|(bugs, first)| bugs.iter().map(move |(name, bug)| (*name, *bug, first)))
}

fn main() -> anyhow::Result<ExitCode> {
    let args = Args::parse();
    if let Some(Mode::Scale {
        brokers,
        topics,
        partitions,
    }) = args.mode
    {
        run_scale(scale::Size {
            brokers,
            topics,
            partitions_per_topic: partitions,
        });
        return Ok(ExitCode::SUCCESS);
    }
    if args.list_bugs {
        bugs().for_each(|(name, ..)| println!("{name}"));
        return Ok(ExitCode::SUCCESS);
    }
    for name in &args.bug {
        let is_known = name == "all" || bugs().any(|(known, ..)| known == name);
        ensure!(is_known, "no bug is called {name}; see --list-bugs");
    }
    let has_passed = if args.bug.is_empty() {
        run_seeds(&args)
    } else {
        // A violation is a panic, and here it is the expected result.
        std::panic::set_hook(Box::new(|_| {}));
        let is_chosen = |name: &str| args.bug.iter().any(|it| it == name || it == "all");
        let chosen = bugs().filter(|(name, ..)| is_chosen(name));
        chosen
            .filter(|(name, bug, first)| !find_bug(&args, name, *bug, args.range(*first)))
            .count()
            == 0
    };
    Ok(ExitCode::from(u8::from(!has_passed)))
}

fn run_scale(size: scale::Size) {
    // The simulation never waits, so on an idle core the elapsed time is its CPU time.
    static STARTED: LazyLock<Instant> = LazyLock::new(Instant::now);
    println!("{size:?}\n{:26}{}", "", scale::Cost::HEADER);
    scale::run(
        size,
        || STARTED.elapsed(),
        |phase, cost| println!("{phase:26}{cost}"),
    );
}

/// Prints the failures and the coverage. Returns whether all seeds have passed.
fn run_seeds(args: &Args) -> bool {
    let (started, mut seed_count, mut failure_count) = (Instant::now(), 0, 0);
    let time_limit = args
        .minutes
        .map(|it| Duration::from_secs(it.saturating_mul(60)));
    let mut counts = Counts::default();
    let run = |seed| run(seed, None, args.trace);
    seeds::each(args.range(1), args.threads, run, |seed, outcome| {
        print!("{}", outcome.trace.text());
        counts.add(&outcome.counts);
        seed_count += 1;
        if let Some(failure) = outcome.failure {
            println!("seed {seed} fails {failure}");
            failure_count += 1;
        }
        if failure_count < FAILURES_MAX && time_limit.is_none_or(|it| started.elapsed() < it) {
            ControlFlow::Continue(())
        } else {
            ControlFlow::Break(())
        }
    });
    let seconds = started.elapsed().as_secs_f64();
    println!("{counts}{seed_count:>12}  seeds in {seconds:.1} s");
    let missing = counts.missing();
    if failure_count > 0 {
        println!("{failure_count} seeds failed; repeat one with --seed SEED --trace");
        false
    } else if seed_count >= SEEDS_WITH_FULL_COVERAGE
        && args.range(1).start < FIRST_DISASTER_SEED
        && !missing.is_empty()
    {
        println!(
            "these faults and commands never occurred: {}",
            missing.join(", ")
        );
        false
    } else {
        println!("no invariant was violated");
        true
    }
}

/// Prints the first seed that fails with the bug and passes without it. Returns whether there is one.
fn find_bug(args: &Args, name: &str, bug: Bug, range: Range<u64>) -> bool {
    let mut found = Vec::new();
    let run = |seed| {
        let outcome = run(seed, Some(bug), args.trace);
        let unplanted = outcome.failure.as_ref().map(|_| run(seed, None, false));
        (outcome, unplanted.and_then(|it| it.failure))
    };
    seeds::each(
        range.clone(),
        args.threads,
        run,
        |seed, (outcome, unplanted)| {
            print!("{}", outcome.trace.text());
            match unplanted {
                Some(failure) => println!("seed {seed} fails without the bug {failure}"),
                None => found.extend(outcome.failure.map(|failure| (seed, failure))),
            }
            if found.is_empty() {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        },
    );
    match found.iter().min() {
        Some((seed, failure)) => println!("{name}: seed {seed} fails {failure}"),
        None => println!("{name}: not found by the seeds {range:?}"),
    }
    !found.is_empty()
}
