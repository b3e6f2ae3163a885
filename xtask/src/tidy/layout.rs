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
