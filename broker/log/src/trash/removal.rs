//! Unlinks the contents of a deleted directory, in bounded steps.
//!
//! Inside the data directory, everything in it is removed. But a symbolic link may lead to a
//! directory that has other uses too, such as the top of a disk. Behind a link, only the broker's
//! own files are removed. A link with a foreign name is never followed.

use super::io_error;
use crate::layout::PathKind;
use crate::{Disk, LogError};
use std::io;
use std::path::Path;

/// Removes a replica's directory, if it exists, and returns whether it is gone. Removes at most
/// `entries_max` entries inside it.
pub(super) fn remove_replica_dir(
    disk: &dyn Disk,
    dir: &Path,
    entries_max: usize,
) -> Result<bool, LogError> {
    if disk.exists(dir).map_err(io_error("stat", dir))? {
        if !empty_dir(disk, dir, PathKind::Partition, entries_max)? {
            return Ok(false);
        }
        remove_emptied(disk, dir).map_err(io_error("remove", dir))?;
    }
    Ok(true)
}

/// Removes at most `entries_max` entries inside a directory. Returns whether nothing is left to remove.
pub(super) fn empty_dir(
    disk: &dyn Disk,
    dir: &Path,
    kind: PathKind,
    entries_max: usize,
) -> Result<bool, LogError> {
    let mut removal = Removal {
        disk,
        entries_left: entries_max,
    };
    removal.empty(dir, Some(kind), false)
}

/// Removes a directory after [`empty_dir`], or the link that stands for it.
pub(super) fn remove_emptied(disk: &dyn Disk, dir: &Path) -> io::Result<()> {
    match disk.link_target(dir) {
        Some(_) => disk.remove_link(dir),
        None => disk.remove_dir(dir),
    }
}

struct Removal<'a> {
    disk: &'a dyn Disk,
    entries_left: usize,
}

impl Removal<'_> {
    /// `kind` is `None` for a foreign directory.
    fn empty(
        &mut self,
        dir: &Path,
        kind: Option<PathKind>,
        is_behind_link: bool,
    ) -> Result<bool, LogError> {
        let disk = self.disk;
        let is_behind_link = is_behind_link || disk.link_target(dir).is_some();
        for (name, is_dir) in disk.list(dir).map_err(io_error("list", dir))? {
            let kind = kind.and_then(|it| it.of_entry(&name));
            if is_behind_link && kind.is_none() {
                continue;
            }
            let path = dir.join(name);
            let descends = is_dir && (kind.is_some() || disk.link_target(&path).is_none());
            if descends && !self.empty(&path, kind, is_behind_link)? {
                return Ok(false);
            }
            if self.entries_left == 0 {
                return Ok(false);
            }
            let removed = if descends {
                remove_emptied(disk, &path)
            } else {
                disk.remove_file(&path)
            };
            match removed {
                Ok(()) => self.entries_left -= 1,
                // Only foreign files are left in it.
                Err(error)
                    if is_behind_link && error.kind() == io::ErrorKind::DirectoryNotEmpty => {}
                Err(error) => return Err(io_error("remove", &path)(error)),
            }
        }
        Ok(true)
    }
}
