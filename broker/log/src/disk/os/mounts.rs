//! Detects a symbolic link to a disk that is not mounted.
//!
//! A link to a mount point leads to an empty directory while the disk is absent. The broker would
//! miss its files, and whatever it wrote there would be hidden by the next mount. So one rule
//! applies to every link: it must lead to the same directory as at the last start, or to some of
//! the broker's files, or to a directory that the operator has confirmed.
//!
//! The directories are recorded in the data directory. A marker behind each link would prevent a
//! rollback: older releases fail to start if a linked `topics` has a file that they do not know.

use super::OsDisk;
use super::links::{Link, describe_unmounted};
use crate::files;
use crate::layout::is_own_entry;
use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::UNIX_EPOCH;

/// Has a line for each link of the last start.
const RECORD_FILE: &str = "links";

/// An operator creates this file in an empty directory to confirm that it is the intended one.
const CONFIRMATION_FILE: &str = "accept-link";

/// Fails if one of `links` breaks the rule. Otherwise records them, in place of the earlier ones.
pub(super) fn check_and_record(disk: &OsDisk, links: &[Link]) -> io::Result<()> {
    let record = Path::new(RECORD_FILE);
    let recorded = files::read_small(disk, record).map_err(io::Error::other)?;
    let recorded = String::from_utf8_lossy(recorded.as_deref().unwrap_or_default());
    let known: BTreeSet<&str> = recorded.lines().collect();
    let mut lines = BTreeSet::new();
    for link in links {
        let name = link.path.strip_prefix(&disk.root).unwrap_or(&link.path);
        // A deletion leaves its directory empty, and nothing in it is needed.
        if name.to_string_lossy().contains(".deleted") {
            continue;
        }
        let line = describe_directory(name, &link.path)?;
        if !known.contains(line.as_str()) {
            check_contents(name, link)?;
        }
        lines.insert(line);
    }
    let current: String = lines.into_iter().map(|line| line + "\n").collect();
    if current != recorded {
        match files::replace(disk, record, current.as_bytes(), true) {
            // A broker must start on a full disk. The next start checks the contents again.
            Err(error) if error.is_full() => return Ok(()),
            written => written.map_err(io::Error::other)?,
        }
    }
    // A confirmation that stayed on a bare mount point would also apply to later starts.
    for link in links {
        let confirmation = link.path.join(CONFIRMATION_FILE);
        if confirmation.exists() {
            fs::remove_file(confirmation)?;
        }
    }
    Ok(())
}

/// Returns a link's line in the record. The inode number and creation time identify the directory.
/// Its device number is omitted, because that can change with every boot.
fn describe_directory(name: &Path, path: &Path) -> io::Result<String> {
    let metadata = fs::metadata(path)?;
    let created = metadata.created().unwrap_or(UNIX_EPOCH);
    let created_ns = created
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default()
        .as_nanos();
    // The journal has this name for a moment after its replay.
    let name = name.to_string_lossy().replace("journal.done", "journal");
    Ok(format!("{name} {} {created_ns}", metadata.ino()))
}

/// Fails unless the link leads to one of the broker's files, or to a confirmation.
fn check_contents(name: &Path, link: &Link) -> io::Result<()> {
    for entry in fs::read_dir(&link.path)? {
        let entry = entry?.file_name();
        if entry == CONFIRMATION_FILE || is_own_entry(name, link.kind, &entry.to_string_lossy()) {
            return Ok(());
        }
    }
    let target = fs::read_link(&link.path)?;
    Err(io::Error::other(format!(
        "{}. If the disk is mounted and the directory is meant to be empty, create the file {}",
        describe_unmounted(&link.path, &target, "has none of the broker's files"),
        link.path.join(CONFIRMATION_FILE).display()
    )))
}
