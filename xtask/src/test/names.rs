//! Finds the test programs that may have a test that matches a filter, by searching their source
//! text. Asking a program for its list of tests would require building it first.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

use super::program::{Kind, Program};

/// The names of the modules that the macro `direct_and_forwarded!` declares. It is defined in
/// `tests/api`, so these names do not occur in the source of the programs that use it.
const MODULES_OF_IMPORTED_MACROS: [&str; 2] = ["direct", "forwarded"];

/// For each program, the names that can occur in the paths of its tests. When in doubt, a name is
/// included.
pub(super) struct Names {
    by_root: BTreeMap<PathBuf, BTreeSet<String>>,
}

impl Names {
    pub(super) fn read(programs: &[Program]) -> Result<Names> {
        let mut by_root = BTreeMap::new();
        for program in programs {
            by_root.insert(program.root.clone(), names_in(program)?);
        }
        Ok(Names { by_root })
    }

    /// Returns whether each segment of the filter is a part of some name in the program.
    pub(super) fn may_match(&self, program: &Program, filter: &str) -> bool {
        let names = || self.by_root[&program.root].iter();
        let segments: Vec<&str> = filter.split("::").collect();
        segments.iter().enumerate().all(|(index, segment)| {
            let segment = segment.trim_matches(':');
            let follows_separator = index > 0;
            let precedes_separator = index + 1 < segments.len();
            segment.is_empty()
                || names().any(|name| match (follows_separator, precedes_separator) {
                    (true, true) => name == segment,
                    (true, false) => name.starts_with(segment),
                    (false, true) => name.ends_with(segment),
                    (false, false) => name.contains(segment),
                })
        })
    }
}

fn names_in(program: &Program) -> Result<BTreeSet<String>> {
    let mut names = BTreeSet::new();
    for path in source_files(program)? {
        let text = read(&path)?;
        names.extend(declared(&text, "mod"));
        names.extend(macro_arguments(&text));
        // Collect only the function names that follow the file's first test attribute. Earlier
        // functions are production code, and would match too many filters.
        if let Some(start) = first_test(&text) {
            names.extend(declared(&text[start..], "fn"));
        }
    }
    if program.kind == Kind::Integration {
        names.extend(MODULES_OF_IMPORTED_MACROS.map(str::to_owned));
    }
    Ok(names)
}

/// Returns the position of the first attribute that marks a test.
fn first_test(text: &str) -> Option<usize> {
    let attributes = ["#[test]", "::test]", "::test("];
    attributes.iter().filter_map(|it| text.find(it)).min()
}

fn is_identifier(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

/// Returns the words in top-level macro calls and definitions, because a macro can turn any of them
/// into the name of a test or a module.
fn macro_arguments(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut is_inside = false;
    for line in text.lines() {
        // In formatted code, only the first and the last line of an item are not indented.
        if line.starts_with(|it: char| !it.is_whitespace()) {
            let path = line.trim_start_matches(|it| is_identifier(it) || it == ':');
            is_inside = path.starts_with('!');
        }
        if is_inside {
            words.extend(line.split(|it| !is_identifier(it)).map(str::to_owned));
        }
    }
    words
}

/// Returns the identifiers that follow `keyword`.
fn declared<'a>(text: &'a str, keyword: &'a str) -> impl Iterator<Item = String> + 'a {
    text.match_indices(keyword).filter_map(move |(start, _)| {
        let rest = text[start + keyword.len()..].strip_prefix(' ')?;
        let name = rest.split(|it| !is_identifier(it)).next()?;
        let is_keyword = !text[..start].ends_with(is_identifier);
        (is_keyword && !name.is_empty()).then(|| name.to_owned())
    })
}

fn source_files(program: &Program) -> Result<Vec<PathBuf>> {
    let directory = program.root.parent().context("a root is in a directory")?;
    let shares_directory = directory.ends_with("tests") || directory.ends_with("bin");
    if shares_directory {
        Ok(vec![program.root.clone()])
    } else {
        rust_files(directory)
    }
}

fn rust_files(directory: &Path) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in directory.read_dir()? {
        let path = entry?.path();
        if path.is_dir() {
            files.extend(rust_files(&path)?);
        } else if path.extension().is_some_and(|it| it == "rs") {
            files.push(path);
        }
    }
    Ok(files)
}

fn read(path: &Path) -> Result<String> {
    std::fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOURCE: &str = "
mod replica;
fn production() {}
direct_and_forwarded!(
    generated_case,
);
fn after_the_macro() {}
#[tokio::test(flavor = \"multi_thread\")]
async fn a_leader_resigns() {}
";

    #[test]
    fn a_filter_selects_a_program_by_its_modules_tests_and_macro_arguments() {
        let directory = tempfile::tempdir().unwrap();
        let program = Program {
            package: "package".to_owned(),
            kind: Kind::Library,
            name: "name".to_owned(),
            directory: directory.path().to_owned(),
            root: directory.path().join("lib.rs"),
            needs_tools: false,
        };
        std::fs::write(&program.root, SOURCE).unwrap();
        let names = Names::read(std::slice::from_ref(&program)).unwrap();

        for filter in [
            "replica::",
            "lica::a_lea",
            "leader",
            "::generated",
            "replica:",
        ] {
            assert!(names.may_match(&program, filter), "{filter}");
        }
        for filter in [
            "production",
            "after_the_macro",
            "rep::",
            "::leader",
            "replica::other",
        ] {
            assert!(!names.may_match(&program, filter), "{filter}");
        }
    }
}
