//! Reads and updates `proofs.json`, the committed file that records each unit's latest pass.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{ErrorKind, Write as _};
use std::path::Path;

use anyhow::{Context as _, Result};
use serde::{Deserialize, Serialize};

use super::unit::{SECONDS_MAX, Unit};
use crate::inputs::RESULTS_FILE;

/// The record of each unit. The file is sorted by unit and has one line per field, so that git can
/// merge changes to different units.
#[derive(Default, Deserialize, Serialize)]
pub(super) struct Results(BTreeMap<String, Record>);

#[derive(Clone, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Record {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) pass: Option<Run>,
    /// The seeds that have passed so far, while they are still too few for the unit to pass.
    #[serde(skip_serializing_if = "Option::is_none")]
    partial: Option<Run>,
    /// The latest failure. Only a pass with the same inputs and seeds clears it.
    #[serde(skip_serializing_if = "Option::is_none")]
    failure: Option<Run>,
}

/// One run of a unit, or the sum of several runs with different seeds.
#[derive(Clone, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Run {
    pub(super) inputs: String,
    /// The commit that was tested. It ends with `-dirty` if the working tree had uncommitted
    /// changes.
    pub(super) commit: String,
    pub(super) date: String,
    /// The duration of the run, without the build.
    pub(super) seconds: u64,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) seeds: Vec<Seeds>,
    /// The commit of an earlier failure, if the unit had failed with the same inputs before this
    /// pass.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) failed_before: Option<String>,
    /// The commit of a later failure, if the unit has failed with the same inputs since this pass.
    /// The pass then does not count.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) failed_after: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub(super) struct Seeds {
    pub(super) first: u64,
    pub(super) count: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    Current,
    Partial,
    Outdated,
    Failed,
    Never,
}

impl Results {
    pub(super) fn read(root: &Path) -> Result<Results> {
        match fs::read_to_string(root.join(RESULTS_FILE)) {
            Ok(text) => {
                serde_json::from_str(&text).with_context(|| format!("{RESULTS_FILE} is invalid"))
            }
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Results::default()),
            Err(error) => Err(error).with_context(|| format!("cannot read {RESULTS_FILE}")),
        }
    }

    pub(super) fn of(&self, unit: &Unit) -> Record {
        self.0.get(&unit.name).cloned().unwrap_or_default()
    }

    /// Changes one unit's record, and replaces the file atomically. Several runs may do so at once.
    pub(super) fn update(root: &Path, unit: &Unit, change: impl FnOnce(&mut Record)) -> Result<()> {
        // Lock the directory and not the file, because the rename replaces the file.
        let directory = File::open(root)?;
        directory.lock()?;
        let mut results = Results::read(root)?;
        change(results.0.entry(unit.name.clone()).or_default());
        let temporary = root.join(format!("{RESULTS_FILE}.new"));
        let mut file = File::create(&temporary)?;
        writeln!(file, "{}", serde_json::to_string_pretty(&results)?)?;
        file.sync_all()?;
        fs::rename(temporary, root.join(RESULTS_FILE))?;
        Ok(directory.sync_all()?)
    }
}

impl Record {
    pub(super) fn state(&self, unit: &Unit, inputs: &str) -> State {
        let required = unit.seed_goal().map_or(0, |goal| goal.count);
        let is_valid = |pass: &Run| pass.failed_after.is_none() && pass.seed_count() >= required;
        if with_inputs(&self.failure, inputs).is_some() {
            State::Failed
        } else if with_inputs(&self.pass, inputs).is_some_and(is_valid) {
            State::Current
        } else if with_inputs(&self.partial, inputs).is_some() {
            State::Partial
        } else if self.pass.is_some() || self.partial.is_some() || self.failure.is_some() {
            State::Outdated
        } else {
            State::Never
        }
    }

    /// Returns the duration of the whole unit: that of its last pass, or else its estimate.
    pub(super) fn expected_seconds(&self, unit: &Unit) -> u64 {
        match (&self.pass, unit.seed_goal()) {
            (Some(pass), Some(goal)) => pass.seconds * goal.count / pass.seed_count().max(1),
            (Some(pass), None) => pass.seconds,
            (None, _) => unit.minutes * 60,
        }
    }

    pub(super) fn partial_seed_count(&self, inputs: &str) -> u64 {
        with_inputs(&self.partial, inputs).map_or(0, Run::seed_count)
    }

    pub(super) fn failed_seeds(&self, inputs: &str) -> Option<Seeds> {
        with_inputs(&self.failure, inputs)?.seeds.first().copied()
    }

    pub(super) fn add_pass(&mut self, unit: &Unit, mut run: Run) {
        let is_repeated =
            |failure: &mut Run| failure.inputs == run.inputs && failure.seeds == run.seeds;
        let repeated = self.failure.take_if(is_repeated);
        let earlier = match self.state(unit, &run.inputs) {
            State::Current => self.pass.clone(),
            State::Partial => self.partial.clone(),
            _ => None,
        };
        if let Some(earlier) = earlier {
            run.failed_before = earlier.failed_before;
            if unit.seed_goal().is_some() {
                run.seconds += earlier.seconds;
                run.seeds.splice(..0, earlier.seeds);
            }
        }
        if let Some(failure) = repeated {
            run.failed_before = Some(failure.commit);
        }
        if run.seed_count() < unit.seed_goal().map_or(0, |goal| goal.count) {
            self.partial = Some(run);
        } else {
            self.partial = None;
            self.pass = Some(run);
        }
    }

    pub(super) fn add_failure(&mut self, run: Run) {
        if let Some(pass) = self.pass.as_mut().filter(|it| it.inputs == run.inputs) {
            pass.failed_after = Some(run.commit.clone());
        }
        self.partial = None;
        self.failure = Some(run);
    }

    /// Returns the remarks that `--status` prints for this unit.
    pub(super) fn details(&self, unit: &Unit, state: State) -> Vec<String> {
        let mut details = Vec::new();
        let is_superseded = |failure: &&Run| {
            let has_later_pass = self
                .pass
                .as_ref()
                .is_some_and(|pass| pass.date >= failure.date);
            has_later_pass && state != State::Failed
        };
        if let Some(failure) = self.failure.as_ref().filter(|it| !is_superseded(it)) {
            details.push(format!("failed at {}", failure.summary()));
        }
        if let Some(partial) = self.partial.as_ref().filter(|_| state == State::Partial) {
            details.push(format!("so far at {}", partial.summary()));
        }
        if let Some(pass) = &self.pass {
            details.push(format!("last passed at {}", pass.summary()));
            if pass.failed_before.is_some() || pass.failed_after.is_some() {
                details.push("those inputs have also failed".to_owned());
            }
            if self.expected_seconds(unit) > SECONDS_MAX {
                details.push(format!("OVER {} MINUTES", SECONDS_MAX / 60));
            }
        }
        details
    }
}

fn with_inputs<'a>(run: &'a Option<Run>, inputs: &str) -> Option<&'a Run> {
    run.as_ref().filter(|run| run.inputs == inputs)
}

impl Run {
    fn seed_count(&self) -> u64 {
        self.seeds.iter().map(|seeds| seeds.count).sum()
    }

    fn summary(&self) -> String {
        match self.seed_count() {
            0 => format!("{} on {}", self.commit, self.date),
            count => format!("{} on {}, {count} seeds", self.commit, self.date),
        }
    }
}

impl State {
    pub(super) fn name(self) -> &'static str {
        match self {
            State::Current => "current",
            State::Partial => "partial",
            State::Outdated => "outdated",
            State::Failed => "FAILED",
            State::Never => "never ran",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(inputs: &str, seconds: u64) -> Run {
        Run {
            inputs: inputs.to_owned(),
            seconds,
            ..Run::default()
        }
    }

    #[test]
    fn a_pass_never_counts_again_after_a_failure_with_its_inputs() {
        let unit = Unit::new("unit", 1);
        let mut record = Record::default();
        record.add_pass(&unit, run("a", 1));
        record.add_failure(run("b", 1));
        assert_eq!(record.state(&unit, "a"), State::Current);
        record.add_failure(run("a", 1));
        assert_eq!(record.state(&unit, "a"), State::Failed);
        record.add_failure(run("b", 1));
        assert_eq!(record.state(&unit, "a"), State::Outdated);
    }

    #[test]
    fn a_failure_stays_until_its_own_seeds_pass_with_its_inputs() {
        let unit = Unit::new("unit", 1);
        let seeded = |inputs, first| Run {
            seeds: vec![Seeds { first, count: 10 }],
            ..run(inputs, 1)
        };
        let mut record = Record::default();
        record.add_failure(seeded("a", 100));
        for other in [seeded("a", 200), seeded("b", 100)] {
            record.add_pass(&unit, other);
            assert_eq!(record.state(&unit, "a"), State::Failed);
        }
        record.add_pass(&unit, seeded("a", 100));
        assert_eq!(record.state(&unit, "a"), State::Current);
    }

    #[test]
    fn a_pass_replaces_the_estimate_and_a_long_one_is_reported() {
        let unit = Unit::new("unit", 5);
        let mut record = Record::default();
        assert_eq!(record.expected_seconds(&unit), 300);
        for (seconds, is_long) in [(SECONDS_MAX, false), (SECONDS_MAX + 1, true)] {
            record.add_pass(&unit, run("a", seconds));
            assert_eq!(record.expected_seconds(&unit), seconds);
            let details = record.details(&unit, State::Current);
            assert_eq!(details.contains(&"OVER 20 MINUTES".to_owned()), is_long);
        }
    }

    #[test]
    fn concurrent_runs_keep_each_others_results() {
        let root = tempfile::tempdir().unwrap();
        let root = root.path();
        let units = ["a", "b", "c", "d"].map(|name| Unit::new(name, 1));
        std::thread::scope(|scope| {
            for unit in &units {
                let pass = move |record: &mut Record| record.add_pass(unit, run("x", 1));
                scope.spawn(move || Results::update(root, unit, pass).unwrap());
            }
        });
        assert_eq!(Results::read(root).unwrap().0.len(), units.len());
    }

    #[test]
    fn the_committed_results_name_only_units() {
        let units = crate::prove::catalog::units();
        for name in Results::read(crate::repository()).unwrap().0.keys() {
            assert!(units.iter().any(|unit| unit.name == *name), "{name}");
        }
    }
}
