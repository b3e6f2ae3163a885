//! Measures the memory that counts against the broker's hard limit and that the kernel cannot
//! reclaim.

use std::fmt;
use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use crate::runtime::limits::MIB;

/// The rows of `memory.stat` for unreclaimable memory other than `anon` and `sock`. The row `kernel`
/// is not used: it includes caches that the kernel reclaims, and Linux has it only since 5.18.
const OTHER_ROWS: [&str; 6] = [
    "shmem",
    "kernel_stack",
    "pagetables",
    "percpu",
    "vmalloc",
    "slab_unreclaimable",
];

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Charged {
    pub(super) anonymous_bytes: u64,
    pub(super) socket_bytes: u64,
    pub(super) other_bytes: u64,
}

impl Charged {
    pub(super) fn total_bytes(self) -> u64 {
        self.anonymous_bytes + self.socket_bytes + self.other_bytes
    }

    /// Parses cgroup v2's `memory.stat`. Rows that this kernel lacks count as 0, except `anon`.
    fn parse(text: &str) -> Option<Charged> {
        let value = |name: &str| {
            let mut rows = text.lines().filter_map(|line| line.split_once(' '));
            let (_, bytes) = rows.find(|(row, _)| *row == name)?;
            bytes.parse::<u64>().ok()
        };
        Some(Charged {
            anonymous_bytes: value("anon")?,
            socket_bytes: value("sock").unwrap_or(0),
            other_bytes: OTHER_ROWS.into_iter().filter_map(value).sum(),
        })
    }
}

impl fmt::Display for Charged {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} MiB of process memory", self.anonymous_bytes / MIB)?;
        for (bytes, part) in [
            (self.socket_bytes, "socket buffers"),
            (self.other_bytes, "kernel memory and tmpfs files"),
        ] {
            if bytes >= MIB {
                write!(f, ", {} MiB of {part}", bytes / MIB)?;
            }
        }
        Ok(())
    }
}

/// The file `memory.stat` of a cgroup v2. It stays open, so that reading it needs no free
/// descriptor.
pub(super) struct CgroupStat(File);

impl CgroupStat {
    /// Opens the statistics of the cgroup that has this limit. Returns `None` under cgroup v1, whose
    /// limit does not cover socket buffers.
    pub(super) fn open(limit_file: &Path) -> Option<CgroupStat> {
        if !limit_file.ends_with("memory.max") {
            return None;
        }
        let file = File::open(limit_file.with_file_name("memory.stat"));
        file.ok().map(CgroupStat)
    }

    pub(super) fn read(&self) -> Option<Charged> {
        // The file may be longer, but the rows that we need are among its first.
        let mut buffer = [0; 4_096];
        let length = self.0.read_at(&mut buffer, 0).ok()?;
        Charged::parse(str::from_utf8(&buffer[..length]).ok()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn socket_buffers_count_and_reclaimable_caches_do_not() {
        let cgroup = tempfile::tempdir().unwrap();
        let rows = [
            ("anon", 52),
            ("file", 8),
            ("kernel", 13),
            ("kernel_stack", 1),
            ("sock", 437),
            ("anon_thp", 20),
            ("slab_reclaimable", 10),
            ("slab_unreclaimable", 2),
        ];
        let text = rows.map(|(row, mib)| format!("{row} {}\n", mib * MIB));
        std::fs::write(cgroup.path().join("memory.stat"), text.concat()).unwrap();
        let open = |limit_name| CgroupStat::open(&cgroup.path().join(limit_name));
        let charged = open("memory.max").unwrap().read().unwrap();
        assert_eq!(charged.total_bytes(), 492 * MIB);
        assert_eq!(
            charged.to_string(),
            "52 MiB of process memory, 437 MiB of socket buffers, 3 MiB of kernel memory and tmpfs \
             files"
        );
        assert!(open("memory.limit_in_bytes").is_none());
        assert_eq!(Charged::parse("rss 1\n"), None);
    }
}
