//! The releases, built from their commits for the upgrade proofs and the benchmarks.

use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::{Result, ensure};

use crate::{execute, programs};

/// Commit of the last release.
const RELEASED_COMMIT: &str = "7ea6e5f8";
/// The releases with clusters of several brokers, which must upgrade one broker at a time.
const UPGRADED_COMMITS: [&str; 2] = ["cef6a7d", RELEASED_COMMIT];
pub(super) const PROGRAMS_VARIABLE: &str = "HEADWATER_RELEASED";
pub(super) const CHECKOUT_VARIABLE: &str = "HEADWATER_E2E_EARLIER";

/// Returns a directory of programs for each release that the upgrade proof starts from.
pub(super) fn upgraded_programs() -> Result<Vec<PathBuf>> {
    if std::env::var_os(PROGRAMS_VARIABLE).is_some() {
        return Ok(vec![programs()?]);
    }
    let build = |commit: &str| -> Result<PathBuf> {
        let mut script = Command::new(crate::repository().join(".ci/released"));
        let output = script.arg(commit).stderr(Stdio::inherit()).output()?;
        ensure!(output.status.success(), "cannot build {commit}");
        Ok(String::from_utf8(output.stdout)?.trim_end().into())
    };
    UPGRADED_COMMITS.into_iter().map(build).collect()
}

/// Returns the directory with the last release's optimised programs.
pub(crate) fn programs() -> Result<PathBuf> {
    match std::env::var_os(PROGRAMS_VARIABLE) {
        Some(directory) => Ok(std::path::absolute(directory)?),
        None => Ok(checkout()?
            .join("target")
            .join(programs::target())
            .join("release")),
    }
}

/// Returns the release's source tree, in which `cargo xtask image` has run.
pub(super) fn checkout() -> Result<PathBuf> {
    if let Some(directory) = std::env::var_os(CHECKOUT_VARIABLE) {
        return Ok(std::path::absolute(directory)?);
    }
    let target = programs::workspace(crate::repository())?.target_directory;
    let source = target.join(format!("released-{RELEASED_COMMIT}"));
    std::fs::create_dir_all(&source)?;
    let archive = source.join("source.tar");
    execute(
        Command::new("git")
            .args(["archive", RELEASED_COMMIT, "--output", archive.as_str()])
            .current_dir(crate::repository()),
    )?;
    execute(
        Command::new("tar")
            .args(["-xf", archive.as_str()])
            .current_dir(&source),
    )?;
    execute(
        crate::cargo()
            .args(["xtask", "image"])
            .env("CARGO_TARGET_DIR", source.join("target"))
            .current_dir(&source),
    )?;
    Ok(source.into())
}
