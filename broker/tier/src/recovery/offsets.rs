//! Chooses the offsets at which the groups resume, so that no group skips input whose output was
//! lost.
//!
//! We cannot know which records are a group's output: any topic may hold it, even one that the
//! group reads. But a group appends its output before it commits, and each backup of offsets also
//! records the log ends at that time. If all logs are recovered up to those ends, no output of
//! those commits is lost. So each group resumes from the newest backup for which that holds.

use std::collections::{BTreeMap, BTreeSet};

use headwater_core::group::{Backup, GroupOffsets, LogEnds, PartitionEnd};
use headwater_core::ids::{Revision, TopicId};
use headwater_core::limits::{GROUPS_TOPIC_PARTITIONS, RECOVERY_LEADER_EPOCH_GAP};
use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};
use headwater_record::{LeaderEpoch, Offset};

use super::error::{RecoveryError, during};
use super::report::{LoweredOffset, RepeatedRecords, UnreadableObject};
use super::scan::BucketScan;
use crate::{Manifest, Tier, TierError};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum OffsetChoice {
    /// Groups resume at offsets whose output has survived. They may process some input again, but
    /// skip none.
    #[default]
    Consistent,
    /// Groups resume at their newest offsets. They repeat the least input, but output that was lost
    /// is not produced again.
    Newest,
}

/// The records and offsets on a surviving disk.
#[derive(Default)]
pub(super) struct SurvivingCopies {
    /// The revision of the survivor's metadata.
    pub(super) revision: Revision,
    /// The partitions with any local copy. Their ends are unknown until the logs are opened.
    pub(super) partitions: BTreeSet<PartitionKey>,
    /// The partitions whose local copy had all committed records at `revision`. Each maps to the
    /// leader epoch in which the partition last lost committed records, or to 0 if it never has.
    pub(super) complete: BTreeMap<PartitionKey, LeaderEpoch>,
    /// The coordinators whose offsets on this disk are safe to keep: the disk has every record that
    /// was written before their commits.
    pub(super) coordinators: BTreeSet<u32>,
    /// Whether the bucket has newer metadata than the survivor.
    pub(super) is_stale: bool,
}

/// The offsets that the groups get from the bucket.
#[derive(Debug, Default)]
pub struct OffsetPlan {
    pub groups: Vec<GroupOffsets>,
    /// The offsets that were lowered, because they were past the end of their partition.
    pub lowered_offsets: Vec<LoweredOffset>,
    pub repeated_records: Vec<RepeatedRecords>,
    /// The groups that may skip input whose output was lost. To rule that out, a restore compares
    /// the recovered logs with the log ends that a backup of offsets lists. For these groups,
    /// either the backup lists no log ends, or [`OffsetChoice::Newest`] has chosen it although
    /// records are missing.
    pub unchecked_groups: Vec<String>,
    /// The backups that could not be read. An older backup was used in place of each.
    pub unreadable_objects: Vec<UnreadableObject>,
    /// The Unix time of the newest backup.
    pub(super) newest_ms: u64,
}

pub(super) struct OffsetPlanner<'a> {
    pub(super) tier: &'a Tier,
    pub(super) scan: &'a BucketScan,
    pub(super) copies: &'a SurvivingCopies,
    pub(super) choice: OffsetChoice,
}

impl OffsetPlanner<'_> {
    pub(super) async fn plan(&self) -> Result<OffsetPlan, RecoveryError> {
        let mut plan = OffsetPlan::default();
        for coordinator in 0..GROUPS_TOPIC_PARTITIONS {
            let planned = self.plan_coordinator(coordinator, &mut plan).await;
            planned.map_err(during("reading committed offsets"))?;
        }
        Ok(plan)
    }

    /// Plans the groups of one coordinator. The newest backup says which groups exist. Each backup
    /// also lists where every log ended when it was made. The groups' offsets come from the newest
    /// backup for which all logs are recovered up to those ends.
    async fn plan_coordinator(
        &self,
        coordinator: u32,
        plan: &mut OffsetPlan,
    ) -> Result<(), TierError> {
        let mut newest: Option<Vec<GroupOffsets>> = None;
        let mut chosen = Vec::new();
        let mut is_checked = true;
        for time_ms in self
            .tier
            .offset_backup_times(coordinator)
            .await?
            .into_iter()
            .rev()
        {
            let read = self.tier.offset_backup(coordinator, time_ms).await?;
            plan.unreadable_objects
                .extend(read.skipped.into_iter().map(Into::into));
            let Some(backup) = read.value else { continue };
            if newest.is_none() && self.is_survivor_newer(coordinator, &backup) {
                return Ok(());
            }
            plan.newest_ms = plan.newest_ms.max(time_ms);
            let groups = newest.get_or_insert_with(|| backup.groups.clone());
            let ends = backup.log_ends.as_deref();
            let is_usable = ends.is_some_and(|ends| self.has_all_records(ends));
            let is_usable = planted::substitute(Bug::RestoreTakesNewestOffsets, is_usable, true);
            let is_final = ends.is_none() || self.choice == OffsetChoice::Newest;
            if is_usable || is_final || groups.is_empty() {
                chosen = backup.groups;
                is_checked = is_usable;
                break;
            }
        }
        let chosen: BTreeMap<_, _> = chosen.iter().map(|group| (&group.key, group)).collect();
        for group in newest.into_iter().flatten() {
            let earlier = chosen.get(&group.key).copied();
            if earlier.is_some() && !is_checked {
                plan.unchecked_groups.push(group.key.to_string());
            }
            self.resume(group, earlier, plan);
        }
        Ok(())
    }

    fn is_survivor_newer(&self, coordinator: u32, newest: &Backup) -> bool {
        let copies = self.copies;
        copies.coordinators.contains(&coordinator)
            && newest
                .log_ends
                .as_ref()
                .map_or(!copies.is_stale, |ends| ends.revision <= copies.revision)
    }

    fn has_all_records(&self, ends: &LogEnds) -> bool {
        ends.partitions.iter().all(|(&key, end)| {
            let is_recovered =
                |end| self.is_in_tier(key, end) || self.is_on_disk(key, end, ends.revision);
            end.is_some_and(is_recovered) || self.is_deleted(TopicId(key.topic), ends.revision)
        })
    }

    fn is_in_tier(&self, key: PartitionKey, end: PartitionEnd) -> bool {
        let manifest = self
            .scan
            .partition(key)
            .and_then(|scan| scan.manifest.as_ref());
        let tier_end = manifest.map_or(Offset::ZERO, |manifest| {
            // `end` is the log end that the backup has recorded. If records were lost after the
            // backup, a later leader may have written different records below that offset. So count
            // the tier's records only up to the start of the first epoch after `end.leader_epoch`.
            let later = manifest
                .epochs
                .entries()
                .iter()
                .find(|(epoch, _)| *epoch > end.leader_epoch);
            let tier_end = later.map_or(manifest.end, |(_, start)| manifest.start.max(*start));
            tier_end.min(end_before_recovery(manifest, end.leader_epoch))
        });
        end.offset <= tier_end
    }

    /// Whether the surviving disk has the partition's records up to `end`, the log end that a
    /// backup recorded at the metadata revision `revision`.
    ///
    /// A replica leaves the ISR before any record is committed without it. So if the local copy was
    /// still complete at `revision` or later, it has those records, unless the partition has lost
    /// records since the backup.
    fn is_on_disk(&self, key: PartitionKey, end: PartitionEnd, revision: Revision) -> bool {
        let loss_epoch = self.copies.complete.get(&key);
        revision <= self.copies.revision
            && loss_epoch.is_some_and(|epoch| *epoch <= end.leader_epoch)
    }

    /// Whether a topic that existed at `revision` was deleted later, as opposed to being lost.
    fn is_deleted(&self, topic: TopicId, revision: Revision) -> bool {
        let source = &self.scan.source;
        // If later metadata lacks the topic, the topic was normally deleted. But a quorum recovery
        // can lose topics too, so the later metadata counts only if no recovery happened in
        // between.
        let shows_deletions = |later: Revision| {
            revision <= later && revision.recovery_count() == later.recovery_count()
        };
        // A vanished topic counts as deleted, even if the surviving disk keeps its copy. A topic
        // has vanished if its objects are gone from the bucket, or if a newer topic has its name.
        // If it did not count as deleted, its missing objects would look like lost output, and the
        // groups would resume from an older backup.
        source
            .vanished_topics
            .iter()
            .any(|vanished| vanished.topic_id == topic.0)
            || (source.image.topic_by_id(topic).is_none()
                && (shows_deletions(source.complete_revision())
                    || shows_deletions(self.copies.revision)))
    }

    /// Adds a group to the plan. Each partition gets the lower of two offsets: the one in the
    /// `newest` backup, and the one in the chosen backup (`earlier`). If the chosen backup has no
    /// offset for a partition, the log start is used. Leaving the offset unset would not do,
    /// because a client might then start at the log end.
    fn resume(&self, newest: GroupOffsets, earlier: Option<&GroupOffsets>, plan: &mut OffsetPlan) {
        let mut earlier: BTreeMap<_, _> = earlier
            .iter()
            .flat_map(|group| group.offsets.clone())
            .collect();
        let mut offsets = Vec::new();
        for (key, committed) in newest.offsets {
            let topic = self.scan.source.image.topic_by_id(TopicId(key.topic));
            let Some((topic, scan)) = topic.zip(self.scan.partition(key)) else {
                continue;
            };
            let end = if self.copies.partitions.contains(&key) {
                Offset::MAX
            } else {
                scan.seed.end
            };
            let newest_offset = committed.offset;
            let chosen = match earlier.remove(&key) {
                Some(earlier) if earlier.offset < newest_offset => earlier,
                Some(_) => committed,
                None => committed.moved_to(Offset::ZERO),
            };
            let offset = chosen.offset.min(end).max(scan.seed.log_start);
            let group = newest.key.to_string();
            let topic = topic.name.to_string();
            if offset < end {
                plan.repeated_records.push(RepeatedRecords {
                    group,
                    topic,
                    partition: key.index,
                    start_offset: offset.get(),
                    committed_offset: newest_offset.min(end).max(offset).get(),
                });
            } else if newest_offset > end {
                plan.lowered_offsets.push(LoweredOffset {
                    group,
                    topic,
                    partition: key.index,
                    from_offset: newest_offset.get(),
                    to_offset: end.get(),
                });
            }
            offsets.push((key, chosen.moved_to(offset)));
        }
        plan.groups.push(GroupOffsets {
            key: newest.key,
            is_queue: newest.is_queue,
            offsets,
        });
    }
}

/// Returns the offset up to which the partition was uploaded before the first quorum recovery after
/// the leader epoch `epoch`. Without such a recovery, this is the manifest's end.
///
/// Uploads after such a recovery do not prove that a group's output survived. The recovery may have
/// aborted the transaction that wrote the output. It may also have lost the output, and such a loss
/// leaves no trace once those offsets have been deleted.
fn end_before_recovery(manifest: &Manifest, epoch: LeaderEpoch) -> Offset {
    let is_before = |other: LeaderEpoch| {
        other.0 / RECOVERY_LEADER_EPOCH_GAP <= epoch.0 / RECOVERY_LEADER_EPOCH_GAP
    };
    if is_before(manifest.leader_epoch) {
        return manifest.end;
    }
    // Search only the entries in the manifest itself. Older entries have moved to separate objects
    // (pages), which do not record the leader epochs of their uploads.
    let mut entries = manifest.entries.iter();
    let last = entries.rfind(|entry| is_before(entry.leader_epoch));
    last.map_or(Offset::ZERO, |entry| entry.end)
}
