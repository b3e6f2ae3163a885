//! Checks the tier's objects as one compacted copy of a partition.

use std::ops::Range;

use headwater_log::{Epochs, PartitionKey};
use headwater_record::{Offset, StoredRecord, batches};
use headwater_tier::Head;

use super::check::read_head;
use crate::cluster::check::records_of;
use crate::cluster::simulation::Simulation;

impl Simulation {
    /// Tells the checks which records compaction may have removed from the tier. `head` is the
    /// metadata entry that points to the partition's new manifest. It says up to which offsets
    /// compaction has run.
    pub(super) fn allow_tier_compaction(&mut self, key: PartitionKey, head: Head) {
        if head.first_dirty_offset == Offset::ZERO {
            return;
        }
        let world = self.tier_world();
        let (manifest, ..) = read_head(&world.bucket, world.check.cluster, key, head);
        let compaction = &mut self.check.history(key).compaction;
        compaction.allow_removal(head.first_dirty_offset);
        compaction.tier_tombstone_removal_offset = compaction
            .tier_tombstone_removal_offset
            .max(manifest.progress.tombstone_removal_offset);
    }

    /// Checks that a head has brought no deleted value back, unless it has only added objects.
    pub(super) fn audit_tier(&mut self, key: PartitionKey, parent: Option<Head>, head: Head) {
        let history = self.check.history(key);
        let is_compacted = history.compaction.first_dirty_offset > head.start;
        let is_upload = parent.is_some_and(|it| {
            it.end < head.end && it.first_dirty_offset == head.first_dirty_offset
        });
        if !is_compacted || is_upload || history.is_abandoned {
            return;
        }
        self.check.counts.count("compaction: audits of the tier");
        let records = self.tiered_records(key, head.start..head.end);
        let source = format!("{head:?} serves {key:?}");
        self.check
            .history(key)
            .check_deleted(&records, Offset::ZERO..head.end, &source);
    }

    pub(in crate::cluster) fn tiered_epochs(&mut self, key: PartitionKey, head: Head) -> Epochs {
        let world = self.tier_world();
        read_head(&world.bucket, world.check.cluster, key, head)
            .0
            .epochs
    }

    /// Returns the records that the newest head has at these offsets.
    pub(in crate::cluster) fn tiered_records(
        &self,
        key: PartitionKey,
        offsets: Range<Offset>,
    ) -> Vec<StoredRecord> {
        let (Some(world), mut records) = (&self.tier, Vec::new()) else {
            return Vec::new();
        };
        let partition = world.check.partitions.get(&key);
        let start = partition
            .and_then(|it| Some(it.head?.start))
            .unwrap_or_default();
        for entry in partition.iter().flat_map(|it| &it.entries) {
            let served = entry.start.max(start).max(offsets.start)..entry.end.min(offsets.end);
            let object = entry.object_key(key);
            // Use the object's contents from before any damage. A real reader stops at damage, so
            // it never gets past the tombstones there. If the check skipped the damage, those
            // tombstones would seem to be missing.
            let undamaged = world.check.damaged.get(&object);
            let bytes = undamaged.or_else(|| Some(&world.bucket.get(&object)?.bytes));
            if let Some(bytes) = bytes.filter(|_| !served.is_empty()) {
                let stored = batches(bytes.slice(..entry.segment_bytes as usize));
                let stored = stored.flatten().flat_map(|it| records_of(&it));
                records.extend(stored.filter(|it| served.contains(&it.offset)));
            }
        }
        records
    }
}
