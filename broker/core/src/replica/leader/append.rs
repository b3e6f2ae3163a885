//! Validates and appends batches on the leader.

use headwater_log::{AppendedBatch, ProducerCheck};

use super::Leader;
use super::age::check_age;
use super::duplicate::{check_resume, is_sent_again};
use crate::limits::{APPEND_WAIT_MS_MAX, PRODUCER_BATCHES_UNACKED_MAX};
use crate::replica::effect::{Acks, Append, Outcome, Output, Refusal, TurnContext};
use crate::replica::local::LocalLog;

impl Leader {
    pub(in crate::replica) fn append(
        &mut self,
        local: &mut LocalLog,
        context: &TurnContext,
        append: Append,
        outputs: &mut Vec<Output>,
    ) {
        if !self.may_acknowledge(local, context, append.acks) {
            outputs.push(Output::Complete(append.ticket, Err(Refusal::NotLeader)));
            return;
        }
        if let Some(waiting) = &mut self.epoch_pending {
            waiting.push_back(append);
            return;
        }
        if !local.log.may_append(self.epoch) && !local.failed {
            local.begin_epoch(self.epoch, outputs);
            self.epoch_pending = Some([append].into());
            return;
        }
        let result = self.try_append(local, context, &append, outputs);
        if let (Ok(_), Some(order)) = (&result, append.order) {
            self.windows.advance(order);
        }
        self.waiting.push(&append, result, context.now, outputs);
    }

    /// Fails uncommitted `acks=all` appends that are past their deadline, and all of them if the ISR is too small to commit.
    /// Their batches stay in the log, so an idempotent retry is recognised.
    pub(super) fn fail_overdue(
        &mut self,
        local: &LocalLog,
        context: &TurnContext,
        outputs: &mut Vec<Output>,
    ) {
        let wait_ms_max = match self.in_sync.count() < local.config.min_in_sync {
            true => 0,
            false => APPEND_WAIT_MS_MAX,
        };
        self.waiting
            .expire(local.high_watermark, context.now, wait_ms_max, outputs);
    }

    /// Appends the batches that waited for the new epoch to be durable.
    pub(in crate::replica) fn epoch_begun(
        &mut self,
        local: &mut LocalLog,
        context: &TurnContext,
        outputs: &mut Vec<Output>,
    ) {
        for append in self.epoch_pending.take().unwrap_or_default() {
            // The epoch may have changed again during the sync. The first append then waits once
            // more, and the rest with it.
            self.append(local, context, append, outputs);
        }
    }

    /// Validates one batch and writes it.
    fn try_append(
        &mut self,
        local: &mut LocalLog,
        context: &TurnContext,
        append: &Append,
        outputs: &mut Vec<Output>,
    ) -> Result<Outcome, Refusal> {
        if local.failed {
            return Err(Refusal::StorageFailed);
        }
        if let Some(order) = append.order
            && !self.windows.is_next(order)
        {
            return Err(Refusal::OrderBroken);
        }
        check_batch(local, context, append)?;
        let obstacle = self.obstacle(local, context, append);
        match self.check_sequence(local, context, append) {
            Ok(None) => {}
            Ok(Some(appended)) => {
                return Ok(Outcome::Appended {
                    appended,
                    duplicate: true,
                });
            }
            // Its predecessor hit the same transient error, and both will be resent in order.
            // librdkafka would treat a sequence gap as a lost batch and resend everything in flight
            // under a new epoch, duplicating what was already stored.
            Err(Refusal::OutOfOrder { .. } | Refusal::UnknownProducer) if obstacle.is_some() => {}
            Err(refusal) => return Err(refusal),
        }
        // After the duplicate check, because a stored batch may have become too old when it is retried.
        check_age(
            &append.batch,
            local.config.timestamp_behind_ms_max,
            context.now.wall_ms,
        )?;
        if let Some(obstacle) = obstacle {
            return Err(obstacle);
        }
        if let Some(expected) = append.expected_offset
            && expected != local.log.end()
        {
            return Err(Refusal::OffsetMismatch {
                expected,
                actual: local.log.end(),
            });
        }
        match local.append(&append.batch, self.epoch, context.now) {
            Ok(appended) => Ok(Outcome::Appended {
                appended,
                duplicate: false,
            }),
            Err(error) if error.is_full() => Err(Refusal::StorageFull),
            Err(error) => {
                local.storage_failed(error, outputs);
                Err(Refusal::StorageFailed)
            }
        }
    }

    /// Returns a temporary condition that blocks this append, if any.
    fn obstacle(
        &self,
        local: &LocalLog,
        context: &TurnContext,
        append: &Append,
    ) -> Option<Refusal> {
        let producer = append.batch.header().producer;
        let (in_sync, min) = (self.in_sync.count(), local.config.min_in_sync);
        if producer.is_some_and(|producer| self.waiting.is_at_limit(producer.id)) {
            let max = PRODUCER_BATCHES_UNACKED_MAX;
            Some(Refusal::TooManyUnacked { max })
        } else if local.is_full(context) {
            Some(Refusal::StorageFull)
        } else if append.acks == Acks::All && in_sync < min {
            Some(Refusal::NotEnoughReplicas { in_sync, min })
        } else {
            None
        }
    }

    /// Checks the producer's sequence. Returns the original offsets if the batch is a duplicate.
    fn check_sequence(
        &self,
        local: &LocalLog,
        context: &TurnContext,
        append: &Append,
    ) -> Result<Option<AppendedBatch>, Refusal> {
        match local.log.check_producer(&append.batch, context.now) {
            ProducerCheck::Fresh => {}
            ProducerCheck::Duplicate(appended) => return Ok(Some(appended)),
            ProducerCheck::SequenceReused {
                base_sequence,
                stored,
            } => {
                let stored = stored.filter(|stored| is_sent_again(&local.log, append, stored));
                let reused = Refusal::SequenceReused { base_sequence };
                return stored.map(Some).ok_or(reused);
            }
            ProducerCheck::OutOfOrder { expected, got } => {
                return Err(Refusal::OutOfOrder { expected, got });
            }
            ProducerCheck::Fenced { current_epoch } => {
                return Err(Refusal::Fenced { current_epoch });
            }
            ProducerCheck::Unknown {
                may_have_expired,
                has_capacity: has_room,
            } => {
                let is_new = self.in_sync.partition_epoch() == 0;
                check_resume(append, may_have_expired, is_new)?;
                // The producer's first batch may have been rejected for the same reason, and must
                // not be overtaken.
                if !has_room {
                    let max = local.config.log.producers_max;
                    return Err(Refusal::TooManyProducers { max });
                }
            }
            ProducerCheck::TooManyProducers { max } => {
                return Err(Refusal::TooManyProducers { max });
            }
        }
        Ok(None)
    }
}

/// Runs the checks that need only the batch and the topic's settings.
fn check_batch(local: &LocalLog, context: &TurnContext, append: &Append) -> Result<(), Refusal> {
    let header = append.batch.header();
    if header.is_control() {
        return Err(Refusal::ControlBatch);
    }
    if header.is_transactional() {
        return Err(Refusal::Transactional);
    }
    let max = local.config.message_bytes_max;
    if header.size_bytes > max {
        return Err(Refusal::TooLarge {
            got: header.size_bytes,
            max,
        });
    }
    let ahead_ms_max = local.config.timestamp_ahead_ms_max;
    let latest_ms = context.now.wall_ms.saturating_add_unsigned(ahead_ms_max);
    if header.max_timestamp_ms > latest_ms {
        return Err(Refusal::TimestampAhead {
            timestamp_ms: header.max_timestamp_ms,
            ahead_ms_max,
        });
    }
    Ok(())
}
