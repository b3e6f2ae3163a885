//! State that a log shares with its views, and with its jobs on other threads.

use crate::compact::PassFence;
use crate::config::PartitionKey;
use crate::files::{self, EPOCHS};
use crate::start::StartOffsets;
use crate::start_producers::PendingProducers;
use crate::{Disk, LogError};
use headwater_record::Offset;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// State shared between a log, its jobs and its views.
#[derive(Default)]
pub(crate) struct Shared {
    /// Incremented before every truncation. A view created in an earlier generation may read bytes
    /// that have since been truncated or overwritten.
    pub(crate) generation: AtomicU64,
    /// The synced contents of the `start` file. Nothing at or above `local` may be unlinked.
    durable_starts: Mutex<StartOffsets>,
    /// Version of the synced epochs file.
    written_epochs_version: Mutex<u64>,
    /// Serializes writes of the `start` file, so that `durable_starts` is never held during I/O.
    start_file_lock: Mutex<()>,
    damaged: Mutex<Vec<Range<Offset>>>,
    /// The end of the last known damage among deleted records.
    deleted_damage_end: AtomicU64,
    pub(crate) compaction: PassFence,
    pub(crate) start_producers: PendingProducers,
}

impl Shared {
    pub(crate) fn new(durable: StartOffsets, damaged: Vec<Range<Offset>>) -> Shared {
        Shared {
            durable_starts: Mutex::new(durable),
            damaged: Mutex::new(damaged),
            ..Shared::default()
        }
    }

    /// Returns the start offsets that survive a crash.
    pub(crate) fn durable_starts(&self) -> StartOffsets {
        *self
            .durable_starts
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs `write` while holding the lock on the `start` file. `write` receives the durable start
    /// offsets, and must persist the offsets that it returns.
    pub(crate) fn write_starts(
        &self,
        write: impl FnOnce(StartOffsets) -> Result<StartOffsets, LogError>,
    ) -> Result<(), LogError> {
        let lock = self.start_file_lock.lock();
        let _guard = lock.unwrap_or_else(PoisonError::into_inner);
        let written = write(self.durable_starts())?;
        *self
            .durable_starts
            .lock()
            .unwrap_or_else(PoisonError::into_inner) = written;
        Ok(())
    }

    /// Writes the epochs file and syncs it, unless a later version has been written already.
    pub(crate) fn write_epochs(
        &self,
        disk: &dyn Disk,
        key: PartitionKey,
        version: u64,
        bytes: &[u8],
    ) -> Result<(), LogError> {
        let written = self.written_epochs_version.lock();
        let mut written = written.unwrap_or_else(PoisonError::into_inner);
        if *written < version {
            files::replace(disk, &files::named_path(key, EPOCHS), bytes, true)?;
            *written = version;
        }
        Ok(())
    }

    fn damaged_ranges(&self) -> MutexGuard<'_, Vec<Range<Offset>>> {
        self.damaged.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Ranges known to be unreadable, in order.
    pub(crate) fn damaged(&self) -> Vec<Range<Offset>> {
        self.damaged_ranges().clone()
    }

    /// The damaged range that holds `offset`.
    pub(crate) fn damage_at(&self, offset: Offset) -> Option<Range<Offset>> {
        let damaged = self.damaged_ranges();
        damaged
            .iter()
            .find(|range| range.contains(&offset))
            .cloned()
    }

    /// Records a damaged range, so that it is scanned only once.
    pub(crate) fn add_damage(&self, range: Range<Offset>) {
        let mut damaged = self.damaged_ranges();
        if !damaged.contains(&range) {
            damaged.push(range);
            damaged.sort_by_key(|range| range.start);
        }
    }

    /// Records damage that ends at or below the local start.
    pub(crate) fn add_deleted_damage(&self, end: Offset) {
        self.deleted_damage_end
            .fetch_max(end.get(), Ordering::AcqRel);
    }

    pub(crate) fn deleted_damage_end(&self) -> Offset {
        Offset::new(self.deleted_damage_end.load(Ordering::Acquire))
    }

    /// Clips the damaged ranges to `local_start..end`.
    pub(crate) fn clip_damage(&self, local_start: Offset, end: Offset) {
        self.damaged_ranges().retain_mut(|range| {
            range.start = range.start.max(local_start);
            range.end = range.end.min(end);
            range.start < range.end
        });
    }
}
