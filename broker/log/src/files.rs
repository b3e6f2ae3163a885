//! File names of a partition, and helpers to read and write its small files
//! (`docs/internals/format/log.md`).

use crate::limits::SMALL_FILE_BYTES_MAX;
use crate::segment_name::SegmentName;
use crate::{Disk, LogError, PartitionKey};
use headwater_record::Offset;
use std::io;
use std::path::{Path, PathBuf};
use uuid::fmt::Hyphenated;

/// Directory of all topics.
pub(crate) const TOPICS_DIR: &str = "topics";
pub(crate) const EPOCHS: &str = "epochs";
pub(crate) const APPEND_TIMES: &str = "append-times";
pub(crate) const START: &str = "start";
pub(crate) const STATE: &str = "state";
pub(crate) const COMPACTION: &str = "compaction";
pub(crate) const LOG: &str = "log";
pub(crate) const INDEX: &str = "index";
pub(crate) const TIME_INDEX: &str = "timeindex";
pub(crate) const ABORTS: &str = "aborts";
pub(crate) const PRODUCERS: &str = "producers";
/// Extension of an incomplete file. Such files are removed when a log is opened.
pub(crate) const TEMPORARY: &str = "tmp";

/// Initial capacity of a path. Most paths fit, so building one allocates only once.
const PATH_CAPACITY_BYTES: usize = 96;
const OFFSET_DIGITS: usize = 20;

/// Returns a partition's directory: `topics/<uuid>/<index>`.
pub(crate) fn partition_dir(key: PartitionKey) -> PathBuf {
    partition_dir_text(key).into()
}

/// Returns the path of a partition's directory. Every read and append builds a path, so this avoids
/// `format!`, which would take several times as long.
fn partition_dir_text(key: PartitionKey) -> String {
    let mut path = String::with_capacity(PATH_CAPACITY_BYTES);
    path.push_str(TOPICS_DIR);
    path.push('/');
    path.push_str(
        key.topic
            .hyphenated()
            .encode_lower(&mut [0; Hyphenated::LENGTH]),
    );
    path.push('/');
    push_decimal(&mut path, key.index.into(), 1);
    path
}

/// Appends a number, with leading zeros up to `digits_min` digits.
fn push_decimal(text: &mut String, mut number: u64, digits_min: usize) {
    let mut digits = [b'0'; OFFSET_DIGITS];
    let mut count = 0;
    for digit in digits.iter_mut().rev() {
        if number == 0 {
            break;
        }
        *digit += (number % 10) as u8;
        number /= 10;
        count += 1;
    }
    let (_, shown) = digits.split_at(OFFSET_DIGITS - count.max(digits_min));
    text.push_str(str::from_utf8(shown).expect("digits are ASCII"));
}

/// Returns the path `<offset, 20 digits>.<extension>` in the partition's directory.
pub(crate) fn offset_path(key: PartitionKey, offset: Offset, extension: &str) -> PathBuf {
    let mut path = partition_dir_text(key);
    path.push('/');
    push_decimal(&mut path, offset.get(), OFFSET_DIGITS);
    path.push('.');
    path.push_str(extension);
    path.into()
}

/// Returns the file name part of [`offset_path`].
pub(crate) fn offset_name(offset: Offset, extension: &str) -> String {
    format!("{:020}.{extension}", offset.get())
}

/// Returns the path of a file with a fixed name in the partition's directory.
pub(crate) fn named_path(key: PartitionKey, name: &str) -> PathBuf {
    let mut path = partition_dir_text(key);
    path.push('/');
    path.push_str(name);
    path.into()
}

/// Returns the partition's directory and its ancestors, innermost first.
pub(crate) fn dirs_to_root(key: PartitionKey) -> Vec<PathBuf> {
    partition_dir(key).ancestors().map(Path::to_owned).collect()
}

/// Parses the offset and extension of a name built by [`offset_path`].
pub(crate) fn parse_name(name: &str) -> Option<(Offset, &str)> {
    let (digits, extension) = name.split_once('.')?;
    Some((parse_offset(digits)?, extension))
}

pub(crate) fn parse_offset(digits: &str) -> Option<Offset> {
    if digits.len() != OFFSET_DIGITS || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    Offset::from_i64(digits.parse().ok()?)
}

/// Whether a log writes a file of this name into its directory, even temporarily.
pub(crate) fn is_log_file(name: &str) -> bool {
    let is_complete = |name: &str| {
        let numbered = parse_name(name).map(|(_, extension)| extension);
        let compacted = || SegmentName::parse_compacted(name).map(|(_, extension)| extension);
        match numbered.or_else(compacted) {
            Some(it) => [LOG, INDEX, TIME_INDEX, ABORTS, PRODUCERS].contains(&it),
            None => [EPOCHS, APPEND_TIMES, START, STATE, COMPACTION].contains(&name),
        }
    };
    match name.rsplit_once('.') {
        Some((stem, TEMPORARY)) => is_complete(stem) || parse_offset(stem).is_some(),
        _ => is_complete(name),
    }
}

/// Reads a whole small file. Returns `None` if it is absent or larger than
/// [`SMALL_FILE_BYTES_MAX`].
pub(crate) fn read_small(disk: &dyn Disk, path: &Path) -> Result<Option<Vec<u8>>, LogError> {
    let file = match disk.open(path, false) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened.map_err(LogError::io("open", path))?,
    };
    let len = file.len().map_err(LogError::io("stat", path))?;
    if len > SMALL_FILE_BYTES_MAX {
        return Ok(None);
    }
    let mut bytes = vec![0; len as usize];
    let got = file
        .read_at(&mut bytes, 0)
        .map_err(LogError::io("read", path))?;
    bytes.truncate(got);
    Ok(Some(bytes))
}

/// Atomically replaces a file by renaming a temporary one. With `sync`, also syncs the file and its
/// directory.
pub(crate) fn replace(
    disk: &dyn Disk,
    path: &Path,
    bytes: &[u8],
    sync: bool,
) -> Result<(), LogError> {
    let mut name = path.as_os_str().to_owned();
    name.push(".");
    name.push(TEMPORARY);
    let temporary = PathBuf::from(name);
    let written = (|| {
        let file = disk.open(&temporary, true)?;
        file.truncate(0)?;
        file.write_at(&[bytes], 0)?;
        if sync {
            file.sync()?;
        }
        disk.rename(&temporary, path)
    })();
    if let Err(source) = written {
        // Best effort: a leftover is removed when the log is opened.
        let _ = disk.remove_file(&temporary);
        return Err(LogError::io("write", path)(source));
    }
    match path.parent() {
        Some(dir) if sync => disk.sync_dir(dir).map_err(LogError::io("sync", dir)),
        _ => Ok(()),
    }
}

/// Syncs directories, given innermost first.
pub(crate) fn sync_dirs(disk: &dyn Disk, dirs: &[PathBuf]) -> Result<(), LogError> {
    // Sync from the root down, so that every durable entry has a durable parent.
    for dir in dirs.iter().rev() {
        disk.sync_dir(dir).map_err(LogError::io("sync", dir))?;
    }
    Ok(())
}

/// Removes a file if it exists.
pub(crate) fn remove(disk: &dyn Disk, path: &Path) -> Result<(), LogError> {
    match disk.remove_file(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.map_err(LogError::io("remove", path)),
    }
}

/// Reads little-endian fields from the front of untrusted bytes. Returns `None` past the end.
pub(crate) struct FieldReader<'a>(pub(crate) &'a [u8]);

impl FieldReader<'_> {
    pub(crate) fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (field, rest) = self.0.split_first_chunk::<N>()?;
        self.0 = rest;
        Some(*field)
    }
    pub(crate) fn u32(&mut self) -> Option<u32> {
        self.array().map(u32::from_le_bytes)
    }
    pub(crate) fn i32(&mut self) -> Option<i32> {
        self.array().map(i32::from_le_bytes)
    }
    pub(crate) fn u64(&mut self) -> Option<u64> {
        self.array().map(u64::from_le_bytes)
    }
    pub(crate) fn i64(&mut self) -> Option<i64> {
        self.array().map(i64::from_le_bytes)
    }
    pub(crate) fn offset(&mut self) -> Option<Offset> {
        Offset::from_i64(self.i64()?)
    }
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// The files in a partition's directory, by kind. Unknown names are ignored.
#[derive(Debug, Default)]
pub(crate) struct PartitionFiles {
    /// In order of their base offsets, and then of their passes.
    pub(crate) segments: Vec<SegmentName>,
    /// The files of compacted segments other than the `.log` files.
    pub(crate) compacted_extras: Vec<(SegmentName, String)>,
    /// Offsets of the producer snapshots, in order.
    pub(crate) producer_snapshots: Vec<Offset>,
    /// Incomplete temporary files.
    pub(crate) temporary: Vec<String>,
    pub(crate) has_epochs: bool,
    pub(crate) has_append_times: bool,
    pub(crate) has_start: bool,
    pub(crate) has_state: bool,
    pub(crate) has_compaction: bool,
}

impl PartitionFiles {
    /// Classifies a directory listing.
    pub(crate) fn from_listing(listing: Vec<(String, bool)>) -> PartitionFiles {
        let mut names = PartitionFiles::default();
        for (name, is_dir) in listing {
            if is_dir {
                continue;
            }
            match (name.as_str(), parse_name(&name)) {
                (EPOCHS, _) => names.has_epochs = true,
                (APPEND_TIMES, _) => names.has_append_times = true,
                (START, _) => names.has_start = true,
                (STATE, _) => names.has_state = true,
                (COMPACTION, _) => names.has_compaction = true,
                (_, Some((base, LOG))) => names.segments.push(SegmentName::appended(base)),
                (_, Some((offset, PRODUCERS))) => names.producer_snapshots.push(offset),
                _ if name.ends_with(".tmp") && is_log_file(&name) => names.temporary.push(name),
                _ => match SegmentName::parse_compacted(&name) {
                    Some((segment, LOG)) => names.segments.push(segment),
                    Some((segment, INDEX | TIME_INDEX | ABORTS)) => {
                        names.compacted_extras.push((segment, name))
                    }
                    _ => {}
                },
            }
        }
        // Zero-padded names already sort numerically, but do not rely on the disk's listing order.
        names.segments.sort_unstable();
        names.producer_snapshots.sort_unstable();
        names
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use uuid::Uuid;

    #[test]
    fn paths_have_the_documented_format_for_all_lengths_of_numbers() {
        let topic = Uuid::from_u128(0xABCD << 64 | 7);
        for index in [0, 9, 10, 305, u32::MAX] {
            let key = PartitionKey { topic, index };
            let dir = format!("topics/{topic}/{index}");
            assert_eq!(partition_dir(key).to_str(), Some(&*dir));
            assert_eq!(
                named_path(key, START).to_str(),
                Some(&*format!("{dir}/start"))
            );
            for offset in [0, 1, 10, 1_000_200, Offset::MAX.get()] {
                let expected = format!("{dir}/{offset:020}.log");
                let path = offset_path(key, Offset::new(offset), LOG);
                assert_eq!(path.to_str(), Some(&*expected));
            }
        }
    }
}
