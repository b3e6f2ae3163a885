//! Checks that cargo commands that should share a build resolve the same features. If the features
//! differ, cargo silently builds a library twice, along with every crate that depends on it.

use std::collections::BTreeSet;

use super::expect_none;
use crate::test::FEATURES_PACKAGE;

/// Returns a line for each crate of a build, with its features.
fn crates(arguments: &[&str]) -> BTreeSet<String> {
    let mut cargo = crate::cargo();
    cargo.args(["tree", "--locked", "--prefix=none", "--format={p} [{f}]"]);
    let output = cargo.args(arguments).output().unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    let text = String::from_utf8(output.stdout).unwrap();
    let lines = text.lines().filter(|line| !line.is_empty());
    lines
        .map(|line| line.trim_end_matches(" (*)").to_owned())
        .collect()
}

/// Describes each crate that both builds contain, but with different features.
fn differences(build: &BTreeSet<String>, other: &BTreeSet<String>) -> Vec<String> {
    let describe = |line: &String| {
        let (package, _) = line.rsplit_once('[')?;
        let variant = other.iter().find(|it| it.starts_with(package))?;
        Some(format!("{line} instead of {}", &variant[package.len()..]))
    };
    build.difference(other).filter_map(describe).collect()
}

#[test]
fn plain_cargo_test_shares_the_quickstarts_build() {
    let config = std::fs::read_to_string(crate::repository().join(".cargo/config.toml")).unwrap();
    let (_, alias) = config.split_once("quickstart = \"run ").unwrap();
    let (selection, _) = alias.split_once(" -- ").unwrap();
    let arguments: Vec<&str> = selection.split(' ').chain(["--edges=no-dev"]).collect();
    expect_none(
        "add these features to the feature `quickstart` of cli/Cargo.toml",
        &differences(&crates(&arguments), &crates(&[])),
    );
}

#[test]
fn the_edit_loop_has_the_features_of_the_workspace() {
    let selected = crates(&["--package", FEATURES_PACKAGE]);
    expect_none(
        "add the crates that enable these features to tests/features/Cargo.toml",
        &differences(&selected, &crates(&["--workspace"])),
    );
}
