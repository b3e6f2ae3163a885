//! The state that compaction must reach once faults have ended.

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::node::PublishedState;
use headwater_log::{Disk as _, Log, PartitionKey};
use headwater_record::{Offset, StoredRecord};

use crate::cluster::faults::Fault;
use crate::cluster::machine::MachineId;
use crate::cluster::simulation::Simulation;

/// The producers of this many of the newest batches are compared. No replica may have evicted them.
const COMPARED_BATCHES: usize = headwater_log::limits::PRODUCERS_RETAINED_MIN;

impl Simulation {
    /// Requires that all replicas have recovered.
    pub(in crate::cluster::check) fn has_compaction_finished(&mut self) -> Result<(), String> {
        let keys = self.keyed_partitions();
        for &key in &keys {
            for (id, _, state) in self.checked_replicas(key) {
                self.has_last_pass_ended(id, key, &state)?;
            }
        }
        keys.into_iter().try_for_each(|key| self.has_shrunk(key))
    }

    /// Whether the settings and the faults allow a deadline for the removal of records.
    fn is_removal_promised(&self, key: PartitionKey) -> bool {
        let limits = self.scenario.compaction.map(|it| it.limits);
        self.compaction_config(key)
            .is_some_and(|it| it.lag_ms_max.is_some())
            && limits.is_some_and(|it| it.decoded_bytes_max >= 1 << 20)
            && !self.scenario.faults.contains(&Fault::ClockJump)
    }

    /// Checks what needs no reading of records.
    fn has_last_pass_ended(
        &mut self,
        id: MachineId,
        key: PartitionKey,
        state: &PublishedState,
    ) -> Result<(), String> {
        let (view, head) = (
            &state.view,
            self.check.image.partition(key).and_then(|it| it.tier),
        );
        let first_dirty_offset = match state.compaction.config {
            Some(_) => view.compaction().first_dirty_offset.max(view.local_start()),
            None => head
                .map(|it| it.first_dirty_offset)
                .unwrap_or_default()
                .max(view.log_start()),
        };
        if self.is_removal_promised(key) && first_dirty_offset < view.end() {
            let progress = view.compaction();
            return Err(format!(
                "{id} has not compacted {key:?}: {progress:?}, {head:?}"
            ));
        }
        let names = self
            .machine(id)
            .disk
            .list(&Log::dir(key))
            .unwrap_or_default();
        let count = names.iter().filter(|it| it.0.ends_with(".log")).count();
        let replica = self.serving(id).and_then(|it| it.replicas.replica(key));
        let segment_count = replica.map(|it| it.log().segment_count());
        // The simulated host of a tier keeps the last view of each replica.
        if Some(count) > segment_count && self.tier.is_none() {
            return Err(format!(
                "{id} keeps replaced segments of {key:?}: {names:?}"
            ));
        }
        Ok(())
    }

    /// Checks that all replicas have the same table and producers, and that nothing removable is left.
    fn has_shrunk(&mut self, key: PartitionKey) -> Result<(), String> {
        let replicas = self.checked_replicas(key);
        let starts = replicas.iter().map(|(.., state)| state.view.log_start());
        let (start, mut first_table) = (starts.max().unwrap_or_default(), None);
        let head = self.check.image.partition(key).and_then(|it| it.tier);
        let is_promised = self.is_removal_promised(key);
        for (id, _, state) in replicas {
            self.check_producers(id, key);
            let mut records = self.audit_replica(id, key, &state);
            let history = self.check.history(key);
            let mut table = history.table_of(records.iter().filter(|it| it.offset >= start));
            // Compaction may have removed a key's old value in favour of a newer record, which an
            // unclean election then lost. The leader now lacks the old value, while other replicas
            // may still have it. So ignore such keys.
            table.retain(|_, offset| !history.compaction.is_affected_by_loss(*offset));
            let expected = first_table.get_or_insert_with(|| table.clone());
            assert_eq!(table, *expected, "{id} has another table of {key:?}");
            // Without tiering, the objects stay as they are, and so do the tombstones for them.
            let keeps_tombstones = state.compaction.config.is_some() && head.is_some();
            if keeps_tombstones {
                records.retain(|it| it.offset >= state.view.local_start());
            }
            let (hidden, records): (Vec<_>, Vec<_>) = records
                .into_iter()
                .partition(|it| history.is_hidden(it.offset));
            let mut hidden = hidden.iter().map(|it| it.offset);
            let aborted = hidden.find(|it| *it >= history.compaction.loss_end);
            let removable = aborted.or_else(|| first_removable(&records, keeps_tombstones));
            if let Some(offset) = removable.filter(|_| is_promised) {
                let progress = state.view.compaction();
                return Err(format!(
                    "{id} keeps {offset} of {key:?}: {progress:?}, {head:?}"
                ));
            }
        }
        let counts = &mut self.check.counts;
        counts.count_many(
            "compaction: checks that nothing removable is left",
            is_promised.into(),
        );
        Ok(())
    }

    /// Checks that the replica would accept the next batch of each recent producer, and no other.
    fn check_producers(&mut self, id: MachineId, key: PartitionKey) {
        let replica = self.serving(id).and_then(|it| it.replicas.replica(key));
        let active = replica
            .map(|it| it.log().active_producers())
            .unwrap_or_default();
        let local_start = replica.map(|it| it.log().view().local_start());
        let known: BTreeMap<i64, i32> = active.iter().map(|it| (it.id, it.last_sequence)).collect();
        let (history, mut compared) = (self.check.history(key), BTreeSet::new());
        let mut marker_epochs = BTreeMap::new();
        for batch in history.batches.values().rev().take(COMPARED_BATCHES) {
            let header = batch.header();
            if let Some(producer) = header.producer.filter(|_| header.is_marker()) {
                let epoch = marker_epochs.entry(producer.id).or_default();
                *epoch = producer.epoch.max(*epoch);
            }
            if let Some(producer) = header.producer.filter(|it| {
                !header.is_marker() && !history.is_forgotten(batch) && compared.insert(it.id)
            }) {
                if history
                    .destroyed
                    .iter()
                    .any(|it| it.contains(&header.base_offset))
                {
                    continue;
                }
                // A replica may rightly have forgotten the producer. Compaction and the snapshot at
                // the start of the local log keep only a producer's last batches, and an unclean
                // election may have removed exactly those.
                let mut lost = history.lost_batches().filter_map(|it| it.header().producer);
                let removed_end = local_start.max(Some(history.compaction.first_dirty_offset));
                let has_lost = header.base_offset < history.compaction.loss_end
                    && lost.any(|it| it.id == producer.id);
                // A leader acknowledges an `acks=1` batch before its followers have it. So even a
                // clean election may have removed the producer's last batches.
                let acknowledged = history.acknowledged_sequences.get(&producer.id);
                let is_outrun = !known.contains_key(&producer.id)
                    && acknowledged.and_then(|it| it.last().copied()) > header.last_sequence();
                // A replica may also have replaced the producer's last batches with a batch of a
                // later producer epoch, which was then truncated. Forgetting them is harmless,
                // because the earlier epoch is fenced and sends no further batch.
                let is_fenced = !known.contains_key(&producer.id)
                    && marker_epochs.get(&producer.id) > Some(&producer.epoch);
                if Some(header.base_offset) < removed_end && (has_lost || is_outrun || is_fenced) {
                    continue;
                }
                assert_eq!(
                    known.get(&producer.id).copied(),
                    header.last_sequence(),
                    "{id} has another sequence for the producer of {} in {key:?}",
                    header.base_offset
                );
            }
        }
    }
}

/// Returns the offset of the first record that compaction could still remove: a record whose key
/// occurs again or, unless `keeps_tombstones` is set, a tombstone before the last record.
fn first_removable(records: &[StoredRecord], keeps_tombstones: bool) -> Option<Offset> {
    let mut keys = BTreeSet::new();
    let last = records.last().map(|it| it.offset);
    let removable = records.iter().rev().filter(|it| {
        let is_erasable = it.record.value.is_none() && !keeps_tombstones && Some(it.offset) != last;
        let key = it.record.key.as_ref();
        key.is_some_and(|key| !keys.insert(key) || is_erasable)
    });
    removable.last().map(|it| it.offset)
}
