//! Builds test programs incrementally, with the features of `cargo test --workspace`.

use std::collections::BTreeMap;
use std::io::BufReader;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};
use cargo_metadata::Message;

use super::FEATURES_PACKAGE;
use super::program::{Kind, Program};

pub(super) struct Built {
    pub(super) program: Program,
    pub(super) executable: PathBuf,
}

impl Built {
    /// Returns a command with the directory and the variables that `cargo test` would give the program.
    pub(super) fn command(&self) -> Command {
        let mut command = Command::new(&self.executable);
        command
            .current_dir(&self.program.directory)
            .env("CARGO_MANIFEST_DIR", &self.program.directory)
            // End-to-end tests run cargo to build the broker. With the same incremental setting,
            // that build reuses this one.
            .env("CARGO_INCREMENTAL", "1");
        command
    }
}

pub(super) fn build(programs: &[Program]) -> Result<Vec<Built>> {
    // `--lib` applies to every selected package, so it cannot be combined with other targets.
    let (libraries, others): (Vec<&Program>, Vec<&Program>) =
        programs.iter().partition(|it| it.kind == Kind::Library);
    let mut executables = BTreeMap::new();
    for group in [libraries, others].iter().filter(|it| !it.is_empty()) {
        executables.extend(run_cargo(group)?);
    }
    let built = programs.iter().map(|program| {
        let executable = executables.remove(&program.root);
        Ok(Built {
            program: program.clone(),
            executable: executable.with_context(|| format!("cargo did not build {program}"))?,
        })
    });
    built.collect()
}

/// Builds the programs. Returns a map from each crate's root file to its executable.
fn run_cargo(programs: &[&Program]) -> Result<BTreeMap<PathBuf, PathBuf>> {
    let mut cargo = crate::cargo();
    cargo
        .args([
            "test",
            "--no-run",
            "--message-format=json-render-diagnostics",
        ])
        .args(["--package", FEATURES_PACKAGE])
        .env("CARGO_INCREMENTAL", "1");
    for program in programs {
        cargo.args(["--package", &program.package]);
        if program.needs_tools {
            cargo.arg(format!("--features={}/tools", program.package));
        }
        match program.kind {
            Kind::Library => continue,
            Kind::Binary => cargo.args(["--bin", &program.name]),
            Kind::Integration => cargo.args(["--test", &program.name]),
        };
    }
    if programs.iter().any(|it| it.kind == Kind::Library) {
        cargo.arg("--lib");
    }
    let mut child = cargo
        .stdout(Stdio::piped())
        .spawn()
        .context("cannot start cargo")?;
    let output = BufReader::new(child.stdout.take().context("cargo has no output")?);
    let mut executables = BTreeMap::new();
    for message in Message::parse_stream(output) {
        if let Message::CompilerArtifact(artifact) = message?
            && artifact.profile.test
            && let Some(executable) = artifact.executable
        {
            executables.insert(artifact.target.src_path.into(), executable.into());
        }
    }
    ensure!(child.wait()?.success(), "the tests do not compile");
    Ok(executables)
}
