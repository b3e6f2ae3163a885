//! Recovers a lost quorum from one surviving disk, and from all that the bucket has beyond it.

use std::collections::BTreeMap;

use headwater_core::group::RestoredOffsets;
use headwater_core::ids::BrokerId;
use headwater_core::metadata::{EffectiveConfig, Image, Partition, Topic};
use headwater_core::quorum::Survivor;
use headwater_log::planted::{self, Bug};
use headwater_log::{Disk, PartitionKey};
use serde::Serialize;

use super::error::RecoveryError;
use super::offsets::{OffsetChoice, OffsetPlan, OffsetPlanner, SurvivingCopies};
use super::report::{ProblemReport, UnreadableObject, VanishedTopic};
use super::scan::{BucketScan, ScanOptions};
use super::source::SourceMetadata;
use crate::Tier;

/// The state of the survivor's copy of a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum LocalCopy {
    /// In sync or eligible.
    Complete,
    /// May lack acknowledged records.
    OutOfSync,
    /// Only the tier's records remain.
    Absent,
}

/// A planned recovery.
pub struct QuorumRecovery {
    own_id: BrokerId,
    /// The newest metadata within reach, with the lost brokers still in it.
    pub image: Image,
    /// The topics that the survivor lacked, or had with older settings.
    pub topics_from_tier: Vec<String>,
    /// The survivor's topics that were deleted without it.
    pub vanished_topics: Vec<VanishedTopic>,
    pub unreadable_objects: Vec<UnreadableObject>,
    /// Missing or damaged manifests and pages.
    pub problems: Vec<ProblemReport>,
    /// They replace the survivor's offsets.
    pub offsets: OffsetPlan,
    /// Whether the survivor's offsets that have no backup return to the log start.
    pub rewinds_other_offsets: bool,
    local_copies: BTreeMap<PartitionKey, LocalCopy>,
}

impl QuorumRecovery {
    /// Plans from the survivor's metadata alone.
    pub fn without_tier(own: &Image, own_id: BrokerId) -> QuorumRecovery {
        let copies = own
            .all_partitions()
            .map(|(key, partition)| (key, local_copy(partition, own_id)));
        QuorumRecovery {
            own_id,
            image: own.clone(),
            topics_from_tier: Vec::new(),
            vanished_topics: Vec::new(),
            unreadable_objects: Vec::new(),
            problems: Vec::new(),
            offsets: OffsetPlan::default(),
            rewinds_other_offsets: false,
            local_copies: copies.collect(),
        }
    }

    /// Plans from the survivor's metadata and the cluster's objects, and writes nothing.
    pub async fn plan(
        own: &Image,
        own_id: BrokerId,
        tier: &Tier,
        choice: OffsetChoice,
    ) -> Result<QuorumRecovery, RecoveryError> {
        let mut recovery = QuorumRecovery::without_tier(own, own_id);
        let mut copies = recovery.surviving_copies(choice);
        let source = SourceMetadata::find(tier.store(), tier.cluster()).await?;
        let mut source =
            planted::substitute(Bug::RecoveryIgnoresBucket, source, None).unwrap_or_default();
        copies.is_stale = source.image.revision() > own.revision();
        recovery.merge(own, &source);
        source.image = recovery.image.clone();
        let scan = BucketScan::read(tier, source, ScanOptions::default()).await?;
        recovery.advance_heads(&scan)?;
        let offsets = OffsetPlanner {
            tier,
            scan: &scan,
            copies: &copies,
            choice,
        }
        .plan()
        .await?;
        recovery.offsets =
            planted::substitute(Bug::RecoveryIgnoresBucket, offsets, OffsetPlan::default());
        recovery.unreadable_objects = scan.source.unreadable_objects;
        Ok(recovery)
    }

    pub fn local_copy(&self, key: PartitionKey) -> LocalCopy {
        self.local_copies
            .get(&key)
            .copied()
            .unwrap_or(LocalCopy::Absent)
    }

    /// Replaces the survivor's quorum, and returns the new metadata. If a crash interrupts it, the
    /// recovery must be planned and applied again. Blocking.
    pub fn apply(self, survivor: Survivor, disk: &dyn Disk) -> Result<Image, RecoveryError> {
        let image = self.image.into_recovered(self.own_id)?;
        let offsets = RestoredOffsets {
            groups: self.offsets.groups,
            revision: image.revision(),
            rewinds_others: self.rewinds_other_offsets,
        };
        offsets.write(disk).map_err(RecoveryError::Offsets)?;
        survivor.form_quorum(self.own_id, &image)?;
        Ok(image)
    }

    /// Describes the disk as of its own metadata. Its offsets count only if it has every tiered
    /// partition, because any other may have held their output.
    fn surviving_copies(&mut self, choice: OffsetChoice) -> SurvivingCopies {
        let own = &self.image;
        let mut copies = SurvivingCopies {
            revision: own.revision(),
            ..SurvivingCopies::default()
        };
        for (key, partition) in own.all_partitions() {
            if self.local_copy(key) != LocalCopy::Absent {
                copies.partitions.insert(key);
            }
            if self.local_copy(key) == LocalCopy::Complete {
                copies.complete.insert(key, partition.loss_epoch);
            }
        }
        let defaults = EffectiveConfig::default();
        let tiered = own
            .topics()
            .filter(|topic| own.effective_config(topic, &defaults).tiering);
        self.rewinds_other_offsets = choice == OffsetChoice::Consistent
            && tiered
                .flat_map(Topic::keyed_partitions)
                .any(|(key, _)| !copies.complete.contains_key(&key));
        if let Some(groups) = own
            .groups_topic()
            .and_then(|id| own.topic_by_id(id))
            .filter(|_| !self.rewinds_other_offsets)
        {
            let complete = groups
                .keyed_partitions()
                .filter(|(key, _)| copies.complete.contains_key(key));
            copies.coordinators = complete.map(|(key, _)| key.index).collect();
        }
        copies
    }

    fn merge(&mut self, own: &Image, source: &SourceMetadata) {
        self.image.catch_up(&source.image);
        // The survivor's last entries may never have been committed. A snapshot always was.
        let is_superseded = source.complete_revision() >= own.revision();
        if is_superseded {
            self.image.import_cluster_settings(&source.image);
        }
        for topic in source.image.topics() {
            let is_newer = match own.topic(&topic.name) {
                Some(known) if is_superseded => {
                    (topic.id, topic.revision, &topic.config)
                        != (known.id, known.revision, &known.config)
                }
                Some(known) => topic.revision > known.revision,
                None => is_superseded || own.deleted_topic(topic.id).is_none(),
            };
            if is_newer {
                self.image.import_topic(topic);
                self.topics_from_tier.push(topic.name.to_string());
            }
        }
        for topic in own.topics() {
            // Missing objects alone prove no deletion. The broker quarantines the local records.
            let is_in_snapshot = source.image.topic_by_id(topic.id).is_some()
                || source
                    .vanished_topics
                    .iter()
                    .any(|vanished| vanished.topic_id == topic.id.0);
            if is_superseded && !is_in_snapshot {
                self.image.remove_topic(topic.id);
            }
            if self.image.topic_by_id(topic.id).is_none() {
                self.vanished_topics.push(VanishedTopic {
                    topic: topic.name.to_string(),
                    topic_id: topic.id.0,
                    why: "it was deleted after the survivor's last metadata entry",
                });
            }
        }
        if source.image.revision() > own.revision() {
            for (key, partition) in source.image.all_partitions() {
                if self.local_copy(key) == LocalCopy::Complete
                    && local_copy(partition, self.own_id) != LocalCopy::Complete
                {
                    self.local_copies.insert(key, LocalCopy::OutOfSync);
                }
            }
        }
    }

    /// Takes the uploads that the metadata does not record. Garbage collection would delete them.
    fn advance_heads(&mut self, scan: &BucketScan) -> Result<(), RecoveryError> {
        for scanned in &scan.partition_scans {
            self.problems.extend_from_slice(&scanned.report.problems);
            let Some(manifest) = &scanned.manifest else {
                continue;
            };
            let (key, head) = (scanned.key, manifest.head());
            let known = self
                .image
                .partition(key)
                .and_then(|partition| partition.tier);
            let is_newer =
                known.is_none_or(|known| head.number > known.number && head.end >= known.end);
            if is_newer && !self.image.set_tier_head(key, head) {
                return Err(RecoveryError::InvalidHead(key, head));
            }
        }
        Ok(())
    }
}

fn local_copy(partition: &Partition, own_id: BrokerId) -> LocalCopy {
    if partition.isr.contains(&own_id) || partition.eligible.contains(&own_id) {
        LocalCopy::Complete
    } else if partition.replicas.contains(&own_id) {
        LocalCopy::OutOfSync
    } else {
        LocalCopy::Absent
    }
}
