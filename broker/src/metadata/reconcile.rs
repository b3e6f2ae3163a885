//! The thread that reconciles this broker's partitions with the newest image: it opens, closes and
//! configures them, assigns their roles, and removes the files of deleted ones. The metadata thread
//! never waits for it.

mod disposal;
mod repair;

use std::collections::HashSet;
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};

use arc_swap::ArcSwap;
use headwater_core::ids::{BrokerId, PartitionIdx, TopicId};
use headwater_core::metadata::{Command, EffectiveConfig, Image, KAFKA_LEVEL, Partition, Topic};
use headwater_core::replica::{Input, ReplicaConfig};
use headwater_core::role::Role;
use headwater_log::limits::{PRODUCERS_MAX, PRODUCERS_RETAINED_MIN};
use headwater_log::{LogConfig, LogError, PartitionKey, RecoveryReport, Trash};
use headwater_record::Offset;
use tokio::sync::mpsc::WeakUnboundedSender;
use tokio::sync::{oneshot, watch};

use super::changes::Changes;
use super::{BackendMessage, send};
use crate::runtime::findings::{Finding, FindingReason, Findings, Severity};
use crate::runtime::limits::{INDEX_INTERVAL_BYTES, REPAIR_INTERVAL, TRASH_FILES_PER_STEP};
use crate::runtime::metrics::Metrics;
use crate::storage::partition::message::{Message, OpenRequest, TieredRange};
use crate::storage::partition::registry::Registry;

/// Reconciles the local partitions with the metadata.
pub struct Reconciler {
    pub own_id: BrokerId,
    /// Defaults for the settings that a topic does not override.
    pub defaults: EffectiveConfig,
    /// Background sync interval for durability `replicated`.
    pub background_sync_ms: u64,
    /// `None` without a tier; otherwise whether the tier shares the data directory's disk.
    pub tier_shares_disk: Option<bool>,
    /// Partitions of this broker.
    pub registry: Arc<Registry>,
    /// Deleted topics and replicas whose files still exist.
    pub trash: Trash,
    /// Receives the findings of log recovery.
    pub findings: Findings,
    pub metrics: Metrics,
    /// The last reconciled image.
    pub image: Arc<Image>,
    /// Replicas whose logs could not be opened.
    pub unopened_replicas: HashSet<PartitionKey>,
    /// Replicas that moved away. Their logs stay open until the leader has confirmed that it holds their records.
    pub removed_replicas: HashSet<PartitionKey>,
}

/// The channels between the reconciler and the metadata thread.
pub(super) struct Link {
    pub(super) image: Arc<ArcSwap<Image>>,
    /// Signals a new image.
    pub(super) image_changed: mpsc::Receiver<()>,
    /// Weak, because the metadata thread may exit before the reconciler.
    pub(super) proposals: WeakUnboundedSender<BackendMessage>,
    /// Publishes the revision of each reconciled change of topics, leaders or brokers.
    pub(super) topology: watch::Sender<u64>,
    /// Publishes the last reconciled revision.
    pub(super) reconciled: watch::Sender<u64>,
}

/// A partition that is being opened.
struct Opening {
    topic: String,
    key: PartitionKey,
    report: oneshot::Receiver<Result<RecoveryReport, LogError>>,
}

impl Reconciler {
    /// Reconciles each newest image until the channel is closed, and removes files in between.
    pub(super) fn run(mut self, link: &Link) {
        let mut has_trash = true;
        let (mut repair_due, mut pending_report) = (Instant::now(), None);
        loop {
            if Instant::now() >= repair_due {
                has_trash |= self.repair(link, &mut pending_report);
                has_trash |= self.dispose();
                repair_due = Instant::now() + REPAIR_INTERVAL;
            }
            let wait = if has_trash {
                Duration::ZERO
            } else {
                repair_due.saturating_duration_since(Instant::now())
            };
            match link.image_changed.recv_timeout(wait) {
                Ok(()) => {}
                Err(mpsc::RecvTimeoutError::Timeout) => {
                    has_trash = has_trash && self.empty_trash(link);
                    continue;
                }
                Err(mpsc::RecvTimeoutError::Disconnected) => return,
            }
            // One pass covers all pending notifications.
            link.image_changed.try_iter().for_each(drop);
            let image = link.image.load_full();
            let revision = image.revision().0;
            has_trash |= !self.removed_replicas.is_empty();
            let (from, to) = (self.image.feature_level(), image.feature_level());
            if from < to {
                tracing::info!(
                    from,
                    to,
                    "the feature level rose; a broker that does not support it can no longer run in this cluster"
                );
            }
            let changes = self.reconcile(image, false);
            has_trash |= changes.needs_cleanup();
            if changes.has_topology_changed {
                link.topology.send_replace(revision);
            }
            link.reconciled.send_replace(revision);
        }
    }

    /// Reconciles the partitions with an image. `clean` means that the broker shut down cleanly, so
    /// no recovery is needed.
    pub(crate) fn reconcile(&mut self, image: Arc<Image>, clean: bool) -> Changes {
        let changes = Changes::diff(&self.image, &image, self.own_id);
        self.image = image;
        // Apply settings before roles, because a new leader needs the current minimum ISR.
        for topic in &changes.reconfigured_topics {
            self.configure(*topic);
        }
        // Tiered ranges are also sent before roles, because a new leader must continue after the
        // tier's end offset, and tiered records need not stay on the local disk.
        changes
            .changed_tier_heads
            .iter()
            .for_each(|key| self.send_tiered_range(*key));
        changes
            .changed_roles
            .iter()
            .for_each(|key| self.send_role(*key));
        self.update_removed(&changes.removed_replicas);
        let is_new = |key: &PartitionKey| self.registry.get(*key).is_none();
        let opened: Vec<_> = changes
            .added_replicas
            .iter()
            .copied()
            .filter(is_new)
            .collect();
        self.open(&opened, clean);
        for &(topic, partitions) in &changes.deleted_topics {
            self.delete(topic, partitions);
        }
        self.trash
            .await_confirmation(changes.transient_topics.iter().map(|topic| topic.0));
        self.metrics.topics.set(self.image.topics().count() as i64);
        self.metrics.partitions.set(self.registry.count() as i64);
        if changes.has_topology_changed {
            let partitions = self.image.all_topics().flat_map(|topic| &topic.partitions);
            let led = partitions.filter(|partition| partition.leader == Some(self.own_id));
            self.metrics.leaders.set(led.count() as i64);
        }
        changes
    }

    fn send_tiered_range(&self, key: PartitionKey) {
        let partition = self.image.partition(key);
        if let Some(tiered) = partition.and_then(|partition| self.tiered_range(partition)) {
            let shard = self.registry.shard_of(key);
            shard.send(Message::Input(key, tiered.into()));
        }
    }

    fn send_role(&self, key: PartitionKey) {
        if let Some(partition) = self.image.partition(key) {
            let role = Role::from_metadata(&self.image, partition, self.own_id);
            self.registry.shard_of(key).send(Message::Role(key, role));
        }
    }

    /// Opens partitions on all shards concurrently.
    fn open(&mut self, keys: &[PartitionKey], clean: bool) {
        let opening: Vec<_> = keys
            .iter()
            .filter_map(|key| self.start_open(*key, clean))
            .collect();
        // Wait for the last one first. Waiting in order would wake this thread once per partition.
        let opened: Vec<_> = opening
            .into_iter()
            .rev()
            .map(|opening| (opening.topic, opening.key, opening.report.blocking_recv()))
            .collect();
        for (topic, key, opened) in opened.into_iter().rev() {
            match opened {
                Ok(Ok(report)) => self.raise_recovery_findings(&topic, key.index, &report),
                Ok(Err(error)) => self.mark_offline(&topic, key, &error),
                Err(_) => self.mark_offline(&topic, key, &LogError::Failed),
            }
        }
    }

    fn start_open(&self, key: PartitionKey, clean: bool) -> Option<Opening> {
        let topic = self.image.topic_by_id(TopicId(key.topic))?;
        let partition = topic.partitions.get(key.index as usize)?;
        let handle = self.registry.add(key);
        let (done, report) = oneshot::channel();
        let open = OpenRequest {
            publisher: handle.publisher.clone(),
            config: self.replica_config(topic),
            role: Role::from_metadata(&self.image, partition, self.own_id),
            tiered: self.tiered_range(partition),
            was_clean_shutdown: clean,
            done,
        };
        self.registry
            .shard_of(key)
            .send(Message::Open(Box::new(open)));
        Some(Opening {
            topic: topic.name.to_string(),
            key,
            report,
        })
    }

    fn tiered_range(&self, partition: &Partition) -> Option<TieredRange> {
        let head = partition.tier?;
        Some(TieredRange {
            start: head.start,
            // Without a tier only the local copies are readable, so none may be dropped.
            end: match self.tier_shares_disk {
                Some(_) => head.end,
                None => Offset::ZERO,
            },
            eager_local_deletion: self.tier_shares_disk == Some(true),
        })
    }

    fn configure(&self, topic: TopicId) {
        let Some(topic) = self.image.topic_by_id(topic) else {
            return;
        };
        let config = self.replica_config(topic);
        for index in 0..topic.partitions.len() {
            let key = topic.id.partition(PartitionIdx(index as u32));
            let configure = Input::Configure(config.clone());
            self.registry
                .shard_of(key)
                .send(Message::Input(key, configure));
        }
    }

    /// Closes a topic's partitions, then moves its directory to the trash. The files are unlinked
    /// gradually.
    fn delete(&mut self, topic: TopicId, partitions: u32) {
        self.close((0..partitions).map(|index| topic.partition(PartitionIdx(index))));
        if let Err(error) = self.trash.delete(topic.0) {
            tracing::error!(%topic, %error, "cannot remove the files of a deleted topic; they remain until the next start");
        }
    }

    /// Closes those of the given partitions that are open on this broker, and waits until their
    /// files are released.
    fn close(&mut self, keys: impl Iterator<Item = PartitionKey>) {
        let local = keys.filter(|&key| {
            if self.unopened_replicas.remove(&key) {
                self.metrics.partitions_offline.dec();
            }
            self.registry.remove(key)
        });
        let closing: Vec<_> = local
            .map(|key| {
                let (done, closed) = oneshot::channel();
                self.registry
                    .shard_of(key)
                    .send(Message::Close { key, done });
                closed
            })
            .collect();
        for closed in closing {
            drop(closed.blocking_recv());
        }
    }

    /// Unlinks a few files of deleted topics. Returns whether more remain.
    fn empty_trash(&mut self, link: &Link) -> bool {
        let step = match self.trash.step(TRASH_FILES_PER_STEP) {
            Ok(step) => step,
            Err(error) => {
                tracing::error!(%error, "cannot remove the files of a deleted topic; they remain until the next \
                     start");
                return false;
            }
        };
        if let (Some(topic), Some(proposals)) = (step.finished_topic, link.proposals.upgrade()) {
            let (id, broker) = (TopicId(topic), self.own_id);
            let confirm = Command::ConfirmTopicDeleted { id, broker };
            if let Ok(Err(error)) = send(&proposals, confirm).blocking_recv() {
                tracing::warn!(%topic, %error, "the deletion of a topic could not be confirmed");
            }
        }
        step.has_more
    }

    fn replica_config(&self, topic: &Topic) -> ReplicaConfig {
        let effective = self.image.effective_config(topic, &self.defaults);
        let (retention_ms, retention_bytes) = effective.retention_limits();
        ReplicaConfig {
            durability: effective.durability,
            message_bytes_max: effective.message_bytes_max as usize,
            timestamp_ahead_ms_max: effective.timestamp_ahead_ms_max,
            timestamp_age_ms_max: topic.config.kafka.timestamp_age_ms_max(),
            min_in_sync: effective.min_in_sync_replicas as usize,
            background_sync_ms: self.background_sync_ms,
            uses_reserve: self.image.groups_topic() == Some(topic.id),
            tiering: self.tier_shares_disk.is_some() && effective.tiering,
            local_retention_ms: effective.local_retention_ms.bound(),
            local_retention_bytes: effective.local_retention_bytes.bound(),
            log: LogConfig {
                segment_bytes: effective.segment_bytes,
                segment_ms: effective.segment_ms,
                retention_ms,
                retention_bytes,
                index_interval_bytes: INDEX_INTERVAL_BYTES,
                // The higher limit requires the feature level, because followers on an older
                // version keep fewer producers and would evict active ones.
                producers_max: if self.image.feature_level() >= KAFKA_LEVEL {
                    PRODUCERS_MAX
                } else {
                    PRODUCERS_RETAINED_MIN
                },
            },
        }
    }

    fn mark_offline(&mut self, topic: &str, key: PartitionKey, error: &LogError) {
        self.unopened_replicas.insert(key);
        self.metrics.partitions_offline.inc();
        let offline = Finding::new(
            FindingReason::PartitionOffline,
            format!("{topic}/{}", key.index),
            format!("the partition's log could not be opened: {error}"),
        );
        self.findings.add(if error.is_full() {
            offline.with_remedy("free space on the disk, then restart the broker")
        } else {
            offline
        });
    }

    /// Raises findings for a recovery report.
    fn raise_recovery_findings(&self, topic: &str, partition: u32, report: &RecoveryReport) {
        let finding =
            |reason, message: String| Finding::new(reason, format!("{topic}/{partition}"), message);
        for range in &report.damaged {
            self.findings.add(Finding::damage(topic, partition, range));
        }
        if let Some(truncation) = report
            .truncation
            .as_ref()
            .filter(|truncation| truncation.nonzero_bytes > 0)
        {
            let truncation = format!(
                "{} bytes after offset {} were not a complete batch and were truncated",
                truncation.bytes, truncation.offset
            );
            self.findings.add(if report.mark_lost {
Finding {
                    severity: Severity::Critical,
                    remedy: "check the disk; compare with the producers' records".to_owned(),
                    ..finding(
                        FindingReason::DataLossPossible,
                        format!(
                            "{truncation}; the sync marks are lost, so these bytes may have been acknowledged"
                        ),
                    )
                }
} else {
finding(
                    FindingReason::LogCut,
                    format!("{truncation}; they had never been confirmed as synced"),
                )
});
        }
        if report.start_lost {
            let message = "the recorded log start could not be read; deleted records may reappear";
            self.findings
                .add(finding(FindingReason::LogStartLost, message.to_owned()));
        }
        if report.epochs_rebuilt {
            let message = "the epochs file was damaged and has been rebuilt from the batches";
            self.findings
                .add(finding(FindingReason::EpochsRebuilt, message.to_owned()));
        }
        if report.mark_lost {
            let message = "both sync marks were damaged; the whole log is treated as synced";
            self.findings
                .add(finding(FindingReason::SyncMarkLost, message.to_owned()));
        }
    }
}
