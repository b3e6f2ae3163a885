//! Measures the file systems over which symbolic links spread a data directory.

use super::links::Link;
use crate::{DiskSpace, FileSystem};
use rustix::io::{Errno, retry_on_intr};
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

/// The links to other file systems, by device number.
#[derive(Default)]
pub(super) struct LinkedDevices(BTreeMap<u64, Vec<PathBuf>>);

impl LinkedDevices {
    /// Omits the tier: while it is full, segments wait on the other disks and produce continues.
    pub(super) fn of(root: &Path, links: Vec<Link>) -> io::Result<LinkedDevices> {
        let tier = root.join("tier");
        let mut devices = BTreeMap::<u64, Vec<PathBuf>>::new();
        for link in links.into_iter().filter(|link| link.path != tier) {
            let device = fs::metadata(&link.path)?.dev();
            devices.entry(device).or_default().push(link.path);
        }
        devices.remove(&fs::metadata(root)?.dev());
        Ok(LinkedDevices(devices))
    }

    /// Measures the file system of `root`, and each other one that still has a link. A link is
    /// removed with its topic or replica.
    pub(super) fn measure(&self, root: &Path) -> io::Result<Vec<FileSystem>> {
        let space = measure(root)?;
        let mut measured = vec![FileSystem { link: None, space }];
        for links in self.0.values() {
            let Some(link) = links.iter().find(|link| link.is_symlink()) else {
                continue;
            };
            let space = match measure(link) {
                // The link has just been removed.
                Err(Errno::NOENT) => continue,
                space => space?,
            };
            let link = link.strip_prefix(root).ok().map(Path::to_owned);
            measured.push(FileSystem { link, space });
        }
        Ok(measured)
    }
}

fn measure(path: &Path) -> Result<DiskSpace, Errno> {
    let stat = retry_on_intr(|| rustix::fs::statvfs(path))?;
    Ok(DiskSpace {
        total_bytes: stat.f_blocks.saturating_mul(stat.f_frsize),
        free_bytes: stat.f_bavail.saturating_mul(stat.f_frsize),
    })
}
