//! The last release, built from its commit for the upgrade proofs and the benchmarks.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;

use crate::{execute, programs};

/// Commit of the last release. Clusters that run it must support a rolling upgrade to the current
/// build.
const RELEASED_COMMIT: &str = "cef6a7d";
pub(super) const PROGRAMS_VARIABLE: &str = "HEADWATER_RELEASED";
pub(super) const CHECKOUT_VARIABLE: &str = "HEADWATER_E2E_EARLIER";

/// Returns the directory with the release's programs.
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
