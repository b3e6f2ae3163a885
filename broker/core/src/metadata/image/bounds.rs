//! Grants leaders the offsets at which they may append. After a loss of records, records a gap: the
//! range of offsets that the partition skips, because the lost records may have used them.

use std::ops::Range;
use std::sync::Arc;

use headwater_log::planted::{self, Bug};
use headwater_log::{Epochs, PartitionKey};
use headwater_record::Offset;

use super::Image;
use super::elections::ElectionSettings;
use crate::ids::{PartitionIdx, TopicId};
use crate::limits::{
    RECORDED_EPOCHS_MAX, RECORDED_GAPS_MAX, RECOVERY_GAP, RESERVATIONS_PER_COMMAND_MAX,
};
use crate::metadata::applied::Applied;
use crate::metadata::bounds::{
    Gap, OffsetBounds, PendingLoss, Reservation, ReserveOffsets, count_outside,
};
use crate::metadata::entities::{Partition, Topic};
use crate::metadata::feature_level::GAPS_LEVEL;
use crate::metadata::findings::{EventKind, FindingKey};
use crate::metadata::rejected::Rejected;

impl Image {
    pub(super) fn reserve_offsets(
        &mut self,
        command: &ReserveOffsets,
    ) -> Result<Applied, Rejected> {
        if command.reservations.len() > RESERVATIONS_PER_COMMAND_MAX {
            return Err(Rejected::LimitExceeded {
                what: "reservations in one command".into(),
                limit: RESERVATIONS_PER_COMMAND_MAX as u64,
                remedy: "send several commands".into(),
            });
        }
        let mut applied = Applied::NoChange;
        for reservation in &command.reservations {
            let is_from_leader = self.partition(reservation.partition).is_some_and(|it| {
                it.leader == Some(command.broker) && it.leader_epoch == reservation.leader_epoch
            });
            if !is_from_leader {
                continue;
            }
            if reservation.lacks_committed {
                self.replace_incomplete_leader(reservation.partition);
                applied = Applied::OffsetsReserved;
            } else if self.reserve(reservation) {
                applied = Applied::OffsetsReserved;
            }
        }
        Ok(applied)
    }

    /// Returns whether the partition has changed.
    fn reserve(&mut self, reservation: &Reservation) -> bool {
        let key = reservation.partition;
        let topic = self.topic_by_id(TopicId(key.topic));
        let leaves_gaps = topic.is_some_and(|topic| self.leaves_gaps(topic));
        let before = self.partition(key).and_then(|it| it.bounds.as_deref());
        let mut bounds = before.cloned().unwrap_or_default();
        let is_loss_pending = bounds.pending_loss.is_some();
        if let Some(loss) = bounds.pending_loss.take() {
            if planted::substitute(Bug::LossLeavesNoGap, leaves_gaps, false) {
                bounds.add_gap(reservation, loss);
            } else {
                bounds.release_from(reservation.end);
            }
        }
        bounds.record_epochs(&reservation.epochs);
        let next = reservation.end.max(bounds.gap_end());
        bounds.limit = bounds.limit.max(next.plus(reservation.count));
        bounds.deleted_end = bounds.deleted_end.max(reservation.deleted_end);
        if before == Some(&bounds) {
            return false;
        }
        if is_loss_pending {
            self.record_loss(reservation, leaves_gaps.then(|| bounds.gap_end()));
        }
        let partition = self.partition_mut(key).expect("the caller has found it");
        partition.bounds = Some(Arc::new(bounds));
        true
    }

    /// Records a health finding for a loss of records. `gap_end` is the end of the skipped offsets,
    /// or `None` if the topic reuses lost offsets instead of skipping them.
    fn record_loss(&mut self, reservation: &Reservation, gap_end: Option<Offset>) {
        // If no offsets are skipped beyond the leader's log end, the log has every offset that was
        // ever granted. Nothing was lost then, so no finding is needed.
        if gap_end.is_some_and(|end| end <= reservation.end) {
            return;
        }
        let key = FindingKey {
            partition: reservation.partition,
            kind: EventKind::Loss,
        };
        self.record_event(key, reservation.end, gap_end, reservation.time_ms);
    }

    /// Whether this topic skips the offsets of lost records, which leaves a gap. Two kinds of topic
    /// reuse the offsets instead. In a mirrored topic, the mirror copies the same records to the
    /// same offsets again. In the groups topic, reuse is safe because no client holds an offset.
    pub fn leaves_gaps(&self, topic: &Topic) -> bool {
        self.feature_level >= GAPS_LEVEL
            && topic.unpromoted_link().is_none()
            && self.groups_topic() != Some(topic.id)
    }

    /// See [`Partition::gaps`]. An unknown partition has none.
    pub fn gaps(&self, key: PartitionKey) -> Vec<Range<Offset>> {
        self.partition(key)
            .into_iter()
            .flat_map(Partition::gaps)
            .collect()
    }

    /// See [`Partition::count_outside_gaps`]. An unknown partition has no gaps.
    pub fn count_outside_gaps(&self, key: PartitionKey, offsets: Range<Offset>) -> u64 {
        count_outside(
            offsets,
            self.partition(key).into_iter().flat_map(Partition::gaps),
        )
    }

    /// Returns the offset of the next record, if the log ends at `end`. That is `end` itself,
    /// unless the partition has lost records and has yet to skip their offsets.
    pub fn offset_after_loss(&self, key: PartitionKey, end: Offset) -> Offset {
        let topic = self.topic_by_id(TopicId(key.topic));
        let bounds = self.partition(key).and_then(|it| it.bounds.as_deref());
        let bounds = bounds.filter(|_| topic.is_some_and(|topic| self.leaves_gaps(topic)));
        let gap_end = bounds.and_then(|it| Some(it.limit.max(end).plus(it.pending_loss?.margin)));
        gap_end.unwrap_or(end)
    }

    fn replace_incomplete_leader(&mut self, key: PartitionKey) {
        let live = self.live_brokers();
        let topic = self.topic_by_id(TopicId(key.topic));
        let topic = topic.expect("the caller has found it");
        let settings = ElectionSettings::of(topic, self.default_durability());
        let partition = self.partition_mut(key).expect("the caller has found it");
        partition.change(|partition| {
            if let Some(leader) = partition.leader {
                partition.record_loss_if_only_replica(leader);
                partition.demote_after_loss(leader);
                partition.elect(&live, settings);
            }
        });
    }

    /// Finds the partitions that have lost records in the current command, and marks each loss as
    /// pending, so that the next leader skips the lost offsets. Several kinds of election can lose
    /// records. All of them raise the partition's `loss_epoch`, so this function compares that
    /// field.
    pub(super) fn note_new_losses(&mut self, before: &Image) {
        if self.feature_level < GAPS_LEVEL {
            return;
        }
        let mut keys = Vec::new();
        for change in self.changed_topics(before) {
            for (index, old, new) in change.partitions() {
                if old
                    .zip(new)
                    .is_some_and(|(old, new)| old.loss_epoch < new.loss_epoch)
                {
                    keys.push(change.id().partition(PartitionIdx(index)));
                }
            }
        }
        for key in keys {
            let partition = self.partition_mut(key).expect("the partition has changed");
            match partition.bounds.as_deref() {
                None => partition.await_gap(RECOVERY_GAP),
                // No leader has ever been allowed to append, so nothing is lost.
                Some(bounds) if bounds.limit == Offset::ZERO => {}
                Some(_) => partition.await_gap(0),
            }
        }
    }

    /// Makes each partition continue `margin` offsets beyond the last offset granted to its
    /// leaders. Use it after a restore or a quorum recovery, before a metadata backend owns the
    /// image.
    ///
    /// The image is then an old copy, so leaders may have been granted more offsets than it shows.
    /// Its recorded leader epochs may be outdated too, and are dropped. Outdated epochs would make
    /// a replica truncate records that a later leader has committed.
    pub fn skip_offsets(&mut self, margin: u64) {
        if self.feature_level < GAPS_LEVEL {
            return;
        }
        for topic in self.all_topics_mut().map(Arc::make_mut) {
            for partition in topic.partitions.iter_mut() {
                partition.await_gap(margin);
                Arc::make_mut(partition.bounds.get_or_insert_default()).epochs = Epochs::default();
            }
        }
        self.rebuild_derived();
    }

    /// Raises each partition's offset limit to its limit in `other`, the image of another cluster
    /// that has the same topics. Use it only before a metadata backend owns the image.
    pub fn catch_up_limits(&mut self, other: &Image) {
        if self.feature_level < GAPS_LEVEL {
            return;
        }
        for (key, used) in other.all_partitions() {
            if let Some(partition) = self.partition_mut(key) {
                partition.catch_up_limit(used);
            }
        }
        self.rebuild_derived();
    }
}

impl Partition {
    /// Raises the offset limit by the margin of a pending loss, as if a leader had already skipped
    /// those offsets. A restore or a recovery must assume this, because it starts from old
    /// metadata: the loss may have been handled since, and records written beyond the margin.
    pub(super) fn assume_pending_gap(&mut self) {
        if let Some(bounds) = self.bounds.as_mut().map(Arc::make_mut)
            && let Some(loss) = &mut bounds.pending_loss
        {
            bounds.limit = bounds.limit.plus(std::mem::take(&mut loss.margin));
        }
    }

    /// Raises the offset limit to at least that of `other`, the same partition in another copy of
    /// the metadata. If `other` has a pending loss, the extra offsets that the loss skips count
    /// too.
    pub(super) fn catch_up_limit(&mut self, other: &Partition) {
        if let Some(other) = &other.bounds {
            let bounds = Arc::make_mut(self.bounds.get_or_insert_default());
            let margin = other.pending_loss.unwrap_or_default().margin;
            bounds.limit = bounds.limit.max(other.limit.plus(margin));
        }
    }

    /// Marks a loss of records as pending. Before the next leader serves, it must skip all offsets
    /// that were granted so far, and `margin` more.
    fn await_gap(&mut self, margin: u64) {
        let bounds = Arc::make_mut(self.bounds.get_or_insert_default());
        let loss = bounds.pending_loss.get_or_insert_default();
        loss.margin = loss.margin.max(margin);
    }
}

impl OffsetBounds {
    /// Records the offsets to skip after a loss: from the leader's log end to the offset limit plus
    /// `loss.margin`.
    fn add_gap(&mut self, reservation: &Reservation, loss: PendingLoss) {
        let mut new = Gap {
            leader_epoch: reservation.leader_epoch,
            start: reservation.end,
            end: self.limit.max(reservation.end).plus(loss.margin),
        };
        while let Some(touched) = self.gaps.pop_if(|gap| new.start <= gap.end) {
            // When the new gap is merged with an earlier gap, keep the earlier gap's epoch. With
            // the new epoch, `agreed_end` would conclude that a log has missed the earlier loss,
            // even if that log has the earlier gap's fillers.
            if touched.start < new.start {
                new.leader_epoch = touched.leader_epoch;
                new.start = touched.start;
            }
        }
        if new.start < new.end {
            self.gaps.push(new);
        }
        let surplus = self.gaps.len().saturating_sub(RECORDED_GAPS_MAX);
        self.gaps.drain(..surplus);
    }

    /// Lets the partition reuse the offsets from `end` on after a loss. It is called for topics
    /// that do not skip lost offsets.
    fn release_from(&mut self, end: Offset) {
        self.gaps.retain(|gap| gap.end <= end);
        self.deleted_end = self.deleted_end.min(end);
    }

    /// Replaces the recorded epochs with those that a leader has `reported`, but keeps the entries
    /// for offsets before the first reported epoch. The leader may not know those entries: a
    /// replica that was copied from a tiered log knows only the epochs of its local records, and
    /// does not know where the first of these epochs really starts.
    fn record_epochs(&mut self, reported: &Epochs) {
        let Some(&(first_epoch, start)) = reported.entries().first() else {
            return;
        };
        if self.epochs.last() == reported.last() {
            return;
        }
        let earlier = self.epochs.entries().iter().copied();
        let earlier = earlier.take_while(|&(epoch, at)| epoch <= first_epoch && at < start);
        let mut entries: Vec<_> = earlier.chain(reported.entries().iter().copied()).collect();
        entries.dedup_by_key(|(epoch, _)| *epoch);
        let merged = Epochs::from_entries(&entries).expect("both parts are in order");
        self.epochs = merged.newest(RECORDED_EPOCHS_MAX);
    }
}
