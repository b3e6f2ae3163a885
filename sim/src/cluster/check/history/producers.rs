//! Checks the sequences of idempotent producers.
//!
//! Each batch continues its producer's sequence, and is stored once. There is one exemption: a
//! leader that lacks the producer's previous batch cannot check the sequence of the next batch. A
//! leader may lack that batch after a loss of records, after disk damage, after resetting its
//! log to the tier's end, or after an election has removed a long run of `acks=1` batches.

use std::ops::Range;

use headwater_record::{Batch, BatchHeader, LeaderEpoch, ProducerIdentity};

use super::History;
use crate::cluster::check::Exemption;

/// The number of a producer's latest batches that a log remembers.
const REMEMBERED_BATCHES: usize = 16;

impl History {
    pub(super) fn check_sequence(&mut self, batch: &Batch) {
        let header = batch.header();
        let Some(producer) = header.producer.filter(|_| !header.is_marker()) else {
            return;
        };
        if self.repeats_destroyed_batch(batch) {
            self.forgotten_producers.insert(producer.id);
        }
        let (id, sequence) = (producer.id, producer.base_sequence);
        let is_resent_first = self.resume_points.contains(&(id, sequence));
        // As in Kafka, a producer that is new to the partition may start at any sequence. The
        // checks allow that only if the producer has no earlier batch to resend.
        let first = if is_resent_first { sequence } else { 0 };
        let known = self.sequences.get(&(id, producer.epoch)).copied();
        let expected = known.unwrap_or(first);
        let may_skip = is_resent_first
            && sequence > expected
            && (self.may_have_lost_batch_of(producer)
                || self.has_lost_sequence(producer, expected)
                || self.is_outrun(id, expected..sequence));
        let is_unknown = self.is_forgotten(batch) || (self.is_incomplete && known.is_none());
        assert!(
            sequence == expected || Exemption::ProducerStateLost.applies_if(may_skip || is_unknown),
            "producer {id} is out of order at {}: {sequence} instead of {expected}",
            header.base_offset
        );
        let next = sequence + header.record_count as i32;
        self.sequences.insert((id, producer.epoch), next);
        // Count only batches that were appended after the last loss or disaster. A leader also
        // commits older batches, which were still uncommitted in its log at that time.
        if header.leader_epoch >= self.loss_epoch.max(self.first_epoch) {
            self.producers_since_loss.insert(id);
        }
    }

    /// Whether a batch of this producer may have been lost or destroyed, so that a jump in its
    /// sequence numbers is acceptable.
    fn may_have_lost_batch_of(&self, producer: ProducerIdentity) -> bool {
        let has_loss = self.has_lost() || self.loss_epoch > LeaderEpoch::default();
        (has_loss && !self.producers_since_loss.contains(&producer.id))
            || self.is_last_batch_destroyed(producer)
    }

    /// Whether an election has lost the producer's committed batch with this base sequence. The next
    /// leader may have stored a late copy of the batch before it, so that the producer has written
    /// since the loss.
    fn has_lost_sequence(&self, producer: ProducerIdentity, base_sequence: i32) -> bool {
        let wanted = ProducerIdentity {
            base_sequence,
            ..producer
        };
        let mut lost = self.losses.iter().flat_map(|loss| &loss.batches);
        lost.any(|batch| batch.header().producer == Some(wanted))
    }

    /// Whether the `skipped` sequences were acknowledged with `acks=1`, in enough batches to displace
    /// the committed ones from the producer's state. A clean election can remove them. A log that has
    /// deleted the committed batches meanwhile then has no state for the producer.
    fn is_outrun(&self, producer_id: i64, skipped: Range<i32>) -> bool {
        let acknowledged = self.acknowledged_sequences.get(&producer_id);
        acknowledged.is_some_and(|it| it.range(skipped).count() >= REMEMBERED_BATCHES)
    }

    /// Whether `batch` is a producer's retry of a batch that disk damage has destroyed on the only
    /// in-sync replica. That replica forgot the original when it restarted, so it cannot detect the
    /// duplicate. The checks accept the duplicate only if the original is below the log start,
    /// because damage above the log start must be repaired.
    fn repeats_destroyed_batch(&self, batch: &Batch) -> bool {
        self.destroyed_batches().map(Batch::header).any(|first| {
            first.base_offset < self.highest_log_start && first.producer == batch.header().producer
        })
    }

    /// Whether damage has destroyed the producer's last committed batch, so that no log has its
    /// sequence number.
    fn is_last_batch_destroyed(&self, producer: ProducerIdentity) -> bool {
        let next = self.sequences.get(&(producer.id, producer.epoch));
        let is_last = |header: &BatchHeader| {
            let identity = header.producer.map(|it| (it.id, it.epoch));
            identity == Some((producer.id, producer.epoch))
                && header.last_sequence() == next.map(|it| it - 1)
        };
        self.destroyed_batches().map(Batch::header).any(is_last)
    }

    fn destroyed_batches(&self) -> impl Iterator<Item = &Batch> {
        let ranges = self.destroyed.iter().cloned();
        ranges.flat_map(|range| self.batches.range(range).map(|(_, batch)| batch))
    }

    /// Allows for a leader that has continued at the tier's end, which has no producer state.
    pub(in crate::cluster::check) fn forget_producers(&mut self) {
        self.forgotten_producers
            .extend(self.sequences.keys().map(|(id, _)| id));
    }

    pub(in crate::cluster::check) fn is_forgotten(&self, batch: &Batch) -> bool {
        let producer = batch.header().producer;
        producer.is_some_and(|it| self.forgotten_producers.contains(&it.id))
    }

    /// Records that a Kafka producer has sent its oldest unacknowledged batch.
    pub(in crate::cluster) fn allow_resume(&mut self, batch: &Batch) {
        let producer = batch.header().producer;
        let start = producer.map(|producer| (producer.id, producer.base_sequence));
        self.resume_points.extend(start);
    }
}
