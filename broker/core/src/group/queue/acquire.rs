//! A broker reads records from the log on behalf of a worker. This module chooses which of them the
//! worker gets, and locks those.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use headwater_log::Now;
use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::delay::DeliveryTime;
use super::limits::LOCK_STORED_AFTER_MS;
use super::messages::{Acquire, AcquiredRange};
use super::order::{KeyHash, RunKey};
use super::partition::{Lock, Partition, RecordState, Run};
use crate::metadata::QueueSettings;

/// Collects the records that one request acquires.
struct Grant {
    lock: RecordState,
    ranges: Vec<AcquiredRange>,
    count: u64,
    count_max: u64,
    /// The number of new records that may still be admitted, before the partition reaches its limit
    /// of unfinished records, or the tenant its limit of memory.
    capacity: u64,
    /// The keys of the records that this request has admitted.
    admitted_keys: BTreeSet<KeyHash>,
}

/// One batch of a read.
struct OfferedBatch<'a> {
    offsets: &'a Range<Offset>,
    /// The key at each offset. Empty unless the queue is ordered.
    keys: &'a [KeyHash],
    /// The delivery times of the whole read.
    times: &'a [DeliveryTime],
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
    /// `free_bytes` is the memory that newly admitted records may use.
    pub(super) fn acquire(
        &mut self,
        request: Acquire,
        free_bytes: usize,
        settings: &QueueSettings,
        now: Now,
    ) -> Vec<AcquiredRange> {
        let read = request.read;
        let records_max = u64::from(request.records_max);
        if Some(read.leader_epoch) != self.leader_epoch || read.offsets.start > self.status.end {
            return Vec::new();
        }
        self.learn_keys(&read);
        self.apply_delivery_times(&read.times, settings, now);
        let lock = Lock {
            holder: request.holder,
            stored_from_ms: now.monotonic_ms + LOCK_STORED_AFTER_MS,
        };
        let affordable = free_bytes.div_ceil(size_of::<Run>()) as u64;
        let mut grant = Grant {
            lock: RecordState::Acquired {
                lock: Arc::new(lock),
                until_ms: now.monotonic_ms + u64::from(settings.lock_duration_ms),
            },
            ranges: Vec::new(),
            count: 0,
            count_max: if request.completes_batch {
                u64::MAX
            } else {
                records_max
            },
            capacity: self
                .capacity(settings.unfinished_max.into())
                .min(affordable),
            admitted_keys: BTreeSet::new(),
        };
        let mut keys: &[KeyHash] = if settings.is_ordered { &read.keys } else { &[] };
        let mut covered = read.offsets.start;
        for offsets in &read.batches {
            let count = offsets.end.since(offsets.start) as usize;
            let batch = OfferedBatch {
                offsets,
                keys: keys.split_off(..count).unwrap_or_default(),
                times: &read.times,
            };
            self.skip(covered..offsets.start);
            if grant.count >= records_max
                || !self.acquire_again(&mut grant, offsets, settings.delivery_limit)
                || !self.admit(&mut grant, &batch, settings, now)
            {
                return grant.ranges;
            }
            covered = offsets.end;
        }
        self.skip(covered..read.offsets.end);
        grant.ranges
    }

    /// Locks those records in `batch` that were admitted before and are available now. Returns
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

    /// Makes the batch's new records unfinished, and locks those that need not wait. Returns whether
    /// the limits in `grant` allowed all of them.
    fn admit(
        &mut self,
        grant: &mut Grant,
        batch: &OfferedBatch<'_>,
        settings: &QueueSettings,
        now: Now,
    ) -> bool {
        while self.status.end < batch.offsets.end {
            let count_max = grant.capacity.min(grant.count_max - grant.count);
            if count_max == 0 {
                return false;
            }
            let start = self.status.end;
            let key = batch.keys.get(start.since(batch.offsets.start) as usize);
            let is_blocked = key.is_some_and(|key| {
                *key != KeyHash::NONE
                    && (self.order.as_ref().is_some_and(|it| it.holds(*key))
                        || !grant.admitted_keys.insert(*key))
            });
            let next_time = batch
                .times
                .get(batch.times.partition_point(|it| it.offset < start));
            let time = next_time.filter(|it| it.offset == start);
            // Records without a key or a delivery time share their state.
            let count = if key.is_some() || time.is_some() {
                1
            } else {
                let end = next_time.map_or(Offset::MAX, |it| it.offset);
                end.min(batch.offsets.end).since(start).min(count_max)
            };
            let offsets = start..start.plus(count);
            let time = planted::substitute(
                Bug::QueueIgnoresDeliveryTime,
                time,
                time.filter(|_| !is_blocked),
            );
            let state = match time.and_then(|it| it.wait_state(settings, now)) {
                // A redrive keeps the order of the dead letters, so a record must not fail before
                // the earlier ones of its key. Its time is checked again when it is available.
                Some(RecordState::Archiving { .. }) | None if is_blocked => RecordState::Blocked,
                Some(state) => state,
                None => {
                    grant.add(offsets.clone(), 0);
                    grant.lock.clone()
                }
            };
            self.is_dirty |= matches!(state, RecordState::Archiving { .. });
            self.status.end = offsets.end;
            grant.capacity -= count;
            self.runs.push(Run {
                offsets,
                failures: 0,
                state,
                key: key.map_or(RunKey::Unread, |it| RunKey::Known(*it)),
            });
        }
        true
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
