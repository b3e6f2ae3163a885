//! A broker reads records from the log on behalf of a worker. This module chooses which of them the
//! worker gets, and locks those.

use std::ops::Range;
use std::sync::Arc;

use headwater_record::Offset;

use super::messages::{Acquire, AcquiredRange};
use super::partition::{Partition, RecordState, Run};
use crate::metadata::QueueSettings;

/// Collects the records that one request acquires.
struct Grant {
    lock: RecordState,
    ranges: Vec<AcquiredRange>,
    count: u64,
    count_max: u64,
    /// The number of records that may still be delivered for the first time, before the partition
    /// reaches its limit of unfinished records.
    capacity: u64,
}

impl Grant {
    fn add(&mut self, offsets: Range<Offset>, failures: u32) {
        let delivery_count = failures + 1;
        self.count += offsets.end.since(offsets.start);
        match self.ranges.last_mut() {
            Some(last)
                if (last.offsets.end, last.delivery_count) == (offsets.start, delivery_count) =>
            {
                last.offsets.end = offsets.end
            }
            _ => self.ranges.push(AcquiredRange {
                offsets,
                delivery_count,
            }),
        }
    }
}

impl Partition {
    pub(super) fn acquire(
        &mut self,
        request: Acquire,
        unfinished_max: u64,
        settings: &QueueSettings,
        now_ms: u64,
    ) -> Vec<AcquiredRange> {
        let read = request.read;
        let records_max = u64::from(request.records_max);
        if Some(read.leader_epoch) != self.leader_epoch || read.offsets.start > self.status.end {
            return Vec::new();
        }
        let mut grant = Grant {
            lock: RecordState::Acquired {
                holder: Arc::new(request.holder),
                until_ms: now_ms + u64::from(settings.lock_duration_ms),
            },
            ranges: Vec::new(),
            count: 0,
            count_max: if request.completes_batch {
                u64::MAX
            } else {
                records_max
            },
            capacity: unfinished_max.saturating_sub(self.status.unfinished()),
        };
        let mut covered = read.offsets.start;
        for batch in read.batches {
            self.skip(covered..batch.start);
            if grant.count >= records_max
                || !self.acquire_again(&mut grant, &batch, settings.delivery_limit)
                || !self.acquire_undelivered(&mut grant, batch.end)
            {
                return grant.ranges;
            }
            covered = batch.end;
        }
        self.skip(covered..read.offsets.end);
        grant.ranges
    }

    /// Locks those records in `batch` that were delivered before and are available again. Returns
    /// whether the request may acquire further records.
    fn acquire_again(
        &mut self,
        grant: &mut Grant,
        batch: &Range<Offset>,
        delivery_limit: u32,
    ) -> bool {
        let available = self
            .overlapping(batch.clone())
            .filter(|run| run.state == RecordState::Available);
        for run in available.cloned().collect::<Vec<_>>() {
            let suspect_max = suspect_records_max(&run, delivery_limit);
            if grant.count >= grant.count_max || (suspect_max.is_some() && grant.count > 0) {
                return false;
            }
            let start = run.offsets.start.max(batch.start);
            let count = run.offsets.end.min(batch.end).since(start);
            let count = count
                .min(grant.count_max - grant.count)
                .min(suspect_max.unwrap_or(count));
            for run in self.isolate(start..start.plus(count)) {
                run.state = grant.lock.clone();
            }
            grant.add(start..start.plus(count), run.failures);
            if run.failures > 0 {
                self.status.redeliveries += count;
            }
            if suspect_max.is_some() {
                return false;
            }
        }
        true
    }

    /// Locks the records below `end` that were never delivered. Returns whether the limits in
    /// `grant` allowed all of them.
    fn acquire_undelivered(&mut self, grant: &mut Grant, end: Offset) -> bool {
        let start = self.status.end;
        let wanted = end.get().saturating_sub(start.get());
        let count = wanted
            .min(grant.capacity)
            .min(grant.count_max - grant.count);
        if count > 0 {
            self.status.end = start.plus(count);
            let offsets = start..self.status.end;
            grant.capacity -= count;
            grant.add(offsets.clone(), 0);
            self.runs.push(Run {
                offsets,
                failures: 0,
                state: grant.lock.clone(),
            });
        }
        count == wanted
    }
}

impl AcquiredRange {
    /// Whether the records have failed so often that one of them may crash its worker.
    pub fn is_suspect(&self, delivery_limit: u32) -> bool {
        self.delivery_count > suspect_failures(delivery_limit)
    }
}

fn suspect_failures(delivery_limit: u32) -> u32 {
    delivery_limit.div_ceil(2)
}

/// Returns how many records of `run` may be delivered together, or `None` for no limit.
///
/// If a record crashes its worker, the other records of that delivery fail too. So, as in Kafka,
/// records that have reached half the delivery limit are delivered separately from other records.
/// Each further failure reduces the number of records per delivery, down to one.
fn suspect_records_max(run: &Run, delivery_limit: u32) -> Option<u64> {
    let halvings = run.failures.checked_sub(suspect_failures(delivery_limit))? + 1;
    let is_last = run.failures + 1 >= delivery_limit;
    Some(if is_last {
        1
    } else {
        run.len().unbounded_shr(halvings).max(1)
    })
}
