//! A health finding has a remedy, which may tell the operator to run a command. This module checks
//! that each such command is tested against real processes. See `e2e/src/remedy.rs`.

use std::path::Path;

use super::{expect_none, files};

const TABLE: &str = "broker/core/src/health/reason.rs";

/// Returns the first two words of each `headwater` command in Rust source, outside of comments and
/// unit tests.
fn commands(source: &str) -> Vec<String> {
    let lines = source
        .lines()
        .map(str::trim)
        .take_while(|line| *line != "mod tests {");
    let lines = lines.filter(|line| !line.starts_with("//"));
    let text: String = lines.map(|line| line.trim_end_matches('\\')).collect();
    let name = |rest: &str| {
        let command = rest.split('`').next().unwrap_or_default();
        Vec::from_iter(command.split(' ').take(2)).join(" ")
    };
    text.split("headwater ").skip(1).map(name).collect()
}

/// Returns a pair of a finding's name and a command, for each command in the finding's default
/// remedy.
fn declared() -> Vec<(String, String)> {
    let table = std::fs::read_to_string(crate::repository().join(TABLE)).unwrap();
    let (_, rows) = table.split_once("\nfindings! {").unwrap();
    let mut pairs = Vec::new();
    for row in rows.split("\";\n") {
        let reason = row.split('"').nth(1).unwrap_or_default();
        pairs.extend(
            commands(row)
                .into_iter()
                .map(|command| (reason.to_owned(), command)),
        );
    }
    assert!(
        pairs.contains(&("BROKER_DRAINED".into(), "broker undrain".into())),
        "{pairs:?}"
    );
    pairs
}

#[test]
fn every_command_of_a_remedy_is_run_by_a_test() {
    let without_spaces = |text: &str| String::from_iter(text.split_whitespace());
    let mut tests = files();
    tests.retain(|(path, _)| path.starts_with("e2e/tests"));
    let tests: String = tests.iter().map(|(_, text)| without_spaces(text)).collect();
    let untested = declared().into_iter().filter_map(|(reason, command)| {
        let is_called = |method| {
            tests.contains(&without_spaces(&format!(
                ".{method}({reason:?}, {command:?}"
            )))
        };
        let is_tested = ["apply", "printed"].into_iter().any(is_called);
        (!is_tested).then(|| format!("no test calls Remedies::apply({reason:?}, {command:?})"))
    });
    expect_none("untested remedies", &Vec::from_iter(untested));
}

#[test]
fn remedies_built_at_run_time_name_only_declared_commands() {
    let declared = declared();
    let builds_remedies = |path: &Path, text: &str| {
        path.starts_with("broker/core/src/health")
            || (path.starts_with("broker") && text.contains(".with_remedy("))
    };
    let mut findings = Vec::new();
    for (path, text) in files()
        .iter()
        .filter(|(path, text)| builds_remedies(path, text))
    {
        for command in commands(text) {
            let is_command = command.starts_with(char::is_alphabetic);
            if is_command && !declared.iter().any(|(_, known)| *known == command) {
                findings.push(format!("{}: headwater {command}", path.display()));
            }
        }
    }
    expect_none(&format!("commands that {TABLE} lacks"), &findings);
}
