//! Checks that the documentation refers only to things that exist: its links, the paths in
//! ARCHITECTURE.md and in each crate's `//!` header, and the tests named in docs/internals/design.

use std::fs;
use std::path::Path;

use super::{expect_none, files};
use crate::repository;

#[test]
fn every_path_in_the_architecture_doc_exists() {
    let map = fs::read_to_string(repository().join("ARCHITECTURE.md")).unwrap();
    let findings: Vec<_> = map
        .lines()
        .flat_map(code_spans)
        .filter(|span| span.contains('/') && !repository().join(span).exists())
        .map(str::to_owned)
        .collect();
    expect_none("missing paths in ARCHITECTURE.md", &findings);
}

#[test]
fn every_task_in_the_architecture_doc_names_up_to_three_paths_with_its_identifiers() {
    let map = fs::read_to_string(repository().join("ARCHITECTURE.md")).unwrap();
    let (_, section) = map.split_once("## Where do I change …\n\n").unwrap();
    let table = section.lines().take_while(|line| line.starts_with('|'));
    let rows: Vec<_> = table.skip(2).collect();
    assert!(!rows.is_empty());
    for row in rows {
        check_task(row, Path::new(""));
    }
}

#[test]
fn every_task_in_the_head_of_a_crate_names_up_to_three_paths_with_its_identifiers() {
    let map = fs::read_to_string(repository().join("ARCHITECTURE.md")).unwrap();
    let mut crates = 0;
    for (path, text) in files()
        .iter()
        .filter(|(path, _)| path.ends_with("src/lib.rs"))
    {
        let Some((_, section)) = text.split_once("//! # Where to change what\n") else {
            continue;
        };
        let link = format!("]({})", path.display());
        assert!(map.contains(&link), "ARCHITECTURE.md lacks {link}");
        let head: String = section
            .lines()
            .map_while(|line| line.strip_prefix("//!"))
            .map(|line| format!("\n{line}"))
            .collect();
        let directory = path.ancestors().nth(2).unwrap();
        for task in head.split("\n - ").skip(1) {
            check_task(task, directory);
        }
        crates += 1;
    }
    assert_eq!(crates, map.matches("/src/lib.rs)").count());
}

/// Checks one list item of a crate's `//!` header: the paths and names in it must exist. A path
/// that starts with `src/` is relative to `crate_directory`. Any other path is relative to the
/// repository.
fn check_task(task: &str, crate_directory: &Path) {
    let (paths, names): (Vec<_>, Vec<_>) = code_spans(task).partition(|span| span.contains('/'));
    assert!((1..=3).contains(&paths.len()), "{task}");
    let resolve = |path: &str| {
        if path.starts_with("src/") {
            repository().join(crate_directory).join(path)
        } else {
            repository().join(path)
        }
    };
    for path in &paths {
        assert!(resolve(path).exists(), "{path} does not exist: {task}");
    }
    for name in names {
        let source = fs::read_to_string(resolve(paths[0])).unwrap();
        assert!(source.contains(name), "{name} is not in {}", paths[0]);
    }
}

#[test]
fn every_relative_link_resolves_to_a_file_and_heading() {
    let mut findings = Vec::new();
    for (page, text) in files() {
        if page.extension().is_none_or(|extension| extension != "md") {
            continue;
        }
        let links = text
            .split("](")
            .skip(1)
            .filter_map(|rest| rest.split(')').next());
        for link in links.filter(|link| !link.contains("://")) {
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let mut target = repository().join(&page);
            if !file.is_empty() {
                target.set_file_name(file);
            }
            let found = match anchor {
                "" => target.exists(),
                _ => fs::read_to_string(target).is_ok_and(|text| has_anchor(&text, anchor)),
            };
            if !found {
                findings.push(format!("{}: {link}", page.display()));
            }
        }
    }
    expect_none("broken links", &findings);
}

#[test]
fn every_test_named_in_a_design_document_exists() {
    let mut findings = Vec::new();
    for (page, text) in files() {
        if !page.starts_with("docs/internals/design") {
            continue;
        }
        let spans = text.lines().flat_map(code_spans);
        let tests: Vec<_> = spans.filter_map(|span| span.split_once(".rs::")).collect();
        if tests.is_empty() {
            findings.push(format!("{}: names no test", page.display()));
        }
        for (file, name) in tests {
            let source = fs::read_to_string(repository().join(format!("{file}.rs")));
            if !source.is_ok_and(|source| has_test(&source, name)) {
                findings.push(format!("{}: {file}.rs::{name}", page.display()));
            }
        }
    }
    expect_none("missing tests", &findings);
}

#[test]
fn only_a_function_with_a_test_attribute_is_a_test() {
    let source = "#[test]\n#[ignore]\nfn a() {}\nfn b() {}\n#[tokio::test]\nasync fn cd() {}";
    let found = ["a", "b", "c", "cd"].map(|name| has_test(source, name));
    assert_eq!(found, [true, false, false, true]);
}

fn has_test(source: &str, name: &str) -> bool {
    source.match_indices(&format!("fn {name}(")).any(|(at, _)| {
        let since_previous_function = source[..at].rsplit("fn ").next().unwrap_or_default();
        ["#[test]", "#[tokio::test"]
            .iter()
            .any(|attribute| since_previous_function.contains(attribute))
    })
}

fn code_spans(line: &str) -> impl Iterator<Item = &str> {
    line.split('`').skip(1).step_by(2)
}

/// Whether a heading has this anchor, by GitHub's rule.
fn has_anchor(text: &str, anchor: &str) -> bool {
    text.lines()
        .filter(|line| line.starts_with('#'))
        .any(|line| {
            let mut heading = line.trim_start_matches(['#', ' ']).to_lowercase();
            heading.retain(|letter| letter.is_alphanumeric() || " -_".contains(letter));
            heading.replace(' ', "-") == anchor
        })
}
