//! The steps of a fetch that keep it within the response budget.

use headwater_core::ids::TopicId;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::timeout;

use super::super::Broker;
use super::FetchRequest;
use crate::runtime::limits::{MEMORY_WAIT_MAX, STARVED_FORWARDED_READS_MAX, STARVED_READS_MAX};
use crate::runtime::memory::ResponseMemory;

/// Reserves memory for one read, and returns the allowed size with it.
pub(super) type Reserve<'a> = &'a (dyn Fn() -> (usize, ResponseMemory) + Sync);

/// The queues of the reads without a reservation. A slow leader must not delay those of the disk.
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
        let (image, defaults) = (self.image(), self.settings.topics.effective());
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

    /// Returns `false` after a timeout, or when the broker shuts down.
    pub(super) async fn wait_for_memory(&self, memory: &mut ResponseMemory, bytes: usize) -> bool {
        let (reserved, mut draining) = (
            self.memory.responses.wait_for(memory, bytes),
            self.draining(),
        );
        tokio::select! {
            reserved = timeout(MEMORY_WAIT_MAX, reserved) => reserved.is_ok(),
            _ = draining.wait_for(|draining| *draining) => false,
        }
    }
}
