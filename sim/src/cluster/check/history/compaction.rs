//! The records that compaction may remove from a partition, and those that it must keep.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use bytes::Bytes;
use headwater_core::ids::BrokerId;
use headwater_record::{Batch, BatchHeader, LeaderEpoch, Offset, StoredRecord};

use super::History;
use super::transactions::is_unflagged;
use crate::cluster::check::Exemption;
use crate::cluster::machine::MachineId;

#[derive(Default)]
pub(in crate::cluster) struct CompactionHistory {
    /// Whether the producers write keys.
    pub(in crate::cluster) is_keyed: bool,
    /// The shortest delete retention time of the topic. `None` if it was never compacted.
    pub(in crate::cluster) delete_retention_ms_min: Option<u64>,
    /// No pass has reached this offset, so all copies of the later batches are equal.
    pub(in crate::cluster) first_dirty_offset: Offset,
    /// The highest tombstone removal offset that any leader has had for its local log. Compaction
    /// may remove the tombstones below it.
    pub(in crate::cluster) disk_tombstone_removal_offset: Offset,
    pub(in crate::cluster) tier_tombstone_removal_offset: Offset,
    /// Below this offset, records may have been removed in favour of others that were then lost.
    pub(in crate::cluster) loss_end: Offset,
    /// The offsets below `loss_end` whose values compaction must have kept. Below `loss_end`, a
    /// value may normally be missing, because a newer record for its key replaced it and was then
    /// lost. For these offsets, no lost record had the same key.
    unaffected: BTreeSet<Offset>,
    /// Brokers that may return with a log that no leader has counted for a while.
    pub(in crate::cluster) former_replicas: BTreeSet<BrokerId>,
    /// Deleted values may still exist below this offset. One of `former_replicas` may keep a value
    /// after the other replicas have removed both the value and its tombstone. If that broker
    /// becomes the leader, the others may copy the value back. At such an election, this field is
    /// set to the offset below which tombstones may have been removed.
    pub(in crate::cluster) unerased_end: Offset,
    /// The latest epoch whose leader was observed.
    pub(in crate::cluster) leader_epoch: LeaderEpoch,
    /// For each machine, the tombstone removal offset (below which compaction may remove
    /// tombstones) at the last time that the machine's log was empty.
    pub(in crate::cluster) tombstone_removal_offsets_when_empty: BTreeMap<MachineId, Offset>,
    latest: BTreeMap<Bytes, Offset>,
    /// The records that no later one replaces. A tombstone has its key.
    finals: BTreeMap<Offset, Option<Bytes>>,
    /// A later unclean election may bring these batches back, compacted.
    lost: BTreeMap<(LeaderEpoch, Offset), Batch>,
}

pub(in crate::cluster) fn is_compacted(header: &BatchHeader) -> bool {
    header.is_filler() || header.has_gaps()
}

/// Returns nothing for a filler or a marker.
pub(in crate::cluster) fn records_of(batch: &Batch) -> Vec<StoredRecord> {
    if batch.header().is_control() {
        return Vec::new();
    }
    batch.records(1 << 20).expect("a stored batch decodes")
}

impl CompactionHistory {
    /// Records that a pass covers the offsets below `end`.
    pub(in crate::cluster) fn allow_removal(&mut self, end: Offset) {
        assert!(
            self.delete_retention_ms_min.is_some() || end == Offset::ZERO,
            "a pass covers a topic that is not compacted"
        );
        self.first_dirty_offset = self.first_dirty_offset.max(end);
    }

    /// Returns the tombstones that are the last record of their key, and that no loss concerns.
    pub(in crate::cluster) fn final_tombstones(
        &self,
        offsets: Range<Offset>,
    ) -> impl Iterator<Item = (Offset, &Bytes)> {
        self.finals_in(offsets)
            .filter_map(|(offset, key)| Some((*offset, key.as_ref()?)))
    }

    pub(in crate::cluster) fn may_be_removed(&self, offset: Offset) -> bool {
        let is_replaceable = self.finals.get(&offset).is_none_or(Option::is_some);
        offset < self.first_dirty_offset && (is_replaceable || self.is_affected_by_loss(offset))
    }

    pub(in crate::cluster) fn is_affected_by_loss(&self, offset: Offset) -> bool {
        offset < self.loss_end && !self.unaffected.contains(&offset)
    }

    /// Returns the offset of the last committed record.
    fn last_record(&self) -> Option<Offset> {
        self.finals.keys().next_back().copied()
    }

    fn finals_in(&self, offsets: Range<Offset>) -> impl Iterator<Item = (&Offset, &Option<Bytes>)> {
        let finals = self
            .finals
            .range(offsets.start.min(offsets.end)..offsets.end);
        finals.filter(|(offset, _)| !self.is_affected_by_loss(**offset))
    }

    pub(super) fn add(&mut self, batch: &Batch) {
        if !self.is_keyed {
            return;
        }
        for StoredRecord { offset, record } in records_of(batch) {
            let key = record.key.clone();
            // A later record may have been committed before this one's transaction.
            if key
                .as_ref()
                .is_some_and(|key| self.latest.get(key) > Some(&offset))
            {
                continue;
            }
            if let Some(replaced) = key.and_then(|key| self.latest.insert(key, offset)) {
                self.finals.remove(&replaced);
            }
            let deleted = record.key.filter(|_| record.value.is_none());
            self.finals.insert(offset, deleted);
        }
    }

    /// Forgets all records. The caller adds those that a loss has left, which end at `end`.
    pub(super) fn truncate(&mut self, lost: Vec<Batch>, end: Offset) {
        let position = |it: &Batch| (it.header().leader_epoch, it.header().base_offset);
        self.lost
            .extend(lost.into_iter().map(|it| (position(&it), it)));
        let values = self
            .finals_in(Offset::ZERO..end)
            .filter(|(_, deleted)| deleted.is_none());
        self.unaffected = values.map(|(offset, _)| *offset).collect();
        self.loss_end = self.loss_end.max(end);
        self.disk_tombstone_removal_offset = self.disk_tombstone_removal_offset.min(end);
        self.latest.clear();
        self.finals.clear();
    }
}

impl History {
    /// Whether compaction has cleared the transactional flag of a batch.
    pub(super) fn has_lost_flag(&self, batch: &Batch) -> bool {
        let (epoch, offset) = (batch.header().leader_epoch, batch.header().base_offset);
        let original = self.batches.get(&offset);
        let original = original.or_else(|| self.compaction.lost.get(&(epoch, offset)));
        original.is_some_and(|it| is_unflagged(batch, it))
    }

    /// Records a filler or a rewritten batch that a replica reports as committed.
    pub(super) fn commit_compacted(&mut self, machine: MachineId, batch: &Batch) {
        let (epoch, end) = (batch.header().leader_epoch, batch.header().end_offset());
        while self.end < end && !self.is_abandoned {
            assert!(
                self.loss_epoch > LeaderEpoch::default(),
                "{machine} has compacted the uncommitted offset {}",
                self.end
            );
            match self.compaction.lost.remove(&(epoch, self.end)) {
                Some(original) => self.commit(machine, original),
                // The checker has not followed the leader that was deposed.
                None => self.abandon(),
            }
        }
        if let Err(difference) = self.compare(batch) {
            panic!("{machine} has committed {difference}");
        }
    }

    /// Checks that a batch is a committed one, or a valid result of compacting committed ones.
    pub(in crate::cluster) fn compare(&self, batch: &Batch) -> Result<(), String> {
        let header = batch.header();
        let offsets = header.base_offset..header.end_offset();
        let filler = self.filler_at(offsets.start);
        let known = self.batches.get(&offsets.start).or(filler);
        let rest = filler.and_then(|it| it.filler_from(offsets.start));
        let is_equal = rest
            .as_ref()
            .or(known)
            .is_some_and(|known| known.bytes() == batch.bytes());
        if is_equal || self.is_unknown_at(offsets.start) {
            return Ok(());
        }
        if !is_compacted(header) && !self.has_lost_flag(batch) {
            return Err(format!("another batch at {offsets:?}"));
        }
        if self.is_abandoned {
            return Ok(());
        }
        let records = records_of(batch);
        let last = self.batches.range(..offsets.end).next_back();
        let is_derived = known.zip(last).is_some_and(|(first, (_, last))| {
            is_same_span(header, first.header(), last.header())
                && (header.is_filler() || is_subset(&records, first))
        });
        let compaction = &self.compaction;
        // Compaction normally changes only batches below the first dirty offset. But in the tier it
        // rewrites whole objects. So beyond that offset, it may also merge fillers (batches that
        // stand for removed offsets) and apply transaction outcomes to batches.
        let is_covered = offsets.start < compaction.first_dirty_offset
            || (compaction.first_dirty_offset > Offset::ZERO
                && (filler.is_some() || known.is_some_and(|it| it.header().needs_marker())));
        if !is_derived || !is_covered {
            return Err(format!("{header:?}, which no pass can have written"));
        }
        if !header.is_filler() && !header.needs_marker() {
            known.map_or(Ok(()), |it| self.check_committed(it))?;
        }
        // Compaction must keep the log's last record and the markers after it, even if they are
        // below the tombstone removal offset, where tombstones and markers may normally be removed.
        let tombstone_removal_offset = compaction
            .disk_tombstone_removal_offset
            .max(compaction.tier_tombstone_removal_offset)
            .min(compaction.last_record().unwrap_or_default());
        let unerasable = offsets
            .start
            .max(tombstone_removal_offset)
            .max(compaction.loss_end);
        let mut spanned = self.batches.range(unerasable.min(offsets.end)..offsets.end);
        if let Some((offset, _)) = spanned.find(|(_, it)| it.header().is_marker()) {
            return Err(format!(
                "{offsets:?} without the marker at {offset}, which a replica may need"
            ));
        }
        for (offset, deleted) in compaction.finals.range(offsets.clone()) {
            let is_erasable = deleted.is_some() && *offset < tombstone_removal_offset;
            let is_missing = !is_erasable && records.iter().all(|it| it.offset != *offset);
            let exemption = Exemption::ValueReplacedByLostRecord;
            if is_missing && !exemption.applies_if(compaction.is_affected_by_loss(*offset)) {
                return Err(format!(
                    "{offsets:?} without {offset}, the last record of its key"
                ));
            }
        }
        Ok(())
    }
}

/// Whether a compacted batch may stand for the committed batches from `first` to `last`.
fn is_same_span(header: &BatchHeader, first: &BatchHeader, last: &BatchHeader) -> bool {
    let is_merged = header.is_filler() && header.producer.is_none();
    header.end_offset() == last.end_offset()
        && [first.leader_epoch, last.leader_epoch] == [header.leader_epoch; 2]
        && (is_merged || (first == last && header.producer == first.producer))
}

fn is_subset(records: &[StoredRecord], original: &Batch) -> bool {
    let mut originals = records_of(original).into_iter();
    records
        .iter()
        .all(|record| originals.any(|it| it == *record))
}
