//! Tracks which records of one partition are available, locked, waiting or failed in one queue.

use std::ops::Range;
use std::sync::Arc;

use headwater_log::planted::{self, Bug};
use headwater_record::{LeaderEpoch, Offset};

use super::fetch::Position;
use super::limits::{LOCK_STORED_AFTER_MS, UNFINISHED_LIMIT_MAX};
use super::messages::{Align, Holder, PartitionStatus};
use super::order::{KeyOrder, RunKey};
use crate::metadata::count_outside;
use crate::offset_reuse::{RecentEpochs, divergence};

/// Upper bound on the memory of a [`Partition`], excluding the state of its unfinished records.
const PARTITION_BYTES: usize = 640;

/// Consecutive unfinished offsets in the same state.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Run {
    pub(super) offsets: Range<Offset>,
    /// The number of failed deliveries of each record, not counting the current delivery.
    pub(super) failures: u32,
    pub(super) state: RecordState,
    /// Always `Unread` in a queue without order.
    pub(super) key: RunKey,
}

/// The lock of one acquisition.
#[derive(PartialEq, Eq, Debug)]
pub(super) struct Lock {
    pub(super) holder: Holder,
    /// From this time on, each write of the partition includes the lock.
    pub(super) stored_from_ms: u64,
}

/// The state of an unfinished record. `until_ms` is on the monotonic clock.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum RecordState {
    Available,
    Delayed {
        until_ms: u64,
    },
    /// The record waits for an earlier one with its key. [`Partition::settle`] decides between this
    /// state and `Available`.
    Blocked,
    Acquired {
        lock: Arc<Lock>,
        until_ms: u64,
    },
    /// The lock has outlived its coordinator or its session's broker, and its owner has not renewed
    /// it since.
    Inherited {
        owner_digest: u32,
        until_ms: u64,
    },
    /// The record has failed for good, and waits until its dead letter is written.
    Archiving {
        is_rejected: bool,
        reason: Option<Arc<str>>,
        /// Whether the latest dead-letter call includes the record.
        is_sent: bool,
    },
    /// The record is finished. [`Partition::settle`] removes its run.
    Done,
}

impl Run {
    pub(super) fn len(&self) -> u64 {
        self.offsets.end.since(self.offsets.start)
    }

    pub(super) fn is_locked(&self) -> bool {
        matches!(
            self.state,
            RecordState::Acquired { .. } | RecordState::Inherited { .. }
        )
    }
}

/// Merges adjacent runs that differ only in their offsets.
pub(super) fn merge(runs: &mut Vec<Run>) {
    runs.dedup_by(|next, run| {
        let continues = run.offsets.end == next.offsets.start
            && run.failures == next.failures
            && run.key == next.key
            && run.key.ordered().is_none()
            && run.state == next.state;
        if continues {
            run.offsets.end = next.offsets.end;
        }
        continues
    });
}

#[derive(Debug, Default)]
pub(super) struct Partition {
    /// The unfinished offsets, in ascending order. All other offsets below `status.end` are done
    /// and need no memory, so one slow record does not make the list grow.
    pub(super) runs: Vec<Run>,
    pub(super) leader_epoch: Option<LeaderEpoch>,
    pub(super) epochs: RecentEpochs,
    /// Whether the partition has changes that are not yet written to the coordinator's log.
    pub(super) is_dirty: bool,
    /// Whether a lock has ended without its owner's request since the last write. A successor may
    /// have renewed that lock, so its end must be committed, which a deposed coordinator cannot do.
    pub(super) has_revoked_lock: bool,
    /// No record is locked until the groups topic is committed up to this offset: the end of the write
    /// that set the start offset, or of the last one that revoked a lock.
    pub(super) delivery_barrier: Offset,
    /// The attempt number of the dead-letter call in flight.
    pub(super) attempt: Option<u64>,
    pub(super) next_attempt_ms: u64,
    /// The due time under which the partition is listed in the coordinator's timers.
    pub(super) timer_ms: Option<u64>,
    /// The time of the last write by this coordinator.
    pub(super) written_ms: u64,
    /// Set if the queue is ordered.
    pub(super) order: Option<Box<KeyOrder>>,

    /// The counts in `status`, and all fields below, are derived from `runs` by
    /// [`Partition::settle`].
    pub(super) status: PartitionStatus,
    pub(super) first_available: Option<Offset>,
    /// The earliest time at which a lock or a delay ends.
    pub(super) due_ms: Option<u64>,
    /// The earliest `stored_from_ms` of the locks that the last write has left out.
    pub(super) unstored_lock_ms: Option<u64>,
    pub(super) reason_bytes: usize,
    pub(super) holder_bytes: usize,
}

impl Partition {
    /// Returns the memory to account for. An acknowledgement can split a run, and is never refused
    /// for lack of memory. So this assumes the worst case of one run per record.
    pub(super) fn bytes(&self) -> usize {
        // Only `Request::Finish` leaves more records unfinished than the limit, and their runs are
        // never acknowledged.
        let records = self.status.unfinished().min(UNFINISHED_LIMIT_MAX.into());
        PARTITION_BYTES
            + records as usize * size_of::<Run>()
            + size_of_val(self.epochs.as_slice())
            + self.reason_bytes
            + self.holder_bytes
            + self.order.as_ref().map_or(0, |it| it.bytes())
    }

    /// Returns the number of further records that may become unfinished.
    pub(super) fn capacity(&self, unfinished_max: u64) -> u64 {
        let capacity = unfinished_max.saturating_sub(self.status.unfinished());
        self.order
            .as_ref()
            .map_or(capacity, |it| it.limit(capacity))
    }

    /// Returns the position of the next read. `unfinished_max` limits only first deliveries,
    /// because a redelivery needs no further memory.
    pub(super) fn position(&self, unfinished_max: u64) -> Position {
        let undelivered = (self.capacity(unfinished_max) > 0).then_some(self.status.end);
        let first_unread = self.order.as_ref().and_then(|it| it.first_unread);
        let at = |offset| Position::At {
            offset,
            leader_epoch: self.leader_epoch,
        };
        let offsets = [self.first_available, first_unread, undelivered];
        offsets
            .into_iter()
            .flatten()
            .min()
            .map_or(Position::Full, at)
    }

    /// Returns the time at which the partition must be written to store a lock.
    pub(super) fn locks_due_ms(&self) -> Option<u64> {
        let earliest_ms = self.written_ms + LOCK_STORED_AFTER_MS;
        self.unstored_lock_ms.map(|it| it.max(earliest_ms))
    }

    /// Notes that the partition is written now.
    pub(super) fn mark_written(&mut self, now_ms: u64) {
        self.is_dirty = false;
        self.written_ms = now_ms;
        let times = self.runs.iter().filter_map(|run| match &run.state {
            RecordState::Acquired { lock, .. } => Some(lock.stored_from_ms),
            _ => None,
        });
        self.unstored_lock_ms = times.filter(|it| *it > now_ms).min();
    }

    /// Returns the runs that overlap `offsets`.
    pub(super) fn overlapping(&self, offsets: Range<Offset>) -> impl Iterator<Item = &Run> {
        let first = self
            .runs
            .partition_point(|run| run.offsets.end <= offsets.start);
        self.runs
            .iter()
            .skip(first)
            .take_while(move |run| run.offsets.start < offsets.end)
    }

    /// Splits the runs at both ends of `offsets`, and returns those in between.
    pub(super) fn isolate(&mut self, offsets: Range<Offset>) -> &mut [Run] {
        let first = self.split_at(offsets.start);
        let end = self.split_at(offsets.end);
        self.runs.get_mut(first..end).unwrap_or_default()
    }

    /// Returns the index of the first run at or after `offset`.
    fn split_at(&mut self, offset: Offset) -> usize {
        let index = self.runs.partition_point(|run| run.offsets.end <= offset);
        let Some(run) = self
            .runs
            .get_mut(index)
            .filter(|run| run.offsets.start < offset)
        else {
            return index;
        };
        let rest = Run {
            offsets: offset..run.offsets.end,
            ..run.clone()
        };
        run.offsets.end = offset;
        self.runs.insert(index + 1, rest);
        index + 1
    }

    /// Marks `offsets` as done, because the log has no records there. Offsets that a worker has
    /// locked stay locked, so that the worker can still acknowledge them. `offsets` must not start
    /// after `status.end`.
    pub(super) fn skip(&mut self, offsets: Range<Offset>) {
        if offsets.is_empty() {
            return;
        }
        let mut has_changed = offsets.end > self.status.end;
        let mut removed = 0;
        self.status.end = self.status.end.max(offsets.end);
        let is_ordered = self.order.is_some();
        if has_changed && let Some(order) = &mut self.order {
            order.finish_unread_key();
        }
        for run in self.isolate(offsets) {
            if is_ordered && run.key == RunKey::Unread {
                run.key = RunKey::Unreadable;
            }
            if matches!(
                run.state,
                RecordState::Available | RecordState::Delayed { .. } | RecordState::Blocked
            ) {
                removed += run.len();
                run.state = RecordState::Done;
                has_changed = true;
            }
        }
        self.status.removed += removed;
        self.is_dirty |= has_changed;
    }

    pub(super) fn align(&mut self, align: &Align) {
        if align.previous != self.leader_epoch || Some(align.leader_epoch) < self.leader_epoch {
            return;
        }
        if self.leader_epoch.replace(align.leader_epoch) != Some(align.leader_epoch) {
            let diverged = divergence(&self.epochs, &align.epochs, align.log_start);
            self.epochs.clone_from(&align.epochs);
            let end = diverged.map_or(align.end, |it| it.min(align.end));
            let end = planted::substitute(Bug::QueueIgnoresLoss, end, Offset::MAX);
            let kept = self.split_at(end);
            self.runs.truncate(kept);
            self.status.end = self.status.end.min(end);
            self.is_dirty = true;
        }
        let removed = self.status.end..align.log_start;
        self.status.removed += count_outside(removed, align.gaps.iter().cloned());
        self.skip(Offset::ZERO..align.log_start);
    }

    /// Removes the runs that are done, merges adjacent runs in the same state, and updates the
    /// derived fields.
    pub(super) fn settle(&mut self) {
        let order = self.order.as_mut();
        self.status.busiest_key = order.and_then(|it| it.update(&mut self.runs));
        self.runs.retain(|run| run.state != RecordState::Done);
        merge(&mut self.runs);
        self.runs.shrink_to(2 * self.runs.len());
        let status = &mut self.status;
        status.start = self
            .runs
            .first()
            .map_or(status.end, |run| run.offsets.start);
        status.available = 0;
        status.delayed = 0;
        status.blocked = 0;
        status.acquired = 0;
        status.archiving = 0;
        self.first_available = None;
        self.due_ms = None;
        self.unstored_lock_ms = None;
        self.reason_bytes = 0;
        self.holder_bytes = 0;
        let mut previous_end = Offset::ZERO;
        for run in &self.runs {
            assert!(!run.offsets.is_empty(), "a run is empty");
            assert!(previous_end <= run.offsets.start, "runs overlap");
            assert!(run.offsets.end <= status.end, "a run was never delivered");
            previous_end = run.offsets.end;
            match &run.state {
                RecordState::Available => {
                    status.available += run.len();
                    self.first_available.get_or_insert(run.offsets.start);
                }
                RecordState::Delayed { .. } => status.delayed += run.len(),
                RecordState::Blocked => status.blocked += run.len(),
                RecordState::Acquired { lock, .. } => {
                    status.acquired += run.len();
                    self.holder_bytes += size_of::<Lock>() + lock.holder.owner.as_str().len();
                    let from_ms = lock.stored_from_ms;
                    if from_ms > self.written_ms {
                        let earliest_ms = self.unstored_lock_ms.unwrap_or(from_ms);
                        self.unstored_lock_ms = Some(earliest_ms.min(from_ms));
                    }
                }
                RecordState::Inherited { .. } => status.acquired += run.len(),
                RecordState::Archiving { reason, .. } => {
                    status.archiving += run.len();
                    self.reason_bytes += reason.as_deref().map_or(0, str::len);
                }
                RecordState::Done => {}
            }
            if let RecordState::Delayed { until_ms }
            | RecordState::Acquired { until_ms, .. }
            | RecordState::Inherited { until_ms, .. } = run.state
            {
                self.due_ms = Some(self.due_ms.map_or(until_ms, |it| it.min(until_ms)));
            }
        }
        if status.archiving == 0 {
            status.dead_letter_error = None;
            self.attempt = None;
            self.next_attempt_ms = 0;
        }
    }
}
