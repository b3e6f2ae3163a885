//! Runs the simulator on a range of seeds and reports the failures.
#![expect(clippy::print_stdout, reason = "a program for a terminal")]

mod allocator;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};
use std::ops::{ControlFlow, Range};
use std::process::ExitCode;
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use clap::{Parser, Subcommand, ValueEnum as _, value_parser};
use headwater_core::limits::TOPIC_PARTITIONS_MAX;
use headwater_log::planted::Bug;
use headwater_sim::cluster::{Counts, Profile, bugs, run};
use headwater_sim::{scale, seeds};

#[global_allocator]
static ALLOCATOR: allocator::CachingAllocator = allocator::CachingAllocator;

/// Running at least this many seeds over all profiles implies `--coverage`.
const SEEDS_WITH_FULL_COVERAGE: u64 = 2_000;
/// New seeds are drawn below this number. They are then short enough to read, and two runs
/// practically never overlap.
const NEW_SEEDS_END: u64 = 1_000_000_000_000;

/// Maximum number of seeds that [`Args::order`] sorts. It bounds the memory for the sorted list.
const ORDERED_SEEDS_MAX: usize = 100_000;
const PROGRESS_INTERVAL_SEEDS: u64 = 250;

/// Simulates whole clusters under seeded fault injection.
#[derive(Parser)]
#[command(name = "headwater-sim", args_conflicts_with_subcommands = true)]
struct Args {
    #[command(subcommand)]
    mode: Option<Mode>,
    /// Each seed runs with one of these profiles [default: all, or the one that suits the bug].
    #[arg(long, value_delimiter = ',')]
    profile: Vec<Profile>,
    /// Number of seeds to run, or to try for each bug.
    #[arg(long, default_value_t = 1_000)]
    seeds: u64,
    /// The first seed [default: a random one].
    #[arg(long)]
    first: Option<u64>,
    /// Run only this seed.
    #[arg(long, conflicts_with_all = ["seeds", "first"])]
    seed: Option<u64>,
    /// Start no seed after this many minutes.
    #[arg(long)]
    minutes: Option<u64>,
    /// Fail if some fault, command or case of a check never occurred.
    #[arg(long, conflicts_with = "bug")]
    coverage: bool,
    /// Print the event trace.
    #[arg(long)]
    trace: bool,
    /// Plant each of these bugs, or "all", and search for a seed that finds it.
    #[arg(long, value_delimiter = ',')]
    bug: Vec<String>,
    /// Print the bugs that can be planted, each with the check that finds it.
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
    /// Returns the range of seeds to run. It starts at a random seed, unless the arguments name the
    /// seeds.
    fn range(&self) -> Range<u64> {
        let draw = || RandomState::new().hash_one(0) % NEW_SEEDS_END;
        let first = self.seed.or(self.first).unwrap_or_else(draw);
        first..first.saturating_add(self.seed.map_or(self.seeds, |_| 1))
    }

    fn profile(&self, seed: u64) -> Profile {
        if self.profile.is_empty() {
            Profile::for_seed(Profile::value_variants(), seed)
        } else {
            Profile::for_seed(&self.profile, seed)
        }
    }

    /// Returns a function that maps each position in `range` to the seed to run. Seeds with
    /// disasters come first, and then the profiles with the most features, because those fail most
    /// often. With `--minutes`, the run may end early, so the seeds keep their order and the
    /// profiles stay mixed.
    fn order(&self, range: Range<u64>) -> impl Fn(u64) -> u64 + use<> {
        let count = self.minutes.map_or(ORDERED_SEEDS_MAX, |_| 0);
        let mut seeds: Vec<u64> = range.clone().take(count).collect();
        seeds.sort_by_key(|seed| {
            let profile = self.profile(*seed);
            Reverse((profile == Profile::Disasters, profile))
        });
        move |turn| *seeds.get((turn - range.start) as usize).unwrap_or(&turn)
    }

    fn bugs(&self) -> anyhow::Result<Vec<Bug>> {
        let mut chosen = Vec::new();
        for name in &self.bug {
            if name == "all" {
                chosen.extend(bugs::SIMULATED.iter().map(|(bug, ..)| *bug));
            } else {
                let bug = bugs::all().find(|bug| bugs::name(*bug) == *name);
                chosen.push(
                    bug.with_context(|| format!("no bug is called {name}; see --list-bugs"))?,
                );
            }
        }
        Ok(chosen)
    }

    fn check_time(&self, started: Instant) -> ControlFlow<()> {
        match self.minutes {
            Some(minutes) if started.elapsed().as_secs() / 60 >= minutes => ControlFlow::Break(()),
            _ => ControlFlow::Continue(()),
        }
    }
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
        list_bugs();
        return Ok(ExitCode::SUCCESS);
    }
    let has_passed = if args.bug.is_empty() {
        run_seeds(&args)
    } else {
        find_bugs(&args, args.bugs()?)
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

fn replay_command(profile: Profile, seed: u64) -> String {
    format!("cargo run -p headwater-sim --release -- --profile {profile} --seed {seed} --trace")
}

/// Prints the failures and the coverage. Returns whether all seeds have passed.
fn run_seeds(args: &Args) -> bool {
    let started = Instant::now();
    let range = args.range();
    println!(
        "running --first {} --seeds {}",
        range.start,
        range.end - range.start
    );
    let mut counts = Counts::default();
    let mut failed = Vec::new();
    let mut seed_count = 0_u64;
    let mut profiles: BTreeMap<Profile, (u64, Duration)> = BTreeMap::new();
    let seed_at = args.order(range.clone());
    let run = |turn| {
        let seed = seed_at(turn);
        (
            Instant::now(),
            run(args.profile(seed), seed, None, args.trace),
        )
    };
    seeds::each(range, args.threads, run, |turn, (seed_started, outcome)| {
        let seed = seed_at(turn);
        print!("{}", outcome.trace.text());
        counts.add(&outcome.counts);
        let profile = args.profile(seed);
        let (count, duration) = profiles.entry(profile).or_default();
        *count += 1;
        *duration += seed_started.elapsed();
        if let Some(failure) = outcome.failure {
            println!("--profile {profile} --seed {seed} fails {failure}");
            failed.push(replay_command(profile, seed));
        }
        seed_count += 1;
        if seed_count.is_multiple_of(PROGRESS_INTERVAL_SEEDS) {
            let elapsed = started.elapsed();
            let failed_count = failed.len();
            println!("{seed_count} seeds after {elapsed:.0?}, {failed_count} failed");
        }
        args.check_time(started)
    });
    println!(
        "{counts}{seed_count:>12}  seeds in {:.1?}",
        started.elapsed()
    );
    for (profile, (count, duration)) in profiles {
        println!("{count:>12}    {profile} in {duration:.1?}");
    }
    if !failed.is_empty() {
        println!("{} seeds failed:\n{}", failed.len(), failed.join("\n"));
        return false;
    }
    println!("no invariant was violated");
    let is_large = args.profile.is_empty() && seed_count >= SEEDS_WITH_FULL_COVERAGE;
    if args.coverage || is_large {
        let missing = counts.missing().join(", ");
        if !missing.is_empty() {
            println!("these faults, commands and cases never occurred: {missing}");
            return false;
        }
        println!("every fault and command has occurred");
    }
    true
}

fn list_bugs() {
    for (bug, profile, _) in bugs::SIMULATED {
        println!("{:36}--profile {profile}", bugs::name(*bug));
    }
    for (path, tested) in bugs::TESTED {
        for bug in *tested {
            println!("{:36}{path}", bugs::name(*bug));
        }
    }
}

/// Returns whether all bugs were found.
fn find_bugs(args: &Args, chosen: Vec<Bug>) -> bool {
    // A violation is a panic, and here it is the expected result.
    std::panic::set_hook(Box::new(|_| {}));
    let count = chosen.len();
    let missed = chosen.into_iter().filter(|bug| !find_bug(args, *bug));
    let missed: Vec<String> = missed.map(bugs::name).collect();
    println!("{} of {count} bugs were found", count - missed.len());
    if !missed.is_empty() {
        println!("not found: {}", missed.join(","));
    }
    missed.is_empty()
}

/// Searches for a seed that finds the bug. It first tries the seed listed in `bugs::SIMULATED`,
/// unless the arguments name seeds or profiles.
fn find_bug(args: &Args, bug: Bug) -> bool {
    let listed = bugs::SIMULATED.iter().find(|(listed, ..)| *listed == bug);
    let Some(&(_, profile, hint)) = listed.filter(|_| args.profile.is_empty()) else {
        return search(args, bug, None, args.range());
    };
    let tries_hint = args.seed.or(args.first).is_none();
    (tries_hint && search(args, bug, Some(profile), hint..hint + 1))
        || search(args, bug, Some(profile), args.range())
}

/// Stops at the first seed that fails with the bug and passes without it. Returns whether there is one.
fn search(args: &Args, bug: Bug, profile: Option<Profile>, range: Range<u64>) -> bool {
    let name = bugs::name(bug);
    let started = Instant::now();
    let mut is_found = false;
    let run = |seed| {
        let profile = profile.unwrap_or_else(|| args.profile(seed));
        let outcome = run(profile, seed, Some(bug), args.trace);
        let unplanted = outcome
            .failure
            .as_ref()
            .and_then(|_| run(profile, seed, None, false).failure);
        (profile, outcome, unplanted)
    };
    let first = range.start;
    let mut count = 0_u64;
    seeds::each(
        range,
        args.threads,
        run,
        |seed, (profile, outcome, unplanted)| {
            print!("{}", outcome.trace.text());
            count += 1;
            if let Some(failure) = unplanted {
                println!("--profile {profile} --seed {seed} fails without a bug {failure}");
            } else if let Some(failure) = outcome.failure {
                println!("--bug {name} --profile {profile} --seed {seed} fails {failure}");
                is_found = true;
                return ControlFlow::Break(());
            }
            args.check_time(started)
        },
    );
    if !is_found {
        println!("--bug {name} --first {first} --seeds {count} finds nothing");
    }
    is_found
}
