//! Builds one unit, and turns its checks into commands.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, bail, ensure};
use cargo_metadata::Message;

use super::need::NODE_FAULT_VARIABLES;
use super::results::Seeds;
use super::suite::Tests;
use super::unit::{Check, PROGRAMS, Unit};
use crate::execute;
use crate::inputs::Checkout;
use crate::programs::{self, static_cargo};

/// The `HEADWATER_` environment variables that a unit inherits, because they locate prerequisites.
/// So do [`NODE_FAULT_VARIABLES`]. All others are removed. Such a variable could shorten a test or
/// replace a program, and the hash of the unit's inputs would not show that.
const INHERITED_VARIABLES: [&str; 7] = [
    "HEADWATER_COMMIT",
    "HEADWATER_E2E_API_START",
    "HEADWATER_E2E_API_STOP",
    "HEADWATER_E2E_LOAD",
    "HEADWATER_FLIGHTS",
    "HEADWATER_KAFKA_CLIENTS",
    "HEADWATER_VERSITYGW",
];

struct Execution<'a> {
    root: &'a Path,
    checkout: &'a Checkout,
    programs: PathBuf,
    /// The value of `PATH` for the unit's commands. It includes the tools that the unit has
    /// installed.
    path: OsString,
}

/// Installs and builds what the unit needs, and returns the commands that decide its result.
pub(super) fn prepare(
    root: &Path,
    checkout: &Checkout,
    unit: &Unit,
    seeds: Option<Seeds>,
) -> Result<Vec<Command>> {
    let mut programs = checkout.workspace.target_directory.clone();
    if cfg!(target_os = "linux") {
        programs.push(programs::target());
    }
    let mut execution = Execution {
        root,
        checkout,
        programs: programs.join("release").into(),
        path: std::env::var_os("PATH").unwrap_or_default(),
    };
    if !unit.tools.is_empty() {
        let mut install = execution.command(&format!(".ci/install {}", unit.tools));
        execution.path = output(&mut install)?.trim_end().into();
    }
    let mut commands = Vec::new();
    for check in &unit.checks {
        commands.push(match check {
            Check::Command(command) => execution.command(command),
            Check::Tests(tests) => execution.build_tests(tests)?,
            Check::Simulation(command, _) => {
                let Seeds { first, count } = seeds.context("a simulation needs seeds")?;
                execution.command(&format!("{command} --first={first} --seeds={count}"))
            }
        });
    }
    // Building the tests may overwrite programs of the same names. So run the unit's own builds
    // last, to make sure that their programs are the ones tested.
    for build in &unit.builds {
        execute(&mut execution.command(build))?;
    }
    let release = unit.release.map(|it| it.build()).transpose()?;
    for command in &mut commands {
        command.envs(unit.variables.iter().filter_map(|it| it.split_once('=')));
        command.envs(release.clone());
    }
    Ok(commands)
}

impl Execution<'_> {
    fn command(&self, line: &str) -> Command {
        let mut words = line
            .split(' ')
            .map(|word| match word.strip_prefix(PROGRAMS) {
                Some(rest) => format!("{}{rest}", self.programs.display()),
                None => word.to_owned(),
            });
        let mut command = match words.next().unwrap_or_default().as_str() {
            "cargo" if line.contains(" --release ") => static_cargo(),
            "cargo" => crate::cargo(),
            "xtask" => {
                let mut cargo = crate::cargo();
                cargo.arg("xtask");
                cargo
            }
            path => Command::new(self.root.join(path)),
        };
        command.args(words).current_dir(self.root);
        self.set_environment(&mut command);
        command
    }

    fn set_environment(&self, command: &mut Command) {
        for (name, _) in std::env::vars_os() {
            let name = name.to_string_lossy();
            let mut inherited = INHERITED_VARIABLES.iter().chain(&NODE_FAULT_VARIABLES);
            if name.starts_with("HEADWATER_") && !inherited.any(|it| *it == name) {
                command.env_remove(&*name);
            }
        }
        command.env("PATH", &self.path);
    }

    /// Builds a test program, and returns a command that starts it directly. `cargo test` would not
    /// do: it would run the programs of that name in all selected packages, and with only one
    /// package selected, cargo would resolve different features.
    fn build_tests(&self, tests: &Tests) -> Result<Command> {
        let manifest = &self.checkout.package(tests.package)?.manifest_path;
        let messages = output(&mut self.command(&tests.build()))?;
        let executable = find_executable(&messages, manifest.as_std_path(), tests)?;
        let directory = manifest.parent().context("a manifest is in a directory")?;
        let command = || {
            let mut command = Command::new(&executable);
            self.set_environment(&mut command);
            command.env("CARGO_MANIFEST_DIR", directory);
            // These variables make an end-to-end test start the static programs. Without them, it
            // builds and starts the programs of its own cargo profile.
            if tests.is_optimised() {
                for (name, value) in static_cargo().get_envs() {
                    match value {
                        Some(value) => command.env(name, value),
                        None => command.env_remove(name),
                    };
                }
                command.env("HEADWATER_PROGRAMS", &self.programs);
            }
            command.args(tests.arguments()).current_dir(directory);
            command
        };
        tests.check_listing(&output(command().arg("--list"))?)?;
        Ok(command())
    }
}

fn find_executable(messages: &str, manifest: &Path, tests: &Tests) -> Result<PathBuf> {
    for message in Message::parse_stream(messages.as_bytes()) {
        if let Message::CompilerArtifact(artifact) = message?
            && artifact.manifest_path == manifest
            && artifact.profile.test
            && tests.is(&artifact.target)
            && let Some(executable) = artifact.executable
        {
            return Ok(executable.into());
        }
    }
    bail!("cargo built no {:?} of {}", tests.target, tests.package)
}

pub(super) fn output(command: &mut Command) -> Result<String> {
    let program = command.get_program().display().to_string();
    let output = command.stderr(Stdio::inherit()).output();
    let output = output.with_context(|| format!("cannot start {program}"))?;
    ensure!(
        output.status.success(),
        "{program} failed: {}",
        output.status
    );
    Ok(String::from_utf8(output.stdout)?)
}
