//! Restores the committed offsets of consumer groups, capped at the end of the restored records.

use std::collections::BTreeMap;

use anyhow::Context as _;
use headwater_core::group::GroupOffsets;
use headwater_core::ids::TopicId;
use headwater_core::metadata::Image;
use headwater_log::PartitionKey;
use headwater_tier::{Tier, bucket};

use super::partition::PartitionScan;
use super::{LoweredOffset, UnreadableObject};

/// The restored committed offsets.
#[derive(Default)]
pub(super) struct RestoredGroups {
    /// No offset is past the end of its partition.
    pub(super) offsets: Vec<GroupOffsets>,
    /// The offsets that were past the end and were lowered.
    pub(super) lowered_offsets: Vec<LoweredOffset>,
    /// Unreadable objects for which an older version was used.
    pub(super) unreadable_objects: Vec<UnreadableObject>,
}

impl RestoredGroups {
    pub(super) async fn read(
        old: &Tier,
        image: &Image,
        partition_scans: &[PartitionScan],
    ) -> anyhow::Result<RestoredGroups> {
        let found = bucket::newest_offset_snapshots(old.store(), old.cluster()).await;
        let mut groups = RestoredGroups::default();
        for newest in found.context("reading committed offsets")? {
            let object = |(object, reason)| UnreadableObject {
                object,
                why: reason,
            };
            groups
                .unreadable_objects
                .extend(newest.skipped.into_iter().map(object));
            if let Some(snapshot) = newest.value {
                let offsets = GroupOffsets::decode(&snapshot.image);
                groups
                    .offsets
                    .extend(offsets.context("reading committed offsets")?);
            }
        }
        let ends: BTreeMap<PartitionKey, _> = partition_scans
            .iter()
            .map(|partition_scan| (partition_scan.key, partition_scan.seed.end))
            .collect();
        for GroupOffsets { key, offsets } in &mut groups.offsets {
            // Drop the offsets of topics that were not restored.
            offsets.retain(|(partition, _)| ends.contains_key(partition));
            for (partition, committed) in offsets {
                let end = ends[partition];
                if committed.offset <= end {
                    continue;
                }
                let topic = image.topic_by_id(TopicId(partition.topic));
                groups.lowered_offsets.push(LoweredOffset {
                    group: key.to_string(),
                    topic: topic.map_or_else(String::new, |topic| topic.name.to_string()),
                    partition: partition.index,
                    from_offset: committed.offset.get(),
                    to_offset: end.get(),
                });
                committed.offset = end;
                committed.leader_epoch = None;
            }
        }
        Ok(groups)
    }
}
