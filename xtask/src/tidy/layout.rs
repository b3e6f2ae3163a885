//! Source files must be small, and every crate must be documented and listed in ARCHITECTURE.md.

use cargo_metadata::MetadataCommand;

use super::{expect_none, files};

/// A file of this many lines should be split. Aim for 100 to 400.
const FILE_LINES_MAX: usize = 800;

#[test]
fn no_source_file_is_too_long() {
    let findings: Vec<_> = files()
        .iter()
        .filter(|(path, _)| path.extension().is_some_and(|extension| extension == "rs"))
        .map(|(path, text)| (path, text.lines().count()))
        .filter(|(_, lines)| FILE_LINES_MAX <= *lines)
        .map(|(path, lines)| format!("{}: {lines} lines", path.display()))
        .collect();
    expect_none(
        &format!("source files of {FILE_LINES_MAX} lines or more"),
        &findings,
    );
}

#[test]
fn every_crate_is_documented_and_listed_in_the_architecture_doc() {
    let repository = crate::repository();
    let map = std::fs::read_to_string(repository.join("ARCHITECTURE.md")).unwrap();
    let metadata = MetadataCommand::new()
        .manifest_path(repository.join("Cargo.toml"))
        .no_deps()
        .exec()
        .unwrap();

    let mut findings = Vec::new();
    for package in &metadata.packages {
        let directory = package.manifest_path.parent().unwrap();
        let relative_path = directory
            .strip_prefix(repository.to_str().unwrap())
            .unwrap();
        if !map.contains(&format!("`{relative_path}`")) {
            findings.push(format!("ARCHITECTURE.md does not name `{relative_path}`"));
        }
        let entry = ["src/lib.rs", "src/main.rs"]
            .iter()
            .map(|file| directory.join(file))
            .find(|file| file.exists())
            .unwrap();
        let text = std::fs::read_to_string(&entry).unwrap();
        if !text.starts_with("//! ") || text.contains("Skeleton") {
            findings.push(format!(
                "{relative_path}: {} does not begin with its purpose",
                entry
            ));
        }
    }
    expect_none("undocumented crates", &findings);
}

/// `test = false` and `doctest = false` save build time, but would silently skip a new test.
#[test]
fn no_manifest_disables_existing_tests() {
    let repository = crate::repository();
    let metadata = MetadataCommand::new()
        .manifest_path(repository.join("Cargo.toml"))
        .no_deps()
        .exec()
        .unwrap();
    let files = files();
    let mut findings = Vec::new();
    for target in metadata
        .packages
        .iter()
        .flat_map(|package| &package.targets)
    {
        let entry = target.src_path.strip_prefix(repository).unwrap();
        let root = if target.is_lib() {
            entry.parent().unwrap()
        } else {
            entry
        };
        for (path, text) in files.iter().filter(|(path, _)| path.starts_with(root)) {
            let skips_tests = !target.test && (text.contains("#[test]") || text.contains("::test"));
            if skips_tests || (target.is_lib() && !target.doctest && has_doctest(text)) {
                findings.push(path.display().to_string());
            }
        }
    }
    expect_none("files whose tests Cargo.toml disables", &findings);
}

fn has_doctest(text: &str) -> bool {
    text.lines()
        .map(str::trim_start)
        .filter_map(|line| {
            line.strip_prefix("/// ```")
                .or(line.strip_prefix("//! ```"))
        })
        .step_by(2)
        .any(|language| matches!(language, "" | "rust" | "no_run"))
}
