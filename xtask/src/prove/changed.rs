//! Supports `--changed`, by listing the files that differ from a commit.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

use crate::inputs::{RESULTS_FILE, git};

/// The files that differ from `revision` or are untracked. A renamed file counts under both names.
pub(super) fn paths(root: &Path, revision: &str) -> Result<Vec<PathBuf>> {
    let diff = [
        "diff",
        "--name-only",
        "--no-renames",
        "-z",
        "--end-of-options",
        revision,
        "--",
    ];
    let mut paths = git(root, &diff)
        .with_context(|| format!("--changed {revision:?}: specify a commit, branch or tag"))?;
    paths += &git(root, &["ls-files", "--others", "--exclude-standard", "-z"])?;
    Ok(paths.split_terminator('\0').map(PathBuf::from).collect())
}

/// Returns whether the working tree equals the last commit, apart from the results of the proofs.
pub(super) fn is_committed(root: &Path) -> Result<bool> {
    let except_results = format!(":!{RESULTS_FILE}*");
    let status = [
        "--no-optional-locks",
        "status",
        "--porcelain",
        "--",
        &except_results,
    ];
    Ok(git(root, &status)?.is_empty())
}
