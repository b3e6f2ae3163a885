//! A partition's committed records, as first reported by any replica.

mod compaction;
mod disaster;
mod gaps;
mod losses;
mod mirrors;
mod producers;
#[cfg(test)]
mod tests;
mod transactions;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use headwater_core::ids::BrokerId;
use headwater_core::metadata::Partition;
use headwater_core::replica::Acks;
use headwater_log::LogView;
use headwater_record::{Batch, LeaderEpoch, Offset, TransactionOutcome, batches};

pub(in crate::cluster) use self::compaction::{CompactionHistory, is_compacted, records_of};
use self::gaps::GapHistory;
use self::losses::Loss;
pub(in crate::cluster) use self::transactions::{Isolation, TransactionChange};
use self::transactions::{TransactionHistory, is_unflagged};
use crate::cluster::check::Exemption;
use crate::cluster::clients::{BatchId, ProduceRequest};
use crate::cluster::machine::MachineId;
use crate::cluster::process::ProcessId;

#[derive(Default)]
pub(in crate::cluster) struct History {
    pub(in crate::cluster) batches: BTreeMap<Offset, Batch>,
    pub(in crate::cluster) end: Offset,
    offsets: BTreeMap<BatchId, Offset>,
    /// The base offset and CRC of each batch that a mirror has submitted.
    mirrored: BTreeSet<(Offset, u32)>,
    /// The next sequence of each idempotent producer, by its id and epoch.
    sequences: BTreeMap<(i64, i16), i32>,
    /// Producer ids with the nonzero sequences at which their first batch may start.
    resume_points: BTreeSet<(i64, i32)>,
    /// The producers that have committed a batch since the partition last lost records.
    producers_since_loss: BTreeSet<i64>,
    /// The producers whose sequence numbers a leader may have forgotten. For example, after a loss
    /// of records a leader may continue at the tier's end, and the tier stores no producer state.
    forgotten_producers: BTreeSet<i64>,
    /// Offsets whose acknowledgement has reached the producer.
    acknowledged: BTreeMap<BatchId, Offset>,
    /// The process that acknowledges in each leader epoch.
    acknowledgers: BTreeMap<LeaderEpoch, ProcessId>,
    /// For each producer, the base sequences that a leader has acknowledged without waiting for its
    /// followers (`acks=1`).
    pub(super) acknowledged_sequences: BTreeMap<i64, BTreeSet<i32>>,
    /// Acknowledgements by a leader that is recovering from a loss. The history does not follow such a
    /// leader, but it can complete the appends of its own previous epoch.
    unchecked_acknowledgements: Vec<(LeaderEpoch, BatchId, Offset)>,
    /// The first leader epoch after the last disaster.
    pub(in crate::cluster) first_epoch: LeaderEpoch,
    /// The end of the records that were restored or recovered after the last disaster.
    pub(in crate::cluster) inherited_end: Offset,
    /// The transaction outcome of each batch that was in the tier when a disaster or a loss of
    /// records occurred. An upload applies the outcome to the batch, so the outcome holds even if
    /// the marker is lost.
    tiered_outcomes: BTreeMap<Offset, TransactionOutcome>,
    /// The latest leader epoch that a replica has started.
    pub(super) started_epoch: LeaderEpoch,
    /// The last leader epoch that may have begun without some committed records.
    pub(in crate::cluster) loss_epoch: LeaderEpoch,
    /// The replicas that were fenced when `loss_epoch` began. The election did not wait for them.
    pub(super) fenced_at_loss: BTreeSet<BrokerId>,
    /// Whether the only replica has restarted and may have lost unsynced records. The metadata does
    /// not record that loss.
    pub(super) may_have_unrecorded_loss: bool,
    /// Whether the cluster has been below feature level 14 since the leader started. Below that
    /// level, the metadata does not record that a sole replica has lost unsynced records.
    pub(super) was_below_gaps_level: bool,
    /// Whether the history may be incomplete, because a new leader's log started at or beyond the
    /// history's end. The history then continues from that log start, and does not know all earlier
    /// records.
    pub(super) is_incomplete: bool,
    /// Whether the topic has ever had durability `replicated`.
    pub(super) has_unsynced_commits: bool,
    /// Whether the topic has ever had durability `fsync`.
    pub(in crate::cluster) has_synced_commits: bool,
    /// The losses of committed records, oldest first. An election that loses nothing adds no entry.
    pub(in crate::cluster) losses: Vec<Loss>,
    /// Number of unclean elections that an operator has requested, and that have not happened yet.
    /// Each may lose records.
    pub(super) accepted_loss_count: u32,
    /// Whether faults beyond the guarantees have left replicas that an operator must sort out. The
    /// checker then ignores the partition.
    pub(in crate::cluster) is_abandoned: bool,
    /// Whether the records are those of group coordinators.
    pub(in crate::cluster) is_internal: bool,
    /// A coordinator sometimes rewrites its whole state into its log, so that older records can be
    /// deleted. This maps the first offset of each rewrite to the log's committed end when the
    /// rewrite was complete.
    rewrite_ends: BTreeMap<Offset, Offset>,
    /// The machine whose replica has a flipped bit.
    pub(in crate::cluster) damaged_on: Option<MachineId>,
    /// The offsets of the batch in which a fault has flipped a bit.
    pub(in crate::cluster) damaged_batch: Option<Range<Offset>>,
    /// The offsets that were damaged when the only in-sync replica restarted. No log has these
    /// batches any more.
    pub(super) destroyed: Vec<Range<Offset>>,
    /// Records below this offset may have been deleted.
    pub(in crate::cluster) deletable_end: Offset,
    pub(in crate::cluster) highest_log_start: Offset,
    /// The epoch and log start of the last successful request to delete records.
    pub(super) deletion: (LeaderEpoch, Offset),
    /// Whether the metadata must have recorded the request in `deletion`. A recorded deletion must
    /// stay in effect even if a replica that missed it becomes the leader.
    pub(super) is_deletion_recorded: bool,
    pub(in crate::cluster) gaps: GapHistory,
    pub(in crate::cluster) compaction: CompactionHistory,
    pub(in crate::cluster) transactions: TransactionHistory,
}

impl History {
    pub(super) fn on_metadata(&mut self, before: Option<&Partition>, after: &Partition) {
        self.loss_epoch = self.loss_epoch.max(after.loss_epoch);
        self.gaps.on_metadata(after);
        let replicas = before.iter().flat_map(|it| &it.replicas);
        let removed = replicas.filter(|it| !after.replicas.contains(it));
        self.compaction.former_replicas.extend(removed);
    }

    /// Whether the next leader may lack committed records.
    pub(in crate::cluster) fn may_lose(&self) -> bool {
        self.loss_epoch > self.started_epoch || self.may_have_unrecorded_loss
    }

    /// Returns the last batch, unless a loss may have removed it.
    pub(super) fn last_guaranteed_batch(&self) -> Option<Batch> {
        let last = self.batches.values().next_back();
        last.filter(|_| !self.may_lose() && !self.is_abandoned)
            .cloned()
    }

    /// Whether the claims of a replica in this epoch are checked.
    pub(in crate::cluster) fn covers(&self, epoch: LeaderEpoch) -> bool {
        self.loss_epoch <= epoch && !self.is_abandoned
    }

    /// Checks that the leader of `epoch` serves no record whose deletion has succeeded. There is
    /// one exception: if the metadata has not recorded the deletion, a later loss of records may
    /// undo it.
    pub(super) fn check_deletion(&self, machine: MachineId, epoch: LeaderEpoch, start: Offset) {
        let (deleted_in, deleted_end) = self.deletion;
        let may_be_undone = !self.is_deletion_recorded && deleted_in < self.loss_epoch;
        assert!(
            deleted_end <= start
                || epoch < deleted_in
                || Exemption::DeletionUndoneByLoss.applies_if(may_be_undone),
            "{machine} serves records from {start}, although those up to {deleted_end} were deleted"
        );
    }

    /// Stops checking this partition.
    pub(in crate::cluster) fn abandon(&mut self) {
        if !std::mem::replace(&mut self.is_abandoned, true) {
            Exemption::AbandonedPartition.count();
        }
    }

    /// Records a batch that a replica reports as committed.
    pub(super) fn commit(&mut self, machine: MachineId, batch: Batch) {
        let header = batch.header();
        let offset = header.base_offset;
        if self.is_abandoned {
            return;
        }
        let is_gap_filler = self.gaps.is_filled_by(&batch);
        let is_original =
            self.end < header.end_offset() && (self.is_mirrored(&batch) || is_gap_filler);
        if !is_original && (is_compacted(header) || self.has_lost_flag(&batch)) {
            return self.commit_compacted(machine, &batch);
        }
        if let Some(known) = self.batches.get(&offset) {
            let is_same = known.bytes() == batch.bytes();
            return assert!(is_same, "{machine} has committed another batch at {offset}");
        }
        // A new replica copies the leader's whole first segment, including records below the log
        // start. If the history is incomplete, such a batch may precede all batches that the
        // history knows, and then cannot be checked.
        let is_before_history = match self.batches.first_key_value() {
            Some((first, _)) => offset < *first,
            None => header.end_offset() <= self.end,
        };
        if self.is_incomplete && is_before_history {
            return;
        }
        let is_contiguous = offset == self.end || (self.is_incomplete && self.batches.is_empty());
        assert!(
            is_contiguous,
            "{machine} has a batch at {offset}, where none begins"
        );
        // An incomplete history ends at the leader's log start, which may lie inside this batch.
        let readable = offset.max(self.end);
        self.gaps
            .check_new(machine, &batch, readable, self.first_epoch);
        self.check_sequence(&batch);
        if !self.is_internal && !self.is_mirrored(&batch) && !header.is_control() {
            let id = BatchId::of(&batch);
            let earlier = self.offsets.insert(id, offset);
            assert!(
                earlier.is_none()
                    || Exemption::ProducerStateLost.applies_if(self.is_forgotten(&batch)),
                "{id:?} is duplicated at {offset}"
            );
        }
        self.end = header.end_offset();
        self.apply(&batch);
        self.batches.insert(offset, batch);
    }

    /// Returns the first committed batch after `tier_end` that a new leader lacks.
    pub(super) fn first_missing(&self, view: &LogView, tier_end: Offset) -> Option<Batch> {
        let newest_first = self.batches.values().rev();
        let is_missing = |it: &&Batch| tier_end < it.header().end_offset() && !holds(view, it);
        newest_first.take_while(is_missing).last().cloned()
    }

    /// Drops the records from `end` on. The new leader's log starts at `log_start`.
    pub(super) fn truncate(&mut self, end: Offset, log_start: Offset) {
        let offsets = end..std::mem::replace(&mut self.end, end);
        self.highest_log_start = log_start;
        let lost: Vec<Batch> = self.batches.split_off(&end).into_values().collect();
        // A coordinator's new leader may have deleted all records below `end`, so that its log
        // cannot be compared with the history. That log may hold a copy of the coordinator's state
        // from before an earlier loss. So assume the worst: a new loss that starts where the
        // earliest recorded loss started.
        let earlier = self.losses.iter().map(|loss| loss.state_start).min();
        let fork = earlier.filter(|_| self.is_internal && end <= log_start);
        if !offsets.is_empty() || fork.is_some() {
            // A coordinator periodically rewrites its whole state into its log, and then deletes
            // the older records. An elected follower may have deleted those records before it
            // received a complete rewrite. Any part of the state may then be lost.
            let rewrite = self.rewrite_ends.range(log_start..).next();
            let lacks_rewrite = log_start > Offset::ZERO && rewrite.is_some_and(|it| *it.1 > end);
            self.losses.push(Loss {
                state_start: if lacks_rewrite {
                    Offset::ZERO
                } else {
                    end.min(fork.unwrap_or(end))
                },
                offsets,
                batches: lost.clone(),
            });
        }
        if end <= log_start && log_start > Offset::ZERO {
            // Nothing shows whether the leader's deleted records were those of the history.
            (self.is_incomplete, self.end) = (true, log_start);
            self.batches.clear();
        }
        self.compaction.truncate(lost, self.end);
        self.transactions.reset();
        self.batches.clone().values().for_each(|it| self.apply(it));
        self.transactions.changes.clear();
        let kept_end = if self.batches.is_empty() {
            Offset::ZERO
        } else {
            end
        };
        self.offsets.retain(|_, offset| *offset < kept_end);
        self.acknowledged.retain(|_, offset| *offset < kept_end);
        self.sequences.clear();
        self.producers_since_loss.clear();
        for header in self.batches.values().map(Batch::header) {
            if let Some(producer) = header.producer.filter(|_| !header.is_marker()) {
                let next = producer.base_sequence + header.record_count as i32;
                self.sequences.insert((producer.id, producer.epoch), next);
            }
        }
    }

    /// Whether the batch lies below the log start of some replica.
    pub(in crate::cluster) fn is_deleted(&self, batch: BatchId) -> bool {
        let offset = self.offsets.get(&batch);
        offset.is_some_and(|offset| *offset < self.highest_log_start)
    }

    fn is_unknown_at(&self, offset: Offset) -> bool {
        self.is_incomplete && self.batches.range(..=offset).next().is_none()
    }

    /// Checks a leader's acknowledgement of a batch.
    pub(in crate::cluster) fn check_acknowledgement(
        &mut self,
        (process, epoch): (ProcessId, LeaderEpoch),
        request: &ProduceRequest,
        offset: Offset,
    ) {
        let first = *self.acknowledgers.entry(epoch).or_insert(process);
        assert_eq!(first, process, "two processes lead in epoch {}", epoch.0);
        if let Some(producer) = request
            .batch
            .header()
            .producer
            .filter(|_| request.acks != Acks::All)
        {
            let sequences = self.acknowledged_sequences.entry(producer.id).or_default();
            sequences.insert(producer.base_sequence);
        }
        // Replicas that are cut off together still acknowledge batches during their lease's grace
        // period. After an election with loss, the new leader lacks those batches too.
        if let Some(producer) = request.batch.header().producer
            && epoch < self.loss_epoch
        {
            self.producers_since_loss.remove(&producer.id);
        }
        if request.acks != Acks::All {
            return;
        }
        if self.loss_epoch > self.started_epoch {
            self.unchecked_acknowledgements
                .push((epoch, request.id, offset));
        } else {
            self.check_committed_at(epoch, request.id, offset);
        }
    }

    /// Call this once the history has all committed batches of the current leader.
    pub(super) fn check_earlier_acknowledgements(&mut self) {
        for (epoch, id, offset) in std::mem::take(&mut self.unchecked_acknowledgements) {
            self.check_committed_at(epoch, id, offset);
        }
    }

    fn check_committed_at(&self, epoch: LeaderEpoch, id: BatchId, offset: Offset) {
        if self.covers(epoch) && !self.is_unknown_at(offset) {
            let committed = self.offsets.get(&id);
            assert_eq!(
                committed,
                Some(&offset),
                "{id:?} is acknowledged but not committed"
            );
        }
    }

    /// Checks that a producer's acknowledged batches are in the order in which it sent them.
    pub(in crate::cluster) fn check_order(&mut self, id: BatchId, offset: Offset) {
        let is_forgotten = self
            .batches
            .get(&offset)
            .is_some_and(|it| self.is_forgotten(it));
        if is_forgotten || self.offsets.get(&id) != Some(&offset) {
            return;
        }
        let is_same_producer = |(other, _): &(&BatchId, &Offset)| other.producer == id.producer;
        let before = self
            .acknowledged
            .range(..id)
            .next_back()
            .filter(is_same_producer);
        let after = self
            .acknowledged
            .range(id..)
            .next()
            .filter(is_same_producer);
        let is_ordered = before.is_none_or(|(_, before)| *before < offset)
            && after.is_none_or(|(_, after)| offset <= *after);
        assert!(
            is_ordered,
            "{id:?} is at {offset}, between {before:?} and {after:?}"
        );
        self.acknowledged.insert(id, offset);
    }

    /// Checks a batch that a consumer at `position` has received.
    pub(in crate::cluster) fn check_read(
        &self,
        batch: &Batch,
        position: Offset,
        isolation: Isolation,
    ) {
        let offsets = batch.header().base_offset..batch.header().end_offset();
        if let Err(difference) = self.compare_read(batch, isolation) {
            panic!("a consumer reads {difference}");
        }
        assert!(
            offsets.contains(&position),
            "a consumer at {position} gets {offsets:?}"
        );
    }
}

/// Whether a log holds a batch, or has dropped it because it was deleted, tiered or compacted.
pub(super) fn holds(view: &LogView, batch: &Batch) -> bool {
    let header = batch.header();
    if header.end_offset() <= view.local_start() {
        return true;
    }
    let read = view.read_copy(header.base_offset, 1);
    let held = read.map(|read| batches(read.bytes).next());
    let Ok(Some(Ok(held))) = held else {
        return false;
    };
    held.bytes() == batch.bytes()
        || is_unflagged(&held, batch)
        || (is_compacted(held.header()) && held.header().leader_epoch == header.leader_epoch)
}
