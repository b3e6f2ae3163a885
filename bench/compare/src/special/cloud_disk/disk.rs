//! An ext4 file system on a throttled loop device.

use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use tempfile::TempDir;

use super::throttle::{BYTES_PER_SECOND, Throttle, WRITES_PER_SECOND};
use crate::process::output;
use crate::progress::log_progress;

/// The size of the disk image. It is large because Headwater would shrink its journal on a small
/// disk. The image is sparse, so it takes little space.
const IMAGE_BYTES: u64 = 32 << 30;

/// Turns lazy initialisation off, because it would write during the measurements.
const MKFS_OPTIONS: &str =
    "-q -b 4096 -N 65536 -J size=64 -E lazy_itable_init=0,lazy_journal_init=0";

/// The kernel counts I/O in sectors of this size, whatever the device's real sector size.
const SECTOR_BYTES: f64 = 512.0;

const PROBE_SECONDS: u64 = 2;

/// When the throttle is tested, the measured rate may exceed its limit by this factor. The kernel
/// allows a burst of 100 ms worth of writes in advance.
const PROBE_TOLERANCE: f64 = 1.1;

/// A mounted disk. Dropping it unmounts and removes it, so the processes that use it must stop
/// first.
pub(super) struct Disk<'a> {
    throttle: &'a Throttle,
    device: PathBuf,
    is_mounted: bool,
    mount_point: TempDir,
}

/// The writes that one disk completed in a period.
pub(super) struct Writes {
    pub(super) operations: f64,
    pub(super) bytes: f64,
    pub(super) seconds: f64,
}

impl<'a> Disk<'a> {
    pub(super) fn create(throttle: &'a Throttle) -> Result<Disk<'a>> {
        // The image file is unlinked when this function returns. The loop device keeps it open
        // until the disk is dropped.
        let image = tempfile::NamedTempFile::new()?;
        image.as_file().set_len(IMAGE_BYTES)?;
        run("mkfs.ext4", MKFS_OPTIONS, &[image.path()])?;
        let mount_point = TempDir::with_prefix("headwater-cloud-disk-")?;
        let device = run("losetup", "--find --show --direct-io=on", &[image.path()])?;
        let mut disk = Disk {
            throttle,
            device: device.trim().into(),
            is_mounted: false,
            mount_point,
        };
        run("mount", "-t ext4", &[&disk.device, disk.path()])?;
        disk.is_mounted = true;
        throttle.limit(&disk.attribute("dev")?)?;
        Ok(disk)
    }

    pub(super) fn path(&self) -> &Path {
        self.mount_point.path()
    }

    pub(super) fn free_bytes(&self) -> Result<u64> {
        let space = rustix::fs::statvfs(self.path())?;
        Ok(space.f_bfree * space.f_frsize)
    }

    /// Returns the space of deleted files to the host.
    pub(super) fn trim(&self) -> Result<()> {
        self.sync()?;
        run("fstrim", "", &[self.path()]).map(drop)
    }

    /// Checks that the throttle works: even a writer that never syncs must stay within the limits.
    pub(super) fn probe(&self) -> Result<()> {
        let file = tempfile::tempfile_in(self.path())?;
        let write = |file: &File, count: u64, bytes: usize, stride: u64| {
            let block = vec![1; bytes];
            let work = || Ok((0..count).try_for_each(|at| file.write_all_at(&block, at * stride))?);
            count_writes(std::slice::from_ref(self), work).map(|((), writes)| writes)
        };
        // Write single pages. Larger writes would make the page cache use large folios, which are
        // written back whole.
        let dense = write(
            &file,
            (PROBE_SECONDS * BYTES_PER_SECOND) >> 12,
            1 << 12,
            1 << 12,
        )?;
        let scattered = write(&file, PROBE_SECONDS * WRITES_PER_SECOND, 1 << 12, 1 << 15)?;
        let bytes = dense.bytes / dense.seconds;
        let operations = scattered.operations / scattered.seconds;
        let rates = format!(
            "an unsynced writer reaches {:.0} MiB/s and {operations:.0} writes/s",
            bytes / f64::from(1 << 20)
        );
        ensure!(
            bytes <= PROBE_TOLERANCE * BYTES_PER_SECOND as f64
                && operations <= PROBE_TOLERANCE * WRITES_PER_SECOND as f64,
            "the kernel does not enforce the disk's limits: {rates}"
        );
        log_progress(rates);
        drop(file);
        self.trim()
    }

    fn sync(&self) -> Result<()> {
        run("sync", "--file-system", &[self.path()]).map(drop)
    }

    fn attribute(&self, name: &str) -> Result<String> {
        let device = self.device.file_name().context("losetup named no device")?;
        let text = fs::read_to_string(Path::new("/sys/block").join(device).join(name))?;
        Ok(text.trim().to_owned())
    }
}

impl Drop for Disk<'_> {
    fn drop(&mut self) {
        // Remove the limit first. It belongs to the loop device, and would slow that device's next
        // user.
        let mut results = vec![
            self.attribute("dev")
                .and_then(|it| self.throttle.remove_limit(&it)),
        ];
        if self.is_mounted {
            results.push(run("umount", "--lazy", &[self.path()]).map(drop));
        }
        results.push(run("losetup", "--detach", &[&self.device]).map(drop));
        for error in results.into_iter().filter_map(Result::err) {
            log_progress(format_args!(
                "{} was not released: {error:#}",
                self.device.display()
            ));
        }
    }
}

/// Returns the result of `work` and the mean writes of the disks, up to the end of a final sync.
pub(super) fn count_writes<T>(
    disks: &[Disk<'_>],
    work: impl FnOnce() -> Result<T>,
) -> Result<(T, Writes)> {
    let totals = || -> Result<(f64, f64)> {
        let counters = on_each(disks, |disk| {
            disk.sync()?;
            parse_stat(&disk.attribute("stat")?)
        })?;
        Ok(counters
            .iter()
            .fold((0.0, 0.0), |sum, it| (sum.0 + it.0, sum.1 + it.1)))
    };
    let before = totals()?;
    let started = Instant::now();
    let result = work()?;
    let after = totals()?;
    let writes = Writes {
        operations: (after.0 - before.0) / disks.len() as f64,
        bytes: (after.1 - before.1) / disks.len() as f64,
        seconds: started.elapsed().as_secs_f64(),
    };
    Ok((result, writes))
}

/// Calls `work` for all disks concurrently.
pub(super) fn on_each<T: Send>(
    disks: &[Disk<'_>],
    work: impl Fn(&Disk<'_>) -> Result<T> + Sync,
) -> Result<Vec<T>> {
    std::thread::scope(|scope| {
        let threads: Vec<_> = disks
            .iter()
            .map(|disk| scope.spawn(|| work(disk)))
            .collect();
        threads
            .into_iter()
            .map(|it| it.join().ok().context("a thread has panicked")?)
            .collect()
    })
}

/// Runs a program in its own process group, so that Ctrl-C cannot leave its work half done.
fn run(program: &str, options: &str, paths: &[&Path]) -> Result<String> {
    output(
        Command::new(program)
            .args(options.split_whitespace())
            .args(paths)
            .process_group(0),
    )
}

/// Returns the write operations and bytes. See Linux's `Documentation/block/stat.rst`.
fn parse_stat(stat: &str) -> Result<(f64, f64)> {
    let field = |index| -> Result<f64> {
        Ok(stat
            .split_whitespace()
            .nth(index)
            .context("the device has too few counters")?
            .parse()?)
    };
    Ok((field(4)?, field(6)? * SECTOR_BYTES))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn write_operations_and_bytes_are_parsed() {
        assert_eq!(
            parse_stat("  1  2 3 4  50 6 8 9 0").unwrap(),
            (50.0, 4096.0)
        );
        assert!(parse_stat("1 2 3 4 50").is_err());
    }
}
