//! Rules of the repository that no compiler checks, each a test: `cargo test -p xtask`.

mod cost;
mod cycles;
mod dependencies;
mod documents;
mod examples;
mod features;
mod layers;
mod layout;
mod leftovers;
mod reasons;
mod released_sdk;
mod remedies;

use std::fs;
use std::path::{Path, PathBuf};

/// Directories that the rules do not apply to.
const SKIPPED: &[&str] = &[
    ".git",
    "target",
    "data",
    "headwater-data",
    "node_modules",
    "gen",
    "corpus",
];

/// Returns the relative path and content of every checked text file, sorted by path.
fn files() -> Vec<(PathBuf, String)> {
    let repository = crate::repository();
    let mut files = Vec::new();
    collect(repository, repository, &mut files);
    files.sort();
    assert!(
        50 < files.len(),
        "only {} files found: is {SKIPPED:?} too wide?",
        files.len()
    );
    files
}

fn collect(repository: &Path, directory: &Path, files: &mut Vec<(PathBuf, String)>) {
    for entry in fs::read_dir(directory).unwrap() {
        let entry = entry.unwrap();
        let path = entry.path();
        // In a linked worktree, `.git` is a file.
        if SKIPPED.iter().any(|skipped| entry.file_name() == *skipped) {
            continue;
        }
        if entry.file_type().unwrap().is_dir() {
            collect(repository, &path, files);
        } else if let Ok(text) = fs::read_to_string(&path) {
            files.push((path.strip_prefix(repository).unwrap().to_path_buf(), text));
        }
    }
}

/// Fails with one line per finding.
fn expect_none(rule: &str, findings: &[String]) {
    assert!(findings.is_empty(), "{rule}:\n  {}", findings.join("\n  "));
}
