//! A small file system for disk-full tests.

use std::path::Path;
use std::process::Command;

/// A 64 MiB tmpfs. Unmounted on drop.
pub struct SmallDisk(tempfile::TempDir);

impl SmallDisk {
    /// Segment size in [`SmallDisk::settings`].
    pub const SEGMENT_BYTES: u64 = 1 << 20;

    /// Mounts the file system. Requires root; see [`crate::require_root`].
    pub fn mount() -> SmallDisk {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let mut mount = Command::new("mount");
        mount
            .args(["-t", "tmpfs", "-o", "size=64m", "headwater-e2e"])
            .arg(directory.path());
        let mounted = mount.status().expect("mount runs");
        assert!(mounted.success(), "mounting a tmpfs has failed");
        SmallDisk(directory)
    }

    /// Returns the mount point.
    pub fn path(&self) -> &Path {
        self.0.path()
    }

    /// Returns broker settings for this disk: watermarks that fit its size, small segments and
    /// frequent retention checks.
    pub fn settings() -> Vec<String> {
        let settings = [
            "disk_guard.reserve_bytes=4MiB",
            "disk_guard.low_water_bytes=8MiB",
            "disk_guard.high_water_bytes=16MiB",
            "topics.segment_bytes=1MiB",
            "storage.retention_check_interval=100ms",
        ];
        settings.map(str::to_owned).to_vec()
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        // If unmounting fails, the only consequence is a leftover temporary directory.
        let _ = Command::new("umount")
            .arg("--lazy")
            .arg(self.path())
            .status();
    }
}
