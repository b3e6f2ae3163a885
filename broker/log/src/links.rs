//! Detects a symbolic link to a disk that is not mounted.
//!
//! A link to a directory on such a disk has no target, which [`OsDisk::open`](crate::OsDisk::open)
//! rejects. But a link to the mount point itself leads to an empty directory. Only the sync marks
//! and the journal show that it should have records.

use crate::files::partition_dir;
use crate::layout::PathKind;
use crate::{Disk, Journal, LogError, MarkState, MarkStore, PartitionKey};
use headwater_record::Offset;
use std::collections::btree_map::{BTreeMap, Entry};
use std::io;
use std::path::{Path, PathBuf};

/// Fails if one of `partitions` has had records here, and a link on its path leads to none of the
/// broker's files. Call it before the journal is replayed, which would drop those partitions' frames.
pub fn check_mounted(
    disk: &dyn Disk,
    marks: &MarkStore,
    partitions: impl Iterator<Item = PartitionKey>,
) -> Result<(), LogError> {
    let mut checked = BTreeMap::new();
    let mut suspects = Vec::new();
    for key in partitions {
        let kinds = [PathKind::Partition, PathKind::Topic, PathKind::Topics];
        for (path, kind) in partition_dir(key).ancestors().zip(kinds) {
            let empty_link = match checked.entry(path.to_owned()) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(new) => new.insert(EmptyLink::at(disk, path, kind)?),
            };
            suspects.extend(empty_link.clone().map(|link| (key, link)));
        }
    }
    if suspects.is_empty() {
        return Ok(());
    }
    // After a crash, a partition's first records may be known only to the journal.
    let journaled = Journal::partitions(disk)?;
    for (key, link) in suspects {
        let is_marked = match marks.get(key) {
            MarkState::Valid { synced_end } => synced_end > Offset::ZERO,
            MarkState::Absent | MarkState::Lost => false,
        };
        if is_marked || journaled.contains(&key) {
            let source = unreachable_target(&link.target, "has none of the broker's files");
            return Err(LogError::io("follow", &link.path)(source));
        }
    }
    Ok(())
}

/// A link to a directory that has none of the broker's files.
#[derive(Clone)]
struct EmptyLink {
    path: PathBuf,
    target: PathBuf,
}

impl EmptyLink {
    fn at(disk: &dyn Disk, path: &Path, kind: PathKind) -> Result<Option<EmptyLink>, LogError> {
        let Some(target) = disk.link_target(path) else {
            return Ok(None);
        };
        let entries = disk.list(path).map_err(LogError::io("list", path))?;
        let is_empty = entries
            .iter()
            .all(|(name, _)| kind.of_entry(name).is_none());
        let path = path.to_owned();
        Ok(is_empty.then_some(EmptyLink { path, target }))
    }
}

/// The error for a link whose files are missing, with the remedy.
pub(crate) fn unreachable_target(target: &Path, problem: &str) -> io::Error {
    io::Error::other(format!(
        "it is a symbolic link to {}, which {problem}; mount that disk or correct the link, and \
         start again. Only if the disk is lost, remove the link",
        target.display()
    ))
}
