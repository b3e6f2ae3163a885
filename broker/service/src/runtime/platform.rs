//! Properties of the machine that Linux and macOS expose differently.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;

use rustix::process::{Resource, getrlimit, setrlimit};

#[cfg(target_os = "linux")]
pub(crate) fn physical_memory_bytes() -> io::Result<u64> {
    let kernel = rustix::system::sysinfo();
    Ok(kernel.totalram * u64::from(kernel.mem_unit))
}

#[cfg(not(target_os = "linux"))]
pub(crate) fn physical_memory_bytes() -> io::Result<u64> {
    sysctl("hw.memsize")?.parse().map_err(io::Error::other)
}

/// The memory of this process. The file stays open, so that reading it needs no free descriptor.
pub(crate) struct ResidentMemory(File);

impl ResidentMemory {
    pub(crate) fn open() -> io::Result<ResidentMemory> {
        File::open("/proc/self/statm").map(ResidentMemory)
    }

    /// Returns the resident memory that no file backs, and that the kernel thus cannot reclaim.
    pub(crate) fn anonymous_bytes(&self) -> Option<u64> {
        let mut buffer = [0; 128];
        let length = self.0.read_at(&mut buffer, 0).ok()?;
        let fields = str::from_utf8(&buffer[..length]).ok()?.split(' ');
        let mut pages = fields.map_while(|it| it.parse::<u64>().ok());
        let resident = pages.nth(1)?;
        let shared = pages.next()?;
        Some(resident.saturating_sub(shared) * rustix::param::page_size() as u64)
    }
}

/// Returns the kernel's boot id, or an empty string if the platform has none.
pub fn boot_id() -> String {
    let text = if cfg!(target_os = "linux") {
        std::fs::read_to_string("/proc/sys/kernel/random/boot_id")
    } else {
        sysctl("kern.bootsessionuuid")
    };
    text.unwrap_or_default().trim().to_owned()
}

/// Raises the file descriptor limit to the system's maximum, and returns it.
pub fn raise_descriptor_limit() -> usize {
    let mut limit = getrlimit(Resource::Nofile);
    // macOS reports no hard limit, but enforces the one in this kernel setting.
    let maximum = limit
        .maximum
        .or_else(|| sysctl("kern.maxfilesperproc").ok()?.parse().ok());
    if limit.current != maximum {
        limit.current = maximum;
        if let Err(error) = setrlimit(Resource::Nofile, limit) {
            tracing::warn!(%error, "cannot raise the limit of open files");
        }
    }
    let current = getrlimit(Resource::Nofile).current;
    current.map_or(usize::MAX, |current| {
        usize::try_from(current).unwrap_or(usize::MAX)
    })
}

/// Reads a kernel setting by running the `sysctl` program, because the system call has no safe
/// binding.
fn sysctl(name: &str) -> io::Result<String> {
    let output = std::process::Command::new("/usr/sbin/sysctl")
        .args(["-n", name])
        .output()?;
    if !output.status.success() {
        return Err(io::Error::other(format!("sysctl cannot read {name}")));
    }
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
