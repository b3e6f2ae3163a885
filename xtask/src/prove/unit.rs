//! A unit is the smallest part of a proof that can be run. It passes or fails as a whole, and its
//! result is recorded.

use super::need::Need;
use super::released::Release;
use super::suite::Tests;
use crate::inputs::{Inputs, Part};
use crate::programs::{PACKAGES, static_cargo};

/// The maximum duration of a unit, not counting its build.
pub(super) const SECONDS_MAX: u64 = 20 * 60;

/// A placeholder in a unit's commands for the directory with the optimised programs.
pub(super) const PROGRAMS: &str = "{programs}";

/// The set of packages that a build selects. Cargo resolves different features for each set, so
/// each variant compiles `headwater-core` separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Features {
    /// The features of the released container image.
    Shipped,
    /// The features that compile in the deliberate ("planted") bugs, and give the model checker
    /// access to private state.
    Planted,
    /// The unoptimised build of `cargo test --workspace`. It serves the packages that neither
    /// `Shipped` nor `Planted` selects, and the tests that need dynamically linked programs.
    Workspace,
}

/// A part of a proof, with the commands that build and check it. A command is split at spaces, and
/// its first word is `cargo`, `xtask` or a path.
#[derive(Clone, Default)]
pub(super) struct Unit {
    /// `PROOF` or `PROOF/PART`.
    pub(super) name: String,
    /// The estimated duration. Once the unit has passed, the measured one is used instead.
    pub(super) minutes: u64,
    pub(super) needs: Vec<Need>,
    /// Arguments for `.ci/install`.
    pub(super) tools: &'static str,
    /// Build commands. Their time does not count towards the unit's duration.
    pub(super) builds: Vec<String>,
    pub(super) release: Option<Release>,
    /// Environment variables for the checks, as `NAME=VALUE`.
    pub(super) variables: Vec<&'static str>,
    pub(super) checks: Vec<Check>,
    /// The packages of the programs that the commands run.
    pub(super) packages: Vec<(&'static str, Part)>,
    /// The files and directories that the commands read.
    pub(super) sources: Vec<&'static str>,
}

#[derive(Clone)]
pub(super) enum Check {
    Command(String),
    Tests(Tests),
    /// A command that runs the simulator. The runner appends the arguments `--first` and `--seeds`.
    Simulation(String, SeedGoal),
}

#[derive(Clone, Copy)]
pub(super) struct SeedGoal {
    pub(super) count: u64,
    /// Whether the seeds may be spread over several runs. False for a unit that checks coverage,
    /// because the simulator measures coverage only within one run.
    pub(super) is_divisible: bool,
}

impl Features {
    /// Returns the cargo command that builds these targets.
    pub(super) fn cargo(self, subcommand: &str, targets: &str) -> String {
        let (packages, feature) = match self {
            Features::Workspace => {
                return format!("cargo {subcommand} --locked --workspace {targets}");
            }
            Features::Shipped => (PACKAGES, "headwater-e2e/tools"),
            Features::Planted => (
                [
                    "headwater-core",
                    "headwater-log",
                    "headwater-model",
                    "headwater-sim",
                    "headwater-tier",
                ],
                "headwater-model/search",
            ),
        };
        let packages = packages.map(|it| format!("--package={it}")).join(" ");
        format!("cargo {subcommand} --release --locked {packages} --features={feature} {targets}")
    }
}

impl Unit {
    pub(super) fn new(name: &str, minutes: u64) -> Unit {
        Unit {
            name: name.to_owned(),
            minutes,
            ..Unit::default()
        }
    }

    pub(super) fn needs(mut self, needs: &[Need]) -> Unit {
        self.needs.extend(needs);
        self
    }

    pub(super) fn tools(mut self, tools: &'static str) -> Unit {
        self.tools = tools;
        self
    }

    pub(super) fn builds(mut self, command: &str) -> Unit {
        self.builds.push(command.to_owned());
        self
    }

    pub(super) fn starts_from(mut self, release: Release) -> Unit {
        self.release = Some(release);
        self
    }

    pub(super) fn sets(mut self, variable: &'static str) -> Unit {
        self.variables.push(variable);
        self
    }

    /// Makes the tests run at full length.
    pub(super) fn exhaustive(self) -> Unit {
        self.sets("HEADWATER_EXHAUSTIVE=1")
    }

    pub(super) fn runs(mut self, command: &str) -> Unit {
        self.checks.push(Check::Command(command.to_owned()));
        self
    }

    pub(super) fn tests(mut self, tests: Tests) -> Unit {
        self.checks.push(Check::Tests(tests));
        self
    }

    pub(super) fn uses(mut self, package: &'static str, part: Part) -> Unit {
        self.packages.push((package, part));
        self
    }

    pub(super) fn reads(mut self, sources: &[&'static str]) -> Unit {
        self.sources.extend(sources);
        self
    }

    pub(super) fn proof(&self) -> &str {
        self.name.split_once('/').map_or(&self.name, |it| it.0)
    }

    pub(super) fn is_named(&self, name: &str) -> bool {
        self.name == name || self.proof() == name
    }

    pub(super) fn seed_goal(&self) -> Option<SeedGoal> {
        self.checks.iter().find_map(|check| match check {
            Check::Simulation(_, goal) => Some(*goal),
            _ => None,
        })
    }

    /// Returns everything that can affect the unit's result. That excludes its name and its
    /// estimated duration.
    pub(super) fn inputs(&self) -> Inputs {
        let mut inputs = Inputs::default();
        let packages = self.packages.iter().cloned();
        inputs
            .packages
            .extend(packages.map(|(name, part)| (name.to_owned(), part)));
        inputs.sources.extend(self.sources.iter().map(Into::into));
        if !self.tools.is_empty() {
            inputs.sources.push(".ci/install".into());
            inputs.texts.push(self.tools.to_owned());
        }
        if let Some(release) = self.release {
            inputs.sources.push(".ci/released".into());
            inputs.texts.push(release.description());
        }
        for (name, value) in static_cargo().get_envs() {
            let variable = value.map(|value| format!("{}={}", name.display(), value.display()));
            inputs.texts.extend(variable);
        }
        inputs
            .texts
            .extend(self.variables.iter().map(ToString::to_string));
        let mut commands = self.builds.clone();
        for check in &self.checks {
            match check {
                Check::Command(command) => commands.push(command.clone()),
                Check::Simulation(command, goal) => {
                    commands.push(format!("{command} --seeds={}", goal.count));
                }
                Check::Tests(tests) => {
                    inputs
                        .packages
                        .push((tests.package.to_owned(), tests.part()));
                    commands.push(format!(
                        "{} -- {}",
                        tests.build(),
                        tests.arguments().join(" ")
                    ));
                    inputs.texts.push(tests.package.to_owned());
                }
            }
        }
        for command in commands {
            match command.split(' ').next().unwrap_or_default() {
                "cargo" => {}
                "xtask" => inputs.packages.push(("xtask".to_owned(), Part::Code)),
                program if program.starts_with(PROGRAMS) => {}
                script => inputs.sources.push(script.into()),
            }
            inputs.texts.push(command);
        }
        inputs
    }
}
