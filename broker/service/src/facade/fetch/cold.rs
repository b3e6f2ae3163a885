//! Cold reads: fetches records from the tier when their local copy is deleted or damaged.

use std::collections::VecDeque;

use futures::future::poll_immediate;
use headwater_boxed::boxed;
use headwater_log::LogError;
use headwater_tier::limits::CHUNK_BYTES;
use tokio::time::Instant;

use super::super::Broker;
use super::{FetchedPartition, PartitionRead, ReadTotals};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{
    COLD_FETCH_TIME_MAX, COLD_PARTITIONS_SHARED_MAX, FETCH_STARVED_BYTES,
};
use crate::runtime::memory::ResponseMemory;
use crate::storage::partition::read::ColdRange;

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

    pub(super) fn cold_range(&self) -> Option<ColdRange> {
        let (entry, from) = self.entry.as_ref()?;
        entry.partition.cold_range(*from)
    }

    /// Skips the partition in this fetch, so that the next fetch reads it.
    fn skip(&mut self) {
        if let Some((entry, from)) = &self.entry {
            self.fetched = FetchedPartition::empty(*from, entry.partition.bounds().ok());
        }
    }
}

impl Broker {
    /// Fills the rest of a response from the partitions whose records are only in the tier. The
    /// partitions are read one after another, so that each read knows how much space is left.
    /// Meanwhile, read-ahead loads the following partitions concurrently.
    pub(super) async fn read_cold(
        &self,
        reads: &mut [PartitionRead],
        upcoming: &[ColdRange],
        traffic: &mut ReadTotals,
        bytes_max: usize,
        memory: &mut ResponseMemory,
    ) {
        let is_cold = |read: &&mut PartitionRead| read.is_cold() || self.is_damaged_copy(read);
        let mut cold: Vec<&mut PartitionRead> = reads.iter_mut().filter(is_cold).collect();
        if cold.is_empty() {
            return;
        }
        cold.sort_by_cached_key(|read| self.read_ahead_turn(read).unwrap_or(u64::MAX));
        let remaining = bytes_max.saturating_sub(traffic.bytes);
        let mut remaining =
            self.memory
                .responses
                .exchange_for_cold(memory, traffic.bytes, remaining);
        let share = match cold.len() {
            count @ ..=COLD_PARTITIONS_SHARED_MAX => (remaining / count).max(FETCH_STARVED_BYTES),
            _ => remaining.clamp(FETCH_STARVED_BYTES, CHUNK_BYTES as usize),
        };
        let mut queue: VecDeque<_> = cold.iter().map(|read| read.cold_range()).collect();
        queue.extend(upcoming.iter().cloned().map(Some));
        let deadline = Instant::now() + COLD_FETCH_TIME_MAX;
        let mut largest_bytes = 0;
        // The read size for a read-ahead that is due but has not started. One is due after each
        // read, but starting it at once would delay a response whose data is all cached. So it
        // starts only when a read has to wait for the tier, or when the loop ends.
        let mut window_read_bytes = None;
        for read in cold {
            let read_bytes = read
                .entry
                .as_ref()
                .map_or(0, |(it, _)| share.min(it.bytes_max));
            // If the response is still empty, it accepts one batch of any size.
            let space = if traffic.bytes == 0 {
                usize::MAX
            } else {
                remaining
            };
            if space < largest_bytes.max(1) || Instant::now() >= deadline {
                read.skip();
                continue;
            }
            if self.read_ahead_turn(read).is_none() {
                self.read_ahead(queue.iter().flatten(), read_bytes);
                window_read_bytes = None;
            }
            let totals = {
                let mut reading = self.read_cold_one(read, read_bytes.min(space));
                let cached = poll_immediate(&mut reading).await;
                if let Some(totals) = cached {
                    totals
                } else {
                    if let Some(read_bytes) = window_read_bytes {
                        self.read_ahead(queue.iter().skip(1).flatten(), read_bytes);
                    }
                    reading.await
                }
            };
            largest_bytes = largest_bytes.max(totals.bytes);
            if totals.bytes > space {
                read.skip();
            } else {
                remaining = remaining.saturating_sub(totals.bytes);
                *traffic = traffic.plus(totals);
                let served = queue
                    .pop_front()
                    .flatten()
                    .filter(|_| read.fetched.result.is_ok());
                queue.push_back(served.map(|(key, it)| (key, read.fetched.next_offset..it.end)));
            }
            window_read_bytes = Some(read_bytes);
        }
        if let Some(read_bytes) = window_read_bytes {
            self.read_ahead(queue.iter().flatten(), read_bytes);
        }
    }

    fn read_ahead_turn(&self, read: &PartitionRead) -> Option<u64> {
        let ((entry, from), tier) = read.entry.as_ref().zip(self.tier.as_ref())?;
        tier.tier.read_ahead_turn(entry.partition.handle.key, *from)
    }

    /// Whether the local copy is damaged and the tier also has the records.
    fn is_damaged_copy(&self, read: &PartitionRead) -> bool {
        let damaged = matches!(read.error(), Some(LogError::DataLoss { .. }));
        read.entry
            .as_ref()
            .filter(|_| damaged)
            .is_some_and(|(entry, from)| self.is_in_tier(&entry.partition, *from))
    }

    #[boxed]
    async fn read_cold_one(&self, read: &mut PartitionRead, bytes_max: usize) -> ReadTotals {
        let Some((entry, from)) = &read.entry else {
            return ReadTotals::default();
        };
        let slice = self.read_tier(&entry.partition, *from, bytes_max).await;
        let response = slice.and_then(|slice| {
            let bounds = entry.partition.bounds()?;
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
