//! Compares the replicas of a partition byte for byte. The topic must not be compacted,
//! because each replica compacts alone.

use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use headwater_e2e::segment_files;

const CHUNK_BYTES: usize = 1 << 20;

/// Describes how the replicas in these directories differ, if they do. Segment boundaries may
/// differ between brokers.
pub(crate) fn difference(directories: &[PathBuf]) -> Option<String> {
    let (first, others) = directories.split_first()?;
    others.iter().find_map(|other| {
        let difference = compare(first, other)?;
        Some(format!(
            "{} and {} {difference}",
            first.display(),
            other.display()
        ))
    })
}

/// Compares chunk by chunk, because a partition can be larger than memory.
fn compare(one: &Path, other: &Path) -> Option<String> {
    let ((start, one), (other_start, other)) = (open_segments(one), open_segments(other));
    if start != other_start {
        return Some(format!("start at {start} and {other_start}"));
    }
    let mut copies = [one, other];
    let mut position = 0;
    loop {
        let [one, other] = copies.each_mut().map(|copy| {
            let mut chunk = Vec::with_capacity(CHUNK_BYTES);
            let read = copy.take(CHUNK_BYTES as u64).read_to_end(&mut chunk);
            read.expect("a segment can be read");
            chunk
        });
        if one != other {
            let same = one.iter().zip(&other).take_while(|(a, b)| a == b);
            return Some(format!("differ at byte {}", position + same.count()));
        }
        if one.is_empty() {
            return None;
        }
        position += one.len();
    }
}

/// Returns the first segment's name, which is its base offset, and a reader over all segments.
fn open_segments(directory: &Path) -> (String, Box<dyn Read>) {
    let segments = segment_files(directory);
    let first = segments
        .first()
        .and_then(|path| path.file_stem())
        .map(|name| name.to_string_lossy().into_owned());
    let mut bytes: Box<dyn Read> = Box::new(io::empty());
    for path in segments {
        bytes = Box::new(bytes.chain(fs::File::open(path).expect("a segment can be opened")));
    }
    (first.unwrap_or_default(), bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn replica_dir(segments: &[(&str, &str)]) -> tempfile::TempDir {
        let directory = tempfile::tempdir().unwrap();
        fs::write(
            directory.path().join("00.index"),
            "indexes are not compared",
        )
        .unwrap();
        for (name, bytes) in segments {
            fs::write(directory.path().join(name), bytes).unwrap();
        }
        directory
    }

    #[track_caller]
    fn check(one: &[(&str, &str)], other: &[(&str, &str)], same: bool) {
        let copies = [replica_dir(one), replica_dir(other)];
        let directories = copies.each_ref().map(|copy| copy.path().to_owned());
        let difference = difference(&directories);
        assert_eq!(difference.is_none(), same, "{difference:?}");
    }

    #[test]
    fn replicas_are_compared_by_concatenated_segment_content() {
        let reference = [("00.log", "abcd")];
        check(&reference, &[("00.log", "ab"), ("02.log", "cd")], true);
        check(&reference, &[("00.log", "abxd")], false);
        check(&reference, &[("00.log", "abc")], false);
        check(&reference, &[("01.log", "abcd")], false);
    }
}
