//! Checks that a checkpoint never moves the job past records that the copy lacks. After a
//! truncation or a recreation, the source grows again, so the copy can have other records at the
//! offsets that the job has passed. Comparing end offsets does not show that.

use std::collections::BTreeMap;

use headwater_core::group::CommitMirrored;
use headwater_core::ids::{PartitionIdx, TopicId};
use headwater_log::PartitionKey;
use headwater_mirror::BrokerReport;

use super::offsets::local_topic;
use super::source::{INPUT, JobCommit, PassedRecord};
use crate::cluster::check::{Exemption, records_of};
use crate::cluster::simulation::Simulation;

/// The last time at which a leader has reported that it copies each partition.
#[derive(Default)]
pub(super) struct CopyingTimes(BTreeMap<PartitionKey, u64>);

impl Simulation {
    pub(super) fn observe_report(&mut self, report: &BrokerReport) {
        let now_ms = self.now_ms;
        let times = &mut self.mirror_world().copying_times.0;
        let copying = report.partitions.iter().filter(|it| it.progress.is_copying);
        times.extend(copying.map(|it| (it.key, now_ms)));
    }

    pub(super) fn check_passed_records(&mut self, commit: &CommitMirrored) -> Option<()> {
        let offset = commit.offsets.first()?;
        let input = local_topic(&self.check.image, INPUT)?.id;
        // A promotion of the input alone commits its offsets without waiting for the output.
        self.mirror_world()
            .topics
            .get(&input)?
            .checkpointed_since
            .filter(|since| *since <= commit.serial && offset.partition.topic == input.0)?;
        // After a truncation, the job can commit the same offsets again. The checkpoint may have
        // read any of those commits.
        let commits = &self.mirror_world().source.job_commits;
        let is_read = |it: &&JobCommit| {
            it.offset.input == offset.offset && it.offset.output_end.to_string() == *offset.metadata
        };
        let candidates: Vec<_> = commits.iter().filter(is_read).cloned().collect();
        let mut skipped = None;
        for candidate in candidates {
            let mut passed = candidate.passed.into_iter();
            skipped = Some(passed.find(|it| {
                self.is_skipped(commit, candidate.time_ms, it)
                    .unwrap_or(false)
            })?);
        }
        let skipped = skipped?;
        panic!(
            "the job resumes at {}, but the copy has other records than the source: it lacks {skipped:?}",
            offset.offset
        );
    }

    /// Whether the copy lacks a record that the job had passed at `time_ms`. Returns `None` if the
    /// checkpoint's guarantee does not cover the record.
    fn is_skipped(
        &mut self,
        commit: &CommitMirrored,
        time_ms: u64,
        passed: &PassedRecord,
    ) -> Option<bool> {
        let topic: TopicId = local_topic(&self.check.image, passed.topic)?.id;
        let key = topic.partition(PartitionIdx(0));
        let world = self.mirror_world();
        let facts = world.topics.get(&topic)?;
        facts
            .checkpointed_since
            .filter(|since| *since <= commit.serial)?;
        let source = &world.source.topics[passed.topic];
        let is_at_source = source.id == facts.source_id
            && world.source.former_count(passed.topic) == passed.former_count
            && source.logs[0].start <= passed.offset;
        let copying_ms = world.copying_times.0.get(&key).copied();
        let history = self.check.history(key);
        if !is_at_source || history.may_have_lost() || passed.offset < history.deletable_end {
            return None;
        }
        let batch = history.batches.range(..=passed.offset).next_back();
        let records = batch.map(|it| records_of(it.1)).unwrap_or_default();
        let is_copied = records
            .iter()
            .any(|it| it.offset == passed.offset && it.record == passed.record);
        self.check
            .counts
            .count("mirrors: records that a checkpoint passes");
        // A fetcher learns of a divergence only from a later response of the source. Until then, it
        // reports that it copies the partition.
        let is_unnoticed = passed.former_count > 0 && copying_ms.is_some_and(|it| time_ms <= it);
        Some(!is_copied && !Exemption::UnnoticedDivergence.applies_if(is_unnoticed))
    }
}
