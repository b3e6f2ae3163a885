//! Symbolic links in a data directory, with which an operator puts a part of it on another disk.
//! Paths in this module are absolute.

use super::syscalls;
use crate::layout::PathKind;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{MetadataExt as _, symlink};
use std::path::{Path, PathBuf};

/// Extension of a directory that could not leave its file system, and was renamed there instead.
const MOVED: &str = "moved";

/// Fails if `path` is a link without a target.
pub(super) fn check_target(path: &Path) -> io::Result<()> {
    if let Ok(target) = fs::read_link(path)
        && let Err(error) = fs::metadata(path)
    {
        let problem = format!("cannot be opened ({error})");
        return Err(io::Error::other(describe_unmounted(
            path, &target, &problem,
        )));
    }
    Ok(())
}

/// Describes a link whose files are missing, with the remedy.
pub(super) fn describe_unmounted(link: &Path, target: &Path, problem: &str) -> String {
    format!(
        "follow {}: it is a symbolic link to {}, which {problem}; mount that disk or correct the \
         link, and start again. Only if the disk is lost, remove the link",
        link.display(),
        target.display()
    )
}

/// One of the broker's directories that is a symbolic link.
pub(super) struct Link {
    pub(super) path: PathBuf,
    pub(super) kind: PathKind,
}

/// Returns the broker's linked directories below `dir`. Fails if one of its paths is a link without
/// a target: the files would seem lost, although their disk may only be unmounted.
pub(super) fn find(dir: &Path, kind: PathKind) -> io::Result<Vec<Link>> {
    let mut links = Vec::new();
    // The code that needs an unreadable directory reports it. It may affect only one partition.
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        let Some(kind) = kind.of_entry(&entry.file_name().to_string_lossy()) else {
            continue;
        };
        if entry.file_type().is_ok_and(|it| it.is_symlink()) {
            let path = entry.path();
            check_target(&path)?;
            if path.is_dir() {
                links.push(Link { path, kind });
            }
        }
        if kind != PathKind::Leaf {
            links.extend(find(&entry.path(), kind)?);
        }
    }
    Ok(links)
}

/// Renames `from`, so that `to` leads to the same contents even if `from` is a relative link, or a
/// directory on another file system. Both paths are below `root`.
pub(super) fn rename(root: &Path, from: &Path, to: &Path) -> io::Result<()> {
    if from.parent() != to.parent() && fs::read_link(from).is_ok_and(|it| it.is_relative()) {
        make_absolute(from)?;
    }
    match fs::rename(from, to) {
        Err(error) if error.kind() == io::ErrorKind::CrossesDevices && from.is_dir() => {
            let moved = unused_path(&top_of_file_system(root, from)?, to);
            // The link comes last, because a link without a target would prevent the next start.
            // After a crash in between, the directory stays on its disk until an operator removes it.
            fs::rename(from, &moved)?;
            sync_parent(&moved)?;
            sync_parent(from)?;
            symlink(&moved, to)
        }
        renamed => renamed,
    }
}

/// Removes a link. If [`rename`] has created its target, removes that too, provided that it is empty.
pub(super) fn remove(link: &Path) -> io::Result<()> {
    let target = fs::read_link(link)?;
    fs::remove_file(link)?;
    if target.extension().is_some_and(|it| it == MOVED) {
        // A power loss must not bring the link back without its target.
        sync_parent(link)?;
        drop(fs::remove_dir(target));
    }
    Ok(())
}

/// Atomically replaces a relative link with an absolute one.
fn make_absolute(link: &Path) -> io::Result<()> {
    let temporary = link.with_extension("link.tmp");
    // An interrupted call may have left it.
    drop(fs::remove_file(&temporary));
    symlink(fs::canonicalize(link)?, &temporary)?;
    fs::rename(temporary, link)
}

/// Returns the real path of the outermost directory that contains `path`, is on its file system,
/// and belongs to the data directory.
fn top_of_file_system(root: &Path, path: &Path) -> io::Result<PathBuf> {
    let mut top = path.parent().unwrap_or(root);
    let device = fs::metadata(top)?.dev();
    while top != root
        && !top.is_symlink()
        && let Some(parent) = top.parent()
        && fs::metadata(parent)?.dev() == device
    {
        top = parent;
    }
    fs::canonicalize(top)
}

/// Returns a free path in `dir` whose name starts with that of `like`.
fn unused_path(dir: &Path, like: &Path) -> PathBuf {
    let name = like.file_name().unwrap_or_default().display();
    let mut path = dir.join(format!("{name}.{MOVED}"));
    let mut number = 1;
    while path.exists() {
        number += 1;
        path = dir.join(format!("{name}.{number}.{MOVED}"));
    }
    path
}

fn sync_parent(path: &Path) -> io::Result<()> {
    syscalls::sync_all(File::open(path.parent().unwrap_or(path))?)
}
