//! Ends the delivery of a queue's records when the worker acknowledges them, its session closes or
//! their lock expires.

use std::ops::Range;
use std::sync::Arc;

use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::error::QueueError;
use super::fetch::are_ascending;
use super::limits::{PARTITION_REASON_BYTES_MAX, QUEUE_DELAY_MS_MAX, REASON_BYTES_MAX};
use super::messages::{AcknowledgedRange, Acknowledgement, Holder, Outcome};
use super::partition::{Lock, Partition, RecordState, Run};
use super::record::owner_digest;
use crate::group::key::MemberId;
use crate::metadata::QueueSettings;

impl Run {
    fn release(&mut self, delay_ms: Option<u32>, settings: &QueueSettings, now_ms: u64) {
        if self.failures + 1 >= settings.delivery_limit {
            return self.archive(false);
        }
        self.failures += 1;
        self.state = match delay_ms.unwrap_or_else(|| settings.delay_ms(self.failures)) {
            0 => RecordState::Available,
            delay_ms => RecordState::Delayed {
                until_ms: now_ms + u64::from(delay_ms.min(QUEUE_DELAY_MS_MAX)),
            },
        };
    }

    fn renew(&mut self, owner: &MemberId, until_ms: u64) {
        if let RecordState::Acquired { until_ms: old, .. } = &mut self.state {
            *old = until_ms.max(*old);
            return;
        }
        // An inherited lock is already stored, but without its session.
        let holder = Holder {
            owner: owner.clone(),
            session: 0,
        };
        let lock = Arc::new(Lock {
            holder,
            stored_from_ms: 0,
        });
        self.state = RecordState::Acquired { lock, until_ms };
    }

    fn archive(&mut self, is_rejected: bool) {
        self.failures += 1;
        self.state = RecordState::Archiving {
            is_rejected,
            reason: None,
            is_sent: false,
        };
    }
}

impl Partition {
    pub(super) fn acknowledge(
        &mut self,
        entry: &Acknowledgement,
        settings: &QueueSettings,
        now_ms: u64,
    ) -> Result<(), QueueError> {
        if !are_ascending(
            entry.ranges.iter().map(|it| &it.offsets),
            &(Offset::ZERO..Offset::MAX),
        ) {
            return Err(QueueError::InvalidRanges);
        }
        for range in &entry.ranges {
            if range.outcome == Outcome::Renew && !settings.allows_renewal {
                return Err(QueueError::RenewalDisabled);
            }
            self.check_lock(&range.offsets, &entry.owner)?;
        }
        for range in &entry.ranges {
            self.apply_outcome(range, &entry.owner, settings, now_ms);
        }
        Ok(())
    }

    fn check_lock(&self, offsets: &Range<Offset>, owner: &MemberId) -> Result<(), QueueError> {
        let mut offset = offsets.start;
        for run in self.overlapping(offsets.clone()) {
            let is_held = match &run.state {
                RecordState::Acquired { lock, .. } => {
                    let is_owner = lock.holder.owner == *owner;
                    planted::substitute(Bug::QueueAcceptsStaleReceipt, is_owner, true)
                }
                RecordState::Inherited {
                    owner_digest: digest,
                    ..
                } => *digest == owner_digest(owner),
                _ => false,
            };
            if !is_held || run.offsets.start > offset {
                break;
            }
            offset = run.offsets.end;
        }
        (offset >= offsets.end)
            .then_some(())
            .ok_or(QueueError::NotLocked { offset })
    }

    fn apply_outcome(
        &mut self,
        range: &AcknowledgedRange,
        owner: &MemberId,
        settings: &QueueSettings,
        now_ms: u64,
    ) {
        let (text, _) = range
            .reason
            .split_at(range.reason.floor_char_boundary(REASON_BYTES_MAX));
        let mut reason_bytes = self.reason_bytes;
        let mut is_dirty = false;
        for run in self.isolate(range.offsets.clone()) {
            // The stored state has no lock's deadline, and lists a record with a recent lock as
            // available. So a renewal leaves nothing to write, nor does the return of such a record.
            is_dirty |= match (range.outcome, &run.state) {
                (Outcome::Renew, _) => false,
                (Outcome::Return, RecordState::Acquired { lock, .. }) => {
                    lock.stored_from_ms <= now_ms
                }
                _ => true,
            };
            match range.outcome {
                Outcome::Accept => run.state = RecordState::Done,
                Outcome::Release => run.release(range.delay_ms, settings, now_ms),
                Outcome::Reject => run.archive(true),
                Outcome::Return => run.state = RecordState::Available,
                Outcome::Renew => run.renew(owner, now_ms + u64::from(settings.lock_duration_ms)),
            }
            if let RecordState::Archiving { reason, .. } = &mut run.state
                && !text.is_empty()
                && reason_bytes + text.len() <= PARTITION_REASON_BYTES_MAX
            {
                reason_bytes += text.len();
                *reason = Some(Arc::from(text));
            }
        }
        self.reason_bytes = reason_bytes;
        self.is_dirty |= is_dirty;
    }

    /// Releases the records that the session holds. Each counts as a failed delivery, because one
    /// of them may have crashed the worker.
    pub(super) fn close_session(&mut self, session: u64, settings: &QueueSettings, now_ms: u64) {
        for run in &mut self.runs {
            if matches!(&run.state, RecordState::Acquired { lock, .. } if lock.holder.session == session)
            {
                run.release(None, settings, now_ms);
                self.has_revoked_lock = true;
            }
        }
    }

    /// Treats the session's locks as a successor would. The worker has not failed, and may still be
    /// running the jobs, but it may be unable to acknowledge them without its session.
    pub(super) fn abandon_session(&mut self, session: u64, now_ms: u64) {
        for run in &mut self.runs {
            if let RecordState::Acquired { lock, until_ms } = &run.state
                && lock.holder.session == session
            {
                let is_long = lock.stored_from_ms <= now_ms;
                self.is_dirty |= is_long;
                run.state = if is_long {
                    RecordState::Inherited {
                        owner_digest: owner_digest(&lock.holder.owner),
                        until_ms: *until_ms,
                    }
                } else {
                    RecordState::Available
                };
            }
        }
    }

    /// Ends the locks and delays that are due.
    pub(super) fn expire(&mut self, settings: &QueueSettings, now_ms: u64) {
        if self.due_ms.is_none_or(|due_ms| now_ms < due_ms) {
            return;
        }
        for run in &mut self.runs {
            match run.state {
                RecordState::Acquired { until_ms, .. } if until_ms <= now_ms => {
                    run.release(None, settings, now_ms);
                    self.has_revoked_lock = true;
                }
                // The worker may have lost the delivery with a broker, so this is no failure of the
                // record.
                RecordState::Inherited { until_ms, .. } if until_ms <= now_ms => {
                    run.state = RecordState::Available;
                    self.has_revoked_lock = true;
                }
                RecordState::Delayed { until_ms } if until_ms <= now_ms => {
                    run.state = RecordState::Available
                }
                _ => {}
            }
        }
        self.settle();
    }
}
