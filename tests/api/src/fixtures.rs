//! The data directories in `broker/tests/fixtures`, and the sample data in them.

use std::fs;
use std::path::Path;

use headwater_test_support::{archive, repository};
use tempfile::TempDir;

/// Unpacks a fixture into a temporary directory.
pub fn fixture(name: &str) -> TempDir {
    let fixtures = repository().join("broker/tests/fixtures");
    let dir = tempfile::tempdir().unwrap();
    archive::unpack(&fixtures, name, dir.path());
    dir
}

/// Returns the values of the first `count` flights in the sample.
pub fn flights(count: usize) -> Vec<String> {
    let sample =
        fs::read_to_string(repository().join("examples/data/flights-2013-01-01.ndjson")).unwrap();
    let value = |line: &str| {
        let (_, value) = line
            .split_once("\"value\":")
            .expect("every line has a value");
        value[..value.len() - 1].to_owned()
    };
    sample.lines().take(count).map(value).collect()
}

pub fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    // The source may belong to a running broker, which deletes the directories of replicas that
    // have moved away.
    let entries = match fs::read_dir(from) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return,
        entries => entries.unwrap(),
    };
    for entry in entries {
        let entry = entry.unwrap();
        let target = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy(&entry.path(), &target);
        } else if let Err(error) = fs::copy(entry.path(), target) {
            // The source may belong to a running broker, which can rename a temporary file during
            // the copy.
            assert_eq!(error.kind(), std::io::ErrorKind::NotFound);
        }
    }
}
