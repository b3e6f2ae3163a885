//! Tracks all committed metadata and records, and detects any broker that contradicts them.

mod committed;
mod counts;

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_core::ids::{BrokerId, PartitionIdx};
use headwater_core::metadata::{Applied, Image, Partition, Rejected};
use headwater_core::quorum::{Position, Status};
use headwater_core::replica::Replica;
use headwater_log::PartitionKey;
use headwater_record::{Batch, LeaderEpoch, Offset};

use self::committed::Committed;
pub(super) use self::committed::has;
pub use self::counts::Counts;
use super::broker::ProcessId;
use super::clients::Produce;
use super::storage::Slot;

type Decision = (u64, Option<Result<Applied, Rejected>>);

#[derive(Default)]
pub(super) struct Check {
    /// The newest image that any broker has.
    pub(super) image: Arc<Image>,
    applied: u64,
    /// Images by the index of their last applied entry.
    images: BTreeMap<u64, Arc<Image>>,
    /// Term and result of every committed entry, by index.
    decisions: BTreeMap<u64, Decision>,
    /// The highest committed index at each time.
    committed_at: BTreeMap<u64, u64>,
    /// The quorum's leader in each term.
    quorum_leaders: BTreeMap<u64, BrokerId>,
    partitions: BTreeMap<PartitionKey, Committed>,
    pub(super) counts: Counts,
}

/// Returns all partitions of user topics.
pub(super) fn partitions(image: &Image) -> impl Iterator<Item = (PartitionKey, &Partition)> {
    image.topics().flat_map(|topic| {
        (0..)
            .zip(&topic.partitions)
            .map(|(index, partition)| (topic.id.partition(PartitionIdx(index)), partition))
    })
}

impl Check {
    /// Checks that an applied entry has the same term and result on every broker.
    pub(super) fn decided(
        &mut self,
        now_ms: u64,
        at: Position,
        result: Option<Result<Applied, Rejected>>,
    ) {
        let told = (at.term, result);
        let known = self
            .decisions
            .entry(at.index)
            .or_insert_with(|| told.clone());
        assert!(*known == told, "entry {}: {known:?} and {told:?}", at.index);
        let last = self.decisions.last_key_value().map_or(0, |(last, _)| *last);
        self.committed_at.insert(now_ms, last);
    }

    /// Checks a broker after a quorum step: it has everything committed before `informed_ms`. If
    /// its image is the newest so far, returns the changed partitions.
    pub(super) fn metadata(
        &mut self,
        broker: BrokerId,
        (status, informed_ms): (&Status, Option<u64>),
        image: &Arc<Image>,
    ) -> Vec<(PartitionKey, Partition)> {
        if status.leader == Some(broker) {
            let leader = *self.quorum_leaders.entry(status.term).or_insert(broker);
            assert_eq!(
                leader, broker,
                "both lead the quorum in term {}",
                status.term
            );
        }
        let mut before = self.committed_at.range(..informed_ms.unwrap_or(0));
        let needed = before.next_back().map_or(0, |(_, index)| *index);
        assert!(
            status.applied_index >= needed,
            "{broker} does not know entry {needed}"
        );
        let known = self
            .images
            .entry(status.applied_index)
            .or_insert_with(|| image.clone());
        let agree = Arc::ptr_eq(known, image) || known == image;
        assert!(
            agree,
            "the images after entry {} differ",
            status.applied_index
        );
        if status.applied_index <= self.applied {
            return Vec::new();
        }
        self.applied = status.applied_index;
        let before = std::mem::replace(&mut self.image, image.clone());
        let mut changed = Vec::new();
        for (key, after) in partitions(image) {
            let before = before.partition(key);
            if before != Some(after) {
                self.counts.partition(key, before, after);
                changed.push((key, after.clone()));
            }
        }
        changed
    }

    /// Returns the quorum's most recent leader.
    pub(super) fn quorum_leader(&self) -> Option<BrokerId> {
        self.quorum_leaders.values().next_back().copied()
    }

    pub(super) fn committed(&mut self, key: PartitionKey) -> &mut Committed {
        self.partitions.entry(key).or_default()
    }

    /// Checks after a step that a replica's committed records match those of all others.
    pub(super) fn replica(&mut self, broker: BrokerId, key: PartitionKey, slot: &mut Slot) {
        let committed = self.partitions.entry(key).or_default();
        if let Some(partition) = self.image.partition(key) {
            committed.loss_epoch = partition.loss_epoch;
        }
        // Otherwise the replica does not know of the loss yet.
        if slot.role.epoch() >= committed.loss_epoch {
            committed.compare(broker, slot);
        }
    }

    /// Checks that a new leader has all committed records, unless a loss is allowed. Returns the
    /// first lost batch.
    pub(super) fn leads(
        &mut self,
        key: PartitionKey,
        epoch: LeaderEpoch,
        replica: &Replica,
    ) -> Option<Batch> {
        let committed = self.partitions.entry(key).or_default();
        if let Some(partition) = self.image.partition(key) {
            committed.loss_epoch = partition.loss_epoch;
        }
        let lost = committed.is_led(epoch, replica);
        self.counts.losses += u64::from(lost.is_some());
        lost
    }

    /// Checks a broker's acknowledgement of a batch.
    pub(super) fn confirmed(
        &mut self,
        by: ProcessId,
        epoch: LeaderEpoch,
        produce: &Produce,
        offset: Offset,
    ) {
        let committed = self.partitions.entry(produce.key).or_default();
        committed.is_confirmed(by, epoch, produce, offset);
    }

    /// A Kafka producer sends its oldest unacknowledged batch.
    pub(super) fn may_resume(&mut self, key: PartitionKey, batch: &Batch) {
        let producer = batch.header().producer;
        let start = producer.map(|producer| (producer.id, producer.base_sequence));
        self.committed(key).resume_points.extend(start);
    }

    /// Checks an acknowledgement that a producer has received.
    pub(super) fn heard(&mut self, produce: &Produce, offset: Offset) {
        self.counts.acked_records += u64::from(produce.batch.header().record_count);
        let committed = self.partitions.entry(produce.key).or_default();
        committed.is_heard(produce, offset);
    }
}
