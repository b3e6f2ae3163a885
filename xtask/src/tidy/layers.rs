//! The top-level modules of the broker form layers, in the order that ARCHITECTURE.md lists them.

use std::fs;
use std::path::Path;

use super::{expect_none, files};
use crate::repository;

const SOURCE: &str = "broker/src/";

#[test]
fn the_broker_imports_only_lower_layers() {
    let architecture = fs::read_to_string(repository().join("ARCHITECTURE.md")).unwrap();
    let layers = layers(&architecture);
    let mut findings = Vec::new();
    for (path, text) in files() {
        let Some(module) = top_level_module(&path) else {
            continue;
        };
        let Some(level) = layers.iter().position(|layer| *layer == module) else {
            findings.push(format!(
                "{}: ARCHITECTURE.md has no such layer",
                path.display()
            ));
            continue;
        };
        if is_test(&path) {
            continue;
        }
        // A group would hide its layers from the check below.
        if imports(&text, "{") {
            findings.push(format!("{}: split `crate::{{…}}` by layer", path.display()));
        }
        for upper in &layers[..level] {
            if imports(&text, upper) {
                findings.push(format!("{} imports {upper}", path.display()));
            }
        }
    }
    expect_none("layers of the broker", &findings);
}

#[test]
fn comments_and_unit_tests_do_not_count_as_imports() {
    assert!(imports("use crate::facade::Broker;", "facade"));
    assert!(!imports("/// See [`crate::facade::Broker`].", "facade"));
    assert!(!imports(
        "mod tests {\nuse crate::facade::Broker;",
        "facade"
    ));
}

/// Returns the layers from the top down.
fn layers(architecture: &str) -> Vec<&str> {
    let (_, section) = architecture.split_once("## Layers of the broker").unwrap();
    section
        .lines()
        .take_while(|line| !line.starts_with("## "))
        .filter_map(|line| {
            line.strip_prefix("| `")?
                .strip_prefix(SOURCE)?
                .split('`')
                .next()
        })
        .collect()
}

fn top_level_module(path: &Path) -> Option<&str> {
    let below = path.to_str()?.strip_prefix(SOURCE)?.strip_suffix(".rs")?;
    below
        .split('/')
        .next()
        .filter(|module| !["lib", "main"].contains(module))
}

/// Returns whether a file is test code. Modules named `documentation` count, because they are tests
/// that generate the reference docs.
fn is_test(path: &Path) -> bool {
    path.with_extension("")
        .iter()
        .any(|part| part == "tests" || part == "documentation")
}

fn imports(source: &str, layer: &str) -> bool {
    let prefix = format!("crate::{layer}");
    source
        .lines()
        .take_while(|line| *line != "mod tests {")
        .any(|line| !line.trim_start().starts_with("//") && line.contains(&prefix))
}
