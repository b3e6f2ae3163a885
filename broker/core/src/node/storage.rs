//! The data directory's state, shared by all its writers: healthy, full or permanently failed.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::sync::{Arc, Mutex};

use headwater_log::{DiskGuard, DiskSpace, DiskState, GuardLimits, LogEnv, LogError};

use super::lock;
use crate::limits::{
    GROUPS_RESERVE_DIVISOR, TRUNCATION_SPACE_BYTES_MAX, TRUNCATION_SPACE_BYTES_MIN,
};
use crate::metadata::{Identity, MetadataError};

type FailureCallback = Box<dyn Fn(&str) + Send>;

/// The health of the data directory. A failed write or sync is final: no shard acknowledges
/// anything afterwards, a marker is left for the next start, and the broker stops.
pub struct Storage {
    log: LogEnv,
    guard: Mutex<DiskGuard>,
    full: AtomicBool,
    stalled: AtomicBool,
    /// Bytes that may be written before the low water mark is reached: the value at the last disk
    /// check, less the bytes charged since.
    headroom_bytes: AtomicI64,
    /// The part of the headroom reserved for file copies: those in progress, and finished ones that
    /// the last disk check may not have measured yet.
    reserved_bytes: AtomicI64,
    /// The part of `reserved_bytes` that belongs to finished copies. The next disk check measures
    /// their real size and releases the reservation.
    copied_bytes: AtomicI64,
    /// Bytes that the groups topic may still write while the disk is full and all other records are
    /// rejected.
    groups_allowance_bytes: AtomicI64,
    limits: GuardLimits,
    failed: AtomicBool,
    failure: Mutex<Failure>,
}

#[derive(Default)]
struct Failure {
    reason: Option<String>,
    callbacks: Vec<FailureCallback>,
}

impl Storage {
    /// Creates the state of a healthy directory.
    pub fn new(log: LogEnv, guard: DiskGuard, limits: GuardLimits) -> Arc<Storage> {
        let storage = Arc::new(Storage {
            log,
            guard: Mutex::new(guard),
            full: AtomicBool::new(false),
            stalled: AtomicBool::new(false),
            headroom_bytes: AtomicI64::new(i64::MAX),
            reserved_bytes: AtomicI64::new(0),
            copied_bytes: AtomicI64::new(0),
            groups_allowance_bytes: AtomicI64::new(groups_share(limits)),
            limits,
            failed: AtomicBool::new(false),
            failure: Mutex::default(),
        });
        let weak = Arc::downgrade(&storage);
        let fail = move |reason: &str| {
            if let Some(storage) = weak.upgrade() {
                storage.fail_with(reason);
            }
        };
        storage.log.disk.on_early_sync_failure(Box::new(fail));
        storage
    }

    /// Returns the disk, journal and sync marks of the logs.
    pub fn env(&self) -> &LogEnv {
        &self.log
    }

    /// Registers a callback for the reason of the directory's failure, past or future. It runs on
    /// the thread that reports the failure, and must not block.
    pub fn on_failure(&self, callback: impl Fn(&str) + Send + 'static) {
        let mut failure = lock(&self.failure);
        match &failure.reason {
            Some(reason) => callback(reason),
            None => failure.callbacks.push(Box::new(callback)),
        }
    }

    /// Whether the disk guard rejects new records.
    pub fn is_full(&self) -> bool {
        self.full.load(Ordering::Relaxed)
    }

    /// Whether the monitor's last [probe](Storage::probe) is overdue.
    pub fn is_stalled(&self) -> bool {
        self.stalled.load(Ordering::Relaxed)
    }

    pub fn set_stalled(&self, is_stalled: bool) {
        self.stalled.store(is_stalled, Ordering::Relaxed);
    }

    /// Whether group records are rejected too.
    pub fn is_full_for_groups(&self) -> bool {
        self.is_full() && self.groups_allowance_bytes.load(Ordering::Relaxed) <= 0
    }

    /// Returns the low and high water marks.
    pub fn limits(&self) -> GuardLimits {
        self.limits
    }

    /// Whether the directory has failed.
    pub fn has_failed(&self) -> bool {
        self.failed.load(Ordering::SeqCst)
    }

    /// Returns the reason if the directory has failed.
    pub fn failure(&self) -> Option<String> {
        lock(&self.failure).reason.clone()
    }

    /// Marks the directory as failed. Only the first failure is recorded, and no write is
    /// acknowledged after it.
    pub fn fail(&self, error: &LogError) {
        self.fail_with(&error.to_string());
    }

    /// Like `fail`, for a cause that is not a `LogError`.
    pub fn fail_with(&self, reason: &str) {
        if self.failed.swap(true, Ordering::SeqCst) {
            return;
        }
        tracing::error!(reason, "the data directory has failed; stopping the broker");
        if let Err(error) = Identity::poison(&*self.log.disk, reason) {
            tracing::warn!(%error, "cannot record the failure in the data directory");
        }
        self.notify_failure(reason);
    }

    /// Runs an update of the identity, and fails the directory on an error that cannot be retried.
    /// Does nothing after a failure, because a confirmed incarnation would remove the failure marker
    /// that the next start needs.
    pub fn update_identity(
        &self,
        update: impl FnOnce() -> Result<(), MetadataError>,
    ) -> Result<(), MetadataError> {
        if self.has_failed() {
            return Err(MetadataError::Failed);
        }
        update().inspect_err(|error| {
            if error.is_fatal() {
                self.fail_with(&error.to_string());
            }
        })
    }

    /// Stops acknowledging writes, as after a failure, but leaves no failure marker. The next start
    /// recovers as if the process had been killed.
    pub fn abort(&self, reason: &str) {
        if !self.failed.swap(true, Ordering::SeqCst) {
            tracing::warn!(reason, "abandoning requests in flight");
            self.notify_failure(reason);
        }
    }

    fn notify_failure(&self, reason: &str) {
        let mut failure = lock(&self.failure);
        failure.reason = Some(reason.to_owned());
        failure
            .callbacks
            .iter()
            .for_each(|callback| callback(reason));
    }

    /// Measures the free space and decides again whether to reject records. Blocks.
    pub fn check_space(&self) -> Result<(), LogError> {
        let copied_bytes = self.copied_bytes.load(Ordering::SeqCst);
        let state = lock(&self.guard).check()?;
        let full = state == DiskState::Full;
        let headroom = self
            .space()
            .free_bytes
            .saturating_sub(self.limits.low_bytes);
        self.headroom_bytes.store(
            i64::try_from(headroom).unwrap_or(i64::MAX),
            Ordering::SeqCst,
        );
        self.copied_bytes.fetch_sub(copied_bytes, Ordering::SeqCst);
        self.reserved_bytes
            .fetch_sub(copied_bytes, Ordering::SeqCst);
        self.set_full(full);
        Ok(())
    }

    /// Writes and syncs one byte, so that the caller can time the disk's response. Blocks.
    pub fn probe(&self) {
        let (disk, path) = (&self.log.disk, Path::new("probe"));
        // Only the elapsed time matters, so errors are ignored here. A full disk is reported by
        // other writes.
        let Ok(file) = disk.open(path, true) else {
            return;
        };
        if file.write_at(&[&[0]], 0).is_ok()
            && let Err(error) = file.sync()
            && !headwater_log::is_full(&error)
        {
            self.fail_with(&format!("cannot sync the file probe: {error}"));
        }
        drop(disk.remove_file(path));
    }

    /// Sets whether records are rejected, and logs a change.
    fn set_full(&self, full: bool) {
        if self.full.swap(full, Ordering::Relaxed) == full {
            return;
        }
        let free_bytes = self.space().free_bytes;
        if full {
            let link = self.fullest_link().map(|it| it.display().to_string());
            tracing::error!(
                free_bytes,
                link,
                "the disk is full; rejecting produce requests"
            );
        } else {
            let share = groups_share(self.limits);
            self.groups_allowance_bytes.store(share, Ordering::Relaxed);
            tracing::info!(
                free_bytes,
                "the disk has free space again; accepting produce requests"
            );
        }
    }

    /// Deducts bytes that are about to be written from the headroom, and marks the disk as full
    /// when none is left. The free space is measured only once a second, and in that time writes
    /// could otherwise go far below the low water mark.
    pub fn charge(&self, bytes: usize) {
        let bytes = i64::try_from(bytes).unwrap_or(i64::MAX);
        if self.headroom_bytes.fetch_sub(bytes, Ordering::Relaxed) < bytes && !self.is_full() {
            self.mark_full();
        }
    }

    /// Charges group records that are about to be written. On a full disk they use their share of
    /// the reserve.
    pub fn charge_groups(&self, bytes: usize) {
        if self.is_full() {
            let bytes = i64::try_from(bytes).unwrap_or(i64::MAX);
            self.groups_allowance_bytes
                .fetch_sub(bytes, Ordering::Relaxed);
        }
    }

    /// Releases the reserve after a group record has hit a full disk. If none is left, group
    /// records are rejected like all others. Blocks.
    pub fn release_reserve_for_groups(&self) {
        let released = lock(&self.guard).release_reserve();
        self.set_full(true);
        if !released.is_ok_and(|bytes| 0 < bytes) {
            self.groups_allowance_bytes.store(0, Ordering::Relaxed);
        }
    }

    /// Reserves space for a copy of `bytes`. Returns `None` if, with the other reservations, it
    /// would cause records to be rejected.
    pub fn reserve_for_copy(self: &Arc<Storage>, bytes: u64) -> Option<SpaceReservation> {
        let bytes = i64::try_from(bytes).unwrap_or(i64::MAX);
        let reserved_bytes = self.reserved_bytes.fetch_add(bytes, Ordering::SeqCst);
        let headroom_bytes = self.headroom_bytes.load(Ordering::SeqCst);
        if self.is_full() || headroom_bytes.saturating_sub(reserved_bytes) < bytes {
            self.reserved_bytes.fetch_sub(bytes, Ordering::SeqCst);
            return None;
        }
        let storage = self.clone();
        Some(SpaceReservation { storage, bytes })
    }

    /// Returns the size and free space of the data directory's fullest file system; zeros if they
    /// are unavailable.
    pub fn space(&self) -> DiskSpace {
        self.log.disk.space().unwrap_or(DiskSpace {
            total_bytes: 0,
            free_bytes: 0,
        })
    }

    /// Returns a symbolic link to the fullest file system, unless that is the data directory's own.
    pub fn fullest_link(&self) -> Option<PathBuf> {
        let file_systems = self.log.disk.file_systems().ok()?.into_iter();
        file_systems.min_by_key(|it| it.space.free_bytes)?.link
    }

    /// Marks the disk as full after a failed write, regardless of the last check.
    pub fn mark_full(&self) {
        lock(&self.guard).mark_full();
        self.set_full(true);
    }

    /// Runs an operation that frees or protects data. If the disk is full, releases the disk
    /// guard's reserve and retries once.
    pub fn with_reserve<T>(&self, run: impl Fn() -> Result<T, LogError>) -> Result<T, LogError> {
        match run() {
            Err(error) if error.is_full() => {
                self.release_reserve()?;
                run()
            }
            result => result,
        }
    }

    /// Returns whether the disk has space for the small files that a truncation writes, and
    /// releases the disk's reserve if they need it. Call it before truncating, because a truncation
    /// cannot be retried after a failed write. Blocking.
    pub(super) fn make_space_for_truncation(&self) -> bool {
        let bytes = (self.limits.reserve_bytes / 2)
            .clamp(TRUNCATION_SPACE_BYTES_MIN, TRUNCATION_SPACE_BYTES_MAX);
        let is_short = || self.log.disk.space().is_ok_and(|it| it.free_bytes < bytes);
        !is_short() || (self.release_reserve().is_ok() && !is_short())
    }

    /// Releases the reserve for operations that free or protect data. Blocks.
    pub fn release_reserve(&self) -> Result<(), LogError> {
        self.set_full(true);
        lock(&self.guard).release_reserve()?;
        Ok(())
    }
}

/// Returns the part of the reserve that group records may use.
fn groups_share(limits: GuardLimits) -> i64 {
    i64::try_from(limits.reserve_bytes / GROUPS_RESERVE_DIVISOR).unwrap_or(i64::MAX)
}

/// Disk space reserved for a copy until this is dropped.
#[must_use]
pub struct SpaceReservation {
    storage: Arc<Storage>,
    bytes: i64,
}

impl Drop for SpaceReservation {
    fn drop(&mut self) {
        // Keep the copy's bytes reserved until the next disk check accounts for them.
        let copied_bytes = &self.storage.copied_bytes;
        copied_bytes.fetch_add(self.bytes, Ordering::SeqCst);
    }
}

#[cfg(test)]
impl Storage {
    /// The reserve of [`Storage::with_headroom`].
    const RESERVE_BYTES: u64 = 64 << 10;

    /// Creates a directory with `headroom_bytes` of space in addition to its reserve.
    fn with_headroom(disk: Arc<dyn headwater_log::Disk>, headroom_bytes: u64) -> Arc<Storage> {
        use headwater_log::{FileCache, Journal, JournalLimits, MarkStore};

        let marks = Arc::new(MarkStore::open(disk.clone(), 1).unwrap());
        let (journal, _) = Journal::open(disk.clone(), &marks, 1, JournalLimits::SMALL, 1).unwrap();
        let log = LogEnv {
            disk: disk.clone(),
            marks,
            journal: Arc::new(journal),
            files: Arc::new(FileCache::new(16)),
        };
        let free_bytes = disk.space().unwrap().free_bytes - Storage::RESERVE_BYTES;
        let limits = GuardLimits {
            reserve_bytes: Storage::RESERVE_BYTES,
            low_bytes: free_bytes.saturating_sub(headroom_bytes),
            high_bytes: free_bytes,
        };
        let guard = DiskGuard::open(disk, limits).unwrap();
        let storage = Storage::new(log, guard, limits);
        storage.check_space().unwrap();
        storage
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use headwater_log::Disk;
    use headwater_log::sim::SimDisk;

    use super::*;

    #[test]
    fn writing_stops_at_the_low_water_mark_before_the_next_disk_check() {
        let storage = Storage::with_headroom(Arc::new(SimDisk::new(1)), 1 << 30);
        storage.charge(1 << 20);
        assert!(!storage.is_full(), "about 1 GiB is left");
        storage.charge(2 << 30);
        assert!(storage.is_full());
    }

    #[test]
    fn a_failed_sync_of_a_file_that_the_disk_closes_fails_the_directory() {
        use headwater_log::BudgetedDisk;
        use headwater_log::sim::{Fault, SimOp};

        let sim = SimDisk::new(1);
        let disk = Arc::new(BudgetedDisk::new(Arc::new(sim.clone()), 1, || {}));
        let storage = Storage::with_headroom(disk.clone(), 1 << 30);
        let unsynced = disk.open(Path::new("unsynced"), true).unwrap();
        unsynced.write_at(&[b"x"], 0).unwrap();
        sim.inject(Fault::once(SimOp::Sync));
        disk.open(Path::new("other"), true).unwrap();
        assert!(storage.failure().unwrap().starts_with("sync unsynced: "));
    }

    #[test]
    fn a_truncation_uses_the_reserve_and_then_waits_for_space() {
        let disk = SimDisk::new(1);
        let storage = Storage::with_headroom(Arc::new(disk.clone()), 1 << 20);
        let fill = || disk.set_capacity(storage.space().total_bytes - storage.space().free_bytes);
        assert!(storage.make_space_for_truncation() && !storage.is_full());
        fill();
        assert!(storage.make_space_for_truncation() && storage.is_full());
        fill();
        assert!(!storage.make_space_for_truncation());
        disk.set_capacity(1 << 30);
        assert!(storage.make_space_for_truncation());
    }

    #[test]
    fn concurrent_copies_share_the_headroom() {
        const HEADROOM: u64 = 1 << 20;
        let disk = SimDisk::new(1);
        disk.set_capacity(1 << 30);
        let storage = Storage::with_headroom(Arc::new(disk), HEADROOM);
        let first = storage.reserve_for_copy(HEADROOM / 2).unwrap();
        let second = storage.reserve_for_copy(HEADROOM / 4).unwrap();
        assert!(
            storage.reserve_for_copy(HEADROOM / 3).is_none(),
            "a quarter is left"
        );
        drop(second);
        assert!(
            storage.reserve_for_copy(HEADROOM / 3).is_none(),
            "the copy's size is not measured yet"
        );
        storage.check_space().unwrap();
        let third = storage.reserve_for_copy(HEADROOM / 3).unwrap();
        assert!(
            storage.reserve_for_copy(HEADROOM / 4).is_none(),
            "a disk check keeps active reservations"
        );
        drop((first, third));
        storage.check_space().unwrap();
        assert!(storage.reserve_for_copy(HEADROOM / 2).is_some());
        assert!(!storage.is_full(), "records are accepted throughout");
    }

    #[test]
    fn a_copy_seen_by_the_last_disk_check_is_not_charged_twice() {
        const HEADROOM: u64 = 1 << 20;
        let disk = SimDisk::new(1);
        disk.set_capacity(1 << 30);
        let storage = Storage::with_headroom(Arc::new(disk.clone()), HEADROOM);
        let copy = storage.reserve_for_copy(HEADROOM / 2).unwrap();
        let file = disk.open(Path::new("copy"), true).unwrap();
        file.write_at(&[&vec![7; HEADROOM as usize / 2]], 0)
            .unwrap();
        storage.check_space().unwrap();
        drop(copy);
        storage.charge(HEADROOM as usize / 4);
        assert!(!storage.is_full(), "a quarter is left");
        storage.charge(HEADROOM as usize / 2);
        assert!(storage.is_full());
    }

    #[test]
    fn on_a_full_disk_groups_use_only_their_share_of_the_reserve() {
        const HEADROOM: u64 = 1 << 20;
        const SHARE: usize = Storage::RESERVE_BYTES as usize / 4;
        let disk = SimDisk::new(1);
        disk.set_capacity(1 << 30);
        let storage = Storage::with_headroom(Arc::new(disk.clone()), HEADROOM);
        storage.charge_groups(SHARE);
        let load = disk.open(Path::new("load"), true).unwrap();
        load.write_at(&[&vec![7; HEADROOM as usize + 1]], 0)
            .unwrap();
        storage.check_space().unwrap();
        assert!(storage.is_full() && !storage.is_full_for_groups());
        storage.charge_groups(SHARE - 1);
        assert!(!storage.is_full_for_groups());
        storage.charge_groups(1);
        assert!(storage.is_full_for_groups());

        load.truncate(0).unwrap();
        storage.check_space().unwrap();
        assert!(!storage.is_full());
        storage.mark_full();
        assert!(
            !storage.is_full_for_groups(),
            "the groups' share is renewed"
        );

        storage.release_reserve_for_groups();
        assert!(
            !storage.is_full_for_groups(),
            "the reserve was released for groups"
        );
        storage.release_reserve_for_groups();
        assert!(storage.is_full_for_groups(), "the reserve is used up");
    }
}
