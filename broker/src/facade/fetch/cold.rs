//! Cold reads: fetches records from the tier when their local copy is deleted or damaged.

use std::sync::atomic::{AtomicUsize, Ordering};

use futures::{FutureExt as _, StreamExt as _, stream};
use headwater_log::LogError;

use super::super::Broker;
use super::{FetchedPartition, PartitionRead, ReadTotals};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{FETCH_STARVED_BYTES, TIER_READS_MAX};
use crate::runtime::memory::ResponseMemory;

/// The remaining capacity of a response. An empty response accepts one batch of any size.
struct RemainingCapacity {
    bytes: usize,
    reserved: AtomicUsize,
    may_be_empty: bool,
}

impl RemainingCapacity {
    fn has_capacity(&self) -> bool {
        let reserved = self.reserved.load(Ordering::Relaxed);
        reserved < self.bytes || (reserved == 0 && !self.may_be_empty)
    }

    /// Reserves `bytes` if they fit, and returns whether they did.
    fn try_reserve(&self, bytes: usize) -> bool {
        let before = self.reserved.fetch_add(bytes, Ordering::Relaxed);
        let fits = before + bytes <= self.bytes || (before == 0 && !self.may_be_empty);
        if !fits {
            self.reserved.fetch_sub(bytes, Ordering::Relaxed);
        }
        fits
    }
}

impl PartitionRead {
    fn error(&self) -> Option<&LogError> {
        match &self.fetched.result {
            Err(BrokerError::LogRead { source, .. }) => Some(source),
            _ => None,
        }
    }

    /// Whether the requested records are no longer on the local disk.
    fn is_cold(&self) -> bool {
        matches!(self.error(), Some(LogError::NotLocal { .. }))
    }
}

impl Broker {
    /// Reads the partitions that need the tier concurrently, each within its share of the remaining
    /// response size.
    pub(super) async fn read_cold(
        &self,
        reads: &mut [PartitionRead],
        traffic: &mut ReadTotals,
        bytes_max: usize,
        memory: &mut ResponseMemory,
    ) {
        let is_cold = |read: &&mut PartitionRead| read.is_cold() || self.is_damaged_copy(read);
        let cold: Vec<&mut PartitionRead> = reads.iter_mut().filter(is_cold).collect();
        if cold.is_empty() {
            return;
        }
        let remaining = bytes_max.saturating_sub(traffic.bytes);
        let remaining = self.memory.responses.exchange_for_cold(memory, remaining);
        let share = (remaining / cold.len()).max(FETCH_STARVED_BYTES);
        // Limit concurrency to the number of full shares that fit: anything read beyond that would
        // be discarded.
        let concurrency = (remaining / share).clamp(1, cold.len().min(TIER_READS_MAX));
        let remaining = RemainingCapacity {
            bytes: remaining,
            reserved: AtomicUsize::new(0),
            may_be_empty: traffic.bytes > 0,
        };
        let work: Vec<_> = cold
            .into_iter()
            .map(|read| self.read_cold_one(read, share, &remaining).boxed())
            .collect();
        let results: Vec<ReadTotals> = stream::iter(work)
            .buffer_unordered(concurrency)
            .collect()
            .await;
        *traffic = results.into_iter().fold(*traffic, ReadTotals::plus);
    }

    /// Whether the local copy is damaged and the tier also has the records.
    fn is_damaged_copy(&self, read: &PartitionRead) -> bool {
        let damaged = matches!(read.error(), Some(LogError::DataLoss { .. }));
        read.entry
            .as_ref()
            .filter(|_| damaged)
            .is_some_and(|(entry, from)| self.is_in_tier(&entry.partition, *from))
    }

    async fn read_cold_one(
        &self,
        read: &mut PartitionRead,
        bytes_max: usize,
        budget: &RemainingCapacity,
    ) -> ReadTotals {
        let Some((entry, from)) = &read.entry else {
            return ReadTotals::default();
        };
        if !budget.has_capacity() {
            read.fetched = FetchedPartition::empty(*from, entry.partition.bounds().ok());
            return ReadTotals::default();
        }
        let bytes_max = bytes_max.min(entry.bytes_max);
        let slice = self.read_tier(&entry.partition, *from, bytes_max).await;
        let response = slice.and_then(|slice| {
            let bounds = entry.partition.bounds()?;
            if !budget.try_reserve(slice.bytes.len()) {
                let empty = FetchedPartition::empty(*from, Some(bounds));
                return Ok((empty, ReadTotals::default()));
            }
            let traffic = ReadTotals::from_batches(&slice.bytes);
            Ok((FetchedPartition::from_slice(slice, bounds), traffic))
        });
        match response {
            Ok((fetched, traffic)) => {
                self.report_damage(&read.fetched);
                read.fetched = fetched;
                traffic
            }
            Err(error) => {
                // If the local copy is damaged, keep the disk's data loss error instead of the
                // tier's error, because the records should have been on the disk.
                if read.is_cold() {
                    read.fetched.result = Err(error);
                }
                ReadTotals::default()
            }
        }
    }
}
