//! Finds the files of the repository that Rust code names in string literals.

use std::path::{Component, Path, PathBuf};

use super::Checkout;

/// If a string literal follows one of these texts, it names a file that the compiler reads.
const INCLUDES: [&str; 4] = ["include!(", "include_str!(", "include_bytes!(", "#[path ="];

pub(super) struct Reference {
    /// A file or directory that exists.
    pub(super) path: PathBuf,
    /// Whether the compiler reads the file. If not, only a test can read it, because shipped
    /// programs run without the repository.
    pub(super) is_compiled: bool,
}

pub(super) fn find(checkout: &Checkout, file: &Path, content: &[u8]) -> Vec<Reference> {
    if file.extension().is_none_or(|extension| extension != "rs") {
        return Vec::new();
    }
    let directory = file.parent().unwrap_or(file);
    let bases = [directory, checkout.owner(file), Path::new("")];
    let content = String::from_utf8_lossy(content);
    // Treat the text between any two consecutive quotes as a possible literal, even between a
    // closing quote and the next opening one. If this code tracked which quotes open and close, one
    // stray quote in a comment would make it miss the real literals that follow.
    let pieces: Vec<&str> = content.split('"').collect();
    let mut references = Vec::new();
    for pair in pieces.windows(2) {
        let is_compiled = INCLUDES.iter().any(|it| pair[0].trim_end().ends_with(it));
        let Some(literal) = fixed_part(pair[1]) else {
            continue;
        };
        let paths = bases
            .iter()
            .filter_map(|base| normalize(&base.join(literal)));
        let paths = paths.filter(|path| is_specific(checkout, path) && !file.starts_with(path));
        references.extend(paths.map(|path| Reference { path, is_compiled }));
    }
    references
}

/// Returns the part of a string literal that may be a path. For a format string, that is the
/// directory before the first placeholder: `data/cases/{name}.json` gives `data/cases`. A leading
/// `{}/` or `/` is removed, because the rest is relative to the package's directory.
fn fixed_part(literal: &str) -> Option<&str> {
    if literal.contains(char::is_whitespace) || !literal.contains(['/', '.']) {
        return None;
    }
    let literal = literal.trim_start_matches("{}").trim_start_matches('/');
    match literal.split_once('{') {
        Some((fixed, _)) => Some(fixed.rsplit_once('/')?.0),
        None => Some(literal),
    }
}

/// Whether a path is specific enough to count as a reference. A top-level directory such as
/// `broker/` does not count, because many strings start with such a word without naming a file.
fn is_specific(checkout: &Checkout, path: &Path) -> bool {
    let is_nested = path.components().count() > 1;
    checkout.files.contains(path) || (is_nested && checkout.files_under(path).next().is_some())
}

/// Resolves `.` and `..`. Returns `None` for a path that leaves the repository.
pub(super) fn normalize(path: &Path) -> Option<PathBuf> {
    let mut normal = PathBuf::new();
    for component in path.components() {
        match component {
            Component::Normal(name) => normal.push(name),
            Component::CurDir => {}
            Component::ParentDir if normal.pop() => {}
            _ => return None,
        }
    }
    Some(normal)
}
