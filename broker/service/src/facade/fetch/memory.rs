//! The steps of a fetch that keep it within the response budget.

use std::sync::Arc;

use headwater_core::ids::TopicId;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::timeout;

use super::super::{Broker, blocking_with_permit};
use super::FetchRequest;
use crate::runtime::limits::{
    DISK_READS_MAX, DISK_READS_MIN, MEMORY_PER_DISK_READ_BYTES, MEMORY_WAIT_MAX,
    STARVED_FORWARDED_READS_MAX, STARVED_READS_MAX,
};
use crate::runtime::memory::ResponseMemory;
use crate::runtime::net::CloseHandle;
use crate::runtime::task::spawn_if_pending;

/// A function that reserves memory for one read. It returns the number of bytes that may be read,
/// and the reservation.
pub(super) type Reserve<'a> = &'a (dyn Fn() -> (usize, ResponseMemory) + Sync);

/// Limits the number of threads that read from the disk, because the allocator keeps up to 4 MiB of
/// pages for each thread.
pub(in crate::facade) struct DiskReads(Arc<Semaphore>);

impl DiskReads {
    pub(in crate::facade) fn new(memory_limit_bytes: u64) -> DiskReads {
        let count = (memory_limit_bytes / MEMORY_PER_DISK_READ_BYTES) as usize;
        DiskReads(Arc::new(Semaphore::new(
            count.clamp(DISK_READS_MIN, DISK_READS_MAX),
        )))
    }

    pub(super) async fn run<T: Send + 'static>(
        &self,
        read: impl FnOnce() -> T + Send + 'static,
    ) -> T {
        spawn_if_pending(Box::pin(blocking_with_permit(self.0.clone(), read))).await
    }
}

/// Limits the concurrent reads that have no memory reservation. Local and forwarded reads have
/// separate limits, so that a slow remote leader does not delay reads from the disk.
pub(in crate::facade) struct StarvedReads {
    local: Semaphore,
    forwarded: Semaphore,
}

impl Default for StarvedReads {
    fn default() -> StarvedReads {
        StarvedReads {
            local: Semaphore::new(STARVED_READS_MAX),
            forwarded: Semaphore::new(STARVED_FORWARDED_READS_MAX),
        }
    }
}

impl StarvedReads {
    pub(super) async fn admit(&self, memory: &ResponseMemory) -> Option<SemaphorePermit<'_>> {
        acquire_if_starved(&self.local, memory).await
    }

    pub(super) async fn admit_forwarded(
        &self,
        memory: &ResponseMemory,
    ) -> Option<SemaphorePermit<'_>> {
        acquire_if_starved(&self.forwarded, memory).await
    }
}

async fn acquire_if_starved<'a>(
    queue: &'a Semaphore,
    memory: &ResponseMemory,
) -> Option<SemaphorePermit<'a>> {
    if memory.bytes() > 0 {
        return None;
    }
    queue.acquire().await.ok()
}

impl Broker {
    /// Returns the largest batch size that the requested topics accept.
    pub(super) fn batch_bytes_max(&self, request: &FetchRequest) -> usize {
        let image = self.image();
        let defaults = self.settings.topics.effective();
        let mut previous = None;
        let ids = request
            .entries
            .iter()
            .flatten()
            .map(|it| TopicId(it.partition.key().topic));
        let ids = ids.filter(|id| previous.replace(*id) != Some(*id));
        let topics = ids.filter_map(|id| image.topic_by_id(id));
        let sizes = topics.map(|it| image.effective_config(it, &defaults).message_bytes_max);
        sizes.max().unwrap_or_default() as usize
    }

    /// Waits until `bytes` of response memory are reserved. Returns `false` after a timeout, or
    /// when the broker shuts down.
    pub(super) async fn wait_for_memory(
        &self,
        memory: &mut ResponseMemory,
        bytes: usize,
        reader: &CloseHandle,
    ) -> bool {
        let reserved = self.memory.responses.wait_for(memory, bytes, reader);
        let mut draining = self.draining();
        tokio::select! {
            reserved = timeout(MEMORY_WAIT_MAX, reserved) => reserved.is_ok(),
            _ = draining.wait_for(|draining| *draining) => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn a_cancelled_read_counts_until_its_thread_ends() {
        let reads = DiskReads::new(0);
        let disks = [(); DISK_READS_MIN].map(|()| {
            let (disk, data) = std::sync::mpsc::channel::<()>();
            assert!(reads.run(move || data.recv()).now_or_never().is_none());
            disk
        });
        tokio::task::yield_now().await;
        assert_eq!(reads.0.available_permits(), 0);
        drop(disks);
        assert_eq!(reads.run(|| 7).await, 7);
    }
}
