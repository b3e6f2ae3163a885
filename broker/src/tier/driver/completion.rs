//! Handles the results of completed jobs.

use headwater_core::metadata::Command;
use headwater_tier::TierError;
use rand::Rng;

use super::Driver;
use super::jobs::Completion;

impl Driver {
    pub(super) fn on_completion(&mut self, completion: Completion) {
        let now = self.parts.clock.now();
        let jitter = rand::rng().random();
        match completion {
            Completion::Upload(job, result) => {
                self.end_write(job.key);
                self.upload_count -= 1;
                self.handle_error(result.as_ref().err());
                if let Ok(uploaded) = &result {
                    let metrics = &self.parts.metrics;
                    metrics.tier_segments_uploaded.inc();
                    metrics
                        .tier_uploaded_bytes
                        .inc_by(uploaded.entry.segment_bytes);
                }
                if let Some(partition_state) = self.partitions.get_mut(&job.key) {
                    partition_state
                        .partition
                        .on_uploaded(&job, result, now, jitter);
                }
                self.wake(job.key);
            }
            Completion::WriteManifest(job, result) => {
                self.end_write(job.key);
                self.handle_error(result.as_ref().err());
                if let Some(partition_state) = self.partitions.get_mut(&job.key)
                    // Ignore a manifest written under an earlier leader epoch.
                    && partition_state.partition.leader_epoch() == job.leader_epoch
                {
                    let proposal = partition_state
                        .partition
                        .on_manifest_written(&job, result, now, jitter);
                    self.proposals.extend(proposal);
                }
                self.wake(job.key);
            }
            Completion::Retain(job, result) => {
                self.handle_error(result.as_ref().err());
                if let Some(partition_state) = self.partitions.get_mut(&job.key)
                    && let Some(start) = partition_state
                        .partition
                        .on_retention_checked(result, now, jitter)
                    && let Some(handle) = self.parts.registry.get(job.key)
                {
                    handle.retain(start);
                    self.wake(job.key);
                }
            }
            Completion::CollectGarbage(job, result) => {
                self.handle_error(result.as_ref().err());
                let Some(partition_state) = self.partitions.get_mut(&job.key) else {
                    return;
                };
                if let Ok(report) = &result {
                    partition_state.garbage_objects = report.waiting + report.held;
                    self.parts
                        .metrics
                        .tier_objects_deleted
                        .inc_by(report.deleted);
                }
                partition_state
                    .partition
                    .on_gc_finished(&job, result, now, jitter);
            }
            Completion::Commit(proposals, result) => self.on_commit_completed(&proposals, &result),
            Completion::DeleteTopic(topic, result) => {
                self.handle_error(result.as_ref().err());
                let deleted = result.ok();
                let objects = deleted.unwrap_or_default() as u64;
                self.parts.metrics.tier_objects_deleted.inc_by(objects);
                if self
                    .topic_deletions
                    .record_result(topic, deleted, now.monotonic_ms)
                {
                    let metadata = self.parts.metadata.clone();
                    let command = Command::ConfirmTierDeleted { id: topic };
                    tokio::spawn(async move { metadata.propose(command).await });
                }
            }
            Completion::Snapshot(update, result) => {
                self.handle_error(result.as_ref().err());
                self.snapshots.record_result(&update, result.is_ok());
                let changed = update.topics.iter().map(|(id, _)| *id);
                self.superseded.record_changes(changed, now.monotonic_ms);
            }
            Completion::TrimTopicMetadata(topic, result) => {
                self.handle_error(result.as_ref().err());
                let has_remaining = match &result {
                    Ok(report) => report.waiting + report.held > 0,
                    Err(_) => true,
                };
                let deleted = result.map_or(0, |report| report.deleted);
                self.parts.metrics.tier_objects_deleted.inc_by(deleted);
                let grace_ms = self.parts.tier.settings.gc_grace.as_millis() as u64;
                self.superseded
                    .record_check(topic, has_remaining.then_some(now.monotonic_ms + grace_ms));
            }
            Completion::Holds(result) => {
                self.is_checking_holds = false;
                self.handle_error(result.as_ref().err());
                if let Ok(holds) = result {
                    self.parts.tier.state.set_holds(holds);
                }
            }
            Completion::Probe => self.is_probing = false,
        }
    }

    fn handle_error(&self, error: Option<&TierError>) {
        if let Some(error) = error
            && !self.parts.tier.state.record_ownership_loss(error)
        {
            tracing::debug!(%error, "a tier request failed");
        }
    }
}
