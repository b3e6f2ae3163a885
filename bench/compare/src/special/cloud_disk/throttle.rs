//! Write limits for single block devices, with cgroup v1 or v2.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};

use crate::progress::log_progress;

/// The limits of a default AWS gp3 volume.
pub(super) const WRITES_PER_SECOND: u64 = 3_000;
pub(super) const BYTES_PER_SECOND: u64 = 125 << 20;

const V1_ROOT: &str = "/sys/fs/cgroup/blkio";
const V2_ROOT: &str = "/sys/fs/cgroup";

/// The cgroup setup that enforces the limits. They apply to this process, to the children that it
/// starts later, and to the write-back of their dirty pages.
pub(super) enum Throttle {
    /// Cgroup v1 charges write-back and ext4's journal to the root cgroup, so a new cgroup would
    /// not limit a writer that does not sync. The rules are therefore set in the root, each for one
    /// device.
    V1,
    /// This process has moved to the cgroup `group`, and returns to `origin` on drop.
    V2 { group: PathBuf, origin: PathBuf },
}

impl Throttle {
    pub(super) fn new() -> Result<Throttle> {
        let memberships = fs::read_to_string("/proc/self/cgroup")?;
        if let Some(group) = group_of(&memberships, "blkio") {
            ensure!(
                group.is_empty(),
                "cgroup v1 limits write-back only in the root blkio cgroup: start the benchmark there, not in {group}"
            );
            return Ok(Throttle::V1);
        }
        let root = Path::new(V2_ROOT);
        let origin = root.join(group_of(&memberships, "").context("this scenario needs cgroups")?);
        let enabled = fs::read_to_string(root.join("cgroup.subtree_control")).unwrap_or_default();
        // The memory controller is needed too, because it attributes write-back to the process that
        // wrote the page.
        for controller in ["io", "memory"] {
            ensure!(
                enabled.split_whitespace().any(|it| it == controller),
                "this scenario needs a cgroup controller: write +{controller} to {V2_ROOT}/cgroup.subtree_control"
            );
        }
        let group = root.join(format!("headwater-compare-{}", std::process::id()));
        fs::create_dir(&group).with_context(|| format!("cannot create {}", group.display()))?;
        let throttle = Throttle::V2 {
            group: group.clone(),
            origin,
        };
        enter(&group)?;
        Ok(throttle)
    }

    /// Applies the limits to `device`, which is given as `major:minor`.
    pub(super) fn limit(&self, device: &str) -> Result<()> {
        self.set(
            device,
            &WRITES_PER_SECOND.to_string(),
            &BYTES_PER_SECOND.to_string(),
        )
    }

    pub(super) fn remove_limit(&self, device: &str) -> Result<()> {
        match self {
            Throttle::V1 => self.set(device, "0", "0"),
            Throttle::V2 { .. } => self.set(device, "max", "max"),
        }
    }

    fn set(&self, device: &str, writes: &str, bytes: &str) -> Result<()> {
        match self {
            Throttle::V1 => {
                let file =
                    |unit| Path::new(V1_ROOT).join(format!("blkio.throttle.write_{unit}_device"));
                write(&file("iops"), &format!("{device} {writes}"))?;
                write(&file("bps"), &format!("{device} {bytes}"))
            }
            Throttle::V2 { group, .. } => write(
                &group.join("io.max"),
                &format!("{device} wiops={writes} wbps={bytes}"),
            ),
        }
    }
}

impl Drop for Throttle {
    fn drop(&mut self) {
        if let Throttle::V2 { group, origin } = &*self
            && let Err(error) = enter(origin).and_then(|()| Ok(fs::remove_dir(group)?))
        {
            log_progress(format_args!(
                "{} was not removed: {error:#}",
                group.display()
            ));
        }
    }
}

fn enter(group: &Path) -> Result<()> {
    write(&group.join("cgroup.procs"), &std::process::id().to_string())
}

fn write(file: &Path, text: &str) -> Result<()> {
    fs::write(file, text).with_context(|| format!("cannot write {text} to {}", file.display()))
}

/// Returns the cgroup of `controller` in `memberships`, relative to the hierarchy's root. For
/// cgroup v2, `controller` is empty.
fn group_of<'a>(memberships: &'a str, controller: &str) -> Option<&'a str> {
    memberships.lines().find_map(|line| {
        let (controllers, path) = line.split_once(':')?.1.split_once(":/")?;
        controllers
            .split(',')
            .any(|it| it == controller)
            .then_some(path)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cgroup_is_found_in_both_versions() {
        let hybrid = "7:cpu,blkio:/\n4:memory:/a\n0::/b/c\n";
        assert_eq!(group_of(hybrid, "blkio"), Some(""));
        assert_eq!(group_of(hybrid, ""), Some("b/c"));
        assert_eq!(group_of("0::/b\n", "blkio"), None);
    }
}
