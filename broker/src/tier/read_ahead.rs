//! Sizes the read-ahead for readers of the tier.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use headwater_log::PartitionKey;
use headwater_tier::limits::CHUNK_BYTES;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::Instant;

use crate::runtime::limits::TIER_READ_AHEADS_MAX;

/// Maximum read-ahead per partition.
const BYTES_MAX: u64 = 4 << 20;

/// A partition with no read for this long has no active reader.
const READER_IDLE_TIMEOUT: Duration = Duration::from_secs(2);

/// Divides the cache among the partitions that are being read. Without this limit,
/// prefetched chunks would be evicted from the cache before their readers reach them, and every
/// chunk would be fetched several times.
pub struct ReadAhead {
    /// The number of whole chunks that the cache holds.
    cache_chunks: u64,
    permits: Semaphore,
    last_reads: Mutex<HashMap<PartitionKey, Instant>>,
}

impl ReadAhead {
    /// Creates the budget for a cache of `cache_bytes`.
    pub(super) fn new(cache_bytes: u64) -> ReadAhead {
        ReadAhead {
            // Each entry is slightly larger than its chunk.
            cache_chunks: cache_bytes.saturating_sub(1) / CHUNK_BYTES,
            permits: Semaphore::new(TIER_READ_AHEADS_MAX),
            last_reads: Mutex::default(),
        }
    }

    /// Records a read of a partition, and returns a permit and the number of bytes to read ahead.
    /// Returns `None` if this partition's share of the budget is less than one chunk, or if too
    /// many read-aheads are running, because reads that clients wait for have priority.
    pub fn permit(&self, key: PartitionKey, now: Instant) -> Option<(SemaphorePermit<'_>, u64)> {
        let bytes = self.share(key, now);
        let permit = self.permits.try_acquire().ok()?;
        (bytes >= CHUNK_BYTES).then_some((permit, bytes))
    }

    fn share(&self, key: PartitionKey, now: Instant) -> u64 {
        let mut recent = self
            .last_reads
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        recent.retain(|_, read| now.duration_since(*read) < READER_IDLE_TIMEOUT);
        recent.insert(key, now);
        // A range that starts inside a chunk touches one chunk more than its length fills.
        let chunks = (self.cache_chunks / recent.len() as u64).saturating_sub(1);
        (chunks * CHUNK_BYTES).min(BYTES_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    fn key(index: u32) -> PartitionKey {
        PartitionKey {
            topic: uuid::Uuid::nil(),
            index,
        }
    }

    #[test]
    fn the_chunks_of_all_readers_fit_in_the_cache() {
        let read_ahead = ReadAhead::new(12 * MIB);
        let now = Instant::now();
        let shares: Vec<u64> = (0..6)
            .map(|index| read_ahead.share(key(index), now))
            .collect();
        assert_eq!(shares, [4 * MIB, 4 * MIB, 2 * MIB, MIB, MIB, 0]);
    }

    #[test]
    fn an_idle_reader_has_no_share() {
        let read_ahead = ReadAhead::new(6 * MIB);
        let now = Instant::now();
        read_ahead.share(key(0), now);
        assert_eq!(read_ahead.share(key(1), now), MIB);
        assert_eq!(read_ahead.share(key(1), now + READER_IDLE_TIMEOUT), 4 * MIB);
    }

    #[test]
    fn no_read_ahead_if_the_share_is_less_than_a_chunk() {
        let read_ahead = ReadAhead::new(5 * MIB);
        let now = Instant::now();
        assert!(read_ahead.permit(key(0), now).is_some());
        assert!(read_ahead.permit(key(1), now).is_some());
        assert!(read_ahead.permit(key(2), now).is_none());
    }

    #[test]
    fn concurrent_read_aheads_are_limited() {
        let read_ahead = ReadAhead::new(1 << 30);
        let now = Instant::now();
        let permits: Vec<_> = (0..8)
            .filter_map(|index| read_ahead.permit(key(index), now))
            .collect();
        assert_eq!(permits.len(), TIER_READ_AHEADS_MAX);
    }
}
