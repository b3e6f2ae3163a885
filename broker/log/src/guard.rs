//! Disk guard: rejects produce requests before the disk is completely full, and holds a reserve of
//! space for the operations that must keep working on a full disk.
//!
//! A reserve file occupies space during normal operation. When even a metadata write or a deletion
//! hits ENOSPC, the reserve is released ([`DiskGuard::release_reserve`]), and it is reallocated
//! once there is free space. The space needed to reallocate the reserve does not count as free, so
//! releasing the reserve does not by itself let produce requests resume.

use crate::{Disk, DiskFile, DiskSpace, LogError};
use std::io;
use std::path::Path;
use std::sync::Arc;

/// A file that only occupies space.
const RESERVE_FILE: &str = "reserve";

/// An empty marker file that exists while the disk counts as full. When free space is between the
/// low and the high watermark, the state depends on the previous state, so this file preserves it
/// across a restart.
const FULL_FILE: &str = "full";

/// Chunk size for writing the reserve if the file system cannot preallocate.
const ZEROS_BYTES: usize = 1 << 20;

/// Thresholds for treating the disk as full. `low_bytes <= high_bytes`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GuardLimits {
    /// Size of the reserve file.
    pub reserve_bytes: u64,
    /// Low watermark: the disk becomes full when less than this is free.
    pub low_bytes: u64,
    /// High watermark: the disk stops being full when this much is free.
    pub high_bytes: u64,
}

/// Whether produce requests are accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskState {
    /// There is enough free space.
    Ok,
    /// Produce is rejected. Reads, metadata changes, delete-records and deletions continue.
    Full,
}

/// The result of [`decide`], a pure function so that every case is easy to test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Decision {
    state: DiskState,
    allocate_reserve: bool,
}

fn decide(limits: GuardLimits, state: DiskState, held_bytes: u64, space: DiskSpace) -> Decision {
    let missing_reserve_bytes = limits.reserve_bytes.saturating_sub(held_bytes);
    let usable_bytes = space.free_bytes.saturating_sub(missing_reserve_bytes);
    let state = match state {
        _ if usable_bytes < limits.low_bytes => DiskState::Full,
        _ if usable_bytes >= limits.high_bytes => DiskState::Ok,
        unchanged => unchanged,
    };
    Decision {
        state,
        allocate_reserve: missing_reserve_bytes > 0 && usable_bytes >= limits.low_bytes,
    }
}

/// Monitors the free space of a data directory. The broker calls [`DiskGuard::check`] about once a
/// second.
pub struct DiskGuard {
    disk: Arc<dyn Disk>,
    limits: GuardLimits,
    state: DiskState,
    reserve: Arc<dyn DiskFile>,
    held_bytes: u64,
}

impl DiskGuard {
    /// Allocates the reserve if there is space for it. A full disk is not an error: reads and
    /// deletions must keep working.
    pub fn open(disk: Arc<dyn Disk>, limits: GuardLimits) -> Result<DiskGuard, LogError> {
        assert!(
            limits.low_bytes <= limits.high_bytes,
            "the low watermark must not exceed the high watermark"
        );
        let reserve = disk
            .open(Path::new(RESERVE_FILE), true)
            .map_err(reserve_error("open"))?;
        let held_bytes = reserve.len().map_err(reserve_error("open"))?;
        let was_full = disk.exists(Path::new(FULL_FILE));
        let state = if was_full.map_err(reserve_error("stat"))? {
            DiskState::Full
        } else {
            DiskState::Ok
        };
        let mut guard = DiskGuard {
            disk,
            limits,
            state,
            reserve,
            held_bytes,
        };
        if held_bytes > limits.reserve_bytes {
            guard.shrink(limits.reserve_bytes)?;
        }
        guard.check()?;
        Ok(guard)
    }

    /// Returns the state as of the last check.
    pub fn state(&self) -> DiskState {
        self.state
    }

    /// Returns the current size of the reserve file: `GuardLimits::reserve_bytes` or 0, unless a
    /// crash interrupted its allocation.
    pub fn reserve_held_bytes(&self) -> u64 {
        self.held_bytes
    }

    /// Checks the free space, and reallocates a missing reserve if there is space for it. Blocking.
    pub fn check(&mut self) -> Result<DiskState, LogError> {
        let space = self.disk.space().map_err(reserve_error("measure"))?;
        let decision = decide(self.limits, self.state, self.held_bytes, space);
        self.set_state(decision.state);
        if decision.allocate_reserve {
            self.allocate_reserve()?;
        }
        Ok(self.state)
    }

    /// Marks the disk as full after a write hit ENOSPC, regardless of the last check.
    pub fn mark_full(&mut self) {
        self.set_state(DiskState::Full);
    }

    /// Sets the state and persists it in the marker file for the next startup. If the file cannot
    /// be created, the next startup decides from the free space alone.
    fn set_state(&mut self, state: DiskState) {
        if std::mem::replace(&mut self.state, state) == state {
            return;
        }
        let path = Path::new(FULL_FILE);
        let persisted = match state {
            DiskState::Full => self.disk.open(path, true).map(drop),
            DiskState::Ok => self.disk.remove_file(path),
        };
        if let Err(error) = persisted {
            tracing::debug!(%error, "cannot update the disk-full marker file");
        }
    }

    /// Releases the reserve, so that a metadata write, checkpoint or deletion that hit ENOSPC can
    /// be retried. Returns the bytes freed, 0 if it was already released. Blocking.
    pub fn release_reserve(&mut self) -> Result<u64, LogError> {
        self.set_state(DiskState::Full);
        let held_bytes = self.held_bytes;
        if held_bytes > 0 {
            self.shrink(0)?;
        }
        Ok(held_bytes)
    }

    /// Releases the reserve if the free space is smaller than the reserve. Call this at startup
    /// before any write: recovery needs space, and no segment can be deleted to free space until
    /// recovery is done. Blocking.
    pub fn release_reserve_if_low(&mut self) -> Result<(), LogError> {
        let space = self.disk.space().map_err(reserve_error("measure"))?;
        if space.free_bytes < self.limits.reserve_bytes {
            self.release_reserve()?;
        }
        Ok(())
    }

    fn allocate_reserve(&mut self) -> Result<(), LogError> {
        match fill(&*self.reserve, self.limits.reserve_bytes) {
            Ok(()) => {
                self.held_bytes = self.limits.reserve_bytes;
                Ok(())
            }
            // Another writer used the space since it was measured.
            Err(error) if error.kind() == io::ErrorKind::StorageFull => {
                self.set_state(DiskState::Full);
                self.shrink(0)
            }
            Err(error) => Err(reserve_error("fill")(error)),
        }
    }

    fn shrink(&mut self, len: u64) -> Result<(), LogError> {
        self.reserve
            .truncate(len)
            .map_err(reserve_error("truncate"))?;
        self.reserve.sync().map_err(reserve_error("sync"))?;
        self.held_bytes = len;
        Ok(())
    }
}

/// Makes the file physically occupy `len` bytes.
fn fill(file: &dyn DiskFile, len: u64) -> io::Result<()> {
    file.allocate(len)?;
    let zeros = vec![0; ZEROS_BYTES];
    let mut position = file.len()?;
    while position < len {
        let count = (len - position).min(ZEROS_BYTES as u64);
        let piece = zeros.get(..count as usize).unwrap_or(&zeros);
        file.write_at(&[piece], position)?;
        position += count;
    }
    file.sync()
}

fn reserve_error(action: &'static str) -> impl FnOnce(io::Error) -> LogError {
    move |source| LogError::Io {
        action,
        path: RESERVE_FILE.into(),
        source,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{Fault, SimDisk, SimOp};
    use DiskState::{Full, Ok as HasSpace};

    const LIMITS: GuardLimits = GuardLimits {
        reserve_bytes: 40_960,
        low_bytes: 81_920,
        high_bytes: 163_840,
    };

    /// Returns a disk with this many pages, its guard, and a file for filling it.
    fn setup(pages: u64) -> (SimDisk, DiskGuard, Arc<dyn DiskFile>) {
        let disk = SimDisk::new(1);
        disk.set_capacity(pages * 4096);
        let guard = DiskGuard::open(Arc::new(disk.clone()), LIMITS).unwrap();
        let file = disk.open(Path::new("load"), true).unwrap();
        (disk, guard, file)
    }

    fn free(disk: &SimDisk) -> u64 {
        disk.space().unwrap().free_bytes
    }

    #[test]
    fn the_decision_uses_both_watermarks_and_counts_the_missing_reserve() {
        let check = |state, held_bytes, free_bytes, expected: (DiskState, bool)| {
            let space = DiskSpace {
                total_bytes: 1 << 30,
                free_bytes,
            };
            let decision = decide(LIMITS, state, held_bytes, space);
            assert_eq!(
                (decision.state, decision.allocate_reserve),
                expected,
                "{free_bytes} free"
            );
        };
        check(HasSpace, 40_960, 81_920, (HasSpace, false));
        check(HasSpace, 40_960, 81_919, (Full, false));
        check(Full, 40_960, 163_839, (Full, false));
        check(Full, 40_960, 163_840, (HasSpace, false));
        check(Full, 0, 163_840, (Full, true));
        check(Full, 0, 204_800, (HasSpace, true));
        check(HasSpace, 0, 122_879, (Full, false));
        check(HasSpace, 0, 0, (Full, false));
        check(HasSpace, 10, u64::MAX, (HasSpace, true));
    }

    #[test]
    fn the_reserve_takes_real_space() {
        let (disk, guard, _file) = setup(100);
        assert_eq!(guard.reserve_held_bytes(), LIMITS.reserve_bytes);
        assert_eq!(free(&disk), 90 * 4096);
        assert_eq!(guard.state(), HasSpace);
    }

    #[test]
    fn produce_stops_below_the_low_watermark_and_resumes_above_the_high_one() {
        let (_disk, mut guard, file) = setup(100);
        file.allocate(71 * 4096).unwrap();
        assert_eq!(guard.check().unwrap(), Full);
        file.truncate(60 * 4096).unwrap();
        assert_eq!(
            guard.check().unwrap(),
            Full,
            "the state is unchanged between the watermarks"
        );
        file.truncate(50 * 4096).unwrap();
        assert_eq!(guard.check().unwrap(), HasSpace);
        file.allocate(70 * 4096).unwrap();
        assert_eq!(
            guard.check().unwrap(),
            HasSpace,
            "the state is unchanged between the watermarks"
        );
    }

    #[test]
    fn the_reserve_is_released_once_and_reallocated_before_produce_resumes() {
        let (disk, mut guard, file) = setup(100);
        file.allocate(90 * 4096).unwrap();
        assert_eq!(free(&disk), 0);
        assert_eq!(guard.release_reserve().unwrap(), LIMITS.reserve_bytes);
        assert_eq!((guard.state(), free(&disk)), (Full, LIMITS.reserve_bytes));
        assert_eq!(guard.release_reserve().unwrap(), 0);
        assert_eq!(guard.check().unwrap(), Full);
        assert_eq!(
            guard.reserve_held_bytes(),
            0,
            "there is no space for the reserve yet"
        );

        file.truncate(70 * 4096).unwrap();
        assert_eq!(
            guard.check().unwrap(),
            Full,
            "the missing reserve does not count as free"
        );
        assert_eq!(guard.reserve_held_bytes(), LIMITS.reserve_bytes);
        file.truncate(50 * 4096).unwrap();
        assert_eq!(guard.check().unwrap(), HasSpace);
    }

    #[test]
    fn a_full_disk_opens_full_and_without_reserve() {
        let (disk, guard, file) = setup(100);
        drop(guard);
        disk.remove_file(Path::new(RESERVE_FILE)).unwrap();
        file.allocate(100 * 4096).unwrap();
        let guard = DiskGuard::open(Arc::new(disk), LIMITS).unwrap();
        assert_eq!((guard.state(), guard.reserve_held_bytes()), (Full, 0));
    }

    #[test]
    fn startup_releases_the_reserve_only_if_less_than_its_size_is_free() {
        let (disk, mut guard, file) = setup(100);
        file.allocate(80 * 4096).unwrap();
        guard.release_reserve_if_low().unwrap();
        assert_eq!(guard.reserve_held_bytes(), LIMITS.reserve_bytes);
        file.allocate(81 * 4096).unwrap();
        guard.release_reserve_if_low().unwrap();
        assert_eq!(free(&disk), LIMITS.reserve_bytes + 9 * 4096);
    }

    #[test]
    fn the_reserve_is_released_if_its_allocation_hits_enospc() {
        let (disk, mut guard, file) = setup(100);
        guard.release_reserve().unwrap();
        let fault = disk.inject(
            Fault::once(SimOp::Allocate)
                .on_path(RESERVE_FILE)
                .disk_full(),
        );
        assert_eq!(guard.check().unwrap(), Full);
        assert_eq!(
            (disk.trigger_count(fault), guard.reserve_held_bytes()),
            (1, 0)
        );
        drop(file);
        assert_eq!(guard.check().unwrap(), HasSpace);
        assert_eq!(guard.reserve_held_bytes(), LIMITS.reserve_bytes);
    }

    #[test]
    fn the_reserve_shrinks_at_open_and_enospc_marks_the_disk_full() {
        let (disk, guard, _file) = setup(100);
        drop(guard);
        let limits = GuardLimits {
            reserve_bytes: 4096,
            ..LIMITS
        };
        let mut guard = DiskGuard::open(Arc::new(disk.clone()), limits).unwrap();
        assert_eq!((guard.reserve_held_bytes(), free(&disk)), (4096, 99 * 4096));
        guard.mark_full();
        assert_eq!(guard.state(), Full);
        assert_eq!(guard.check().unwrap(), HasSpace);
    }

    #[test]
    fn other_errors_are_propagated() {
        let (disk, mut guard, _file) = setup(100);
        disk.inject(Fault::once(SimOp::Truncate).on_path(RESERVE_FILE));
        let error = guard.release_reserve().unwrap_err();
        assert!(
            matches!(
                error,
                LogError::Io {
                    action: "truncate",
                    ..
                }
            ),
            "{error}"
        );
    }

    #[test]
    fn a_restart_between_the_watermarks_keeps_the_state() {
        let (disk, mut guard, file) = setup(60);
        let state_after_restart = || {
            DiskGuard::open(Arc::new(disk.clone()), LIMITS)
                .unwrap()
                .state()
        };
        assert_eq!(state_after_restart(), HasSpace);
        file.write_at(&[&[7; 40 * 4096]], 0).unwrap();
        assert_eq!(guard.check().unwrap(), Full);
        file.truncate(20 * 4096).unwrap();
        let free = free(&disk);
        assert!(
            (LIMITS.low_bytes..LIMITS.high_bytes).contains(&free),
            "{free}"
        );
        assert_eq!(
            (guard.check().unwrap(), state_after_restart()),
            (Full, Full)
        );
        file.truncate(0).unwrap();
        assert_eq!(
            (guard.check().unwrap(), state_after_restart()),
            (HasSpace, HasSpace)
        );
    }
}
