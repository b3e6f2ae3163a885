//! The producer snapshot at the first retained segment, which cannot be rebuilt once the earlier
//! batches are deleted. It stays in memory until it is durable.

use crate::config::PartitionKey;
use crate::files::{self, PRODUCERS};
use crate::producers::Producers;
use crate::{Disk, LogError};
use headwater_record::Offset;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The source of the producer snapshot at `base`.
pub(crate) struct StartProducers {
    pub(crate) base: Offset,
    /// The producer state at some offset at or above `base`.
    pub(crate) later: Producers,
}

impl StartProducers {
    /// Returns the snapshot at `offset`, which must not be above `base`.
    pub(crate) fn encode_at(&self, offset: Offset) -> Vec<u8> {
        self.later.clone().truncated_to(offset).encode()
    }

    fn persist(&self, disk: &dyn Disk, key: PartitionKey) -> Result<(), LogError> {
        let path = files::offset_path(key, self.base, PRODUCERS);
        if read_snapshot(disk, key, self.base)?.is_some() {
            let synced = disk.open(&path, false).and_then(|file| file.sync());
            return synced.map_err(LogError::io("sync", &path));
        }
        // The snapshot was superseded, or a power loss has torn it.
        files::replace(disk, &path, &self.encode_at(self.base), true)
    }
}

/// The newest [`StartProducers`] that is not durable yet.
#[derive(Default)]
pub(crate) struct PendingProducers {
    pending: Mutex<Option<Arc<StartProducers>>>,
    /// Set if a full disk has rejected the write.
    needs_retry: AtomicBool,
    /// The offset of the last producer snapshot that was synced since the log was opened.
    synced_base: Mutex<Option<Offset>>,
}

impl PendingProducers {
    fn lock(&self) -> MutexGuard<'_, Option<Arc<StartProducers>>> {
        self.pending.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn synced_base(&self) -> MutexGuard<'_, Option<Offset>> {
        self.synced_base
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn is_synced(&self, base: Offset) -> bool {
        *self.synced_base() == Some(base)
    }

    pub(crate) fn get(&self) -> Option<Arc<StartProducers>> {
        self.lock().clone()
    }

    pub(crate) fn is_newest(&self, producers: &Arc<StartProducers>) -> bool {
        self.get().is_some_and(|it| Arc::ptr_eq(&it, producers))
    }

    pub(crate) fn set(&self, producers: Option<Arc<StartProducers>>) {
        *self.lock() = producers;
        self.needs_retry.store(false, Ordering::Release);
    }

    /// Makes the snapshot durable. A full disk is no error, because deleting segments is how it
    /// recovers; [`PendingProducers::retry`] then writes the snapshot.
    pub(crate) fn persist(
        &self,
        producers: &Arc<StartProducers>,
        disk: &dyn Disk,
        key: PartitionKey,
    ) -> Result<(), LogError> {
        match producers.persist(disk, key) {
            Ok(()) => {
                *self.synced_base() = Some(producers.base);
                self.lock().take_if(|it| Arc::ptr_eq(it, producers));
            }
            Err(error) if error.is_full() => self.needs_retry.store(true, Ordering::Release),
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Repeats a write that a full disk has rejected. Blocks only if there is one.
    pub(crate) fn retry(&self, disk: &dyn Disk, key: PartitionKey) -> Result<(), LogError> {
        if self.needs_retry.load(Ordering::Acquire)
            && self.needs_retry.swap(false, Ordering::AcqRel)
            && let Some(producers) = self.get()
        {
            self.persist(&producers, disk, key)?;
        }
        Ok(())
    }
}

/// Reads the producer snapshot at `offset`. Returns `None` if it is absent or damaged.
pub(crate) fn read_snapshot(
    disk: &dyn Disk,
    key: PartitionKey,
    offset: Offset,
) -> Result<Option<Producers>, LogError> {
    let bytes = files::read_small(disk, &files::offset_path(key, offset, PRODUCERS))?;
    Ok(bytes.and_then(|bytes| Producers::decode(&bytes)))
}
