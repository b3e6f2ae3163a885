//! Support for tests of compaction.

use std::fs;
use std::path::{Path, PathBuf};

use headwater_record::headers;

/// Broker settings with which rolls, uploads and passes follow each other without delay.
pub const QUICK_COMPACTION: [&str; 3] = [
    "compaction.check_interval=100ms",
    "storage.retention_check_interval=100ms",
    "tier.commit_interval=250ms",
];

/// Returns the segment files in a replica's directory, oldest first.
pub fn segment_files(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).expect("the partition is there");
    let mut segments: Vec<PathBuf> = entries
        .map(|entry| entry.expect("the directory can be read").path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "log"))
        .collect();
    segments.sort();
    segments
}

/// Counts the records in a replica's files, without those of fillers. Returns `None` if a pass
/// removes a file meanwhile.
pub fn stored_record_count(directory: &Path) -> Option<u64> {
    let count = |path: &PathBuf| -> Option<u64> {
        let bytes = fs::read(path).ok()?;
        let batches = headers(&bytes).filter(|header| !header.is_filler());
        Some(batches.map(|header| u64::from(header.record_count)).sum())
    };
    let segments = segment_files(directory);
    let total: Option<u64> = segments.iter().map(count).sum();
    total.filter(|_| segment_files(directory) == segments)
}
