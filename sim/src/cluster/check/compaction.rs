//! Invariants of compaction that concern a whole copy of a partition. [`History::compare`] has those
//! of a single batch.

mod finished;

use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;

use bytes::Bytes;
use headwater_core::ids::TopicId;
use headwater_core::node::PublishedState;
use headwater_core::replica::LogMatch;
use headwater_log::compact::CompactionConfig;
use headwater_log::{LogView, PartitionKey};
use headwater_record::{Batch, Offset, StoredRecord, batches};

use super::{History, Isolation, records_of};
use crate::cluster::BUILT_IN_DEFAULTS;
use crate::cluster::machine::MachineId;
use crate::cluster::process::LocalPartition;
use crate::cluster::simulation::{Phase, Simulation};

/// The checker's notes on one open replica.
#[derive(Default)]
pub(in crate::cluster) struct ReplicaAudit {
    /// Whether the replica has compacted batches that no audit has covered.
    pub(super) is_due: bool,
    audited: Option<Version>,
    /// The state that a slow reader holds, until this time.
    held: Option<(Arc<PublishedState>, u64)>,
    must_copy_again: bool,
    is_leading: bool,
}

/// An audit is repeated when one of these changes.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Version {
    last_pass_ms: Option<i64>,
    tombstone_removal_offset: Offset,
    tier_first_dirty_offset: Option<Offset>,
}

impl Simulation {
    fn compaction_config(&self, key: PartitionKey) -> Option<CompactionConfig> {
        let image = &self.check.image;
        image.compaction_config(image.topic_by_id(TopicId(key.topic))?, &BUILT_IN_DEFAULTS)
    }

    /// Returns the partitions whose producers write keys.
    fn keyed_partitions(&self) -> Vec<PartitionKey> {
        let keys = self
            .scenario
            .compaction
            .map(|_| self.check.user_partitions());
        keys.unwrap_or_default()
    }

    pub(super) fn observe_compaction_settings(&mut self) {
        for key in self.keyed_partitions() {
            let retention_ms = self.compaction_config(key).map(|it| it.delete_retention_ms);
            let compaction = &mut self.check.history(key).compaction;
            let known_ms = compaction.delete_retention_ms_min;
            compaction.delete_retention_ms_min = known_ms.into_iter().chain(retention_ms).min();
            compaction.is_keyed = true;
            if self.tier.is_none() {
                self.allow_local_retention(key);
            }
        }
    }

    pub(super) fn observe_compacted_replica(
        &mut self,
        id: MachineId,
        local: &LocalPartition,
        state: &PublishedState,
    ) {
        let key = local.key;
        let replicas = self.check.image.partition(key).map(|it| &it.replicas);
        let is_assigned = |broker: &_| replicas.is_some_and(|it| it.contains(broker));
        if let Some(broker) = self.machine(id).broker.filter(is_assigned)
            && state.view.end() == Offset::ZERO
        {
            let compaction = &mut self.check.history(key).compaction;
            compaction.former_replicas.remove(&broker);
            compaction
                .tombstone_removal_offsets_when_empty
                .insert(id, compaction.disk_tombstone_removal_offset);
        }
        let is_counted = self.was_always_counted(id, key);
        let history = self.check.history(key);
        if let Some(epoch) = state.leading_epoch {
            let compaction = &mut history.compaction;
            if compaction.leader_epoch < epoch && !is_counted {
                compaction.unerased_end = compaction.disk_tombstone_removal_offset;
            }
            compaction.leader_epoch = compaction.leader_epoch.max(epoch);
        }
        // The checker sees only the last state that a shard's step has published. So a replica can
        // raise the offset as the leader, and be a follower when the checker sees the result.
        let is_leading = state.leading_epoch.is_some();
        let was_leading = std::mem::replace(&mut local.audit.borrow_mut().is_leading, is_leading);
        if is_leading || was_leading {
            let tombstone_removal_offset = &mut history.compaction.disk_tombstone_removal_offset;
            *tombstone_removal_offset = state
                .view
                .compaction()
                .tombstone_removal_offset
                .max(*tombstone_removal_offset);
        }
        if state.log_match != LogMatch::MustCopyAgain
            || !history.compaction.is_keyed
            || std::mem::replace(&mut local.audit.borrow_mut().must_copy_again, true)
        {
            return;
        }
        let predates_loss = state.view.last_epoch().unwrap_or_default() < history.loss_epoch;
        let event = if predates_loss {
            "compaction: replicas copied again after a loss"
        } else {
            let (end, progress) = (state.view.end(), state.view.compaction());
            // A replica that started with an empty log may have to discard its partial copy and
            // start again. That happens if, while it catches up, a new leader has a higher
            // tombstone removal offset (below which tombstones may be removed) than the leader from
            // which it began to copy.
            let is_copying = history
                .compaction
                .tombstone_removal_offsets_when_empty
                .get(&id)
                > Some(&end);
            assert!(
                !is_counted || is_copying,
                "{id} must copy {key:?} again, which ends at {end}: {progress:?}"
            );
            "compaction: old logs copied again"
        };
        self.check.counts.count(event);
    }

    /// Whether every leader has had to wait for this replica before it removed a tombstone.
    fn was_always_counted(&mut self, id: MachineId, key: PartitionKey) -> bool {
        let broker = self.machine(id).broker;
        let former_replicas = &self.check.history(key).compaction.former_replicas;
        broker.is_some_and(|it| !former_replicas.contains(&it))
    }

    /// Returns the open replicas that are intact, and whose claims are checked.
    pub(super) fn checked_replicas(
        &mut self,
        key: PartitionKey,
    ) -> Vec<(MachineId, Rc<LocalPartition>, Arc<PublishedState>)> {
        let ids = self.machine_ids().into_iter();
        ids.filter_map(|id| {
            let local = self.serving(id)?.replicas.partitions.get(&key)?.clone();
            let (state, history) = (local.published()?, self.check.history(key));
            let is_intact = history.damaged_on != Some(id);
            let is_checked = history.covers(state.role_epoch) && !history.may_lose();
            (is_intact && is_checked).then_some((id, local, state))
        })
        .collect()
    }

    /// Reads the copies that compaction has changed, and the views that slow readers hold.
    pub(in crate::cluster) fn audit_compaction(&mut self) {
        for key in self.keyed_partitions() {
            let head = self.check.image.partition(key).and_then(|it| it.tier);
            for (id, local, state) in self.checked_replicas(key) {
                let version = Some(Version {
                    last_pass_ms: state.view.compaction().last_pass_ms,
                    tombstone_removal_offset: self
                        .check
                        .history(key)
                        .compaction
                        .disk_tombstone_removal_offset,
                    tier_first_dirty_offset: head.map(|it| it.first_dirty_offset),
                });
                let audit = &mut *local.audit.borrow_mut();
                let audited = std::mem::replace(&mut audit.audited, version);
                if std::mem::take(&mut audit.is_due) || audited != version {
                    self.audit_replica(id, key, &state);
                }
                if let Some((held, _)) = audit.held.take_if(|it| it.1 <= self.now_ms) {
                    self.check_held_view(id, key, &held, &state.view);
                } else if self.phase == Phase::Faults && self.rng.below(10) == 0 {
                    let until_ms = self.now_ms + self.rng.below(5_000);
                    audit.held.get_or_insert((state, until_ms));
                }
            }
        }
    }

    /// Only a truncation or a deletion may make a view fail.
    fn check_held_view(
        &mut self,
        id: MachineId,
        key: PartitionKey,
        held: &PublishedState,
        current: &LogView,
    ) {
        let is_covered = self.check.history(key).covers(held.role_epoch);
        if is_covered && held.view.generation() == current.generation() {
            self.check.counts.count("compaction: reads of old views");
            self.read_disk(
                id,
                key,
                &held.view,
                current.local_start()..held.high_watermark,
                Isolation::Uncommitted,
            );
        }
    }

    /// Returns the records at these offsets, whose batches must be contiguous and committed.
    pub(super) fn read_disk(
        &mut self,
        id: MachineId,
        key: PartitionKey,
        view: &LogView,
        offsets: Range<Offset>,
        isolation: Isolation,
    ) -> Vec<StoredRecord> {
        let (history, mut records) = (self.check.history(key), Vec::new());
        let mut position = offsets.start;
        while position < offsets.end {
            let slice = isolation.read(view, position..offsets.end, 1 << 20);
            let slice = slice
                .unwrap_or_else(|error| panic!("{id} cannot read {key:?} at {position}: {error}"));
            for batch in batches(slice.bytes) {
                let batch: Batch = batch.expect("the log has verified the batch");
                history.check_read(&batch, position, isolation);
                position = batch.header().end_offset();
                records.extend(records_of(&batch));
            }
        }
        records.retain(|it| offsets.contains(&it.offset));
        records
    }

    /// Checks the records that a reader would get from this replica and the tier, and returns them.
    fn audit_replica(
        &mut self,
        id: MachineId,
        key: PartitionKey,
        state: &PublishedState,
    ) -> Vec<StoredRecord> {
        self.check.counts.count("compaction: audits of replicas");
        let (view, end) = (&state.view, state.high_watermark);
        let local = self.read_disk(
            id,
            key,
            view,
            view.local_start()..end,
            Isolation::Uncommitted,
        );
        let is_counted = self.was_always_counted(id, key);
        let mut records = self.tiered_records(key, view.log_start()..view.local_start());
        let history = self.check.history(key);
        if is_counted {
            let tombstone_removal_offset = history.compaction.disk_tombstone_removal_offset;
            let source = format!(
                "{id} holds {key:?} below the tombstone removal offset {tombstone_removal_offset}"
            );
            history.check_deleted(
                local.iter().filter(|it| it.record.value.is_some()),
                history.compaction.unerased_end..tombstone_removal_offset,
                &source,
            );
        }
        records.extend(local);
        history.check_deleted(&records, Offset::ZERO..end, &format!("{id} serves {key:?}"));
        records
    }
}

impl History {
    /// Checks that deleted keys stay deleted. If a key's last committed record is a tombstone
    /// within `offsets`, then replaying `records` must leave no value for that key.
    pub(in crate::cluster) fn check_deleted<'a>(
        &self,
        records: impl IntoIterator<Item = &'a StoredRecord>,
        offsets: Range<Offset>,
        source: &str,
    ) {
        let table = self.table_of(records);
        for (tombstone, key) in self.compaction.final_tombstones(offsets) {
            if let Some(offset) = table.get(key) {
                panic!("{source} with the value at {offset}, which {tombstone} has deleted");
            }
        }
    }

    /// Returns the offset of each key's committed value.
    fn table_of<'a>(
        &self,
        records: impl IntoIterator<Item = &'a StoredRecord>,
    ) -> BTreeMap<Bytes, Offset> {
        let mut table = BTreeMap::new();
        for StoredRecord { offset, record } in
            records.into_iter().filter(|it| !self.is_hidden(it.offset))
        {
            match (&record.key, &record.value) {
                (Some(key), Some(_)) => table.insert(key.clone(), *offset),
                (Some(key), None) => table.remove(key),
                (None, _) => None,
            };
        }
        table
    }
}
