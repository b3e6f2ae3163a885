//! Runs the units that have not passed with their current inputs, and records each result at once.

use std::hash::{BuildHasher as _, RandomState};
use std::path::Path;
use std::time::{Instant, SystemTime};

use anyhow::{Result, ensure};

use super::changed::is_committed;
use super::process_group::ProcessGroup;
use super::results::{Record, Results, Run, Seeds, State};
use super::unit::{SECONDS_MAX, SeedGoal, Unit};
use super::{Prove, execution};
use crate::inputs::{Checkout, git};

/// New seeds are drawn below this number. They are then short enough to read, and two runs
/// practically never overlap.
const NEW_SEEDS_END: u64 = 1_000_000_000_000;

pub(super) struct Runner<'a> {
    root: &'a Path,
    arguments: &'a Prove,
    started: Instant,
    /// The number of seeds that `--seeds` still allows.
    seeds_left: u64,
}

enum Outcome {
    Current,
    Passed {
        seconds: u64,
    },
    /// This run's seeds have passed, but the unit needs more seeds before it counts as passed.
    Advanced {
        seed_count: u64,
    },
    /// The unit was not run, because it would exceed the limit that a flag sets. The string is the
    /// name of that flag.
    Deferred(&'static str),
    /// The unit lacks these prerequisites.
    Blocked(String),
    Failed(anyhow::Error),
}

impl<'a> Runner<'a> {
    pub(super) fn new(root: &'a Path, arguments: &'a Prove) -> Runner<'a> {
        Runner {
            root,
            arguments,
            started: Instant::now(),
            seeds_left: arguments.seeds.unwrap_or(u64::MAX),
        }
    }

    /// Runs the units, even after one has failed, and prints a table of the results.
    pub(super) fn run(mut self, units: &[Unit]) -> Result<()> {
        let mut table = format!("\n{:<34} RESULT\n", "UNIT");
        let mut current = 0;
        let mut left = 0;
        let mut failed = 0;
        for unit in units {
            let outcome = self.prove(unit).unwrap_or_else(Outcome::Failed);
            match outcome {
                Outcome::Current | Outcome::Passed { .. } => current += 1,
                Outcome::Advanced { .. } | Outcome::Deferred(_) => left += 1,
                Outcome::Blocked(_) | Outcome::Failed(_) => failed += 1,
            }
            let description = outcome.description();
            eprintln!("=== {}: {description}", unit.name);
            table += &format!("{:<34} {description}\n", unit.name);
        }
        println!(
            "{table}{current} current, {left} left for a later run, {failed} failed or blocked"
        );
        ensure!(failed == 0, "a unit failed or lacks a prerequisite");
        Ok(())
    }

    fn prove(&mut self, unit: &Unit) -> Result<Outcome> {
        // Earlier units may have taken hours, so the files and the results are read again.
        let checkout = Checkout::read(self.root)?;
        let inputs = checkout.hash(&unit.inputs())?;
        let record = Results::read(self.root)?.of(unit);
        let state = record.state(unit, &inputs);
        if state == State::Current && !self.arguments.force {
            return Ok(Outcome::Current);
        }
        let defer = |flag: &'static str| {
            ensure!(
                state != State::Failed,
                "its last run failed, and another exceeds {flag}"
            );
            Ok(Outcome::Deferred(flag))
        };
        let missing = unit.needs.iter().filter(|need| !need.is_met());
        let missing: Vec<_> = missing.map(|need| need.description()).collect();
        if !missing.is_empty() {
            return Ok(Outcome::Blocked(missing.join(", ")));
        }
        let mut expected_seconds = record.expected_seconds(unit);
        let mut seeds = None;
        if let Some(goal) = unit.seed_goal() {
            let Some(chosen) = self.choose_seeds(goal, &record, &inputs) else {
                return defer("--seeds");
            };
            expected_seconds = (expected_seconds * chosen.count).div_ceil(goal.count);
            seeds = Some(chosen);
        }
        let end = self.started.elapsed().as_secs() + expected_seconds;
        if self
            .arguments
            .minutes
            .is_some_and(|it| end > u64::from(it) * 60)
        {
            return defer("--minutes");
        }
        self.seeds_left -= seeds.map_or(0, |seeds| seeds.count);
        self.run_and_record(unit, &checkout, inputs, seeds)
    }

    /// Chooses the seeds for a unit's next run. Returns `None` if `--seeds` allows too few.
    fn choose_seeds(&self, goal: SeedGoal, record: &Record, inputs: &str) -> Option<Seeds> {
        // If some seeds have failed, run the same seeds again. Most seeds pass, so a run with new
        // seeds would probably pass and hide the failure.
        let seeds = record.failed_seeds(inputs).unwrap_or_else(|| {
            let missing = goal.count.saturating_sub(record.partial_seed_count(inputs));
            let limit = if goal.is_divisible {
                self.seeds_left
            } else {
                u64::MAX
            };
            Seeds {
                first: RandomState::new().hash_one(0) % NEW_SEEDS_END,
                count: missing.min(limit),
            }
        });
        (1..=self.seeds_left)
            .contains(&seeds.count)
            .then_some(seeds)
    }

    fn run_and_record(
        &self,
        unit: &Unit,
        checkout: &Checkout,
        inputs: String,
        seeds: Option<Seeds>,
    ) -> Result<Outcome> {
        eprintln!("=== {}", unit.name);
        let mut run = Run {
            inputs,
            commit: commit(self.root)?,
            date: humantime::format_rfc3339_seconds(SystemTime::now()).to_string(),
            seeds: Vec::from_iter(seeds),
            ..Run::default()
        };
        // A failed download or build says nothing about whether the unit's checks pass. So return
        // the error without changing the recorded results.
        let mut commands = execution::prepare(self.root, checkout, unit, seeds)?;
        self.ensure_unchanged(unit, &run.inputs)?;
        let group = ProcessGroup::start()?;
        let started = Instant::now();
        let result = commands.iter_mut().try_for_each(|it| group.execute(it));
        run.seconds = started.elapsed().as_secs();
        self.ensure_unchanged(unit, &run.inputs)?;
        if let Err(error) = result {
            Results::update(self.root, unit, |record| record.add_failure(run))?;
            return Err(error);
        }
        Results::update(self.root, unit, |record| record.add_pass(unit, run.clone()))?;
        let record = Results::read(self.root)?.of(unit);
        ensure!(
            record.state(unit, &run.inputs) != State::Failed,
            "another run has failed with other seeds"
        );
        Ok(match record.partial_seed_count(&run.inputs) {
            0 => Outcome::Passed {
                seconds: run.seconds,
            },
            seed_count => Outcome::Advanced { seed_count },
        })
    }

    fn ensure_unchanged(&self, unit: &Unit, inputs: &str) -> Result<()> {
        let now = Checkout::read(self.root)?.hash(&unit.inputs())?;
        ensure!(
            now == inputs,
            "its inputs changed meanwhile, so nothing is recorded"
        );
        Ok(())
    }
}

fn commit(root: &Path) -> Result<String> {
    let commit = git(root, &["rev-parse", "--short=8", "HEAD"])?;
    let suffix = if is_committed(root)? { "" } else { "-dirty" };
    Ok(format!("{}{suffix}", commit.trim_end()))
}

impl Outcome {
    fn description(&self) -> String {
        match self {
            Outcome::Current => "current".to_owned(),
            Outcome::Passed { seconds } if *seconds > SECONDS_MAX => {
                format!(
                    "passed in {seconds} s, OVER {} MINUTES: split it",
                    SECONDS_MAX / 60
                )
            }
            Outcome::Passed { seconds } => format!("passed in {seconds} s"),
            Outcome::Advanced { seed_count } => format!("partial: {seed_count} seeds so far"),
            Outcome::Deferred(flag) => format!("deferred: it exceeds {flag}"),
            Outcome::Blocked(needs) => format!("BLOCKED: it needs {needs}"),
            Outcome::Failed(error) => format!("FAILED: {error:#}"),
        }
    }
}
