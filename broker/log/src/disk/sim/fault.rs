//! Fault injection: selects the calls that fail, and their error.

use std::io;
use std::path::Path;

use rustix::io::Errno;

/// A call on a simulated disk or file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SimOp {
    /// `Disk::open`.
    Open,
    /// `DiskFile::read_at` and `read_at_uncached`.
    Read,
    /// `DiskFile::write_at`. On failure, a prefix of the bytes is written.
    Write,
    /// `DiskFile::sync`. On failure, some pages reach the device and all are marked clean.
    Sync,
    /// `DiskFile::truncate`.
    Truncate,
    /// `DiskFile::allocate`.
    Allocate,
    /// `Disk::exists`, `Disk::list` and `DiskFile::len`.
    Stat,
    /// `Disk::create_dir_all`.
    CreateDir,
    /// `Disk::rename`.
    Rename,
    /// `Disk::link`: the path is the new name.
    Link,
    /// `Disk::remove_file` and `Disk::remove_dir`.
    Remove,
    /// `Disk::sync_dir`.
    SyncDir,
}

/// Makes matching calls fail, with EIO by default. Without a filter, every call matches.
#[derive(Clone, Debug)]
pub struct Fault {
    op: Option<SimOp>,
    path_part: String,
    calls_to_skip: u64,
    times: u64,
    errno: i32,
}

impl Fault {
    /// Fails every call from now on, like a dead disk.
    pub fn every() -> Fault {
        Fault {
            op: None,
            path_part: String::new(),
            calls_to_skip: 0,
            times: u64::MAX,
            errno: Errno::IO.raw_os_error(),
        }
    }

    /// Fails the next call of this kind, once.
    pub fn once(op: SimOp) -> Fault {
        Fault {
            op: Some(op),
            times: 1,
            ..Fault::every()
        }
    }

    /// Matches only calls whose path contains `part`. An open file has the path it was opened with.
    pub fn on_path(self, part: &str) -> Fault {
        Fault {
            path_part: part.to_owned(),
            ..self
        }
    }

    /// Lets this many matching calls succeed first.
    pub fn after(self, calls: u64) -> Fault {
        Fault {
            calls_to_skip: calls,
            ..self
        }
    }

    /// Fails this many matching calls.
    pub fn times(self, calls: u64) -> Fault {
        Fault {
            times: calls,
            ..self
        }
    }

    /// Fails with ENOSPC instead of EIO.
    pub fn disk_full(self) -> Fault {
        self.with_errno(Errno::NOSPC.raw_os_error())
    }

    /// Fails with this OS error instead of EIO.
    pub fn with_errno(self, errno: i32) -> Fault {
        Fault { errno, ..self }
    }
}

/// Identifies an injected fault, to query how often it has triggered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FaultId(usize);

#[derive(Clone, Default)]
pub(super) struct Faults {
    /// Each injected fault, with the number of calls that matched it and the number of calls that
    /// it made fail.
    injected: Vec<(Fault, u64, u64)>,
}

impl Faults {
    pub(super) fn inject(&mut self, fault: Fault) -> FaultId {
        self.injected.push((fault, 0, 0));
        FaultId(self.injected.len() - 1)
    }

    pub(super) fn trigger_count(&self, FaultId(number): FaultId) -> u64 {
        self.injected[number].2
    }

    /// Counts a call and returns an error if a fault triggers.
    pub(super) fn check(&mut self, op: SimOp, path: &Path) -> io::Result<()> {
        let mut error = None;
        for (fault, calls, triggered) in &mut self.injected {
            let op_matches = fault.op.is_none_or(|wanted| wanted == op);
            if !op_matches || !path.to_string_lossy().contains(&fault.path_part) {
                continue;
            }
            *calls += 1;
            if *calls > fault.calls_to_skip && *triggered < fault.times {
                *triggered += 1;
                error = Some(io::Error::from_raw_os_error(fault.errno));
            }
        }
        error.map_or(Ok(()), Err)
    }
}

pub(super) fn no_space() -> io::Error {
    io::Error::from_raw_os_error(Errno::NOSPC.raw_os_error())
}
